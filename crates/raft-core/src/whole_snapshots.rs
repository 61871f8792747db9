//! Carries snapshots that fit into memory between servers (§5), so that their driver needs no code for chunks.
//!
//! What travels is a checksum, the snapshot's description in postcard, and the state machine's data.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use crate::effect::Effect;
use crate::entry::Snapshot;
use crate::input::Input;
use crate::message::{Body, Message};
use crate::raft::Raft;
use crate::types::{Instant, LogPosition};

const CHECKSUM_BYTES: usize = 8;

/// Sends and receives snapshots for a driver that has each as bytes. It needs the feature `serde`.
///
/// 1. Create it with `default`, and call [`WholeSnapshots::step`] in place of [`Raft::step`]. The effects then have no `SendSnapshot` and no `StoreChunk`.
/// 2. [`offer`](WholeSnapshots::offer) each snapshot of your own, before `Input::SnapshotTaken`, and the stored one after a restart.
/// 3. When `step` returns a leader's snapshot, store it durably, and step with `Input::SnapshotReceived`. If
///    `Effect::SnapshotInstalled` follows, restore your state machine from it.
///
/// All servers of a cluster must use it.
#[derive(Clone, Debug, Default)]
pub struct WholeSnapshots {
    /// The latest snapshot, and earlier ones that followers are still receiving.
    outgoing: BTreeMap<LogPosition, Bytes>,
    /// The chunks so far of a leader's snapshot.
    incoming: Vec<u8>,
    /// The leader's snapshot that `step` has returned, until the driver confirms it.
    received: Option<LogPosition>,
}

impl WholeSnapshots {
    /// Steps `raft`. Returns a leader's snapshot and its data, if the input has completed one.
    ///
    /// # Panics
    /// If the latest snapshot of `raft` was not [offered](WholeSnapshots::offer), since no follower could get it.
    #[must_use = "a leader's snapshot must be stored, and confirmed with `Input::SnapshotReceived`"]
    pub fn step(
        &mut self,
        raft: &mut Raft,
        now: Instant,
        input: Input,
        effects: &mut Vec<Effect>,
    ) -> Option<(Snapshot, Bytes)> {
        if matches!(input, Input::SnapshotReceived(_)) {
            self.received = None;
        }

        let mut received = None;
        let mut next = Some(input);

        while let Some(input) = next.take() {
            let mut new = Vec::new();
            raft.step(now, input, &mut new);

            for effect in new {
                if let Effect::SendSnapshot { to, term, last, offset, max_bytes } = effect {
                    let chunk = self.chunk(last, offset, max_bytes);
                    effects.extend(chunk.map(|body| Effect::Send { to, message: Message { term, body } }));
                } else if let Effect::StoreChunk { last, offset, data, done } = effect {
                    self.incoming.truncate(offset as usize);
                    self.incoming.extend_from_slice(&data);

                    if done {
                        received = self.complete(last);
                        next = received.is_none().then_some(Input::SnapshotRejected { last });
                    } else {
                        next = Some(Input::ChunkStored { last, offset: self.incoming.len() as u64 });
                    }
                } else {
                    effects.push(effect);
                }
            }
        }

        if let Some(latest) = raft.snapshot() {
            assert!(self.outgoing.contains_key(&latest.last), "call `offer` for the snapshot at {}", latest.last);
            self.drop_unused(raft, latest.last);
        }
        received
    }

    /// Keeps a copy of this server's snapshot, for the followers that need it.
    pub fn offer(&mut self, snapshot: &Snapshot, data: &[u8]) {
        let description = postcard::to_vec(snapshot).expect("a vector has room");
        let mut bytes = [&[0; CHECKSUM_BYTES][..], &description, data].concat();

        let (checksum, rest) = bytes.split_at_mut(CHECKSUM_BYTES);
        checksum.copy_from_slice(&xxh3_64(rest).to_le_bytes());

        // Another server's bytes for the same entry may differ, and a follower may have a part of these.
        self.outgoing.entry(snapshot.last).or_insert(bytes.into());
    }

    /// The leader's side of InstallSnapshot (Figure 5.3).
    fn chunk(&self, last: LogPosition, offset: u64, max_bytes: usize) -> Option<Body> {
        let bytes = self.outgoing.get(&last)?;

        let start = bytes.len().min(offset as usize);
        let end = bytes.len().min(start.saturating_add(max_bytes));
        Some(Body::InstallSnapshot { last, offset, data: bytes.slice(start..end), done: end == bytes.len() })
    }

    /// Verifies the received chunks. This server may lead later, so it keeps them for its own followers.
    fn complete(&mut self, last: LogPosition) -> Option<(Snapshot, Bytes)> {
        let bytes = Bytes::from(core::mem::take(&mut self.incoming));

        let (checksum, rest) = bytes.split_first_chunk::<CHECKSUM_BYTES>()?;
        let (snapshot, data) = postcard::take_from_bytes::<Snapshot>(rest).ok()?;
        if *checksum != xxh3_64(rest).to_le_bytes() || snapshot.last != last {
            return None;
        }

        let data = bytes.slice_ref(data);
        self.outgoing.entry(last).or_insert(bytes);
        self.received = Some(last);
        Some((snapshot, data))
    }

    /// The snapshots that the driver may still be storing stay too: the received one, and those after the `latest`.
    fn drop_unused(&mut self, raft: &Raft, latest: LogPosition) {
        if self.outgoing.len() > 1 {
            let in_use = raft.snapshots_in_use();
            self.outgoing
                .retain(|last, _| last.index > latest.index || in_use.contains(last) || Some(*last) == self.received);
        }
    }
}
