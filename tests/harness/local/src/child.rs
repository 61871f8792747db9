//! Child processes that are killed when this program ends, however it ends.
//!
//! They share a process group with a guard, which reads a pipe that only this program holds. At the end of the pipe, the guard kills
//! its group.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;

/// The kernel sends SIGHUP to an orphaned group in which a process is paused.
const GUARD_SCRIPT: &str = "trap '' HUP; read -r _; kill -s KILL 0";

static GUARD: LazyLock<Child> = LazyLock::new(|| {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", GUARD_SCRIPT]).current_dir("/").process_group(0);
    shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    shell.spawn().expect("every Unix has a shell")
});

/// A command that runs `program` for no longer than this process lives.
pub fn bound_to_us(program: &Path) -> Command {
    let mut command = Command::new(program);
    bind_to_us(&mut command);
    command
}

pub(crate) fn bind_to_us(command: &mut Command) -> &mut Command {
    command.process_group(GUARD.id().cast_signed())
}
