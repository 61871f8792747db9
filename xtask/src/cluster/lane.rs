//! One direction of a proxy's connection: the bytes that were read and are not written yet.
//!
//! A delay holds back each chunk from the time it was read, and reading continues meanwhile, as on a long cable. The end of the stream
//! is delayed like its bytes. A changed delay also applies to what is waiting.

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::time::{Duration, Instant};

/// A lane stops reading when it holds this much, so it carries at most this much per delay: 100 MB/s at 40 ms.
const WINDOW_BYTES: usize = 4 << 20;

/// The bytes in flight in one direction.
#[derive(Default)]
pub(crate) struct Lane {
    chunks: VecDeque<Chunk>,
    /// The memory of `chunks`.
    size_bytes: usize,
}

/// The result of one read. Without bytes it is the end of the stream.
struct Chunk {
    read_at: Instant,
    bytes: Vec<u8>,
}

impl Lane {
    /// Whether the end of the stream has been read.
    pub(crate) fn has_ended(&self) -> bool {
        self.chunks.back().is_some_and(|chunk| chunk.bytes.is_empty())
    }

    /// Whether to read more. Without a delay, a slow receiver slows the sender at once.
    pub(crate) fn has_room(&self, delay: Duration) -> bool {
        self.chunks.is_empty() || (!delay.is_zero() && self.size_bytes < WINDOW_BYTES)
    }

    /// When the oldest chunk is to be written.
    pub(crate) fn due(&self, delay: Duration) -> Option<Instant> {
        self.chunks.front().map(|chunk| chunk.read_at + delay)
    }

    /// Reads once, through `buffer`, and keeps what `sift` lets pass. An error ends the stream.
    pub(crate) fn read(
        &mut self,
        mut from: impl Read,
        buffer: &mut [u8],
        now: Instant,
        sift: impl FnOnce(&[u8]) -> Vec<u8>,
    ) {
        let count = match from.read(buffer) {
            Ok(count) => count,
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return,
            Err(_) => 0,
        };
        let bytes = sift(buffer.split_at(count).0);
        // An empty chunk would end the stream.
        if bytes.is_empty() && count > 0 {
            return;
        }
        self.size_bytes += size_of::<Chunk>() + bytes.len();
        self.chunks.push_back(Chunk { read_at: now, bytes });
    }

    /// Writes what is due, until `to` would block.
    ///
    /// # Errors
    /// If `to` fails, or the end of the stream is due; everything before it has been written.
    pub(crate) fn write(&mut self, mut to: impl Write, delay: Duration, now: Instant) -> io::Result<()> {
        while let Some(chunk) = self.chunks.front_mut().filter(|chunk| chunk.read_at + delay <= now) {
            if chunk.bytes.is_empty() {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            let count = match to.write(&chunk.bytes) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                count => count?,
            };
            chunk.bytes.drain(..count);
            self.size_bytes -= count;
            if !chunk.bytes.is_empty() {
                break;
            }
            self.chunks.pop_front();
            self.size_bytes -= size_of::<Chunk>();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn each_chunk_and_the_end_are_delayed_from_their_own_arrival() {
        let (mut lane, start, delay) = (Lane::default(), Instant::now(), 40 * MS);
        for (ms, text) in [(0, "a"), (1, "b"), (30, "c"), (35, "")] {
            assert!(lane.has_room(delay) && !lane.has_ended());
            lane.read(text.as_bytes(), &mut [0; 8], start + ms * MS, <[u8]>::to_vec);
        }
        assert!(lane.has_ended());
        let mut written = Vec::new();
        for (ms, text, next_ms) in [(39, "", 40), (40, "a", 41), (69, "ab", 70), (74, "abc", 75)] {
            lane.write(&mut written, delay, start + ms * MS).unwrap();
            assert_eq!((written.as_slice(), lane.due(delay)), (text.as_bytes(), Some(start + next_ms * MS)));
        }
        assert!(lane.write(&mut written, delay, start + 75 * MS).is_err());
    }

    #[test]
    fn a_chunk_that_is_sifted_out_is_not_the_end() {
        let mut lane = Lane::default();
        lane.read(&b"lost"[..], &mut [0; 8], Instant::now(), |_| Vec::new());
        assert_eq!((lane.has_ended(), lane.due(MS)), (false, None));
    }

    #[test]
    fn memory_is_bounded_whatever_the_size_of_the_chunks() {
        for chunk_bytes in [1, 65_536] {
            let (mut lane, now, mut buffer) = (Lane::default(), Instant::now(), vec![0; chunk_bytes]);
            while lane.has_room(MS) {
                lane.read(io::repeat(7), &mut buffer, now, <[u8]>::to_vec);
            }
            assert_eq!(lane.chunks.len(), WINDOW_BYTES.div_ceil(size_of::<Chunk>() + chunk_bytes));
            lane.write(io::sink(), MS, now + MS).unwrap();
            assert_eq!((lane.size_bytes, lane.due(MS)), (0, None));
        }
    }

    #[test]
    fn without_a_delay_one_chunk_is_held_until_all_of_it_is_written() {
        let (mut lane, now) = (Lane::default(), Instant::now());
        lane.read(&b"abcd"[..], &mut [0; 8], now, <[u8]>::to_vec);
        for expected in [b"ab", b"cd"] {
            assert!(!lane.has_room(Duration::ZERO));
            let mut narrow = [0; 2];
            lane.write(&mut narrow[..], Duration::ZERO, now).unwrap();
            assert_eq!(&narrow, expected);
        }
        assert!(lane.has_room(Duration::ZERO));
    }
}
