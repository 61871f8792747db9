//! A line of the log of slow requests, for every protocol.

use std::net::SocketAddr;
use std::time::Duration;

use raft_core::Instant;

use crate::audit::beginning;

/// The most lines per second: when a node is slow, all its requests are.
const MAX_LINES_PER_SECOND: u32 = 10;
/// The most bytes of a request's description.
pub(super) const MAX_WORDS_BYTES: usize = 512;

/// The fields of a line, which `docs/operate/slow.md` explains.
#[derive(Debug, Default)]
#[expect(missing_docs, reason = "the manual explains each field")]
pub struct SlowLine<'a> {
    pub words: &'a str,
    pub user: Option<&'a str>,
    pub address: Option<SocketAddr>,
    pub result: &'static str,
    pub keys: u64,
    pub pages: u64,
    pub took: Duration,
    pub executing: Duration,
    pub election: Duration,
    pub disk: Duration,
    pub peers: Duration,
    pub apply: Duration,
    pub other_reads: Duration,
    pub paging: Duration,
    pub omitted: u64,
}

impl SlowLine<'_> {
    /// Writes the line as a warning.
    pub fn log(&self) {
        let ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        // Fields without a value are left out of the line.
        let above = |least, number| Some(number).filter(|number| *number > least);
        tracing::warn!(
            target: "raftd::slow",
            user = self.user,
            address = self.address.map(tracing::field::display),
            result = self.result,
            keys = self.keys,
            pages = above(1, self.pages),
            took_ms = ms(self.took),
            executing_ms = above(0, ms(self.executing)),
            election_ms = above(0, ms(self.election)),
            disk_ms = above(0, ms(self.disk)),
            peers_ms = above(0, ms(self.peers)),
            apply_ms = above(0, ms(self.apply)),
            other_reads_ms = above(0, ms(self.other_reads)),
            paging_ms = above(0, ms(self.paging)),
            omitted = above(0, self.omitted),
            "slow request: {}",
            beginning(&self.words, MAX_WORDS_BYTES)
        );
    }
}

/// Limits the rate of lines.
#[derive(Debug, Default)]
pub struct SlowPace {
    second_began: Instant,
    lines_in_second: u32,
    /// The slow requests since the last line that have none.
    pub omitted: u64,
}

impl SlowPace {
    /// Whether another line may be logged. If not, its request is counted.
    pub fn has_room(&mut self, now: Instant) -> bool {
        if now.since(self.second_began) >= Duration::from_secs(1) {
            self.second_began = now;
            self.lines_in_second = 0;
        }
        let has_room = self.lines_in_second < MAX_LINES_PER_SECOND;
        self.lines_in_second += u32::from(has_room);
        self.omitted += u64::from(!has_room);
        has_room
    }

    /// Returns the count for the next line.
    pub fn take_omitted(&mut self) -> u64 {
        std::mem::take(&mut self.omitted)
    }
}
