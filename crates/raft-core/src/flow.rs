//! Flow control: when a leader rejects proposals, and when a follower drops entries or does not acknowledge them.
//!
//! Three limits, since each can be reached without the others:
//!
//! - **Uncommitted** entries wait for a majority. They accumulate when other servers' disks or links fail.
//! - **Unsynced** entries wait for this server's disk, which a majority can commit without (§10.2.1). They are limited
//!   by size and by the number of writes, since small writes cost more than their bytes.
//! - **The log in memory** grows while the driver neither evicts entries nor takes a snapshot (§5).
//!   At the limit a leader rejects proposals. A follower stops acknowledging, so its leader's window for it
//!   fills up, and the cluster goes on without it; or at its pace, if this concerns a majority.
//!
//! A leader's own entries (no-ops and configurations) are never rejected: they are few, and needed to recover. Nor is a
//! proposal when nothing else is pending, whatever its size: it could never succeed otherwise. The window of one
//! follower is in `progress`: a slow follower does not use up these limits while the others are a majority.

use bytes::Bytes;

use crate::entry::Entry;
use crate::reason::ProposalRefusal;
use crate::shared::Shared;
use crate::types::LogIndex;

/// Whether a leader can accept `commands`: all of them or none.
pub(crate) fn check_capacity(shared: &Shared, commands: &[Bytes]) -> Result<(), ProposalRefusal> {
    let size_bytes: usize = commands.iter().map(|command| Entry::HEADER_SHARE_BYTES + command.len()).sum();
    let is_too_much = |before: usize, limit: usize| before > 0 && before.saturating_add(size_bytes) > limit;

    if is_too_much(shared.uncommitted_bytes(), shared.config.max_uncommitted_bytes) {
        Err(ProposalRefusal::TooMuchUncommitted)
    } else if is_too_much(shared.durability.unsynced_bytes(), shared.config.max_unsynced_bytes)
        || shared.durability.unsynced_writes() >= shared.config.max_unsynced_writes
    {
        Err(ProposalRefusal::TooMuchUnsynced)
    } else if shared.log.size_bytes() >= shared.config.max_log_bytes {
        Err(ProposalRefusal::LogTooLong)
    } else {
        Ok(())
    }
}

/// Whether so much is unsynced that a follower drops new entries. The leader resends them. Its window prevents this,
/// unless leaders change while the disk is stalled.
pub(crate) fn is_disk_behind(shared: &Shared) -> bool {
    shared.durability.unsynced_bytes() >= shared.config.max_unsynced_bytes
        || shared.durability.unsynced_writes() >= shared.config.max_unsynced_writes
}

/// Whether a follower does not yet acknowledge its log up to `last_new`, because its log in memory is at the limit. The
/// leader asks again with each heartbeat.
///
/// This limit is an eighth above the leader's. So if all servers reach it, the leader rejects proposals first, and what
/// it has accepted is committed. Two exceptions: the first entry of a term, since a new leader serves no reads before
/// it is committed; and a server that needs a snapshot, which the leader sends once nothing is in flight.
pub(crate) fn withholds_acknowledgement(shared: &Shared, last_new: LogIndex) -> bool {
    let limit = shared.config.max_log_bytes.saturating_add(shared.config.max_log_bytes / 8);
    shared.log.size_bytes() >= limit
        && shared.wanted_snapshot.is_none()
        && shared.log.first_of_term(shared.current_term()) != Some(last_new)
}
