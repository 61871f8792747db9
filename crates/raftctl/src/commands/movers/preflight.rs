//! What every copy checks before its first write or deletion, whether its source is a file, an etcd or a Redis.
//!
//! The source is read to its end first, which finds what is malformed or cut. That gives a [`Forecast`], and only a forecast
//! without obstacles gives the [`Approval`] that a deletion takes. Rights and limits are known only to the servers, so the writes
//! are also [rehearsed](rehearse). A dry run takes the same steps.

use std::ops::RangeInclusive;

use bytes::Bytes;
use kv_client::{Client, Consistency, Error, Keys, Op, Put, Txn, WriteResponse};
use kv_store::VERSION_OVERHEAD_BYTES;
use kv_store::protocol::{Direction, Wanted};

use super::overload::outlast;
use crate::arguments::Arguments;
use crate::error::{CommandError, FailureKind};
use crate::output::units;

/// What a copy has found out about both sides.
#[derive(Clone, Debug)]
pub(super) struct Forecast {
    pub(super) is_same_cluster: bool,
    /// Whether the source is a replica that has lost its primary.
    pub(super) is_source_cut_off: bool,
    /// The keys that it would write.
    pub(super) keys: u64,
    /// What those add to the target, at least and at most.
    pub(super) needed_bytes: RangeInclusive<u64>,
    /// What the target's quota leaves once the deletion is done.
    pub(super) room_bytes: u64,
    /// The setting that raises that quota.
    pub(super) quota_setting: &'static str,
    /// Whether `--replace` is given.
    pub(super) replaces: bool,
    /// Whether that has anything to delete, as far as is known.
    pub(super) deletes: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("the other side of the copy is the cluster itself; check its address, and --endpoints")]
    SameCluster,
    #[error("there are no keys to copy, so --replace would only delete; check the source")]
    NothingToCopy,
    #[error(
        "the source is a replica without a link to its primary, so --replace may put old data in the place of newer; name the \
         primary, or promote the replica with REPLICAOF NO ONE"
    )]
    SourceCutOff,
    #[error(
        "the data needs up to {}, and the quota leaves {}; raise {setting}",
        units::size(*needed_bytes),
        units::size(*room_bytes)
    )]
    NoRoom { needed_bytes: u64, room_bytes: u64, setting: &'static str },
}

impl From<Obstacle> for CommandError {
    fn from(obstacle: Obstacle) -> Self {
        let kind = match obstacle {
            Obstacle::SameCluster | Obstacle::NothingToCopy | Obstacle::SourceCutOff => FailureKind::Usage,
            Obstacle::NoRoom { .. } => FailureKind::NoSpace,
        };
        Self::new(kind, obstacle.to_string())
    }
}

/// The proof that a copy has no obstacle.
pub(super) struct Approval(());

impl Forecast {
    /// That of a copy into the key-value store, whose sizes are exact. `replaced` is what `--replace` deletes, if it is given.
    pub(super) async fn of_store(client: &Client, keys: u64, needed_bytes: u64, replaced: Option<Amount>) -> Self {
        let statistics = client.node_details().await.and_then(|details| details.statistics);
        let room_bytes = statistics.and_then(|statistics| {
            let staying_bytes = statistics.live_bytes.saturating_sub(replaced.unwrap_or_default().cost_bytes);
            Some(statistics.quota_bytes?.saturating_sub(staying_bytes))
        });

        Self {
            is_same_cluster: false,
            is_source_cut_off: false,
            keys,
            needed_bytes: needed_bytes..=needed_bytes,
            room_bytes: room_bytes.unwrap_or(u64::MAX),
            quota_setting: "--memory or --quota-bytes",
            replaces: replaced.is_some(),
            deletes: replaced.is_some_and(|replaced| replaced.keys > 0),
        }
    }

    pub(super) fn obstacles(&self) -> Vec<Obstacle> {
        // Old data is given up only for data that is sure to fit. Without a deletion, an attempt loses nothing.
        let needed_bytes = *self.needed_bytes.end();
        let decisive_bytes = if self.deletes { needed_bytes } else { *self.needed_bytes.start() };
        let no_room = Obstacle::NoRoom { needed_bytes, room_bytes: self.room_bytes, setting: self.quota_setting };

        let rules = [
            (self.is_same_cluster, Obstacle::SameCluster),
            (self.replaces && self.keys == 0, Obstacle::NothingToCopy),
            (self.deletes && self.is_source_cut_off, Obstacle::SourceCutOff),
            (decisive_bytes > self.room_bytes, no_room),
        ];
        rules.into_iter().filter_map(|(applies, obstacle)| applies.then_some(obstacle)).collect()
    }

    pub(super) fn approve(&self) -> Result<Approval, Obstacle> {
        self.obstacles().into_iter().next().map_or(Ok(Approval(())), Err)
    }
}

/// The value of `--prefix`, which limits both the import and the deletion of `--replace`.
pub(super) fn prefix(arguments: &Arguments) -> Result<Bytes, String> {
    match arguments.value("--prefix") {
        // As in `--prefix "$APP"` with APP unset.
        Some(b"") if arguments.has("--replace") || arguments.has("--merge") => {
            Err("an empty --prefix matches every key; omit --prefix if you mean that".to_owned())
        }
        prefix => Ok(Bytes::copy_from_slice(prefix.unwrap_or_default())),
    }
}

// --- the key-value store as the target -------------------------------------------------------------------------------

/// Some keys, and what the quota counts for them.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Amount {
    pub(super) keys: u64,
    pub(super) cost_bytes: u64,
}

impl Amount {
    /// That of the keys with `prefix` in the cluster. No value is transferred.
    pub(super) async fn in_store(client: &Client, prefix: &Bytes) -> Result<Self, Error> {
        let wanted =
            Wanted { limit: u64::MAX, count: false, direction: Direction::Ascending, value_part: Wanted::NO_VALUES };
        let keys = Keys::Prefix(prefix.clone());
        let mut pages = client.pages(keys, None, wanted, Consistency::Linearizable).reading_ahead();

        let mut amount = Self::default();
        while let Some(page) = pages.next().await? {
            for listed in page {
                amount.add(listed.item.key.len() + listed.value_bytes as usize);
            }
        }
        Ok(amount)
    }

    /// Adds a key, which has this size together with its value.
    pub(super) const fn add(&mut self, size_bytes: usize) {
        self.keys += 1;
        self.cost_bytes += (VERSION_OVERHEAD_BYTES + size_bytes) as u64;
    }
}

/// The writes of an import that come nearest to the servers' limits: for a key, for a value, and for both together.
#[derive(Clone, Debug, Default)]
pub(super) struct Largest([Option<(usize, Put)>; 3]);

impl Largest {
    pub(super) fn note(&mut self, key: &Bytes, value: &Bytes) {
        let sizes_bytes = [key.len(), value.len(), key.len() + value.len()];
        for (largest, size_bytes) in self.0.iter_mut().zip(sizes_bytes) {
            if largest.as_ref().is_none_or(|(largest_bytes, _)| size_bytes > *largest_bytes) {
                *largest = Some((size_bytes, Put::new(key.clone(), value.clone())));
            }
        }
    }

    pub(super) async fn rehearse(&self, client: &Client) -> Result<(), Error> {
        for (_, put) in self.0.iter().flatten() {
            rehearse(client, Op::Put(put.clone())).await?;
        }
        Ok(())
    }
}

/// A transaction that never runs `op`. The servers check rights and sizes even for a branch that is not taken.
pub(super) fn rehearsal(op: Op) -> Op {
    Op::Txn(Txn::default().otherwise([op]))
}

/// Fails if the servers would refuse `op` for its size or for the user's rights. It changes nothing.
pub(super) async fn rehearse(client: &Client, op: Op) -> Result<(), Error> {
    let rehearsal = rehearsal(op);
    outlast(|| client.execute(rehearsal.clone())).await.map(drop)
}

/// The deletion of `--replace`. Its result is the number of keys.
pub(super) async fn delete(client: &Client, prefix: &Bytes, _: &Approval) -> Result<WriteResponse<u64>, Error> {
    outlast(|| client.delete_prefix(prefix.clone())).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_doubt_is_an_obstacle_only_if_data_would_be_deleted() {
        let doubtful = Forecast {
            is_same_cluster: false,
            is_source_cut_off: true,
            keys: 1,
            needed_bytes: 90..=110,
            room_bytes: 100,
            quota_setting: "it",
            replaces: true,
            deletes: false,
        };
        assert_eq!(doubtful.obstacles(), []);

        let no_room = |room_bytes| Obstacle::NoRoom { needed_bytes: 110, room_bytes, setting: "it" };
        assert_eq!(Forecast { room_bytes: 89, ..doubtful.clone() }.obstacles(), [no_room(89)]);
        assert_eq!(Forecast { deletes: true, ..doubtful }.obstacles(), [Obstacle::SourceCutOff, no_room(100)]);
    }
}
