//! The state of [`Db`], and what makes a command all or nothing.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use redis_resp::Protocol;
use redis_state::names::Signature;
use redis_state::{Draft, Tree, field_deadlines};

use super::cursors::Cursors;
use super::effects::{Effect, Key, Popped, Wait};
use super::events::{Class, Classes};
use super::last_writes::LastWrites;
use super::layout::{DATABASES, Kind, Number, Region, SETTINGS, full_name};
use crate::environment::{ClientId, Right, User};
use crate::error::{DISK_FULL, Error, KEY_DENIED, Result};
use crate::limits::{MAX_REQUEST_TIME, MAX_TRANSACTION_BYTES};
use crate::response::Room;
use crate::time_limit::TimeLimit;

/// The name of the only setting that is stored in the map.
pub(crate) const NOTIFICATIONS: &str = "notify-keyspace-events";

/// What an effect takes beside the bytes of its names, with their allocations.
const EFFECT_BYTES: usize = size_of::<Effect>() + 48;

/// A [shape](Draft::shape) of the map, a database, and the number of a collection.
type CollectionAt = (u64, u8, Number);

#[derive(Debug)]
pub(crate) struct Db {
    pub(crate) draft: Draft,
    pub(crate) last_writes: LastWrites,
    /// The selected database.
    pub(crate) database: u8,
    /// The time since 1970. It stays the same during a request, even a transaction or a script.
    pub(crate) now_ms: i64,
    pub(crate) time_limit: TimeLimit,
    pub(crate) room: Rc<Room>,
    /// Whether the log has no space for changes. A key whose deadline has passed is then hidden, and deleted later.
    pub(crate) is_disk_full: bool,
    /// The version in which the reply is encoded.
    pub(crate) protocol: Protocol,
    /// The sender of the request, if its rights are restricted.
    pub(crate) user: Option<Arc<dyn User>>,
    /// Whether a script has called the command.
    pub(crate) is_in_script: bool,
    /// Whether a key that is looked up counts as a hit or a miss.
    pub(crate) is_reading: bool,
    pub(crate) effects: Vec<Effect>,
    /// For so many of them, the caches of clients are taken care of.
    pub(crate) followed_effects: usize,
    /// The keys that the command has changed, if it is audited. Unlike the effects, they include unwatched changes.
    pub(crate) touched: Option<Vec<Key>>,
    /// Set by a command that would block. In a transaction or a script nobody looks at it, so there the command does not.
    pub(crate) wait: Option<Wait>,
    /// Set by a blocking pop, for its receipt.
    pub(crate) popped: Option<Popped>,
    /// How many keys have expired in this epoch.
    pub(crate) expired_keys: u64,
    /// The same for fields of hashes.
    pub(crate) expired_fields: u64,
    /// Whether a field of any hash has had a deadline in this epoch.
    pub(super) may_have_field_deadlines: bool,
    /// How many keys reads have found in this epoch, and how many they have not.
    pub(crate) hits: u64,
    pub(crate) misses: u64,
    /// No key or field has an earlier deadline.
    pub(super) earliest_deadline_ms: Option<i64>,
    /// The collections that have lost elements in this command.
    pub(super) shrunk: Vec<Collection>,
    /// Whether the command has changed a key that its user may not change.
    is_denied: bool,
    /// Counts the size of all messages and of the names of changed keys. They wait in memory for the end of their request, like its
    /// changes.
    effect_bytes: usize,
    /// The ranks of the collection that was last looked up. A command needs them for nearly each step.
    pub(super) last_elements: RefCell<Option<(CollectionAt, Range<usize>)>>,
    /// The highest number that a collection has had.
    last_number: Number,
    classes: Classes,
    pub(super) cursors: Cursors,
    /// Times that belong to elements, and are not worth a change.
    pub(super) times_ms: BTreeMap<(Number, Vec<u8>), i64>,
    random: Pcg64Mcg,
}

/// A list, a hash, a set, a sorted set or a stream of the selected database. One that does not exist has no elements, and
/// begins to exist with its first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Collection {
    pub(crate) key: Bytes,
    pub(super) kind: Kind,
    pub(super) number: Option<Number>,
}

/// The moment before a command.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CommandMark {
    draft: redis_state::Mark,
    size_bytes: u64,
    effects: usize,
    effect_bytes: usize,
    database: u8,
}

impl Db {
    pub(crate) fn new(draft: Draft, time_limit: TimeLimit, seed: u64) -> Self {
        let last_number = (0..DATABASES).filter_map(|database| {
            let (key, _) = draft.tree().pairs(ranks_of(draft.tree(), Region::Elements.of(database))).next_back()?;
            Number::decode(key.get(1..)?)
        });
        let mut db = Self {
            last_number: last_number.max().unwrap_or_default(),
            last_elements: RefCell::default(),
            may_have_field_deadlines: field_deadlines::exist_in(draft.tree()),
            draft,
            last_writes: LastWrites::new(),
            database: 0,
            now_ms: 0,
            time_limit,
            room: Rc::default(),
            is_disk_full: false,
            protocol: Protocol::default(),
            user: None,
            is_in_script: false,
            is_reading: false,
            effects: Vec::new(),
            followed_effects: 0,
            touched: None,
            wait: None,
            popped: None,
            expired_keys: 0,
            expired_fields: 0,
            hits: 0,
            misses: 0,
            earliest_deadline_ms: Some(0),
            shrunk: Vec::new(),
            is_denied: false,
            effect_bytes: 0,
            classes: Classes::default(),
            cursors: Cursors::default(),
            times_ms: BTreeMap::new(),
            random: Pcg64Mcg::seed_from_u64(seed),
        };
        db.load_classes();
        db
    }

    pub(crate) const fn tree(&self) -> &Tree {
        self.draft.tree()
    }

    /// The first part of the open batch.
    pub(crate) const fn open_part(&self) -> u64 {
        self.draft.sealed().parts + 1
    }

    /// The ranks of the keys of the map that begin with this byte.
    pub(crate) fn ranks_of(&self, first_byte: u8) -> Range<usize> {
        ranks_of(self.tree(), first_byte)
    }

    /// A random number below `bound`, which is not zero.
    pub(crate) fn random(&mut self, bound: usize) -> usize {
        ((u128::from(self.random.next_u64()) * bound as u128) >> 64) as usize
    }

    pub(super) const fn next_number(&mut self) -> Number {
        self.last_number.0 += 1;
        self.last_number
    }

    // --- all or nothing ------------------------------------------------------------------------------------------

    /// Forgets what the previous request has left.
    pub(crate) fn begin_request(&mut self) {
        (self.wait, self.popped) = (None, None);
        self.time_limit.restart();
        self.last_writes.begin_request();
    }

    pub(crate) const fn mark(&self) -> CommandMark {
        CommandMark {
            draft: self.draft.mark(),
            size_bytes: self.draft.tree().size_bytes(),
            effects: self.effects.len(),
            effect_bytes: self.effect_bytes,
            database: self.database,
        }
    }

    pub(crate) const fn has_changed_since(&self, mark: CommandMark) -> bool {
        self.draft.bytes_since(mark.draft) > 0
    }

    /// What was written since `mark`, and by how much the data has shrunk.
    pub(crate) const fn changed_bytes_since(&self, mark: CommandMark) -> usize {
        let deleted_bytes = mark.size_bytes.saturating_sub(self.draft.tree().size_bytes());
        self.draft.bytes_since(mark.draft) + deleted_bytes as usize
    }

    /// Whether a database was flushed or swapped since `mark`, or many keys or elements were deleted.
    pub(crate) fn has_deleted_much_since(&self, mark: CommandMark) -> bool {
        const MANY_PAIRS: u64 = 1_000;
        let deleted = self.draft.deleted_since(mark.draft);
        let mut effects = self.effects.iter().skip(mark.effects);
        deleted >= MANY_PAIRS || (deleted > 0 && effects.any(|effect| matches!(effect, Effect::Flushed(_))))
    }

    pub(crate) fn sign(&mut self, mark: CommandMark, signature: &Signature<'_>) {
        self.draft.sign(mark.draft, signature);
    }

    /// Checks that the changes since `mark` may stay.
    pub(crate) fn check_changes(&self, mark: CommandMark) -> Result<()> {
        if self.is_denied {
            return Err(KEY_DENIED);
        }
        self.room.check()?;
        // The effects of other requests are bounded by their size.
        if self.is_in_script {
            self.room.check_for(self.effects.len() * EFFECT_BYTES)?;
        }
        if self.is_disk_full && self.has_changed_since(mark) {
            return Err(DISK_FULL);
        }
        if self.time_limit.is_exceeded() {
            let limit = MAX_REQUEST_TIME.as_secs();
            return Err(Error::new(format_args!(
                "the request exceeded {limit} seconds and was undone; split it, or simplify its patterns"
            )));
        }
        if self.draft.bytes_since(mark.draft) + (self.effect_bytes - mark.effect_bytes) > MAX_TRANSACTION_BYTES {
            let limit = MAX_TRANSACTION_BYTES >> 20;
            let error = Error::new(format_args!("the changes exceed {limit} MiB and were undone; split the request"));
            return Err(self.room.fail(error));
        }
        Ok(())
    }

    /// Undoes all that has happened since `mark`, and returns its expiries and misses, which have happened all the same.
    pub(super) fn undo(&mut self, mark: CommandMark) -> Vec<Effect> {
        let has_happened =
            |effect: &Effect| matches!(effect, Effect::Expired(_) | Effect::FieldsExpired(..) | Effect::Missed(_));
        let undone = self.effects.drain(mark.effects..).filter(has_happened).collect();
        (self.database, self.effect_bytes) = (mark.database, mark.effect_bytes);
        if self.followed_effects > mark.effects {
            // A copy may have been forgotten silently, for a write of its own client that does not happen after all.
            self.followed_effects = mark.effects;
            self.outdate_caches();
        }
        self.shrunk.clear();
        (self.is_denied, self.wait, self.popped) = (false, None, None);
        if mark.draft != self.draft.mark() {
            self.draft.roll_back(mark.draft);
            self.load_classes();
        }
        undone
    }

    // --- rights --------------------------------------------------------------------------------------------------

    /// The name by which roles permit a key of the selected database.
    pub(super) fn name_in_roles(&self, key: &[u8]) -> Vec<u8> {
        full_name(self.database, key)
    }

    pub(crate) fn may_read(&self, key: &[u8]) -> bool {
        self.user.as_ref().is_none_or(|user| user.has(Right::Read(&self.name_in_roles(key))))
    }

    pub(crate) fn may_write(&self, key: &[u8]) -> bool {
        self.user.as_ref().is_none_or(|user| user.has(Right::Write(&self.name_in_roles(key))))
    }

    // --- effects -------------------------------------------------------------------------------------------------

    /// Notes that the command has changed `key`.
    pub(crate) fn touch(&mut self, key: &Bytes) {
        // This runs for each element, and a name can have megabytes. So it recognises the same argument by its address, which only
        // an empty name can share with that of another request.
        let is_same = |last: &Key| last.database == self.database && std::ptr::eq(&*last.name, &**key);
        if let Some(touched) = self.touched.as_mut().filter(|touched| !touched.last().is_some_and(is_same)) {
            touched.push(Key { database: self.database, name: key.clone() });
        }
        if key.is_empty() || !matches!(self.effects.last(), Some(Effect::Changed(last)) if is_same(last)) {
            self.is_denied |= !self.may_write(key);
            self.last_writes.note_write(self.database, key, self.open_part());
            self.effect_bytes += key.len();
            self.effects.push(Effect::Changed(Key { database: self.database, name: key.clone() }));
        }
    }

    /// Changes a key without failing a `WATCH` or waking a client. The user still needs the right to write.
    pub(crate) fn unwatched<T>(&mut self, change: impl FnOnce(&mut Self) -> T) -> T {
        let effects = self.effects.len();
        let result = change(self);
        self.effects.extract_if(effects.., |effect| matches!(effect, Effect::Changed(_))).for_each(drop);
        result
    }

    /// Runs the commands that wait for `key` again.
    pub(crate) fn wake(&mut self, key: &Bytes) {
        self.effects.push(Effect::Woken(Key { database: self.database, name: key.clone() }));
    }

    pub(crate) fn note_cached(&mut self, client: ClientId, name: &Bytes) {
        self.effect_bytes += size_of::<Effect>() + name.len();
        self.effects.push(Effect::Cached { client, name: name.clone() });
    }

    pub(crate) fn outdate_caches(&mut self) {
        self.effects.push(Effect::CachesOutdated);
    }

    pub(crate) fn publish(&mut self, is_shard: bool, channel: Bytes, message: Bytes) {
        self.effect_bytes += size_of::<Effect>() + channel.len() + message.len();
        self.effects.push(Effect::Published { is_shard, channel, message, receivers: None });
    }

    pub(crate) fn has_published_since(&self, mark: CommandMark) -> bool {
        self.channels_since(mark).next().is_some()
    }

    /// The channels of the messages since `mark`, each with whether it is a shard channel.
    pub(crate) fn channels_since(&self, mark: CommandMark) -> impl Iterator<Item = (bool, &Bytes)> {
        self.effects.iter().skip(mark.effects).filter_map(|effect| {
            if let Effect::Published { is_shard, channel, .. } = effect { Some((*is_shard, channel)) } else { None }
        })
    }

    /// Publishes the keyspace notification of an event, if its class is enabled.
    pub(crate) fn notify(&mut self, class: Class, event: &'static str, key: &Bytes) {
        if !self.classes.has(class) {
            return;
        }
        let event = Bytes::from(event);
        for (class, name, subject, message) in
            [(Class::KeyspaceChannel, "keyspace", key, &event), (Class::KeyeventChannel, "keyevent", &event, key)]
        {
            if self.classes.has(class) {
                let channel = [format!("__{name}@{}__:", self.database).as_bytes(), subject].concat().into();
                self.publish(false, channel, message.clone());
            }
        }
    }

    /// Runs the part of a writing command that only reads, so that the keys that it does not find are misses.
    pub(crate) fn reading<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> T {
        let was_reading = std::mem::replace(&mut self.is_reading, true);
        let result = read(self);
        self.is_reading = was_reading;
        result
    }

    /// Counts a read of `key`, and publishes it if it is a miss.
    pub(crate) fn note_read(&mut self, key: &Bytes, is_found: bool) {
        self.count_read(is_found);
        if !is_found {
            self.note_miss(key);
        }
    }

    pub(crate) const fn count_read(&mut self, is_found: bool) {
        if is_found { self.hits += 1 } else { self.misses += 1 }
    }

    pub(super) fn note_miss(&mut self, key: &Bytes) {
        if self.classes.has(Class::Miss) {
            self.effect_bytes += size_of::<Effect>() + key.len();
            self.effects.push(Effect::Missed(Key { database: self.database, name: key.clone() }));
            self.notify(Class::Miss, "keymiss", key);
        }
    }

    pub(crate) const fn classes(&self) -> Classes {
        self.classes
    }

    /// The setting is stored in the map, because a client sets it once and expects it to outlast a failover.
    pub(crate) fn set_classes(&mut self, classes: Classes) {
        self.classes = classes;
        self.draft.put(&classes_key(), classes.to_string().as_bytes());
    }

    fn load_classes(&mut self) {
        self.classes = self.tree().get(&classes_key()).and_then(Classes::parse).unwrap_or_default();
    }
}

fn classes_key() -> Vec<u8> {
    [&[SETTINGS], NOTIFICATIONS.as_bytes()].concat()
}

fn ranks_of(tree: &Tree, first_byte: u8) -> Range<usize> {
    tree.rank(&[first_byte])..tree.rank(&[first_byte + 1])
}
