//! A bounded queue of log lines, and the thread that writes them to standard error.
//!
//! The reader of the log may stall: a terminal after Ctrl-S, a log collector behind a full pipe, a full disk. Then only
//! this thread waits. Lines that do not fit into the queue meanwhile are dropped, and a later line reports how many.
//!
//! The audit lines of writes have room of their own, and are dropped only if the reader is stalled. While it is merely slow,
//! they are bounded by backpressure: the service accepts no writes while [`LogQueue::is_audit_behind`].

use std::cell::Cell;
use std::io::{self, Write};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tracing::warn;
use tracing_subscriber::fmt::MakeWriter;

/// The size of the queue: some thousand lines. The thread may hold as many again.
const MAX_WAITING_BYTES: usize = 1 << 20;
/// The size of the waiting audit lines at which writes are rejected. Those of pending writes are added to it.
pub(super) const MAX_AUDIT_BYTES: usize = 16 << 20;
/// Writes up to this size are atomic on a pipe (`PIPE_BUF`), so that the lines of servers that share one are not mixed.
const MAX_WRITE_BYTES: usize = 4_096;
/// A reader counts as stalled after this time without progress.
const STALL_LIMIT: Duration = Duration::from_secs(1);
/// At the end of the process, a slow reader gets this many of them.
const MAX_STALL_LIMITS: u32 = 10;

/// What decides whether a line is dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Ordinary,
    /// The audit line of a write that may have been applied.
    Audit,
    /// The writing thread's report of dropped lines, which the queue always accepts.
    Report,
}

thread_local! {
    /// The kind of the lines that this thread logs. `tracing` has no way to pass it along with an event.
    static KIND: Cell<Kind> = const { Cell::new(Kind::Ordinary) };
}

/// Treats the lines that `log` logs as audit lines of writes.
pub(super) fn as_audit(log: impl FnOnce()) {
    let before = KIND.replace(Kind::Audit);
    log();
    KIND.set(before);
}

/// The sending end of the queue. Clones share it. The thread lives as long as the process.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogQueue(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    state: Mutex<State>,
    /// Notified when lines are queued, and when all are written.
    changed: Condvar,
}

#[derive(Debug, Default)]
struct State {
    /// Whole lines, not taken by the thread yet.
    waiting: Vec<u8>,
    /// How much of `waiting` is audit lines.
    audit_bytes: usize,
    /// The number of later lines that found no room.
    dropped: usize,
    /// While the thread holds unwritten lines: when it took them, or last wrote some.
    progress_at: Option<Instant>,
}

impl State {
    fn push(&mut self, lines: &[u8], kind: Kind, now: Instant) {
        let has_room = match kind {
            // After one dropped line all are dropped until the thread takes the queue, so that the gap is in one place.
            Kind::Ordinary => {
                self.dropped == 0 && self.waiting.len() - self.audit_bytes + lines.len() <= MAX_WAITING_BYTES
            }
            Kind::Audit => self.audit_bytes <= MAX_AUDIT_BYTES || !self.is_stalled(now),
            Kind::Report => true,
        };
        if has_room {
            self.waiting.extend_from_slice(lines);
            self.audit_bytes += if kind == Kind::Audit { lines.len() } else { 0 };
        } else {
            self.dropped += count_lines(lines);
        }
    }

    fn is_stalled(&self, now: Instant) -> bool {
        self.progress_at.is_some_and(|at| now.duration_since(at) >= STALL_LIMIT)
    }

    fn is_audit_behind(&self, now: Instant) -> bool {
        self.audit_bytes > MAX_AUDIT_BYTES && !self.is_stalled(now)
    }

    /// Whether the thread has something to take.
    const fn has_news(&self) -> bool {
        !self.waiting.is_empty() || self.dropped > 0
    }
}

impl LogQueue {
    /// Starts the thread, which writes to `output`.
    ///
    /// # Errors
    /// If the thread cannot be created.
    pub(crate) fn start(output: impl Write + Send + 'static) -> io::Result<Self> {
        let queue = Self::default();
        let far_end = queue.clone();
        std::thread::Builder::new().name("raftd-log".to_owned()).spawn(move || far_end.work(output))?;
        Ok(queue)
    }

    /// Queues one or more whole lines; never waits for the reader.
    pub(crate) fn push(&self, lines: &[u8]) {
        self.lock().push(lines, KIND.get(), Instant::now());
        self.0.changed.notify_all();
    }

    /// Whether the audit lines exceed their room, and the reader is taking them. A stalled reader must not block writes.
    pub(super) fn is_audit_behind(&self) -> bool {
        self.lock().is_audit_behind(Instant::now())
    }

    pub(super) fn audit_bytes(&self) -> usize {
        self.lock().audit_bytes
    }

    /// Waits until everything is written, as long as the reader takes something.
    pub(crate) fn flush(&self) {
        let mut state = self.lock();
        for _ in 0..MAX_STALL_LIMITS {
            let progress_at = state.progress_at;
            let is_busy = |state: &mut State| state.progress_at.is_some() || state.has_news();
            let waited = self.0.changed.wait_timeout_while(state, STALL_LIMIT, is_busy);
            let (now, timeout) = waited.unwrap_or_else(PoisonError::into_inner);
            if !timeout.timed_out() || now.progress_at == progress_at {
                return;
            }
            state = now;
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The body of the thread.
    fn work(&self, mut output: impl Write) {
        KIND.set(Kind::Report);
        let mut lost = 0;
        loop {
            let (taken, dropped) = self.take();
            lost += dropped;
            let mut rest = taken.as_slice();
            let mut is_written = true;
            while !rest.is_empty() {
                let (lines, later) = rest.split_at(writable_bytes(rest));
                rest = later;
                is_written = output.write_all(lines).is_ok();
                if is_written {
                    self.lock().progress_at = Some(Instant::now());
                } else {
                    lost += count_lines(lines);
                }
            }
            // If writing fails, this line would be lost, too.
            if lost > 0 && is_written {
                warn!("dropped {lost} log lines: standard error is stalled or closed");
                lost = 0;
            }
        }
    }

    /// Waits for lines and takes all of them. Also returns how many were dropped after them.
    fn take(&self) -> (Vec<u8>, usize) {
        let mut state = self.lock();
        state.progress_at = None;
        self.0.changed.notify_all();
        let waited = self.0.changed.wait_while(state, |state| !state.has_news());
        let mut state = waited.unwrap_or_else(PoisonError::into_inner);
        (state.progress_at, state.audit_bytes) = (Some(Instant::now()), 0);
        (std::mem::take(&mut state.waiting), std::mem::take(&mut state.dropped))
    }
}

/// The length of the next write: as many whole lines as fit, or one longer line.
fn writable_bytes(lines: &[u8]) -> usize {
    let is_end = |byte: &u8| *byte == b'\n';
    let most = lines.get(..MAX_WRITE_BYTES).unwrap_or(lines);
    let end = most.iter().rposition(is_end).or_else(|| lines.iter().position(is_end));
    end.map_or(lines.len(), |end| end + 1)
}

fn count_lines(lines: &[u8]) -> usize {
    lines.iter().filter(|byte| **byte == b'\n').count()
}

/// `tracing` writes each line in one piece.
impl Write for LogQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.push(line);
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl MakeWriter<'_> for LogQueue {
    type Writer = Self;

    fn make_writer(&self) -> Self {
        self.clone()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{Receiver, SyncSender, sync_channel};

    use super::*;

    /// An output that blocks until the test receives each piece.
    struct Reader(SyncSender<Vec<u8>>);

    impl Write for Reader {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.send(bytes.to_vec()).map_err(|_| io::ErrorKind::BrokenPipe)?;
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    /// Reads up to `end`.
    fn read_to(pieces: &Receiver<Vec<u8>>, end: &str) -> String {
        let mut read = String::new();
        while !read.contains(end) {
            read.push_str(std::str::from_utf8(&pieces.recv().unwrap()).unwrap());
        }
        read
    }

    #[test]
    fn a_stalled_reader_blocks_no_thread_and_dropped_lines_are_counted() {
        let (output, pieces) = sync_channel(0);
        let queue = LogQueue::start(Reader(output)).unwrap();
        let logger = tracing_subscriber::fmt().with_writer(queue.clone()).with_ansi(false).finish();
        // The thread reports through the log of the process.
        tracing::subscriber::set_global_default(logger).unwrap();
        let line = [[b'x'; 1_023].as_slice(), b"\n"].concat();
        let lines = 4 * MAX_WAITING_BYTES / line.len();
        // Nobody reads. All of these return.
        (0..lines).for_each(|_| queue.push(&line));
        let (mut kept, mut dropped) = (0, 0);
        while kept + dropped < lines {
            for line in String::from_utf8(pieces.recv().unwrap()).unwrap().lines() {
                kept += usize::from(line.starts_with('x'));
                let report = line.split_once(": dropped ").and_then(|(_, report)| report.split_once(' '));
                dropped += report.map_or(0, |(count, _)| count.parse::<usize>().unwrap());
            }
        }
        assert!(dropped > 0 && kept >= MAX_WAITING_BYTES / line.len(), "{kept} lines were kept, {dropped} dropped");
        queue.push(b"afterwards\n");
        read_to(&pieces, "afterwards\n");
    }

    #[test]
    fn audit_lines_hold_up_writes_for_a_slow_reader_and_are_dropped_only_for_a_stalled_one() {
        let (began, line) = (Instant::now(), [vec![b'x'; MAX_WAITING_BYTES - 1], vec![b'\n']].concat());
        let mut state = State { progress_at: Some(began), ..State::default() };
        for _ in 0..MAX_AUDIT_BYTES / line.len() {
            state.push(&line, Kind::Audit, began);
        }
        assert!(!state.is_audit_behind(began));
        state.push(&line, Kind::Ordinary, began);
        assert_eq!(state.dropped, 0, "audit lines leave the room of the others alone");
        state.push(&line, Kind::Ordinary, began);
        (0..2).for_each(|_| state.push(&line, Kind::Audit, began));
        assert_eq!(state.dropped, 1, "a flood of other lines displaces no audit line");
        assert!(state.is_audit_behind(began));

        let stalled = began + STALL_LIMIT;
        state.push(&line, Kind::Audit, stalled);
        assert!(state.dropped == 2 && !state.is_audit_behind(stalled));
    }

    /// Otherwise the thread would never wake up, and all later lines would be dropped too.
    #[test]
    fn a_line_that_is_larger_than_the_queue_wakes_the_thread() {
        let queue = LogQueue::default();
        queue.push(&[vec![b'x'; MAX_WAITING_BYTES], vec![b'\n']].concat());
        assert_eq!(queue.take(), (Vec::new(), 1));
    }

    #[test]
    fn each_write_has_whole_lines() {
        assert_eq!(writable_bytes(b"one\ntwo\n"), 8);
        let long = [vec![b'x'; MAX_WRITE_BYTES], b"\nnext\n".to_vec()].concat();
        assert_eq!(writable_bytes(&long), MAX_WRITE_BYTES + 1);
        assert_eq!(writable_bytes(&[b"first\n".as_slice(), &long].concat()), 6);
        assert_eq!(writable_bytes(b"no end"), 6);
    }

    #[test]
    fn a_flush_waits_for_a_reader_but_not_for_a_stalled_one() {
        let (output, pieces) = sync_channel(0);
        let queue = LogQueue::start(Reader(output)).unwrap();
        queue.push(b"last words\n");
        queue.flush();
        let reader = std::thread::spawn(move || read_to(&pieces, "the very last\n"));
        queue.push(b"the very last\n");
        queue.flush();
        assert_eq!(queue.lock().progress_at, None);
        assert_eq!(reader.join().unwrap(), "last words\nthe very last\n");
    }
}
