//! The bytes of an HTTP/2 connection on their way to the library (RFC 9113, section 4.1).
//!
//! Usually they are read straight into the library's buffer, and only looked at. They are copied if a read ends inside a
//! frame's header or inside a HEADERS frame, or if such a frame needs a repair. Checking frames is left to the library.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf, Bytes, BytesMut};
use raft_net::Stream;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::task::coop;

use super::authority::{self, HEADER_BYTES, MAX_FRAME_BYTES};

const PREFACE_BYTES: usize = 24;
const HEADERS: u8 = 0x1;
/// This many frames count as one operation toward the 128 after which tokio lets other tasks run. The library reads while
/// there is input, so the streams would get no turn to take their frames while they pile up.
const FRAMES_PER_OPERATION: usize = 32;
/// Far more than the settings and priorities with which clients begin. A client that sends more does not wait for the server.
const MAX_OPENING_BYTES: usize = 4 << 10;

pub(super) struct Frames<S> {
    stream: S,
    /// What is left to deliver of a repaired frame. It comes before `held`.
    repaired: Bytes,
    /// Bytes that were read and not delivered: at most one frame and one read.
    held: BytesMut,
    cursor: Cursor,
}

/// How far the input was examined.
struct Cursor {
    /// How many of the next bytes pass unchanged, whether they have arrived or not. A frame starts after them.
    cleared_bytes: usize,
    /// Frames that do not count toward an operation yet.
    uncounted_frames: usize,
}

/// The length of the frame at the start of `bytes`, and whether it may have an `:authority`; `None` without its header.
fn first_frame(bytes: &[u8]) -> Option<(usize, bool)> {
    let &[high, middle, low, kind, ..] = bytes.first_chunk::<HEADER_BYTES>()?;
    let length = HEADER_BYTES + u32::from_be_bytes([0, high, middle, low]) as usize;
    Some((length, kind == HEADERS && length <= MAX_FRAME_BYTES))
}

/// Returns when the first request of a new connection begins. All bytes remain to be read.
pub(in crate::http) async fn first_request(stream: &mut Stream) -> io::Result<()> {
    let mut frame_at = PREFACE_BYTES;
    while frame_at < MAX_OPENING_BYTES {
        let input = stream.peek(frame_at + HEADER_BYTES).await?;
        let Some((length, false)) = input.get(frame_at..).and_then(first_frame) else { break };
        frame_at += length;
    }
    Ok(())
}

impl Cursor {
    /// Returns how many of the `next` bytes pass unchanged.
    fn clear(&mut self, next: &[u8]) -> usize {
        while let Some(rest) = next.get(self.cleared_bytes..)
            && let Some((length, has_fields)) = first_frame(rest)
            && (!has_fields || rest.get(..length).is_some_and(|frame| authority::repair(frame).is_none()))
        {
            self.cleared_bytes += length;
            self.uncounted_frames += 1;
        }
        self.cleared_bytes.min(next.len())
    }
}

impl<S> Frames<S> {
    pub(super) fn new(stream: S) -> Self {
        let cursor = Cursor { cleared_bytes: PREFACE_BYTES, uncounted_frames: 0 };
        Self { stream, repaired: Bytes::new(), held: BytesMut::new(), cursor }
    }

    /// Moves what is ready of the bytes that were read earlier to `buffer`. Returns whether there were any.
    fn deliver(&mut self, buffer: &mut ReadBuf<'_>) -> bool {
        if self.repaired.is_empty()
            && self.cursor.cleared_bytes == 0
            && let Some((length, true)) = first_frame(&self.held)
            && let Some(repaired) = self.held.get(..length).and_then(authority::repair)
        {
            self.held.advance(length);
            self.repaired = repaired.into();
            self.cursor.uncounted_frames += 1;
        }
        if !self.repaired.is_empty() {
            buffer.put_slice(&self.repaired.split_to(self.repaired.len().min(buffer.remaining())));
            return true;
        }
        let count = self.cursor.clear(&self.held).min(buffer.remaining());
        if count > 0 {
            buffer.put_slice(&self.held.split_to(count));
            self.cursor.cleared_bytes -= count;
            if self.held.is_empty() {
                // An idle connection keeps no buffer.
                self.held = BytesMut::new();
            }
        }
        count > 0
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Frames<S> {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        while this.cursor.uncounted_frames >= FRAMES_PER_OPERATION {
            ready!(coop::poll_proceed(context)).made_progress();
            this.cursor.uncounted_frames -= FRAMES_PER_OPERATION;
        }
        while !this.deliver(buffer) {
            let before = buffer.filled().len();
            ready!(Pin::new(&mut this.stream).poll_read(context, buffer))?;
            let (_, arrived) = buffer.filled().split_at(before);
            if arrived.is_empty() || (this.held.is_empty() && this.cursor.clear(arrived) == arrived.len()) {
                this.cursor.cleared_bytes -= arrived.len();
                break;
            }
            this.held.extend_from_slice(arrived);
            buffer.set_filled(before);
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Frames<S> {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    fn frame() -> impl Strategy<Value = Vec<u8>> {
        let payload = prop_oneof![
            Just(b"\x83\x41\x07a:1,b:2\x84".to_vec()),
            Just(b"\x83\x41\x03a:1\x84".to_vec()),
            prop::collection::vec(any::<u8>(), 0..40),
        ];
        (0..3_u8, payload).prop_map(|(kind, payload)| {
            [&[0, 0, u8::try_from(payload.len()).unwrap(), kind, 0x4, 0, 0, 0, 1], &payload[..]].concat()
        })
    }

    proptest! {
        #[test]
        fn only_repairs_change_the_bytes_however_they_are_split(
            frames in prop::collection::vec(frame(), 0..8),
            written in 1..200_usize,
            read in 1..200_usize,
        ) {
            let after = |frame: &Vec<u8>| authority::repair(frame).filter(|_| frame[3] == HEADERS).unwrap_or(frame.clone());
            let expected = [vec![HEADERS; PREFACE_BYTES], frames.iter().flat_map(after).collect()].concat();
            let sent = [vec![HEADERS; PREFACE_BYTES], frames.concat()].concat();
            let received = tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
                let (near, mut far) = tokio::io::duplex(written);
                tokio::spawn(async move { far.write_all(&sent).await });
                let (mut frames, mut received, mut buffer) = (Frames::new(near), Vec::new(), vec![0; read]);
                while let count @ 1.. = frames.read(&mut buffer).await.unwrap() {
                    received.extend_from_slice(&buffer[..count]);
                }
                received
            });
            assert_eq!(received, expected);
        }
    }
}
