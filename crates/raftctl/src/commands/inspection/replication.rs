//! Replication that is slow or stuck, as `status` and `health` show it.

use std::collections::BTreeMap;

use kv_store::protocol::{CatchingUp, SlowReplication};

use crate::output::json::{Json, joined, json, optional};
use crate::output::units::{size, uptime};

/// What the nodes report. Both parts are empty while all is well.
#[derive(Debug, Default)]
pub(crate) struct Replication {
    /// By node ID: for how many ms it has waited for a commit.
    stalled_ms: BTreeMap<u64, u64>,
    /// The members that are behind the leader.
    catching_up: Vec<CatchingUp>,
}

impl Replication {
    /// Collects the reports, which are by node ID. A deposed leader's view of the members is outdated.
    pub(crate) fn of(mut reports: BTreeMap<u64, SlowReplication>, leader: Option<u64>) -> Self {
        let stalled_ms = reports.iter().filter_map(|(id, report)| Some((*id, report.commit_stall_ms?))).collect();
        let of_leader = leader.and_then(|id| reports.remove(&id));
        Self { stalled_ms, catching_up: of_leader.unwrap_or_default().catching_up }
    }

    /// The lines for `status`.
    pub(crate) fn text(&self) -> String {
        let stalled =
            self.stalled_ms.iter().map(|(id, stall_ms)| format!("stalled  node {id}: {}\n", stall(*stall_ms)));
        let behind = self.catching_up.iter().map(|member| format!("behind   node {}: {}\n", member.id, lag(member)));
        stalled.chain(behind).collect()
    }

    /// The fields for `status`.
    pub(crate) fn json(&self) -> Json {
        let catching_up: BTreeMap<_, _> = self.catching_up.iter().map(|member| (member.id, lag_json(member))).collect();
        joined([
            optional("stalled_ms", Some(&self.stalled_ms).filter(|stalled| !stalled.is_empty())),
            optional("catching_up", Some(catching_up).filter(|members| !members.is_empty())),
        ])
    }
}

/// `writes have waited for 7s without a commit`
fn stall(stall_ms: u64) -> String {
    format!("writes have waited for {} without a commit", uptime(stall_ms))
}

/// `has 4.0MiB of a snapshot of 12MiB, after 5s`
fn lag(member: &CatchingUp) -> String {
    let lasted = uptime(member.lasted_ms);
    match member.snapshot_bytes {
        Some((stored, total)) => format!("has {} of a snapshot of {}, after {lasted}", size(stored), size(total)),
        None => format!("lacks {} entries, after {lasted}", member.missing_entries),
    }
}

fn lag_json(member: &CatchingUp) -> Json {
    let snapshot = member.snapshot_bytes.map(|(stored, total)| json!({"stored_bytes": stored, "size_bytes": total}));
    json!({"missing_entries": member.missing_entries, "snapshot": snapshot, "lasted_ms": member.lasted_ms})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stalls_of_all_nodes_and_the_leaders_view_of_its_members_are_shown() {
        let member = |id, snapshot_bytes| CatchingUp { id, missing_entries: 80, snapshot_bytes, lasted_ms: 5_400 };
        let deposed = SlowReplication { commit_stall_ms: Some(7_000), catching_up: vec![member(5, None)] };
        let catching_up = vec![member(3, None), member(4, Some((40 << 20, 120 << 20)))];
        let leader = SlowReplication { commit_stall_ms: None, catching_up };
        let replication = Replication::of([(1, deposed), (2, leader)].into(), Some(2));
        assert_eq!(
            replication.text(),
            "stalled  node 1: writes have waited for 7s without a commit\n\
             behind   node 3: lacks 80 entries, after 5s\n\
             behind   node 4: has 40MiB of a snapshot of 120MiB, after 5s\n"
        );
        assert_eq!(
            replication.json().to_string(),
            concat!(
                r#"{"stalled_ms":{"1":7000},"catching_up":{"3":{"missing_entries":80,"snapshot":null,"lasted_ms":5400},"#,
                r#""4":{"missing_entries":80,"snapshot":{"stored_bytes":41943040,"size_bytes":125829120},"lasted_ms":5400}}}"#
            )
        );
    }
}
