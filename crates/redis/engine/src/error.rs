//! The errors of commands, with Redis' texts. A command that returns one has changed nothing.

use std::fmt::Display;

use bytes::Bytes;
use redis_resp::Reply;

/// The text of an error, which begins with its code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Error(pub(crate) Bytes);

pub(crate) type Result<T = Reply> = std::result::Result<T, Error>;

pub(crate) const SYNTAX: Error = Error::fixed("ERR syntax error");
pub(crate) const NOT_AN_INTEGER: Error = Error::fixed("ERR value is not an integer or out of range");
pub(crate) const NOT_A_FLOAT: Error = Error::fixed("ERR value is not a valid float");
pub(crate) const NOT_POSITIVE: Error = Error::fixed("ERR value is out of range, must be positive");
pub(crate) const OVERFLOW: Error = Error::fixed("ERR increment or decrement would overflow");
pub(crate) const NO_SUCH_KEY: Error = Error::fixed("ERR no such key");
pub(crate) const WRONG_TYPE: Error = Error::fixed("WRONGTYPE Operation against a key holding the wrong kind of value");
pub(crate) const STRING_TOO_LONG: Error = Error::fixed("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
pub(crate) const KEY_DENIED: Error = Error::fixed("NOPERM No permissions to access a key");
pub(crate) const OUT_OF_MEMORY: Error = Error::fixed("OOM command not allowed when used memory > 'maxmemory'.");
pub(crate) const DISK_FULL: Error =
    Error::fixed("MISCONF Errors writing to the log: No space left on device. Writes resume when some space is free.");

impl Error {
    /// An error whose text has its code already.
    pub(crate) const fn fixed(text: &'static str) -> Self {
        Self(Bytes::from_static(text.as_bytes()))
    }

    /// An error with the general code `ERR`.
    pub(crate) fn new(message: impl Display) -> Self {
        Self(format!("ERR {message}").into())
    }

    /// An error that quotes what a client has sent, which need not be UTF-8. The first part has the code. Redis
    /// quotes with C's functions, which stop at a zero byte.
    pub(crate) fn of_parts(parts: &[&[u8]]) -> Self {
        Self(parts.iter().flat_map(|part| part.iter().copied().take_while(|byte| *byte != 0)).collect())
    }

    pub(crate) fn arity(command: &str) -> Self {
        Self::new(format_args!("wrong number of arguments for '{command}' command"))
    }
}

impl From<Error> for Reply {
    fn from(Error(text): Error) -> Self {
        Self::Error(text)
    }
}
