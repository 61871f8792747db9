//! Responses and the messages of watches, in the form that the version of their request expects.

use bytes::Bytes;

use super::call::rejection;
use super::disguise::acknowledgement;
use super::{PushBody, RequestError, RequestErrorKind, ResponseBody, WatchPush};
use crate::encoding::encoded;
use crate::execute::Results;
use crate::model::{KeyChange, Refusal, Revision};
use crate::plain::{Answer, RevisionError, WatchEvent};

/// The response to a read.
#[derive(Debug)]
pub struct ReadResponse {
    /// Its header.
    pub body: Result<ResponseBody, RequestError>,
    /// Its payload.
    pub payload: Bytes,
    /// How many keys the read has visited: its time grows with them.
    pub visited: usize,
    /// Whether its client goes on reading, and needs its pin.
    pub continues: bool,
}

impl ReadResponse {
    pub(crate) fn of_model(results: Result<Results, Refusal>, revision: Revision, visited: usize) -> Self {
        let (body, payload, continues) = match results {
            Ok(Results { payload, continues }) => (acknowledgement(revision), payload, continues),
            Err(refusal) => (ResponseBody::Written(Err(refusal)), Bytes::new(), false),
        };
        Self { body: Ok(body), payload, visited, continues }
    }

    pub(crate) fn of_plain(answer: Result<(Answer, usize), RevisionError>) -> Self {
        let (body, visited) = match answer {
            Ok((answer, visited)) => (Ok(ResponseBody::Answer(answer)), visited),
            Err(error @ RevisionError::NotReached { .. }) => (Err(rejection(RequestErrorKind::Invalid, &error)), 1),
            Err(error @ RevisionError::Compacted { oldest, .. }) => {
                (Err(rejection(RequestErrorKind::Compacted { oldest }, &error)), 1)
            }
        };
        Self { body, payload: Bytes::new(), visited, continues: false }
    }
}

/// The messages that the client of a watch expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WatchFormat {
    /// The watch begins with a push, and its response ends it.
    Plain,
    /// The watch begins with its response, and a push ends it. So it is no request in flight.
    Model,
    /// The same for a gateway ([`OpRequest::RelayedWatch`](super::OpRequest::RelayedWatch)).
    Relayed {
        /// Whether a large revision is sent twice, first as a preview.
        previews: bool,
        /// Whether an idle watch receives progress notifications. Most clients of etcd want none.
        progress: bool,
    },
}

/// A message to the client of a watch.
#[derive(Debug)]
pub enum WatchMessage {
    /// The header and the payload of a push.
    Push(PushBody, Bytes),
    /// The response to the request that started it.
    Response(Result<ResponseBody, RequestError>),
}

impl WatchFormat {
    /// Says that the watch has begun, when the node was at this revision.
    pub const fn started(self, revision: Revision) -> WatchMessage {
        match self {
            Self::Plain => WatchMessage::Push(PushBody::Watching { revision }, Bytes::new()),
            Self::Model | Self::Relayed { .. } => WatchMessage::Response(Ok(acknowledgement(revision))),
        }
    }

    /// The payload of [`PushBody::Events`].
    pub fn encode(self, changes: impl Iterator<Item = KeyChange>) -> Bytes {
        match self {
            Self::Plain => encoded(&changes.map(WatchEvent::from).collect::<Vec<_>>()),
            Self::Model | Self::Relayed { .. } => encoded(&WatchPush::Changes(changes.collect())),
        }
    }

    /// The same for changes that will be sent again.
    pub fn encode_preview(changes: Vec<KeyChange>) -> Bytes {
        encoded(&WatchPush::Preview(changes))
    }

    /// Whether the changes of a revision come in the order of their operations, as in etcd, and not in that of their keys.
    pub const fn keeps_order(self) -> bool {
        matches!(self, Self::Relayed { .. })
    }

    /// Whether an idle watch receives progress notifications.
    pub const fn wants_progress(self) -> bool {
        !matches!(self, Self::Relayed { progress: false, .. })
    }

    /// Says that the watch has ended: for this reason, or because its client asked.
    pub fn ended(self, reason: Option<RequestError>) -> Option<WatchMessage> {
        match self {
            Self::Plain => Some(WatchMessage::Response(reason.map_or(Ok(ResponseBody::Unwatched), Err))),
            Self::Model | Self::Relayed { .. } => {
                reason.map(|reason| WatchMessage::Push(PushBody::Events, encoded(&WatchPush::Ended(reason))))
            }
        }
    }
}
