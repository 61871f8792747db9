//! The client's random numbers, and its pauses between attempts.

use std::time::Duration;

use raft_net::Backoff;
use rand_core::Rng;
use rand_pcg::Pcg64Mcg;

/// The first pause: "no leader" is often true for one round trip only.
const FIRST: Duration = Duration::from_millis(10);

/// The longest pause: how long a client may sleep after a leader was elected.
const LONGEST: Duration = Duration::from_millis(50);

/// The pauses of one operation.
pub(crate) const BACKOFF: Backoff = Backoff::new(FIRST, LONGEST, 100);

/// The client's random numbers, for pauses and client IDs. Not for secrets.
#[derive(Debug)]
pub(crate) struct Random(Pcg64Mcg);

impl Random {
    pub(crate) fn new(seed: u128) -> Self {
        Self(Pcg64Mcg::new(seed))
    }

    pub(crate) fn bits(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// A number below `limit`, which is not 0.
    pub(crate) fn below(&mut self, limit: usize) -> usize {
        usize::try_from(self.bits() % limit as u64).unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_to_a_limit_and_keep_half_of_their_length() {
        let mut random = Random::new(7);
        let mut backoff = BACKOFF;
        let mut full = FIRST;
        for _ in 0..1_000 {
            let pause = backoff.pause(random.bits());
            assert!((full / 2..=full).contains(&pause), "{pause:?} of {full:?}");
            full = (full * 2).min(LONGEST);
        }
    }

    #[test]
    fn two_clients_do_not_pause_in_step() {
        let pauses = |seed| {
            let (mut random, mut backoff) = (Random::new(seed), BACKOFF);
            (0..8).map(|_| backoff.pause(random.bits())).collect::<Vec<_>>()
        };
        assert_ne!(pauses(1), pauses(2));
        assert_eq!(pauses(1), pauses(1));
    }
}
