//! A reply that is too large for one frame goes to a follower in parts. The follower asks for each, so entries pass
//! between them.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{Instant, NodeId};

use crate::messages::peer::PeerMessage;
use crate::messages::peer_frames::MAX_PEER_FRAME_BYTES;
use crate::replica::shared::Shared;

/// The largest reply that fits into a frame beside its header.
pub(in crate::replica) const MAX_WHOLE_REPLY_BYTES: usize = MAX_PEER_FRAME_BYTES - 64;
const PART_BYTES: usize = 2 << 20;
/// A reply is dropped if it has not advanced for so long.
const KEPT_FOR: Duration = Duration::from_secs(30);

/// The other server, and the follower's number for the command.
type Key = (NodeId, u64);

/// Each reply has the time at which it last advanced.
#[derive(Debug, Default)]
pub(in crate::replica) struct LargeReplies {
    sending: BTreeMap<Key, (Bytes, Instant)>,
    receiving: BTreeMap<Key, (Vec<u8>, Instant)>,
}

impl LargeReplies {
    pub(in crate::replica) fn begin(&mut self, shared: &mut Shared, key: Key, reply: Bytes) {
        self.sending.insert(key, (reply, shared.now));
        self.send_part(shared, key, 0);
    }

    pub(in crate::replica) fn send_part(&mut self, shared: &mut Shared, key @ (to, id): Key, offset: usize) {
        let Some((reply, _)) = self.sending.remove(&key).filter(|(reply, _)| offset < reply.len()) else { return };

        let end = reply.len().min(offset + PART_BYTES);
        let is_last = end == reply.len();
        shared.send(to, PeerMessage::ReplyPart { id, offset, data: reply.slice(offset..end), is_last });

        if !is_last {
            self.sending.insert(key, (reply, shared.now));
        }
    }

    /// Returns the reply once it is complete.
    pub(in crate::replica) fn handle_part(
        &mut self,
        shared: &mut Shared,
        key @ (from, id): Key,
        offset: usize,
        data: &[u8],
        is_last: bool,
    ) -> Option<Bytes> {
        let (mut reply, _) = self.receiving.remove(&key).unwrap_or_default();
        if offset != reply.len() {
            return None;
        }

        reply.extend_from_slice(data);
        if is_last {
            return Some(reply.into());
        }

        shared.send(from, PeerMessage::NextPart { id, offset: reply.len() });
        self.receiving.insert(key, (reply, shared.now));
        None
    }

    pub(in crate::replica) fn drop_stalled(&mut self, now: Instant) {
        self.sending.retain(|_, (_, advanced_at)| now.since(*advanced_at) < KEPT_FOR);
        self.receiving.retain(|_, (_, advanced_at)| now.since(*advanced_at) < KEPT_FOR);
    }
}
