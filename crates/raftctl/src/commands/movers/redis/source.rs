//! Finds out what the keys of the source are, before their contents are read.

use std::collections::BTreeSet;

use bytes::Bytes;
use redis_resp::Reply;

use crate::commands::movers::redis_client::endpoint::{Endpoint, local_time_ms};
use crate::commands::movers::redis_client::error::{CopyError, Findings};
use crate::commands::movers::redis_client::fields::deadlines_request;
use crate::commands::movers::redis_client::head::{Head, Kind, MAX_VALUE_BYTES, kind_named, length_request};
use crate::commands::movers::redis_client::info::Info;
use crate::commands::movers::redis_client::link::{Request, integer, is_gone, string, time_ms};
use crate::output::units;
use crate::words::printable;

/// How far two readings of a deadline may differ without PEXPIRETIME, where each takes two commands.
const INEXACT_MS: u64 = 1_000;

pub(super) struct Source<'a> {
    pub(super) server: Endpoint<'a>,
    /// Whether it knows PEXPIRETIME.
    has_deadlines: bool,
    /// The databases in which hash fields expire; `None` if it does not allow INFO.
    with_field_deadlines: Option<BTreeSet<u32>>,
}

impl<'a> Source<'a> {
    pub(super) fn new(server: Endpoint<'a>, info: &Info) -> Self {
        let databases = info.databases().into_keys().filter(|database| info.has_expiring_fields(*database));
        Self {
            server,
            has_deadlines: info.version().is_some_and(|version| version >= (7, 0)),
            with_field_deadlines: info.is_complete().then(|| databases.collect()),
        }
    }

    /// Whether hash fields may expire in the selected database. Without INFO, it tries to read a deadline in `hash`.
    pub(super) async fn may_lose_fields(&mut self, hash: &Bytes) -> Result<bool, CopyError> {
        if let Some(databases) = &self.with_field_deadlines {
            return Ok(databases.contains(&self.server.database()));
        }

        let trial = deadlines_request(hash, [Bytes::new()].iter());
        Ok(self.server.ask_if_allowed(trial, |_| Some(())).await?.is_some())
    }

    /// How far two readings of the same deadline may differ.
    pub(super) const fn tolerance_ms(&self) -> u64 {
        if self.has_deadlines { 0 } else { INEXACT_MS }
    }

    /// Returns the heads of the keys that still exist. Those that the cluster cannot hold are added to `unfit` instead.
    pub(super) async fn describe(&mut self, keys: &[Bytes], unfit: &mut Findings) -> Result<Vec<Head>, CopyError> {
        let mut heads = self.heads_without_sizes(keys, unfit).await?;
        self.add_sizes(&mut heads).await?;
        if let Some(hash) = heads.iter().find(|head| head.kind == Kind::Hash)
            && self.may_lose_fields(&hash.key).await?
        {
            for head in &mut heads {
                head.may_lose_fields = head.kind == Kind::Hash;
            }
        }

        heads.retain(|head| {
            let string_bytes = if head.kind == Kind::String { head.length } else { 0 };
            let Some(finding) = too_large(string_bytes.max(head.key.len() as u64)) else { return true };
            unfit.add(self.server.database(), &head.key, &finding);
            false
        });
        Ok(heads)
    }

    async fn add_sizes(&mut self, heads: &mut [Head]) -> Result<(), CopyError> {
        let side = self.server.side();
        let collections = heads.iter().filter(|head| head.kind != Kind::String);
        let for_memory = collections.map(|head| Request::new("MEMORY").text("USAGE").bytes(&head.key));
        let requests = Vec::from_iter(heads.iter().map(|head| length_request(head.kind, &head.key)).chain(for_memory));
        let mut lengths = self.server.send(&requests).await?;
        let memories = lengths.split_off(heads.len());

        for ((head, request), reply) in heads.iter_mut().zip(&requests).zip(lengths) {
            if !is_gone(&reply) {
                head.length =
                    integer(&request.checked(side, reply)?).ok_or(CopyError::Unexpected(side))?.unsigned_abs();
            }
        }
        for (head, reply) in heads.iter_mut().filter(|head| head.kind != Kind::String).zip(memories) {
            // Hosted servers may lack the command, and it only sizes the pages.
            head.memory_bytes = integer(&reply).map(i64::unsigned_abs);
        }
        Ok(())
    }

    async fn heads_without_sizes(&mut self, keys: &[Bytes], unfit: &mut Findings) -> Result<Vec<Head>, CopyError> {
        let mut requests = Vec::new();
        for key in keys {
            requests.push(Request::on("TYPE", key));
            if self.has_deadlines {
                requests.push(Request::on("PEXPIRETIME", key));
            } else {
                requests.extend([Request::new("TIME"), Request::on("PTTL", key)]);
            }
        }
        let side = self.server.side();
        let unexpected = || CopyError::Unexpected(side);
        let replies = self.server.send(&requests).await?;
        let mut replies = requests.iter().zip(replies).map(|(request, reply)| request.checked(side, reply));
        let mut next = || replies.next().ok_or_else(unexpected)?;
        let time_in = |reply: Option<Reply>| reply.as_ref().and_then(time_ms).unwrap_or_else(local_time_ms);

        let mut heads = Vec::new();
        for key in keys {
            let name = string(&next()?).ok_or_else(unexpected)?;
            let origin_ms = if self.has_deadlines { 0 } else { time_in(next().ok()) };
            let deadline_ms = match integer(&next()?).ok_or_else(unexpected)? {
                -2 => continue,
                -1 => None,
                after_ms => Some(origin_ms.saturating_add(after_ms)),
            };
            match kind_named(&name) {
                Some(kind) => heads.push(Head {
                    key: key.clone(),
                    kind,
                    deadline_ms,
                    may_lose_fields: false,
                    length: 0,
                    memory_bytes: None,
                }),
                None if name == "none" => {}
                None => {
                    unfit.add(self.server.database(), key, &format!("has the type {} of a module", printable(&name)))
                }
            }
        }
        Ok(heads)
    }
}

/// The finding about a value of this size, if the cluster cannot hold it.
pub(super) fn too_large(size_bytes: u64) -> Option<String> {
    let finding =
        || format!("has a value of {} ({size_bytes} bytes), above the limit of 16 MiB", units::size(size_bytes));
    (size_bytes > MAX_VALUE_BYTES).then(finding)
}
