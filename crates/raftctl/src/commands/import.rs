//! `import etcd`: copies the keys of a running etcd at one revision, then applies its changes until Ctrl-C.
//!
//! Keys with a lease are skipped: their owners keep them alive at etcd, so here they would outlive their owners or expire
//! under them.

mod error;
mod plan;
mod source;
mod tally;
mod target;

use std::time::Duration;

use etcd_api::{Code, Event, KeyValue, event_type};
use kv_client::{Client, Keys};
use tokio::sync::Notify;

use self::error::ImportError;
pub(crate) use self::plan::Plan;
use self::plan::Start;
use self::source::{Goal, Source};
pub(crate) use self::tally::Imported;
use self::tally::{Phase, SharedTally};
use self::target::{Change, Target};
use crate::failure::Failed;
use crate::progress::Progress;

/// The size of a page that the number of its keys aims at. etcd limits only that number.
const PAGE_BYTES: usize = 8 << 20;
/// The fewest and most keys of a page. etcd walks all further keys for each page, so small pages are slow.
const PAGE_KEYS: (usize, usize) = (16, 10_000);

/// Runs an import. `timeout` is that of a request to etcd; `copied` is called when following begins.
pub(crate) async fn run(
    client: &Client,
    plan: &Plan,
    timeout: Duration,
    copied: impl FnOnce(Imported),
) -> Result<Imported, Failed> {
    let (tally, stop) = (SharedTally::default(), Notify::new());
    let result = async {
        // Before Ctrl-C is caught, as it may prompt for a password.
        let source = Source::new(plan, timeout, &tally)?;
        let target = Target::new(client, &tally);
        let import = Import { source, target, tally: &tally, etcd_keys: 0 };
        tokio::select! {
            // Ctrl-C is caught before the first key is written.
            biased;
            () = tally::supervise(&tally, &stop) => Err(ImportError::Interrupted),
            done = import.run(plan, &stop, copied) => done,
        }
    };
    match result.await {
        Ok(()) => Ok(Imported { is_following: false, ..tally.read().imported }),
        Err(error) => Err(error.into_failed(&tally.read())),
    }
}

struct Import<'a> {
    source: Source<'a>,
    target: Target<'a>,
    tally: &'a SharedTally,
    /// How many keys etcd had at the applied revision, those with a lease included.
    etcd_keys: i64,
}

impl Import<'_> {
    async fn run(mut self, plan: &Plan, stop: &Notify, copied: impl FnOnce(Imported)) -> Result<(), ImportError> {
        let keys = Keys::Prefix(plan.prefix.clone());
        if self.target.has_any(&keys).await? && plan.start == Start::Empty {
            return Err(ImportError::NotEmpty);
        }
        let resumed = if let Start::From(next) = plan.start { Some(next - 1) } else { None };
        let (revision, count) = self.source.count(resumed).await?;
        self.etcd_keys = count;
        // Only now that etcd has shown that it can be read.
        if plan.start == Start::Replace {
            self.target.delete(keys).await?;
        }
        if resumed.is_none() {
            self.copy(plan, revision).await?;
        }
        self.tally.change(|tally| (tally.phase, tally.imported.etcd_revision) = (Phase::Following, revision));
        match (plan.is_once, resumed) {
            (true, Some(_)) => self.catch_up().await,
            (true, None) => Ok(()),
            (false, _) => {
                Progress::clear();
                copied(Imported { is_following: true, ..self.tally.read().imported });
                self.follow(stop).await
            }
        }
    }

    async fn copy(&mut self, plan: &Plan, revision: i64) -> Result<(), ImportError> {
        self.tally.change(|tally| (tally.phase, tally.total_keys) = (Phase::Copying, self.etcd_keys));
        let (mut from, mut limit) = (plan.prefix.clone(), PAGE_KEYS.0);
        loop {
            let page = match self.source.page(&from, limit, revision).await {
                Err(ImportError::Etcd(status)) if status.code == Code::ResourceExhausted && limit > PAGE_KEYS.0 => {
                    limit = PAGE_KEYS.0;
                    continue;
                }
                page => page?,
            };
            let unleased = page.kvs.iter().filter(|item| item.lease == 0);
            let changes: Vec<_> = unleased.map(|item| Change::set(revision, item)).collect::<Result<_, _>>()?;
            self.target.apply(&changes).await?;
            self.tally.change(|tally| {
                tally.imported.keys += changes.len() as u64;
                tally.imported.size_bytes += changes.iter().map(Change::size_bytes).sum::<usize>() as u64;
                tally.imported.leased += (page.kvs.len() - changes.len()) as u64;
            });
            let Some(last) = page.kvs.last().filter(|_| page.more) else { return Ok(()) };
            from = [&last.key[..], &[0]].concat().into();
            let size_bytes: usize = page.kvs.iter().map(|item| item.key.len() + item.value.len()).sum();
            limit = (PAGE_BYTES / (1 + size_bytes / page.kvs.len())).min(4 * limit).clamp(PAGE_KEYS.0, PAGE_KEYS.1);
        }
    }

    async fn follow(&mut self, stop: &Notify) -> Result<(), ImportError> {
        loop {
            let applied = self.applied();
            // Only the wait is cancelled, never a write.
            tokio::select! {
                biased;
                () = stop.notified() => return self.catch_up().await,
                events = self.source.events_after(applied) => self.apply(events).await?,
            }
        }
    }

    /// Applies changes until the keys are as they are in etcd now.
    async fn catch_up(&mut self) -> Result<(), ImportError> {
        self.tally.change(|tally| tally.phase = Phase::CatchingUp);
        let goal = self.source.goal().await?;
        while !self.reach(&goal) {
            let events = self.source.events_after(self.applied()).await;
            self.apply(events).await?;
        }
        Ok(())
    }

    /// Advances to the goal's revision if the keys are already as they were then.
    fn reach(&self, goal: &Goal) -> bool {
        let is_reached = goal.is_reached(self.applied(), self.etcd_keys);
        if is_reached {
            self.tally.change(|tally| tally.imported.etcd_revision = tally.imported.etcd_revision.max(goal.revision));
        }
        is_reached
    }

    /// Applies the events up to a revision, if etcd has sent them.
    async fn apply(&mut self, events: Result<(Vec<Event>, i64), ImportError>) -> Result<(), ImportError> {
        // The compacted revisions may have changed only keys outside the prefix.
        if let Err(ImportError::Compacted) = events {
            let goal = self.source.goal().await?;
            return if self.reach(&goal) { Ok(()) } else { Err(ImportError::Compacted) };
        }
        let (events, revision) = events?;
        let (mut changes, mut leased) = (Vec::new(), 0);
        for Event { kind, kv, .. } in &events {
            let Some(item @ KeyValue { mod_revision, version, lease, .. }) = kv else { continue };
            let is_deleted = *kind == event_type::DELETE;
            self.etcd_keys += if is_deleted { -1 } else { i64::from(*version == 1) };
            leased += u64::from(*lease != 0);
            if is_deleted || *lease != 0 {
                changes.extend(Change::delete(*mod_revision, item));
            } else {
                changes.push(Change::set(*mod_revision, item)?);
            }
        }
        let split_revisions = self.target.apply(&changes).await?;
        self.tally.change(|tally| {
            tally.imported.changes += events.len() as u64 - leased;
            tally.imported.leased += leased;
            tally.imported.split_revisions += split_revisions;
            tally.imported.etcd_revision = revision;
        });
        Ok(())
    }

    fn applied(&self) -> i64 {
        self.tally.read().imported.etcd_revision
    }
}
