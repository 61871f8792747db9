//! The parent of a cluster's servers. It stops them and ends when its lifeline closes, or on `down`.
//!
//! One event loop waits for file descriptors: the lifeline, the control socket, and a pidfd for each server. The proxies of the links
//! have a thread each. The servers are started by the thread of the loop, since the kernel kills them when the thread that started
//! them ends.

use std::fs::File;
use std::io::stdin;
use std::os::fd::AsFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Instant;

use anyhow::{Context, Result, anyhow, bail};
use raftd_local::wait::wait_readable;

use super::control::{self, Event, NodeReport, Reply, Report, Request};
use super::folder::{Folder, Formation};
use super::links::{Cut, Links};
use super::server::{End, Server};

/// The most fronts that are notified when servers end.
const MAX_WATCHERS: usize = 16;

/// The arguments of the hidden subcommand `supervise`. Its standard input is the lifeline.
#[derive(clap::Args)]
pub(crate) struct SuperviseArguments {
    /// The cluster's name.
    #[arg(long)]
    pub(crate) name: String,
    /// The number of nodes, for a new cluster.
    #[arg(long)]
    pub(crate) nodes: Option<u64>,
    /// Whether to turn TLS on.
    #[arg(long)]
    pub(crate) tls: bool,
    /// The server's program.
    #[arg(long)]
    pub(crate) raftd: PathBuf,
    /// The client's program, for the fronts.
    #[arg(long)]
    pub(crate) raftctl: PathBuf,
}

/// Runs the supervisor. It prints one line on standard output: whether the servers were started.
///
/// # Errors
/// If the system fails it later.
pub(crate) fn supervise(arguments: &SuperviseArguments) -> Result<ExitCode> {
    // Ctrl-C on the terminal reaches the processes of its session only.
    rustix::process::setsid().context("cannot create a session")?;
    match Supervisor::start(arguments) {
        Ok(supervisor) => {
            control::write_line(std::io::stdout(), &Reply::Done { message: "started".to_owned() })?;
            supervisor.run()?;
            Ok(ExitCode::SUCCESS)
        }
        Err(error) => {
            control::write_line(std::io::stdout(), &Reply::Failed { message: format!("{error:#}") })?;
            Ok(ExitCode::FAILURE)
        }
    }
}

struct Supervisor {
    folder: Folder,
    formation: Formation,
    raftd: PathBuf,
    raftctl: PathBuf,
    servers: Vec<Server>,
    links: Links,
    /// Fronts that are notified when servers end.
    watchers: Vec<UnixStream>,
    listener: UnixListener,
    /// Whether to stop when the lifeline closes.
    attached: bool,
    began: Instant,
    /// Declared last: the next supervisor may start when all other fields are dropped.
    lock: File,
}

/// The events of one iteration.
struct Ready {
    lifeline: bool,
    control: bool,
    /// Indexes in `servers` of those that ended.
    ended: Vec<usize>,
}

impl Supervisor {
    fn start(arguments: &SuperviseArguments) -> Result<Self> {
        let folder = Folder::new(&arguments.name)?;
        let Some(lock) = control::lock(&folder)? else {
            bail!(
                "cluster {} is already running; see `cargo xtask cluster status{}`, stop it with `down`, or start another \
                 with --name",
                folder.name(),
                folder.name_flag()
            );
        };
        let formation = folder.form(arguments.nodes)?;
        if arguments.tls {
            folder.use_tls()?;
        }
        let listener = control::listen(&folder)?;
        let links = Links::open(&formation)?;
        let servers = formation.nodes.iter().map(|(id, address)| Server::new(*id, address.clone())).collect();
        let mut supervisor = Self {
            folder,
            formation,
            raftd: arguments.raftd.clone(),
            raftctl: arguments.raftctl.clone(),
            servers,
            links,
            watchers: Vec::new(),
            listener,
            attached: true,
            began: Instant::now(),
            lock,
        };
        for server in &mut supervisor.servers {
            // If one fails, the others are killed when they are dropped.
            server.start(&supervisor.folder, &supervisor.formation, &supervisor.links, &supervisor.raftd)?;
        }
        supervisor.log("started");
        Ok(supervisor)
    }

    fn run(mut self) -> Result<()> {
        loop {
            let ready = self.wait()?;
            for index in ready.ended {
                self.note_end(index)?;
            }
            if ready.lifeline {
                self.log("the lifeline closed");
                return self.stop_all();
            }
            if ready.control
                && let Some(asker) = self.serve_one()
            {
                self.stop_all()?;
                // The next supervisor may start before `down` returns.
                drop(self.lock);
                let message = "all nodes stopped; their data is kept".to_owned();
                return control::write_line(&asker, &Reply::Done { message }).or(Ok(()));
            }
        }
    }

    fn wait(&self) -> Result<Ready> {
        let lifeline = stdin();
        let mut sources = vec![self.listener.as_fd()];
        let mut running = Vec::new();
        for (index, server) in self.servers.iter().enumerate() {
            if let Some(source) = server.end_source() {
                sources.push(source);
                running.push(index);
            }
        }
        if self.attached {
            sources.push(lifeline.as_fd());
        }
        let ready = wait_readable(&sources, None).context("cannot wait for events")?;
        let mut ready = ready.into_iter();
        let control = ready.next().unwrap_or(false);
        // `zip` advances its first side first: with `running` there, it takes nothing from `ready` that it does not use.
        let ended =
            running.into_iter().zip(ready.by_ref()).filter_map(|(index, ended)| ended.then_some(index)).collect();
        Ok(Ready { lifeline: ready.next().unwrap_or(false), control, ended })
    }

    /// Takes the process of a server that ended, and notifies the watchers.
    fn note_end(&mut self, index: usize) -> Result<()> {
        let Some(server) = self.servers.get_mut(index) else { return Ok(()) };
        let end = server.take_end()?;
        let id = server.id();
        self.notify(id, end);
        Ok(())
    }

    fn notify(&mut self, id: u64, end: End) {
        let event = &Event { id, how: end.how, requested: end.requested };
        self.log(&format!("node {} ended: {}", event.id, event.how));
        // A watcher that does not read is dropped once its buffer is full.
        self.watchers.retain(|watcher| control::write_line(watcher, event).is_ok());
    }

    /// Serves one connection. Returns it if it asked for `down`.
    fn serve_one(&mut self) -> Option<UnixStream> {
        let (stream, _) = self.listener.accept().ok()?;
        // A connection without a request only checks that the supervisor is running.
        let request = control::read_request(&stream).ok()?;
        let reply = match request {
            Request::Down => return Some(stream),
            Request::Events => {
                self.watch(stream);
                return None;
            }
            Request::Status => Ok(Reply::Status(self.report())),
            Request::Detach => {
                self.attached = false;
                Ok(Reply::Done { message: "the nodes keep running".to_owned() })
            }
            Request::Kill { id } => self.kill(id),
            Request::Restart { id } => self.restart(id),
            Request::Pause { id } => self.server(id).and_then(Server::pause).map(|()| done(id, "paused")),
            Request::Resume { id } => self.server(id).and_then(Server::resume).map(|()| done(id, "resumed")),
            Request::Cut { cut } => self.cut(cut),
            Request::Heal => self.links.heal().map(|()| Reply::Done { message: "all links restored".to_owned() }),
        };
        let reply = reply.unwrap_or_else(|error| Reply::Failed { message: format!("{error:#}") });
        if request != Request::Status {
            self.log(&format!("{request:?}: {reply:?}"));
        }
        // If the front has left, its request was carried out all the same.
        let _ = control::write_line(&stream, &reply);
        None
    }

    fn watch(&mut self, stream: UnixStream) {
        if self.watchers.len() < MAX_WATCHERS && stream.set_nonblocking(true).is_ok() {
            self.watchers.push(stream);
        }
    }

    fn kill(&mut self, id: u64) -> Result<Reply> {
        let end = self.server(id)?.kill()?;
        self.notify(id, end);
        let flag = self.folder.name_flag();
        Ok(done(id, &format!("killed; restart it on its data with `cargo xtask cluster restart {id}{flag}`")))
    }

    fn restart(&mut self, id: u64) -> Result<Reply> {
        let server = find(&mut self.servers, id)?;
        server.request_stop();
        let end = server.finish_stop(Server::stop_deadline())?;
        server.start(&self.folder, &self.formation, &self.links, &self.raftd)?;
        end.into_iter().for_each(|end| self.notify(id, end));
        Ok(done(id, "started"))
    }

    fn cut(&mut self, cut: Cut) -> Result<Reply> {
        for id in cut.nodes() {
            self.server(id)?;
        }
        self.links.cut(cut)?;
        let message =
            format!("{}; restore all links with `cargo xtask cluster heal{}`", cut.effect(), self.folder.name_flag());
        Ok(Reply::Done { message })
    }

    fn server(&mut self, id: u64) -> Result<&mut Server> {
        find(&mut self.servers, id)
    }

    fn report(&self) -> Report {
        let report = |server: &Server| NodeReport {
            id: server.id(),
            address: server.address().to_owned(),
            process: server.state(),
        };
        Report {
            certificates: self.folder.certificates(),
            raftctl: self.raftctl.clone(),
            nodes: self.servers.iter().map(report).collect(),
            cut: self.links.all_cut(),
        }
    }

    /// Stops all servers at the same time.
    fn stop_all(&mut self) -> Result<()> {
        control::remove_socket(&self.folder);
        self.servers.iter_mut().for_each(Server::request_stop);
        let deadline = Server::stop_deadline();
        for server in &mut self.servers {
            server.finish_stop(deadline)?;
        }
        self.log("stopped");
        Ok(())
    }

    /// Standard error is the supervisor's log file. Times are relative to its start.
    fn log(&self, what: &str) {
        eprintln!("[{:>10.3} s] {what}", self.began.elapsed().as_secs_f64());
    }
}

fn find(servers: &mut [Server], id: u64) -> Result<&mut Server> {
    let known: Vec<String> = servers.iter().map(|server| server.id().to_string()).collect();
    let found = servers.iter_mut().find(|server| server.id() == id);
    found.ok_or_else(|| anyhow!("unknown node {id}; the nodes are {}", known.join(", ")))
}

fn done(id: u64, what: &str) -> Reply {
    Reply::Done { message: format!("node {id} {what}") }
}
