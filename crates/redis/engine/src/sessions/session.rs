//! What the node that has a socket keeps, so that any executor can go on with the connection.

use std::cell::Cell;
use std::collections::VecDeque;
use std::rc::Rc;

use bytes::BytesMut;
use redis_state::Progress;

use super::exchange::{Checkpoint, Farewell, Notice, Point, Saved, SessionId, Ticket};
use crate::closures::Reason;

/// A session may keep so much input whatever the others keep.
const OWN_INPUT_BYTES: usize = 4 << 10;
/// An idle session keeps a buffer of up to this size, which saves an allocation for each short request.
const IDLE_BUFFER_BYTES: usize = 128;
/// A request that has seen so many executors fail may be the cause.
const MAX_REPETITIONS: u8 = 5;

/// The memory for the unanswered input of all sessions of a node.
#[derive(Debug)]
pub struct InputBudget {
    max_bytes: usize,
    used_bytes: Cell<usize>,
}

impl InputBudget {
    /// Takes a share of [`Settings::buffer_bytes`](crate::Settings::buffer_bytes).
    #[must_use]
    pub fn within(buffer_bytes: usize) -> Rc<Self> {
        Rc::new(Self { max_bytes: buffer_bytes / 16, used_bytes: Cell::new(0) })
    }
}

/// One connection, across all its executors.
#[derive(Debug)]
pub struct Session {
    id: SessionId,
    saved: Saved,
    /// The end of the input. It reaches back as far as the next executor needs it, unless memory was short.
    input: VecDeque<u8>,
    received_bytes: u64,
    budget: Rc<InputBudget>,
    /// As in a [`Ticket`].
    heard: Point,
    doubt: Option<Point>,
    /// The end of the input that is in doubt.
    doubted_bytes: u64,
    repetitions: u8,

    /// Whether the present executor has sent a checkpoint, and so has settled what earlier ones left open.
    is_confirmed: bool,
    is_incomplete: bool,
    farewell: Option<Farewell>,
}

impl Session {
    /// For a new connection.
    #[must_use]
    pub fn new(id: SessionId, budget: Rc<InputBudget>) -> Self {
        Self {
            id,
            saved: Saved::default(),
            input: VecDeque::new(),
            received_bytes: 0,
            budget,
            heard: Point::default(),
            doubt: None,
            doubted_bytes: 0,
            repetitions: 0,
            is_confirmed: false,
            is_incomplete: false,
            farewell: None,
        }
    }

    /// Returns the ticket for an executor, and the input that must follow it. Each call needs a higher `generation`.
    #[must_use]
    pub fn attach(&self, generation: u64) -> (Box<Ticket>, BytesMut) {
        let Self { id, received_bytes, heard, doubt, .. } = *self;
        let ticket = Ticket { id, generation, saved: self.saved.clone(), received_bytes, heard, doubt };

        let (front, back) = self.input.as_slices();
        let mut input = BytesMut::from(front);
        input.extend_from_slice(back);

        (Box::new(ticket), input)
    }

    /// Checks that it has all the input that the next executor needs.
    ///
    /// # Errors
    /// If memory was short.
    pub fn check_input(&self) -> Result<(), Reason> {
        if self.input.len() < self.needed_bytes() { Err(Reason::LOST_REQUEST) } else { Ok(()) }
    }

    /// That input; `None` if all requests are answered.
    pub(crate) fn unanswered(&self) -> Option<&VecDeque<u8>> {
        (self.received_bytes > self.saved.answered_bytes).then_some(&self.input)
    }

    /// Whether an executor may have run some of it.
    pub(crate) const fn may_have_run(&self) -> bool {
        self.doubt.is_some()
    }

    /// Keeps new input, before it is passed on.
    pub fn note_input(&mut self, bytes: &[u8]) {
        self.received_bytes += bytes.len() as u64;

        let used_bytes = self.budget.used_bytes.get() + bytes.len();
        if used_bytes > self.budget.max_bytes && self.input.len() + bytes.len() > OWN_INPUT_BYTES {
            return self.keep_last(0);
        }
        self.budget.used_bytes.set(used_bytes);
        self.input.extend(bytes);
    }

    /// Handles the notice of a delivery. All its bytes must then be written, or the connection must end.
    pub fn handle(&mut self, notice: Notice) {
        match notice {
            Notice::Checkpoint(checkpoint) => self.advance(checkpoint),
            Notice::Incomplete => self.is_incomplete = true,
            Notice::Farewell(farewell) => self.farewell = Some(farewell),
        }
    }

    /// Whether its executor has let it go.
    #[must_use]
    pub const fn is_dismissed(&self) -> bool {
        self.farewell.is_some()
    }

    /// Leaves the executor. `settled` is the last [`Executor::settled`](crate::Executor::settled) whose deliveries were handled.
    ///
    /// # Errors
    /// Why no other executor can go on with the connection.
    pub fn detach(&mut self, settled: Option<Progress>) -> Result<(), Reason> {
        let of_failure = settled.map(|settled| Farewell { settled: settled.into(), is_clean: false });
        let Farewell { settled, is_clean } = self.farewell.take().or(of_failure).ok_or(Reason::RELAY_LOST)?;

        if std::mem::take(&mut self.is_confirmed) {
            self.heard = settled;

            // An executor that hands over takes sessions without running their requests, and only a run settles a message.
            if self.saved.answered_bytes >= self.doubted_bytes || self.saved.blocked.is_some() {
                self.doubt = None;
            }
        }
        if !is_clean && self.received_bytes > self.saved.answered_bytes {
            self.doubt.get_or_insert(settled);
            self.doubted_bytes = self.received_bytes;
            self.repetitions += u8::from(self.saved.blocked.is_none());
        }

        if self.is_incomplete {
            Err(Reason::LOST_REPLY)
        } else if self.repetitions > MAX_REPETITIONS {
            Err(Reason::REPEATED_FAILURE)
        } else {
            self.check_input()
        }
    }

    fn advance(&mut self, checkpoint: Checkpoint) {
        if checkpoint.answered_bytes > self.saved.answered_bytes {
            self.repetitions = 0;
        }
        self.is_confirmed = true;
        self.is_incomplete = false;

        self.saved.advance(checkpoint);
        self.keep_last(self.needed_bytes());
    }

    const fn needed_bytes(&self) -> usize {
        self.received_bytes.saturating_sub(self.saved.needed_from) as usize
    }

    fn keep_last(&mut self, kept_bytes: usize) {
        let dropped_bytes = self.input.len().saturating_sub(kept_bytes);
        self.input.drain(..dropped_bytes);
        self.budget.used_bytes.update(|used_bytes| used_bytes - dropped_bytes);

        if self.input.capacity() > IDLE_BUFFER_BYTES.max(4 * self.input.len()) {
            self.input.shrink_to_fit();
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.keep_last(0);
    }
}
