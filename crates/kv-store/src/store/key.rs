//! A key apart from its block: in the inner nodes of the index, and in leases.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::sync::Arc;

/// A key up to this length is stored inline.
const MAX_SHORT_BYTES: usize = 22;

/// A key. To find one among a million takes some twenty comparisons, and each key elsewhere in memory costs a cache miss. So
/// short keys, which most are, are stored in the map itself. Longer ones are shared.
#[derive(Clone)]
pub(crate) enum Key {
    Short { size: u8, bytes: [u8; MAX_SHORT_BYTES] },
    Long(Arc<[u8]>),
}

impl From<&[u8]> for Key {
    fn from(key: &[u8]) -> Self {
        let mut bytes = [0; MAX_SHORT_BYTES];
        match (bytes.get_mut(..key.len()), u8::try_from(key.len())) {
            (Some(part), Ok(size)) => {
                part.copy_from_slice(key);
                Self::Short { size, bytes }
            }
            _ => Self::Long(key.into()),
        }
    }
}

impl Key {
    pub(crate) fn bytes(&self) -> &[u8] {
        match self {
            Self::Short { size, bytes } => bytes.get(..usize::from(*size)).unwrap_or(bytes),
            Self::Long(bytes) => bytes,
        }
    }
}

/// Found by its bytes, which also decide equality and order.
impl Borrow<[u8]> for Key {
    fn borrow(&self) -> &[u8] {
        self.bytes()
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        self.bytes() == other.bytes()
    }
}

impl Eq for Key {}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Key {
    fn cmp(&self, other: &Self) -> Ordering {
        match (self, other) {
            // Short keys are padded with zeros: as numbers they compare in a few steps, and only keys that end with zeros need the sizes.
            (Self::Short { size, bytes }, Self::Short { size: other_size, bytes: other_bytes }) => {
                number(bytes).cmp(&number(other_bytes)).then_with(|| size.cmp(other_size))
            }
            _ => self.bytes().cmp(other.bytes()),
        }
    }
}

/// Numbers in the order of the bytes.
fn number(bytes: &[u8; MAX_SHORT_BYTES]) -> (u128, u64) {
    let [first @ .., a, b, c, d, e, f] = *bytes;
    (u128::from_be_bytes(first), u64::from_be_bytes([0, 0, a, b, c, d, e, f]))
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{}\"", self.bytes().escape_ascii())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_of_any_length_equals_its_bytes() {
        for size in [0, 1, MAX_SHORT_BYTES - 1, MAX_SHORT_BYTES, MAX_SHORT_BYTES + 1, 4_096] {
            let bytes = vec![b'k'; size];
            let key = Key::from(&*bytes);
            assert_eq!(key.bytes(), bytes);
            assert_eq!(matches!(key, Key::Long(_)), size > MAX_SHORT_BYTES, "{size}");
            let longer = Key::from(&*[&*bytes, &[0]].concat());
            assert!(key < longer && key != longer, "a zero byte at the end is part of it");
        }
        assert_eq!(size_of::<Key>(), 24);
    }

    #[test]
    fn keys_are_in_the_order_of_their_bytes() {
        let ends = [&b""[..], b"\0", b"\0\0", b"a", b"a\0", b"b", b"\xff", b"\xff\xff"];
        let begun = |size: usize| ends.iter().map(move |end| [&vec![b'k'; size], *end].concat());
        let all: Vec<Vec<u8>> = (0..=MAX_SHORT_BYTES).flat_map(begun).collect();
        for (one, other) in all.iter().flat_map(|one| all.iter().map(move |other| (one, other))) {
            assert_eq!(Key::from(&**one).cmp(&Key::from(&**other)), one.cmp(other), "{one:?} {other:?}");
        }
    }
}
