//! Restoring a store from a snapshot, whatever the bytes.

use std::collections::BTreeMap;

use xxhash_rust::xxh3::Xxh3;

use super::checked_keys::CheckedKeys;
use super::fields::Stop;
use super::layout::{Head, KeyItem, LeaseItem, ReplyItem, SessionItem, decode_checksum, decode_version};
use super::{Damage, SnapshotError, annex, preface};
use crate::auth::Auth;
use crate::compaction::Timeline;
use crate::encoding::Reader;
use crate::machine::{KvStore, Restored};
use crate::model::{ClientId, EventOrder, KeyChange, Limits, MAX_LEASES, Revision, Stamp, StateHash};
use crate::session::{Session, Sessions};
use crate::store::{Leases, Notes, RestoredKeys, Store, Version};

/// The state in a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotSummary {
    /// The store's revision.
    pub revision: Revision,
    /// The state hash, computed from the keys.
    pub state_hash: StateHash,
    /// How many keys there are.
    pub keys: u64,
}

/// Checks a snapshot as [`RestoringStore`] does, checksum and state hash included, but stores none of its keys: its memory does
/// not grow with them, except for a bit for each revision in the history.
pub struct SnapshotCheck(RestoringStore);

impl SnapshotCheck {
    /// Expects a snapshot taken under these limits.
    pub fn new(limits: Limits) -> Self {
        Self(RestoringStore::checking(limits, CheckedKeys::default()))
    }

    /// Adds the next bytes of the stream, split anywhere.
    ///
    /// # Errors
    /// As [`RestoringStore::push`].
    pub fn push(&mut self, chunk: &[u8]) -> Result<(), SnapshotError> {
        self.0.push(chunk)
    }

    /// As [`RestoringStore::push_with_annex`].
    pub fn push_with_annex(&mut self, chunk: &[u8], annex: &mut dyn FnMut(&[u8])) -> Result<(), SnapshotError> {
        self.0.push_with_annex(chunk, annex)
    }

    /// The index that the snapshot's store has applied, once the snapshot is complete.
    pub fn applied_index(&self) -> Option<u64> {
        match &self.0.stage {
            Stage::Whole(store) => Some(store.applied_index()),
            Stage::Head | Stage::Contents(_) | Stage::Failed(_) => None,
        }
    }

    /// The state in the snapshot, if that is complete.
    ///
    /// # Errors
    /// As [`RestoringStore::finish`].
    pub fn finish(self) -> Result<SnapshotSummary, SnapshotError> {
        let keys = self.0.checked_keys.as_ref().map_or(0, |checked| checked.count);
        let machine = self.0.finish()?;
        Ok(SnapshotSummary { revision: machine.revision(), state_hash: machine.state_hash(), keys })
    }
}

/// A store that is being restored from a snapshot. Takes the stream in pieces, split anywhere.
///
/// Stores, beside what it has restored, at most one incomplete item: mostly a key or a value.
pub struct RestoringStore {
    limits: Limits,
    /// The beginning of an incomplete item.
    pending: Vec<u8>,
    /// The size of all items so far.
    offset: u64,
    /// Of all items so far, without the last one, which contains it.
    checksum: Xxh3,
    /// Present if the keys are only checked.
    checked_keys: Option<CheckedKeys>,
    /// Those of the preface, until the keys are there.
    orders: Notes<EventOrder>,
    stage: Stage,
}

enum Stage {
    /// No head yet.
    Head,
    Contents(Box<Contents>),
    Whole(Box<KvStore>),
    Failed(SnapshotError),
}

/// The items after the head, and how many are still to come.
struct Contents {
    auth: Auth,
    applied_index: u64,
    latest_stamp: Stamp,
    state_hash: StateHash,
    timeline: Timeline,
    sessions: Sessions,
    sessions_left: u64,
    last_client: Option<ClientId>,
    open_session: Option<OpenSession>,
    leases_left: u64,
    store: Store,
    keys_left: u64,
    /// Empty before the first, and as such below it.
    last_key: Vec<u8>,
    open_key: Option<OpenKey>,
    /// Their versions, unless they are only checked.
    keys: RestoredKeys,
    /// If they are: the revisions that have changed one.
    changed: Revisions,
}

/// A set of revisions. Mostly they are close together.
#[derive(Default)]
struct Revisions {
    /// By their higher bits: the lower six, as bits.
    words: BTreeMap<u64, u64>,
    count: u64,
}

impl Revisions {
    fn insert(&mut self, revision: Revision) {
        let word = self.words.entry(revision.0 >> 6).or_default();
        let bit = 1 << (revision.0 & 63);
        self.count += u64::from(*word & bit == 0);
        *word |= bit;
    }

    /// Whether it has all from the first to the last one, if it has no others.
    fn are_all(&self, first: Revision, last: Revision) -> bool {
        first.0 + self.count == last.0 + 1
    }
}

/// A session that misses some of its replies.
struct OpenSession {
    client: ClientId,
    session: Session,
    replies_left: u64,
}

/// A key that misses some of its versions.
struct OpenKey {
    /// The last one so far, without its value.
    latest: Option<Version<'static>>,
    versions_left: u64,
}

impl KvStore {
    /// Replaces the state by that of a whole snapshot. The store keeps its limits and its feature level.
    ///
    /// # Errors
    /// Whatever the bytes, a [`SnapshotError`] and never a panic. The store is then unchanged.
    pub fn restore(&mut self, snapshot: &[u8]) -> Result<(), SnapshotError> {
        let mut restoring = RestoringStore::new(*self.limits());
        restoring.push(snapshot)?;

        let mut restored = restoring.finish()?;
        restored.raise_feature_level(self.feature_level());
        *self = restored;
        Ok(())
    }
}

impl RestoringStore {
    /// Expects a snapshot taken under these limits.
    pub fn new(limits: Limits) -> Self {
        Self {
            limits,
            pending: Vec::new(),
            offset: 0,
            checksum: Xxh3::new(),
            checked_keys: None,
            orders: Notes::default(),
            stage: Stage::Head,
        }
    }

    /// The same without storing the keys.
    pub(super) fn checking(limits: Limits, keys: CheckedKeys) -> Self {
        Self { checked_keys: Some(keys), ..Self::new(limits) }
    }

    pub(super) fn take_listed(&mut self) -> Vec<KeyChange> {
        self.checked_keys.as_mut().and_then(|checked| checked.listed.as_mut()).map(std::mem::take).unwrap_or_default()
    }

    /// Adds the next bytes of the stream. The last ones are accepted only if checksum and state hash are right.
    ///
    /// # Errors
    /// Whatever the bytes, a [`SnapshotError`] and never a panic; and that error again from then on.
    pub fn push(&mut self, chunk: &[u8]) -> Result<(), SnapshotError> {
        self.push_with_annex(chunk, &mut |_| {})
    }

    /// The same for a larger state machine: `annex` is called with each of its blocks.
    pub fn push_with_annex(&mut self, chunk: &[u8], annex: &mut dyn FnMut(&[u8])) -> Result<(), SnapshotError> {
        if let Stage::Failed(error) = &self.stage {
            return Err(error.clone());
        }
        let mut pending = std::mem::take(&mut self.pending);
        let taken = if pending.is_empty() {
            self.take_items(chunk, annex).map(|rest| pending.extend_from_slice(rest))
        } else {
            pending.extend_from_slice(chunk);
            self.take_items(&pending, annex).map(<[u8]>::len).map(|left| drop(pending.drain(..pending.len() - left)))
        };
        self.pending = pending;
        taken.inspect_err(|error| self.stage = Stage::Failed(error.clone()))
    }

    /// The store that the snapshot was taken of, but at feature level 0: call [`KvStore::raise_feature_level`] next.
    ///
    /// # Errors
    /// [`SnapshotError::Incomplete`] if there must be more; or the error of [`Self::push`].
    pub fn finish(self) -> Result<KvStore, SnapshotError> {
        match self.stage {
            Stage::Whole(machine) => Ok(*machine),
            Stage::Head | Stage::Contents(_) => {
                Err(SnapshotError::Incomplete { size_bytes: self.offset + self.pending.len() as u64 })
            }
            Stage::Failed(error) => Err(error),
        }
    }

    /// Reads all complete items, and returns the rest.
    fn take_items<'a>(&mut self, bytes: &'a [u8], annex: &mut dyn FnMut(&[u8])) -> Result<&'a [u8], SnapshotError> {
        let Some(bytes) = self.after_preface(bytes)? else { return Ok(bytes) };
        let (mut rest, before) = (bytes, self.offset);
        while !rest.is_empty() {
            let mut reader = Reader { rest };
            let (taken, _) = bytes.split_at(bytes.len() - rest.len());
            match self.take_item(&mut reader, taken, annex) {
                Ok(()) => {}
                Err(Stop::NeedsMore) => break,
                Err(Stop::Damaged(what)) => return Err(SnapshotError::Damaged { offset: self.offset, what }),
                Err(Stop::Refused(error)) => return Err(error),
            }
            rest = reader.rest;
            self.offset = before + (bytes.len() - rest.len()) as u64;
        }
        // All at once: the checksum takes longer over many small pieces.
        let (taken, _) = bytes.split_at(bytes.len() - rest.len());
        self.checksum.update(taken);
        Ok(rest)
    }

    /// Reads the preface if the stream begins with one, and returns what follows; `None` if it is not complete yet.
    fn after_preface<'a>(&mut self, bytes: &'a [u8]) -> Result<Option<&'a [u8]>, SnapshotError> {
        if self.offset > 0 {
            return Ok(Some(bytes));
        }
        let mut reader = Reader { rest: bytes };
        match preface::take(&mut reader) {
            Ok(orders) => self.orders = orders.unwrap_or_default(),
            Err(Stop::NeedsMore) => return Ok(None),
            Err(Stop::Damaged(what)) => return Err(SnapshotError::Damaged { offset: 0, what }),
            Err(Stop::Refused(error)) => return Err(error),
        }
        self.offset = (bytes.len() - reader.rest.len()) as u64;
        Ok(Some(reader.rest))
    }

    /// Reads the next item; `taken` are those before it that are not in the checksum yet.
    fn take_item(&mut self, reader: &mut Reader<'_>, taken: &[u8], annex: &mut dyn FnMut(&[u8])) -> Result<(), Stop> {
        match &mut self.stage {
            Stage::Head => {
                match annex::take_block(reader)? {
                    Some(block) => annex(block),
                    None => {
                        self.stage = Stage::Contents(Box::new(Contents::begin(Head::decode(reader)?, self.limits)?))
                    }
                }
                Ok(())
            }
            Stage::Contents(contents) if contents.is_whole() => {
                let stated = decode_checksum(reader)?;
                self.checksum.update(taken);
                if stated != self.checksum.digest128() {
                    return Err(Stop::Refused(SnapshotError::WrongChecksum));
                }
                let stage = std::mem::replace(&mut self.stage, Stage::Head);
                let Stage::Contents(contents) = stage else { unreachable!("matched above") };
                let orders = std::mem::take(&mut self.orders);
                self.stage = Stage::Whole(Box::new(contents.finish(self.checked_keys.is_none(), orders)?));
                Ok(())
            }
            Stage::Contents(contents) => contents.take_item(reader, &mut self.checked_keys),
            Stage::Whole(_) => Err(Stop::Refused(SnapshotError::TrailingBytes { size_bytes: reader.rest.len() })),
            Stage::Failed(error) => Err(Stop::Refused(error.clone())),
        }
    }
}

impl Contents {
    fn begin(head: Head, limits: Limits) -> Result<Self, Stop> {
        if head.limits != limits {
            return Err(Stop::Refused(SnapshotError::OtherLimits { found: head.limits, ours: limits }));
        }
        if head.sessions > limits.sessions as u64 {
            return Err(Damage::SessionCount { count: head.sessions }.into());
        }
        if head.leases > head.granted.min(MAX_LEASES as u64) {
            return Err(Damage::LeaseCount { count: head.leases }.into());
        }
        let (hashes, leases) = (head.recent_hashes, Leases::restored(head.granted));
        Ok(Self {
            auth: head.auth,
            applied_index: head.applied_index,
            latest_stamp: head.latest_stamp,
            state_hash: head.state_hash,
            sessions: Sessions::new(limits),
            sessions_left: head.sessions,
            last_client: None,
            open_session: None,
            timeline: head.timeline,
            leases_left: head.leases,
            store: Store::restoring(head.revision, head.oldest, head.first_change, hashes, leases, head.quota_bytes)
                .with_extras(head.notes.0),
            keys_left: head.keys,
            last_key: Vec::new(),
            open_key: None,
            keys: RestoredKeys::since(head.oldest),
            changed: Revisions::default(),
        })
    }

    fn is_whole(&self) -> bool {
        let all_sessions = self.sessions_left == 0 && self.open_session.is_none();
        all_sessions && self.leases_left == 0 && self.keys_left == 0 && self.open_key.is_none()
    }

    fn take_item(&mut self, reader: &mut Reader<'_>, checked_keys: &mut Option<CheckedKeys>) -> Result<(), Stop> {
        if let Some(open) = &mut self.open_session {
            open.take_reply(reader, &self.store)?;
            self.close_session();
        } else if self.sessions_left > 0 {
            self.open_session(SessionItem::decode(reader, &self.auth)?)?;
            self.close_session();
        } else if self.leases_left > 0 {
            let LeaseItem { id, lease } = LeaseItem::decode(reader)?;
            if !self.store.leases_mut().restore(id, lease) {
                return Err(Damage::Lease { id: id.0.get() }.into());
            }
            self.leases_left -= 1;
        } else if let Some(open) = &mut self.open_key {
            let is_first = open.latest.is_none();
            let version = open.take_version(reader, &self.store)?;
            match checked_keys {
                None => self.keys.push(&self.last_key, version, is_first),
                Some(_) if version.mod_revision >= self.store.oldest() => self.changed.insert(version.mod_revision),
                Some(_) => {}
            }
            if let Some(checked) = checked_keys {
                checked.add_version(&self.last_key, version);
            }
            if open.versions_left == 0 {
                self.close_key(version, checked_keys)?;
            }
        } else {
            self.open_key(&KeyItem::decode(reader, self.store.has_had_long_keys())?)?;
        }
        Ok(())
    }

    fn open_session(&mut self, item: SessionItem) -> Result<(), Damage> {
        let SessionItem { client, session, replies } = item;
        if self.last_client >= Some(client) {
            return Err(Damage::ClientOrder);
        }
        if replies > self.sessions.limits().kept_replies_per_session as u64 {
            return Err(Damage::ReplyCount { count: replies });
        }
        self.last_client = Some(client);
        self.sessions_left -= 1;
        self.open_session = Some(OpenSession { client, session, replies_left: replies });
        Ok(())
    }

    fn close_session(&mut self) {
        if let Some(OpenSession { client, session, .. }) = self.open_session.take_if(|open| open.replies_left == 0) {
            self.sessions.restore(client, session);
        }
    }

    fn open_key(&mut self, item: &KeyItem<'_>) -> Result<(), Damage> {
        let KeyItem { key, versions } = *item;
        if *self.last_key >= *key {
            return Err(Damage::KeyOrder);
        }
        if versions == 0 || versions > self.store.revision().0 {
            return Err(Damage::VersionCount { count: versions });
        }
        self.last_key.clear();
        self.last_key.extend_from_slice(key);
        self.keys_left -= 1;
        self.open_key = Some(OpenKey { latest: None, versions_left: versions });
        Ok(())
    }

    fn close_key(&mut self, latest: Version<'_>, checked_keys: &mut Option<CheckedKeys>) -> Result<(), Damage> {
        self.open_key = None;
        let lease = latest.became.and_then(|value| value.lease);
        if let Some(id) = lease.filter(|id| self.store.leases().get(*id).is_none()) {
            return Err(Damage::NoSuchLease { id });
        }
        self.store.check_key(&self.last_key, latest);
        match checked_keys {
            Some(checked) => checked.close_key(&self.last_key, latest, &self.store),
            None => self.store.restore_key(&self.last_key, latest),
        }
        Ok(())
    }

    /// The store, if its keys have the head's state hash. `is_kept` says whether they were stored.
    fn finish(mut self, is_kept: bool, orders: Notes<EventOrder>) -> Result<KvStore, Stop> {
        let (revision, first) = (self.store.revision(), self.store.first_change());
        let has_all = if is_kept { self.store.restore(self.keys) } else { self.changed.are_all(first, revision) };
        if !has_all {
            return Err(Damage::MissingVersions { revision: revision.0 }.into());
        }
        if is_kept && !preface::fits(&orders, &self.store) {
            return Err(Damage::EventOrders.into());
        }
        self.store.restore_orders(orders);
        let (recomputed, recorded) = (self.store.hash(), self.state_hash);
        if recomputed != recorded {
            return Err(Stop::Refused(SnapshotError::WrongStateHash { recomputed, recorded }));
        }
        let Self { store, sessions, auth, timeline, applied_index, latest_stamp, .. } = self;
        Ok(KvStore::restored(Restored { store, sessions, auth, timeline, applied_index, latest_stamp }))
    }
}

impl OpenSession {
    fn take_reply(&mut self, reader: &mut Reader<'_>, store: &Store) -> Result<(), Stop> {
        let ReplyItem { sequence, reply, size_bytes } = ReplyItem::decode(reader, store.has_ops())?;
        if !self.session.restore_reply(sequence, reply, size_bytes) {
            return Err(Damage::ReplyOrder { sequence }.into());
        }
        self.replies_left -= 1;
        Ok(())
    }
}

impl OpenKey {
    fn take_version<'a>(&mut self, reader: &mut Reader<'a>, store: &Store) -> Result<Version<'a>, Stop> {
        let version = decode_version(reader, store)?;
        let revision = version.mod_revision;
        if revision > store.revision() || !version.can_follow(self.latest, store.base()) {
            return Err(Damage::VersionOrder { revision: revision.0 }.into());
        }
        self.versions_left -= 1;
        self.latest = Some(version.without_bytes());
        Ok(version)
    }
}
