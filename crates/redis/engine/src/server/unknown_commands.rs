//! Reports the commands that clients send and raftd lacks. A library may swallow the error, and then only the log shows why it fails.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;

use super::Server;
use crate::environment::Standing;
use crate::reports::UnknownCommand;

/// Some libraries try an unknown command on each new connection, so a name is reported once in this time.
const PERIOD: Duration = Duration::from_secs(600);
/// A client can make up any number of names.
const MAX_NAMES_PER_PERIOD: usize = 20;
/// Longer than any name of Redis or of its modules.
const MAX_WORD_BYTES: usize = 32;

#[derive(Debug, Default)]
pub(crate) struct ReportedNames {
    names: BTreeSet<Vec<u8>>,
    /// On the monotonic clock.
    period_end: Duration,
}

impl ReportedNames {
    /// Returns whether the name is to be reported.
    fn admit(&mut self, name: &[u8], now: Duration) -> bool {
        if now >= self.period_end {
            self.names.clear();
            self.period_end = now + PERIOD;
        }
        self.names.len() < MAX_NAMES_PER_PERIOD && self.names.insert(name.to_vec())
    }
}

impl Server {
    /// Reports a request for which the table has no row.
    pub(crate) fn report_unknown(&mut self, request: &[Bytes]) {
        // A port scanner must not use up the names of a period.
        if self.client().user.standing() == Standing::Anonymous {
            return;
        }

        let shortened = |word: &Bytes| word.get(..MAX_WORD_BYTES).unwrap_or(word).to_ascii_lowercase();
        let name = match request {
            [command, ..] if self.table.family(command).is_none() => shortened(command),
            [command, subcommand, ..] => [shortened(command), shortened(subcommand)].join(&b'|'),
            // It only lacks its subcommand.
            [] | [_] => return,
        };

        if self.unknown_names.admit(&name, self.clock.monotonic()) {
            let address = self.client().peer.address;
            self.activity.report_unknown(UnknownCommand { name, address });
        }
    }
}
