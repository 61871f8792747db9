//! Records the situations of a release.

use std::fs::{create_dir_all, remove_dir_all, remove_file, rename, write};

use serde_json::Value;

use super::scenarios::{SCENARIOS, lines};
use super::session::{Session, copy};
use super::transcript::{Output, Transcript};
use super::{ANSWERS, entries, folder};
use crate::programs::Programs;

/// Writes the data of a release, and the output of its programs, to `tests/compat/releases/RELEASE`. Situations that are there already
/// stay: they never change.
///
/// # Panics
/// If the release does not do what is expected here.
pub fn record(programs: &Programs, release: &str) {
    let folder = folder().join(release);
    for (name, scenario) in SCENARIOS.into_iter().filter(|(name, _)| !folder.join(name).exists()) {
        let mut session = Session::new(programs);
        let commands = scenario(&mut session);
        assert_eq!(session.run("stop"), [""; 0]);
        let data = folder.with_extension("unfinished");
        // An interrupted run leaves its data.
        let _ = remove_dir_all(&data);
        copy(session.folder(), &data);
        for path in entries(&data).into_iter().filter(|path| path.extension().is_some_and(|kind| kind == "log")) {
            remove_file(path).expect("it was copied just now");
        }
        let mut session = Session::of_copy(programs, &data);
        let answers = lines(&commands).scan(false, |is_new_cluster, command| {
            if command.starts_with("start") {
                *is_new_cluster = command == "start 7";
            }
            Some((command.to_owned(), without_varying(session.output_of(command), *is_new_cluster)))
        });
        let answers = Transcript(answers.collect()).to_string();
        write(data.join(ANSWERS), answers).expect("the data was written beside it");
        create_dir_all(&folder).expect("the folder of the releases is writable");
        rename(data, folder.join(name)).expect("both are in the same folder");
    }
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
