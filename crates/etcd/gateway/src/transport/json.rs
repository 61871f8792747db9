//! Where one JSON request of a stream ends and the next begins.

use bytes::{Buf, BytesMut};
use etcd_api::{Message, Status};

use super::MAX_JSON_BYTES;
use crate::translate::errors;

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// Finds the end of a request. It looks at each byte once, however many pieces the request arrives in.
#[derive(Default)]
pub(super) struct Splitter {
    scanned_bytes: usize,
    /// How many objects and arrays are open there.
    depth: usize,
    place: Place,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Place {
    #[default]
    Outside,
    InString,
    AfterBackslash,
}

impl Splitter {
    /// Takes the first request from `buffer`; `None` if it is incomplete.
    pub(super) fn take<M: Message>(&mut self, buffer: &mut BytesMut) -> Result<Option<M>, Status> {
        if self.scanned_bytes == 0 && buffer.starts_with(BYTE_ORDER_MARK) {
            buffer.advance(BYTE_ORDER_MARK.len());
        }
        let Some(last) = buffer.iter().skip(self.scanned_bytes).position(|byte| self.is_last(*byte)) else {
            self.scanned_bytes = buffer.len();
            return if buffer.len() > MAX_JSON_BYTES { Err(errors::REQUEST_TOO_LARGE) } else { Ok(None) };
        };
        let length = std::mem::take(self).scanned_bytes + last + 1;
        M::from_json(&buffer.split_to(length)).map(Some)
    }

    /// Whether the request ends with this byte. One that is no object ends at once, and the parser says what is wrong with it.
    fn is_last(&mut self, byte: u8) -> bool {
        match (self.place, byte) {
            (Place::Outside, b'{' | b'[') => self.depth += 1,
            (Place::Outside, b'}' | b']') => self.depth = self.depth.saturating_sub(1),
            (Place::Outside, b'"') | (Place::AfterBackslash, _) => self.place = Place::InString,
            (Place::InString, b'"') => self.place = Place::Outside,
            (Place::InString, b'\\') => self.place = Place::AfterBackslash,
            (Place::Outside | Place::InString, _) => {}
        }
        self.depth == 0 && !byte.is_ascii_whitespace()
    }
}

#[cfg(test)]
mod tests {
    use etcd_api::{Code, LeaseId};

    use super::*;

    #[test]
    fn a_stream_is_read_however_it_is_split() {
        let text = "\u{feff}{\"ID\": 1}{\"ID\":\"2\", \"x\": [\"}\\\"\\\\\", {}]}\r\n {}\n";
        for length in 3..=text.len() {
            let (mut splitter, mut buffer, mut ids) = (Splitter::default(), BytesMut::new(), Vec::new());
            for piece in text.as_bytes().chunks(length) {
                buffer.extend_from_slice(piece);
                ids.extend(std::iter::from_fn(|| splitter.take::<LeaseId>(&mut buffer).unwrap()).map(|lease| lease.id));
            }
            assert_eq!(ids, [1, 2, 0], "pieces of {length}");
        }
    }

    #[test]
    fn what_is_no_object_or_never_ends_is_refused() {
        let refusal = |text: &str| Splitter::default().take::<LeaseId>(&mut BytesMut::from(text)).unwrap_err();
        for text in ["{]", "17", "\"a", "}"] {
            assert_eq!(refusal(text).code, Code::InvalidArgument, "{text}");
        }
        assert_eq!(refusal(&format!("{{\"x\": \"{}", "a".repeat(MAX_JSON_BYTES))), errors::REQUEST_TOO_LARGE);
    }
}
