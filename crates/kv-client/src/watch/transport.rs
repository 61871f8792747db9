//! The two wire forms of a watch. They differ in the request and in what an event carries, and in nothing that concerns
//! resuming.

use std::fmt::Debug;

use bytes::Bytes;
use kv_store::api::{RequestBody, RequestError, WatchEvent, WatchTarget};
use kv_store::ops::{KeyChange, OpRequest, WatchPush};
use kv_store::protocol::disguise;
use kv_store::{Keys, Revision};

/// How a watch is requested, and how its events are read.
pub(crate) trait Transport {
    /// One change of one key.
    type Event: Debug;

    /// Returns the message that starts the watch at the revision `from`, or else after every acknowledged write.
    fn request(&self, from: Option<Revision>) -> (RequestBody, Bytes);

    /// Decodes the payload of a pushed frame. Returns `None` if it is unreadable.
    fn decode(payload: &[u8]) -> Option<Pushed<Self::Event>>;

    /// Returns the revision of an event, and whether the event is the last one of that revision.
    fn position(event: &Self::Event) -> (Revision, bool);
}

/// The content of a pushed frame.
pub(crate) enum Pushed<E> {
    Events(Vec<E>),
    /// The server has cancelled the watch.
    Ended(RequestError),
}

/// The general form: a key, a prefix or a range, and events with all metadata.
#[derive(Debug)]
pub(crate) struct General {
    pub(crate) keys: Keys,
    pub(crate) previous: bool,
}

impl Transport for General {
    type Event = KeyChange;

    fn request(&self, from: Option<Revision>) -> (RequestBody, Bytes) {
        disguise::op_request(&OpRequest::Watch { keys: self.keys.clone(), from, previous: self.previous })
    }

    fn decode(payload: &[u8]) -> Option<Pushed<KeyChange>> {
        match postcard::from_bytes(payload) {
            Ok(WatchPush::Changes(changes)) => Some(Pushed::Events(changes)),
            Ok(WatchPush::Ended(reason)) => Some(Pushed::Ended(reason)),
            Ok(_) | Err(_) => None,
        }
    }

    fn position(change: &KeyChange) -> (Revision, bool) {
        (change.revision, change.last)
    }
}

/// The form of the first release, which every server supports: a key or a prefix, and events with values only.
#[derive(Debug)]
pub(crate) struct V1 {
    pub(crate) target: WatchTarget,
    pub(crate) previous: bool,
}

impl Transport for V1 {
    type Event = WatchEvent;

    fn request(&self, from: Option<Revision>) -> (RequestBody, Bytes) {
        (RequestBody::Watch { target: self.target.clone(), from, previous: self.previous }, Bytes::new())
    }

    fn decode(payload: &[u8]) -> Option<Pushed<WatchEvent>> {
        postcard::from_bytes(payload).ok().map(Pushed::Events)
    }

    fn position(event: &WatchEvent) -> (Revision, bool) {
        (event.revision, event.last)
    }
}
