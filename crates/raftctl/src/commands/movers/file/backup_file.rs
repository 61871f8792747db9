//! Reads a backup as a stream.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};

use kv_client::{KeyValue, Revision};
use kv_store::protocol::{SnapshotReader, SnapshotRest};
use kv_store::{Limits, SnapshotError, Stamp};
use raftd_syntax::undo_file::{self, Removal};

use crate::error::CommandError;
use crate::source::Source;

pub(crate) fn open_backup(source: &Source) -> Result<File, CommandError> {
    source.open(check_start).map_err(|error| source.error(error))
}

/// Opens a backup or an undo file. Returns the head of the latter, and the offset of the backup.
pub(crate) fn open_for_revert(source: &Source) -> io::Result<(File, Option<Removal>, u64)> {
    let mut file =
        source.open(|start| if start.starts_with(undo_file::MAGIC) { Ok(()) } else { check_start(start) })?;
    let removal = Removal::read(&mut file)?;
    let offset = if removal.is_some() { file.stream_position()? } else { 0 };
    Ok((file, removal, offset))
}

fn check_start(start: &[u8]) -> Result<(), String> {
    SnapshotReader::new(Limits::default()).push(start).map(drop).map_err(unusable)
}

/// Passes the keys of a backup to `take` for as long as that returns true. If it reaches the end, it returns the rest, the
/// oldest revision and the cluster time.
pub(crate) fn read_backup(
    file: &mut File,
    offset: u64,
    source: &Source,
    past: Option<Revision>,
    take_annex: &mut dyn FnMut(&[u8]),
    mut take: impl FnMut(Vec<KeyValue>) -> Result<bool, CommandError>,
) -> Result<Option<(SnapshotRest, Revision, Stamp)>, CommandError> {
    let (mut reader, mut chunk) = (SnapshotReader::at(Limits::default(), past), Vec::new());
    file.seek(SeekFrom::Start(offset)).map_err(|error| source.error(error))?;
    loop {
        chunk.clear();
        if (&mut *file).take(256 << 10).read_to_end(&mut chunk).map_err(|error| source.error(error))? == 0 {
            return reader.finish_with_extent().map(Some).map_err(|error| source.error(unusable(error)));
        }
        let changes = reader.push_with_annex(&chunk, take_annex).map_err(|error| source.error(unusable(error)))?;
        if !take(changes.into_iter().filter_map(|change| change.current).collect())? {
            return Ok(None);
        }
    }
}

/// The store's messages end in advice for a server.
fn unusable(error: SnapshotError) -> String {
    let text = error.to_string();
    let is_foreign = matches!(error, SnapshotError::UnknownVersion { .. });
    let reason = if is_foreign {
        "it is another kind of file, or from a later release"
    } else {
        text.split("; ").next().unwrap_or_default()
    };
    format!("it is not an intact backup of `raftctl backup`: {reason}")
}
