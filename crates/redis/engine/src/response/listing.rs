//! A range of a collection that is encoded as its client reads. A page may end anywhere, so even an element of many megabytes
//! is never copied as a whole.

use redis_resp::{Protocol, format_double};
use redis_state::Excerpt;

/// A kind of reply that has items.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    Array,
    Set,
    /// Its keys and its values each count as an item.
    Map,
}

/// How the elements of a collection appear in a reply.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Form {
    pub(crate) shape: Shape,
    pub(crate) items_per_element: usize,
    /// Writes those, from the element and its value.
    pub(crate) write: fn(&mut Writer<'_>, &[u8], &[u8]),
}

impl Form {
    pub(crate) const NAMES: Self = Self::array(|writer, name, _| writer.string(name));
    pub(crate) const VALUES: Self = Self::array(|writer, _, value| writer.string(value));
    pub(crate) const SET: Self = Self { shape: Shape::Set, ..Self::NAMES };
    pub(crate) const MAP: Self = Self {
        shape: Shape::Map,
        items_per_element: 2,
        write: |writer, name, value| {
            writer.string(name);
            writer.string(value);
        },
    };

    /// An array with one item for each element.
    pub(crate) const fn array(write: fn(&mut Writer<'_>, &[u8], &[u8])) -> Self {
        Self { shape: Shape::Array, items_per_element: 1, write }
    }
}

#[derive(Debug)]
pub(crate) struct Listing {
    pub(super) excerpt: Excerpt,
    /// The part of each key that names the collection.
    prefix_bytes: usize,
    form: Form,
    protocol: Protocol,
    /// How much of the next element's encoding is in earlier pages.
    offset: usize,
}

impl Listing {
    pub(crate) const fn new(excerpt: Excerpt, prefix_bytes: usize, form: Form, protocol: Protocol) -> Self {
        Self { excerpt, prefix_bytes, form, protocol, offset: 0 }
    }

    /// Fills `page` up to `page_bytes`. Returns whether the listing has ended.
    pub(super) fn fill(&mut self, page: &mut Vec<u8>, page_bytes: usize) -> bool {
        while let Some((key, value)) = self.excerpt.peek() {
            let start = page.len();
            let mut writer = Writer { skipped_bytes: self.offset, page_bytes, ..Writer::new(page, self.protocol) };
            (self.form.write)(&mut writer, key.split_at(self.prefix_bytes).1, value);
            if writer.is_cut {
                self.offset += page.len() - start;
                return false;
            }
            self.offset = 0;
            self.excerpt.advance();
        }
        true
    }
}

/// Encodes borrowed items, and keeps the part of their encoding that belongs to a page.
#[derive(Debug)]
pub(crate) struct Writer<'a> {
    page: &'a mut Vec<u8>,
    protocol: Protocol,
    /// So many bytes are still to be dropped before the first is kept.
    skipped_bytes: usize,
    page_bytes: usize,
    /// Whether something did not fit.
    is_cut: bool,
}

impl<'a> Writer<'a> {
    /// A writer that keeps everything.
    pub(super) const fn new(page: &'a mut Vec<u8>, protocol: Protocol) -> Self {
        Self { page, protocol, skipped_bytes: 0, page_bytes: usize::MAX, is_cut: false }
    }

    /// Begins a reply that has so many items.
    pub(crate) fn begin(&mut self, shape: Shape, items: usize) {
        match (shape, self.protocol) {
            (Shape::Array, _) | (_, Protocol::Resp2) => self.length(b'*', items),
            (Shape::Set, Protocol::Resp3) => self.length(b'~', items),
            (Shape::Map, Protocol::Resp3) => self.length(b'%', items / 2),
        }
    }

    pub(crate) fn string(&mut self, string: &[u8]) {
        self.length(b'$', string.len());
        self.put([string, b"\r\n"]);
    }

    pub(crate) fn double(&mut self, number: f64) {
        let text = format_double(number);
        match self.protocol {
            Protocol::Resp2 => self.string(text.as_bytes()),
            Protocol::Resp3 => self.put([b",", text.as_bytes(), b"\r\n"]),
        }
    }

    pub(super) fn length(&mut self, kind: u8, length: usize) {
        self.put([&[kind], length.format_into(&mut core::fmt::NumBuffer::new()).as_bytes(), b"\r\n"]);
    }

    fn put<const N: usize>(&mut self, parts: [&[u8]; N]) {
        for part in parts {
            let (skipped, rest) = part.split_at(self.skipped_bytes.min(part.len()));
            let (kept, beyond) = rest.split_at(rest.len().min(self.page_bytes - self.page.len()));
            self.skipped_bytes -= skipped.len();
            self.page.extend_from_slice(kept);
            self.is_cut |= !beyond.is_empty();
        }
    }
}
