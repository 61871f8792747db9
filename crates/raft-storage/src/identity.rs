//! The identity of a data directory.

use std::fmt;

use raft_core::{DiskId, NodeId};

use crate::codec::Fields;

/// Size of an identity in bytes. Every file's header has one.
pub(crate) const IDENTITY_BYTES: usize = 24;

/// A member as its disk knows it: node ID and disk ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The node ID, chosen by the operator.
    pub node: NodeId,
    /// 128 random bits, created with the directory.
    pub disk: DiskId,
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "node {} with disk {}", self.node, self.disk)
    }
}

impl Identity {
    pub(crate) fn encode(self) -> [u8; IDENTITY_BYTES] {
        let mut bytes = [0; IDENTITY_BYTES];
        let (node, disk) = bytes.split_at_mut(8);
        node.copy_from_slice(&self.node.as_u64().to_le_bytes());
        disk.copy_from_slice(&self.disk.0.to_le_bytes());
        bytes
    }

    pub(crate) fn take(fields: &mut Fields<'_>) -> Option<Self> {
        let node = NodeId::new(fields.take_u64()?)?;
        let disk = DiskId(fields.take_u128()?);
        Some(Self { node, disk })
    }
}
