//! Measures raftd alone while one quantity grows: members, connections, keys, value sizes; and with a dead or slow follower.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result};
use rustix::process::Signal;

use super::measure::Bench;
use super::nodes::Nodes;
use super::part::Part;
use super::results::{Figures, Point};
use super::system::{System, Timers};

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

/// The steps of a curve: the values of what is varied.
const fn steps(part: Part) -> &'static [u64] {
    match part {
        Part::Nodes => &[1, 3, 5, 7],
        Part::Connections => &[10, 100, 1_000, 8_000],
        Part::Keys => &[10_000, 100_000, 1_000_000, 10_000_000],
        Part::Values => &[16, 128, 1_024, 16_384, 131_072, 1_048_576],
        Part::Followers => &[0, 1, 2],
        Part::Put
        | Part::Get
        | Part::Local
        | Part::Mix
        | Part::Failover
        | Part::FailoverEqual
        | Part::Million
        | Part::Memory => &[],
    }
}

/// The meaning of a step of [`Part::Followers`].
pub(crate) const fn followers_name(at: u64) -> &'static str {
    match followers(at) {
        Followers::Well => "all healthy",
        Followers::OneDead => "one dead",
        Followers::OneSlow => "one slow",
    }
}

const fn followers(at: u64) -> Followers {
    match at {
        1 => Followers::OneDead,
        2 => Followers::OneSlow,
        _ => Followers::Well,
    }
}

fn setup(part: Part, at: u64) -> Result<Setup> {
    let usual = Setup {
        nodes: 3,
        connections: 16,
        in_flight: 256,
        keys: 100_000,
        value_bytes: 128,
        followers: Followers::Well,
    };
    Ok(match part {
        Part::Nodes => Setup { nodes: usize::try_from(at)?, ..usual },
        Part::Connections => Setup { connections: at, in_flight: at, ..usual },
        Part::Keys => Setup { keys: at, ..usual },
        // More of the largest would exceed the limit on uncommitted bytes, and be rejected.
        Part::Values => Setup { value_bytes: at, keys: 100, in_flight: 8, ..usual },
        Part::Followers => Setup { followers: followers(at), ..usual },
        Part::Put
        | Part::Get
        | Part::Local
        | Part::Mix
        | Part::Failover
        | Part::FailoverEqual
        | Part::Million
        | Part::Memory => usual,
    })
}

impl Bench {
    /// The steps of a curve in this run.
    pub(crate) fn steps(&self, part: Part) -> &'static [u64] {
        let all = steps(part);
        all.get(..self.effort.steps).unwrap_or(all)
    }

    /// Measures a curve.
    pub(crate) fn curve(&self, part: Part) -> Result<Vec<Point>> {
        let programs = self.programs.iter().find(|programs| programs.system == System::Raftd);
        let programs = programs.context("raftd is always built")?;
        let mut points = Vec::new();
        for at in self.steps(part) {
            let setup = setup(part, *at)?;
            let mut nodes = Nodes::start(programs, &self.folder, setup.nodes, Timers::Default)?;
            let leader = nodes.leader()?;
            let (keys, bytes) = (setup.keys.to_string(), setup.value_bytes.to_string());
            nodes.measure(&["fill", "--keys", &keys, "--value-bytes", &bytes], leader)?;
            let follower = leader % setup.nodes + 1;
            if setup.followers == Followers::OneDead {
                nodes.kill(follower)?;
            }
            for _ in 0..self.effort.rounds {
                let figures = match setup.followers {
                    Followers::Well | Followers::OneDead => self.write(&nodes, leader, setup)?,
                    Followers::OneSlow => while_slow(&nodes, follower, || self.write(&nodes, leader, setup))?,
                };
                eprintln!("{}, {at}: {:?} per second", part.title(), figures.0.get("ops_per_s"));
                points.push(Point { who: System::Raftd.name().to_owned(), at: *at, figures });
            }
        }
        Ok(points)
    }

    fn write(&self, nodes: &Nodes<'_>, leader: usize, setup: Setup) -> Result<Figures> {
        let arguments = [
            ("--keys", setup.keys),
            ("--value-bytes", setup.value_bytes),
            ("--in-flight", setup.in_flight),
            ("--connections", setup.connections),
            ("--warm-up-ms", self.effort.warm_up_ms),
            ("--window-ms", self.effort.window_ms),
        ];
        let words: Vec<String> = arguments.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let words: Vec<&str> = ["run", "--kind=put"].into_iter().chain(words.iter().map(String::as_str)).collect();
        nodes.measure(&words, leader)
    }
}

/// Runs `work` while node `id` is paused half of the time.
fn while_slow<T>(nodes: &Nodes<'_>, id: usize, work: impl FnOnce() -> Result<T>) -> Result<T> {
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let slowing = scope.spawn(|| -> Result<()> {
            while !is_over.load(Ordering::Relaxed) {
                for signal in [Signal::STOP, Signal::CONT] {
                    nodes.signal(id, signal)?;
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
