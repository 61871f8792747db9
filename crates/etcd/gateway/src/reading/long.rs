//! A response with long reads: encoded bytes, with the places where their keys go.

use std::sync::Arc;

use etcd_api::{DeleteRangeResponse, Message, PutResponse, RangeResponse, ResponseOp, Status, TxnResponse};

use super::{Failure, LongRead};
use crate::memory::Account;
use crate::translate::errors;
use crate::transport::pieces::{Elements, Field, MAX_RESPONSE_BYTES, element_bytes, message_bytes};
use crate::transport::{Encoding, Sink};

/// For each range, put and deletion of a response, in order, its read if that is long.
pub(crate) type LongReads = std::vec::IntoIter<Option<Box<LongRead>>>;

/// An encoded message.
pub(crate) struct LongMessage {
    parts: Vec<Part>,
    /// Its size in protobuf.
    size_bytes: usize,
}

enum Part {
    Bytes(Vec<u8>),
    /// The last field of a message, and the end of that.
    Keys(Elements, Box<LongRead>),
}

/// A response that may have long reads.
pub(crate) trait WithReads: Message {
    /// Encodes it, and takes its reads.
    fn encode_around(self, reads: &mut LongReads, encoding: Encoding) -> LongMessage;
}

impl WithReads for RangeResponse {
    fn encode_around(self, reads: &mut LongReads, encoding: Encoding) -> LongMessage {
        LongMessage::with_keys(&self, Field { tag: 2, name: "kvs", is_list: true }, reads, encoding)
    }
}

impl WithReads for PutResponse {
    fn encode_around(self, reads: &mut LongReads, encoding: Encoding) -> LongMessage {
        LongMessage::with_keys(&self, Field { tag: 2, name: "prev_kv", is_list: false }, reads, encoding)
    }
}

impl WithReads for DeleteRangeResponse {
    fn encode_around(self, reads: &mut LongReads, encoding: Encoding) -> LongMessage {
        LongMessage::with_keys(&self, Field { tag: 3, name: "prev_kvs", is_list: true }, reads, encoding)
    }
}

impl WithReads for TxnResponse {
    fn encode_around(mut self, reads: &mut LongReads, encoding: Encoding) -> LongMessage {
        let ops = std::mem::take(&mut self.responses).into_iter().map(|op| op.encode_around(reads, encoding)).collect();
        LongMessage::with_messages(&self, Field { tag: 3, name: "responses", is_list: true }, ops, encoding)
    }
}

impl WithReads for ResponseOp {
    fn encode_around(self, reads: &mut LongReads, encoding: Encoding) -> LongMessage {
        let (tag, name, inner) = match self {
            Self { response_range: Some(range), .. } => (1, "response_range", range.encode_around(reads, encoding)),
            Self { response_put: Some(put), .. } => (2, "response_put", put.encode_around(reads, encoding)),
            Self { response_delete_range: Some(delete), .. } => {
                (3, "response_delete_range", delete.encode_around(reads, encoding))
            }
            Self { response_txn, .. } => {
                (4, "response_txn", response_txn.unwrap_or_default().encode_around(reads, encoding))
            }
        };
        LongMessage::with_messages(&Self::default(), Field { tag, name, is_list: false }, vec![inner], encoding)
    }
}

impl LongMessage {
    fn whole(message: &impl Message, encoding: Encoding) -> Self {
        let mut bytes = Vec::new();
        encoding.write(message, &mut bytes);
        Self { parts: vec![Part::Bytes(bytes)], size_bytes: message_bytes(message) }
    }

    /// `head`, with the keys of the next read in `field` if that is long.
    fn with_keys(head: &impl Message, field: Field, reads: &mut LongReads, encoding: Encoding) -> Self {
        let Some(read) = reads.next().flatten() else { return Self::whole(head, encoding) };
        let (mut bytes, size_bytes) = (Vec::new(), message_bytes(head) + read.size_bytes);
        let elements = encoding.begin(head, field, &mut bytes);
        Self { parts: vec![Part::Bytes(bytes), Part::Keys(elements, read)], size_bytes }
    }

    /// `head`, with `messages` in `field`.
    fn with_messages(head: &impl Message, field: Field, messages: Vec<Self>, encoding: Encoding) -> Self {
        if messages.is_empty() {
            return Self::whole(head, encoding);
        }
        let (mut whole, mut bytes) = (Self { parts: Vec::new(), size_bytes: message_bytes(head) }, Vec::new());
        let mut elements = encoding.begin(head, field, &mut bytes);
        for Self { parts, size_bytes } in messages {
            elements.announce(size_bytes, &mut bytes);
            whole.parts.push(Part::Bytes(std::mem::take(&mut bytes)));
            whole.parts.extend(parts);
            whole.size_bytes += element_bytes(size_bytes);
        }
        elements.end(&mut bytes);
        whole.parts.push(Part::Bytes(bytes));
        whole
    }

    /// Checks that a client can take it.
    pub(crate) const fn check_size(&self) -> Result<(), Status> {
        if self.size_bytes > MAX_RESPONSE_BYTES { Err(errors::RESPONSE_TOO_LARGE) } else { Ok(()) }
    }

    /// Sends it as the only message of a call.
    pub(crate) async fn send(self, mut sink: Sink, account: &Arc<Account>) -> Result<(), Failure> {
        let mut out = Vec::new();
        sink.encoding().write_frame_header(self.size_bytes, &mut out);
        for part in self.parts {
            match part {
                Part::Bytes(bytes) => out.extend(bytes),
                Part::Keys(mut elements, read) => {
                    read.send(&mut elements, &mut out, &mut sink, account.charge()).await?;
                    elements.end(&mut out);
                }
            }
            sink.send_if_long(&mut out).await?;
        }
        Ok(sink.send_piece(out).await?)
    }
}
