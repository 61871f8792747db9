//! One round of a sorted read: of a whole listing, the keys that come next in the response, within a fixed memory.
//!
//! Values take most of that memory if they decide the order. So when it is full, the keys are set aside in their order and without
//! their values, as a *run*. The runs are merged as the keys are returned, which reads each value once more. When the runs have no room
//! either, the worst keys are dropped, and the next round continues with them.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use kv_store::protocol::{LISTED_BYTES, ListedItem};

use crate::translate::item_bytes;
use crate::translate::range::{Rank, Selection};

/// The memory of one round. The runs may have half of it.
pub(super) const ROUND_BYTES: usize = 32 << 20;

/// Keys in the order of the response, without their values.
pub(super) type Run = VecDeque<ListedItem>;

#[derive(Default)]
pub(super) struct Round {
    best: BTreeMap<Rank, ListedItem>,
    best_bytes: usize,
    /// Those of which no key is in `best`, so that none can be returned before they are [loaded](Self::load).
    waiting: Vec<Run>,
    /// The others, each by the last key that it has put into `best`.
    runs: BTreeMap<Rank, Run>,
    /// The memory of the runs, with the values that each loads at a time.
    runs_bytes: usize,
    /// The last key that was returned, in this round or an earlier one.
    after: Option<Rank>,
    /// The best key that had no room. No key after it may be returned, or there would be a gap.
    dropped: Option<Rank>,
}

impl Round {
    /// The round after this one, unless no key is left for it.
    pub(super) fn next(&self) -> Option<Self> {
        self.dropped.as_ref().map(|_| Self { after: self.after.clone(), ..Self::default() })
    }

    pub(super) const fn size_bytes(&self) -> usize {
        self.best_bytes + self.runs_bytes
    }

    /// Adds a listed key, if it is among the `wanted` next ones and fits into `max_bytes`.
    pub(super) fn offer(&mut self, listed: ListedItem, selection: &Selection, wanted: u64, max_bytes: usize) {
        let rank = selection.rank(&listed.item);
        if self.after.as_ref().is_some_and(|after| rank <= *after) || self.is_beyond_end(&rank) {
            return;
        }
        self.best_bytes += cost(&listed);
        self.best.insert(rank, listed);

        if self.size_bytes() > max_bytes && self.dropped.is_none() && selection.is_sorted_by_value() {
            self.set_aside(max_bytes / 2);
        }
        while (self.best.len() as u64 > wanted || self.size_bytes() > max_bytes)
            && let Some((rank, listed)) = self.best.pop_last()
        {
            (self.dropped, self.best_bytes) = (Some(rank), self.best_bytes - cost(&listed));
        }
    }

    fn is_beyond_end(&self, rank: &Rank) -> bool {
        self.dropped.as_ref().is_some_and(|dropped| rank >= dropped)
    }

    /// Makes a run of the best keys, if all runs then fit into `max_bytes`.
    fn set_aside(&mut self, max_bytes: usize) {
        let names_bytes: usize = self.best.values().map(|listed| size_of::<ListedItem>() + listed.item.key.len()).sum();
        let loaded_bytes = LISTED_BYTES as usize + self.best.values().map(cost).max().unwrap_or(0);
        if self.runs_bytes + names_bytes + loaded_bytes > max_bytes {
            return;
        }

        let mut run: Run = std::mem::take(&mut self.best).into_values().collect();
        run.iter_mut().for_each(|listed| listed.item.value = Bytes::new());
        self.waiting.push(run);
        (self.best_bytes, self.runs_bytes) = (0, self.runs_bytes + names_bytes + loaded_bytes);
    }

    /// The next keys of a run, and the rest of it. They must be [loaded](Self::load) before [`Self::pop`].
    pub(super) fn take_waiting(&mut self) -> Option<(Vec<ListedItem>, Run)> {
        let (mut run, mut size_bytes) = (self.waiting.pop()?, 0);
        let fits = |listed: &&ListedItem| {
            let had_room = size_bytes < LISTED_BYTES as usize;
            size_bytes += cost(listed) + listed.value_bytes as usize;
            had_room
        };
        let count = run.iter().take_while(fits).count();
        Some((run.drain(..count).collect(), run))
    }

    /// Takes those keys back, with their values.
    pub(super) fn load(&mut self, keys: Vec<ListedItem>, rest: Run, selection: &Selection) {
        if let Some(last) = keys.last().filter(|_| !rest.is_empty()) {
            self.runs.insert(selection.rank(&last.item), rest);
        }
        self.best.extend(keys.into_iter().map(|listed| (selection.rank(&listed.item), listed)));
    }

    /// The next key of the response; `None` at the end of the round.
    pub(super) fn pop(&mut self) -> Option<ListedItem> {
        let (rank, listed) = self.best.pop_first().filter(|(rank, _)| !self.is_beyond_end(rank))?;
        self.waiting.extend(self.runs.remove(&rank));
        self.after = Some(rank);
        Some(listed)
    }
}

fn cost(listed: &ListedItem) -> usize {
    2 * size_of::<Rank>() + item_bytes(&listed.item)
}

#[cfg(test)]
mod tests {
    use etcd_api::{RangeRequest, sort_order, sort_target};
    use kv_client::{KeyValue, Revision};

    use super::*;

    const MAX_BYTES: usize = 1 << 20;

    /// Each value is that of two keys, and the values begin alike.
    fn listed(number: usize, count: usize) -> ListedItem {
        let value = format!("{:>20000}", number * 7_919 % (count / 2)).into();
        let (key, revision) = (format!("{number:06}").into(), Revision(1));
        let item = KeyValue { key, value, create_revision: revision, mod_revision: revision, version: 1, lease: None };
        ListedItem::whole(item)
    }

    /// The keys in the order in which rounds return them, and the number of rounds.
    fn sorted(all: &[ListedItem], selection: &Selection) -> (Vec<ListedItem>, usize) {
        let (mut next, mut returned, mut rounds) = (Some(Round::default()), Vec::new(), 0);
        while let Some(mut round) = next {
            for listed in all {
                round.offer(listed.clone(), selection, u64::MAX, MAX_BYTES);
                assert!(round.size_bytes() <= MAX_BYTES);
            }

            loop {
                while let Some((names, rest)) = round.take_waiting() {
                    let whole = |name: ListedItem| all.iter().find(|listed| listed.item.key == name.item.key).cloned();
                    round.load(names.into_iter().filter_map(whole).collect(), rest, selection);
                }
                assert!(round.best.values().map(cost).sum::<usize>() <= MAX_BYTES);
                let Some(listed) = round.pop() else { break };
                returned.push(listed);
            }
            (next, rounds) = (round.next(), rounds + 1);
        }
        (returned, rounds)
    }

    #[test]
    fn a_round_sorts_several_times_its_memory_and_the_next_continues_without_a_gap() {
        for sort_order in [sort_order::ASCEND, sort_order::DESCEND] {
            let (key, sort_target) = ("k".into(), sort_target::VALUE);
            let selection =
                Selection::of(&RangeRequest { key, sort_order, sort_target, ..Default::default() }).unwrap();

            for (count, needs_more_rounds) in [(150, false), (600, true)] {
                let mut all = Vec::from_iter((0..count).map(|number| listed(number, count)));
                let (returned, rounds) = sorted(&all, &selection);

                all.sort_by_cached_key(|listed| selection.rank(&listed.item));
                assert!(returned == all, "{count} keys");
                assert_eq!(rounds > 1, needs_more_rounds, "{count} keys");
            }
        }
    }
}
