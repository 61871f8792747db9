//! What each feature costs raftd, as a ratio to what it costs etcd or Redis: at a usual size, and at ten times that.

use std::collections::BTreeMap;

use anyhow::Result;

use crate::block::Block;
use crate::measure::Bench;
use crate::nodes::Nodes;
use crate::results::{Point, Section, median};
use crate::system::{System, Tuning};
use crate::table::{Unit, markdown};
use crate::tools::output_of;

const USUAL: u64 = 1;
const TENFOLD: u64 = 10;

/// The groups of the load generator's list, each with the server that it is compared with, and the heading of its table.
const GROUPS: [(&str, System, &str); 3] = [
    ("etcd", System::Etcd, "against etcd"),
    ("pipelines", System::Redis, "against Redis, in pipelines of 100"),
    ("redis", System::Redis, "against Redis, otherwise"),
];

pub(crate) const METHOD: &str = "Each row is raftd's CPU time for one feature, divided by that of etcd or of a Redis with `appendfsync always`, and the worst comes first.\n\
    Each measurement has one new server, with its files in memory, so that no disk hides the feature. A usual size is 3,000 keys for etcd,\n\
    6,000 elements for Redis, or some hundred watches, leases or connections; `tests/bench/load/src/features` has the work of each row. The last\n\
    column is the ratio of peak memory at the larger size. Most measurements take milliseconds, so a ratio may vary twofold between two runs.";

impl Bench {
    pub(crate) fn features(&self) -> Result<Vec<Point>> {
        let raftd = self.programs_of(System::Raftd)?;
        let listed = output_of(std::process::Command::new(&raftd.loader).arg("features"))?;
        let mut titles: BTreeMap<String, Vec<String>> = serde_json::from_str(&listed)?;
        let folder = tempfile::tempdir_in("/dev/shm")?;

        let mut points = Vec::new();
        for (group, peer, _) in GROUPS {
            let Ok(peer) = self.programs_of(peer) else { continue };
            for title in titles.remove(group).unwrap_or_default() {
                let sizes = (0..self.effort.rounds).flat_map(|_| [USUAL, TENFOLD]);
                for (size, programs) in sizes.flat_map(|size| [(size, peer), (size, raftd)]) {
                    let nodes = Nodes::start(programs, folder.path(), 1, Tuning::Default)?;
                    let percent = format!("--percent={}", self.effort.amount(100 * size));
                    let figures = nodes.measure(&["feature", &title, &percent], 1)?;
                    points.push(Point::new(programs.system, size, figures.of_a(&format!("{group}.{title}"))));
                }
            }
        }
        Ok(points)
    }
}

/// A table for each group that was measured.
pub(crate) fn tables(section: &Section) -> Vec<Block> {
    GROUPS
        .into_iter()
        .filter_map(|(group, peer, heading)| table(section, group, peer, heading))
        .map(Block::Text)
        .collect()
}

fn table(section: &Section, group: &str, peer: System, heading: &str) -> Option<String> {
    let ratios = |title: &str| {
        [(USUAL, "cpu_us"), (TENFOLD, "cpu_us"), (TENFOLD, "peak_bytes")].map(|(size, figure)| {
            let of = |system: System| section.median(system.name(), size, &format!("{group}.{title}.{figure}"));
            of(System::Raftd).zip(of(peer)).map_or(f64::NAN, |(ours, theirs)| ours / theirs)
        })
    };
    let names = section.points.iter().flat_map(|point| point.figures.0.keys());
    let titles = names.filter_map(|name| name.strip_prefix(group)?.strip_prefix('.')?.strip_suffix(".cpu_us"));
    let mut rows = Vec::from_iter(BTreeMap::from_iter(titles.map(|title| (title, ratios(title)))));
    rows.sort_by(|(_, [a, b, _]), (_, [c, d, _])| c.max(*d).total_cmp(&a.max(*b)));

    let median_of = |column: usize| {
        let mut values = Vec::from_iter(rows.iter().filter_map(|(_, ratios)| ratios.get(column).copied()));
        values.sort_by(f64::total_cmp);
        median(&values)
    };
    let medians = ("**median**", [median_of(0)?, median_of(1)?, median_of(2)?]);

    let cells = |(title, ratios): (&str, [f64; 3])| {
        [title.to_owned()].into_iter().chain(ratios.map(|ratio| Unit::RATIO.print(Some(ratio)))).collect()
    };
    Some(markdown(&[heading, "usual size", "ten times", "memory"], rows.into_iter().chain([medians]).map(cells)))
}

#[test]
fn the_worst_feature_comes_first_and_the_median_last() {
    let mut section = crate::results::tests::section("unused", &[]);
    for (title, usual, tenfold) in [("get", 1.0, 1.0), ("put", 2.0, 8.0), ("range", 4.0, 3.0)] {
        for (system, size, cpu_us) in [
            (System::Raftd, USUAL, usual),
            (System::Raftd, TENFOLD, tenfold),
            (System::Etcd, USUAL, 2.0),
            (System::Etcd, TENFOLD, 2.0),
        ] {
            let figures = crate::results::Figures::of(&serde_json::json!({ "cpu_us": cpu_us, "peak_bytes": 5 }));
            section.points.push(Point::new(system, size, figures.of_a(&format!("etcd.{title}"))));
        }
    }

    let text = table(&section, "etcd", System::Etcd, "feature").unwrap();
    let expected = [
        "| put | 1.00 | 4.00 | 1.00 |",
        "| range | 2.00 | 1.50 | 1.00 |",
        "| get | 0.50 | 0.50 | 1.00 |",
        "| **median** | 1.00 | 1.50 | 1.00 |",
    ];
    assert_eq!(Vec::from_iter(text.lines().skip(2)), expected);
    assert_eq!(tables(&section).len(), 1);
}
