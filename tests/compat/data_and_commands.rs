//! Data, commands and formats of earlier releases keep working.
//!
//! `cargo xtask upgrade --record` adds a release.

use std::path::{Path, PathBuf};
use std::sync::Mutex;

use raft_node::cluster::Trouble;
use raftd_local::cargo::workspace_root;
use raftd_tests::http;
use raftd_tests::patience::until;
use raftd_tests::programs::programs;
use raftd_tests::releases::{Output, Session, check, recordings, situations, untried_flags};

/// There are about a hundred situations. All at once would overload a small machine, and recorded timeouts would elapse.
const CONCURRENT_CHECKS: usize = 8;

#[test]
fn data_and_commands_of_every_release_keep_working() {
    let programs = programs();
    let waiting = Mutex::new(situations());
    let next = || waiting.lock().unwrap().pop();
    let check_waiting = || std::iter::from_fn(next).for_each(|path| check(programs, &path));
    std::thread::scope(|scope| {
        let checks: Vec<_> = (0..CONCURRENT_CHECKS).map(|_| scope.spawn(check_waiting)).collect();
        let failed = checks.into_iter().filter_map(|check| check.join().err()).count();
        assert_eq!(failed, 0, "situations with changed answers, see above");
    });
}

/// The recorded answers show that the node takes no part and keeps its data. They cannot hold its reason, whose text may change.
#[test]
fn a_node_with_the_mark_of_a_fork_reports_it() {
    let [situation] = &recordings("forked")[..] else { panic!("one release marks forks") };
    let mut session = Session::of_copy(programs(), situation);

    // Without peers, only the mark can show the fork.
    session.run("start 1");
    let address = session.cluster().address(1);
    let readiness = || http::get(&address, "/readyz?verbose").unwrap();
    until(readiness, |(status, body)| *status == 503 && body.contains(&Trouble::Forked.to_string()));
}

/// An event or a field that is no longer known would be skipped in silence, and so be missing when the event is written again.
#[test]
fn the_events_of_every_recorded_view_are_still_known() {
    let recordings = recordings("view");
    assert!(!recordings.is_empty(), "no release has recorded a view");

    for recording in recordings {
        for line in std::fs::read_to_string(recording.join("events.jsonl")).unwrap().lines() {
            let again = raft_view::to_lines(&raft_view::from_lines(line.as_bytes()).unwrap());
            let [then, now] = [line, &again].map(|line| Output { status: 0, lines: vec![line.to_owned()] });
            assert_eq!(then.broken_by(&now), None);
        }
    }
}

/// The next release is recorded with every flag that users can rely on.
#[test]
fn recorded_commands_try_every_flag() {
    assert_eq!(untried_flags(programs()), [""; 0], "add them to tests/harness/releases/commands.rs");
}

/// All files below a folder.
fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = folder.read_dir().unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

/// The crates' own tests still read the fixtures of every release.
#[test]
fn no_fixture_of_a_release_is_changed_or_removed() {
    let recordings = recordings("formats");
    assert!(!recordings.is_empty(), "no release has recorded fixtures");

    for formats in recordings {
        for path in files(&formats) {
            let now = workspace_root().join(path.strip_prefix(&formats).unwrap());
            let then = std::fs::read_to_string(&path).unwrap();
            let text = std::fs::read_to_string(&now).unwrap_or_default();

            let lost = then.lines().find(|line| !line.starts_with('#') && !text.lines().any(|today| today == *line));
            assert_eq!(lost, None, "{} must stay readable; add new fixtures beside it", now.display());
        }
    }
}
