//! Drops a single Raft message from a link, and leaves its connection intact.
//!
//! This is the only part of a proxy that looks at the bytes. It follows the frames of `docs/internals/formats-wire.md`, which every
//! release must keep, and passes any other stream, such as TLS, unchanged.

use std::time::Instant;

use serde::{Deserialize, Serialize};

/// What a dialler sends before its first frame.
const MAGIC: &[u8] = b"raftd\r\n\x01";
/// The size of the fixed part of a frame, before its header.
const PREFIX_BYTES: usize = 20;
/// The kind of the frames that carry Raft messages.
const RAFT_FRAME: u8 = 32;
/// A message is recognised by at most six numbers of its header, of up to ten bytes each.
const TELLING_BYTES: usize = 60;

/// The messages that can be dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum MessageKind {
    /// A leader's heartbeat
    Heartbeat,
    /// A leader's message with log entries
    Append,
    /// A follower's acknowledgement of log entries
    Ack,
}

impl MessageKind {
    /// Recognises a message by the start of its header: the term, the number of its body, and the fields of that body.
    fn of(header: &[u8]) -> Option<Self> {
        // The last byte of each number is the one without the high bit.
        let mut numbers = header.split_inclusive(|byte| *byte < 0x80);
        match numbers.nth(1)? {
            // The number of entries follows the previous position and the commit index. A message without any only compares logs.
            [4] => (numbers.nth(3)? != [0]).then_some(Self::Append),
            [5] => Some(Self::Ack),
            [7] => Some(Self::Heartbeat),
            _ => None,
        }
    }
}

impl std::fmt::Display for MessageKind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Heartbeat => "heartbeat",
            Self::Append => "append",
            Self::Ack => "ack",
        })
    }
}

/// The message that a link is to lose. The supervisor sets it, and all connections of the link share it.
#[derive(Default)]
pub(crate) struct Trap {
    /// The next message of this kind is dropped.
    pub(crate) awaited: Option<MessageKind>,
    /// What was dropped and when, until the supervisor has recorded it.
    pub(crate) caught: Option<(MessageKind, Instant)>,
}

impl Trap {
    fn catches(&mut self, message: MessageKind, now: Instant) -> bool {
        let is_caught = self.awaited.take_if(|awaited| *awaited == message).is_some();
        if is_caught {
            self.caught = Some((message, now));
        }
        is_caught
    }
}

/// The position in the stream that a dialler sends.
pub(crate) enum Sieve {
    /// The stream has begun with so many bytes of [`MAGIC`].
    Magic { seen_bytes: usize },
    /// The start of a frame is held back until it shows which message this is.
    Head(Vec<u8>),
    /// The fate of the frame is decided.
    Rest { left_bytes: usize, is_dropped: bool },
    /// The stream does not consist of frames.
    Opaque,
}

impl Sieve {
    pub(crate) const fn new() -> Self {
        Self::Magic { seen_bytes: 0 }
    }

    /// Takes the next bytes of the stream, and returns those that may pass now.
    pub(crate) fn sift(&mut self, mut bytes: &[u8], trap: &mut Trap, now: Instant) -> Vec<u8> {
        let mut passed = Vec::with_capacity(bytes.len());
        while !bytes.is_empty() {
            let (part, later) = bytes.split_at(self.wanted_bytes().min(bytes.len()));
            bytes = later;
            match self {
                Self::Magic { seen_bytes } => {
                    passed.extend_from_slice(part);
                    if MAGIC.split_at(*seen_bytes).1.starts_with(part) {
                        *seen_bytes += part.len();
                    } else {
                        *self = Self::Opaque;
                    }
                }
                Self::Head(head) => {
                    head.extend_from_slice(part);
                    if head.len() == head_bytes(head) {
                        let is_dropped = message_in(head).is_some_and(|message| trap.catches(message, now));
                        if !is_dropped {
                            passed.extend_from_slice(head);
                        }
                        *self = Self::Rest { left_bytes: PREFIX_BYTES + body_bytes(head) - head.len(), is_dropped };
                    }
                }
                Self::Rest { left_bytes, is_dropped } => {
                    *left_bytes -= part.len();
                    if !*is_dropped {
                        passed.extend_from_slice(part);
                    }
                }
                Self::Opaque => passed.extend_from_slice(part),
            }
            if self.wanted_bytes() == 0 {
                *self = Self::Head(Vec::new());
            }
        }
        passed
    }

    /// How many bytes complete the current part of the stream.
    fn wanted_bytes(&self) -> usize {
        match self {
            Self::Magic { seen_bytes } => MAGIC.len() - seen_bytes,
            Self::Head(head) => head_bytes(head) - head.len(),
            Self::Rest { left_bytes, .. } => *left_bytes,
            Self::Opaque => usize::MAX,
        }
    }
}

/// The size of the body of the frame that begins with `head`, or 0 while that is unknown.
fn body_bytes(head: &[u8]) -> usize {
    head.first_chunk().map_or(0, |size| u32::from_le_bytes(*size) as usize)
}

/// How much is held back of the frame that begins with `head`.
fn head_bytes(head: &[u8]) -> usize {
    PREFIX_BYTES + body_bytes(head).min(TELLING_BYTES)
}

fn message_in(head: &[u8]) -> Option<MessageKind> {
    let (prefix, header) = head.split_first_chunk::<PREFIX_BYTES>()?;
    let [.., kind, _, _, _, _, _, _, _] = *prefix;
    MessageKind::of(header).filter(|_| kind == RAFT_FRAME)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(kind: u8, header: &[u8], payload_bytes: usize) -> Vec<u8> {
        let sizes = [header.len() + payload_bytes, header.len(), 0].map(|size| u32::try_from(size).unwrap());
        [sizes.map(u32::to_le_bytes).as_flattened(), &[kind, 0, 0, 0, 9, 9, 9, 9], header, &vec![7; payload_bytes]]
            .concat()
    }

    /// Sifts a stream in chunks of each size, which must make no difference.
    #[track_caller]
    fn assert_sifted(stream: &[u8], awaited: MessageKind, expected: &[u8]) {
        for chunk_bytes in 1..=stream.len() {
            let (mut sieve, mut trap, now) =
                (Sieve::new(), Trap { awaited: Some(awaited), caught: None }, Instant::now());
            let passed: Vec<u8> =
                stream.chunks(chunk_bytes).flat_map(|chunk| sieve.sift(chunk, &mut trap, now)).collect();
            assert_eq!(passed, expected, "{awaited} in chunks of {chunk_bytes}");
            assert_eq!(trap.caught, (stream != expected).then_some((awaited, now)));
        }
    }

    #[test]
    fn only_the_first_message_of_the_awaited_kind_is_dropped() {
        // Term 300 takes two bytes.
        let messages = [
            (MessageKind::Heartbeat, frame(RAFT_FRAME, &[0xac, 2, 7, 5, 1], 0)),
            (MessageKind::Append, frame(RAFT_FRAME, &[0xac, 2, 4, 0xac, 2, 5, 5, 1, 0xac, 2, 0, 1, 99], 99)),
            (MessageKind::Ack, frame(RAFT_FRAME, &[0xac, 2, 5, 6], 0)),
        ];
        let (hello, empty, probe) =
            (frame(1, &[1, 7], 0), frame(33, &[], 0), frame(RAFT_FRAME, &[1, 4, 1, 5, 5, 0], 0));
        let start = [MAGIC, &hello, &empty, &probe].concat();
        let without = |dropped: Option<MessageKind>| -> Vec<u8> {
            messages.iter().filter(|(kind, _)| Some(*kind) != dropped).flat_map(|(_, frame)| frame.clone()).collect()
        };
        for (kind, _) in &messages {
            let expected = [start.clone(), without(Some(*kind)), without(None)].concat();
            assert_sifted(&[start.clone(), without(None), without(None)].concat(), *kind, &expected);
        }
    }

    #[test]
    fn a_stream_of_another_protocol_passes_unchanged() {
        for start in [&b"\x16\x03\x01"[..], b"raftd\r\n\x02"] {
            let stream = [start, &frame(RAFT_FRAME, &[1, 7, 5, 1], 0), b"x"].concat();
            assert_sifted(&stream, MessageKind::Heartbeat, &stream);
        }
    }
}
