//! What was chosen for a cluster, and the settings of its nodes and clients that follow from it.

use std::path::Path;

use raftd_syntax::lists::{parse_destination, parse_members};
use raftd_syntax::{HostPort, Problem};
use serde::{Deserialize, Serialize};
use toml::Value;

use super::flags::{InitFlags, has_only};
use crate::error::ToolError;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Plan {
    /// The position is the ID, from 1. Removed nodes stay in the list, so that no ID is used twice.
    nodes: Vec<Address>,
    /// So many nodes form the cluster. The others join it.
    founders: usize,
    names: Vec<String>,
    data_dir: String,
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
        let plan = Self {
            nodes: flags.nodes.iter().cloned().map(Address).collect(),
            founders: flags.nodes.len(),
            names: flags.names.clone(),
            data_dir: flags.data_dir.clone(),
        };
        parse_members(&plan.members().join(",")).map_err(|problem| ToolError::Usage(format!("--nodes: {problem}")))?;
        Ok(plan)
    }

    pub(super) fn to_toml(&self) -> Result<String, ToolError> {
        toml::to_string(self).map_err(ToolError::failed)
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = (usize, &HostPort)> {
        (1..).zip(self.nodes.iter().map(|address| &address.0))
    }

    /// Returns its ID.
    pub(super) fn add_node(&mut self, address: &HostPort) -> Result<usize, ToolError> {
        if let Some((id, _)) = self.nodes().find(|(_, known)| *known == address) {
            return Err(ToolError::Usage(format!(
                "{address} is node {id}; a machine that replaces it takes the same folder"
            )));
        }
        self.nodes.push(Address(address.clone()));
        Ok(self.nodes.len())
    }

    /// The names in the certificates of a node.
    pub(super) fn hosts_of(&self, address: &HostPort) -> Vec<String> {
        [address.host()].into_iter().chain(self.names.clone()).collect()
    }

    /// The content of a node's `raftd.toml`.
    pub(super) fn settings_of(&self, id: usize, address: &HostPort) -> String {
        let data_dir = Value::from(self.data_dir.as_str());
        let listen = listen_address(address);
        let peers = if id <= self.founders {
            format!("cluster = {}", Value::from(self.members()))
        } else {
            let earlier: Vec<_> = self.endpoints().take(id - 1).collect();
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

# Users are on from the start. With client-cert-auth = false, a password can take the place of a certificate.
initial-root-password-file = "root-password"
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

    /// The content of a client's `env`, for a POSIX shell.
    pub(super) fn variables_of(&self, folder: &Path) -> String {
        let file = |name| folder.join(name).display().to_string();
        let variables = [
            ("ENDPOINTS", self.endpoints().collect::<Vec<_>>().join(",")),
            ("CACERT", file("ca.pem")),
            ("CERT", file("client.pem")),
            ("KEY", file("client-key.pem")),
        ];
        variables.map(|(name, value)| format!("export RAFTCTL_{name}={}\n", shell_word(&value))).concat()
    }

    fn members(&self) -> Vec<String> {
        self.nodes().take(self.founders).map(|(id, address)| format!("{id}={address}")).collect()
    }

    fn endpoints(&self) -> impl Iterator<Item = String> {
        self.nodes().map(|(_, address)| address.to_string())
    }
}

/// A node cannot always listen where others reach it: clouds translate addresses, and Debian resolves a machine's own name to
/// a loopback address.
fn listen_address(address: &HostPort) -> String {
    if address.is_loopback() {
        return address.to_string();
    }
    let wildcard = if address.is_ipv6() { "[::]" } else { "0.0.0.0" };
    format!("{wildcard}:{}", address.port())
}

pub(super) fn shell_word(text: &str) -> String {
    if has_only(text, "-_.,:/@") { text.to_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}
