//! The keys of a snapshot, as they are added to a store (rule 9).
//!
//! A snapshot has its versions key by key, and the undo log needs them revision by revision. So each key begins with its version
//! at the base, and the later ones are replayed once all are there. Does not own: reading and validating the stream (`snapshot`).

use super::block::{Block, Record};
use super::history::next_links;
use super::table::{KeyTable, overwrite};
use super::undo_log::UndoLog;
use super::writing::log_creation;
use super::{Store, cost, live_bytes};
use crate::model::Revision;

/// The keys so far, in order.
#[derive(Debug)]
pub(crate) struct RestoredKeys {
    oldest: Revision,
    /// The first version of each key.
    rows: Vec<Block>,
    /// The changes since the oldest revision, key by key.
    changes: Vec<Change>,
}

#[derive(Debug)]
struct Change {
    revision: Revision,
    row: usize,
    /// What it made of the key; `None` if that is the key's first version.
    block: Option<Block>,
}

impl RestoredKeys {
    /// No keys yet, of a store that can be read from `oldest` on.
    pub(crate) const fn since(oldest: Revision) -> Self {
        Self { oldest, rows: Vec::new(), changes: Vec::new() }
    }

    /// Adds the next version of the last key, or the first one of the next key.
    pub(crate) fn push(&mut self, block: Block) {
        let revision = block.version().mod_revision;
        if self.rows.last().is_some_and(|last| last.key() == block.key()) {
            return self.changes.push(Change { revision, row: self.rows.len() - 1, block: Some(block) });
        }
        self.changes.extend((revision >= self.oldest).then_some(Change {
            revision,
            row: self.rows.len(),
            block: None,
        }));
        self.rows.push(block);
    }
}

impl Store {
    /// Adds the latest version of a key in a snapshot to the state hash. Returns whether the key exists.
    pub(crate) fn check_key(&mut self, latest: &Block) -> bool {
        let record = latest.record();
        self.hash = self.hash.plus(latest.as_ref().hash(&record));
        record.version.became.is_some()
    }

    /// Adds it to its lease and to the cost of the keys. The keys themselves are added all at once ([`Self::restore`]).
    pub(crate) fn restore_key(&mut self, latest: &Block) {
        let Record { key, version, .. } = latest.record();
        if let Some(value) = version.became {
            self.live_bytes += live_bytes(key, value.bytes.len());
            self.leases.move_key(key, None, value.lease);
        }
    }

    /// Adds all keys of a snapshot. `false` unless each revision of the history has changed one, and no other revision has.
    pub(crate) fn restore(&mut self, keys: RestoredKeys) -> bool {
        let RestoredKeys { mut rows, mut changes, .. } = keys;
        changes.sort_unstable_by_key(|change| (change.revision, change.row));
        let (mut changes, mut buffer) = (changes.into_iter().peekable(), Vec::new());
        for revision in (self.log.first_revision().0..=self.revision.0).map(Revision) {
            while let Some(Change { row, block, .. }) = changes.next_if(|change| change.revision == revision) {
                let row = rows.get_mut(row).expect("the key came before its changes");
                self.history_bytes += replay(&mut self.log, row, block.as_ref(), &mut buffer);
            }
            if self.log.open().is_empty() {
                return false;
            }
            self.log.finish_revision();
        }
        self.table = KeyTable::from_sorted(rows);
        changes.next().is_none()
    }
}

/// Adds a change of `row` to the log, and returns its cost.
fn replay(log: &mut UndoLog, row: &mut Block, next: Option<&Block>, buffer: &mut Vec<u8>) -> u64 {
    let old = row.record();
    let Some(next) = next.map(Block::record) else {
        let cost = cost(old.key, 0);
        log_creation(log, old.key, cost);
        return cost;
    };
    let (cost, deletes) = (cost(old.key, old.version.value_bytes()), next.version.became.is_none());
    let record = Record { links: next_links(old.links, log), ..next };
    overwrite(row, record, buffer, |replaced| log.push(replaced, deletes, cost));
    cost
}
