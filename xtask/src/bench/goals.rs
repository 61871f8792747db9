//! The goals, as ratios within one run. The page shows which are reached.

use super::part::Part;
use super::results::Results;
use super::system::System;

/// One goal.
pub(crate) struct Goal {
    pub(crate) says: &'static str,
    pub(crate) part: Part,
    at: u64,
    figure: &'static str,
    limit: Limit,
}

/// What the goal requires of its figure.
#[derive(Clone, Copy)]
enum Limit {
    /// The median is at least so many times etcd's best round.
    TimesBest(f64),
    /// The median is at least so many times etcd's median.
    TimesMedian(f64),
    /// The median is at most this share of etcd's best round.
    ShareOfBest(f64),
    /// The median is at most this share of etcd's median.
    ShareOfMedian(f64),
    /// The worst is at most this share of etcd's worst.
    ShareOfWorst(f64),
    /// The median is at most so many times the lower bound of the same run.
    TimesFloor(f64),
    /// The median is at most this.
    AtMost(f64),
}

/// How a goal compares with the results.
pub(crate) struct Outcome {
    pub(crate) wanted: String,
    pub(crate) found: String,
    /// The ratio of the medians. A machine drifts between rounds, so the best round may be luck.
    pub(crate) of_medians: Option<f64>,
    pub(crate) is_reached: bool,
}

const fn goal(says: &'static str, part: Part, at: u64, figure: &'static str, limit: Limit) -> Goal {
    Goal { says, part, at, figure, limit }
}

/// Bytes to disk that a put may cost on three nodes: three times key, value and 64 bytes.
const LOG_BYTES: f64 = 3.0 * (16.0 + 128.0 + 64.0);
const MILLION: u64 = 1_000_000;

/// All goals.
pub(crate) const GOALS: &[Goal] = &[
    goal("writes a second, 1 in flight", Part::Put, 1, "ops_per_s", Limit::TimesMedian(2.5)),
    goal("p50 of a write, 1 in flight", Part::Put, 1, "p50_us", Limit::TimesFloor(1.3)),
    goal("writes a second, 64 in flight", Part::Put, 64, "ops_per_s", Limit::TimesMedian(9.0)),
    goal("writes a second, 256 in flight", Part::Put, 256, "ops_per_s", Limit::TimesMedian(12.0)),
    goal("writes a second, 1,024 in flight", Part::Put, 1_024, "ops_per_s", Limit::TimesMedian(12.0)),
    goal("p99 of a write, 256 in flight", Part::Put, 256, "p99_us", Limit::ShareOfMedian(0.1)),
    goal("server CPU a write, 1,024 in flight", Part::Put, 1_024, "servers.cpu_us_per_op", Limit::ShareOfMedian(0.075)),
    goal("memory of a node, 1,024 in flight", Part::Put, 1_024, "servers.resident_bytes", Limit::ShareOfMedian(1.2)),
    goal("bytes to disk a write, 1,024 in flight", Part::Put, 1_024, "servers.disk_bytes_per_op", Limit::AtMost(900.0)),
    goal(
        "bytes to the logs a write, 1,024 in flight",
        Part::Put,
        1_024,
        "servers.log_bytes_per_op",
        Limit::AtMost(LOG_BYTES),
    ),
    goal("linearizable reads a second, 256 in flight", Part::Get, 256, "ops_per_s", Limit::TimesBest(20.0)),
    goal("linearizable reads a second, 1,024 in flight", Part::Get, 1_024, "ops_per_s", Limit::TimesBest(25.0)),
    goal("p50 of a linearizable read, 1 in flight", Part::Get, 1, "p50_us", Limit::ShareOfBest(1.0 / 3.0)),
    goal("90/10 mix a second, 1,024 in flight", Part::Mix, 1_024, "ops_per_s", Limit::TimesBest(20.0)),
    goal("the leader is killed, median", Part::Failover, 1, "longest_gap_ms", Limit::ShareOfMedian(1.0 / 3.0)),
    goal("the leader is killed, worst", Part::Failover, 1, "longest_gap_ms", Limit::ShareOfWorst(1.0 / 3.0)),
    goal("the same at equal timers, median", Part::FailoverEqual, 1, "longest_gap_ms", Limit::ShareOfMedian(1.0)),
    goal("the same at equal timers, worst", Part::FailoverEqual, 1, "longest_gap_ms", Limit::ShareOfWorst(1.0)),
    goal("a follower with a million keys restarts", Part::Million, MILLION, "follower_ms", Limit::ShareOfBest(0.1)),
    goal("a cluster with a million keys restarts", Part::Million, MILLION, "cluster_ms", Limit::ShareOfBest(0.1)),
    goal(
        "memory of a node with a million keys",
        Part::Million,
        MILLION,
        "read.servers.resident_bytes",
        Limit::ShareOfBest(2.0 / 3.0),
    ),
];

impl Goal {
    /// Compares the goal with `results`; `None` if it was not measured.
    pub(crate) fn outcome(&self, results: &Results) -> Option<Outcome> {
        let section = results.0.get(&self.part)?;
        let values = |who: &str| section.values(who, self.at, self.figure);
        let median = |who: &str| section.median(who, self.at, self.figure);
        let etcd = System::Etcd.name();
        // For figures that are better when low, and for those that are better when high.
        let (best_if_low, best_if_high) = (values(etcd).first().copied(), values(etcd).last().copied());
        let ours = median(System::Raftd.name())?;
        let at_most = |share: f64, of: &str, found: f64| Outcome {
            wanted: format!("at most {share:.3} × {of}"),
            found: format!("{found:.3} ×"),
            of_medians: median(etcd).map(|theirs| ours / theirs),
            is_reached: found <= share,
        };
        let at_least = |times: f64, of: &str, found: f64| Outcome {
            wanted: format!("at least {times} × {of}"),
            found: format!("{found:.1} ×"),
            of_medians: median(etcd).map(|theirs| ours / theirs),
            is_reached: found >= times,
        };
        Some(match self.limit {
            Limit::TimesBest(times) => at_least(times, "etcd's best", ours / best_if_high?),
            Limit::TimesMedian(times) => at_least(times, "etcd's median", ours / median(etcd)?),
            Limit::ShareOfBest(share) => at_most(share, "etcd's best", ours / best_if_low?),
            Limit::ShareOfMedian(share) => at_most(share, "etcd's median", ours / median(etcd)?),
            Limit::ShareOfWorst(share) => {
                let worst = values(System::Raftd.name()).last().copied()?;
                at_most(share, "etcd's worst", worst / values(etcd).last()?)
            }
            Limit::TimesFloor(times) => {
                at_most(times, "the floor", ours / section.median("floor", self.at, "floor_us")?)
            }
            Limit::AtMost(most) => Outcome {
                wanted: format!("at most {most:.0}"),
                found: format!("{ours:.0}"),
                of_medians: median(etcd).map(|theirs| ours / theirs),
                is_reached: ours <= most,
            },
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::bench::results::tests::section;

    fn judged(limit: Limit, points: &[(&str, u64, f64)]) -> Option<bool> {
        let results = Results(BTreeMap::from([(Part::Put, section("f", points))]));
        Some(goal("", Part::Put, 1, "f", limit).outcome(&results)?.is_reached)
    }

    #[test]
    fn a_median_is_compared_with_the_best_round_of_the_other_system() {
        let points = [("raftd", 1, 18.0), ("raftd", 1, 20.0), ("raftd", 1, 90.0), ("etcd", 1, 4.0), ("etcd", 1, 10.0)];
        assert_eq!(judged(Limit::TimesBest(2.0), &points), Some(true));
        assert_eq!(judged(Limit::TimesBest(2.1), &points), Some(false));
        assert_eq!(judged(Limit::TimesMedian(2.0), &points), Some(true));
        assert_eq!(judged(Limit::TimesMedian(5.1), &points), Some(false));
        assert_eq!(judged(Limit::ShareOfBest(5.0), &points), Some(true));
        assert_eq!(judged(Limit::ShareOfBest(4.9), &points), Some(false));
        assert_eq!(judged(Limit::ShareOfWorst(8.9), &points), Some(false));
        assert_eq!(judged(Limit::AtMost(20.0), &points), Some(true));
    }

    #[test]
    fn without_both_systems_there_is_no_outcome() {
        assert_eq!(judged(Limit::TimesBest(2.0), &[("raftd", 1, 1.0)]), None);
        assert_eq!(judged(Limit::AtMost(2.0), &[("etcd", 1, 1.0)]), None);
    }
}
