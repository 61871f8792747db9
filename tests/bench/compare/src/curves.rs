//! Measures raftd alone while one quantity grows: members, connections, keys, value sizes; and with a dead or slow follower.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Result;
use rustix::process::Signal;

use crate::measure::Bench;
use crate::nodes::Nodes;
use crate::results::{Figures, Point};
use crate::system::{System, Tuning};
use crate::table::whole_number;

/// A slow follower runs for this long, and is then paused for as long.
const STRIDE: Duration = Duration::from_millis(50);

/// What is measured at one step of a curve.
#[derive(Clone, Copy, Debug)]
struct Setup {
    nodes: usize,
    connections: u64,
    in_flight: u64,
    keys: u64,
    value_bytes: u64,
    followers: Followers,
}

/// The state of the followers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Followers {
    Well,
    OneDead,
    OneSlow,
}

const USUAL: Setup =
    Setup { nodes: 3, connections: 16, in_flight: 256, keys: 100_000, value_bytes: 128, followers: Followers::Well };

/// A quantity that grows.
pub(crate) struct Curve {
    /// Its name.
    pub(crate) varied: &'static str,
    steps: &'static [u64],
    setup: fn(u64) -> Setup,
    /// The step that the rates of the others are published as multiples of. Its own rate, from a short window,
    /// could be mistaken for the sustained one.
    pub(crate) usual: Option<u64>,
    /// A step in words.
    pub(crate) label: fn(u64) -> String,
}

pub(crate) const MEMBERS: Curve = Curve {
    varied: "members",
    steps: &[1, 3, 5, 7],
    setup: |nodes| Setup { nodes: nodes as usize, ..USUAL },
    usual: Some(USUAL.nodes as u64),
    label: whole_number,
};

pub(crate) const CONNECTIONS: Curve = Curve {
    varied: "connections",
    steps: &[10, 100, 1_000, 8_000],
    setup: |connections| Setup { connections, in_flight: connections, ..USUAL },
    usual: None,
    label: whole_number,
};

pub(crate) const KEYS: Curve = Curve {
    varied: "keys",
    steps: &[10_000, 100_000, 1_000_000],
    setup: |keys| Setup { keys, ..USUAL },
    usual: Some(USUAL.keys),
    label: whole_number,
};

pub(crate) const VALUES: Curve = Curve {
    varied: "bytes",
    steps: &[128, 1_024, 16_384, 1_048_576],
    // More of the largest would exceed the limit on uncommitted bytes, and be rejected.
    setup: |value_bytes| Setup { value_bytes, keys: 100, in_flight: 8, ..USUAL },
    usual: None,
    label: whole_number,
};

pub(crate) const FOLLOWERS: Curve = Curve {
    varied: "followers",
    steps: &[0, 1, 2],
    setup: |at| Setup { followers: Followers::at(at), ..USUAL },
    usual: Some(0),
    label: |at| Followers::at(at).name().to_owned(),
};

impl Followers {
    const fn at(step: u64) -> Self {
        match step {
            1 => Self::OneDead,
            2 => Self::OneSlow,
            _ => Self::Well,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Well => "all healthy",
            Self::OneDead => "one dead",
            Self::OneSlow => "one slow",
        }
    }
}

impl Bench {
    /// Measures a curve. Its steps take turns, so that a slow minute of the machine does not count against one of them.
    pub(crate) fn curve(&self, curve: &Curve) -> Result<Vec<Point>> {
        let mut points = Vec::new();
        for _ in 0..self.effort.rounds {
            for &at in curve.steps {
                let figures = self.step((curve.setup)(at))?;
                points.push(Point::new(System::Raftd, at, figures));
            }
        }
        Ok(points)
    }

    /// Measures one step, on a new cluster.
    fn step(&self, setup: Setup) -> Result<Figures> {
        let programs = self.programs_of(System::Raftd)?;
        let mut nodes = Nodes::start(programs, &self.folder, setup.nodes, Tuning::Default)?;
        let keys = self.keys(setup.keys);
        let value_bytes = format!("--value-bytes={}", setup.value_bytes);
        nodes.at_leader(&["fill", &keys, &value_bytes])?;
        nodes.wait_for_snapshots();

        let leader = nodes.leader()?;
        let follower = leader % setup.nodes + 1;
        if setup.followers == Followers::OneDead {
            nodes.kill(follower)?;
        }

        let connections = format!("--connections={}", setup.connections);
        let load = ["--kind=put", &keys, &value_bytes, &connections];
        let write = || self.effort.medium.measure_at(&nodes, leader, setup.in_flight, &load);
        match setup.followers {
            Followers::Well | Followers::OneDead => write(),
            Followers::OneSlow => while_slow(&nodes, follower, write),
        }
    }
}

/// Runs `work` while node `id` is paused half of the time.
fn while_slow<T>(nodes: &Nodes<'_>, id: usize, work: impl FnOnce() -> Result<T>) -> Result<T> {
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let slowing = scope.spawn(|| -> Result<()> {
            while !is_over.load(Ordering::Relaxed) {
                for signal in [Signal::STOP, Signal::CONT] {
                    nodes.server(id)?.process()?.signal(signal)?;
                    std::thread::sleep(STRIDE);
                }
            }
            Ok(())
        });
        let done = work();
        is_over.store(true, Ordering::Relaxed);
        slowing.join().expect("nothing in it panics")?;
        done
    })
}
