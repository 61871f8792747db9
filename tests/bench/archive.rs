//! What an archive costs, how far it lags, and how fast it is extracted: `cargo bench -p raftd-tests --bench archive`, or with `-- GIB`
//! for another size of the log than 1 GiB.
//!
//! The archive is an encrypted directory. The values are 128 bytes of JSON, and overwrite 100,000 keys.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::Parser;
use kv_client::Client;
use raftd_local::Process;
use raftd_local::usage::{number_after, peak_resident_bytes};
use raftd_tests::archive::{APPLIED, Archive, STORED, field};
use raftd_tests::http::scrape;
use raftd_tests::{Cluster, bench};
use rustix::process::{Pid, Signal};
use tokio::task::JoinSet;

const WRITERS: u64 = 500;
/// With this time between its writes, all writers make 10,000 per second.
const PACE: Duration = Duration::from_millis(50);
const WRITES_PER_ROUND: u64 = 60_000;
const ROUNDS: u64 = 7;
/// The size of a write in a node's log.
const WRITE_BYTES: u64 = 190;

#[derive(Parser)]
struct Plan {
    /// Size of the log to extract, in GiB
    #[arg(default_value_t = 1)]
    log_gib: u64,
    /// Divides the numbers of all writes and rounds
    #[arg(long, default_value_t = 1, hide = true)]
    one_in: u64,
}

fn main() -> Result<()> {
    let Plan { log_gib, one_in } = bench::arguments("--one-in 500");

    cost_and_lag(one_in)?;
    extraction(log_gib, one_in)
}

fn cost_and_lag(one_in: u64) -> Result<()> {
    let mut cluster = Cluster::start_with(3, &["--keep-log", "1GiB", "--history-bytes", "16MiB"]);
    let servers: Vec<Pid> = cluster.ids().into_iter().map(|id| cluster.node(id).pid()).collect();
    let archive = Archive::of(&cluster).with_key("k");
    let archiver = archive.start("");
    write(&cluster.endpoints(), 300_000 / one_in, None)?;

    let mut ratios = Vec::new();
    for _ in 0..ROUNDS.div_ceil(one_in) {
        archive.wait_for(&cluster);
        let (with, lag) = paced_round(&cluster, &servers, WRITES_PER_ROUND / one_in)?;
        archiver.signal(Signal::STOP)?;
        let (without, _) = paced_round(&cluster, &servers, WRITES_PER_ROUND / one_in)?;
        archiver.signal(Signal::CONT)?;
        println!("servers' CPU: {with:.2?} with the archiver, {without:.2?} without; longest lag {lag:.2?}");
        ratios.push(with.div_duration_f64(without));
    }

    ratios.sort_by(f64::total_cmp);
    println!(
        "median ratio {:.3}; the archiver took {} MiB",
        ratios.get(ratios.len() / 2).context("no round")?,
        peak_mib(archiver.pid())
    );
    Ok(())
}

/// Returns the CPU time of the servers, and the longest time until an applied entry was reported as stored.
fn paced_round(cluster: &Cluster, servers: &[Pid], writes: u64) -> Result<(Duration, Duration)> {
    let leader = cluster.address(cluster.leader());
    let before = cpu_time(servers)?;
    let endpoints = cluster.endpoints();
    let writer = std::thread::spawn(move || write(&endpoints, writes, Some(PACE)));

    let mut waiting = VecDeque::new();
    let mut lag = Duration::ZERO;
    while !writer.is_finished() {
        let metrics = scrape(&leader);
        waiting.push_back((metrics.get(APPLIED).copied(), Instant::now()));
        lag = waiting.iter().map(|(_, seen_at)| seen_at.elapsed()).fold(lag, Duration::max);
        waiting.retain(|(index, _)| index.as_ref() > metrics.get(STORED));
    }

    writer.join().ok().context("the writer has panicked")??;
    Ok((cpu_time(servers)? - before, lag))
}

fn extraction(log_gib: u64, one_in: u64) -> Result<()> {
    let mut cluster = Cluster::start_with(1, &["--keep-log", "1GiB", "--history-bytes", "16MiB"]);
    let archive = Archive::of(&cluster).with_key("k");
    let archiver = archive.start("");
    archive.wait_for(&cluster);
    let first_base = archive.files("base");

    // A file in place of the directory makes the storage fail, until the archiver's buffer is full.
    let [place, aside] = ["archive", "aside"].map(|name| cluster.folder().join(name));
    std::fs::rename(&place, &aside)?;
    std::fs::write(&place, "")?;
    let during_outage = (400 << 20) / WRITE_BYTES / one_in;
    write(&cluster.endpoints(), during_outage, None)?;

    archiver.signal(Signal::STOP)?;
    std::fs::remove_file(&place)?;
    std::fs::rename(&aside, &place)?;
    archiver.signal(Signal::CONT)?;

    write(&cluster.endpoints(), (log_gib << 30) / WRITE_BYTES / one_in - during_outage, None)?;
    let last = archive.wait_for(&cluster);
    println!("with an outage at full load, the archiver took {} MiB", peak_mib(archiver.pid()));
    archive.stop(archiver);
    cluster.kill_all();

    // Later bases would shorten the replay.
    archive.files("base").iter().filter(|file| !first_base.contains(file)).try_for_each(std::fs::remove_file)?;
    println!("{} MiB of log take {} bytes", (log_gib << 10) / one_in, field(&archive.done("list"), "bytes"));

    for index in [last / 10, last] {
        let began = Instant::now();
        let mut process = Process::start(&mut archive.command(&format!("extract --index {index} at-{index}")))?;
        let mut peak = 0;
        while process.wait(Duration::from_millis(10))?.is_none() {
            peak = peak_mib(process.pid()).max(peak);
        }
        ensure!(cluster.folder().join(format!("at-{index}")).exists(), "the extraction has failed");
        println!("{index} entries are extracted in {:.1?} and {peak} MiB", began.elapsed());
    }
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn write(endpoints: &[String], count: u64, pace: Option<Duration>) -> Result<()> {
    let client = Client::builder(endpoints).timeout(Duration::from_secs(60)).build()?;
    let began = tokio::time::Instant::now();
    let mut writers = JoinSet::new();
    for writer in 0..WRITERS {
        let client = client.clone();
        let mut ticks = pace.map(|pace| tokio::time::interval_at(began + pace * writer as u32 / WRITERS as u32, pace));
        writers.spawn(async move {
            for number in (writer..count).step_by(WRITERS as usize) {
                if let Some(ticks) = &mut ticks {
                    ticks.tick().await;
                }
                let id = u128::from(number).wrapping_mul(0x2360_ed05_1fc6_5da4_4385_df64_9fcc_f645);
                let job = format!(r#"{{"class":"SendInvoice","queue":"default","retry":true,"args":[{number:010}],"tries":1000,"jid":"{id:032x}"}}"#);
                client.set(format!("jobs/{:011}", (id >> 64) % 100_000), job).await?;
            }
            Ok(())
        });
    }
    writers.join_all().await.into_iter().collect()
}

fn cpu_time(processes: &[Pid]) -> Result<Duration> {
    let mut total_ns = 0;
    for process in processes {
        for thread in std::fs::read_dir(format!("/proc/{process}/task"))? {
            total_ns += number_after(thread?.path().join("schedstat"), "")?;
        }
    }
    Ok(Duration::from_nanos(total_ns))
}

/// Returns 0 if the process has ended.
fn peak_mib(process: Pid) -> u64 {
    peak_resident_bytes(process).unwrap_or(0) >> 20
}
