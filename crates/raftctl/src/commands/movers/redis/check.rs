//! The pass over the source's keys before anything is written.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::batch::{Batches, Selection, read_ahead};
use super::source::{Source, too_large};
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::error::{CopyError, Findings};
use crate::commands::movers::redis_client::head::{Head, Kind};
use crate::commands::movers::redis_client::link::Scan;
use crate::commands::movers::redis_client::piece::Piece;
use crate::commands::movers::redis_client::tally::SharedTally;

/// What the quota counts for each pair of the cluster's map beside the user's bytes: its slot, and about so much of a prefix.
/// docs/internals/formats-redis.md has the layouts.
const PAIR_BYTES: u64 = 20;
/// A position in a list, a score, a deadline, or half the ID of an entry.
const NUMBER_BYTES: u64 = 8;
/// The index of a sorted set has at most this much of a member.
const INDEXED_BYTES: u64 = 32;

/// What the keys of a Redis would be in the cluster.
pub(super) struct Inventory {
    pub(super) keys: u64,
    /// An estimate of what the quota would count. Redis' own figure says little, since it packs small collections.
    pub(super) stored_bytes: u64,
    pub(super) unfit: Findings,
}

impl Inventory {
    /// The least and the most that the keys may take. The estimate is within a tenth of what the cluster counts.
    pub(super) const fn needed_bytes(&self) -> RangeInclusive<u64> {
        let margin_bytes = self.stored_bytes / 10;
        self.stored_bytes - margin_bytes..=self.stored_bytes + margin_bytes
    }

    pub(super) async fn add_database(&mut self, source: &mut Source<'_>, tally: &SharedTally) -> Result<(), CopyError> {
        let Self { keys, stored_bytes, unfit } = self;
        let adding = |mut batches: Batches| async move {
            let mut with_large_elements = BTreeMap::new();
            while let Some(batch) = batches.recv().await {
                if batch.begins_group {
                    *keys += batch.group.len() as u64;
                    *stored_bytes += batch.group.iter().map(head_bytes).sum::<u64>();
                    tally.change(|tally| tally.keys = *keys);
                }
                // The size of a string is in its head.
                for read in batch.reads.iter().filter(|read| !matches!(read.piece, Piece::Value(_))) {
                    let sizes_bytes = read.piece.sizes_bytes();
                    *stored_bytes += sizes_bytes.iter().sum::<u64>() + overhead_bytes(&read.piece);
                    if let Some(finding) = sizes_bytes.into_iter().find_map(too_large) {
                        with_large_elements.insert(batch.head_of(read).key.clone(), finding);
                    }
                }
            }
            Ok(with_large_elements)
        };
        for (key, finding) in read_ahead(source, Selection::Collections, unfit, adding).await? {
            unfit.add(source.server.database(), &key, &finding);
        }
        Ok(())
    }
}

fn head_bytes(head: &Head) -> u64 {
    let name_bytes = PAIR_BYTES + head.key.len() as u64;
    let deadline_bytes = head.deadline_ms.map_or(0, |_| name_bytes + 2 * NUMBER_BYTES);
    let string_bytes = if head.kind == Kind::String { head.length } else { 0 };
    name_bytes + deadline_bytes + string_bytes
}

fn overhead_bytes(piece: &Piece) -> u64 {
    let pairs = |count: usize, numbers: u64| count as u64 * (PAIR_BYTES + numbers * NUMBER_BYTES);
    match piece {
        Piece::Gone | Piece::Value(_) => 0,
        Piece::Elements(elements) => pairs(elements.len(), 1),
        Piece::Fields(fields) => pairs(fields.len(), 0),
        Piece::ExpiringFields(fields) => {
            let expiring = fields.iter().filter(|field| field.deadline_ms.is_some());
            pairs(fields.len(), 0) + expiring.map(|field| pairs(2, 1) + 2 * field.name.len() as u64).sum::<u64>()
        }
        Piece::Members(members) => pairs(members.len(), 0),
        Piece::Scores(scores) => {
            let index_bytes: u64 = scores.iter().map(|(member, _)| INDEXED_BYTES.min(member.len() as u64)).sum();
            pairs(2 * scores.len(), 1) + index_bytes
        }
        Piece::Entries(entries) => pairs(entries.len(), 2),
        Piece::Pending { entries, .. } => pairs(2 * entries.len(), 3),
        Piece::Groups(groups) => pairs(groups.len(), 2),
        Piece::Consumers { names, .. } => pairs(2 * names.len(), 2),
        Piece::Counters(_) => pairs(1, 2),
    }
}

/// The cluster's `SCAN` leaves out what the user may not read, so neither the copy nor the comparison would miss such keys.
pub(super) async fn all_keys_are_visible(cluster: &mut Endpoint<'_>, tally: &SharedTally) -> Result<(), CopyError> {
    let before = cluster.info().await?;
    let mut seen = 0;
    let mut scan = Scan::new();
    while let Some(keys) = cluster.scan(&mut scan).await? {
        seen += keys.len() as u64;
        tally.change(|tally| tally.keys += keys.len() as u64);
    }
    let after = cluster.info().await?;
    let database = cluster.database();
    if seen >= after.least_scanned_keys(database) {
        Ok(())
    } else if after.has_writes_since(&before) {
        Err(CopyError::Written(cluster.side()))
    } else {
        Err(CopyError::Denied(cluster.side(), format!("the user needs to read all keys under redis/{database}/")))
    }
}
