//! Any number of watches on one connection to one node, with one reader.
//!
//! Nothing is buffered for a watch: if the reader is slow, the node waits, and continues from its history. The stream does
//! not resume at another node; [`KeysWatch`](crate::KeysWatch) does that for one watch.
//!
//! A gateway has thousands of streams, whose clients may stop reading for any time. So its streams are *paced*: the node pushes only
//! what it has credit for, and the connection itself never fills up.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kv_store::Revision;
use kv_store::api::{Push, PushBody, RequestBody, Response};
use kv_store::ops::{KeyChange, OpRequest, WatchPush};
use kv_store::protocol::disguise;
use raft_net::{Frame, FrameKind};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::failure::{StartFailure, watch_error};
use super::request::KeysWatchRequest;
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};
use crate::net::connection::Connection;
use crate::net::race::Race;

/// How many frames wait for the reader. One has some 64 KiB, or one large change.
const MAX_FRAMES: usize = 16;
/// How much the node may push ahead on a paced stream: a frame that the reader passes on, and the next.
const CREDIT_BYTES: usize = 128 << 10;
/// From so many unread responses on, a paced stream [takes no requests](WatchStream::takes_requests).
const MAX_UNANSWERED: usize = 512;
/// How many frames wait for the reader of a paced stream: more than its credit covers, however small they are, and its responses.
const MAX_PACED_FRAMES: usize = CREDIT_BYTES / 16 + 4 * MAX_UNANSWERED;

/// Identifies a watch of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WatchId(u64);

/// What a stream delivers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StreamMessage {
    /// The watch has begun, when the store was at this revision.
    Started(WatchId, Revision),
    /// Changes, in order. A revision may continue in the next message of the watch, before any changes for other watches.
    Changes(WatchId, Vec<KeyChange>),
    /// The watch has everything up to this revision. An idle watch hears that every 10 to 20 seconds.
    Progress(WatchId, Revision),
    /// The node has ended the watch, or has not started it.
    Ended(WatchId, Error),
    /// To [`WatchStream::request_progress`]: all watches have everything up to this revision, and nothing beyond.
    AllProgress(Revision),
}

/// What a stream delivers to a gateway.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Relayed {
    /// What every stream delivers.
    Message(StreamMessage),
    /// Changes of a large revision. Once the last has come, they all come again as [`StreamMessage::Changes`].
    Preview(WatchId, Vec<KeyChange>),
}

/// Watches with one reader, on a connection of their own. Dropping the stream cancels them.
///
/// This is for proxies such as the etcd gateway, whose clients resume their own watches: a stream does not resume at another
/// node. Other programs use [`Client::watch_keys`].
#[derive(Debug)]
pub struct WatchStream {
    connection: Arc<Connection>,
    frames: mpsc::Receiver<Frame>,
    timeout: Duration,
    /// What is expected under each ID. Everything else is dropped.
    expected: BTreeMap<u64, Expected>,
    /// The pushed bytes that the reader has taken since it last gave credit.
    taken_bytes: usize,
    /// How many requests have a response that the reader has not taken. Each gets exactly one.
    unanswered: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Expected {
    Watch,
    Progress,
}

impl Client {
    /// Opens a stream of watches to any of the endpoints. Tries each once.
    ///
    /// # Errors
    /// [`ErrorKind::Unavailable`] if none is reachable, or why the client cannot authenticate.
    pub async fn watch_stream(&self) -> Result<WatchStream, Error> {
        self.open_stream(MAX_FRAMES).await
    }

    /// The same for a gateway. The watches of this stream wait until its reader calls [`WatchStream::give_credit`].
    pub async fn paced_watch_stream(&self) -> Result<WatchStream, Error> {
        let mut stream = self.open_stream(MAX_PACED_FRAMES).await?;
        stream.post_credit(CREDIT_BYTES);
        Ok(stream)
    }

    async fn open_stream(&self, max_frames: usize) -> Result<WatchStream, Error> {
        let deadline = Instant::from_std(self.deadline());
        let connected = self.connect_stream(max_frames, deadline).await;
        let (connection, frames) = connected.map_err(|reason| StartFailure::Unreachable(reason).into_error())?;
        if let Some(credentials) = &self.shared.credentials {
            credentials.log_in(&connection, 0, deadline).await.map_err(watch_error)?;
        }
        Ok(WatchStream {
            connection,
            frames,
            timeout: self.shared.state.config.timeout,
            expected: BTreeMap::new(),
            taken_bytes: 0,
            unanswered: 0,
        })
    }

    /// Dials one endpoint after the other, and then waits for those that are slow.
    async fn connect_stream(
        &self,
        max_frames: usize,
        deadline: Instant,
    ) -> Result<(Arc<Connection>, mpsc::Receiver<Frame>), String> {
        let (state, pool) = (&self.shared.state, &self.shared.pool);
        let mut untried = state.endpoints_in_any_order().take(state.config.endpoints.len());
        let mut race = Race::new();
        let mut reason = String::new();
        while Instant::now() < deadline {
            let (address, until) = match (untried.next(), race.oldest()) {
                (Some(next), _) => (next.as_str().into(), deadline.min(Instant::now() + state.config.connect_limit(0))),
                (None, Some(slow)) => (slow, deadline),
                (None, None) => break,
            };
            match pool.race_for_stream(&mut race, &address, max_frames, until).await {
                Ok(connected) => return Ok(connected),
                Err(failure) => reason = failure,
            }
        }
        Err(reason)
    }
}

impl WatchStream {
    /// Requests a watch. [`StreamMessage::Started`] or [`StreamMessage::Ended`] follows. A stream whose reader lets
    /// thousands of requests go unanswered is closed.
    pub fn start(&mut self, request: KeysWatchRequest) -> WatchId {
        let KeysWatchRequest { keys, from, previous } = request;
        WatchId(self.post(disguise::op_request(&OpRequest::Watch { keys, from, previous }), Expected::Watch))
    }

    /// The same for a gateway: the changes of a revision come in the order in which they were written, and those of a large one
    /// first as a preview if it wants `previews`. It gets [`StreamMessage::Progress`] only if it wants `progress`.
    pub fn start_relayed(&mut self, request: KeysWatchRequest, previews: bool, progress: bool) -> WatchId {
        let KeysWatchRequest { keys, from, previous } = request;
        let request = if progress {
            OpRequest::RelayedWatch { keys, from, previous, previews }
        } else {
            OpRequest::QuietWatch { keys, from, previous, previews }
        };
        WatchId(self.post(disguise::op_request(&request), Expected::Watch))
    }

    /// Ends a watch. Nothing more is delivered for it.
    pub fn cancel(&mut self, WatchId(id): WatchId) {
        if self.expected.remove(&id).is_some() {
            self.send((RequestBody::Unwatch { id }, Bytes::new()));
        }
    }

    /// Requests [`StreamMessage::AllProgress`], which comes once all watches have caught up.
    pub fn request_progress(&mut self) {
        self.post(disguise::op_request(&OpRequest::Progress), Expected::Progress);
    }

    /// Whether the reader of a paced stream has taken so much that the node may be waiting for credit.
    pub const fn needs_credit(&self) -> bool {
        self.taken_bytes >= CREDIT_BYTES / 2
    }

    /// Lets the node push as much as the reader has taken. To be called once that has left the reader's memory.
    pub fn give_credit(&mut self) {
        let taken_bytes = std::mem::take(&mut self.taken_bytes);
        self.post_credit(taken_bytes);
    }

    /// Whether the reader of a paced stream may make some hundred further requests. Credit does not limit their responses, and a
    /// node closes a connection that stays full.
    pub const fn takes_requests(&self) -> bool {
        self.unanswered < MAX_UNANSWERED
    }

    fn post_credit(&mut self, size_bytes: usize) {
        self.send(disguise::op_request(&OpRequest::Credit(size_bytes.try_into().unwrap_or(u32::MAX))));
    }

    fn send(&mut self, (body, payload): (RequestBody, Bytes)) -> u64 {
        self.unanswered += 1;
        self.connection.post(body, payload, self.timeout)
    }

    fn post(&mut self, request: (RequestBody, Bytes), expected: Expected) -> u64 {
        let id = self.send(request);
        self.expected.insert(id, expected);
        id
    }

    /// Waits for the next message. May be dropped and called again: nothing is lost.
    ///
    /// # Errors
    /// The stream is over: [`ErrorKind::Unavailable`] if the connection has ended.
    pub async fn next(&mut self) -> Result<StreamMessage, Error> {
        loop {
            if let Some(Relayed::Message(message)) = self.next_relayed().await? {
                return Ok(message);
            }
        }
    }

    /// The same for a gateway, with previews. `None` is a frame without news, which may have used up credit or made room for requests.
    pub async fn next_relayed(&mut self) -> Result<Option<Relayed>, Error> {
        let frame = if self.connection.is_open() { self.frames.recv().await } else { self.frames.try_recv().ok() };
        let frame = frame.ok_or_else(|| Error::new(ErrorKind::Unavailable, self.connection.close_reason()))?;
        let read = if frame.kind == FrameKind::Push {
            self.taken_bytes = self.taken_bytes.saturating_add(frame.size_bytes());
            self.read_push(&frame)?
        } else {
            self.unanswered = self.unanswered.saturating_sub(1);
            self.read_response(&frame)?.map(Relayed::Message)
        };

        if let Some(Relayed::Message(StreamMessage::Ended(WatchId(id), _))) = &read {
            self.expected.remove(id);
        }
        Ok(read)
    }

    fn read_response(&mut self, frame: &Frame) -> Result<Option<StreamMessage>, Error> {
        let Response { id, body, .. } =
            Response::decode(&frame.header, &frame.payload).map_err(|error| unexpected(&error))?;
        let Some(&expected) = self.expected.get(&id) else { return Ok(None) };
        let verdict = match body {
            Ok(body) => Ok(disguise::acknowledged_at(&body).ok_or_else(|| unexpected(&body))?),
            Err(reason) => Err(watch_error(reason)),
        };
        Ok(Some(match (expected, verdict) {
            (Expected::Watch, Ok(revision)) => StreamMessage::Started(WatchId(id), revision),
            (Expected::Watch, Err(error)) => StreamMessage::Ended(WatchId(id), error),
            (Expected::Progress, Ok(revision)) => {
                self.expected.remove(&id);
                StreamMessage::AllProgress(revision)
            }
            (Expected::Progress, Err(error)) => return Err(error),
        }))
    }

    fn read_push(&self, frame: &Frame) -> Result<Option<Relayed>, Error> {
        let Push { id, body } = frame.fields().map_err(|error| unexpected(&error))?;
        Ok(Some(Relayed::Message(match body {
            _ if !self.expected.contains_key(&id) => return Ok(None),
            PushBody::Progress { revision } => StreamMessage::Progress(WatchId(id), revision),
            PushBody::Events => match postcard::from_bytes(&frame.payload) {
                Ok(WatchPush::Changes(changes)) => StreamMessage::Changes(WatchId(id), changes),
                Ok(WatchPush::Preview(changes)) => return Ok(Some(Relayed::Preview(WatchId(id), changes))),
                Ok(WatchPush::Ended(reason)) => StreamMessage::Ended(WatchId(id), watch_error(reason)),
                Ok(_) | Err(_) => return Err(unexpected(&"unreadable events")),
            },
            PushBody::Watching { .. } => return Err(unexpected(&body)),
        })))
    }
}
