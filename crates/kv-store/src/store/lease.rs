//! Leases: their keys expire unless the lease is kept alive.
//!
//! Owns: the leases, their expiry and the names of their keys. Does not own: the keys ([`crate::store`]).
//!
//! All times are stamps: cluster time advances with the log and stops without a leader, and to keep a lease alive is a
//! command in the log. So no change of leader ends a lease early, and all replicas expire it at the same entry:
//! [`crate::ClusterCommand::Expire`], which the leader proposes when a lease is due. Until then its keys exist.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use super::key::Key;
use crate::model::{ImportedLease, LeaseId, LeaseInfo, Stamp};

/// All leases.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Leases {
    by_id: BTreeMap<LeaseId, Lease>,
    /// When each expires.
    by_end: BTreeSet<(Stamp, LeaseId)>,
    /// How many were ever granted: the source of the IDs.
    granted: u64,
}

/// One lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Lease {
    pub(crate) ttl_ns: u64,
    pub(crate) ends: Stamp,
    /// Created for one key, it ends with that.
    pub(crate) is_of_key: bool,
    pub(crate) keys: BTreeSet<Key>,
}

pub(crate) const NS_PER_MS: u64 = 1_000_000;

impl Lease {
    /// What clients see of it at cluster time `now`.
    pub(crate) fn info(&self, id: LeaseId, now: Stamp) -> LeaseInfo {
        LeaseInfo { id, ttl_ms: self.ttl_ns / NS_PER_MS, left_ms: self.left_ms(now), keys: self.keys.len() as u64 }
    }

    /// What another store needs to continue it from cluster time `now` on.
    pub(crate) fn exported(&self, now: Stamp) -> ImportedLease {
        ImportedLease { ttl_ms: self.ttl_ns / NS_PER_MS, left_ms: self.left_ms(now), is_of_key: self.is_of_key }
    }

    const fn left_ms(&self, now: Stamp) -> u64 {
        self.ends.0.saturating_sub(now.0) / NS_PER_MS
    }
}

impl Leases {
    /// All of them, by ID.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (LeaseId, &Lease)> {
        self.by_id.iter().map(|(id, lease)| (*id, lease))
    }

    /// Those from `start` on, by ID.
    pub(crate) fn from(&self, start: LeaseId) -> impl Iterator<Item = (LeaseId, &Lease)> {
        self.by_id.range(start..).map(|(id, lease)| (*id, lease))
    }

    pub(crate) fn len(&self) -> usize {
        self.by_id.len()
    }

    /// How many were ever granted.
    pub(crate) const fn granted(&self) -> u64 {
        self.granted
    }

    /// Skips so many IDs.
    pub(crate) const fn skip(&mut self, count: u64) {
        self.granted += count;
    }

    /// The lease, if it has not expired at `now`.
    pub(crate) fn live(&self, id: LeaseId, now: Stamp) -> Option<&Lease> {
        self.by_id.get(&id).filter(|lease| lease.ends > now)
    }

    pub(crate) fn get(&self, id: LeaseId) -> Option<&Lease> {
        self.by_id.get(&id)
    }

    /// Grants a lease that expires `ttl_ns` from now.
    pub(crate) fn grant(&mut self, ttl_ns: u64, now: Stamp, is_of_key: bool) -> LeaseId {
        let id = loop {
            self.granted += 1;
            let id = LeaseId(scattered(self.granted));
            // A client may have chosen it.
            if !self.by_id.contains_key(&id) {
                break id;
            }
        };
        self.insert(id, ttl_ns, now, is_of_key);
        id
    }

    /// Returns an unused ID below 2^63, after the `drawn` ones, and counts it there. The caller [skips](Self::skip) them.
    pub(crate) fn draw_id(&self, drawn: &mut u64) -> LeaseId {
        loop {
            *drawn += 1;
            let id = LeaseId(scattered(self.granted + *drawn));
            if i64::try_from(id.0.get()).is_ok() && !self.by_id.contains_key(&id) {
                return id;
            }
        }
    }

    /// Adds a lease with an unused ID that expires `ttl_ns` from now.
    pub(crate) fn insert(&mut self, id: LeaseId, ttl_ns: u64, now: Stamp, is_of_key: bool) {
        let ends = now.plus_ns(ttl_ns);
        self.by_end.insert((ends, id));
        let before = self.by_id.insert(id, Lease { ttl_ns, ends, is_of_key, keys: BTreeSet::new() });
        assert!(before.is_none(), "lease {id} is granted once");
    }

    /// Adds a lease of another store, or gives the one with its ID these times.
    pub(crate) fn adopt(&mut self, id: LeaseId, ttl_ns: u64, ends: Stamp, is_of_key: bool) {
        let known = self.by_id.remove(&id).inspect(|known| _ = self.by_end.remove(&(known.ends, id)));
        self.granted += u64::from(known.is_none());
        self.by_end.insert((ends, id));
        self.by_id
            .insert(id, Lease { ttl_ns, ends, is_of_key, keys: known.map(|known| known.keys).unwrap_or_default() });
    }

    /// Starts the TTL of a lease again at `now`. `false` if it is unknown.
    pub(crate) fn keep_alive(&mut self, id: LeaseId, now: Stamp) -> bool {
        let Some(lease) = self.by_id.get_mut(&id).filter(|lease| lease.ends > now) else { return false };
        self.by_end.remove(&(lease.ends, id));
        lease.ends = now.plus_ns(lease.ttl_ns);
        self.by_end.insert((lease.ends, id));
        true
    }

    /// Removes a lease, whatever keys it has.
    pub(crate) fn remove(&mut self, id: LeaseId) {
        if let Some(lease) = self.by_id.remove(&id) {
            self.by_end.remove(&(lease.ends, id));
        }
    }

    /// Moves a key from lease `old` to `new`.
    pub(crate) fn move_key(&mut self, key: &[u8], old: Option<LeaseId>, new: Option<LeaseId>) {
        if old == new {
            return;
        }
        if let Some(lease) = new.and_then(|id| self.by_id.get_mut(&id)) {
            lease.keys.insert(key.into());
        }
        let Some(id) = old else { return };
        let Some(lease) = self.by_id.get_mut(&id) else { return };
        lease.keys.remove(key);
        if lease.is_of_key && lease.keys.is_empty() {
            self.remove(id);
        }
    }

    /// The lease that expires first, and when.
    pub(crate) fn first_end(&self) -> Option<(Stamp, LeaseId)> {
        self.by_end.first().copied()
    }

    /// Those that have expired at `now`, the first one first.
    pub(crate) fn ended(&self, now: Stamp) -> impl Iterator<Item = LeaseId> {
        self.by_end.iter().take_while(move |(ends, _)| *ends <= now).map(|(_, id)| *id)
    }

    /// The leases of a snapshot, without keys: these follow by [`Self::move_key`].
    pub(crate) fn restored(granted: u64) -> Self {
        Self { granted, ..Self::default() }
    }

    /// Adds a lease of a snapshot. `false` if its ID is not above those before it.
    pub(crate) fn restore(&mut self, id: LeaseId, lease: Lease) -> bool {
        let rises = self.by_id.last_key_value().is_none_or(|(last, _)| *last < id);
        if rises {
            self.by_end.insert((lease.ends, id));
            self.by_id.insert(id, lease);
        }
        rises
    }
}

/// Maps each number to one far from its neighbour's, so that a typing error names no other lease. The finalizer of
/// SplitMix64 (Steele, Lea and Flood 2014), a bijection that maps only 0 to 0.
fn scattered(number: u64) -> NonZeroU64 {
    let mut bits = number;
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^= bits >> 31;
    NonZeroU64::new(bits).expect("0 is the image of 0 alone, and leases are counted from 1")
}
