//! Flow control for one connection: it reads only a window ahead of what the executor has credited.

use std::cell::{Cell, OnceCell};
use std::rc::Rc;

use redis_engine::WINDOW_BYTES;
use tokio::sync::Notify;

/// What the connections of a link may together read beyond their own windows, because their credits take long to return.
#[derive(Debug, Default)]
pub(crate) struct Advance {
    pub(crate) max_bytes: Cell<usize>,
    used_bytes: Cell<usize>,
}

#[derive(Debug, Default)]
pub(crate) struct Window {
    used_bytes: Cell<usize>,
    /// Present if the connection is relayed.
    advance: OnceCell<Rc<Advance>>,
    credited: Notify,
}

impl Window {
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
        let may_be_waiting = self.used_bytes.get() >= WINDOW_BYTES;
        self.set_used_bytes(self.used_bytes.get().saturating_sub(bytes));
        if may_be_waiting {
            self.credited.notify_one();
        }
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
        if let Some(advance) = self.advance.get() {
            advance.used_bytes.update(|used_bytes| used_bytes - excess_before + self.excess_bytes());
        }
    }

    const fn excess_bytes(&self) -> usize {
        self.used_bytes.get().saturating_sub(WINDOW_BYTES)
    }

    fn is_full(&self) -> bool {
        let has_room = |advance: &Rc<Advance>| advance.used_bytes.get() < advance.max_bytes.get();
        self.used_bytes.get() >= WINDOW_BYTES && !self.advance.get().is_some_and(has_room)
    }
}

impl Drop for Window {
    fn drop(&mut self) {
        self.set_used_bytes(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_share_the_advance_and_keep_their_own_windows() {
        let advance = Rc::new(Advance { max_bytes: Cell::new(WINDOW_BYTES), ..Advance::default() });
        let [first, second] = [(); 2].map(|()| Window::default());
        first.share(&advance);
        second.share(&advance);
        first.spend(WINDOW_BYTES);
        assert!(!first.is_full());
        first.spend(WINDOW_BYTES);
        assert!(first.is_full() && !second.is_full());
        second.spend(WINDOW_BYTES);
        assert!(second.is_full());
        drop(first);
        assert!(!second.is_full());
    }
}
