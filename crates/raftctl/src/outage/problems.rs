//! The last lines of `status`: everything that keeps the cluster or one of its nodes from serving, each with the next step.

use kv_client::internal::Overview;

use super::diagnosis::{Member, Outage, is_rolled_back, reports};
use super::wording::list;
use crate::output::escape::harmless;
use crate::output::json::{Json, joined, json, optional};
use crate::server_texts::{Meaning, says};

/// The way out, its condition and its price are one text, so that none is ever shown without the others.
const LAST_RESORT: &str = "\
only if the missing nodes or their data are gone for good, create a new cluster with `raftd recover` (docs/operate/recover.md).
That loses the acknowledged writes that only they had; restoring a backup loses all writes since the backup.
Keep the missing nodes from starting on their old data afterwards, or there will be two clusters.";

/// Empty while all is well.
#[derive(Debug, Default)]
pub(crate) struct Problems {
    found: Vec<Problem>,
    may_need_recovery: bool,
}

#[derive(Debug, PartialEq, Eq)]
struct Problem {
    cause: String,
    next_step: String,
}

impl Problems {
    pub(crate) fn of(overview: &Overview) -> Self {
        let outage = Outage::of(overview);
        let has_leader = overview.cluster.leader.is_some();
        if let Some(outage @ Outage::SeveralClusters { .. }) = &outage {
            return Self { found: vec![Problem::of(outage)], may_need_recovery: false };
        }

        // A node that was rolled back waits for a leader, and does not know whether the others can elect one.
        let is_covered = |id: u64| matches!(outage, Some(Outage::LostData(_))) && is_rolled_back(overview, id);
        let nodes = overview.conditions.keys().filter(|id| !is_covered(**id));
        let troubles = Vec::from_iter(nodes.filter_map(|id| Outage::trouble(overview, *id)));

        let of_nodes = Vec::from_iter(troubles.iter().cloned().chain(Outage::rejections(overview)));

        let mut found = Vec::from_iter(outage.iter().filter(|outage| !of_nodes.contains(outage)).map(Problem::of));
        found.extend(of_nodes.iter().map(Problem::of));
        found.extend(full_nodes(overview));

        // The other diagnoses already name the nodes to start.
        if !has_leader
            && matches!(outage, None | Some(Outage::Trouble { .. } | Outage::Rejecting { .. } | Outage::NoElection(_)))
        {
            found.extend(silent_nodes(overview));
        }
        if !has_leader && found.is_empty() {
            found.push(Problem::new("no node knows a leader", "if that lasts, read the logs of the nodes"));
        }
        found.extend(folders_set_aside(overview));
        found.extend(closed_nodes(overview));

        let lacks_majority = matches!(outage, Some(Outage::NoMajority(_) | Outage::LostData(_)));
        let is_blocked = !has_leader && !troubles.is_empty() && overview.rejections.is_empty();
        // A node's own advice is too short to say what a recovery can lose.
        let is_advised = found.iter().any(|problem| says(&problem.next_step, Meaning::AdvisesRecovery));
        Self { found, may_need_recovery: lacks_majority || is_blocked || is_advised }
    }

    /// The lines for `status`.
    pub(crate) fn text(&self) -> String {
        let mut text = String::new();
        for Problem { cause, next_step } in &self.found {
            text += &format!("cause    {}\nnext     {}\n", harmless(cause), harmless(next_step));
        }
        if self.may_need_recovery {
            text += &format!("or else  {}\n", LAST_RESORT.replace('\n', "\n         "));
        }
        text
    }

    /// The fields for `status`.
    pub(crate) fn json(&self) -> Json {
        let object = |Problem { cause, next_step }: &Problem| json!({"cause": cause, "next_step": next_step});
        let problems: Vec<Json> = self.found.iter().map(object).collect();
        joined([
            optional("problems", Some(problems).filter(|problems| !problems.is_empty())),
            optional("last_resort", self.may_need_recovery.then(|| LAST_RESORT.replace('\n', " "))),
        ])
    }
}

impl Problem {
    fn new(cause: &str, next_step: &str) -> Self {
        Self { cause: cause.to_owned(), next_step: next_step.to_owned() }
    }

    fn of(outage: &Outage) -> Self {
        let sentence = outage.to_string();
        let (cause, next_step) = sentence.rsplit_once("; ").unwrap_or((&sentence, "read the log of that node"));
        Self::new(cause, next_step)
    }
}

fn full_nodes(overview: &Overview) -> Option<Problem> {
    let full = reports(overview).filter(|(_, condition)| condition.is_full);
    let nodes = Vec::from_iter(full.map(|(status, _)| Member::of(overview, status.id)));

    let cause = format!("the quota, the memory or the disk is full on {}", list(&nodes, "and"));
    let next_step = "see which in `top`; then delete keys, raise the quota or the memory, or free disk space";
    (!nodes.is_empty()).then(|| Problem::new(&cause, next_step))
}

fn folders_set_aside(overview: &Overview) -> impl Iterator<Item = Problem> {
    overview.conditions.iter().filter(|(_, condition)| !condition.folders_set_aside.is_empty()).map(
        |(id, condition)| {
            let folders = condition.folders_set_aside.join(" and ");
            let cause = format!(
                "node {id} has set the data of a former disk aside, in {folders} of its data directory, and that may hold \
                 acknowledged writes that the cluster lacks"
            );
            Problem::new(&cause, "read it with `raftd log --data-dir`, and delete it once no write is missed")
        },
    )
}

fn closed_nodes(overview: &Overview) -> Option<Problem> {
    let closed = reports(overview).filter(|(_, condition)| condition.refuses_other_hosts);
    let nodes = Vec::from_iter(closed.map(|(status, _)| Member::of(overview, status.id)));

    let cause = format!("there are no users, so clients on other hosts are refused by {}", list(&nodes, "and"));
    let next_step = "run `raftctl auth enable` on the host of a node, require client certificates, or on a private network \
                     start the nodes with --insecure";
    (!nodes.is_empty()).then(|| Problem::new(&cause, next_step))
}

fn silent_nodes(overview: &Overview) -> Option<Problem> {
    let silent = overview.cluster.nodes.iter().filter(|node| node.status.is_none());
    let silent = silent.filter(|node| !overview.rejections.contains_key(&node.id));
    let nodes = Vec::from_iter(silent.map(|node| Member::of(overview, node.id)));

    let next_step = format!("start or reconnect {}", list(&nodes, "and"));
    (!nodes.is_empty()).then(|| Problem::new("there is no leader, and not all nodes respond", &next_step))
}
