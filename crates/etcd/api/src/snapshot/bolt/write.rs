//! Writes a database from its first byte to its last, so that it can be sent meanwhile.
//!
//! The first page must name the root and the number of pages. A dry run finds them from the sizes of the items alone.

use std::io::{self, Write};
use std::ops::Range;

use bytes::BufMut;

use super::layout::{BRANCH, ELEMENT_BYTES, FREE_LIST, HEADER_BYTES, IS_BUCKET, LEAF, MAGIC, META, VERSION, checksum};

const PAGE_BYTES: usize = 4_096;
/// The two meta pages come before it, and the trees after it.
const FREE_LIST_PAGE: u64 = 2;

/// The items of a bucket, in the order of their keys.
pub(in crate::snapshot) trait Items {
    fn count(&self) -> usize;
    /// The key of an item, and the size of its value.
    fn head(&self, item: usize) -> (Vec<u8>, usize);
    fn append_value(&self, item: usize, out: &mut Vec<u8>) -> io::Result<()>;
}

impl Items for Vec<(Vec<u8>, Vec<u8>)> {
    fn count(&self) -> usize {
        self.len()
    }

    fn head(&self, item: usize) -> (Vec<u8>, usize) {
        self.get(item).map(|(key, value)| (key.clone(), value.len())).unwrap_or_default()
    }

    fn append_value(&self, item: usize, out: &mut Vec<u8>) -> io::Result<()> {
        out.extend(self.get(item).into_iter().flat_map(|(_, value)| value));
        Ok(())
    }
}

/// Buckets in the order of their names.
type Buckets<'a> = [(&'a str, &'a dyn Items)];

/// The size of the database.
pub(in crate::snapshot) fn size_bytes(buckets: &Buckets<'_>) -> u64 {
    plan(buckets).1 * PAGE_BYTES as u64
}

pub(in crate::snapshot) fn write(buckets: &Buckets<'_>, out: &mut dyn Write) -> io::Result<()> {
    let (root, count) = plan(buckets);
    let mut pages = Pages { next: 0, out: Some(out) };
    for transaction in 0..2 {
        let mut meta = Vec::new();
        [MAGIC, VERSION, PAGE_BYTES as u32, 0].into_iter().for_each(|field| meta.put_u32_le(field));
        [root, 0, FREE_LIST_PAGE, count, transaction].into_iter().for_each(|field| meta.put_u64_le(field));
        meta.put_u64_le(checksum(&meta));
        pages.add(META, 0, meta.len(), |page| page.write_all(&meta))?;
    }
    pages.add(FREE_LIST, 0, 0, |_| Ok(()))?;
    pages.add_buckets(buckets).map(drop)
}

/// Returns the root page, and the number of pages.
fn plan(buckets: &Buckets<'_>) -> (u64, u64) {
    let mut pages = Pages { next: FREE_LIST_PAGE + 1, out: None };
    (pages.add_buckets(buckets).expect("a dry run does no I/O"), pages.next)
}

struct Pages<'a> {
    next: u64,
    /// `None` in a dry run.
    out: Option<&'a mut dyn Write>,
}

impl Pages<'_> {
    /// Returns the root page.
    fn add_buckets(&mut self, buckets: &Buckets<'_>) -> io::Result<u64> {
        let mut roots = Vec::new();
        for (name, items) in buckets {
            let value = [self.add_tree(*items, 0)?, 0].map(u64::to_le_bytes).concat();
            roots.push((name.as_bytes().to_vec(), value));
        }
        self.add_tree(&roots, IS_BUCKET)
    }

    /// Adds the leaves, then each level of branches. Returns the root page.
    fn add_tree(&mut self, items: &dyn Items, flags: u32) -> io::Result<u64> {
        let mut level = Vec::new();
        for group in groups(items.count(), |item| element_bytes(&items.head(item))) {
            let heads: Vec<_> = group.clone().map(|item| items.head(item)).collect();
            let number = self.add(LEAF, heads.len(), heads.iter().map(element_bytes).sum(), |page| {
                for (distance, (key, value_bytes)) in distances(&heads).zip(&heads) {
                    page.put_u32_le(flags);
                    [distance, key.len(), *value_bytes].into_iter().for_each(|field| page.put_u32_le(narrow(field)));
                }
                group.zip(&heads).try_for_each(|(item, (key, _))| {
                    page.put_slice(key);
                    items.append_value(item, page)
                })
            })?;
            level.push((heads.into_iter().next().unwrap_or_default().0, number));
        }
        loop {
            match *level {
                [(_, root)] => return Ok(root),
                _ => level = self.add_branches(&level)?,
            }
        }
    }

    /// Adds the parents of `children`. Each page is given by its first key and its number.
    fn add_branches(&mut self, children: &[(Vec<u8>, u64)]) -> io::Result<Vec<(Vec<u8>, u64)>> {
        let size_bytes = |child| ELEMENT_BYTES + children.get(child).map_or(0, |(key, _): &(Vec<u8>, u64)| key.len());
        let add_branch = |group: Range<usize>| {
            let children = children.get(group).unwrap_or_default();
            let heads: Vec<_> = children.iter().map(|(key, _)| (key.clone(), 0)).collect();
            let number = self.add(BRANCH, heads.len(), heads.iter().map(element_bytes).sum(), |page| {
                for (distance, (key, child)) in distances(&heads).zip(children) {
                    [distance, key.len()].into_iter().for_each(|field| page.put_u32_le(narrow(field)));
                    page.put_u64_le(*child);
                }
                children.iter().try_for_each(|(key, _)| page.write_all(key))
            })?;
            Ok((heads.into_iter().next().unwrap_or_default().0, number))
        };
        groups(children.len(), size_bytes).into_iter().map(add_branch).collect()
    }

    /// Adds a page with `count` elements, and as many further ones as its content needs. Returns its number.
    fn add(
        &mut self,
        kind: u16,
        count: usize,
        content_bytes: usize,
        fill: impl FnOnce(&mut Vec<u8>) -> io::Result<()>,
    ) -> io::Result<u64> {
        let (number, pages) = (self.next, (HEADER_BYTES + content_bytes).div_ceil(PAGE_BYTES));
        self.next += pages as u64;
        if let Some(out) = &mut self.out {
            let mut page = Vec::with_capacity(pages * PAGE_BYTES);
            page.put_u64_le(number);
            page.put_u16_le(kind);
            page.put_u16_le(u16::try_from(count).expect("a page has room for a few hundred elements"));
            page.put_u32_le(narrow(pages - 1));
            fill(&mut page)?;
            page.resize(pages * PAGE_BYTES, 0);
            out.write_all(&page)?;
        }
        Ok(number)
    }
}

const fn element_bytes((key, value_bytes): &(Vec<u8>, usize)) -> usize {
    ELEMENT_BYTES + key.len() + *value_bytes
}

/// For each element of a page, how far its key is from it.
fn distances(heads: &[(Vec<u8>, usize)]) -> impl Iterator<Item = usize> {
    heads.iter().scan(heads.len() * ELEMENT_BYTES, |distance, (key, value_bytes)| {
        Some(std::mem::replace(distance, *distance + key.len() + value_bytes - ELEMENT_BYTES))
    })
}

/// Divides items into full pages; no items make one empty page. Unless there is only one item, each page has two or more: bbolt
/// asserts that of a branch when it deletes from it.
fn groups(count: usize, size_bytes: impl Fn(usize) -> usize) -> Vec<Range<usize>> {
    let (mut groups, mut start, mut used_bytes) = (Vec::new(), 0, HEADER_BYTES);
    for item in 0..count {
        if used_bytes + size_bytes(item) > PAGE_BYTES && item >= start + 2 && item + 2 <= count {
            groups.push(start..item);
            (start, used_bytes) = (item, HEADER_BYTES);
        }
        used_bytes += size_bytes(item);
    }
    groups.push(start..count);
    groups
}

fn narrow(size: usize) -> u32 {
    u32::try_from(size).expect("a page has a few values of a few MiB")
}
