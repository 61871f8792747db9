//! Measures how soon the systems serve again: after the leader is killed, and after restarts with a million keys.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

use crate::measure::{Bench, NODES};
use crate::nodes::Nodes;
use crate::part::Part;
use crate::results::{Figures, ONLY_STEP, Point};
use crate::system::{System, Tuning};

/// How long after the first write a leader is killed.
const BEFORE_KILL: Duration = Duration::from_millis(200);

impl Bench {
    /// Measures how long a writer waits when the leader is killed with SIGKILL. Each leader catches up before the next one is killed.
    pub(crate) fn failover(&self, tuning: Tuning) -> Result<Vec<Point>> {
        let mut points = Vec::new();
        for programs in self.programs_for(Part::Failover) {
            let mut nodes = Nodes::start(programs, &self.folder, NODES, tuning)?;
            // Longer than every gap: a window that ends within one would cut it short.
            let has_long_timeout = programs.system == System::Etcd && tuning == Tuning::Default;
            let window = if has_long_timeout { "--window-ms=3500" } else { "--window-ms=1500" };
            for kill in 1..=self.effort.kills {
                let leader = nodes.leader()?;
                let command = nodes.loader(&["gap", window], &nodes.endpoints(1));
                let figures = while_writing(command, || nodes.kill(leader))?;
                points.push(Point::new(programs.system, ONLY_STEP, figures));
                nodes.start_node(leader)?;
                nodes.wait_until_caught_up(leader, &format!("kill {kill}"))?;
            }
        }
        Ok(points)
    }

    /// Measures restarts, memory and a backup with a million keys.
    pub(crate) fn million(&self) -> Result<Vec<Point>> {
        let mut clusters = self.start_all(Part::Million)?;
        let mut points = Vec::new();
        let mut note = |system, figures| points.push(Point::new(system, ONLY_STEP, figures));
        for nodes in &clusters {
            // Valkey's first write waits up to a second for its new replicas.
            nodes.at_leader(&["mark", "started"])?;
            let filled = timed(|| nodes.at_leader(&["fill", &self.keys(1_000_000)]))?;
            note(nodes.system(), Figures::one("fill_ms", filled));
            // A usual log has single writes after the last snapshot.
            nodes.at_leader(&["fill", "--at-once=1", &self.keys(10_000)])?;
            nodes.wait_for_snapshots();
        }
        self.rest(&clusters);
        for nodes in &clusters {
            note(nodes.system(), nodes.at_leader(&["usage"])?.of_a("rest"));
            if nodes.system() != System::Valkey {
                note(nodes.system(), nodes.at_leader(&["back-up"])?.of_a("backup"));
            }
        }
        for round in 1..=self.effort.rounds {
            for nodes in &mut clusters {
                let follower_ms = restart_follower(nodes, &format!("round {round}"))?;
                note(nodes.system(), Figures::one("follower_ms", follower_ms));
            }
        }
        // Once is enough for what takes many seconds.
        for nodes in &mut clusters {
            let cluster_ms = restart_cluster(nodes)?;
            note(nodes.system(), Figures::one("cluster_ms", cluster_ms));
        }
        Ok(points)
    }
}

/// Returns the ms until it serves the last write before its end.
fn restart_follower(nodes: &mut Nodes<'_>, marker: &str) -> Result<f64> {
    let follower = nodes.leader()? % NODES + 1;
    nodes.at_leader(&["mark", marker])?;
    nodes.kill(follower)?;
    timed(|| {
        nodes.start_node(follower)?;
        nodes.measure(&["until-served", "marker", marker], follower)
    })
}

/// Returns the ms until it acknowledges a write.
fn restart_cluster(nodes: &mut Nodes<'_>) -> Result<f64> {
    (1..=NODES).try_for_each(|id| nodes.kill(id))?;
    let took_ms = timed(|| {
        (1..=NODES).try_for_each(|id| nodes.start_node(id))?;
        nodes.measure(&["until-served", "write", "again"], 1)
    })?;
    // The slowest node would otherwise still be starting in the next system's turn.
    for id in 1..=NODES {
        nodes.measure(&["until-served", "marker", "again"], id)?;
    }
    Ok(took_ms)
}

/// Runs `work`, and returns how many ms it took.
pub(crate) fn timed<T>(work: impl FnOnce() -> Result<T>) -> Result<f64> {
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
