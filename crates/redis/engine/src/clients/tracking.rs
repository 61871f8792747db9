//! Client-side caching: which clients may have a copy of which key. As in Redis, a name stands for its key in every database.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::environment::{ClientId, User};

/// What an entry takes beside its name: its slot in a node that is half full, and the overhead of its allocation.
const ENTRY_BYTES: usize = 112;

/// The keys for which a client receives invalidations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Scope {
    /// Those that it has read.
    Reads,
    /// Those that it has read right after `CLIENT CACHING YES`.
    OptIn,
    /// Those that it has read, unless right after `CLIENT CACHING NO`.
    OptOut,
    /// All that begin with one of its prefixes.
    Broadcast,
}

/// A client that has turned tracking on.
#[derive(Debug)]
pub(crate) struct Tracker {
    pub(crate) scope: Scope,
    pub(crate) prefixes: BTreeSet<Bytes>,
    /// The number of the connection that receives its invalidations, if not its own.
    pub(crate) redirect: Option<u64>,
    pub(crate) is_redirect_broken: bool,
    /// `NOLOOP`.
    pub(crate) ignores_own_writes: bool,
    /// Whether `CLIENT CACHING` applies to its next request.
    pub(crate) has_opted: bool,
    /// Its rights when its cache was last empty. While it has these, it has cached no key that it may not read.
    pub(crate) rights: Rights,
}

/// Stands for the rights that one login had at one moment.
#[derive(Clone, Debug)]
pub(crate) struct Rights {
    user: Arc<dyn User>,
    version: u64,
}

impl Rights {
    pub(crate) fn of(user: &Arc<dyn User>) -> Self {
        Self { user: Arc::clone(user), version: user.rights_version() }
    }
}

impl PartialEq for Rights {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.user, &other.user) && self.version == other.version
    }
}

impl Tracker {
    pub(crate) const fn caches_reads(&self) -> bool {
        match self.scope {
            Scope::Reads => true,
            Scope::OptIn => self.has_opted,
            Scope::OptOut => !self.has_opted,
            Scope::Broadcast => false,
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Trackers {
    all: BTreeMap<ClientId, Tracker>,
    by_prefix: BTreeMap<Bytes, BTreeSet<ClientId>>,
}

impl Trackers {
    pub(crate) fn insert(&mut self, id: ClientId, tracker: Tracker) {
        for prefix in &tracker.prefixes {
            self.by_prefix.entry(prefix.clone()).or_default().insert(id);
        }
        self.all.insert(id, tracker);
    }

    pub(crate) fn remove(&mut self, id: ClientId) -> Option<Tracker> {
        let tracker = self.all.remove(&id)?;
        for prefix in &tracker.prefixes {
            let was_last = self.by_prefix.get_mut(prefix).is_some_and(|ids| ids.remove(&id) && ids.is_empty());
            if was_last {
                self.by_prefix.remove(prefix);
            }
        }
        Some(tracker)
    }

    pub(crate) fn get(&self, id: ClientId) -> Option<&Tracker> {
        self.all.get(&id)
    }

    /// Its prefixes must stay as they are.
    pub(crate) fn get_mut(&mut self, id: ClientId) -> Option<&mut Tracker> {
        self.all.get_mut(&id)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(crate) fn ids(&self) -> Vec<ClientId> {
        self.all.keys().copied().collect()
    }

    pub(crate) fn ids_with(&self, prefix: &[u8]) -> Vec<ClientId> {
        self.by_prefix.get(prefix).into_iter().flatten().copied().collect()
    }

    pub(crate) fn prefix_count(&self) -> usize {
        self.by_prefix.len()
    }

    /// The prefixes of any tracker with which `name` begins. Each search shortens what is left of the name.
    pub(crate) fn prefixes_of(&self, name: &[u8]) -> Vec<Bytes> {
        let mut found = Vec::new();
        let mut end = Bound::Included(name);
        while let Some((nearest, _)) = self.by_prefix.range::<[u8], _>((Bound::Unbounded, end)).next_back() {
            let common_bytes = nearest.iter().zip(name).take_while(|(left, right)| left == right).count();
            let (common, _) = name.split_at(common_bytes);
            if common == nearest {
                found.push(nearest.clone());
                end = Bound::Excluded(common);
            } else {
                end = Bound::Included(common);
            }
        }
        found
    }

    /// The memory for the prefixes of a client.
    pub(crate) fn size_bytes(&self, id: ClientId) -> usize {
        self.get(id).into_iter().flat_map(|tracker| &tracker.prefixes).map(|prefix| prefix.len() + 256).sum()
    }
}

/// The keys that clients have read since they last changed. An entry outlasts its client, until it is taken or evicted.
#[derive(Debug, Default)]
pub(crate) struct Copies {
    entries: BTreeSet<(Bytes, ClientId)>,
    names: usize,
    size_bytes: usize,
    /// Evictions go round the table, so that the lowest names do not suffer them all.
    last_evicted: Bytes,
}

impl Copies {
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(crate) const fn name_count(&self) -> usize {
        self.names
    }

    fn holders(&self, name: &Bytes) -> impl Iterator<Item = ClientId> {
        self.entries.range((name.clone(), ClientId(0))..=(name.clone(), ClientId(u64::MAX))).map(|(_, id)| *id)
    }

    pub(crate) fn add(&mut self, name: &Bytes, id: ClientId) {
        let is_new_name = self.holders(name).next().is_none();
        self.names += usize::from(is_new_name);
        // A copy, or it would keep the connection's whole buffer in memory.
        if self.entries.insert((Bytes::copy_from_slice(name), id)) {
            self.size_bytes += name.len() + ENTRY_BYTES;
        }
    }

    /// Forgets a key, and returns who must be told so.
    pub(crate) fn take(&mut self, name: &Bytes) -> Vec<ClientId> {
        let holders = Vec::from_iter(self.holders(name));
        for id in &holders {
            self.entries.remove(&(name.clone(), *id));
        }
        self.names -= usize::from(!holders.is_empty());
        self.size_bytes -= holders.len() * (name.len() + ENTRY_BYTES);
        holders
    }

    /// The key to take next, while the table is larger than `max_bytes`.
    pub(crate) fn next_to_evict(&mut self, max_bytes: usize) -> Option<Bytes> {
        if self.size_bytes <= max_bytes {
            return None;
        }
        let later = self.entries.range((self.last_evicted.clone(), ClientId(u64::MAX))..).next();
        let (name, _) = later.or(self.entries.first())?;
        self.last_evicted = name.clone();
        Some(name.clone())
    }
}
