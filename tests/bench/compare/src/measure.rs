//! What all measurements share. The systems take turns, so that only one is under load and the machine's drift affects them alike.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::nodes::Nodes;
use crate::part::Part;
use crate::results::{Figures, Point};
use crate::system::{Programs, System, Tuning};

/// The usual size of a cluster.
pub(crate) const NODES: usize = 3;

/// How long a load is measured, and how long it runs before that.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Window {
    warm_up_ms: u64,
    length_ms: u64,
    /// If set, the warm-up goes on for so many of raftd's snapshots, and the window until the next one.
    after_snapshots: Option<u64>,
}

impl Window {
    pub(crate) const fn new(warm_up_ms: u64, length_ms: u64) -> Self {
        Self { warm_up_ms, length_ms, after_snapshots: None }
    }

    /// Its length for a program that takes whole seconds.
    pub(crate) const fn seconds(self) -> u64 {
        self.length_ms.div_ceil(1_000)
    }

    /// Keeps requests to the leader in flight. `load` has the further arguments of the load generator.
    pub(crate) fn measure(self, nodes: &Nodes<'_>, in_flight: u64, load: &[&str]) -> Result<Figures> {
        self.measure_at(nodes, nodes.leader()?, in_flight, load)
    }

    /// Likewise, without asking for the leader, which needs a healthy cluster.
    pub(crate) fn measure_at(self, nodes: &Nodes<'_>, leader: usize, in_flight: u64, load: &[&str]) -> Result<Figures> {
        let mut own = vec![
            "run".to_owned(),
            format!("--in-flight={in_flight}"),
            format!("--warm-up-ms={}", self.warm_up_ms),
            format!("--window-ms={}", self.length_ms),
        ];
        own.extend(self.after_snapshots.map(|count| format!("--after-snapshots={count}")));
        let arguments: Vec<&str> = own.iter().map(String::as_str).chain(load.iter().copied()).collect();
        nodes.measure(&arguments, leader)
    }
}

/// How thorough the measurements are.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Effort {
    /// How often each system is measured.
    pub(crate) rounds: u64,
    /// How often a leader is killed.
    pub(crate) kills: u64,
    /// For most loads.
    pub(crate) short: Window,
    /// For writes. It stays well below the pause of five seconds after which raftd would take a snapshot in another system's turn.
    pub(crate) medium: Window,
    /// For the sustained writes of etcd and Valkey.
    pub(crate) long: Window,
    /// For those of raftd.
    pub(crate) cycle: Window,
    /// For the first writes of a new cluster.
    pub(crate) burst: Window,
    /// How long writes pause before memory is measured.
    rest: Duration,
    /// All amounts of data are divided by this.
    divisor: u64,
}

impl Effort {
    /// Only shows that everything works.
    pub(crate) const QUICK: Self = {
        let window = Window::new(200, 500);
        Self {
            rounds: 1,
            kills: 1,
            short: window,
            medium: window,
            long: window,
            cycle: window,
            burst: window,
            rest: Duration::ZERO,
            divisor: 50,
        }
    };

    /// For figures that are published.
    pub(crate) const fn full(rounds: u64) -> Self {
        Self {
            rounds,
            kills: 5,
            short: Window::new(300, 1_000),
            medium: Window::new(300, 2_000),
            long: Window::new(1_000, 10_000),
            // A new cluster fills its history until its second snapshot, and its log grows until the fourth. Later cycles are alike.
            cycle: Window { warm_up_ms: 0, length_ms: 1_000, after_snapshots: Some(4) },
            burst: Window::new(0, 15_000),
            rest: Duration::from_secs(15),
            divisor: 1,
        }
    }

    /// The amount that stands for `full` in this run.
    pub(crate) const fn amount(self, full: u64) -> u64 {
        full.div_ceil(self.divisor)
    }
}

/// The systems to measure, and how.
pub(crate) struct Bench {
    pub(crate) programs: Vec<Programs>,
    /// The folder for data, on the disk that is measured.
    pub(crate) folder: PathBuf,
    /// The folder in which BullMQ is installed.
    pub(crate) bullmq: PathBuf,
    pub(crate) effort: Effort,
}

impl Bench {
    /// The programs of the systems that `part` applies to.
    pub(crate) fn programs_for(&self, part: Part) -> impl Iterator<Item = &Programs> {
        self.programs.iter().filter(move |programs| programs.system.has(part))
    }

    pub(crate) fn programs_of(&self, system: System) -> Result<&Programs> {
        let found = self.programs.iter().find(|programs| programs.system == system);
        found.with_context(|| format!("this part needs --against {}", system.name()))
    }

    /// Starts a usual cluster.
    pub(crate) fn start<'a>(&self, programs: &'a Programs) -> Result<Nodes<'a>> {
        Nodes::start(programs, &self.folder, NODES, Tuning::Default)
    }

    /// Starts one of each system that `part` applies to.
    pub(crate) fn start_all(&self, part: Part) -> Result<Vec<Nodes<'_>>> {
        self.programs_for(part).map(|programs| self.start(programs)).collect()
    }

    /// The `--keys` of the load generator.
    pub(crate) fn keys(&self, full: u64) -> String {
        format!("--keys={}", self.effort.amount(full))
    }

    /// Measures each cluster once in each round.
    pub(crate) fn in_turns(
        &self,
        clusters: &[Nodes<'_>],
        at: u64,
        measure: impl Fn(&Nodes<'_>) -> Result<Figures>,
    ) -> Result<Vec<Point>> {
        let mut points = Vec::new();
        for _ in 0..self.effort.rounds {
            for nodes in clusters {
                // One system must not pay for the snapshot of another.
                clusters.iter().for_each(Nodes::wait_for_snapshots);
                points.push(Point::new(nodes.system(), at, measure(nodes)?));
            }
        }
        Ok(points)
    }

    /// Leaves the clusters alone, so that they take their snapshots and release memory.
    pub(crate) fn rest<'a>(&self, clusters: impl IntoIterator<Item = &'a Nodes<'a>>) {
        std::thread::sleep(self.effort.rest);
        clusters.into_iter().for_each(Nodes::wait_for_snapshots);
    }
}
