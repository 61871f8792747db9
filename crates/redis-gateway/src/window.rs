//! Flow control for one connection: it reads only a window ahead of what the executor has credited.

use std::cell::Cell;

use redis_engine::WINDOW_BYTES;
use tokio::sync::Notify;

#[derive(Debug, Default)]
pub(crate) struct Window {
    used_bytes: Cell<usize>,
    credited: Notify,
}

impl Window {
    /// Counts input that is about to be passed on. The last read may go beyond the window.
    pub(crate) fn spend(&self, bytes: usize) {
        self.used_bytes.update(|used_bytes| used_bytes + bytes);
    }

    pub(crate) fn credit(&self, bytes: usize) {
        let was_full = self.is_full();
        self.used_bytes.update(|used_bytes| used_bytes.saturating_sub(bytes));
        if was_full {
            self.credited.notify_one();
        }
    }

    /// Returns when more may be read.
    pub(crate) async fn room(&self) {
        while self.is_full() {
            self.credited.notified().await;
        }
    }

    const fn is_full(&self) -> bool {
        self.used_bytes.get() >= WINDOW_BYTES
    }
}
