//! The client's side of the protocol: decoding replies.

use bytes::Bytes;

use crate::number::{parse_double, parse_integer};
use crate::reply::Reply;

/// Deeper than any reply of a command, and shallow enough for the stack.
const MAX_DEPTH: usize = 128;

/// Bytes that are not RESP.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the reply is not in the Redis protocol")]
pub struct MalformedReply;

enum Stop {
    NeedsMore,
    Malformed,
}

impl Reply {
    /// Decodes the first reply in `bytes`, of either version, and returns it with its length; `None` if it is incomplete.
    ///
    /// # Errors
    /// If no further bytes can make it a reply.
    pub fn decode(bytes: &[u8]) -> Result<Option<(Self, usize)>, MalformedReply> {
        let mut rest = bytes;
        match take_reply(&mut rest, MAX_DEPTH) {
            Ok(reply) => Ok(Some((reply, bytes.len() - rest.len()))),
            Err(Stop::NeedsMore) => Ok(None),
            Err(Stop::Malformed) => Err(MalformedReply),
        }
    }
}

fn take_reply(rest: &mut &[u8], depth: usize) -> Result<Reply, Stop> {
    let depth = depth.checked_sub(1).ok_or(Stop::Malformed)?;
    let kind = *rest.split_off_first().ok_or(Stop::NeedsMore)?;
    if !b"+-:$*%~>_,#(=".contains(&kind) {
        return Err(Stop::Malformed);
    }
    let line = take_string(rest, rest.iter().position(|byte| *byte == b'\r').ok_or(Stop::NeedsMore)?)?;
    let length = || parse_integer(line).and_then(|length| usize::try_from(length).ok()).ok_or(Stop::Malformed);
    let items = |rest: &mut &[u8]| (0..length()?).map(|_| take_reply(rest, depth)).collect::<Result<_, _>>();
    Ok(match (kind, line) {
        (b'+', _) => Reply::Status(Bytes::copy_from_slice(line)),
        (b'-', _) => Reply::Error(Bytes::copy_from_slice(line)),
        (b':', _) => Reply::Integer(parse_integer(line).ok_or(Stop::Malformed)?),
        (b'$', b"-1") | (b'_', b"") => Reply::Null,
        (b'*', b"-1") => Reply::NullArray,
        (b'$', _) => take_string(rest, length()?)?.into(),
        (b'*', _) => Reply::Array(items(rest)?),
        (b'~', _) => Reply::Set(items(rest)?),
        (b'>', _) => Reply::Push(items(rest)?),
        (b'%', _) => {
            let pairs = (0..length()?).map(|_| Ok((take_reply(rest, depth)?, take_reply(rest, depth)?)));
            Reply::Map(pairs.collect::<Result<_, _>>()?)
        }
        (b',', b"nan" | b"-nan") => Reply::Double(f64::NAN),
        (b',', _) => Reply::Double(parse_double(line).ok_or(Stop::Malformed)?),
        (b'#', b"t" | b"f") => Reply::Boolean(line == b"t"),
        (b'(', _) => Reply::BigNumber(Bytes::copy_from_slice(line)),
        (b'=', _) => match take_string(rest, length()?)? {
            [a, b, c, b':', text @ ..] => Reply::Verbatim([*a, *b, *c], Bytes::copy_from_slice(text)),
            _ => return Err(Stop::Malformed),
        },
        _ => return Err(Stop::Malformed),
    })
}

/// Takes so many bytes, and the line break after them.
fn take_string<'a>(rest: &mut &'a [u8], length: usize) -> Result<&'a [u8], Stop> {
    let string = rest.split_off(..length).ok_or(Stop::NeedsMore)?;
    if rest.split_off(..2).ok_or(Stop::NeedsMore)? == b"\r\n" { Ok(string) } else { Err(Stop::Malformed) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reply::Protocol;

    fn encoded(reply: &Reply, protocol: Protocol) -> Vec<u8> {
        let mut bytes = Vec::new();
        reply.encode(protocol, &mut bytes);
        bytes
    }

    fn every_kind() -> Reply {
        let scalars = [Reply::OK, Reply::Error("ERR x".into()), (-1_i64).into(), "a\r\n".into(), Reply::Null];
        let of_resp3 = [1.5.into(), Reply::Boolean(true), Reply::BigNumber("12".into()), Reply::text("t".to_owned())];
        Reply::Push(vec![Reply::array(scalars), Reply::Set(of_resp3.into()), Reply::map([("k", "v")])])
    }

    #[test]
    fn a_reply_reads_back_once_it_is_complete() {
        let bytes = encoded(&every_kind(), Protocol::Resp3);
        assert_eq!(Reply::decode(&bytes), Ok(Some((every_kind(), bytes.len()))));
        (0..bytes.len()).for_each(|length| assert_eq!(Reply::decode(&bytes[..length]), Ok(None)));
    }

    #[test]
    fn resp2_has_only_strings_integers_and_arrays() {
        let expected = "*3|*5|+OK|-ERR x|:-1|$3|a||$-1|*4|$3|1.5|:1|$2|12|$1|t|*2|$1|k|$1|v|";
        assert_eq!(encoded(&every_kind(), Protocol::Resp2), expected.replace('|', "\r\n").as_bytes());
    }

    #[test]
    fn an_error_stays_one_line() {
        assert_eq!(encoded(&Reply::Error("ERR a\r\n+OK".into()), Protocol::Resp2), b"-ERR a  +OK\r\n");
    }

    #[test]
    fn other_protocols_and_endless_nesting_are_malformed() {
        for bytes in ["H", "$1\r\nabc", &"*1\r\n".repeat(100_000)] {
            assert_eq!(Reply::decode(bytes.as_bytes()), Err(MalformedReply));
        }
    }
}
