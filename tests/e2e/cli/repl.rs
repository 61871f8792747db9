//! The REPL on a terminal: Tab, Ctrl-C, and events that appear above the line.

mod documents;
mod keys;
mod pastes;

use std::process::Command;
use std::time::Duration;

use expectrl::process::unix::{PtyStream, UnixProcess};
use expectrl::{Any, ControlCode, Expect, Regex, Session};
use raftd_tests::Cluster;
use raftd_tests::patience::eventually;
use raftd_tests::programs::programs;

/// Only to fail instead of hanging.
const PATIENCE: Duration = Duration::from_secs(30);

/// The end of the prompt.
const PROMPT: &str = "raftctl> ";

const BELL: &str = "\u{7}";

type Terminal = Session<UnixProcess, PtyStream>;

/// Starts a REPL without colours and history, and waits for its first prompt.
fn repl(cluster: &Cluster) -> Terminal {
    repl_with(cluster, "")
}

/// The same, with a redirection of the shell.
fn repl_with(cluster: &Cluster, redirection: &str) -> Terminal {
    start(command(cluster, &cluster.endpoints(), redirection))
}

fn command(cluster: &Cluster, endpoints: &[String], redirection: &str) -> Command {
    let home = cluster.folder().join("home");
    std::fs::create_dir_all(&home).unwrap();
    let mut command = Command::new("sh");
    command.args(["-c", &format!("exec \"$0\" --endpoints \"$1\" {redirection}")]);
    command.arg(&programs().raftctl).arg(endpoints.join(",")).current_dir(cluster.folder());
    command.env("HOME", home).env_remove("XDG_STATE_HOME").env("NO_COLOR", "1").env("TERM", "xterm");
    command
}

fn start(command: Command) -> Terminal {
    let mut terminal = Session::spawn(command).unwrap();
    terminal.set_expect_timeout(Some(PATIENCE));
    sees(&mut terminal, PROMPT);
    terminal
}

#[track_caller]
fn sees(terminal: &mut Terminal, what: &str) {
    if let Err(error) = terminal.expect(what) {
        let shown = terminal.check(Regex("(?s).+")).map(|all| String::from_utf8_lossy(all.as_bytes()).into_owned());
        panic!("the terminal does not show {what:?} ({error}), but {:?}", shown.unwrap_or_default());
    }
}

/// Types a line and Enter.
fn enter(terminal: &mut Terminal, line: &str) {
    terminal.send(format!("{line}\r")).unwrap();
}

/// Enters a line, and waits for the answer and the next prompt.
#[track_caller]
fn answers(terminal: &mut Terminal, line: &str, answer: &str) {
    enter(terminal, line);
    sees(terminal, answer);
    sees(terminal, PROMPT);
}

/// Types a text and Tab. The REPL waits only briefly for the keys of a busy server, and then rings, so this repeats Tab.
#[track_caller]
fn completes(terminal: &mut Terminal, typed: &str, completed: &str) {
    terminal.send(typed).unwrap();
    eventually(|| {
        terminal.send("\t").unwrap();
        let shown = terminal.expect(Any([completed, BELL])).expect(completed);
        shown.get(0) == Some(completed.as_bytes())
    });
}

#[test]
fn the_prompt_shows_the_leader_and_tab_completes() {
    let cluster = Cluster::start(3);
    let leader = cluster.leader();
    cluster.ctl().run(&["set", "config/color", "green"]).done();
    cluster.ctl().run(&["set", "odd key", "1"]).done();
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "set visits 1", "set, revision 3");
    // The prompt shows the leader once the REPL has found it.
    answers(&mut terminal, "get visits", "1");
    enter(&mut terminal, "");
    sees(&mut terminal, &format!("(leader n{leader}) "));
    sees(&mut terminal, PROMPT);
    // A command, a flag, a key, and a key that needs quotes.
    for (typed, completed) in
        [("sta", "status "), ("scan --lim", "--limit "), ("get con", "config/color "), ("get od", "'odd key' ")]
    {
        completes(&mut terminal, typed, completed);
        terminal.send(ControlCode::EndOfText).unwrap();
        sees(&mut terminal, PROMPT);
    }
    terminal.send(ControlCode::EndOfTransmission).unwrap();
    sees_the_end(terminal);
}

fn sees_the_end(mut terminal: Terminal) {
    terminal.expect(expectrl::Eof).expect("Ctrl-D leaves");
}

#[test]
fn keys_are_completed_without_a_majority() {
    let mut cluster = Cluster::start(3);
    cluster.ctl().run(&["set", "config/color", "green"]).done();
    cluster.common_hash();
    for id in [1, 2] {
        cluster.node(id).kill();
    }
    completes(&mut repl(&cluster), "get con", "config/color ");
}

#[test]
fn ctrl_c_cancels_the_command_not_the_repl() {
    let mut cluster = Cluster::start(3);
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "set a 1", "set, revision 1");
    for id in [1, 2, 3] {
        cluster.node(id).pause();
    }
    enter(&mut terminal, "get a");
    // The line editor has released the terminal (it ends bracketed paste), so the command is running.
    sees(&mut terminal, "\u{1b}[?2004l");
    terminal.send(ControlCode::EndOfText).unwrap();
    sees(&mut terminal, "cancelled: interrupted");
    sees(&mut terminal, PROMPT);
    for id in [1, 2, 3] {
        cluster.node(id).resume();
    }
    cluster.leader();
    answers(&mut terminal, "get a", "1");
    // A cancelled line is not executed.
    terminal.send("del a").unwrap();
    sees(&mut terminal, "del a");
    terminal.send(ControlCode::EndOfText).unwrap();
    sees(&mut terminal, PROMPT);
    answers(&mut terminal, "get a", "1");
}

#[test]
fn events_and_leader_changes_appear_above_the_line() {
    let mut cluster = Cluster::start(3);
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "watch --prefix config/", "watching, current revision 0");
    terminal.send("set config/co").unwrap();
    sees(&mut terminal, "set config/co");
    cluster.ctl().run(&["set", "config/size", "7"]).done();
    sees(&mut terminal, "config/size");
    // The line is shown again after the event.
    sees(&mut terminal, "set config/co");
    answers(&mut terminal, "lor blue", "set, revision 2");
    let leader = cluster.leader();
    terminal.send("set config/a ").unwrap();
    cluster.node(leader).kill();
    sees(&mut terminal, " is the leader, term ");
    // The unfinished line follows, with its prompt.
    let next = cluster.leader();
    sees(&mut terminal, &format!("(leader n{next}) "));
    sees(&mut terminal, "raftctl> set config/a ");
    // The watch has resumed at another node.
    answers(&mut terminal, "9", "set, revision 3");
    cluster.ctl_of(cluster.leader()).run(&["set", "config/b", "10"]).done();
    sees(&mut terminal, "config/b");
    enter(&mut terminal, "unwatch");
    sees(&mut terminal, "1 watch ended");
}

#[test]
fn a_watch_that_ends_says_so_and_where_to_resume() {
    let mut cluster = Cluster::start(1);
    let mut terminal = repl_with(&cluster, "--timeout 2s");
    for watch in ["watch a --count 1", "watch b"] {
        enter(&mut terminal, watch);
        sees(&mut terminal, "watching, current revision 0");
    }
    cluster.ctl().run(&["set", "a", "1"]).done();
    sees(&mut terminal, "ended: watch a --count 1");
    cluster.kill_all();
    sees(&mut terminal, "-- ended: watch b\r");
    sees(&mut terminal, "-- resume the watch with --from ");
}

#[test]
fn answers_can_be_redirected_to_a_file() {
    let cluster = Cluster::start(1);
    let mut terminal = repl_with(&cluster, "> answers");
    enter(&mut terminal, "watch --prefix config/ --count 1");
    sees(&mut terminal, "watching, current revision 0");
    for line in ["set config/color green", "get config/color", "quit"] {
        enter(&mut terminal, line);
        sees(&mut terminal, line);
    }
    sees_the_end(terminal);
    let answers = std::fs::read_to_string(cluster.folder().join("answers")).unwrap();
    let mut answers: Vec<&str> = answers.lines().collect();
    // The watch runs concurrently with the commands.
    answers.sort_unstable();
    assert_eq!(answers, ["1 set config/color\tgreen", "green", "set, revision 1"]);
}

/// The prefix may be an empty variable of a shell.
#[test]
fn refuses_an_empty_prefix_to_delete() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "set a 1", "set, revision 1");
    answers(&mut terminal, "del --prefix ''", "write --all");
    answers(&mut terminal, "del --all", "deleted 1, revision 2");
}

#[test]
fn a_listing_stops_at_a_limit_on_a_terminal_and_says_so() {
    let cluster = Cluster::start(1);
    let sets: String = (0..1_001).map(|number| format!("set {number:04} v;")).collect();
    cluster.ctl().run(&["txn", &format!("then {sets}")]).done();

    let mut terminal = repl(&cluster);
    answers(&mut terminal, "scan --keys", "more keys: repeat with --from 1000");
    answers(&mut terminal, "history --prefix 0 --keys", "there are earlier changes");
}

#[test]
fn a_command_may_span_several_lines() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    enter(&mut terminal, "txn 'if absent(a)");
    answers(&mut terminal, "then set a 1'", "done, revision 1");
    answers(&mut terminal, "timing on", "");
    answers(&mut terminal, "get a", " ms)");
    enter(&mut terminal, "quit");
    sees_the_end(terminal);
}

/// Pasted text arrives with its line ends.
#[test]
fn each_pasted_line_is_a_command() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    terminal.send("\u{1b}[200~set a green\rset b 2\r# don't\r\u{1b}[201~").unwrap();
    enter(&mut terminal, "");
    for revision in 1..=2 {
        sees(&mut terminal, &format!("set, revision {revision}"));
    }
    sees(&mut terminal, PROMPT);
    assert_eq!(cluster.ctl().run(&["get", "a"]).done()["value"], "green");
}

#[test]
fn ctrl_c_ends_watches_only_on_an_empty_line() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "watch --prefix config/", "watching, current revision 0");
    terminal.send("set config/co").unwrap();
    sees(&mut terminal, "set config/co");
    terminal.send(ControlCode::EndOfText).unwrap();
    sees(&mut terminal, PROMPT);
    cluster.ctl().run(&["set", "config/size", "7"]).done();
    sees(&mut terminal, "config/size");
    terminal.send(ControlCode::EndOfText).unwrap();
    sees(&mut terminal, "1 watch ended");
}

/// The same happens to pasted lines on a terminal without bracketed paste.
#[test]
fn lines_typed_ahead_are_all_executed() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    enter(&mut terminal, "set a 1\rset b 2\rset c 3");
    for revision in 1..=3 {
        sees(&mut terminal, &format!("set, revision {revision}"));
    }
    enter(&mut terminal, "quit");
    sees_the_end(terminal);
}

/// The line editor has already read them when it asks.
#[test]
fn lines_behind_a_question_are_not_lost() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "set a 1", "set, revision 1");
    enter(&mut terminal, "revert a --to 0\ry\rset b 2");
    sees(&mut terminal, "deleted 1, as at revision 0; revision 2");
    sees(&mut terminal, "set, revision 3");
    // The answer is not part of the history.
    terminal.send("\u{1b}[A\u{1b}[A").unwrap();
    sees(&mut terminal, "revert a --to 0");
}

#[test]
fn commands_have_any_letter_case_and_their_own_consistency() {
    let mut cluster = Cluster::start(2);
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "SET Color green", "set, revision 1");
    answers(&mut terminal, "? du", "take the most space");
    answers(&mut terminal, "clear", "\u{1b}[H\u{1b}[J");
    answers(&mut terminal, "snapshot save a.db", "`backup FILE`");
    cluster.common_hash();
    cluster.node(2).kill();
    answers(&mut terminal, "Get Color --read local", "green");
}

#[test]
fn revert_shows_its_steps_and_asks() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "txn 'then set a 1; set b 1'", "revision 1");
    answers(&mut terminal, "del --all", "deleted 2");
    let asks = |terminal: &mut Terminal| {
        enter(terminal, "revert --all --to 1");
        sees(terminal, "set b\t1");
        sees(terminal, "Set 2 and delete 0, as at revision 1? [y/N] ");
    };
    asks(&mut terminal);
    answers(&mut terminal, "", "nothing was reverted");
    asks(&mut terminal);
    cluster.ctl().run(&["set", "a", "meanwhile"]).done();
    answers(&mut terminal, "y", "left 1 key alone that changed meanwhile");
    answers(&mut terminal, "scan", "a\tmeanwhile\r\nb\t1");
    answers(&mut terminal, "revert a --to 1 --yes", "set 1 and deleted 0");
}

#[test]
fn a_deletion_that_does_not_fit_into_the_history_needs_consent() {
    let cluster = Cluster::start_with(1, &["--history-bytes", "4KiB"]);
    cluster.ctl().run(&["set", "large/1", &"x".repeat(5_000)]).done();
    cluster.ctl().run(&["set", "small/1", "x"]).done();
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "del --prefix small/", "deleted 1");
    for (answer, result) in [("", "nothing was deleted"), ("y", "deleted 1")] {
        enter(&mut terminal, "del --prefix large/");
        sees(&mut terminal, "`revert` cannot bring them back");
        answers(&mut terminal, answer, result);
    }
}

#[test]
fn values_can_be_seen_as_stored_but_never_control_the_terminal() {
    let cluster = Cluster::start(1);
    let json = r#"{"m":"say \"hi\""}"#;
    for (key, value) in [("json", json), ("text", "C:\\temp\nD:"), ("control", "\u{1b}[2J\r")] {
        cluster.ctl().run(&["set", key, value]).done();
    }

    let mut terminal = repl(&cluster);
    for line in ["get json", "get json --raw", "scan json", "history json", "txn 'then get json'"] {
        answers(&mut terminal, line, json);
    }
    for flag in ["", "--raw"] {
        answers(&mut terminal, &format!("get text {flag}"), "C:\\temp\r\nD:\r\n");
        answers(&mut terminal, &format!("get control {flag}"), r"\u{1b}[2J\r");
    }
    answers(&mut terminal, "get absent --raw", "not found");
}

#[test]
fn habits_of_other_tools_work_or_get_a_hint() {
    let cluster = Cluster::start(1);
    assert_eq!(cluster.ctl().run(&["incr", "user:1", "-1"]).done()["value"], -1);

    let mut terminal = repl(&cluster);
    for (line, answer) in [
        ("scan *", "`scan` alone covers all keys"),
        ("scan 0", "not a cursor"),
        ("get user:*", "`scan --prefix user:`"),
        ("count user:*", "`count --prefix user:`"),
        ("del *", "`del --all`"),
        ("get user:1;", "the semicolon is part of the last argument"),
        ("set k -", "`set KEY -- -`"),
        ("incr user:1 -2", "-3"),
    ] {
        answers(&mut terminal, line, answer);
    }
    enter(&mut terminal, r"\q");
    sees_the_end(terminal);
}

#[test]
fn the_cluster_is_observed_through_the_leader_after_the_only_endpoint_has_died() {
    // Long election timeouts, so that the leader stays.
    let mut cluster = Cluster::start_with(3, &["--election-timeout", "1s..2s", "--heartbeat-interval", "100ms"]);
    let leader = cluster.leader();
    let followers: Vec<u64> = cluster.ids().into_iter().filter(|id| *id != leader).collect();
    let mut terminal = start(command(&cluster, &[cluster.address(followers[0])], ""));
    answers(&mut terminal, "set a 1", "set, revision 1");

    for id in followers {
        cluster.node(id).kill();
    }
    sees(&mut terminal, "-- 1 of 3 nodes responds, but a majority needs 2");
}
