//! The items of a snapshot, byte by byte. All numbers are little-endian.
//!
//! Reading and writing are side by side. Reading an incomplete item consumes nothing. What can be checked within
//! one item is checked here.

use std::collections::{BTreeSet, VecDeque};
use std::num::NonZeroU64;

use bytes::{BufMut, Bytes};

use super::fields::{Stop, array, bounded, content, count, number};
use super::notes::{EncodedNotes, HeadNotes};
use super::{AUTH_VERSION, Damage, FIRST_VERSION, IDLE_VERSION, SnapshotError};
use crate::auth::Auth;
use crate::compaction::{MAX_MARKS, Timeline};
use crate::encoding::Reader;
use crate::model::{
    ClientId, KEPT_HASHES, LeaseId, Limits, MAX_AUTH_BYTES, MAX_KEY_BYTES, MAX_LONG_KEY_BYTES, MAX_PUT_BYTES,
    MAX_REPLY_BYTES, MAX_VALUE_BYTES, Revision, Stamp, StateHash,
};
use crate::protocol::Reply;
use crate::session::{CachedReply, Session};
use crate::store::{Lease, RecentHashes, Store, Value, ValueBytes, Version};

/// The size of a key's item without the key.
pub(super) const KEY_OVERHEAD_BYTES: usize = 10;

const REMOVED: u8 = 0;
const PRESENT: u8 = 1;
const LEASED: u8 = 2;
/// Added to one of the last two.
const IMPORTED: u8 = 4;

/// Stands for no quota.
const NO_QUOTA: u64 = u64::MAX;

/// The first item: everything except sessions, leases and keys.
///
/// | bytes | field |
/// |---|---|
/// | | what versions 4 to 6 add: [`HeadNotes`] |
/// | 1 | format version 3, only if users or roles were ever changed |
/// | 4 | a, their size; only in version 3 |
/// | a | users and roles, in postcard; only in version 3 |
/// | 1 | format version of the rest: 1; 2 if the oldest revision, which is not 0, has changed no key |
/// | 8 | index applied |
/// | 8 | cluster time, ns |
/// | 8 | revision |
/// | 16 | state hash |
/// | 8, 8, 8 | limits: sessions, kept replies of one session, bytes of them |
/// | 8 | sessions |
/// | 8 | keys, deleted ones too |
/// | 4 | h, the number of recent hashes |
/// | 16 h | the state hashes of the h latest revisions, oldest first |
/// | 8 | the oldest revision that can be read |
/// | 8 | cluster time of the latest change, ns |
/// | 4 | m, the number of marks |
/// | 16 m | marks, increasing: cluster time in ns (8) and the revision at that time (8) |
/// | 8 | the quota for the keys, 2^64 - 1 for none |
/// | 8 | how many leases were ever granted |
/// | 8 | leases |
pub(super) struct Head {
    pub(super) notes: HeadNotes,
    pub(super) auth: Auth,
    pub(super) applied_index: u64,
    pub(super) latest_stamp: Stamp,
    pub(super) revision: Revision,
    pub(super) state_hash: StateHash,
    pub(super) limits: Limits,
    pub(super) sessions: u64,
    pub(super) keys: u64,
    pub(super) recent_hashes: RecentHashes,
    pub(super) oldest: Revision,
    /// The oldest change that can be read.
    pub(super) first_change: Revision,
    pub(super) timeline: Timeline,
    pub(super) quota_bytes: Option<u64>,
    pub(super) granted: u64,
    pub(super) leases: u64,
}

impl Head {
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        self.notes.encode(out);
        if self.auth.version() > 0 {
            let auth = self.auth.encode();
            out.put_u8(AUTH_VERSION);
            out.put_u32_le(u32::try_from(auth.len()).expect("at most MAX_AUTH_BYTES"));
            out.put_slice(&auth);
        }
        let has_idle_revision = self.first_change > self.oldest.max(Revision(1));
        out.put_u8(if has_idle_revision { IDLE_VERSION } else { FIRST_VERSION });
        out.put_u64_le(self.applied_index);
        out.put_u64_le(self.latest_stamp.0);
        out.put_u64_le(self.revision.0);
        out.put_u128_le(self.state_hash.0);
        let Limits { sessions, kept_replies_per_session, kept_bytes_per_session } = self.limits;
        for limit in [sessions, kept_replies_per_session, kept_bytes_per_session] {
            out.put_u64_le(limit as u64);
        }
        out.put_u64_le(self.sessions);
        out.put_u64_le(self.keys);
        let hashes = self.recent_hashes.hashes();
        out.put_u32_le(u32::try_from(hashes.len()).expect("at most KEPT_HASHES are kept"));
        for hash in hashes {
            out.put_u128_le(hash.0);
        }
        out.put_u64_le(self.oldest.0);
        out.put_u64_le(self.timeline.last_change().0);
        let marks = self.timeline.marks();
        out.put_u32_le(u32::try_from(marks.len()).expect("at most MAX_MARKS are kept"));
        for (stamp, revision) in marks {
            out.put_u64_le(stamp.0);
            out.put_u64_le(revision.0);
        }
        out.put_u64_le(self.quota_bytes.unwrap_or(NO_QUOTA));
        out.put_u64_le(self.granted);
        out.put_u64_le(self.leases);
    }

    pub(super) fn decode(reader: &mut Reader<'_>) -> Result<Self, Stop> {
        let notes = EncodedNotes::take(reader)?;
        let (version, auth) = Self::decode_version(reader)?;
        let applied_index = count(reader)?;
        let latest_stamp = Stamp(number(reader)?);
        let revision = Revision(count(reader)?);
        let state_hash = StateHash(array(reader).map(u128::from_le_bytes)?);
        // A limit that does not fit is not one of ours.
        let mut limit = || Ok::<_, Stop>(usize::try_from(number(reader)?).unwrap_or(usize::MAX));
        let limits =
            Limits { sessions: limit()?, kept_replies_per_session: limit()?, kept_bytes_per_session: limit()? };
        let sessions = number(reader)?;
        let keys = number(reader)?;
        let recent_hashes = Self::decode_recent_hashes(reader, revision, state_hash)?;
        let oldest = Revision(number(reader)?);
        if oldest > revision {
            return Err(Damage::Oldest { oldest: oldest.0 }.into());
        }
        let first = oldest.max(Revision(1));
        let first_change = if version > FIRST_VERSION { first.next() } else { first };
        let timeline = Self::decode_timeline(reader, revision)?;
        let quota_bytes = Some(number(reader)?).filter(|quota| *quota != NO_QUOTA);
        let (granted, leases) = (count(reader)?, number(reader)?);
        Ok(Self {
            notes: notes.decode(first_change..=revision)?,
            auth: auth.map_or_else(|| Some(Auth::default()), Auth::decode).ok_or(Damage::Auth)?,
            applied_index,
            latest_stamp,
            revision,
            state_hash,
            limits,
            sessions,
            keys,
            recent_hashes,
            oldest,
            first_change,
            timeline,
            quota_bytes,
            granted,
            leases,
        })
    }

    /// Returns the version of the rest, and the bytes of users and roles if there are any.
    fn decode_version<'a>(reader: &mut Reader<'a>) -> Result<(u8, Option<&'a [u8]>), Stop> {
        match array(reader)? {
            [version @ (FIRST_VERSION | IDLE_VERSION)] => Ok((version, None)),
            [AUTH_VERSION] => {
                let size = array(reader).map(u32::from_le_bytes)?;
                let auth = content(reader, bounded(size, MAX_AUTH_BYTES).ok_or(Damage::Auth)?)?;
                let [version @ (FIRST_VERSION | IDLE_VERSION)] = array(reader)? else {
                    return Err(Damage::Auth.into());
                };
                Ok((version, Some(auth)))
            }
            [found] => Err(Stop::Refused(SnapshotError::UnknownVersion { found })),
        }
    }

    fn decode_timeline(reader: &mut Reader<'_>, revision: Revision) -> Result<Timeline, Stop> {
        let last_change = Stamp(number(reader)?);
        let count = array(reader).map(u32::from_le_bytes)?;
        let size = bounded(count, MAX_MARKS).ok_or(Damage::Marks { count })?;
        let marks = (0..size).map(|_| Ok((Stamp(number(reader)?), Revision(number(reader)?))));
        let marks = marks.collect::<Result<VecDeque<_>, Stop>>()?;
        Ok(Timeline::restored(marks, last_change, revision).ok_or(Damage::Marks { count })?)
    }

    fn decode_recent_hashes(
        reader: &mut Reader<'_>,
        revision: Revision,
        state_hash: StateHash,
    ) -> Result<RecentHashes, Stop> {
        let count = array(reader).map(u32::from_le_bytes)?;
        let damage = Damage::RecentHashes { count };
        let size = usize::try_from(count).ok().filter(|size| *size <= KEPT_HASHES);
        let size = size.ok_or_else(|| damage.clone())?;
        let (hashes, _) = content(reader, size * 16)?.as_chunks::<16>();
        let hashes: VecDeque<_> = hashes.iter().map(|hash| StateHash(u128::from_le_bytes(*hash))).collect();
        let is_last = hashes.back() == Some(&state_hash);
        Ok(RecentHashes::ending_at(revision, hashes).filter(|_| is_last).ok_or(damage)?)
    }
}

/// A session without its replies.
///
/// | bytes | field |
/// |---|---|
/// | 8 | client ID |
/// | 8 | creation time, cluster time in ns |
/// | 8 | lowest unanswered sequence |
/// | 8 | needed until, cluster time in ns |
/// | 8 | kept replies, which follow |
/// | 8 | the ID of its user, or 0; only in version 3 |
pub(super) struct SessionItem {
    pub(super) client: ClientId,
    pub(super) session: Session,
    pub(super) replies: u64,
}

pub(super) fn encode_session(client: ClientId, session: &Session, auth: &Auth, out: &mut Vec<u8>) {
    out.put_u64_le(client.0);
    out.put_u64_le(session.birth().0);
    out.put_u64_le(session.lowest_unanswered());
    out.put_u64_le(session.needed_until().0);
    out.put_u64_le(session.replies().len() as u64);
    if auth.version() > 0 {
        out.put_u64_le(session.user.map_or(0, NonZeroU64::get));
    }
}

impl SessionItem {
    pub(super) fn decode(reader: &mut Reader<'_>, auth: &Auth) -> Result<Self, Stop> {
        let client = ClientId(number(reader)?);
        let (birth, lowest_unanswered, needed_until) = (number(reader)?, number(reader)?, number(reader)?);
        let replies = number(reader)?;
        let session = Session::restored(Stamp(birth), lowest_unanswered, Stamp(needed_until));
        let mut session = session.ok_or(Damage::SessionWindow)?;
        if auth.version() > 0 {
            session.user = NonZeroU64::new(number(reader)?);
        }
        Ok(Self { client, session, replies })
    }
}

/// A kept reply.
///
/// | bytes | field |
/// |---|---|
/// | 8 | sequence of the request |
/// | 4 | n, the reply's size |
/// | n | reply, in postcard; in version 4 the results of an operation may follow |
pub(super) struct ReplyItem {
    pub(super) sequence: u64,
    pub(super) reply: Reply,
    pub(super) size_bytes: usize,
}

pub(super) fn encode_reply(sequence: u64, kept: &CachedReply, out: &mut Vec<u8>) {
    out.put_u64_le(sequence);
    out.put_u32_le(u32::try_from(kept.size_bytes).expect("a reply has a few bytes"));
    kept.reply.encode(out);
}

impl ReplyItem {
    pub(super) fn decode(reader: &mut Reader<'_>, has_ops: bool) -> Result<Self, Stop> {
        let sequence = number(reader)?;
        let size = array(reader).map(u32::from_le_bytes)?;
        let size_bytes = bounded(size, MAX_REPLY_BYTES).ok_or(Damage::ReplySize { size_bytes: size })?;
        let reply = Reply::decode(&Bytes::copy_from_slice(content(reader, size_bytes)?)).map_err(Damage::Reply)?;
        if !has_ops && !reply.results.is_empty() {
            return Err(Damage::ReplyOrder { sequence }.into());
        }
        Ok(Self { sequence, reply, size_bytes })
    }
}

/// A lease without its keys, which name it.
///
/// | bytes | field |
/// |---|---|
/// | 8 | ID, not 0 |
/// | 8 | TTL, ns |
/// | 8 | expiry, cluster time in ns |
/// | 1 | 0: granted; 1: created for one key |
pub(super) struct LeaseItem {
    pub(super) id: LeaseId,
    pub(super) lease: Lease,
}

pub(super) fn encode_lease(id: LeaseId, lease: &Lease, out: &mut Vec<u8>) {
    out.put_u64_le(id.0.get());
    out.put_u64_le(lease.ttl_ns);
    out.put_u64_le(lease.ends.0);
    out.put_u8(lease.is_of_key.into());
}

impl LeaseItem {
    pub(super) fn decode(reader: &mut Reader<'_>) -> Result<Self, Stop> {
        let (id, ttl_ns, ends) = (number(reader)?, number(reader)?, Stamp(number(reader)?));
        let is_of_key = match array(reader)? {
            [0] => false,
            [1] => true,
            [_] => return Err(Damage::Lease { id }.into()),
        };
        let lease = Lease { ttl_ns, ends, is_of_key, keys: BTreeSet::new() };
        Ok(Self { id: LeaseId(NonZeroU64::new(id).ok_or(Damage::Lease { id })?), lease })
    }
}

/// A key without its versions.
///
/// | bytes | field |
/// |---|---|
/// | 2 | n, the key's size; 0 for a key over 4 KiB, which only version 5 can have |
/// | 4 | n, the size of such a key |
/// | n | key |
/// | 8 | versions, which follow, oldest first |
pub(super) struct KeyItem<'a> {
    pub(super) key: &'a [u8],
    pub(super) versions: u64,
}

impl<'a> KeyItem<'a> {
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        let short = u16::try_from(self.key.len()).ok().filter(|_| self.key.len() <= MAX_KEY_BYTES);
        out.put_u16_le(short.unwrap_or(0));
        if short.is_none() {
            out.put_u32_le(u32::try_from(self.key.len()).expect("a key has at most 1.5 MiB"));
        }
        out.put_slice(self.key);
        out.put_u64_le(self.versions);
    }

    pub(super) fn decode(reader: &mut Reader<'a>, may_be_long: bool) -> Result<Self, Stop> {
        let size_bytes = array(reader).map(u16::from_le_bytes)?;
        let size = if size_bytes == 0 && may_be_long {
            bounded(array(reader).map(u32::from_le_bytes)?, MAX_LONG_KEY_BYTES).filter(|size| *size > MAX_KEY_BYTES)
        } else {
            bounded(size_bytes.into(), MAX_KEY_BYTES).filter(|size| *size > 0)
        };
        Ok(Self { key: content(reader, size.ok_or(Damage::KeySize { size_bytes })?)?, versions: number(reader)? })
    }
}

/// Writes a version.
///
/// | bytes | field |
/// |---|---|
/// | 8 | mod_revision |
/// | 1 | 0: deleted, and nothing follows; 1: a value; 2: a value with a lease; 5, 6: the same, imported |
/// | 8 | its revision in the other store, not 0; only if it is imported |
/// | 8 | create_revision |
/// | 8 | version |
/// | 8 | lease, not 0; only if there is one |
/// | 4 | n, the value's size |
/// | n | value |
pub(super) fn encode_version(version: Version<'_>, out: &mut Vec<u8>) {
    out.put_u64_le(version.mod_revision.0);
    let Some(value) = version.became else {
        out.put_u8(REMOVED);
        return;
    };
    let kind = if value.lease.is_some() { LEASED } else { PRESENT };
    if value.is_imported() {
        out.put_u8(kind | IMPORTED);
        out.put_u64_le(value.origin.0);
    } else {
        out.put_u8(kind);
    }
    out.put_u64_le(value.create_revision.0);
    out.put_u64_le(value.version);
    if let Some(lease) = value.lease {
        out.put_u64_le(lease.0.get());
    }
    out.put_u32_le(u32::try_from(value.bytes.len()).expect("a value has at most 1.5 MiB"));
    out.put_slice(&value.bytes);
}

pub(super) fn decode_version<'a>(reader: &mut Reader<'a>, store: &Store) -> Result<Version<'a>, Stop> {
    let mod_revision = Revision(number(reader)?);
    let (kind, origin) = match array(reader)? {
        [kind] if store.has_imported() && matches!(kind ^ IMPORTED, PRESENT | LEASED) => {
            (kind ^ IMPORTED, NonZeroU64::new(number(reader)?).ok_or(Damage::VersionKind { found: kind })?.get())
        }
        [kind] => (kind, 0),
    };
    let became = match kind {
        REMOVED => None,
        PRESENT | LEASED => {
            let (create_revision, version) = (Revision(number(reader)?), count(reader)?);
            let lease = if kind == LEASED {
                Some(LeaseId(NonZeroU64::new(number(reader)?).ok_or(Damage::Lease { id: 0 })?))
            } else {
                None
            };
            let size = array(reader).map(u32::from_le_bytes)?;
            let size_bytes = bounded(size, if store.has_ops() { MAX_PUT_BYTES } else { MAX_VALUE_BYTES })
                .ok_or(Damage::ValueSize { size_bytes: size })?;
            let bytes = ValueBytes::Plain(content(reader, size_bytes)?);
            Some(Value { bytes, create_revision, version, lease, origin: Revision(origin) })
        }
        found => return Err(Damage::VersionKind { found }.into()),
    };
    Ok(Version { mod_revision, became })
}

/// Reads the last item.
pub(super) fn decode_checksum(reader: &mut Reader<'_>) -> Result<u128, Stop> {
    array(reader).map(u128::from_le_bytes)
}
