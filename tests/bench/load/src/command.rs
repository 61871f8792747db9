//! The command line.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::{Parser, Subcommand, ValueEnum};
use serde::Serialize;
use serde_json::json;

use crate::closed_loop::{self, Data, Plan};
use crate::etcd::Etcd;
use crate::floor::Echoes;
use crate::moments::{self, Served};
use crate::redis::Redis;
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
}

#[derive(Subcommand)]
enum What {
    /// Keep requests in flight, and measure throughput and latency
    Run(Plan),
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
    let Arguments { what, protocol, endpoints, servers } = Arguments::parse();
    if let What::Floor { folder } = &what {
        let floor = Echoes::start()?.measure(folder)?;
        let us = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
        return print(&json!({
            "round_trip_us": us(floor.round_trip),
            "on_one_core_us": us(floor.on_one_core),
            "fdatasync_us": us(floor.sync),
            "floor_us": us(floor.total()),
        }));
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    match protocol {
        Protocol::Native => runtime.block_on(execute::<Raftd>(what, &endpoints, &servers)),
        Protocol::Etcd => runtime.block_on(execute::<Etcd>(what, &endpoints, &servers)),
        Protocol::Redis => runtime.block_on(execute::<Redis<false>>(what, &endpoints, &servers)),
        Protocol::RedisWaitaof => runtime.block_on(execute::<Redis<true>>(what, &endpoints, &servers)),
    }
}

async fn execute<T: Target>(what: What, endpoints: &[String], servers: &[Server]) -> Result<()> {
    match what {
        What::Run(plan) => print(&closed_loop::run::<T>(endpoints, plan, servers).await?),
        What::Fill { data, at_once } => closed_loop::fill::<T>(endpoints, data, at_once).await,
        What::Leader => print(&json!({ "leader": moments::until_elected::<T>(endpoints).await? })),
        What::Gap { window_ms } => {
            print(&moments::longest_gap::<T>(endpoints, Duration::from_millis(window_ms)).await?)
        }
        What::Mark { value } => moments::mark::<T>(endpoints, value).await,
        What::UntilServed { served, value } => moments::until_served::<T>(endpoints, served, value).await,
        What::BackUp => print(&moments::back_up::<T>(endpoints, servers).await?),
        What::DeleteAll => T::connect(endpoints).await?.delete_all().await,
        What::Compact => T::connect(endpoints).await?.compact().await,
        What::Usage => print(&Usage::of(servers).map(|now| now.since(&now, 1))?),
        What::Floor { .. } => Ok(()),
    }
}

fn print(line: &impl Serialize) -> Result<()> {
    let text = serde_json::to_string(line)?;
    writeln!(std::io::stdout(), "{text}").context("cannot write to standard output")
}
