//! Messages that are too long to be in memory, encoded piece by piece.
//!
//! Both encodings allow it. The fields of a message may come in any order, so the long one goes last. In protobuf it needs its
//! length first, and so does each message around it.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use etcd_api::{KeyValue, Message};

use super::Encoding;

/// The largest message, as in etcd.
pub const MAX_RESPONSE_BYTES: usize = i32::MAX as usize;

/// A field that holds messages.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Field {
    /// Below 16, so that it takes one byte.
    pub(crate) tag: u8,
    pub(crate) name: &'static str,
    pub(crate) is_list: bool,
}

/// The value of a [`KeyValue`], which is encoded like a message.
const VALUE: Field = Field { tag: 5, name: "value", is_list: false };

/// Writes the last field of a message, one element after the other.
#[derive(Debug)]
pub(crate) struct Elements {
    encoding: Encoding,
    field: Field,
    is_first: bool,
}

/// The size of an element of `size_bytes` in protobuf, with its tag and length.
pub(crate) fn element_bytes(size_bytes: usize) -> usize {
    1 + prost::length_delimiter_len(size_bytes) + size_bytes
}

/// The size of a message in protobuf.
pub(crate) fn message_bytes(message: &impl Message) -> usize {
    message.encoded_len()
}

/// The same for `item`, which is without its value of `value_bytes`.
pub(crate) fn item_bytes(item: &KeyValue, value_bytes: usize) -> usize {
    message_bytes(item) + if value_bytes == 0 { 0 } else { element_bytes(value_bytes) }
}

impl Encoding {
    pub(crate) fn write(self, message: &impl Message, out: &mut Vec<u8>) {
        match self {
            Self::Grpc => message.encode_raw(out),
            Self::Json => out.extend_from_slice(message.to_json().as_bytes()),
        }
    }

    /// Writes what precedes a whole message of `size_bytes` in protobuf.
    pub(crate) fn write_frame_header(self, size_bytes: usize, out: &mut Vec<u8>) {
        if self == Self::Grpc {
            out.push(0);
            out.extend(u32::try_from(size_bytes).expect("it is below MAX_RESPONSE_BYTES").to_be_bytes());
        }
    }

    /// Writes `head`, and begins its last field, which is not empty.
    pub(crate) fn begin(self, head: &impl Message, field: Field, out: &mut Vec<u8>) -> Elements {
        self.write(head, out);
        if self == Self::Json {
            out.pop();
            let comma = if out.ends_with(b"{") { "" } else { "," };
            out.extend(format!("{comma}\"{}\":{}", field.name, if field.is_list { "[" } else { "" }).bytes());
        }
        Elements { encoding: self, field, is_first: true }
    }

    /// Writes `item` up to its value of `value_bytes`. [`Self::write_value`] and [`Self::end_item`] follow.
    pub(crate) fn begin_item(self, item: &KeyValue, value_bytes: usize, out: &mut Vec<u8>) {
        self.begin(item, VALUE, out).announce(value_bytes, out);
        out.extend((self == Self::Json).then_some(b'"'));
    }

    /// Writes a part of a value. The size of each part but the last is a multiple of three.
    pub(crate) fn write_value(self, part: &[u8], out: &mut Vec<u8>) {
        match self {
            Self::Grpc => out.extend_from_slice(part),
            Self::Json => out.extend_from_slice(STANDARD.encode(part).as_bytes()),
        }
    }

    pub(crate) fn end_item(self, out: &mut Vec<u8>) {
        if self == Self::Json {
            out.extend(b"\"}");
        }
    }
}

impl Elements {
    /// Begins an element of `size_bytes` in protobuf, which the caller writes.
    pub(crate) fn announce(&mut self, size_bytes: usize, out: &mut Vec<u8>) {
        match self.encoding {
            Encoding::Grpc => {
                // The wire type of a field with a length is 2.
                out.push(self.field.tag << 3 | 2);
                prost::encode_length_delimiter(size_bytes, out).expect("a vector has room");
            }
            Encoding::Json => out.extend((!self.is_first).then_some(b',')),
        }
        self.is_first = false;
    }

    pub(crate) fn push(&mut self, message: &impl Message, out: &mut Vec<u8>) {
        self.announce(message.encoded_len(), out);
        self.encoding.write(message, out);
    }

    /// Ends the field and its message.
    pub(crate) fn end(self, out: &mut Vec<u8>) {
        if self.encoding == Encoding::Json {
            out.extend(if self.field.is_list { &b"]}"[..] } else { b"}" });
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;
    use etcd_api::{RangeResponse, grpc};

    use super::*;

    #[test]
    fn a_message_in_pieces_is_read_as_the_whole_one() {
        let item = |key: &'static str, value_bytes| KeyValue {
            key: key.into(),
            value: (0..value_bytes).map(|byte: u32| byte as u8).collect(),
            lease: 7,
            ..KeyValue::default()
        };
        let kvs = vec![item("a", 0), item("b", 1_000), item("c", 1)];
        let whole = RangeResponse { kvs: kvs.clone(), count: 3, ..RangeResponse::default() };
        for encoding in [Encoding::Grpc, Encoding::Json] {
            let mut out = Vec::new();
            encoding.write_frame_header(message_bytes(&whole), &mut out);
            let head = RangeResponse { kvs: Vec::new(), ..whole.clone() };
            let mut elements = encoding.begin(&head, Field { tag: 2, name: "kvs", is_list: true }, &mut out);
            elements.push(&kvs[0], &mut out);
            for mut item in kvs[1..].iter().cloned() {
                let value = std::mem::take(&mut item.value);
                elements.announce(item_bytes(&item, value.len()), &mut out);
                encoding.begin_item(&item, value.len(), &mut out);
                value.chunks(300).for_each(|part| encoding.write_value(part, &mut out));
                encoding.end_item(&mut out);
            }
            elements.end(&mut out);
            let read = match encoding {
                Encoding::Grpc => grpc::decode(&mut BytesMut::from(&*out), usize::MAX).unwrap().unwrap(),
                Encoding::Json => RangeResponse::from_json(&out).unwrap(),
            };
            assert_eq!(read, whole, "{encoding:?}");
        }
    }
}
