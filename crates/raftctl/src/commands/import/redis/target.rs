//! The cluster as a Redis server. A failover closes the connection; the next command opens one to the new leader.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use kv_client::ClusterStatus;
use redis_resp::Reply;
use tokio::time::{Instant, sleep};

use super::error::{ImportError, Side};
use super::info::Info;
use super::link::{Link, Request, Scan, integer, string, time_ms};
use super::tally::SharedTally;
use crate::session::Session;

const UNEXPECTED: ImportError = ImportError::Unexpected(Side::Cluster);
/// The pause before another attempt to connect.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// How often the same commands are tried, in case it is they that end the connection.
const MAX_ATTEMPTS: u32 = 10;

pub(super) struct Target<'a> {
    session: &'a Session,
    tally: &'a SharedTally,
    /// Whether `--user` was passed to a cluster that has users.
    logs_in: bool,
    database: u32,
    link: Option<Link>,
}

impl<'a> Target<'a> {
    pub(super) async fn connect(session: &'a Session, tally: &'a SharedTally) -> Result<Self, ImportError> {
        // This also shows that the endpoints are raftd, and not a Redis that --replace would empty.
        session.client().status().await?;
        // Like Redis, a cluster without users refuses a login, which the other commands do not notice.
        let logs_in = session.options().credentials.is_some() && session.client().auth_status().await?.is_enabled;
        let mut target = Self { session, tally, logs_in, database: 0, link: None };
        target.link = Some(target.open().await?);
        Ok(target)
    }

    /// Tries the leader and the endpoints, which relay to it, until the timeout.
    async fn open(&self) -> Result<Link, ImportError> {
        let (begun, config) = (Instant::now(), self.session.config());
        let mut lost = ImportError::Lost(Side::Cluster, "no address of a node is known".to_owned());
        loop {
            let leader = self.session.client().status().await.ok().and_then(leader_address);
            // Another node may allow what one refuses, such as a password on its loopback address.
            let mut refusal = None;
            for address in leader.iter().chain(&config.endpoints).filter(|address| !address.starts_with("unix:")) {
                match self.open_at(address).await {
                    Ok(link) => return Ok(link),
                    Err(error @ ImportError::Lost(..)) => lost = error,
                    Err(error) => refusal = Some(error),
                }
            }
            if let Some(refusal) = refusal {
                return Err(refusal);
            }
            if begun.elapsed() >= config.timeout {
                return Err(lost);
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn open_at(&self, address: &str) -> Result<Link, ImportError> {
        let options = self.session.options();
        let tls = options.tls.as_ref().map(kv_client::Tls::encryption);
        let mut link = Link::open(Side::Cluster, address, tls, self.session.config().timeout).await?;
        let credentials = options.credentials.as_ref().filter(|_| self.logs_in);
        if let Some((user, password)) = credentials.and_then(kv_client::Credentials::login) {
            if tls.is_none() && !link.is_local() {
                let reason = "the password was not sent, as the connection is neither encrypted nor local";
                return Err(ImportError::Denied(Side::Cluster, format!("{reason}; connect with TLS")));
            }
            link.log_in(Some(user.as_bytes()), password.expose()).await?;
        }
        let select = [Request::new("SELECT").text(self.database)];
        check(&select, link.send(&select).await?)?;
        Ok(link)
    }

    /// Sends the requests once. `None` says that the connection was lost, and that another attempt is allowed.
    async fn attempt(&mut self, requests: &[Request], attempt: u32) -> Result<Option<Vec<Reply>>, ImportError> {
        let mut link = match self.link.take() {
            Some(link) => link,
            None => self.open().await?,
        };
        match link.send(requests).await {
            Err(ImportError::Lost(..)) if attempt < MAX_ATTEMPTS => {
                self.tally.change(|tally| tally.reconnects += 1);
                Ok(None)
            }
            replies => {
                self.link = Some(link);
                replies.map(Some)
            }
        }
    }

    /// Sends writes that must not be repeated. Returns `false` if it is unknown how many of them were applied.
    pub(super) async fn write(&mut self, requests: &[Request], attempt: u32) -> Result<bool, ImportError> {
        self.tally.change(|tally| tally.has_written = true);
        let Some(replies) = self.attempt(requests, attempt).await? else { return Ok(false) };
        check(requests, replies).map(|_| true)
    }

    /// Sends requests that can be repeated. Returns a reply for each, which may be an error.
    pub(super) async fn send(&mut self, requests: &[Request]) -> Result<Vec<Reply>, ImportError> {
        let mut attempt = 1;
        loop {
            if let Some(replies) = self.attempt(requests, attempt).await? {
                return Ok(replies);
            }
            attempt += 1;
        }
    }

    async fn ask<T>(&mut self, request: Request, read: impl FnOnce(&Reply) -> Option<T>) -> Result<T, ImportError> {
        let requests = [request];
        check(&requests, self.send(&requests).await?)?.first().and_then(read).ok_or(UNEXPECTED)
    }

    pub(super) async fn info(&mut self) -> Result<Info, ImportError> {
        Ok(Info::parse(&self.ask(Request::new("INFO"), string).await?))
    }

    pub(super) async fn time_ms(&mut self) -> Result<i64, ImportError> {
        self.ask(Request::new("TIME"), time_ms).await
    }

    pub(super) async fn select(&mut self, database: u32) -> Result<(), ImportError> {
        self.database = database;
        self.ask(Request::new("SELECT").text(database), string).await.map(drop)
    }

    pub(super) async fn scan(&mut self, scan: &mut Scan) -> Result<Option<Vec<Bytes>>, ImportError> {
        let Some(request) = scan.request() else { return Ok(None) };
        self.ask(request, |reply| scan.advance(reply)).await.map(Some)
    }

    /// Returns how many keys each database has.
    pub(super) async fn count(&mut self, databases: Range<u32>) -> Result<BTreeMap<u32, u64>, ImportError> {
        let mut counts = BTreeMap::new();
        for database in databases {
            self.select(database).await?;
            counts.insert(database, self.ask(Request::new("DBSIZE"), integer).await?.unsigned_abs());
        }
        Ok(counts)
    }

    pub(super) async fn flush(&mut self, databases: Range<u32>) -> Result<(), ImportError> {
        self.tally.change(|tally| tally.has_written = true);
        for database in databases {
            self.select(database).await?;
            self.ask(Request::new("FLUSHDB"), string).await?;
        }
        Ok(())
    }
}

fn leader_address(status: ClusterStatus) -> Option<String> {
    status.nodes.into_iter().find(|node| Some(node.id) == status.leader)?.address
}

fn check(requests: &[Request], replies: Vec<Reply>) -> Result<Vec<Reply>, ImportError> {
    requests.iter().zip(replies).map(|(request, reply)| request.checked(Side::Cluster, reply)).collect()
}
