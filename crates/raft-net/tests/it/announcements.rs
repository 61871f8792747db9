//! Announcements after Hello and Welcome, as seen by this release, by the first one, and on the wire.

use bytes::BytesMut;
use raft_net::{Announcement, Frame, Hello, MAGIC, Welcome, accept, accept_announcing, connect, connect_announcing};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::golden::Golden;
use crate::handshake::greeting;
use crate::support::{LIMITS, MAX_FRAME_BYTES, PATIENCE, client_hello, listen, peer_hello, raw_pair, welcome};

/// What the dialer announces.
const DIALER: Announcement = Announcement::of_level(300).with_to_disk(Some(6));
/// What the acceptor announces.
const ACCEPTOR: Announcement = Announcement::of_level(7);

async fn next_frame(stream: &mut TcpStream, buffer: &mut BytesMut) -> Frame {
    loop {
        if let Some(frame) = Frame::decode(buffer, MAX_FRAME_BYTES).unwrap() {
            return frame;
        }
        assert_ne!(stream.read_buf(buffer).await.unwrap(), 0, "closed");
    }
}

#[tokio::test]
async fn both_sides_exchange_announcements() {
    let (listener, address) = listen().await;
    let hello = peer_hello();
    let serve = async {
        let (stream, _) = listener.accept().await.unwrap();
        let decide = |_: &Hello, announced: &Announcement| {
            assert_eq!(*announced, DIALER, "known before the decision");
            Ok((welcome(1), ACCEPTOR))
        };
        accept_announcing(stream, &LIMITS, decide).await.unwrap()
    };
    let (dialled, (_, said, announced)) =
        tokio::join!(connect_announcing(&address, &hello, &DIALER, PATIENCE, MAX_FRAME_BYTES), serve);
    let (_, answered, supported) = dialled.unwrap();
    assert_eq!((said, announced), (hello, DIALER));
    assert_eq!((answered, supported), (welcome(1), ACCEPTOR));
}

/// Either side may be the first release, which neither sends nor reads announcements.
#[tokio::test]
async fn without_an_announcement_the_level_is_0() {
    let (listener, address) = listen().await;
    let serve = async {
        let (stream, _) = listener.accept().await.unwrap();
        accept(stream, &LIMITS, |_| Ok(welcome(1))).await.unwrap()
    };
    let hello = client_hello();
    let (dialled, (_, said)) =
        tokio::join!(connect_announcing(&address, &hello, &DIALER, PATIENCE, MAX_FRAME_BYTES), serve);
    assert_eq!((said, dialled.unwrap().2), (client_hello(), Announcement::default()));

    let serve = async {
        let (stream, _) = listener.accept().await.unwrap();
        accept_announcing(stream, &LIMITS, |_, _| Ok((welcome(1), ACCEPTOR))).await.unwrap()
    };
    let (dialled, (_, _, announced)) = tokio::join!(connect(&address, &hello, PATIENCE, MAX_FRAME_BYTES), serve);
    assert_eq!((dialled.unwrap().1, announced), (welcome(1), Announcement::default()));

    // The Hello of the first release, without anything after it.
    let (mut dialer, stream) = raw_pair().await;
    dialer.write_all(&greeting()).await.unwrap();
    let (_, _, announced) = accept_announcing(stream, &LIMITS, |_, _| Ok((welcome(1), ACCEPTOR))).await.unwrap();
    assert_eq!(announced, Announcement::default());
}

/// The first release decodes the fields it knows.
#[tokio::test]
async fn the_wire() {
    let mut golden = Golden::new("announcements.txt", include_str!("golden/announcements.txt"));
    for (name, hello) in [("hello-client", client_hello()), ("hello-peer", peer_hello())] {
        let (listener, address) = listen().await;
        let mut buffer = BytesMut::new();
        let read = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            stream.read_exact(&mut [0; MAGIC.len()]).await.unwrap();
            next_frame(&mut stream, &mut buffer).await
        };
        let (dialled, sent) =
            tokio::join!(connect_announcing(&address, &hello, &DIALER, PATIENCE, MAX_FRAME_BYTES), read);
        dialled.unwrap_err();
        let frame = golden.check(name, &sent);
        assert_eq!(postcard::from_bytes::<Hello>(&frame.header), Ok(hello), "{name}");
        assert!(frame.payload.is_empty());
    }
    let (mut dialer, stream) = raw_pair().await;
    dialer.write_all(&greeting()).await.unwrap();
    accept_announcing(stream, &LIMITS, |_, _| Ok((welcome(1), ACCEPTOR))).await.unwrap();
    let frame = golden.check("welcome", &next_frame(&mut dialer, &mut BytesMut::new()).await);
    assert_eq!(postcard::from_bytes::<Welcome>(&frame.header), Ok(welcome(1)));
    golden.is_at_its_end();
}

#[cfg(feature = "peer")]
#[tokio::test]
async fn a_link_checks_its_peers_announcement() {
    use raft_net::peer::{LinkAnnouncements, LinkConfig, LinkEvent, open_link_announcing};

    let (listener, address) = listen().await;
    let (events, mut told) = tokio::sync::mpsc::channel(8);
    let config = LinkConfig {
        peer: 2,
        address,
        link: raft_net::LinkKind::Bulk,
        max_frame_bytes: MAX_FRAME_BYTES,
        hello: Box::new(peer_hello),
        check: Box::new(|_| Ok(())),
        events,
        seed: 1,
    };
    let announcements = LinkAnnouncements {
        ours: Box::new(|| DIALER),
        check: Box::new(
            |_, announced| {
                if announced.feature_level == 0 { Err("it is too old".to_owned()) } else { Ok(()) }
            },
        ),
    };
    let link = open_link_announcing(config, announcements);
    let mut accept_as = async |announcement| {
        let (stream, _) = listener.accept().await.unwrap();
        let decide = |_: &Hello, _: &Announcement| Ok::<_, raft_net::HandshakeRefusal>((welcome(1), announcement));
        let accepted = accept_announcing(stream, &LIMITS, decide).await.unwrap();
        assert_eq!(accepted.2, DIALER);
        (accepted, told.recv().await.unwrap())
    };
    let (_, event) = accept_as(Announcement::default()).await;
    assert!(matches!(event, LinkEvent::Down { reason, .. } if reason.ends_with("it is too old")));
    let (_, event) = accept_as(ACCEPTOR).await;
    assert!(matches!(event, LinkEvent::Up { .. }));
    assert_eq!(link.announced(), ACCEPTOR);
}
