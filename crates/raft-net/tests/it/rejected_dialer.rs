//! A rejected dialer can read the reason, whatever it has sent, and is then disconnected.

use std::assert_matches;

use bytes::BytesMut;
use raft_net::{AcceptError, Frame, FrameKind, HandshakeRefusal, Hello, Welcome, accept};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::Instant;

use crate::handshake::greeting;
use crate::support::{LIMITS, MAX_FRAME_BYTES, raw_pair};

const REFUSAL: HandshakeRefusal = HandshakeRefusal::UnknownPeer { id: 1 };

fn refuse(_: &Hello) -> Result<Welcome, HandshakeRefusal> {
    Err(REFUSAL)
}

/// Its data must be read first: closing a socket with unread bytes resets the connection, and the reason may be lost.
#[tokio::test]
async fn a_rejected_dialer_with_unread_data_receives_the_reason() {
    let (mut dialer, stream) = raw_pair().await;
    dialer.write_all(&[greeting(), vec![0; 32 << 10]].concat()).await.unwrap();
    dialer.shutdown().await.unwrap();
    let error = accept(stream, &LIMITS, refuse).await.unwrap_err();
    assert!(matches!(error, AcceptError::Refused(REFUSAL)), "{error}");

    let mut heard = Vec::new();
    dialer.read_to_end(&mut heard).await.expect("it is closed, not reset");
    let answer = Frame::decode(&mut BytesMut::from(&heard[..]), MAX_FRAME_BYTES).unwrap().unwrap();
    assert_eq!(answer.kind, FrameKind::Refused);
    assert_eq!(postcard::from_bytes::<HandshakeRefusal>(&answer.header).unwrap(), REFUSAL);
}

/// A silent dialer that stays connected has a second. Time is paused, so it advances when nothing is left to do.
#[tokio::test]
async fn a_rejected_dialer_is_disconnected_after_a_second() {
    let (mut dialer, stream) = raw_pair().await;
    dialer.write_all(&greeting()).await.unwrap();
    tokio::time::pause();
    let begun = Instant::now();
    let error = accept(stream, &LIMITS, refuse).await.unwrap_err();
    assert!(matches!(error, AcceptError::Refused(REFUSAL)), "{error}");
    // Nor is it less: the connection must stay open while its data is in flight.
    assert_eq!(begun.elapsed().as_secs(), 1);
    drop(dialer);
}

/// Time does not advance while there is something to read, so only the limit in bytes can end this.
#[tokio::test]
async fn a_rejected_dialer_cannot_send_without_limit() {
    const OFFERED_BYTES: usize = 64 << 20;
    let (mut dialer, stream) = raw_pair().await;
    dialer.write_all(&greeting()).await.unwrap();
    tokio::time::pause();
    let talk = async {
        let piece = vec![0; 64 << 10];
        for _ in 0..OFFERED_BYTES / piece.len() {
            if dialer.write_all(&piece).await.is_err() {
                return false;
            }
        }
        true
    };
    let (was_all_taken, accepted) = tokio::join!(talk, accept(stream, &LIMITS, refuse));
    assert_matches!(accepted, Err(AcceptError::Refused(REFUSAL)));
    assert!(!was_all_taken, "{OFFERED_BYTES} bytes were read from somebody refused");
}
