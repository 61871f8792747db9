//! The headers of the frames that clients and servers exchange. A wire format: variants are only ever appended.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::encoding::Unreadable;
use crate::model::{Refusal, Revision, StateHash};
use crate::plain::{Answer, Outcome, Query, WatchTarget};

/// A request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// Chosen by the client, unique among its requests in flight on the connection; the response repeats it.
    pub id: u64,
    /// How long the client waits, from the server's receipt, in milliseconds. The server responds by then.
    pub timeout_ms: u32,
    /// What is requested.
    pub body: RequestBody,
}

/// What a client requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestBody {
    /// Apply the envelope in the frame's payload. A follower forwards it to the leader.
    Write,
    /// Read the store.
    Read {
        /// The query.
        query: Query,
        /// The consistency.
        consistency: Consistency,
    },
    /// Return this node's status, without contacting other nodes.
    NodeStatus,
    /// Return this node's state hash, at `revision` or at its current one.
    StateHash {
        /// The revision; kept for the latest ones only.
        revision: Option<Revision>,
    },
    /// Transfer the leadership. A follower forwards the request to the leader; the response comes when the new leader is known.
    TransferLeadership {
        /// The new leader; `None` for the most up-to-date follower.
        to: Option<u64>,
    },
    /// List the members, after every change that was acknowledged before.
    Members,
    /// Change the membership. Only the leader does that; any other node names it.
    ChangeMembers {
        /// The change.
        change: MemberChange,
    },
    /// Read the store at a past revision. A node that has reached it responds at once, as the past never changes.
    /// Any other asks the leader first, and rejects a future revision ([`RequestErrorKind::Invalid`]).
    ReadAt {
        /// The query.
        query: Query,
        /// The revision.
        revision: Revision,
    },
    /// Watch changes, from now or from a revision on. They come in [`Push`]es, until the response says why the watch has ended. Any
    /// node serves it from its own history.
    Watch {
        /// Whose changes.
        target: WatchTarget,
        /// The first revision to deliver; `None`: the one after the present one, and after every write acknowledged
        /// before.
        from: Option<Revision>,
        /// Include the value before each change.
        previous: bool,
    },
    /// End a watch of this connection.
    Unwatch {
        /// The request that started it.
        id: u64,
    },
    /// Return the node's whole state, in pieces: a backup. Joined they are one snapshot of the store.
    Backup {
        /// Which piece.
        part: BackupPart,
    },
}

/// A piece of a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupPart {
    /// The first, of the present state.
    Begin {
        /// The consistency of that state.
        consistency: Consistency,
    },
    /// The first, after [`Backup::Pending`].
    First {
        /// Its `covers`.
        covers: u64,
    },
    /// The one after another piece.
    Next(BackupPlace),
}

/// The position in a backup. It has a meaning only for the node that sent it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupPlace {
    /// The term of the last included entry of the node's snapshot.
    pub term: u64,
    /// The index of that entry.
    pub index: u64,
    /// The offset of the next chunk in the snapshot's file.
    pub offset: u64,
    /// The running checksum before it.
    pub checksum: u32,
    /// How many chunks there were before it.
    pub chunks: u64,
    /// How many bytes of the backup there were before it.
    pub data_bytes: u64,
}

/// The response to [`RequestBody::Backup`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Backup {
    /// The node is taking a snapshot. Request [`BackupPart::First`] in a moment.
    Pending {
        /// The index that it includes at least.
        covers: u64,
    },
    /// A piece.
    Piece {
        /// Its bytes.
        data: Bytes,
        /// About how many bytes the whole backup has.
        total_bytes: u64,
        /// The position after it; `None` after the last.
        next: Option<BackupPlace>,
    },
}

/// A message before the response, for a request that continues. Events are in the frame's payload: encoded once, however many
/// watches get them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Push {
    /// The request's ID.
    pub id: u64,
    /// The message.
    pub body: PushBody,
}

/// A message to a watch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PushBody {
    /// The watch has begun, when the node was at this revision.
    Watching {
        /// The revision of the latest change there.
        revision: Revision,
    },
    /// The payload is a list of [`WatchEvent`](crate::api::WatchEvent)s, in order.
    Events,
    /// The watch has every change up to this revision, and may resume after it, even if its keys have not changed for long.
    Progress {
        /// The revision.
        revision: Revision,
    },
}

/// A change of the membership.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemberChange {
    /// Add a joining node as a learner.
    Add {
        /// Its ID.
        id: u64,
        /// Its address for peers, `HOST:PORT`.
        address: String,
        /// Promote it to a voter once it has caught up; the response comes then.
        becomes_voter: bool,
    },
    /// Promote a learner that has caught up to a voter.
    Promote {
        /// Its ID.
        id: u64,
    },
    /// Remove a member.
    Remove {
        /// Its ID.
        id: u64,
    },
}

/// The consistency of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Consistency {
    /// Returns every write that was acknowledged before the read began (§6.4).
    Linearizable,
    /// As linearizable; cheaper if the cluster has leases enabled.
    Lease,
    /// Returns the local state of this node, possibly stale.
    Local,
    /// Returns the local state of this node, once it has reached this revision. With the newest revision that a client has seen,
    /// its reads are monotonic, whichever node it uses.
    LocalFrom {
        /// The least revision.
        revision: Revision,
    },
}

/// A response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Response {
    /// The request's ID.
    pub id: u64,
    /// The leader, for the client's next request, if this node knows one and it is another node.
    pub leader: Option<NodeAddress>,
    /// The result.
    pub body: Result<ResponseBody, RequestError>,
}

/// A node's address for clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeAddress {
    /// The node's ID.
    pub id: u64,
    /// `HOST:PORT`.
    pub address: String,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ResponseBody {
    /// The write was applied, or refused by the store (the same on every replica).
    Written(Result<Outcome, Refusal>),
    /// The result of a read.
    Answer(Answer),
    /// The node's status.
    NodeStatus(NodeStatus),
    /// The state hash at `revision`, or `None` if that is no longer kept, or not reached yet.
    StateHash {
        /// The requested revision, or the current one.
        revision: Revision,
        /// The hash.
        hash: Option<StateHash>,
    },
    /// The leadership was transferred, or the node was the leader already.
    Leadership(Leadership),
    /// The members.
    Members(Members),
    /// The watch has ended, as requested.
    Unwatched,
    /// A part of a backup.
    Backup(Backup),
}

/// The members of the cluster, by ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    /// The voters; during a change of voters, the old and the new ones.
    pub voters: Vec<u64>,
    /// The learners: they receive all writes and do not vote.
    pub learners: Vec<u64>,
    /// The store's revision at the node that responds.
    pub revision: Revision,
}

/// The leader of a term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leadership {
    /// The leader.
    pub leader: u64,
    /// Its term.
    pub term: u64,
}

/// The status of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    /// The node.
    pub id: u64,
    /// The cluster, once formed: 32 hexadecimal digits.
    pub cluster: Option<String>,
    /// Its role, as `raftctl status` prints it: `leader`, `follower`, `candidate`, `pre_candidate`, ..
    pub role: String,
    /// Its term.
    pub term: u64,
    /// The leader it knows.
    pub leader: Option<u64>,
    /// Its commit index.
    pub commit_index: u64,
    /// The index it has applied.
    pub applied_index: u64,
    /// The store's revision there.
    pub revision: Revision,
    /// The last change of leader that it saw, and why.
    pub last_change: Option<LeaderChange>,
    /// All members it knows, itself included, by ID, with the address for clients if it is known.
    pub members: Vec<MemberAddress>,
}

/// A member with its address for clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberAddress {
    /// The member's ID.
    pub id: u64,
    /// `HOST:PORT` for clients; `None` until this node has met it.
    pub address: Option<String>,
}

/// A change of leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaderChange {
    /// The new leader's term.
    pub term: u64,
    /// The reason for the election, as far as this node knows.
    pub reason: String,
}

/// Why a request has no result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct RequestError {
    /// The class, which decides the client's next step and the exit code of `raftctl`.
    pub kind: RequestErrorKind,
    /// What happened, and what to do.
    pub message: String,
    /// For a change: `false` only if it was not applied and never will be.
    pub maybe_applied: bool,
}

impl RequestError {
    /// The refusal of a client on another host that has not proven who it is, by a node without users.
    #[must_use]
    pub fn other_host() -> Self {
        let message = "this node has no users, so it serves only its own host; enable users there, use a client certificate, \
                       or on a private network start the nodes with --insecure";
        Self { kind: RequestErrorKind::Denied, message: message.to_owned(), maybe_applied: false }
    }
}

/// The classes of [`RequestError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RequestErrorKind {
    /// No leader is known: there is an election, no quorum, or a cluster that is still forming. Worth a retry.
    NoLeader,
    /// The leader changed while the write was pending. Worth a retry, under the same session and sequence.
    LeaderChanged,
    /// There was no result within the request's timeout.
    Timeout,
    /// A limit is reached; nothing was done.
    Overloaded,
    /// Larger than this server accepts.
    TooLarge,
    /// Not a request this server understands.
    Invalid,
    /// The server is shutting down. Worth a retry at another node.
    Stopping,
    /// Another change of the same kind is in progress; nothing was done.
    Conflict,
    /// No node is eligible to become leader; nothing was done.
    NoSuccessor,
    /// The transfer target was not elected in time. It may be later.
    NotElected,
    /// The servers' disks are full; nothing was done. Reads are served.
    NoSpace,
    /// The cluster's state does not allow that change of the membership; nothing was done. It may later.
    NotReady,
    /// The requested revision is compacted.
    Compacted {
        /// The oldest one that can be read, or watched from.
        oldest: Revision,
    },
    /// The user lacks a right, or the credentials are rejected. Sent by [`RequestError::to_wire`].
    Denied,
    /// The connection has no user, or not any more. Worth a retry after authenticating. Sent in the same way.
    Unauthenticated,
}

impl RequestError {
    /// Returns the error for the header of a response, and its payload. Older clients close the connection at a kind
    /// that they do not know. So the header says `Invalid`, and the payload, which they ignore, has the real kind.
    pub fn to_wire(self) -> (Self, Bytes) {
        if !matches!(self.kind, RequestErrorKind::Denied | RequestErrorKind::Unauthenticated) {
            return (self, Bytes::new());
        }
        let payload = postcard::to_vec(&self.kind).expect("only memory is written to");
        (Self { kind: RequestErrorKind::Invalid, ..self }, payload.into())
    }
}

impl Response {
    /// Reads the frame of a response, with the real kind of its error ([`RequestError::to_wire`]).
    ///
    /// # Errors
    /// If the header is no response.
    pub fn decode(header: &[u8], payload: &[u8]) -> Result<Self, Unreadable> {
        let mut response: Self = postcard::from_bytes(header)?;
        if let Err(error) = &mut response.body {
            error.kind = postcard::from_bytes(payload).unwrap_or(error.kind);
        }
        Ok(response)
    }
}
