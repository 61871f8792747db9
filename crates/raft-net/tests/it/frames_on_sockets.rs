//! Frames on real connections: in pieces, or many in one write.

use std::assert_matches;

use raft_net::{FrameError, PREFIX_BYTES};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::support::{FrameReader, MAX_FRAME_BYTES, encoded, frame, raw_pair};

#[tokio::test]
async fn ten_thousand_frames_arrive_from_one_write() {
    let (mut dialer, acceptor) = raw_pair().await;
    let sent: Vec<_> = (0..10_000_u32).map(|number| frame(&number.to_le_bytes(), b"payload")).collect();
    let bytes: Vec<u8> = sent.iter().flat_map(encoded).collect();
    let mut reader = FrameReader::of_stream(acceptor, MAX_FRAME_BYTES);
    let write = async move { dialer.write_all(&bytes).await.unwrap() };
    let read = async {
        for expected in &sent {
            assert_eq!(reader.next().await.unwrap().as_ref(), Some(expected));
        }
        assert_eq!(reader.next().await.unwrap(), None, "and then the end");
    };
    tokio::join!(write, read);
}

#[tokio::test]
async fn one_byte_a_write() {
    let (mut dialer, acceptor) = raw_pair().await;
    dialer.set_nodelay(true).unwrap();
    let sent = [frame(b"header", b"payload"), frame(b"", b""), frame(b"h", &[1; 100])];
    let bytes: Vec<u8> = sent.iter().flat_map(encoded).collect();
    let mut reader = FrameReader::of_stream(acceptor, MAX_FRAME_BYTES);
    let write = async move {
        for byte in bytes {
            dialer.write_all(&[byte]).await.unwrap();
            tokio::task::yield_now().await;
        }
    };
    let read = async {
        for expected in &sent {
            assert_eq!(reader.next().await.unwrap().as_ref(), Some(expected));
        }
        assert_eq!(reader.next().await.unwrap(), None);
    };
    tokio::join!(write, read);
}

#[tokio::test]
async fn the_largest_frame_arrives_and_a_larger_one_does_not() {
    const LIMIT_BYTES: usize = 1 << 20;
    for excess in [0, 1] {
        let (mut dialer, acceptor) = raw_pair().await;
        let bytes = encoded(&frame(b"", &vec![3; LIMIT_BYTES - PREFIX_BYTES + excess]));
        let mut reader = FrameReader::of_stream(acceptor, LIMIT_BYTES);
        // The reader closes the connection before all of the second is written.
        let write = async { drop(dialer.write_all(&bytes).await) };
        let read = async {
            let read = reader.next().await;
            drop(reader);
            read
        };
        let ((), read) = tokio::join!(write, read);
        if excess == 0 {
            assert_eq!(read.unwrap().unwrap().size_bytes(), LIMIT_BYTES);
        } else {
            assert_matches!(read, Err(FrameError::TooLarge { limit_bytes: LIMIT_BYTES, .. }));
        }
    }
}

#[tokio::test]
async fn a_truncated_frame_is_an_error() {
    let bytes = encoded(&frame(b"header", b"payload"));
    for cut in 0..bytes.len() {
        let (mut dialer, acceptor) = raw_pair().await;
        dialer.write_all(&bytes[..cut]).await.unwrap();
        drop(dialer);
        let mut reader = FrameReader::of_stream(acceptor, MAX_FRAME_BYTES);
        assert_eq!(reader.next().await.unwrap(), None, "after {cut} bytes");
    }
}

#[tokio::test]
async fn nothing_is_read_after_a_corrupt_frame() {
    let (mut dialer, acceptor) = raw_pair().await;
    let mut bytes = encoded(&frame(b"first", b""));
    bytes[20] ^= 1;
    bytes.extend(encoded(&frame(b"second", b"")));
    dialer.write_all(&bytes).await.unwrap();
    let mut reader = FrameReader::of_stream(acceptor, MAX_FRAME_BYTES);
    assert!(matches!(reader.next().await, Err(FrameError::Checksum { .. })));
    drop(reader);
    // Unread bytes make it a reset; it is closed either way.
    assert!(matches!(dialer.read(&mut [0; 8]).await, Ok(0) | Err(_)));
}
