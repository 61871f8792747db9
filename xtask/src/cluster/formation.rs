//! The nodes of a cluster and their addresses.
//!
//! A cluster has a block of [`MAX_NODES`] ports, and node N listens on the Nth. So the address of a node is known before it is added.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, bail, ensure};
use raftd_local::System;
use raftd_local::ports::is_free;
use serde::{Deserialize, Serialize};

/// The most voters that `raftd` accepts. It is also the highest node ID.
pub(crate) const MAX_NODES: u16 = 9;

/// Node N of the first cluster listens on this port + N.
const FIRST_PORT_BASE: u16 = 7000;
/// The distance to the ports of the next cluster.
const PORT_BASE_STEP: u16 = 100;
/// Below 32768, where Linux starts to assign ports to outgoing connections: a restarted node finds its port free.
const LAST_PORT_BASE: u16 = 30000;

/// The nodes of a cluster and their addresses. Kept, because the servers keep them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Formation {
    /// `HOST:PORT` by node ID.
    pub(crate) nodes: BTreeMap<u64, String>,
    /// Absent until a node is added or removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    changes: Option<Changes>,
}

/// What is kept about added and removed nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Changes {
    /// The ID that was assigned last.
    last_id: u64,
    /// The added nodes that are not known to be voters yet.
    joining: BTreeSet<u64>,
}

impl Formation {
    /// A new cluster on consecutive ports: from 7001 if they are free, otherwise from 7101, 7201, ..
    ///
    /// # Errors
    /// If no block has enough free ports and none of `taken`.
    pub(crate) fn on_free_ports(nodes: u64, taken: &BTreeSet<u16>) -> Result<Self> {
        for base in (FIRST_PORT_BASE..=LAST_PORT_BASE).step_by(usize::from(PORT_BASE_STEP)) {
            let formation = Self::at(base, nodes);
            let is_taken = taken.range(base..=base + MAX_NODES).next().is_some();
            if !is_taken && formation.nodes.values().all(|address| is_free(address)) {
                return Ok(formation);
            }
        }
        bail!("no {nodes} consecutive ports are free on 127.0.0.1 between {FIRST_PORT_BASE} and {LAST_PORT_BASE}")
    }

    /// A new cluster whose node N listens on port `base` + N.
    pub(crate) fn at(base: u16, nodes: u64) -> Self {
        Self { nodes: block(base).filter(|(id, _)| *id <= nodes).collect(), changes: None }
    }

    /// The ports of the nodes.
    pub(crate) fn ports(&self) -> impl Iterator<Item = u16> {
        self.nodes.values().filter_map(|address| address.rsplit_once(':')?.1.parse().ok())
    }

    /// The addresses of the nodes, and of all that can be added.
    pub(crate) fn possible_nodes(&self) -> BTreeMap<u64, String> {
        let base = self.ports().next().map_or(FIRST_PORT_BASE, |port| port - port % PORT_BASE_STEP);
        block(base).chain(self.nodes.clone()).collect()
    }

    /// The value of `--cluster`; `None` once the members have changed, as it would name the wrong ones.
    pub(crate) fn cluster_list(&self) -> Option<String> {
        self.changes.is_none().then(|| System::Raftd.list(&self.nodes))
    }

    /// The address of a node.
    ///
    /// # Errors
    /// If the node is unknown.
    pub(crate) fn address(&self, id: u64) -> Result<&str> {
        let known = || self.nodes.keys().map(u64::to_string).collect::<Vec<_>>().join(", ");
        self.nodes.get(&id).map(String::as_str).with_context(|| format!("unknown node {id}; the nodes are {}", known()))
    }

    /// The added nodes that are not known to be voters yet.
    pub(crate) fn joining(&self) -> impl Iterator<Item = u64> {
        self.changes.iter().flat_map(|changes| changes.joining.iter().copied())
    }

    /// Adds a joining node at an address that `is_usable`, and returns its ID. IDs are assigned in a circle, so that the one of a
    /// removed node is reused as late as possible.
    ///
    /// # Errors
    /// If the cluster is full, or no address is usable.
    pub(crate) fn add(&mut self, is_usable: impl Fn(&str) -> bool) -> Result<u64> {
        ensure!(self.nodes.len() < usize::from(MAX_NODES), "a cluster has at most {MAX_NODES} nodes; remove one first");
        let last_id = self.changes().last_id;
        let unused = self.possible_nodes().into_iter().filter(|(id, _)| !self.nodes.contains_key(id));
        let (id, address) = unused
            .filter(|(_, address)| is_usable(address))
            .min_by_key(|(id, _)| (*id <= last_id, *id))
            .context("other programs use the ports for further nodes; stop one of them, or remove a node first")?;
        self.nodes.insert(id, address);
        self.changes().last_id = id;
        self.changes().joining.insert(id);
        Ok(id)
    }

    /// Notes that an added node is a voter.
    pub(crate) fn note_voter(&mut self, id: u64) {
        self.changes().joining.remove(&id);
    }

    /// Removes a node.
    pub(crate) fn remove(&mut self, id: u64) {
        self.changes().joining.remove(&id);
        self.nodes.remove(&id);
    }

    fn changes(&mut self) -> &mut Changes {
        let last_id = self.nodes.keys().copied().max().unwrap_or(0);
        self.changes.get_or_insert(Changes { last_id, joining: BTreeSet::new() })
    }
}

/// The address of each node ID in a block of ports.
fn block(base: u16) -> impl Iterator<Item = (u64, String)> {
    (1..=MAX_NODES).map(move |id| (u64::from(id), format!("127.0.0.1:{}", base + id)))
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn ports_are_consecutive_and_not_those_of_others() {
        let first = Formation::on_free_ports(3, &BTreeSet::new()).unwrap();
        let first_ports: Vec<u16> = first.ports().collect();
        assert_eq!(first_ports.len(), 3);
        assert!(first_ports.windows(2).all(|pair| pair[0] + 1 == pair[1]));

        // The only node of another cluster is its ninth.
        let taken = BTreeSet::from([first_ports[0] + 8]);
        let second = Formation::on_free_ports(3, &taken).unwrap();
        assert!(second.nodes.values().all(|address| !first.nodes.values().any(|other| other == address)));

        let _held = TcpListener::bind(second.nodes.get(&2).unwrap()).unwrap();
        let third = Formation::on_free_ports(3, &taken).unwrap();
        assert_ne!(third, second);
    }

    #[test]
    fn the_cluster_list_has_the_syntax_of_raftd_and_ends_with_the_first_change() {
        let mut formation = Formation::at(7000, 2);
        assert_eq!(formation.cluster_list().unwrap(), "1=127.0.0.1:7001,2=127.0.0.1:7002");
        formation.remove(2);
        assert_eq!(formation.cluster_list(), None);
    }

    #[test]
    fn the_file_of_an_unchanged_cluster_lists_only_its_nodes() {
        let file = r#"{"nodes":{"1":"127.0.0.1:7101","2":"127.0.0.1:7102"}}"#;
        assert_eq!(serde_json::from_str::<Formation>(file).unwrap(), Formation::at(7100, 2));
        assert_eq!(serde_json::to_string(&Formation::at(7100, 2)).unwrap(), file);
    }

    #[test]
    fn ids_are_reused_as_late_as_possible() {
        let mut formation = Formation::at(7100, 7);
        formation.remove(7);
        formation.remove(1);
        let added: Vec<u64> = (0..4).map(|_| formation.add(|_| true).unwrap()).collect();
        assert_eq!(added, [8, 9, 1, 7]);
        assert_eq!(formation.nodes, Formation::at(7100, 9).nodes);
        assert!(formation.add(|_| true).unwrap_err().to_string().contains("at most 9 nodes"));

        formation.note_voter(8);
        formation.remove(9);
        assert_eq!(formation.joining().collect::<Vec<_>>(), [1, 7]);
    }

    #[test]
    fn an_id_whose_port_is_in_use_is_skipped() {
        let mut formation = Formation::at(7000, 3);
        assert_eq!(formation.add(|address| address != "127.0.0.1:7004").unwrap(), 5);
        assert!(formation.add(|_| false).unwrap_err().to_string().contains("other programs"));
    }
}
