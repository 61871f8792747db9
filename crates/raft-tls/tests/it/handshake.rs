//! What a handshake costs.

use raft_net::Encryption;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::support::{HOST, accept, context, pipe};

/// How the random value of a HelloRetryRequest begins (RFC 8446, 4.1.3), and where that is in its record.
const RETRY: [u8; 8] = [0xcf, 0x21, 0xad, 0x74, 0xe5, 0x9a, 0x61, 0x11];
const RANDOM_AT: usize = 11;

/// A server of rustls ranks the groups itself. A dialer that begins with another one loses a round trip.
#[tokio::test]
async fn a_dialer_begins_the_key_exchange_in_the_group_that_the_server_chooses() {
    let tls = context("plain", "ca");
    let (of_client, mut to_client) = pipe();
    let (of_server, mut to_server) = pipe();

    let first_response = async move {
        let mut bytes = vec![0; 1 << 14];
        let count = to_client.read(&mut bytes).await.unwrap();
        to_server.write_all(&bytes[..count]).await.unwrap();
        to_server.read_exact(&mut bytes[..RANDOM_AT + RETRY.len()]).await.unwrap();
        bytes
    };
    let (response, ..) = tokio::join!(first_response, tls.connect(of_client, HOST), accept(&tls, of_server));

    assert!(!response[RANDOM_AT..].starts_with(&RETRY));
}
