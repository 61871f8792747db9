//! Takes bases. One counts only once it was read back and checked.

use std::sync::Arc;
use std::time::{Duration, Instant};

use kv_client::{Backup, Client, Consistency};
use kv_service::MachineCheck;
use tracing::{info, warn};

use super::coverage::SharedCoverage;
use super::outage::Outage;
use super::prune::prune;
use crate::archive::name::{BaseName, Name};
use crate::archive::objects::{Base, FULL_OBJECT_BYTES, Timeline, encode, random};
use crate::archive::time::WallTime;
use crate::error::ToolError;

/// Operators filter by this name.
const LOG_TARGET: &str = "raftd::archive::run::base";

/// Each attempt costs a node a snapshot.
const LONGEST_PAUSE: Duration = Duration::from_secs(600);
/// The time between two log lines about a base that is slow.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

pub(super) struct Bases {
    pub(super) timeline: Timeline,
    pub(super) client: Client,
    pub(super) coverage: Arc<SharedCoverage>,
    pub(super) interval: Duration,
    pub(super) keep: Option<Duration>,
}

impl Bases {
    /// Runs for as long as the process.
    pub(super) fn run(self) {
        loop {
            self.coverage.wait_until(|coverage| coverage.needs_base(self.interval));
            let (name, base) = Outage::of("taking a base", LONGEST_PAUSE).outlast(|| self.take());
            // Otherwise readers would see a gap before it, and the next start would leave one.
            self.coverage.wait_until(|coverage| coverage.stored >= name.index);
            self.write(Name::Base(name), &encode(&base));
            self.coverage.update(|coverage| coverage.add_base(base));
            info!(target: LOG_TARGET, index = name.index, bytes = base.size_bytes, "stored a base");

            match self.keep.map(|keep| prune(&self.timeline, name, keep)) {
                Some(Ok(0)) | None => {}
                Some(Ok(objects)) => info!(target: LOG_TARGET, objects, "deleted what is older than --keep"),
                Some(Err(error)) => {
                    warn!(target: LOG_TARGET, "old objects stay until the next base: {}", crate::error::error_line(&error))
                }
            }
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
        let name = BaseName { index: label.last.index, random: u64::from_ne_bytes(random()?) };
        let mut base = Base { label, taken_at: WallTime::now(), pieces: 0, size_bytes: 0 };

        let stored = self.copy(backup, name, &mut base).and_then(|()| self.check(name, &base));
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
            self.write(Name::Piece(name, base.pieces), &content);
            base.pieces += 1;
            base.size_bytes += content.len() as u64;
        }
    }

    fn check(&self, name: BaseName, base: &Base) -> Result<(), ToolError> {
        let mut check = MachineCheck::default();
        for number in 0..base.pieces {
            check.push(&self.timeline.read(Name::Piece(name, number))?).map_err(ToolError::failed)?;
        }
        check.finish().map(drop).map_err(ToolError::failed)
    }

    fn write(&self, name: Name, content: &[u8]) {
        Outage::of("storing a base", Duration::from_secs(2)).outlast(|| self.timeline.write(name, content));
    }
}
