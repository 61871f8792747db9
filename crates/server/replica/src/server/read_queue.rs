//! The reads that may be answered: how many of them one iteration of the event loop answers, and in which order.
//!
//! A read of one key takes a microsecond, a page of keys milliseconds. So each iteration has a budget, after which the
//! loop looks for new events. Short reads go first: none of them waits for more than one long read.

use std::collections::VecDeque;

use crate::replica::{MAX_EFFORT_PER_ITERATION, MAX_PENDING_READS, REPLY_BYTES_PER_EFFORT};

#[derive(Debug)]
pub(crate) struct ReadQueue<W> {
    short: VecDeque<W>,
    long: VecDeque<W>,
    /// How much more work this iteration may do.
    budget: usize,
    /// Whether this iteration has answered a long read. Each answers at least one, however many short reads there are.
    has_answered_long: bool,
}

impl<W> Default for ReadQueue<W> {
    fn default() -> Self {
        let (short, long) = (VecDeque::new(), VecDeque::new());
        Self { short, long, budget: MAX_EFFORT_PER_ITERATION, has_answered_long: false }
    }
}

impl<W> ReadQueue<W> {
    pub(crate) const fn begin_iteration(&mut self) {
        self.budget = MAX_EFFORT_PER_ITERATION;
        self.has_answered_long = false;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.short.is_empty() && self.long.is_empty()
    }

    /// Queues a read, or returns it if there are too many.
    pub(crate) fn push(&mut self, reader: W, is_short: bool) -> Result<(), W> {
        if self.short.len() + self.long.len() >= MAX_PENDING_READS {
            return Err(reader);
        }
        let queue = if is_short { &mut self.short } else { &mut self.long };
        queue.push_back(reader);
        Ok(())
    }

    /// Takes the read to answer next in this iteration. The caller then reports its cost to [`ReadQueue::charge`].
    pub(crate) fn next(&mut self) -> Option<W> {
        if self.budget > 0
            && let Some(reader) = self.short.pop_front()
        {
            return Some(reader);
        }

        let reader = if self.budget > 0 || !self.has_answered_long { self.long.pop_front() } else { None };
        self.has_answered_long |= reader.is_some();
        reader
    }

    /// Charges the budget with the work and the response size of the last read.
    pub(crate) fn charge(&mut self, effort: usize, reply_bytes: usize) {
        self.budget = self.budget.saturating_sub(effort.max(reply_bytes / REPLY_BYTES_PER_EFFORT).max(1));
    }

    pub(crate) fn take_all(&mut self) -> impl Iterator<Item = W> + use<W> {
        std::mem::take(&mut self.short).into_iter().chain(std::mem::take(&mut self.long))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs one iteration and returns the reads it answers. Each read costs its own number.
    fn run_iteration(queue: &mut ReadQueue<usize>) -> Vec<usize> {
        queue.begin_iteration();
        std::iter::from_fn(|| queue.next().inspect(|&effort| queue.charge(effort, 0))).collect()
    }

    #[test]
    fn short_reads_wait_for_at_most_one_long_read() {
        let mut queue = ReadQueue::default();
        for effort in [5_000, 1, 6_000, 2] {
            queue.push(effort, effort < 10).unwrap();
        }
        assert_eq!(run_iteration(&mut queue), [1, 2, 5_000]);
        queue.push(3, true).unwrap();
        assert_eq!(run_iteration(&mut queue), [3, 6_000]);
        assert!(queue.is_empty());
    }

    #[test]
    fn short_reads_do_not_starve_long_ones() {
        let mut queue = ReadQueue::default();
        for effort in [10, 10, 10] {
            queue.push(effort, false).unwrap();
        }
        (0..2 * MAX_EFFORT_PER_ITERATION).for_each(|_| queue.push(1, true).unwrap());
        for _ in 0..2 {
            let answered = run_iteration(&mut queue);
            assert_eq!((answered.len(), answered.last()), (MAX_EFFORT_PER_ITERATION + 1, Some(&10)));
        }
        assert_eq!(run_iteration(&mut queue), [10]);
    }

    #[test]
    fn large_replies_count_as_work() {
        let mut queue = ReadQueue::default();
        (0..100).for_each(|reader| queue.push(reader, true).unwrap());
        queue.begin_iteration();
        let answered = std::iter::from_fn(|| queue.next().inspect(|_| queue.charge(1, 1 << 20))).count();
        assert_eq!(answered, MAX_EFFORT_PER_ITERATION.div_ceil(256));
    }

    #[test]
    fn number_of_pending_reads_is_limited() {
        let mut queue = ReadQueue::default();
        (0..MAX_PENDING_READS).for_each(|reader| queue.push(reader, reader % 2 == 0).unwrap());
        assert_eq!(queue.push(7, true), Err(7));
        assert_eq!(queue.take_all().count(), MAX_PENDING_READS);
    }
}
