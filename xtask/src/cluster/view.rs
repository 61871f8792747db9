//! The status of the cluster, as its client reports it.

use std::collections::BTreeMap;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, anyhow};
use raftd_local::certificates::client_flags;
use serde::Deserialize;

use super::control::{NodeReport, Report};

/// The fields of `raftctl status` that are shown.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct View {
    pub(crate) leader: Option<u64>,
    pub(crate) term: Option<u64>,
    #[serde(default)]
    nodes: Vec<NodeView>,
}

/// The status of one node; empty if it is unreachable.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct NodeView {
    id: u64,
    pub(crate) role: Option<String>,
    pub(crate) term: Option<u64>,
    pub(crate) commit_index: Option<u64>,
    pub(crate) applied_index: Option<u64>,
}

impl View {
    /// The nodes by id.
    pub(crate) fn nodes(&self) -> BTreeMap<u64, NodeView> {
        self.nodes.iter().map(|node| (node.id, node.clone())).collect()
    }

    /// Whether this node has heard of the leader: it has committed an entry, and takes part in no election.
    pub(crate) fn has_settled(&self, id: u64) -> bool {
        self.nodes.iter().filter(|node| node.id == id).all(|node| {
            let is_candidate = matches!(node.role.as_deref(), Some("pre_candidate" | "candidate"));
            node.term == self.term && node.commit_index > Some(0) && !is_candidate
        })
    }
}

/// A `raftctl` that connects to the cluster.
pub(crate) fn raftctl(report: &Report) -> Command {
    // The running nodes first: a paused one accepts a connection and costs a timeout.
    let mut nodes: Vec<&NodeReport> = report.nodes.iter().collect();
    nodes.sort_by_key(|node| !node.is_running());
    let endpoints: Vec<&str> = nodes.iter().map(|node| node.address.as_str()).collect();
    let mut command = Command::new(&report.raftctl);
    command.args(["--endpoints", &endpoints.join(",")]);
    command.args(report.certificates.iter().flat_map(|folder| client_flags(folder, "root")));
    command
}

/// Runs `raftctl status` once.
///
/// # Errors
/// If no node is reachable, or the output is not a status.
pub(crate) fn look(report: &Report) -> Result<View> {
    let output = raftctl(report)
        .args(["--timeout", "2s", "--output", "json", "status"])
        .stdin(Stdio::null())
        .output()
        .with_context(|| format!("cannot run {}", report.raftctl.display()))?;
    let answer = String::from_utf8_lossy(&output.stdout);
    let first = answer.lines().next().unwrap_or_default();
    if !output.status.success() {
        let error =
            if first.is_empty() { String::from_utf8_lossy(&output.stderr).into_owned() } else { first.to_owned() };
        return Err(anyhow!("raftctl status: {}", error.trim_end()));
    }
    serde_json::from_str(first).with_context(|| format!("unexpected output of raftctl status: {first:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_line_of_raftctl_is_parsed() {
        let line = r#"{"ok":true,"op":"status","cluster":"c","leader":2,"term":7,"nodes":[
            {"id":1,"addr":"a:1","reachable":true,"role":"follower","term":7,"commit_index":9,"applied_index":8,"revision":5},
            {"id":3,"addr":"a:3","reachable":false}]}"#;
        let view: View = serde_json::from_str(line).unwrap();
        assert_eq!((view.leader, view.term), (Some(2), Some(7)));
        let nodes = view.nodes();
        assert_eq!(nodes[&1].role.as_deref(), Some("follower"));
        assert_eq!(nodes[&3].term, None);
        let leaderless: View = serde_json::from_str(r#"{"ok":true,"leader":null,"term":3,"nodes":[]}"#).unwrap();
        assert_eq!(leaderless.leader, None);
    }

    #[test]
    fn a_node_has_not_settled_before_it_hears_of_the_leader() {
        let line = r#"{"leader":1,"term":2,"nodes":[
            {"id":1,"role":"leader","term":2,"commit_index":3},
            {"id":2,"role":"follower","term":2,"commit_index":3},
            {"id":3,"role":"candidate","term":2,"commit_index":1},
            {"id":4,"role":"follower","term":1,"commit_index":1},
            {"id":5,"role":"follower","term":2,"commit_index":0},
            {"id":6}]}"#;
        let view: View = serde_json::from_str(line).unwrap();
        assert_eq!(Vec::from_iter((1..=6).filter(|id| view.has_settled(*id))), [1, 2]);
    }
}
