//! The parent of a cluster's servers. It stops them and ends when its lifeline closes, or on `down`.
//!
//! One event loop waits for file descriptors: the lifeline, the control socket, and one for each server and for the current
//! membership change. A request that takes time, a restart or a removal, is answered in a later iteration. The proxies of the links
//! and the gateway of the live view have threads of their own. The servers are started by the thread of the loop, since the kernel
//! kills them when the thread that started them ends.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::stdin;
use std::os::fd::AsFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Instant;

use anyhow::{Context, Result, anyhow, bail, ensure};
use raftd_local::wait::wait_readable;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::control::{self, Event, Reply, Report, Request};
use super::folder::Folder;
use super::http::Gateway;
use super::links::{LinkChange, Selection};
use super::members::{Changes, Outcome};
use super::nodes::Nodes;
use super::server::{End, Server};
use super::view;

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

/// The proxies need more than the 256 files that a shell of macOS allows.
fn raise_open_file_limit() {
    const NEEDED: u64 = 4_096;
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let raised = current.map(|current| current.max(NEEDED).min(maximum.unwrap_or(u64::MAX)));
    // A small cluster may do without.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: raised, maximum });
}

/// Runs the supervisor. It prints one line on standard output: whether the servers were started.
///
/// # Errors
/// If the system fails it later.
pub(crate) fn supervise(arguments: &SuperviseArguments) -> Result<ExitCode> {
    // Ctrl-C on the terminal reaches the processes of its session only.
    rustix::process::setsid().context("cannot create a session")?;
    raise_open_file_limit();
    match Supervisor::start(arguments) {
        Ok(supervisor) => {
            control::write_line(std::io::stdout(), &done("started"))?;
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
    raftctl: PathBuf,
    nodes: Nodes,
    changes: Changes,
    gateway: Gateway,
    /// The requests that wait for a server to stop, by node ID.
    restarts: BTreeMap<u64, Caller>,
    /// The request that waits for a removal. There is one at a time, so that two cannot remove the last two nodes.
    removal: Option<Caller>,
    /// Why the latest attempt to change each member failed. It is logged when it changes.
    obstacles: BTreeMap<u64, String>,
    /// Fronts that are notified when servers end.
    watchers: Vec<UnixStream>,
    listener: UnixListener,
    /// Whether to stop when the lifeline closes.
    attached: bool,
    began: Instant,
    /// Declared last: the next supervisor may start when all other fields are dropped.
    lock: File,
}

/// A request, and the connection that waits for its response.
struct Caller {
    request: Request,
    stream: UnixStream,
}

/// What the loop waits for.
#[derive(Clone, Copy)]
enum Source {
    /// The end of this node's server.
    Server(u64),
    /// The end of an attempt to change the members.
    Change,
    Lifeline,
    Control,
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
        let own = folder.clone();
        let gateway = Gateway::open(folder.certificates().is_some(), move |request| control::exchange(&own, request))?;
        formation.nodes.values().for_each(|address| gateway.allow_page_of(address));
        let mut changes = Changes::default();
        for id in formation.joining() {
            changes.add(id, formation.address(id)?);
        }
        let supervisor = Self {
            nodes: Nodes::start(folder.clone(), formation, arguments.raftd.clone())?,
            folder,
            raftctl: arguments.raftctl.clone(),
            changes,
            gateway,
            restarts: BTreeMap::new(),
            removal: None,
            obstacles: BTreeMap::new(),
            watchers: Vec::new(),
            listener,
            attached: true,
            began: Instant::now(),
            lock,
        };
        supervisor.log("started");
        Ok(supervisor)
    }

    fn run(mut self) -> Result<()> {
        loop {
            for source in self.wait()? {
                match source {
                    Source::Server(id) => self.take_end(id)?,
                    Source::Change => {
                        let outcome = self.changes.finish_attempt(Instant::now())?;
                        self.handle_outcome(outcome);
                    }
                    Source::Lifeline => {
                        self.log("the lifeline closed");
                        return self.stop_all();
                    }
                    Source::Control => {
                        let Some(asker) = self.serve_one() else { continue };
                        self.stop_all()?;
                        // The next supervisor may start before `down` returns.
                        drop(self.lock);
                        return control::write_line(&asker, &done("all nodes stopped; their data is kept")).or(Ok(()));
                    }
                }
            }
            self.handle_deadlines(Instant::now())?;
        }
    }

    /// Waits for events or the next deadline. The servers come first: the other events may replace or remove their processes.
    fn wait(&self) -> Result<Vec<Source>> {
        let (lifeline, now) = (stdin(), Instant::now());
        let servers =
            self.nodes.servers().filter_map(|server| Some((Source::Server(server.id()), server.end_source()?)));
        let (sources, descriptors): (Vec<_>, Vec<_>) = servers
            .chain(self.changes.end_source().map(|source| (Source::Change, source)))
            .chain(self.attached.then(|| (Source::Lifeline, lifeline.as_fd())))
            .chain([(Source::Control, self.listener.as_fd())])
            .unzip();
        let deadline = self.nodes.servers().filter_map(Server::stop_deadline).chain(self.changes.due(now)).min();
        let timeout = deadline.map(|deadline| deadline.saturating_duration_since(now));
        let ready = wait_readable(&descriptors, timeout).context("cannot wait for events")?;
        Ok(sources.into_iter().zip(ready).filter_map(|(source, is_ready)| is_ready.then_some(source)).collect())
    }

    fn handle_deadlines(&mut self, now: Instant) -> Result<()> {
        let has_passed = |deadline: Option<Instant>| deadline.is_some_and(|deadline| deadline <= now);
        let overdue = self.nodes.servers().filter(|server| has_passed(server.stop_deadline()));
        for id in overdue.map(Server::id).collect::<Vec<_>>() {
            self.log(&format!("node {id} did not stop in time: killing it"));
            self.take_end(id)?;
        }
        if has_passed(self.changes.due(now))
            && let Some(outcome) = self.changes.start_attempt(view::raftctl(&self.report()), now)
        {
            self.handle_outcome(outcome);
        }
        Ok(())
    }

    fn take_end(&mut self, id: u64) -> Result<()> {
        self.nodes.take_end(id).map(|end| self.handle_end(id, end))
    }

    /// Notifies the watchers of a server's end, and completes its restart.
    fn handle_end(&mut self, id: u64, end: End) {
        let event = &Event { id, how: end.how, requested: end.requested };
        self.log(&format!("node {} ended: {}", event.id, event.how));
        // A watcher that does not read is dropped once its buffer is full.
        self.watchers.retain(|watcher| control::write_line(watcher, event).is_ok());
        if let Some(caller) = self.restarts.remove(&id) {
            self.finish_restart(id, &caller);
        }
    }

    fn handle_outcome(&mut self, outcome: Outcome) {
        let (id, result) = match outcome {
            Outcome::Retrying { id, why } => {
                if self.obstacles.insert(id, why.clone()).as_ref() != Some(&why) {
                    self.log(&format!("retrying the membership change of node {id}: {why}"));
                }
                return;
            }
            Outcome::Promoted { id } => {
                self.obstacles.remove(&id);
                return match self.nodes.note_voter(id) {
                    Ok(()) => self.log(&format!("node {id} is a voter")),
                    Err(error) => self.log(&format!("node {id} is a voter, but {error:#}")),
                };
            }
            Outcome::Removed { id } => (id, self.finish_removal(id)),
            Outcome::NotRemoved { id, message } => (id, Err(anyhow!(message))),
        };
        self.obstacles.remove(&id);
        if let Some(caller) = self.removal.take() {
            self.respond(&caller, result);
        }
    }

    /// Serves one connection. Returns it if it asked for `down`.
    fn serve_one(&mut self) -> Option<UnixStream> {
        let (stream, _) = self.listener.accept().ok()?;
        // A connection without a request only checks that the supervisor is running.
        let caller = Caller { request: control::read_request(&stream).ok()?, stream };
        self.nodes.record_drops();
        let result = match caller.request {
            Request::Down => return Some(caller.stream),
            Request::Events => {
                self.watch(caller.stream);
                return None;
            }
            Request::Restart { id } => {
                self.begin_restart(id, caller);
                return None;
            }
            Request::Remove { id } => {
                self.begin_removal(id, caller);
                return None;
            }
            Request::Status => Ok(Reply::Status(self.report())),
            Request::Detach => {
                self.attached = false;
                Ok(done("the nodes keep running"))
            }
            Request::Kill { id } => self.kill(id),
            Request::Pause { id } => self.nodes.pause(id).map(|()| done(format!("node {id} paused"))),
            Request::Resume { id } => self.nodes.resume(id).map(|()| done(format!("node {id} resumed"))),
            Request::Cut { ref cut } => self.cut(cut),
            Request::Heal { ref links } => self.heal(links.as_ref()),
            Request::Delay { ms, ref links } => self.delay(ms, links.as_ref()),
            Request::Drop { message, link } => self.nodes.drop_next(link, message).map(|()| {
                done(format!("the next {message} from node {} to node {} will be dropped", link.from, link.to))
            }),
            Request::Add => self.add(),
        };
        self.respond(&caller, result);
        None
    }

    fn respond(&self, caller: &Caller, result: Result<Reply>) {
        let reply = result.unwrap_or_else(|error| Reply::Failed { message: format!("{error:#}") });
        if caller.request != Request::Status {
            self.log(&format!("{:?}: {reply:?}", caller.request));
        }
        // If the front has left, its request was carried out all the same.
        let _ = control::write_line(&caller.stream, &reply);
    }

    fn watch(&mut self, stream: UnixStream) {
        if self.watchers.len() < MAX_WATCHERS && stream.set_nonblocking(true).is_ok() {
            self.watchers.push(stream);
        }
    }

    fn kill(&mut self, id: u64) -> Result<Reply> {
        let end = self.nodes.kill(id)?;
        self.handle_end(id, end);
        let flag = self.folder.name_flag();
        Ok(done(format!("node {id} killed; restart it on its data with `cargo xtask cluster restart {id}{flag}`")))
    }

    fn begin_restart(&mut self, id: u64, caller: Caller) {
        match self.nodes.server(id) {
            Err(error) => self.respond(&caller, Err(error)),
            Ok(server) if server.stop_deadline().is_some() => {
                self.respond(&caller, Err(anyhow!("node {id} is restarting already; wait for that")));
            }
            Ok(server) if server.has_process() => {
                server.request_stop();
                self.restarts.insert(id, caller);
            }
            Ok(_) => self.finish_restart(id, &caller),
        }
    }

    fn finish_restart(&mut self, id: u64, caller: &Caller) {
        let started = self.nodes.start_again(id);
        self.respond(caller, started.map(|()| done(format!("node {id} started"))));
    }

    fn cut(&mut self, cut: &Selection) -> Result<Reply> {
        self.nodes.change_links(Some(cut), LinkChange::Cut)?;
        ensure!(self.nodes.formation().nodes.len() > 1, "nothing to cut: the cluster has only one node");
        let flag = self.folder.name_flag();
        Ok(done(format!("{}; restore all links with `cargo xtask cluster heal{flag}`", cut.effect_of_cut())))
    }

    fn heal(&mut self, links: Option<&Selection>) -> Result<Reply> {
        self.nodes.change_links(links, LinkChange::Heal)?;
        Ok(done(if links.is_some() { "link restored" } else { "all links restored" }))
    }

    fn delay(&mut self, ms: u32, links: Option<&Selection>) -> Result<Reply> {
        self.nodes.change_links(links, LinkChange::Delay { ms })?;
        let which = if links.is_some() { "that link" } else { "all links" };
        let flag = self.folder.name_flag();
        Ok(done(match ms {
            0 => format!("no delay on {which}"),
            _ => format!("messages on {which} arrive {ms} ms later; end that with `cargo xtask cluster heal{flag}`"),
        }))
    }

    fn add(&mut self) -> Result<Reply> {
        let id = self.nodes.add()?;
        let address = self.nodes.formation().address(id)?;
        self.gateway.allow_page_of(address);
        self.changes.add(id, address);
        Ok(Reply::Added {
            id,
            message: format!("node {id} started at {address}; it becomes a voter once it has caught up"),
        })
    }

    fn begin_removal(&mut self, id: u64, caller: Caller) {
        if let Err(error) = self.validate_removal(id) {
            return self.respond(&caller, Err(error));
        }
        self.changes.remove(id, Instant::now());
        self.removal = Some(caller);
    }

    fn validate_removal(&self, id: u64) -> Result<()> {
        self.nodes.formation().address(id)?;
        ensure!(self.nodes.formation().nodes.len() > 1, "node {id} is the last node; add another one first");
        ensure!(self.removal.is_none(), "another removal is in progress; retry when it is done");
        Ok(())
    }

    fn finish_removal(&mut self, id: u64) -> Result<Reply> {
        let had_process = self.nodes.server(id)?.has_process();
        let removed = self.nodes.remove(id);
        if had_process {
            self.handle_end(id, End { how: "removed".to_owned(), requested: true });
        }
        removed.map(|()| done(format!("node {id} removed and stopped; its data is deleted")))
    }

    fn report(&self) -> Report {
        Report {
            certificates: self.folder.certificates(),
            raftctl: self.raftctl.clone(),
            nodes: self.nodes.reports(),
            cut: self.nodes.links().all_cut(),
            delayed: self.nodes.links().all_delayed(),
            dropping: self.nodes.links().all_dropping(),
            faults: self.nodes.faults(),
            controls: Some(self.gateway.controls()),
        }
    }

    fn stop_all(&mut self) -> Result<()> {
        control::remove_socket(&self.folder);
        // Kills the current attempt. The next supervisor resumes the additions.
        self.changes = Changes::default();
        self.nodes.stop_all()?;
        self.log("stopped");
        Ok(())
    }

    /// Standard error is the supervisor's log file. Times are relative to its start.
    fn log(&self, what: &str) {
        eprintln!("[{:>10.3} s] {what}", self.began.elapsed().as_secs_f64());
    }
}

fn done(message: impl Into<String>) -> Reply {
    Reply::Done { message: message.into() }
}
