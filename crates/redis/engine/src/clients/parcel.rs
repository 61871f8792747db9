//! The replies for one client: as a round collects them, and as its connection gets them.

use std::borrow::Cow;

use crate::dependency::Dependency;
use crate::environment::ClientId;
use crate::response::Output;
use crate::sessions::{FREE_RECORDED_BYTES, MAX_RECORDED_BYTES, Notice, Record, Step};

/// Bytes for a connection.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Delivery {
    /// The connection.
    pub client: ClientId,
    /// Replies and messages.
    pub bytes: Vec<u8>,
    /// Whether the executor must learn when they are written to the client's socket.
    pub wants_report: bool,
    /// Whether the connection ends after them.
    pub close: Option<Close>,
    /// So many bytes of its input no longer count against its [window](crate::WINDOW_BYTES).
    pub credit_bytes: usize,
}

/// A delivery, with what it means for the connection's session.
#[derive(Debug, PartialEq, Eq)]
pub struct Dispatch {
    /// For the socket.
    pub delivery: Delivery,
    /// For [`Session::handle`](crate::Session::handle).
    pub notice: Option<Notice>,
}

impl Dispatch {
    pub(crate) fn of_notice(client: ClientId, notice: Notice) -> Self {
        Self { delivery: Delivery { client, ..Delivery::default() }, notice: Some(notice) }
    }
}

impl From<Delivery> for Dispatch {
    fn from(delivery: Delivery) -> Self {
        Self { delivery, notice: None }
    }
}

/// How a connection ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Close {
    /// Once all its bytes are written.
    AfterWriting,
    /// At once, because the client does not read or was killed.
    Now,
}

/// What one round has for one client. It leaves as a whole, so that the replies to a pipeline share a write to the socket.
#[derive(Debug, Default)]
pub(crate) struct Parcel {
    pub(super) output: Output,
    pub(super) dependency: Dependency,
    pub(crate) wants_report: bool,
    pub(super) close: Option<Close>,
    /// Whether its requests have changed data, so that they must not run again.
    pub(crate) has_written: bool,
    /// How much they have stored, deleted or taken as a job.
    pub(super) changed_bytes: usize,
    /// Present from the end of the round, if the client has a session.
    pub(crate) step: Option<Step>,
}

impl Parcel {
    pub(crate) const fn size_bytes(&self) -> usize {
        size_of::<Self>() + self.output.held_bytes()
    }

    /// Returns its record for the log, with the gateway of its session.
    pub(crate) fn record(&mut self) -> Option<(u64, Record<'_>)> {
        let step = self.step.as_mut()?;
        step.is_recorded = true;

        let max_bytes = MAX_RECORDED_BYTES.min(FREE_RECORDED_BYTES + self.changed_bytes);
        let replies = self.output.as_slice().filter(|replies| replies.len() <= max_bytes);
        let record = Record {
            connection: step.session.connection,
            follows: step.follows,
            checkpoint: Cow::Borrowed(&step.checkpoint),
            closes: self.close.is_some(),
            is_too_long: replies.is_none(),
            replies: replies.unwrap_or_default(),
        };
        Some((step.session.gateway, record))
    }

    pub(super) fn append(&mut self, later: Self) {
        self.output.append(later.output);
        self.wants_report |= later.wants_report;
        self.close(later.close);

        if let Some(mut step) = later.step {
            if let Some(earlier) = self.step.take() {
                step.absorb(earlier);
            }
            self.step = Some(step);
        }
    }

    pub(super) fn close(&mut self, close: Option<Close>) {
        if self.close != Some(Close::Now) {
            self.close = close.or(self.close);
        }
    }
}
