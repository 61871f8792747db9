//! Writes a snapshot whose history is compacted up to its revision.
//!
//! etcd orders keys by their revisions, and they arrive in any order. So they wait in a file, and only their places are in memory.
//! So do the blocks of Redis data.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::FileExt;

use prost::Message;
use ring::digest::{Context, SHA256};

use super::bolt::{self, Items};
use super::records::{self, Contents, revision_key};
use crate::messages::KeyValue;

/// A snapshot whose keys are being collected.
pub struct SnapshotWriter {
    spool: BufWriter<File>,
    spooled_bytes: u64,
    changes: Vec<Change>,
    /// The offset in the spool and the size of each.
    redis_blocks: Vec<(u64, usize)>,
}

/// The place of a key in the spool.
#[derive(Clone, Copy)]
struct Change {
    revision: i64,
    offset: u64,
    size_bytes: u32,
    is_deletion: bool,
}

/// The bucket of the keys.
struct History<'a> {
    spool: &'a File,
    changes: &'a [Change],
}

/// The bucket of the Redis data.
struct RedisBlocks<'a> {
    spool: &'a File,
    places: &'a [(u64, usize)],
}

impl SnapshotWriter {
    /// `spool` is an empty file, which grows to the size of the data.
    pub fn new(spool: File) -> Self {
        Self { spool: BufWriter::new(spool), spooled_bytes: 0, changes: Vec::new(), redis_blocks: Vec::new() }
    }

    /// Adds a key that exists.
    ///
    /// # Errors
    /// If the spool cannot be written.
    pub fn put(&mut self, item: &KeyValue) -> io::Result<()> {
        self.add(item.mod_revision, item, false)
    }

    /// Adds a key that the snapshot's own revision has deleted. A watch may still start at that revision.
    ///
    /// # Errors
    /// As [`Self::put`].
    pub fn delete(&mut self, key: bytes::Bytes, revision: i64) -> io::Result<()> {
        self.add(revision, &KeyValue { key, ..KeyValue::default() }, true)
    }

    /// Adds the next block of Redis data.
    ///
    /// # Errors
    /// As [`Self::put`].
    pub fn put_redis_block(&mut self, block: &[u8]) -> io::Result<()> {
        let offset = self.spool(block)?;
        self.redis_blocks.push((offset, block.len()));
        Ok(())
    }

    fn add(&mut self, revision: i64, item: &KeyValue, is_deletion: bool) -> io::Result<()> {
        let record = item.encode_to_vec();
        let size_bytes = u32::try_from(record.len()).map_err(io::Error::other)?;
        let offset = self.spool(&record)?;
        self.changes.push(Change { revision, offset, size_bytes, is_deletion });
        Ok(())
    }

    /// Appends to the spool, and returns the offset.
    fn spool(&mut self, bytes: &[u8]) -> io::Result<u64> {
        let offset = self.spooled_bytes;
        self.spool.write_all(bytes)?;
        self.spooled_bytes += bytes.len() as u64;
        Ok(offset)
    }

    /// Writes the database to what `open` returns for its size. Returns the checksum, which must follow it.
    ///
    /// # Errors
    /// If the spool cannot be read, or the output not written.
    pub fn finish<W: Write>(mut self, contents: &Contents, open: impl FnOnce(u64) -> W) -> io::Result<Vec<u8>> {
        // etcd's tools take the revision from the last change, so one without a key marks a revision that has changed none.
        if contents.revision > 1 && self.changes.iter().all(|change| change.revision < contents.revision) {
            self.delete(bytes::Bytes::new(), contents.revision)?;
        }
        self.spool.flush()?;
        self.changes.sort_unstable_by_key(|change| (change.revision, change.offset));

        let spool = self.spool.get_ref();
        let history = History { spool, changes: &self.changes };
        let redis = RedisBlocks { spool, places: &self.redis_blocks };
        let others = small_buckets(contents);
        let mut buckets: Vec<(&str, &dyn Items)> = vec![(records::KEYS, &history)];
        buckets.extend(others.iter().map(|(name, items)| (*name, items as &dyn Items)));
        if redis.count() > 0 {
            buckets.push((records::REDIS, &redis));
        }
        buckets.sort_unstable_by_key(|(name, _)| *name);

        let mut out = Hashing { out: open(bolt::size_bytes(&buckets)), hash: Context::new(&SHA256) };
        bolt::write(&buckets, &mut out)?;
        out.flush()?;
        Ok(out.hash.finish().as_ref().to_vec())
    }
}

type Records = Vec<(Vec<u8>, Vec<u8>)>;

fn small_buckets(contents: &Contents) -> Vec<(&'static str, Records)> {
    let named = |name: &str, value: &[u8]| (name.as_bytes().to_vec(), value.to_vec());
    let mut meta = vec![named(records::APPLIED_INDEX, &[0; 8])];
    meta.extend(records::COMPACTIONS.map(|name| named(name, &revision_key(contents.revision.max(1), 0, false))));
    let auth = vec![
        named(records::IS_ENABLED, &[contents.is_auth_enabled.into()]),
        named(records::AUTH_REVISION, &1_u64.to_be_bytes()),
    ];
    let leases = contents.leases.iter().map(|lease| (lease.id.to_be_bytes().to_vec(), lease.encode_to_vec()));
    let mut buckets = vec![
        (records::META, meta),
        (records::AUTH, auth),
        (records::LEASES, leases.collect()),
        (records::USERS, contents.users.iter().map(|user| named(&user.name, &user.encode_to_vec())).collect()),
        (records::ROLES, contents.roles.iter().map(|role| named(&role.name, &role.encode_to_vec())).collect()),
    ];
    buckets.extend(records::OF_THE_CLUSTER.map(|name| (name, Vec::new())));
    buckets.iter_mut().for_each(|(_, records)| records.sort_unstable());
    buckets
}

impl History<'_> {
    fn change(&self, item: usize) -> Change {
        *self.changes.get(item).expect("there are as many items as changes")
    }
}

impl Items for History<'_> {
    fn count(&self) -> usize {
        self.changes.len()
    }

    fn head(&self, item: usize) -> (Vec<u8>, usize) {
        let Change { revision, size_bytes, is_deletion, .. } = self.change(item);
        let number = item - self.changes.partition_point(|change| change.revision < revision);
        (revision_key(revision, number as u64, is_deletion), size_bytes as usize)
    }

    fn append_value(&self, item: usize, out: &mut Vec<u8>) -> io::Result<()> {
        let Change { offset, size_bytes, .. } = self.change(item);
        append_from(self.spool, offset, size_bytes as usize, out)
    }
}

impl RedisBlocks<'_> {
    fn place(&self, item: usize) -> (u64, usize) {
        *self.places.get(item).expect("there are as many items as blocks")
    }
}

impl Items for RedisBlocks<'_> {
    fn count(&self) -> usize {
        self.places.len()
    }

    fn head(&self, item: usize) -> (Vec<u8>, usize) {
        let (_, size_bytes) = self.place(item);
        ((item as u64).to_be_bytes().to_vec(), size_bytes)
    }

    fn append_value(&self, item: usize, out: &mut Vec<u8>) -> io::Result<()> {
        let (offset, size_bytes) = self.place(item);
        append_from(self.spool, offset, size_bytes, out)
    }
}

fn append_from(spool: &File, offset: u64, size_bytes: usize, out: &mut Vec<u8>) -> io::Result<()> {
    let start = out.len();
    out.resize(start + size_bytes, 0);
    spool.read_exact_at(out.split_at_mut(start).1, offset)
}

struct Hashing<W> {
    out: W,
    hash: Context,
}

impl<W: Write> Write for Hashing<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.hash.update(bytes);
        self.out.write_all(bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}
