//! What the node that has a socket keeps, so that any executor can go on with the connection.

use std::cell::Cell;
use std::collections::VecDeque;
use std::rc::Rc;

use bytes::BytesMut;
use redis_resp::{Limits, RequestDecoder};
use redis_state::Progress;

use super::exchange::{Checkpoint, Farewell, Notice, Point, Saved, SessionId, Ticket};
use crate::closures::Reason;
use crate::command::{LOCAL, NO_AUTH, READ, SUBSCRIBER};
use crate::commands;
use crate::environment::Mode;
use crate::server::Command;

/// A session may keep so much input whatever the others keep.
const OWN_INPUT_BYTES: usize = 4 << 10;
const SHORT_REQUEST: Limits = Limits {
    arguments: OWN_INPUT_BYTES,
    argument_bytes: OWN_INPUT_BYTES,
    request_bytes: usize::MAX,
    is_authenticated: true,
};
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

        (Box::new(ticket), self.kept_input())
    }

    fn kept_input(&self) -> BytesMut {
        let (front, back) = self.input.as_slices();
        let mut input = BytesMut::from(front);
        input.extend_from_slice(back);
        input
    }

    /// Checks that the unanswered input may go to another executor. `doubt` is that of [`Presence::doubt`](super::Presence::doubt).
    ///
    /// # Errors
    /// Why the connection must be closed instead.
    pub fn check_resending(&self, doubt: Option<Reason>) -> Result<(), Reason> {
        if self.input.len() < self.needed_bytes() {
            return Err(Reason::LOST_REQUEST);
        }

        let is_idle = self.received_bytes == self.saved.answered_bytes;
        doubt.filter(|_| !is_idle && !self.only_reads()).map_or(Ok(()), Err)
    }

    /// A long pipeline may go on in the socket, so it counts as a write.
    fn only_reads(&self) -> bool {
        if self.input.len() >= OWN_INPUT_BYTES {
            return false;
        }

        let mut input = self.kept_input();
        let mut decoder = RequestDecoder::default();
        while !input.is_empty() {
            let Ok(Some(request)) = decoder.decode(&mut input, &SHORT_REQUEST) else { return false };
            if !commands::table(Mode::Combined).find(&request).is_ok_and(changes_nothing) {
                return false;
            }
        }
        true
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
            self.doubt = None;
        }
        if !is_clean && self.received_bytes > self.saved.answered_bytes {
            self.doubt.get_or_insert(settled);
            self.repetitions += u8::from(self.saved.blocked.is_none());
        }

        if self.is_incomplete {
            Err(Reason::LOST_REPLY)
        } else if self.repetitions > MAX_REPETITIONS {
            Err(Reason::REPEATED_FAILURE)
        } else {
            self.check_resending(None)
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

fn changes_nothing(command: &Command) -> bool {
    let is_about_the_connection = command.is(LOCAL) || command.is(NO_AUTH) || command.is(SUBSCRIBER);
    command.is(READ) || is_about_the_connection || matches!(command.name, "info" | "role" | "watch")
}

impl Drop for Session {
    fn drop(&mut self) {
        self.keep_last(0);
    }
}
