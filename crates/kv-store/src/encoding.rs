//! Writing postcard, and reading binary layouts.

use bytes::Bytes;
use postcard::ser_flavors::Size;
use serde::Serialize;

/// `fields` in postcard, allocated once.
pub(crate) fn encoded(fields: &(impl Serialize + ?Sized)) -> Bytes {
    let size_bytes = postcard::serialize_with_flavor(fields, Size::default()).expect("counting cannot fail");
    postcard::to_extend(fields, Vec::with_capacity(size_bytes)).expect("only memory is written to").into()
}

/// The bytes left to read. `None` means that there are not enough.
pub(crate) struct Reader<'a> {
    pub(crate) rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(crate) fn take(&mut self, size_bytes: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.rest.split_at_checked(size_bytes)?;
        self.rest = rest;
        Some(taken)
    }

    pub(crate) fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (taken, rest) = self.rest.split_first_chunk()?;
        self.rest = rest;
        Some(*taken)
    }

    /// Skips so many varints, without checking their sizes.
    pub(crate) fn skip_varints(&mut self, count: usize) -> Option<()> {
        for _ in 0..count {
            self.take(self.rest.iter().position(|byte| *byte < 0x80)? + 1)?;
        }
        Some(())
    }

    /// A varint, as postcard writes it.
    pub(crate) fn varint(&mut self) -> Option<u64> {
        let (number, rest) = postcard::take_from_bytes(self.rest).ok()?;
        self.rest = rest;
        Some(number)
    }
}
