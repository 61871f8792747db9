//! Metric families with fixed values, as `prometheus-client` collects and encodes them.

use std::fmt;
use std::time::Duration;

use kv_service::latencies::{Latencies, Outcome};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, MetricEncoder, NoLabelSet, prometheus_text, text};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;
use raft_node::metrics::Histogram;

/// A text format of metrics.
#[derive(Clone, Copy, Debug)]
pub enum Format {
    /// The newer one.
    OpenMetrics,
    /// The older one, which every tool reads.
    Prometheus,
}

impl Format {
    /// The value of the header `Content-Type`.
    pub const fn content_type(self) -> &'static str {
        match self {
            Self::OpenMetrics => "application/openmetrics-text; version=1.0.0; charset=utf-8",
            Self::Prometheus => prometheus_text::CONTENT_TYPE,
        }
    }
}

/// The metrics of one scrape.
#[derive(Debug, Default)]
pub struct Families(Vec<Family>);

/// The series that share a name.
#[derive(Debug)]
pub struct Family {
    name: &'static str,
    help: &'static str,
    kind: MetricType,
    series: Vec<(Vec<(&'static str, String)>, Value)>,
}

/// The value of one series.
#[derive(Debug)]
pub enum Value {
    /// A count or a size.
    Integer(u64),
    /// A ratio, or a time in seconds.
    Real(f64),
    /// A distribution.
    Histogram(Box<Histogram>),
}

impl Families {
    /// Adds a family of values that may fall.
    pub fn gauge(&mut self, name: &'static str, help: &'static str) -> &mut Family {
        self.0.push_mut(Family { name, help, kind: MetricType::Gauge, series: Vec::new() })
    }

    /// Adds a family of values that only rise.
    pub fn counter(&mut self, name: &'static str, help: &'static str) -> &mut Family {
        // The encoder appends it again. Callers write the whole name, so that a search finds it.
        let name = name.trim_end_matches("_total");
        self.0.push_mut(Family { name, help, kind: MetricType::Counter, series: Vec::new() })
    }

    /// Adds a family of distributions.
    pub fn histogram(&mut self, name: &'static str, help: &'static str) -> &mut Family {
        self.0.push_mut(Family { name, help, kind: MetricType::Histogram, series: Vec::new() })
    }

    /// Returns the text of the scrape.
    pub fn encode(self, format: Format) -> String {
        let (mut registry, mut encoded) = (Registry::default(), String::new());
        registry.register_collector(Box::new(self));
        let written = match format {
            Format::OpenMetrics => text::encode(&mut encoded, &registry),
            Format::Prometheus => prometheus_text::encode(&mut encoded, &registry),
        };
        written.expect("only memory is written to");
        encoded
    }
}

impl Family {
    /// Adds the only series.
    pub fn set(&mut self, value: impl Into<Value>) {
        self.add(&[], value);
    }

    /// Adds a series. No label comes from a client, so their number is bounded.
    pub fn add(&mut self, labels: &[(&'static str, &str)], value: impl Into<Value>) {
        self.series.push((labels.iter().map(|&(name, value)| (name, value.to_owned())).collect(), value.into()));
    }

    /// Adds one series for each value of `label`.
    pub fn by(&mut self, label: &'static str, series: impl IntoIterator<Item = (impl ToString, impl Into<Value>)>) {
        self.series.extend(series.into_iter().map(|(name, value)| (vec![(label, name.to_string())], value.into())));
    }

    /// Adds the histograms of requests. Most failures never occur, and each would have 25 series, so unused ones are left out.
    pub fn of_durations(&mut self, latencies: &Latencies) {
        for (operation, outcome, histogram) in latencies.iter() {
            if outcome == Outcome::Ok || histogram.count() > 0 {
                self.add(&[("operation", operation.name()), ("outcome", outcome.name())], histogram);
            }
        }
    }

    /// Adds the counts of requests. All exist from the start, so that `rate` sees the first failure.
    pub fn of_outcomes(&mut self, latencies: &Latencies) {
        for wanted in Outcome::ALL {
            let histograms = latencies.iter().filter(|(_, outcome, _)| *outcome == wanted);
            let count: u64 = histograms.map(|(.., histogram)| histogram.count()).sum();
            self.add(&[("outcome", wanted.name())], count);
        }
    }
}

impl Collector for Families {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        for Family { name, help, kind, series } in &self.0 {
            let mut family = encoder.encode_descriptor(name, help, None, *kind)?;
            for (labels, value) in series {
                value.encode(matches!(kind, MetricType::Counter), family.encode_family(labels)?)?;
            }
        }
        Ok(())
    }
}

impl Value {
    fn encode(&self, is_counter: bool, mut encoder: MetricEncoder<'_>) -> fmt::Result {
        match self {
            Self::Integer(value) if is_counter => encoder.encode_counter::<NoLabelSet, _, u64>(value, None),
            Self::Real(value) if is_counter => encoder.encode_counter::<NoLabelSet, _, u64>(value, None),
            Self::Integer(value) => encoder.encode_gauge(&i64::try_from(*value).unwrap_or(i64::MAX)),
            Self::Real(value) => encoder.encode_gauge(value),
            Self::Histogram(histogram) => {
                // One division rounds once, so the label has no stray digits.
                let seconds =
                    |bound: Option<Duration>| bound.map_or(f64::INFINITY, |bound| bound.as_nanos() as f64 / 1e9);
                let buckets: Vec<_> = histogram.buckets().map(|(bound, count)| (seconds(bound), count)).collect();
                encoder.encode_histogram::<NoLabelSet>(histogram.sum().as_secs_f64(), histogram.count(), &buckets, None)
            }
        }
    }
}

impl From<u64> for Value {
    fn from(value: u64) -> Self {
        Self::Integer(value)
    }
}

impl From<usize> for Value {
    fn from(value: usize) -> Self {
        Self::Integer(value as u64)
    }
}

impl From<bool> for Value {
    fn from(value: bool) -> Self {
        Self::Integer(value.into())
    }
}

impl From<f64> for Value {
    fn from(value: f64) -> Self {
        Self::Real(value)
    }
}

impl From<&Histogram> for Value {
    fn from(histogram: &Histogram) -> Self {
        Self::Histogram(Box::new(histogram.clone()))
    }
}
