//! The frames of gRPC: a byte that says whether the message is compressed, its length in four, and the message.

use bytes::{Buf, BufMut, BytesMut};

use crate::json::Message;
use crate::status::{Code, Status};

/// The media type of requests and responses.
pub const CONTENT_TYPE: &str = "application/grpc";

const HEADER_BYTES: usize = 5;

/// The frame of a message.
///
/// # Panics
/// If the message has 4 GiB.
pub fn encode(message: &impl Message) -> Vec<u8> {
    let length = message.encoded_len();
    let mut frame = Vec::with_capacity(HEADER_BYTES + length);
    frame.put_u8(0);
    frame.put_u32(u32::try_from(length).expect("a message has less than 4 GiB"));
    message.encode_raw(&mut frame);
    frame
}

/// Takes the first message from `buffer`; `None` if it is incomplete.
///
/// # Errors
/// If the frame announces more than `limit_bytes`, is compressed, or has no such message.
pub fn decode<M: Message>(buffer: &mut BytesMut, limit_bytes: usize) -> Result<Option<M>, Status> {
    let Some(&[is_compressed, length @ ..]) = buffer.first_chunk::<HEADER_BYTES>() else { return Ok(None) };
    let length = u32::from_be_bytes(length) as usize;
    if is_compressed != 0 {
        return Err(Status::new(
            Code::Unimplemented,
            "grpc: compression is not supported; switch it off in the client",
        ));
    }
    if length > limit_bytes {
        let message = format!("grpc: received message larger than max ({length} vs. {limit_bytes})");
        return Err(Status::new(Code::ResourceExhausted, message));
    }
    if buffer.len() < HEADER_BYTES + length {
        return Ok(None);
    }
    buffer.advance(HEADER_BYTES);
    M::from_protobuf(buffer.split_to(length).freeze()).map(Some)
}
