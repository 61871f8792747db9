//! Reads a snapshot, whatever its bytes. The names of its keys are in memory for a while, but not their values.

use std::collections::BTreeMap;

use bytes::Bytes;
use ring::digest::{Context, SHA256};

use super::bolt::{Database, Source, has_magic};
use super::error::{SnapshotError, invalid};
use super::records::{self, CHECKSUM_BYTES, Contents, SECTOR_BYTES, parse_revision_key};
use crate::messages::KeyValue;

const READ_BYTES: usize = 1 << 20;

/// Whether a file that begins with these bytes, 20 or more, is meant to be a snapshot.
pub fn is_snapshot(start: &[u8]) -> bool {
    has_magic(start)
}

/// A snapshot whose checksum is right.
pub struct Snapshot<'a> {
    database: Database<'a>,
    contents: Contents,
    /// For each change in the history, whether it has written the present value of its key.
    is_present: Vec<bool>,
}

impl<'a> Snapshot<'a> {
    /// Verifies a file, and reads everything except the values.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn open(source: &'a dyn Source) -> Result<Self, SnapshotError> {
        let database = Database::open(source, verify_checksum(source)?)?;
        if !database.has_bucket(records::KEYS) || !database.has_bucket(records::META) {
            return Err(invalid("it is a bbolt database of another program than etcd"));
        }
        let (last_change, is_present) = read_history(&database)?;
        // An empty etcd is at revision 1, and a compaction may have removed the last change.
        let mut contents = Contents { revision: last_change.max(1), ..Contents::default() };
        database.for_each(records::META, &mut |name, value| {
            if records::COMPACTIONS.iter().any(|compaction| name == compaction) {
                contents.revision = contents.revision.max(revision_in(&value)?.0);
            }
            Ok(())
        })?;
        database.for_each(records::AUTH, &mut |name, value| {
            contents.is_auth_enabled |= name == records::IS_ENABLED && *value == [1];
            Ok(())
        })?;
        contents.leases = read_all(&database, records::LEASES)?;
        contents.users = read_all(&database, records::USERS)?;
        contents.roles = read_all(&database, records::ROLES)?;
        Ok(Self { database, contents, is_present })
    }

    /// Everything except the keys.
    pub const fn contents(&self) -> &Contents {
        &self.contents
    }

    /// Visits the keys that exist, in the order of their last changes.
    ///
    /// # Errors
    /// The first one of `visit`, or of the system.
    pub fn for_each_key(
        &self,
        mut visit: impl FnMut(KeyValue) -> Result<(), SnapshotError>,
    ) -> Result<(), SnapshotError> {
        let mut is_present = self.is_present.iter();
        self.database.for_each(records::KEYS, &mut |_, value| {
            if is_present.next() == Some(&true) { visit(decode(records::KEYS, value)?) } else { Ok(()) }
        })
    }

    /// Visits the blocks of Redis data in order. Only a snapshot that comes from raftd has any.
    ///
    /// # Errors
    /// As [`Self::for_each_key`].
    pub fn for_each_redis_block(
        &self,
        mut visit: impl FnMut(&[u8]) -> Result<(), SnapshotError>,
    ) -> Result<(), SnapshotError> {
        self.database.for_each(records::REDIS, &mut |_, block| visit(&block))
    }
}

/// Returns the size of the database before the checksum.
fn verify_checksum(source: &dyn Source) -> Result<u64, SnapshotError> {
    let file_bytes = source.size_bytes()?;
    if file_bytes % SECTOR_BYTES != CHECKSUM_BYTES as u64 {
        return Err(invalid(
            "it has no checksum, so it is truncated, or was copied instead of saved with `etcdctl snapshot save`",
        ));
    }
    let size_bytes = file_bytes - CHECKSUM_BYTES as u64;
    let (mut hash, mut buffer) = (Context::new(&SHA256), Vec::new());
    for offset in (0..size_bytes).step_by(READ_BYTES) {
        buffer.resize(usize::try_from(size_bytes - offset).map_or(READ_BYTES, |left| left.min(READ_BYTES)), 0);
        source.fill(&mut buffer, offset)?;
        hash.update(&buffer);
    }
    let mut stated = [0; CHECKSUM_BYTES];
    source.fill(&mut stated, size_bytes)?;
    if hash.finish().as_ref() == stated {
        Ok(size_bytes)
    } else {
        Err(invalid("its checksum is not that of its bytes"))
    }
}

/// Returns the revision of the last change, and which changes are the present values.
fn read_history(database: &Database<'_>) -> Result<(i64, Vec<bool>), SnapshotError> {
    let (mut last_change, mut is_present, mut latest) = (0, Vec::new(), BTreeMap::new());
    database.for_each(records::KEYS, &mut |key, value| {
        let ((revision, is_deletion), item) = (revision_in(&key)?, decode::<KeyValue>(records::KEYS, value)?);
        if revision < std::mem::replace(&mut last_change, revision) {
            return Err(invalid("its revisions are out of order"));
        }
        if let Some(earlier) = latest.insert(item.key.to_vec(), is_present.len()).and_then(|at| is_present.get_mut(at))
        {
            *earlier = false;
        }
        // A change without a key only marks a revision.
        is_present.push(!is_deletion && !item.key.is_empty());
        Ok(())
    })?;
    Ok((last_change, is_present))
}

fn read_all<M: prost::Message + Default>(database: &Database<'_>, bucket: &str) -> Result<Vec<M>, SnapshotError> {
    let mut all = Vec::new();
    database.for_each(bucket, &mut |_, value| decode(bucket, value).map(|record| all.push(record)))?;
    Ok(all)
}

fn decode<M: prost::Message + Default>(bucket: &str, value: Bytes) -> Result<M, SnapshotError> {
    M::decode(value).map_err(|error| invalid(format!("a record in its bucket `{bucket}` is damaged ({error})")))
}

fn revision_in(key: &[u8]) -> Result<(i64, bool), SnapshotError> {
    parse_revision_key(key).ok_or_else(|| invalid("one of its revisions is malformed"))
}
