//! The pages of a listing, taken together, are the keys that its read saw: in order, each once, and none missing. That holds whichever
//! servers return them, and whatever is written or compacted in between.

use std::collections::VecDeque;

use kv_store::ops::KeyValue;
use kv_store::protocol::{Direction, Listed, ListedItem, Wanted};

use super::Verdict;
use super::table_model::as_returned;

pub(crate) const PROPERTY: &str = "A listing returns the state in which it began";

/// The keys that a listing has neither returned nor counted yet, the next one first.
#[derive(Debug)]
pub(crate) struct Unread(VecDeque<KeyValue>);

impl Unread {
    /// `items` are in key order.
    pub(crate) fn new(mut items: Vec<KeyValue>, direction: Direction) -> Self {
        if direction == Direction::Descending {
            items.reverse();
        }
        Self(items.into())
    }

    /// Checks the next page, which was requested with `wanted`, and moves past it.
    pub(crate) fn pass(&mut self, page: &Listed, wanted: &Wanted) -> Verdict {
        for ListedItem { item, value_bytes } in &page.items {
            let next = self.0.pop_front();
            let expected = next.map(|next| (as_returned(&next, wanted.value_part.is_empty()), next.value.len()));
            if expected != Some((item.clone(), *value_bytes as usize)) {
                return Err(format!("a page has {item:?} instead of {expected:?}"));
            }
        }
        let (listed, counted) = (page.items.len() as u64, usize::try_from(page.counted).unwrap_or(usize::MAX));
        let is_full = listed == wanted.limit;
        let is_count_right = counted == 0 || (is_full && wanted.count && counted <= self.0.len());
        let is_next = |key| self.0.front().is_some_and(|next| next.key == key);
        let is_end_right = page.beyond.as_ref().is_none_or(|key| is_full && !wanted.count && is_next(key));
        if listed > wanted.limit || !is_count_right || !is_end_right {
            return Err(format!("{wanted:?} returns {page:?}, and {:?} follow its items", self.0));
        }
        self.0.drain(..if page.beyond.is_some() { self.0.len() } else { counted });
        Ok(())
    }

    /// The listing has ended.
    pub(crate) fn check_none_left(&self) -> Verdict {
        if self.0.is_empty() { Ok(()) } else { Err(format!("a listing ends without {:?}", self.0)) }
    }
}
