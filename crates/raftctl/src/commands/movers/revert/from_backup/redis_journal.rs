//! Applies each transaction of a revert exactly once, across failovers and repeated commands.
//!
//! A missing queue may never have arrived, or workers may have drained it. Only a record that was written in the same transaction
//! distinguishes these. The journal is a list, to which each transaction appends its record and the ID of its run.
//! docs/internals/formats-archive.md has the words of a record.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::hash::{BuildHasher, RandomState};
use std::ops::Range;

use bytes::Bytes;
use redis_resp::Reply;
use redis_state::layout::full_name;

use super::contents::Contents;
use super::options::{End, Options};
use super::redis_key::RedisKey;
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::error::{CopyError, Side};
use crate::commands::movers::redis_client::link::{Request, integer, is_gone, string, strings};
use crate::commands::movers::revert::journal::{self, LIFETIME_MS};
use crate::error::CommandError;

/// What a transaction is about to do.
#[derive(Default)]
pub(super) struct Record {
    /// The numbers of the keys that it completes.
    finished: Vec<Range<usize>>,
    /// The key whose merge it leaves unfinished.
    pub(super) merging: Option<(usize, Merged)>,
    /// The keys that it writes only if they are missing or have this type.
    conditions: Vec<(Bytes, usize, &'static str)>,
}

/// How far a merge has come.
#[derive(Clone, Copy, Debug)]
pub(super) struct Merged {
    pub(super) end: End,
    pub(super) pages: usize,
}

impl Record {
    pub(super) fn finish(&mut self, number: usize) {
        match self.finished.last_mut() {
            Some(last) if last.end == number => last.end += 1,
            Some(_) | None => self.finished.push(number..number + 1),
        }
    }

    pub(super) fn require_missing(&mut self, key: &RedisKey<'_>) {
        self.conditions.push((Bytes::copy_from_slice(&key.name), key.number, "none"));
    }

    pub(super) fn require_same_type(&mut self, key: &RedisKey<'_>) {
        self.conditions.push((Bytes::copy_from_slice(&key.name), key.number, key.kind.name()));
    }

    fn script(&self, place: Option<&Place>) -> Request {
        let mut words = String::new();
        for Range { start, end } in &self.finished {
            let _ = write!(words, "{start}-{end} ");
        }
        if let Some((number, Merged { end, pages })) = self.merging {
            let _ = write!(words, "{number}{}{pages}", if end == End::Left { '<' } else { '>' });
        }

        let Place { database, name } = place.cloned().unwrap_or_default();
        let keys = self.conditions.iter().map(|(key, ..)| key);
        let script = Request::new("EVAL").all([include_str!("record.lua")]).text(keys.len()).all(keys);
        let script = script.text(database).bytes(&name).text(words);
        self.conditions.iter().fold(script, |script, (_, number, kind)| script.text(number).all([kind]))
    }
}

#[derive(Clone, Debug, Default)]
struct Place {
    database: u8,
    name: Bytes,
}

impl Place {
    /// Runs `requests` in the journal's database, and returns to the present one.
    fn within(&self, cluster: &Endpoint<'_>, requests: impl IntoIterator<Item = Request>) -> Vec<Request> {
        let select = |database: u32| [Request::new("SELECT").text(database)];
        select(self.database.into()).into_iter().chain(requests).chain(select(cluster.database())).collect()
    }

    /// Returns the journal's length, and its elements from `first` on. Any later change of it aborts the next transaction.
    async fn watch(&self, cluster: &mut Endpoint<'_>, first: usize) -> Result<(usize, Vec<Bytes>), CopyError> {
        let on = |command| Request::on(command, &self.name);
        let requests = self.within(cluster, [on("WATCH"), on("LLEN"), on("LRANGE").text(first).text(-1)]);
        let replies = send_checked(cluster, &requests).await?;
        let [_, _, length, elements, _] = &*replies else { return Err(CopyError::Unexpected(Side::Cluster)) };
        integer(length).map(|length| length as usize).zip(strings(elements)).ok_or(CopyError::Unexpected(Side::Cluster))
    }

    /// Rights are checked when a command is queued, so this writes nothing.
    async fn is_permitted(&self, cluster: &mut Endpoint<'_>) -> Result<bool, CopyError> {
        let trial =
            self.within(cluster, [Request::new("MULTI"), Request::on("DEL", &self.name), Request::new("DISCARD")]);
        match send_checked(cluster, &trial).await {
            Err(CopyError::Denied(..)) => Ok(false),
            result => result.map(|_| true),
        }
    }
}

async fn send_checked(cluster: &mut Endpoint<'_>, requests: &[Request]) -> Result<Vec<Reply>, CopyError> {
    let replies = cluster.send(requests).await?;
    requests.iter().zip(replies).map(|(request, reply)| request.checked(Side::Cluster, reply)).collect()
}

#[derive(Clone, Debug, Default)]
pub(super) struct RedisJournal {
    /// `None` if the user may write no key beside the selected ones.
    place: Option<Place>,
    /// Of temporary keys. It is the same in each run, so that a run reuses the space of an interrupted one.
    pub(super) suffix: Vec<u8>,
    run_id: String,
    /// How many of its elements are known.
    length: usize,
    /// For each Redis key of the backup, selected or not.
    is_written: Vec<bool>,
    merging: BTreeMap<usize, Merged>,
}

impl RedisJournal {
    /// Its name does not depend on the selection or on `--merge`, so a run with other flags repeats nothing either.
    pub(super) async fn read(
        cluster: &mut Endpoint<'_>,
        options: &Options,
        contents: &Contents,
        first_key: &RedisKey<'_>,
    ) -> Result<Self, CommandError> {
        let name = journal::name(&[&contents.origin, options.into_database.as_slice()]);
        let suffix = [b":", &*name].concat();
        // A user with rights to one prefix can write only there.
        let beside_first =
            Place { database: first_key.database, name: [&*first_key.name, &suffix, b":journal"].concat().into() };
        let run_id = format!("{:016x}", RandomState::new().hash_one(&name));
        let mut journal = Self { suffix, run_id, is_written: vec![false; contents.redis.all_keys], ..Self::default() };

        for place in [Place { database: 0, name }, beside_first] {
            if journal.length > 0 || !place.is_permitted(cluster).await? {
                continue;
            }
            let (_, elements) = place.watch(cluster, 0).await?;
            elements.iter().step_by(2).try_for_each(|record| journal.learn(record))?;
            if journal.place.is_none() || journal.length > 0 {
                journal.place = Some(place);
            }
        }
        Ok(journal)
    }

    pub(super) const fn is_kept(&self) -> bool {
        self.place.is_some()
    }

    /// Its full name, if it exists.
    pub(super) fn found(&self) -> Option<Vec<u8>> {
        self.place.as_ref().filter(|_| self.length > 0).map(|place| full_name(place.database, &place.name))
    }

    pub(super) fn has_written(&self, number: usize) -> bool {
        self.is_written.get(number) == Some(&true)
    }

    pub(super) fn merged(&self, number: usize) -> Option<Merged> {
        self.merging.get(&number).copied().filter(|_| !self.has_written(number))
    }

    pub(super) fn has_begun(&self, number: usize) -> bool {
        self.has_written(number) || self.merging.contains_key(&number)
    }

    pub(super) fn begun_keys(&self) -> usize {
        (0..self.is_written.len()).filter(|number| self.has_begun(*number)).count()
    }

    /// Applies `writes` as one transaction. Afterwards [`Self::has_written`] says which conditions were met.
    pub(super) async fn commit(
        &mut self,
        cluster: &mut Endpoint<'_>,
        record: &Record,
        writes: Vec<Request>,
    ) -> Result<(), CommandError> {
        let mut requests = vec![record.script(self.place.as_ref())];
        if let Some(place) = &self.place {
            // At the quota, this push aborts the whole transaction. That of the script would fail alone.
            let sign = Request::on("RPUSH", &place.name).text(&self.run_id);
            requests.extend(place.within(cluster, [sign, Request::on("PEXPIRE", &place.name).text(LIFETIME_MS)]));
        }
        requests.extend(writes);

        let mut attempt = 0;
        let replies = loop {
            attempt += 1;
            if let Some(place) = &self.place {
                // If an earlier attempt is still in flight, the watches let only one of the two pass.
                let (length, news) = place.watch(cluster, self.length).await?;
                match &*news {
                    [] if length == self.length => {}
                    [record, run_id] if *run_id == self.run_id => return self.learn(record),
                    _ => return Err(journal::overtaken()),
                }
            } else if attempt > 1 {
                return Err(CopyError::Lost(Side::Cluster, "it was closed during a write".to_owned()).into());
            }
            if let Some(replies) = cluster.transact(&requests, attempt).await? {
                break replies;
            }
        };

        let record = replies.first().and_then(string);
        // The record reports a key of another type. A key whose deadline has just passed has left nothing to rename.
        for (request, reply) in requests.iter().zip(replies).filter(|(_, reply)| !is_gone(reply)) {
            request.checked(Side::Cluster, reply)?;
        }
        self.learn(&record.ok_or(CopyError::Unexpected(Side::Cluster))?)
    }

    fn learn(&mut self, record: &[u8]) -> Result<(), CommandError> {
        self.length += 2;
        let words = String::from_utf8_lossy(record);
        words.split_whitespace().try_for_each(|word| self.learn_word(word)).ok_or_else(journal::overtaken)
    }

    fn learn_word(&mut self, word: &str) -> Option<()> {
        let sign = word.chars().find(|character| !character.is_ascii_digit())?;
        let (number, argument) = word.split_once(sign)?;
        let number: usize = number.parse().ok()?;
        let argument = argument.parse().ok()?;

        match sign {
            '-' => self.is_written.get_mut(number..argument)?.fill(true),
            '<' => _ = self.merging.insert(number, Merged { end: End::Left, pages: argument }),
            '>' => _ = self.merging.insert(number, Merged { end: End::Right, pages: argument }),
            '!' => {
                *self.is_written.get_mut(number)? = false;
                self.merging.remove(&number);
            }
            _ => return None,
        }
        Some(())
    }

    /// A failure is ignored, as it is for the journal of the store.
    pub(super) async fn delete(&self, cluster: &mut Endpoint<'_>) {
        if let Some(place) = &self.place {
            let _ = cluster.send(&place.within(cluster, [Request::on("DEL", &place.name)])).await;
        }
    }
}
