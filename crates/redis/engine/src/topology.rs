//! Where the nodes serve Redis clients, and which of those addresses a client is given.

use std::collections::BTreeMap;

use crate::environment::Cluster;

/// What one node knows about all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Topology {
    /// The ID of this node.
    pub own: u64,
    /// The members, by their IDs.
    pub members: BTreeMap<u64, Member>,
    /// The last leader whose addresses are known.
    pub master: Option<Master>,
}

/// A member of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Member {
    /// Where it serves.
    pub addresses: Addresses,
    /// Whether it counts towards a majority.
    pub is_voter: bool,
    /// Whether it has failed to answer when it was last asked.
    pub is_down: bool,
}

/// A leader, as Sentinel reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Master {
    /// Its ID.
    pub id: u64,
    /// Where it serves.
    pub addresses: Addresses,
    /// A number that grows with each leader.
    pub term: u64,
    /// Whether it is no longer known to lead.
    pub is_down: bool,
}

/// The `HOST:PORT` of each [`Port`] on which a node serves Redis clients.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Addresses {
    /// That of [`Port::Shared`].
    pub shared: Option<String>,
    /// That of [`Port::Dedicated`].
    pub dedicated: Option<String>,
    /// That of [`Port::Sentinel`].
    pub sentinel: Option<String>,
}

/// A kind of port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Port {
    /// The one for all protocols.
    Shared,
    /// The one for the data of Redis clients alone.
    Dedicated,
    /// The one of the node's sentinel.
    Sentinel,
}

/// Where a connection was accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entrance {
    /// The ID of the node.
    pub node: u64,
    /// The kind of its port.
    pub port: Port,
}

impl Addresses {
    /// A firewall may open only the kind of port that the client has used.
    fn for_data(&self, asked_at: Port) -> Option<&str> {
        let shared = self.shared.as_deref();
        let dedicated = self.dedicated.as_deref();
        if asked_at == Port::Shared { shared.or(dedicated) } else { dedicated.or(shared) }
    }

    /// A client of a sentinel expects the others to be sentinels too.
    pub(crate) fn for_discovery(&self, asked_at: Port) -> Option<&str> {
        if asked_at == Port::Sentinel { self.sentinel.as_deref() } else { self.for_data(asked_at) }
    }
}

impl Topology {
    /// That of a leader which knows one address of each node.
    pub(crate) fn of(cluster: &Cluster, term: u64) -> Self {
        let at = |address: Option<&String>| Addresses { shared: address.cloned(), ..Addresses::default() };
        let own = at(Some(&cluster.address));
        let others = (0..cluster.others.max(cluster.sentinels.len())).map(|index| at(cluster.sentinels.get(index)));
        let all = std::iter::once(own.clone()).chain(others);
        Self {
            own: 0,
            members: (0..).zip(all.map(|addresses| Member { addresses, is_voter: true, is_down: false })).collect(),
            master: Some(Master { id: 0, addresses: own, term, is_down: false }),
        }
    }

    pub(crate) fn master_address(&self, asked_at: Port) -> Option<&str> {
        self.master.as_ref()?.addresses.for_data(asked_at)
    }

    /// The members other than the master that serve data, with their IDs and addresses.
    pub(crate) fn followers(&self, asked_at: Port) -> impl Iterator<Item = (u64, &Member, &str)> {
        let master = self.master.as_ref().map(|master| master.id);
        let others = self.members.iter().filter(move |(id, _)| Some(**id) != master);
        others.filter_map(move |(id, member)| Some((*id, member, member.addresses.for_data(asked_at)?)))
    }

    pub(crate) fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.values().filter(|member| member.is_voter)
    }

    pub(crate) fn quorum(&self) -> usize {
        self.voters().count() / 2 + 1
    }
}

pub(crate) fn host_and_port(address: &str) -> (String, String) {
    let (host, port) = address.rsplit_once(':').unwrap_or((address, "0"));
    (host.trim_matches(['[', ']']).to_owned(), port.to_owned())
}
