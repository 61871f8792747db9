//! Reading binary layouts.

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

    /// A varint, as postcard writes it.
    pub(crate) fn varint(&mut self) -> Option<u64> {
        let (number, rest) = postcard::take_from_bytes(self.rest).ok()?;
        self.rest = rest;
        Some(number)
    }
}
