//! The figures that `INFO` reports and `CONFIG RESETSTAT` clears.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use crate::command::Command;
use crate::response::Response;

/// As in Redis, the present rate of commands is the mean of 16 periods of 100 ms.
const RATE_PERIODS: u64 = 16;
const RATE_PERIOD_MS: u64 = 100;

/// What has happened in this epoch, since it was last cleared.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    /// On the monotonic clock.
    pub(crate) started_at: Duration,
    pub(crate) connections: u64,
    /// How many connections the host had refused when these counters began.
    pub(crate) refused_before: u64,
    pub(crate) commands: u64,
    /// The recent periods in which a round began, the oldest first, each with the number of commands before it.
    pub(crate) periods: VecDeque<(u64, u64)>,
    /// What all clients have sent, and what was delivered for them.
    pub(crate) input_bytes: u64,
    pub(crate) output_bytes: u64,
    /// The error replies, also those within transactions and scripts.
    pub(crate) errors: u64,
    pub(crate) errors_by_code: BTreeMap<Vec<u8>, u64>,
    pub(crate) peak_bytes: u64,
    /// By the address of the command's row, which is found much faster than its name.
    pub(crate) by_command: BTreeMap<usize, Calls>,
    pub(crate) cleared: Cleared,
}

/// What `CONFIG RESETSTAT` has cleared. The node's metrics still include it, because a counter that falls looks like a restart.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Cleared {
    pub(crate) commands: u64,
    pub(crate) errors: u64,
    pub(crate) expired_keys: u64,
}

/// How a command has been used.
#[derive(Debug, Default)]
pub(crate) struct Calls {
    pub(crate) name: &'static str,
    /// Those that have run, with or without an error. One that blocks counts when it is answered.
    pub(crate) answered: u64,
    pub(crate) failed: u64,
    /// Those that were not admitted.
    pub(crate) rejected: u64,
    /// Only whole requests are timed, since reading the clock would slow a script down. So the time of a command in a
    /// script or a transaction counts only for the `EVAL` or `EXEC`.
    pub(crate) time: Duration,
}

impl Counters {
    /// Notes that a round begins. An idle executor has none, and needs no timer for its rate to fall.
    pub(crate) fn note_round(&mut self, now: Duration) {
        let period = now.as_millis() as u64 / RATE_PERIOD_MS;
        if self.periods.back().is_none_or(|(last, _)| *last < period) {
            self.periods.retain(|(earlier, _)| earlier + RATE_PERIODS >= period);
            self.periods.push_back((period, self.commands));
        }
    }

    pub(crate) fn commands_per_second(&self) -> u64 {
        let Some(((_, first), (_, last))) = self.periods.front().zip(self.periods.back()) else { return 0 };
        (last - first) * 1_000 / (RATE_PERIODS * RATE_PERIOD_MS)
    }

    fn calls_of<S>(&mut self, command: &'static Command<S>) -> &mut Calls {
        let address = std::ptr::from_ref(command).addr();
        self.by_command.entry(address).or_insert_with(|| Calls { name: command.name, ..Calls::default() })
    }

    pub(crate) fn note_call<S>(&mut self, command: &'static Command<S>, response: &Response, time: Duration) {
        let calls = self.calls_of(command);
        calls.answered += 1;
        calls.failed += u64::from(response.error().is_some());
        calls.time += time;
    }

    pub(crate) fn note_rejection<S>(&mut self, command: &'static Command<S>) {
        self.calls_of(command).rejected += 1;
    }

    /// Counts a reply if it is an error.
    pub(crate) fn note_reply(&mut self, response: &Response) {
        if let Some(text) = response.error() {
            self.note_error(text);
        }
    }

    pub(crate) fn note_error(&mut self, text: &[u8]) {
        /// A script can make up any number of codes.
        const MAX_CODES: usize = 128;
        /// As in Redis, a longer first word is no code.
        const MAX_CODE_BYTES: usize = 30;
        self.errors += 1;
        let end = text.iter().take(MAX_CODE_BYTES + 1).position(|byte| *byte == b' ');
        let code = end.and_then(|end| text.get(..end)).unwrap_or(b"ERR");
        if self.errors_by_code.len() < MAX_CODES || self.errors_by_code.contains_key(code) {
            *self.errors_by_code.entry(code.to_vec()).or_default() += 1;
        }
    }
}
