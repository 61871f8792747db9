//! One pass over a read: its keys in the order of the response, filtered and limited, a batch at a time.
//!
//! Keys in key order pass through. For any other order the whole range is listed for each [`Round`], and one nearly always suffices.

use etcd_api::RangeResponse;
use kv_client::Keys;
use kv_client::internal::Pages;
use kv_store::protocol::{LISTED_BYTES, ListedItem, Wanted};

use super::Failure;
use super::round::{ROUND_BYTES, Round};
use crate::memory::Charge;
use crate::translate::errors;
use crate::translate::range::Selection;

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
    /// Present once a sorted read has been listed.
    round: Option<Box<Round>>,
    charge: Charge,
}

impl<'a> Pass<'a> {
    pub(super) fn new(pages: &'a mut [Pages], keys: &'a Keys, selection: Selection, charge: Charge) -> Self {
        let (with_values, left) = (selection.has_values, selection.limit);
        Self { pages, keys, selection, with_values, counts: true, left, matching: 0, round: None, charge }
    }

    /// The same pass, which ends at the limit.
    pub(super) fn uncounted(self) -> Self {
        Self { counts: false, ..self }
    }

    /// From here on the sizes of values suffice.
    pub(super) fn measure_the_rest(&mut self) {
        self.with_values = false;
        self.omit_values();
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
        self.selection.strip(&mut batch);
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
        let (mut batch, mut size_bytes) = (Vec::new(), 0);
        let mut round = match self.round.take() {
            Some(round) => round,
            None => self.list(Round::default(), self.left).await?,
        };

        while size_bytes < LISTED_BYTES as usize && (batch.len() as u64) < self.left {
            while let Some((mut keys, rest)) = round.take_waiting() {
                self.add_values(&mut keys).await?;
                round.load(keys, rest, &self.selection);
            }

            if let Some(listed) = round.pop() {
                size_bytes += size_of::<ListedItem>() + listed.item.key.len() + listed.value_bytes as usize;
                batch.push(listed);
            } else if let Some(next) = round.next() {
                drop(round);
                self.begin_again();
                round = self.list(next, self.left - batch.len() as u64).await?;
            } else {
                break;
            }
        }
        self.round = Some(round);

        if self.with_values {
            self.add_values(&mut batch).await?;
        }
        Ok(Some(batch).filter(|batch| !batch.is_empty()))
    }

    /// Offers all keys to a round, of which so many are `wanted`.
    async fn list(&mut self, mut round: Round, wanted: u64) -> Result<Box<Round>, Failure> {
        self.matching = 0;
        while let Some(page) = Pages::next_of_first(self.pages).await? {
            // The first page has brought its values, which a short read needs. The others are read once it is known which.
            self.omit_values();
            for listed in page.into_iter().filter(|listed| self.selection.matches(&listed.item)) {
                self.matching += 1;
                round.offer(listed, &self.selection, wanted, ROUND_BYTES);
            }

            self.charge.shrink_to(0);
            self.charge.add(round.size_bytes())?;
        }
        Ok(Box::new(round))
    }

    /// Reads the values that were left out.
    async fn add_values(&mut self, batch: &mut [ListedItem]) -> Result<(), Failure> {
        let mut lacking: Vec<_> =
            batch.iter_mut().filter(|one| one.item.value.is_empty() && one.value_bytes > 0).collect();
        let keys = lacking.iter().map(|listed| Keys::Key(listed.item.key.clone()));
        let wanted = Wanted { count: false, value_part: self.selection.wanted().value_part, ..Selection::ALL.wanted() };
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
