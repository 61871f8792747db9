//! The leases of an import. Their owners renew them at etcd, so they must not expire here before the import ends: until then only
//! etcd's events delete their keys.

use std::collections::{BTreeMap, BTreeSet};

use kv_store::ops::MAX_OP_PARTS;
use kv_store::protocol::ImportedLease;

use super::error::ImportError;
use super::source::Source;
use super::target::{Target, lease_id};

/// How long a lease lasts here while the import runs, or after it has failed.
const HELD_MS: u64 = 30 * 24 * 3_600 * 1_000;

/// The leases that this import has met.
#[derive(Default)]
pub(super) struct Leases(BTreeSet<i64>);

impl Leases {
    /// Creates those of `ids` that are new, so that keys can be attached to them.
    pub(super) async fn hold(
        &mut self,
        ids: Vec<i64>,
        source: &mut Source<'_>,
        target: &Target<'_>,
    ) -> Result<(), ImportError> {
        let new: Vec<i64> = ids.into_iter().filter(|id| target.is_exact() && *id != 0 && self.0.insert(*id)).collect();
        copy(&new, Some(HELD_MS), source, target).await
    }

    /// Notes leases that an earlier import may have created, or that have no keys.
    pub(super) fn note(&mut self, ids: impl IntoIterator<Item = i64>) {
        self.0.extend(ids.into_iter().filter(|id| *id != 0));
    }

    /// Gives each lease the time that it has left in etcd.
    pub(super) async fn release(self, source: &mut Source<'_>, target: &Target<'_>) -> Result<(), ImportError> {
        copy(&Vec::from_iter(self.0), None, source, target).await
    }
}

async fn copy(
    ids: &[i64],
    left_ms: Option<u64>,
    source: &mut Source<'_>,
    target: &Target<'_>,
) -> Result<(), ImportError> {
    let ms = |seconds: i64| seconds.max(0).cast_unsigned().saturating_mul(1_000);
    for ids in ids.chunks(MAX_OP_PARTS) {
        let mut leases = BTreeMap::new();
        for id in ids {
            let found = source.lease(*id).await?;
            // etcd rounds down, and says -1 of a lease that has ended. No lease may end early.
            let left_ms = left_ms.unwrap_or_else(|| ms(found.ttl.saturating_add(1).min(found.granted_ttl)));
            let lease = ImportedLease { ttl_ms: ms(found.granted_ttl.max(1)), left_ms, is_of_key: false };
            leases.extend(lease_id(*id).map(|id| (id, lease)));
        }
        target.set_leases(leases).await?;
    }
    Ok(())
}
