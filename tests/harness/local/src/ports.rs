//! Ports for a cluster: its `--cluster` list names them before a server listens there.
//!
//! A block of ports belongs to the process that has locked its file. All checkouts of a user share the folder of these files, so
//! clusters that run side by side get different ports, and a process that dies returns its own. The ports are below 32768, where
//! Linux starts to assign ports to outgoing connections: a restarted server finds its port free.

use std::fs::File;
use std::net::TcpListener;

use anyhow::{Context, Result, bail};

use crate::system::Peers;

const FIRST_PORT: u16 = 12_000;
const LAST_PORT: u16 = 32_000;
/// Ports in a block: two for each node of the largest cluster.
const BLOCK: u16 = 20;

/// The ports of one cluster.
#[derive(Debug)]
pub struct Ports {
    first: u16,
    _lock: File,
}

impl Ports {
    /// Reserves a block of free ports.
    ///
    /// # Errors
    /// If there is none, or the lock files cannot be created.
    pub fn reserve() -> Result<Self> {
        let user = rustix::process::getuid().as_raw();
        let folder = std::env::temp_dir().join(format!("raftd-test-ports-{user}"));
        std::fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
        for first in (FIRST_PORT..LAST_PORT).step_by(usize::from(BLOCK)) {
            let path = folder.join(first.to_string());
            let lock = File::options().write(true).create(true).truncate(false).open(&path);
            let lock = lock.with_context(|| format!("cannot open {}", path.display()))?;
            if lock.try_lock().is_ok() && (first..first + BLOCK).all(|port| is_free(&format!("127.0.0.1:{port}"))) {
                return Ok(Self { first, _lock: lock });
            }
        }
        bail!("no {BLOCK} consecutive ports are free on 127.0.0.1 between {FIRST_PORT} and {LAST_PORT}")
    }

    /// The address with this number in the block, such as the ID of a node.
    ///
    /// # Panics
    /// If the block is smaller.
    pub fn address(&self, number: u64) -> String {
        let offset = u16::try_from(number).ok().filter(|offset| *offset < BLOCK);
        format!("127.0.0.1:{}", self.first + offset.expect("a block has ports for every node"))
    }

    /// The addresses of these nodes for their peers, each with the number ID + `offset`.
    pub fn peers(&self, ids: impl IntoIterator<Item = u64>, offset: u64) -> Peers {
        ids.into_iter().map(|id| (id, self.address(id + offset))).collect()
    }
}

/// Whether a server could listen at `address` (`HOST:PORT`).
pub fn is_free(address: &str) -> bool {
    TcpListener::bind(address).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_reserved_at_the_same_time_differ() {
        let (first, second) = (Ports::reserve().unwrap(), Ports::reserve().unwrap());
        assert_ne!(first.address(1), second.address(1));
        assert_ne!(first.address(1), first.address(2));
    }
}
