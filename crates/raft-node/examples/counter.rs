//! Replicates a counter. This cluster has one node; for three, give each node the same list of members.

use std::time::Duration;

use bytes::Bytes;
use raft_node::{ClusterTime, LogIndex, Node, NodeConfig, RestoreError, Small, SmallMachine};

struct Counter(u64);

impl SmallMachine for Counter {
    fn apply(&mut self, _: LogIndex, _: ClusterTime, _: &Bytes) -> Bytes {
        self.0 += 1;
        self.0.to_string().into()
    }
    fn revision(&self) -> u64 {
        self.0
    }
    fn encode(&self) -> Bytes {
        Bytes::copy_from_slice(&self.0.to_le_bytes())
    }
    fn decode(state: &[u8]) -> Result<Self, RestoreError> {
        let count = state.try_into().map_err(|_| RestoreError::unreadable("not a number"))?;
        Ok(Self(u64::from_le_bytes(count)))
    }
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let data = tempfile::tempdir()?;
    let node = Node::start(NodeConfig::alone(data.path()), Small(Counter(0)))?;
    for expected in ["1", "2", "3"] {
        assert_eq!(node.handle().propose(Bytes::new(), Duration::from_secs(5)).await?, expected);
    }
    Ok(node.shutdown().await?)
}
