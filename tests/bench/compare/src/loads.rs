//! Measures the throughput and latency of healthy clusters with our load generator.

use anyhow::Result;
use raftd_local::child::bound_to_us;

use crate::measure::{Bench, Window};
use crate::nodes::Nodes;
use crate::part::Part;
use crate::results::{Figures, ONLY_STEP, Point};
use crate::system::{Programs, System};
use crate::tools::output_of;

/// Requests in flight: a single client, a busy application, and enough to saturate every system.
pub(crate) const SINGLE: u64 = 1;
pub(crate) const BUSY: u64 = 64;
pub(crate) const SATURATED: u64 = 1_024;

/// The `who` of the lower bound.
pub(crate) const FLOOR: &str = "floor";

impl Bench {
    /// Measures writes. Only one cluster exists at a time, so that all bytes that reach the disk are its own.
    pub(crate) fn writes(&self) -> Result<Vec<Point>> {
        let load = ["--kind=put"];
        let mut points = Vec::new();
        for _ in 0..self.effort.rounds {
            points.push(self.floor()?);
            for programs in self.programs_for(Part::Put) {
                let system = programs.system;
                let nodes = self.start(programs)?;
                for at in [SINGLE, BUSY] {
                    points.push(Point::new(system, at, self.effort.medium.measure(&nodes, at, &load)?));
                }
                drop(nodes);

                points.push(self.burst(programs, SATURATED, &load)?);

                // On a new cluster, the snapshots come at the same points in every round.
                let nodes = self.start(programs)?;
                points.push(Point::new(system, SATURATED, self.sustained(system).measure(&nodes, SATURATED, &load)?));

                // By now the log has files to reuse.
                nodes.wait_for_snapshots();
                points.push(Point::new(
                    system,
                    SINGLE,
                    self.effort.medium.measure(&nodes, SINGLE, &load)?.of_a("later"),
                ));
            }
        }
        Ok(points)
    }

    /// Measures writes of 16 KB, likewise.
    pub(crate) fn large_values(&self) -> Result<Vec<Point>> {
        let load = ["--kind=put", "--keys=1000", "--value-bytes=16000"];
        let mut points = Vec::new();
        for _ in 0..self.effort.rounds {
            for programs in self.programs_for(Part::LargeValues) {
                points.push(self.burst(programs, BUSY, &load)?);

                let nodes = self.start(programs)?;
                let figures = self.sustained(programs.system).measure(&nodes, BUSY, &load)?;
                points.push(Point::new(programs.system, BUSY, figures));
            }
        }
        Ok(points)
    }

    /// Measures the first writes of a new cluster, whose log has no files to reuse.
    fn burst(&self, programs: &Programs, in_flight: u64, load: &[&str]) -> Result<Point> {
        let nodes = self.start(programs)?;
        let figures = self.effort.burst.measure(&nodes, in_flight, load)?;
        Ok(Point::new(programs.system, in_flight, figures.of_a("burst")))
    }

    /// A window that includes the system's snapshots.
    fn sustained(&self, system: System) -> Window {
        if system == System::Raftd { self.effort.cycle } else { self.effort.long }
    }

    /// Measures the lower bound of one write: round trips and `fdatasync`.
    fn floor(&self) -> Result<Point> {
        let loader = &self.programs_of(System::Raftd)?.loader;
        let line = output_of(bound_to_us(loader).arg("floor").arg(&self.folder))?;
        Ok(Point { who: FLOOR.to_owned(), at: SINGLE, figures: Figures::of(&serde_json::from_str(&line)?) })
    }

    /// Measures a part that is named after its `--kind` of reads, on the `filled` clusters and on those that it has to add.
    pub(crate) fn reads<'a>(&'a self, part: Part, filled: &mut Vec<Nodes<'a>>) -> Result<Vec<Point>> {
        let keys = self.keys(100_000);
        filled.retain(|nodes| nodes.system().has(part));
        for programs in self.programs_for(part) {
            let is_filled = filled.iter().any(|nodes| nodes.system() == programs.system);
            if !is_filled {
                let nodes = self.start(programs)?;
                // Before version 3.6, etcd reads much more slowly once it has been filled by transactions.
                nodes.at_leader(&["fill", "--at-once=1", &keys])?;
                filled.push(nodes);
            }
        }
        let load = ["--kind", &part.name(), &keys];
        let mut points = Vec::new();
        for at in [SINGLE, BUSY, SATURATED] {
            points.extend(self.in_turns(filled, at, |nodes| self.effort.short.measure(nodes, at, &load))?);
        }
        Ok(points)
    }

    /// Sends the same gRPC requests to etcd and to raftd.
    pub(crate) fn etcd_api(&self) -> Result<Vec<Point>> {
        let keys = self.keys(10_000);
        let mut clusters = self.start_all(Part::EtcdApi)?;
        for nodes in &mut clusters {
            nodes.protocol = System::Etcd.protocol();
            nodes.at_leader(&["fill", "--at-once=1", &keys])?;
        }
        // Reads go first, since many writes slow them down in a system that keeps history.
        let loads = [
            ("get", 256, self.effort.short),
            ("watch", 1, self.effort.short),
            ("put", 256, self.effort.medium),
            ("txn", 256, self.effort.medium),
        ];
        let mut points = Vec::new();
        for (kind, in_flight, window) in loads {
            let load = ["--kind", kind, "--connections=4", &keys];
            let measure = |nodes: &Nodes<'_>| Ok(window.measure(nodes, in_flight, &load)?.of_a(kind));
            points.extend(self.in_turns(&clusters, ONLY_STEP, measure)?);
        }
        Ok(points)
    }
}
