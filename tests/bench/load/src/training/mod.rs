//! The load from which the compiler learns which code is hot.
//!
//! It has fixed numbers of requests, so that a slow machine records about the same profile as a fast one. Its keys and sizes differ from
//! those of the benchmark, which would otherwise measure how well the programs know it.
//!
//! | module | does |
//! |---|---|
//! | `cluster` | starts and stops the nodes, and connects to them |
//! | `data` | draws keys and values |
//! | `native`, `etcd`, `redis`, `http` | send one client's requests in each protocol |

mod cluster;
mod data;
mod etcd;
mod http;
mod native;
mod redis;

use std::path::PathBuf;

use anyhow::{Context, Result};
use tokio::task::JoinSet;

use self::cluster::{Access, Cluster, Security};
use self::data::Data;

/// A busy machine may cause an election, which fails the requests of some protocols.
const ATTEMPTS: u32 = 3;

/// The arguments of `train`.
#[derive(clap::Args)]
pub struct Training {
    /// The directory with the raftd and raftctl to train
    pub programs: PathBuf,
    /// A new folder for the nodes' data and logs
    pub folder: PathBuf,
    /// Send only one of so many requests, as a check
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    pub one_in: u64,
}

#[derive(Clone, Copy, Debug)]
enum Protocol {
    Native,
    Etcd,
    Redis { pipeline: u64 },
    Http,
}

/// Clients that run at the same time, and their requests together.
#[derive(Clone, Copy, Debug)]
struct Load {
    protocol: Protocol,
    clients: u64,
    requests: u64,
}

/// A single client takes other paths than many, whose requests share batches.
const LOADS: [Load; 8] = [
    Load { protocol: Protocol::Native, clients: 1, requests: 2_000 },
    Load { protocol: Protocol::Native, clients: 200, requests: 150_000 },
    Load { protocol: Protocol::Etcd, clients: 1, requests: 1_000 },
    Load { protocol: Protocol::Etcd, clients: 100, requests: 60_000 },
    Load { protocol: Protocol::Redis { pipeline: 1 }, clients: 1, requests: 1_000 },
    Load { protocol: Protocol::Redis { pipeline: 1 }, clients: 30, requests: 40_000 },
    Load { protocol: Protocol::Redis { pipeline: 24 }, clients: 8, requests: 100_000 },
    Load { protocol: Protocol::Http, clients: 8, requests: 2_000 },
];
/// A follower gets one of so many requests, and passes most of them on.
const FOLLOWER_ONE_IN: u64 = 5;

impl Training {
    /// Trains an open cluster, and then one with TLS and users.
    ///
    /// # Errors
    /// If a node fails, or a request does so repeatedly.
    pub async fn run(&self) -> Result<()> {
        for security in [Security::Open, Security::TlsAndUsers] {
            let folder = self.folder.join(format!("{security:?}"));
            let trained = async { self.train(Cluster::start(&self.programs, &folder, security)?).await };
            trained
                .await
                .with_context(|| format!("the training has failed; the nodes' logs are in {}", folder.display()))?;
        }
        Ok(())
    }

    async fn train(&self, mut cluster: Cluster) -> Result<()> {
        cluster.raftctl("leader transfer 1")?;
        send_all(&cluster.access(2)?, self.one_in.saturating_mul(FOLLOWER_ONE_IN)).await?;

        // The node misses so much that it needs the leader's snapshot.
        cluster.stop_node(3)?;
        send_all(&cluster.access(1)?, self.one_in).await?;
        cluster.start_node(3)?;
        cluster.raftctl(include_str!("raftctl.txt"))?;

        cluster.stop_all()?;
        cluster.start_all()?;
        cluster.raftctl("hash\ndel --all")?;
        cluster.stop_all()
    }
}

async fn send_all(node: &Access, one_in: u64) -> Result<()> {
    for load in LOADS {
        let mut attempt = 1;
        while let Err(error) = load.send(node, one_in).await {
            if attempt == ATTEMPTS {
                return Err(error.context(format!("{load:?}")));
            }
            eprintln!("warning: repeating {load:?}: {error:#}");
            attempt += 1;
        }
    }
    Ok(())
}

impl Load {
    async fn send(self, node: &Access, one_in: u64) -> Result<()> {
        let native = node.native()?;
        let etcd = etcd_api::Client::over(node.connect().await?, &node.address, node.tls.is_some()).await?;
        let mut watchers = JoinSet::new();
        watchers.spawn(native::watch(native.clone()));
        watchers.spawn(etcd::watch(etcd.clone()));

        let count = self.requests.div_ceil(self.clients.saturating_mul(one_in));
        let mut clients = JoinSet::new();
        for seed in 0..self.clients {
            let data = Data::new(seed);
            match self.protocol {
                Protocol::Native => clients.spawn(native::send(native.clone(), data, count)),
                Protocol::Etcd => clients.spawn(etcd::send(etcd.clone(), data, count)),
                Protocol::Redis { pipeline } => {
                    clients.spawn(redis::send(node.connect().await?, data, count, pipeline))
                }
                Protocol::Http => clients.spawn(http::send(node.clone(), data, count)),
            };
        }
        while let Some(ended) = clients.join_next().await {
            ended??;
        }
        // A watcher ends only with an error.
        watchers.try_join_next().transpose()?.unwrap_or(Ok(()))
    }
}
