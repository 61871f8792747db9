//! The normal handshake, and its limits in time and size.

use std::assert_matches;
use std::time::Duration;

use raft_net::{
    AcceptError, AcceptLimits, ConnectError, FrameError, FrameKind, HandshakeError, MAGIC, PREFIX_BYTES, accept,
    connect,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::interval;

use crate::support::{
    FrameReader, LIMITS, MAX_FRAME_BYTES, PATIENCE, client_hello, encoded, frame, listen, peer_hello, raw_pair, welcome,
};

/// A client's Hello, as bytes.
pub(crate) fn greeting() -> Vec<u8> {
    let header = postcard::to_vec(&client_hello()).unwrap();
    let mut hello = frame(&header, b"");
    hello.kind = FrameKind::Hello;
    [&MAGIC[..], &encoded(&hello)].concat()
}

#[tokio::test]
async fn both_sides_exchange_handshakes_and_then_frames() {
    for hello in [client_hello(), peer_hello()] {
        let (listener, address) = listen().await;
        let serve = async {
            let (stream, _) = listener.accept().await.unwrap();
            let (connection, said) = accept(stream, &LIMITS, |_| Ok(welcome(9))).await.unwrap();
            (FrameReader::new(connection), said)
        };
        let (dialled, (mut reader, said)) = tokio::join!(connect(&address, &hello, PATIENCE, MAX_FRAME_BYTES), serve);
        let (connection, answered) = dialled.unwrap();
        assert_eq!(said, hello);
        assert_eq!(answered, welcome(9));
        let mut stream = connection.into_inner();
        stream.write_all(&encoded(&frame(b"h", b"p"))).await.unwrap();
        assert_eq!(reader.next().await.unwrap(), Some(frame(b"h", b"p")));
    }
}

/// Frames that a dialer sends right after its Hello are kept in order. Even a second Hello is left to the reader.
#[tokio::test]
async fn frames_sent_with_the_hello_are_kept() {
    let (mut dialer, stream) = raw_pair().await;
    let second_hello = greeting().split_off(MAGIC.len());
    let bytes = [greeting(), encoded(&frame(b"early", b"bird")), second_hello].concat();
    dialer.write_all(&bytes).await.unwrap();
    let (connection, _) = accept(stream, &LIMITS, |_| Ok(welcome(1))).await.unwrap();
    let mut reader = FrameReader::new(connection);
    assert_eq!(reader.next().await.unwrap(), Some(frame(b"early", b"bird")));
    assert_eq!(reader.next().await.unwrap().unwrap().kind, FrameKind::Hello);
}

#[tokio::test]
async fn a_hello_may_arrive_byte_by_byte() {
    let (mut dialer, stream) = raw_pair().await;
    dialer.set_nodelay(true).unwrap();
    let write = async {
        for byte in greeting() {
            dialer.write_all(&[byte]).await.unwrap();
            tokio::task::yield_now().await;
        }
    };
    let ((), accepted) = tokio::join!(write, accept(stream, &LIMITS, |_| Ok(welcome(1))));
    assert_eq!(accepted.unwrap().1, client_hello());
}

/// The limit of the connection does not apply to its handshake, which has 4 KiB a frame.
#[tokio::test]
async fn a_handshake_has_its_own_size_limit() {
    for claim in [(4 << 10) - PREFIX_BYTES as u32 + 1, 1 << 20, 1 << 31, u32::MAX] {
        let (mut dialer, stream) = raw_pair().await;
        let prefix = [claim.to_le_bytes(), [0; 4], [0; 4], [FrameKind::Hello as u8, 0, 0, 0], [0; 4]].concat();
        dialer.write_all(&[&MAGIC[..], &prefix].concat()).await.unwrap();
        let error = accept(stream, &LIMITS, |_| Ok(welcome(1))).await.unwrap_err();
        let AcceptError::Protocol(HandshakeError::Frame(FrameError::TooLarge { size_bytes, limit_bytes })) = error
        else {
            panic!("{error}")
        };
        assert_eq!((size_bytes, limit_bytes), (u64::from(claim) + 20, 4 << 10));
        assert!(matches!(dialer.read(&mut [0; 8]).await, Ok(0) | Err(_)), "closed at once");
    }
}

#[tokio::test]
async fn a_hello_over_the_limit_is_not_sent() {
    let (_listener, address) = listen().await;
    let mut hello = peer_hello();
    let raft_net::Role::Peer(peer) = &mut hello.role else { unreachable!() };
    peer.client_address = "h".repeat(4 << 10);
    let error = connect(&address, &hello, PATIENCE, MAX_FRAME_BYTES).await.unwrap_err();
    assert!(
        matches!(&error, ConnectError::Protocol { source: HandshakeError::Frame(FrameError::TooLarge { .. }), .. }),
        "{error}"
    );
}

// --- time limits: time is paused, so it advances when nothing is left to do ---------------------------------------

const SHORT: AcceptLimits =
    AcceptLimits { handshake_timeout: Duration::from_secs(5), max_frame_bytes: MAX_FRAME_BYTES };

#[tokio::test]
async fn a_silent_dialer_times_out_at_any_point() {
    let whole = greeting();
    for said in 0..whole.len() {
        let (mut dialer, stream) = raw_pair().await;
        dialer.write_all(&whole[..said]).await.unwrap();
        tokio::time::pause();
        let begun = tokio::time::Instant::now();
        let error = accept(stream, &SHORT, |_| Ok(welcome(1))).await.unwrap_err();
        assert!(matches!(error, AcceptError::Timeout(_)), "after {said} bytes: {error}");
        assert!(begun.elapsed() < Duration::from_secs(6), "after {said} bytes it took {:?}", begun.elapsed());
        tokio::time::resume();
        assert!(matches!(dialer.read(&mut [0; 8]).await, Ok(0) | Err(_)), "closed, after {said} bytes");
    }
}

/// The limit applies to the whole handshake, not to each byte (slowloris).
#[tokio::test]
async fn a_slow_dialer_times_out() {
    let (mut dialer, stream) = raw_pair().await;
    tokio::time::pause();
    let drip = async {
        let mut seconds = interval(Duration::from_secs(1));
        for byte in greeting() {
            seconds.tick().await;
            if dialer.write_all(&[byte]).await.is_err() {
                break;
            }
        }
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = drip => {}
        accepted = accept(stream, &SHORT, |_| Ok(welcome(1))) => {
            assert_matches!(accepted, Err(AcceptError::Timeout(_)));
        }
    }
}

#[tokio::test]
async fn a_silent_server_times_out() {
    let (listener, address) = listen().await;
    let hello = client_hello();
    let serve = async {
        let (stream, _) = listener.accept().await.unwrap();
        // From here on, only the dialer's limit is left.
        tokio::time::pause();
        std::future::pending::<()>().await;
        drop(stream);
    };
    let error = tokio::select! {
        () = serve => unreachable!(),
        dialled = connect(&address, &hello, PATIENCE, MAX_FRAME_BYTES) => dialled.unwrap_err(),
    };
    assert!(matches!(error, ConnectError::Timeout { timeout: PATIENCE, .. }), "{error}");
}
