//! The pauses of a link between two attempts to connect.

use std::time::Duration;

use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;

use crate::backoff::Backoff;

/// The first pause. A restarted server is reached again at once.
const FIRST: Duration = Duration::from_millis(10);
/// The longest pause.
const LONGEST: Duration = Duration::from_secs(1);
const BACKOFF: Backoff = Backoff::new(FIRST, LONGEST, 150);

/// Pauses that double up to a second, with a jitter of ±50 %.
#[derive(Debug)]
pub(super) struct Pauses {
    backoff: Backoff,
    generator: Pcg64Mcg,
}

impl Pauses {
    pub(super) fn new(seed: u64) -> Self {
        Self { backoff: BACKOFF, generator: Pcg64Mcg::seed_from_u64(seed) }
    }

    /// Returns the pause after an attempt, given how long its connection lasted, if there was one.
    ///
    /// Only a connection that lasted for the longest pause resets the pauses: a peer that accepts and closes at once
    /// must not be dialled every 10 ms.
    pub(super) fn pause_after(&mut self, lasted: Option<Duration>) -> Duration {
        if lasted.is_some_and(|lasted| lasted >= LONGEST) {
            self.backoff = BACKOFF;
        }
        self.backoff.pause(self.generator.next_u64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pauses(seed: u64, lasted: Option<Duration>, count: usize) -> Vec<Duration> {
        let mut backoff = Pauses::new(seed);
        (0..count).map(|_| backoff.pause_after(lasted)).collect()
    }

    #[test]
    fn pauses_grow_to_a_second() {
        let mut middle = FIRST;
        for pause in pauses(1, None, 100) {
            assert!(pause >= middle / 2 && pause <= middle * 3 / 2, "{pause:?} is not about {middle:?}");
            middle = (middle * 2).min(LONGEST);
        }
    }

    #[test]
    fn a_short_connection_does_not_reset_the_pauses() {
        let lasted = Some(LONGEST - Duration::from_millis(1));
        assert_eq!(pauses(2, lasted, 20), pauses(2, None, 20));
    }

    #[test]
    fn a_long_connection_resets_the_pauses() {
        assert!(pauses(3, Some(LONGEST), 20).iter().all(|&pause| pause <= FIRST * 3 / 2));
    }

    #[test]
    fn two_links_have_different_pauses() {
        assert_ne!(pauses(4, None, 20), pauses(5, None, 20));
        assert_eq!(pauses(4, None, 20), pauses(4, None, 20));
    }
}
