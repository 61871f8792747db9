//! What was chosen for a cluster, and the settings of its nodes that follow from it.

use std::collections::BTreeSet;

use raft_core::{MAX_LEARNERS, MAX_VOTERS};
use raftd_syntax::lists::{parse_destination, parse_members};
use raftd_syntax::{HostPort, Problem};
use serde::{Deserialize, Serialize};
use toml::Value;

use super::flags::{InitFlags, certified_name};
use crate::error::ToolError;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Plan {
    /// The position is the ID, from 1. Removed nodes stay in the list, so that no ID is used twice.
    nodes: Vec<Address>,
    /// So many nodes form the cluster. The others join it.
    founders: usize,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    removed: BTreeSet<usize>,
    names: Vec<String>,
    pub(super) data_dir: String,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
struct Address(HostPort);

impl TryFrom<String> for Address {
    type Error = Problem;

    fn try_from(text: String) -> Result<Self, Problem> {
        parse_destination(&text).map(Self)
    }
}

impl From<Address> for String {
    fn from(address: Address) -> Self {
        address.0.to_string()
    }
}

impl Plan {
    pub(super) fn new(flags: &InitFlags) -> Result<Self, ToolError> {
        if flags.nodes.len() > MAX_VOTERS {
            return Err(ToolError::Usage(format!(
                "--nodes: {} voters are too many; a cluster has at most {MAX_VOTERS}, usually 3 or 5; add read replicas with --add-node",
                flags.nodes.len()
            )));
        }

        let plan = Self {
            nodes: flags.nodes.iter().cloned().map(Address).collect(),
            founders: flags.nodes.len(),
            removed: BTreeSet::new(),
            names: flags.names.clone(),
            data_dir: flags.data_dir.clone(),
        };
        parse_members(&plan.members().join(",")).map_err(|problem| ToolError::Usage(format!("--nodes: {problem}")))?;
        Ok(plan)
    }

    pub(super) fn to_toml(&self) -> Result<String, ToolError> {
        toml::to_string(self).map_err(ToolError::failed)
    }

    fn all_nodes(&self) -> impl Iterator<Item = (usize, &HostPort)> {
        (1..).zip(self.nodes.iter().map(|address| &address.0))
    }

    /// The nodes that were not removed.
    pub(super) fn nodes(&self) -> impl Iterator<Item = (usize, &HostPort)> {
        self.all_nodes().filter(|(id, _)| !self.removed.contains(id))
    }

    fn node_at(&self, address: &HostPort) -> Option<usize> {
        self.nodes().find(|(_, known)| is_same(known, address)).map(|(id, _)| id)
    }

    fn address_mut(&mut self, id: usize) -> Result<&mut HostPort, ToolError> {
        let known = Vec::from_iter(self.nodes().map(|(id, address)| format!("{id}={address}"))).join(", ");
        let position = id.checked_sub(1).filter(|_| !self.removed.contains(&id));
        match position.and_then(|position| self.nodes.get_mut(position)) {
            Some(Address(address)) => Ok(address),
            None => Err(ToolError::Usage(format!("node {id} does not exist; the nodes are {known}"))),
        }
    }

    /// Returns its ID.
    pub(super) fn add_node(&mut self, address: &HostPort) -> Result<usize, ToolError> {
        if let Some(id) = self.node_at(address) {
            return Err(ToolError::Usage(format!(
                "{address} is node {id}; a machine that replaces it takes the same folder"
            )));
        }
        if self.nodes().count() >= MAX_VOTERS + MAX_LEARNERS {
            return Err(ToolError::Usage(format!(
                "a cluster has at most {MAX_VOTERS} voters and {MAX_LEARNERS} learners; use --remove-node for a former member first"
            )));
        }

        self.nodes.push(Address(address.clone()));
        Ok(self.nodes.len())
    }

    /// Returns its former address.
    pub(super) fn move_node(&mut self, id: usize, address: &HostPort) -> Result<HostPort, ToolError> {
        if let Some(other) = self.node_at(address).filter(|other| *other != id) {
            return Err(ToolError::Usage(format!("{address} is node {other}; choose another host or port")));
        }

        let former = std::mem::replace(self.address_mut(id)?, address.clone());
        parse_members(&self.members().join(","))
            .map_err(|problem| ToolError::Usage(format!("--move-node: {problem}")))?;
        Ok(former)
    }

    /// Returns its address.
    pub(super) fn remove_node(&mut self, id: usize) -> Result<HostPort, ToolError> {
        let address = self.address_mut(id)?.clone();
        if self.nodes().count() == 1 {
            return Err(ToolError::Usage(format!("node {id} is the only node; use --add-node first, or --move-node")));
        }

        self.removed.insert(id);
        Ok(address)
    }

    pub(super) fn add_names(&mut self, names: &[String]) {
        for name in names {
            if !self.names.contains(name) {
                self.names.push(name.clone());
            }
        }
    }

    /// The names in the certificates of a node.
    pub(super) fn hosts_of(&self, address: &HostPort) -> Vec<String> {
        [address.host()].into_iter().chain(self.names.clone()).map(|host| certified_name(&host)).collect()
    }

    /// The content of a node's `raftd.toml`.
    pub(super) fn settings_of(&self, id: usize, address: &HostPort) -> String {
        let data_dir = Value::from(self.data_dir.as_str());
        let listen = listen_address(address);
        let peers = if id <= self.founders {
            format!("cluster = {}", Value::from(self.members()))
        } else {
            let earlier: Vec<_> =
                self.nodes().filter(|(other, _)| *other < id).map(|(_, address)| address.to_string()).collect();
            format!("advertise-peer = \"{address}\"\njoin = {}", Value::from(earlier))
        };
        format!(
            r#"# `raftd --help` lists all settings. Paths begin at the folder of this file.
relative-to-file = true

id = {id}
data-dir = {data_dir}
listen = "{listen}"
advertise = "{address}"
{peers}

# Users are on from the start. This file holds only a hash of root's password.
initial-root-password-file = "root-password"
# With `false`, a password can take the place of a certificate.
client-cert-auth = true
cert-file = "server.pem"
key-file = "server-key.pem"
trusted-ca-file = "ca.pem"

peer-cert-file = "peer.pem"
peer-key-file = "peer-key.pem"
peer-trusted-ca-file = "peer-ca.pem"

# Lets `raftd archive run` catch up after a pause.
keep-log = "1GiB"
"#
        )
    }

    /// Removed nodes stay in this list: a node that lists only itself would form a new cluster after the loss of its disk.
    fn members(&self) -> Vec<String> {
        self.all_nodes().take(self.founders).map(|(id, address)| format!("{id}={address}")).collect()
    }

    pub(super) fn endpoints(&self) -> Vec<String> {
        self.nodes().map(|(_, address)| address.to_string()).collect()
    }
}

fn is_same(one: &HostPort, other: &HostPort) -> bool {
    one.port() == other.port() && certified_name(&one.host()) == certified_name(&other.host())
}

/// A node cannot always listen where others reach it: clouds translate addresses, and Debian resolves a machine's own name to
/// a loopback address.
pub(super) fn listen_address(address: &HostPort) -> String {
    if address.is_loopback() {
        return address.to_string();
    }
    let wildcard = if address.is_ipv6() { "[::]" } else { "0.0.0.0" };
    format!("{wildcard}:{}", address.port())
}
