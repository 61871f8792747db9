//! The stored results, from which the page can be written again, and their medians.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::part::Part;
use crate::setting::Setting;
use crate::system::System;

/// The figures of one measurement, named as the load generator prints them. Those of a nested object have its name in front, as in
/// `servers.cpu_us_per_op`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Figures(pub(crate) BTreeMap<String, f64>);

impl Figures {
    /// All numbers in `value`.
    pub(crate) fn of(value: &Value) -> Self {
        let mut figures = Self::default();
        figures.add("", value);
        figures
    }

    /// A single figure.
    pub(crate) fn one(name: &str, value: f64) -> Self {
        Self(BTreeMap::from([(name.to_owned(), value)]))
    }

    /// The same figures, with `what` in front of their names.
    pub(crate) fn of_a(self, what: &str) -> Self {
        Self(self.0.into_iter().map(|(name, value)| (format!("{what}.{name}"), value)).collect())
    }

    fn add(&mut self, prefix: &str, value: &Value) {
        for (name, value) in value.as_object().into_iter().flatten() {
            match value.as_f64() {
                Some(number) => _ = self.0.insert(format!("{prefix}{name}"), number),
                None => self.add(&format!("{prefix}{name}."), value),
            }
        }
    }
}

/// The step of all points of a part in which no quantity is varied.
pub(crate) const ONLY_STEP: u64 = 1;

/// One measurement.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Point {
    /// The system's name, or `floor` for the lower bound.
    pub(crate) who: String,
    /// The value of what is varied: requests in flight, members, ..
    pub(crate) at: u64,
    pub(crate) figures: Figures,
}

impl Point {
    pub(crate) fn new(system: System, at: u64, figures: Figures) -> Self {
        Self { who: system.name().to_owned(), at, figures }
    }
}

/// The results of one part, and where they were measured.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Section {
    pub(crate) setting: Setting,
    pub(crate) points: Vec<Point>,
}

impl Section {
    /// All values of a figure, in ascending order.
    pub(crate) fn values(&self, who: &str, at: u64, figure: &str) -> Vec<f64> {
        let points = self.points.iter().filter(|point| point.who == who && point.at == at);
        let mut values: Vec<f64> = points.filter_map(|point| point.figures.0.get(figure).copied()).collect();
        values.sort_by(f64::total_cmp);
        values
    }

    /// The median of a figure.
    pub(crate) fn median(&self, who: &str, at: u64, figure: &str) -> Option<f64> {
        median(&self.values(who, at, figure))
    }

    /// The systems that have results, raftd first.
    pub(crate) fn systems(&self) -> Vec<System> {
        let has_points = |system: &System| self.points.iter().any(|point| point.who == system.name());
        System::ALL.into_iter().filter(has_points).collect()
    }

    /// The values of what is varied, in ascending order.
    pub(crate) fn steps(&self) -> Vec<u64> {
        let mut steps: Vec<u64> = self.points.iter().map(|point| point.at).collect();
        steps.sort_unstable();
        steps.dedup();
        steps
    }
}

/// The median of values in ascending order.
pub(crate) fn median(values: &[f64]) -> Option<f64> {
    let middle = values.len() / 2;
    let upper = *values.get(middle)?;
    let lower = if values.len().is_multiple_of(2) { *values.get(middle - 1)? } else { upper };
    Some(f64::midpoint(lower, upper))
}

/// The latest results of each part.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Results(pub(crate) BTreeMap<Part, Section>);

impl Results {
    /// Reads the results in `path`; empty if the file does not exist.
    pub(crate) fn read(path: &Path) -> Result<Self> {
        match std::fs::read_to_string(path) {
            Ok(text) => serde_json::from_str(&text)
                .with_context(|| format!("{} has another version; remove it and measure again", path.display())),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
        }
    }

    /// Writes the results, one measurement a line, for readable diffs.
    pub(crate) fn write(&self, path: &Path) -> Result<()> {
        let mut text = String::from("{");
        for (index, (part, section)) in self.0.iter().enumerate() {
            let comma = if index == 0 { "" } else { "," };
            let (part, setting) = (serde_json::to_string(part)?, serde_json::to_string(&section.setting)?);
            let points = section.points.iter().map(serde_json::to_string).collect::<Result<Vec<_>, _>>()?;
            text += &format!("{comma}\n{part}: {{\"setting\": {setting}, \"points\": [\n{}\n]}}", points.join(",\n"));
        }
        std::fs::write(path, text + "\n}\n").with_context(|| format!("cannot write {}", path.display()))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// A section with one figure.
    pub(crate) fn section(figure: &str, points: &[(&str, u64, f64)]) -> Section {
        let point = |(who, at, value): &(&str, u64, f64)| Point {
            who: (*who).to_owned(),
            at: *at,
            figures: Figures::one(figure, *value),
        };
        Section { setting: Setting::default(), points: points.iter().map(point).collect() }
    }

    #[test]
    fn figures_are_all_numbers_of_a_line() {
        let line = serde_json::json!({"target": "etcd", "p50_us": 7, "servers": {"cpu_us_per_op": 1.5}});
        let figures = Figures::of(&line).0;
        assert_eq!(figures, BTreeMap::from([("p50_us".to_owned(), 7.0), ("servers.cpu_us_per_op".to_owned(), 1.5)]));
    }

    #[test]
    fn a_median_is_of_one_system_at_one_step() {
        let section = section("f", &[("a", 1, 9.0), ("a", 1, 1.0), ("a", 1, 2.0), ("a", 2, 50.0), ("b", 1, 70.0)]);
        assert_eq!(section.median("a", 1, "f"), Some(2.0));
        assert_eq!(section.median("b", 1, "f"), Some(70.0));
        assert_eq!(section.median("b", 2, "f"), None);
        assert_eq!(section.steps(), [1, 2]);
    }

    #[test]
    fn the_median_of_an_even_count_is_the_mean_of_two() {
        let section = section("f", &[("a", 1, 4.0), ("a", 1, 1.0), ("a", 1, 2.0), ("a", 1, 9.0)]);
        assert_eq!(section.median("a", 1, "f"), Some(3.0));
    }

    #[test]
    fn results_survive_a_round_trip() {
        let path = std::env::temp_dir().join(format!("raftd-bench-results-{}", std::process::id()));
        let kept = Results(BTreeMap::from([
            (Part::Put, section("f", &[("a", 1, 1.0), ("b", 1, 2.5)])),
            (Part::Failover, section("f", &[("a", 1, 1.0)])),
        ]));
        kept.write(&path).unwrap();
        assert_eq!(Results::read(&path).unwrap(), kept);
        std::fs::remove_file(&path).unwrap();
        assert_eq!(Results::read(&path).unwrap(), Results::default());
    }
}
