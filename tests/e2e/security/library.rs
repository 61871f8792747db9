//! TLS between the nodes of a program that embeds `raft-node`.

use std::path::Path;

use raft_net::{ConnectError, HandshakeRefusal, Hello, PROTOCOL_VERSIONS, Role};
use raft_node::{App, Committed, Network, NoClients, Node, NodeConfig, Typed};
use raft_tls::{Context, LoadError};
use raftd_local::certificates::Authority;
use raftd_local::ports::Ports;
use raftd_tests::patience::PATIENCE;
use raftd_tests::programs::folder;
use serde::{Deserialize, Serialize};

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Counter(u64);

impl App for Counter {
    type Command = ();
    type Reply = u64;

    fn apply(&mut self, (): (), _: Committed) -> u64 {
        self.0 += 1;
        self.0
    }
}

fn tls(folder: &Path, name: &str, ca: &str) -> Result<Context, LoadError> {
    let file = |name: &str| folder.join(format!("{name}.pem"));
    raft_tls::for_peers(file(name), file(&format!("{name}-key")), file(ca))
}

/// Whether the node at `address` answers the handshake of a peer with this certificate.
async fn admits(address: &str, tls: &Context) -> bool {
    use raft_net::Encryption;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    let stream = raft_net::Stream::tcp(tokio::net::TcpStream::connect(address).await.unwrap()).unwrap();
    let Ok(mut stream) = tls.connect(stream, "127.0.0.1").await else { return false };
    // Not a hello, which gets a refusal within TLS.
    let exchange = async {
        stream.write_all(b"not a hello of a peer").await?;
        stream.flush().await?;
        stream.read_u8().await
    };
    exchange.await.is_ok()
}

#[tokio::test]
async fn nodes_admit_only_peers_with_a_certificate_of_their_ca() {
    let (folder, ports) = (folder(), Ports::reserve().unwrap());
    let folder = folder.path();
    Authority::new(folder, "ca").unwrap().issue("node").unwrap();
    Authority::new(folder, "other-ca").unwrap().issue("stranger").unwrap();
    let addresses = [1, 2, 3].map(|id| ports.address(id));
    let nodes = [1, 2, 3].map(|id| {
        let config = NodeConfig::member(id, &addresses, folder.join(id.to_string())).unwrap();
        let network = Network::encrypted(tls(folder, "node", "ca").unwrap());
        Node::start_behind(network, config, Typed::new(Counter(0)), NoClients).unwrap()
    });
    for (count, node) in (1..).zip(&nodes) {
        assert_eq!(node.handle().call((), PATIENCE).await, Ok(count));
    }

    let hello = Hello { versions: PROTOCOL_VERSIONS, cluster: None, role: Role::Inquiry };
    let plaintext = raft_net::connect(&addresses[0], &hello, PATIENCE, 1 << 20).await;
    assert!(matches!(plaintext, Err(ConnectError::Refused { refusal: HandshakeRefusal::PeerCertificateRequired, .. })));
    let both = ["ca.pem", "other-ca.pem"].map(|name| std::fs::read_to_string(folder.join(name)).unwrap());
    std::fs::write(folder.join("both.pem"), both.concat()).unwrap();
    assert!(admits(&addresses[0], &tls(folder, "node", "both").unwrap()).await);
    assert!(!admits(&addresses[0], &tls(folder, "stranger", "both").unwrap()).await);

    let error = tls(folder, "stranger", "ca").unwrap_err().to_string();
    assert!(error.contains("stranger.pem"), "{error}");
}
