//! A command that is applied in slices is invisible until a revision of it is complete.
//!
//! Between two slices a server's state is that of no index, so its hash cannot be compared. The checker reads the server's store
//! instead, as a client would at that moment. It also counts what else happens there, which shows that the runs get inside commands.

use kv_store::api::{Response, ResponseBody};
use kv_store::ops::{Get, KeyValue, Op, OpResult, Read};
use kv_store::{Found, Item, Keys, KvStore, Query, Revision};
use raft_core::{Effect, LogIndex, RoleName};
use raft_net::FrameKind;
use raft_node::NodeEvent;
use raft_replica::disk::jobs::SnapshotJob;

use super::ledger::Ledger;
use super::{Step, Verdict};
use crate::coverage::{Count, Coverage};
use crate::table;

/// For each server, the entry that its last step left unfinished.
#[derive(Debug)]
pub(crate) struct Slices {
    unfinished: Vec<Option<LogIndex>>,
}

impl Slices {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { unfinished: vec![None; nodes] }
    }

    /// A process has started.
    pub(crate) fn forget(&mut self, node: usize) {
        if let Some(unfinished) = self.unfinished.get_mut(node) {
            *unfinished = None;
        }
    }

    pub(crate) fn observe(&mut self, step: &Step<'_>, ledger: &Ledger, coverage: &mut Coverage) -> Verdict {
        let replica = step.server.replica();
        let (store, applied) = (replica.machine().store(), replica.applied_index());
        let unfinished = store.is_applying().then(|| applied.next());
        let before = self.unfinished.get_mut(step.node).and_then(|last| std::mem::replace(last, unfinished));
        if before == Some(applied) && step.work.snapshot_jobs.iter().any(|job| matches!(job, SnapshotJob::Begin(_))) {
            coverage.count(Count::SnapshotAfterSlices);
        }
        let Some(index) = unfinished else { return Ok(()) };
        if before == unfinished {
            count_within(step, coverage);
        }
        // An iteration ends with a round that has no work, and one look per iteration is enough.
        if !step.work.is_empty() || replica.is_restoring() {
            return Ok(());
        }
        coverage.count(Count::BetweenSlices);
        check_visible(store, applied, ledger).map_err(|what| format!("n{} within entry {index} {what}", step.node + 1))
    }
}

/// `store` is within the entry after `applied`.
fn check_visible(store: &KvStore, applied: LogIndex, ledger: &Ledger) -> Verdict {
    let (Some(before), Some(after)) = (ledger.mark(applied), ledger.mark(applied.next())) else {
        return Err("applies what nobody has committed".to_owned());
    };
    // Only the expiry of several leases makes more than one revision, and each is visible once it is complete.
    let revision = store.revision();
    // The first operation moves an empty store to revision 1 before it runs, and that changes no key.
    let is_unchanged = revision == before.revision || (before.revision, revision) == (Revision(0), Revision(1));
    if !is_unchanged && !(before.revision..after.revision).contains(&revision) {
        return Err(format!("is at revision {revision}, between {} and {}", before.revision, after.revision));
    }
    let keys = Keys::Prefix(table::PREFIX.into());
    let expected = ledger.table.within(&keys, revision);
    let (payload, _) = store.read(&Read::Op(Op::Get(Get::all(keys))), store.latest_stamp());
    let results = payload.ok().and_then(|payload| OpResult::from_payload(&payload));
    if !matches!(results.as_deref(), Some([OpResult::Got(page)]) if page.items == expected) {
        return Err(format!("shows {results:?} at revision {revision} instead of {expected:?}"));
    }
    // A single key is looked up in another way than a range.
    let is_shown = |item: &&KeyValue| {
        store.query(&Query::Get { key: item.key.clone() }).found == Found::Value(Some(Item::from((*item).clone())))
    };
    match expected.iter().find(|item| !is_shown(item)) {
        Some(item) => Err(format!("does not show {item:?} at revision {revision}")),
        None => Ok(()),
    }
}

/// Counts what a step has done that began and ended within one command.
fn count_within(step: &Step<'_>, coverage: &mut Coverage) {
    let work = step.work;
    let pieces = work.snapshot_jobs.iter().filter(|job| matches!(job, SnapshotJob::Append(_)));
    coverage.add(Count::SnapshotWithin, pieces.count() as u64);
    for event in &work.events {
        if let NodeEvent::Protocol { effect: Effect::RoleChanged { from, to, .. }, .. } = event {
            coverage.add(Count::ElectedWithin, (*to == RoleName::Leader).into());
            coverage.add(Count::SteppedDownWithin, (*from == RoleName::Leader).into());
        }
    }
    for (_, frame) in &work.replies.frames {
        if frame.kind == FrameKind::Push {
            coverage.count(Count::PushWithin);
        } else if let Ok(Response { body: Ok(ResponseBody::Answer(_)), .. }) = postcard::from_bytes(&frame.header) {
            coverage.count(Count::ReadWithin);
        }
    }
}
