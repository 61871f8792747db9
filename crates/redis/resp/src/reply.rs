//! Replies. A command builds one value, which has an encoding in each version of the protocol.

use bytes::Bytes;

use crate::number::format_double;

/// The version of the protocol that a connection speaks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Protocol {
    /// Has only strings, integers and arrays.
    #[default]
    Resp2,
    /// Adds maps, sets, doubles and pushed messages.
    Resp3,
}

/// What a server sends.
#[derive(Clone, Debug, PartialEq)]
pub enum Reply {
    /// One line, such as `OK`.
    Status(Bytes),
    /// One line that begins with a code, such as `ERR`.
    Error(Bytes),
    /// An integer.
    Integer(i64),
    /// Any bytes.
    Bulk(Bytes),
    /// A missing string.
    Null,
    /// A missing array. RESP3 does not distinguish it from [`Self::Null`].
    NullArray,
    /// Replies in order.
    Array(Vec<Self>),
    /// Keys with values; in RESP2 one flat array.
    Map(Vec<(Self, Self)>),
    /// Replies in no order; in RESP2 an array.
    Set(Vec<Self>),
    /// A message that answers no request; in RESP2 an array.
    Push(Vec<Self>),
    /// A floating-point number; in RESP2 a string.
    Double(f64),
    /// A truth value; in RESP2 1 or 0.
    Boolean(bool),
    /// The digits of an integer of any size; in RESP2 a string.
    BigNumber(Bytes),
    /// Text for people after three letters that name its format; in RESP2 the text alone.
    Verbatim([u8; 3], Bytes),
}

impl Reply {
    /// The status `OK`.
    pub const OK: Self = Self::status("OK");

    /// A status.
    #[must_use]
    pub const fn status(text: &'static str) -> Self {
        Self::Status(Bytes::from_static(text.as_bytes()))
    }

    /// Plain text for people.
    #[must_use]
    pub fn text(text: impl Into<Bytes>) -> Self {
        Self::Verbatim(*b"txt", text.into())
    }

    /// An array of whatever converts to replies.
    pub fn array<T: Into<Self>>(items: impl IntoIterator<Item = T>) -> Self {
        Self::Array(items.into_iter().map(Into::into).collect())
    }

    /// A map of whatever converts to replies.
    pub fn map<K: Into<Self>, V: Into<Self>>(pairs: impl IntoIterator<Item = (K, V)>) -> Self {
        Self::Map(pairs.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
    }

    /// Pairs in order, such as members with their scores: an array of arrays in RESP3, and a flat one in RESP2.
    pub fn pairs<K: Into<Self>, V: Into<Self>>(protocol: Protocol, pairs: impl IntoIterator<Item = (K, V)>) -> Self {
        let pairs = pairs.into_iter().map(|(key, value)| [key.into(), value.into()]);
        match protocol {
            Protocol::Resp2 => Self::array(pairs.flatten()),
            Protocol::Resp3 => Self::array(pairs.map(Self::array)),
        }
    }

    /// About how much memory the reply takes, which is more than its encoding does.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        size_of::<Self>()
            + match self {
                Self::Status(bytes)
                | Self::Error(bytes)
                | Self::Bulk(bytes)
                | Self::BigNumber(bytes)
                | Self::Verbatim(_, bytes) => bytes.len(),
                Self::Array(items) | Self::Set(items) | Self::Push(items) => items.iter().map(Self::size_bytes).sum(),
                Self::Map(pairs) => pairs.iter().map(|(key, value)| key.size_bytes() + value.size_bytes()).sum(),
                Self::Integer(_) | Self::Null | Self::NullArray | Self::Double(_) | Self::Boolean(_) => 0,
            }
    }

    /// Appends the encoding to `out`.
    pub fn encode(&self, protocol: Protocol, out: &mut Vec<u8>) {
        use Protocol::{Resp2, Resp3};
        match (self, protocol) {
            (Self::Status(text), _) => put_line(b'+', text, out),
            (Self::Error(text), _) => put_line(b'-', text, out),
            (Self::Integer(number), _) => put_integer(b':', *number, out),
            (Self::Bulk(bytes), _) | (Self::BigNumber(bytes) | Self::Verbatim(_, bytes), Resp2) => put_bulk(bytes, out),
            (Self::Null, Resp2) => out.extend_from_slice(b"$-1\r\n"),
            (Self::NullArray, Resp2) => out.extend_from_slice(b"*-1\r\n"),
            (Self::Null | Self::NullArray, Resp3) => out.extend_from_slice(b"_\r\n"),
            (Self::Array(items), _) | (Self::Set(items) | Self::Push(items), Resp2) => {
                put_items(b'*', items, protocol, out);
            }
            (Self::Set(items), Resp3) => put_items(b'~', items, protocol, out),
            (Self::Push(items), Resp3) => put_items(b'>', items, protocol, out),
            (Self::Map(pairs), _) => {
                match protocol {
                    Resp2 => put_length(b'*', pairs.len() * 2, out),
                    Resp3 => put_length(b'%', pairs.len(), out),
                }
                pairs.iter().flat_map(|(key, value)| [key, value]).for_each(|item| item.encode(protocol, out));
            }
            (Self::Double(number), Resp2) => put_bulk(format_double(*number).as_bytes(), out),
            (Self::Double(number), Resp3) => put_line(b',', format_double(*number).as_bytes(), out),
            (Self::Boolean(is_true), Resp2) => put_integer(b':', (*is_true).into(), out),
            (Self::Boolean(is_true), Resp3) => put_line(b'#', if *is_true { b"t" } else { b"f" }, out),
            (Self::BigNumber(digits), Resp3) => put_line(b'(', digits, out),
            (Self::Verbatim(format, text), Resp3) => {
                put_length(b'=', text.len() + 4, out);
                [format, &b":"[..], text, b"\r\n"].into_iter().for_each(|part| out.extend_from_slice(part));
            }
        }
    }
}

/// A line break becomes a space, so that the text of a user cannot pass for another reply.
fn put_line(kind: u8, text: &[u8], out: &mut Vec<u8>) {
    out.reserve(text.len() + 3);
    out.push(kind);
    out.extend(text.iter().map(|byte| if matches!(byte, b'\r' | b'\n') { b' ' } else { *byte }));
    out.extend_from_slice(b"\r\n");
}

fn put_integer(kind: u8, number: i64, out: &mut Vec<u8>) {
    out.push(kind);
    out.extend_from_slice(number.format_into(&mut core::fmt::NumBuffer::new()).as_bytes());
    out.extend_from_slice(b"\r\n");
}

/// Appends the line with which a string or an aggregate of this kind begins.
pub fn put_length(kind: u8, length: usize, out: &mut Vec<u8>) {
    put_integer(kind, length as i64, out);
}

/// Appends a string.
pub fn put_bulk(bytes: &[u8], out: &mut Vec<u8>) {
    put_length(b'$', bytes.len(), out);
    out.extend_from_slice(bytes);
    out.extend_from_slice(b"\r\n");
}

fn put_items(kind: u8, items: &[Reply], protocol: Protocol, out: &mut Vec<u8>) {
    put_length(kind, items.len(), out);
    items.iter().for_each(|item| item.encode(protocol, out));
}

macro_rules! conversions {
    ($($value:ident: $from:ty => $reply:expr,)*) => {
        $(impl From<$from> for Reply {
            fn from($value: $from) -> Self {
                $reply
            }
        })*
    };
}

conversions! {
    number: i64 => Self::Integer(number),
    number: u64 => Self::Integer(number as i64),
    count: usize => Self::Integer(count as i64),
    // Commands answer yes and no with 1 and 0 in both versions.
    is_true: bool => Self::Integer(is_true.into()),
    number: f64 => Self::Double(number),
    bytes: Bytes => Self::Bulk(bytes),
    bytes: &Bytes => Self::Bulk(bytes.clone()),
    bytes: &[u8] => Self::Bulk(Bytes::copy_from_slice(bytes)),
    bytes: Vec<u8> => Self::Bulk(bytes.into()),
    text: &'static str => Self::Bulk(text.into()),
    text: String => Self::Bulk(text.into()),
}

impl<T: Into<Self>> From<Option<T>> for Reply {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Into::into)
    }
}
