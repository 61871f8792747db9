//! What a client may request beside a result: when the returned keys expire, the keys of leases, the addresses of members,
//! and the members that block a higher feature level.
//!
//! The request is in the payload of the request's frame, the details are in that of the response's. The first release
//! ignores and sends neither: its servers return no details, and its clients get none.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{AnnexStatus, NodeMemory, NodeStatistics};
use crate::encoding::encoded;
use crate::model::{LeaseId, Roster};

/// What a request wants beside its result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReadOptions {
    /// The [`Details`].
    pub details: bool,
}

impl ReadOptions {
    /// Requests the details.
    #[must_use]
    pub const fn with_details() -> Self {
        Self { details: true }
    }

    /// The payload of a request; empty if nothing is requested.
    #[must_use]
    pub fn to_payload(self) -> Bytes {
        if self == Self::default() { Bytes::new() } else { encoded(&self) }
    }

    /// Reads the payload of a request. An unreadable one requests nothing.
    #[must_use]
    pub fn from_payload(payload: &[u8]) -> Self {
        postcard::from_bytes(payload).unwrap_or_default()
    }
}

/// The details of the keys, leases or members in a result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Details {
    /// The expiry of each key, in order; `None` if the key does not expire.
    pub expiries: Vec<Option<Expiry>>,
    /// For each lease, in order, its first keys: at most 100, and fewer where they are long.
    pub lease_keys: Vec<Vec<Bytes>>,
    /// The addresses of each member, by ID.
    pub members: Vec<MemberAddresses>,
    /// The cluster's feature level, as far as the responding node knows. Only with its status.
    pub feature_level: Option<LevelStatus>,
    /// The main metrics of the responding node. Only with its status.
    pub statistics: Option<Box<NodeStatistics>>,
    /// The memory of the responding node. Only with its status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory: Option<Box<NodeMemory>>,
    /// For a gateway. Only with the node's status.
    #[serde(skip)]
    pub notes: Option<Box<ClusterNotes>>,
    /// For `raftctl`. Only with the node's status.
    #[serde(skip)]
    pub annex: Option<Box<AnnexStatus>>,
    /// For `raftctl`. Only with the node's status, while replication is slow.
    #[serde(skip)]
    pub replication: Option<Box<SlowReplication>>,
    /// For `raftctl`: why the node cannot serve its clients. Only with its status.
    #[serde(skip)]
    pub trouble: Option<String>,
    /// For `raftctl`. Only with the node's status, while it knows no leader.
    #[serde(skip)]
    pub leaderless: Option<Box<Leaderless>>,
    /// For `raftctl` and a gateway. Only with the node's status.
    #[serde(skip)]
    pub own_data: Option<Box<OwnData>>,
    /// Whether the node listens on a network address, and refuses the clients there for lack of users. Only with its status.
    #[serde(skip)]
    pub refuses_other_hosts: bool,
}

/// What a node says of its own copy of the data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnData {
    /// Until it has caught up with a leader since its start: how many entries of its log its state lacks.
    pub later_entries: Option<u64>,
    /// Whether users are enabled in its state.
    pub has_users: bool,
    /// The folders in its data directory that hold what it has given up.
    pub folders_set_aside: Vec<String>,
}

/// What a node without a leader is waiting for. For `raftctl`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leaderless {
    /// For how long it has known no leader, at most since its start.
    pub lasted_ms: u64,
    /// An election needs a majority of each set. There are two in a joint configuration, and none without a configuration.
    pub voter_sets: Vec<Vec<u64>>,
}

/// Replication that is slow or stuck, as one node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlowReplication {
    /// For how long entries have waited without any commit, if that is too long.
    pub commit_stall_ms: Option<u64>,
    /// If the node leads: the members that are behind.
    pub catching_up: Vec<CatchingUp>,
}

/// A member that is behind its leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CatchingUp {
    /// The member.
    pub id: u64,
    /// How many committed entries it lacks.
    pub missing_entries: u64,
    /// If it is being sent a snapshot: how many bytes it has stored, and the size of the snapshot.
    pub snapshot_bytes: Option<(u64, u64)>,
    /// For how long it has been behind.
    pub lasted_ms: u64,
}

/// What a node knows of its cluster without asking the leader.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterNotes {
    /// The roster.
    pub roster: Roster,
    /// The members without a vote.
    pub learners: Vec<u64>,
    /// Whether the node rejects writes because the quota, its memory or its disk is full.
    pub is_full: bool,
}

/// A cluster's feature level: what all its members support, and use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LevelStatus {
    /// The level in effect.
    pub level: u32,
    /// The highest that the responding node supports.
    pub supported: u32,
    /// The members that block that one, by ID.
    pub blocked_by: Vec<LevelBlocker>,
}

impl LevelStatus {
    /// The cluster is at `level`, and `blocked_by` keeps it from `supported`.
    #[must_use]
    pub const fn new(level: u32, supported: u32, blocked_by: Vec<LevelBlocker>) -> Self {
        Self { level, supported, blocked_by }
    }
}

/// A member that blocks a higher feature level.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LevelBlocker {
    /// The member.
    pub id: u64,
    /// The reason, as `raftctl status` prints it: `old_version`, `held`, `not_met`, `not_compared`, `membership_change`. Later versions
    /// may have more reasons.
    pub reason: String,
}

impl LevelBlocker {
    /// Member `id`, for this reason.
    #[must_use]
    pub fn new(id: u64, reason: impl Into<String>) -> Self {
        Self { id, reason: reason.into() }
    }
}

/// The addresses of a member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MemberAddresses {
    /// The member.
    pub id: u64,
    /// For peers, as in the configuration: `HOST:PORT`.
    pub peers: String,
    /// For clients; `None` if the responding node has not met it since its start.
    pub clients: Option<String>,
}

impl MemberAddresses {
    /// The addresses of member `id`.
    #[must_use]
    pub const fn new(id: u64, peers: String, clients: Option<String>) -> Self {
        Self { id, peers, clients }
    }
}

/// The expiry of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Expiry {
    /// How long the key has left, in milliseconds of cluster time since the latest command.
    pub left_ms: u64,
    /// The lease that it expires with; `None` if it has its own TTL.
    pub lease: Option<LeaseId>,
}

impl Expiry {
    /// An expiry in `left_ms` milliseconds, with `lease` if the key is attached to a granted one.
    #[must_use]
    pub const fn new(left_ms: u64, lease: Option<LeaseId>) -> Self {
        Self { left_ms, lease }
    }
}

impl Details {
    /// The details of a result about members.
    #[must_use]
    pub fn of_members(members: Vec<MemberAddresses>) -> Self {
        Self { members, ..Self::default() }
    }

    /// The same, with the cluster's feature level.
    #[must_use]
    pub fn with_feature_level(self, level: LevelStatus) -> Self {
        Self { feature_level: Some(level), ..self }
    }

    /// The payload of a response.
    #[must_use]
    pub fn to_payload(&self) -> Bytes {
        let Self { notes, annex, replication, trouble, leaderless, own_data, refuses_other_hosts, .. } = self;

        // Only the last fields can be omitted.
        let hidden = match (notes, annex, replication, trouble, leaderless, own_data) {
            all if *refuses_other_hosts => encoded(&(all, true)),
            (None, None, None, None, None, None) => return encoded(self),
            (notes, None, None, None, None, None) => encoded(notes),
            (notes, annex, None, None, None, None) => encoded(&(notes, annex)),
            (notes, annex, replication, None, None, None) => encoded(&(notes, annex, replication)),
            (notes, annex, replication, trouble, None, None) => encoded(&(notes, annex, replication, trouble)),
            (.., None) => encoded(&(notes, annex, replication, trouble, leaderless)),
            all => encoded(&all),
        };
        let public = if self.memory.is_some() { encoded(self) } else { encoded(&(self, &self.memory)) };
        [public, hidden].concat().into()
    }

    /// Reads the payload of a response; `None` if the server sent no details.
    #[must_use]
    pub fn from_payload(payload: &[u8]) -> Option<Self> {
        let ((expiries, lease_keys, members), later) = postcard::take_from_bytes(payload).ok()?;
        // Earlier versions do not send these fields.
        let (feature_level, later) = postcard::take_from_bytes(later).unwrap_or_default();
        let (statistics, later) = postcard::take_from_bytes(later).unwrap_or_default();
        let (memory, later) = postcard::take_from_bytes(later).unwrap_or_default();
        let (notes, later) = postcard::take_from_bytes(later).unwrap_or_default();
        let (annex, later) = postcard::take_from_bytes(later).unwrap_or_default();
        let (replication, later) = postcard::take_from_bytes(later).unwrap_or_default();
        let (trouble, later) = postcard::take_from_bytes(later).unwrap_or_default();
        let (leaderless, later) = postcard::take_from_bytes(later).unwrap_or_default();
        let (own_data, later) = postcard::take_from_bytes(later).unwrap_or_default();
        let refuses_other_hosts = postcard::from_bytes(later).unwrap_or_default();
        Some(Self {
            expiries,
            lease_keys,
            members,
            feature_level,
            statistics,
            memory,
            notes,
            annex,
            replication,
            trouble,
            leaderless,
            own_data,
            refuses_other_hosts,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Servers and clients before and after the feature level and the statistics were added to the details.
    #[test]
    fn details_with_fewer_or_more_fields_are_read() {
        let members = vec![MemberAddresses::new(1, "p:1".into(), Some("c:1".into()))];
        let earlier = encoded(&(Vec::<Option<Expiry>>::new(), Vec::<Vec<Bytes>>::new(), &members));
        assert_eq!(earlier[..], *b"\0\0\x01\x01\x03p:1\x01\x03c:1");
        assert_eq!(Details::from_payload(&earlier), Some(Details::of_members(members.clone())));

        let level = LevelStatus::new(0, 1, vec![LevelBlocker::new(3, "held")]);
        let details = Details::of_members(members).with_feature_level(level);
        let earlier = [&earlier[..], b"\x01\0\x01\x01\x03\x04held"].concat();
        assert_eq!(Details::from_payload(&earlier).as_ref(), Some(&details));

        let statistics = NodeStatistics {
            incarnation: 1,
            uptime_ms: 2,
            not_ready: Some("a".into()),
            writes: vec![(3, 4)],
            reads: vec![(5, 6)],
            fsyncs: vec![],
            failed_requests: 7,
            lag_entries: 8,
            clients: 9,
            watches: 10,
            cpu_ms: 11,
            resident_bytes: Some(12),
            data_bytes: Some(13),
            available_bytes: None,
            keys: 14,
            live_bytes: 15,
            quota_bytes: Some(16),
            history_bytes: 17,
            max_history_bytes: 18,
        };
        let details = Details { statistics: Some(Box::new(statistics)), ..details };
        let payload = details.to_payload();
        let added = [1, 1, 2, 1, 1, b'a', 1, 3, 4, 1, 5, 6, 0, 7, 8, 9, 10, 11, 1, 12, 1, 13, 0, 14, 15, 1, 16, 17, 18];
        assert_eq!(payload[..], *[&earlier[..], &added].concat());
        assert_eq!(Details::from_payload(&[&payload[..], b"\x07"].concat()).as_ref(), Some(&details));

        let memory = NodeMemory {
            limit_bytes: Some(1),
            resident_bytes: 2,
            key_bytes: 3,
            history_bytes: 4,
            log_bytes: 5,
            is_short: true,
        };
        let details = Details { memory: Some(Box::new(memory)), ..details };
        assert_eq!(details.to_payload()[..], *[&payload[..], &[1, 1, 1, 2, 3, 4, 5, 1]].concat());
        let notes = Some(Box::new(ClusterNotes { learners: vec![4], ..ClusterNotes::default() }));
        let with_notes = Details { notes, ..details.clone() };
        let annex = Some(Box::new(AnnexStatus { keys: 8, size_bytes: 9, ..AnnexStatus::default() }));
        let with_annex = Details { annex, ..with_notes.clone() };
        assert_eq!(with_annex.to_payload()[..], *[&with_notes.to_payload()[..], &[1, 0, 0, 8, 9]].concat());
        let replication = Some(Box::new(SlowReplication { commit_stall_ms: Some(6), catching_up: Vec::new() }));
        let with_replication = Details { replication, ..with_annex.clone() };
        assert_eq!(with_replication.to_payload()[..], *[&with_annex.to_payload()[..], &[1, 1, 6, 0]].concat());
        let with_trouble = Details { trouble: Some("a".into()), ..with_annex.clone() };
        assert_eq!(with_trouble.to_payload()[..], *[&with_annex.to_payload()[..], &[0, 1, 1, b'a']].concat());
        let leaderless = Some(Box::new(Leaderless { lasted_ms: 9, voter_sets: vec![vec![3, 4]] }));
        let without_leader = Details { leaderless, ..with_trouble.clone() };
        assert_eq!(without_leader.to_payload()[..], *[&with_trouble.to_payload()[..], &[1, 9, 1, 2, 3, 4]].concat());
        let own_data = OwnData { later_entries: Some(5), has_users: true, folders_set_aside: vec!["f".into()] };
        let with_own_data = Details { own_data: Some(Box::new(own_data)), ..without_leader.clone() };
        assert_eq!(
            with_own_data.to_payload()[..],
            *[&without_leader.to_payload()[..], &[1, 1, 5, 1, 1, 1, b'f']].concat()
        );
        let refusing = Details { refuses_other_hosts: true, ..with_own_data.clone() };
        assert_eq!(refusing.to_payload()[..], *[&with_own_data.to_payload()[..], &[1]].concat());
        for details in [
            refusing,
            with_own_data,
            without_leader,
            with_trouble,
            with_replication,
            details,
            Details { notes: None, ..with_annex.clone() },
            with_annex,
            Details { memory: None, ..with_notes.clone() },
            with_notes,
        ] {
            assert_eq!(Details::from_payload(&details.to_payload()), Some(details));
        }
    }
}
