//! `raftd archive run`: three threads that wait for different things, and never hold up the cluster.
//!
//! | file | content |
//! |---|---|
//! | `poll` | asks the cluster for its entries |
//! | `upload` | buffers them, and writes them as objects |
//! | `base`, `prune` | takes bases, and then deletes what is too old |
//! | `coverage` | what the threads know of each other's work |
//! | `outage` | how they report a failure that they outlast |

mod base;
mod coverage;
mod outage;
mod poll;
pub(super) mod prune;
mod upload;

use std::sync::Arc;
use std::time::Duration;

use kv_store::protocol::{EntryMark, LogRequest};
use raft_core::ClusterId;
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::{JoinError, spawn_blocking};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use self::base::Bases;
use self::coverage::{Coverage, SharedCoverage};
use self::poll::Poller;
use self::upload::Uploader;
use super::catalog::Catalog;
use super::flags::RunFlags;
use super::name::LOG_FOLDER;
use super::objects::{Archive, Timeline};
use super::storage::UNFINISHED;
use crate::error::ToolError;

/// Operators filter by this name.
const LOG_TARGET: &str = "raftd::archive::run";

/// How long a stopping archiver may take to store what it has.
const STOP_LIMIT: Duration = Duration::from_secs(15);

/// A failure at the start ends the process, since the flags are probably wrong. Later ones are outlasted.
pub(super) fn run(archive: &Archive, flags: &RunFlags) -> Result<(), ToolError> {
    let builder = flags.connection.builder().map_err(ToolError::Usage)?;
    let client = builder.clone().build().map_err(|error| ToolError::Usage(error.to_string()))?.outlasting_transfers();
    let first = archive.runtime.block_on(client.copy_log(LogRequest::default()));
    let first = first.map_err(|error| ToolError::failed_at("cannot read the cluster's log", error))?;

    let timeline = archive.timeline(ClusterId(first.cluster));
    check_writable(&timeline)?;
    let (last, coverage) = match resume(&timeline) {
        Err(error @ ToolError::Damaged(_)) => {
            warn!(target: LOG_TARGET, "beginning with a new base: {error}");
            (None, Coverage::default())
        }
        resumed => resumed?,
    };
    info!(target: LOG_TARGET, cluster = %timeline.cluster, after = last.map_or(first.applied, |last| last.index), "archiving to {}", archive.place);

    let coverage = Arc::new(SharedCoverage::new(coverage));
    let (buffer, uploader) = Uploader::new(timeline.clone(), Arc::clone(&coverage), flags.interval);
    let bases = Bases {
        timeline: timeline.clone(),
        client: client.clone(),
        coverage: Arc::clone(&coverage),
        interval: flags.base_interval,
        keep: flags.keep,
    };
    let poller = Poller { timeline, reader: client.log_reader(), client, builder, buffer, coverage, last };
    archive.runtime.block_on(supervise(poller, uploader, bases))
}

async fn supervise(poller: Poller, uploader: Uploader, bases: Bases) -> Result<(), ToolError> {
    let handle = |kind| signal(kind).map_err(|error| ToolError::failed_at("cannot handle signals", error));
    let mut terminate = handle(SignalKind::terminate())?;
    let mut interrupt = handle(SignalKind::interrupt())?;
    let coverage = Arc::clone(&poller.coverage);
    let stopping = CancellationToken::new();
    let stop_on_drop = stopping.clone().drop_guard();
    let polling = spawn_blocking(move || poller.run(&stopping));
    let uploading = spawn_blocking(move || uploader.run());
    let taking_bases = spawn_blocking(move || bases.run());

    let polled = tokio::select! {
        ended = polling => joined(ended),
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

fn joined(ended: Result<Result<(), ToolError>, JoinError>) -> Result<(), ToolError> {
    ended.map_err(ToolError::failed)?
}

fn check_writable(timeline: &Timeline) -> Result<(), ToolError> {
    let name = timeline.full_name(format_args!("{LOG_FOLDER}/probe{UNFINISHED}"));
    timeline.archive.storage.put(&name, &[]).map_err(|error| timeline.archive.failure("write to", error))?;
    // Without --keep, it needs no right to delete.
    let _ = timeline.archive.storage.delete(vec![name]);
    Ok(())
}

/// Returns the last archived entry. Reading it also proves that the key is the right one.
fn resume(timeline: &Timeline) -> Result<(Option<EntryMark>, Coverage), ToolError> {
    let catalog = Catalog::read(timeline)?;
    let end = catalog.last_index();
    if end == 0 {
        return Ok((None, Coverage::default()));
    }
    let last = catalog.moment_at(timeline, end)?.entry;
    let is_restorable = catalog.periods_from(0).last().is_some_and(|period| period.last == end);
    let base =
        catalog.base_names().next_back().filter(|_| is_restorable).map(|name| timeline.base(name)).transpose()?;
    Ok((Some(last), Coverage::resumed(end, base)))
}
