//! Without TLS, a node talks only to its own host, unless [`NodeConfig::insecure`](crate::NodeConfig::insecure) is set.

use std::io;

use raft_net::{Encrypting, Encryption, HandshakeRefusal, Stream};

/// Decides about an accepted connection that has proven nothing.
pub(super) fn check(stream: &Stream, is_insecure: bool) -> Result<(), HandshakeRefusal> {
    if is_insecure || stream.socket().is_within_host() { Ok(()) } else { Err(HandshakeRefusal::OtherHost) }
}

/// Ends the connections that a node dials to other hosts, before its hello. A leader would send them its log.
#[derive(Debug)]
pub(crate) struct WithinHost;

impl Encryption for WithinHost {
    fn connect(&self, stream: Stream, _host: &str) -> Encrypting {
        let reason =
            "this node has no certificate for its peers, which it needs for other hosts unless `insecure` is set";
        let checked = if stream.socket().is_within_host() { Ok(stream) } else { Err(io::Error::other(reason)) };
        Box::pin(async { checked })
    }
}
