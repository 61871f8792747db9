//! The roster: what the cluster knows of its members besides the configuration of the protocol (ADR 0046).
//!
//! It has their names and URLs, and the changes of the membership that the leader is ordered to make.
//! A wire and disk format: variants are only ever appended.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_128;

use crate::encoding::encoded;

/// The largest roster, encoded. A node sends it with its status.
pub(crate) const MAX_ROSTER_BYTES: usize = 64 << 10;

/// The records of the members, and the alarms.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    /// By node ID. A member need not have one, and a node that is expected to join has one already.
    pub members: BTreeMap<u64, MemberRecord>,
    /// The members for which an operator has raised an alarm. While there is one, nodes reject writes that add data.
    pub alarms: BTreeSet<u64>,
}

/// What the roster has about one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberRecord {
    /// How it is listed.
    pub profile: Profile,
    /// What the leader has still to do.
    pub order: Option<Order>,
    /// Why the leader has not carried out the last order.
    pub rejection: Option<Rejection>,
}

/// How a member is listed. The store does not interpret any of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Profile {
    /// Its name.
    pub name: String,
    /// Its URLs for peers.
    pub peer_urls: Vec<String>,
    /// Its URLs for clients.
    pub client_urls: Vec<String>,
}

/// A change of the membership that any node can take from a client, and that may wait for a node to start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Order {
    /// Adds the node once it runs.
    Join {
        /// Its address for peers.
        address: String,
        /// Whether it becomes a voter once it has caught up.
        becomes_voter: bool,
    },
    /// Makes a learner a voter, if it has caught up.
    Promote,
    /// Changes the member's address once it responds there.
    Move {
        /// Its new address for peers.
        address: String,
    },
    /// Removes the member, or stops expecting the node.
    Leave,
}

/// Why an order was not carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rejection {
    /// The node is not a member.
    UnknownMember,
    /// The learner is behind, or down.
    NotCaughtUp,
    /// Too few voters would be left, or are reachable.
    NoMajority,
    /// There would be too many voters.
    TooManyVoters,
}

/// A change of the roster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RosterChange {
    /// A member says how it is listed. URLs for peers that an operator has set stay.
    Describe(u64, Profile),
    /// An operator gives an order, with new URLs for peers unless the list is empty. Only [`Order::Leave`] replaces an order to
    /// join or to leave.
    Order(u64, Order, Vec<String>),
    /// The leader has carried out this order, or rejects it.
    Settle(u64, Order, Option<Rejection>),
    /// The leader drops the record of a node that is no member, unless it has an order.
    Forget(u64),
    /// An operator raises or clears an alarm.
    Alarm(u64, bool),
}

impl Roster {
    /// Applies a change, and returns whether it was possible.
    pub(crate) fn change(&mut self, change: RosterChange) -> bool {
        let mut changed = self.clone();
        let is_possible = changed.apply(change) && changed.encode().len() <= MAX_ROSTER_BYTES;
        if is_possible {
            *self = changed;
        }
        is_possible
    }

    fn apply(&mut self, change: RosterChange) -> bool {
        match change {
            RosterChange::Describe(id, profile) => {
                let known = &mut self.members.entry(id).or_default().profile;
                let peer_urls = if known.peer_urls.is_empty() { profile.peer_urls } else { known.peer_urls.clone() };
                *known = Profile { peer_urls, ..profile };
                true
            }
            RosterChange::Order(id, order, peer_urls) => self.members.entry(id).or_default().take(order, peer_urls),
            RosterChange::Settle(id, order, rejection) => {
                let record = self.members.get_mut(&id).filter(|record| record.order.as_ref() == Some(&order));
                let Some(record) = record else { return false };
                (record.order, record.rejection) = (None, rejection);
                if order == Order::Leave && rejection.is_none() {
                    self.members.remove(&id);
                }
                true
            }
            RosterChange::Forget(id) => {
                self.members.get(&id).is_some_and(|record| record.order.is_none()) && self.members.remove(&id).is_some()
            }
            RosterChange::Alarm(member, true) => self.alarms.insert(member),
            RosterChange::Alarm(member, false) => self.alarms.remove(&member),
        }
    }

    /// The hash by which replicas compare it; 0 if it is empty.
    pub fn hash(&self) -> u128 {
        if *self == Self::default() { 0 } else { xxh3_128(&self.encode()) }
    }

    pub(crate) fn encode(&self) -> bytes::Bytes {
        encoded(self)
    }

    /// Reads the bytes of a snapshot; `None` if no store can have written them.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes).ok().filter(|roster: &Self| roster.encode() == bytes)
    }
}

impl MemberRecord {
    fn take(&mut self, order: Order, peer_urls: Vec<String>) -> bool {
        if order != Order::Leave && matches!(self.order, Some(Order::Join { .. } | Order::Leave)) {
            return false;
        }
        if matches!(order, Order::Join { .. }) {
            // An earlier member may have had this ID.
            self.profile = Profile::default();
        }
        if !peer_urls.is_empty() {
            self.profile.peer_urls = peer_urls;
        }
        (self.order, self.rejection) = (Some(order), None);
        true
    }
}

/// One line for logs.
impl fmt::Display for RosterChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Describe(id, profile) => write!(f, "op=member_describe id={id} name={:?}", profile.name),
            Self::Order(id, Order::Join { address, becomes_voter }, _) => {
                write!(f, "op=member_add id={id} address={address:?} becomes_voter={becomes_voter}")
            }
            Self::Order(id, Order::Promote, _) => write!(f, "op=member_promote id={id}"),
            Self::Order(id, Order::Move { address }, _) => write!(f, "op=member_update id={id} address={address:?}"),
            Self::Order(id, Order::Leave, _) => write!(f, "op=member_remove id={id}"),
            Self::Settle(id, _, rejection) => write!(f, "op=member_settle id={id} rejected={}", rejection.is_some()),
            Self::Forget(id) => write!(f, "op=member_forget id={id}"),
            Self::Alarm(id, is_raised) => write!(f, "op=alarm id={id} raised={is_raised}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn join() -> Order {
        Order::Join { address: "b:1".to_owned(), becomes_voter: false }
    }

    fn order(order: Order) -> RosterChange {
        RosterChange::Order(2, order, Vec::new())
    }

    #[test]
    fn an_order_to_join_stands_until_it_is_settled_or_withdrawn() {
        let mut roster = Roster::default();
        assert!(roster.change(order(join())));
        let before = roster.clone();
        for change in [order(Order::Promote), order(join()), RosterChange::Forget(2)] {
            assert!(!roster.change(change) && roster == before);
        }
        assert!(roster.change(order(Order::Leave)));
        assert!(!roster.change(RosterChange::Settle(2, join(), None)), "the leader was about to add it");
        assert!(roster.change(RosterChange::Settle(2, Order::Leave, None)));
        assert_eq!((roster.hash(), roster), (0, Roster::default()));
    }

    #[test]
    fn a_member_does_not_undo_the_urls_of_an_operator() {
        let (mut roster, urls) = (Roster::default(), |url: &str| vec![url.to_owned()]);
        let profile = Profile { name: "b".to_owned(), peer_urls: urls("old"), client_urls: urls("client") };
        roster.change(RosterChange::Order(2, Order::Move { address: "new".to_owned() }, urls("new")));
        roster.change(RosterChange::Describe(2, profile.clone()));
        assert_eq!(roster.members[&2].profile, Profile { peer_urls: urls("new"), ..profile });
    }

    #[test]
    fn it_stays_within_its_limit() {
        let mut roster = Roster::default();
        let profile = Profile { name: "n".repeat(MAX_ROSTER_BYTES / 2), ..Profile::default() };
        assert!(roster.change(RosterChange::Describe(1, profile.clone())));
        assert!(!roster.change(RosterChange::Describe(2, profile)));
        assert_eq!(Roster::decode(&roster.encode()).map(|roster| roster.members.len()), Some(1));
    }
}
