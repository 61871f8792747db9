//! The figures that `INFO` reports and `CONFIG RESETSTAT` clears.

use std::collections::BTreeMap;
use std::time::Duration;

use redis_resp::Reply;

use crate::command::Command;

/// What has happened in this epoch.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    /// On the monotonic clock.
    pub(crate) started_at: Duration,
    pub(crate) connections: u64,
    pub(crate) commands: u64,
    pub(crate) errors: u64,
    pub(crate) errors_by_code: BTreeMap<String, u64>,
    pub(crate) peak_bytes: u64,
    /// By the address of the command's row, which is found much faster than its name.
    pub(crate) by_command: BTreeMap<usize, Calls>,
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
    fn calls_of<S>(&mut self, command: &'static Command<S>) -> &mut Calls {
        let address = std::ptr::from_ref(command).addr();
        self.by_command.entry(address).or_insert_with(|| Calls { name: command.name, ..Calls::default() })
    }

    pub(crate) fn note_call<S>(&mut self, command: &'static Command<S>, reply: &Reply, time: Duration) {
        let calls = self.calls_of(command);
        calls.answered += 1;
        calls.failed += u64::from(matches!(reply, Reply::Error(_)));
        calls.time += time;
    }

    pub(crate) fn note_rejection<S>(&mut self, command: &'static Command<S>) {
        self.calls_of(command).rejected += 1;
    }

    pub(crate) fn note_error(&mut self, text: &[u8]) {
        /// A script can make up any number of codes.
        const MAX_CODES: usize = 128;
        self.errors += 1;
        let code: String = text
            .iter()
            .take(32)
            .take_while(|byte| byte.is_ascii_alphanumeric() || **byte == b'_')
            .map(|byte| char::from(*byte))
            .collect();
        if self.errors_by_code.len() < MAX_CODES || self.errors_by_code.contains_key(&code) {
            *self.errors_by_code.entry(code).or_default() += 1;
        }
    }
}
