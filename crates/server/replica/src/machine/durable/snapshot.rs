//! The snapshots of a durable machine (ADR 0064).
//!
//! Most are *checkpoints*: files without data, which say that the machine has synced its state up to their last entry. An *export*
//! also has the data: one chunk with [`EXPORT_MAGIC`], then what the machine has written.

use std::io::{self, BufWriter, Read, Write};

use bytes::{Buf, Bytes};
use raft_storage::{Disk, SnapshotError, Snapshots};

use crate::machine::durable::machine::{AnyMachine, Export, MachineError, Mark};

/// The first chunk of an export.
pub const EXPORT_MAGIC: &[u8] = b"durable export 1";
const CHUNK_BYTES: usize = 256 << 10;

/// Runs `export`, and passes its chunks to `append`.
pub fn export_chunks(export: Export, mut append: impl FnMut(&[u8]) -> io::Result<()>) -> Result<(), MachineError> {
    append(EXPORT_MAGIC)?;
    let mut chunks = ChunkWriter { append, has_failed: false };
    let mut buffered = BufWriter::with_capacity(CHUNK_BYTES, &mut chunks);
    export(&mut buffered)?;
    buffered.flush()?;
    drop(buffered);
    if chunks.has_failed { Err("`export` has ignored a failed write".into()) } else { Ok(()) }
}

/// Replaces the machine's state by the export in `chunks`. An error among them is one of the machine's reader.
pub fn import_chunks(
    machine: &mut dyn AnyMachine,
    mut chunks: impl Iterator<Item = io::Result<Bytes>>,
    mark: Mark,
) -> Result<(), MachineError> {
    if chunks.next().transpose()?.is_none_or(|first| first != EXPORT_MAGIC) {
        return Err(format!("the snapshot at {} is not an export of a durable machine", mark.last).into());
    }
    machine.import_state(&mut ChunkReader { chunks, rest: Bytes::new() }, mark)
}

/// The same from the snapshot at the mark. The outer error is that of the file, whatever the machine has made of it.
pub(crate) fn import_file<D: Disk>(
    machine: &mut dyn AnyMachine,
    files: &mut Snapshots<D>,
    mark: Mark,
) -> Result<Result<(), MachineError>, SnapshotError> {
    // A machine might take a read error for the end of the data, and keep half a state.
    files.open_data(mark.last)?.with_chunks(|chunks| chunks.count())?;

    let mut file = files.open_data(mark.last)?;
    let mut failure = None;
    let next_chunk =
        || file.next_chunk().map_err(|error| io::Error::other(failure.insert(error).to_string())).transpose();
    let imported = import_chunks(machine, std::iter::from_fn(next_chunk), mark);
    failure.map_or(Ok(imported), Err)
}

struct ChunkWriter<F> {
    append: F,
    has_failed: bool,
}

impl<F: FnMut(&[u8]) -> io::Result<()>> Write for ChunkWriter<F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let chunk = bytes.get(..CHUNK_BYTES).unwrap_or(bytes);
        (self.append)(chunk).inspect_err(|_| self.has_failed = true)?;
        Ok(chunk.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

struct ChunkReader<I> {
    chunks: I,
    rest: Bytes,
}

impl<I: Iterator<Item = io::Result<Bytes>>> Read for ChunkReader<I> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.rest.is_empty() {
            let Some(chunk) = self.chunks.next() else { return Ok(0) };
            self.rest = chunk?;
        }
        (&mut self.rest).reader().read(buffer)
    }
}
