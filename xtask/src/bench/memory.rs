//! Measures the memory of a node in four situations, each on a new cluster with default settings.

use std::time::Duration;

use anyhow::Result;

use super::measure::{Bench, NODES, wait_until_caught_up};
use super::nodes::Nodes;
use super::part::Part;
use super::results::{Figures, Point};
use super::system::{Programs, Timers};

/// 1 GiB in values of 4 KiB.
const LARGE: [&str; 2] = ["--keys=262144", "--value-bytes=4096"];

/// A row of the page: what was done, the figure, and the divisor for its unit.
pub(crate) const ROWS: [(&str, &str, f64); 6] = [
    ("1,000,000 keys, compacted, at rest: MiB", "rest.resident_bytes", MIB),
    ("all of them deleted and compacted, 30 s later: MiB", "deleted.resident_bytes", MIB),
    (
        "100,000 keys overwritten at full speed for a minute: MiB at the peak",
        "overwritten.servers.peak_resident_bytes",
        MIB,
    ),
    ("the same: writes per second", "overwritten.ops_per_s", 1.0),
    (
        "1 GiB of 4 KiB values, overwritten while a follower catches up: MiB at the peak",
        "large.peak_resident_bytes",
        MIB,
    ),
    (
        "the same with all nodes: bytes that one of them writes to disk per value",
        "all.servers.disk_bytes_per_op",
        NODES as f64,
    ),
];
const MIB: f64 = 1_048_576.0;

impl Bench {
    pub(crate) fn memory(&self) -> Result<Vec<Point>> {
        let mut points = Vec::new();
        for programs in self.programs_for(Part::Memory) {
            let name = programs.system.name();
            for figures in [self.at_rest(programs)?, self.overwritten(programs)?, self.large(programs)?].concat() {
                eprintln!("{name}, memory: {:?}", figures.0);
                points.push(Point { who: name.to_owned(), at: 1, figures });
            }
        }
        Ok(points)
    }

    fn at_rest(&self, programs: &Programs) -> Result<Vec<Figures>> {
        let nodes = Nodes::start(programs, &self.folder, NODES, Timers::Default)?;
        let after = |step: &[&str], pause_s: u64| {
            nodes.measure(step, nodes.leader()?)?;
            nodes.measure(&["compact"], nodes.leader()?)?;
            std::thread::sleep(Duration::from_secs(pause_s));
            nodes.measure(&["usage"], 1)
        };
        Ok(vec![after(&["fill", "--keys=1000000"], 15)?.of_a("rest"), after(&["delete-all"], 30)?.of_a("deleted")])
    }

    fn overwritten(&self, programs: &Programs) -> Result<Vec<Figures>> {
        let nodes = Nodes::start(programs, &self.folder, NODES, Timers::Default)?;
        let load = ["run", "--kind=put", "--in-flight=1024", "--warm-up-ms=15000", "--window-ms=45000"];
        Ok(vec![nodes.measure(&load, nodes.leader()?)?.of_a("overwritten")])
    }

    /// The follower is stopped until the others have overwritten so much that it needs a snapshot.
    fn large(&self, programs: &Programs) -> Result<Vec<Figures>> {
        let mut nodes = Nodes::start(programs, &self.folder, NODES, Timers::Default)?;
        let fill = |nodes: &Nodes<'_>| nodes.measure(&[&["fill"], &LARGE[..]].concat(), nodes.leader()?);
        let overwrite = |nodes: &Nodes<'_>, leader, window: &str| {
            nodes.measure(&[&["run", "--kind=put", "--in-flight=256", window], &LARGE[..]].concat(), leader)
        };
        fill(&nodes)?;
        let leader = nodes.leader()?;
        let (all, follower) = (overwrite(&nodes, leader, "--window-ms=60000")?.of_a("all"), leader % NODES + 1);
        let of_follower = nodes.measure(&["usage"], 1)?.of_a("before");
        nodes.kill(follower)?;
        overwrite(&nodes, leader, "--window-ms=30000")?;
        nodes.start_node(follower)?;
        overwrite(&nodes, leader, "--window-ms=20000")?;
        wait_until_caught_up(&nodes, follower, "large")?;
        let mut peak = nodes.measure(&["usage"], 1)?.of_a("large");
        let before = of_follower.0.get("before.peak_resident_bytes").copied().unwrap_or_default();
        peak.0.entry("large.peak_resident_bytes".to_owned()).and_modify(|peak| *peak = peak.max(before));
        Ok(vec![all, peak])
    }
}
