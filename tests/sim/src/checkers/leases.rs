//! Keys expire by stamps alone: none with a TTL expires early, whoever the leader is, and all that are due expire when the
//! leader proposes it (rule 6).
//!
//! Each such key of a run is written once, and by nothing else.

use std::collections::BTreeMap;

use bytes::Bytes;
use kv_store::ops::{Op, Put, PutLease, Write};
use kv_store::{Command, KvStore, LeaseChoice, LeaseId, Stamp};

use super::Verdict;
use crate::coverage::{Count, Coverage};
use crate::envelope::Content;

/// The keys with a TTL, and when they expire.
#[derive(Debug, Default)]
pub(crate) struct Leases {
    ends: BTreeMap<Bytes, Stamp>,
    /// The same for the leases with a chosen ID. None is kept alive or revoked.
    granted: BTreeMap<LeaseId, Stamp>,
}

impl Leases {
    /// A write has succeeded at `now`, and has changed the store or not.
    pub(crate) fn written(&mut self, content: &Content, now: Stamp, has_changed: bool, coverage: &mut Coverage) {
        let after = |ttl_ms: u64| now.plus_ns(ttl_ms * 1_000_000);
        match content {
            Content::Op(Write::GrantLease { id: Some(id), ttl_ms }) => {
                _ = self.granted.entry(*id).or_insert(after(*ttl_ms))
            }
            _ if !has_changed => {}
            Content::Command(Command::SetLeased { key, lease: LeaseChoice::Own { ttl_ms }, .. }) => {
                self.ends.insert(Bytes::copy_from_slice(key), after(*ttl_ms));
            }
            Content::Op(Write::Op(op)) => {
                for part in op.parts() {
                    let Op::Put(Put { key, lease, .. }) = part else { continue };
                    let ends = match lease {
                        PutLease::Own { ttl_ms } => after(*ttl_ms),
                        PutLease::Granted(id) => {
                            coverage.count(Count::AttachedToLease);
                            *self.granted.get(id).expect("keys are attached only to granted leases")
                        }
                        PutLease::None | PutLease::Keep => continue,
                    };
                    self.ends.insert(Bytes::copy_from_slice(key), ends);
                }
            }
            _ => {}
        }
    }

    /// The leader's command has expired leases at `now`; `store` is the state after it.
    pub(crate) fn expired(&mut self, now: Stamp, store: &KvStore, coverage: &mut Coverage) -> Verdict {
        let due: Vec<Bytes> = self.ends.extract_if(.., |_, ends| *ends <= now).map(|(key, _)| key).collect();
        coverage.add(Count::Expired, due.len() as u64);
        match due.iter().find(|key| store.get_at(key, store.revision()).is_some()) {
            Some(key) => Err(format!("key {key:?} was due at {}, and has not gone", now.0)),
            None => Ok(()),
        }
    }

    pub(crate) fn check_none_early(&self, now: Stamp, store: &KvStore) -> Verdict {
        match self.ends.iter().find(|(key, _)| store.get_at(key, store.revision()).is_none()) {
            Some((key, ends)) => Err(format!("key {key:?} is gone at {}, before its time: {}", now.0, ends.0)),
            None => Ok(()),
        }
    }
}
