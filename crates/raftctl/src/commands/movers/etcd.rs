//! `import etcd`: copies the keys of a running etcd at one revision, then applies its changes until Ctrl-C, and compares
//! the result with etcd.

mod error;
mod leases;
mod plan;
mod source;
mod tally;
mod target;

use std::time::Duration;

use etcd_api::{Event, KeyValue, event_type};
use kv_client::{Client, Keys, Op};
use raftd_syntax::progress::Progress;
use tokio::sync::Notify;

use self::error::ImportError;
use self::leases::Leases;
pub(super) use self::plan::Plan;
use self::plan::Start;
use self::source::{Goal, Pager, Source};
use self::tally::{Imported, Phase, SharedTally};
use self::target::{Change, Target};
use super::preflight::{self, Amount, Forecast, Largest};
use crate::error::CommandError;
use crate::output::json::{Json, json};
use crate::output::text::{Text, counted};
use crate::output::units;
use crate::output::{Report, Sink};
use crate::session::Session;
use crate::spec::{Command, Mode};

impl Command for Plan {
    type Report = Imported;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Imported, CommandError> {
        import(session.client(), self, session.config().timeout, |copied| _ = sink.send(&copied)).await
    }

    fn mode(&self) -> Mode {
        Mode::Alone("`import` takes over Ctrl-C; run `raftctl import` on its own")
    }
}

impl Report for Imported {
    fn text(&self, _: bool) -> Text {
        let Self { is_following, keys, size_bytes, leased, changes, split_revisions, etcd_revision, .. } = *self;
        let deleted = if self.deleted > 0 { format!("deleted {}, ", self.deleted) } else { String::new() };
        let copied = format!("{deleted}copied {} ({})", counted(keys, "key"), units::size(size_bytes));
        let skipped = if self.is_exact { String::new() } else { format!(", skipped {leased} with a lease") };
        let split = format!("revisions of etcd that were too large to apply atomically: {split_revisions}");
        let inexact = "revisions and leases are not kept: that needs the role root and feature level 4";
        let mut notes = Vec::from_iter((!self.is_exact).then_some(inexact));
        if is_following {
            let following = format!("{copied}{skipped}; following etcd after its revision {etcd_revision}");
            notes.extend([&following, "to switch over, stop the clients of etcd, then press Ctrl-C"]);
            return Text::note(notes.join("\n"));
        }
        notes.extend((split_revisions > 0).then_some(&*split));
        let text =
            Text::line(format!("{copied} and {}{skipped}; etcd revision {etcd_revision}", counted(changes, "change")));
        Text { note: notes.join("\n"), ..text }
    }

    fn json(&self) -> Json {
        json!({
            "ok": true, "op": "import", "following": self.is_following,
            "keys": self.keys, "bytes": self.size_bytes, "leased": self.leased,
            "changes": self.changes, "split_revisions": self.split_revisions,
            "etcd_revision": self.etcd_revision, "revision": self.revision, "exact": self.is_exact,
            "deleted": self.deleted,
        })
    }

    fn is_negative(&self) -> bool {
        self.leased > 0
    }
}

/// Runs an import. `timeout` is that of a request to etcd; `copied` is called when following begins.
async fn import(
    client: &Client,
    plan: &Plan,
    timeout: Duration,
    copied: impl FnOnce(Imported),
) -> Result<Imported, CommandError> {
    let (tally, stop) = (SharedTally::default(), Notify::new());
    let result = async {
        // Before Ctrl-C is caught, as it may prompt for a password.
        let source = Source::new(plan, timeout, &tally)?;
        let target = Target::new(client, &tally);
        let import = Import { source, target, tally: &tally, etcd_keys: 0, leases: Leases::default() };
        tokio::select! {
            // Ctrl-C is caught before the first key is written.
            biased;
            () = tally::supervise(&tally, &stop) => Err(ImportError::Interrupted),
            done = import.run(plan, &stop, copied) => done,
        }
    };
    match result.await {
        Ok(()) => Ok(Imported { is_following: false, ..tally.read().imported }),
        Err(error) => Err(error.into_command_error(&tally.read())),
    }
}

struct Import<'a> {
    source: Source<'a>,
    target: Target<'a>,
    tally: &'a SharedTally,
    /// How many keys etcd had at the applied revision, those with a lease included.
    etcd_keys: i64,
    leases: Leases,
}

impl Import<'_> {
    async fn run(mut self, plan: &Plan, stop: &Notify, copied: impl FnOnce(Imported)) -> Result<(), ImportError> {
        let resumed = if let Start::From(next) = plan.start { Some(next - 1) } else { None };
        let (forecast, unleased_keys) = self.check(plan, resumed).await?;
        let approval = forecast.approve()?;

        // The copy starts from a revision after the check, so that etcd has no more time to compact it than the copy takes.
        let (revision, count) = self.source.count(resumed).await?;
        self.etcd_keys = count;
        self.target.continue_above(revision, &approval).await?;

        if plan.start == Start::Replace {
            // Only now is it known whether keys with a lease are copied. If they are not, nothing has changed yet.
            let keys = if self.target.is_exact() { count.cast_unsigned() } else { unleased_keys };
            self.target.delete(&plan.prefix, &Forecast { keys, ..forecast }.approve()?).await?;
        }
        if resumed.is_none() {
            self.copy(plan, revision).await?;
        }
        self.tally.change(|tally| (tally.phase, tally.imported.etcd_revision) = (Phase::Following, revision));
        match (plan.is_once, resumed) {
            (true, Some(_)) => self.catch_up().await?,
            (true, None) => {}
            (false, _) => {
                Progress::begin().show("");
                copied(Imported { is_following: true, ..self.tally.read().imported });
                self.follow(stop).await?;
            }
        }
        self.compare(plan).await?;
        if self.target.is_exact() {
            if plan.prefix.is_empty() {
                self.leases.note(self.source.lease_ids().await?);
            }
            self.leases.release(&mut self.source, &self.target).await?;
        }
        Ok(())
    }

    /// Takes every step before the first write. Also returns how many keys have no lease, at most.
    async fn check(&mut self, plan: &Plan, resumed: Option<i64>) -> Result<(Forecast, u64), ImportError> {
        let client = self.target.client;
        let keys = Keys::Prefix(plan.prefix.clone());
        let has_keys = self.target.has_any(&keys).await?;
        if has_keys && plan.start == Start::Empty {
            return Err(ImportError::NotEmpty);
        }

        let (revision, count) = self.source.count(resumed).await?;
        self.tally.change(|tally| tally.phase = Phase::Checking);
        let is_same_cluster = client.status().await?.cluster.is_some_and(|id| self.source.is_cluster(&id));

        // A further pass over etcd is worth its time only if there are keys here that a failed copy would have destroyed.
        let mut amount = Amount { keys: count.cast_unsigned(), cost_bytes: 0 };
        let mut here = Amount::default();
        let mut leased_keys = 0;
        if has_keys && resumed.is_none() && !is_same_cluster {
            preflight::rehearse(client, Op::Delete(keys)).await?;
            (amount, leased_keys) = self.take_inventory(plan, revision).await?;
            here = Amount::in_store(client, &plan.prefix).await?;
        }

        let forecast = if plan.start == Start::Replace {
            Forecast::of_store(client, amount.keys, amount.cost_bytes, Some(here)).await
        } else {
            // At best, the copy overwrites all keys that are here.
            Forecast::of_store(client, amount.keys, amount.cost_bytes.saturating_sub(here.cost_bytes), None).await
        };
        Ok((Forecast { is_same_cluster, ..forecast }, amount.keys - leased_keys))
    }

    /// Reads all keys, and fails if the cluster would refuse one. Also returns how many have a lease.
    async fn take_inventory(&mut self, plan: &Plan, revision: i64) -> Result<(Amount, u64), ImportError> {
        let mut amount = Amount::default();
        let mut largest = Largest::default();
        let mut leased_keys = 0;

        let mut pager = Pager::new(plan, revision);
        while let Some((_, items)) = pager.next(&mut self.source).await? {
            for item in &items {
                amount.add(Change::set(revision, item)?.size_bytes());
                largest.note(&item.key, &item.value);
                leased_keys += u64::from(item.lease != 0);
            }
        }

        largest.rehearse(self.target.client).await?;
        Ok((amount, leased_keys))
    }

    async fn copy(&mut self, plan: &Plan, revision: i64) -> Result<(), ImportError> {
        self.tally.change(|tally| (tally.phase, tally.total_keys) = (Phase::Copying, self.etcd_keys));
        let mut pager = Pager::new(plan, revision);
        while let Some((_, items)) = pager.next(&mut self.source).await? {
            self.leases.hold(items.iter().map(|item| item.lease).collect(), &mut self.source, &self.target).await?;
            let taken = items.iter().filter(|item| self.target.takes(item));
            let changes: Vec<_> = taken.map(|item| Change::set(revision, item)).collect::<Result<_, _>>()?;
            self.target.apply(&changes).await?;
            self.tally.change(|tally| {
                tally.imported.keys += changes.len() as u64;
                tally.imported.size_bytes += changes.iter().map(Change::size_bytes).sum::<usize>() as u64;
                tally.imported.leased += (items.len() - changes.len()) as u64;
            });
        }
        Ok(())
    }

    /// Checks that the keys here are those of etcd at the applied revision. A watch is no proof of that: etcd before 3.4.36 and
    /// 3.5.18 is silent about a deletion at exactly the compacted revision.
    async fn compare(&mut self, plan: &Plan) -> Result<(), ImportError> {
        self.tally.change(|tally| (tally.phase, tally.total_keys) = (Phase::Comparing, self.etcd_keys));
        // Keys that were here before the import stay. A resumed one does not know whether there were any.
        let allows_others = matches!(plan.start, Start::Merge | Start::From(_));
        let (mut pager, mut keys) = (Pager::new(plan, self.applied()), 0);
        while let Some((range, items)) = pager.next(&mut self.source).await? {
            let taken: Vec<&KeyValue> = items.iter().filter(|item| self.target.takes(item)).collect();
            self.target.compare(range, taken, allows_others).await?;
            self.leases.note(items.iter().map(|item| item.lease));
            keys += items.len() as i64;
            self.tally.change(|tally| tally.compared_keys = keys);
        }
        // So only the count shows a missed deletion then.
        if keys != self.etcd_keys {
            return Err(ImportError::Differs(format!(
                "the number of keys in etcd is {keys}, but its changes lead to {}",
                self.etcd_keys
            )));
        }
        Ok(())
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
        let leases = events.iter().filter_map(|event| Some(event.kv.as_ref()?.lease)).collect();
        self.leases.hold(leases, &mut self.source, &self.target).await?;
        let (mut changes, mut leased) = (Vec::new(), 0);
        for Event { kind, kv, .. } in &events {
            let Some(item @ KeyValue { mod_revision, version, .. }) = kv else { continue };
            let is_deleted = *kind == event_type::DELETE;
            self.etcd_keys += if is_deleted { -1 } else { i64::from(*version == 1) };
            leased += u64::from(!self.target.takes(item));
            if is_deleted || !self.target.takes(item) {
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
