//! Snapshots of the state machine (§5): when one is taken, and in which pieces.
//!
//! Accesses no files: another thread writes and reads them ([`SnapshotJob`]) while commands are applied.

mod backup;

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{Instant, LogIndex, LogPosition, Raft, Snapshot};

use self::backup::Copies;
use super::IMMEDIATELY;
use super::shared::Shared;
use crate::disk::jobs::SnapshotJob;
use crate::machine::StateMachine;

/// The size of the chunk that the machine writes in one iteration of the event loop, within a fraction of a
/// millisecond.
const CHUNK_BYTES: usize = 64 << 10;
/// How many chunks may wait for the disk. At the limit the machine pauses.
const MAX_WAITING_CHUNKS: usize = 16;
/// What a batch adds to the log's growth besides its entries. Each takes at least 4 KiB on disk, so the file of the log
/// is at most eight times as large as the growth that triggers a snapshot.
const BATCH_BYTES: usize = 512;
/// The log grows to so many times the last snapshot before the next one (§5.1.2). The dissertation suggests 4, which
/// would write a twenty-fifth less, but give a start a third more log to apply.
const EXPANSION_FACTOR: u64 = 3;
/// The usual write rate of a snapshot, low enough to hardly affect the writes of clients.
const BYTES_PER_SECOND: u64 = 32 << 20;
/// The longest time to write a snapshot. A larger state is written faster.
const LONGEST_SECONDS: u64 = 30;
/// A machine keeps what is overwritten during its snapshot. So the snapshot hurries, to be complete before the log has grown by
/// this share of its size, or by this many bytes if that is more.
const OVERLAP_SHARE: u64 = 4;
const LEAST_OVERLAP_BYTES: u64 = 32 << 20;
/// Writes count as paused if there were hardly any for this long.
const QUIET_AFTER: Duration = Duration::from_secs(5);
/// How long to wait after a failed snapshot.
const RETRY_AFTER: Duration = Duration::from_secs(10);

pub(super) struct Snapshots<M: StateMachine> {
    in_progress: Option<SnapshotInProgress<M>>,
    /// The size of the entries applied since the last snapshot was begun.
    applied_bytes: u64,
    /// How much the machine has freed since then, in idle moments.
    freed_bytes: u64,
    /// When writes paused, and `applied_bytes` at that time.
    quiet_since: (Instant, u64),
    /// The size of the latest snapshot; 0 if there is none.
    pub(super) last_size_bytes: u64,
    /// No snapshot begins before this time.
    retry_at: Instant,
    /// Why the last attempt has failed, until a backup asks for another one.
    pub(super) failure: Option<String>,
    /// A snapshot at or after this index is needed, however little the log has grown.
    required: Option<LogIndex>,
    /// Whether that must have data.
    is_data_required: bool,
    /// The snapshots without data, which only a durable machine has.
    checkpoints: BTreeSet<LogPosition>,
    /// The last snapshot that was checked because another server rejected it. Each is checked once.
    checked: Option<LogPosition>,
    copies: Copies,
    /// Jobs for the snapshots' thread.
    jobs: Vec<SnapshotJob<M>>,
}

/// A snapshot that is being written.
struct SnapshotInProgress<M: StateMachine> {
    source: Source<M>,
    waiting_chunks: usize,
    /// The size of all chunks so far.
    size_bytes: u64,
    /// The last included index.
    last: LogIndex,
    has_data: bool,
    /// Whether the machine has returned all chunks.
    is_complete: bool,
    /// Whether the file is being completed.
    is_finishing: bool,
    /// When the next chunk may be written.
    next_chunk: Instant,
}

/// Where the chunks of a snapshot come from.
enum Source<M: StateMachine> {
    Machine(M::Snapshot),
    /// Another thread works on this snapshot.
    Elsewhere(Snapshot),
    /// The bytes that are not written yet.
    Encoded(Bytes),
}

impl<M: StateMachine> std::fmt::Debug for Snapshots<M> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Snapshots")
            .field("in_progress", &self.in_progress.is_some())
            .field("applied_bytes", &self.applied_bytes)
            .finish_non_exhaustive()
    }
}

impl<M: StateMachine> Snapshots<M> {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            in_progress: None,
            applied_bytes: 0,
            freed_bytes: 0,
            quiet_since: (now, 0),
            last_size_bytes: 0,
            retry_at: now,
            failure: None,
            required: None,
            is_data_required: false,
            checkpoints: BTreeSet::new(),
            checked: None,
            copies: Copies::default(),
            jobs: Vec::new(),
        }
    }

    pub(super) fn submit(&mut self, job: SnapshotJob<M>) {
        self.jobs.push(job);
    }

    pub(super) fn take_jobs(&mut self) -> Vec<SnapshotJob<M>> {
        std::mem::take(&mut self.jobs)
    }

    // --- when one is taken ---------------------------------------------------------------------------------------

    /// Requires a snapshot at or after this index.
    pub(super) const fn require(&mut self, at_least: LogIndex) {
        self.required = Some(at_least);
    }

    /// Likewise, unless a snapshot is being taken, which may suffice. If not, the caller asks again.
    pub(super) fn require_unless_in_progress(&mut self, at_least: LogIndex) {
        if self.in_progress.is_none() {
            self.required = self.required.max(Some(at_least));
        }
    }

    /// Likewise, for a reader of its data, whom a checkpoint does not serve.
    pub(super) fn require_data(&mut self, at_least: LogIndex) {
        if self.in_progress.as_ref().is_none_or(|in_progress| !in_progress.has_data) {
            self.required = self.required.max(Some(at_least));
            self.is_data_required = true;
        }
    }

    pub(super) fn has_data(&self, last: LogPosition) -> bool {
        !self.checkpoints.contains(&last)
    }

    pub(super) fn note_with_data(&mut self, last: LogPosition) {
        self.checkpoints.remove(&last);
    }

    pub(super) fn note_without_data(&mut self, last: LogPosition) {
        self.checkpoints.insert(last);
    }

    /// Notes the size of the snapshot that the server started from.
    pub(super) const fn note_size(&mut self, size_bytes: u64) {
        self.last_size_bytes = size_bytes;
    }

    pub(super) fn note_applied(&mut self, size_bytes: usize) {
        self.applied_bytes = self.applied_bytes.saturating_add(size_bytes as u64);
    }

    /// A few small entries can delete most of the state, which the next start would still load.
    pub(super) const fn note_freed(&mut self, size_bytes: u64) {
        self.freed_bytes = self.freed_bytes.saturating_add(size_bytes);
    }

    /// Adds the block that each batch takes on disk, however small it is.
    pub(super) fn note_batch(&mut self) {
        self.note_applied(BATCH_BYTES);
    }

    /// The growth of the log that triggers a snapshot (§5.1): the threshold, or `factor` times the size of the last
    /// snapshot if that is larger. A log that is all in memory must stay below its limit.
    fn growth(&self, shared: &Shared, factor: u64) -> u64 {
        let limit = if shared.is_log_on_disk { u64::MAX } else { shared.config.protocol.max_log_bytes as u64 / 8 * 3 };
        shared.config.snapshot_threshold_bytes.max(self.last_size_bytes.saturating_mul(factor).min(limit))
    }

    /// Whether a snapshot is due. While writes pause, much less growth suffices: the snapshot disturbs no client then, and
    /// the next start is faster and needs less memory.
    fn is_due(&self, shared: &Shared) -> bool {
        let growth = self.growth(shared, EXPANSION_FACTOR);
        let has_grown =
            self.applied_bytes >= growth && self.applied_bytes >= growth.saturating_add(stagger_bytes(shared));
        let is_quiet = self.applied_bytes.saturating_add(self.freed_bytes) >= self.growth(shared, 1) / 4
            && self.applied_bytes > 0
            && shared.now >= self.quiet_since.0.after(QUIET_AFTER);
        let is_required = self.required.is_some_and(|index| index <= shared.applied);
        // The log of a removed server is its only record of having been a member.
        let is_leaving = || shared.is_stopping || shared.raft().is_some_and(Raft::is_removed);
        // Even a server that leaves needs a snapshot to replace its lost files.
        let is_due = (has_applied_more(shared) && (has_grown || is_quiet) && !is_leaving()) || is_required;
        let can_take = shared.formed.is_some() && shared.is_state_usable();
        is_due && can_take && !shared.is_between_slices && shared.now >= self.retry_at
    }

    // --- how it is taken -----------------------------------------------------------------------------------------

    /// Begins a snapshot whose chunks the machine returns one by one, if one is due.
    pub(super) fn begin_if_due(&mut self, shared: &Shared, machine: &mut M) {
        if let Some(snapshot) = self.begin_with(shared, |_| Source::Machine(machine.begin_snapshot())) {
            self.jobs.push(SnapshotJob::Begin(snapshot));
        }
    }

    /// Begins a snapshot that waits for [`Snapshots::handle_encoded`], if one is due. Returns whether it has.
    pub(super) fn await_if_due(&mut self, shared: &Shared) -> bool {
        self.begin_with(shared, |snapshot| Source::Elsewhere(snapshot.clone())).is_some()
    }

    /// Writes the encoded state of a typed machine, if a snapshot waits for it.
    pub(super) fn handle_encoded(&mut self, encoded: Bytes) {
        if let Some(SnapshotInProgress { source, .. }) = &mut self.in_progress
            && let Source::Elsewhere(snapshot) = source
        {
            self.jobs.push(SnapshotJob::Begin(snapshot.clone()));
            *source = Source::Encoded(encoded);
        }
    }

    /// Writes the next chunk of the snapshot that is being taken.
    ///
    /// # Errors
    /// If the machine cannot read that chunk.
    pub(super) fn advance(&mut self, shared: &Shared, machine: &mut M) -> std::io::Result<()> {
        if self.wakeup().is_none_or(|at| shared.now < at) {
            return Ok(());
        }
        let interval = self.chunk_interval();
        let Some(in_progress) = &mut self.in_progress else { return Ok(()) };

        let chunk = match &mut in_progress.source {
            Source::Machine(view) => machine.try_snapshot_chunk(view, CHUNK_BYTES)?,
            Source::Encoded(rest) => (!rest.is_empty()).then(|| rest.split_to(rest.len().min(CHUNK_BYTES))),
            Source::Elsewhere(_) => return Ok(()),
        };

        if let Some(chunk) = chunk {
            in_progress.waiting_chunks += 1;
            in_progress.size_bytes += chunk.len() as u64;
            // Scheduled from when this chunk was due, so that a late timer does not slow the snapshot down, unless it
            // is very late.
            in_progress.next_chunk =
                in_progress.next_chunk.clamp(shared.now.before(8 * interval), shared.now).after(interval);
            self.jobs.push(SnapshotJob::Append(chunk));
        } else {
            in_progress.is_complete = true;
            self.finish(shared);
        }
        Ok(())
    }

    /// Begins a snapshot that a durable machine writes itself, if one is due. Also returns whether it must have data.
    pub(super) fn delegate(&mut self, shared: &Shared) -> Option<(Snapshot, bool)> {
        let snapshot = self.begin_with(shared, |snapshot| Source::Elsewhere(snapshot.clone()))?;
        // An export may be in use, so no checkpoint may take its name.
        let latest = shared.raft().and_then(Raft::snapshot);
        let replaces_export = latest.is_some_and(|latest| latest.last == snapshot.last && self.has_data(latest.last));
        let has_data = std::mem::take(&mut self.is_data_required) || replaces_export;

        let in_progress = self.in_progress.as_mut()?;
        in_progress.has_data = has_data;
        in_progress.is_complete = true;
        in_progress.is_finishing = true;
        Some((snapshot, has_data))
    }

    pub(super) const fn is_in_progress(&self) -> bool {
        self.in_progress.is_some()
    }

    fn begin_with(&mut self, shared: &Shared, source: impl FnOnce(&Snapshot) -> Source<M>) -> Option<Snapshot> {
        let negligible_bytes = self.growth(shared, 1) / 256;
        if self.applied_bytes > self.quiet_since.1.saturating_add(negligible_bytes) {
            self.quiet_since = (shared.now, self.applied_bytes);
        }
        if self.is_in_progress() || !self.is_due(shared) {
            return None;
        }
        let describe = |raft: &Raft| raft.describe_snapshot_with(shared.applied, shared.applied_stamp);
        let snapshot = shared.raft().and_then(describe)?;
        self.in_progress = Some(SnapshotInProgress {
            source: source(&snapshot),
            waiting_chunks: 1,
            size_bytes: 0,
            last: snapshot.last.index,
            has_data: true,
            is_complete: false,
            is_finishing: false,
            next_chunk: shared.now,
        });
        (self.applied_bytes, self.freed_bytes, self.quiet_since, self.required) = (0, 0, (shared.now, 0), None);
        Some(snapshot)
    }

    /// Completes the snapshot once the log on this disk reaches its last included entry. Under steady load a
    /// slow disk is always slightly behind the applied entries, but never for as long as a snapshot takes.
    pub(super) fn finish(&mut self, shared: &Shared) {
        let Some(raft) = shared.raft() else { return };
        let durable = raft.durable_index();
        let is_ready = |snapshot: &&mut SnapshotInProgress<M>| {
            snapshot.is_complete && !snapshot.is_finishing && snapshot.last <= durable
        };
        if let Some(in_progress) = self.in_progress.as_mut().filter(is_ready) {
            in_progress.is_finishing = true;
            in_progress.waiting_chunks += 1;
            self.jobs.push(SnapshotJob::Finish);
        }
    }

    /// When the next chunk is due, if it waits only for time.
    pub(super) fn wakeup(&self) -> Option<Instant> {
        let in_progress = self.in_progress.as_ref().filter(|begun| !matches!(begun.source, Source::Elsewhere(_)))?;
        let overlap_bytes = LEAST_OVERLAP_BYTES.max(self.last_size_bytes / OVERLAP_SHARE);
        let is_behind = u128::from(in_progress.size_bytes) * u128::from(overlap_bytes)
            < u128::from(self.applied_bytes) * u128::from(self.last_size_bytes);
        let due = if is_behind { IMMEDIATELY } else { in_progress.next_chunk };
        (!in_progress.is_complete && in_progress.waiting_chunks < MAX_WAITING_CHUNKS).then_some(due)
    }

    /// The time per chunk at the current write rate.
    fn chunk_interval(&self) -> Duration {
        let bytes_per_second = BYTES_PER_SECOND.max(self.last_size_bytes / LONGEST_SECONDS);
        Duration::from_nanos(CHUNK_BYTES as u64 * 1_000_000_000 / bytes_per_second)
    }

    // --- what becomes of it --------------------------------------------------------------------------------------

    /// Handles a written chunk.
    pub(super) fn handle_written(&mut self) {
        if let Some(in_progress) = &mut self.in_progress {
            in_progress.waiting_chunks = in_progress.waiting_chunks.saturating_sub(1);
        }
    }

    /// Handles a complete and durable snapshot.
    pub(super) fn handle_taken(&mut self, last: LogPosition, size_bytes: u64) {
        match self.in_progress.take() {
            Some(SnapshotInProgress { has_data: false, .. }) => self.note_without_data(last),
            Some(_) | None => self.note_with_data(last),
        }
        self.last_size_bytes = size_bytes;
        self.failure = None;
    }

    /// Handles a failed snapshot. Another one is still needed.
    pub(super) fn handle_not_taken(&mut self, shared: &Shared, reason: &str) {
        self.failure = Some(format!("the node cannot take a snapshot: {reason}"));
        self.in_progress = None;
        self.rest_until(shared.now.after(RETRY_AFTER));
        self.require(shared.applied);
    }

    pub(super) fn rest_until(&mut self, time: Instant) {
        self.retry_at = self.retry_at.max(time);
    }

    pub(super) const fn retry_now(&mut self, now: Instant) {
        self.retry_at = now;
    }

    /// Abandons the snapshot in progress, as its state is wrong or about to be replaced.
    pub(super) fn abandon(&mut self) {
        self.in_progress = None;
    }

    /// Abandons the snapshot in progress, as its state was replaced.
    pub(super) fn handle_restored(&mut self, now: Instant) {
        (self.in_progress, self.applied_bytes, self.freed_bytes, self.quiet_since) = (None, 0, 0, (now, 0));
    }

    /// Checks a snapshot that another server could not use or store.
    pub(super) fn check(&mut self, last: LogPosition) {
        if self.checked.replace(last) != Some(last) {
            self.jobs.push(SnapshotJob::Check { last });
        }
    }

    /// Lets the snapshot be checked again if another server rejects it again.
    pub(super) const fn forget_check(&mut self) {
        self.checked = None;
    }

    /// Removes the snapshot files that neither the protocol nor a copy needs, except for `kept`.
    pub(super) fn remove_unused(&mut self, shared: &Shared, kept: impl Iterator<Item = LogPosition>) {
        if let Some(raft) = shared.raft() {
            let mut in_use = raft.snapshots_in_use();
            in_use.extend(self.copies.snapshots_in_use(shared.now));
            in_use.extend(kept);
            self.checkpoints.retain(|last| in_use.contains(last));
            self.jobs.push(SnapshotJob::Keep(in_use));
        }
    }
}

/// Whether a snapshot would cover more than the latest one. The log also grows by votes and uncommitted entries, which
/// no snapshot covers.
fn has_applied_more(shared: &Shared) -> bool {
    let latest = shared.raft().and_then(|raft| raft.snapshot());
    shared.applied > latest.map(|snapshot| snapshot.last.index).unwrap_or_default()
}

/// How much later than other members this one takes its first snapshot since the start: an equal share each, so that
/// they do not do it at the same time. A majority that takes none commits without the others.
fn stagger_bytes(shared: &Shared) -> u64 {
    let Some(raft) = shared.raft().filter(|_| shared.counters.snapshots_taken == 0) else { return 0 };
    let members = raft.configuration().members();
    let (before, count) = (members.clone().filter(|(id, _)| *id < raft.id()).count(), members.count());
    shared.config.snapshot_threshold_bytes / count.max(1) as u64 * before as u64
}
