//! Backups: the whole state of one node at one moment, in pieces.
//!
//! Any node can serve one, and a follower has the least to do. The pieces belong together, so all come from the same node. An
//! ordinary request names its offset, and can be retried. Many pieces are read ahead, for as long as that works.

use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{self, BackupPart, Consistency, RequestBody, RequestErrorKind, Response, ResponseBody};
use kv_store::protocol::{BackupLabel, TransferPart};
use tokio::time::{Instant, sleep};

use crate::api::cluster::status::NodeReport;
use crate::api::read_ahead::ReadAhead;
use crate::call::handshake::outside;
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};
use crate::net::wait::Limits;

/// How long a node may take for its snapshot: half a minute is normal, more if the disk is busy.
const SNAPSHOT_LIMIT: Duration = Duration::from_secs(300);
/// The pause between two requests to a node that takes a snapshot, or is unreachable.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// A backup in progress. Its pieces, joined, are one snapshot of the store, which [`kv_store::SnapshotCheck`] verifies.
#[derive(Debug)]
pub struct Backup {
    client: Client,
    address: String,
    /// What was received and not returned yet.
    ready: Option<BackupPiece>,
    /// What follows it.
    next: Option<BackupPart>,
    label: Option<BackupLabel>,
    ahead: ReadAhead,
}

/// Some of a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupPiece {
    /// The bytes.
    pub data: Bytes,
    /// About how many bytes the whole backup has.
    pub total_bytes: u64,
}

/// # Backups
impl Client {
    /// Begins a backup of a follower, or of the leader if no follower serves one. It has every write that was acknowledged before;
    /// with [`Consistency::Local`] it is the state of the first endpoint, and needs no leader. Waits until the node has taken a
    /// snapshot.
    ///
    /// # Errors
    /// The reason of the last node.
    pub async fn backup(&self, consistency: Consistency) -> Result<Backup, Error> {
        let is_pinned = self.shared.state.routing().is_pinned;
        let addresses = match consistency {
            Consistency::Linearizable | Consistency::Lease if !is_pinned => {
                followers_first(self.status_for_dialing().await?.nodes)
            }
            Consistency::Linearizable | Consistency::Lease | Consistency::Local | Consistency::LocalFrom { .. } => {
                vec![self.shared.state.routing().first().as_ref().to_owned()]
            }
        };
        let mut failed = Error::new(
            ErrorKind::Unavailable,
            "no node that can make a backup is reachable; check the endpoints and `status`",
        );
        for address in addresses {
            let client = self.clone().outlasting_transfers();
            let mut backup =
                Backup { client, address, ready: None, next: None, label: None, ahead: ReadAhead::default() };
            match backup.advance(BackupPart::Begin { consistency }).await {
                Ok(()) => return Ok(backup),
                Err(error) if error.is_denied() => return Err(error),
                Err(error) => failed = error,
            }
        }
        Err(failed)
    }
}

/// The nodes to try, those with the least to do first. Not those that miss entries or were removed.
fn followers_first(nodes: Vec<NodeReport>) -> Vec<String> {
    let rank = |role: &str| ["follower", "learner", "leader"].iter().position(|known| *known == role);
    let ranked = nodes.into_iter().filter_map(|node| Some((rank(&node.status?.role)?, node.address?)));
    let mut ranked: Vec<(usize, String)> = ranked.collect();
    ranked.sort();
    ranked.into_iter().map(|(_, address)| address).collect()
}

impl Backup {
    /// The address of the node that serves it.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Where in the log it stands; `None` if the node's release does not say that.
    #[must_use]
    pub const fn label(&self) -> Option<BackupLabel> {
        self.label
    }

    /// The next piece; `None` after the last. After an error, or if the future is dropped, the same piece is next.
    ///
    /// # Errors
    /// If the node is silent for the client's timeout, or has lost its snapshot. Then start the backup again.
    pub async fn next(&mut self) -> Result<Option<BackupPiece>, Error> {
        if self.ready.is_none()
            && let Some(part) = self.next
        {
            self.advance(part).await?;
        }
        Ok(self.ready.take())
    }

    /// Requests the next piece and discards it, since a node drops a snapshot that nobody reads for half a minute.
    pub async fn keep_alive(&mut self) {
        if let Some(part) = self.next {
            // If the failure lasts, `next` reports it.
            let _ = self.request(part).await;
        }
    }

    /// Requests `part` until it is there.
    async fn advance(&mut self, mut part: BackupPart) -> Result<(), Error> {
        let begun = Instant::now();
        loop {
            let (answer, payload) = match self.read_ahead(part).await {
                Some(response) => response,
                None => self.request(part).await?,
            };
            match answer {
                api::Backup::Piece { data, total_bytes, next } => {
                    self.ready = Some(BackupPiece { data, total_bytes });
                    self.label = self.label.or_else(|| BackupLabel::from_payload(&payload));
                    self.next = next.map(BackupPart::Next);
                    return Ok(());
                }
                api::Backup::Pending { covers } => part = BackupPart::First { covers },
            }
            if begun.elapsed() > SNAPSHOT_LIMIT {
                let message = format!("{} did not take a snapshot in time; see its log", self.address);
                return Err(Error::new(ErrorKind::Timeout, message));
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn read_ahead(&mut self, part: BackupPart) -> Option<(api::Backup, Bytes)> {
        let BackupPart::Next(place) = part else { return None };
        let deadline = self.client.deadline().into();
        let (body, payload) =
            self.ahead.next(&self.client, &self.address, TransferPart::Backup(place), deadline).await?;
        if let ResponseBody::Backup(piece) = body { Some((piece, payload)) } else { None }
    }

    /// One request, with retries if the connection breaks.
    async fn request(&self, part: BackupPart) -> Result<(api::Backup, Bytes), Error> {
        let until = Instant::from_std(self.client.deadline());
        loop {
            let reason = match self.try_request(part, until).await {
                Ok((Response { body: Ok(ResponseBody::Backup(backup)), .. }, payload)) => return Ok((backup, payload)),
                Ok((Response { body: Ok(other), .. }, _)) => return Err(unexpected(&other)),
                Ok((Response { body: Err(error), .. }, _)) => {
                    let kind = match error.kind {
                        RequestErrorKind::NoLeader | RequestErrorKind::LeaderChanged => ErrorKind::NoLeader,
                        RequestErrorKind::Denied | RequestErrorKind::Unauthenticated => {
                            return Err(Error::denied(error.message));
                        }
                        RequestErrorKind::Timeout => ErrorKind::Timeout,
                        RequestErrorKind::Overloaded => ErrorKind::Overloaded,
                        RequestErrorKind::TooLarge
                        | RequestErrorKind::Invalid
                        | RequestErrorKind::Stopping
                        | RequestErrorKind::Conflict
                        | RequestErrorKind::NoSuccessor
                        | RequestErrorKind::NotElected
                        | RequestErrorKind::NoSpace
                        | RequestErrorKind::NotReady
                        | RequestErrorKind::Compacted { .. }
                        | _ => ErrorKind::Server,
                    };
                    return Err(Error::new(kind, format!("{}: {}", self.address, error.message)));
                }
                Err(reason) => reason,
            };
            if until.saturating_duration_since(Instant::now()) <= RETRY_PAUSE {
                let message = format!("no response in time; start the backup again (last: {reason})");
                return Err(Error::new(ErrorKind::Timeout, message));
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn try_request(&self, part: BackupPart, until: Instant) -> Result<(Response, Bytes), String> {
        let opened = self.client.shared.pool.connection_by(&self.address, until).await?;
        if opened.greeting.is_outside {
            return Err(outside(&self.address));
        }
        let response = self
            .client
            .send(&opened.connection, &RequestBody::Backup { part }, &Bytes::new(), Limits::until(until))
            .await;
        response.map_err(|why| format!("{}: {why}", self.address))
    }
}
