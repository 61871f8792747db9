//! `cargo xtask cluster up`: the process that the user sees. It holds the lifeline.

use std::fs::{self, File};
use std::io::{IsTerminal, PipeWriter, Read, Write, pipe, stdin, stdout};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::process::{Child, ExitCode, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use raftd_local::Process;
use raftd_local::cargo::{Built, Profile, build_programs};
use raftd_local::wait::wait_readable;

use super::UpOptions;
use super::control::{self, Event, ProcessState, Reply, Report, Request};
use super::folder::Folder;
use super::signals::Signals;
use super::view::{self, View};
use super::{SUPERVISE, command, prompt};
use crate::child::itself;

const PROGRAMS: [&str; 2] = ["raftd", "raftctl"];

/// A local cluster elects a leader within a second; a slow disk and a large log take longer to recover.
const LEADER_TIMEOUT: Duration = Duration::from_secs(60);
/// How much longer the other nodes may take to hear of the leader. The cluster works without them, so it then shows them as they are.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(10);
/// How often the status is requested until there is a leader.
const LOOK_INTERVAL: Duration = Duration::from_millis(100);

/// Builds and starts the cluster, waits for a leader, and stays until the user leaves, unless `--detach` is given.
///
/// # Errors
/// If any of that fails. Servers that were started are stopped.
pub(crate) fn up(folder: &Folder, options: &UpOptions) -> Result<ExitCode> {
    let programs = match &options.programs {
        Some(directory) => Built::in_directory(directory, &PROGRAMS)?,
        None if options.release => build_programs(&PROGRAMS, Profile::Release)?,
        None => build_programs(&PROGRAMS, Profile::Dev)?,
    };
    let signals = Signals::catch().context("cannot catch signals")?;
    let supervisor = Supervisor::start(folder, options, &programs)?;
    let (report, view) = wait_for_leader(folder, &signals)?;
    print(&command::describe(folder, &report, &view));
    if options.detach {
        supervisor.detach(folder)?;
        print(&format!("the nodes keep running; stop them with `cargo xtask cluster down{}`\n", folder.name_flag()));
        return Ok(ExitCode::SUCCESS);
    }
    let events = control::events(folder)?;
    print(&format!(
        "from another terminal: cargo xtask cluster status|view|kill|restart|pause|resume|cut|isolate|delay|drop|heal|add|remove|down{}\n",
        folder.name_flag()
    ));
    if stdin().is_terminal() {
        print(
            "at the prompt: `kill leader`, `cut 1-2`, `heal`, `view` and more; Ctrl-D stops the nodes and keeps their data\n",
        );
        repl(folder, &report, &signals, events)?;
    } else {
        print("SIGINT or SIGTERM stops the nodes and keeps their data\n");
        stay(&signals, events)?;
    }
    print("stopping\n");
    supervisor.stop()?;
    Ok(ExitCode::SUCCESS)
}

/// Prints text. The cluster keeps running if nothing reads it.
fn print(text: &str) {
    let _ = stdout().write_all(text.as_bytes()).and_then(|()| stdout().flush());
}

/// The supervisor's process and its lifeline. Dropping it stops the cluster and waits for that.
struct Supervisor {
    child: Child,
    lifeline: Option<PipeWriter>,
}

impl Supervisor {
    fn start(folder: &Folder, options: &UpOptions, programs: &Built) -> Result<Self> {
        fs::create_dir_all(folder.path()).with_context(|| format!("cannot create {}", folder.path().display()))?;
        let log = File::options().create(true).append(true).open(folder.supervisor_log());
        let (reading, lifeline) = pipe().context("out of file descriptors")?;
        let mut command = itself();
        command.args([SUPERVISE, "--name", folder.name()]);
        command.arg("--raftd").arg(programs.find("raftd")?).arg("--raftctl").arg(programs.find("raftctl")?);
        command.args(options.tls.then_some("--tls"));
        if let Some(nodes) = options.nodes {
            command.args(["--nodes", &nodes.to_string()]);
        }
        command.stdin(reading).stdout(Stdio::piped()).stderr(log.context("cannot open the supervisor's log")?);
        let mut child = command.spawn().context("cannot start the supervisor")?;
        let stdout = child.stdout.take().expect("standard output is piped just above");
        let supervisor = Self { child, lifeline: Some(lifeline) };
        let reply: Reply = control::read_line(stdout)
            .with_context(|| format!("the supervisor failed; see {}", folder.supervisor_log().display()))?;
        match reply {
            Reply::Failed { message } => bail!(message),
            Reply::Done { .. } | Reply::Added { .. } | Reply::Status(_) => Ok(supervisor),
        }
    }

    /// Stops the cluster and waits for that. The supervisor limits how long it takes.
    fn stop(mut self) -> Result<()> {
        drop(self.lifeline.take());
        self.child.wait().context("cannot wait for the supervisor")?;
        Ok(())
    }

    /// Leaves the cluster running.
    fn detach(mut self, folder: &Folder) -> Result<()> {
        control::ask(folder, Request::Detach)?;
        drop(self.lifeline.take());
        std::mem::forget(self);
        Ok(())
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        drop(self.lifeline.take());
        // The lifeline is closed, so the supervisor ends even if this fails.
        let _ = self.child.wait();
    }
}

/// Waits until there is a leader that the nodes know. Fails with the log of a node that ends before.
fn wait_for_leader(folder: &Folder, signals: &Signals) -> Result<(Report, View)> {
    let deadline = Instant::now() + LEADER_TIMEOUT;
    let mut first_leader_at = None;
    loop {
        let report = control::report(folder)?;
        check_all_run(folder, &report)?;
        let failure = match view::look(&report) {
            Ok(view) if view.leader.is_some() => {
                let waited = first_leader_at.get_or_insert_with(Instant::now).elapsed();
                let have_settled = report.nodes.iter().all(|node| view.has_settled(node.id));
                if have_settled || waited >= SETTLE_TIMEOUT {
                    return Ok((report, view));
                }
                None
            }
            Ok(_) => Some("no leader".to_owned()),
            Err(error) => Some(format!("{error:#}")),
        };
        if let Some(status) = failure
            && Instant::now() >= deadline
        {
            let seconds = LEADER_TIMEOUT.as_secs();
            let logs: String = report.nodes.iter().map(|node| last_lines(folder, node.id)).collect();
            bail!("no leader within {seconds} s; last status: {status}\n{logs}");
        }
        let stop = wait_readable(&[signals.interrupt(), signals.terminate()], Some(LOOK_INTERVAL));
        if stop.context("cannot wait for signals")?.contains(&true) {
            bail!("interrupted before there was a leader; stopped the nodes");
        }
    }
}

fn check_all_run(folder: &Folder, report: &Report) -> Result<()> {
    for node in &report.nodes {
        if let ProcessState::Ended { how } = &node.process {
            bail!("node {} ended at startup: {how}\n{}", node.id, last_lines(folder, node.id));
        }
    }
    Ok(())
}

fn last_lines(folder: &Folder, id: u64) -> String {
    format!("  the last lines of {}:\n{}", folder.log_file(id).display(), folder.log_tail(id))
}

/// What ended the wait in the REPL.
enum Wake {
    /// SIGTERM or SIGHUP.
    Signal,
    /// The REPL ended.
    Repl,
    /// The supervisor ended.
    Cluster,
}

/// Stays until a signal, or until another terminal stops the cluster. Reports nodes that end.
fn stay(signals: &Signals, events: UnixStream) -> Result<()> {
    loop {
        let sources = [signals.interrupt(), signals.terminate(), events.as_fd()];
        let ready = wait_readable(&sources, None).context("cannot wait for signals")?;
        if ready.iter().take(2).any(|signal| *signal) {
            return Ok(());
        }
        match next_event(&events)? {
            Some(event) => print(&format!("node {} ended: {}\n", event.id, event.how)),
            None => {
                print("the cluster was stopped from another terminal\n");
                return Ok(());
            }
        }
    }
}

/// The next event; `None` when the supervisor has ended.
#[expect(clippy::unbuffered_bytes, reason = "the next event must stay in the socket, to wake the loop")]
fn next_event(events: &UnixStream) -> Result<Option<Event>> {
    let mut line = Vec::new();
    for byte in events.bytes() {
        match byte {
            Ok(b'\n') => {
                return serde_json::from_slice(&line).map(Some).context("unexpected line from the supervisor");
            }
            Ok(byte) => line.push(byte),
            Err(_) => break,
        }
    }
    Ok(None)
}

/// Runs the REPL on this terminal until the user leaves it, and reports nodes that end unexpectedly. Ctrl-C belongs to the REPL.
fn repl(folder: &Folder, report: &Report, signals: &Signals, events: UnixStream) -> Result<()> {
    let terminal = rustix::termios::tcgetattr(stdin()).ok();
    let mut command = view::raftctl(report);
    command.envs([prompt::offer(folder)]);
    let mut repl = Process::start(&mut command).with_context(|| format!("cannot run {}", report.raftctl.display()))?;
    let mut events = Some(events);
    loop {
        match wait_in_repl(signals, repl.as_fd(), &mut events)? {
            Wake::Repl | Wake::Signal => break,
            Wake::Cluster => print("\r\nthe cluster was stopped from another terminal; press Ctrl-D to exit\r\n"),
        }
    }
    repl.kill().context("cannot wait for the REPL")?;
    if let Some(terminal) = terminal {
        // A REPL that was killed did not restore it.
        let _ = rustix::termios::tcsetattr(stdin(), rustix::termios::OptionalActions::Now, &terminal);
    }
    Ok(())
}

/// Waits while the REPL has the terminal, and reports events.
fn wait_in_repl(signals: &Signals, repl: std::os::fd::BorrowedFd<'_>, events: &mut Option<UnixStream>) -> Result<Wake> {
    loop {
        let mut sources = vec![repl, signals.terminate(), signals.interrupt()];
        sources.extend(events.as_ref().map(AsFd::as_fd));
        let ready = wait_readable(&sources, None).context("cannot wait for the REPL")?;
        let mut ready = ready.into_iter();
        let mut next = || ready.next().unwrap_or(false);
        let (ended, terminate, interrupt, event) = (next(), next(), next(), next());
        if ended {
            return Ok(Wake::Repl);
        }
        if terminate {
            return Ok(Wake::Signal);
        }
        if interrupt {
            signals.discard_interrupts();
        }
        if event && let Some(source) = events {
            match next_event(source)? {
                Some(event) if event.requested => {}
                Some(event) => print(&format!("\r\nnode {} ended: {}\r\n", event.id, event.how)),
                None => {
                    *events = None;
                    return Ok(Wake::Cluster);
                }
            }
        }
    }
}
