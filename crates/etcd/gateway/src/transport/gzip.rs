//! Compressed requests of gRPC. Like etcd, the gateway takes gzip alone. It compresses no response, which gRPC allows.

use std::io::Read;

use bytes::{Buf, BufMut, BytesMut};
use etcd_api::{Code, Status};
use flate2::bufread::MultiGzDecoder;

/// The flag, and the length in four bytes.
const HEADER_BYTES: usize = 5;
const MAGIC: [u8; 2] = [0x1f, 0x8b];

/// Whether the first frame in `buffer` is compressed.
pub(super) fn is_compressed(buffer: &[u8]) -> bool {
    buffer.first() == Some(&1)
}

/// Takes the compressed frame at the start of `buffer`, and returns it uncompressed; `None` if it is incomplete.
/// `limit_bytes` bounds the message in both forms.
pub(super) fn take_frame(buffer: &mut BytesMut, limit_bytes: usize) -> Result<Option<BytesMut>, Status> {
    let Some((&[_, length @ ..], rest)) = buffer.split_first_chunk::<HEADER_BYTES>() else { return Ok(None) };
    let too_large =
        || Status::new(Code::ResourceExhausted, format!("grpc: received message larger than max ({limit_bytes})"));
    let length = u32::from_be_bytes(length) as usize;
    if length > limit_bytes {
        return Err(too_large());
    }
    let Some(compressed) = rest.get(..length) else { return Ok(None) };
    if !compressed.starts_with(&MAGIC) {
        return Err(Status::new(Code::Unimplemented, "grpc: unsupported compression; use gzip, or none"));
    }
    let mut message = Vec::new();
    let inflated = MultiGzDecoder::new(compressed).take(limit_bytes as u64 + 1).read_to_end(&mut message);
    inflated.map_err(|error| Status::new(Code::Internal, format!("grpc: cannot decompress the request: {error}")))?;
    if message.len() > limit_bytes {
        return Err(too_large());
    }
    buffer.advance(HEADER_BYTES + length);
    let mut frame = BytesMut::with_capacity(HEADER_BYTES + message.len());
    frame.put_u8(0);
    frame.put_u32(u32::try_from(message.len()).map_err(|_| too_large())?);
    frame.put_slice(&message);
    Ok(Some(frame))
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::read::{GzEncoder, ZlibEncoder};

    use super::*;

    fn frame(mut encoder: impl Read) -> BytesMut {
        let mut compressed = Vec::new();
        let length = u32::try_from(encoder.read_to_end(&mut compressed).unwrap()).unwrap();
        [&[1], &length.to_be_bytes()[..], &compressed].concat().as_slice().into()
    }

    #[test]
    fn a_frame_is_inflated_once_it_is_whole_and_only_up_to_the_limit() {
        let whole = frame(GzEncoder::new(&[7; 200][..], Compression::fast()));
        for length in 1..whole.len() {
            assert_eq!(take_frame(&mut whole[..length].into(), 200), Ok(None));
        }
        let mut buffer = BytesMut::from(&*[&whole[..], b"next"].concat());
        assert_eq!(take_frame(&mut buffer, 200).unwrap().unwrap(), [&[0, 0, 0, 0, 200][..], &[7; 200]].concat());
        assert_eq!(buffer, "next");

        let code = |mut frame, limit_bytes| take_frame(&mut frame, limit_bytes).unwrap_err().code;
        assert_eq!(code(whole.clone(), 199), Code::ResourceExhausted);
        assert_eq!(code(whole[..HEADER_BYTES].into(), 9), Code::ResourceExhausted);
        assert_eq!(code(frame(ZlibEncoder::new(&[7][..], Compression::fast())), 200), Code::Unimplemented);
        assert_eq!(code(frame(&whole[HEADER_BYTES..whole.len() - 1]), 200), Code::Internal);
    }
}
