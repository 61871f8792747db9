//! The [proofs](crate::dependency) of an epoch: which are wanted, when the state is read for one, and for how long one is recent.
//!
//! A proof takes a round trip to a majority. Where that is long, reads overlap so that none waits for an earlier one, and the latest
//! proof is renewed before it is too old. Where it is short, neither would be worth its messages.

use std::collections::BTreeMap;
use std::time::Duration;

/// Two thirds of the default election timeout.
const DEFAULT_LIFETIME: Duration = Duration::from_millis(100);
/// A reply may wait this long for the sake of fewer reads.
const NEGLIGIBLE: Duration = Duration::from_millis(5);
/// So many reads may be in flight. They are spread over a round trip, so a reply waits for at most that share of one more.
const MAX_READS: u32 = 10;

/// A read or a commit that has begun.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Proof {
    number: u64,
    began_at: Duration,
}

#[derive(Debug)]
pub(crate) struct Proofs {
    /// For so long after a proof has begun, replies that depend on no data need none.
    lifetime: Duration,
    /// The numbers of the last proof that has begun, the last that a reply waits for, and the last that has succeeded.
    last: u64,
    wanted: u64,
    reached: u64,
    /// When that one began, and how long it took.
    proven_at: Option<Duration>,
    round_trip: Duration,
    /// Those in flight, by the number of their request.
    reads: BTreeMap<u64, Proof>,
    last_read: u64,
}

impl Proofs {
    pub(crate) const fn new() -> Self {
        Self {
            lifetime: DEFAULT_LIFETIME,
            last: 0,
            wanted: 0,
            reached: 0,
            proven_at: None,
            round_trip: Duration::ZERO,
            reads: BTreeMap::new(),
            last_read: 0,
        }
    }

    /// The followers that have confirmed a proof vote for nobody else within this time, so none is elected while it is recent.
    pub(crate) fn set_election_timeout(&mut self, minimum: Duration) {
        self.lifetime = minimum * 2 / 3;
    }

    pub(crate) const fn next_number(&self) -> u64 {
        self.last + 1
    }

    pub(crate) const fn reached(&self) -> u64 {
        self.reached
    }

    /// How long the latest proof took. A stall is no distance, so this stays below the election timeout.
    pub(crate) fn round_trip(&self) -> Duration {
        self.round_trip.min(self.lifetime)
    }

    pub(crate) const fn is_awaited(&self) -> bool {
        self.wanted > self.reached
    }

    pub(crate) fn has_recent(&self, now: Duration) -> bool {
        self.proven_at.is_some_and(|proven_at| now < proven_at + self.lifetime)
    }

    pub(crate) fn want(&mut self, number: u64) {
        self.wanted = self.wanted.max(number);
    }

    pub(crate) const fn begin(&mut self, now: Duration) -> Proof {
        self.last += 1;
        Proof { number: self.last, began_at: now }
    }

    pub(crate) fn complete(&mut self, proof: Proof, now: Duration) {
        if proof.number > self.reached {
            self.reached = proof.number;
            self.proven_at = Some(proof.began_at);
            self.round_trip = now.saturating_sub(proof.began_at);
        }
    }

    /// When the state should be read next, unless an answer comes first.
    pub(crate) fn next_read_at(&self) -> Option<Duration> {
        let Some(latest) = self.reads.values().next_back() else {
            return if self.is_awaited() { Some(Duration::ZERO) } else { self.renewal_at() };
        };
        let is_covered = !self.is_awaited() || latest.number >= self.wanted;
        let has_room = self.reads.len() < MAX_READS as usize;
        let pause = (self.round_trip() / MAX_READS).max(NEGLIGIBLE);
        (!is_covered && has_room).then(|| latest.began_at + pause)
    }

    fn renewal_at(&self) -> Option<Duration> {
        let half_life = self.lifetime / 2;
        // A slower one would come too late, and the next would be due at once.
        let is_worthwhile = NEGLIGIBLE < self.round_trip && self.round_trip < half_life;
        self.proven_at.filter(|_| is_worthwhile).map(|proven_at| proven_at + half_life)
    }

    /// Returns the number of a new read, if one is due.
    pub(crate) fn begin_read(&mut self, now: Duration) -> Option<u64> {
        self.next_read_at().filter(|due| now >= *due)?;
        let proof = self.begin(now);
        self.last_read += 1;
        self.reads.insert(self.last_read, proof);
        Some(self.last_read)
    }

    /// Returns the proof that a read is if it has succeeded.
    pub(crate) fn end_read(&mut self, number: u64) -> Option<Proof> {
        self.reads.remove(&number)
    }
}
