//! A watch of a key, a prefix or a range with whole items: changes in order, each once, whichever node serves them.

use std::collections::VecDeque;

use kv_store::Revision;
use kv_store::ops::KeyChange;
use tokio::time::{Instant, sleep, timeout};

use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};
use crate::net::connection::IDLE_TIMEOUT;
use crate::watch::cursor::Cursor;
use crate::watch::resume::PAUSES;
use crate::watch::stream::{KeysWatchRequest, StreamMessage, WatchStream};

/// What a [`KeysWatch`] delivers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeysNotice {
    /// A change.
    Change(Box<KeyChange>),
    /// Everything up to this revision was delivered, though the keys have not changed.
    Progress(Revision),
}

/// A watch in progress, on a connection of its own. Dropping it ends it.
#[derive(Debug)]
pub struct KeysWatch {
    client: Client,
    request: KeysWatchRequest,
    began_at: Revision,
    cursor: Cursor,
    /// `None`: it resumes with the next call.
    stream: Option<WatchStream>,
    /// What has arrived and was not delivered yet.
    ready: VecDeque<KeyChange>,
}

impl Client {
    /// Follows changes as [`Client::watch`] does; also of a range, and with the metadata of keys and the cause of deletions.
    ///
    /// # Errors
    /// As [`Client::watch`].
    pub async fn watch_keys(&self, request: KeysWatchRequest) -> Result<KeysWatch, Error> {
        let (stream, began_at) = open(self, &request).await?;
        let cursor = Cursor::new(request.from.unwrap_or_else(|| began_at.next()));
        Ok(KeysWatch { client: self.clone(), request, began_at, cursor, stream: Some(stream), ready: VecDeque::new() })
    }
}

impl KeysWatch {
    /// The revision of the store when the watch began.
    pub const fn began_at(&self) -> Revision {
        self.began_at
    }

    /// As [`Watch::resume`](crate::Watch::resume).
    pub const fn resume(&self) -> Revision {
        self.cursor.revision()
    }

    /// Waits for the next notice. May be dropped and called again: nothing is lost.
    ///
    /// # Errors
    /// As [`Watch::next`](crate::Watch::next).
    pub async fn next(&mut self) -> Result<KeysNotice, Error> {
        loop {
            while let Some(change) = self.ready.pop_front() {
                if self.cursor.pass(change.revision, change.last) {
                    return Ok(KeysNotice::Change(Box::new(change)));
                }
            }
            let Some(stream) = &mut self.stream else {
                self.request.from = Some(self.cursor.revision());
                self.stream = Some(open(&self.client, &self.request).await?.0);
                self.cursor.resume();
                continue;
            };
            match timeout(IDLE_TIMEOUT, stream.next()).await {
                Ok(Ok(StreamMessage::Changes(_, changes))) => self.ready.extend(changes),
                Ok(Ok(StreamMessage::Progress(_, revision))) if self.cursor.advance_to(revision) => {
                    return Ok(KeysNotice::Progress(revision));
                }
                Ok(Ok(StreamMessage::Progress(..) | StreamMessage::Started(..) | StreamMessage::AllProgress(_))) => {}
                // If the reason is final, the next node gives it, too.
                Ok(Ok(StreamMessage::Ended(..)) | Err(_)) | Err(_) => self.stream = None,
            }
        }
    }
}

/// Begins a watch at any node that accepts it.
async fn open(client: &Client, request: &KeysWatchRequest) -> Result<(WatchStream, Revision), Error> {
    let (until, mut pause, mut attempts) = (Instant::from_std(client.deadline()), PAUSES.0, 0);
    loop {
        let begun = timeout(client.shared.state.config.response_limit(attempts), begin(client, request)).await;
        let error = match begun.unwrap_or_else(|_| Err(Error::new(ErrorKind::Timeout, "no response in time"))) {
            Ok(begun) => return Ok(begun),
            Err(error) => error,
        };
        if !error.is_retry_safe() || Instant::now() + pause >= until {
            return Err(error);
        }
        sleep(pause).await;
        (pause, attempts) = ((pause * 2).min(PAUSES.1), attempts + u32::from(error.kind() == ErrorKind::Timeout));
    }
}

async fn begin(client: &Client, request: &KeysWatchRequest) -> Result<(WatchStream, Revision), Error> {
    let mut stream = client.watch_stream().await?;
    stream.start(request.clone());
    match stream.next().await? {
        StreamMessage::Started(_, revision) => Ok((stream, revision)),
        StreamMessage::Ended(_, error) => Err(error),
        other @ (StreamMessage::Changes(..) | StreamMessage::Progress(..) | StreamMessage::AllProgress(_)) => {
            Err(unexpected(&other))
        }
    }
}
