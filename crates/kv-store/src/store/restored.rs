//! The keys of a snapshot, as they are added to a store.
//!
//! A snapshot has its versions key by key, and the undo log needs them revision by revision. So each key begins with its version
//! at the base, and the later ones are replayed once all are there. Until then they wait in spans of consecutive revisions: a span
//! fits the processor's caches, and once it is replayed, the log takes over its memory.
//!
//! Does not own: reading and validating the stream (`snapshot`).

use std::collections::BTreeMap;

use super::block::{Block, BlockRef, Record};
use super::hash::KeyHash;
use super::history::next_links;
use super::table::{KeyTable, overwrite};
use super::undo_log::UndoLog;
use super::version::Version;
use super::writing::log_creation;
use super::{Store, cost, live_bytes};
use crate::model::Revision;

/// How many revisions a span has.
const SPAN_REVISIONS: u64 = 1 << 14;
/// For how many changes the memory is loaded at once.
const CHANGES_AHEAD: usize = 32;

/// The keys so far, in order.
#[derive(Debug)]
pub(crate) struct RestoredKeys {
    oldest: Revision,
    /// The first version of each key.
    rows: Vec<Block>,
    /// The changes since the oldest revision, by the quotient of their revision and [`SPAN_REVISIONS`].
    spans: BTreeMap<u64, Span>,
    /// The latest revision in the history that has imported a key.
    last_import: Revision,
    /// Scratch space for a new block.
    buffer: Vec<u8>,
}

/// The changes of some consecutive revisions, key by key.
#[derive(Debug)]
struct Span {
    changes: Vec<Change>,
    /// The versions that they have made, in chunks of the size that the store's log needs.
    blocks: UndoLog,
}

#[derive(Debug)]
struct Change {
    revision: Revision,
    row: usize,
    /// Where its version is among the span's blocks; 0 if that is the first one of the key, which is in the row.
    position: u64,
}

impl RestoredKeys {
    /// No keys yet, of a store that can be read from `oldest` on.
    pub(crate) const fn since(oldest: Revision) -> Self {
        Self { oldest, rows: Vec::new(), spans: BTreeMap::new(), last_import: Revision(0), buffer: Vec::new() }
    }

    /// Adds the first version of the next key, or else the next version of the last one.
    pub(crate) fn push(&mut self, key: &[u8], version: Version<'_>, is_first: bool) {
        let (record, revision) = (Record::unlinked(key, version), version.mod_revision);
        if is_first {
            self.rows.push(record.to_block(&mut self.buffer));
            if revision < self.oldest {
                return;
            }
        }
        if version.became.is_some_and(|value| value.is_imported()) {
            self.last_import = self.last_import.max(revision);
        }
        let new_span = || Span { changes: Vec::new(), blocks: UndoLog::starting_at(revision) };
        let span = self.spans.entry(revision.0 / SPAN_REVISIONS).or_insert_with(new_span);
        let position = if is_first { 0 } else { span.blocks.next_position() };
        if !is_first {
            span.blocks.push_record(record, 0);
        }
        span.changes.push(Change { revision, row: self.rows.len() - 1, position });
    }
}

impl Span {
    /// Loads the blocks that these changes need into the processor's caches.
    fn prefetch(&self, changes: &[Change], rows: &[Block]) {
        let mut blocks = Vec::with_capacity(2 * CHANGES_AHEAD);
        blocks.extend(changes.iter().filter_map(|change| rows.get(change.row)).map(Block::as_ref));
        blocks.extend(changes.iter().filter_map(|change| self.blocks.get(change.position)));
        blocks.into_iter().for_each(BlockRef::prefetch);
    }
}

impl Store {
    /// Adds the latest version of a key in a snapshot to the state hash.
    pub(crate) fn check_key(&mut self, key: &[u8], latest: Version<'_>) {
        self.hash = self.hash.plus(KeyHash::of(key, latest));
    }

    /// Adds it to its lease and to the cost of the keys. The keys themselves are added all at once ([`Self::restore`]).
    pub(crate) fn restore_key(&mut self, key: &[u8], latest: Version<'_>) {
        if let Some(value) = latest.became {
            self.live_bytes += live_bytes(key, value.bytes.len());
            self.leases.move_key(key, None, value.lease);
        }
    }

    /// Adds all keys of a snapshot. `false` unless each revision of the history has changed one, and no other revision has.
    pub(crate) fn restore(&mut self, keys: RestoredKeys) -> bool {
        let RestoredKeys { mut rows, spans, last_import, mut buffer, .. } = keys;
        let mut open = self.log.first_revision();
        for mut span in spans.into_values() {
            span.changes.sort_unstable_by_key(|change| (change.revision, change.row));
            for changes in span.changes.chunks(CHANGES_AHEAD) {
                span.prefetch(changes, &rows);
                for change in changes {
                    if change.revision == open.next() && !self.log.open().is_empty() {
                        self.log.finish_revision();
                        open = open.next();
                    }
                    if change.revision != open {
                        return false;
                    }
                    let row = rows.get_mut(change.row).expect("the key came before its changes");
                    self.history_bytes += replay(&mut self.log, row, span.blocks.get(change.position), &mut buffer);
                }
            }
        }
        if !self.log.open().is_empty() {
            self.log.finish_revision();
            open = open.next();
        }
        self.table = KeyTable::from_sorted(rows, last_import);
        open == self.revision.next()
    }
}

/// Adds a change of `row` to the log, and returns its cost.
fn replay(log: &mut UndoLog, row: &mut Block, next: Option<BlockRef<'_>>, buffer: &mut Vec<u8>) -> u64 {
    let Some(next) = next else {
        let (key, cost) = (row.key(), cost(row.key(), 0));
        log_creation(log, key, cost);
        return cost;
    };
    let (old, next) = (row.record(), next.record());
    let (cost, deletes) = (cost(old.key, old.version.value_bytes()), next.version.became.is_none());
    let record = Record { links: next_links(old.links, log), ..next };
    overwrite(row, record, buffer, |replaced| log.push(replaced, deletes, cost));
    cost
}
