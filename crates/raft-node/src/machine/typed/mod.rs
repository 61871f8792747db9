//! Commands and state as serde types, applied exactly once (ADR 0065).
//!
//! | module | has |
//! |---|---|
//! | `format` | commands, replies and snapshots as bytes |
//! | `sessions` | the replicas' table of applied requests |
//! | `error` | why a call has no reply |
//! | `state_hash` | the hash of a serde value |

mod error;
pub(crate) mod format;
mod sessions;
mod state_hash;

use std::io;

use bytes::{Bytes, BytesMut};
use raft_core::{ClusterTime, LogIndex};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub use self::error::CallError;
pub use self::format::EncodedReply;
pub(crate) use self::format::describe;
use self::format::{Envelope, Outcome, Request};
use self::sessions::{Admission, Sessions, StoredSession};
use crate::machine::committed::Committed;
use crate::machine::feature_levels::FeatureLevels;
use crate::machine::label::Label;
use crate::machine::{Need, RestoreError, StateMachine};

/// A replicated state in memory, with its commands. It runs as [`Typed`], which adds exactly-once retries, snapshots and the
/// comparison of replicas.
///
/// The state is encoded at once for a snapshot, and the node does nothing else meanwhile. So it should have some tens of
/// megabytes at most. For more, implement [`DurableMachine`](crate::DurableMachine) or [`StateMachine`].
///
/// # Versions
/// Commands, replies and state are stored as MessagePack, with the names of their fields and variants. A later version of the program
/// can therefore add variants, and fields with `#[serde(default)]`. It must also support a higher [level](App::feature_levels),
/// and use what is new only from that level on. The cluster rises to it once all nodes are upgraded.
///
/// As in JSON, `Some(None)` and `Some(())` are decoded as `None`.
pub trait App: Serialize + DeserializeOwned + Send + 'static {
    /// A change of the state.
    type Command: Serialize + DeserializeOwned + Send;
    /// What the caller of a command gets. Encoded, it may have 4 MiB.
    type Reply: Serialize + DeserializeOwned + Send;

    /// Applies a committed command, on every replica.
    ///
    /// The result must depend only on the state and the arguments: not on a clock, on random numbers or on the order in a `HashMap`.
    /// Reject an invalid command in the reply, since a panic would stop all nodes.
    fn apply(&mut self, command: Self::Command, entry: Committed) -> Self::Reply;

    /// The feature levels that this version of the program supports.
    ///
    /// Default: level 0, for the first version.
    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::default()
    }

    /// The feature level that has introduced `command`. No node decodes or applies it while the cluster is below that.
    ///
    /// Default: 0.
    fn level_of(_command: &Self::Command) -> u32 {
        0
    }
}

/// Runs an [`App`]. Start a [`Node`](crate::Node) with it, and send commands with [`Handle::call`](crate::Handle::call).
#[derive(Debug, Default)]
pub struct Typed<A> {
    app: A,
    sessions: Sessions,
    /// How many commands the app has applied.
    revision: u64,
    applied: LogIndex,
    level: u32,
    /// Not a part of the replicated state.
    need: Option<Need>,
}

/// The header of a snapshot. The app's state follows.
#[derive(Debug, Serialize, Deserialize)]
struct SnapshotHeader {
    revision: u64,
    applied: u64,
    sessions: Vec<StoredSession>,
}

impl<A: App> Typed<A> {
    /// Takes the state before the first command, which must be the same on all nodes.
    pub fn new(app: A) -> Self {
        Self { app, sessions: Sessions::default(), revision: 0, applied: LogIndex(0), level: 0, need: None }
    }

    /// The state.
    pub const fn app(&self) -> &A {
        &self.app
    }

    /// Encodes a command for the [test cluster](crate::testing) or a [`Service`](crate::Service). It is applied as often as it is
    /// proposed.
    ///
    /// # Errors
    /// If it does not survive encoding and decoding.
    pub fn encode(command: &A::Command) -> Result<Bytes, CallError> {
        let body = encode_checked::<A>(command)?;
        Ok(format::command(&Envelope::Command { level: A::level_of(command), request: None }, &body))
    }

    /// # Errors
    /// If this version of the program cannot decode the command. Skipping it would make this replica diverge.
    fn execute(&mut self, entry: Committed, bytes: &[u8]) -> Result<EncodedReply, String> {
        self.sessions.expire(entry.stamp);
        let outcome = match format::split(bytes) {
            None => Outcome::NotTyped,
            Some((Envelope::OpenSession, _)) => Outcome::Opened(self.sessions.open(entry.index, entry.stamp)),
            Some((Envelope::Command { level, .. }, _)) if level > entry.level => {
                self.need = Some(Need::HigherLevel);
                Outcome::BelowLevel(entry.level)
            }
            Some((Envelope::Command { request: None, .. }, body)) => return self.run(entry, body),
            Some((Envelope::Command { request: Some(request), .. }, body)) => {
                return self.run_once(entry, request, body);
            }
        };
        Ok(EncodedReply::of(&outcome))
    }

    fn run_once(&mut self, entry: Committed, request: Request, body: &[u8]) -> Result<EncodedReply, String> {
        match self.sessions.admit(request, entry.stamp) {
            Admission::Fresh => self.run(entry, body).inspect(|reply| self.sessions.keep(request, reply.clone())),
            Admission::Repeated(reply) => Ok(reply),
            Admission::Expired => Ok(EncodedReply::of(&Outcome::Expired)),
        }
    }

    fn run(&mut self, entry: Committed, body: &[u8]) -> Result<EncodedReply, String> {
        let command = format::decode(body).map_err(|error| {
            format!(
                "the command at index {} cannot be decoded: {error}; start a version of the program that knows it, and give new \
                 commands a level with `App::level_of`",
                entry.index
            )
        })?;
        self.revision += 1;
        Ok(EncodedReply::applied(&self.app.apply(command, entry)))
    }
}

/// In the log, a command that cannot be decoded would stop every node.
pub(crate) fn encode_checked<A: App>(command: &A::Command) -> Result<Vec<u8>, CallError> {
    let encoded = format::encode(command).map_err(CallError::InvalidCommand)?;
    format::decode::<A::Command>(&encoded).map_err(CallError::InvalidCommand)?;
    Ok(encoded)
}

impl<A: App> StateMachine for Typed<A> {
    /// The bytes that are not written yet.
    type Snapshot = Result<Bytes, String>;
    type Reply = EncodedReply;

    fn apply(&mut self, index: LogIndex, stamp: ClusterTime, command: &Bytes) -> EncodedReply {
        self.apply_slice(index, stamp, command, usize::MAX).unwrap_or_else(|| panic!("{:?}", self.need))
    }

    fn apply_slice(&mut self, index: LogIndex, stamp: ClusterTime, command: &Bytes, _: usize) -> Option<EncodedReply> {
        match self.execute(Committed { index, stamp, level: self.level }, command) {
            Ok(reply) => {
                self.applied = index;
                Some(reply)
            }
            Err(reason) => {
                self.need = Some(Need::Stop(reason));
                None
            }
        }
    }

    fn label(command: &Bytes) -> Label {
        let Some((Envelope::Command { request: Some(request), .. }, _)) = format::split(command) else {
            return Label::default();
        };
        Label { session: request.session.index, sequence: Some(request.sequence), ..Label::default() }
    }

    fn need(&self) -> Option<&Need> {
        self.need.as_ref()
    }

    fn feature_levels(&self) -> FeatureLevels {
        self.app.feature_levels()
    }

    fn raise_feature_level(&mut self, level: u32) {
        self.level = level;
        self.need = None;
    }

    fn revision(&self) -> u64 {
        self.revision
    }

    fn applied_index(&self) -> Option<LogIndex> {
        Some(self.applied)
    }

    fn state_hash(&self) -> Option<u128> {
        // During an upgrade, the other version may have other fields.
        let is_cluster_version = self.level == self.app.feature_levels().supported;
        is_cluster_version.then(|| state_hash::of(&(self.revision, &self.app))).flatten()
    }

    fn begin_snapshot(&mut self) -> Self::Snapshot {
        let header =
            SnapshotHeader { revision: self.revision, applied: self.applied.0, sessions: self.sessions.to_stored() };
        format::snapshot(&header, &self.app)
    }

    fn snapshot_chunk(&mut self, rest: &mut Self::Snapshot, budget_bytes: usize) -> Option<Bytes> {
        self.try_snapshot_chunk(rest, budget_bytes).unwrap_or_else(|error| panic!("{error}"))
    }

    fn try_snapshot_chunk(&mut self, rest: &mut Self::Snapshot, budget_bytes: usize) -> io::Result<Option<Bytes>> {
        let rest = rest.as_mut().map_err(|reason| io::Error::other(reason.clone()))?;
        let chunk = rest.split_to(rest.len().min(budget_bytes.max(1)));
        Ok((!chunk.is_empty()).then_some(chunk))
    }

    fn restore(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Self, RestoreError> {
        let mut bytes = BytesMut::new();
        chunks.for_each(|chunk| bytes.extend_from_slice(&chunk));
        let (SnapshotHeader { revision, applied, sessions }, state) =
            format::split(&bytes).ok_or_else(|| RestoreError::unreadable("it is not from a typed machine"))?;
        let app = format::decode(state).map_err(RestoreError::unreadable)?;
        Ok(Self { sessions: Sessions::from_stored(sessions), revision, applied: LogIndex(applied), ..Self::new(app) })
    }
}
