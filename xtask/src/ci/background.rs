//! A step that runs beside others.

use std::fs::File;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::{Command, ExitStatus};

use raftd_local::process::Process;

/// A running step, which is killed when it is dropped. Its output waits in a file, so that it is not lost among that of the tests.
pub(super) struct Background {
    process: Process,
    log: PathBuf,
}

impl Background {
    pub(super) fn start(command: &mut Command, log: PathBuf) -> io::Result<Self> {
        let file = File::create(&log)?;
        command.stdout(file.try_clone()?).stderr(file);
        let process = Process::start(command)?;
        Ok(Self { process, log })
    }

    /// Waits for its end, and copies what it has printed to `output`.
    pub(super) fn finish(mut self, output: &mut impl Write) -> io::Result<ExitStatus> {
        let status = self.process.reap()?;
        let mut log = File::open(&self.log)?;
        io::copy(&mut log, output)?;
        Ok(status)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_reported_with_all_its_output() {
        let folder = tempfile::tempdir().unwrap();
        let mut command = Command::new("sh");
        command.args(["-c", "echo trace; echo UNKNOWN >&2; exit 3"]);
        let running = Background::start(&mut command, folder.path().join("log")).unwrap();

        let mut output = Vec::new();
        assert_eq!(running.finish(&mut output).unwrap().code(), Some(3));
        assert_eq!(output, b"trace\nUNKNOWN\n");
    }
}
