//! `raftd archive run`: four threads that wait for different things, and never hold up the cluster.
//!
//! | file | content |
//! |---|---|
//! | `poll` | asks the cluster for its entries |
//! | `upload` | buffers them, and writes them as objects |
//! | `base` | takes bases |
//! | `audit` | checks what the storage has, and deletes what is too old |
//! | `coverage` | what the threads know of each other's work |
//! | `outage` | how they report a failure that they outlast |

mod audit;
mod base;
mod coverage;
mod outage;
mod poll;
mod upload;

use std::sync::Arc;
use std::time::Duration;

use kv_store::protocol::{EntryMark, LogRequest};
use raft_core::ClusterId;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::{JoinError, spawn_blocking};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use self::audit::{Auditor, complete_base};
use self::base::Bases;
use self::coverage::{Coverage, SharedCoverage};
use self::poll::Poller;
use self::upload::Uploader;
use super::catalog::Catalog;
use super::flags::RunFlags;
use super::forks;
use super::name::{BASE_FOLDER, LOG_FOLDER, Writer};
use super::objects::{Archive, Timeline, random};
use super::storage::UNFINISHED;
use crate::error::ToolError;

/// Operators filter by this name.
const LOG_TARGET: &str = "raftd::archive::run";

/// How long a stopping archiver may take to store what it has.
const STOP_LIMIT: Duration = Duration::from_secs(15);

/// A failure at the start ends the process, since the flags are probably wrong. Later ones are outlasted.
pub(super) fn run(archive: &Archive, flags: &RunFlags) -> Result<(), ToolError> {
    // A closed terminal sends SIGHUP, and so does `pkill -HUP raftd`, which is meant for a server.
    let _hangups = archive.runtime.block_on(async { handle(SignalKind::hangup()) })?;
    let builder = flags.connection.builder().map_err(ToolError::Usage)?;
    let client = builder.clone().build().map_err(|error| ToolError::Usage(error.to_string()))?.outlasting_transfers();
    let first = archive.runtime.block_on(client.copy_log(LogRequest::default()));
    let first = first.map_err(|error| ToolError::failed_at("cannot read the cluster's log", error))?;

    let timeline = archive.timeline(ClusterId(first.cluster));
    create_folders(&timeline)?;
    let catalog = Catalog::read(&timeline)?;
    if let Some(fork) = forks::find(&timeline, &catalog, u64::MAX)? {
        return Err(ToolError::directory_refused(fork));
    }
    let (last, coverage) = match resume(&timeline, &catalog) {
        Err(error @ ToolError::Damaged(_)) => {
            warn!(target: LOG_TARGET, "beginning with a new base: {error}");
            (None, Coverage::default())
        }
        resumed => resumed?,
    };
    let writer = Writer(u32::from_ne_bytes(random()?));
    info!(target: LOG_TARGET, cluster = %timeline.cluster, %writer, after = last.map_or(first.applied, |last| last.index), "archiving to {}", archive.place);

    let coverage = Arc::new(SharedCoverage::new(coverage));
    let mut auditor = Auditor::new(timeline.clone(), Arc::clone(&coverage), writer, flags.keep);
    // A full disk refuses even the probe. The cluster is not yet known to continue the archive, so its time does not count.
    auditor.prune(&catalog, last.map_or(0, |last| last.stamp));
    drop(catalog);
    check_writable(&timeline)?;

    let (buffer, uploader) = Uploader::new(timeline.clone(), Arc::clone(&coverage), writer, flags.interval);
    let bases = Bases {
        timeline: timeline.clone(),
        client: client.clone(),
        coverage: Arc::clone(&coverage),
        interval: flags.base_interval,
        writer,
    };
    let poller = Poller { timeline, reader: client.log_reader(), client, builder, buffer, coverage, last };
    archive.runtime.block_on(supervise(poller, uploader, bases, auditor, flags.interval))
}

async fn supervise(
    poller: Poller,
    uploader: Uploader,
    bases: Bases,
    auditor: Auditor,
    interval: Duration,
) -> Result<(), ToolError> {
    let mut terminate = handle(SignalKind::terminate())?;
    let mut interrupt = handle(SignalKind::interrupt())?;
    let coverage = Arc::clone(&poller.coverage);
    let stopping = CancellationToken::new();
    let stop_on_drop = stopping.clone().drop_guard();
    let polling = spawn_blocking(move || poller.run(&stopping));
    let uploading = spawn_blocking(move || uploader.run());
    let taking_bases = spawn_blocking(move || bases.run());
    let auditing = spawn_blocking(move || Err(auditor.run(interval)));

    let polled = tokio::select! {
        ended = polling => joined(ended),
        ended = auditing => joined(ended),
        ended = taking_bases => ended.map_err(ToolError::failed),
        _ = terminate.recv() => Ok(()),
        _ = interrupt.recv() => Ok(()),
    };
    // The poller takes what is committed by now, and then closes the buffer.
    drop(stop_on_drop);
    let uploaded = timeout(STOP_LIMIT, uploading).await;
    polled?;
    let stored = coverage.get().restorable;
    let unfinished = |_| {
        ToolError::failed(format!(
            "stopped before the entries after index {stored} were stored; the next start asks for them again"
        ))
    };
    joined(uploaded.map_err(unfinished)?)?;
    info!(target: LOG_TARGET, stored, "stopped");
    Ok(())
}

fn handle(kind: SignalKind) -> Result<Signal, ToolError> {
    signal(kind).map_err(|error| ToolError::failed_at("cannot handle signals", error))
}

fn joined(ended: Result<Result<(), ToolError>, JoinError>) -> Result<(), ToolError> {
    ended.map_err(ToolError::failed)?
}

/// Only a start creates them. If they vanish later, their volume may be unmounted.
pub(super) fn create_folders(timeline: &Timeline) -> Result<(), ToolError> {
    let create = |folder| timeline.archive.storage.create_folder(&timeline.full_name(folder));
    [BASE_FOLDER, LOG_FOLDER]
        .into_iter()
        .try_for_each(create)
        .map_err(|error| timeline.archive.failure("write to", error))
}

fn check_writable(timeline: &Timeline) -> Result<(), ToolError> {
    let name = timeline.full_name(format_args!("{LOG_FOLDER}/probe{UNFINISHED}"));
    timeline.archive.storage.put(&name, &[]).map_err(|error| timeline.archive.failure("write to", error))?;
    // Without --keep, it needs no right to delete.
    let _ = timeline.archive.storage.delete(vec![name]);
    Ok(())
}

/// Returns the last archived entry. Reading it also proves that the key is the right one.
fn resume(timeline: &Timeline, catalog: &Catalog) -> Result<(Option<EntryMark>, Coverage), ToolError> {
    let end = catalog.last_index();
    if end == 0 {
        info!(target: LOG_TARGET, "{} has nothing of this cluster; beginning a new archive", timeline.archive.place);
        return Ok((None, Coverage::default()));
    }
    let (last, _) = catalog.entry_at(timeline, end)?;
    let base = complete_base(timeline, catalog, end)?.map(|name| timeline.base(name)).transpose()?;
    Ok((Some(last), Coverage::resumed(end, base)))
}
