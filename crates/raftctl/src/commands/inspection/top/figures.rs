//! Rates and percentiles, from the differences between two surveys.
//!
//! Each node's own clock measures its interval, so a slow response distorts no rate.

use std::collections::{BTreeMap, VecDeque};

use kv_client::internal::Overview;
use kv_client::{ClusterStatus, NodeReport, NodeStatistics};
use kv_store::protocol::AnnexStatus;

use super::protocol::{Piece, Protocol};

/// How many intervals are kept: one for each column of a very wide chart.
pub(super) const MAX_TREND: usize = 512;

/// Everything that `top` shows.
#[derive(Debug)]
pub(super) struct Figures {
    pub(super) cluster: ClusterStatus,
    statistics: BTreeMap<u64, NodeStatistics>,
    redis: BTreeMap<u64, AnnexStatus>,
    activities: BTreeMap<u64, Activity>,
    /// The activity of all nodes together, the latest first; `None` where no node has reported any.
    pub(super) trend: VecDeque<Option<Activity>>,
    /// Why no node is reachable.
    pub(super) outage: Option<String>,
    pub(super) protocol: Protocol,
}

/// What is known of one node.
#[derive(Clone, Copy)]
pub(super) struct Node<'a> {
    pub(super) report: &'a NodeReport,
    pub(super) statistics: Option<&'a NodeStatistics>,
    /// `None` until the cluster has had a Redis client.
    pub(super) redis: Option<&'a AnnexStatus>,
    /// `None` until there are two samples of one process.
    pub(super) activity: Option<&'a Activity>,
}

/// What happened in one interval.
#[derive(Clone, Debug, Default)]
pub(super) struct Activity {
    pub(super) writes: Rates,
    pub(super) reads: Rates,
    pub(super) fsyncs: Rates,
    pub(super) errors_per_s: f64,
    /// Of one core.
    pub(super) cpu_percent: f64,
}

/// Operations per second, by the upper bound of their latency in nanoseconds.
#[derive(Clone, Debug, Default)]
pub(super) struct Rates(BTreeMap<u64, f64>);

impl Figures {
    pub(super) fn new(survey: Overview) -> Self {
        Self {
            cluster: survey.cluster,
            statistics: survey.statistics,
            redis: survey.redis,
            activities: BTreeMap::new(),
            trend: VecDeque::new(),
            outage: None,
            protocol: Protocol::default(),
        }
    }

    pub(super) fn update(&mut self, survey: Overview) {
        let activity = |(&id, now)| Some((id, Activity::between(self.statistics.get(&id)?, now)?));
        self.activities = survey.statistics.iter().filter_map(activity).collect();
        self.trend.push_front(self.activities.values().cloned().reduce(Activity::plus));
        self.trend.truncate(MAX_TREND);
        self.cluster = survey.cluster;
        self.statistics = survey.statistics;
        self.redis = survey.redis;
        self.outage = None;
    }

    /// Keeps the list of nodes, and nothing that they have reported.
    pub(super) fn note_outage(&mut self, reason: String) {
        let mut cluster = ClusterStatus { leader: None, ..self.cluster.clone() };
        cluster.nodes.iter_mut().for_each(|node| node.status = None);
        self.update(Overview {
            cluster,
            level: None,
            memory: BTreeMap::new(),
            statistics: BTreeMap::new(),
            redis: BTreeMap::new(),
            replication: BTreeMap::new(),
            conditions: BTreeMap::new(),
            foreign_endpoints: BTreeMap::new(),
            rejections: BTreeMap::new(),
        });
        self.outage = Some(reason);
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = Node<'_>> {
        self.cluster.nodes.iter().map(|report| Node {
            report,
            statistics: self.statistics.get(&report.id),
            redis: self.redis.get(&report.id).filter(|redis| redis.is_used()),
            activity: self.activities.get(&report.id),
        })
    }

    /// The logs of the reachable nodes.
    pub(super) fn logs(&self, max_width: usize) -> Vec<Vec<Piece>> {
        let reachable = self.cluster.nodes.iter().filter(|node| node.status.is_some());
        self.protocol.logs(&reachable.map(|node| node.id).collect::<Vec<_>>(), max_width)
    }

    /// The latest activity of all nodes together.
    pub(super) fn total(&self) -> Option<&Activity> {
        self.trend.front()?.as_ref()
    }

    /// The latest Redis data that any node has.
    pub(super) fn redis(&self) -> Option<&AnnexStatus> {
        self.nodes().filter_map(|node| node.redis).max_by_key(|redis| redis.position)
    }

    /// The statistics that describe the store: the leader's, else any.
    pub(super) fn store(&self) -> Option<&NodeStatistics> {
        self.cluster.leader.and_then(|leader| self.statistics.get(&leader)).or(self.statistics.values().next())
    }
}

impl Activity {
    fn between(before: &NodeStatistics, now: &NodeStatistics) -> Option<Self> {
        if before.incarnation != now.incarnation || before.uptime_ms >= now.uptime_ms {
            return None;
        }
        let seconds = (now.uptime_ms - before.uptime_ms) as f64 / 1e3;
        let per_s = |before: u64, now: u64| now.saturating_sub(before) as f64 / seconds;
        let rates = |before: &[(u64, u64)], now: &[(u64, u64)]| {
            Rates(before.iter().zip(now).map(|(&(_, before), &(bound, now))| (bound, per_s(before, now))).collect())
        };
        Some(Self {
            writes: rates(&before.writes, &now.writes),
            reads: rates(&before.reads, &now.reads),
            fsyncs: rates(&before.fsyncs, &now.fsyncs),
            errors_per_s: per_s(before.failed_requests, now.failed_requests),
            cpu_percent: per_s(before.cpu_ms, now.cpu_ms) / 10.0,
        })
    }

    fn plus(self, other: Self) -> Self {
        Self {
            writes: self.writes.plus(other.writes),
            reads: self.reads.plus(other.reads),
            fsyncs: self.fsyncs.plus(other.fsyncs),
            errors_per_s: self.errors_per_s + other.errors_per_s,
            cpu_percent: self.cpu_percent + other.cpu_percent,
        }
    }
}

impl Rates {
    pub(super) fn per_s(&self) -> f64 {
        self.0.values().fold(0.0, |sum, rate| sum + rate)
    }

    /// The latency of this quantile in microseconds, interpolated as by Prometheus's `histogram_quantile`; `None` without
    /// operations.
    pub(super) fn quantile_us(&self, quantile: f64) -> Option<f64> {
        let (mut rank, mut lower_us) = (quantile * self.per_s(), 0.0);
        for (&bound_ns, &rate) in &self.0 {
            let upper_us = if bound_ns == u64::MAX { lower_us } else { bound_ns as f64 / 1e3 };
            if rate > 0.0 && rank <= rate {
                return Some(lower_us + (upper_us - lower_us) * rank / rate);
            }
            (rank, lower_us) = (rank - rate, upper_us);
        }
        None
    }

    fn plus(mut self, other: Self) -> Self {
        for (bound, rate) in other.0 {
            *self.0.entry(bound).or_default() += rate;
        }
        self
    }
}
