//! The measurements. The systems alternate, one cluster at a time, so that they do not share the machine and its drift affects them alike.

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use serde_json::Value;

use super::nodes::Nodes;
use super::part::Part;
use super::results::{Figures, Point};
use super::system::{Programs, System, Timers};
use crate::child::bound_to_us;

/// Requests in flight, over 16 connections.
const IN_FLIGHT: [u64; 5] = [1, 16, 64, 256, 1_024];
/// The usual size of a cluster.
pub(crate) const NODES: usize = 3;
/// How long writes pause before the memory of a million keys is measured: until the servers have taken their snapshots.
const SETTLE: Duration = Duration::from_secs(30);
/// How long after the first write a leader is killed.
const BEFORE_KILL: Duration = Duration::from_millis(200);

/// How thorough the measurements are.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Effort {
    /// How often each system is measured.
    pub(crate) rounds: u64,
    /// How often a leader is killed.
    pub(crate) kills: u64,
    /// How long each load is measured, in ms.
    pub(crate) window_ms: u64,
    /// The warm-up before that, in ms.
    pub(crate) warm_up_ms: u64,
    /// The most steps of a curve.
    pub(crate) steps: usize,
}

/// The systems to measure, and how.
pub(crate) struct Bench {
    pub(crate) programs: Vec<Programs>,
    /// The folder for data, on the disk that is measured.
    pub(crate) folder: PathBuf,
    pub(crate) effort: Effort,
}

impl Bench {
    /// The programs of the systems that `part` applies to.
    pub(crate) fn programs_for(&self, part: Part) -> impl Iterator<Item = &Programs> {
        self.programs.iter().filter(move |programs| programs.system.has(part))
    }

    /// Estimates how long `parts` take.
    pub(crate) fn estimate(&self, parts: &[Part]) -> Duration {
        let Effort { rounds, kills, window_ms, warm_up_ms, .. } = self.effort;
        let seconds = |part: Part, system: System| match part {
            Part::Put | Part::Get | Part::Local | Part::Mix => {
                rounds * (IN_FLIGHT.len() as u64 * (window_ms + warm_up_ms + 200) / 1_000 + 2)
            }
            Part::Failover if system == System::Etcd => kills * 5,
            Part::Failover | Part::FailoverEqual => kills * 3,
            Part::Million if system == System::Etcd => 70 + rounds * 20,
            Part::Million => 40 + rounds * 4,
            Part::Memory => 270,
            Part::Nodes | Part::Connections | Part::Keys | Part::Values | Part::Followers => {
                // Filling the largest store takes longer than measuring it.
                let steps = self.steps(part);
                let filling = if part == Part::Keys { steps.iter().sum::<u64>() / 100_000 } else { 0 };
                steps.len() as u64 * (rounds * (window_ms + warm_up_ms) / 1_000 + 4) + filling
            }
        };
        let of_part = |&part: &Part| self.programs_for(part).map(move |programs| seconds(part, programs.system));
        Duration::from_secs(parts.iter().flat_map(of_part).sum())
    }

    /// Measures those of `parts` that are a load. Reads go first, since many writes slow them down in a system that keeps history.
    pub(crate) fn load(&self, parts: &[Part]) -> Result<Vec<(Part, Point)>> {
        let mut points = Vec::new();
        let order = [Part::Local, Part::Get, Part::Mix, Part::Put];
        let chosen: Vec<Part> = order.into_iter().filter(|part| parts.contains(part)).collect();
        for round in 1..=self.effort.rounds {
            if chosen.contains(&Part::Put) {
                points.push((Part::Put, Point { who: "floor".to_owned(), at: 1, figures: self.floor()? }));
            }
            for programs in self.programs.iter().filter(|programs| chosen.iter().any(|part| programs.system.has(*part)))
            {
                let nodes = Nodes::start(programs, &self.folder, NODES, Timers::Default)?;
                let leader = nodes.leader()?;
                // Before version 3.6, etcd reads much more slowly once it has been filled by transactions.
                nodes.measure(&["fill", "--at-once", "1"], leader)?;
                for part in chosen.iter().filter(|part| programs.system.has(**part)) {
                    for at in IN_FLIGHT {
                        let figures = self.measure(&nodes, leader, *part, at)?;
                        let ops = figures.0.get("ops_per_s").copied().unwrap_or_default();
                        let name = programs.system.name();
                        eprintln!("round {round}, {name}, {}, {at} in flight: {ops:.0} per second", part.title());
                        points.push((*part, Point { who: name.to_owned(), at, figures }));
                    }
                }
            }
        }
        Ok(points)
    }

    fn measure(&self, nodes: &Nodes<'_>, leader: usize, part: Part, in_flight: u64) -> Result<Figures> {
        let kind = part.kind().context("only loads have requests in flight")?;
        let Effort { window_ms, warm_up_ms, .. } = self.effort;
        let (in_flight, window, warm_up) = (in_flight.to_string(), window_ms.to_string(), warm_up_ms.to_string());
        let arguments =
            ["run", "--kind", kind, "--in-flight", &in_flight, "--window-ms", &window, "--warm-up-ms", &warm_up];
        let figures = nodes.measure(&arguments, leader)?;
        if figures.0.get("errors").is_some_and(|errors| *errors > 0.0) {
            eprintln!("warning: some requests failed: {figures:?}");
        }
        Ok(figures)
    }

    /// Measures the lower bound of one write: round trips and `fdatasync`.
    fn floor(&self) -> Result<Figures> {
        std::fs::create_dir_all(&self.folder)?;
        let programs = self.programs.first().context("there is a system to measure")?;
        let output = bound_to_us(&programs.loader).arg("floor").arg(&self.folder).stderr(Stdio::inherit()).output()?;
        let line: Value = serde_json::from_slice(&output.stdout).context("cannot measure the lower bound")?;
        Ok(Figures::of(&line))
    }

    /// Measures how long a writer waits when the leader is killed with SIGKILL. Each leader catches up before the next one is killed.
    pub(crate) fn failover(&self, timers: Timers) -> Result<Vec<Point>> {
        let mut points = Vec::new();
        for programs in self.programs_for(Part::Failover) {
            let mut nodes = Nodes::start(programs, &self.folder, NODES, timers)?;
            // Longer than every gap: a window that ends within one would cut it short.
            let window_ms = if programs.system == System::Etcd && timers == Timers::Default { 3_500 } else { 1_500 };
            for kill in 1..=self.effort.kills {
                let leader = nodes.leader()?;
                let command = nodes.loader(&["gap", "--window-ms", &window_ms.to_string()], &nodes.endpoints(1));
                let figures = while_writing(command, || nodes.kill(leader))?;
                let gap = figures.0.get("longest_gap_ms").copied().unwrap_or_default();
                eprintln!("{}, kill {kill}: no write for {gap} ms", programs.system.name());
                points.push(Point { who: programs.system.name().to_owned(), at: 1, figures });
                nodes.start_node(leader)?;
                wait_until_caught_up(&nodes, leader, &format!("kill {kill}"))?;
            }
        }
        Ok(points)
    }

    /// Measures restarts, memory and a backup with a million keys.
    pub(crate) fn million(&self) -> Result<Vec<Point>> {
        const KEYS: u64 = 1_000_000;
        let mut points = Vec::new();
        for programs in self.programs_for(Part::Million) {
            let name = programs.system.name();
            let mut note = |figures: Figures| {
                eprintln!("{name}, a million keys: {:?}", figures.0);
                points.push(Point { who: name.to_owned(), at: KEYS, figures });
            };
            let mut nodes = Nodes::start(programs, &self.folder, NODES, Timers::Default)?;
            let filled = timed(|| nodes.measure(&["fill", "--keys", &KEYS.to_string()], nodes.leader()?))?;
            note(Figures::one("fill_ms", filled));
            // A usual log has single writes after the last snapshot.
            nodes.measure(&["fill", "--at-once", "1", "--keys", "100000"], nodes.leader()?)?;
            // The systems release memory when writes pause.
            std::thread::sleep(SETTLE);
            note(nodes.measure(&["run", "--kind", "get", "--window-ms", "500"], nodes.leader()?)?.of_a("read"));
            if programs.system != System::Valkey {
                note(nodes.measure(&["back-up"], nodes.leader()?)?.of_a("backup"));
            }
            for round in 1..=self.effort.rounds {
                let marker = format!("follower {round}");
                let follower = nodes.leader()? % NODES + 1;
                nodes.measure(&["mark", &marker], 1)?;
                nodes.kill(follower)?;
                let restarted = timed(|| {
                    nodes.start_node(follower)?;
                    nodes.measure(&["until-served", "marker", &marker], follower)
                })?;
                note(Figures::one("follower_ms", restarted));
                for id in 1..=NODES {
                    nodes.kill(id)?;
                }
                let restarted = timed(|| {
                    (1..=NODES).try_for_each(|id| nodes.start_node(id))?;
                    nodes.measure(&["until-served", "write", "again"], 1)
                })?;
                note(Figures::one("cluster_ms", restarted));
            }
        }
        Ok(points)
    }
}

/// Runs `work`, and returns how many ms it took.
fn timed<T>(work: impl FnOnce() -> Result<T>) -> Result<f64> {
    let begun = Instant::now();
    work()?;
    Ok((begun.elapsed().as_secs_f64() * 1_000.0).round())
}

/// Runs the load generator and, once it writes, `work`. Returns its figures.
fn while_writing(mut loader: Command, work: impl FnOnce() -> Result<()>) -> Result<Figures> {
    let mut child = loader.stdout(Stdio::piped()).spawn().context("cannot start the load generator")?;
    let mut lines = BufReader::new(child.stdout.take().context("standard output is piped")?).lines();
    let begun = lines.next().transpose()?;
    std::thread::sleep(BEFORE_KILL);
    let done = work();
    let last = lines.next().transpose()?;
    let status = child.wait()?;
    done?;
    match (begun, last) {
        (Some(_), Some(line)) if status.success() => Ok(Figures::of(&serde_json::from_str(&line)?)),
        (_, last) => bail!("the load generator failed: {status}, {last:?}"),
    }
}

/// Waits until node `id` has every write before this call.
pub(crate) fn wait_until_caught_up(nodes: &Nodes<'_>, id: usize, marker: &str) -> Result<()> {
    nodes.measure(&["mark", marker], nodes.leader()?)?;
    nodes.measure(&["until-served", "marker", marker], id)?;
    Ok(())
}
