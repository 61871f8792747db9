//! Runs the jobs for the snapshots' files (§5).
//!
//! Errors here are reported and cost a snapshot, not the server. The exception is a state that cannot be restored, as
//! the server has none to continue with.

use bytes::Bytes;
use raft_core::{Body, LogPosition, Message, Snapshot};
use raft_storage::{Disk, DiskFile, Identity, ScrubOutcome, Scrubber, SnapshotReader, SnapshotWriter, Snapshots};

use crate::disk::jobs::{SnapshotDone, SnapshotJob};
use crate::error::RestoreFailure;
use crate::machine::kind::Kind;
use crate::machine::{RestoreError, StateMachine, check_covered};

/// The maximum size of a leader's snapshot: far more than any memory, far less than a faulty leader could send.
const MAX_SNAPSHOT_BYTES: u64 = 1 << 40;

/// How many bytes one scrub job reads: less than a millisecond of work for a current disk.
const SCRUB_BYTES: u64 = 1 << 20;
/// A piece of a copy ends after this many bytes. With the rest of its last chunk it has 1 MiB at most, unless that
/// chunk holds a large value.
const COPY_PIECE_BYTES: usize = 512 << 10;

/// Runs the [`SnapshotJob`]s of one server.
pub struct SnapshotWorker<D: Disk> {
    files: Snapshots<D>,
    scrubber: Scrubber<D>,
    /// The snapshot being taken.
    writer: Option<(Snapshot, SnapshotWriter<D::File>)>,
    /// Its chunks, if they are read back.
    chunks: Vec<Bytes>,
    /// Whether a copy has the whole file, and not only its data.
    pub(crate) copies_files: bool,
}

impl<D: Disk> std::fmt::Debug for SnapshotWorker<D> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let taking = self.writer.as_ref().map(|(snapshot, _)| snapshot.last);
        f.debug_struct("SnapshotWorker").field("taking", &taking).finish_non_exhaustive()
    }
}

impl<D: Disk> SnapshotWorker<D> {
    /// Creates a worker for the data directory on `disk`, which belongs to `identity`.
    pub fn new(disk: D, identity: Identity) -> Self
    where
        D: Clone,
    {
        let scrubber = Scrubber::new(disk.clone(), identity);
        Self { files: Snapshots::new(disk, identity), scrubber, writer: None, chunks: Vec::new(), copies_files: false }
    }

    /// Runs one job. Most return a result.
    ///
    /// # Errors
    /// If the state machine cannot be restored. The server has no state to continue with and must stop.
    pub fn work<M: StateMachine>(&mut self, job: SnapshotJob<M>) -> Result<Option<SnapshotDone<M>>, RestoreFailure> {
        let done = match job {
            SnapshotJob::Begin(snapshot) => self.begin(snapshot),
            SnapshotJob::Append(chunk) => self.append(&chunk),
            SnapshotJob::Finish => self.finish(),
            SnapshotJob::Store { last, offset, data, done } => self.store(last, offset, &data, done),
            SnapshotJob::Read { to, term, last, offset, max_bytes } => {
                match self.files.read_body(last, offset, max_bytes) {
                    Ok((data, done)) => {
                        let body = Body::InstallSnapshot { last, offset, data, done };
                        SnapshotDone::Read { to, message: Message { term, body } }
                    }
                    Err(error) => SnapshotDone::NotRead { last, reason: error.to_string() },
                }
            }
            SnapshotJob::ReadState { reader, last, from } => {
                let read = if self.copies_files { Snapshots::read_file } else { Snapshots::read_data };
                let piece = read(&mut self.files, last, from, COPY_PIECE_BYTES).map_err(|error| error.to_string());
                SnapshotDone::StateRead { reader, last, piece }
            }
            SnapshotJob::Restore { last } => {
                let machine = Box::new(self.restore(last)?);
                SnapshotDone::Restored { last, machine }
            }
            SnapshotJob::Check { last } => {
                let checked = self.files.open_data(last);
                match checked.and_then(|mut reader| reader.with_chunks(|chunks| check_machine::<M>(last, chunks))) {
                    Ok(Err(error)) if error.is_damage => SnapshotDone::Unsound { last, reason: error.reason },
                    // Scrubbing reports corruption of the file.
                    Ok(Ok(()) | Err(_)) | Err(_) => return Ok(None),
                }
            }
            SnapshotJob::Keep(in_use) => {
                let in_use: Vec<LogPosition> = in_use.into_iter().collect();
                // A file that cannot be removed is tried again next time.
                let _ = self.files.remove_all_but(&in_use);
                return Ok(None);
            }
            SnapshotJob::Scrub => match self.scrubber.step(SCRUB_BYTES) {
                Ok(scrubbed) => SnapshotDone::Scrubbed(scrubbed),
                // The file cannot be opened at the moment. Other jobs will report it if it matters.
                Err(_) => SnapshotDone::Scrubbed(ScrubOutcome::Round),
            },
            SnapshotJob::Discard(machine) => {
                drop(machine);
                return Ok(None);
            }
        };
        Ok(Some(done))
    }

    fn begin<M>(&mut self, snapshot: Snapshot) -> SnapshotDone<M> {
        if let Some((_, given_up)) = self.writer.take() {
            self.files.abandon(given_up);
        }
        self.chunks.clear();

        match self.files.begin(&snapshot) {
            Ok(writer) => {
                self.writer = Some((snapshot, writer));
                SnapshotDone::Written
            }
            Err(error) => SnapshotDone::NotTaken { reason: error.to_string() },
        }
    }

    fn append<M: StateMachine>(&mut self, chunk: &Bytes) -> SnapshotDone<M> {
        let Some((snapshot, mut writer)) = self.writer.take() else { return SnapshotDone::Written };
        if matches!(M::KIND, Kind::Small) {
            self.chunks.push(chunk.clone());
        }

        match writer.append(chunk) {
            Ok(()) => {
                self.writer = Some((snapshot, writer));
                SnapshotDone::Written
            }
            Err(error) => {
                self.files.abandon(writer);
                SnapshotDone::NotTaken { reason: error.to_string() }
            }
        }
    }

    fn finish<M: StateMachine>(&mut self) -> SnapshotDone<M> {
        let Some((snapshot, writer)) = self.writer.take() else { return SnapshotDone::Written };

        if matches!(M::KIND, Kind::Small)
            && let Err(error) = check_machine::<M>(snapshot.last, &mut self.chunks.drain(..))
        {
            self.files.abandon(writer);
            return SnapshotDone::NotTaken { reason: format!("`decode` rejects what `encode` has returned: {error}") };
        }

        match self.files.finish(writer) {
            Ok(size_bytes) => SnapshotDone::Taken { snapshot, size_bytes },
            Err(error) => SnapshotDone::NotTaken { reason: error.to_string() },
        }
    }

    fn store<M: StateMachine>(&mut self, last: LogPosition, offset: u64, data: &[u8], done: bool) -> SnapshotDone<M> {
        let outcome = self.files.receive(last, offset, data, MAX_SNAPSHOT_BYTES).and_then(|end| {
            if done {
                // This snapshot will replace the log, so it must be restorable.
                let check = |chunks: &mut dyn Iterator<Item = Bytes>| {
                    check_machine::<M>(last, chunks).map_err(|error| error.reason)
                };
                self.files.finish_received(last, check).map(SnapshotDone::Received)
            } else {
                Ok(SnapshotDone::Stored { last, offset: end })
            }
        });
        outcome.unwrap_or_else(|error| SnapshotDone::NotReceived { last, reason: error.to_string() })
    }

    /// The size of the snapshot file at `last`; 0 if there is none.
    pub fn size_bytes(&mut self, last: LogPosition) -> u64 {
        self.files.open_data(last).map_or(0, |reader| reader.file_bytes())
    }

    /// Takes back a snapshot that an earlier start has set aside, if this version of the machine can restore it.
    pub(crate) fn reinstate<M: StateMachine>(&mut self) -> Result<bool, RestoreFailure> {
        Ok(self.files.reinstate(|last, chunks| check_machine::<M>(last, chunks).map_err(|error| error.reason))?)
    }

    /// Restores the state machine from the snapshot at `last`.
    ///
    /// # Errors
    /// If the file is corrupt or the state machine rejects its content.
    pub fn restore<M: StateMachine>(&mut self, last: LogPosition) -> Result<M, RestoreFailure> {
        restore_machine(&mut self.files.open_data(last)?)
    }
}

/// Checks that a machine can be restored from these chunks of the snapshot at `last`.
pub fn check_machine<M: StateMachine>(
    last: LogPosition,
    chunks: &mut dyn Iterator<Item = Bytes>,
) -> Result<(), RestoreError> {
    check_covered(last, M::check(chunks)?)
}

/// Restores the state machine from a snapshot.
///
/// # Errors
/// If the file is corrupt or the state machine rejects its content.
pub fn restore_machine<M: StateMachine, F: DiskFile>(reader: &mut SnapshotReader<F>) -> Result<M, RestoreFailure> {
    let last = reader.snapshot().last;
    let restored = reader.with_chunks(|chunks| {
        let machine = M::restore(chunks)?;
        check_covered(last, machine.applied_index()).map(|()| machine)
    });
    let restored = restored.map_err(RestoreFailure::File).and_then(|restored| {
        restored.map_err(|source| match source.is_damage {
            true => reader.damaged(source.reason).into(),
            false => RestoreFailure::Machine { last, source },
        })
    });
    if restored.is_err() {
        // A second attempt must not read the same bytes from the page cache.
        reader.forget_cached();
    }
    restored
}
