//! Pauses between attempts: growing, and random, so that a thousand clients of a dead leader do not all return in the
//! same millisecond.

use std::time::Duration;

/// Exponential backoff with jitter. It draws no random numbers itself, so that a simulator can run it.
#[derive(Clone, Copy, Debug)]
pub struct Backoff {
    next: Duration,
    longest: Duration,
    most_percent: u32,
}

impl Backoff {
    /// Creates pauses that double from `first` to `longest`. Each lasts from half of that to `most_percent` of it.
    #[must_use]
    pub const fn new(first: Duration, longest: Duration, most_percent: u32) -> Self {
        Self { next: first, longest, most_percent }
    }

    /// Returns the next pause, given 64 random bits.
    pub fn pause(&mut self, random: u64) -> Duration {
        let (least, most) = (self.next / 2, self.next.saturating_mul(self.most_percent) / 100);
        self.next = self.next.saturating_mul(2).min(self.longest);
        let choices = u64::try_from(most.saturating_sub(least).as_micros() + 1).unwrap_or(u64::MAX);
        most - Duration::from_micros(random % choices)
    }
}
