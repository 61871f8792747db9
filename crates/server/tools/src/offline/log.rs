//! `raftd log`: the entries of a stopped node's log, one per line.
//!
//! ```text
//! index=1 term=1 stamp=0 kind=noop
//! index=2 term=1 stamp=51200813 kind=command client=5b6f01c2 sequence=1 op=set key="a" value="1" if_absent=false
//! index=3 term=1 stamp=51912003 kind=configuration voters 1 2 members=1=10.0.0.1:7001/DISK,2=10.0.0.2:7001/DISK
//! index=5 term=1 stamp=60044310 kind=command op=redis epoch=1 part=1 bytes=7 puts=1 deletes=0 changed="redis/0/a"
//! ```
//! Stamps are cluster time in nanoseconds.

use std::fmt;
use std::io::{self, Write};

use bytes::Bytes;
use kv_store::protocol::{EntryText, Quoted, Shortened};
use raft_core::{Configuration, Entry, LogIndex, Payload};
use raft_node::machines::typed_command_words;
use redis_state::layout::full_name;
use redis_state::names::{Action, MAX_NAME_BYTES, PartReader, Subject};

use super::StoppedNode;
use super::flags::LogFlags;
use super::output::{note, to_stdout};
use crate::error::ToolError;
use crate::other_machine;

/// Runs `raftd log`.
pub(super) fn run(flags: &LogFlags) -> Result<(), ToolError> {
    if let Some(to) = flags.to.filter(|to| *to < flags.from) {
        return Err(ToolError::Usage(format!("--to {to} is before --from {}", flags.from)));
    }
    let is_of_store = !other_machine::is_in(&flags.data_dir);
    let StoppedNode { contents, mut log, .. } = StoppedNode::read(&flags.data_dir)?;
    let last = log.last().index;
    if let Some(snapshot) = contents.snapshot.filter(|_| flags.from <= contents.base.index.0) {
        let (base, covered) = (contents.base.index, snapshot.last.index);
        note(format_args!(
            "the entries up to index {base} are compacted; the snapshot at index {covered} replaces them"
        ));
    }
    if flags.from > last.0 {
        note(format_args!("the log ends at index {last}"));
    } else {
        note(format_args!("the log ends at index {last}; its last entries may not be committed"));
    }
    let wanted = LogIndex(flags.from)..=LogIndex(flags.to.unwrap_or(u64::MAX));
    let mut read = Ok(());
    let entries = log.entries(wanted).map_while(|entry| entry.map_err(|error| read = Err(error)).ok());
    to_stdout(
        |output| if is_of_store { print_entries(output, entries) } else { print_of_other_machine(output, entries) },
    )?;
    Ok(read?)
}

/// Writes entries, one per line.
pub(crate) fn print_entries(output: &mut dyn Write, entries: impl Iterator<Item = Entry>) -> io::Result<()> {
    let mut parts = PartReader::default();
    for entry in entries {
        write!(output, "{}", EntryLine(&entry, of_store))?;
        if let Payload::Command(bytes) = &entry.payload
            && let Some(redis_state::Entry::Part(part)) = redis_state::Entry::decode(bytes)
        {
            parts.read(&part).into_iter().try_for_each(|subject| write!(output, " {}", SubjectField(subject)))?;
        }
        writeln!(output)?;
    }
    Ok(())
}

fn print_of_other_machine(output: &mut dyn Write, mut entries: impl Iterator<Item = Entry>) -> io::Result<()> {
    entries.try_for_each(|entry| writeln!(output, "{}", EntryLine(&entry, of_other_machine)))
}

fn of_store(command: &Bytes) -> String {
    redis_state::Entry::decode(command).map_or_else(|| EntryText(command).to_string(), |entry| entry.to_string())
}

fn of_other_machine(command: &Bytes) -> String {
    typed_command_words(command).unwrap_or_else(|| Shortened { name: "payload", bytes: command }.to_string())
}

/// One thing that an entry for Redis clients changes: `deleted="redis/0/a"`.
pub(crate) struct SubjectField<'a>(pub(crate) Subject<'a>);

impl fmt::Display for SubjectField<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Subject::Scripts => f.write_str("other=scripts"),
            Subject::Settings => f.write_str("other=settings"),
            Subject::Receipts => f.write_str("other=receipts"),
            Subject::Key { action, database, name } => {
                let field = match action {
                    Action::Changed => "changed",
                    Action::Deleted => "deleted",
                    Action::Expired => "expired",
                    Action::Flushed => "flushed",
                };
                let suffix = if name.len() == MAX_NAME_BYTES { "_start" } else { "" };
                write!(f, "{field}{suffix}={}", Quoted(&full_name(database, name)))
            }
        }
    }
}

/// An entry as a line, with the function that shows a command.
struct EntryLine<'a>(&'a Entry, fn(&Bytes) -> String);

impl fmt::Display for EntryLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Entry { position, stamp, payload } = self.0;
        write!(f, "index={} term={} stamp={} kind=", position.index, position.term, stamp.0)?;
        match payload {
            Payload::Noop => f.write_str("noop"),
            Payload::Command(bytes) => write!(f, "command {}", self.1(bytes)),
            Payload::Configuration(configuration) => {
                write!(f, "configuration {configuration} {}", Members(configuration))
            }
        }
    }
}

/// `members=1=10.0.0.1:7001/DISK,2=..`
struct Members<'a>(&'a Configuration);

impl fmt::Display for Members<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let members = self.0.members();
        let members: Vec<String> = members
            .map(|(id, member)| format!("{}={}/{}", id.as_u64(), member.address.escape_debug(), member.disk))
            .collect();
        write!(f, "members={}", members.join(","))
    }
}
