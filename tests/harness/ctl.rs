//! `raftctl`, as users run it: a process for each command, or one for a script.

use std::fmt;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use serde_json::Value;

use crate::patience::until;
use crate::programs::{command_under, programs};

/// The flags with which `raftctl` is run.
#[derive(Clone, Debug)]
pub struct Ctl {
    flags: Vec<String>,
    /// The client of another release; `None` for that of this tree.
    program: Option<PathBuf>,
}

/// The output of one run of `raftctl`.
pub struct Answer {
    /// The exit code.
    pub code: i32,
    /// Standard output.
    pub stdout: Vec<u8>,
    /// Standard error.
    pub stderr: String,
}

/// A failed test shows the output as text.
impl fmt::Debug for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "exit code {}, stdout {:?}, stderr {:?}", self.code, self.text(), self.stderr)
    }
}

impl Answer {
    /// The output, which must be one line of JSON.
    ///
    /// # Panics
    /// If it is not.
    pub fn json(&self) -> Value {
        let text = String::from_utf8_lossy(&self.stdout);
        assert!(text.ends_with('\n') && text.matches('\n').count() == 1, "not one line: {self:?}");
        serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// The output of a command that must succeed.
    ///
    /// # Panics
    /// If it failed.
    #[track_caller]
    pub fn done(&self) -> Value {
        assert_eq!(self.code, 0, "{self:?}");
        self.json()
    }

    /// Standard output as text.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.stdout).into_owned()
    }
}

impl Ctl {
    /// Prints JSON, connects to `endpoints` (`HOST:PORT,..`), and times out after 10 s.
    pub fn new(endpoints: &str) -> Self {
        let ctl = Self { flags: Vec::new(), program: None };
        ctl.with("--endpoints", endpoints).with("--output", "json").with("--timeout", "10s")
    }

    /// The same flags for the client of another release.
    #[must_use]
    pub fn run_by(mut self, raftctl: &Path) -> Self {
        self.program = Some(raftctl.to_owned());
        self
    }

    /// The same flags with `flag` set to `value`.
    #[must_use]
    pub fn with(mut self, flag: &str, value: &str) -> Self {
        if let Some(place) = self.flags.iter().position(|known| known == flag) {
            self.flags.drain(place..=place + 1);
        }
        self.flags.extend([flag.to_owned(), value.to_owned()]);
        self
    }

    /// The same flags and one without a value.
    #[must_use]
    pub fn with_switch(mut self, flag: &str) -> Self {
        self.flags.push(flag.to_owned());
        self
    }

    /// Runs one command.
    ///
    /// # Panics
    /// If `raftctl` cannot be run.
    pub fn run(&self, words: &[&str]) -> Answer {
        self.run_with_input(words, b"")
    }

    /// Runs a command, or a script if there are no words, with `input` on standard input.
    ///
    /// # Panics
    /// If `raftctl` cannot be run.
    pub fn run_with_input(&self, words: &[&str], input: &[u8]) -> Answer {
        let mut child = self.command(words).spawn().expect("raftctl was built and can be executed");
        let mut stdin = child.stdin.take().expect("standard input is piped");
        let output = std::thread::scope(|scope| {
            // A command that fails early closes its standard input.
            scope.spawn(move || drop(stdin.write_all(input)));
            child.wait_with_output().expect("the child is ours")
        });
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        Answer { code: output.status.code().unwrap_or(-1), stdout: output.stdout, stderr }
    }

    /// The status of one node; `null` if it is unknown.
    pub fn node_status(&self, id: u64) -> Value {
        let status = self.run(&["status"]).json();
        let mut nodes = status.get("nodes").and_then(Value::as_array).into_iter().flatten();
        nodes.find(|node| node.get("id") == Some(&id.into())).cloned().unwrap_or_default()
    }

    /// Transfers leadership to a node, or to the one that the leader chooses. Retries if it times out, as it may on a busy machine.
    ///
    /// # Panics
    /// If it fails otherwise.
    pub fn transfer_leadership(&self, to: Option<u64>) -> Value {
        let to = to.map(|to| to.to_string());
        let words: Vec<&str> = ["leader", "transfer"].into_iter().chain(to.as_deref()).collect();
        let has_timed_out = |answer: &Answer| answer.code == 4 && answer.json().get("error") == Some(&"timeout".into());
        until(|| self.run(&words), |answer| !has_timed_out(answer)).done()
    }

    /// Starts a script: each command is a line, and so is its answer.
    ///
    /// # Panics
    /// If `raftctl` cannot be run.
    pub fn script(&self) -> Script {
        let mut child = self.command(&[]).spawn().expect("raftctl was built and can be executed");
        let input = child.stdin.take();
        let output = BufReader::new(child.stdout.take().expect("standard output is piped"));
        Script { child, input, output }
    }

    /// The process for a command, with pipes for its input and output.
    pub fn command(&self, words: &[&str]) -> Command {
        self.command_under(&[], words)
    }

    /// The same, started by `runner`, a command line that executes its further arguments.
    pub fn command_under(&self, runner: &[&str], words: &[&str]) -> Command {
        let mut command = command_under(runner, self.program.as_ref().unwrap_or_else(|| &programs().raftctl));
        command.args(&self.flags).args(words);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }
}

/// A running script.
#[derive(Debug)]
pub struct Script {
    child: Child,
    input: Option<ChildStdin>,
    output: BufReader<ChildStdout>,
}

impl Script {
    /// Sends a command and reads its answer.
    ///
    /// # Panics
    /// If the script has ended, or the answer is not a line of JSON.
    pub fn ask(&mut self, line: &str) -> Value {
        let input = self.input.as_mut().expect("only `finish` closes the input");
        input.write_all(format!("{line}\n").as_bytes()).expect("the script takes commands until its input ends");
        self.next()
    }

    /// Reads the next line of a command that prints several.
    ///
    /// # Panics
    /// As [`Self::ask`].
    #[expect(
        clippy::should_implement_trait,
        reason = "a script is not an iterator: it does not know whether there is another line"
    )]
    pub fn next(&mut self) -> Value {
        let mut answer = String::new();
        self.output.read_line(&mut answer).expect("answers are UTF-8");
        serde_json::from_str(&answer).unwrap_or_else(|error| panic!("{error} in the answer {answer:?}"))
    }

    /// Ends the input and returns the exit code.
    ///
    /// # Panics
    /// If there are unread lines.
    pub fn finish(mut self) -> i32 {
        drop(self.input.take());
        let mut rest = String::new();
        self.output.read_to_string(&mut rest).expect("answers are UTF-8");
        assert_eq!(rest, "", "unread lines");
        self.child.wait().expect("the child is ours").code().unwrap_or(-1)
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        // After `finish` this does nothing.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
