//! `status`: what every node says of itself, and what keeps the cluster from serving.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use kv_client::internal::Overview;
use kv_client::{ClusterStatus, LevelBlocker, LevelStatus, NodeMemory, NodeReport};
use kv_store::protocol::AnnexStatus;

use super::replication::Replication;
use crate::error::CommandError;
use crate::outage::Problems;
use crate::output::escape::harmless;
use crate::output::json::{Json, joined, json, optional};
use crate::output::text::{Text, table};
use crate::output::units::size;
use crate::output::{Report, Sink};
use crate::redis_data;
use crate::session::Session;
use crate::spec::{Command, Spec};

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "status",
    summary: "show every node: role, term, indexes; works without a quorum",
    examples: &["status"],
    parse: |_| Ok(Box::new(ShowStatus)),
    ..Spec::DEFAULT
}];

#[derive(Debug)]
pub(crate) struct ShowStatus;

impl Command for ShowStatus {
    type Report = StatusReport;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<StatusReport, CommandError> {
        let overview = session.client().overview().await.map_err(with_next_step)?;
        let problems = Problems::of(&overview);
        let Overview { cluster, level, memory, mut redis, replication, .. } = overview;
        if !redis.values().any(AnnexStatus::is_used) {
            redis.clear();
        }
        let replication = Replication::of(replication, cluster.leader);
        Ok(StatusReport { status: Status::of(cluster), level, memory, redis, replication, problems })
    }
}

/// `status` fails only if no node responds.
fn with_next_step(error: kv_client::Error) -> CommandError {
    let mut error = CommandError::from(error);
    error.message += "; start the nodes, or check the endpoints and the certificates";
    error
}

/// The answer of `status`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Status {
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
pub(crate) struct Node {
    /// The node ID.
    pub id: u64,
    /// Its address for clients, if known.
    pub address: Option<String>,
    /// Its state; `None` if it is unreachable.
    pub state: Option<NodeState>,
}

/// The state of a reachable member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeState {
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
    /// Likewise. Empty if the cluster has never had a Redis client.
    pub(crate) redis: BTreeMap<u64, AnnexStatus>,
    replication: Replication,
    problems: Problems,
}

impl From<Status> for StatusReport {
    fn from(status: Status) -> Self {
        let (level, memory, redis, replication, problems) = Default::default();
        Self { status, level, memory, redis, replication, problems }
    }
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
        for (id, redis) in &self.redis {
            let _ = writeln!(out, "redis    node {id}: {}", redis_data::text(redis));
        }
        out += &self.replication.text();
        let mut rows = vec![["node", "address", "role", "term", "commit", "applied", "revision"].map(str::to_owned)];
        rows.extend(nodes.iter().map(status_row));
        Text::out(out + &table(&rows) + &self.problems.text())
    }

    fn json(&self) -> Json {
        let Status { cluster, leader, term, last_change, nodes } = &self.status;
        let last_change = last_change.as_ref().map(|(term, reason)| json!({"term": term, "reason": reason}));
        let redis: BTreeMap<_, _> = self.redis.iter().map(|(id, redis)| (id, redis_data::json(redis))).collect();
        joined([
            json!({"ok": true, "op": "status", "cluster": cluster, "leader": leader, "term": term}),
            json!({"last_change": last_change, "nodes": nodes.iter().map(node_object).collect::<Json>()}),
            optional("feature_level", self.level.as_ref()),
            optional("memory", Some(&self.memory).filter(|memory| !memory.is_empty())),
            optional("redis", Some(redis).filter(|redis| !redis.is_empty())),
            self.replication.json(),
            self.problems.json(),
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
            StatusReport { level, ..status.into() }.json().to_string(),
            concat!(
                r#"{"ok":true,"op":"status","cluster":null,"leader":null,"term":0,"last_change":null,"nodes":[],"#,
                r#""feature_level":{"level":0,"supported":1,"blocked_by":[{"id":3,"reason":"held"}]}}"#
            ),
        );
    }
}
