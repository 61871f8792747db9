//! The command line.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::{Parser, Subcommand, ValueEnum};
use serde_json::{Value, json};

use crate::closed_loop::{self, Data, Plan};
use crate::etcd::Etcd;
use crate::features::{self, Trial};
use crate::floor::Echoes;
use crate::http::Http;
use crate::moments::{self, Served};
use crate::open_loop::{self, Offer};
use crate::reconnect::Crowd;
use crate::redis::Redis;
use crate::training::Training;
use crate::usage::{Server, Usage};
use crate::{Raftd, Target};

/// Puts load on a running cluster and prints what it measures, as a line of JSON
#[derive(Parser)]
struct Arguments {
    #[command(subcommand)]
    what: What,
    /// The protocol to speak; raftd serves all on the same port
    #[arg(long, global = true, value_enum, default_value_t = Protocol::Native)]
    protocol: Protocol,
    /// The cluster's nodes; requests go to the first one
    #[arg(long, global = true, value_delimiter = ',', value_name = "HOST:PORT,..")]
    endpoints: Vec<String>,
    /// A server on this machine and its data: its use of CPU, disk and memory is measured
    #[arg(long = "server", global = true, value_name = "PID=FOLDER")]
    servers: Vec<Server>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Protocol {
    /// raftd's own
    Native,
    /// The etcd API
    Etcd,
    /// The Redis protocol
    Redis,
    /// The same, with `WAITAOF 1 1` after writes: for Valkey with replicas
    RedisWaitaof,
    /// raftd's own, but the writes of `offer` use HTTP/1.1 and give up after 2 s
    Http,
}

#[derive(Subcommand)]
enum What {
    /// Keep requests in flight, and measure throughput and latency
    Run(Plan),
    /// Write at a fixed rate with a deadline of 5 s, renew leases, and count what succeeds
    Offer(Offer),
    /// Enable users in a new raftd cluster with TLS, and let many clients log in at once
    Reconnect(Crowd),
    /// List the features, each with the server that it is compared with
    Features,
    /// Use one feature of a new server, and measure its CPU time and peak memory
    Feature(Trial),
    /// Write every key once
    Fill {
        #[command(flatten)]
        data: Data,
        /// Keys per transaction
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=100))]
        at_once: u64,
    },
    /// Wait for a leader, and print its endpoint
    Leader,
    /// Write one request after the other, and measure the longest write
    Gap {
        /// Duration in ms
        #[arg(long)]
        window_ms: u64,
    },
    /// Write a marker, for `until-served`
    Mark {
        /// Value of the marker
        value: String,
    },
    /// Wait until the first endpoint has the marker, or until a write is acknowledged
    UntilServed {
        /// The condition to wait for
        served: Served,
        /// Value of the marker
        value: String,
    },
    /// Make a backup
    BackUp,
    /// Delete all keys
    DeleteAll,
    /// Compact all of the history
    Compact,
    /// Print the memory of the servers
    Usage,
    /// Start clusters and put a mixed load on them, for a profile-guided build
    Train(Training),
    /// Measure the lower bound of a durable write on this machine, without a cluster
    Floor {
        /// A folder on the disk to measure
        folder: PathBuf,
    },
}

/// Runs the load generator.
///
/// # Errors
/// If the cluster is unreachable, or no request succeeds.
pub fn main() -> Result<()> {
    let result =
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(run(Arguments::parse()))?;
    if !result.is_null() {
        writeln!(std::io::stdout(), "{result}").context("cannot write to standard output")?;
    }
    Ok(())
}

async fn run(Arguments { what, protocol, endpoints, servers }: Arguments) -> Result<Value> {
    match protocol {
        Protocol::Native => execute::<Raftd>(what, &endpoints, &servers).await,
        Protocol::Etcd => execute::<Etcd>(what, &endpoints, &servers).await,
        Protocol::Redis => execute::<Redis<false>>(what, &endpoints, &servers).await,
        Protocol::Http => execute::<Http>(what, &endpoints, &servers).await,
        Protocol::RedisWaitaof => execute::<Redis<true>>(what, &endpoints, &servers).await,
    }
}

async fn execute<T: Target>(what: What, endpoints: &[String], servers: &[Server]) -> Result<Value> {
    Ok(match what {
        What::Run(plan) => json!(closed_loop::run::<T>(endpoints, plan, servers).await?),
        What::Offer(offer) => json!(open_loop::run::<T>(endpoints, offer).await?),
        What::Reconnect(crowd) => json!(crowd.run(endpoints).await?),
        What::Features => features::list(),
        What::Feature(trial) => trial.run(endpoints, servers, T::NAME == Raftd::NAME).await?,
        What::Fill { data, at_once } => closed_loop::fill::<T>(endpoints, data, at_once).await?.into(),
        What::Leader => json!({ "leader": moments::until_elected::<T>(endpoints).await? }),
        What::Gap { window_ms } => json!(moments::longest_gap::<T>(endpoints, Duration::from_millis(window_ms)).await?),
        What::Mark { value } => moments::mark::<T>(endpoints, value).await?.into(),
        What::UntilServed { served, value } => moments::until_served::<T>(endpoints, served, value).await?.into(),
        What::BackUp => json!(moments::back_up::<T>(endpoints, servers).await?),
        What::DeleteAll => T::connect(endpoints).await?.delete_all().await?.into(),
        What::Compact => T::connect(endpoints).await?.compact().await?.into(),
        What::Usage => json!(Usage::of(servers).map(|now| now.since(&now, 1))?),
        What::Train(training) => training.run().await?.into(),
        What::Floor { folder } => {
            let floor = tokio::task::spawn_blocking(move || Echoes::start()?.measure(&folder)).await??;
            json!({
                "round_trip_us": floor.round_trip.as_micros(),
                "on_one_core_us": floor.on_one_core.as_micros(),
                "fdatasync_us": floor.sync.as_micros(),
                "floor_us": floor.total().as_micros(),
            })
        }
    })
}
