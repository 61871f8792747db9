//! `?watch`: changes as server-sent events.
//!
//! Every event has an ID from which the stream can be resumed at any node, without a gap or a repetition. The next event is read
//! only when the connection has taken the one before, so a slow client holds up nothing but its own watch.

use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use hyper::header::HeaderValue;
use hyper::{Response, StatusCode};
use kv_client::{Client, KeysNotice, KeysWatch, KeysWatchRequest};
use kv_store::protocol::HistoryPlace;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

use super::call::Watch;
use super::failure::Failure;
use super::fields::Fields;
use crate::http::response::{Content, response};

/// The longest silence. Proxies close connections that are idle for longer.
const QUIET_LIMIT: Duration = Duration::from_secs(15);

pub(super) async fn start(
    client: &Client,
    Watch { keys, start }: Watch,
    slot: OwnedSemaphorePermit,
    stopping: CancellationToken,
) -> Result<Response<Content>, Failure> {
    let watch =
        client.watch_keys(KeysWatchRequest { keys, from: start.map(|start| start.revision), previous: false }).await?;
    let received = start.unwrap_or(HistoryPlace::at(watch.resume()));
    let events = Events { watch, received, number: 0, _slot: slot };
    // A client that reconnects before the first change must not miss any.
    let first = stream::once(std::future::ready(events.position()));
    let rest = stream::unfold(Some(events), async |events| {
        let mut events = events?;
        Some(match events.next().await {
            Ok(text) => (text, Some(events)),
            Err(failure) => (format!("event: end\ndata: {}\n\n", failure.json()), None),
        })
    });
    let texts = first.chain(rest).map(Bytes::from).take_until(stopping.cancelled_owned());
    let mut head = response(StatusCode::OK, "text/event-stream", Bytes::new());
    // nginx would hold the events back until its buffer is full.
    head.headers_mut().insert("x-accel-buffering", HeaderValue::from_static("no"));
    Ok(head.map(|_| Content::Stream(texts.boxed())))
}

struct Events {
    watch: KeysWatch,
    /// The place up to which the client has the changes, perhaps from an earlier stream.
    received: HistoryPlace,
    /// How many changes of the current revision the watch has delivered.
    number: usize,
    _slot: OwnedSemaphorePermit,
}

impl Events {
    /// The next change, or the stream's position after a silence.
    async fn next(&mut self) -> Result<String, Failure> {
        let until = Instant::now() + QUIET_LIMIT;
        while let Ok(notice) = timeout_at(until, self.watch.next()).await {
            let KeysNotice::Change(change) = notice? else { continue };
            let after = HistoryPlace { revision: change.revision, skipped: self.number + 1 };
            self.number = if change.last { 0 } else { after.skipped };
            if after > self.received {
                self.received = after;
                return Ok(format!(
                    "id: {}\ndata: {}\n\n",
                    self.id(),
                    Fields::of_change(&change).with("last", change.last)
                ));
            }
        }
        Ok(self.position())
    }

    /// A message without data, which only sets the client's last ID.
    fn position(&self) -> String {
        format!("id: {}\n\n", self.id())
    }

    fn id(&self) -> String {
        let HistoryPlace { revision, skipped } = self.received.max(HistoryPlace::at(self.watch.resume()));
        if skipped == 0 { revision.previous().to_string() } else { format!("{revision}.{skipped}") }
    }
}
