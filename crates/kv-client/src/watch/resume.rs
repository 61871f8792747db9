//! The loop that keeps a watch going: it starts the watch at any node, and resumes it from its cursor when that node fails.
//!
//! Watches share connections, up to 256 on each, and a slow reader does not delay the others. Once more than 1 MiB is buffered
//! for a watch, the client cancels it at the server, and resumes it from the history when the reader has caught up. It resumes
//! in the same way when the connection breaks, or when the node stops or loses its leader.
//!
//! A server resumes at the beginning of a revision. With a fixed buffer, a slow reader would therefore download a large revision
//! once for each MiB of it. So the buffer grows with each attempt at the same revision, until that revision is delivered.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use kv_store::Revision;
use kv_store::api::{RequestBody, RequestError, RequestErrorKind};
use kv_store::ops::{KeyChange, OpRequest, WatchPush};
use kv_store::protocol::disguise;
use raft_net::Backoff;
use tokio::time::{Instant, sleep, timeout_at};

use super::cursor::Cursor;
use super::failure::{StartFailure, is_final, watch_error};
use super::request::{KeysNotice, KeysWatchRequest};
use crate::client::{Client, unexpected};
use crate::error::Error;
use crate::net::connection::Subscription;
use crate::net::feed::WatchMessage;
use crate::net::race::Race;
use crate::net::wait::Limits;

/// The pauses after each round in which every endpoint has failed.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(20), Duration::from_millis(500), 100);

/// A watch that outlives the node that serves it. Dropping it cancels it.
#[derive(Debug)]
pub(crate) struct ResumingWatch {
    client: Client,
    request: KeysWatchRequest,
    began_at: Revision,
    cursor: Cursor,
    /// `None` if the watch must resume before it can receive more.
    subscription: Option<Subscription>,
    /// Events that have arrived and were not delivered yet.
    ready: VecDeque<KeyChange>,
    /// The bytes that the latest subscription has received since a revision was last completed.
    unfinished_bytes: usize,
}

impl ResumingWatch {
    pub(crate) async fn start(client: &Client, request: KeysWatchRequest) -> Result<Self, Error> {
        let from = request.from;
        let (subscription, began_at) = start_at_any_node(client, message_of(&request, from), 0).await?;
        let cursor = Cursor::new(from.unwrap_or_else(|| began_at.next()));
        let (client, subscription) = (client.clone(), Some(subscription));
        Ok(Self { client, request, began_at, cursor, subscription, ready: VecDeque::new(), unfinished_bytes: 0 })
    }

    /// Returns the store's revision when the watch started.
    pub(crate) const fn began_at(&self) -> Revision {
        self.began_at
    }

    /// Returns the first revision that has not been delivered completely.
    pub(crate) const fn next_revision(&self) -> Revision {
        self.cursor.revision()
    }

    /// Waits for the next event or progress notification. Dropping the future loses nothing.
    pub(crate) async fn next(&mut self) -> Result<KeysNotice, Error> {
        loop {
            while let Some(event) = self.ready.pop_front() {
                let (revision, is_last) = (event.revision, event.last);
                if self.cursor.pass(revision, is_last) {
                    if is_last {
                        self.unfinished_bytes = 0;
                        self.subscription.iter().for_each(|subscription| subscription.set_extra_room(0));
                    }
                    return Ok(KeysNotice::Change(Box::new(event)));
                }
            }
            let Some(subscription) = &mut self.subscription else {
                let request = message_of(&self.request, Some(self.cursor.revision()));
                self.subscription = Some(start_at_any_node(&self.client, request, 2 * self.unfinished_bytes).await?.0);
                self.unfinished_bytes = 0;
                self.cursor.resume();
                continue;
            };
            match subscription.next().await {
                Some(WatchMessage::Events(payload)) => self.handle_push(&payload)?,
                Some(WatchMessage::Progress(revision)) if self.cursor.advance_to(revision) => {
                    return Ok(KeysNotice::Progress(revision));
                }
                Some(WatchMessage::Progress(_) | WatchMessage::Started(_)) => {}
                Some(WatchMessage::Ended(reason)) => self.handle_end(reason)?,
                None => self.subscription = None,
            }
        }
    }

    fn handle_push(&mut self, payload: &[u8]) -> Result<(), Error> {
        self.unfinished_bytes += payload.len();
        match postcard::from_bytes(payload) {
            Ok(WatchPush::Changes(events)) => self.ready.extend(events),
            Ok(WatchPush::Ended(reason)) => self.handle_end(reason)?,
            Ok(_) | Err(_) => {
                // Delivering the frames behind this one would leave a gap.
                self.subscription = None;
                return Err(unexpected(&"unreadable events"));
            }
        }
        Ok(())
    }

    /// The server has cancelled the watch. It resumes unless every node would do the same.
    fn handle_end(&mut self, reason: RequestError) -> Result<(), Error> {
        self.subscription = None;
        if is_final(&reason) {
            return Err(watch_error(reason));
        }
        tracing::debug!(%reason, "the server cancelled a watch; resuming it");
        Ok(())
    }
}

/// The message that starts a watch at the revision `from`, or else after every acknowledged write.
fn message_of(request: &KeysWatchRequest, from: Option<Revision>) -> (RequestBody, Bytes) {
    disguise::op_request(&OpRequest::Watch { keys: request.keys.clone(), from, previous: request.previous })
}

/// Tries the endpoints in turn until one starts the watch, or the client's timeout elapses. Returns the store's revision too.
async fn start_at_any_node(
    client: &Client,
    request: (RequestBody, Bytes),
    extra_room_bytes: usize,
) -> Result<(Subscription, Revision), Error> {
    let (state, pool) = (&client.shared.state, &client.shared.pool);
    let deadline = Instant::from_std(client.deadline());
    let (mut backoff, mut attempts) = (BACKOFF, 0);
    let mut race = Race::new();
    let mut requests = 0;
    let mut rejection = None;
    for address in state.endpoints_in_any_order() {
        let until = deadline.min(Instant::now() + state.config.connect_limit(attempts));
        let started = match pool.race_for_subscription(&mut race, address, until).await {
            Ok(subscription) => {
                subscription.set_extra_room(extra_room_bytes);
                let limit = state.config.response_limit(requests) + subscription.connection().travel_time();
                requests += 1;
                let until = deadline.min(Instant::now() + limit);
                start_on(subscription, client, request.clone(), Limits::new(until, deadline)).await
            }
            Err(reason) => Err(StartFailure::Unreachable(reason)),
        };
        let failure = match started {
            Ok(started) => return Ok(started),
            Err(failure) if failure.is_final() => return Err(failure.into_error()),
            Err(failure) => failure,
        };
        if let StartFailure::Rejected(reason) = &failure {
            rejection = Some(reason.clone());
        }
        attempts += 1;
        if attempts.is_multiple_of(state.config.endpoint_count()) {
            sleep(state.draw_pause(&mut backoff)).await;
        }
        if Instant::now() >= deadline {
            // A node's own reason says more than the last attempt, which may have met a dead node, or had no time left.
            return Err(rejection.map_or_else(|| failure.into_error(), watch_error));
        }
    }
    unreachable!("the endpoints repeat forever, and there is at least one")
}

/// Requests the watch on the connection of `subscription`, and waits until it has started.
async fn start_on(
    mut subscription: Subscription,
    client: &Client,
    (body, payload): (RequestBody, Bytes),
    limits: Limits,
) -> Result<(Subscription, Revision), StartFailure> {
    let needs_user = |reason: &RequestError| reason.kind == RequestErrorKind::Unauthenticated;
    let begun = Instant::now();
    if let Some(credentials) = &client.shared.credentials
        && let Err(reason) = credentials.log_in(subscription.connection(), 0, limits.until).await
    {
        return Err(if needs_user(&reason) { StartFailure::NoUser(reason) } else { StartFailure::Rejected(reason) });
    }
    let until = limits.extended(begun.elapsed()).until;
    let starting = async {
        subscription.request(body, payload, until).await.map_err(|_| StartFailure::Silent)?;
        match subscription.next().await {
            Some(WatchMessage::Started(revision)) => Ok(revision),
            Some(WatchMessage::Ended(reason)) => Err(StartFailure::Rejected(reason)),
            Some(WatchMessage::Events(_) | WatchMessage::Progress(_)) => {
                Err(StartFailure::Broken("the server sent events before it had started the watch".to_owned()))
            }
            None => Err(StartFailure::Broken(subscription.connection().close_reason())),
        }
    };
    match timeout_at(until, starting).await {
        Ok(Err(StartFailure::Rejected(reason))) if needs_user(&reason) => {
            if client.shared.credentials.is_none() {
                return Err(StartFailure::NoUser(reason));
            }
            // Users were enabled or have changed since this connection logged in. The next attempt opens a new one.
            subscription.connection().retire();
            Err(StartFailure::Rejected(reason))
        }
        Ok(started) => started.map(|revision| (subscription, revision)),
        Err(_) => {
            // The server has stopped, or it accepts fewer requests per connection than there are watches on this one.
            subscription.connection().retire();
            Err(StartFailure::Silent)
        }
    }
}
