//! The commands that check on the cluster: `status`, `health` and `hash`.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use kv_client::{ClusterStatus, LevelBlocker, LevelStatus, NodeMemory, NodeReport, Revision, ScanRequest};

use crate::error::CommandError;
use crate::output::escape::harmless;
use crate::output::json::{Json, joined, json, optional};
use crate::output::text::{Text, table};
use crate::output::units::size;
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Spec};

pub(super) const COMMANDS: &[Spec] = &[
    Spec {
        name: "status",
        summary: "show every node: role, term, indexes; works without a quorum",
        examples: &["status"],
        parse: |_| Ok(Box::new(ShowStatus)),
        ..Spec::DEFAULT
    },
    Spec {
        name: "health",
        summary: "check that the cluster serves linearizable reads",
        notes: "Exit code 0 if a linearizable read succeeds within --timeout, whatever --read is;\n\
                else the code of the failure. For health probes: `status` also succeeds without a leader.",
        examples: &["health"],
        parse: |_| Ok(Box::new(CheckHealth)),
        ..Spec::DEFAULT
    },
    Spec {
        name: "hash",
        usage: "[--rev R]",
        summary: "compare the state hashes of all nodes at one revision",
        flags: &[FlagSpec::valued("--rev", "R", "compare at revision R, a recent one, instead of the current one")],
        notes: "Exit code 1 unless all hashes are equal. A member that does not answer in time has\n\
                the hash null.",
        examples: &["hash", "hash --rev 1200"],
        parse: |arguments| Ok(Box::new(CompareHashes { revision: arguments.revision()? })),
        ..Spec::DEFAULT
    },
];

// --- status ----------------------------------------------------------------------------------------------------------

#[derive(Debug)]
pub(crate) struct ShowStatus;

impl Command for ShowStatus {
    type Report = StatusReport;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<StatusReport, CommandError> {
        let (status, memory) = session.client().status_with_memory().await?;
        let level = status.details.and_then(|details| details.feature_level);
        Ok(StatusReport { status: Status::of(status.found), level, memory })
    }
}

/// The answer of `status`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The cluster ID, once the cluster is formed.
    pub cluster: Option<String>,
    /// The leader, if there is one.
    pub leader: Option<u64>,
    /// The highest term seen.
    pub term: u64,
    /// The last change of leader: the term, and the reason for the election.
    pub last_change: Option<(u64, String)>,
    /// Every member, by ID.
    pub nodes: Vec<Node>,
}

/// One member in `status`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// The node ID.
    pub id: u64,
    /// Its address for clients, if known.
    pub address: Option<String>,
    /// Its state; `None` if it is unreachable.
    pub state: Option<NodeState>,
}

/// The state of a reachable member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeState {
    /// Its role.
    pub role: String,
    /// Its term.
    pub term: u64,
    /// Its commit index.
    pub commit_index: u64,
    /// The index of the last applied entry.
    pub applied_index: u64,
    /// The revision of its store.
    pub revision: u64,
}

impl Status {
    fn of(status: ClusterStatus) -> Self {
        Self {
            cluster: status.cluster,
            leader: status.leader,
            term: status.term,
            last_change: status.last_change.map(|change| (change.term, change.reason)),
            nodes: status.nodes.into_iter().map(Node::of).collect(),
        }
    }
}

impl Node {
    fn of(report: NodeReport) -> Self {
        let state = report.status.map(|status| NodeState {
            role: status.role,
            term: status.term,
            commit_index: status.commit_index,
            applied_index: status.applied_index,
            revision: status.revision.0,
        });
        Self { id: report.id, address: report.address, state }
    }
}

pub(crate) struct StatusReport {
    pub(crate) status: Status,
    /// `None` if the servers are too old to report it.
    pub(crate) level: Option<LevelStatus>,
    /// By node ID, of the nodes that report it.
    pub(crate) memory: BTreeMap<u64, NodeMemory>,
}

impl Report for StatusReport {
    fn text(&self, _: bool) -> Text {
        let Status { cluster, leader, term, last_change, nodes } = &self.status;
        let mut out = format!("cluster  {}\n", harmless(cluster.as_deref().unwrap_or("none")));
        let leader = leader.map_or_else(|| "none".to_owned(), |id| format!("node {id}"));
        let _ = writeln!(out, "leader   {leader}, term {term}");
        if let Some((term, reason)) = last_change {
            let _ = writeln!(out, "changed  in term {term}: {}", harmless(reason));
        }
        if let Some(level) = &self.level {
            let _ = writeln!(out, "features {}", feature_level(level));
        }
        for (id, memory) in &self.memory {
            let _ = writeln!(out, "memory   node {id}: {}", memory_line(memory));
        }
        let mut rows = vec![["node", "address", "role", "term", "commit", "applied", "revision"].map(str::to_owned)];
        rows.extend(nodes.iter().map(status_row));
        Text::out(out + &table(&rows))
    }

    fn json(&self) -> Json {
        let Status { cluster, leader, term, last_change, nodes } = &self.status;
        let last_change = last_change.as_ref().map(|(term, reason)| json!({"term": term, "reason": reason}));
        joined([
            json!({"ok": true, "op": "status", "cluster": cluster, "leader": leader, "term": term}),
            json!({"last_change": last_change, "nodes": nodes.iter().map(node_object).collect::<Json>()}),
            optional("feature_level", self.level.as_ref()),
            optional("memory", Some(&self.memory).filter(|memory| !memory.is_empty())),
        ])
    }
}

/// `level 0; level 1 is waiting for node 3 (held)`
fn feature_level(status: &LevelStatus) -> String {
    let LevelStatus { level, supported, blocked_by, .. } = status;
    if level >= supported {
        return format!("level {level}");
    }
    let blocker = |LevelBlocker { id, reason, .. }: &LevelBlocker| format!("node {id} ({})", reason.replace('_', " "));
    let blockers = match blocked_by.as_slice() {
        [] => "the next state comparison".to_owned(),
        blocked_by => harmless(&blocked_by.iter().map(blocker).collect::<Vec<_>>().join(", ")),
    };
    format!("level {level}; level {supported} is waiting for {blockers}")
}

/// `90MiB of 512MiB (keys 50MiB, history 10MiB, log 8MiB, other 22MiB)`
fn memory_line(memory: &NodeMemory) -> String {
    let [used, keys, history, log, other] =
        [memory.resident_bytes, memory.key_bytes, memory.history_bytes, memory.log_bytes, memory.other_bytes()]
            .map(size);
    let limit = memory.limit_bytes.map(|limit_bytes| format!(" of {}", size(limit_bytes))).unwrap_or_default();
    let verdict = if memory.is_short { "; short, refusing writes that add data" } else { "" };
    format!("{used}{limit} (keys {keys}, history {history}, log {log}, other {other}){verdict}")
}

fn status_row(node: &Node) -> [String; 7] {
    let address = node.address.as_deref().map_or_else(|| "unknown".to_owned(), harmless);
    let id = node.id.to_string();
    let Some(state) = &node.state else {
        return [id, address, "unreachable".into(), String::new(), String::new(), String::new(), String::new()];
    };
    [
        id,
        address,
        harmless(&state.role),
        state.term.to_string(),
        state.commit_index.to_string(),
        state.applied_index.to_string(),
        state.revision.to_string(),
    ]
}

pub(crate) fn node_object(node: &Node) -> Json {
    let state = node.state.as_ref().map_or(Json::Null, |state| {
        json!({
            "role": state.role, "term": state.term, "commit_index": state.commit_index,
            "applied_index": state.applied_index, "revision": state.revision,
        })
    });
    joined([json!({"id": node.id, "addr": node.address, "reachable": node.state.is_some()}), state])
}

// --- health ----------------------------------------------------------------------------------------------------------

#[derive(Debug)]
pub(crate) struct CheckHealth;

impl Command for CheckHealth {
    type Report = Healthy;

    /// Makes a linearizable read of an empty range, which needs no user.
    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Healthy, CommandError> {
        let no_key = ScanRequest { from: Some("b".into()), ..ScanRequest::new("a").limit(1) };
        Ok(Healthy { revision: session.client().scan(no_key).await?.revision.0 })
    }
}

pub(crate) struct Healthy {
    revision: u64,
}

impl Report for Healthy {
    fn text(&self, _: bool) -> Text {
        Text::line(format!("healthy, revision {}", self.revision))
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "health", "revision": self.revision})
    }
}

// --- hash ------------------------------------------------------------------------------------------------------------

#[derive(Debug)]
pub(crate) struct CompareHashes {
    pub(crate) revision: Option<u64>,
}

impl Command for CompareHashes {
    type Report = Hashes;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Hashes, CommandError> {
        let report = session.client().state_hash(self.revision.map(Revision)).await?;
        let equal = report.is_equal();
        let hashes = report.hashes.into_iter().map(|(id, hash)| (id, hash.map(|hash| hash.to_string()))).collect();
        Ok(Hashes { revision: report.revision.0, hashes, equal })
    }
}

/// The answer of `hash`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hashes {
    /// The revision at which the hashes were computed.
    pub revision: u64,
    /// By node ID: 32 hexadecimal digits, or `None` if the member did not answer in time.
    pub hashes: Vec<(u64, Option<String>)>,
    /// Whether all members answered with the same hash.
    pub equal: bool,
}

impl Report for Hashes {
    fn text(&self, _: bool) -> Text {
        let mut out = format!("revision {}\n", self.revision);
        for (id, hash) in &self.hashes {
            let _ = writeln!(out, "node {id}  {}", hash.as_deref().unwrap_or("timed out"));
        }
        let verdict = match (self.equal, self.hashes.iter().any(|(_, hash)| hash.is_none())) {
            (true, _) => "equal",
            (false, true) => "not known to be equal",
            (false, false) => "NOT EQUAL",
        };
        Text::line(out + verdict)
    }

    fn json(&self) -> Json {
        let by_node: Json = self.hashes.iter().map(|(id, hash)| (id.to_string(), json!(hash))).collect();
        json!({"ok": true, "op": "hash", "revision": self.revision, "hashes": by_node, "equal": self.equal})
    }

    fn is_negative(&self) -> bool {
        !self.equal
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_names_the_members_that_block_a_feature_level() {
        let shown = |level, blocked_by| feature_level(&LevelStatus::new(level, 1, blocked_by));
        let blocked_by = vec![LevelBlocker::new(2, "held"), LevelBlocker::new(3, "old_version")];
        assert_eq!(shown(0, blocked_by), "level 0; level 1 is waiting for node 2 (held), node 3 (old version)");
        assert_eq!(shown(0, Vec::new()), "level 0; level 1 is waiting for the next state comparison");
        assert_eq!(shown(1, Vec::new()), "level 1");
    }

    #[test]
    fn the_feature_level_follows_the_other_fields() {
        let status = Status { cluster: None, leader: None, term: 0, last_change: None, nodes: vec![] };
        let level = Some(LevelStatus::new(0, 1, vec![LevelBlocker::new(3, "held")]));
        assert_eq!(
            StatusReport { status, level, memory: BTreeMap::new() }.json().to_string(),
            concat!(
                r#"{"ok":true,"op":"status","cluster":null,"leader":null,"term":0,"last_change":null,"nodes":[],"#,
                r#""feature_level":{"level":0,"supported":1,"blocked_by":[{"id":3,"reason":"held"}]}}"#
            ),
        );
    }

    #[test]
    fn health_reports_the_revision() {
        assert_eq!(Healthy { revision: 80 }.json().to_string(), r#"{"ok":true,"op":"health","revision":80}"#);
    }
}
