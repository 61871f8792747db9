//! Records what is new in the situations of a release.

use std::collections::BTreeSet;
use std::fs::{remove_dir_all, remove_file, rename, write};
use std::path::Path;

use serde_json::Value;

use super::scenarios::{SCENARIOS, Scenario, is_possible, lines};
use super::session::{Session, copy};
use super::transcript::{Output, Transcript};
use super::{ANSWERS, answers, entries, folder, recordings, situations};
use crate::programs::Programs;

/// Creates each situation with the programs of a release. Keeps it in `tests/compat/releases/VERSION` if no release has it yet, or if its answers
/// have something that no recording has. Situations that are there already stay: they never change.
///
/// # Panics
/// If the release does not do what is expected here.
pub fn record(programs: &Programs, release: &str) {
    let folder = folder().join(release);
    let data = folder.join("unfinished");
    let known: BTreeSet<_> = situations().iter().flat_map(|situation| answers(situation).vocabulary()).collect();

    for (name, scenario) in SCENARIOS {
        if folder.join(name).exists() || !is_possible(name, release) {
            continue;
        }
        let transcript = create(programs, scenario, &data);

        if recordings(name).is_empty() {
            println!("{name}: recorded for the first time");
        } else if let Some((command, word)) = transcript.vocabulary().difference(&known).next() {
            println!("{name}: recorded again, because `{word}` is new in `{command}`");
        } else {
            println!("{name}: nothing is new");
            remove_dir_all(&data).expect("it was written just now");
            continue;
        }

        write(data.join(ANSWERS), transcript.to_string()).expect("the data was written beside it");
        rename(&data, folder.join(name)).expect("both are in the same folder");
    }
}

/// Writes the files of a situation to `data`, and returns the answers to its commands.
fn create(programs: &Programs, scenario: Scenario, data: &Path) -> Transcript {
    let mut session = Session::new(programs);
    let commands = scenario(&mut session);
    assert_eq!(session.run("stop"), [""; 0]);

    // An interrupted run leaves its data.
    let _ = remove_dir_all(data);
    copy(session.folder(), data);
    for path in entries(data).into_iter().filter(|path| path.extension().is_some_and(|kind| kind == "log")) {
        remove_file(path).expect("it was copied just now");
    }

    let mut session = Session::of_copy(programs, data);
    let answers = lines(&commands).scan(false, |is_new_cluster, command| {
        if command.starts_with("start") {
            *is_new_cluster = command == "start 7";
        }
        Some((command.to_owned(), without_varying(session.output_of(command), *is_new_cluster)))
    });
    Transcript(answers.collect())
}

/// Removes the fields that differ from run to run: remaining lifetimes, listen addresses, terms, texts for people, and after a restore the
/// revision, since a new cluster may continue at any later one.
fn without_varying(output: Output, is_new_cluster: bool) -> Output {
    let varies = |name: &str, value: &Value| match name {
        // `shape` has set it to 0.
        "left_ms" | "expires_in_ms" => *value != 0,
        "revision" => is_new_cluster,
        _ => ["addr", "message", "raft_term"].contains(&name),
    };
    let lasting = |line: String| {
        let Ok(answer) = serde_json::from_str::<Value>(&line) else { return line };
        let mut lasting = answer.clone();
        remove_fields(&mut lasting, &varies);
        if lasting == answer { line } else { lasting.to_string() }
    };
    Output { lines: output.lines.into_iter().map(lasting).collect(), ..output }
}

fn remove_fields(answer: &mut Value, is_removed: &impl Fn(&str, &Value) -> bool) {
    match answer {
        Value::Object(fields) => {
            fields.retain(|name, value| !is_removed(name, value));
            fields.values_mut().for_each(|value| remove_fields(value, is_removed));
        }
        Value::Array(items) => items.iter_mut().for_each(|item| remove_fields(item, is_removed)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}
