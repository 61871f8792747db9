//! How much one connection may have in progress at the node, where it would be refused for a lack of memory.
//!
//! This is no queue that connections share. One waits only if it has more than the others could still get, and then only
//! for its own requests to end (dynamic thresholds, Choudhury and Hahne 1998).

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::{Notify, Semaphore};

/// A connection leaves this part of what it has free for the others.
const FREE_PART: usize = 4;

/// What all connections have together.
#[derive(Debug)]
pub(crate) struct Total {
    taken: AtomicUsize,
    /// Each connection may exceed it by one request.
    limit: usize,
}

/// What one connection has.
#[derive(Debug)]
pub(crate) struct Allowance {
    total: Arc<Total>,
    taken: AtomicUsize,
    /// Its one permit keeps the waiting requests in order.
    line: Semaphore,
    returned: Notify,
}

/// A part of an allowance, until it is dropped.
#[derive(Debug)]
pub(crate) struct Taken {
    allowance: Arc<Allowance>,
    amount: usize,
}

impl Total {
    pub(crate) fn new(limit: usize) -> Arc<Self> {
        Arc::new(Self { taken: AtomicUsize::new(0), limit })
    }
}

impl Allowance {
    pub(crate) fn of(total: &Arc<Total>) -> Arc<Self> {
        let total = Arc::clone(total);
        Arc::new(Self { total, taken: AtomicUsize::new(0), line: Semaphore::new(1), returned: Notify::new() })
    }

    pub(crate) async fn take(self: &Arc<Self>, amount: usize) -> Taken {
        let _first_in_line = self.line.acquire().await.expect("it is never closed");
        while !self.has_room_for(amount) {
            self.returned.notified().await;
        }

        self.taken.fetch_add(amount, Ordering::Relaxed);
        self.total.taken.fetch_add(amount, Ordering::Relaxed);
        Taken { allowance: Arc::clone(self), amount }
    }

    fn has_room_for(&self, amount: usize) -> bool {
        let own = self.taken.load(Ordering::Relaxed);
        own == 0 || self.total.taken.load(Ordering::Relaxed) + amount + own / FREE_PART <= self.total.limit
    }
}

impl Drop for Taken {
    fn drop(&mut self) {
        let Allowance { total, taken, returned, .. } = &*self.allowance;

        taken.fetch_sub(self.amount, Ordering::Relaxed);
        total.taken.fetch_sub(self.amount, Ordering::Relaxed);
        returned.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    fn take_all(allowance: &Arc<Allowance>) -> Vec<Taken> {
        std::iter::from_fn(|| allowance.take(10).now_or_never()).collect()
    }

    #[test]
    fn greedy_connections_leave_room_and_wait_only_for_their_own_requests() {
        let total = Total::new(1_000);
        let greedy = [(); 2].map(|()| Allowance::of(&total));
        let mut taken = greedy.each_ref().map(take_all);
        assert_eq!(taken.each_ref().map(Vec::len), [80, 16]);

        let mut waiting = Box::pin(greedy[1].take(10));
        assert!(waiting.as_mut().now_or_never().is_none());
        assert_eq!(take_all(&Allowance::of(&total)).len(), 3);

        taken[1].pop();
        assert!(waiting.now_or_never().is_some());

        drop(taken);
        assert_eq!(total.taken.load(Ordering::Relaxed), 0);
    }

    #[test]
    fn a_connection_that_has_nothing_in_progress_never_waits() {
        let total = Total::new(1_000);
        let _all = Allowance::of(&total).take(1_000).now_or_never().unwrap();

        assert!(Allowance::of(&total).take(500).now_or_never().is_some());
    }
}
