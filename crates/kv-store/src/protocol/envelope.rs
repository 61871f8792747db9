//! The envelope of a write: what a client sends, what the log holds and the store applies. The bytes are the same
//! everywhere; nothing in between encodes them again.
//!
//! The fields that decide about a retry are readable without knowing the command:
//!
//! | offset | bytes | field |
//! |---|---|---|
//! | 0 | 1 | format version: 1 for a [`Command`], 4 for a [`Write`] |
//! | 1 | 8 | client ID |
//! | 9 | 8 | creation time of the session, cluster time in ns |
//! | 17 | v | sequence |
//! | | v | by how much the lowest unanswered sequence is below it |
//! | | v | deadline, in ns after the creation time |
//! | | v | n, the length of the principal, at most 256 |
//! | | n | principal |
//! | | rest | the command or write, in postcard; trailing bytes are an error |
//!
//! Numbers of 8 bytes are little-endian, and `v` is a varint as in postcard: those numbers are small, and are in each entry of
//! each log. The two differences wrap around, so that any header can be encoded.

use bytes::{BufMut, Bytes};
use serde::{Deserialize, Serialize};

use super::AnyWrite;
use super::op_decoder::Decoder;
use crate::encoding::Reader;
use crate::encoding::Unreadable;
use crate::model::{
    ClientId, MAX_AHEAD_NS, MAX_KEY_BYTES, MAX_PRINCIPAL_BYTES, MAX_VALUE_BYTES, Op, Refusal, Stamp, Write,
};
use crate::plain::{BorrowedCommand, Command};

/// The version of an envelope that holds a [`Command`].
pub const ENVELOPE_VERSION: u8 = 1;

/// The version of an envelope that holds a [`Write`].
pub(super) const WRITE_VERSION: u8 = 4;

/// Version, client ID and creation time.
const FIXED_BYTES: usize = 17;

/// The most bytes before the principal: three numbers of 64 bits and its length as varints.
const MAX_HEADER_BYTES: usize = FIXED_BYTES + 3 * 10 + 2;

/// In the largest command: its variant (1), and the length prefixes of key (2) and values (3 each).
const COMMAND_OVERHEAD_BYTES: usize = 9;

/// The largest envelope of a command within the store's limits: a compare-and-swap of two full values.
pub const MAX_ENVELOPE_BYTES: usize =
    MAX_HEADER_BYTES + MAX_PRINCIPAL_BYTES + MAX_KEY_BYTES + 2 * MAX_VALUE_BYTES + COMMAND_OVERHEAD_BYTES;

/// A write of either version, with its session and its principal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AnyEnvelope {
    /// The session, and which request of it this is.
    pub session: SessionHeader,
    /// The client's name.
    pub principal: Principal,
    /// The write.
    pub write: AnyWrite,
}

impl AnyEnvelope {
    pub(super) fn encode(&self) -> Bytes {
        match &self.write {
            AnyWrite::Model(write) => write.seal(&self.session, &self.principal),
            AnyWrite::Plain(command) => self.session.seal(&self.principal, command),
        }
    }

    /// Reads the envelope in `part`, which is the end of `bytes`. Keys, values and principal share the memory of `bytes`.
    #[inline(always)]
    pub(super) fn decode(bytes: &Bytes, part: &[u8]) -> Result<Self, EnvelopeError> {
        match *part {
            [ENVELOPE_VERSION, ref rest @ ..] => {
                let (session, principal, rest) = decode_header(bytes, rest)?;
                let command = decode_whole::<BorrowedCommand<'_>>(rest)?.within(bytes);
                Ok(Self { session, principal, write: AnyWrite::Plain(command) })
            }
            [WRITE_VERSION, ref rest @ ..] => {
                let (session, principal, rest) = decode_header(bytes, rest)?;
                Ok(Self { session, principal, write: AnyWrite::Model(Decoder::whole(bytes, rest, Decoder::write)?) })
            }
            [found, ..] => Err(EnvelopeError::UnknownVersion { found }),
            [] => Err(EnvelopeError::Truncated { size_bytes: bytes.len() }),
        }
    }
}

impl Write {
    /// The bytes of its envelope.
    pub fn seal(&self, session: &SessionHeader, principal: &Principal) -> Bytes {
        session.seal_as(WRITE_VERSION, principal, self)
    }
}

impl Op {
    /// Returns its bytes, for a log that replicates a [`Store`](crate::Store). Every later release can read them.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        crate::encoding::encoded(self)
    }

    /// Reads what [`Op::encode`] has returned.
    ///
    /// # Errors
    /// [`Refusal::Unreadable`] for any other bytes.
    pub fn decode(bytes: &Bytes) -> Result<Self, Refusal> {
        Decoder::whole(bytes, bytes, Decoder::op).map_err(|_| Refusal::Unreadable)
    }
}

/// The session of an envelope, and which request of it this is. All attempts of one request carry the same bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionHeader {
    /// Drawn at random by the client, once per session.
    pub client: ClientId,
    /// The creation time of the session, in cluster time; the same in all its requests.
    pub birth: Stamp,
    /// The number of the request in its session. A retry has the same.
    pub sequence: u64,
    /// No request with a lower number will be retried: the client has its reply, or no longer waits for it.
    pub lowest_unanswered: u64,
    /// Cluster time after which the request must not be applied any more.
    pub deadline: Stamp,
}

impl SessionHeader {
    /// The last possible number, for requests that are alone in their session ([`Self::only`]).
    pub const LAST_SEQUENCE: u64 = u64::MAX;

    /// The header of the only request of `client`, at cluster time `now`.
    ///
    /// The session is created at its deadline: from feature level 1 on the store remembers it for [`crate::ONLY_REQUEST_WINDOW_NS`] after
    /// that. A request with a deadline further ahead than a creation time may be has an ordinary session.
    #[must_use]
    pub fn only(client: ClientId, now: Stamp, deadline: Stamp) -> Self {
        // Half of what is allowed leaves a margin for the client's estimate of cluster time.
        let is_near = deadline <= now.plus_ns(MAX_AHEAD_NS / 2);
        let (birth, sequence) = if is_near { (deadline, Self::LAST_SEQUENCE) } else { (now, 1) };
        Self { client, birth, sequence, lowest_unanswered: sequence, deadline }
    }

    /// The bytes of the [`Envelope`](crate::Envelope) with this header, a principal and a command.
    pub fn seal(&self, principal: &Principal, command: &Command) -> Bytes {
        self.seal_as(ENVELOPE_VERSION, principal, command)
    }

    fn seal_as(&self, version: u8, principal: &Principal, command: &impl Serialize) -> Bytes {
        let answered = self.sequence.wrapping_sub(self.lowest_unanswered);
        let time_ns = self.deadline.0.wrapping_sub(self.birth.0);
        let rest = (self.sequence, answered, time_ns, principal.as_bytes(), command);
        let rest_bytes = postcard::serialized_size(&rest).expect("counting cannot fail");

        let mut out = Vec::with_capacity(FIXED_BYTES + rest_bytes);
        out.put_u8(version);
        out.put_u64_le(self.client.0);
        out.put_u64_le(self.birth.0);
        postcard::serialize_with_flavor(&rest, out).expect("only memory is written to").into()
    }
}

/// The name that a client gives itself, at most [`MAX_PRINCIPAL_BYTES`]. It grants nothing: while users are enabled, it
/// must be empty or the user of the connection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Principal(Bytes);

impl Principal {
    /// No name.
    pub const fn nobody() -> Self {
        Self(Bytes::new())
    }

    /// A name.
    ///
    /// # Errors
    /// [`EnvelopeError::PrincipalTooLong`] over [`MAX_PRINCIPAL_BYTES`].
    pub fn new(name: Bytes) -> Result<Self, EnvelopeError> {
        if name.len() > MAX_PRINCIPAL_BYTES {
            return Err(EnvelopeError::PrincipalTooLong { size_bytes: name.len() });
        }
        Ok(Self(name))
    }

    /// The name.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

/// Why bytes are not an envelope.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum EnvelopeError {
    /// They end before the command begins.
    #[error("the envelope ends after {size_bytes} bytes, before its command")]
    Truncated {
        /// How many there are.
        size_bytes: usize,
    },
    /// A later version, or not an envelope.
    #[error(
        "the envelope has version {found}, this server reads version {ENVELOPE_VERSION}; upgrade the servers first"
    )]
    UnknownVersion {
        /// The version.
        found: u8,
    },
    /// The principal is over its limit.
    #[error("the principal has {size_bytes} bytes, the limit is {MAX_PRINCIPAL_BYTES}")]
    PrincipalTooLong {
        /// Its size.
        size_bytes: usize,
    },
    /// The command cannot be parsed: it is truncated, or a variant this server does not know.
    #[error("the command cannot be read ({0}); upgrade the servers before the clients")]
    Command(Unreadable),
    /// Something follows the command.
    #[error("{size_bytes} bytes follow the command")]
    TrailingBytes {
        /// How many.
        size_bytes: usize,
    },
}

/// Reads postcard. Trailing bytes are an error.
#[inline(always)]
pub(super) fn decode_whole<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, EnvelopeError> {
    match postcard::take_from_bytes(bytes).map_err(|error| EnvelopeError::Command(error.into()))? {
        (fields, []) => Ok(fields),
        (_, rest) => Err(EnvelopeError::TrailingBytes { size_bytes: rest.len() }),
    }
}

/// Reads session and principal from `part`, which is the end of `bytes` after the version. Returns them and the rest.
#[inline(always)]
fn decode_header<'a>(bytes: &Bytes, part: &'a [u8]) -> Result<(SessionHeader, Principal, &'a [u8]), EnvelopeError> {
    let truncated = || EnvelopeError::Truncated { size_bytes: bytes.len() };
    let mut reader = Reader { rest: part };
    let session = session(&mut reader).ok_or_else(truncated)?;
    let principal_bytes = usize::try_from(reader.varint().ok_or_else(truncated)?).unwrap_or(usize::MAX);
    if principal_bytes > MAX_PRINCIPAL_BYTES {
        return Err(EnvelopeError::PrincipalTooLong { size_bytes: principal_bytes });
    }

    let name = reader.take(principal_bytes).ok_or_else(truncated)?;
    let principal = if name.is_empty() { Principal::nobody() } else { Principal(bytes.slice_ref(name)) };
    Ok((session, principal, reader.rest))
}

/// The bytes of the [`Command`] in an envelope; `None` if it holds none.
#[inline]
pub(super) fn command_of(envelope: &[u8]) -> Option<&[u8]> {
    let mut reader = Reader { rest: envelope };
    reader.array::<FIXED_BYTES>().filter(|[version, ..]| *version == ENVELOPE_VERSION)?;
    reader.skip_varints(3)?;
    let principal_bytes = usize::try_from(reader.varint()?).ok()?;
    reader.rest.get(principal_bytes..)
}

/// The header of an envelope of either version; `None` for other bytes.
pub(super) fn session_of(envelope: &[u8]) -> Option<SessionHeader> {
    let [ENVELOPE_VERSION | WRITE_VERSION, rest @ ..] = envelope else { return None };
    session(&mut Reader { rest })
}

#[inline(always)]
fn session(reader: &mut Reader<'_>) -> Option<SessionHeader> {
    let client = ClientId(reader.array().map(u64::from_le_bytes)?);
    let birth = reader.array().map(u64::from_le_bytes)?;
    let sequence = reader.varint()?;
    let lowest_unanswered = sequence.wrapping_sub(reader.varint()?);
    let deadline = Stamp(birth.wrapping_add(reader.varint()?));
    Some(SessionHeader { client, birth: Stamp(birth), sequence, lowest_unanswered, deadline })
}
