//! `raftd archive log`: the writes, one per line and without values. The state before one is at the index before its own.
//!
//! ```text
//! index=446 time=2026-03-02T14:07:30.518Z op=del prefix="app/" deleted=1200 user="deploy"
//! index=447 time=2026-03-02T14:07:31.002Z op=flushall user="deploy" address=10.0.0.7:51234 flushed="redis/0/"
//! ```
//! It replays them, so it knows the names of users, and leaves out what was refused or repeated.

use std::fmt::Write as _;
use std::io::{self, IsTerminal};

use bytes::Bytes;
use kv_service::KvMachine;
use kv_store::auth::Identity;
use kv_store::protocol::{EntryText, LogEntry, Quoted};
use kv_store::{Reply, Revision};
use redis_state::names::{Action, PartReader, Signature, Subject};
use redis_state::{Entry, Part, Progress};

use super::catalog::Catalog;
use super::clocks::{Clocks, Moment};
use super::flags::LogFlags;
use super::forks;
use super::locate::Calendar;
use super::objects::Timeline;
use super::replay::{Applied, Replay};
use crate::error::ToolError;
use crate::offline::output::note;
use crate::offline::{SubjectField, to_stdout};

/// A line names at most so many Redis keys.
const MAX_NAMES: usize = 1_000;
/// The same for a large deletion, whose line a person must be able to read.
const MAX_SIGNED_NAMES: usize = 16;

pub(super) fn run(timeline: &Timeline, flags: &LogFlags) -> Result<(), ToolError> {
    if let Some((since, until)) = flags.since.zip(flags.until).filter(|(since, until)| since > until) {
        return Err(ToolError::Usage(format!("--since ({since}) is later than --until ({until}); swap them")));
    }
    let mut shown = 0;
    let mut has_gap = false;
    Catalog::with_current(timeline, |catalog| {
        print_after(&mut shown, &mut has_gap, &Calendar::read(timeline, catalog)?, flags)
    })?;

    if has_gap {
        return Err(ToolError::damaged(
            "writes are missing from this list, because the archive has a gap in this period",
        ));
    }
    Ok(())
}

/// Prints the lines after the index `shown`, and advances that. If a time is ambiguous, all lines that it may cover are printed.
fn print_after(
    shown: &mut u64,
    has_gap: &mut bool,
    calendar: &Calendar<'_>,
    flags: &LogFlags,
) -> Result<(), ToolError> {
    let Calendar { timeline, catalog, clocks } = calendar;
    *shown = calendar.start_for(flags.since)?.max(*shown);
    let until = flags.until.map(|until| calendar.locate(until)).transpose()?;
    let limit = until.map_or(u64::MAX, |[_, last]| last.index());
    forks::check(timeline, catalog, limit)?;
    let is_terminal = io::stdout().is_terminal();
    for period in catalog.periods_from(catalog.base_for(*shown).map_or(0, |base| base.index)) {
        let mut replay = Replay::of_base(timeline, period.base)?;
        let mut lines = Lines::after(&replay.machine, flags.deletions);
        let mut replayed = Ok(());
        to_stdout(|output| {
            let mut written = Ok(());
            replayed = replay.advance(catalog, limit, &mut |applied, progress| {
                let is_wanted = applied.entry.index > *shown;
                *shown = applied.entry.index.max(*shown);
                if let Some(line) = lines.next(applied, clocks).filter(|_| is_wanted) {
                    progress.clear();
                    written =
                        writeln!(output, "{line}").and_then(|()| if is_terminal { output.flush() } else { Ok(()) });
                }
                written.is_ok()
            });
            written
        })?;
        replayed?;
        if replay.has_stopped || period.last > limit {
            break;
        }
        if period.last < catalog.last_index() {
            *has_gap = true;
            note(format_args!("the archive has a gap after {}", clocks.moment(replay.last, replay.label)));
        }
    }
    Ok(())
}

/// What a command advances if it changes anything.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Versions {
    revision: Revision,
    users: u64,
    redis: Progress,
}

impl Versions {
    fn of(machine: &KvMachine) -> Self {
        Self {
            revision: machine.store().revision(),
            users: machine.store().auth().version(),
            redis: machine.redis().progress(),
        }
    }
}

struct Lines {
    only_deletions: bool,
    versions: Versions,
    parts: PartReader,
    batch: Option<Batch>,
}

/// The line of a batch of Redis changes. It is printed with the last part, since the batch may never take effect.
struct Batch {
    line: String,
    is_signed: bool,
    names: usize,
}

impl Lines {
    fn after(machine: &KvMachine, only_deletions: bool) -> Self {
        Self { only_deletions, versions: Versions::of(machine), parts: PartReader::default(), batch: None }
    }

    fn next(&mut self, applied: Applied<'_>, clocks: &Clocks) -> Option<String> {
        let before = std::mem::replace(&mut self.versions, Versions::of(applied.machine));
        if before == self.versions {
            return None;
        }
        let moment = clocks.moment(applied.entry, applied.label);
        match Entry::decode(applied.command) {
            Some(Entry::Begin) => None,
            Some(Entry::Part(part)) => self.of_redis(moment, &part),
            None => self.of_store(moment, applied),
        }
    }

    fn of_store(&self, moment: Moment, Applied { command, reply, machine, .. }: Applied<'_>) -> Option<String> {
        let deleted = Reply::decode(&Bytes::from(reply)).ok()?.deleted_keys();
        if self.only_deletions && deleted == 0 {
            return None;
        }
        let (mut line, sender) = match LogEntry::decode(command).ok()? {
            LogEntry::Write { sender, envelope } => (format!("{moment} {}", envelope.write.audit_words()), sender),
            LogEntry::ChangeUsers { sender, change, .. } => (format!("{moment} {change}"), Some(sender)),
            LogEntry::InitialRoot { .. } | LogEntry::Maintenance(_) | LogEntry::Roster(_) => {
                (format!("{moment} {}", EntryText(command)), None)
            }
        };
        if deleted > 0 {
            let _ = write!(line, " deleted={deleted}");
        }
        if sender == Some(Identity::OWNER) {
            line.push_str(" user=owner");
        } else if let Some(name) = sender.and_then(|sender| machine.store().auth().name_of(sender)) {
            let _ = write!(line, " user={}", Quoted(name.as_bytes()));
        }
        Some(line)
    }

    fn of_redis(&mut self, moment: Moment, part: &Part<'_>) -> Option<String> {
        if part.is_first {
            let signature = Signature::of(part);
            let request = signature.as_ref().map_or_else(
                || "op=redis".to_owned(),
                |Signature { command, address, user }| {
                    format!(
                        "op={} user={} address={}",
                        command.escape_debug(),
                        Quoted(user.as_bytes()),
                        address.escape_debug()
                    )
                },
            );
            self.batch = Some(Batch { line: format!("{moment} {request}"), is_signed: signature.is_some(), names: 0 });
        }
        let batch = self.batch.as_mut()?;
        let max_names = if batch.is_signed { MAX_SIGNED_NAMES } else { MAX_NAMES };
        let is_deletion =
            |subject: &Subject<'_>| matches!(subject, Subject::Key { action: Action::Deleted | Action::Flushed, .. });
        for subject in self.parts.read(part).into_iter().filter(|subject| !self.only_deletions || is_deletion(subject))
        {
            batch.names += 1;
            if batch.names <= max_names {
                let _ = write!(batch.line, " {}", SubjectField(subject));
            }
        }

        let Batch { mut line, is_signed, names } = self.batch.take_if(|_| part.is_last)?;
        if names > max_names {
            let _ = write!(line, " more={}", names - max_names);
        }
        (is_signed || names > 0).then_some(line)
    }
}
