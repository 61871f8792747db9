//! `raftd replay`: the state at an index of a stopped node's log.
//!
//! ```text
//! index=5 term=2 revision=3 keys=2 hash=8f0c..
//! key="a" value="1" create_revision=1 mod_revision=1 version=1
//! ```
//! `get` adds one line (`found=false key=".."` if the key does not exist), `scan` one per key. `--diff` prints both
//! states, a line for each key that differs, and `equal=true` or `equal=false`, which is exit status 1.
//!
//! Two logs with an entry of the same term at an index are equal up to there (§3.5, Log Matching), so the states must
//! be equal, too. With different terms at least one of the entries is not committed.

use std::collections::VecDeque;
use std::ffi::OsStr;
use std::fmt;
use std::io::{self, Write};
use std::iter::Peekable;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use bytes::Bytes;
use kv_service::KvMachine;
use kv_store::protocol::{Quoted, Shortened};
use kv_store::{Found, Item, MAX_KEYS_PER_COMMAND, Query};
use raft_core::{LogIndex, LogPosition};
use raft_node::StateMachine;
use raft_storage::Contents;

use super::backup_file::BackupFile;
use super::flags::{AllReplayFlags, Show};
use super::new_cluster::summary;
use super::output::{note, to_stdout};
use super::{StoppedNode, apply_entry};
use crate::error::ToolError;
use crate::other_machine;

/// Runs `raftd replay`.
pub(super) fn run(AllReplayFlags { flags, backup }: &AllReplayFlags) -> Result<(), ToolError> {
    let backup = backup.as_deref().map(BackupFile::check).transpose()?;
    for directory in flags.diff.iter().chain([&flags.data_dir]) {
        other_machine::refuse(directory)?;
    }

    let stopped = StoppedNode::read(&flags.data_dir)?;
    match &flags.diff {
        Some(other) => {
            let other_stopped = StoppedNode::read(other)?;
            let common = stopped.last_index().min(other_stopped.last_index());
            let to = chosen_index(flags.to, common);
            let ours = State::at(&flags.data_dir, stopped, to)?;
            let theirs = State::at(other, other_stopped, to)?;
            if ours.position.term != theirs.position.term {
                note(format_args!(
                    "the entries at index {to} have different terms: at least one of them is not committed"
                ));
            }
            compare([&ours, &theirs])
        }
        None => {
            let to = chosen_index(flags.to, stopped.last_index());
            let mut state = State::at(&flags.data_dir, stopped, to)?;
            if let Some(backup) = backup {
                backup.write(&mut state.machine, None)?;
            }
            let has_redis_keys = state.machine.redis().summary().is_some_and(|redis| redis.keys > 0);
            if let Some(Show::Get { key: name } | Show::Scan { prefix: name }) = &flags.show
                && has_redis_keys
            {
                // `raftd log` names Redis keys in this way, and it would be wrong to say that they do not exist.
                if name.as_bytes().starts_with(b"redis/") && state.items(name.as_bytes()).next().is_none() {
                    return Err(ToolError::Usage(
                        "`get` and `scan` cannot read Redis keys; write the state with --backup, and restore that as a staging copy"
                            .to_owned(),
                    ));
                }
                note(format_args!(
                    "`get` and `scan` do not cover the Redis keys; `raftd log` names those that have changed"
                ));
            }
            to_stdout(|output| print_state(output, &state, flags.show.as_ref()))
        }
    }
}

/// Returns the index asked for, or the last one, with a warning.
fn chosen_index(to: Option<u64>, last: LogIndex) -> LogIndex {
    to.map_or_else(
        || {
            note(format_args!(
                "showing index {last}, the last one; it may not be committed. Pass a committed one with --to"
            ));
            last
        },
        LogIndex,
    )
}

/// The state at a position of a log.
struct State<'a> {
    directory: &'a Path,
    position: LogPosition,
    machine: KvMachine,
}

impl<'a> State<'a> {
    /// Replays the log up to `to`, from its beginning or from the snapshot.
    fn at(directory: &'a Path, mut stopped: StoppedNode, to: LogIndex) -> Result<Self, ToolError> {
        let last = stopped.last_index();
        if to > last {
            let directory = directory.display();
            return Err(ToolError::Usage(format!(
                "--to {to} is beyond the end of the log in {directory}; the last index is {last}"
            )));
        }
        let mut state = Self::beginning(directory, &mut stopped, to)?;
        for entry in stopped.log.entries(state.position.index.next()..=to) {
            let entry = entry?;
            state.position = entry.position;
            apply_entry(&mut state.machine, &entry);
        }
        Ok(state)
    }

    /// Returns the state at which the replay starts.
    fn beginning(directory: &'a Path, stopped: &mut StoppedNode, to: LogIndex) -> Result<Self, ToolError> {
        let Contents { snapshot, base, .. } = &stopped.contents;
        match snapshot.as_ref().map(|snapshot| (snapshot.last, snapshot.configuration.feature_level())) {
            Some((last, level)) if to >= last.index => {
                let mut machine: KvMachine = stopped.snapshots.restore(last).map_err(ToolError::damaged)?;
                machine.raise_feature_level(level);
                Ok(Self { directory, position: last, machine })
            }
            Some((last, _)) if *base != LogPosition::ORIGIN => {
                let (directory, first) = (directory.display(), last.index);
                Err(ToolError::Usage(format!(
                    "--to {to} is compacted: the log in {directory} starts with the snapshot at index {first}; use --to {first} \
                     or later"
                )))
            }
            Some(_) | None => Ok(Self { directory, position: LogPosition::ORIGIN, machine: KvMachine::new() }),
        }
    }

    /// Iterates over all items whose keys have the prefix, page by page.
    fn items(&self, prefix: &[u8]) -> impl Iterator<Item = Item> {
        let prefix = Bytes::copy_from_slice(prefix);
        let mut page = VecDeque::new();
        // The first key of the next page; `None` after the last.
        let mut next = Some(prefix.clone());
        std::iter::from_fn(move || {
            while page.is_empty() {
                let from = Some(next.take()?);
                let query = Query::Scan { prefix: prefix.clone(), from, limit: PAGE_KEYS, keys_only: false };
                if let Found::Items { items, next: after } = self.machine.store().query(&query).found {
                    (page, next) = (items.into(), after);
                }
            }
            page.pop_front()
        })
    }
}

/// The largest page of the store.
const PAGE_KEYS: u32 = MAX_KEYS_PER_COMMAND as u32;

impl fmt::Display for State<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { position, machine, directory: _ } = self;
        write!(f, "index={} term={} {}", position.index, position.term, summary(machine))
    }
}

fn print_state(output: &mut dyn Write, state: &State<'_>, show: Option<&Show>) -> io::Result<()> {
    writeln!(output, "{state}")?;
    match show {
        None => Ok(()),
        Some(Show::Get { key }) => print_value(output, state, key),
        Some(Show::Scan { prefix }) => {
            state.items(prefix.as_bytes()).try_for_each(|item| writeln!(output, "{}", ItemText(&item)))
        }
    }
}

fn print_value(output: &mut dyn Write, state: &State<'_>, key: &OsStr) -> io::Result<()> {
    let query = Query::Get { key: Bytes::copy_from_slice(key.as_bytes()) };
    match state.machine.store().query(&query).found {
        Found::Value(Some(item)) => writeln!(output, "found=true {}", ItemText(&item)),
        Found::Value(None) | Found::Items { .. } | Found::Leases { .. } => {
            writeln!(output, "found=false key={}", Quoted(key.as_bytes()))
        }
    }
}

/// A key with its whole value and metadata.
struct ItemText<'a>(&'a Item);

impl fmt::Display for ItemText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Item { key, value, create_revision, mod_revision, version } = self.0;
        write!(f, "key={} value={} ", Quoted(key), Quoted(value))?;
        write!(f, "create_revision={create_revision} mod_revision={mod_revision} version={version}")
    }
}

/// Prints how two states differ, and fails if they do, even if nobody reads the output to its end.
fn compare(states @ [ours, theirs]: [&State<'_>; 2]) -> Result<(), ToolError> {
    // Equal keys can be the result of different histories, which the hash does not show.
    let is_equal = ours.machine.revision() == theirs.machine.revision()
        && ours.machine.state_hash() == theirs.machine.state_hash()
        && ours.machine.store().auth() == theirs.machine.store().auth()
        && ours.items(b"").eq(theirs.items(b""));

    to_stdout(|output| {
        print_difference(output, states)?;
        writeln!(output, "equal={is_equal}")
    })?;
    if is_equal {
        Ok(())
    } else {
        Err(ToolError::failed(format!("the states at index {} differ", ours.position.index)))
    }
}

fn print_difference(output: &mut dyn Write, states: [&State<'_>; 2]) -> io::Result<()> {
    for (number, state) in (1..).zip(states) {
        writeln!(output, "dir={number} path={} {state}", Quoted(state.directory.as_os_str().as_bytes()))?;
    }
    let [ours, theirs] = states;
    if ours.machine.store().auth() != theirs.machine.store().auth() {
        writeln!(output, "users_and_roles=differ")?;
    }
    if ours.machine.redis().hash() != theirs.machine.redis().hash() {
        writeln!(output, "redis=differs")?;
    }
    let pairs = Pairs { ours: ours.items(b"").peekable(), theirs: theirs.items(b"").peekable() };
    for (ours, theirs) in pairs.filter(|(ours, theirs)| ours != theirs) {
        match (ours, theirs) {
            (Some(ours), Some(theirs)) => writeln!(
                output,
                "key={} {} mod_revision_1={} {} mod_revision_2={}",
                Quoted(&ours.key),
                Shortened { name: "value_1", bytes: &ours.value },
                ours.mod_revision,
                Shortened { name: "value_2", bytes: &theirs.value },
                theirs.mod_revision
            )?,
            (Some(ours), None) => writeln!(output, "only_in=1 {}", ItemText(&ours))?,
            (None, Some(theirs)) => writeln!(output, "only_in=2 {}", ItemText(&theirs))?,
            (None, None) => {}
        }
    }
    Ok(())
}

/// Merges two ordered sequences of items by key.
struct Pairs<A: Iterator<Item = Item>, B: Iterator<Item = Item>> {
    ours: Peekable<A>,
    theirs: Peekable<B>,
}

impl<A: Iterator<Item = Item>, B: Iterator<Item = Item>> Iterator for Pairs<A, B> {
    type Item = (Option<Item>, Option<Item>);

    fn next(&mut self) -> Option<Self::Item> {
        let least = match (self.ours.peek(), self.theirs.peek()) {
            (Some(ours), Some(theirs)) => Ord::min(&ours.key, &theirs.key),
            (Some(item), None) | (None, Some(item)) => &item.key,
            (None, None) => return None,
        };
        let least = least.clone();
        Some((self.ours.next_if(|item| item.key == least), self.theirs.next_if(|item| item.key == least)))
    }
}
