//! Links over real sockets: what they carry and reject, and what happens when the peer disconnects.

use std::time::Duration;

use raft_net::peer::{LinkConfig, LinkEvent, LinkSender, SendError, open_link};
use raft_net::{Frame, HandshakeRefusal, LinkKind, Welcome, accept};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::support::{
    FrameReader, LIMITS, MAX_FRAME_BYTES, PATIENCE, drop_packets, frame, listen, pass_packets, peer_hello, welcome,
};

/// A link's sender, its events, and the peer that it dials.
struct Stage {
    sender: LinkSender,
    events: mpsc::Receiver<LinkEvent>,
    peer: TcpListener,
}

impl Stage {
    async fn open() -> Self {
        Self::open_with(|_| Ok(())).await
    }

    async fn open_with(check: impl Fn(&Welcome) -> Result<(), String> + Send + Sync + 'static) -> Self {
        let (peer, address) = listen().await;
        let (sender, events) = link_to(address, check);
        Self { sender, events, peer }
    }

    /// Accepts the link as a peer of this incarnation.
    async fn accept_link(&self, incarnation: u64) -> FrameReader {
        let (stream, _) = self.peer.accept().await.unwrap();
        let (connection, hello) = accept(stream, &LIMITS, |_| Ok(welcome(incarnation))).await.unwrap();
        assert_eq!(hello, peer_hello());
        FrameReader::new(connection)
    }

    async fn refuse(&self) {
        let (stream, _) = self.peer.accept().await.unwrap();
        accept(stream, &LIMITS, |_| Err(HandshakeRefusal::UnknownPeer { id: 1 })).await.unwrap_err();
    }

    async fn up(&mut self) -> Welcome {
        let LinkEvent::Up { peer: 2, link: LinkKind::Bulk, welcome } = self.event().await else { panic!("not up") };
        welcome
    }

    async fn down(&mut self) -> String {
        let LinkEvent::Down { peer: 2, link: LinkKind::Bulk, reason, is_gone: false } = self.event().await else {
            panic!("not down, or gone")
        };
        reason
    }

    async fn event(&mut self) -> LinkEvent {
        self.events.recv().await.unwrap()
    }
}

fn link_to(
    address: String,
    check: impl Fn(&Welcome) -> Result<(), String> + Send + Sync + 'static,
) -> (LinkSender, mpsc::Receiver<LinkEvent>) {
    let (events, told) = mpsc::channel(64);
    let config = LinkConfig {
        peer: 2,
        address,
        link: LinkKind::Bulk,
        max_frame_bytes: MAX_FRAME_BYTES,
        hello: Box::new(peer_hello),
        check: Box::new(check),
        events,
        seed: 1,
    };
    (open_link(config), told)
}

fn numbered(number: u32) -> Frame {
    frame(&number.to_le_bytes(), b"payload")
}

/// Runs a test with a time limit, so that it fails instead of hanging.
async fn in_time<T>(test: impl Future<Output = T>) -> T {
    timeout(PATIENCE, test).await.expect("it hangs")
}

#[tokio::test]
async fn frames_arrive_in_order_and_whole() {
    in_time(async {
        let mut stage = Stage::open().await;
        let mut reader = stage.accept_link(1).await;
        assert_eq!(stage.up().await, welcome(1));
        for number in 0..5_000 {
            while let Err(why) = stage.sender.try_send(numbered(number)) {
                assert_eq!(why, SendError::Full);
                tokio::task::yield_now().await;
            }
            if number % 100 == 99 {
                for expected in number - 99..=number {
                    assert_eq!(reader.next().await.unwrap(), Some(numbered(expected)));
                }
            }
        }
    })
    .await;
}

#[tokio::test]
async fn a_link_that_is_down_accepts_no_frames() {
    in_time(async {
        let mut stage = Stage::open().await;
        assert_eq!(stage.sender.try_send(numbered(1)), Err(SendError::NotConnected), "not yet connected");
        let mut reader = stage.accept_link(1).await;
        stage.up().await;
        stage.sender.try_send(numbered(2)).unwrap();
        assert_eq!(reader.next().await.unwrap(), Some(numbered(2)), "the one before was dropped");
        drop(reader);
        assert_eq!(stage.down().await, "the peer closed the connection");
        assert_eq!(stage.sender.try_send(numbered(3)), Err(SendError::NotConnected));
    })
    .await;
}

/// The host refuses connections for an exited process.
#[tokio::test]
async fn an_exited_peer_is_reported_as_gone() {
    in_time(async {
        let mut stage = Stage::open().await;
        let reader = stage.accept_link(1).await;
        stage.up().await;
        let Stage { sender: _sender, mut events, peer } = stage;
        drop((peer, reader));
        while !matches!(events.recv().await.unwrap(), LinkEvent::Down { is_gone: true, .. }) {}
    })
    .await;
}

/// Frames queued for one incarnation never reach the next.
#[tokio::test]
async fn a_restarted_peer_receives_no_earlier_frames() {
    in_time(async {
        let mut stage = Stage::open().await;
        let reader = stage.accept_link(1).await;
        stage.up().await;
        // Without an await in between, so the link cannot write before the peer disconnects.
        for number in 0..1_000 {
            stage.sender.try_send(numbered(number)).unwrap();
        }
        drop(reader);
        stage.down().await;
        let mut reader = stage.accept_link(2).await;
        assert_eq!(stage.up().await.incarnation, 2);
        stage.sender.try_send(numbered(1_000_000)).unwrap();
        assert_eq!(reader.next().await.unwrap(), Some(numbered(1_000_000)));
    })
    .await;
}

/// The old connection could not carry all frames of the queue.
#[tokio::test]
async fn a_full_queue_is_empty_after_reconnecting() {
    in_time(async {
        let mut stage = Stage::open().await;
        let reader = stage.accept_link(1).await;
        stage.up().await;
        // The kernel accepts some of them, then the link's queue fills up.
        let large = frame(b"", &vec![0; 1 << 20]);
        loop {
            match stage.sender.try_send(large.clone()) {
                Ok(()) => {}
                Err(why) => {
                    assert_eq!(why, SendError::Full);
                    break;
                }
            }
        }
        drop(reader);
        stage.down().await;
        let mut reader = stage.accept_link(2).await;
        stage.up().await;
        // As many as ever fit: no byte of the old queue is still counted.
        for number in 0..64 {
            stage.sender.try_send(frame(&[number], &vec![0; (1 << 20) - 100])).unwrap();
        }
        assert_eq!(reader.next().await.unwrap().unwrap().header[..], [0]);
    })
    .await;
}

/// A peer that stays down costs no memory.
#[tokio::test]
async fn a_broken_link_drops_its_frames() {
    in_time(async {
        let mut stage = Stage::open().await;
        let reader = stage.accept_link(1).await;
        stage.up().await;
        let large = frame(b"", &vec![0; 1 << 20]);
        while stage.sender.try_send(large.clone()).is_ok() {}
        drop(reader);
        stage.down().await;
        assert!(large.payload.is_unique(), "the link still holds a frame");
    })
    .await;
}

#[tokio::test]
async fn the_queue_is_bounded_in_frames_and_in_bytes() {
    in_time(async {
        for (size_bytes, expected) in [(1, 131_072), (1 << 20, 63), ((1 << 20) - 100, 64)] {
            let mut stage = Stage::open().await;
            let mut reader = stage.accept_link(1).await;
            stage.up().await;
            // Without an await, the link's task cannot run.
            let mut taken = 0;
            let full = loop {
                match stage.sender.try_send(frame(b"", &vec![0; size_bytes])) {
                    Ok(()) => taken += 1,
                    Err(why) => break why,
                }
            };
            assert_eq!((taken, full), (expected, SendError::Full), "frames of {size_bytes} bytes");
            for _ in 0..taken {
                assert_eq!(reader.next().await.unwrap().unwrap().payload.len(), size_bytes);
            }
        }
    })
    .await;
}

#[tokio::test]
async fn an_unexpected_peer_receives_no_frames() {
    in_time(async {
        let mut stage = Stage::open_with(|welcome| match welcome.incarnation {
            1 => Err("it is node 3".to_owned()),
            _ => Ok(()),
        })
        .await;
        let mut reader = stage.accept_link(1).await;
        let reason = stage.down().await;
        assert!(reason.ends_with("it is node 3") && reason.contains("127.0.0.1:"), "{reason}");
        assert_eq!(stage.sender.try_send(numbered(1)), Err(SendError::NotConnected));
        assert_eq!(reader.next().await.unwrap(), None, "closed, without a word");
        stage.accept_link(2).await;
        stage.up().await;
    })
    .await;
}

/// The old address refuses connections. That is reported at once, and the link dials the address that answered last.
#[tokio::test]
async fn a_peer_is_reached_at_its_other_address() {
    in_time(async {
        let ((gone, old), (peer, new)) = (listen().await, listen().await);
        drop(gone);
        let (sender, events) = link_to(format!("{old},{new}"), |_| Ok(()));
        let mut stage = Stage { sender, events, peer };
        assert!(matches!(stage.event().await, LinkEvent::Down { is_gone: true, .. }));
        drop(stage.accept_link(1).await);
        stage.up().await;
        stage.down().await;
        let mut reader = stage.accept_link(2).await;
        assert_eq!(stage.up().await.incarnation, 2);
        stage.sender.try_send(numbered(1)).unwrap();
        assert_eq!(reader.next().await.unwrap(), Some(numbered(1)));
    })
    .await;
}

/// A peer that is down for an hour is one line in the log.
#[tokio::test]
async fn the_same_reason_is_reported_once() {
    in_time(async {
        let mut stage = Stage::open().await;
        for _ in 0..4 {
            stage.refuse().await;
        }
        let mut reader = stage.accept_link(1).await;
        let reason = stage.down().await;
        assert!(reason.contains("node 1 is not a member"), "{reason}");
        stage.up().await;
        // After the link was up, the reason is reported again.
        assert!(reader.next().now_or_never().is_none());
        drop(reader);
        let closed = stage.down().await;
        drop(stage.accept_link(1).await);
        stage.up().await;
        assert_eq!(stage.down().await, closed);
        stage.refuse().await;
        assert_eq!(stage.down().await, reason);
    })
    .await;
}

/// A restarted peer connects first. The link must not wait a second to respond, as it may have to send a vote.
#[tokio::test]
async fn reconnect_now_ends_the_pause() {
    let mut stage = Stage::open().await;
    tokio::time::pause();
    let began = tokio::time::Instant::now();
    // While this runs, time does not advance, so a pause never ends by itself. Without `reconnect_now`, time advances
    // once nothing is left to do, and the assertion at the end fails.
    let (release, held) = std::sync::mpsc::sync_channel::<()>(1);
    let clock_stands = tokio::task::spawn_blocking(move || held.recv_timeout(PATIENCE));

    stage.refuse().await;
    stage.down().await;
    stage.sender.reconnect_now();
    stage.accept_link(1).await;
    stage.up().await;
    assert_eq!(tokio::time::Instant::now(), began, "it waited out its pause");

    drop(release);
    clock_stands.await.unwrap().unwrap_err();
}

#[tokio::test]
async fn a_peer_that_sends_data_breaks_the_link() {
    in_time(async {
        let mut stage = Stage::open().await;
        let mut stream = stage.accept_link(1).await.into_stream();
        stage.up().await;
        stream.write_all(b"hello?").await.unwrap();
        assert_eq!(stage.down().await, "the peer sent data on a one-way link");
    })
    .await;
}

#[tokio::test]
async fn a_frame_over_the_limit_breaks_the_connection() {
    in_time(async {
        let mut stage = Stage::open().await;
        let mut reader = stage.accept_link(1).await;
        stage.up().await;
        stage.sender.try_send(frame(b"", &vec![0; MAX_FRAME_BYTES])).unwrap();
        let reason = stage.down().await;
        assert!(reason.contains("the limit of 8388608"), "{reason}");
        assert_eq!(reader.next().await.unwrap(), None);
        let mut reader = stage.accept_link(1).await;
        stage.up().await;
        stage.sender.try_send(numbered(1)).unwrap();
        assert_eq!(reader.next().await.unwrap(), Some(numbered(1)));
    })
    .await;
}

/// The queued frames are written, and the connection is closed. The link does not dial again.
#[tokio::test]
async fn dropping_the_sender_ends_the_link() {
    in_time(async {
        let mut stage = Stage::open().await;
        let mut reader = stage.accept_link(1).await;
        stage.up().await;
        stage.sender.try_send(numbered(1)).unwrap();
        let Stage { sender, mut events, peer: _peer } = stage;
        drop(sender);
        assert_eq!(reader.next().await.unwrap(), Some(numbered(1)));
        assert_eq!(reader.next().await.unwrap(), None);
        assert!(events.recv().await.is_none(), "the task is gone");
    })
    .await;
}

/// A paused or unreachable peer is disconnected after ten seconds.
#[tokio::test]
async fn a_peer_that_reads_nothing_is_disconnected() {
    let mut stage = Stage::open().await;
    let _reader = stage.accept_link(1).await;
    stage.up().await;
    for _ in 0..60 {
        stage.sender.try_send(frame(b"", &vec![0; 1 << 20])).unwrap();
    }
    // From here on, time advances when nothing is left to do.
    tokio::time::pause();
    let begun = tokio::time::Instant::now();
    assert_eq!(stage.down().await, "the other side has read nothing for 10 s");
    assert!(begun.elapsed() >= Duration::from_secs(10));
}

/// Neither side is told of a network cut, and the kernel resends at growing intervals. The link detects the cut, and
/// uses a new connection as soon as the network has healed.
#[tokio::test]
async fn a_network_cut_is_detected_and_the_link_recovers() {
    in_time(async {
        let mut stage = Stage::open().await;
        let reader = stage.accept_link(1).await.into_stream();
        stage.up().await;
        drop_packets(&stage.peer);
        drop_packets(&reader);
        stage.sender.try_send(numbered(1)).unwrap();
        assert_eq!(stage.down().await, "no data was acknowledged for 1000 ms; check the network");
        assert_eq!(stage.sender.try_send(numbered(2)), Err(SendError::NotConnected));
        pass_packets(&stage.peer);
        let mut reader = stage.accept_link(1).await;
        stage.up().await;
        stage.sender.try_send(numbered(3)).unwrap();
        assert_eq!(reader.next().await.unwrap(), Some(numbered(3)));
    })
    .await;
}

/// The peer's kernel acknowledges, and the process may continue at any time.
#[tokio::test]
async fn a_paused_peer_keeps_its_link() {
    let mut stage = Stage::open().await;
    let mut reader = stage.accept_link(1).await;
    stage.up().await;
    tokio::time::pause();
    for number in 0..100 {
        stage.sender.try_send(numbered(number)).unwrap();
        tokio::time::advance(Duration::from_secs(60)).await;
    }
    tokio::time::resume();
    in_time(async {
        for number in 0..100 {
            assert_eq!(reader.next().await.unwrap(), Some(numbered(number)));
        }
    })
    .await;
}

/// Polls once, for what must not have happened yet.
trait NowOrNever: Future + Sized {
    fn now_or_never(self) -> Option<Self::Output> {
        let mut future = std::pin::pin!(self);
        let mut context = std::task::Context::from_waker(std::task::Waker::noop());
        match future.as_mut().poll(&mut context) {
            std::task::Poll::Ready(output) => Some(output),
            std::task::Poll::Pending => None,
        }
    }
}

impl<F: Future> NowOrNever for F {}
