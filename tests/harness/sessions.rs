//! The example sessions of the manual: blocks that are marked `shellsession`.
//!
//! Lines after `raftctl> ` are commands of `raftctl`, and those after `$ ` commands of a shell. The other lines are their output.

/// Words `name=value` whose values differ from run to run.
const VARYING: &[&str] = &["client", "cluster", "hash", "stamp"];

/// A command for a shell, and the output that the page shows.
#[derive(Debug)]
pub struct Step {
    /// A command at the prompt begins with `raftctl `.
    pub command: String,
    /// The lines below it.
    pub shown: Vec<String>,
}

/// Returns the sessions in the text of a page.
///
/// # Panics
/// If one begins with output.
#[must_use]
pub fn sessions(page: &str) -> Vec<Vec<Step>> {
    let blocks = page.split("\n```shellsession\n").skip(1);
    blocks.map(|rest| steps(rest.split("\n```").next().unwrap_or_default())).collect()
}

fn steps(session: &str) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    for line in session.lines() {
        let command = line.strip_prefix("$ ").map(str::to_owned);
        match command.or_else(|| line.strip_prefix("raftctl> ").map(|words| format!("raftctl {words}"))) {
            Some(command) => steps.push(Step { command, shown: Vec::new() }),
            None => steps.last_mut().expect("a session starts with a command").shown.push(line.to_owned()),
        }
    }
    steps
}

/// The line without varying values.
#[must_use]
pub fn without_varying(line: &str) -> String {
    let is_state_hash = |word: &str| word.len() == 32 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let lasting = |word: &str| match word.split_once('=') {
        Some((name, _)) if VARYING.contains(&name) => format!("{name}=.."),
        None if line.starts_with("node ") && is_state_hash(word) => "..".to_owned(),
        None if line.contains(&format!("{word} ago) ")) && word.starts_with('(') => "(..".to_owned(),
        Some(_) | None => word.to_owned(),
    };
    line.split(' ').map(lasting).collect::<Vec<_>>().join(" ")
}
