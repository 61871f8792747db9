//! Writes a snapshot.

use raft_core::{LogPosition, Snapshot};

use super::format::{
    MAX_SNAPSHOT_CHUNK_BYTES, NAME_PREFIX, PART_HEADER_BYTES, TOTALS_BYTES, encode_description, encode_header,
    encode_totals, file_name, part_chain,
};
use crate::SECTOR;
use crate::codec::put_at;
use crate::disk::{Disk, DiskFile};
use crate::error::{SnapshotError, snapshot_failed};
use crate::identity::Identity;
use crate::small_file::TEMPORARY_SUFFIX;

/// A growing file is synced after so many bytes, to keep the last `fdatasync` short.
const SYNC_STEP_BYTES: u64 = 1 << 20;

/// A snapshot under a temporary name.
#[derive(Debug)]
pub(super) struct GrowingFile<F> {
    file: F,
    pub(super) name: String,
    path: String,
    /// The last included entry.
    pub(super) last: LogPosition,
    /// Where the next byte is written.
    end: u64,
    synced: u64,
}

/// Writes a snapshot of this server.
#[derive(Debug)]
pub struct SnapshotWriter<F> {
    pub(super) file: GrowingFile<F>,
    chain: u32,
    chunks: u64,
    data_bytes: u64,
}

impl<F: DiskFile> SnapshotWriter<F> {
    /// Begins to write `snapshot`.
    pub(super) fn begin<D: Disk<File = F>>(disk: &mut D, snapshot: &Snapshot) -> Result<Self, SnapshotError> {
        let mut file = GrowingFile::create(disk, NAME_PREFIX, snapshot.last)?;
        let mut description = Vec::new();
        encode_description(snapshot, &mut description);
        let chain = file.put_part(&description, 0)?;
        Ok(Self { file, chain, chunks: 0, data_bytes: 0 })
    }

    /// Writes the totals. The file still has its temporary name.
    pub(super) fn end(mut self) -> Result<GrowingFile<F>, SnapshotError> {
        self.file.put_end(self.chain, self.chunks, self.data_bytes)?;
        Ok(self.file)
    }

    /// Writes the next chunk of the data. An empty one is ignored.
    ///
    /// # Errors
    /// [`SnapshotError::Io`], [`SnapshotError::TooLarge`]. The snapshot must then be discarded.
    pub fn append(&mut self, chunk: &[u8]) -> Result<(), SnapshotError> {
        if chunk.len() > MAX_SNAPSHOT_CHUNK_BYTES {
            let limit_bytes = MAX_SNAPSHOT_CHUNK_BYTES as u64;
            return Err(SnapshotError::TooLarge { last: self.file.last, limit_bytes });
        }
        if !chunk.is_empty() {
            self.chain = self.file.put_part(chunk, self.chain)?;
            self.chunks += 1;
            self.data_bytes += chunk.len() as u64;
        }
        Ok(())
    }
}

impl<F: DiskFile> GrowingFile<F> {
    pub(super) fn create<D: Disk<File = F>>(
        disk: &mut D,
        prefix: &str,
        last: LogPosition,
    ) -> Result<Self, SnapshotError> {
        let name = format!("{}{TEMPORARY_SUFFIX}", file_name(prefix, last));
        let path = disk.describe(&name);
        let file = disk.create(&name).map_err(snapshot_failed("create", &path))?;
        Ok(Self { file, name, path, last, end: SECTOR, synced: 0 })
    }

    /// How many bytes of the body were written.
    pub(super) const fn body_bytes(&self) -> u64 {
        self.end - SECTOR
    }

    /// Writes the header and makes the file durable under its name. Returns the file's size.
    pub(super) fn put_in_place<D: Disk<File = F>>(
        mut self,
        disk: &mut D,
        identity: Identity,
    ) -> Result<u64, SnapshotError> {
        self.file.write_at(0, &encode_header(identity)).map_err(snapshot_failed("write", &self.path))?;
        self.file.sync_data().map_err(snapshot_failed("sync", &self.path))?;
        disk.rename(&self.name, &file_name(NAME_PREFIX, self.last)).map_err(snapshot_failed("rename", &self.path))?;
        disk.sync_directory().map_err(snapshot_failed("sync", &disk.describe("")))?;
        Ok(self.end)
    }

    pub(super) fn put(&mut self, bytes: &[u8]) -> Result<(), SnapshotError> {
        self.file.write_at(self.end, bytes).map_err(snapshot_failed("write", &self.path))?;
        self.end += bytes.len() as u64;
        if self.end - self.synced >= SYNC_STEP_BYTES {
            self.file.sync_data().map_err(snapshot_failed("sync", &self.path))?;
            self.synced = self.end;
        }
        Ok(())
    }

    /// Writes the part after one with the running checksum `chain`. Returns its own.
    fn put_part(&mut self, bytes: &[u8], chain: u32) -> Result<u32, SnapshotError> {
        let size = u32::try_from(bytes.len()).expect("parts are small").to_le_bytes();
        let chain = part_chain(chain, size, bytes);
        let mut part = Vec::with_capacity(PART_HEADER_BYTES + bytes.len());
        part.extend_from_slice(&size);
        part.extend_from_slice(&chain.to_le_bytes());
        part.extend_from_slice(bytes);
        self.put(&part)?;
        Ok(chain)
    }

    fn put_end(&mut self, chain: u32, chunks: u64, data_bytes: u64) -> Result<(), SnapshotError> {
        let totals = encode_totals(chunks, data_bytes);
        let mut part = [0; PART_HEADER_BYTES + TOTALS_BYTES];
        put_at(&mut part, 4, &part_chain(chain, [0; 4], &totals).to_le_bytes());
        put_at(&mut part, PART_HEADER_BYTES, &totals);
        self.put(&part)
    }
}
