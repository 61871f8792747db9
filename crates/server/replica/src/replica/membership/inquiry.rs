//! Inquiries: which server responds at an address. Asked before a configuration directs all servers there.
//!
//! A mistyped address of a voter costs its vote, and perhaps with it the leader that could correct the address. So the
//! address is checked first, with the handshake of a joining node: the right server of this cluster must respond, and
//! its disk shows whether it is the member or another disk with its node ID.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_core::{ClusterId, DiskId, Incarnation, Instant, NodeId, PeerIdentity};
use raft_net::{Announcement, Welcome};

use super::Membership;
use crate::replica::shared::Shared;

/// How long the results about a server are valid, once the last has come. Then its addresses are asked again.
const VALID_FOR: Duration = Duration::from_secs(1);
/// How long to wait for a result: longer than the driver takes.
const RESULT_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of addresses to ask at a time. Further ones wait.
const MAX_ADDRESSES: usize = 64;

/// A question for the driver: which server responds at this address?
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Inquiry {
    /// The server that is expected there.
    pub id: NodeId,
    /// `HOST:PORT`.
    pub address: String,
    /// A process of the same disk that had dialled this server before the question was asked.
    pub(crate) rival: Option<u64>,
}

/// The server that responded at an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Found {
    /// The expected server, with this disk.
    Disk(DiskId),
    /// Another server of the cluster.
    Another(NodeId),
    /// A server of another cluster.
    OtherCluster,
    /// A server that has not joined a cluster yet.
    NotJoined,
    /// None that accepts peers.
    NoServer,
}

#[derive(Debug, Default)]
pub(super) struct Inquiries {
    recent: BTreeMap<Inquiry, (Instant, Option<Found>)>,
    /// Those that the driver has not taken yet.
    pending: Vec<Inquiry>,
}

impl Inquiries {
    /// Returns which server responds at `address`, where `id` is expected; `None` if that is not known yet. To be
    /// called again for the result.
    pub(super) fn server_at(&mut self, now: Instant, id: NodeId, address: &str) -> Option<Found> {
        self.expire(now);

        let inquiry = Inquiry { id, address: address.to_owned(), rival: None };
        if let Some((_, found)) = self.recent.get(&inquiry) {
            return *found;
        }

        if self.recent.len() < MAX_ADDRESSES {
            self.recent.insert(inquiry.clone(), (now, None));
            self.pending.push(inquiry);
        }
        None
    }

    /// Asks now, whatever has answered before.
    pub(super) fn ask(&mut self, inquiry: Inquiry) {
        self.pending.push(inquiry);
    }

    /// The results about one server expire together, because they are compared. Slow inquiries could otherwise take
    /// turns forever, each ending after the other's result has expired.
    fn expire(&mut self, now: Instant) {
        self.recent.retain(|_, (at, found)| found.is_some() || now.since(*at) < RESULT_TIMEOUT);

        let is_current = |(at, found): &(Instant, Option<Found>)| found.is_none() || now.since(*at) < VALID_FOR;
        let current = self.recent.iter().filter(|(_, state)| is_current(state));
        let servers: BTreeSet<NodeId> = current.map(|(inquiry, _)| inquiry.id).collect();

        self.recent.retain(|inquiry, _| servers.contains(&inquiry.id));
    }

    /// Drops the results about server `id`.
    pub(super) fn forget(&mut self, id: NodeId) {
        self.recent.retain(|inquiry, (_, found)| inquiry.id != id || found.is_none());
    }

    /// Notes the result of an inquiry by a server of `cluster`.
    fn note(&mut self, now: Instant, inquiry: Inquiry, cluster: Option<ClusterId>, answer: Option<&Welcome>) -> Found {
        let found = answer.map_or(Found::NoServer, |welcome| match NodeId::new(welcome.id) {
            _ if welcome.cluster.is_none() => Found::NotJoined,
            _ if welcome.cluster.map(ClusterId) != cluster => Found::OtherCluster,
            Some(id) if id == inquiry.id => Found::Disk(DiskId(welcome.disk)),
            Some(id) => Found::Another(id),
            None => Found::OtherCluster,
        });
        self.recent.insert(inquiry, (now, Some(found)));
        found
    }
}

impl Membership {
    pub(crate) fn take_inquiries(&mut self) -> Vec<Inquiry> {
        std::mem::take(&mut self.inquiries.pending)
    }

    /// Asks which process of server `id` runs, now that `rival` has dialled.
    pub(in crate::replica) fn look_for_original(&mut self, shared: &Shared, id: NodeId, rival: u64) {
        for address in self.addresses_of(shared, id).split_terminator(',') {
            self.inquiries.ask(Inquiry { id, address: address.to_owned(), rival: Some(rival) });
        }
    }

    pub(in crate::replica) fn handle_inquired(
        &mut self,
        shared: &mut Shared,
        inquiry: Inquiry,
        answer: Option<&Welcome>,
        announced: Option<Announcement>,
    ) {
        let id = inquiry.id;
        let cluster = shared.formed.as_ref().map(|formed| formed.cluster);
        let found = self.inquiries.note(shared.now, inquiry.clone(), cluster, answer);
        self.check_for_copy(shared, &inquiry, found, announced.and_then(|announced| announced.process));

        // A new disk may have no link to this leader, which must know its feature level to accept it.
        if let Found::Disk(disk) = found
            && let Some((welcome, announced)) = answer.zip(announced)
        {
            let from = PeerIdentity { id, disk, incarnation: Incarnation(welcome.incarnation) };
            if !self.has_announced(from) {
                self.note_announced(shared, from, announced);
            }
        }

        self.try_changes(shared);
        self.resume_report(shared, id);
        self.correct_addresses(shared);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_about_one_server_expire_together() {
        let id = NodeId::new(1).unwrap();
        let after = |periods| Instant(0).after(VALID_FOR * periods);
        let inquiry = |address: &str| Inquiry { id, address: address.to_owned(), rival: None };
        let ask =
            |inquiries: &mut Inquiries, now| ["fast:1", "slow:1"].map(|address| inquiries.server_at(now, id, address));

        let mut inquiries = Inquiries::default();
        assert_eq!(ask(&mut inquiries, after(0)), [None, None]);

        inquiries.note(after(0), inquiry("fast:1"), None, None);
        assert_eq!(ask(&mut inquiries, after(2)), [Some(Found::NoServer), None]);

        inquiries.note(after(3), inquiry("slow:1"), None, None);
        assert_eq!(ask(&mut inquiries, after(3)), [Some(Found::NoServer); 2]);
        assert_eq!(ask(&mut inquiries, after(4)), [None, None]);
    }
}
