//! What TLS, scrapes, users, a viewer and an HTTP flood cost writers: `cargo bench -p raftd-tests --bench production [-- PART ..]`.
//!
//! Each part alternates rounds without and with its feature, on two clusters of three nodes. The speed of a machine drifts, so
//! rounds are short, and the result is the median ratio of neighbouring rounds.
//!
//! The flood competes with the cluster for CPU. So its control is the same flood at a fourth server that is not a member: it takes the same
//! CPU share at the same priorities, and the ratio shows only what the flood does inside the leader.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use clap::{Parser, ValueEnum};
use kv_client::{Client, ClientBuilder, Credentials, Password, Tls};
use raftd_local::certificates;
use raftd_tests::http::scrape;
use raftd_tests::{Cluster, bench};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinSet;

const NODES: u64 = 3;
const CONNECTIONS: usize = 16;
const KEYS_PER_WRITER: usize = 400;
const VALUE: Bytes = Bytes::from_static(&[b'v'; 128]);
/// The flood has this many connections for each path, each with one request in flight.
const FLOOD_CONNECTIONS: usize = 16;
const FLOOD_PATHS: [&str; 4] = ["/metrics", "/readyz?verbose", "/livez", "/version"];
/// A connection is replaced after this many requests, so that the flood includes accepting them.
const REQUESTS_PER_CONNECTION: usize = 100;
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const PASSWORD: &str = "password of the bench";

#[derive(Parser)]
struct Plan {
    /// The parts to run
    #[arg(default_values = ["control", "tls", "scrapes", "users", "viewer", "flood"])]
    parts: Vec<Part>,
    /// How often both clusters are replaced by new ones
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..))]
    pairs: u32,
    /// Rounds of each cluster
    #[arg(long, default_value_t = 25, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// Length of a round, in ms; a second at least for scrapes and the viewer
    #[arg(long, default_value_t = 300)]
    window_ms: u64,
    /// Writes in flight
    #[arg(long, default_value_t = 256)]
    in_flight: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    /// Two equal clusters: how far the ratios of the other parts can be trusted.
    Control,
    Tls,
    Scrapes,
    Users,
    Viewer,
    Flood,
}

/// One side of a comparison.
struct Setup {
    is_on: bool,
    clients: Vec<Client>,
    runtime: Runtime,
    cluster: Cluster,
    non_member: Option<Cluster>,
}

struct Round {
    writes_per_s: f64,
    /// Of all servers, the fourth one included.
    cpu_us_per_write: f64,
    http_per_s: f64,
    elections: f64,
    late_heartbeats: f64,
}

fn main() -> Result<()> {
    let plan: Plan = bench::arguments("--pairs 1 --rounds 1 --in-flight 16");

    for &part in &plan.parts {
        let mut sides = [Vec::new(), Vec::new()];
        for pair in 0..plan.pairs {
            // Each side is as often the first to start, and the first in a round, as the other.
            let order = if pair % 2 == 0 { [false, true] } else { [true, false] };
            let setups = [prepare(part, order[0])?, prepare(part, order[1])?];
            for setup in setups.iter().cycle().take(2 * plan.rounds as usize) {
                let [off, on] = &mut sides;
                if setup.is_on { on } else { off }.push(measure(&plan, part, setup)?);
            }
        }
        report(part, &sides);
    }
    Ok(())
}

fn report(part: Part, sides: &[Vec<Round>; 2]) {
    let (title, goal) = match part {
        Part::Control => ("two equal clusters", 1.0),
        Part::Tls => ("plaintext, and TLS for clients and peers", 0.85),
        Part::Scrapes => ("no scrapes, and all nodes scraped each second", 0.99),
        Part::Users => ("no users, and a user with a role for one prefix", 0.97),
        Part::Viewer => ("no viewer, and one that follows all nodes as the page does", 0.99),
        Part::Flood => ("an HTTP flood at a non-member, and at the leader", 0.95),
    };
    println!("{title} (goal for writes: {goal})");

    let compare = |name: &str, decimals: usize, of: fn(&Round) -> f64| {
        let [left, right] = sides.each_ref().map(|rounds| quartiles(rounds.iter().map(of), decimals));
        let ratios = sides[0].iter().zip(&sides[1]).map(|(control, measured)| of(measured) / of(control));
        println!("    {name:<24}{left:<30}{right:<30}ratio {}", quartiles(ratios, 3));
    };
    compare("writes/s", 0, |round| round.writes_per_s);
    compare("server CPU, us/write", 2, |round| round.cpu_us_per_write);
    if part == Part::Flood {
        compare("HTTP requests/s", 0, |round| round.http_per_s);
    }

    let total = |name: &str, of: fn(&Round) -> f64| {
        let [left, right] = sides.each_ref().map(|rounds| rounds.iter().map(of).sum::<f64>());
        println!("    {name:<24}{left:<30}{right}");
    };
    total("elections", |round| round.elections);
    total("late heartbeats", |round| round.late_heartbeats);
}

/// The median, and the range of the middle half.
fn quartiles(values: impl Iterator<Item = f64>, decimals: usize) -> String {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    let [lower, median, upper] =
        [1, 2, 3].map(|quarters| *values.get(values.len() * quarters / 4).expect("there is a round"));
    format!("{median:.decimals$} ({lower:.decimals$} to {upper:.decimals$})")
}

fn prepare(part: Part, is_on: bool) -> Result<Setup> {
    let (cluster, builder) = start(is_on.then_some(part))?;
    let non_member = (part == Part::Flood).then(|| Cluster::start(1));
    let connect = |_| builder.clone().build();
    let runtime = runtime()?;
    let clients = (0..CONNECTIONS).map(connect).collect::<Result<Vec<_>, _>>()?;

    // The warm-up includes finding the leader, handshakes and password hashes.
    for client in clients.iter().flat_map(|client| [client, client]) {
        runtime.block_on(client.set("bench/first", VALUE))?;
    }
    Ok(Setup { is_on, clients, runtime, cluster, non_member })
}

fn measure(plan: &Plan, part: Part, setup: &Setup) -> Result<Round> {
    let Setup { is_on, clients, runtime, cluster, non_member } = setup;
    let window = Duration::from_millis(if matches!(part, Part::Scrapes | Part::Viewer) {
        plan.window_ms.max(1_000)
    } else {
        plan.window_ms
    });

    let (requests, pause) = if let Some(non_member) = non_member {
        let target = if *is_on { cluster.address(cluster.leader()) } else { non_member.address(1) };
        (FLOOD_PATHS.repeat(FLOOD_CONNECTIONS).into_iter().map(|path| (target.clone(), path)).collect(), None)
    } else if part == Part::Scrapes && *is_on {
        (cluster.endpoints().into_iter().map(|node| (node, "/metrics")).collect(), Some(Duration::from_secs(1)))
    } else {
        (Vec::new(), None)
    };

    let servers = (1..=NODES).map(|id| cluster.address(NODES + id)).chain(non_member.iter().map(|it| it.address(1)));
    let scrape_all = || servers.clone().map(|address| scrape(&address)).collect::<Vec<_>>();
    let before = scrape_all();

    let began = Instant::now();
    let viewed = (part == Part::Viewer && *is_on).then(|| cluster.endpoints());
    let http = std::thread::spawn(move || match viewed {
        Some(nodes) => view(nodes, began + window),
        None => request_all(requests, pause, began + window),
    });
    let writes = runtime.block_on(write(clients, plan.in_flight, began + window))? as f64;
    let seconds = began.elapsed().as_secs_f64();
    let responses = http.join().ok().context("the HTTP client panicked")?? as f64;

    let after = scrape_all();
    let increase = |name: &'static str| {
        let each = before.iter().zip(&after).map(|(before, after)| Some(after.get(name)? - before.get(name)?));
        each.sum::<Option<f64>>().with_context(|| format!("a server did not report {name}"))
    };
    Ok(Round {
        writes_per_s: writes / seconds,
        cpu_us_per_write: increase("process_cpu_seconds_total")? * 1e6 / writes,
        http_per_s: responses / seconds,
        elections: increase("raftd_server_elections_started_total")?,
        late_heartbeats: increase("raftd_server_heartbeat_send_failures_total")?,
    })
}

fn runtime() -> Result<Runtime> {
    Ok(Builder::new_current_thread().enable_all().build()?)
}

/// Starts a cluster with a feature. Each node has a second port, where the bench reads its metrics without TLS.
fn start(feature: Option<Part>) -> Result<(Cluster, ClientBuilder)> {
    let mut cluster = Cluster::new(NODES, &[]);
    let mut builder = Client::builder(cluster.endpoints());
    let mut shared = vec!["--cluster".to_owned(), cluster.list().to_owned()];
    if feature == Some(Part::Tls) {
        certificates::create(cluster.folder())?;
        shared.extend(certificates::server_flags(cluster.folder()));
        let [ca, certificate, key] = ["ca.pem", "root.pem", "root-key.pem"].map(|name| cluster.folder().join(name));
        builder = builder.tls(Tls::from_files(&ca, Some((&certificate, &key)))?);
    }

    for id in cluster.ids() {
        let (listen, http) = (cluster.address(id), cluster.address(NODES + id));
        let flags = shared.iter().map(String::as_str).chain(["--listen", &listen, "--http-listen", &http]);
        cluster.node(id).set_flags(&flags.collect::<Vec<_>>());
    }
    cluster.start_all();

    if feature == Some(Part::Users) {
        builder = builder.credentials(enable_users(&cluster)?);
    }
    Ok((cluster, builder))
}

fn enable_users(cluster: &Cluster) -> Result<Credentials> {
    let file = cluster.folder().join("password");
    std::fs::write(&file, PASSWORD)?;
    let (ctl, file) = (cluster.ctl(), file.to_string_lossy());
    ctl.run(&["role", "add", "bench"]).done();
    ctl.run(&["role", "grant", "bench", "readwrite", "--prefix", "bench/"]).done();
    ctl.run(&["user", "add", "bench", "--new-password-file", &file]).done();
    ctl.run(&["user", "grant", "bench", "bench"]).done();
    ctl.run(&["auth", "enable", "--new-password-file", &file]).done();
    Ok(Credentials::new("bench", Password::new(PASSWORD)?))
}

/// Writes until `end`. Returns the number of writes.
async fn write(clients: &[Client], in_flight: usize, end: Instant) -> Result<u64> {
    let mut writers = JoinSet::new();
    for (writer, client) in clients.iter().cycle().take(in_flight).cloned().enumerate() {
        writers.spawn(async move {
            let mut writes = 0;
            for key in (0..KEYS_PER_WRITER).cycle().take_while(|_| Instant::now() < end) {
                client.set(format!("bench/{:010}", writer * KEYS_PER_WRITER + key), VALUE).await?;
                writes += 1;
            }
            Ok(writes)
        });
    }
    writers.join_all().await.into_iter().sum()
}

/// Polls the events of all nodes until `end`. Returns the number of responses.
fn view(nodes: Vec<String>, end: Instant) -> Result<u64> {
    runtime()?.block_on(async {
        let mut viewers = JoinSet::new();
        for address in nodes {
            viewers.spawn(async move {
                let mut stream = BufReader::new(TcpStream::connect(&address).await?);
                let (mut responses, mut after) = (0, None);
                while Instant::now() < end {
                    let body = serde_json::to_string(&raft_view::Request::new(after, raft_view::Detail::Values))?;
                    let head =
                        format!("POST /view/events HTTP/1.1\r\nHost: {address}\r\nContent-Length: {}", body.len());
                    stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).await?;
                    let lines = read_response(&mut stream).await?;
                    let first = raft_view::from_lines(lines.split(|byte| *byte == b'\n').next().unwrap_or_default())?;
                    let Some(raft_view::Kind::Header(header)) = first.first().map(|event| &event.kind) else {
                        bail!("{address} sent no header");
                    };
                    (responses, after) = (responses + 1, Some(header.cursor));
                    tokio::time::sleep_until(end.min(Instant::now() + POLL_INTERVAL).into()).await;
                }
                Ok(responses)
            });
        }
        viewers.join_all().await.into_iter().sum()
    })
}

/// Repeats each request on a connection of its own until `end`. Returns the number of responses.
fn request_all(requests: Vec<(String, &str)>, pause: Option<Duration>, end: Instant) -> Result<u64> {
    runtime()?.block_on(async {
        let mut connections = JoinSet::new();
        for (address, path) in requests {
            let request = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\n\r\n");
            connections.spawn(async move {
                let mut responses = 0;
                while Instant::now() < end {
                    let mut stream = BufReader::new(TcpStream::connect(&address).await?);
                    for _ in (0..REQUESTS_PER_CONNECTION).take_while(|_| Instant::now() < end) {
                        stream.write_all(request.as_bytes()).await?;
                        read_response(&mut stream).await?;
                        responses += 1;
                        if let Some(pause) = pause {
                            tokio::time::sleep_until(end.min(Instant::now() + pause).into()).await;
                        }
                    }
                }
                Ok(responses)
            });
        }
        connections.join_all().await.into_iter().sum()
    })
}

async fn read_response(stream: &mut BufReader<TcpStream>) -> Result<Vec<u8>> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        ensure!(stream.read_line(&mut head).await? > 0, "the server closed an HTTP connection");
    }
    // Readiness fails during an election, which the results show.
    ensure!(head.starts_with("HTTP/1.1 200") || head.starts_with("HTTP/1.1 503"), "unexpected response: {head}");
    let size_bytes =
        head.lines().find_map(|line| line.strip_prefix("content-length: ")).context("no content-length")?;
    let mut body = vec![0; size_bytes.parse()?];
    stream.read_exact(&mut body).await?;
    Ok(body)
}
