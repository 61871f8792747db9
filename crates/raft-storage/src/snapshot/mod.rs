//! Snapshots (§5): the state machine's state at one index, and what the protocol must know of it.
//!
//! An error here costs the snapshot only: the log then stays longer. A file whose `fdatasync` failed is removed, not
//! retried.

mod format;
mod reader;
mod writer;

use bytes::{Bytes, BytesMut};
use raft_core::{LogPosition, Snapshot};

use crate::SECTOR;
use crate::disk::Disk;
use crate::error::{SnapshotError, snapshot_failed};
use crate::identity::Identity;
use crate::small_file::remove_file;

pub use self::format::MAX_SNAPSHOT_CHUNK_BYTES;
pub(crate) use self::format::{DAMAGED_SUFFIX, covered_by, decode_header, is_partial, is_snapshot, name_of};
use self::format::{RECEIVED_PREFIX, position_in};
use self::reader::Source;
pub use self::reader::{SnapshotPiece, SnapshotPlace, SnapshotReader};
use self::writer::GrowingFile;
pub use self::writer::SnapshotWriter;

/// The snapshots of a data directory. Independent of [`crate::Storage`], so that another thread can use it: large files
/// take time.
#[derive(Debug)]
pub struct Snapshots<D: Disk> {
    disk: D,
    identity: Identity,
    /// The snapshot that a leader is sending.
    incoming: Option<GrowingFile<D::File>>,
}

impl<D: Disk> Snapshots<D> {
    /// Opens the snapshots of the directory on `disk`, which belongs to `identity`.
    pub const fn new(disk: D, identity: Identity) -> Self {
        Self { disk, identity, incoming: None }
    }

    // --- snapshots of this server --------------------------------------------------------------------------------

    /// Begins to write `snapshot`.
    ///
    /// # Errors
    /// [`SnapshotError::Io`].
    pub fn begin(&mut self, snapshot: &Snapshot) -> Result<SnapshotWriter<D::File>, SnapshotError> {
        SnapshotWriter::begin(&mut self.disk, snapshot)
    }

    /// Completes the snapshot: durable on return. Returns the file's size in bytes.
    ///
    /// # Errors
    /// [`SnapshotError::Io`]; then the file is removed.
    pub fn finish(&mut self, writer: SnapshotWriter<D::File>) -> Result<u64, SnapshotError> {
        let name = writer.file.name.clone();
        let finished = writer.end().and_then(|file| file.put_in_place(&mut self.disk, self.identity));
        if finished.is_err() {
            self.discard(&name);
        }
        finished
    }

    /// Discards a snapshot that was begun.
    pub fn abandon(&mut self, writer: SnapshotWriter<D::File>) {
        self.discard(&writer.file.name);
    }

    // --- snapshots from a leader ---------------------------------------------------------------------------------

    /// Stores a chunk of the body of the snapshot at `last`, which begins at `offset`. Offset 0 begins a new transfer
    /// and discards any other. Returns the next offset.
    ///
    /// # Errors
    /// [`SnapshotError::OutOfOrder`] if the chunk is not the next one; [`SnapshotError::TooLarge`];
    /// [`SnapshotError::Io`]. The transfer then begins again at offset 0.
    pub fn receive(
        &mut self,
        last: LogPosition,
        offset: u64,
        bytes: &[u8],
        limit_bytes: u64,
    ) -> Result<u64, SnapshotError> {
        let mut file = match self.incoming.take() {
            Some(file) if file.last == last && offset > 0 => file,
            other => {
                if let Some(other) = other {
                    self.discard(&other.name);
                }
                GrowingFile::create(&mut self.disk, RECEIVED_PREFIX, last)?
            }
        };
        let wanted = file.body_bytes();
        let stored = if offset != wanted {
            Err(SnapshotError::OutOfOrder { last, offset, wanted })
        } else if wanted.saturating_add(bytes.len() as u64) > limit_bytes {
            Err(SnapshotError::TooLarge { last, limit_bytes })
        } else {
            file.put(bytes)
        };
        if let Err(error) = stored {
            self.discard(&file.name);
            return Err(error);
        }
        let wanted = file.body_bytes();
        self.incoming = Some(file);
        Ok(wanted)
    }

    /// Completes the transfer of the snapshot at `last`: checks the whole file and makes it durable under its name.
    /// `check` is given the data, and returns what is wrong with it.
    ///
    /// # Errors
    /// If the snapshot is corrupt or another one; then it is removed.
    pub fn finish_received(
        &mut self,
        last: LogPosition,
        check: impl FnOnce(&mut dyn Iterator<Item = Bytes>) -> Result<(), String>,
    ) -> Result<Snapshot, SnapshotError> {
        let path = self.disk.describe("");
        let incoming = self.incoming.take().filter(|file| file.last == last);
        let file = incoming.ok_or(SnapshotError::Unknown { path, last })?;
        let name = file.name.clone();
        let finished = self.open_file(&name, last).and_then(|reader| reader.check(check)).and_then(|snapshot| {
            file.put_in_place(&mut self.disk, self.identity)?;
            Ok(snapshot)
        });
        if finished.is_err() {
            self.discard(&name);
        }
        finished
    }

    // --- reading -------------------------------------------------------------------------------------------------

    /// Returns up to `max_bytes` of the body of the snapshot at `last`, from `offset` on, and whether the body ends
    /// there.
    ///
    /// # Errors
    /// If the snapshot does not exist, is unreadable, or ends before `offset`.
    pub fn read_body(
        &mut self,
        last: LogPosition,
        offset: u64,
        max_bytes: usize,
    ) -> Result<(Bytes, bool), SnapshotError> {
        let source = self.open_source(&name_of(last), last)?;
        let start = offset.saturating_add(SECTOR);
        let Some(rest) = source.size_bytes.checked_sub(start) else {
            return Err(source.corrupt(source.size_bytes, format!("the file ends before offset {start}")));
        };
        let count = rest.min(max_bytes as u64);
        let bytes = source.read(start, usize::try_from(count).expect("at most `max_bytes`"))?;
        Ok((bytes, count == rest))
    }

    /// Opens the data of the snapshot at `last`.
    ///
    /// # Errors
    /// If the snapshot does not exist, or its description is corrupt.
    pub fn open_data(&mut self, last: LogPosition) -> Result<SnapshotReader<D::File>, SnapshotError> {
        let reader = self.open_file(&name_of(last), last)?;
        reader.check_owner(self.identity)?;
        Ok(reader)
    }

    /// Opens a snapshot that a repair has set aside. It may be intact, and of an earlier disk ID: its hard state may
    /// have been lost.
    ///
    /// # Errors
    /// If the snapshot does not exist, or its description is corrupt.
    pub fn open_set_aside(&mut self, last: LogPosition) -> Result<SnapshotReader<D::File>, SnapshotError> {
        self.open_file(&format!("{}{DAMAGED_SUFFIX}", name_of(last)), last)
    }

    /// Returns the snapshots that a repair has set aside.
    ///
    /// # Errors
    /// [`SnapshotError::Io`].
    pub fn set_aside(&self) -> Result<Vec<LogPosition>, SnapshotError> {
        let names = self.disk.list().map_err(snapshot_failed("list", &self.disk.describe("")))?;
        Ok(names.iter().filter_map(|name| position_in(name.strip_suffix(DAMAGED_SUFFIX)?)).collect())
    }

    /// Takes back the latest snapshot that a repair has set aside, if it is intact, later than all others, and `check` accepts
    /// its data. Returns whether it did. The directory must be opened again afterwards.
    ///
    /// That is as safe as installing it from a leader: it is this disk's own, and includes only committed entries.
    ///
    /// # Errors
    /// [`SnapshotError::Io`].
    pub fn reinstate(
        &mut self,
        check: impl FnOnce(LogPosition, &mut dyn Iterator<Item = Bytes>) -> Result<(), String>,
    ) -> Result<bool, SnapshotError> {
        let covered = self.list()?.into_iter().map(|last| last.index).max();
        let latest = self.set_aside()?.into_iter().max_by_key(|last| last.index);
        let Some(last) = latest.filter(|last| Some(last.index) > covered) else { return Ok(false) };
        let checked = self.open_set_aside(last).and_then(|reader| {
            reader.check_owner(self.identity)?;
            reader.check(|chunks| check(last, chunks))
        });
        if checked.is_err() {
            return Ok(false);
        }
        let name = name_of(last);
        let path = self.disk.describe(&name);
        self.disk.rename(&format!("{name}{DAMAGED_SUFFIX}"), &name).map_err(snapshot_failed("rename", &path))?;
        self.disk.sync_directory().map_err(snapshot_failed("sync", &path))?;
        Ok(true)
    }

    /// Opens the latest snapshot.
    ///
    /// # Errors
    /// If its description is unreadable.
    pub(crate) fn newest_reader(&mut self) -> Result<Option<SnapshotReader<D::File>>, SnapshotError> {
        let newest = self.list()?.into_iter().max_by_key(|last| last.index);
        newest.map(|last| self.open_data(last)).transpose()
    }

    /// Reads data of the snapshot at `last`, from its beginning or from an earlier [`SnapshotPiece::next`]. Stops after
    /// the chunk with which it has `enough_bytes`.
    ///
    /// # Errors
    /// If the snapshot does not exist or is corrupt, or no chunk begins at that place.
    pub fn read_data(
        &mut self,
        last: LogPosition,
        from: Option<SnapshotPlace>,
        enough_bytes: usize,
    ) -> Result<SnapshotPiece, SnapshotError> {
        let mut reader = self.open_data(last)?;
        if let Some(place) = from {
            reader.resume(place)?;
        }
        let (mut data, mut next) = (BytesMut::new(), None);
        while let Some(chunk) = reader.next_chunk()? {
            data.extend_from_slice(&chunk);
            if data.len() >= enough_bytes {
                next = Some(reader.place);
                break;
            }
        }
        Ok(SnapshotPiece { data: data.freeze(), next, file_bytes: reader.source.size_bytes })
    }

    /// Like [`Snapshots::read_data`], with the bytes around the data. Together the pieces are the file.
    ///
    /// # Errors
    /// Like [`Snapshots::read_data`].
    pub fn read_file(
        &mut self,
        last: LogPosition,
        from: Option<SnapshotPlace>,
        enough_bytes: usize,
    ) -> Result<SnapshotPiece, SnapshotError> {
        let verified = self.read_data(last, from, enough_bytes)?;
        let start = from.map_or(0, |place| place.offset);
        let end = verified.next.map_or(verified.file_bytes, |place| place.offset);

        let size_bytes = usize::try_from(end - start).expect("as much was just read");
        let data = self.open_source(&name_of(last), last)?.read(start, size_bytes)?;
        Ok(SnapshotPiece { data, ..verified })
    }

    /// Returns the last included entries of all snapshots, oldest first.
    ///
    /// # Errors
    /// [`SnapshotError::Io`].
    pub fn all(&self) -> Result<Vec<LogPosition>, SnapshotError> {
        let mut all = self.list()?;
        all.sort_unstable_by_key(|last| last.index);
        Ok(all)
    }

    /// Returns the latest snapshot, without reading its data.
    ///
    /// # Errors
    /// If its description is unreadable.
    pub fn newest(&mut self) -> Result<Option<Snapshot>, SnapshotError> {
        Ok(self.newest_reader()?.map(|reader| reader.snapshot))
    }

    /// Returns the latest intact snapshot other than `bad`, and the file names of the later ones. Reads them
    /// completely.
    ///
    /// # Errors
    /// Any but corruption.
    pub(crate) fn newest_intact(
        &mut self,
        bad: Option<LogPosition>,
    ) -> Result<(Option<Snapshot>, Vec<String>), SnapshotError> {
        let mut corrupt = Vec::new();
        for last in self.all()?.into_iter().rev() {
            match self.open_data(last).and_then(|reader| reader.check(|_| Ok(()))) {
                Ok(snapshot) if Some(last) != bad => return Ok((Some(snapshot), corrupt)),
                Ok(_) | Err(SnapshotError::Damaged { .. }) => corrupt.push(name_of(last)),
                Err(other) => return Err(other),
            }
        }
        Ok((None, corrupt))
    }

    /// Removes all snapshots but those at `kept`. Later ones stay too: the caller may not know of them yet.
    ///
    /// # Errors
    /// [`SnapshotError::Io`]. The next call removes what is left.
    pub fn remove_all_but(&mut self, kept: &[LogPosition]) -> Result<(), SnapshotError> {
        let newest_kept = kept.iter().map(|last| last.index).max();
        for last in self.list()? {
            if Some(last.index) <= newest_kept && !kept.contains(&last) {
                let name = name_of(last);
                remove_file(&mut self.disk, &name).map_err(snapshot_failed("remove", &self.disk.describe(&name)))?;
            }
        }
        Ok(())
    }

    // --- files ---------------------------------------------------------------------------------------------------

    fn list(&self) -> Result<Vec<LogPosition>, SnapshotError> {
        let names = self.disk.list().map_err(snapshot_failed("list", &self.disk.describe("")))?;
        Ok(names.iter().filter_map(|name| position_in(name)).collect())
    }

    /// Removes a temporary file. If it remains, it does no harm, and the next start removes it.
    fn discard(&mut self, name: &str) {
        let _ = self.disk.remove(name);
    }

    fn open_file(&mut self, name: &str, last: LogPosition) -> Result<SnapshotReader<D::File>, SnapshotError> {
        SnapshotReader::open(self.open_source(name, last)?, Some(last))
    }

    fn open_source(&mut self, name: &str, last: LogPosition) -> Result<Source<D::File>, SnapshotError> {
        let path = self.disk.describe(name);
        let file = self.disk.open(name).map_err(snapshot_failed("open", &path))?;
        Source::new(file.ok_or_else(|| SnapshotError::Unknown { path: self.disk.describe(""), last })?, path)
    }
}
