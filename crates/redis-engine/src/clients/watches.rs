//! `WATCH`: a transaction fails if one of these keys has changed since.

use std::collections::{BTreeMap, BTreeSet};

use crate::db::Key;
use crate::environment::ClientId;

#[derive(Debug, Default)]
pub(crate) struct Watches {
    watchers: BTreeMap<Key, BTreeSet<ClientId>>,
    /// With whether the key existed. A flush or its deadline changes only one that did.
    keys: BTreeMap<ClientId, BTreeMap<Key, bool>>,
    outdated: BTreeSet<ClientId>,
}

impl Watches {
    pub(crate) fn watch(&mut self, client: ClientId, key: Key, exists: bool) {
        self.watchers.entry(key.clone()).or_default().insert(client);
        self.keys.entry(client).or_default().entry(key).or_insert(exists);
    }

    pub(crate) fn remove(&mut self, client: ClientId) {
        self.outdated.remove(&client);
        for key in self.keys.remove(&client).into_iter().flat_map(BTreeMap::into_keys) {
            if self.watchers.get_mut(&key).is_some_and(|clients| clients.remove(&client) && clients.is_empty()) {
                self.watchers.remove(&key);
            }
        }
    }

    pub(crate) fn has_any_of(&self, client: ClientId) -> bool {
        self.keys.contains_key(&client) || self.outdated.contains(&client)
    }

    /// Fails the next transaction of a client whose keys nobody has watched for a while.
    pub(crate) fn outdate(&mut self, client: ClientId) {
        self.outdated.insert(client);
    }

    pub(crate) fn note_changed(&mut self, key: &Key) {
        self.outdated.extend(self.watchers.get(key).into_iter().flatten());
    }

    pub(crate) fn note_expired(&mut self, key: &Key) {
        let had_it = |client: &&ClientId| self.keys.get(client).is_some_and(|keys| keys.get(key) == Some(&true));
        self.outdated.extend(self.watchers.get(key).into_iter().flatten().filter(had_it));
    }

    pub(crate) fn note_flushed(&mut self, database: u8) {
        let had_one =
            |keys: &BTreeMap<Key, bool>| keys.iter().any(|(key, existed)| *existed && key.database == database);
        self.outdated.extend(self.keys.iter().filter(|(_, keys)| had_one(keys)).map(|(client, _)| client));
    }

    /// Whether a key of the client has changed, or has expired without being deleted yet.
    pub(crate) fn is_outdated(&self, client: ClientId, mut exists: impl FnMut(&Key) -> bool) -> bool {
        let mut keys = self.keys.get(&client).into_iter().flatten();
        self.outdated.contains(&client) || keys.any(|(key, existed)| *existed && !exists(key))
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
