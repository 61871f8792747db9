//! Measures what Redis clients get from raftd and from Valkey, mostly with Valkey's own programs.

use std::fs::File;
use std::io::{BufRead, BufReader, BufWriter, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use raftd_local::Process;
use raftd_local::child::bound_to_us;
use serde_json::Value;

use crate::measure::{Bench, NODES, Window};
use crate::nodes::Nodes;
use crate::part::Part;
use crate::results::{Figures, ONLY_STEP, Point, median};
use crate::system::{Programs, System, Tuning};
use crate::tools::{output_of, redis_program};

/// `valkey-benchmark` replaces the words between underscores.
const SET: &str = "SET key:__rand_int__ __data__";
const GET: &str = "GET key:__rand_int__";
const KEYS: u64 = 100_000;
/// The pause between two `PING`s during a bulk load.
const PING_PAUSE: Duration = Duration::from_millis(20);
/// Only to fail instead of hanging.
const PING_LIMIT: Duration = Duration::from_secs(30);

impl Bench {
    /// The leader of three nodes beside one unreplicated Valkey.
    pub(crate) fn redis(&self) -> Result<Vec<Point>> {
        Ok([self.commands()?, self.lease_reads()?, self.bullmq()?, self.bulk_load()?].concat())
    }

    fn commands(&self) -> Result<Vec<Point>> {
        let loads = [
            ("ping", 1, "PING", self.effort.short),
            ("get", 1, GET, self.effort.short),
            ("gets", 50, GET, self.effort.short),
            ("sets", 50, SET, self.effort.medium),
            ("lists", 50, "LPUSH list __data__ ; RPOP list", self.effort.short),
            ("zadds", 50, "ZADD sorted __rand_int__ member:__rand_1st__", self.effort.short),
        ];
        let sides = self.start_sides(Tuning::Default)?;
        self.fill_strings(&sides)?;
        let mut points = Vec::new();
        for (name, clients, commands, window) in loads {
            let measure = |nodes: &Nodes<'_>| Ok(self.repeat(nodes, clients, commands, window)?.of_a(name));
            points.extend(self.in_turns(&sides, ONLY_STEP, measure)?);
        }
        points.extend(self.in_turns(&sides, ONLY_STEP, |nodes| self.get_beside_writers(nodes))?);
        Ok(points)
    }

    fn get_beside_writers(&self, nodes: &Nodes<'_>) -> Result<Figures> {
        let mut command = benchmark(nodes, "-c 10 --duration 60 -- SET another __data__")?;
        // Dropping them ends them.
        let mut writers = Process::start(command.stdout(Stdio::null()).stderr(Stdio::null()))?;
        // Reads that are alone are so many that a late start of the writers would shift the median.
        std::thread::sleep(Duration::from_millis(100));
        let figures = self.repeat(nodes, 1, GET, self.effort.short)?;
        ensure!(writers.wait(Duration::ZERO)?.is_none(), "the writers have ended before the reader");
        Ok(figures.of_a("get_beside_writers"))
    }

    fn lease_reads(&self) -> Result<Vec<Point>> {
        let sides = self.start_sides(Tuning::RedisLeaseReads)?;
        self.fill_strings(&sides)?;
        self.in_turns(&sides, ONLY_STEP, |nodes| Ok(self.repeat(nodes, 1, GET, self.effort.short)?.of_a("lease_get")))
    }

    fn bullmq(&self) -> Result<Vec<Point>> {
        let jobs = self.effort.amount(5_000).to_string();
        self.on_new_sides(|nodes| {
            let mut node = bound_to_us(Path::new("node"));
            node.arg(self.bullmq.join("bullmq.mjs")).args(["speed", &jobs]);
            node.env("REDIS_URL", format!("redis://127.0.0.1:{}", nodes.leader_port()?));
            let line = output_of(&mut node)?;
            Ok(Figures::of(&serde_json::from_str(&line)?).of_a("bullmq"))
        })
    }

    fn bulk_load(&self) -> Result<Vec<Point>> {
        let path = self.folder.join("bulk");
        let count = self.effort.amount(1_000_000);
        let mut file = BufWriter::new(File::create(&path)?);
        for number in 0..count {
            // A prime factor scatters the keys, and still gives each once.
            write!(file, "*3\r\n$3\r\nSET\r\n$14\r\nkey:{:010}\r\n$5\r\nvalue\r\n", number * 7_919 % count)?;
        }
        // The kernel would otherwise write it during a measurement.
        file.into_inner()?.sync_all()?;
        let points = self.on_new_sides(|nodes| Ok(ping_during_load(nodes, &path)?.of_a("bulk")));
        std::fs::remove_file(&path)?;
        points
    }

    /// Both sides acknowledge a write when it is on the disks of two of three nodes.
    pub(crate) fn redis_replicated(&self) -> Result<Vec<Point>> {
        let clusters = self.start_all(Part::RedisReplicated)?;
        self.fill_strings(&clusters)?;
        let mut points = Vec::new();
        for pipeline in [1, 16] {
            points.extend(self.in_turns(&clusters, pipeline, |nodes| self.replicated_sets(nodes, pipeline))?);
        }
        Ok(points)
    }

    fn replicated_sets(&self, nodes: &Nodes<'_>, pipeline: u64) -> Result<Figures> {
        if nodes.system() == System::Raftd {
            return self.repeat(nodes, 50, &format!("{pipeline} {SET}"), self.effort.medium);
        }
        let mut figures = self.repeat(nodes, 50, &format!("{pipeline} {SET} ; WAITAOF 1 1 0"), self.effort.medium)?;
        // `valkey-benchmark` counts each command of a sequence.
        let share_of_sets = pipeline as f64 / (pipeline + 1) as f64;
        figures.0.entry("ops_per_s".to_owned()).and_modify(|rate| *rate *= share_of_sets);
        Ok(figures)
    }

    /// How much new servers grow for each element. All rest at the same time.
    pub(crate) fn redis_memory(&self) -> Result<Vec<Point>> {
        let fields: Vec<String> = (1..=8).map(|number| format!("field{number} {number:v>20}")).collect();
        let kinds = [
            ("string_bytes", SET),
            ("list_bytes", "RPUSH list __data__"),
            ("sorted_bytes", "ZADD sorted __rand_1st__ key:__rand_int__"),
            ("hash_bytes", &format!("HSET key:__rand_int__ {}", fields.join(" "))),
        ];
        let count = self.effort.amount(1_000_000);
        let mut filled = Vec::new();
        for (figure, command) in kinds {
            for nodes in self.start_sides(Tuning::Default)? {
                let before = resident_bytes(&nodes)?;
                fill(&nodes, count, command)?;
                filled.push((nodes, figure, before));
            }
        }
        self.rest(filled.iter().map(|(nodes, ..)| nodes));
        let mut points = Vec::new();
        for (nodes, figure, before) in &filled {
            let growth = resident_bytes(nodes)? - before;
            points.push(Point::new(nodes.system(), ONLY_STEP, Figures::one(figure, growth / count as f64)));
        }
        Ok(points)
    }

    /// The CPU time of each script in µs, by its name. The program lets the sides take turns.
    pub(crate) fn lua(&self) -> Result<Vec<Point>> {
        let ours = self.start_side(self.programs_of(System::Raftd)?, Tuning::Default)?;
        let theirs = self.start_side(self.programs_of(System::Valkey)?, Tuning::Default)?;
        let mut python = bound_to_us(Path::new("python3"));
        python.arg(redis_program("script_costs.py")).arg(self.effort.rounds.to_string());
        for nodes in [&ours, &theirs] {
            let process = nodes.server(nodes.leader()?)?.process()?;
            python.arg(nodes.leader_port()?).arg(process.pid().to_string());
        }
        let costs: Value = serde_json::from_str(&output_of(&mut python)?)?;
        let point = |system: System| Some(Point::new(system, ONLY_STEP, Figures::of(costs.get(system.name())?)));
        Ok(System::ALL.into_iter().filter_map(point).collect())
    }

    /// Starts three nodes of raftd, or one of Valkey.
    fn start_side<'a>(&self, programs: &'a Programs, tuning: Tuning) -> Result<Nodes<'a>> {
        let count = if programs.system == System::Raftd { NODES } else { 1 };
        let nodes = Nodes::start(programs, &self.folder, count, tuning)?;
        // A new cluster keeps Redis clients waiting until it has raised its feature level, which must not be measured.
        ping(nodes.leader_port()?)?;
        Ok(nodes)
    }

    fn start_sides(&self, tuning: Tuning) -> Result<Vec<Nodes<'_>>> {
        self.programs_for(Part::Redis).map(|programs| self.start_side(programs, tuning)).collect()
    }

    /// Lets the sides take turns, each time on new servers.
    fn on_new_sides(&self, measure: impl Fn(&Nodes<'_>) -> Result<Figures>) -> Result<Vec<Point>> {
        let mut points = Vec::new();
        for _ in 0..self.effort.rounds {
            for programs in self.programs_for(Part::Redis) {
                let nodes = self.start_side(programs, Tuning::Default)?;
                points.push(Point::new(programs.system, ONLY_STEP, measure(&nodes)?));
            }
        }
        Ok(points)
    }

    fn fill_strings(&self, clusters: &[Nodes<'_>]) -> Result<()> {
        clusters.iter().try_for_each(|nodes| fill(nodes, self.effort.amount(KEYS), SET))
    }

    /// Each client sends `commands`, waits for their replies, and sends them again.
    fn repeat(&self, nodes: &Nodes<'_>, clients: u64, commands: &str, window: Window) -> Result<Figures> {
        let keys = self.effort.amount(KEYS);
        let arguments = format!("-c {clients} -r {keys} --duration {} -- {commands}", window.seconds());
        let csv = output_of(&mut benchmark(nodes, &arguments)?)?;
        figures_in(&csv).with_context(|| format!("valkey-benchmark has printed {csv}"))
    }
}

/// `valkey-benchmark`, aimed at the leader. Spaces separate the `arguments`.
fn benchmark(nodes: &Nodes<'_>, arguments: &str) -> Result<Command> {
    let mut command = bound_to_us(Path::new("valkey-benchmark"));
    command.args(["-p", nodes.leader_port()?, "--csv", "-d", "128"]).args(arguments.split(' '));
    Ok(command)
}

/// Sends `command` once with each number below `count`.
fn fill(nodes: &Nodes<'_>, count: u64, command: &str) -> Result<()> {
    let arguments = format!("-r {count} -n {count} --sequential -c 10 -P 200 -- {command}");
    output_of(&mut benchmark(nodes, &arguments)?).map(drop)
}

/// The result of `valkey-benchmark`, under the names that our load generator uses.
fn figures_in(csv: &str) -> Option<Figures> {
    let mut rows = csv.lines().map(|line| line.trim_matches('"').split("\",\""));
    let cells: Vec<(&str, &str)> = rows.next()?.zip(rows.next()?).collect();
    let mut figures = Figures::default();
    for (column, name, factor) in
        [("rps", "ops_per_s", 1.0), ("p50_latency_ms", "p50_us", 1e3), ("p99_latency_ms", "p99_us", 1e3)]
    {
        let (_, cell) = cells.iter().find(|(head, _)| *head == column)?;
        let value: f64 = cell.parse().ok()?;
        figures.0.insert(name.to_owned(), (value * factor).round());
    }
    Some(figures)
}

/// Pipes the commands in the file `load` to the leader, and times the `PING`s of other clients meanwhile.
fn ping_during_load(nodes: &Nodes<'_>, load: &Path) -> Result<Figures> {
    let port = nodes.leader_port()?;
    let mut command = bound_to_us(Path::new("valkey-cli"));
    command.args(["-p", port, "--pipe"]).stdin(File::open(load)?).stdout(Stdio::null());
    let begun = Instant::now();
    let mut loader = Process::start(&mut command)?;
    let mut waits_us = Vec::new();
    let status = loop {
        waits_us.push(ping(port)?.as_micros() as f64);
        if let Some(status) = loader.wait(PING_PAUSE)? {
            break status;
        }
    };
    let took_ms = begun.elapsed().as_millis() as f64;
    ensure!(status.success(), "the bulk load of {} has failed ({status})", nodes.system().name());

    waits_us.sort_by(f64::total_cmp);
    let mut figures = nodes.at_leader(&["usage"])?;
    figures.0.insert("took_ms".to_owned(), took_ms);
    figures.0.insert("p50_us".to_owned(), median(&waits_us).expect("there was a PING"));
    figures.0.insert("max_us".to_owned(), *waits_us.last().expect("there was a PING"));
    Ok(figures)
}

/// How long it takes to connect and to get the reply to a `PING`, as a health check does.
fn ping(port: &str) -> Result<Duration> {
    let begun = Instant::now();
    let mut stream = TcpStream::connect(format!("127.0.0.1:{port}"))?;
    stream.set_read_timeout(Some(PING_LIMIT))?;
    stream.write_all(b"*1\r\n$4\r\nPING\r\n")?;
    let mut reply = String::new();
    BufReader::new(stream).read_line(&mut reply)?;
    ensure!(reply == "+PONG\r\n", "the reply to PING is {reply:?}");
    Ok(begun.elapsed())
}

/// Of the largest server.
fn resident_bytes(nodes: &Nodes<'_>) -> Result<f64> {
    let usage = nodes.at_leader(&["usage"])?;
    usage.0.get("resident_bytes").copied().context("the load generator has printed no memory")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_columns_of_valkey_benchmark_are_found_by_name() {
        let head = r#""test","rps","avg_latency_ms","p50_latency_ms","p99_latency_ms""#;
        let row = r#""GET a,b","15000.25","0.070","0.063","1.503""#;
        let expected = serde_json::json!({"ops_per_s": 15_000, "p50_us": 63, "p99_us": 1_503});
        assert_eq!(figures_in(&format!("{head}\n{row}\n")), Some(Figures::of(&expected)));
        assert_eq!(figures_in(head), None);
    }
}
