//! Many clients read the same large range at once, as the API servers and controllers of Kubernetes do after a restart.
//!
//! The responses add up to sixty times the data. A node that streams them needs a little memory for each reader, however large
//! the responses are.

use std::time::Instant;

use anyhow::{Context, Result};
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use tokio::task::JoinSet;

use crate::data::Data;
use crate::download::{Protocol, read_all};
use crate::on_own_thread;
use crate::report::{line, line_with_goal, mib, ms};
use crate::usage::Usage;

const READERS: usize = 60;
const DATA: Data = Data { keys: 20, value_bytes: 1_000_000 };
const GOAL_PEAK_BYTES: u64 = 128 << 20;

pub(crate) async fn measure(protocol: Protocol) -> Result<()> {
    println!("readers: {READERS} at once, each of {} values of 1 MB, in {protocol}, on a single node", DATA.keys);
    let mut cluster = Cluster::start(1);
    let (address, usage) = (cluster.address(1), Usage::of(cluster.node(1)));
    let revision = DATA.load(&connect(&address).await, None).await?;
    usage.wait_until_idle().await?;

    let reading = on_own_thread(async move {
        let mut readers = JoinSet::new();
        for address in std::iter::repeat_n(address, READERS) {
            readers.spawn(async move { read_all(&address, protocol, DATA, revision).await });
        }
        Ok(readers.join_all().await)
    });
    let started = Instant::now();
    let (results, memory) = usage.memory_during(reading).await?;

    let served = results.iter().filter(|result| result.is_ok()).count();
    line("time", ms(started.elapsed()));
    line_with_goal("readers served", served, READERS, served == READERS);
    let goal = format!("at most {}", mib(GOAL_PEAK_BYTES));
    line_with_goal("peak resident memory", mib(memory.peak_bytes), goal, memory.peak_bytes <= GOAL_PEAK_BYTES);
    line("growth of resident memory", mib(memory.growth_bytes()));
    results.into_iter().collect::<Result<()>>().context("a reader was not served")
}
