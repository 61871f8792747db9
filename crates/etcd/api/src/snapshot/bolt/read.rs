//! Reads a database, whatever its bytes. Only the pages on the path to the current item are in memory.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use bytes::{Buf, Bytes};

use super::layout::{
    BRANCH, BUCKET_BYTES, ELEMENT_BYTES, HEADER_BYTES, IS_BUCKET, LEAF, MAGIC, META_BYTES, VERSION, checksum,
};
use crate::snapshot::error::{SnapshotError, invalid};

/// Each branch has two children or more, so no tree is deeper.
const MAX_DEPTH: usize = 64;

/// The bytes of a file, in any order.
pub trait Source {
    /// Its size.
    fn size_bytes(&self) -> io::Result<u64>;
    /// Fills `buffer` from `offset` on.
    fn fill(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
}

impl Source for File {
    fn size_bytes(&self) -> io::Result<u64> {
        Ok(self.metadata()?.len())
    }

    fn fill(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.read_exact_at(buffer, offset)
    }
}

impl Source for Vec<u8> {
    fn size_bytes(&self) -> io::Result<u64> {
        Ok(self.len() as u64)
    }

    fn fill(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let mut rest = usize::try_from(offset).ok().and_then(|offset| self.get(offset..)).unwrap_or_default();
        io::Read::read_exact(&mut rest, buffer)
    }
}

/// Whether a file that begins with these bytes claims to be a database.
pub(in crate::snapshot) fn has_magic(start: &[u8]) -> bool {
    start.get(HEADER_BYTES..).is_some_and(|meta| meta.starts_with(&MAGIC.to_le_bytes()))
}

/// Receives the key and the value of each item.
type Visit<'a> = &'a mut dyn FnMut(Bytes, Bytes) -> Result<(), SnapshotError>;

pub(in crate::snapshot) struct Database<'a> {
    source: &'a dyn Source,
    meta: Meta,
    /// The value of each bucket in the root.
    buckets: BTreeMap<Bytes, Bytes>,
}

#[derive(Clone, Copy)]
struct Meta {
    page_bytes: u64,
    root: u64,
    pages: u64,
    transaction: u64,
}

/// A walk through one tree.
struct Walk<'a> {
    /// No page is a part of a tree twice, so a walk that reads more has met a cycle.
    pages_left: u64,
    /// The flags that each item must have.
    flags: u32,
    visit: Visit<'a>,
}

impl<'a> Database<'a> {
    /// Opens the database in the first `size_bytes` of `source`.
    pub(in crate::snapshot) fn open(source: &'a dyn Source, size_bytes: u64) -> Result<Self, SnapshotError> {
        let first = Meta::read(source, 0, size_bytes)?.ok_or_else(|| invalid("its first page is damaged"))?;
        let second = Meta::read(source, first.page_bytes, size_bytes)?;
        let meta = second.filter(|second| second.transaction > first.transaction).unwrap_or(first);
        if meta.pages.checked_mul(meta.page_bytes).is_none_or(|needed_bytes| needed_bytes > size_bytes) {
            return Err(invalid("it ends before its last page"));
        }
        let (mut database, mut buckets) = (Self { source, meta, buckets: BTreeMap::new() }, BTreeMap::new());
        let visit = &mut |name, value| Ok(_ = buckets.insert(name, value));
        database.walk_page(meta.root, 0, &mut Walk { pages_left: meta.pages, flags: IS_BUCKET, visit })?;
        database.buckets = buckets;
        Ok(database)
    }

    pub(in crate::snapshot) fn has_bucket(&self, name: &str) -> bool {
        self.buckets.contains_key(name.as_bytes())
    }

    /// Visits the items of a bucket in order; none if there is no such bucket.
    pub(in crate::snapshot) fn for_each(&self, bucket: &str, visit: Visit<'_>) -> Result<(), SnapshotError> {
        let Some(mut value) = self.buckets.get(bucket.as_bytes()).cloned() else { return Ok(()) };
        let mut header = take(&mut value, BUCKET_BYTES).ok_or_else(damaged)?;
        let walk = &mut Walk { pages_left: self.meta.pages, flags: 0, visit };
        match header.get_u64_le() {
            0 => self.walk_elements(&value, 0, walk),
            root => self.walk_page(root, 0, walk),
        }
    }

    fn walk_page(&self, number: u64, depth: usize, walk: &mut Walk<'_>) -> Result<(), SnapshotError> {
        let Meta { page_bytes, pages, .. } = self.meta;
        if !(2..pages).contains(&number) || depth > MAX_DEPTH {
            return Err(damaged());
        }
        let mut header = [0; HEADER_BYTES];
        self.source.fill(&mut header, number * page_bytes)?;
        let mut header = &header[..];
        let (stated, _, count) = (header.get_u64_le(), header.get_u32_le(), u64::from(header.get_u32_le()) + 1);
        let is_sound = stated == number && count <= pages - number;
        walk.pages_left = walk.pages_left.checked_sub(count).filter(|_| is_sound).ok_or_else(damaged)?;
        let mut page = vec![0; usize::try_from(count * page_bytes).map_err(|_| damaged())?];
        self.source.fill(&mut page, number * page_bytes)?;
        self.walk_elements(&page.into(), depth, walk)
    }

    fn walk_elements(&self, page: &Bytes, depth: usize, walk: &mut Walk<'_>) -> Result<(), SnapshotError> {
        let mut rest = page.clone();
        let mut header = take(&mut rest, HEADER_BYTES).ok_or_else(damaged)?;
        let (_, kind, count) = (header.get_u64_le(), header.get_u16_le(), header.get_u16_le());
        // Items do not overlap. If they could, a small file would hold any amount of data.
        let mut bytes_left = page.len();
        for _ in 0..count {
            let mut data = rest.clone();
            let mut element = take(&mut rest, ELEMENT_BYTES).ok_or_else(damaged)?;
            match kind {
                BRANCH => self.walk_page(element.split_off(8).get_u64_le(), depth + 1, walk)?,
                LEAF if element.get_u32_le() == walk.flags => {
                    let mut next = || take(&mut data, element.get_u32_le() as usize).ok_or_else(damaged);
                    let (_, key, value) = (next()?, next()?, next()?);
                    bytes_left = bytes_left.checked_sub(key.len() + value.len()).ok_or_else(damaged)?;
                    (walk.visit)(key, value)?;
                }
                _ => return Err(damaged()),
            }
        }
        if matches!(kind, BRANCH | LEAF) { Ok(()) } else { Err(damaged()) }
    }
}

impl Meta {
    /// `None` if the page at `offset` is no sound meta page.
    fn read(source: &dyn Source, offset: u64, size_bytes: u64) -> Result<Option<Self>, SnapshotError> {
        let mut page = [0; HEADER_BYTES + META_BYTES + 8];
        if offset + page.len() as u64 > size_bytes {
            return Ok(None);
        }
        source.fill(&mut page, offset)?;
        let (mut fields, mut stated) = page.split_at(HEADER_BYTES).1.split_at(META_BYTES);
        let is_intact = checksum(fields) == stated.get_u64_le();
        let [magic, version, page_bytes, _] = [(); 4].map(|()| fields.get_u32_le());
        let [root, _, _, pages, transaction] = [(); 5].map(|()| fields.get_u64_le());
        let is_sound = is_intact && (magic, version) == (MAGIC, VERSION) && page_bytes as usize >= page.len();
        Ok(is_sound.then_some(Self { page_bytes: page_bytes.into(), root, pages, transaction }))
    }
}

fn take(bytes: &mut Bytes, count: usize) -> Option<Bytes> {
    (count <= bytes.len()).then(|| bytes.split_to(count))
}

fn damaged() -> SnapshotError {
    invalid("a page of its database is damaged")
}
