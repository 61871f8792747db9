//! Writes at a fixed rate, below and above what a narrow link or a slow disk can carry.
//!
//! The capacities are so low that the CPU is mostly idle. So the systems do not take turns here: all clusters of a step run side
//! by side, each on [hosts](raftd_hosts) of its own.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::thread::{scope, sleep};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftd_hosts::{Host, Hosts, Link};
use raftd_local::usage::peak_resident_bytes;

use crate::measure::{Bench, NODES, Window};
use crate::nodes::Nodes;
use crate::part::Part;
use crate::results::{Figures, ONLY_STEP, Point};
use crate::system::{Programs, System, Tuning};

const MEMBERS: [Host; NODES] = [1, 2, 3];

/// The offered loads, in percent of the capacity.
pub(crate) const LOADS_PERCENT: [u64; 4] = [50, 100, 200, 1_000];
/// Those for each of raftd's protocols.
pub(crate) const OVERLOADS_PERCENT: [u64; 2] = [200, 1_000];
/// The `--protocol`s of the load generator in which raftd is measured, and their titles.
pub(crate) const PROTOCOLS: [(&str, &str); 4] =
    [("native", "native"), ("etcd", "etcd API"), ("redis", "Redis"), ("http", "HTTP/1.1")];
/// Overload is steady once the first writes have passed their deadline.
const UNTIL_STEADY: Duration = Duration::from_secs(8);
const STEADY: Duration = Duration::from_secs(20);

/// The mixed load. The greedy client's values are those for the link. The modest clients together need a twentieth of it.
const MIXED_LOAD: [&str; 5] =
    ["--greedy-in-flight=2000", "--greedy-value-bytes=12000", "--connections=32", "--leases=32", "--value-bytes=128"];
const MODEST_WRITES_PER_SECOND: f64 = 32.0;
/// Three TTLs of a lease.
const MIXED: Duration = Duration::from_secs(30);

/// The length of the slowdown, and of the load before it.
const SLOWDOWN: Duration = Duration::from_secs(5);
/// A later recovery does not count.
pub(crate) const RECOVERY_LIMIT: Duration = Duration::from_secs(20);
/// The load goes on for two more deadlines, to show that a recovery lasts.
const AFTER_SLOWDOWN: Duration = RECOVERY_LIMIT.saturating_add(Duration::from_secs(10));

const CAPACITY_WINDOW: Window = Window::new(3_000, 15_000);
/// Enough to keep the bottleneck busy, and so few that no write is repeated or refused.
const CAPACITY_IN_FLIGHT: u64 = 8;

/// Speeds of a bottleneck, in percent.
const USUAL_SPEED: u64 = 100;
const SLOWDOWN_SPEED: u64 = 20;
const DRAINING_SPEED: u64 = 5_000;

const LINK: Link = Link { queue: Duration::from_millis(200), ..Link::with_round_trip(Duration::from_millis(30)) };
const LINK_BITS_PER_SECOND: u64 = 2_000_000;
const DISK_BYTES_PER_SECOND: u64 = 4_000_000;

/// What limits the writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bottleneck {
    Link,
    Disk,
}

impl Bottleneck {
    pub(crate) const ALL: [Self; 2] = [Self::Link, Self::Disk];

    /// What the names of its figures begin with.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Link => "link",
            Self::Disk => "disk",
        }
    }

    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Link => "narrow link",
            Self::Disk => "slow disk",
        }
    }

    /// The values for the link are small enough that a client may send them again.
    const fn value_argument(self) -> &'static str {
        match self {
            Self::Link => "--value-bytes=12000",
            Self::Disk => "--value-bytes=50000",
        }
    }
}

/// One system behind one bottleneck.
struct Subject<'a> {
    programs: &'a Programs,
    bottleneck: Bottleneck,
    /// That of its clients.
    protocol: &'static str,
    /// What the names of its figures begin with.
    name: &'static str,
    points: Vec<Point>,
}

impl Subject<'_> {
    /// The writes per second that the first step has measured.
    fn capacity(&self) -> Result<f64> {
        let name = format!("{}.capacity", self.name);
        let capacity = self.points.first().and_then(|point| point.figures.0.get(&name));
        capacity.copied().context("the capacity is measured first")
    }
}

/// What is measured on a new cluster.
#[derive(Clone, Copy, Debug)]
enum Step {
    Capacity,
    Steady { load_percent: u64 },
    Slowdown { load_percent: u64, attempts: u64 },
    Mixed,
}

impl Bench {
    /// Measures each system once.
    pub(crate) fn overload(&self) -> Result<Vec<Point>> {
        let mut subjects = Vec::new();
        for programs in self.programs_for(Part::Overload) {
            let protocol = programs.system.protocol();
            let subject = |bottleneck: Bottleneck| Subject {
                programs,
                bottleneck,
                protocol,
                name: bottleneck.name(),
                points: Vec::new(),
            };
            subjects.extend(Bottleneck::ALL.map(subject));
        }

        self.side_by_side(&mut subjects, Step::Capacity)?;
        for load_percent in LOADS_PERCENT {
            self.side_by_side(&mut subjects, Step::Steady { load_percent })?;
        }
        self.side_by_side(&mut subjects, Step::Slowdown { load_percent: 50, attempts: 1 })?;

        Ok(subjects.into_iter().flat_map(|subject| subject.points).collect())
    }

    /// Measures raftd once in each protocol, behind the narrow link.
    pub(crate) fn overload_protocols(&self) -> Result<Vec<Point>> {
        let programs = self.programs_of(System::Raftd)?;
        let subject = |(protocol, _)| Subject {
            programs,
            bottleneck: Bottleneck::Link,
            protocol,
            name: protocol,
            points: Vec::new(),
        };
        let mut subjects = PROTOCOLS.map(subject);

        self.side_by_side(&mut subjects, Step::Capacity)?;
        for load_percent in OVERLOADS_PERCENT {
            self.side_by_side(&mut subjects, Step::Steady { load_percent })?;
        }
        // With all their attempts, these clients offer twice the capacity. So an overload can outlast its cause.
        self.side_by_side(&mut subjects, Step::Slowdown { load_percent: 70, attempts: 3 })?;
        self.side_by_side(&mut subjects, Step::Mixed)?;

        Ok(subjects.into_iter().flat_map(|subject| subject.points).collect())
    }

    fn side_by_side(&self, subjects: &mut [Subject<'_>], step: Step) -> Result<()> {
        scope(|scope| {
            let mut threads = Vec::new();
            for subject in subjects {
                threads.push(scope.spawn(move || self.measure_step(subject, step)));
            }
            threads.into_iter().try_for_each(|thread| thread.join().expect("a measurement does not panic"))
        })
    }

    fn measure_step(&self, subject: &mut Subject<'_>, step: Step) -> Result<()> {
        let system = subject.programs.system;
        let title = format!("{}, {}, {} clients", system.title(), subject.bottleneck.title(), subject.protocol);
        let trial = Trial::start(self, subject).with_context(|| title.clone())?;

        let (at, figures) = match step {
            Step::Capacity => (ONLY_STEP, trial.capacity()),
            Step::Steady { load_percent } => (load_percent, trial.steady(subject.capacity()?, load_percent)),
            Step::Slowdown { load_percent, attempts } => {
                (ONLY_STEP, trial.slowdown(subject.capacity()?, load_percent, attempts))
            }
            Step::Mixed => (ONLY_STEP, trial.mixed()),
        };
        let figures = figures.with_context(|| title.clone())?;

        eprintln!("  {title}: {:?}", figures.0);
        subject.points.push(Point::new(system, at, figures.of_a(subject.name)));
        Ok(())
    }
}

/// A cluster behind its bottleneck. The clients run on the leader's host.
struct Trial<'a> {
    nodes: Nodes<'a>,
    hosts: Hosts,
    bottleneck: Bottleneck,
    leader: Host,
}

impl<'a> Trial<'a> {
    fn start(bench: &Bench, subject: &Subject<'a>) -> Result<Self> {
        let Subject { programs, bottleneck, protocol, name, .. } = *subject;
        let folder = bench.folder.join(name);
        let hosts = Hosts::new(MEMBERS.len() as Host + 1)?;
        hosts.use_cubic()?;

        let mut nodes = match bottleneck {
            Bottleneck::Link => {
                // TCP adapts slowly if the distance changes under a connection, so it is set first.
                hosts.set_links(&MEMBERS, &MEMBERS, LINK);
                Nodes::start_on(programs, &folder, &hosts, &MEMBERS, Tuning::Continent)?
            }
            Bottleneck::Disk => Nodes::start_on(programs, &folder, &hosts, &MEMBERS, Tuning::ContinentOnSlowDisks)?,
        };
        let leader = hosts.on(0, || {
            (1..=NODES).try_for_each(|id| nodes.wait_until_caught_up(id, "started"))?;
            nodes.leader()
        })?;

        nodes.protocol = protocol;

        let trial = Self { nodes, hosts, bottleneck, leader: leader.try_into()? };
        trial.set_speed(USUAL_SPEED)?;
        Ok(trial)
    }

    fn set_speed(&self, percent: u64) -> Result<()> {
        match self.bottleneck {
            Bottleneck::Link => {
                let bits_per_second = Some(LINK_BITS_PER_SECOND * percent / 100);
                self.hosts.set_links(&MEMBERS, &MEMBERS, Link { bits_per_second, ..LINK });
                Ok(())
            }
            Bottleneck::Disk => self.nodes.set_disk_rate(DISK_BYTES_PER_SECOND * percent / 100),
        }
    }

    /// Measures the rate of clients that wait for their replies.
    fn capacity(&self) -> Result<Figures> {
        let load = ["--kind=put", self.bottleneck.value_argument()];
        let measure = || CAPACITY_WINDOW.measure_at(&self.nodes, self.leader.into(), CAPACITY_IN_FLIGHT, &load);
        let figures = self.hosts.on(self.leader, measure)?;

        ensure!(figures.0.get("errors") == Some(&0.0), "writes have failed while the capacity was measured");
        Ok(Figures::one("capacity", rate_of(&figures)?))
    }

    fn steady(&self, capacity: f64, load_percent: u64) -> Result<Figures> {
        let per_second = capacity * load_percent as f64 / 100.0;
        let load = [self.bottleneck.value_argument()];
        let mut figures = self.offer(&load, per_second, &[(USUAL_SPEED, UNTIL_STEADY)], STEADY)?;

        let served_percent = 100.0 * rate_of(&figures)? / capacity;
        figures.0.insert("served_percent".to_owned(), served_percent.round());
        Ok(figures)
    }

    fn slowdown(&self, capacity: f64, load_percent: u64, attempts: u64) -> Result<Figures> {
        let warm_up = [(USUAL_SPEED, SLOWDOWN), (SLOWDOWN_SPEED, SLOWDOWN)];
        let per_second = capacity * load_percent as f64 / 100.0;
        let load = [self.bottleneck.value_argument(), &format!("--attempts={attempts}")];
        Ok(self.offer(&load, per_second, &warm_up, AFTER_SLOWDOWN)?.of_a("slowdown"))
    }

    /// It has no warm-up, since the greedy client's first burst must not hurt the others either.
    fn mixed(&self) -> Result<Figures> {
        Ok(self.offer(&MIXED_LOAD, MODEST_WRITES_PER_SECOND, &[], MIXED)?.of_a("mixed"))
    }

    /// Offers writes while the bottleneck has each speed of `warm_up` for its time, and then measures at the usual speed. `load` has
    /// further arguments of the load generator.
    fn offer(&self, load: &[&str], per_second: f64, warm_up: &[(u64, Duration)], window: Duration) -> Result<Figures> {
        let warm_up_length: Duration = warm_up.iter().map(|(_, length)| length).sum();
        let endpoints = self.nodes.endpoints(self.leader.into());
        let mut command = self.nodes.loader(&["offer"], &endpoints);
        command.args(load);
        command.arg(format!("--per-second={per_second:.2}"));
        command.arg(format!("--warm-up-ms={}", warm_up_length.as_millis()));
        command.arg(format!("--window-ms={}", window.as_millis()));

        let mut loader = self.hosts.on(self.leader, || command.stdout(Stdio::piped()).spawn())?;
        let mut lines = BufReader::new(loader.stdout.take().context("the output is piped")?).lines();
        lines.next().context("the load generator has not begun to write")??;

        for &(speed, length) in warm_up.iter().chain(&[(USUAL_SPEED, window)]) {
            self.set_speed(speed)?;
            sleep(length);
        }
        let peak_bytes = self.peak_resident_bytes()?;

        // The fate of the lease may be behind a backlog of minutes.
        self.set_speed(DRAINING_SPEED)?;
        let last_line = lines.next().context("the load generator has failed")??;
        loader.wait()?;

        let mut figures = Figures::of(&serde_json::from_str(&last_line)?);
        figures.0.insert("peak_resident_bytes".to_owned(), peak_bytes as f64);
        Ok(figures)
    }

    fn peak_resident_bytes(&self) -> Result<u64> {
        let mut peak = 0;
        for id in 1..=NODES {
            let pid = self.nodes.server(id)?.process()?.pid();
            peak = peak.max(peak_resident_bytes(pid)?);
        }
        Ok(peak)
    }
}

fn rate_of(figures: &Figures) -> Result<f64> {
    figures.0.get("ops_per_s").copied().context("the load generator prints a rate")
}
