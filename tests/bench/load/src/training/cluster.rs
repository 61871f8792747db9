//! The three nodes of a training.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kv_client::{Client, Tls};
use raft_net::Stream;
use raftd_local::{Ports, Server, System, certificates};
use rustix::process::Signal;
use tokio::net::TcpStream;

const NODES: [u64; 3] = [1, 2, 3];
/// Low limits, so that a short load causes snapshots and compaction.
const FLAGS: [&str; 3] = ["--snapshot-threshold=4MiB", "--history-bytes=12MiB", "--election-timeout=1s..2s"];
const TIMEOUT: Duration = Duration::from_secs(60);
/// Unlike those of root, the rights of `app` are checked key by key.
const USERS: &str = "\
user add app --no-password --readwrite /shop/,redis/
auth enable --no-password";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Security {
    Open,
    TlsAndUsers,
}

pub(super) struct Cluster {
    programs: PathBuf,
    folder: PathBuf,
    security: Security,
    servers: [Server; 3],
    ports: Ports,
}

/// How clients reach one node.
#[derive(Clone)]
pub(super) struct Access {
    pub(super) address: String,
    pub(super) tls: Option<Tls>,
}

impl Cluster {
    pub(super) fn start(programs: &Path, folder: &Path, security: Security) -> Result<Self> {
        ensure!(!folder.exists(), "{} exists; name a new folder", folder.display());
        let programs = std::path::absolute(programs)?;
        let folder = std::path::absolute(folder)?;
        let (clients, _) = certificates::create(&folder)?;
        clients.issue("app")?;

        let servers = NODES.map(|id| Server::new(System::Raftd, &folder, id));
        let mut cluster = Self { programs, folder, security, servers, ports: Ports::reserve()? };
        cluster.start_all()?;
        if security == Security::TlsAndUsers {
            cluster.raftctl(USERS)?;
        }
        Ok(cluster)
    }

    pub(super) fn start_all(&mut self) -> Result<()> {
        NODES.into_iter().try_for_each(|id| self.start_node(id))?;
        self.raftctl("health")
    }

    pub(super) fn stop_all(&mut self) -> Result<()> {
        NODES.into_iter().try_for_each(|id| self.stop_node(id))
    }

    pub(super) fn start_node(&mut self, id: u64) -> Result<()> {
        let mut flags = System::Raftd.flags(id, &self.ports.address(id), &self.ports.peers(NODES, 0));
        flags.extend(FLAGS.map(str::to_owned));
        if self.security == Security::TlsAndUsers {
            flags.extend(certificates::server_flags(&self.folder));
        }
        let raftd = self.command("raftd");
        let ready_line = self.server(id)?.start_and_wait(raftd, &flags)?;
        ensure!(!ready_line.is_empty(), "node {id} has not started");
        Ok(())
    }

    /// A process writes its profile when it exits, so it must not be killed.
    pub(super) fn stop_node(&mut self, id: u64) -> Result<()> {
        let server = self.server(id)?;
        server.process()?.signal(Signal::TERM)?;
        let status = server.wait()?;
        ensure!(status.success(), "node {id} has failed ({status})");
        Ok(())
    }

    /// Runs a script as root.
    pub(super) fn raftctl(&self, script: &str) -> Result<()> {
        let file = self.folder.join("script");
        fs::write(&file, script)?;
        let mut raftctl = self.command("raftctl");
        raftctl.arg("--endpoints").arg(NODES.map(|id| self.ports.address(id)).join(","));
        raftctl.arg(format!("--timeout={}s", TIMEOUT.as_secs()));
        if self.security == Security::TlsAndUsers {
            raftctl.args(certificates::client_flags(&self.folder, "root"));
        }
        let output = raftctl.stdin(File::open(file)?).stdout(Stdio::null()).output().context("cannot run raftctl")?;
        ensure!(output.status.success(), "raftctl has failed: {}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    }

    pub(super) fn access(&self, id: u64) -> Result<Access> {
        let [ca, certificate, key] = ["ca.pem", "app.pem", "app-key.pem"].map(|name| self.folder.join(name));
        let tls = match self.security {
            Security::Open => None,
            Security::TlsAndUsers => Some(Tls::from_files(&ca, Some((&certificate, &key)))?),
        };
        Ok(Access { address: self.ports.address(id), tls })
    }

    fn server(&mut self, id: u64) -> Result<&mut Server> {
        self.servers.iter_mut().find(|server| server.id == id).context("unknown node")
    }

    /// The environment is cleared, because it may hold the settings of a real cluster.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(self.programs.join(program));
        command.current_dir(&self.folder).env_clear();
        command
    }
}

impl Access {
    pub(super) fn native(&self) -> Result<Client> {
        let mut builder = Client::builder([&self.address]).timeout(TIMEOUT);
        if let Some(tls) = &self.tls {
            builder = builder.tls(tls.clone());
        }
        Ok(builder.build()?)
    }

    /// Opens a connection for any other protocol.
    pub(super) async fn connect(&self) -> Result<Stream> {
        let stream = Stream::tcp(TcpStream::connect(&self.address).await?)?;
        let Some(tls) = &self.tls else { return Ok(stream) };
        Ok(tls.encryption().connect(stream, "127.0.0.1").await?)
    }
}
