//! The selected keys of a backup. All of it is checked before any key is used.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::SystemTime;

use kv_client::{KeyValue, Keys, LeaseId};
use kv_store::Stamp;
use kv_store::protocol::ImportedLease;
use raftd_syntax::progress::Progress;
use raftd_syntax::undo_file::Removal;
use redis_state::Restoring;
use redis_state::field_deadlines::Index;
use redis_state::layout::{Head, Number, Region, full_name};

use super::options::Options;
use super::spool::{Records, Spool};
use crate::commands::movers::file::backup_file::{open_for_revert, read_backup};
use crate::commands::movers::revert::steps::JOURNAL_PREFIX;
use crate::error::CommandError;
use crate::output::units;
use crate::redis_data;
use crate::source::Source;

#[derive(Debug)]
pub(super) struct Contents {
    /// Each key of the store, its value, and the ID of its lease if it has one.
    pub(super) store: Spool<3>,
    pub(super) leases: BTreeMap<LeaseId, ImportedLease>,
    /// The cluster time from which the leases count their time left.
    pub(super) stamp: Stamp,
    /// That of the file. The backup is at least so old.
    pub(super) date: Option<SystemTime>,
    pub(super) redis: RedisContents,
    /// Whether it has Redis keys, and none is selected.
    pub(super) omits_redis: bool,
    pub(super) extent: Extent,
    /// Identifies the file's contents, whatever its name or its compression.
    pub(super) origin: Vec<u8>,
}

/// What the file offers for a revert.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Extent {
    WholeBackup,
    /// What one request has removed.
    Request,
    /// What an entry has removed that may hold the requests of several clients.
    SharedEntry,
}

impl Contents {
    pub(super) fn read(Options { keys, source, into_database, .. }: &Options) -> Result<Self, CommandError> {
        let (mut file, removal, offset) = open_for_revert(source).map_err(|error| source.error(error))?;
        let removal = removal.as_ref();
        let mut store = Spool::new()?;
        let mut redis = RedisContents::new()?;
        let mut restoring = Restoring::checking();
        let mut checked = Ok(());
        let selects_redis = redis_data::may_be_meant(keys);
        let mut take_annex = |block: &[u8]| {
            let mut add = |key: &[u8], value: &[u8]| _ = selects_redis.then(|| redis.add(keys, removal, key, value));
            checked = checked.and_then(|()| restoring.push_visiting(block, &mut add));
        };
        let is_selected = |key: &[u8]| {
            keys.contains(key)
                && !key.starts_with(JOURNAL_PREFIX.as_bytes())
                && removal.is_none_or(|removal| removal.has_store_key(key))
        };

        let mut progress = Progress::begin();
        let end = read_backup(&mut file, offset, source, None, &mut take_annex, |items| {
            for KeyValue { key, value, lease, .. } in items.iter().filter(|item| is_selected(&item.key)) {
                store.push([key, value, lease.map(|id| id.0.get().to_le_bytes()).as_slice().as_flattened()]);
            }
            progress.update(|| format!("reading the backup: {} of the store selected", units::size(store.size_bytes)));
            Ok(true)
        })?;
        let (rest, _, stamp) = end.expect("it was read to its end");
        let summary = restoring.summary().unwrap_or_default();
        let has_redis = removal.map_or(summary.keys > 0, |removal| !removal.redis_pairs.is_empty());
        let omits_redis = redis.databases.is_empty() && has_redis;
        checked.and_then(|()| restoring.finish()).map_err(|error| source.error(error))?;

        if store.size_bytes == 0 && redis.databases.is_empty() {
            let hint = if omits_redis { "; its Redis keys are named redis/DB/KEY" } else { "" };
            return Err(source.error(match removal {
                Some(removal) => format!("entry {} has removed none of these keys{hint}", removal.index),
                None => format!("it has none of these keys; check that it is from before the mistake{hint}"),
            }));
        }
        if into_database.is_some() && redis.databases.len() != 1 {
            return Err(
                source.error("--into-database needs the keys of one database; select them with --prefix redis/DB/")
            );
        }

        let extent =
            removal.map_or(
                Extent::WholeBackup,
                |removal| if removal.is_shared { Extent::SharedEntry } else { Extent::Request },
            );
        let index = removal.map_or(0, |removal| removal.index);
        let position = [index, rest.revision.0, stamp.0, summary.progress.epoch, summary.progress.parts];
        let origin = [position.map(u64::to_le_bytes).as_flattened(), &summary.hash.to_le_bytes()].concat();
        let metadata = if let Source::File(path) = source { path.metadata() } else { file.metadata() };
        let date = metadata.and_then(|metadata| metadata.modified()).ok().filter(|date| *date > SystemTime::UNIX_EPOCH);
        let redis = RedisContents { heads: redis.heads.finish()?, elements: redis.elements.finish()?, ..redis };
        Ok(Self { store: store.finish()?, leases: rest.leases, stamp, date, redis, omits_redis, extent, origin })
    }
}

/// A backup has the names of a database first, and then the elements of its collections in the order of their numbers.
#[derive(Debug)]
pub(super) struct RedisContents {
    /// For each key: its database, whether it has only shrunk, and its number; its name; and its head.
    pub(super) heads: Spool<3>,
    /// How many keys and pairs the backup has, selected or not.
    pub(super) all_keys: usize,
    all_pairs: u64,
    /// Each element and its value, and then each hash field that expires and its deadline.
    elements: Spool<2>,
    /// Where the elements of each collection lie, by its database and number.
    places: Vec<((u8, Number), Range<u64>)>,
    /// The same for the deadlines of fields.
    deadline_places: BTreeMap<(u8, Number), Range<u64>>,
    is_sorted: bool,
    databases: BTreeSet<u8>,
}

impl RedisContents {
    fn new() -> Result<Self, CommandError> {
        Ok(Self {
            heads: Spool::new()?,
            all_keys: 0,
            all_pairs: 0,
            elements: Spool::new()?,
            places: Vec::new(),
            deadline_places: BTreeMap::new(),
            is_sorted: true,
            databases: BTreeSet::new(),
        })
    }

    /// Returns `None` for a pair that is not needed.
    fn add(&mut self, selected: &Keys, removal: Option<&Removal>, key: &[u8], value: &[u8]) -> Option<()> {
        let rank = self.all_pairs;
        self.all_pairs += 1;
        let (first_byte, rest) = key.split_first()?;
        // A field keeps its deadline even if the mistake has left that in place, as a rename does.
        if let Some((Index::ByField, database)) = Index::at(*first_byte) {
            return self.add_field_deadline(database, rest, value);
        }

        let (region, database) = Region::at(*first_byte)?;
        let key_number = self.all_keys;
        self.all_keys += usize::from(region == Region::Heads);
        if removal.is_some_and(|removal| !removal.has_redis_pair(rank)) {
            return None;
        }

        match region {
            Region::Heads if selected.contains(&full_name(database, rest)) => {
                self.databases.insert(database);
                let has_shrunk = removal.is_some_and(|removal| removal.shrunk_heads.binary_search(&rank).is_ok());
                let facts = [&[database, has_shrunk.into()][..], &(key_number as u64).to_le_bytes()].concat();
                self.heads.push([&facts, rest, value]);
                let (head, _) = Head::decode(value)?;
                self.places.push(((database, head.number?), 0..0));
                self.is_sorted = false;
            }
            Region::Elements => {
                if !std::mem::replace(&mut self.is_sorted, true) {
                    self.places.sort_unstable_by_key(|(collection, _)| *collection);
                }
                let (number, element) = Number::split(rest)?;
                let found = self.find(database, number)?;
                let (_, place) = self.places.get_mut(found)?;
                if place.is_empty() {
                    place.start = self.elements.size_bytes;
                }
                self.elements.push([element, value]);
                place.end = self.elements.size_bytes;
            }
            // A head has its deadline too, and the job of a receipt was on its way to a worker.
            Region::Heads | Region::Deadlines | Region::Receipts => {}
        }
        Some(())
    }

    /// These follow the elements of all databases, so the places are sorted by now.
    fn add_field_deadline(&mut self, database: u8, key: &[u8], deadline: &[u8]) -> Option<()> {
        let (number, field) = Number::split(key)?;
        self.find(database, number)?;

        let start = self.elements.size_bytes;
        self.elements.push([field, deadline]);
        self.deadline_places.entry((database, number)).or_insert(start..start).end = self.elements.size_bytes;
        Some(())
    }

    pub(super) fn has_field_deadlines(&self) -> bool {
        !self.deadline_places.is_empty()
    }

    /// `None` unless it is a hash in which fields expire.
    pub(super) fn field_deadlines_of(&self, database: u8, head: Head) -> Option<Records<'_, 2>> {
        Some(self.elements.records(self.deadline_places.get(&(database, head.number?))?.clone()))
    }

    fn find(&self, database: u8, number: Number) -> Option<usize> {
        self.places.binary_search_by_key(&(database, number), |(collection, _)| *collection).ok()
    }

    pub(super) fn elements_of(&self, database: u8, head: Head) -> Records<'_, 2> {
        let place = head.number.and_then(|number| self.places.get(self.find(database, number)?));
        self.elements.records(place.map_or(0..0, |(_, place)| place.clone()))
    }
}
