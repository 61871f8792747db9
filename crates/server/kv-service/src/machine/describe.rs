//! What the live view shows of an entry. `recording` decides who sees the keys.

use bytes::Bytes;
use kv_store::protocol::{LogEntry, Summary};
use raft_view::Command;
use redis_state::layout::full_name;
use redis_state::names::{Action, Subject, subjects};
use redis_state::{Entry, Part};

/// An entry can have thousands of changes, and the event loop describes it. So many name more keys than the view shows.
const MAX_READ_CHANGES: usize = 64;

pub(super) fn describe(command: &Bytes) -> Command {
    match Entry::decode(command) {
        Some(Entry::Begin) => Command::new("redis-begin"),
        Some(Entry::Part(part)) if part.is_first => of_redis(&part),
        // It may begin within a change, so it cannot be read without the parts before it.
        Some(Entry::Part(_)) => Command::new("redis-part"),
        None => of_store(command),
    }
}

fn of_store(command: &Bytes) -> Command {
    let Ok(entry) = LogEntry::decode(command) else { return Command::new("unreadable") };
    let Summary { name, key, value } = entry.summary();
    let with_key = key.into_iter().fold(Command::new(name), Command::with_key);
    value.into_iter().fold(with_key, Command::with_value)
}

fn of_redis(part: &Part<'_>) -> Command {
    let mut changes = part.changes();
    let subjects = subjects(changes.by_ref().take(MAX_READ_CHANGES));
    let is_read_whole = part.is_last && changes.next().is_none();

    let mut operations = subjects.iter().map(operation);
    let common = operations.next().filter(|first| operations.all(|other| other == *first));
    let mut keys = Vec::new();
    for subject in subjects {
        if let Subject::Key { database, name, .. } = subject
            && !keys.contains(&(database, name))
        {
            keys.push((database, name));
        }
    }

    let names = keys.into_iter().map(|(database, name)| full_name(database, name));
    let mut command = Command::new(common.unwrap_or("redis")).with_keys(names);
    command.more |= !is_read_whole;
    command
}

const fn operation(subject: &Subject<'_>) -> &'static str {
    match subject {
        Subject::Key { action: Action::Changed, .. } => "redis",
        Subject::Key { action: Action::Deleted, .. } => "redis-del",
        Subject::Key { action: Action::Expired, .. } => "redis-expire",
        Subject::Key { action: Action::Flushed, .. } => "redis-flush",
        Subject::Scripts => "redis-script",
        Subject::Settings => "redis-config",
        Subject::Receipts => "redis-receipt",
    }
}
