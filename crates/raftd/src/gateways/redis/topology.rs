//! Works out which addresses Sentinel names, from the settings, the members and the directory.

use kv_service::Observed;
use raft_core::{Configuration, NodeId};
use redis_engine::topology::{Addresses, Master, Member, Topology};

use super::directory::{Directory, Listing};
use crate::clients::{Protocol, admission};
use crate::config::{Config, HostPort, Protocols};

/// This node's ports beside the shared one, as clients reach them.
#[derive(Clone, Debug)]
pub(super) struct OwnPorts {
    dedicated: Option<String>,
    sentinel: Option<String>,
    /// Whether only this machine reaches the dedicated port, while others reach the shared one.
    is_dedicated_hidden: bool,
    /// `--protocols`.
    listed: Option<Protocols>,
}

impl OwnPorts {
    pub(super) fn of(config: &Config) -> Self {
        let network = config.network();
        let advertised = config.client_address(0);
        let reached = |bound: &HostPort| {
            let host = if bound.is_wildcard() { &advertised } else { bound };
            host.with_port(bound.port()).to_string()
        };
        Self {
            dedicated: network.redis_listen.as_ref().map(reached),
            sentinel: network.sentinel_listen.as_ref().map(reached),
            is_dedicated_hidden: network.redis_listen.as_ref().is_some_and(HostPort::is_loopback)
                && !advertised.is_loopback(),
            listed: network.protocols,
        }
    }

    /// Without any, a node names only shared ports, and need not ask the others.
    pub(super) const fn exist(&self) -> bool {
        self.dedicated.is_some() || self.sentinel.is_some()
    }

    /// Leaves out a port that would refuse clients, or that they cannot reach, unless it is the only one.
    pub(super) fn addresses(&self, shared: &str, has_users: bool) -> Addresses {
        let serves_shared = admission::check_shared_port(Protocol::Redis, self.listed, has_users).is_ok();
        let dedicated = self.dedicated.clone().filter(|_| !(self.is_dedicated_hidden && serves_shared));
        let shared = (serves_shared || dedicated.is_none()).then(|| shared.to_owned());
        Addresses { shared, dedicated, sentinel: self.sentinel.clone() }
    }
}

/// What this node knows at one moment.
pub(super) struct Knowledge<'a> {
    pub(super) replica: &'a Observed<'a>,
    pub(super) directory: &'a Directory,
    pub(super) own: &'a Addresses,
}

impl Knowledge<'_> {
    fn members(&self) -> impl Iterator<Item = (NodeId, &raft_core::Member)> {
        self.replica.configuration().into_iter().flat_map(Configuration::members)
    }

    pub(super) fn update_directory(&self) {
        let Some(cluster) = self.replica.cluster() else { return };
        let own = Listing { cluster_id: cluster.0, id: self.replica.id().as_u64(), addresses: self.own.clone() };
        let others = self.members().filter(|(id, _)| *id != self.replica.id());
        self.directory.set_members(own, others.map(|(id, member)| (id, member.address.clone())).collect());
    }

    /// As in Sentinel, the `last` master is named until the next is known.
    pub(super) fn topology(&self, last: Option<Master>) -> Topology {
        Topology {
            own: self.replica.id().as_u64(),
            members: self.members().map(|(id, _)| (id.as_u64(), self.member(id))).collect(),
            master: self.master().or_else(|| last.map(|last| Master { is_down: true, ..last })),
        }
    }

    fn master(&self) -> Option<Master> {
        let id = self.replica.leader()?;
        let term = self.replica.leadership()?.term.0;
        Some(Master { id: id.as_u64(), addresses: self.stated_addresses(id)?, term, is_down: false })
    }

    fn member(&self, id: NodeId) -> Member {
        let is_watched = self.own.sentinel.is_some() && id != self.replica.id();
        Member {
            addresses: self.stated_addresses(id).unwrap_or_else(|| self.presumed_addresses(id)),
            is_voter: self.replica.configuration().is_some_and(|configuration| configuration.is_voter(id)),
            is_down: is_watched && self.directory.answer_of(id).is_none_or(|answer| answer.is_outdated),
        }
    }

    /// `None` until the member has answered.
    fn stated_addresses(&self, id: NodeId) -> Option<Addresses> {
        if id == self.replica.id() {
            return Some(self.own.clone());
        }
        Some(self.directory.answer_of(id)?.addresses.unwrap_or_else(|| self.presumed_addresses(id)))
    }

    /// Nodes are usually set up alike, so its shared port serves Redis if ours does.
    fn presumed_addresses(&self, id: NodeId) -> Addresses {
        let for_peers = || Some(self.replica.configuration()?.member(id)?.address.as_str());
        let shared = self.replica.client_address(id).or_else(for_peers).filter(|_| self.own.shared.is_some());
        Addresses { shared: shared.map(str::to_owned), ..Addresses::default() }
    }
}
