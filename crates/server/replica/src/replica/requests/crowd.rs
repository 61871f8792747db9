//! The one rule for a crowd: when lots replace the order of arrival (ADR 0070).
//!
//! The order of arrival fails if a turn for each sender takes longer than their timeout. Each is served just as it gives
//! up, and those who are refused together return together, and are the last ones again.
//!
//! The sign of that is a *loss*: a sender runs out of time or leaves when its turn is next. A pause causes one wave of
//! losses, and an impatient client one loss at a time. Only a crowd loses several senders, and then the next wave too.

use raft_core::Instant;
use xxhash_rust::xxh3::xxh3_64;

/// A lottery lasts so many times as long as a lost sender has waited. Then the order of arrival shows whether the crowd is
/// still too large.
const LOTTERY_WAITS: u32 = 5;

#[derive(Debug, Default)]
pub(super) struct Crowd {
    /// The latest wave has the senders that arrived before this time. A lottery belongs to the wave before it, so that the
    /// losses which it causes do not prolong it.
    wave_end: Instant,
    lost_in_wave: usize,
}

impl Crowd {
    pub(super) fn has_lottery(&self, now: Instant) -> bool {
        now < self.wave_end
    }

    /// Notes that so many senders were lost at once. The one whose turn was next had `arrived` at this time.
    pub(super) fn note_loss(&mut self, now: Instant, arrived: Instant, senders: usize) {
        if arrived < self.wave_end {
            self.lost_in_wave += senders;
            return;
        }

        let waited = now.since(arrived);
        let is_next_wave = arrived.since(self.wave_end) < waited;

        if is_next_wave && self.lost_in_wave > 1 {
            self.wave_end = now.after(waited * LOTTERY_WAITS);
        } else {
            *self = Self { wave_end: now, lost_in_wave: senders };
        }
    }
}

/// The lot with this number, from 0 to `cost`. It looks random, and yet a simulation can be repeated.
pub(super) fn lot(number: u64, cost: u64) -> u64 {
    xxh3_64(&number.to_le_bytes()) % (cost + 1)
}
