//! An outage in one line: the cause, since when, and the next step. Addresses and roles are not escaped yet.
//!
//! The next step follows the last semicolon, as in the troubles that nodes report.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use super::diagnosis::{Attendance, Member, Outage};
use crate::output::units::uptime;

impl Display for Outage {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let sentence = match self {
            Self::SeveralClusters { nodes, others } => several_clusters(nodes, others),
            Self::NotFormed(attendance) => not_formed(attendance),
            Self::NotJoined { id } => {
                format!("node {id} has not joined a cluster yet; list a member in --endpoints, and check `member list`")
            }
            Self::NoMajority(attendance) => no_majority(attendance),
            Self::Rejecting { member, error } => {
                format!("{member} runs, but cannot be asked: {error}; correct that, and read the log of that node")
            }
            Self::LostData(attendance) => lost_data(attendance),
            Self::NoElection(attendance) => no_election(attendance),
            Self::CutOff { id, role, leader, .. } if matches!(role.as_str(), "removed" | "displaced") => {
                format!("node {id} was {role}, and the leader is {leader}; list the current members in --endpoints")
            }
            Self::CutOff { id, leaderless_ms, leader, .. } => format!(
                "the leader is {leader}, but node {id} has had no contact with it{}; add the leader to --endpoints, and \
                 check the link between them",
                duration(*leaderless_ms)
            ),
            Self::Trouble { id, text } => format!("node {id} reports that {text}"),
        };
        f.write_str(&sentence)
    }
}

impl Display for Member {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &self.address {
            Some(address) => write!(f, "node {} ({address})", self.id),
            None => write!(f, "node {}", self.id),
        }
    }
}

fn several_clusters(nodes: &[Member], others: &BTreeMap<String, Vec<String>>) -> String {
    let others = others.iter().map(|(cluster, addresses)| format!("cluster {cluster} has {}", addresses.join(", ")));

    format!(
        "the endpoints belong to different clusters: this one has {}, but {}; correct --endpoints, or after a restore keep \
         one cluster, and stop the other nodes, move their data aside and add them to it",
        list(nodes, "and"),
        Vec::from_iter(others).join(", and ")
    )
}

fn not_formed(attendance: &Attendance) -> String {
    let next_step = if attendance.silent.is_empty() {
        "check that they reach each other, and have the same --cluster".to_owned()
    } else {
        format!("start {}", list(&attendance.silent, "and"))
    };
    format!("the cluster has not formed yet: {}, and the first start needs all; {next_step}", count(attendance))
}

fn no_majority(attendance: &Attendance) -> String {
    format!(
        "{}, but a majority needs {}; no leader{}; start or reconnect {}",
        count(attendance),
        attendance.majority(),
        duration(attendance.leaderless_ms),
        some_of(&attendance.silent, attendance.shortfall())
    )
}

fn lost_data(attendance: &Attendance) -> String {
    let Attendance { silent, without_data, .. } = attendance;
    let next_step = match attendance.shortfall().saturating_sub(silent.len()) {
        0 => format!("start or reconnect {}", some_of(silent, attendance.shortfall())),
        disks => {
            let others = if silent.is_empty() { String::new() } else { format!(", and start {}", list(silent, "and")) };
            format!(
                "waiting does not help, so restart {} on the former disk if it still exists{others}",
                some_of(without_data, disks)
            )
        }
    };

    let lack =
        if attendance.has_old_copy { "without the latest data (a disk was rolled back)" } else { "without the data" };
    format!(
        "{}, but {} came back {lack} and cannot vote, and a majority needs {}; {next_step}",
        count(attendance),
        list(without_data, "and"),
        attendance.majority()
    )
}

/// `2 of node 1, node 2 and node 3`
fn some_of(members: &[Member], wanted: usize) -> String {
    match wanted {
        1 => list(members, "or"),
        all if all == members.len() => list(members, "and"),
        some => format!("{some} of {}", list(members, "and")),
    }
}

fn no_election(attendance: &Attendance) -> String {
    format!(
        "{}, which is a majority, but there has been no leader{}; if that lasts, check the links between the nodes, their \
         certificates and their disks",
        count(attendance),
        duration(attendance.leaderless_ms)
    )
}

/// `1 of 3 nodes responds`
fn count(attendance: &Attendance) -> String {
    let noun = if attendance.has_others { "voters" } else { "nodes" };
    let verb = if attendance.responding == 1 { "responds" } else { "respond" };
    format!("{} of {} {noun} {verb}", attendance.responding, attendance.voters())
}

/// The time is a lower bound, because a node counts only from its own start.
fn duration(lasted_ms: Option<u64>) -> String {
    match lasted_ms {
        Some(lasted_ms @ ..1_000) => format!(" for at least {lasted_ms}ms"),
        Some(lasted_ms) => format!(" for at least {}", uptime(lasted_ms)),
        None => String::new(),
    }
}

/// `node 1, node 2 or node 3`
pub(super) fn list(members: &[Member], conjunction: &str) -> String {
    let mut names: Vec<String> = members.iter().map(Member::to_string).collect();
    let last = names.pop().unwrap_or_default();
    if names.is_empty() { last } else { format!("{} {conjunction} {last}", names.join(", ")) }
}
