//! The time at which keys expire. One wrong clock must not delete them, so the voters' clocks outvote it.
//!
//! A node uses its own wall clock, unless a majority of the voters is more than [`TOLERANCE`] to one side of it. It then uses the
//! median. This module only decides: its driver reads the clocks, and asks the other voters for theirs. Applying an entry does not
//! depend on it.
//!
//! A wall clock is remembered by its *origin*: what it showed when this node's monotonic clock was at zero. An origin stays the same
//! until its clock is set. So a jump of the own clock is outvoted before anybody is asked, and a voter that is down keeps its vote.
//!
//! While the clocks that were heard are no majority for any time, a node takes the first of these that one of them still shows:
//!
//! 1. the time that it has last seen a majority for;
//! 2. the time that another voter has seen a majority for, which helps a node that has just started;
//! 3. the median, and of two the earlier one, which expires no key that exists.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

/// Clocks that differ by no more than this agree. NTP does far better, and no node needs to measure more exactly.
pub const TOLERANCE: Duration = Duration::from_secs(1);

/// The clocks of this node at one moment.
#[derive(Clone, Copy, Debug)]
pub struct Reading {
    /// The time since 1970.
    pub wall: Duration,
    /// The time since any fixed moment.
    pub monotonic: Duration,
}

/// What another voter has answered.
#[derive(Clone, Debug)]
pub struct Answer {
    /// From the question to the answer, on this node's monotonic clock.
    pub during: RangeInclusive<Duration>,
    /// What its wall clock has shown at some moment of that.
    pub wall: RangeInclusive<Duration>,
    /// Its [`AgreedClock::confirmed_time`] at that moment.
    pub confirmed_time: Option<Duration>,
}

/// In nanoseconds since 1970. It is negative for a clock that shows less than the monotonic one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Origin(i128);

impl Origin {
    fn of(Reading { wall, monotonic }: Reading) -> Self {
        Self(wall.as_nanos() as i128 - monotonic.as_nanos() as i128)
    }

    fn time_at(self, monotonic: Duration) -> Duration {
        let nanoseconds = (self.0 + monotonic.as_nanos() as i128).clamp(0, u64::MAX.into());
        Duration::from_nanos(nanoseconds as u64)
    }

    fn is_far_ahead_of(self, other: Self) -> bool {
        self.0 - other.0 > TOLERANCE.as_nanos() as i128
    }

    fn agrees_with(self, other: Self) -> bool {
        !self.is_far_ahead_of(other) && !other.is_far_ahead_of(self)
    }
}

impl Reading {
    /// Whether the wall clock was set since `earlier`, or the machine has slept.
    #[must_use]
    pub fn has_jumped_since(self, earlier: Self) -> bool {
        !Origin::of(self).agrees_with(Origin::of(earlier))
    }
}

#[derive(Clone, Copy, Debug)]
struct Vote {
    clock: Origin,
    confirmed: Option<Origin>,
}

#[derive(Clone, Copy, Debug, Default)]
enum Decision {
    /// No other voter has a say, or none was heard yet.
    #[default]
    OwnClock,
    /// A majority is for this time, or has been.
    Confirmed(Origin),
    /// The best guess until more clocks are heard.
    Presumed(Origin),
}

/// What one node knows about the voters' clocks, and the time that follows from it.
#[derive(Debug, Default)]
pub struct AgreedClock {
    /// Of the other voters.
    votes: BTreeMap<u64, Vote>,
    decision: Decision,
    is_sole_voter: bool,
    has_heard_majority: bool,
}

impl AgreedClock {
    /// The time since 1970 for deadlines.
    #[must_use]
    pub fn time(&self, now: Reading) -> Duration {
        match self.decision {
            Decision::Confirmed(agreed) | Decision::Presumed(agreed)
                if !self.is_sole_voter && !agreed.agrees_with(Origin::of(now)) =>
            {
                agreed.time_at(now.monotonic)
            }
            Decision::OwnClock | Decision::Confirmed(_) | Decision::Presumed(_) => now.wall,
        }
    }

    /// The same, if a majority is for it or has been.
    #[must_use]
    pub fn confirmed_time(&self, now: Reading) -> Option<Duration> {
        matches!(self.decision, Decision::Confirmed(_)).then(|| self.time(now))
    }

    /// Whether enough clocks were heard for a leader to execute commands. It is in contact with a majority, so it can hear them.
    #[must_use]
    pub const fn has_heard_majority(&self) -> bool {
        self.has_heard_majority
    }

    /// Notes the answer of member `id`. It counts from the next [`Self::decide`] on.
    pub fn note_answer(&mut self, id: u64, answer: &Answer, now: Reading) {
        let origins = |wall: &RangeInclusive<Duration>| {
            let least = Origin::of(Reading { wall: *wall.start(), monotonic: *answer.during.end() });
            let most = Origin::of(Reading { wall: *wall.end(), monotonic: *answer.during.start() });
            (least, most)
        };
        let own = Origin::of(now);

        // An answer only bounds a clock. A slow one must neither outvote this node nor undo what a quick one has shown.
        let (least, most) = origins(&answer.wall);
        let presumed = self.votes.get(&id).map_or(own, |vote| vote.clock);
        let clock = presumed.clamp(least, most);

        let confirmed = answer.confirmed_time.map(|time| {
            let (least, most) = origins(&(time..=time));
            clock.clamp(least, most)
        });
        self.votes.insert(id, Vote { clock, confirmed });
    }

    /// Decides again. This node is `own_id`, and need not be among the `voters`.
    pub fn decide(&mut self, own_id: u64, voters: &BTreeSet<u64>, now: Reading) {
        self.votes.retain(|id, _| voters.contains(id));
        let own = Origin::of(now);
        let majority = voters.len() / 2 + 1;

        let mut clocks = Vec::from_iter(self.votes.values().map(|vote| vote.clock));
        clocks.extend(voters.contains(&own_id).then_some(own));
        clocks.sort_unstable();
        self.is_sole_voter = voters.iter().eq([&own_id]);
        self.has_heard_majority = clocks.len() >= majority;

        let Some(&median) = clocks.get(clocks.len().saturating_sub(1) / 2) else { return };
        // The clocks that were not heard could not move the median far, whatever they show.
        let not_ahead = clocks.iter().filter(|clock| !clock.is_far_ahead_of(median)).count();
        let not_behind = clocks.iter().filter(|clock| !median.is_far_ahead_of(**clock)).count();
        let has_majority = not_ahead.min(not_behind) >= majority;

        // Among clocks that agree, the own one is the most exact.
        let prefer_own = |agreed: Origin| if agreed.agrees_with(own) { own } else { agreed };
        self.decision = if has_majority {
            Decision::Confirmed(prefer_own(median))
        } else if let Some(earlier) = self.confirmed_earlier(&clocks) {
            Decision::Confirmed(prefer_own(earlier))
        } else {
            Decision::Presumed(prefer_own(median))
        };
    }

    /// The time that this node or another has seen a majority for, if one of the `clocks` still shows it.
    fn confirmed_earlier(&self, clocks: &[Origin]) -> Option<Origin> {
        let here = match self.decision {
            Decision::Confirmed(agreed) => Some(agreed),
            Decision::OwnClock | Decision::Presumed(_) => None,
        };
        let elsewhere = self.votes.values().filter_map(|vote| vote.confirmed);

        let is_shown = |agreed: &Origin| clocks.iter().any(|clock| clock.agrees_with(*agreed));
        here.into_iter().chain(elsewhere).find(is_shown)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRUE_TIME_MS: i64 = 1_700_000_000_000;
    const DAY_MS: i64 = 86_400_000;

    fn wall(error_ms: i64) -> Duration {
        Duration::from_millis((TRUE_TIME_MS + error_ms) as u64)
    }

    /// Node 1 of a cluster. All times are errors: how far a clock is ahead of the true time.
    struct Node {
        clock: AgreedClock,
        voters: BTreeSet<u64>,
        own_ms: i64,
    }

    impl Node {
        fn of(voters: u64, own_ms: i64) -> Self {
            let mut node = Self { clock: AgreedClock::default(), voters: (1..=voters).collect(), own_ms };
            node.decide();
            node
        }

        fn now(&self) -> Reading {
            Reading { wall: wall(self.own_ms), monotonic: Duration::from_secs(60) }
        }

        fn decide(&mut self) {
            self.clock.decide(1, &self.voters, self.now());
        }

        fn hear_within(&mut self, took: Duration, id: u64, clock_ms: i64, confirmed_ms: Option<i64>) -> &mut Self {
            let now = self.now();
            let answer = Answer {
                during: now.monotonic - took..=now.monotonic,
                wall: wall(clock_ms) - took / 2..=wall(clock_ms) - took / 2,
                confirmed_time: confirmed_ms.map(wall),
            };
            self.clock.note_answer(id, &answer, now);
            self.decide();
            self
        }

        fn hear(&mut self, id: u64, clock_ms: i64) -> &mut Self {
            self.hear_within(Duration::ZERO, id, clock_ms, None)
        }

        fn error_ms(&self) -> i64 {
            self.clock.time(self.now()).as_millis() as i64 - TRUE_TIME_MS
        }
    }

    #[test]
    fn the_own_clock_counts_unless_a_majority_is_far_to_one_side() {
        for (own, [second, third], expected) in [
            (900, [0, 0], 900),
            (0, [DAY_MS, 500], 0),
            (0, [-DAY_MS, 500], 0),
            (0, [-DAY_MS, DAY_MS], 0),
            (1_001, [0, 0], 0),
            (DAY_MS, [0, 20], 20),
            (-DAY_MS, [0, 20], 0),
            (-TRUE_TIME_MS, [0, 0], 0),
        ] {
            assert_eq!(Node::of(3, own).hear(2, second).hear(3, third).error_ms(), expected, "{own}");
        }
    }

    #[test]
    fn a_jump_is_outvoted_before_anybody_is_asked_and_by_a_voter_that_is_down() {
        for (voters, jump_ms) in [(2, DAY_MS), (2, -DAY_MS), (3, DAY_MS), (3, -DAY_MS)] {
            let mut node = Node::of(voters, 0);
            node.hear(2, 0).hear(3, 0).own_ms = jump_ms;
            assert_eq!(node.error_ms(), 0);
            assert_eq!(node.hear(2, 0).error_ms(), 0);
        }
    }

    #[test]
    fn clocks_that_are_set_together_are_followed() {
        for (voters, step_ms) in [(2, DAY_MS), (2, -DAY_MS), (3, DAY_MS), (3, -DAY_MS)] {
            let mut node = Node::of(voters, 0);
            node.hear(2, 0).hear(3, 0).own_ms = step_ms;
            assert_eq!(node.hear(2, step_ms).error_ms(), step_ms);
        }
    }

    #[test]
    fn a_sole_voter_waits_for_nobody_and_follows_its_clock() {
        let mut node = Node::of(1, 0);
        assert!(node.clock.has_heard_majority());
        node.hear(2, 0).hear(3, 0).own_ms = DAY_MS;
        assert_eq!(node.error_ms(), DAY_MS, "learners have no vote");

        node.decide();
        node.voters.insert(2);
        assert_eq!(node.hear(2, 0).error_ms(), DAY_MS, "one new voter does not change the time");
    }

    #[test]
    fn a_node_that_starts_while_a_voter_is_down_takes_the_time_that_the_other_has_confirmed() {
        for wrong_ms in [DAY_MS, -DAY_MS] {
            let mut node = Node::of(3, wrong_ms);
            assert!(!node.clock.has_heard_majority());
            assert_eq!(node.hear_within(Duration::ZERO, 2, 0, Some(0)).error_ms(), 0);
            assert!(node.clock.has_heard_majority());

            assert_eq!(Node::of(3, 0).hear_within(Duration::ZERO, 2, wrong_ms, Some(0)).error_ms(), 0);
        }
    }

    #[test]
    fn without_any_majority_no_clock_that_is_ahead_counts_and_nothing_is_passed_on() {
        assert_eq!(Node::of(3, 0).hear(2, DAY_MS).error_ms(), 0);
        assert_eq!(Node::of(5, -DAY_MS).hear(2, 0).hear(3, 0).error_ms(), 0);

        let mut node = Node::of(3, DAY_MS);
        assert_eq!(node.hear(2, 0).error_ms(), 0);
        assert_eq!(node.clock.confirmed_time(node.now()), None);
    }

    #[test]
    fn a_slow_answer_moves_no_time() {
        let slow = Duration::from_secs(4);
        assert_eq!(Node::of(3, 0).hear_within(slow, 2, 0, None).hear_within(slow, 3, 0, None).error_ms(), 0);

        let mut wrong = Node::of(3, DAY_MS);
        wrong.hear(2, 0).hear(3, 0);
        assert_eq!(wrong.hear_within(slow, 2, 0, None).hear_within(slow, 3, 0, None).error_ms(), 0);
    }
}
