use raft_view::{Members, Position, Role, Run};
use unicode_width::UnicodeWidthStr;

use super::*;

/// A node whose log ends with these writes of `x`, each with its term. The first has the index `first`.
fn node(id: u64, role: Role, commit: u64, first: u64, writes: &[(u64, &str)]) -> NodeLog {
    let run = |(index, (term, value)): (u64, &(u64, &str))| {
        let command = raft_view::Command::new("set").with_key(b"x").with_value(value.as_bytes());
        Run { index, count: 1, term: *term, command: Some(Box::new(command)), members: None }
    };
    let state = State {
        incarnation: 1,
        role,
        term: writes.last().map_or(1, |(term, _)| *term),
        vote: None,
        leader: None,
        base: Position { index: first - 1, term: 1 },
        log: (first..).zip(writes).map(run).collect(),
        synced: commit,
        commit,
        applied: commit,
        members: Members::default(),
    };
    NodeLog { id, state: Ok(state) }
}

fn conflict() -> Logs {
    let nodes = vec![
        node(1, Role::Leader, 1, 1, &[(1, "a"), (1, "lost")]),
        node(2, Role::Leader, 3, 1, &[(1, "a"), (2, "b"), (2, "two words")]),
        NodeLog { id: 3, state: Err(CommandError::new(FailureKind::Unavailable, "it is unreachable")) },
    ];
    Logs { nodes, limit: 2 }
}

#[test]
fn logs_that_differ_stand_side_by_side() {
    let text = conflict().text(false);
    let expected = "       \
       n1, leader        n2, leader
       term 1, commit 1  term 2, commit 3
index  term command      term command
1      1    set x a      1    set x a
2      1?   set x lost   2    set x b
3                        2    set x 'two words'
? not known to be committed
";
    assert_eq!(String::from_utf8(text.out).unwrap(), expected);
    assert_eq!(text.note, "n3 is missing: it is unreachable");
}

#[test]
fn a_command_on_which_the_logs_agree_gets_the_whole_width() {
    let writes = [(1, "postgres://db.example:5432/shop"), (1, "b")];
    let nodes = vec![node(1, Role::Leader, 2, 1, &writes), node(2, Role::Follower, 1, 1, &writes)];
    let expected = "       \
       n1, leader        n2, follower
       term 1, commit 2  term 1, commit 1
index  term command      term command
1    = 1    set x postgres://db.example:5432/shop
2      1    set x b      1?   set x b
= the same on all nodes
? not known to be committed
";
    assert_eq!(columns::side_by_side(&Logs { nodes, limit: 2 }, Some(60)), expected);
}

#[test]
fn json_has_the_last_entries_of_each_node() {
    let entry = |index, committed, value| {
        let command = json!({"operation": "set", "key": "x", "value": value});
        json!({"index": index, "term": 1, "committed": committed, "command": command})
    };
    let old_leader = json!({
        "id": 1, "role": "leader", "term": 1, "commit_index": 1, "snapshot_index": 0,
        "entries": [entry(1, true, "a"), entry(2, false, "lost")],
    });

    let nodes = &conflict().json()["nodes"];
    assert_eq!(nodes[0], old_leader);
    assert_eq!(nodes[1]["entries"][0]["index"], 2);
    assert_eq!(nodes[2], json!({"id": 3, "error": "unavailable", "message": "it is unreachable"}));
}

#[test]
fn a_node_that_is_far_behind_shows_its_own_end() {
    let nodes = vec![node(1, Role::Follower, 2, 2, &[(1, "a")]), node(2, Role::Leader, 900, 900, &[(1, "b")])];
    let expected = "       \
       n1, follower      n2, leader
       term 1, commit 2  term 1, commit 900
index  term command      term command
2      1    set x a      (in its snapshot)
..
900                      1    set x b
";
    assert_eq!(columns::side_by_side(&Logs { nodes, limit: 1 }, None), expected);
}

#[test]
fn every_node_is_shown_within_the_width_of_the_terminal() {
    let value = "日本\u{1b}\n".repeat(20);
    let nodes = (1..=5).map(|id| node(id, Role::PreCandidate, 1, 1, &[(id, &value)])).collect();
    let logs = Logs { nodes, limit: DEFAULT_ENTRIES };

    for (width, tables) in [(28, 5), (40, 5), (80, 2), (200, 1)] {
        let text = columns::side_by_side(&logs, Some(width));
        assert!(text.lines().all(|line| line.width() <= width), "{text}");
        assert_eq!((text.matches("index").count(), text.matches("set x $'").count()), (tables, 5), "{text}");
        assert!(!text.contains('\u{1b}'));
    }
}

#[test]
fn wide_characters_keep_the_columns_aligned_and_replaced_bytes_are_not_spelled_out() {
    let writes = [(1, "日本語"), (1, &*"🙂".repeat(15)), (1, "\u{fffd}\n")];
    let logs =
        Logs { nodes: vec![node(1, Role::Leader, 0, 1, &writes), node(2, Role::Follower, 3, 1, &writes)], limit: 3 };

    let text = columns::side_by_side(&logs, Some(60));
    let start_of_last_column = |line: &str| line.rfind("1    set").map(|start| line[..start].width());
    let starts: Vec<usize> = text.lines().filter_map(start_of_last_column).collect();
    assert_eq!(starts, [starts[0]; 3], "{text}");
    assert!(text.lines().all(|line| line.width() <= 60) && text.contains("'\u{fffd}\\n'"), "{text}");
    assert!(columns::side_by_side(&logs, Some(1)).contains("index"));
}

#[test]
fn an_empty_log_has_no_rows() {
    let logs = Logs { nodes: vec![node(1, Role::Follower, 0, 1, &[])], limit: DEFAULT_ENTRIES };
    assert!(columns::side_by_side(&logs, Some(80)).ends_with("index  term command\n"));
    assert_eq!(logs.json()["nodes"][0]["entries"], json!([]));
}
