//! Changes as the events that clients receive.

use bytes::Bytes;
use kv_store::ops::{KeyChange, KeyValue};
use kv_store::protocol::{EventOrder, WatchFormat};
use kv_store::{Keys, KvStore, Revision};

/// The approximate size of one frame of events.
pub(super) const FRAME_BYTES: usize = 64 << 10;

/// What a watch receives. Watches with equal filters receive the same bytes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Filter {
    pub(crate) keys: Keys,
    /// Whether events include the previous value.
    pub(crate) previous: bool,
    pub(crate) format: WatchFormat,
}

impl Filter {
    /// The order of its events within a revision.
    pub(super) fn order(&self, store: &KvStore, revision: Revision) -> EventOrder {
        if self.format.keeps_order() { store.order_written(revision) } else { EventOrder::default() }
    }

    /// Its events of a revision that is in memory, without the first `skipped`.
    pub(super) fn events<'a>(
        &self,
        store: &'a KvStore,
        revision: Revision,
        order: &'a EventOrder,
        skipped: usize,
    ) -> impl Iterator<Item = KeyChange> + use<'a> {
        let previous = self.previous;
        let events = store.events_of(revision, &self.keys, order, skipped);
        events.map(move |event| KeyChange { last: event.is_last(), ..event.to_change(previous) })
    }
}

/// The approximate size of an event in a frame.
pub(super) fn event_bytes(event: &KeyChange) -> usize {
    let length = |item: &Option<KeyValue>| item.as_ref().map_or(0, |item| item.key.len() + item.value.len());
    16 + event.key.len() + length(&event.current) + length(&event.previous)
}

/// Encodes events as payloads of about [`FRAME_BYTES`].
pub(super) fn encode_frames(events: Vec<KeyChange>, format: WatchFormat) -> Vec<Bytes> {
    let (mut frames, mut events) = (Vec::new(), events.into_iter().peekable());
    while events.peek().is_some() {
        let mut size_bytes = 0;
        let frame = std::iter::from_fn(|| {
            events.next_if(|_| size_bytes < FRAME_BYTES).inspect(|event| size_bytes += event_bytes(event))
        });
        frames.push(format.encode(frame));
    }
    frames
}
