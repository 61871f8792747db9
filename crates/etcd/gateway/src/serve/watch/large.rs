//! A revision that is too large to be kept for a watch whose client takes no fragments.
//!
//! The node sends it twice, with no changes for another watch of the stream in between. The preview gives the length of the
//! response, and then each event is passed on as it comes.

use etcd_api::{Event, Status, WatchResponse};
use tokio::sync::OwnedSemaphorePermit;

use crate::serve::Call;
use crate::transport::pieces::{Elements, Field, element_bytes, message_bytes};
use crate::transport::{Encoding, RESULT_END, RESULT_START, STREAM_WINDOW_BYTES, Sink};

const EVENTS: Field = Field { tag: 11, name: "events", is_list: true };

/// Up to this size in protobuf, a response in JSON is one chunk of HTTP. Some clients parse each chunk as a message.
const MAX_JOINED_BYTES: usize = 8 << 20;

/// The size of `events` in a response.
pub(super) fn measured(events: impl Iterator<Item = Event>) -> usize {
    events.map(|event| element_bytes(message_bytes(&event))).sum()
}

/// A response that is being sent.
pub(super) struct LargeResponse {
    elements: Elements,
    out: Vec<u8>,
    /// With room for all of it, if it is joined before it is sent.
    joining: Option<OwnedSemaphorePermit>,
}

impl LargeResponse {
    /// Begins `head` with events of `size_bytes`.
    pub(super) async fn begin(head: &WatchResponse, size_bytes: usize, sink: &Sink, call: &Call) -> Self {
        let encoding = sink.encoding();
        let (mut out, mut joining) = (Vec::new(), None);
        encoding.write_frame_header(message_bytes(head) + size_bytes, &mut out);
        if encoding == Encoding::Json {
            out.extend(RESULT_START.bytes());
            if size_bytes <= MAX_JOINED_BYTES {
                // Other streams wait for the room, so it is never held while this one waits for its client.
                sink.written().await;
                // Names and base64 make it about three times as long.
                joining = Some(call.node.room_to_join(3 * size_bytes).await);
            }
        }
        Self { elements: encoding.begin(head, EVENTS, &mut out), out, joining }
    }

    pub(super) async fn push(&mut self, events: Vec<Event>, sink: &mut Sink) -> Result<(), Status> {
        events.iter().for_each(|event| self.elements.push(event, &mut self.out));
        if self.joining.is_some() || self.out.len() < STREAM_WINDOW_BYTES as usize {
            return Ok(());
        }
        sink.send_encoded(std::mem::take(&mut self.out)).await
    }

    pub(super) async fn end(mut self, sink: &mut Sink) -> Result<(), Status> {
        self.elements.end(&mut self.out);
        if sink.encoding() == Encoding::Json {
            self.out.extend(RESULT_END.bytes());
        }
        sink.send_encoded(self.out).await
    }
}
