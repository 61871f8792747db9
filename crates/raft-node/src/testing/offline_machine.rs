//! A machine of any kind outside a node, which is given entries one by one.

use bytes::Bytes;
use raft_core::{Entry, Payload};
use raft_replica::machine::any_typed::Need;
use raft_replica::machine::committed::Committed;
use raft_replica::machine::durable::machine::{Export, MachineError, Mark, SharedMachine};
use raft_replica::machine::durable::snapshot::{export_chunks, import_chunks};
use raft_replica::machine::kind::{durable_of, need_of, typed_of};
use raft_replica::machine::tuning::Tuning;
use raft_replica::machine::{StateMachine, check_covered, replace_by_restored};
use xxhash_rust::xxh3::{Xxh3, xxh3_128};

/// Small, so that a small state takes several chunks.
const CHUNK_BYTES: usize = 100;

/// An entry with all that a machine is given with it.
#[derive(Clone, Debug)]
pub(super) struct Item {
    pub(super) entry: Entry,
    pub(super) mark: Mark,
    /// The feature level from this entry on.
    pub(super) level: u32,
}

impl Item {
    pub(super) fn command(&self) -> Option<(Committed, Bytes)> {
        let Entry { position, stamp, payload: Payload::Command(command) } = &self.entry else { return None };
        Some((Committed::new(position.index, *stamp, self.level), command.clone()))
    }
}

/// Stands for a state; `None` if it cannot be compared at the moment.
pub(super) type Fingerprint = Option<(u64, u128)>;

/// A snapshot that has begun.
pub(super) enum Begun<M: StateMachine> {
    InMemory(M::Snapshot),
    Durable(Export),
}

/// Applies an entry in slices of `effort`. Returns the reply to a command.
pub(super) fn apply<M: StateMachine>(
    machine: &mut M,
    item: &Item,
    effort: usize,
) -> Result<Option<Bytes>, MachineError> {
    if let Some(durable) = durable_of(machine) {
        return Ok(apply_batch(&durable, &[item])?.pop());
    }
    let Some((entry, command)) = item.command() else {
        machine.raise_feature_level(item.level);
        return Ok(None);
    };
    loop {
        if let Some(reply) = M::tuning().apply_slice(machine, entry.index, entry.stamp, &command, effort) {
            return Ok(Some(reply.into()));
        }
        if let Some(Need::Stop(reason)) = need_of(machine) {
            return Err(reason.clone().into());
        }
    }
}

pub(super) fn apply_batch(machine: &SharedMachine, items: &[&Item]) -> Result<Vec<Bytes>, MachineError> {
    let Some(last) = items.last() else { return Ok(Vec::new()) };
    let batch: Vec<_> = items.iter().filter_map(|item| item.command()).collect();
    machine.with(|machine| machine.apply_batch(&batch, last.mark))
}

pub(super) fn begin_snapshot<M: StateMachine>(machine: &mut M) -> Result<Begun<M>, MachineError> {
    match durable_of(machine) {
        Some(durable) => durable.with(|machine| machine.begin_export()).map(Begun::Durable),
        None => Ok(Begun::InMemory(machine.begin_snapshot())),
    }
}

pub(super) fn finish_snapshot<M: StateMachine>(machine: &mut M, begun: Begun<M>) -> Result<Vec<Bytes>, MachineError> {
    let mut chunks = Vec::new();
    match begun {
        Begun::Durable(export) => export_chunks(export, |chunk| {
            chunks.push(Bytes::copy_from_slice(chunk));
            Ok(())
        })?,
        Begun::InMemory(mut snapshot) => {
            while let Some(chunk) = machine.try_snapshot_chunk(&mut snapshot, CHUNK_BYTES)? {
                chunks.push(chunk);
            }
        }
    }
    // A snapshot's file has no empty chunks.
    chunks.retain(|chunk| !chunk.is_empty());
    Ok(chunks)
}

/// Replaces the state by a snapshot that ends with `last`.
pub(super) fn restore<M: StateMachine>(machine: &mut M, chunks: Vec<Bytes>, last: &Item) -> Result<(), MachineError> {
    if let Some(durable) = durable_of(machine) {
        return durable.with(|machine| import_chunks(machine, chunks.into_iter().map(Ok), last.mark));
    }
    replace_by_restored(machine, M::restore(&mut chunks.into_iter())?);
    machine.raise_feature_level(last.level);
    Ok(check_covered(last.entry.position, machine.applied_index())?)
}

/// Stands for a reply. Equal replies of a typed machine may differ in their bytes, as a `HashMap` has no order.
pub(super) fn fingerprint_of_reply<M: StateMachine>(machine: &mut M, reply: &[u8]) -> u128 {
    typed_of(machine).and_then(|typed| typed.fingerprint_of_reply(reply)).unwrap_or_else(|| xxh3_128(reply))
}

/// `level` is the feature level of the state.
pub(super) fn fingerprint<M: StateMachine>(machine: &mut M, level: u32) -> Result<Fingerprint, MachineError> {
    let own_hash = match durable_of(machine) {
        Some(durable) => durable.with(|machine| Ok(machine.hash()))?,
        None => typed_of(machine).and_then(|typed| typed.fingerprint()).or_else(|| machine.state_hash()),
    };
    let hash = match own_hash {
        Some(hash) => hash,
        // A machine that wraps a typed one has no hash during an upgrade, and its snapshots may differ in their order.
        None if level < machine.feature_levels().supported => return Ok(None),
        None => {
            let begun = begin_snapshot(machine)?;
            let mut hasher = Xxh3::new();
            finish_snapshot(machine, begun)?.iter().for_each(|chunk| hasher.update(chunk));
            hasher.digest128()
        }
    };
    Ok(Some((machine.revision(), hash)))
}
