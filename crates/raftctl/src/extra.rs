//! Extra commands that the program which starts the REPL offers, such as the faults of a local cluster.
//!
//! The launcher describes them in [`VARIABLE`], as the JSON of an [`Offer`]. The REPL lists and completes their names, and leaves
//! everything else to the launcher's program, which gets the words of the line as its last arguments.

use std::ffi::OsString;
use std::fmt::Write as _;
use std::os::unix::ffi::OsStringExt;
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use serde::Deserialize;

use crate::error::CommandError;
use crate::words;

/// It is a contract between programs of one checkout, and so it is not in the manual.
const VARIABLE: &str = "RAFTCTL_EXTRA_COMMANDS";

static OFFER: LazyLock<Option<Offer>> = LazyLock::new(|| serde_json::from_str(&std::env::var(VARIABLE).ok()?).ok());

#[derive(Deserialize)]
struct Offer {
    /// The heading of the commands in `help`.
    title: String,
    program: String,
    /// What precedes the words of the line.
    arguments: Vec<String>,
    commands: Vec<Extra>,
}

#[derive(Deserialize)]
struct Extra {
    name: String,
    summary: String,
}

/// Returns the names of the extra commands.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    OFFER.iter().flat_map(|offer| &offer.commands).map(|extra| extra.name.as_str())
}

/// Returns the name of the extra command that `word` stands for.
pub(crate) fn find(word: &[u8]) -> Option<&'static str> {
    names().find(|name| name.as_bytes().eq_ignore_ascii_case(word))
}

/// Returns their section of `help`, which is empty if there are none.
pub(crate) fn overview() -> String {
    let Some(offer) = &*OFFER else { return String::new() };
    let mut text = format!("\n{}:\n", offer.title);
    for Extra { name, summary } in &offer.commands {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "  {name:11} {summary}");
    }
    text
}

/// Runs `line` if it is an extra command, or asks for help on one. The launcher's program reports its own failures.
pub(crate) fn run(line: &[u8]) -> Option<Result<(), CommandError>> {
    let offer = OFFER.as_ref()?;
    let (name, rest) = match words::split(line).ok()?.as_slice() {
        [help, topic] if help.eq_ignore_ascii_case(b"help") || help == b"?" => (find(topic)?, vec![b"--help".to_vec()]),
        [first, rest @ ..] => (find(first)?, rest.to_vec()),
        [] => return None,
    };
    let mut command = Command::new(&offer.program);
    command.args(&offer.arguments).arg(name).args(rest.into_iter().map(OsString::from_vec)).stdin(Stdio::null());
    Some(command.status().map(drop).map_err(|error| CommandError::usage(format!("cannot run `{name}`: {error}"))))
}

/// Says where to look for a command that was seen in a local cluster, and is typed elsewhere.
pub(crate) fn hint(name: &str) -> Option<&'static str> {
    match name.to_lowercase().as_str() {
        "kill" | "restart" | "pause" | "resume" | "cut" | "isolate" | "delay" | "drop" | "heal" => {
            Some("faults are injected only at the prompt of a local cluster (docs/operate/local-cluster.md)")
        }
        "view" => Some("open a node's address in a browser for the live view, or save one with `record`"),
        "add" => Some("use `member add` for a node, or `set` for a key"),
        "remove" => Some("use `member remove` for a node, or `del` for a key"),
        _ => None,
    }
}
