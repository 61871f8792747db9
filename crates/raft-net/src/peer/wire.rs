//! The encoding of the protocol's messages.
//!
//! It has types of its own, since formats outlive code; `encode` and `decode` convert them. A header has all
//! fields. The payload has the raw commands of an AppendEntries, which are never re-encoded between a client and the
//! disks of all members, or a chunk of a snapshot.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The most entries of a message: a frame of 8 MiB with the smallest entries, as the protocol counts them.
pub(super) const MAX_ENTRIES: usize = (8 << 20) / 32;
/// The most members of a configuration.
pub(super) const MAX_MEMBERS: usize = 1_024;

/// The header of a frame of kind [`FrameKind::Raft`].
#[derive(Serialize, Deserialize)]
pub(super) struct WireMessage {
    pub(super) term: u64,
    pub(super) body: WireBody,
}

/// Term and index.
pub(super) type WirePosition = (u64, u64);

#[derive(Serialize, Deserialize)]
pub(super) enum WireBody {
    PreVote {
        poll: u64,
        last_log: WirePosition,
    },
    PreVoteReply {
        poll: u64,
        verdict: WireDecision,
    },
    RequestVote {
        last_log: WirePosition,
    },
    RequestVoteReply {
        verdict: WireDecision,
    },
    AppendEntries {
        prev: WirePosition,
        commit: u64,
        entries: AtMost<WireEntry, MAX_ENTRIES>,
    },
    Matched {
        index: u64,
    },
    Mismatch {
        prev: WirePosition,
        hint: WirePosition,
    },
    Heartbeat {
        commit: u64,
        round: u64,
    },
    HeartbeatReply {
        round: u64,
    },
    ReadIndex {
        id: u64,
        incarnation: u64,
    },
    ReadIndexReply {
        id: u64,
        incarnation: u64,
        index: u64,
    },
    TimeoutNow,
    RequestVoteForTransfer {
        last_log: WirePosition,
    },
    /// The payload is the chunk.
    InstallSnapshot {
        last: WirePosition,
        offset: u64,
        done: bool,
    },
    InstallSnapshotReply {
        last: WirePosition,
        offset: u64,
    },
    TimeoutNowForDisk,
    SnapshotRequest {
        at_least: u64,
    },
    /// Either of the two `TimeoutNow`, from a leader that has released its read leases.
    TimeoutNowWithoutLease {
        is_for_disk: bool,
        released: WirePosition,
    },
}

#[derive(Serialize, Deserialize)]
pub(super) enum WireDecision {
    Granted,
    HearsLeader,
    StaleTerm,
    VotedFor(u64),
    LogBehind(WirePosition),
    NotAMember,
    Reserved { after: WirePosition, rest: Option<WirePosition>, up_to: WirePosition },
}

/// An entry. Its index follows from `prev`.
#[derive(Serialize, Deserialize)]
pub(super) struct WireEntry {
    pub(super) term: u64,
    pub(super) stamp_ns: u64,
    pub(super) payload: WirePayload,
}

/// Node ID, disk ID and peer address.
pub(super) type WireMember = (u64, u128, String);

#[derive(Serialize, Deserialize)]
pub(super) enum WirePayload {
    Noop,
    /// The next so many bytes of the payload.
    Command {
        size_bytes: u32,
    },
    /// The members of a configuration with voters only, as in the first version.
    Configuration(AtMost<WireMember, MAX_MEMBERS>),
    /// The members of any other configuration, with their roles.
    Roles(AtMost<(WireMember, WireRole), MAX_MEMBERS>),
    /// The same with read leases, and their duration.
    WithLeases {
        lease_ns: u64,
        members: AtMost<(WireMember, WireRole), MAX_MEMBERS>,
    },
    /// The same at a feature level above 0.
    WithLevel {
        level: u32,
        lease_ns: Option<u64>,
        members: AtMost<(WireMember, WireRole), MAX_MEMBERS>,
    },
}

#[derive(Serialize, Deserialize)]
pub(super) enum WireRole {
    Voter,
    Incoming,
    Outgoing,
    /// Then a learner: disk ID, address, and whether it is promoted automatically.
    OutgoingThenLearner(u128, String, bool),
    /// Whether it is promoted automatically.
    Learner(bool),
}

/// A list that keeps at most `LIMIT` items: 3 bytes on the wire may need a hundred in memory.
pub(super) struct AtMost<T, const LIMIT: usize> {
    items: Vec<T>,
    has_more: bool,
}

impl<T, const LIMIT: usize> AtMost<T, LIMIT> {
    pub(super) const fn new(items: Vec<T>) -> Self {
        Self { items, has_more: false }
    }

    /// Returns the items; `None` if there were more.
    pub(super) fn into_items(self) -> Option<Vec<T>> {
        (!self.has_more).then_some(self.items)
    }
}

impl<T: Serialize, const LIMIT: usize> Serialize for AtMost<T, LIMIT> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.items.serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>, const LIMIT: usize> Deserialize<'de> for AtMost<T, LIMIT> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(AtMostVisitor(PhantomData))
    }
}

struct AtMostVisitor<T, const LIMIT: usize>(PhantomData<T>);

impl<'de, T: Deserialize<'de>, const LIMIT: usize> Visitor<'de> for AtMostVisitor<T, LIMIT> {
    type Value = AtMost<T, LIMIT>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        // The claimed length is not trusted.
        let mut items = Vec::with_capacity(list.size_hint().unwrap_or(0).min(1_024));
        let mut has_more = false;
        while let Some(item) = list.next_element()? {
            if items.len() < LIMIT {
                items.push(item);
            } else {
                has_more = true;
            }
        }

        Ok(AtMost { items, has_more })
    }
}

#[cfg(test)]
mod tests {
    use serde::de::value::{Error, SeqDeserializer};

    use super::*;

    /// An item with a claimed length of a million.
    struct Claim(Option<u64>);

    impl Iterator for Claim {
        type Item = u64;

        fn next(&mut self) -> Option<u64> {
            self.0.take()
        }

        fn size_hint(&self) -> (usize, Option<usize>) {
            (1 << 20, Some(1 << 20))
        }
    }

    #[test]
    fn a_claimed_length_allocates_little() {
        let list = AtMost::<u64, MAX_ENTRIES>::deserialize(SeqDeserializer::<_, Error>::new(Claim(Some(7)))).unwrap();
        let items = list.into_items().unwrap();
        assert_eq!(items, [7]);
        assert!(items.capacity() <= 1_024, "room for {}", items.capacity());
    }
}
