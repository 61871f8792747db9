//! `Channel`, for a protocol of one's own.

use std::io::ErrorKind;
use std::task::Poll;

use bytes::{Bytes, BytesMut};
use raft_net::{Channel, Frame, FrameKind};
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};

async fn pair() -> (Channel, Channel) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let client = Channel::connect(listener.local_addr().unwrap()).await.unwrap();
    (client, Channel::accept(&listener).await.unwrap())
}

#[tokio::test]
async fn a_refused_message_leaves_the_connection_usable() {
    let (client, mut server) = pair().await;
    let mut client = client.with_limit(100);

    assert_eq!(client.send(&"x".repeat(100)).await.unwrap_err().kind(), ErrorKind::InvalidInput);
    client.send(&(1_u8, 2_u8)).await.unwrap();
    client.send(&"last").await.unwrap();
    drop(client);

    assert_eq!(server.receive::<u8>().await.unwrap_err().to_string(), "the message is longer than a `u8`");
    assert_eq!(server.receive::<String>().await.unwrap().unwrap(), "last");
    assert_eq!(server.receive::<String>().await.unwrap(), None);
}

#[tokio::test]
async fn a_dropped_send_tears_no_message() {
    let (mut client, mut server) = pair().await;
    let large = "x".repeat(1 << 20);

    // Until the kernel's buffers are full.
    let mut count = 0;
    loop {
        count += 1;
        let mut sending = std::pin::pin!(client.send(&large));
        if std::future::poll_fn(|context| Poll::Ready(sending.as_mut().poll(context))).await.is_pending() {
            break;
        }
    }

    let receive = async {
        for _ in 0..count {
            assert!(server.receive::<String>().await.unwrap().unwrap() == large);
        }
        server.receive::<String>().await.unwrap().unwrap()
    };
    let (sent, last) = tokio::join!(client.send(&"last"), receive);
    sent.unwrap();
    assert_eq!(last, "last");
}

#[tokio::test]
async fn foreign_and_cut_bytes_are_errors() {
    let mut frame = BytesMut::new();
    Frame::new(FrameKind::Request, &"text", Bytes::new()).encode(&mut frame, 100).unwrap();
    let cut = &frame[..frame.len() - 1];

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    for (bytes, kind) in
        [(&b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"[..], ErrorKind::InvalidData), (cut, ErrorKind::UnexpectedEof)]
    {
        TcpStream::connect(listener.local_addr().unwrap()).await.unwrap().write_all(bytes).await.unwrap();

        let mut server = Channel::accept(&listener).await.unwrap();
        assert_eq!(server.receive::<String>().await.unwrap_err().kind(), kind);
    }
}
