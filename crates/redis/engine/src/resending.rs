//! What a node may send to a new executor for a client that may have left.
//!
//! A closed connection loses its unanswered writes and blocking pops. An open one loses only its writes, and only if its node was absent.

use std::collections::VecDeque;

use bytes::BytesMut;
use redis_resp::{Limits, RequestDecoder};

use crate::closures::Reason;
use crate::command::{BLOCKING, LOCAL, NO_AUTH, READ, SUBSCRIBER, WRITE};
use crate::commands;
use crate::environment::Mode;
use crate::server::Command;
use crate::sessions::{Doubt, Session};

/// So much of the input is decoded. No read from a socket is limited to less.
const INSPECTED_BYTES: usize = 4 << 10;
const SHORT_REQUEST: Limits = Limits {
    arguments: INSPECTED_BYTES,
    argument_bytes: INSPECTED_BYTES,
    request_bytes: usize::MAX,
    is_authenticated: true,
};

impl Session {
    /// Checks that the unanswered input may go to another executor.
    ///
    /// # Errors
    /// Why the connection must be closed instead.
    pub fn check_resending(&self, doubt: Option<Doubt>) -> Result<(), Reason> {
        self.check_input()?;
        let Some((doubt, input)) = doubt.zip(self.unanswered()) else { return Ok(()) };

        let stakes = Stake::of_input(input);
        let has_write = stakes.contains(&Stake::Write);
        let has_pop = stakes.contains(&Stake::Job);

        match doubt {
            Doubt::ClosedAtOnce if has_pop || (has_write && self.may_have_run()) => Err(Reason::ABANDONED),
            Doubt::Closed if has_pop || has_write => Err(Reason::ABANDONED),
            // A pop overwrites nothing, and Redis too gives a job to any worker whose socket is open.
            Doubt::NodeWasAbsent if has_write => Err(Reason::ABSENT),
            Doubt::ClosedAtOnce | Doubt::Closed | Doubt::NodeWasAbsent => Ok(()),
        }
    }
}

/// What a command may do if it runs without its client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stake {
    Nothing,
    Write,
    Job,
}

impl Stake {
    fn of_input(input: &VecDeque<u8>) -> Vec<Self> {
        let mut input = BytesMut::from_iter(input.iter().take(INSPECTED_BYTES));
        let mut decoder = RequestDecoder::default();

        // A long pipeline may go on in the socket.
        let mut stakes = Vec::from_iter((input.len() == INSPECTED_BYTES).then_some(Self::Write));
        while !input.is_empty() {
            let Ok(Some(request)) = decoder.decode(&mut input, &SHORT_REQUEST) else {
                stakes.push(Self::Write);
                break;
            };
            let command = commands::table(Mode::Combined).find(&request);
            stakes.push(command.map_or(Self::Write, Self::of));
        }
        stakes
    }

    fn of(command: &Command) -> Self {
        let is_about_the_connection = command.is(LOCAL) || command.is(NO_AUTH) || command.is(SUBSCRIBER);
        if command.is(READ) || is_about_the_connection || matches!(command.name, "info" | "role" | "watch") {
            Self::Nothing
        } else if command.is(BLOCKING | WRITE) {
            Self::Job
        } else {
            Self::Write
        }
    }
}
