//! Claims: another cluster dials this server's address, and expects one of its members there.
//!
//! The first member of a cluster that has grown often lists only itself. If it loses its disk, nothing in its settings keeps it
//! from forming a second, empty cluster. But its former peers are dialling it. So it listens for a moment before it forms a
//! cluster alone, and joins theirs if it is claimed.
//!
//! An empty disk at a new address is dialled by no one. It is claimed by the members that it dials itself.
//!
//! A claim may come too late, for example after a partition. The new cluster may have acknowledged writes by then, so only an
//! operator can discard it. It is *contested*, and serves nothing for as long as the claims go on.

use std::time::Duration;

use raft_core::{ClusterId, Instant, NodeId};

use crate::observe::event::NodeEvent;
use crate::replica::shared::{Formed, Shared};

/// The least of [`claim_wait`]. Former peers that are near dial a server several times in this period.
pub const CLAIM_WAIT: Duration = Duration::from_millis(400);
/// How long a claim counts. A peer repeats it at least every second and a half.
const VALID_FOR: Duration = Duration::from_secs(5);
/// A cluster that has been written to for longer is no accident: its address has merely belonged to another one before.
const MAX_CONTESTED_AGE: Duration = Duration::from_secs(600);

/// How many terms a restored cluster skips: more than the old one can have used after its backup.
pub const TERM_JUMP: u64 = 1_000_000;

/// How long a server listens before it forms a cluster alone. An election timeout is ten round trips between voters, which leaves
/// time for a refused attempt and a handshake.
#[must_use]
pub fn claim_wait(election_timeout_min: Duration) -> Duration {
    CLAIM_WAIT.max(election_timeout_min)
}

/// A cluster that this server does not belong to has a member at its address, with another disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claim {
    /// That cluster.
    pub cluster: ClusterId,
    /// The node ID of that member.
    pub id: NodeId,
}

/// Whether this server's cluster is contested.
#[derive(Debug, Default)]
pub(in crate::replica) struct Contest {
    /// When the latest claim ends.
    until: Instant,
}

impl Contest {
    pub(in crate::replica) fn is_on(&self, now: Instant) -> bool {
        now < self.until
    }

    /// Handles a claim on a server that has formed.
    pub(in crate::replica) fn handle_claim(&mut self, shared: &mut Shared, Claim { cluster, id }: Claim) {
        if !shared.formed.as_ref().is_some_and(may_be_an_accident) {
            return;
        }
        if !self.is_on(shared.now) {
            shared.events.push(NodeEvent::Contested { cluster, id });
        }
        self.until = shared.now.after(VALID_FOR);
    }
}

/// Whether the cluster was formed alone and empty a short time ago, and has not grown.
fn may_be_an_accident(Formed { initial, raft, .. }: &Formed) -> bool {
    let is_alone = initial.members().count() == 1 && raft.configuration().members().count() == 1;
    // Only a cluster that is created from an existing state begins above level 0, or in so high a term. It must outlast the nodes of
    // the old one.
    let is_restored = initial.feature_level() > 0 || raft.term().0 >= TERM_JUMP;
    // A contested cluster appends nothing, so it does not age.
    let end = raft.describe_snapshot(raft.log().last_index());
    let is_young = end.is_none_or(|end| Duration::from_nanos(end.stamp.0) < MAX_CONTESTED_AGE);
    is_alone && !is_restored && is_young
}
