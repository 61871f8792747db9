//! Why a cluster cannot serve, as a pure function of what its nodes report.
//!
//! A node that does not respond to this client may still be in contact with its peers. So silent nodes are blamed only if no
//! node knows a leader.

use std::collections::BTreeMap;

use kv_client::internal::{NodeCondition, Overview};
use kv_store::api::NodeStatus;

use crate::server_texts::{Meaning, says};

/// Why a cluster cannot serve this client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outage {
    /// The endpoints lead to more than one cluster, so it is unknown which one is meant.
    SeveralClusters {
        /// The nodes of the cluster that has responded first.
        nodes: Vec<Member>,
        /// The endpoints of the others, by cluster ID.
        others: BTreeMap<String, Vec<String>>,
    },
    /// A new cluster waits for all of its listed nodes.
    NotFormed(Attendance),
    /// The only nodes that respond are still waiting to be added.
    NotJoined { id: u64 },
    /// Too few voters respond.
    NoMajority(Attendance),
    /// Enough voters run, but this one cannot be asked. The other nodes may have the same error with it.
    Rejecting { member: Member, error: String },
    /// Too few voters respond with their data. The others can rejoin only through a leader.
    LostData(Attendance),
    /// Enough voters respond, and yet there is no leader.
    NoElection(Attendance),
    /// There is a leader, but no endpoint knows it.
    CutOff {
        /// The ID of the first such endpoint.
        id: u64,
        role: String,
        leaderless_ms: Option<u64>,
        leader: Member,
    },
    /// A node knows the cause itself. Its text includes the cure.
    Trouble { id: u64, text: String },
}

/// Which voters respond, in a cluster without a leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Attendance {
    pub(crate) responding: usize,
    pub(crate) silent: Vec<Member>,
    /// Those that respond, but not with all that their disks have stored as members.
    pub(crate) without_data: Vec<Member>,
    /// Whether any of those has an old copy of its data.
    pub(crate) has_old_copy: bool,
    /// Whether there are other nodes, which do not count.
    pub(crate) has_others: bool,
    /// For how long no responding node has known a leader; `None` if they are too old to report it.
    pub(crate) leaderless_ms: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) id: u64,
    pub(crate) address: Option<String>,
}

impl Outage {
    /// Returns `None` if the reports show no cause.
    pub(crate) fn of(overview: &Overview) -> Option<Self> {
        // The nodes of the other clusters would pass for silent members.
        if !overview.foreign_endpoints.is_empty() {
            let nodes = reports(overview).filter(|(status, _)| status.cluster.is_some());
            let nodes = nodes.map(|(status, _)| Member::of(overview, status.id)).collect();
            return Some(Self::SeveralClusters { nodes, others: overview.foreign_endpoints.clone() });
        }

        match overview.cluster.leader {
            Some(leader) => Self::cut_off(overview, leader).or_else(|| Self::trouble(overview, leader)),
            None => Self::without_leader(overview),
        }
    }

    fn cut_off(overview: &Overview, leader: u64) -> Option<Self> {
        let endpoints = || reports(overview).filter(|(_, condition)| condition.is_endpoint);
        if endpoints().any(|(status, _)| status.leader.is_some()) {
            return None;
        }

        let (status, condition) = endpoints().next()?;
        Some(Self::CutOff {
            id: status.id,
            role: status.role.clone(),
            leaderless_ms: leaderless_ms(condition),
            leader: Member::of(overview, leader),
        })
    }

    /// The nodes that run, but cannot be asked.
    pub(super) fn rejections(overview: &Overview) -> impl Iterator<Item = Self> {
        let rejection =
            |(id, error): (&u64, &String)| Self::Rejecting { member: Member::of(overview, *id), error: error.clone() };
        overview.rejections.iter().map(rejection)
    }

    /// The cause that a node knows itself. To have no leader is a symptom, and not a cause.
    pub(super) fn trouble(overview: &Overview, id: u64) -> Option<Self> {
        let text = overview.conditions.get(&id)?.trouble.clone().filter(|text| !says(text, Meaning::NoLeader))?;
        Some(Self::Trouble { id, text })
    }

    fn without_leader(overview: &Overview) -> Option<Self> {
        let trouble = reports(overview).find_map(|(status, _)| Self::trouble(overview, status.id));

        // A node that is behind may have an outdated configuration. After a restart, its commit index may be that of an empty node.
        let (status, condition) = reports(overview)
            .max_by_key(|(status, _)| (status.cluster.is_some(), !status.members.is_empty(), status.commit_index))?;
        if status.members.is_empty() {
            return Some(trouble.unwrap_or(Self::NotJoined { id: status.id }));
        }

        let sets = voter_sets(status, condition)?;
        let attendances = sets.iter().map(|voters| Attendance::of(overview, voters, status.cluster.as_deref()));
        let attendance = attendances.max_by_key(Attendance::shortfall)?;
        let running = attendance.silent.iter().filter(|member| overview.rejections.contains_key(&member.id));
        if (1..=running.count()).contains(&attendance.shortfall()) {
            return Self::rejections(overview).next();
        }

        Some(if status.cluster.is_none() {
            Self::NotFormed(attendance)
        } else if attendance.shortfall() == 0 {
            trouble.unwrap_or(Self::NoElection(attendance))
        } else if attendance.without_data.is_empty() {
            Self::NoMajority(attendance)
        } else {
            Self::LostData(attendance)
        })
    }
}

impl Attendance {
    fn of(overview: &Overview, voters: &[u64], cluster: Option<&str>) -> Self {
        let responds = |id: &u64| overview.conditions.contains_key(id);
        let lacks_data = |status: &&NodeStatus| {
            // A node that knows why it is not a member has better advice.
            let is_new = status.members.is_empty() && Outage::trouble(overview, status.id).is_none();
            let is_other_disk = is_new || status.cluster.as_deref() != cluster || status.role == "displaced";
            is_other_disk || is_rolled_back(overview, status.id)
        };
        let statuses = reports(overview).map(|(status, _)| status).filter(|status| voters.contains(&status.id));

        Self {
            responding: voters.iter().filter(|id| responds(id)).count(),
            silent: voters.iter().filter(|id| !responds(id)).map(|id| Member::of(overview, *id)).collect(),
            without_data: statuses.filter(lacks_data).map(|status| Member::of(overview, status.id)).collect(),
            has_old_copy: voters.iter().any(|id| is_rolled_back(overview, *id)),
            has_others: overview.cluster.nodes.len() > voters.len(),
            leaderless_ms: overview.conditions.values().filter_map(leaderless_ms).min(),
        }
    }

    pub(crate) const fn voters(&self) -> usize {
        self.responding + self.silent.len()
    }

    pub(crate) const fn majority(&self) -> usize {
        self.voters() / 2 + 1
    }

    /// How many more voters a majority needs.
    pub(crate) const fn shortfall(&self) -> usize {
        self.majority().saturating_sub(self.responding - self.without_data.len())
    }
}

impl Member {
    pub(super) fn of(overview: &Overview, id: u64) -> Self {
        let node = overview.cluster.nodes.iter().find(|node| node.id == id);
        Self { id, address: node.and_then(|node| node.address.clone()) }
    }
}

/// The nodes that have responded.
pub(super) fn reports(overview: &Overview) -> impl Iterator<Item = (&NodeStatus, &NodeCondition)> {
    overview.cluster.nodes.iter().filter_map(|node| node.status.as_ref().zip(overview.conditions.get(&node.id)))
}

pub(super) fn is_rolled_back(overview: &Overview, id: u64) -> bool {
    let trouble = overview.conditions.get(&id).and_then(|condition| condition.trouble.as_ref());
    trouble.is_some_and(|text| says(text, Meaning::RolledBack))
}

fn leaderless_ms(condition: &NodeCondition) -> Option<u64> {
    condition.leaderless.as_ref().map(|leaderless| leaderless.lasted_ms)
}

/// The sets of which an election needs a majority each; `None` if the node does not report who votes.
fn voter_sets(status: &NodeStatus, condition: &NodeCondition) -> Option<Vec<Vec<u64>>> {
    if let Some(leaderless) = condition.leaderless.as_ref().filter(|leaderless| !leaderless.voter_sets.is_empty()) {
        return Some(leaderless.voter_sets.clone());
    }

    // A new cluster has only its list of members, and servers up to 0.1.4 report only the learners.
    let learners = if status.cluster.is_some() { condition.learners.as_deref()? } else { &[] };
    let voters: Vec<u64> = status.members.iter().map(|member| member.id).filter(|id| !learners.contains(id)).collect();
    (!voters.is_empty()).then(|| vec![voters])
}
