//! Documents at the prompt: files, the editor, and how they are shown.

use std::fs;

use expectrl::{Expect, Regex};
use raftd_tests::Cluster;
use raftd_tests::programs::programs;

use super::{PROMPT, Terminal, answers, command, enter, repl, sees, start};

const DOCUMENT: &str = "{\n  \"path\": \"C:\\\\temp\",\n  \"port\": 80\n}\n";

/// A REPL whose editor is the shell script of the last [`edit`].
fn repl_with_editor(cluster: &Cluster) -> Terminal {
    let mut command = command(cluster, &cluster.endpoints(), "");
    command.env_remove("VISUAL").env("EDITOR", "sh editor");
    command.env("CTL", &programs().raftctl).env("RAFTCTL_ENDPOINTS", cluster.endpoints().join(","));
    start(command)
}

fn edit(cluster: &Cluster, terminal: &mut Terminal, line: &str, script: &str) {
    fs::write(cluster.folder().join("editor"), script).unwrap();
    enter(terminal, line);
}

fn drafts(cluster: &Cluster) -> usize {
    let entries = fs::read_dir(cluster.folder().join("home/.local/state/raftctl")).unwrap();
    entries.filter(|entry| entry.as_ref().unwrap().path().is_dir()).count()
}

/// Returns the command that the error offers.
fn sees_kept_draft(terminal: &mut Terminal, reason: &str) -> String {
    sees(terminal, reason);
    let found = terminal.expect(Regex("Your draft is kept, and `([^`]+)`")).unwrap();
    sees(terminal, PROMPT);
    String::from_utf8(found.get(1).unwrap().to_vec()).unwrap()
}

#[test]
fn documents_go_in_and_out_through_files() {
    let cluster = Cluster::start(1);
    fs::write(cluster.folder().join("dev.json"), DOCUMENT).unwrap();

    let mut terminal = repl(&cluster);
    for (line, answer) in [
        ("set app/dev --file dev.json", "set, revision 1"),
        ("get app/dev", &DOCUMENT.replace('\n', "\r\n")),
        ("get app/dev --full", "}\r\n(revision 1, version 1, created 1, 39B, no expiry)"),
        ("get app", "keys lie below it, which `scan app` lists"),
        ("get app/dev --file copy.json", "saved 39B"),
        ("export --prefix app/ --file all.jsonl", "exported 1 key"),
        ("export --file all.jsonl", "already exists"),
        ("del app/dev", "deleted 1"),
        ("import file all.jsonl", "imported 1 key"),
        ("set app/dev --file absent.json", "absent.json: No such file"),
    ] {
        answers(&mut terminal, line, answer);
    }

    assert_eq!(fs::read_to_string(cluster.folder().join("copy.json")).unwrap(), DOCUMENT);
    assert_eq!(cluster.ctl().run(&["get", "app/dev"]).done()["value"], DOCUMENT);
}

#[test]
fn a_listing_cuts_long_values_only_on_a_terminal() {
    let cluster = Cluster::start(1);
    let value = "x".repeat(2_048);
    cluster.ctl().run(&["set", "long", &value]).done();

    let mut terminal = repl(&cluster);
    for line in ["scan", "history long", "txn 'then scan'"] {
        answers(&mut terminal, line, "x… (cut, 2.0KiB)\r\n");
    }
    answers(&mut terminal, "get long", &value);

    let piped =
        std::process::Command::new(&programs().raftctl).args(["--endpoints", &cluster.address(1), "scan"]).output();
    assert_eq!(piped.unwrap().stdout, format!("long\t{value}\n").as_bytes());
}

#[test]
fn an_edit_creates_or_changes_a_value_and_keeps_its_expiry() {
    let cluster = Cluster::start(1);
    cluster.ctl().run(&["set", "color", "green", "--ttl", "1h"]).done();
    let mut terminal = repl_with_editor(&cluster);

    for (line, script, answer) in [
        ("edit color", "echo >> $1", "not changed"),
        ("edit color", "exit 1", "nothing was written"),
        // As Emacs does at Ctrl-G.
        ("edit color", "trap '' INT; kill -INT $(cat pid); echo blue > $1", "set, revision 2"),
        ("edit size", "echo 7 > $1", "set, revision 3"),
    ] {
        fs::write(cluster.folder().join("pid"), terminal.get_process().pid().to_string()).unwrap();
        edit(&cluster, &mut terminal, line, script);
        sees(&mut terminal, answer);
        sees(&mut terminal, PROMPT);
    }

    let (color, size) = (cluster.ctl().run(&["get", "color"]).done(), cluster.ctl().run(&["get", "size"]).done());
    assert!(color["value"] == "blue" && color["expires_in_ms"].is_u64(), "{color}");
    assert!(size["value"] == "7" && size["expires_in_ms"].is_null(), "{size}");
    assert_eq!(drafts(&cluster), 0);
}

#[test]
fn an_edit_overwrites_nobody_and_keeps_its_draft() {
    let cluster = Cluster::start(1);
    let mut terminal = repl_with_editor(&cluster);

    // The key is created, changed and deleted meanwhile.
    let mut again = String::new();
    for (meanwhile, stored) in [("set k first", Some("first")), ("set k second", Some("second")), ("del k", None)] {
        edit(&cluster, &mut terminal, "edit k", &format!("echo mine > $1; $CTL {meanwhile}"));
        again = sees_kept_draft(&mut terminal, "conflict: nothing was written");
        assert_eq!(cluster.ctl().run(&["get", "k"]).json()["value"].as_str(), stored);
    }

    edit(&cluster, &mut terminal, &again, "");
    sees(&mut terminal, "set, revision 4");
    assert_eq!(cluster.ctl().run(&["get", "k"]).done()["value"], "mine");

    edit(&cluster, &mut terminal, "edit k", "echo half > $1; exit 3");
    let again = sees_kept_draft(&mut terminal, "the editor has ended");
    assert_eq!(fs::read_to_string(again.rsplit(' ').next().unwrap()).unwrap(), "half\n");
}

#[test]
fn json_that_an_edit_has_broken_is_stored_only_on_request() {
    let cluster = Cluster::start(1);
    cluster.ctl().run(&["set", "k", DOCUMENT]).done();
    let mut terminal = repl_with_editor(&cluster);
    let breaks = |terminal: &mut Terminal| {
        edit(&cluster, terminal, "edit k", "echo '{1}' > $1");
        sees(terminal, "not valid JSON: key must be a string at line 1 column 2. Edit it again");
    };

    breaks(&mut terminal);
    enter(&mut terminal, "c");
    sees_kept_draft(&mut terminal, "cancelled: nothing was written");

    breaks(&mut terminal);
    edit(&cluster, &mut terminal, "", "grep -q '{1}' $1 && echo '[1]' > $1");
    sees(&mut terminal, "set, revision 2");
    sees(&mut terminal, PROMPT);

    breaks(&mut terminal);
    answers(&mut terminal, "s", "set, revision 3");
}
