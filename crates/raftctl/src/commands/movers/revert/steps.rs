//! The steps that take some keys from one revision back to another, in key order.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use kv_client::{
    Client, Compare, Consistency, Error, Get, KeyValue, Keys, LeaseId, Op, Put, PutLease, Range, Revision, Txn,
};

use super::locks::is_store_lock;

/// How the names of journals begin. A revert of the store leaves such keys alone.
pub(super) const JOURNAL_PREFIX: &str = "raftctl:reverting:";
/// How many differences share one request for their leases. Fewer do if their values are large.
const DIFFERENCES_AT_ONCE: (usize, usize) = (1_000, 1 << 20);

/// What is reverted.
#[derive(Clone, Debug)]
pub(super) struct Scope {
    pub(super) keys: Keys,
    pub(super) to: Revision,
    /// The revision from which the steps start; `None`: the latest.
    pub(super) seen: Option<Revision>,
    /// For keys whose expiry has ended.
    pub(super) ttl_ms: Option<u64>,
    pub(super) with_locks: bool,
}

pub(super) struct Step {
    pub(super) key: Bytes,
    /// The revision that had last changed the key; `None` if it did not exist.
    seen: Option<Revision>,
    pub(super) action: Action,
}

pub(super) enum Action {
    Set(Put),
    Delete,
    /// The key was to expire, and nothing says when any more. Without an expiry, a lock or a session would last for good.
    Skip,
    /// To restore a lock would block its next holder, and to delete one would allow two holders.
    LeaveLock,
}

impl Step {
    pub(super) const fn writes(&self) -> bool {
        matches!(self.action, Action::Set(_) | Action::Delete)
    }

    /// The size of the keys and the value in its write.
    pub(super) fn size_bytes(&self) -> usize {
        let value = if let Action::Set(put) = &self.action { put.value.as_ref() } else { None };
        2 * self.key.len() + value.map_or(0, Bytes::len)
    }

    /// The write, which does nothing if the key has changed since it was seen.
    pub(super) fn conditional_write(self) -> Option<Op> {
        let Self { key, seen, action } = self;
        let write = match action {
            Action::Set(put) => Op::Put(put),
            Action::Delete => Op::delete(key.clone()),
            Action::Skip | Action::LeaveLock => return None,
        };
        // An absent key has the revision 0.
        let is_unchanged = Compare::mod_revision_is(key, seen.unwrap_or_default());
        Some(Op::Txn(Txn::if_all([is_unchanged]).then([write])))
    }
}

pub(super) struct Steps<'a> {
    client: &'a Client,
    ttl_ms: Option<u64>,
    with_locks: bool,
    then: Reader,
    now: Reader,
    ready: VecDeque<Step>,
}

/// One key at both revisions. It exists at one of them at least.
struct Difference {
    then: Option<KeyValue>,
    now: Option<KeyValue>,
}

impl<'a> Steps<'a> {
    pub(super) async fn start(client: &'a Client, scope: &Scope) -> Result<Self, Error> {
        let (then, now) = (
            Reader::start(client, &scope.keys, Some(scope.to)).await?,
            Reader::start(client, &scope.keys, scope.seen).await?,
        );
        Ok(Self { client, ttl_ms: scope.ttl_ms, with_locks: scope.with_locks, then, now, ready: VecDeque::new() })
    }

    /// The store's revision when the comparison began.
    pub(super) const fn seen(&self) -> Revision {
        self.now.revision()
    }

    pub(super) async fn next(&mut self) -> Result<Option<Step>, Error> {
        while self.ready.is_empty() {
            let differences = self.next_differences().await?;
            if differences.is_empty() {
                return Ok(None);
            }
            let ids: Vec<LeaseId> = differences.iter().filter_map(|difference| difference.subject()?.lease).collect();
            let states = self.client.lease_states(&ids, Consistency::Linearizable).await?;
            let is_granted =
                ids.into_iter().zip(states).filter_map(|(id, state)| Some((id, !state?.is_of_key))).collect();

            for difference in differences {
                let is_lock = !self.with_locks && difference.is_lock(&is_granted);
                let Some(step) = difference.step(&is_granted, self.ttl_ms) else { continue };
                self.ready.push_back(if is_lock && step.writes() {
                    Step { action: Action::LeaveLock, ..step }
                } else {
                    step
                });
            }
        }
        Ok(self.ready.pop_front())
    }

    async fn next_differences(&mut self) -> Result<Vec<Difference>, Error> {
        let (mut differences, mut size_bytes) = (Vec::new(), 0);
        while differences.len() < DIFFERENCES_AT_ONCE.0 && size_bytes < DIFFERENCES_AT_ONCE.1 {
            let Some(key) = self.then.peek().await?.into_iter().chain(self.now.peek().await?).min() else { break };
            let (then, now) = (self.then.take(&key), self.now.take(&key));
            if key.starts_with(JOURNAL_PREFIX.as_bytes()) {
                continue;
            }
            if then.as_ref().map(|item| (&item.value, item.lease)) != now.as_ref().map(|item| (&item.value, item.lease))
            {
                size_bytes += then.iter().chain(&now).map(|item| item.key.len() + item.value.len()).sum::<usize>();
                differences.push(Difference { then, now });
            }
        }
        Ok(differences)
    }
}

impl Difference {
    /// What would be restored, or else deleted.
    fn subject(&self) -> Option<&KeyValue> {
        self.then.as_ref().or(self.now.as_ref())
    }

    fn is_lock(&self, is_granted: &BTreeMap<LeaseId, bool>) -> bool {
        let Some(KeyValue { key, lease: Some(id), .. }) = self.subject() else { return false };
        // The kind of an ended lease is unknown. Then a short number at the end of a key may equal its ID by chance.
        let was_granted = is_granted.get(id).copied().unwrap_or_else(|| key.ends_with(id.to_string().as_bytes()));
        is_store_lock(key, was_granted.then_some(*id))
    }

    /// `is_granted` says of each lease that exists whether keys can be attached to it.
    fn step(self, is_granted: &BTreeMap<LeaseId, bool>, ttl_ms: Option<u64>) -> Option<Step> {
        let Self { then, now } = self;
        let seen = now.as_ref().map(|now| now.mod_revision);
        let Some(KeyValue { key, value, lease, .. }) = then else {
            return now.map(|now| Step { key: now.key, seen, action: Action::Delete });
        };
        let lease = match (lease, now) {
            (None, _) => Some(PutLease::None),
            (Some(id), _) if is_granted.get(&id) == Some(&true) => Some(PutLease::Granted(id)),
            // Each write with a TTL replaces the key's lease, so the present one stands in for it.
            (Some(_), Some(now)) if now.lease.is_some() => {
                return (now.value != value).then(|| Step::set(key, value, PutLease::Keep, seen));
            }
            (Some(_), _) => ttl_ms.map(|ttl_ms| PutLease::Own { ttl_ms }),
        };
        Some(match lease {
            Some(lease) => Step::set(key, value, lease, seen),
            None => Step { key, seen, action: Action::Skip },
        })
    }
}

impl Step {
    fn set(key: Bytes, value: Bytes, lease: PutLease, seen: Option<Revision>) -> Self {
        Self { key: key.clone(), seen, action: Action::Set(Put { key, value: Some(value), lease }) }
    }
}

/// The keys at one revision, one at a time.
pub(super) struct Reader {
    range: Range,
    page: VecDeque<KeyValue>,
}

impl Reader {
    pub(super) async fn start(client: &Client, keys: &Keys, at: Option<Revision>) -> Result<Self, Error> {
        Ok(Self {
            range: client.range(Get::all(keys.clone()), at, Consistency::Linearizable).await?,
            page: VecDeque::new(),
        })
    }

    async fn peek(&mut self) -> Result<Option<Bytes>, Error> {
        while self.page.is_empty()
            && let Some(page) = self.range.next().await?
        {
            self.page = page.into();
        }
        Ok(self.page.front().map(|item| item.key.clone()))
    }

    pub(super) const fn revision(&self) -> Revision {
        self.range.revision()
    }

    /// Passes the keys before `key`, and takes that if it exists.
    pub(super) async fn seek(&mut self, key: &Bytes) -> Result<Option<KeyValue>, Error> {
        while self.peek().await?.is_some_and(|next| next < key) {
            self.page.pop_front();
        }
        Ok(self.take(key))
    }

    /// Takes the next key if it is this one.
    fn take(&mut self, key: &Bytes) -> Option<KeyValue> {
        self.page.pop_front_if(|item| item.key == key)
    }
}
