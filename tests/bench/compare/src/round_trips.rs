//! Counts the round trips of requests and transfers, on [hosts](raftd_hosts) whose distance outweighs all other costs.

use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftd_hosts::{Host, Hosts, Link};
use raftd_local::child::bound_to_us;

use crate::measure::{Bench, NODES, Window};
use crate::nodes::Nodes;
use crate::part::Part;
use crate::recovery::timed;
use crate::results::{Figures, ONLY_STEP, Point, median};
use crate::system::{Programs, System, Tuning};
use crate::tools::output_of;

/// The host without a node. Node N runs on host N.
const CLIENTS: [Host; 1] = [0];
const MEMBERS: [Host; NODES] = [1, 2, 3];

/// The usual distance.
const REGIONS: Link = Link::with_round_trip(Duration::from_millis(120));
/// With the timers of a continent, a heartbeat is always in flight on it.
const CONTINENT: Link = Link::with_round_trip(Duration::from_millis(100));
const OCEAN: Link = Link::with_round_trip(Duration::from_millis(230));
const BRANCH_OFFICE: Link =
    Link { bits_per_second: Some(8_000_000), ..Link::with_round_trip(Duration::from_millis(10)) };

/// Requests of one kind, one after the other on each connection.
struct Load {
    connections: u64,
    window: Window,
    /// The further arguments of the load generator.
    arguments: &'static [&'static str],
}

impl Load {
    /// Small requests. They come at any moment between two heartbeats.
    const fn small(arguments: &'static [&'static str]) -> Self {
        Self { connections: 1, window: Window::new(0, 4_000), arguments }
    }

    /// Large requests, once TCP's window has grown.
    const fn large(arguments: &'static [&'static str]) -> Self {
        Self { connections: 1, window: Window::new(2_000, 4_000), arguments }
    }
}

const PAUSE: &str = "--pause-ms=300";
const WRITE: Load = Load::small(&["--kind=put", PAUSE]);
const READ: Load = Load::small(&["--kind=get", PAUSE]);
/// Their pauses are short, so that their reads overlap.
const EIGHT_READERS: Load = Load { connections: 8, ..Load::small(&["--kind=get", "--pause-ms=100"]) };
const EVENT: Load = Load::small(&["--kind=event", PAUSE]);
const PING: Load = Load::small(&["--kind=ping", PAUSE]);
const MULTI: Load = Load::small(&["--kind=multi", PAUSE]);
const LARGE_PUT: Load = Load::large(&["--kind=put", "--keys=1", "--value-bytes=1000000"]);
const LARGE_SET: Load = Load::large(&["--kind=put", "--keys=1", "--value-bytes=8000000"]);

/// How often a command or a backup is measured.
const REPEATS: usize = 3;
/// How often a command is tried while its cluster starts. Each waits some seconds for a leader.
const START_ATTEMPTS: usize = 10;
/// raftd takes a snapshot when writes have paused for five seconds.
const UNTIL_SNAPSHOT: Duration = Duration::from_secs(6);

impl Bench {
    /// Measures each system once: the counts barely vary.
    pub(crate) fn round_trips(&self) -> Result<Vec<Point>> {
        let mut points = Vec::new();
        for programs in self.programs_for(Part::RoundTrips) {
            for measure in [
                Trial::requests,
                Trial::reads_at_leader,
                Trial::one_command,
                Trial::transfers,
                Trial::large_put,
                Trial::narrow_link,
            ] {
                // New hosts have perfect links, and their TCP remembers nothing.
                let hosts = Hosts::new(MEMBERS.len() as Host + 1)?;
                let mut trial = Trial { bench: self, programs, hosts: hosts.clone(), figures: Figures::default() };
                hosts.on(CLIENTS[0], || measure(&mut trial))?;
                points.push(Point::new(programs.system, ONLY_STEP, trial.figures));
            }
        }
        Ok(points)
    }
}

/// The measurements on one cluster.
struct Trial<'a> {
    bench: &'a Bench,
    programs: &'a Programs,
    hosts: Hosts,
    figures: Figures,
}

impl<'a> Trial<'a> {
    /// Requests to nodes that are far apart.
    fn requests(&mut self) -> Result<()> {
        // TCP adapts slowly if the distance changes under a connection, so it is set first.
        self.hosts.set_links(&MEMBERS, &MEMBERS, REGIONS);
        let mut nodes = self.start(Tuning::World)?;
        let leader = nodes.leader()?;
        let follower = leader % NODES + 1;
        self.count("write_at_leader", self.beside(&nodes, leader, &WRITE)?, REGIONS);
        self.count("write_at_follower", self.beside(&nodes, follower, &WRITE)?, REGIONS);
        self.count("eight_readers", self.beside(&nodes, leader, &EIGHT_READERS)?, REGIONS);
        self.count("read_at_follower", self.beside(&nodes, follower, &READ)?, REGIONS);

        nodes.protocol = System::Etcd.protocol();
        self.count("etcd_read_at_follower", self.beside(&nodes, follower, &READ)?, REGIONS);
        // The clients' host is beside every node, as the writer and the watcher must be.
        self.count("event_at_follower", median_ms(&nodes, leader, &EVENT)?, REGIONS);

        if self.programs.system == System::Raftd {
            nodes.protocol = "redis";
            self.count("ping", self.beside(&nodes, leader, &PING)?, REGIONS);
            self.count("multi", self.beside(&nodes, leader, &MULTI)?, REGIONS);
            self.count("large_set_at_leader", self.beside(&nodes, leader, &LARGE_SET)?, REGIONS);
            self.count("large_set_at_follower", self.beside(&nodes, follower, &LARGE_SET)?, REGIONS);
        }
        Ok(())
    }

    fn reads_at_leader(&mut self) -> Result<()> {
        self.hosts.set_links(&MEMBERS, &MEMBERS, CONTINENT);
        let nodes = self.start(Tuning::Continent)?;
        self.count("read_at_leader", self.beside(&nodes, nodes.leader()?, &READ)?, CONTINENT);
        Ok(())
    }

    /// A command-line client connects with TLS, writes a key, and ends.
    fn one_command(&mut self) -> Result<()> {
        let nodes = self.start(Tuning::WorldWithTls)?;
        let write = || {
            let mut command = self.client(&nodes.endpoints(1));
            output_of(command.arg("--cacert").arg(nodes.folder().join("ca.pem")).args(["put", "key", "value"]))
        };
        for _ in 0..START_ATTEMPTS {
            if write().is_ok() {
                break;
            }
            std::thread::sleep(Duration::from_secs(1));
        }
        self.hosts.set_links(&CLIENTS, &MEMBERS, OCEAN);
        self.count("one_command", repeated_ms(write)?, OCEAN);
        Ok(())
    }

    /// Much data goes to a distant follower, and to a distant client.
    fn transfers(&mut self) -> Result<()> {
        let mut nodes = self.start(Tuning::WorldWithSnapshots)?;
        self.count("snapshot", self.snapshot_ms(&mut nodes, 30, REGIONS)?, REGIONS);

        self.hosts.set_links(&MEMBERS, &MEMBERS, Link::PERFECT);
        let leader = nodes.leader()?;
        // The first backup may have to wait for a snapshot.
        self.back_up(&nodes, leader)?;
        self.hosts.set_links(&CLIENTS, &MEMBERS, REGIONS);
        self.count("backup", repeated_ms(|| self.back_up(&nodes, leader))?, REGIONS);
        Ok(())
    }

    /// A distant client writes large values.
    fn large_put(&mut self) -> Result<()> {
        let mut nodes = self.start(Tuning::World)?;
        let leader = nodes.leader()?;
        nodes.protocol = System::Etcd.protocol();
        self.hosts.set_links(&CLIENTS, &MEMBERS, REGIONS);
        self.count("large_put", median_ms(&nodes, leader, &LARGE_PUT)?, REGIONS);
        Ok(())
    }

    fn narrow_link(&mut self) -> Result<()> {
        let mut nodes = self.start(Tuning::Snapshots)?;
        self.note("narrow_snapshot_ms", self.snapshot_ms(&mut nodes, 12, BRANCH_OFFICE)?);
        Ok(())
    }

    fn start(&self, tuning: Tuning) -> Result<Nodes<'a>> {
        Nodes::start_on(self.programs, &self.bench.folder, &self.hosts, &MEMBERS, tuning)
    }

    /// Returns the ms that a follower needs over `link` for a snapshot with so many MB of values.
    fn snapshot_ms(&self, nodes: &mut Nodes<'_>, megabytes: u64, link: Link) -> Result<f64> {
        let leader = nodes.leader()?;
        let follower = leader % NODES + 1;
        let host = Host::try_from(follower)?;
        nodes.kill(follower)?;
        nodes.measure(&["fill", &format!("--keys={}", 4 * megabytes), "--value-bytes=250000"], leader)?;
        // etcd keeps 5,000 entries before its snapshot.
        nodes.measure(&["fill", "--at-once=1", "--keys=7000", "--key-bytes=4", "--value-bytes=1"], leader)?;
        nodes.measure(&["mark", "filled"], leader)?;
        std::thread::sleep(UNTIL_SNAPSHOT);
        nodes.wait_for_snapshots();

        self.hosts.set_links(&[host], &MEMBERS, link);
        let took_ms = timed(|| {
            nodes.start_node(follower)?;
            self.hosts.on(host, || nodes.measure(&["until-served", "marker", "filled"], follower))
        })?;
        let proof = if self.programs.system == System::Raftd { "installs snapshot" } else { "applying snapshot" };
        ensure!(nodes.server(follower)?.log_text().contains(proof), "the follower has caught up without a snapshot");
        Ok(took_ms)
    }

    fn back_up(&self, nodes: &Nodes<'_>, leader: usize) -> Result<()> {
        let file = nodes.folder().join("backup");
        let endpoints = nodes.endpoints(leader);
        // etcdctl accepts only one endpoint for this.
        let (endpoints, words) = match endpoints.split_once(',') {
            Some((first, _)) if self.programs.system == System::Etcd => (first, &["snapshot", "save"][..]),
            Some(_) | None => (endpoints.as_str(), &["backup"][..]),
        };
        output_of(self.client(endpoints).args(words).arg(&file))?;
        std::fs::remove_file(&file).context("the backup is missing")
    }

    /// The system's command-line client.
    fn client(&self, endpoints: &str) -> Command {
        let mut command = bound_to_us(&self.programs.client);
        command.args(["--endpoints", endpoints]).stdin(Stdio::null());
        command
    }

    /// Returns the median ms of a load from the host of the node that it goes to.
    fn beside(&self, nodes: &Nodes<'_>, id: usize, load: &Load) -> Result<f64> {
        self.hosts.on(Host::try_from(id)?, || median_ms(nodes, id, load))
    }

    /// Notes a time as a number of round trips over `link`.
    fn count(&mut self, name: &str, took_ms: f64, link: Link) {
        let round_trips = took_ms / (link.round_trip.as_secs_f64() * 1_000.0);
        self.note(name, (round_trips * 100.0).round() / 100.0);
    }

    fn note(&mut self, name: &str, value: f64) {
        eprintln!("  {}: {name} = {value}", self.programs.system.title());
        self.figures.0.insert(name.to_owned(), value);
    }
}

/// Returns the median ms of a load at node `id`. No request may fail, because the slowest would not count.
fn median_ms(nodes: &Nodes<'_>, id: usize, load: &Load) -> Result<f64> {
    let Figures(figures) = load.window.measure_at(nodes, id, load.connections, load.arguments)?;
    ensure!(figures.get("errors") == Some(&0.0), "requests have failed with {:?}", load.arguments);
    Ok(figures.get("p50_us").context("the load generator prints a median")? / 1_000.0)
}

/// Returns the median ms of some runs of `work`.
fn repeated_ms<T>(work: impl Fn() -> Result<T>) -> Result<f64> {
    let mut times = (0..REPEATS).map(|_| timed(&work)).collect::<Result<Vec<_>>>()?;
    times.sort_by(f64::total_cmp);
    median(&times).context("there is a run")
}
