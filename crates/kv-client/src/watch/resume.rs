//! Watches: changes in order, each once, whichever node serves them.
//!
//! Watches share connections, up to 256 on each. One whose events are not read does not delay the others: with more than 1 MiB
//! buffered the server ends it, and it resumes from the history once the caller has taken the rest. When the connection breaks,
//! or the node stops or loses its leader, it resumes in the same way at another node.

#![expect(clippy::wildcard_enum_match_arm, reason = "other messages are unexpected, in later versions too")]

use std::collections::VecDeque;
use std::time::Duration;

use kv_store::Revision;
use kv_store::api::{RequestBody, RequestError, RequestErrorKind, WatchEvent, WatchTarget};
use tokio::time::{Instant, sleep, timeout_at};

use crate::client::Client;
use crate::error::{Error, ErrorKind};
use crate::net::connection::Subscription;
use crate::net::feed::WatchMessage;
use crate::watch::cursor::Cursor;

/// The pause before a watch tries the same nodes again, at first and at most.
pub(crate) const PAUSES: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(500));

/// What [`Client::watch`] follows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchRequest {
    /// Whose changes.
    pub target: WatchTarget,
    /// The first revision whose changes are wanted. `None`: all changes after every write that was acknowledged before.
    pub from: Option<Revision>,
    /// Include the value before each change.
    pub previous: bool,
}

/// What a watch delivers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// A change.
    Event(WatchEvent),
    /// Everything up to this revision was delivered, though the keys have not changed.
    Progress(Revision),
}

/// A watch in progress. Dropping it ends it.
#[derive(Debug)]
pub struct Watch {
    client: Client,
    request: WatchRequest,
    /// The revision of the store when it began.
    began_at: Revision,
    cursor: Cursor,
    /// `None`: it resumes with the next call.
    subscription: Option<Subscription>,
    /// What has arrived and was not delivered yet.
    ready: VecDeque<WatchEvent>,
}

impl Client {
    /// Follows the changes of a key, or of those with a prefix.
    ///
    /// # Errors
    /// [`ErrorKind::Compacted`] if the history does not reach back so far; or whatever kept all nodes from a response
    /// within [`crate::ClientConfig::timeout`].
    pub async fn watch(&self, request: WatchRequest) -> Result<Watch, Error> {
        let (subscription, began_at) = open(self, &request, request.from).await?;
        let cursor = Cursor::new(request.from.unwrap_or_else(|| began_at.next()));
        let (client, subscription) = (self.clone(), Some(subscription));
        Ok(Watch { client, request, began_at, cursor, subscription, ready: VecDeque::new() })
    }
}

impl Watch {
    /// The revision of the store when the watch began.
    #[must_use]
    pub const fn began_at(&self) -> Revision {
        self.began_at
    }

    /// Where a new watch continues without a gap: [`WatchRequest::from`]. After a revision that was delivered only in part it
    /// begins with that one again.
    #[must_use]
    pub const fn resume(&self) -> Revision {
        self.cursor.revision()
    }

    /// Waits for the next notice. May be dropped and called again: nothing is lost.
    ///
    /// # Errors
    /// The watch is over: [`ErrorKind::Compacted`] if it was too slow for the retained history, or whatever kept all nodes
    /// from a response within [`crate::ClientConfig::timeout`]. [`Self::resume`] says where a new one continues.
    pub async fn next(&mut self) -> Result<Notice, Error> {
        loop {
            while let Some(event) = self.ready.pop_front() {
                if self.cursor.advance(&event) {
                    return Ok(Notice::Event(event));
                }
            }
            let Some(subscription) = &mut self.subscription else {
                let (subscription, _) = open(&self.client, &self.request, Some(self.cursor.revision())).await?;
                self.cursor.resume();
                self.subscription = Some(subscription);
                continue;
            };
            match subscription.next().await {
                Some(WatchMessage::Events(events)) => self.ready.extend(events),
                Some(WatchMessage::Progress(revision)) if self.cursor.advance_to(revision) => {
                    return Ok(Notice::Progress(revision));
                }
                Some(WatchMessage::Progress(_) | WatchMessage::Watching(_)) => {}
                Some(WatchMessage::Ended(error)) if is_final(&error) => return Err(refused(error)),
                Some(WatchMessage::Ended(error)) => {
                    tracing::debug!(%error, "a watch resumes elsewhere");
                    self.subscription = None;
                }
                None => self.subscription = None,
            }
        }
    }
}

/// Begins a watch at any node that accepts it.
async fn open(
    client: &Client,
    request: &WatchRequest,
    from: Option<Revision>,
) -> Result<(Subscription, Revision), Error> {
    let shared = &client.shared;
    let until = Instant::from_std(client.deadline());
    let (mut pause, mut attempts) = (PAUSES.0, 0);
    for address in shared.state.endpoints_in_any_order() {
        let limit = until.saturating_duration_since(Instant::now()).min(shared.state.config.connect_limit(attempts));
        let begun = match shared.pool.subscription(address, limit).await {
            Ok(subscription) => {
                let until = until.min(Instant::now() + shared.state.config.response_limit(attempts));
                begin(client, subscription, request, from, until).await
            }
            Err(reason) => Err(Lost::Unreachable(reason)),
        };
        let lost = match begun {
            Ok(begun) => return Ok(begun),
            Err(Lost::For(error)) if is_final(&error) => return Err(refused(error)),
            Err(lost) => lost,
        };
        attempts += 1;
        if attempts.is_multiple_of(shared.state.config.endpoint_count()) {
            sleep(pause).await;
            pause = (pause * 2).min(PAUSES.1);
        }
        if Instant::now() >= until {
            return Err(lost.into_error());
        }
    }
    unreachable!("the endpoints come round again, and there is one at least")
}

/// Requests a watch, and waits until it has begun.
async fn begin(
    client: &Client,
    mut subscription: Subscription,
    request: &WatchRequest,
    from: Option<Revision>,
    until: Instant,
) -> Result<(Subscription, Revision), Lost> {
    let WatchRequest { target, previous, .. } = request.clone();
    if let Some(credentials) = &client.shared.credentials {
        credentials.log_in(subscription.connection(), 0, until).await.map_err(Lost::For)?;
    }
    let beginning = async {
        subscription.request(RequestBody::Watch { target, from, previous }, until).await.map_err(|_| Lost::Silent)?;
        match subscription.next().await {
            Some(WatchMessage::Watching(revision)) => Ok(revision),
            Some(WatchMessage::Ended(error)) => Err(Lost::For(error)),
            Some(WatchMessage::Events(_) | WatchMessage::Progress(_)) => {
                Err(Lost::Broken("the server began in the middle".to_owned()))
            }
            None => Err(Lost::Broken(subscription.connection().close_reason())),
        }
    };
    match timeout_at(until, beginning).await {
        Ok(Err(Lost::For(error))) if error.kind == RequestErrorKind::Unauthenticated => {
            if client.shared.credentials.is_none() {
                return Err(Lost::For(RequestError { kind: RequestErrorKind::Denied, ..error }));
            }
            // Users were enabled or have changed since this connection authenticated. The next one does so again.
            subscription.connection().retire();
            Err(Lost::For(error))
        }
        Ok(begun) => begun.map(|revision| (subscription, revision)),
        Err(_) => {
            // The server has stopped, or accepts fewer requests than there are watches: the next one uses another connection.
            subscription.connection().retire();
            Err(Lost::Silent)
        }
    }
}

/// Whether another node would respond the same.
const fn is_final(error: &RequestError) -> bool {
    matches!(
        error.kind,
        RequestErrorKind::Compacted { .. }
            | RequestErrorKind::Invalid
            | RequestErrorKind::TooLarge
            | RequestErrorKind::Denied
    )
}

pub(crate) fn refused(error: RequestError) -> Error {
    match error.kind {
        RequestErrorKind::Compacted { oldest } => Error::compacted(error.message, oldest),
        RequestErrorKind::Denied | RequestErrorKind::Unauthenticated => Error::denied_by(error),
        RequestErrorKind::TooLarge => Error::new(ErrorKind::TooLarge, error.message),
        RequestErrorKind::Invalid => Error::new(ErrorKind::Invalid, error.message),
        RequestErrorKind::NoLeader | RequestErrorKind::LeaderChanged => Error::new(ErrorKind::NoLeader, error.message),
        RequestErrorKind::Overloaded => Error::new(ErrorKind::Overloaded, error.message),
        RequestErrorKind::Timeout | RequestErrorKind::Stopping => Error::new(ErrorKind::Timeout, error.message),
        _ => Error::new(ErrorKind::Server, error.message),
    }
}

/// Why a node does not serve a watch.
#[derive(Debug, thiserror::Error)]
enum Lost {
    #[error("no endpoint is reachable; check the addresses and that the servers are running (last: {0})")]
    Unreachable(String),
    #[error("{0}")]
    Broken(String),
    #[error("no response in time")]
    Silent,
    /// Its own reason.
    #[error("{0}")]
    For(RequestError),
}

impl Lost {
    fn into_error(self) -> Error {
        match self {
            Self::Unreachable(_) => Error::new(ErrorKind::Unavailable, self.to_string()),
            Self::Broken(_) | Self::Silent => Error::new(ErrorKind::Timeout, self.to_string()),
            Self::For(error) => refused(error),
        }
    }
}
