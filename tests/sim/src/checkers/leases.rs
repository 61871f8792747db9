//! Keys expire by stamps alone: none with a TTL expires early, whoever the leader is, and all that are due expire when the
//! leader proposes it. All keys of a lease are deleted in one revision, which from feature level 4 on is the
//! lease's own.
//!
//! Each such key of a run is written once, and by nothing else.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use kv_store::ops::{Op, Put, PutLease, Write};
use kv_store::protocol::ANY_SIZE_LEVEL;
use kv_store::{Command, KvStore, LeaseChoice, LeaseId, Revision, Stamp};

use super::Verdict;
use crate::coverage::{Count, Coverage};
use crate::envelope::Content;

/// The keys with a TTL, and when they expire.
#[derive(Debug, Default)]
pub(crate) struct Leases {
    ends: BTreeMap<Bytes, (Stamp, Holder)>,
    /// The same for the leases with a chosen ID. None is kept alive.
    granted: BTreeMap<LeaseId, Stamp>,
}

/// The lease of a key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Holder {
    Granted(LeaseId),
    /// The one that this key has for itself.
    Own(Bytes),
}

/// The keys of each of some revisions.
type Groups = BTreeSet<Vec<Bytes>>;

impl Leases {
    /// A write has succeeded at `now`, and has taken `store` from revision `before` to its present one.
    pub(crate) fn written(
        &mut self,
        content: &Content,
        now: Stamp,
        (before, store): (Revision, &KvStore),
        coverage: &mut Coverage,
    ) -> Verdict {
        let after = |ttl_ms: u64| now.plus_ns(ttl_ms * 1_000_000);
        match content {
            Content::Op(Write::GrantLease { id: Some(id), ttl_ms }) => {
                _ = self.granted.entry(*id).or_insert(after(*ttl_ms))
            }
            Content::Command(Command::RevokeLease { id }) => {
                let keys = self.ends.extract_if(.., |_, (_, holder)| *holder == Holder::Granted(*id));
                let keys: Vec<Bytes> = keys.map(|(key, _)| key).collect();
                coverage.add(Count::RevokedWithKeys, (keys.len() > 1).into());
                return check_revisions(before, store, [keys]);
            }
            _ if store.revision() == before => {}
            Content::Command(Command::SetLeased { key, lease: LeaseChoice::Own { ttl_ms }, .. }) => {
                let key = Bytes::copy_from_slice(key);
                self.ends.insert(key.clone(), (after(*ttl_ms), Holder::Own(key)));
            }
            Content::Op(Write::Op(op)) => {
                for part in op.parts() {
                    let Op::Put(Put { key, lease, .. }) = part else { continue };
                    let key = Bytes::copy_from_slice(key);
                    let end = match lease {
                        PutLease::Own { ttl_ms } => (after(*ttl_ms), Holder::Own(key.clone())),
                        PutLease::Granted(id) => {
                            coverage.count(Count::AttachedToLease);
                            let ends = self.granted.get(id).expect("keys are attached only to granted leases");
                            (*ends, Holder::Granted(*id))
                        }
                        PutLease::None | PutLease::Keep => continue,
                    };
                    self.ends.insert(key, end);
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// The leader's command has expired leases at `now`, and has taken `store` from revision `before` to its present one.
    pub(crate) fn expired(
        &mut self,
        now: Stamp,
        before: Revision,
        store: &KvStore,
        coverage: &mut Coverage,
    ) -> Verdict {
        let has_own_revision = store.feature_level() >= ANY_SIZE_LEVEL;
        let mut due: BTreeMap<Option<Holder>, Vec<Bytes>> = BTreeMap::new();
        for (key, (_, holder)) in self.ends.extract_if(.., |_, (ends, _)| *ends <= now) {
            coverage.count(Count::Expired);
            due.entry(has_own_revision.then_some(holder)).or_default().push(key);
        }
        coverage.add(Count::ExpiredTogether, (due.len() > 1).into());
        coverage.add(Count::ExpiredWithKeys, (has_own_revision && due.values().any(|keys| keys.len() > 1)).into());
        check_revisions(before, store, due.into_values())
    }

    pub(crate) fn check_none_early(&self, now: Stamp, store: &KvStore) -> Verdict {
        match self.ends.iter().find(|(key, _)| store.get_at(key, store.revision()).is_none()) {
            Some((key, (ends, _))) => Err(format!("key {key:?} is gone at {}, before its time: {}", now.0, ends.0)),
            None => Ok(()),
        }
    }
}

/// Checks that the revisions after `before` have deleted the `expected` groups of keys, one group each, and done nothing else.
fn check_revisions(before: Revision, store: &KvStore, expected: impl IntoIterator<Item = Vec<Bytes>>) -> Verdict {
    let expected: Groups = expected.into_iter().filter(|keys| !keys.is_empty()).collect();
    let keys_of = |revision| store.changed_keys(Revision(revision)).map(Bytes::copy_from_slice).collect();
    let found: Groups = (before.next().0..=store.revision().0).map(keys_of).collect();
    if found != expected {
        return Err(format!("the revisions that end leases after {before} change {found:?} instead of {expected:?}"));
    }
    match expected.iter().flatten().find(|key| store.get_at(key, store.revision()).is_some()) {
        Some(key) => Err(format!("key {key:?} has outlived its lease")),
        None => Ok(()),
    }
}
