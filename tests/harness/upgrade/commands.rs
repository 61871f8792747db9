//! Every command of `raftctl`, and which parts of its answers must not depend on the releases of client and server.

use std::path::Path;

use serde_json::Value;

use crate::patience::until;
use crate::programs::Programs;
use crate::releases::{Output, Transcript, run_shell};

/// The commands for a shell. They start by deleting their keys, so every run sees the same state.
const COMMANDS: &str = r#"
raftctl del --prefix c/ > /dev/null; true
raftctl set c/a 1
raftctl set c/a 2 --if-absent
raftctl set c/ttl x --ttl 1h
printf 'a b' | raftctl set c/b -
raftctl get c/a
raftctl get c/a --raw
raftctl get c/absent
raftctl get c/ttl --rev $(raftctl get c/a | sed 's/.*"mod_revision":\([0-9]*\).*/\1/')
raftctl --read lease get c/a
raftctl --read local get c/a
raftctl cas c/a 1 2
raftctl cas c/a 1 3
raftctl incr c/a
raftctl incr c/a -- -5
raftctl incr c/b
raftctl scan c/
raftctl scan c/ --limit 1
raftctl scan c/ --from c/b --keys
raftctl txn 'if value(c/a) == "-2" && absent(c/d) then set c/d 1; get c/a; scan c/ --keys; del c/b else get c/a'
raftctl txn 'if value(c/a) == "-2" && absent(c/d) then set c/d 1 else get c/d'
raftctl watch c/a --from $(raftctl get c/a | sed 's/.*"create_revision":\([0-9]*\).*/\1/') --count 4 --prev
ID=$(raftctl lease grant 1h | sed 's/.*"id":"\([^"]*\)".*/\1/'); raftctl lease keep-alive $ID; raftctl set c/l 1 --lease $ID; raftctl lease list; raftctl lease revoke $ID; raftctl lease keep-alive $ID
raftctl del c/a
raftctl del c/a
raftctl del --prefix c/
raftctl status
raftctl member list
raftctl hash
raftctl hash --rev $(raftctl set c/a 1 | sed 's/.*"revision":\([0-9]*\).*/\1/')
raftctl bench --clients 2 --ops 20 --mix set=50,get=50
raftctl get
raftctl no-such-command
printf 'set c/a 1\nget c/a\n' | raftctl
"#;

/// The exit status of `raftctl` when no node answers.
const UNAVAILABLE: i32 = 3;

/// Fields whose values differ from run to run. Their types do not.
const VARYING: &[&str] = &[
    "applied_index",
    "bytes",
    "cluster",
    "commit_index",
    "create_revision",
    "expires_in_ms",
    "hashes",
    "id",
    "last_change",
    "leader",
    "lease",
    "leases",
    "max_us",
    "memory",
    "message",
    "mod_revision",
    "ops_per_s",
    "p50_us",
    "p90_us",
    "p999_us",
    "p99_us",
    "revision",
    "role",
    "term",
];

/// Runs every command through `endpoint` with the `raftctl` and `raftd` of `programs`, in `folder`.
pub(super) fn run_all(programs: &Programs, endpoint: &str, folder: &Path) -> Transcript {
    let commands = COMMANDS.lines().filter(|line| !line.is_empty());
    let run = |command: &str| {
        // `status` and `hash` give a node one second, which a busy machine may exceed. Retrying is safe, as nothing was applied.
        let output = until(|| run_shell(programs, endpoint, folder, command), |output| output.status != UNAVAILABLE);
        (command.to_owned(), without_varying(output))
    };
    Transcript(commands.map(run).collect())
}

/// Describes what `later` breaks of the transcript `first`.
pub(super) fn difference(first: &Transcript, later: &Transcript) -> Option<String> {
    let pairs = first.0.iter().zip(&later.0);
    let differences =
        pairs.filter_map(|((command, was), (_, is))| Some(format!("$ {command}\n{}", was.broken_by(is)?)));
    let differences: String = differences.collect();
    (!differences.is_empty()).then_some(differences)
}

fn without_varying(output: Output) -> Output {
    let lasting = |line: String| {
        let Ok(mut answer) = serde_json::from_str(&line) else { return line };
        normalise(&mut answer);
        answer.to_string()
    };
    Output { lines: output.lines.into_iter().map(lasting).collect(), ..output }
}

/// Replaces each varying value by a fixed one of the same type.
fn normalise(answer: &mut Value) {
    match answer {
        Value::Object(fields) => {
            for (name, value) in fields {
                match name.as_str() {
                    // It rises during the upgrade, and has a list that may be empty.
                    "feature_level" => *value = Value::Null,
                    name if VARYING.contains(&name) => blank(value),
                    _ => normalise(value),
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(normalise),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn blank(value: &mut Value) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(blank),
        // The number of leases varies; all have the same fields.
        Value::Array(items) => {
            items.iter_mut().for_each(blank);
            items.dedup();
        }
        Value::Number(_) => *value = 0.into(),
        Value::String(text) => text.clear(),
        Value::Null | Value::Bool(_) => {}
    }
}
