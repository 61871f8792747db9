//! Making a draft the next revision, a slice at a time. Nothing can be refused any more.

use std::ops::Range;

use super::draft::Draft;
use super::rules::cost_of;
use crate::model::{Edit, KeyValue, Stamp};
use crate::store::{KeptBy, Store};

/// The edits of a draft on their way into the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Edits {
    /// Those that are left, the lowest key last.
    rest: Vec<Edit<KeyValue>>,
    /// For each of the others, the place of its operation, and the places of its keys in the revision. `None` if watches get
    /// the keys in their own order.
    runs: Option<Vec<(usize, Range<u32>)>>,
    order_kept_by: Option<KeptBy>,
}

impl Edits {
    /// Begins to apply `draft`, and grants the leases that its keys have for themselves.
    pub(super) fn begin(store: &mut Store, draft: Draft, order_kept_by: Option<KeptBy>, now: Stamp) -> Self {
        store.leases_mut().skip(draft.drawn_ids);
        for id in draft.puts().filter_map(|put| put.lease) {
            if let Some(ttl_ns) = draft.own_leases.get(&id) {
                store.leases_mut().insert(id, *ttl_ns, now, true);
            }
        }

        Self { rest: draft.edits.into_edits().rev().collect(), runs: order_kept_by.map(|_| Vec::new()), order_kept_by }
    }

    /// Applies edits until the slice is used up. Returns whether the revision is finished.
    pub(super) fn advance(&mut self, store: &mut Store) -> bool {
        while let Some(Edit { keys, place, written }) = self.rest.last() {
            let (keys_left, first) = (store.keys_left(), store.open_changes());
            if keys_left == 0 {
                return false;
            }

            let is_done = match written {
                Some(KeyValue { key, value, lease, version, .. }) => {
                    store.put(key, value, *lease, *version == 1);
                    store.charge(cost_of(value) - 1);
                    true
                }
                None => store.remove_first(keys, keys_left) < keys_left,
            };

            let run = number(first)..number(store.open_changes());
            self.runs.iter_mut().filter(|_| !run.is_empty()).for_each(|runs| runs.push((*place, run.clone())));
            self.rest.pop_if(|_| is_done);
        }

        store.finish_revision();

        let order = self.runs.take().map(in_order_written).filter(|order| order.len() > 1);
        if let Some((order, kept_by)) = order.zip(self.order_kept_by) {
            store.note_order(order, kept_by);
        }

        true
    }
}

fn number(place: usize) -> u32 {
    u32::try_from(place).expect("a store has fewer than four billion keys")
}

/// Neighbouring runs are joined, so the result does not depend on where slices ended. Key order is a single run.
fn in_order_written(mut runs: Vec<(usize, Range<u32>)>) -> Vec<Range<u32>> {
    runs.sort_by_key(|(place, _)| *place);

    let mut order: Vec<Range<u32>> = Vec::new();
    for (_, run) in runs {
        match order.last_mut() {
            Some(last) if last.end == run.start => last.end = run.end,
            Some(_) | None => order.push(run),
        }
    }

    order
}
