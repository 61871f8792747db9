//! etcd's command-line client.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;

/// `etcdctl` for one endpoint, with JSON as its output.
#[derive(Clone, Debug)]
pub struct Etcdctl {
    folder: PathBuf,
    flags: Vec<String>,
}

impl Etcdctl {
    /// The names of files are relative to `folder`.
    pub fn new(endpoint: &str, folder: &Path) -> Self {
        let flags = ["--endpoints", endpoint, "--dial-timeout=60s", "--command-timeout=60s", "--write-out=json"];
        Self { folder: folder.to_owned(), flags: flags.map(str::to_owned).into() }
    }

    /// The same with further flags, which are separated by spaces.
    #[must_use]
    pub fn with(&self, flags: &str) -> Self {
        Self { flags: self.flags.iter().cloned().chain(flags.split(' ').map(str::to_owned)).collect(), ..self.clone() }
    }

    /// Runs a command that must succeed. Its words are separated by spaces.
    #[track_caller]
    pub fn done(&self, line: &str) -> Value {
        self.done_with_input(line, "")
    }

    /// The same with a standard input.
    #[track_caller]
    pub fn done_with_input(&self, line: &str, input: &str) -> Value {
        match self.run(line, input) {
            Ok(output) => output,
            Err(error) => panic!("etcdctl {line}: {error}"),
        }
    }

    /// Returns the output, or what a failure has printed.
    pub fn run(&self, line: &str, input: &str) -> Result<Value, String> {
        let mut command = Command::new("etcdctl");
        command.args(&self.flags).args(line.split(' ')).current_dir(&self.folder);
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("etcdctl is installed");
        child.stdin.take().expect("it is piped").write_all(input.as_bytes()).expect("etcdctl reads its input");
        let output = child.wait_with_output().expect("it was started");
        if !output.status.success() {
            return Err(String::from_utf8_lossy(&output.stderr).into_owned());
        }
        Ok(serde_json::from_slice(&output.stdout).unwrap_or_default())
    }
}
