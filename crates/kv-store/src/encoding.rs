//! Writing postcard, and reading binary layouts.

use bytes::Bytes;
use serde::Serialize;

/// `fields` in postcard, allocated once.
pub(crate) fn encoded(fields: &(impl Serialize + ?Sized)) -> Bytes {
    let size_bytes = postcard::serialized_size(fields).expect("counting cannot fail");
    postcard::serialize_with_flavor(fields, Vec::with_capacity(size_bytes)).expect("only memory is written to").into()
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
    #[inline]
    pub(crate) fn skip_varints(&mut self, count: usize) -> Option<()> {
        for _ in 0..count {
            while *self.rest.split_off_first()? >= 0x80 {}
        }
        Some(())
    }

    /// A varint, as postcard writes and reads it. Its own decoder is slower, and the header of each write has four.
    #[inline(always)]
    pub(crate) fn varint(&mut self) -> Option<u64> {
        match *self.rest {
            [small @ ..0x80, ref rest @ ..] => {
                self.rest = rest;
                Some(small.into())
            }
            _ => self.long_varint(),
        }
    }

    fn long_varint(&mut self) -> Option<u64> {
        let mut number = 0;

        for shift in [0, 7, 14, 21, 28, 35, 42, 49, 56] {
            let byte = *self.rest.split_off_first()?;
            number |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Some(number);
            }
        }

        let top_bit = self.rest.split_off_first().filter(|byte| **byte <= 1)?;
        Some(number | u64::from(*top_bit) << 63)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_varint_is_read_as_postcard_reads_it() {
        for (leading, filler) in (0..12).flat_map(|leading| [(leading, 0x80), (leading, 0xd5), (leading, 0xff)]) {
            for last in [&[][..], &[0], &[1, 9], &[2], &[0x7f, 0x80]] {
                let bytes = [&vec![filler; leading], last].concat();
                let mut reader = Reader { rest: &bytes };

                let read = reader.varint().map(|number| (number, reader.rest));
                assert_eq!(read, postcard::take_from_bytes::<u64>(&bytes).ok(), "{bytes:?}");
            }
        }
    }
}

/// Bytes that cannot be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("it is cut short, too deeply nested, or of a later release")]
pub struct Unreadable;

impl<A, B> From<postcard::DeserializerError<A, B>> for Unreadable {
    fn from(_: postcard::DeserializerError<A, B>) -> Self {
        Self
    }
}
