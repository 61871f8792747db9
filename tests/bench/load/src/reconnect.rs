//! Many clients connect to raftd at once, with TLS and a user, while a connected client keeps writing.
//!
//! The clients share neither tokens nor TLS sessions, as if each were a process. One is in when its first write is acknowledged.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hdrhistogram::Histogram;
use kv_client::{Change, Client, Credentials, Password, Tls};
use serde::Serialize;
use tokio::runtime::Builder;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::sleep;

use crate::usage::{allow_many_files, own_cpu};

/// The name of the first user, and of the role that all have.
const ROOT: &str = "root";
/// How long a new cluster may take to accept a write.
const START_LIMIT: Duration = Duration::from_secs(30);
/// The pause of a client after a call has failed.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// The pause between two writes of the connected client.
const WRITE_PAUSE: Duration = Duration::from_millis(10);

/// The clients that connect.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct Crowd {
    /// Number of clients
    #[arg(long, default_value_t = 1_000)]
    clients: usize,
    /// Number of users among them
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    users: u64,
    /// Pause between the starts of two clients, in ms, for a machine that is too slow for all their handshakes at once
    #[arg(long, default_value_t = 0)]
    spacing_ms: u64,
    /// A client that is not in after this many ms gives up
    #[arg(long, default_value_t = 120_000)]
    patience_ms: u64,
    /// The certificate of the servers' CA
    #[arg(long, value_name = "FILE")]
    cacert: PathBuf,
    /// The password that root and all new users get
    #[arg(long)]
    password: String,
}

/// The results.
#[derive(Debug, Serialize)]
pub(crate) struct Measured {
    /// The clients have only their passwords, as after their restart.
    passwords: Wave,
    /// They have the tokens of those logins, as after a failure of the network. `None` unless all have got one.
    tokens: Option<Wave>,
}

/// What has happened while all clients connected once.
#[derive(Debug, Serialize)]
struct Wave {
    took_ms: u128,
    left_out: usize,
    failed_calls: usize,
    first_error: Option<String>,
    /// By how much the term has grown.
    elections: u64,
    connected: Service,
    /// If it is near `took_ms`, this program was the bottleneck.
    client_cpu_ms: u64,
}

/// The writes of the connected client, failed ones included.
#[derive(Debug, Serialize)]
struct Service {
    failed_calls: u64,
    p50_us: u64,
    p99_us: u64,
    max_us: u64,
}

/// How one client has fared.
struct Entry {
    is_in: bool,
    errors: Vec<kv_client::Error>,
}

impl Crowd {
    /// Enables users in a new cluster, and measures.
    pub(crate) async fn run(&self, endpoints: &[String]) -> Result<Measured> {
        // A client may connect to every node.
        allow_many_files()?;

        let password = Password::new(self.password.as_str())?;
        let root = self.client(endpoints, Credentials::new(ROOT, password.clone()))?;
        let mut users = vec![ROOT.to_owned()];
        users.extend((1..self.users).map(|number| format!("user-{number}")));
        enable_users(&root, &users, &password).await?;

        let of_clients = users.iter().cycle().take(self.clients);
        let credentials: Vec<_> = of_clients.map(|user| Credentials::new(user, password.clone())).collect();
        let passwords = self.wave(endpoints, &credentials, &root).await?;
        let tokens =
            if passwords.left_out == 0 { Some(self.wave(endpoints, &credentials, &root).await?) } else { None };
        Ok(Measured { passwords, tokens })
    }

    fn client(&self, endpoints: &[String], credentials: Credentials) -> Result<Client> {
        let tls = Tls::from_files(&self.cacert, None)?;
        Ok(Client::builder(endpoints).tls(tls).credentials(credentials).build()?)
    }

    async fn wave(&self, endpoints: &[String], credentials: &[Credentials], connected: &Client) -> Result<Wave> {
        let clients = credentials.iter().map(|credentials| self.client(endpoints, credentials.clone()));
        let clients = clients.collect::<Result<Vec<_>>>()?;
        let spacing = Duration::from_millis(self.spacing_ms);
        let patience = Duration::from_millis(self.patience_ms);
        let cpu_before_us = own_cpu()?;
        let first_term = connected.status().await?.term;

        // On a thread of their own, so that the connected client does not wait for their side of the handshakes.
        let entering = spawn_blocking(move || enter_all(&clients, spacing, patience));
        let service = write_until(connected, || entering.is_finished()).await?;
        let (entries, took) = entering.await??;

        let mut errors = entries.iter().flat_map(|entry| &entry.errors);
        Ok(Wave {
            took_ms: took.as_millis(),
            left_out: entries.iter().filter(|entry| !entry.is_in).count(),
            failed_calls: errors.clone().count(),
            first_error: errors.next().map(ToString::to_string),
            elections: connected.status().await?.term.saturating_sub(first_term),
            connected: service,
            client_cpu_ms: (own_cpu()? - cpu_before_us) / 1_000,
        })
    }
}

async fn enable_users(root: &Client, users: &[String], password: &Password) -> Result<()> {
    ensure!(enter(root.clone(), START_LIMIT).await.is_in, "the cluster does not accept writes");
    for user in users.iter().filter(|user| *user != ROOT) {
        let add = Change::AddUser { user: user.clone(), password: Some(password.clone()) };
        root.change_auth(add).await.with_context(|| format!("cannot add {user}"))?;
        root.change_auth(Change::GrantRole { user: user.clone(), role: ROOT.to_owned() }).await?;
    }

    root.change_auth(Change::Enable { password: Some(password.clone()) }).await?;
    ensure!(enter(root.clone(), START_LIMIT).await.is_in, "root cannot log in");
    Ok(())
}

/// Connects all clients, and returns how long that took. They stay connected until the last is in.
fn enter_all(clients: &[Client], spacing: Duration, patience: Duration) -> Result<(Vec<Entry>, Duration)> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let begun = Instant::now();
    let entries = runtime.block_on(async {
        let mut entering = JoinSet::new();
        for (number, client) in (0..).zip(clients.iter().cloned()) {
            entering.spawn(async move {
                sleep(spacing * number).await;
                enter(client, patience).await
            });
        }
        entering.join_all().await
    });
    Ok((entries, begun.elapsed()))
}

/// Repeats a client's first write until it succeeds.
async fn enter(client: Client, patience: Duration) -> Entry {
    let begun = Instant::now();
    let mut errors = Vec::new();
    while begun.elapsed() < patience {
        match client.set("entered", "").await {
            Ok(_) => return Entry { is_in: true, errors },
            Err(error) => errors.push(error),
        }
        sleep(RETRY_PAUSE).await;
    }
    Entry { is_in: false, errors }
}

async fn write_until(client: &Client, is_done: impl Fn() -> bool) -> Result<Service> {
    let mut latencies = Histogram::<u64>::new(3)?;
    let mut failed_calls = 0;
    while !is_done() {
        let sent = Instant::now();
        if client.set("connected", "").await.is_err() {
            failed_calls += 1;
        }
        latencies.record(sent.elapsed().as_micros().try_into()?)?;
        sleep(WRITE_PAUSE).await;
    }

    Ok(Service {
        failed_calls,
        p50_us: latencies.value_at_quantile(0.5),
        p99_us: latencies.value_at_quantile(0.99),
        max_us: latencies.max(),
    })
}
