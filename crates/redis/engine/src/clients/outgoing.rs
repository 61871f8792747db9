//! The way from a commit to one client's socket. Only a few pages are ahead of what its connection reports as written, so
//! neither the gateway nor a follower that relays holds more than those.

use std::time::Duration;

use super::parcel::{Close, Delivery, Dispatch, Parcel};
use crate::dependency::Watermark;
use crate::environment::ClientId;
use crate::sessions::{Farewell, Notice};

/// A connection reports what it has written after so many bytes, or when a receipt waits for that. Fewer are taken to be written,
/// since they fit into any socket, and a report for each small reply would double the events.
const REPORT_EVERY_BYTES: u64 = 8 << 10;

/// How far deliveries may be ahead of a socket.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pace {
    pub(super) page_bytes: usize,
    window_bytes: usize,
}

impl Pace {
    /// Enough for 1 GB/s to a follower that is a millisecond away.
    pub(super) const FULL: Self = Self { page_bytes: 128 << 10, window_bytes: 1 << 20 };
    /// For times in which thousands of clients have pages under way.
    pub(super) const FRUGAL: Self =
        Self { page_bytes: REPORT_EVERY_BYTES as usize, window_bytes: REPORT_EVERY_BYTES as usize };

    /// The same pages, and a window of at least this size.
    pub(super) fn widened_to(self, window_bytes: usize) -> Self {
        Self { window_bytes: self.window_bytes.max(window_bytes), ..self }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Outgoing {
    /// That of its latest reply that was held.
    pub(super) mark: Watermark,
    /// What is committed and not delivered.
    pub(super) parcel: Parcel,
    /// Whether the session knows that committed replies are still to come.
    is_known_incomplete: bool,
    /// Follows them, if the epoch has ended.
    pub(super) farewell: Option<Farewell>,
    /// What the link to a distant follower holds; 0 for any other client.
    pub(crate) window_bytes: usize,
    /// Whether the client is in the queue of those that get a page.
    pub(super) is_queued: bool,
    /// Whether a request of the client has waited for it to read.
    pub(crate) holds_requests_up: bool,
    /// Counts the bytes of all replies, committed or not. Those of a listing count when they are encoded.
    pub(crate) sent_bytes: u64,
    /// The listings that are not encoded to their end, committed or not.
    pub(crate) listings: usize,
    delivered_bytes: u64,
    /// How many were delivered when a report was last asked for.
    asked_at_bytes: u64,
    written_bytes: u64,
    /// For how long the client has had something to read, and has not read it.
    pub(crate) stalled_for: Duration,
}

impl Outgoing {
    /// The bytes that are delivered, and may still be in the memory of this node or of a follower.
    pub(super) const fn unwritten_bytes(&self) -> usize {
        self.asked_at_bytes.saturating_sub(self.written_bytes) as usize
    }

    /// The length of the replies that are not written, committed or not, without listings.
    pub(crate) const fn unread_bytes(&self) -> usize {
        (self.sent_bytes - self.delivered_bytes) as usize + self.unwritten_bytes()
    }

    /// The memory for its committed replies.
    pub(crate) const fn held_bytes(&self) -> usize {
        self.parcel.output.held_bytes() + self.unwritten_bytes()
    }

    pub(super) fn note_written(&mut self, written_bytes: u64) {
        if written_bytes > self.written_bytes {
            self.written_bytes = written_bytes;
            self.stalled_for = Duration::ZERO;
        }
    }

    /// Whether all that is committed fits into the smallest page.
    pub(super) const fn is_short(&self) -> bool {
        self.parcel.output.listings() == 0 && self.parcel.output.encoded_bytes() <= Pace::FRUGAL.page_bytes
    }

    pub(super) fn can_deliver(&self, pace: Pace) -> bool {
        if self.parcel.output.is_empty() {
            return self.parcel.close.is_some() || self.parcel.step.is_some();
        }
        let has_room = self.unwritten_bytes() < pace.window_bytes;
        has_room || self.parcel.close == Some(Close::Now)
    }

    pub(super) fn deliver(&mut self, client: ClientId, pace: Pace) -> Dispatch {
        let bytes = self.take_page(pace.page_bytes);
        let is_report_due = self.delivered_bytes - self.asked_at_bytes >= REPORT_EVERY_BYTES;
        let wants_report = is_report_due || self.parcel.wants_report;
        if wants_report {
            self.asked_at_bytes = self.delivered_bytes;
        }
        let is_last = self.parcel.output.is_empty() || self.parcel.close == Some(Close::Now);
        let (close, notice) = if is_last {
            let Parcel { close, step, .. } = std::mem::take(&mut self.parcel);
            self.is_known_incomplete = false;
            (close, step.map(|step| Notice::Checkpoint(step.checkpoint)))
        } else {
            (None, self.take_notice())
        };
        Dispatch { delivery: Delivery { client, bytes, wants_report, close, credit_bytes: 0 }, notice }
    }

    /// What the session must learn although no checkpoint is delivered.
    pub(super) fn take_notice(&mut self) -> Option<Notice> {
        if self.parcel.step.is_none() {
            return self.farewell.take().map(Notice::Farewell);
        }

        let is_news = !std::mem::replace(&mut self.is_known_incomplete, true);
        is_news.then_some(Notice::Incomplete)
    }

    fn take_page(&mut self, page_bytes: usize) -> Vec<u8> {
        let output = &mut self.parcel.output;
        let encoded_before = output.encoded_bytes();
        let listings_before = output.listings();
        let page = output.take_page(page_bytes);

        let listed_bytes = page.len() - (encoded_before - output.encoded_bytes());
        self.sent_bytes += listed_bytes as u64;
        self.listings -= listings_before - output.listings();
        self.delivered_bytes += page.len() as u64;
        page
    }
}
