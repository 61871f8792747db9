//! A queue of what a client will get: encoded bytes, and listings that are still to be encoded.

use std::collections::VecDeque;

use bytes::{Buf, Bytes};
use redis_resp::{Protocol, Reply};
use redis_state::Excerpt;

use super::Response;
use super::listing::{Listing, Writer};

/// Bytes are kept in pieces of about this size, so that none is moved as more are added, and each is freed when it is read.
const PIECE_BYTES: usize = 64 << 10;

#[derive(Debug, Default)]
pub(crate) struct Output {
    /// Each with the memory that it holds until all of it is taken.
    pieces: VecDeque<(Piece, usize)>,
    /// What follows the pieces. Most outputs have nothing else.
    tail: Vec<u8>,
    of_pieces: Sums,
}

#[derive(Debug)]
enum Piece {
    Bytes(Bytes),
    Listing(Box<Listing>),
}

#[derive(Debug, Default)]
struct Sums {
    encoded_bytes: usize,
    held_bytes: usize,
    listings: usize,
}

impl Output {
    pub(crate) fn is_empty(&self) -> bool {
        self.pieces.is_empty() && self.tail.is_empty()
    }

    /// Its length without the listings, whose length is not known.
    pub(crate) const fn encoded_bytes(&self) -> usize {
        self.of_pieces.encoded_bytes + self.tail.len()
    }

    /// Its memory, without what it shares with the map and with other outputs.
    pub(crate) const fn held_bytes(&self) -> usize {
        self.of_pieces.held_bytes + self.tail.len()
    }

    pub(crate) const fn listings(&self) -> usize {
        self.of_pieces.listings
    }

    /// All of it, if that is one piece of bytes.
    pub(crate) fn as_slice(&self) -> Option<&[u8]> {
        self.pieces.is_empty().then_some(&self.tail)
    }

    pub(crate) fn excerpts(&self) -> impl Iterator<Item = &Excerpt> {
        let excerpts = self.pieces.iter().filter_map(|(piece, _)| match piece {
            Piece::Listing(listing) => Some(&listing.excerpt),
            Piece::Bytes(_) => None,
        });
        excerpts.take(self.listings())
    }

    pub(crate) fn writer(&mut self, protocol: Protocol) -> Writer<'_> {
        Writer::new(self.open_tail(), protocol)
    }

    pub(crate) fn push(&mut self, response: Response, protocol: Protocol) {
        match response {
            Response::Value(reply) => reply.encode(protocol, self.open_tail()),
            Response::Encoded(output) => self.append(output),
        }
    }

    /// Adds a published message that has these items, and then `text`. All its receivers share the memory of the latter.
    pub(crate) fn push_shared(&mut self, items: &[Reply], text: &Bytes, protocol: Protocol) {
        let kind = if protocol == Protocol::Resp2 { b'*' } else { b'>' };
        self.writer(protocol).length(kind, items.len() + 1);
        items.iter().for_each(|item| item.encode(protocol, &mut self.tail));
        self.writer(protocol).length(b'$', text.len());
        self.end_tail();
        self.add(Piece::Bytes(text.clone()), size_of::<(Piece, usize)>());
        self.tail.extend_from_slice(b"\r\n");
    }

    pub(crate) fn push_encoded(&mut self, bytes: &[u8]) {
        self.open_tail().extend_from_slice(bytes);
    }

    pub(crate) fn push_listing(&mut self, listing: Listing) {
        let held_bytes = size_of::<Listing>() + listing.excerpt.own_bytes();
        self.end_tail();
        self.add(Piece::Listing(Box::new(listing)), held_bytes);
    }

    pub(crate) fn append(&mut self, other: Self) {
        let is_short = other.pieces.is_empty() && other.tail.len() < PIECE_BYTES;
        if self.is_empty() {
            *self = other;
        } else if is_short {
            self.open_tail().extend_from_slice(&other.tail);
        } else {
            self.end_tail();
            other.pieces.into_iter().for_each(|(piece, held_bytes)| self.add(piece, held_bytes));
            self.tail = other.tail;
        }
    }

    fn open_tail(&mut self) -> &mut Vec<u8> {
        if self.tail.len() >= PIECE_BYTES {
            self.end_tail();
        }
        &mut self.tail
    }

    fn end_tail(&mut self) {
        let held_bytes = self.tail.len();
        if held_bytes > 0 {
            let bytes = std::mem::take(&mut self.tail).into_boxed_slice();
            self.add(Piece::Bytes(bytes.into()), held_bytes);
        }
    }

    fn add(&mut self, piece: Piece, held_bytes: usize) {
        match &piece {
            Piece::Bytes(bytes) => self.of_pieces.encoded_bytes += bytes.len(),
            Piece::Listing(_) => self.of_pieces.listings += 1,
        }
        self.of_pieces.held_bytes += held_bytes;
        self.pieces.push_back((piece, held_bytes));
    }

    /// Takes the next bytes, at most so many.
    pub(crate) fn take_page(&mut self, page_bytes: usize) -> Vec<u8> {
        if self.pieces.is_empty() && self.tail.len() <= page_bytes {
            return std::mem::take(&mut self.tail);
        }
        self.end_tail();
        let mut page = Vec::with_capacity(self.encoded_bytes().min(page_bytes));
        while let Some((piece, held_bytes)) = self.pieces.front_mut() {
            let has_ended = match piece {
                Piece::Listing(listing) => listing.fill(&mut page, page_bytes),
                Piece::Bytes(bytes) => {
                    let count = bytes.len().min(page_bytes - page.len());
                    page.extend_from_slice(bytes.split_at(count).0);
                    bytes.advance(count);
                    self.of_pieces.encoded_bytes -= count;
                    bytes.is_empty()
                }
            };
            if !has_ended {
                return page;
            }
            self.of_pieces.held_bytes -= *held_bytes;
            self.of_pieces.listings -= usize::from(matches!(piece, Piece::Listing(_)));
            self.pieces.pop_front();
        }
        // An idle connection keeps no memory.
        self.pieces = VecDeque::new();
        page
    }
}
