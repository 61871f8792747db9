//! The keys of the line editor.

use expectrl::{ControlCode, Expect, Regex};
use raftd_tests::Cluster;
use raftd_tests::patience::eventually;

use super::{BELL, PROMPT, answers, command, completes, enter, repl, repl_with, sees, start};

/// The line editor ends bracketed paste when it releases the terminal to a command.
const RUNNING: &str = "\x1b[?2004l";

#[test]
fn the_editing_keys_do_what_they_do_in_a_shell() {
    let cluster = Cluster::start(1);
    let mut command = command(&cluster, &cluster.endpoints(), "");
    // There are hints only with colour.
    command.env_remove("NO_COLOR");
    let mut terminal = start(command);

    for (keys, key) in [
        ("et a\x01g\x05b", "ab"),         // Ctrl-A, Ctrl-E
        ("et a\x1b[Hg\x1b[Fc", "ac"),     // Home, End
        ("get bxx\x02\x02\x0b", "b"),     // Ctrl-B, Ctrl-K
        ("xx\x15get xx\x17cä\x7f", "c"),  // Ctrl-U, Ctrl-W, Backspace
        ("get d\x17\x19\x19", "dd"),      // Ctrl-Y
        ("get xxe\x1bb\x04\x1b[3~", "e"), // Alt-B, Ctrl-D, Delete
        ("\x1b[Af", "ef"),                // Up
        ("\x12dd", "dd"),                 // Ctrl-R
        ("\x12\x04get h", "h"),           // Ctrl-D ends only the search
        ("ge\x1b[C \x1b[Cg", "g"),        // Right accepts a name, but no placeholders
    ] {
        answers(&mut terminal, keys, &format!("not found: {key}\r\n"));
    }
}

#[test]
fn tab_does_not_take_the_first_keys_for_all() {
    let cluster = Cluster::start(1);
    let script: String = (0..200).map(|number| format!("set ka{number} 1\n")).collect();
    assert_eq!(cluster.ctl().run_with_input(&[], (script + "set kb last\n").as_bytes()).code, 0);

    answers(&mut repl(&cluster), "get k\tb", "last");
}

#[test]
fn tab_walks_a_tree_of_keys_part_by_part_and_knows_files_and_nodes() {
    let cluster = Cluster::start(1);
    for stage in ["dev", "prod", "user test"] {
        let sets: String = (0..1_500).map(|number| format!("set 'app/{stage}/{number}' 1;")).collect();
        cluster.ctl().run(&["txn", &format!("then {sets}")]).done();
    }
    std::fs::write(cluster.folder().join("my notes.json"), "{}").unwrap();

    let mut terminal = repl(&cluster);
    for (typed, completed) in [
        ("get a", "app/"),
        ("get app/u", "'app/user test/'"),
        ("get 'app/user test/'1499", "'app/user test/1499' "),
        ("set k --file my", "'my notes.json' "),
        ("leader transfer n", "n1 "),
    ] {
        completes(&mut terminal, typed, completed);
        terminal.send(ControlCode::EndOfText).unwrap();
        sees(&mut terminal, PROMPT);
    }

    terminal.send("get app/").unwrap();
    eventually(|| {
        // The first Tab rings, and so does the second one if the keys came too late.
        terminal.send("\t\t").unwrap();
        sees(&mut terminal, BELL);
        let shown = terminal.expect(Regex(r"\x07|\ndev/ +prod/ +user test/ *\r")).unwrap();
        shown.get(0) != Some(BELL.as_bytes())
    });
}

#[test]
fn an_open_quote_says_so_and_can_be_left() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);

    for way_out in [ControlCode::EndOfText, ControlCode::EndOfTransmission] {
        for line in ["set name O'Brien", "help", "exit"] {
            enter(&mut terminal, line);
            sees(&mut terminal, "a ' quote is open; close it, or press Ctrl-C");
            sees(&mut terminal, r#""it's""#);
            sees(&mut terminal, "'...> ");
        }
        terminal.send(way_out).unwrap();
        sees(&mut terminal, PROMPT);
    }

    answers(&mut terminal, r"set name O\'Brien", "set, revision 1");
    answers(&mut terminal, "get name", "O'Brien");
}

#[test]
fn ctrl_c_drops_the_rest_of_a_paste_with_or_without_brackets() {
    let mut cluster = Cluster::start(1);
    let mut terminal = repl_with(&cluster, "--timeout 30s");
    answers(&mut terminal, "set a kept", "set, revision 1");

    for paste in ["\x1b[200~get b\rdel a\x1b[201~", "get b\rdel a\rdel a"] {
        cluster.node(1).pause();
        enter(&mut terminal, paste);
        sees(&mut terminal, RUNNING);
        terminal.send(ControlCode::EndOfText).unwrap();
        sees(&mut terminal, "interrupted");
        sees(&mut terminal, PROMPT);

        cluster.node(1).resume();
        answers(&mut terminal, "get a", "kept");
    }
}

#[test]
fn ctrl_c_at_a_question_drops_the_rest_of_a_paste() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    answers(&mut terminal, "set b 1", "set, revision 1");
    enter(&mut terminal, "\x1b[200~revert b --to 0\r# comment\rset a 1\x1b[201~");
    sees(&mut terminal, "[y/N]");

    terminal.send(ControlCode::EndOfText).unwrap();
    sees(&mut terminal, "cancelled the rest of the input: 1 command\r");
    answers(&mut terminal, "get a", "not found");
}

#[test]
fn ctrl_c_ends_a_recording_and_saves_it() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    enter(&mut terminal, "record early.html --seconds 600");
    // The progress line shows that there is something to save.
    terminal.expect(Regex(r"[1-9]\d* event")).unwrap();

    terminal.send(ControlCode::EndOfText).unwrap();
    sees(&mut terminal, "open early.html in a browser");
    assert!(cluster.folder().join("early.html").exists());
}
