//! A reply whose items a command computes. Each is encoded at once, and counts against the room of the request.

use std::rc::Rc;

use redis_resp::{Protocol, Reply};

use super::{Output, Response, Room, Shape};
use crate::error::Result;

#[derive(Debug)]
pub(crate) struct Builder {
    /// That of the next item. `HELLO` can change it within a transaction.
    pub(crate) protocol: Protocol,
    room: Rc<Room>,
    items: Output,
    len: usize,
    /// How much of the room its items have taken.
    taken_bytes: usize,
}

impl Builder {
    pub(crate) fn new(protocol: Protocol, room: &Rc<Room>) -> Self {
        Self { protocol, room: Rc::clone(room), items: Output::default(), len: 0, taken_bytes: 0 }
    }

    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn push(&mut self, item: impl Into<Response>) -> Result<()> {
        self.items.push(item.into(), self.protocol);
        self.len += 1;
        self.room.take(self.items.held_bytes() - self.taken_bytes)?;
        self.taken_bytes = self.items.held_bytes();
        Ok(())
    }

    /// Adds a member with its score, or the like: one array in RESP3, and two items in RESP2.
    pub(crate) fn push_pair(&mut self, pair: [Reply; 2]) -> Result<()> {
        match self.protocol {
            Protocol::Resp2 => self.extend(pair),
            Protocol::Resp3 => self.push(Reply::array(pair)),
        }
    }

    pub(crate) fn extend(&mut self, items: impl IntoIterator<Item: Into<Response>>) -> Result<()> {
        items.into_iter().try_for_each(|item| self.push(item))
    }

    /// The result counts again if it becomes the item of another reply, so this one gives its room back.
    pub(crate) fn finish(self, shape: Shape) -> Response {
        self.room.free_to(self.room.used_bytes() - self.taken_bytes);
        let mut output = Output::default();
        output.writer(self.protocol).begin(shape, self.len);
        output.append(self.items);
        Response::Encoded(output)
    }
}
