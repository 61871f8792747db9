//! The node's log, with repeated lines suppressed.
//!
//! A lasting condition produces the same line again and again. It is logged when it begins, then at growing intervals
//! with the number of suppressed lines. Two lines repeat each other if they have the same subject and differ only in
//! numbers.
//!
//! The last suppressed line of a subject is written before its next other line, or when the condition is over. So the
//! end of the log shows the current state.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use raft_core::{Effect, Instant, NodeId, Term};
use raft_net::LinkKind;
use raft_replica::observe::event::{CatchUp, NodeEvent};
use tracing::{field, info, warn};

use crate::io::monotonic_clock::MonotonicClock;

/// Operators filter the log by these names, so they do not follow the paths of the modules.
pub(super) mod targets {
    pub(crate) const EVENTS: &str = "raft_node::logging";
    pub(crate) const EVENT_LOOP: &str = "raft_node::event_loop";
    pub(crate) const STARTUP: &str = "raft_node::startup";
    pub(crate) const OPEN_FILES: &str = "raft_node::io::open_files";
}

/// The intervals between a condition's first lines ..
const INTERVALS: [Duration; 3] = [Duration::from_secs(1), Duration::from_secs(10), Duration::from_secs(60)];
/// .. and between all later ones.
const LONGEST_INTERVAL: Duration = Duration::from_secs(600);
/// A condition that was not logged for this long is over. The next line about it begins a new one.
const OVER_AFTER: Duration = Duration::from_secs(60);
/// The maximum number of distinct conditions. The rest share one entry.
const MAX_CONDITIONS: usize = 256;

/// The subject of a line. Lines of one subject, other than [`Subject::Node`], are written in the order in which they
/// were logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    /// Everything else: each text is a subject of its own.
    Node,
    /// The leader and this node's role.
    Leadership,
    /// Disk space.
    Space,
    /// This node's link to a peer.
    Link(u64, LinkKind),
    /// A peer's links to this node.
    Peer(NodeId),
}

/// One line of the log.
#[derive(Clone, Debug)]
struct Line {
    subject: Subject,
    term: Option<Term>,
    text: String,
    is_warning: bool,
}

impl Line {
    fn write(&self) {
        let term = self.term.map(|term| term.0);
        let (peer, link) = match self.subject {
            Subject::Node | Subject::Leadership | Subject::Space => (None, None),
            Subject::Link(peer, link) => (Some(peer), Some(field::debug(link))),
            Subject::Peer(peer) => (Some(peer.as_u64()), None),
        };
        if self.is_warning {
            warn!(target: targets::EVENTS, term, peer, link, "{}", self.text);
        } else {
            info!(target: targets::EVENTS, term, peer, link, "{}", self.text);
        }
    }
}

impl From<&NodeEvent> for Line {
    fn from(event: &NodeEvent) -> Self {
        let term = if let NodeEvent::Protocol { term, .. } = event { Some(*term) } else { None };
        let subject = if matches!(event, NodeEvent::DiskFull | NodeEvent::DiskHasSpace) {
            Subject::Space
        } else if let NodeEvent::Protocol { effect: Effect::RoleChanged { .. } | Effect::LeaderKnown { .. }, .. } =
            event
        {
            Subject::Leadership
        } else if let NodeEvent::CatchingUp(CatchUp { id: peer, .. }) | NodeEvent::EntriesBlocked { peer, .. } = event {
            Subject::Peer(*peer)
        } else {
            Subject::Node
        };
        Self { subject, term, text: event.to_string(), is_warning: event.is_warning() }
    }
}

/// The log of one node. Clones share it.
#[derive(Clone, Debug)]
pub(crate) struct Logger {
    clock: MonotonicClock,
    conditions: Arc<Mutex<Conditions>>,
    /// See [`Service::wording`](crate::Service::wording).
    wording: &'static [(&'static str, &'static str)],
}

impl Logger {
    pub(crate) fn new(clock: MonotonicClock, wording: &'static [(&'static str, &'static str)]) -> Self {
        Self { clock, conditions: Arc::default(), wording }
    }

    pub(crate) fn info(&self, subject: Subject, text: impl Into<String>) {
        self.log(Line { subject, term: None, text: text.into(), is_warning: false });
    }

    pub(crate) fn warn(&self, subject: Subject, text: String) {
        self.log(Line { subject, term: None, text, is_warning: true });
    }

    pub(crate) fn event(&self, event: &NodeEvent) {
        self.log(Line::from(event));
    }

    fn log(&self, mut line: Line) {
        for (phrase, replacement) in self.wording {
            line.text = line.text.replace(phrase, replacement);
        }
        let lines = self.conditions.lock().unwrap_or_else(PoisonError::into_inner).log(self.clock.now(), line);
        lines.iter().for_each(Line::write);
    }

    /// Writes the suppressed lines that are due. To be called at least once a second.
    pub(crate) fn log_due(&self, now: Instant) {
        let lines = self.conditions.lock().unwrap_or_else(PoisonError::into_inner).take_due(now);
        lines.iter().for_each(Line::write);
    }
}

/// The recent conditions, by subject and by text without numbers.
#[derive(Debug, Default)]
struct Conditions {
    known: BTreeMap<Key, Condition>,
    /// When the next suppressed line is due.
    due_at: Option<Instant>,
    /// How many lines were suppressed since the start.
    suppressed: u64,
}

type Key = (Subject, String);

#[derive(Debug)]
struct Condition {
    /// When its last line was written.
    written: Instant,
    /// How many lines were written after the first.
    repetitions: usize,
    /// When its last line was logged, whether written or suppressed.
    last_logged: Instant,
    /// The lines suppressed since one was written.
    suppressed: Option<Suppressed>,
}

#[derive(Debug)]
struct Suppressed {
    count: usize,
    last: Line,
    /// The sequence number of `last` among all suppressed lines.
    number: u64,
}

impl Condition {
    /// When the next line may be written.
    fn next_at(&self) -> Instant {
        self.written.after(INTERVALS.get(self.repetitions).copied().unwrap_or(LONGEST_INTERVAL))
    }

    /// When the suppressed line is due if no other comes.
    fn due_at(&self) -> Option<Instant> {
        self.suppressed.as_ref().map(|_| self.next_at().min(self.last_logged.after(OVER_AFTER)))
    }

    /// Finishes `line`, the latest one, with the number of lines suppressed before it.
    fn write(&mut self, now: Instant, mut line: Line, others: usize) -> Line {
        let seconds = |since: Instant| now.since(since).as_millis().div_ceil(1_000);
        let (ago, period) = (seconds(self.last_logged), seconds(self.written));
        line.text += &match (others, ago) {
            (0, 0..=1) => String::new(),
            (0, _) => format!(" ({ago} s ago)"),
            (_, 0..=1) => format!(" ({others} more in {period} s)"),
            _ => format!(" ({others} more in {period} s, the last {ago} s ago)"),
        };
        (self.written, self.repetitions) = (now, self.repetitions + 1);
        line
    }
}

impl Conditions {
    /// Logs a line. Returns the lines to write, which may include suppressed ones.
    fn log(&mut self, now: Instant, line: Line) -> Vec<Line> {
        let mut lines = self.take_due(now);
        self.known.retain(|_, condition| now.since(condition.last_logged) < OVER_AFTER);
        let mut key = (line.subject, without_numbers(&line.text));
        if self.known.len() >= MAX_CONDITIONS && !self.known.contains_key(&key) {
            key = (Subject::Node, String::new());
        }
        let others = match self.known.get_mut(&key) {
            Some(condition) if now < condition.next_at() => {
                let count = condition.suppressed.take().map_or(1, |suppressed| suppressed.count + 1);
                self.suppressed += 1;
                condition.suppressed = Some(Suppressed { count, last: line, number: self.suppressed });
                condition.last_logged = now;
                let due_at = condition.due_at();
                self.due_at = self.due_at.min(due_at).or(due_at);
                return lines;
            }
            known => known.and_then(|condition| condition.suppressed.take()).map_or(0, |suppressed| suppressed.count),
        };
        lines.extend(self.take_suppressed(now, &key));
        let new = Condition { written: now, repetitions: 0, last_logged: now, suppressed: None };
        match self.known.entry(key) {
            Entry::Vacant(entry) => {
                entry.insert(new);
                lines.push(line);
            }
            Entry::Occupied(mut entry) => {
                let condition = entry.get_mut();
                condition.last_logged = now;
                lines.push(condition.write(now, line, others));
            }
        }
        lines
    }

    /// Takes the suppressed lines whose interval has elapsed or whose condition is over.
    fn take_due(&mut self, now: Instant) -> Vec<Line> {
        if self.due_at.is_none_or(|at| now < at) {
            return Vec::new();
        }
        let is_due = |condition: &Condition| condition.due_at().is_some_and(|at| at <= now);
        let due = self.known.iter().filter(|(_, condition)| is_due(condition)).map(|(key, _)| key.clone());
        let due: Vec<Key> = due.collect();
        let lines = due.iter().flat_map(|key| self.take_suppressed(now, key)).collect();
        self.due_at = self.known.values().filter_map(Condition::due_at).min();
        lines
    }

    /// Takes the suppressed lines of a condition and of all others of its subject, in the order in which they were
    /// logged.
    fn take_suppressed(&mut self, now: Instant, key: &Key) -> Vec<Line> {
        let is_related = |other: &Key| other == key || (other.0 == key.0 && key.0 != Subject::Node);
        let related = self.known.iter_mut().filter(|(other, _)| is_related(other)).map(|(_, condition)| condition);
        let take = |condition: &mut Condition| {
            let Suppressed { count, last, number } = condition.suppressed.take()?;
            Some((number, condition.write(now, last, count - 1)))
        };
        // Sorted by sequence number.
        let lines: BTreeMap<u64, Line> = related.filter_map(take).collect();
        lines.into_values().collect()
    }
}

/// Removes the numbers from a text, except those that are part of a name such as `n2`.
fn without_numbers(text: &str) -> String {
    let (mut previous, mut is_of_name) = (' ', false);
    let is_kept = |next: &char| {
        if !previous.is_ascii_digit() {
            is_of_name = previous.is_ascii_alphabetic();
        }
        previous = *next;
        !next.is_ascii_digit() || is_of_name
    };
    text.chars().filter(is_kept).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// A log with a simulated clock.
    #[derive(Default)]
    struct Log {
        conditions: Conditions,
        now: Instant,
        written: Vec<String>,
    }

    impl Log {
        fn note(&mut self, lines: Vec<Line>) {
            let second = self.now.since(Instant::default()).as_secs();
            self.written.extend(lines.into_iter().map(|line| format!("{second}: {}", line.text)));
        }

        fn log(&mut self, subject: Subject, text: &str) {
            let line = Line { subject, term: None, text: text.to_owned(), is_warning: false };
            let lines = self.conditions.log(self.now, line);
            self.note(lines);
        }

        fn pass(&mut self, time: Duration) {
            self.now = self.now.after(time);
            let lines = self.conditions.take_due(self.now);
            self.note(lines);
        }

        /// Takes the lines written since the last call.
        fn take(&mut self) -> Vec<String> {
            std::mem::take(&mut self.written)
        }
    }

    #[test]
    fn lasting_condition_is_logged_at_growing_intervals_and_at_its_end() {
        let mut log = Log::default();
        for attempt in 0..4 * 1_400 {
            log.log(Subject::Node, &format!("no majority for {attempt} ms"));
            log.pass(SECOND / 4);
        }
        let expected = [
            "0: no majority for 0 ms",
            "1: no majority for 3 ms (2 more in 1 s)",
            "11: no majority for 43 ms (39 more in 10 s)",
            "71: no majority for 283 ms (239 more in 60 s)",
            "671: no majority for 2683 ms (2399 more in 600 s)",
            "1271: no majority for 5083 ms (2399 more in 600 s)",
        ];
        assert_eq!(log.take(), expected);
        log.pass(OVER_AFTER);
        assert_eq!(log.take(), ["1460: no majority for 5599 ms (515 more in 189 s, the last 61 s ago)"]);
        log.log(Subject::Node, "no majority for 7 ms");
        assert_eq!(log.take(), ["1460: no majority for 7 ms"], "a new one");
    }

    #[test]
    fn last_line_of_a_subject_shows_the_current_state() {
        let mut log = Log::default();
        let (link, other) = (Subject::Link(2, LinkKind::Control), Subject::Link(3, LinkKind::Control));
        log.log(other, "connected");
        for _ in 0..5 {
            log.log(link, "connected");
            log.log(link, "not connected: refused");
        }
        assert_eq!(log.take(), ["0: connected", "0: connected", "0: not connected: refused"]);
        log.pass(SECOND);
        assert_eq!(log.take(), ["1: connected (3 more in 1 s)", "1: not connected: refused (3 more in 1 s)"]);
        log.log(link, "not connected: refused");
        log.log(Subject::Node, "took a snapshot");
        log.log(other, "not connected: timed out");
        assert_eq!(log.take(), ["1: took a snapshot", "1: not connected: timed out"]);
        log.log(link, "not connected: timed out");
        assert_eq!(log.take(), ["1: not connected: refused", "1: not connected: timed out"]);
    }

    #[test]
    fn lines_that_differ_only_in_numbers_are_repetitions() {
        assert_eq!(without_numbers("n12 is at 7@3 for 204 ms, 127.0.0.1:7001"), "n12 is at @ for  ms, ...:");
        let mut log = Log::default();
        for line in ["ignored n2: not a member", "ignored n3: not a member", "ignored n2: impossible term"] {
            log.log(Subject::Node, line);
        }
        assert_eq!(log.take().len(), 3);
    }

    #[test]
    fn number_of_conditions_is_limited() {
        let mut log = Log::default();
        let name = |number: usize| format!("x{number}");
        (0..10 * MAX_CONDITIONS).for_each(|number| log.log(Subject::Node, &name(number)));
        assert_eq!(log.take().len(), MAX_CONDITIONS + 1);
        assert_eq!(log.conditions.known.len(), MAX_CONDITIONS + 1);
        log.pass(SECOND);
        let last = 10 * MAX_CONDITIONS - 1;
        assert_eq!(log.take(), [format!("1: x{last} ({} more in 1 s)", last - MAX_CONDITIONS - 1)]);
    }
}
