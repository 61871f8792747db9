//! The parent of a cluster's servers. It stops them and ends when its lifeline closes, or on `down`.
//!
//! Each request is a task, so a restart or a removal delays no other. All tasks share one thread with the proxies and the controls.

use std::cell::RefCell;
use std::fs::File;
use std::io::{stdin, stdout};
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::process::ExitCode;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe;
use tokio::net::{UnixListener, UnixStream};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::task::{JoinSet, LocalSet};
use tokio::time::{Instant, timeout_at};

use super::control::{self, Reply, Report, Request};
use super::folder::Folder;
use super::http::{Call, Gateway};
use super::links::{LinkChange, Selection};
use super::members::{self, Changes};
use super::nodes::Nodes;
use super::view;

/// The most fronts that are notified when servers end.
const MAX_WATCHERS: usize = 16;
/// After SIGTERM a server transfers leadership, drains its requests and syncs; one that takes longer is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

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
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn supervise(arguments: &SuperviseArguments) -> Result<ExitCode> {
    // Ctrl-C on the terminal reaches the processes of its session only.
    rustix::process::setsid().context("cannot create a session")?;
    raise_open_file_limit();
    let (supervisor, calls) = match Supervisor::start(arguments).await {
        Ok(started) => started,
        Err(error) => {
            control::write_line(stdout(), &Reply::Failed { message: format!("{error:#}") })?;
            return Ok(ExitCode::FAILURE);
        }
    };
    supervisor.log("started");
    control::write_line(stdout(), &done("started"))?;
    LocalSet::new().run_until(Rc::new(supervisor).run(calls)).await?;
    Ok(ExitCode::SUCCESS)
}

struct Supervisor {
    folder: Folder,
    raftctl: PathBuf,
    nodes: RefCell<Nodes>,
    changes: Changes,
    gateway: Arc<Gateway>,
    listener: UnixListener,
    began: Instant,
    lock: File,
}

impl Supervisor {
    async fn start(arguments: &SuperviseArguments) -> Result<(Self, mpsc::Receiver<Call>)> {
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
        let (gateway, calls) = Gateway::open(folder.certificates().is_some()).await?;
        formation.nodes.values().for_each(|address| gateway.guards.allow_page_of(address));
        let nodes = RefCell::new(Nodes::start(folder.clone(), formation, arguments.raftd.clone()).await?);
        let raftctl = arguments.raftctl.clone();
        let changes = Changes::default();
        Ok((Self { folder, raftctl, nodes, changes, gateway, listener, began: Instant::now(), lock }, calls))
    }

    async fn run(self: Rc<Self>, calls: mpsc::Receiver<Call>) -> Result<()> {
        let asker = self.serve(calls).await?;
        control::remove_socket(&self.folder);
        let all = self.nodes.borrow().ids();
        self.stop(&all).await?;
        self.log("stopped");
        // The next supervisor may start before `down` returns.
        self.lock.unlock()?;
        if let Some(mut asker) = asker {
            let _ = control::respond(&mut asker, &done("all nodes stopped; their data is kept")).await;
        }
        Ok(())
    }

    /// Serves until the lifeline closes, or returns the connection that asks for `down`. That ends the requests in progress. The next
    /// supervisor resumes the additions.
    async fn serve(self: &Rc<Self>, mut calls: mpsc::Receiver<Call>) -> Result<Option<UnixStream>> {
        let mut lifeline = pipe::Receiver::from_owned_fd(stdin().as_fd().try_clone_to_owned()?)?;
        let mut is_attached = true;
        let mut children = signal(SignalKind::child())?;
        let mut ends = self.nodes.borrow().ends.subscribe();
        let mut tasks = JoinSet::new();
        for id in self.nodes.borrow().formation.joining() {
            tasks.spawn_local(Rc::clone(self).promote(id));
        }
        loop {
            self.nodes.borrow_mut().reap()?;
            let this = Rc::clone(self);
            tokio::select! {
                _ = children.recv() => {}
                Some(_) = tasks.join_next() => {}
                Ok(end) = ends.recv() => self.log(&format!("node {} ended: {}", end.id, end.how)),
                _ = lifeline.read_u8(), if is_attached => {
                    self.log("the lifeline closed");
                    return Ok(None);
                }
                Some((request, caller)) = calls.recv() => {
                    tasks.spawn_local(this.answer(request, async |reply| _ = caller.send(reply)));
                }
                accepted = self.listener.accept() => {
                    let Ok((mut stream, _)) = accepted else { continue };
                    // A connection without a request only checks that the supervisor is running.
                    let Ok(request) = control::read_request(&mut stream).await else { continue };
                    is_attached &= request != Request::Detach;
                    if request == Request::Down {
                        return Ok(Some(stream));
                    } else if request == Request::Events {
                        tasks.spawn_local(this.report_ends(stream));
                    } else {
                        let respond = async move |reply| _ = control::respond(&mut stream, &reply).await;
                        tasks.spawn_local(this.answer(request, respond));
                    }
                }
            }
        }
    }

    async fn report_ends(self: Rc<Self>, mut front: UnixStream) {
        if self.nodes.borrow().ends.receiver_count() > MAX_WATCHERS {
            return;
        }
        let mut ends = self.nodes.borrow().ends.subscribe();
        while let Ok(end) = ends.recv().await {
            if control::respond(&mut front, &end).await.is_err() {
                return;
            }
        }
    }

    /// Carries out a request, even if its caller has left.
    async fn answer(self: Rc<Self>, request: Request, respond: impl AsyncFnOnce(Reply)) {
        let reply =
            self.execute(&request).await.unwrap_or_else(|error| Reply::Failed { message: format!("{error:#}") });
        if request != Request::Status {
            self.log(&format!("{request:?}: {reply:?}"));
        }
        respond(reply.clone()).await;
        if let Reply::Added { id, .. } = reply {
            self.promote(id).await;
        }
    }

    async fn execute(&self, request: &Request) -> Result<Reply> {
        let nodes = || self.nodes.borrow_mut();
        let flag = self.folder.name_flag();
        nodes().record_drops();
        let message = match *request {
            Request::Status => return Ok(Reply::Status(self.report())),
            Request::Add => {
                members::check_may_add(view::raftctl(&self.report())).await?;
                return self.add();
            }
            Request::Down | Request::Events => bail!("only the control socket takes this request"),
            Request::Detach => "the nodes keep running".to_owned(),
            Request::Kill { id } => {
                nodes().kill(id)?;
                format!("node {id} killed; restart it on its data with `cargo xtask cluster restart {id}{flag}`")
            }
            Request::Restart { id } => {
                ensure!(!nodes().is_stopping(id), "node {id} is restarting already; wait for that");
                self.stop(&[id]).await?;
                nodes().start_again(id)?;
                format!("node {id} started")
            }
            Request::Pause { id } => nodes().pause(id).map(|()| format!("node {id} paused"))?,
            Request::Resume { id } => nodes().resume(id).map(|()| format!("node {id} resumed"))?,
            Request::Cut { ref cut } => {
                nodes().change_links(Some(cut), LinkChange::Cut)?;
                ensure!(nodes().ids().len() > 1, "nothing to cut: the cluster has only one node");
                format!("{}; restore all links with `cargo xtask cluster heal{flag}`", cut.effect_of_cut())
            }
            Request::Heal { ref links } => {
                nodes().change_links(links.as_ref(), LinkChange::Heal)?;
                if links.is_some() { "link restored" } else { "all links restored" }.to_owned()
            }
            Request::Delay { ms, ref links } => self.delay(ms, links.as_ref())?,
            Request::Drop { message, link } => {
                nodes().drop_next(link, message)?;
                format!("the next {message} from node {} to node {} will be dropped", link.from, link.to)
            }
            Request::Remove { id } => {
                nodes().formation.address(id)?;
                ensure!(nodes().ids().len() > 1, "node {id} is the last node; add another one first");
                let words = ["remove", &id.to_string()];
                self.changes.remove(id, || members::attempt(view::raftctl(&self.report()), &words)).await?;
                nodes().remove(id)?;
                format!("node {id} removed and stopped; its data is deleted")
            }
        };
        Ok(done(message))
    }

    /// Stops servers at the same time, and waits for that.
    async fn stop(&self, ids: &[u64]) -> Result<()> {
        let mut children = signal(SignalKind::child())?;
        let deadline = Instant::now() + STOP_TIMEOUT;
        self.nodes.borrow_mut().reap()?;
        ids.iter().try_for_each(|id| self.nodes.borrow_mut().request_stop(*id))?;
        for &id in ids {
            while self.nodes.borrow().is_stopping(id) {
                if timeout_at(deadline, children.recv()).await.is_err() {
                    self.log(&format!("node {id} did not stop in time: killing it"));
                    self.nodes.borrow_mut().kill(id)?;
                }
                self.nodes.borrow_mut().reap()?;
            }
        }
        Ok(())
    }

    fn delay(&self, ms: u32, links: Option<&Selection>) -> Result<String> {
        self.nodes.borrow_mut().change_links(links, LinkChange::Delay { ms })?;
        let which = if links.is_some() { "that link" } else { "all links" };
        let flag = self.folder.name_flag();
        Ok(match ms {
            0 => format!("no delay on {which}"),
            _ => format!("messages on {which} arrive {ms} ms later; end that with `cargo xtask cluster heal{flag}`"),
        })
    }

    fn add(&self) -> Result<Reply> {
        let mut nodes = self.nodes.borrow_mut();
        let id = nodes.add()?;
        let address = nodes.formation.address(id)?;
        self.gateway.guards.allow_page_of(address);
        let message = format!("node {id} started at {address}; it becomes a voter once it has caught up");
        Ok(Reply::Added { id, message })
    }

    /// Makes an added node a voter, unless it is removed first.
    async fn promote(self: Rc<Self>, id: u64) {
        let mut obstacle = String::new();
        let attempt = async || {
            let Some(address) = self.nodes.borrow().formation.nodes.get(&id).cloned() else { return Ok(()) };
            let words = ["add", &format!("{id}={address}"), "--wait"];
            members::attempt(view::raftctl(&self.report()), &words).await.inspect_err(|failure| {
                if failure.message != obstacle {
                    obstacle.clone_from(&failure.message);
                    self.log(&format!("retrying the membership change of node {id}: {obstacle}"));
                }
            })?;
            match self.nodes.borrow_mut().note_voter(id) {
                Ok(()) => self.log(&format!("node {id} is a voter")),
                Err(error) => self.log(&format!("node {id} is a voter, but {error:#}")),
            }
            Ok(())
        };
        self.changes.add(attempt).await;
    }

    fn report(&self) -> Report {
        let nodes = self.nodes.borrow();
        Report {
            certificates: self.folder.certificates(),
            raftctl: self.raftctl.clone(),
            nodes: nodes.reports(),
            cut: nodes.links.all_cut(),
            delayed: nodes.links.all_delayed(),
            dropping: nodes.links.all_dropping(),
            faults: nodes.faults.events(),
            controls: Some(self.gateway.guards.controls.clone()),
        }
    }

    /// Standard error is the supervisor's log file. Times are relative to its start.
    fn log(&self, what: &str) {
        eprintln!("[{:>10.3} s] {what}", self.began.elapsed().as_secs_f64());
    }
}

fn done(message: impl Into<String>) -> Reply {
    Reply::Done { message: message.into() }
}
