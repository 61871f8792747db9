//! `WATCH`: a transaction fails if one of these keys has changed since.

use std::collections::{BTreeMap, BTreeSet};

use super::early_changes::{EarlyChanges, Touch};
use crate::db::Key;
use crate::environment::ClientId;

#[derive(Debug, Default)]
pub(crate) struct Watches {
    watchers: BTreeMap<Key, BTreeSet<ClientId>>,
    /// With whether the key existed. A flush or its deadline changes only one that did.
    keys: BTreeMap<ClientId, BTreeMap<Key, bool>>,
    outdated: Outdated,
    early_changes: EarlyChanges,
}

/// The clients one of whose keys has changed.
#[derive(Debug, Default)]
struct Outdated {
    all: BTreeSet<ClientId>,
    /// Those whose sessions must still learn it.
    new: BTreeSet<ClientId>,
}

impl Outdated {
    fn extend<'a>(&mut self, clients: impl IntoIterator<Item = &'a ClientId>) {
        self.new.extend(clients.into_iter().filter(|client| self.all.insert(**client)));
    }
}

impl Watches {
    pub(crate) fn watch(&mut self, client: ClientId, key: Key, exists: bool) {
        self.watchers.entry(key.clone()).or_default().insert(client);
        self.keys.entry(client).or_default().entry(key).or_insert(exists);
    }

    pub(crate) fn remove(&mut self, client: ClientId) {
        self.outdated.all.remove(&client);
        self.outdated.new.remove(&client);
        for key in self.keys.remove(&client).into_iter().flat_map(BTreeMap::into_keys) {
            if self.watchers.get_mut(&key).is_some_and(|clients| clients.remove(&client) && clients.is_empty()) {
                self.watchers.remove(&key);
            }
        }
    }

    /// The keys of a client, each with whether it existed; `None` if one has changed.
    pub(crate) fn unchanged_keys(&self, client: ClientId) -> Option<impl Iterator<Item = (&Key, &bool)>> {
        (!self.outdated.all.contains(&client)).then(|| self.keys.get(&client).into_iter().flatten())
    }

    /// Watches a key that the previous executor has watched until its end.
    pub(crate) fn take_over(&mut self, client: ClientId, key: Key, existed: bool) {
        if self.early_changes.may_include(&key, existed) {
            self.outdate(client);
        }
        self.watch(client, key, existed);
    }

    /// Fails the next transaction of a client that watches anything.
    pub(crate) fn abandon(&mut self, client: ClientId) {
        if self.keys.contains_key(&client) {
            self.outdated.extend([&client]);
        }
    }

    /// The clients whose watches have failed since the last call.
    pub(crate) fn take_newly_outdated(&mut self) -> BTreeSet<ClientId> {
        std::mem::take(&mut self.outdated.new)
    }

    /// Fails the next transaction of a client that is being resumed.
    pub(crate) fn outdate(&mut self, client: ClientId) {
        self.outdated.all.insert(client);
    }

    pub(crate) fn note_changed(&mut self, key: &Key) {
        self.early_changes.add(Touch::Changed(key));
        self.outdated.extend(self.watchers.get(key).into_iter().flatten());
    }

    pub(crate) fn note_expired(&mut self, key: &Key) {
        self.early_changes.add(Touch::Expired(key));
        let had_it = |client: &&ClientId| self.keys.get(client).is_some_and(|keys| keys.get(key) == Some(&true));
        self.outdated.extend(self.watchers.get(key).into_iter().flatten().filter(had_it));
    }

    pub(crate) fn note_flushed(&mut self, database: u8) {
        self.early_changes.add(Touch::Flushed(database));
        let had_one =
            |keys: &BTreeMap<Key, bool>| keys.iter().any(|(key, existed)| *existed && key.database == database);
        self.outdated.extend(self.keys.iter().filter(|(_, keys)| had_one(keys)).map(|(client, _)| client));
    }

    /// Whether a key of the client has changed, or has expired without being deleted yet.
    pub(crate) fn is_outdated(&self, client: ClientId, mut exists: impl FnMut(&Key) -> bool) -> bool {
        let mut keys = self.keys.get(&client).into_iter().flatten();
        self.outdated.all.contains(&client) || keys.any(|(key, existed)| *existed && !exists(key))
    }

    pub(crate) fn count_of(&self, client: ClientId) -> usize {
        self.keys.get(&client).map_or(0, BTreeMap::len)
    }

    pub(crate) fn client_count(&self) -> usize {
        self.keys.len()
    }

    pub(crate) fn key_count(&self) -> usize {
        self.watchers.len()
    }

    /// The memory for the watches of a client.
    pub(crate) fn size_bytes(&self, client: ClientId) -> usize {
        self.keys.get(&client).into_iter().flatten().map(|(key, _)| key.name.len() + 256).sum()
    }
}
