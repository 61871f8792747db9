//! The command line.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raft_core::NodeId;

use crate::Result;

const USAGE: &str = "usage: mini-raftd ID 1=HOST:PORT,2=HOST:PORT,3=HOST:PORT FOLDER";

pub(crate) struct Arguments {
    pub(crate) id: NodeId,
    /// Where each member listens for peers and clients, this one included.
    pub(crate) addresses: BTreeMap<NodeId, String>,
    pub(crate) folder: PathBuf,
}

impl Arguments {
    pub(crate) fn parse() -> Result<Self> {
        let [_, id, members, folder] = Vec::from_iter(std::env::args_os()).try_into().map_err(|_| USAGE)?;

        let mut addresses = BTreeMap::new();
        for member in members.to_string_lossy().split(',') {
            let (id, address) = member.split_once('=').filter(|(_, address)| address.contains(':')).ok_or(USAGE)?;
            if addresses.insert(parse_id(id)?, address.to_owned()).is_some() {
                return Err(format!("node {id} is listed twice; give each node its own ID").into());
            }
        }

        let id = parse_id(&id.to_string_lossy())?;
        if !addresses.contains_key(&id) {
            return Err(format!("the list has no address for {id}; list all nodes, this one too").into());
        }
        Ok(Self { id, addresses, folder: folder.into() })
    }
}

fn parse_id(text: &str) -> Result<NodeId> {
    let id = text.parse().ok().and_then(NodeId::new);
    Ok(id.ok_or(format!("invalid node ID {text:?}: expected a number from 1 up\n{USAGE}"))?)
}
