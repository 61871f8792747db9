//! The counts for clients that page through a range at one revision, as Kubernetes does.
//!
//! Each page says how many keys the range has from there on. At a past revision, the store must visit every key that was created
//! or deleted since, so a long list on a busy cluster would take quadratic time. But the count of one page gives that of the next,
//! and the past never changes.

use std::collections::VecDeque;

use bytes::Bytes;
use kv_client::{Keys, Revision};

/// How many lists are remembered. One that is forgotten is counted by the store again.
const MAX_REMAINDERS: usize = 1_024;
/// The same happens to one whose keys are longer.
const MAX_BOUND_BYTES: usize = 1 << 10;

/// What was left of a range after each of the latest pages, the newest first.
#[derive(Default)]
pub(crate) struct Remainders(VecDeque<Remainder>);

struct Remainder {
    revision: Revision,
    from: Vec<u8>,
    to: Option<Vec<u8>>,
    count: u64,
}

impl Remainders {
    /// Notes that `keys` had `count` keys after `last` at `revision`.
    pub(crate) fn note(&mut self, revision: Revision, keys: &Keys, last: &[u8], count: u64) {
        let to = keys.end();
        if last.len().max(to.as_ref().map_or(0, Bytes::len)) <= MAX_BOUND_BYTES {
            self.0.truncate(MAX_REMAINDERS - 1);
            self.0.push_front(Remainder { revision, from: [last, &[0]].concat(), to: to.map(|to| to.to_vec()), count });
        }
    }

    /// How many of `keys` existed at `revision`, if they are what a page has left.
    pub(crate) fn count(&self, revision: Revision, keys: &Keys) -> Option<u64> {
        let to = keys.end();
        let is_it = |rest: &&Remainder| {
            rest.revision == revision && rest.from == *keys.start() && rest.to.as_deref() == to.as_deref()
        };
        self.0.iter().find(is_it).map(|rest| rest.count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn range(from: &'static str, to: &'static str) -> Keys {
        Keys::range(from.into(), Some(to.into()))
    }

    #[test]
    fn only_the_next_page_of_the_same_list_has_a_count() {
        let mut remainders = Remainders::default();
        remainders.note(Revision(7), &range("a", "n"), b"c", 40);
        assert_eq!(remainders.count(Revision(7), &range("c\0", "n")), Some(40));
        for (revision, keys) in [(8, range("c\0", "n")), (7, range("c", "n")), (7, range("c\0", "m"))] {
            assert_eq!(remainders.count(Revision(revision), &keys), None, "{keys:?} at {revision}");
        }
    }

    #[test]
    fn old_lists_and_long_keys_are_not_kept() {
        let mut remainders = Remainders::default();
        remainders.note(Revision(1), &range("a", "n"), &[b'c'; MAX_BOUND_BYTES + 1], 1);
        assert!(remainders.0.is_empty());
        (0..=MAX_REMAINDERS as u64).for_each(|number| remainders.note(Revision(number), &range("a", "n"), b"c", 1));
        assert_eq!([0, 1].map(|revision| remainders.count(Revision(revision), &range("c\0", "n"))), [None, Some(1)]);
    }
}
