//! Logs on standard error: one line per event, for people or as JSON.
//!
//! Lines go through a bounded queue, so that no thread of the server waits for a slow reader. Standard output is not
//! for logs: its only line is `ready ..`, see [`print_ready`].

mod queue;

use std::backtrace::{Backtrace, BacktraceStatus};
use std::env;
use std::fmt::Display;
use std::io::{self, IsTerminal, Write};
use std::sync::OnceLock;

use raft_core::NodeId;
use raft_node::metrics::Limit;
pub use raftd_syntax::UnknownLogFormat;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{EnvFilter, Registry, reload};

use self::queue::{LogQueue, MAX_AUDIT_BYTES};
use crate::config::ConfigError;
use crate::config::log::LogFilter;
pub use crate::config::log::LogFormat;
use crate::units::shorten;

/// The target of the lines about reloads, which no filter hides.
pub(crate) const RELOAD_TARGET: &str = "raftd::reload";

/// The log of this process, once it is started.
static LOG: OnceLock<Log> = OnceLock::new();

struct Log {
    queue: LogQueue,
    /// Selects the events.
    filter: reload::Handle<EnvFilter, Registry>,
}

/// Starts the log of this process. `RUST_LOG` selects the events.
///
/// # Errors
/// [`ConfigError::LogFilter`] if `RUST_LOG` is invalid.
pub fn start(format: LogFormat) -> Result<(), ConfigError> {
    let filter = match env::var("RUST_LOG") {
        Ok(text) if !text.is_empty() => {
            text.parse().map_err(|source| ConfigError::LogFilter { value: shorten(&text), source })?
        }
        Ok(_) | Err(_) => LogFilter::default(),
    };
    start_with(format, &filter);
    Ok(())
}

/// Starts the log of this process with this filter.
pub(crate) fn start_with(format: LogFormat, filter: &LogFilter) {
    // Without a thread for the log, the node cannot start either, and its error goes to standard error directly.
    let Ok(queue) = LogQueue::start(StandardError) else { return };
    let (filter, handle) = reload::Layer::new(with_own_lines(filter.to_env_filter()));
    let lines = tracing_subscriber::fmt::layer()
        .with_writer(queue.clone())
        .with_ansi(format == LogFormat::Pretty && wants_colour())
        // Reporting a formatting error on a closed standard error would panic.
        .log_internal_errors(false);
    let events = tracing_subscriber::registry().with(filter);
    let begun = match format {
        LogFormat::Pretty => events.with(lines.compact()).try_init(),
        LogFormat::Json => events.with(lines.json().flatten_event(true)).try_init(),
    };
    // It fails only if a test, or a program that embeds this library, has set a subscriber of its own.
    if begun.is_ok() {
        let _ = LOG.set(Log { queue, filter: handle });
    }
}

/// Replaces the filter.
pub(crate) fn set_filter(filter: &LogFilter) {
    if let Some(log) = LOG.get() {
        // It fails only after the subscriber was dropped.
        let _ = log.filter.reload(with_own_lines(filter.to_env_filter()));
    }
}

/// Whatever the filter, dropped lines, changes of the filter and the lines of `--audit-log` are logged.
fn with_own_lines(filter: EnvFilter) -> EnvFilter {
    let own = ["raftd::logging::queue=warn", "raftd::reload=info", "raftd::audit=info"];
    let parse = |directive: &str| directive.parse().expect("a constant directive");
    own.into_iter().fold(filter, |filter, directive| filter.add_directive(parse(directive)))
}

/// Writes lines to the log as they are, or to standard error before the log is started.
pub(crate) fn write_lines(lines: &str) {
    match LOG.get() {
        Some(log) => log.queue.push(lines.as_bytes()),
        // Nothing can be done about a closed standard error.
        None => _ = io::stderr().lock().write_all(lines.as_bytes()),
    }
}

/// The log of this process, as the receiver of audit lines.
#[derive(Debug)]
pub(crate) struct Audit;

impl kv_service::AuditLog for Audit {
    fn is_behind(&self) -> bool {
        LOG.get().is_some_and(|log| log.queue.is_audit_behind())
    }

    fn keep(&self, log: &dyn Fn()) {
        queue::as_audit(log);
    }
}

/// The limit of the audit lines that wait for the reader.
pub(crate) fn audit_limit() -> Limit {
    Limit::new("audit_log_bytes", MAX_AUDIT_BYTES).with_use(LOG.get().map_or(0, |log| log.queue.audit_bytes()))
}

/// Waits until the log is written, but not for a stalled reader. For the end of the process.
pub(crate) fn flush() {
    if let Some(log) = LOG.get() {
        log.queue.flush();
    }
}

/// Reports a panic in the log, and ends the process. The default hook blocks on a stalled reader, so that the process could not even abort.
pub(crate) fn report_panics() {
    std::panic::set_hook(Box::new(|panic| {
        let thread = std::thread::current();
        let backtrace = Backtrace::capture();
        let backtrace = if backtrace.status() == BacktraceStatus::Captured {
            backtrace.to_string()
        } else {
            "run with RUST_BACKTRACE=1 for a backtrace".to_owned()
        };
        write_lines(&format!("thread '{}' {panic}\n{backtrace}\n", thread.name().unwrap_or("<unnamed>")));
        flush();
        // A development build unwinds, and would go on serving without this thread.
        std::process::abort();
    }));
}

/// Standard error without the standard library's lock, which a thread must not hold while it waits for a stalled
/// reader.
struct StandardError;

impl Write for StandardError {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let stderr = rustix::stdio::stderr();
        loop {
            match rustix::io::write(stderr, bytes) {
                // Another process has made the shared pipe or terminal non-blocking.
                Err(Errno::AGAIN) => _ = poll(&mut [PollFd::new(&stderr, PollFlags::OUT)], None),
                written => return Ok(written?),
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Colours are for terminals, unless the user has declined them (<https://no-color.org>).
fn wants_colour() -> bool {
    io::stderr().is_terminal() && env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}

/// Prints the only line of standard output, once the server has recovered and listens: `ready id=N listen=HOST:PORT`.
///
/// # Errors
/// If standard output cannot be written.
pub fn print_ready(id: NodeId, listen: impl Display) -> io::Result<()> {
    let mut output = io::stdout().lock();
    writeln!(output, "ready id={} listen={listen}", id.as_u64())?;
    output.flush()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::process::Command;

    use super::*;

    const CHILD: &str = "RAFTD_TEST_PANICS";

    /// The next test runs this one in a process of its own.
    #[test]
    fn panics_after_many_lines() {
        if env::var_os(CHILD).is_some() {
            start(LogFormat::Pretty).unwrap();
            report_panics();
            (0..LINES).for_each(|number| tracing::info!("line {number}"));
            panic!("last words");
        }
    }

    const LINES: usize = 1_000;

    #[test]
    fn nothing_is_lost_before_a_panic() {
        let this = env::current_exe().unwrap();
        let arguments = ["--exact", "logging::tests::panics_after_many_lines", "--nocapture"];
        let child = Command::new(this).args(arguments).env(CHILD, "1").env_remove("RUST_LOG").output().unwrap();
        let log = String::from_utf8(child.stderr).unwrap();
        assert_eq!(log.lines().filter(|line| line.contains(": line ")).count(), LINES, "{log}");
        let end = log.split_once(&format!("line {}\n", LINES - 1)).expect("all lines are there").1;
        assert!(end.contains("panicked at") && end.contains("last words"), "{end}");
    }
}
