//! `cargo xtask cluster up`: the process that the user sees. It holds the lifeline.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{IsTerminal, Write, stdin, stdout};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use raftd_local::cargo::{Built, Profile, build_programs};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::UnixStream;
use tokio::signal::unix::{SignalKind, signal};

use super::UpOptions;
use super::control::{self, Event, ProcessState, Reply, Report, Request};
use super::folder::Folder;
use super::view::{self, View};
use super::{SUPERVISE, command, prompt};
use crate::platform::this_executable;

const PROGRAMS: [&str; 2] = ["raftd", "raftctl"];
const INTERRUPTED: &str = "interrupted before there was a leader; stopped the nodes";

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
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn up(folder: &Folder, options: &UpOptions) -> Result<ExitCode> {
    let programs = match &options.programs {
        Some(directory) => Built::in_directory(directory, &PROGRAMS)?,
        None if options.release => build_programs(&PROGRAMS, Profile::Release)?,
        None => build_programs(&PROGRAMS, Profile::Dev)?,
    };
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminated = std::pin::pin!(catch_termination()?);
    let supervisor = Supervisor::start(folder, options, &programs)?;
    let (report, view) = tokio::select! {
        ready = wait_for_leader(folder) => ready?,
        _ = interrupt.recv() => bail!(INTERRUPTED),
        () = &mut terminated => bail!(INTERRUPTED),
    };
    print(&command::describe(folder, &report, &view));
    if options.detach {
        control::ask(folder, Request::Detach)?;
        std::mem::forget(supervisor);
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
        repl(folder, &report, terminated, events).await?;
    } else {
        print(&how_to_send_commands(&report));
        print("SIGINT or SIGTERM stops the nodes and keeps their data\n");
        let report_end = |event: Event| print(&format!("node {} ended: {}\n", event.id, event.how));
        tokio::select! {
            () = follow(events, report_end) => print("the cluster was stopped from another terminal\n"),
            _ = interrupt.recv() => {}
            () = terminated => {}
        }
    }
    print("stopping\n");
    drop(supervisor);
    Ok(ExitCode::SUCCESS)
}

/// Scripts rely on a cluster that outlasts its input, so that input cannot be a script for `raftctl`.
fn how_to_send_commands(report: &Report) -> String {
    let raftctl = view::raftctl(report);
    let words: Vec<String> = std::iter::once(raftctl.get_program()).chain(raftctl.get_args()).map(shell_word).collect();
    format!(
        "standard input is not a terminal, so there is no prompt and the input is ignored; send commands to raftctl:\n  \
         printf 'set a 1\\nget a\\n' | {}\n",
        words.join(" ")
    )
}

fn shell_word(word: &OsStr) -> String {
    let word = word.to_string_lossy();
    let is_plain = word.chars().all(|character| character.is_alphanumeric() || "_-./:,".contains(character));
    if is_plain { word.into_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

/// Completes at SIGTERM, or at SIGHUP when the terminal is closed.
fn catch_termination() -> Result<impl Future<Output = ()>> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    Ok(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
    })
}

/// Prints text. The cluster keeps running if nothing reads it.
fn print(text: &str) {
    let _ = stdout().write_all(text.as_bytes()).and_then(|()| stdout().flush());
}

/// The supervisor's process, whose standard input is the lifeline. Dropping it stops the cluster and waits for that.
struct Supervisor(Child);

impl Supervisor {
    fn start(folder: &Folder, options: &UpOptions, programs: &Built) -> Result<Self> {
        fs::create_dir_all(folder.path()).with_context(|| format!("cannot create {}", folder.path().display()))?;
        let log = File::options().create(true).append(true).open(folder.supervisor_log());
        let mut command = Command::new(this_executable());
        command.arg0("xtask").args([SUPERVISE, "--name", folder.name()]);
        command.arg("--raftd").arg(programs.find("raftd")?).arg("--raftctl").arg(programs.find("raftctl")?);
        command.args(options.tls.then_some("--tls"));
        if let Some(nodes) = options.nodes {
            command.args(["--nodes", &nodes.to_string()]);
        }
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(log.context("cannot open the supervisor's log")?);
        let mut child = command.spawn().context("cannot start the supervisor")?;
        let stdout = child.stdout.take().expect("standard output is piped just above");
        let supervisor = Self(child);
        let reply: Reply = control::read_line(stdout)
            .with_context(|| format!("the supervisor failed; see {}", folder.supervisor_log().display()))?;
        match reply {
            Reply::Failed { message } => bail!(message),
            Reply::Done { .. } | Reply::Added { .. } | Reply::Status(_) => Ok(supervisor),
        }
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        // This closes the lifeline first. The supervisor limits how long it then takes.
        let _ = self.0.wait();
    }
}

/// Waits until there is a leader that the nodes know. Fails with the log of a node that ends before.
async fn wait_for_leader(folder: &Folder) -> Result<(Report, View)> {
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
        tokio::time::sleep(LOOK_INTERVAL).await;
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

/// Reports the ends of servers, until the supervisor ends.
async fn follow(events: UnixStream, report: impl Fn(Event)) {
    let mut lines = BufReader::new(events).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        serde_json::from_str(&line).into_iter().for_each(&report);
    }
}

/// Runs the REPL on this terminal until the user leaves it, and reports nodes that end unexpectedly. Ctrl-C belongs to the REPL.
async fn repl(folder: &Folder, report: &Report, terminated: impl Future, events: UnixStream) -> Result<()> {
    let terminal = rustix::termios::tcgetattr(stdin()).ok();
    let mut command = tokio::process::Command::from(view::raftctl(report));
    command.envs([prompt::offer(folder)]);
    let mut repl = command.spawn().with_context(|| format!("cannot run {}", report.raftctl.display()))?;
    let report_end = |event: Event| {
        if !event.requested {
            print(&format!("\r\nnode {} ended: {}\r\n", event.id, event.how));
        }
    };
    tokio::spawn(async move {
        follow(events, report_end).await;
        print("\r\nthe cluster was stopped from another terminal; press Ctrl-D to exit\r\n");
    });
    tokio::select! {
        _ = repl.wait() => {}
        _ = terminated => repl.kill().await.context("cannot wait for the REPL")?,
    }
    if let Some(terminal) = terminal {
        // A REPL that was killed did not restore it.
        let _ = rustix::termios::tcsetattr(stdin(), rustix::termios::OptionalActions::Now, &terminal);
    }
    Ok(())
}
