//! One pass over a read: its keys in the order of the response, filtered and limited, a batch at a time.
//!
//! Keys in key order pass through. For any other order a round lists the whole range and keeps only the best keys: as many as the
//! limit asks for, and as fit into memory. If more are wanted, the next round continues after the last of them.

use std::collections::BTreeMap;

use bytes::Bytes;
use etcd_api::RangeResponse;
use kv_client::Keys;
use kv_client::internal::Pages;
use kv_store::protocol::{LISTED_BYTES, ListedItem, Wanted};

use super::Failure;
use crate::memory::Charge;
use crate::translate::range::{Rank, Selection};
use crate::translate::{errors, item_bytes};

/// The memory of the keys that one round of sorting keeps.
const ROUND_BYTES: usize = 32 << 20;

/// A pass in progress.
pub(super) struct Pass<'a> {
    /// Those of this read, and those of the reads after it, whose first pages come along.
    pages: &'a mut [Pages],
    keys: &'a Keys,
    selection: Selection,
    /// Whether values are wanted, beside their sizes.
    with_values: bool,
    /// Whether the pass goes on beyond the limit, to count.
    counts: bool,
    /// How many keys may still be returned.
    left: u64,
    /// How many have passed the filters, as far as it has looked.
    matching: u64,
    sorted: Round,
}

/// The best keys of a round that are not returned yet.
struct Round {
    best: BTreeMap<Rank, ListedItem>,
    /// The last key that was returned.
    after: Option<Rank>,
    /// Whether another round may find more.
    has_more: bool,
    charge: Charge,
}

impl<'a> Pass<'a> {
    pub(super) fn new(pages: &'a mut [Pages], keys: &'a Keys, selection: Selection, charge: Charge) -> Self {
        let sorted = Round { best: BTreeMap::new(), after: None, has_more: true, charge };
        let (with_values, left) = (selection.has_values, selection.limit);
        Self { pages, keys, selection, with_values, counts: true, left, matching: 0, sorted }
    }

    /// The same pass, which ends at the limit.
    pub(super) fn uncounted(self) -> Self {
        Self { counts: false, ..self }
    }

    /// From here on the sizes of values suffice. Returns whether the pass begins again, because a size needs no order.
    pub(super) fn measure_the_rest(&mut self) -> bool {
        self.with_values = false;
        let unsorted = self.selection.unsorted();
        let begins_again = unsorted.is_some();
        if let Some(unsorted) = unsorted {
            (self.selection, self.left, self.matching) = (unsorted, u64::MAX, 0);
            self.sorted.best.clear();
            self.begin_again();
        }
        self.omit_values();
        begins_again
    }

    /// The response without its header and keys, once the pass has ended.
    pub(super) fn summary(&self) -> RangeResponse {
        self.selection.summary(self.pages.first().map_or(0, Pages::count), self.matching)
    }

    /// The next keys, perhaps none; `None` at the end. A value is missing if it is not wanted, and a large one has its first part.
    pub(super) async fn next(&mut self) -> Result<Option<Vec<ListedItem>>, Failure> {
        let batch =
            if self.selection.is_sorted() { Box::pin(self.next_sorted()).await? } else { self.next_listed().await? };
        let Some(mut batch) = batch else { return Ok(None) };
        self.left -= batch.len() as u64;
        for listed in batch.iter_mut().filter(|_| !self.selection.has_values) {
            (listed.item.value, listed.value_bytes) = (Bytes::new(), 0);
        }
        Ok(Some(batch))
    }

    async fn next_listed(&mut self) -> Result<Option<Vec<ListedItem>>, Failure> {
        if self.left == 0 && !self.counts {
            return Ok(None);
        }
        let Some(mut page) = Pages::next_of_first(self.pages).await? else { return Ok(None) };
        page.retain(|listed| self.selection.matches(&listed.item));
        self.matching += page.len() as u64;
        if let Some(pages) = self.pages.first_mut().filter(|_| page.len() as u64 > self.left) {
            page.truncate(self.left as usize);
            pages.count_the_rest();
        }
        Ok(Some(page))
    }

    async fn next_sorted(&mut self) -> Result<Option<Vec<ListedItem>>, Failure> {
        if self.sorted.best.is_empty() && self.sorted.has_more && self.left > 0 {
            self.select().await?;
        }
        let (mut batch, mut size_bytes) = (Vec::new(), 0);
        while size_bytes < LISTED_BYTES as usize
            && let Some((rank, listed)) = self.sorted.best.pop_first()
        {
            size_bytes += size_of::<ListedItem>() + listed.item.key.len() + listed.value_bytes as usize;
            self.sorted.after = Some(rank);
            batch.push(listed);
        }
        if self.with_values {
            self.add_values(&mut batch).await?;
        }
        Ok(Some(batch).filter(|batch| !batch.is_empty()))
    }

    /// One round.
    async fn select(&mut self) -> Result<(), Failure> {
        if self.sorted.after.is_some() {
            self.begin_again();
        }
        // The best key that had no room: no key after it may be kept, or there would be a gap.
        let (mut dropped, mut size_bytes): (Option<Rank>, _) = (None, 0);
        let cost = |listed: &ListedItem| 2 * size_of::<Rank>() + item_bytes(&listed.item);
        self.matching = 0;
        while let Some(page) = Pages::next_of_first(self.pages).await? {
            // The first page has brought its values, which a short read needs. The others are read once it is known which.
            self.omit_values();
            let Round { best, after, charge, .. } = &mut self.sorted;
            for listed in page.into_iter().filter(|listed| self.selection.matches(&listed.item)) {
                self.matching += 1;
                let rank = self.selection.rank(&listed.item);
                if after.as_ref().is_none_or(|after| rank > *after) && dropped.as_ref().is_none_or(|end| rank < *end) {
                    size_bytes += cost(&listed);
                    best.insert(rank, listed);
                }
                while (best.len() as u64 > self.left || size_bytes > ROUND_BYTES)
                    && let Some((rank, listed)) = best.pop_last()
                {
                    (dropped, size_bytes) = (Some(rank), size_bytes - cost(&listed));
                }
            }
            charge.shrink_to(0);
            charge.add(size_bytes)?;
        }
        self.sorted.has_more = dropped.is_some();
        Ok(())
    }

    /// Reads the values that were left out.
    async fn add_values(&mut self, batch: &mut [ListedItem]) -> Result<(), Failure> {
        let mut lacking: Vec<_> =
            batch.iter_mut().filter(|one| one.item.value.is_empty() && one.value_bytes > 0).collect();
        let keys = lacking.iter().map(|listed| Keys::Key(listed.item.key.clone()));
        let wanted = Wanted { count: false, ..Selection::ALL.wanted() };
        let mut pages = self.pages.first().ok_or(errors::FOREIGN_RESULTS)?.again(keys, wanted);
        let mut lacking = lacking.iter_mut();
        while let Some(page) = pages.next().await? {
            page.into_iter().zip(&mut lacking).for_each(|(found, listed)| **listed = found);
        }
        if lacking.len() == 0 { Ok(()) } else { Err(errors::FOREIGN_RESULTS.into()) }
    }

    fn begin_again(&mut self) {
        if let Some(pages) = self.pages.first_mut() {
            *pages = pages.again([self.keys.clone()], self.selection.wanted());
        }
    }

    fn omit_values(&mut self) {
        if let Some(pages) = self.pages.first_mut().filter(|_| !self.selection.is_sorted_by_value()) {
            pages.set_value_part(Wanted::NO_VALUES);
        }
    }
}
