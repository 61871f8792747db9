//! The keys of the store. Each write is conditional, so a key that the application writes after the plan stays as it is.

use std::collections::BTreeSet;
use std::num::NonZero;
use std::time::Duration;

use bytes::Bytes;
use kv_client::{Client, Compare, Consistency, Keys, LeaseId, Op, Put, PutLease, Relation, Revision, Test, Txn};

use super::contents::Contents;
use super::ledger::{Decision, Ledger};
use super::options::Options;
use crate::commands::movers::batches::{Done, MAX_BYTES, MAX_OPS};
use crate::commands::movers::revert::journal::{self, StoreJournal};
use crate::commands::movers::revert::locks::is_store_lock;
use crate::commands::movers::revert::risks::Risk;
use crate::commands::movers::revert::steps::Reader;
use crate::error::CommandError;

#[derive(Debug, Default)]
pub(super) struct StorePlan {
    decisions: Vec<Decision>,
    /// The revision with which the backup was compared.
    seen: Revision,
    journal: StoreJournal,
    earlier_runs: Vec<EarlierRun>,
}

impl StorePlan {
    pub(super) fn journals(&self) -> impl Iterator<Item = &StoreJournal> {
        self.earlier_runs.iter().map(|run| &run.journal).chain([&self.journal])
    }
}

/// A run with fewer flags. Its output advises more flags, which must not bring back what workers have consumed since.
#[derive(Debug)]
struct EarlierRun {
    with_ttl: bool,
    with_locks: bool,
    journal: StoreJournal,
}

impl EarlierRun {
    async fn find(client: &Client, origin: &[u8], keys: &Keys, flags: [bool; 3]) -> Result<Vec<Self>, CommandError> {
        let all = (0..8).map(|bits| [1, 2, 4].map(|bit| bits & bit != 0));
        let is_fewer = |other: &[bool; 3]| *other != flags && other.iter().zip(flags).all(|(then, now)| now || !then);

        let mut runs = Vec::new();
        for other @ [with_ttl, with_locks, _] in all.filter(is_fewer) {
            let journal = StoreJournal::read(client, origin, keys, &other).await?;
            if journal.found().is_some() {
                runs.push(Self { with_ttl, with_locks, journal });
            }
        }
        Ok(runs)
    }

    fn has_handled(&self, key: &Bytes, lease: &[u8], expiries: &Expiries<'_>) -> bool {
        let was_skipped = !self.with_ttl && expiries.remaining(lease).is_none();
        let was_left = !self.with_locks && is_lock(expiries.contents, key, lease);

        self.journal.covers(key) && !was_skipped && !was_left
    }
}

pub(super) async fn plan(
    client: &Client,
    options: &Options,
    contents: &Contents,
    ledger: &mut Ledger<'_>,
) -> Result<StorePlan, CommandError> {
    if contents.store.size_bytes == 0 {
        return Ok(StorePlan::default());
    }
    let flags = [options.ttl_ms.is_some(), options.with_locks, options.overwrites];
    let mut journal = StoreJournal::read(client, &contents.origin, &options.keys, &flags).await?;
    let earlier_runs = EarlierRun::find(client, &contents.origin, &options.keys, flags).await?;
    let mut present = Reader::start(client, &options.keys, None).await?;
    let expiries = Expiries::read(client, options, contents).await?;

    let mut decisions = Vec::new();
    let mut writes = 0;
    let mut total_bytes = 0;
    let mut longest_key_bytes = 0;
    let mut records = contents.store.all();
    while let Some([key, value, lease]) = records.next()? {
        let expires = lease_id(&lease).is_some();
        let decision = match present.seek(&key).await? {
            Some(now) if now.value == value && now.lease.is_some() == expires => Decision::Equal,
            Some(_) if !options.overwrites => Decision::Keep,
            _ if expiries.of(&lease).is_none() => Decision::Skip,
            _ if !options.with_locks && is_lock(contents, &key, &lease) => Decision::Lock,
            _ if journal.covers(&key) => Decision::Earlier,
            Some(_) => Decision::Overwrite,
            None if earlier_runs.iter().any(|run| run.has_handled(&key, &lease, &expiries)) => Decision::Earlier,
            None => Decision::Set,
        };
        ledger.add(decision, &key);
        decisions.push(decision);
        if decision.writes() {
            writes += 1;
            longest_key_bytes = key.len().max(longest_key_bytes);
            total_bytes += size_bytes(&key, &value);
            ledger.risks.extend(lease_id(&lease).map(|_| Risk::UnknownLocks));
        }
    }

    if writes > 0 && !options.is_dry_run {
        journal.check_writable(client, longest_key_bytes).await?;
    }
    if writes > 0 && !journal.is_kept() {
        ledger.risks.insert(Risk::NoJournal);
    }
    if writes >= MAX_OPS || (writes > 1 && total_bytes > MAX_BYTES) {
        ledger.risks.insert(Risk::SeveralRevisions);
    }
    Ok(StorePlan { decisions, seen: present.revision(), journal, earlier_runs })
}

fn lease_id(stored: &[u8]) -> Option<LeaseId> {
    NonZero::new(stored.try_into().map_or(0, u64::from_le_bytes)).map(LeaseId)
}

fn is_lock(contents: &Contents, key: &[u8], lease: &[u8]) -> bool {
    let is_granted = |id: &LeaseId| contents.leases.get(id).is_some_and(|lease| !lease.is_of_key);
    lease_id(lease).is_some_and(|id| is_store_lock(key, Some(id).filter(is_granted)))
}

/// A conditional write names its key twice.
const fn size_bytes(key: &[u8], value: &[u8]) -> usize {
    2 * key.len() + value.len()
}

pub(super) async fn write(
    client: &Client,
    options: &Options,
    contents: &Contents,
    plan: &StorePlan,
    ledger: &mut Ledger<'_>,
) -> Result<(), CommandError> {
    if plan.decisions.is_empty() {
        return Ok(());
    }
    // The user may have taken minutes to agree.
    let expiries = Expiries::read(client, options, contents).await?;
    // An absent key has the revision 0.
    let is_not_newer = Test::ModRevision(Relation::LessOrEqual, plan.seen);
    let mut batches = plan.journal.batches(client);
    let mut records = contents.store.all();
    for decision in &plan.decisions {
        let Some([key, value, lease]) = records.next()?.filter(|_| decision.writes()) else { continue };
        let Some(lease) = expiries.of(&lease) else {
            ledger.add(Decision::Skip, &key);
            continue;
        };
        // Waiting writes that are far apart would each hold a whole buffer of the file.
        let [key, value] = [key, value].map(|bytes| Bytes::copy_from_slice(&bytes));
        let write_bytes = size_bytes(&key, &value);
        let condition = Txn::if_all([Compare::new(Keys::Key(key.clone()), is_not_newer.clone())]);
        batches.push(Op::Txn(condition.then([Op::Put(Put { key, value: Some(value), lease })])), write_bytes).await?;
        report(&mut batches.done, ledger)?;
    }

    let flushed = batches.flush().await;
    report(&mut batches.done, ledger)?;
    Ok(flushed?)
}

fn report(done: &mut Done, ledger: &mut Ledger<'_>) -> Result<(), CommandError> {
    ledger.add_set(std::mem::take(&mut done.set));
    done.unmet.drain(..).for_each(|key| ledger.add(Decision::Keep, &key));
    if done.is_overtaken { Err(journal::overtaken()) } else { Ok(()) }
}

/// Lets a key expire when it would have without the mistake.
struct Expiries<'a> {
    client: &'a Client,
    contents: &'a Contents,
    /// The granted leases of the backup that still exist.
    living: BTreeSet<LeaseId>,
    fallback_ttl_ms: Option<u64>,
}

impl<'a> Expiries<'a> {
    async fn read(client: &'a Client, options: &Options, contents: &'a Contents) -> Result<Self, CommandError> {
        let granted = contents.leases.iter().filter(|(_, lease)| !lease.is_of_key);
        let ids = Vec::from_iter(granted.clone().map(|(id, _)| *id));
        let states = client.lease_states(&ids, Consistency::Linearizable).await?;
        // Another cluster may have given the ID to another lease.
        let same = granted
            .zip(states)
            .filter(|((_, old), now)| now.as_ref().is_some_and(|now| !now.is_of_key && now.ttl_ms == old.ttl_ms));
        Ok(Self { client, contents, living: same.map(|((id, _), _)| *id).collect(), fallback_ttl_ms: options.ttl_ms })
    }

    fn of(&self, lease: &[u8]) -> Option<PutLease> {
        self.remaining(lease).or(self.fallback_ttl_ms.map(|ttl_ms| PutLease::Own { ttl_ms }))
    }

    /// `None` if a key with this stored lease ID has expired.
    fn remaining(&self, lease: &[u8]) -> Option<PutLease> {
        let Some(id) = lease_id(lease) else {
            return Some(PutLease::None);
        };
        if self.living.contains(&id) {
            return Some(PutLease::Granted(id));
        }
        // A granted lease that has ended stood for a holder that is gone, whatever time it had left.
        let own = self.contents.leases.get(&id).filter(|lease| lease.is_of_key);
        let left_ms = own.map(|lease| lease.left_ms.saturating_sub(self.age().as_millis() as u64));
        left_ms.filter(|left_ms| *left_ms > 0).map(|ttl_ms| PutLease::Own { ttl_ms })
    }

    /// Cluster time gives the age of a backup of this cluster, and only the file's date that of another.
    fn age(&self) -> Duration {
        let by_cluster = Duration::from_nanos(self.client.cluster_time().0.saturating_sub(self.contents.stamp.0));
        let by_date = self.contents.date.and_then(|date| date.elapsed().ok());
        by_cluster.max(by_date.unwrap_or_default())
    }
}
