//! Replies of any size.
//!
//! A [`Reply`] takes several times the memory of the data in it. So one with many items is encoded as it is built, and one that
//! lists a long range of a collection is not built at all: it keeps that range of the map, and is encoded as its client reads.
//!
//! | file | content |
//! |---|---|
//! | `listing` | a range of the map, which is encoded a page at a time |
//! | `output` | bytes and listings in the order in which a client gets them |
//! | `builder` | a reply whose items a command computes |
//! | `room` | the memory that one request may use |

mod builder;
mod listing;
mod output;
mod room;

use redis_resp::Reply;

pub(crate) use self::builder::Builder;
pub(crate) use self::listing::{Form, Listing, Shape, Writer};
pub(crate) use self::output::Output;
pub(crate) use self::room::Room;
use crate::error::Result;

/// What a command returns.
#[derive(Debug)]
pub(crate) enum Response {
    Value(Reply),
    /// Never an error.
    Encoded(Output),
}

impl<T: Into<Reply>> From<T> for Response {
    fn from(reply: T) -> Self {
        Self::Value(reply.into())
    }
}

impl Response {
    /// Its text, if it is an error.
    pub(crate) fn error(&self) -> Option<&[u8]> {
        if let Self::Value(Reply::Error(text)) = self { Some(text) } else { None }
    }

    /// Its memory, without what it shares with the map.
    pub(crate) fn held_bytes(&self) -> usize {
        match self {
            Self::Value(reply) => reply.size_bytes(),
            Self::Encoded(output) => output.held_bytes(),
        }
    }

    pub(crate) const fn has_listing(&self) -> bool {
        matches!(self, Self::Encoded(output) if output.listings() > 0)
    }

    /// The whole reply as a value, for a script. It fails before it builds one that has no room.
    pub(crate) fn into_value(self, room: &Room) -> Result {
        const PAGE_BYTES: usize = 1 << 20;
        /// A string has two lines, and becomes a `Reply` and an allocation.
        const BYTES_PER_LINE: usize = 24;
        let mut output = match self {
            Self::Value(reply) => return Ok(reply),
            Self::Encoded(output) => output,
        };
        let mut encoded = Vec::new();
        let mut needed_bytes = 0;
        while !output.is_empty() {
            let page = output.take_page(PAGE_BYTES);
            let lines = page.iter().zip(page.iter().skip(1)).filter(|pair| *pair == (&b'\r', &b'\n')).count();
            // The encoding and the value exist at the same time.
            needed_bytes += 2 * page.len() + lines * BYTES_PER_LINE;
            room.check_for(needed_bytes)?;
            encoded.extend_from_slice(&page);
        }
        let (reply, _) = Reply::decode(&encoded).ok().flatten().expect("a command encodes one whole reply");
        Ok(reply)
    }
}
