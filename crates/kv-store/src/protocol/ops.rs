//! Operations on the wire and in the log.
//!
//! Each is the payload of [`RequestBody::Write`](crate::api::RequestBody::Write): older servers reject it as an envelope
//! of an unknown version and keep the connection, which they would close at an unknown request. The response is that of a
//! write, with [`OpResult`](super::OpResult)s as its payload.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::op_decoder::Decoder;
use super::{Consistency, EnvelopeError, Principal, RequestError, SessionHeader, decode_header, encoded};
use crate::model::{KeyChange, Keys, OpResult, Read, Revision, Write};

/// The first byte of an [`OpEnvelope`].
const VERSION: u8 = 4;
/// The first byte of an [`OpRequest`]. No envelope has this version.
const MARK: u8 = 0x81;

/// A [`Write`] with its session and principal: version 4 of [`Envelope`](crate::Envelope), with the same header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpEnvelope {
    /// The session, and which request of it this is.
    pub session: SessionHeader,
    /// The client's name.
    pub principal: Principal,
    /// The change.
    pub write: Write,
}

impl Write {
    /// The bytes of its [`OpEnvelope`].
    pub fn seal(&self, session: &SessionHeader, principal: &Principal) -> Bytes {
        session.seal_as(VERSION, principal, self)
    }
}

impl OpEnvelope {
    /// Its bytes, on the wire and in the log.
    pub fn encode(&self) -> Bytes {
        self.write.seal(&self.session, &self.principal)
    }

    /// Reads an envelope; `None` if it has another version.
    pub fn decode(bytes: &Bytes) -> Option<Result<Self, EnvelopeError>> {
        Self::decode_part(bytes, bytes)
    }

    /// The same for the envelope in `part`, which is the end of `bytes`.
    pub(crate) fn decode_part(bytes: &Bytes, part: &[u8]) -> Option<Result<Self, EnvelopeError>> {
        let header = decode_header(bytes, part.strip_prefix(&[VERSION])?);
        Some(header.and_then(|(session, principal, rest)| {
            Ok(Self { session, principal, write: Decoder::whole(bytes, rest, Decoder::write)? })
        }))
    }
}

/// A request that changes nothing. It needs no feature level, as the node that receives it serves it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub enum OpRequest {
    /// Reads the store.
    Read(Read, Consistency),
    /// Starts a watch. The response has the store's revision then. [`WatchPush`]es and progress notifications follow it,
    /// until one ends the watch or [`Unwatch`](crate::api::RequestBody::Unwatch) does. So a watch is no request in flight,
    /// and a connection can have any number.
    Watch {
        /// Whose changes.
        keys: Keys,
        /// The first revision to deliver, at most the next one; `None`: the one after every write acknowledged before.
        from: Option<Revision>,
        /// Include what each key was before.
        previous: bool,
    },
    /// Returns a revision up to which all watches of the connection have received everything, and beyond which nothing.
    Progress,
}

impl OpRequest {
    /// The payload of the request.
    pub fn to_payload(&self) -> Bytes {
        encoded(&(MARK, self))
    }

    /// Reads the payload of a write; `None` if it is not marked as such a request.
    pub fn from_payload(payload: &Bytes) -> Option<Result<Self, EnvelopeError>> {
        Some(Decoder::whole(payload, payload.strip_prefix(&[MARK])?, Decoder::request))
    }
}

/// The payload of [`PushBody::Events`](crate::api::PushBody::Events) for an [`OpRequest::Watch`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WatchPush {
    /// Changes, in order.
    Changes(Vec<KeyChange>),
    /// The server has ended the watch.
    Ended(RequestError),
}

impl Decoder<'_> {
    fn write(&mut self) -> postcard::Result<Write> {
        Ok(match self.value::<u8>()? {
            0 => Write::Op(self.op()?),
            1 => Write::GrantLease { id: self.value()?, ttl_ms: self.value()? },
            2 => Write::Compact(self.value()?),
            _ => return Err(postcard::Error::DeserializeBadEnum),
        })
    }

    fn read(&mut self) -> postcard::Result<Read> {
        Ok(match self.value::<u8>()? {
            0 => Read::Op(self.op()?),
            1 => Read::Past(self.value()?, self.value()?),
            2 => Read::Lease { id: self.value()?, keys_from: self.value()? },
            _ => return Err(postcard::Error::DeserializeBadEnum),
        })
    }

    fn request(&mut self) -> postcard::Result<OpRequest> {
        Ok(match self.value::<u8>()? {
            0 => OpRequest::Read(self.read()?, self.value()?),
            1 => OpRequest::Watch { keys: self.value()?, from: self.value()?, previous: self.value()? },
            2 => OpRequest::Progress,
            _ => return Err(postcard::Error::DeserializeBadEnum),
        })
    }
}

impl OpResult {
    /// The payload of a response with these results.
    pub fn to_payload(results: &[Self]) -> Bytes {
        encoded(results)
    }

    /// Reads the payload of a response; `None` if it has no results of this version.
    pub fn from_payload(payload: &[u8]) -> Option<Vec<Self>> {
        postcard::from_bytes(payload).ok()
    }
}
