//! How deeply a message may be nested: as deeply as in etcd.
//!
//! The parsers of protobuf and JSON protect their stack by limits that a transaction reaches at a depth of about 40. So protobuf is
//! decoded one transaction at a time, and JSON is measured before it is parsed without a limit.

use bytes::Bytes;
use prost::Message;

use crate::number::tokens;
use crate::status::{Code, Status};

/// Each level takes one of the 128 operations that etcd allows, and the innermost transaction may be empty.
pub(crate) const MAX_DEPTH: usize = 129;

/// A transaction takes an object, a list and the object of its operation. The innermost operation has a few levels of its own.
const MAX_JSON_DEPTH: usize = 3 * MAX_DEPTH + 8;

/// Decodes a message that does not contain itself.
pub(crate) fn flat<M: Message + Default>(bytes: Bytes) -> Result<M, Status> {
    M::decode(bytes).map_err(|error| Status::new(Code::Internal, format!("grpc: invalid message: {error}")))
}

/// Checks that a parser's stack has room for the first value in a JSON text.
pub(crate) fn check_json_depth(text: &[u8]) -> Result<(), String> {
    let mut depth = 0_usize;
    for token in tokens(text) {
        match token {
            b"{" | b"[" if depth == MAX_JSON_DEPTH => {
                return Err(format!("recursion limit exceeded: JSON may be nested {MAX_JSON_DEPTH} deep"));
            }
            b"{" | b"[" => depth += 1,
            b"}" | b"]" if depth <= 1 => break,
            b"}" | b"]" => depth -= 1,
            _ => {}
        }
    }
    Ok(())
}
