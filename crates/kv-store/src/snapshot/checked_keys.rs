//! What a reader of a snapshot keeps of the keys if it builds no store.

use bytes::Bytes;

use crate::model::{KeyChange, KeyValue, Revision};
use crate::store::{Store, Version, key_value};

#[derive(Default)]
pub(super) struct CheckedKeys {
    pub(super) count: u64,
    /// Those that the caller has not taken yet, if it wants them.
    pub(super) listed: Option<Vec<KeyChange>>,
    /// The revision whose keys are listed, unless it is the latest.
    past: Option<Revision>,
    /// What the key that is being read was then.
    past_value: Option<KeyValue>,
}

impl CheckedKeys {
    pub(super) fn listing(past: Option<Revision>) -> Self {
        Self { listed: Some(Vec::new()), past, ..Self::default() }
    }

    /// Takes the versions of a key, the oldest first.
    pub(super) fn add_version(&mut self, key: &[u8], version: Version<'_>) {
        if self.past.is_some_and(|past| version.mod_revision <= past) {
            self.past_value = version.present().map(|present| key_value(key, &present, false));
        }
    }

    pub(super) fn close_key(&mut self, key: &[u8], latest: Version<'_>, store: &Store) {
        self.count += u64::from(latest.became.is_some());
        let Some(listed) = &mut self.listed else { return };
        let current = match self.past {
            Some(_) => self.past_value.take().map(|past| with_present_lease(past, latest, store)),
            None => latest.present().map(|present| key_value(key, &present, false)),
        };
        let is_latest_change = self.past.is_none() && latest.mod_revision == store.revision();
        if current.is_some() || is_latest_change {
            let revision = current.as_ref().map_or(store.revision(), |current| current.mod_revision);
            let key = Bytes::copy_from_slice(key);
            listed.push(KeyChange { key, revision, current, previous: None, lease_end: None, last: true });
        }
    }
}

/// Leases have no history. Each write with a TTL replaces the key's lease, so the present one stands in for one that has ended.
fn with_present_lease(mut past: KeyValue, latest: Version<'_>, store: &Store) -> KeyValue {
    if past.lease.is_some_and(|id| store.leases().get(id).is_none()) {
        past.lease = latest.became.and_then(|value| value.lease).or(past.lease);
    }
    past
}
