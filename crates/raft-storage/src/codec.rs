//! Little-endian fields of fixed layouts. Whatever the bytes are, reading them is safe.

/// The highest valid term, index, batch or segment number: beyond what any disk reaches, and low enough to increment
/// without an overflow. Numbers from other servers are limited to half of it.
pub(crate) const MAX_NUMBER: u64 = 1 << 63;

/// The longest varint in bytes.
pub(crate) const MAX_VARINT_BYTES: usize = 10;

/// Takes fields off the front of a slice. Every `take_` returns `None` if there are too few bytes.
#[derive(Clone, Copy)]
pub(crate) struct Fields<'a> {
    rest: &'a [u8],
}

impl<'a> Fields<'a> {
    pub(crate) const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    pub(crate) fn take_bytes(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.rest.split_at_checked(count)?;
        self.rest = rest;
        Some(taken)
    }

    pub(crate) fn take_array<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (taken, rest) = self.rest.split_first_chunk::<N>()?;
        self.rest = rest;
        Some(*taken)
    }

    pub(crate) fn take_u8(&mut self) -> Option<u8> {
        self.take_array::<1>().map(u8::from_le_bytes)
    }

    pub(crate) fn take_u32(&mut self) -> Option<u32> {
        self.take_array().map(u32::from_le_bytes)
    }

    pub(crate) fn take_u64(&mut self) -> Option<u64> {
        self.take_array().map(u64::from_le_bytes)
    }

    /// Takes a number that may be incremented; `None` also if it exceeds [`MAX_NUMBER`].
    pub(crate) fn take_number(&mut self) -> Option<u64> {
        self.take_u64().filter(|number| *number <= MAX_NUMBER)
    }

    pub(crate) fn take_u128(&mut self) -> Option<u128> {
        self.take_array().map(u128::from_le_bytes)
    }

    /// Takes a varint; `None` also if it has more than 64 bits.
    pub(crate) fn take_varint(&mut self) -> Option<u64> {
        let mut value = 0;
        for shift in (0..u64::BITS).step_by(7) {
            let byte = self.take_u8()?;
            let bits = u64::from(byte & 0x7f);
            value |= bits << shift;
            if byte < 0x80 {
                return (value >> shift == bits).then_some(value);
            }
        }

        None
    }

    pub(crate) fn take_rest(&mut self) -> &'a [u8] {
        std::mem::take(&mut self.rest)
    }

    /// How many bytes are left.
    pub(crate) const fn len(&self) -> usize {
        self.rest.len()
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }
}

/// Appends a varint: 7 bits a byte, the lowest first, the top bit set on all but the last.
#[inline]
pub(crate) fn put_varint(buffer: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        buffer.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    buffer.push(number.to_le_bytes()[0]);
}

/// Overwrites the bytes at `at` with `field`.
///
/// # Panics
/// If the buffer is too short. Layouts are constants, so that is a bug.
pub(crate) fn put_at(buffer: &mut [u8], at: usize, field: &[u8]) {
    let end = at + field.len();
    buffer.get_mut(at..end).expect("a layout fits its buffer").copy_from_slice(field);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_varint_has_one_encoding_for_each_number() {
        for (number, size) in
            [(0, 1), (127, 1), (128, 2), (1 << 14, 3), (u64::MAX >> 1, 9), (u64::MAX, MAX_VARINT_BYTES)]
        {
            let mut bytes = Vec::new();
            put_varint(&mut bytes, number);
            assert_eq!((bytes.len(), Fields::new(&bytes).take_varint()), (size, Some(number)));
            assert_eq!(Fields::new(&bytes[..size - 1]).take_varint(), None, "{number}, cut short");
        }
        let too_many_bits = [[0xff; 9].as_slice(), &[2]].concat();
        assert_eq!(Fields::new(&too_many_bits).take_varint(), None);
        assert_eq!(Fields::new(&[0x80; 11]).take_varint(), None);
    }
}
