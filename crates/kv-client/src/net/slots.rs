//! How many requests a connection has in flight. A flood of writes or of reads leaves room for all others.

use tokio::sync::Semaphore;

use crate::config::MAX_IN_FLIGHT;

/// The room that writes leave on a connection, and so do reads.
const RESERVED_SLOTS: usize = 32;

/// What a request may wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// It waits behind earlier writes, and is refused when little of its time is left.
    Write,
    /// It may release a lock. It keeps its place among the writes, which it may undo, but waits until its deadline.
    Deletion,
    /// It waits behind earlier reads.
    Read,
    /// A read of the server's own state. For a gateway, it does not wait behind the reads that need a leader.
    LocalRead,
    /// A small request that waits for neither: a renewal, a revocation, or a question about the cluster.
    Control,
}

#[derive(Debug)]
pub(crate) struct Slots {
    /// Every request needs one of these, after one of its kind.
    pub(crate) all: Semaphore,
    writes: Semaphore,
    reads: Semaphore,
    /// Only for a gateway. On other connections, reads must leave room in `all` together.
    local_reads: Option<Semaphore>,
}

impl Slots {
    /// `is_relayed`: the connection of a gateway. Its writes wait at the node alone, which can tell its clients apart.
    /// Its reads keep their limit, which bounds the memory for their responses.
    pub(crate) fn new(is_relayed: bool) -> Self {
        let all = if is_relayed { Semaphore::MAX_PERMITS } else { MAX_IN_FLIGHT };

        Self {
            all: Semaphore::new(all),
            writes: Semaphore::new(all - RESERVED_SLOTS),
            reads: Semaphore::new(MAX_IN_FLIGHT - RESERVED_SLOTS),
            local_reads: is_relayed.then(|| Semaphore::new(MAX_IN_FLIGHT - RESERVED_SLOTS)),
        }
    }

    pub(crate) fn of(&self, kind: Kind) -> Option<&Semaphore> {
        match kind {
            Kind::Write | Kind::Deletion => Some(&self.writes),
            Kind::Read => Some(&self.reads),
            Kind::LocalRead => self.local_reads.as_ref().or(Some(&self.reads)),
            Kind::Control => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_local_reads_of_a_gateway_have_slots_of_their_own() {
        for is_relayed in [false, true] {
            let slots = Slots::new(is_relayed);
            let _waiting: Vec<_> = std::iter::from_fn(|| slots.reads.try_acquire().ok()).collect();

            assert_eq!(slots.of(Kind::LocalRead).unwrap().try_acquire().is_ok(), is_relayed);
        }
    }
}
