//! `docs/internals/protocol.md` and `tests/README.md` name only scripts and tests that exist, and the election in the former
//! is the recorded one. `docs/reference/messages.md` explains every reason for a change of leader.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use raft_core::{LogIndex, Reason, Term, TransferReason};

use crate::cluster::n;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn scripts_folder() -> PathBuf {
    root().join("tests/scripts")
}

const PORTED_TESTS: &str = "../crates/raft-core/tests/README.md";

fn page(name: &str) -> String {
    std::fs::read_to_string(root().join("../../docs").join(name)).unwrap()
}

#[test]
fn every_named_script_exists() {
    for names in [&["internals/protocol.md", "internals/deviations.md"][..], &[PORTED_TESTS]] {
        let page: String = names.iter().map(|name| page(name)).collect();
        let named: BTreeSet<&str> = page
            .split('`')
            .filter(|word| word.split_once('/').is_some_and(|(folder, name)| is_folder(folder) && !name.is_empty()))
            .collect();
        assert!(named.len() > 40, "{named:?}");
        for script in named {
            assert!(scripts_folder().join(format!("{script}.script")).is_file(), "one of {names:?} names {script}");
        }
    }
}

#[test]
fn every_named_test_exists() {
    let page = page(PORTED_TESTS);
    let named: BTreeSet<(&str, &str)> = page.split('`').filter_map(|word| word.split_once("::")).collect();
    assert!(named.len() > 5, "{named:?}");
    for (file, test) in named {
        let source = std::fs::read_to_string(root().join(format!("tests/it/{file}.rs"))).unwrap();
        assert!(source.contains(&format!("#[test]\nfn {test}(")), "{PORTED_TESTS} names {file}::{test}");
    }
}

fn is_folder(name: &str) -> bool {
    !name.is_empty() && scripts_folder().join(name).is_dir() && !name.contains(['.', ' '])
}

#[test]
fn shown_election_is_the_recorded_one() {
    let script = std::fs::read_to_string(scripts_folder().join("paper/election_in_one_round.script")).unwrap();
    let mut recorded = script.lines();
    let page = page("internals/protocol.md");
    let traces = page.split("```\n").skip(1).step_by(2);
    let mut lines = 0;
    for line in traces.flat_map(str::lines) {
        assert!(recorded.any(|it| it == line), "protocol.md shows {line:?}, which the script does not, or not here");
        lines += 1;
    }
    assert!(lines > 15, "the page shows {lines} lines of the election");
}

/// "Why the leader changed" explains each reason in the words of the log, with `N` for numbers.
#[test]
fn the_manual_explains_every_reason() {
    let manual = page("reference/messages.md");
    let (silence, waited) = (Duration::from_secs(1), Duration::from_secs(1));
    for reason in [
        Reason::NoLeader { silence },
        Reason::NoOutcome,
        Reason::PollWon,
        Reason::ChosenBy { leader: n(1), why: TransferReason::Planned },
        Reason::ChosenBy { leader: n(1), why: TransferReason::DiskStalled },
        Reason::ElectionWon,
        Reason::VotesRefused,
        Reason::HigherTerm { seen_at: n(2), term: Term(7) },
        Reason::LeaderHeard { leader: n(2) },
        Reason::NoLongerVoter { index: LogIndex(7) },
        Reason::QuorumLost { silence },
        Reason::DiskStalled { waited },
    ] {
        let text = reason.to_string();
        let words: Vec<&str> =
            text.split(' ').map(|word| if word.parse::<u64>().is_ok() { "N" } else { word }).collect();
        let text = words.join(" ");
        assert!(manual.contains(&format!("`{text}`")), "messages.md does not explain `{text}`");
    }
}
