//! Snapshots (§5): they bound the log, and bring a follower up to date whose next entry the leader has discarded.

use std::collections::BTreeMap;

use bytes::{Bytes, BytesMut};
use raft_core::{Body, Input, LogPosition, Message, NodeId, Snapshot, Term};
use raft_net::{Frame, FrameKind};

use crate::{Result, Server};

/// So little that a short experiment sees a snapshot. With a larger store, the log grows to the size of the last snapshot (§5.1.2).
const MIN_LOG_BYTES: usize = 256 << 10;
/// So much of the log stays in memory after a snapshot, for a follower that is only slightly behind.
pub(crate) const LOG_TAIL_BYTES: usize = 64 << 10;

/// Snapshots in transfer between servers. Each is one frame: its description, and the store's data.
#[derive(Default)]
pub(crate) struct Transfers {
    /// This server's latest snapshot, and earlier ones that followers are still receiving.
    outgoing: BTreeMap<LogPosition, Bytes>,
    /// The chunks so far of the leader's snapshot.
    incoming: BytesMut,
}

impl Server {
    pub(crate) fn take_snapshot_if_due(&mut self) -> Result<()> {
        let is_due = self.disk.appended_bytes > MIN_LOG_BYTES.max(self.disk.snapshot.len());
        if is_due
            && self.applied > self.disk.state.base.index
            && let Some(snapshot) = self.raft.describe_snapshot(self.applied)
        {
            self.disk.compact(snapshot.clone(), self.store.snapshot())?;
            self.offer_snapshot()?;
            self.step(Input::SnapshotTaken(snapshot))?;
        }
        Ok(())
    }

    /// Replaces the state machine by the snapshot on the disk, if there is one.
    pub(crate) fn restore_snapshot(&mut self) -> Result<()> {
        if let Some(snapshot) = &self.disk.state.snapshot {
            self.store.restore(&self.disk.snapshot)?;
            self.applied = snapshot.last.index;
            self.log(format!("restored the snapshot at {}", snapshot.last));
        }
        self.offer_snapshot()
    }

    /// Prepares the snapshot on the disk for followers, and drops those that none needs.
    fn offer_snapshot(&mut self) -> Result<()> {
        let in_use = self.raft.snapshots_in_use();
        self.transfers.outgoing.retain(|last, _| in_use.contains(last));

        if let Some(snapshot) = &self.disk.state.snapshot {
            let mut bytes = BytesMut::new();
            Frame::new(FrameKind::Raft, snapshot, self.disk.snapshot.clone()).encode(&mut bytes, usize::MAX)?;
            self.transfers.outgoing.insert(snapshot.last, bytes.freeze());
        }
        Ok(())
    }

    /// The leader's side of InstallSnapshot (Figure 5.3).
    pub(crate) fn send_chunk(&mut self, to: NodeId, term: Term, last: LogPosition, offset: u64, max_bytes: usize) {
        let Some(bytes) = self.transfers.outgoing.get(&last) else { return };

        let start = bytes.len().min(offset as usize);
        let end = bytes.len().min(start + max_bytes);
        let body = Body::InstallSnapshot { last, offset, data: bytes.slice(start..end), done: end == bytes.len() };
        self.transport.send(to, &Message { term, body });
    }

    /// The follower's side. Raft passes the chunks on in their order.
    pub(crate) fn store_chunk(&mut self, last: LogPosition, offset: u64, data: &[u8], done: bool) -> Result<Input> {
        let incoming = &mut self.transfers.incoming;
        incoming.truncate(offset as usize);
        incoming.extend_from_slice(data);
        if !done {
            return Ok(Input::ChunkStored { last, offset: incoming.len() as u64 });
        }

        let Ok(Some(frame)) = Frame::decode(incoming, usize::MAX) else { return Ok(Input::SnapshotRejected { last }) };
        let snapshot: Snapshot = frame.fields()?;
        self.disk.compact(snapshot.clone(), frame.payload)?;
        self.offer_snapshot()?;
        Ok(Input::SnapshotReceived(snapshot))
    }
}
