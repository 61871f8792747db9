//! Read leases: a leader answers reads without a read round (LeaseGuard: Davis, Demirbas, Deng, SIGMOD'26; §6.4.1 has
//! an older form, which restricts votes).
//!
//! Owns how long a leader can answer reads from its own state, and how long a new leader defers commits. Does not own
//! the length of leases ([`crate::Configuration::read_lease`]) or reads with a round (`reads`).
//!
//! - **The log is the lease.** After a leader has committed an entry of its own term, it answers reads until one lease
//!   after it *created* that entry, by its own clock.
//! - **A new leader waits.** It has that entry (Leader Completeness, §3.6.3), and got it after it was created. It
//!   appends entries at once, but commits none until one lease, plus a quarter for a faster clock ([`with_drift`]),
//!   after its log last grew by an entry of an earlier term. Until then the old leader knows everything that is
//!   committed, and its answers are up to date.
//! - **A new lease length** is a configuration. These change one at a time, after an entry of the leader's term is
//!   committed, when all leases of earlier leaders have expired. The leader that appends one has no lease
//!   until an entry at or after it is committed. So no leader's log names a shorter lease than one that is still valid.
//! - **A transfer releases the lease.** The leader names the end of its log to its transfer target. Entries up to there
//!   grant it no lease any more, even if the transfer fails. A new leader without later entries need not wait.
//!
//! Leases need clocks that also count while a machine sleeps, and that run at about the same rate. Nothing else here
//! does.

use core::time::Duration;

use crate::entry::Payload;
use crate::replication;
use crate::role::{Leader, Lease};
use crate::shared::Shared;
use crate::types::{Instant, LogIndex, LogPosition};

/// How long another server's lease can last by this server's clock. Common time services correct a clock by at most a
/// twelfth of its rate, so that two clocks differ by less than a fifth.
fn with_drift(lease: Duration) -> Duration {
    lease + lease / 4
}

/// The lease of a new leader that has appended nothing yet.
pub(crate) fn of_new_leader(shared: &Shared) -> Lease {
    let may_run = shared.log.last_position() > shared.released;
    let lease = shared.membership.current().read_lease().filter(|_| may_run);

    let until = lease.map(|lease| shared.log_last_grew.after(with_drift(lease)));
    Lease { defers_until: until.filter(|until| *until > shared.now), released: LogIndex(0) }
}

/// Until when this leader can answer reads from its committed state; `None` if no entry grants a lease.
pub(crate) fn valid_until(shared: &Shared, leader: &Leader) -> Option<Instant> {
    let lease = shared.membership.current().read_lease()?;

    let granting = shared.commit_index();
    let is_granted = granting >= leader.first_index_of_term
        && granting >= shared.membership.index()
        && granting > leader.lease.released;

    let created = leader.moment_of(shared.log.stamp(granting)?);
    is_granted.then(|| created.after(lease))
}

/// Renews the lease with a no-op once half of it has passed, if nothing else is about to be committed. Without lease
/// reads nothing is written.
pub(crate) fn handle_lease_used(shared: &mut Shared, leader: &mut Leader) {
    let Some(lease) = shared.membership.current().read_lease() else { return };

    let is_fresh = valid_until(shared, leader).is_some_and(|until| shared.now.after(lease / 2) < until);
    let is_idle = shared.commit_index() == shared.log.last_index() && leader.transfer.is_none();
    if !is_fresh && is_idle {
        replication::append(shared, leader, [Payload::Noop]);
        replication::send_entries_to_all(shared, leader);
    }
}

/// Releases the lease for a transfer target.
///
/// Returns the position up to which entries grant no lease to any server; the origin if there are no leases, or if an
/// earlier leader's may still be valid.
pub(crate) fn release(shared: &Shared, leader: &mut Leader) -> LogPosition {
    let has_leases = shared.membership.current().read_lease().is_some();
    if !has_leases || shared.commit_index() < leader.first_index_of_term {
        return LogPosition::ORIGIN;
    }

    leader.lease.released = shared.log.last_index();
    shared.log.last_position()
}
