//! One side of a copy. If the connection to the cluster ends, the next command opens another. At a new leader, a scan starts again.
//! A lost connection to a Redis ends the copy, because a server that takes over may lack data and misread a cursor.

use std::time::SystemTime;

use bytes::Bytes;
use redis_resp::Reply;

use super::dialer::ClusterDialer;
use super::error::{CopyError, Side};
use super::info::Info;
use super::link::{Link, Request, Scan, integer, string, time_ms};
use super::tally::SharedTally;
use crate::session::Session;

/// How often the same commands are tried, in case it is they that end the connection.
const MAX_ATTEMPTS: u32 = 10;
/// Without INFO, databases are tried until SELECT fails. A proxy may accept any number.
const MAX_TRIED_DATABASES: usize = 1 << 16;

pub(crate) struct Endpoint<'a> {
    link: Link,
    /// Present for the cluster.
    dialer: Option<ClusterDialer<'a>>,
    database: u32,
    tally: &'a SharedTally,
}

impl<'a> Endpoint<'a> {
    pub(crate) const fn of_redis(link: Link, tally: &'a SharedTally) -> Self {
        Self { link, dialer: None, database: 0, tally }
    }

    pub(crate) async fn of_cluster(session: &'a Session, tally: &'a SharedTally) -> Result<Self, CopyError> {
        let dialer = ClusterDialer::new(session).await?;
        Ok(Self { link: dialer.open(0).await?, dialer: Some(dialer), database: 0, tally })
    }

    pub(crate) const fn side(&self) -> Side {
        self.link.side
    }

    pub(crate) const fn database(&self) -> u32 {
        self.database
    }

    /// Sends the requests once. `None` says that the connection was lost, and that there is a new one for another attempt.
    async fn attempt(&mut self, requests: &[Request], attempt: u32) -> Result<Option<Vec<Reply>>, CopyError> {
        match (self.link.send(requests).await, &self.dialer) {
            (Err(CopyError::Lost(..)), Some(dialer)) if attempt < MAX_ATTEMPTS => {
                self.tally.change(|tally| tally.reconnects += 1);
                self.link = dialer.open(self.database).await?;
                Ok(None)
            }
            (replies, _) => replies.map(Some),
        }
    }

    /// Sends writes that must not be repeated. Returns `false` if it is unknown how many of them were applied.
    pub(crate) async fn write(&mut self, requests: &[Request], attempt: u32) -> Result<bool, CopyError> {
        self.tally.change(|tally| tally.has_written = true);
        let Some(replies) = self.attempt(requests, attempt).await? else { return Ok(false) };
        for (request, reply) in requests.iter().zip(replies) {
            request.checked(self.side(), reply)?;
        }
        Ok(true)
    }

    /// Sends requests once, as a transaction. Returns a reply for each, which may be an error. Returns `None` if a watched key has
    /// changed, or if the outcome is unknown.
    pub(crate) async fn transact(
        &mut self,
        requests: &[Request],
        attempt: u32,
    ) -> Result<Option<Vec<Reply>>, CopyError> {
        let all = [&[Request::new("MULTI")], requests, &[Request::new("EXEC")]].concat();
        let Some(replies) = self.attempt(&all, attempt).await? else { return Ok(None) };

        let mut last = Reply::Null;
        for (request, reply) in all.iter().zip(replies) {
            last = request.checked(self.side(), reply)?;
        }
        if let Reply::Array(replies) = last {
            Ok(Some(replies))
        } else if attempt < MAX_ATTEMPTS {
            Ok(None)
        } else {
            Err(CopyError::Unexpected(self.side()))
        }
    }

    /// Sends requests that can be repeated. Returns a reply for each, which may be an error.
    pub(crate) async fn send(&mut self, requests: &[Request]) -> Result<Vec<Reply>, CopyError> {
        let mut attempt = 1;
        loop {
            if let Some(replies) = self.attempt(requests, attempt).await? {
                return Ok(replies);
            }
            attempt += 1;
        }
    }

    pub(crate) async fn ask<T>(
        &mut self,
        request: Request,
        read: impl FnOnce(&Reply) -> Option<T>,
    ) -> Result<T, CopyError> {
        let reply = self.send(std::slice::from_ref(&request)).await?.pop().expect("each request has a reply");
        read(&request.checked(self.side(), reply)?).ok_or(CopyError::Unexpected(self.side()))
    }

    /// The same for a command that the user may lack the right to, or that a hosted server has removed.
    pub(crate) async fn ask_if_allowed<T>(
        &mut self,
        request: Request,
        read: impl FnOnce(&Reply) -> Option<T>,
    ) -> Result<Option<T>, CopyError> {
        match self.ask(request, read).await {
            Err(CopyError::Denied(_, reason)) if reason.starts_with("NOPERM") => Ok(None),
            Err(CopyError::Refused { reason, .. }) if reason.starts_with("ERR") => Ok(None),
            result => result.map(Some),
        }
    }

    pub(crate) async fn info(&mut self) -> Result<Info, CopyError> {
        if let Some(text) = self.ask_if_allowed(Request::new("INFO").text("ALL"), string).await? {
            return Ok(Info::parse(&text));
        }
        // Redis counts INFO among the dangerous commands, so a user that may only read lacks it.
        self.select(0).await?;
        let mut sizes = vec![self.ask(Request::new("DBSIZE"), integer).await?];
        while sizes.len() < MAX_TRIED_DATABASES && self.select_next().await? {
            sizes.push(self.ask(Request::new("DBSIZE"), integer).await?);
        }
        self.ask(Request::new("HELLO"), |hello| Info::of_hello(hello, &sizes)).await
    }

    pub(crate) async fn can_expire_fields(&mut self) -> Result<bool, CopyError> {
        Ok(self.info().await?.can_expire_fields())
    }

    /// Returns `false` if there is no further database, or no right to select it.
    async fn select_next(&mut self) -> Result<bool, CopyError> {
        let is_selected = self.ask_if_allowed(Request::new("SELECT").text(self.database + 1), string).await?.is_some();
        self.database += u32::from(is_selected);
        Ok(is_selected)
    }

    pub(crate) async fn time_ms(&mut self) -> Result<i64, CopyError> {
        Ok(self.ask_if_allowed(Request::new("TIME"), time_ms).await?.unwrap_or_else(local_time_ms))
    }

    pub(crate) async fn select(&mut self, database: u32) -> Result<(), CopyError> {
        // Some hosted servers have one database, and no SELECT.
        if database != self.database {
            self.ask(Request::new("SELECT").text(database), string).await?;
            self.database = database;
        }
        Ok(())
    }

    pub(crate) async fn scan(&mut self, scan: &mut Scan) -> Result<Option<Vec<Bytes>>, CopyError> {
        let Some(request) = scan.request() else { return Ok(None) };
        self.ask(request, |reply| scan.advance(reply)).await.map(Some)
    }

    pub(crate) async fn flush(&mut self, database: u32) -> Result<(), CopyError> {
        self.select(database).await?;
        self.tally.change(|tally| tally.has_written = true);
        // Redis could otherwise be silent for longer than the timeout.
        self.ask(Request::new("FLUSHDB").text("ASYNC"), string).await.map(drop)
    }
}

#[expect(clippy::disallowed_methods, reason = "it stands in for the wall clock of a server that does not allow TIME")]
pub(crate) fn local_time_ms() -> i64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_millis() as i64
}
