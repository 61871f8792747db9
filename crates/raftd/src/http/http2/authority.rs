//! Replaces an `:authority` that is no host and port, which etcd ignores and the library answers with a reset.
//!
//! gRPC's C core sends the list of its endpoints there, and etcd 3.4's Go client a URL.
//!
//! The replacement has the same length, so it takes the same room in HPACK's dynamic table (RFC 7541, section 4.1). The
//! library's table stays in step with the client's, later requests refer to the replacement, and no table is needed here.
//! It has a `~`, so the guards never take it for an address or for the name of a server.

use httlib_huffman::DecoderSpeed;
use hyper::http::uri::Authority;

/// The header of a frame.
pub(super) const HEADER_BYTES: usize = 9;
/// The largest frame that the library accepts by default, with its header.
pub(super) const MAX_FRAME_BYTES: usize = HEADER_BYTES + (16 << 10);

const PADDED: u8 = 0x08;
const PRIORITY: u8 = 0x20;
/// The name in HPACK's static table, as text, and in its Huffman code.
const NAME_INDEX: usize = 1;
const NAME: Literal<'_> = Literal { is_coded: false, bytes: b":authority" };
const CODED_NAME: Literal<'_> = Literal { is_coded: true, bytes: b"\xb8\x3b\x53\x39\xec\x32\x7d\x7f" };

/// A string of HPACK.
#[derive(PartialEq, Eq)]
struct Literal<'a> {
    is_coded: bool,
    bytes: &'a [u8],
}

/// Returns the replacement of a whole HEADERS frame; `None` if it needs none, or cannot be read.
///
/// Pseudo-headers come first in a request, so CONTINUATION frames need no look.
pub(super) fn repair(frame: &[u8]) -> Option<Vec<u8>> {
    let (&[_, _, _, _, flags, ..], mut fields) = frame.split_first_chunk::<HEADER_BYTES>()?;
    let padding = if flags & PADDED == 0 { 0 } else { usize::from(*fields.split_off_first()?) };
    let priority = if flags & PRIORITY == 0 { 0 } else { 5 };
    fields = fields.get(priority..fields.len().checked_sub(padding)?)?;

    skip_to_value(&mut fields)?;
    let before = frame.get(..frame.len() - padding - fields.len())?;
    let value = replacement(&take_literal(&mut fields)?)?;
    let after = frame.get(frame.len() - padding - fields.len()..)?;

    let mut repaired = [before, &encode_length(value.len()), &value, after].concat();
    let [_, length @ ..] = u32::try_from(repaired.len() - HEADER_BYTES).ok()?.to_be_bytes();
    *repaired.first_chunk_mut()? = length;
    (repaired.len() <= MAX_FRAME_BYTES).then_some(repaired)
}

/// Skips to the value of `:authority`; `None` if the fields do not spell it out (RFC 7541, section 6).
fn skip_to_value(fields: &mut &[u8]) -> Option<()> {
    loop {
        let (prefix_bits, has_value) = match fields.first()? {
            0x80.. => (7, false),
            0x40.. => (6, true),
            0x20.. => (5, false),
            _ => (4, true),
        };
        let index = take_integer(fields, prefix_bits)?;
        if has_value {
            if index == NAME_INDEX || (index == 0 && [NAME, CODED_NAME].contains(&take_literal(fields)?)) {
                return Some(());
            }
            take_literal(fields)?;
        }
    }
}

/// `None` if the value is valid, or is not valid Huffman code.
fn replacement(value: &Literal<'_>) -> Option<Vec<u8>> {
    let mut text = Vec::new();
    if value.is_coded {
        httlib_huffman::decode(value.bytes, &mut text, DecoderSpeed::FourBits).ok()?;
    } else {
        text.extend_from_slice(value.bytes);
    }
    Authority::try_from(text.as_slice()).err()?;
    // An empty value has to grow by a byte. At worst the library then evicts an entry early, and ends the connection
    // when the client refers to it.
    text.resize(text.len().max(1), b'~');
    let is_of_a_name = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-');
    Some(text.into_iter().map(|byte| if is_of_a_name(byte) { byte } else { b'~' }).collect())
}

/// RFC 7541, section 5.1. Like the library, it reads at most five bytes.
fn take_integer(bytes: &mut &[u8], prefix_bits: u32) -> Option<usize> {
    let full = (1 << prefix_bits) - 1;
    let mut value = usize::from(*bytes.split_off_first()?) & full;
    if value < full {
        return Some(value);
    }
    for shift in [0, 7, 14, 21] {
        let byte = *bytes.split_off_first()?;
        value += usize::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(value);
        }
    }
    None
}

fn take_literal<'a>(bytes: &mut &'a [u8]) -> Option<Literal<'a>> {
    let is_coded = *bytes.first()? >= 0x80;
    let length = take_integer(bytes, 7)?;
    Some(Literal { is_coded, bytes: bytes.split_off(..length)? })
}

/// The start of a string that is not Huffman-coded.
fn encode_length(length: usize) -> Vec<u8> {
    let Some(mut rest) = length.checked_sub(0x7f) else { return vec![length as u8] };
    let mut bytes = vec![0x7f];
    while rest >= 0x80 {
        bytes.push(rest as u8 | 0x80);
        rest >>= 7;
    }
    bytes.push(rest as u8);
    bytes
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn literal(text: &[u8], is_coded: bool) -> Vec<u8> {
        let mut coded = Vec::new();
        httlib_huffman::encode(text, &mut coded).unwrap();
        let bytes = if is_coded { &coded } else { text };
        let mut literal = [&encode_length(bytes.len()), bytes].concat();
        literal[0] |= u8::from(is_coded) << 7;
        literal
    }

    /// A frame with a size update, an indexed field and another literal before `field`, and one behind it.
    fn frame(flags: u8, field: &[u8]) -> Vec<u8> {
        let padded = |bytes: &'static [u8]| if flags & PADDED == 0 { &[][..] } else { bytes };
        let priority = if flags & PRIORITY == 0 { &[][..] } else { &[1; 5] };
        let payload = [padded(&[2]), priority, b"\x3f\xe1\x1f\x83\x44\x02/:", field, b"\x86", padded(&[0, 0])].concat();
        let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
        [&length[1..], &[1, flags, 0, 0, 0, 1], &payload].concat()
    }

    fn name() -> impl Strategy<Value = Vec<u8>> {
        let spelled = |kind, is_coded| [vec![kind], literal(b":authority", is_coded)].concat();
        let names = [0x00, 0x10, 0x40].map(|kind| [vec![kind | 1], spelled(kind, false), spelled(kind, true)]);
        prop::sample::select(names.concat())
    }

    proptest! {
        #[test]
        fn an_invalid_authority_becomes_a_valid_one_of_its_length_and_nothing_else_changes(
            name in name(),
            value in prop_oneof!["[a-c0-9.:,/%@\\[\\]]{1,12}".prop_map(String::into_bytes), prop::collection::vec(any::<u8>(), 1..300)],
            is_coded: bool,
            flags: u8,
        ) {
            let repaired = repair(&frame(flags, &[name.clone(), literal(&value, is_coded)].concat()));
            let expected = replacement(&Literal { is_coded: false, bytes: &value });
            assert_eq!(expected.is_none(), Authority::try_from(&value[..]).is_ok());
            if let Some(text) = &expected {
                assert!(text.len() == value.len() && text.contains(&b'~') && Authority::try_from(&text[..]).is_ok());
            }
            assert_eq!(repaired, expected.map(|text| frame(flags, &[name, literal(&text, false)].concat())));
        }

        #[test]
        fn any_bytes_need_one_repair_at_most(flags: u8, value in prop::collection::vec(any::<u8>(), 0..24), is_coded: bool) {
            let length = u8::try_from(value.len()).unwrap() | u8::from(is_coded) << 7;
            for field in [[&[0x41, length], &value[..]].concat(), value] {
                assert_eq!(repair(&frame(flags, &field)).and_then(|repaired| repair(&repaired)), None);
            }
        }
    }
}
