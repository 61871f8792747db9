//! A lease read returns the latest state: while the lease is valid, no leader of a later term commits anything. Clients would
//! have to read at the right moment to notice; here the lease of each leader is checked at each commit, also that of a
//! paused one, which could wake at any moment.

use super::Verdict;
use super::ledger::Ledger;
use super::stalled_leader::Surroundings;

/// Checks the leases of all servers when an entry was committed.
pub(crate) fn check(ledger: &Ledger, surroundings: Surroundings<'_>) -> Verdict {
    let Some(committed) = ledger.last().map(|entry| entry.position) else { return Ok(()) };
    for node in surroundings.nodes.iter().filter(|node| !node.is_stray) {
        let Some(process) = &node.process else { continue };
        let clock = node.clock(process.started, surroundings.now);
        if let Some(term) = process.server.replica().lease(clock)
            && term < committed.term
        {
            return Err(format!("{} has a lease in term {term}, and {committed} is committed", node.id));
        }
    }
    Ok(())
}
