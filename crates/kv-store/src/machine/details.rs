//! The details that a client may request beside the result of a query.

use bytes::Bytes;

use super::KvStore;
use crate::model::{LeaseId, MAX_ANSWER_BYTES, Stamp};
use crate::plain::{Found, Item};
use crate::protocol::{Details, Expiry};
use crate::store::Key;

/// The most keys that are listed for one lease.
const MAX_NAMED_KEYS: usize = 100;

impl KvStore {
    /// The details of the result of a present read.
    pub fn details(&self, found: &Found) -> Details {
        self.details_at(found, self.latest_stamp)
    }

    /// The same at cluster time `now`. On an idle cluster the latest entry can be a minute old.
    pub(super) fn details_at(&self, found: &Found, now: Stamp) -> Details {
        match found {
            Found::Value(item) => Details { expiries: self.expiries(item.as_slice(), now), ..Details::default() },
            Found::Items { items, .. } => Details { expiries: self.expiries(items, now), ..Details::default() },
            Found::Leases { leases, .. } => {
                let mut budget_bytes = MAX_ANSWER_BYTES;
                let keys = leases.iter().map(|lease| self.named_keys(lease.id, &mut budget_bytes)).collect();
                Details { lease_keys: keys, ..Details::default() }
            }
        }
    }

    fn expiries(&self, items: &[Item], now: Stamp) -> Vec<Option<Expiry>> {
        items.iter().map(|item| self.expiry(&item.key, now)).collect()
    }

    fn expiry(&self, key: &[u8], now: Stamp) -> Option<Expiry> {
        let id = self.store().lease_of(key)?;
        let lease = self.store().leases().get(id)?;
        Some(Expiry { left_ms: lease.info(id, now).left_ms, lease: (!lease.is_of_key).then_some(id) })
    }

    fn named_keys(&self, id: LeaseId, budget_bytes: &mut usize) -> Vec<Bytes> {
        let Some(lease) = self.store().leases().get(id) else { return Vec::new() };
        let mut fits = |key: &[u8]| {
            let left = budget_bytes.checked_sub(key.len());
            *budget_bytes = left.unwrap_or(0);
            left.is_some()
        };
        let keys = lease.keys.iter().take(MAX_NAMED_KEYS).map(Key::bytes);
        keys.take_while(|key| fits(key)).map(Bytes::copy_from_slice).collect()
    }
}
