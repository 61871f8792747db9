//! The reads of an import from Redis. A lost connection ends the import, because a cursor is not valid on the server
//! that takes over.

use std::time::Duration;

use bytes::Bytes;
use raft_net::Encryption;
use raft_tls::Context;
use redis_resp::Reply;

use super::error::{Findings, ImportError, Side};
use super::head::{Head, Kind, MAX_VALUE_BYTES};
use super::info::Info;
use super::link::{Link, Request, Scan, integer, string, time_ms};
use super::plan::Plan;
use crate::commands::import::dial;
use crate::output::units;
use crate::password;
use crate::words::printable;

const UNEXPECTED: ImportError = ImportError::Unexpected(Side::Source);
/// How far two readings of a deadline may differ without PEXPIRETIME, where each takes two commands.
const INEXACT_MS: u64 = 1_000;

pub(super) struct Source {
    link: Link,
    database: u32,
    /// Whether it knows PEXPIRETIME.
    has_deadlines: bool,
}

impl Source {
    /// Reads the certificates and the password, and connects.
    pub(super) async fn connect(plan: &Plan, patience: Duration) -> Result<Self, ImportError> {
        let certificates = dial::certificates(plan.ca.as_deref(), plan.identity.as_ref());
        let tls = certificates.map_err(ImportError::Usage)?.map(Context::new);
        let password = match &plan.password {
            Some(password) => Some(password.clone()),
            None => password::of_redis(plan.user.is_some(), plan.password_file.as_deref())
                .transpose()
                .map_err(ImportError::Usage)?,
        };
        let tls = tls.as_ref().map(|tls| tls as &dyn Encryption);
        let mut link = Link::open(Side::Source, &plan.address, tls, patience).await?;
        if let Some(password) = password {
            link.log_in(plan.user.as_deref(), password.expose()).await?;
        }
        let mut source = Self { link, database: 0, has_deadlines: false };
        let version = source.info().await?.version().ok_or(UNEXPECTED)?;
        if version < (6, 2) {
            return Err(ImportError::Usage("the source is older than Redis 6.2".to_owned()));
        }
        source.has_deadlines = version >= (7, 0);
        Ok(source)
    }

    /// Returns a reply for each request, which may be an error.
    pub(super) async fn send(&mut self, requests: &[Request]) -> Result<Vec<Reply>, ImportError> {
        self.link.send(requests).await
    }

    async fn ask<T>(&mut self, request: Request, read: impl FnOnce(&Reply) -> Option<T>) -> Result<T, ImportError> {
        let reply = self.send(std::slice::from_ref(&request)).await?.pop().ok_or(UNEXPECTED)?;
        read(&request.checked(Side::Source, reply)?).ok_or(UNEXPECTED)
    }

    pub(super) async fn info(&mut self) -> Result<Info, ImportError> {
        Ok(Info::parse(&self.ask(Request::new("INFO"), string).await?))
    }

    pub(super) async fn time_ms(&mut self) -> Result<i64, ImportError> {
        self.ask(Request::new("TIME"), time_ms).await
    }

    pub(super) const fn database(&self) -> u32 {
        self.database
    }

    pub(super) async fn select(&mut self, database: u32) -> Result<(), ImportError> {
        // Some hosted servers have one database, and no SELECT.
        if database != self.database {
            self.ask(Request::new("SELECT").text(database), string).await?;
            self.database = database;
        }
        Ok(())
    }

    pub(super) async fn scan(&mut self, scan: &mut Scan) -> Result<Option<Vec<Bytes>>, ImportError> {
        let Some(request) = scan.request() else { return Ok(None) };
        self.ask(request, |reply| scan.advance(reply)).await.map(Some)
    }

    /// Whether a deadline in the cluster is the one that was read here.
    pub(super) fn is_same_deadline(&self, here_ms: Option<i64>, there_ms: Option<i64>) -> bool {
        let tolerance_ms = if self.has_deadlines { 0 } else { INEXACT_MS };
        here_ms.zip(there_ms).map_or(here_ms == there_ms, |(here, there)| here.abs_diff(there) <= tolerance_ms)
    }

    /// Returns the heads of the keys that still exist. Those that the cluster cannot hold are added to `unfit` instead.
    pub(super) async fn describe(&mut self, keys: &[Bytes], unfit: &mut Findings) -> Result<Vec<Head>, ImportError> {
        let mut heads = self.heads_without_length(keys, unfit).await?;
        let requests: Vec<_> = heads.iter().map(|head| head.kind.length_request(&head.key)).collect();
        let replies = self.send(&requests).await?;
        for ((head, request), reply) in heads.iter_mut().zip(&requests).zip(replies) {
            if !is_gone(&reply) {
                head.length = integer(&request.checked(Side::Source, reply)?).ok_or(UNEXPECTED)?.unsigned_abs();
            }
        }
        heads.retain(|head| {
            let size_bytes = if head.kind == Kind::String { head.length } else { 0 }.max(head.key.len() as u64);
            if size_bytes > MAX_VALUE_BYTES {
                unfit.add(self.database, &head.key, &too_large(size_bytes));
            }
            size_bytes <= MAX_VALUE_BYTES
        });
        Ok(heads)
    }

    async fn heads_without_length(&mut self, keys: &[Bytes], unfit: &mut Findings) -> Result<Vec<Head>, ImportError> {
        let mut requests = Vec::new();
        for key in keys {
            requests.extend([Request::on("TYPE", key), Request::new("MEMORY").text("USAGE").bytes(key)]);
            if self.has_deadlines {
                requests.push(Request::on("PEXPIRETIME", key));
            } else {
                requests.extend([Request::new("TIME"), Request::on("PTTL", key)]);
            }
        }
        let replies = self.send(&requests).await?;
        let mut replies = requests.iter().zip(replies).map(|(request, reply)| request.checked(Side::Source, reply));
        let mut next = || replies.next().ok_or(UNEXPECTED)?;
        let mut heads = Vec::new();
        for key in keys {
            let name = string(&next()?).ok_or(UNEXPECTED)?;
            // Hosted servers may lack the command, and it only sizes the pages.
            let memory_bytes = next().ok().as_ref().and_then(integer).map(i64::unsigned_abs);
            let origin_ms = if self.has_deadlines { 0 } else { time_ms(&next()?).ok_or(UNEXPECTED)? };
            let deadline_ms = match integer(&next()?).ok_or(UNEXPECTED)? {
                -2 => continue,
                -1 => None,
                after_ms => Some(origin_ms.saturating_add(after_ms)),
            };
            match Kind::named(&name) {
                Some(kind) => heads.push(Head { key: key.clone(), kind, deadline_ms, length: 0, memory_bytes }),
                None if name == "none" => {}
                None => unfit.add(self.database, key, &format!("has the type {} of a module", printable(&name))),
            }
        }
        Ok(heads)
    }
}

/// Whether a reply says that a key differs from what its head described: it has expired, or a writer has replaced it.
pub(super) fn is_gone(reply: &Reply) -> bool {
    let codes: [&[u8]; 3] = [b"WRONGTYPE", b"NOGROUP", b"ERR no such key"];
    *reply == Reply::Null || matches!(reply, Reply::Error(text) if codes.iter().any(|code| text.starts_with(code)))
}

pub(super) fn too_large(size_bytes: u64) -> String {
    format!("has a value of {} ({size_bytes} bytes), above the limit of 16 MiB", units::size(size_bytes))
}
