//! `log`: the end of each node's log. It is read from the state that a node gives the live view, and so needs no leader.

mod columns;

use kv_client::Client;
use raft_view::{Detail, Kind, Request, State};
use tokio::task::JoinSet;

use super::feed;
use crate::error::{CommandError, FailureKind};
use crate::output::escape::harmless;
use crate::output::json::{Json, joined, json};
use crate::output::text::{Text, terminal_width};
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Spec};

const DEFAULT_ENTRIES: u64 = 12;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "log",
    usage: "[--limit N]",
    summary: "show the end of each node's Raft log; works without a quorum",
    flags: &[FlagSpec::valued("--limit", "N", "the last N entries of each node, 1 to 1,000 (default 12)")],
    notes: "A ? marks an entry that its node does not know to be committed. An entry is a\n\
            request, also if it changed nothing. It is shown by its kind, key and new value,\n\
            without conditions or flags; a command such as `touch` may be sent as a `txn`.\n\
            Two dots stand for what is cut off, or is no longer in the node's memory.\n\
            With users it needs the role root, and a node that has restarted may need a leader\n\
            first, since it learns its users from the committed part of its log.\n\
            `raftd log` prints the whole log of a stopped node, and `history` the changes of keys.",
    examples: &["log", "log --limit 100"],
    parse: |arguments| {
        Ok(Box::new(ShowLogs { limit: arguments.number("--limit", DEFAULT_ENTRIES, 1, Request::MAX_ENTRIES)? }))
    },
    ..Spec::DEFAULT
}];

#[derive(Debug)]
struct ShowLogs {
    limit: u64,
}

impl Command for ShowLogs {
    type Report = Logs;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Logs, CommandError> {
        let mut request = Request::new(None, Detail::Values);
        request.entries = Some(self.limit);

        let mut requests = JoinSet::new();
        for node in session.client().status_for_dialing().await?.nodes {
            let client = session.client().clone();
            let address = node.status.and(node.address);
            requests.spawn(async move { NodeLog { id: node.id, state: read_state(&client, address, request).await } });
        }

        let mut nodes = requests.join_all().await;
        nodes.sort_by_key(|node| node.id);

        // If no node shows its log, the reason is that of a node that has responded.
        let errors = nodes.iter().filter_map(|node| node.state.as_ref().err());
        let reason = errors.min_by_key(|error| (!error.is_denied, error.kind == FailureKind::Unavailable));
        if let Some(reason) = reason.filter(|_| nodes.iter().all(|node| node.state.is_err())) {
            return Err(reason.clone());
        }

        Ok(Logs { nodes, limit: self.limit })
    }
}

/// `address` is `None` if the node has not responded to a status request.
async fn read_state(client: &Client, address: Option<String>, request: Request) -> Result<State, CommandError> {
    let address = address.ok_or_else(|| CommandError::new(FailureKind::Unavailable, "it is unreachable"))?;

    for event in feed::read(client, &address, request).await? {
        if let Kind::Header(header) = &event.kind
            && header.detail != Detail::Values
        {
            let message = "`log` needs the role root, since it shows the keys and values of all users";
            return Err(CommandError { is_denied: true, ..CommandError::usage(message) });
        }
        if let Kind::State(state) = event.kind {
            return Ok(*state);
        }
    }

    let message = format!("{address} has no log yet; it is waiting for its cluster to form, or to be added");
    Err(CommandError::new(FailureKind::NoLeader, message))
}

struct Logs {
    /// In the order of their IDs.
    nodes: Vec<NodeLog>,
    limit: u64,
}

struct NodeLog {
    id: u64,
    state: Result<State, CommandError>,
}

/// What a node has told of one entry.
struct Entry<'s> {
    index: u64,
    term: u64,
    is_committed: bool,
    /// `None` if the entry is not among the last ones, or is no longer in the node's memory.
    command: Option<&'s raft_view::Command>,
}

impl<'s> Entry<'s> {
    fn at(state: &'s State, index: u64) -> Option<Self> {
        let term = state.term_at(index)?;
        let run = state.log.iter().find(|run| run.index == index);
        let command = run.and_then(|run| run.command.as_deref());
        Some(Self { index, term, is_committed: index <= state.commit, command })
    }

    fn json(&self) -> Json {
        json!({"index": self.index, "term": self.term, "committed": self.is_committed, "command": self.command})
    }
}

/// The indexes of the last `limit` entries, and of those in a snapshot only the last one.
fn last_indexes(state: &State, limit: u64) -> std::ops::RangeInclusive<u64> {
    let last = state.last_index();
    (last.saturating_sub(limit) + 1).max(state.base.index)..=last
}

impl Report for Logs {
    fn text(&self, is_terminal: bool) -> Text {
        let width = terminal_width().filter(|_| is_terminal);

        let mut notes = Vec::new();
        for NodeLog { id, state } in &self.nodes {
            if let Err(error) = state {
                notes.push(format!("n{id} is missing: {}", harmless(&error.message)));
            }
        }

        Text { note: notes.join("\n"), ..Text::out(columns::side_by_side(self, width)) }
    }

    fn json(&self) -> Json {
        let node = |NodeLog { id, state }: &NodeLog| {
            let log = match state {
                Ok(state) => self.log_fields(state),
                Err(error) => json!({"error": error.name(), "message": error.message}),
            };
            joined([json!({"id": id}), log])
        };

        json!({"ok": true, "op": "log", "nodes": self.nodes.iter().map(node).collect::<Json>()})
    }
}

impl Logs {
    fn log_fields(&self, state: &State) -> Json {
        let entries = last_indexes(state, self.limit).filter_map(|index| Entry::at(state, index));
        json!({
            "role": state.role, "term": state.term, "commit_index": state.commit, "snapshot_index": state.base.index,
            "entries": entries.map(|entry| entry.json()).collect::<Json>(),
        })
    }
}

#[cfg(test)]
mod tests;
