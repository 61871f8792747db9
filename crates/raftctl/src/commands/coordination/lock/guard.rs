//! Ends the command of a lock when `raftctl` dies without a chance to stop it, as by SIGKILL.
//!
//! ```text
//! raftctl lock ── guard ── command ── its descendants
//! ```
//!
//! The kernel can signal a child when its parent dies (`PR_SET_PDEATHSIG`), but that reaches no grandchild: a shell script would
//! die, and the program that it runs would go on. So a guard stands in between, which gets that signal and kills all its
//! descendants. If the guard dies instead, `raftctl` kills them. If both die at once, the kernel kills at least the command.
//!
//! A process can only ask for that signal itself. Therefore the guard and the command both begin as this executable, under
//! another name.

use std::ffi::{OsStr, OsString};
use std::io;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rustix::process::{Pid, Signal, getppid};
use tokio::signal::unix;

use super::program::{Program, cannot_run};
use super::signals::{Signals, listen_for_children};
use crate::platform;

/// The name of the guard. It leaves out `raftctl`, so that `pkill -f raftctl` does not end both.
const GUARD: &str = "lock-guard";
/// The name of the process that becomes the command.
const STARTER: &str = "lock-starter";

/// Whether this executable calls [`take_over`]. Another program that embeds the library does not.
static CAN_GUARD: AtomicBool = AtomicBool::new(false);

/// If this process is a guard or a starter, does that job and returns its exit status.
pub(crate) fn take_over(arguments: &[OsString]) -> Option<u8> {
    CAN_GUARD.store(true, Ordering::Relaxed);
    let [name, parent, program, arguments @ ..] = arguments else { return None };
    let job = match name.to_str()? {
        GUARD => guard,
        STARTER => become_command,
        _ => return None,
    };
    let parent = Pid::from_raw(parent.to_str()?.parse().ok()?)?;

    let status = job(parent, program, arguments).unwrap_or_else(|error| {
        let (status, message) = cannot_run(program, &error);
        eprintln!("{message}");
        status
    });
    Some(status)
}

/// A command that runs `program` behind a guard, if this executable can be one.
pub(super) fn guarded(program: &OsStr, arguments: &[OsString]) -> Command {
    if CAN_GUARD.load(Ordering::Relaxed) {
        return this_executable_as(GUARD, program, arguments);
    }
    let mut command = Command::new(program);
    command.args(arguments);
    command
}

fn this_executable_as(name: &str, program: &OsStr, arguments: &[OsString]) -> Command {
    let mut command = Command::new(platform::this_executable());
    command.arg0(name).arg(std::process::id().to_string());
    command.arg(program).args(arguments);
    command
}

fn guard(parent: Pid, program: &OsStr, arguments: &[OsString]) -> io::Result<u8> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let mut signals = Signals::listen()?;
        // Any other signal may be ignored, and must stay so for the command.
        let mut wakeups = listen_for_children()?;
        follow(parent, Signal::CHILD)?;
        let program = Program::start(&mut this_executable_as(STARTER, program, arguments))?;
        Ok(watch_over(program, parent, &mut signals, &mut wakeups).await)
    })
}

async fn watch_over(mut program: Program, parent: Pid, signals: &mut Signals, wakeups: &mut unix::Signal) -> u8 {
    while getppid() == Some(parent) {
        tokio::select! {
            end = program.end() => return end.status,
            // `raftctl` sends the other signals to all its descendants.
            signal = signals.next() => program.pass_on_if_only_for_it(signal),
            _ = wakeups.recv() => {}
        }
    }
    program.stop(Duration::ZERO).await;
    1
}

/// Returns only if the program cannot be run.
fn become_command(parent: Pid, program: &OsStr, arguments: &[OsString]) -> io::Result<u8> {
    follow(parent, Signal::KILL)?;
    Err(Command::new(program).args(arguments).exec())
}

/// Asks for `signal` at the death of `parent`. Fails if it has died already.
fn follow(parent: Pid, signal: Signal) -> io::Result<()> {
    platform::signal_at_end_of_parent(signal)?;
    if getppid() != Some(parent) {
        return Err(io::Error::other("the holder of the lock has ended"));
    }
    Ok(())
}
