//! Takes bases. One counts only once it was read back and checked.

use std::sync::Arc;
use std::time::{Duration, Instant};

use kv_client::{Backup, Client, Consistency};
use tokio::time::timeout;
use tracing::info;

use super::coverage::SharedCoverage;
use super::outage::Outage;
use crate::archive::name::{BaseName, Name, Writer};
use crate::archive::objects::{Base, FULL_OBJECT_BYTES, Timeline, encode, random};
use crate::archive::time::WallTime;
use crate::error::ToolError;

/// Operators filter by this name.
const LOG_TARGET: &str = "raftd::archive::run::base";

/// Each attempt costs a node a snapshot.
const LONGEST_PAUSE: Duration = Duration::from_secs(600);
/// The time between two log lines about a base that is slow.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
/// While a piece is uploaded, its node hears so often that the snapshot is still needed.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(10);
/// With their pauses, they take at least twenty seconds.
const PIECE_RETRIES: u32 = 14;

pub(super) struct Bases {
    pub(super) timeline: Timeline,
    pub(super) client: Client,
    pub(super) coverage: Arc<SharedCoverage>,
    pub(super) interval: Duration,
    pub(super) writer: Writer,
}

impl Bases {
    /// Runs for as long as the process.
    pub(super) fn run(self) {
        loop {
            self.coverage.wait_until(|coverage| coverage.needs_base(self.interval));
            let (name, base) = Outage::of("taking a base", LONGEST_PAUSE).outlast(|| self.take());
            // Otherwise readers would see a gap before it, and the next start would leave one.
            self.coverage.wait_until(|coverage| coverage.stored >= name.index);
            Outage::of("storing a base", Duration::from_secs(2))
                .outlast(|| self.timeline.write(Name::Base(name), &encode(&base)));
            self.coverage.update(|coverage| coverage.add_base(base));
            info!(target: LOG_TARGET, index = name.index, bytes = base.size_bytes, "stored a base");
        }
    }

    /// Stores and checks the pieces.
    fn take(&self) -> Result<(BaseName, Base), ToolError> {
        let backup = self.timeline.archive.runtime.block_on(self.client.backup(Consistency::Linearizable));
        let backup = backup.map_err(ToolError::failed)?;
        let too_old = || {
            ToolError::failed(format!("{} does not label its backups; upgrade it to 0.1.3 or later", backup.address()))
        };
        let label = backup.label().ok_or_else(too_old)?;
        let name = BaseName { index: label.last.index, random: self.writer.random_part(random()?) };
        let mut base = Base { label, taken_at: WallTime::now(), pieces: 0, size_bytes: 0 };

        let stored = self.copy(backup, name, &mut base).and_then(|()| self.timeline.check_base(name, &base));
        if stored.is_err() {
            let pieces = (0..base.pieces).map(|number| self.timeline.full_name(Name::Piece(name, number)));
            // If they stay, they are pruned later.
            let _ = self.timeline.archive.storage.delete(pieces.collect());
        }
        stored.map(|()| (name, base))
    }

    fn copy(&self, mut backup: Backup, name: BaseName, base: &mut Base) -> Result<(), ToolError> {
        let mut logged = Instant::now();
        loop {
            let mut content = Vec::new();
            while content.len() < FULL_OBJECT_BYTES
                && let Some(piece) = self.timeline.archive.runtime.block_on(backup.next()).map_err(ToolError::failed)?
            {
                content.extend_from_slice(&piece.data);
                if logged.elapsed() >= PROGRESS_INTERVAL {
                    logged = Instant::now();
                    let bytes = base.size_bytes + content.len() as u64;
                    info!(target: LOG_TARGET, bytes, total_bytes = piece.total_bytes, from = backup.address(), "taking a base");
                }
            }
            if content.is_empty() {
                return Ok(());
            }
            base.size_bytes += content.len() as u64;
            self.upload(Name::Piece(name, base.pieces), content, &mut backup)?;
            base.pieces += 1;
        }
    }

    fn upload(&self, name: Name, content: Vec<u8>, backup: &mut Backup) -> Result<(), ToolError> {
        let runtime = &self.timeline.archive.runtime;
        let timeline = self.timeline.clone();
        let mut writing = runtime.spawn_blocking(move || write_piece(&timeline, name, &content));
        runtime.block_on(async {
            loop {
                match timeout(KEEP_ALIVE_INTERVAL, &mut writing).await {
                    Ok(written) => return written.map_err(ToolError::failed)?,
                    Err(_elapsed) => backup.keep_alive().await,
                }
            }
        })
    }
}

/// Gives up after a while, so that the pieces so far do not take the last space from the log.
fn write_piece(timeline: &Timeline, name: Name, content: &[u8]) -> Result<(), ToolError> {
    let mut outage = Outage::of("storing a base", Duration::from_secs(2));
    for _ in 0..PIECE_RETRIES {
        match timeline.write(name, content) {
            Err(error) => outage.pause_after(&error),
            written => return written.inspect(|()| outage.end()),
        }
    }
    timeline.write(name, content)
}
