//! Flow control for one connection: it reads only a window ahead of what the executor has credited.

use std::cell::{Cell, OnceCell};
use std::rc::Rc;
use std::time::Duration;

use redis_engine::WINDOW_BYTES;
use tokio::sync::Notify;
use tokio::time::Instant;

/// What the connections of a link may together read beyond their own windows, because their credits take long to return.
#[derive(Debug, Default)]
pub(crate) struct Advance {
    max_bytes: Cell<usize>,
    used_bytes: Cell<usize>,
    round_trip: Cell<Duration>,
}

impl Advance {
    pub(crate) fn resize(&self, max_bytes: usize, round_trip: Duration) {
        self.max_bytes.set(max_bytes);
        self.round_trip.set(round_trip);
    }
}

#[derive(Debug, Default)]
pub(crate) struct ReadWindow {
    used_bytes: Cell<usize>,
    /// Present if the connection is relayed.
    advance: OnceCell<Rc<Advance>>,
    /// Since when the executor has had enough input for a credit.
    awaits_credit_since: Cell<Option<Instant>>,
    /// Whether the last credit has waited for little else than the link. Otherwise more input would only pile up at the executor.
    is_limited_by_link: Cell<bool>,
    is_unlimited: Cell<bool>,
    credited: Notify,
}

impl ReadWindow {
    /// Lets it go beyond its own size from now on.
    pub(crate) fn share(&self, advance: &Rc<Advance>) {
        advance.used_bytes.update(|used_bytes| used_bytes + self.excess_bytes());
        self.advance.get_or_init(|| Rc::clone(advance));
    }

    /// Counts input that is about to be passed on. The last read may go beyond the window.
    pub(crate) fn spend(&self, bytes: usize) {
        self.set_used_bytes(self.used_bytes.get() + bytes);
    }

    pub(crate) fn credit(&self, bytes: usize) {
        if bytes == 0 {
            return;
        }
        if let Some((since, advance)) = self.awaits_credit_since.take().zip(self.advance.get()) {
            self.is_limited_by_link.set(since.elapsed() <= 2 * advance.round_trip.get());
        }
        let may_be_waiting = self.used_bytes.get() >= WINDOW_BYTES;
        self.set_used_bytes(self.used_bytes.get().saturating_sub(bytes));
        if may_be_waiting {
            self.credited.notify_one();
        }
    }

    /// For an upstream that has ended, and so gives no more credit.
    pub(crate) fn remove_limit(&self) {
        self.is_unlimited.set(true);
        self.credited.notify_one();
    }

    pub(crate) const fn is_unlimited(&self) -> bool {
        self.is_unlimited.get()
    }

    /// Returns when more may be read.
    pub(crate) async fn room(&self) {
        while self.is_full() {
            self.credited.notified().await;
        }
    }

    fn set_used_bytes(&self, used_bytes: usize) {
        let excess_before = self.excess_bytes();
        self.used_bytes.set(used_bytes);
        if used_bytes >= WINDOW_BYTES / 2 && self.awaits_credit_since.get().is_none() {
            self.awaits_credit_since.set(Some(Instant::now()));
        }
        if let Some(advance) = self.advance.get() {
            advance.used_bytes.update(|used_bytes| used_bytes - excess_before + self.excess_bytes());
        }
    }

    const fn excess_bytes(&self) -> usize {
        self.used_bytes.get().saturating_sub(WINDOW_BYTES)
    }

    fn is_full(&self) -> bool {
        let has_room = |advance: &Rc<Advance>| advance.used_bytes.get() < advance.max_bytes.get();
        let may_go_beyond = self.is_limited_by_link.get() && self.advance.get().is_some_and(has_room);
        self.used_bytes.get() >= WINDOW_BYTES && !may_go_beyond && !self.is_unlimited.get()
    }
}

impl Drop for ReadWindow {
    fn drop(&mut self) {
        self.set_used_bytes(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROUND_TRIP: Duration = Duration::from_millis(100);

    fn advance() -> Rc<Advance> {
        let advance = Rc::<Advance>::default();
        advance.resize(WINDOW_BYTES, ROUND_TRIP);
        advance
    }

    /// Returns an empty window whose last credit has taken this time.
    async fn credited_after(time: Duration, advance: &Rc<Advance>) -> ReadWindow {
        let window = ReadWindow::default();
        window.share(advance);
        window.spend(WINDOW_BYTES);
        tokio::time::advance(time).await;
        window.credit(WINDOW_BYTES);
        window
    }

    #[tokio::test(start_paused = true)]
    async fn connections_share_the_advance_and_keep_their_own_windows() {
        let advance = advance();
        let first = credited_after(ROUND_TRIP, &advance).await;
        let second = credited_after(ROUND_TRIP, &advance).await;
        first.spend(WINDOW_BYTES);
        assert!(!first.is_full());
        first.spend(WINDOW_BYTES);
        assert!(first.is_full() && !second.is_full());
        second.spend(WINDOW_BYTES);
        assert!(second.is_full());
        drop(first);
        assert!(!second.is_full());
    }

    #[tokio::test(start_paused = true)]
    async fn a_pipeline_that_waits_for_the_executor_gets_no_advance() {
        let window = credited_after(3 * ROUND_TRIP, &advance()).await;
        window.spend(WINDOW_BYTES);
        assert!(window.is_full());
    }
}
