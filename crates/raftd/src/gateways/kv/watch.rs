//! `?watch`: changes as server-sent events.
//!
//! Every event has an ID from which the stream can be resumed at any node, without a gap or a repetition. The node gets credit for more
//! events only when the connection has taken the earlier ones. So those of a slow client wait in the history, and hold up nobody.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use etcd_gateway::Account;
use futures_util::{StreamExt, stream};
use hyper::header::HeaderValue;
use hyper::{Response, StatusCode};
use kv_client::{Client, ErrorKind, KeyChange, KeysWatchRequest, Revision, StreamMessage, WatchStream};
use kv_store::protocol::HistoryPlace;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::sync::CancellationToken;

use super::call::Watch;
use super::failure::Failure;
use super::fields::Fields;
use crate::http::response::{Content, response};

/// The longest silence. Proxies close connections that are idle for longer.
const QUIET_LIMIT: Duration = Duration::from_secs(15);
/// The pause before a watch is requested again that has found no leader.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// A watch that has started.
pub(super) struct Events {
    stream: WatchStream,
    /// The changes that have arrived, and are not sent yet.
    ready: VecDeque<KeyChange>,
    /// The place up to which the client has the changes, perhaps from an earlier stream.
    received: HistoryPlace,
    /// The first revision that the watch has not delivered completely.
    next_revision: Revision,
    /// How many changes of that revision it has delivered.
    number: usize,
    _slot: OwnedSemaphorePermit,
}

impl Events {
    /// Starts a watch. While the leader changes, it tries again for `timeout`.
    pub(super) async fn start(
        client: &Client,
        Watch { keys, start }: Watch,
        timeout: Duration,
        slot: OwnedSemaphorePermit,
    ) -> Result<Self, Failure> {
        let deadline = Instant::now() + timeout;
        let request = KeysWatchRequest { keys, from: start.map(|start| start.revision), previous: false };
        let mut stream = client.paced_watch_stream().await?;

        stream.start(request.clone());
        let began_at = loop {
            match stream.next().await? {
                StreamMessage::Started(_, revision) => break revision,
                StreamMessage::Ended(_, error) if error.kind() == ErrorKind::NoLeader && Instant::now() < deadline => {
                    sleep(RETRY_PAUSE).await;
                    stream.start(request.clone());
                }
                StreamMessage::Ended(_, error) => return Err(error.into()),
                StreamMessage::Changes(..) | StreamMessage::Progress(..) | StreamMessage::AllProgress(_) => {}
            }
        };

        let received = start.unwrap_or(HistoryPlace::at(began_at.next()));
        Ok(Self { stream, ready: VecDeque::new(), received, next_revision: received.revision, number: 0, _slot: slot })
    }

    /// The response, which goes on until `stopping` is cancelled.
    pub(super) fn respond(self, account: Arc<Account>, stopping: CancellationToken) -> Response<Content> {
        // A client that reconnects before the first change must not miss any.
        let first = stream::once(std::future::ready(self.position()));
        let rest = stream::unfold(Some(self), async |events| {
            let mut events = events?;
            Some(match events.next().await {
                Ok(text) => (text, Some(events)),
                Err(failure) => (format!("event: end\ndata: {}\n\n", failure.json()), None),
            })
        });
        let texts = first.chain(rest).map(move |text| account.share(text.into_bytes()));

        let mut head = response(StatusCode::OK, "text/event-stream", Bytes::new());
        // nginx would hold the events back until its buffer is full.
        head.headers_mut().insert("x-accel-buffering", HeaderValue::from_static("no"));
        head.map(|_| Content::Stream(texts.take_until(stopping.cancelled_owned()).boxed()))
    }

    /// The next change, or the stream's position after a silence.
    async fn next(&mut self) -> Result<String, Failure> {
        let until = Instant::now() + QUIET_LIMIT;
        while let Ok(change) = timeout_at(until, self.next_change()).await {
            let change = change?;
            let after = HistoryPlace { revision: change.revision, skipped: self.number + 1 };
            self.number = if change.last { 0 } else { after.skipped };
            self.next_revision = if change.last { change.revision.next() } else { change.revision };

            if after > self.received {
                self.received = after;
                let fields = Fields::of_change(&change).with("last", change.last);
                return Ok(format!("id: {}\ndata: {fields}\n\n", self.id()));
            }
        }
        Ok(self.position())
    }

    /// Loses nothing when it is dropped.
    async fn next_change(&mut self) -> Result<KeyChange, Failure> {
        loop {
            if let Some(change) = self.ready.pop_front() {
                return Ok(change);
            }

            if self.stream.needs_credit() {
                self.stream.give_credit();
            }
            match self.stream.next().await? {
                StreamMessage::Changes(_, changes) => self.ready = changes.into(),
                StreamMessage::Progress(_, revision) => self.next_revision = self.next_revision.max(revision.next()),
                StreamMessage::Ended(_, error) => return Err(error.into()),
                StreamMessage::Started(..) | StreamMessage::AllProgress(_) => {}
            }
        }
    }

    /// A message without data, which only sets the client's last ID.
    fn position(&self) -> String {
        format!("id: {}\n\n", self.id())
    }

    fn id(&self) -> String {
        let HistoryPlace { revision, skipped } = self.received.max(HistoryPlace::at(self.next_revision));
        if skipped == 0 { revision.previous().to_string() } else { format!("{revision}.{skipped}") }
    }
}
