//! Liveness (the second phase of every run): once all faults have ended, the servers elect a leader, agree on one log and
//! one state without any new command, and then serve clients at every server, all within bounded time.

use raft_core::{Configuration, MemberRole, RoleName};

use super::ledger::Ledger;
use super::{Verdict, addresses};
use crate::node::Node;

/// Whether the members agree, also those that had lost data. `committed` is the last committed configuration. No change of it
/// is left in progress, and replaced disks are voters again.
pub(crate) fn check_agreed(nodes: &[Node], ledger: &Ledger, committed: Option<&Configuration>) -> Verdict {
    let Some(committed) = committed.filter(|committed| !committed.is_joint()) else {
        return Err("two configurations are in effect at once".to_owned());
    };
    let members = nodes.iter().filter(|node| !node.is_off && committed.member(node.id).is_some());
    let members: Vec<&Node> = members.collect();
    let is_waiting =
        |node: &&&Node| committed.member_role(node.id) == Some(&MemberRole::Learner { becomes_voter: true });
    if let Some(node) = members.iter().find(is_waiting) {
        return Err(format!("{} has not become a voter", node.id));
    }
    let mut leaders = Vec::new();
    let Some(last) = ledger.last().map(|entry| entry.position) else {
        return Err("nothing was ever committed".to_owned());
    };
    for node in members {
        let process = node.process.as_ref().ok_or_else(|| format!("{} does not run", node.id))?;
        if !committed.has(node.id, process.identity.disk) {
            return Err(format!("{} has another disk than {committed} says", node.id));
        }
        let replica = process.server.replica();
        let raft = replica.raft().ok_or_else(|| format!("{} has no cluster yet", node.id))?;
        if raft.configuration() != committed {
            return Err(format!("{} goes by {}, and {committed} is committed", node.id, raft.configuration()));
        }
        if raft.is_recovering() {
            return Err(format!("{} does not know that it lacks nothing", node.id));
        }
        if raft.role() == RoleName::Leader {
            leaders.push(node.id);
        }
        let (end, commit) = (raft.log().last_position(), raft.commit_index());
        if end != last || commit != last.index || replica.applied_index() != last.index {
            return Err(format!(
                "{} has a log up to {end}, committed {commit}, applied {}, and not up to {last}",
                node.id,
                replica.applied_index()
            ));
        }
        if replica.machine().store() != ledger.replica() {
            return Err(format!("{} has another state than the log gives", node.id));
        }
    }
    match leaders.as_slice() {
        [leader] => addresses::check_corrected(nodes, committed, *leader),
        [] => Err("there is no leader".to_owned()),
        several => Err(format!("{several:?} all lead")),
    }
}
