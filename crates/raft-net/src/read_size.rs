//! How much room a connection offers for its next read.

use bytes::BytesMut;

/// Enough for the request of a watch, which is all that most of thousands of streams ever send.
const FIRST_BYTES: usize = 256;
/// Beyond this, [`Frame::decode`](crate::Frame::decode) makes room for the rest of a large frame.
const MAX_BYTES: usize = 8 << 10;

/// It doubles whenever a read has filled it, so only a busy connection has a buffer of any size.
#[derive(Clone, Copy, Debug)]
pub struct ReadSize(usize);

impl Default for ReadSize {
    fn default() -> Self {
        Self(FIRST_BYTES)
    }
}

impl ReadSize {
    /// Makes room for the next read.
    pub fn reserve(self, buffer: &mut BytesMut) {
        buffer.reserve(self.0);
    }

    /// Notes how much that read has brought.
    pub fn note(&mut self, read_bytes: usize) {
        if read_bytes >= self.0 {
            self.0 = MAX_BYTES.min(2 * self.0);
        }
    }
}

#[test]
fn only_reads_that_fill_their_room_get_more() {
    let room_after = |reads: &[usize]| {
        let (mut size, mut buffer) = (ReadSize::default(), BytesMut::new());
        reads.iter().for_each(|read_bytes| size.note(*read_bytes));
        size.reserve(&mut buffer);
        buffer.capacity()
    };
    assert_eq!(room_after(&[100; 50]), FIRST_BYTES);
    assert_eq!(room_after(&[FIRST_BYTES, FIRST_BYTES]), 2 * FIRST_BYTES);
    assert_eq!(room_after(&[1 << 20; 50]), MAX_BYTES);
}
