//! A node that is dropped leaves its addresses at once, although its threads go on for a moment.
//!
//! Its program may start another cluster there, as tests do. An empty node that met the old one would take itself for a member that
//! has lost its disk, and would wait to rejoin a cluster that is gone. The links that are up stay, so a leader still transfers its
//! leadership.

use std::io;
use std::sync::Arc;

use raft_net::{Encrypting, Encryption, Stream};
use tokio_util::sync::CancellationToken;

use super::accept::Ports;

/// When this is dropped, the node frees its ports, makes no new connection, and begins to stop.
#[derive(Debug)]
pub(crate) struct Departure {
    pub(crate) dropped: CancellationToken,
    pub(crate) ports: Ports,
}

impl Drop for Departure {
    fn drop(&mut self) {
        self.dropped.cancel();
        self.ports.close();
    }
}

/// Ends the connections that a dropped node dials. It stands in for the encryption, which is the only step between connecting and
/// the hello.
#[derive(Debug)]
pub(crate) struct UntilDropped {
    pub(crate) dropped: CancellationToken,
    pub(crate) encryption: Option<Arc<dyn Encryption>>,
}

impl Encryption for UntilDropped {
    fn connect(&self, stream: Stream, host: &str) -> Encrypting {
        if self.dropped.is_cancelled() {
            return Box::pin(async { Err(io::Error::other("this node is stopping")) });
        }

        match &self.encryption {
            Some(encryption) => encryption.connect(stream, host),
            None => Box::pin(async { Ok(stream) }),
        }
    }
}
