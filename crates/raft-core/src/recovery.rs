//! Disks that lose entries (after CTRL: Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage",
//! FAST'18).
//!
//! A server may have acknowledged an entry that its disk has lost, and the entry may be committed because of that. So
//! the server remembers the last position that it may have acknowledged, its minimum recovery point
//! ([`crate::HardState::floor`]). Until its log is as up-to-date as that, its votes for less up-to-date logs are
//! *conditional* ([`crate::VoteDecision::Reserved`]), its own included: they count only if none of the lost entries was
//! committed.
//!
//! The candidate decides that. An entry that it misses is committed only if a majority has or had it. A voter with an
//! unconditional vote never had it (§3.6.1); a voter with a conditional one may have, if its lost entries include it; a
//! voter without a reply may have. If these are no majority, the entry was not committed ([`may_miss_committed`]). Nor
//! will it be: all who replied are in the candidate's term and acknowledge nothing to earlier leaders. So an entry that
//! only one server ever had blocks no election, and where a majority may have lost an entry, nobody guesses.
//!
//! A leader sends the missing entries as to any follower. If the end of the lost log is unknown, the floor is the
//! highest possible position, which no log may ever reach. So a leader's read index (§6.4) lowers it: a log up to there
//! has everything that this server can have helped to commit (`Shared::note_read_index`).
//!
//! If several servers have lost entries and none can be elected, they restore each other's logs. Logs with a common
//! entry agree on all entries before it (Log Matching, §3.5), so any server with an entry from behind the gap can fill
//! the gap. The driver collects these entries.
//!
//! An intact server may be needed as leader while its log ends before the floor of another one. Then it takes the later
//! entries from that server, as if the messages of the leader that created them had arrived late. This is safe: of two
//! logs, the more up-to-date one has every entry of the other that is or will be committed (Leader Completeness,
//! §3.6.3).

use alloc::vec::Vec;

use crate::entry::Entry;
use crate::replication;
use crate::role::{Next, Role};
use crate::shared::Shared;
use crate::types::LogPosition;

/// Stores recovered entries after `prev`, or entries that make the log more up-to-date, unless there is a leader: its
/// entries take precedence.
pub(crate) fn handle_recovered_entries(
    shared: &mut Shared,
    role: &Role,
    prev: LogPosition,
    entries: Vec<Entry>,
) -> Next {
    let has_no_leader = match role {
        Role::Follower(follower) => follower.leader.is_none(),
        Role::PreCandidate(_) => true,
        Role::Candidate(_) | Role::Leader(_) => false,
    };
    let is_more_up_to_date = entries.last().is_some_and(|last| last.position > shared.log.last_position());

    if has_no_leader && (shared.floor().is_some() || is_more_up_to_date) {
        replication::store_checked(shared, prev, entries);
    }

    Next::Stay
}
