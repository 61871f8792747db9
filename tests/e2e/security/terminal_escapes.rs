//! Names that users choose cannot control a terminal.

use std::process::Command;

use expectrl::{Eof, Expect, Session};
use raftd_tests::patience::PATIENCE;
use raftd_tests::programs::programs;
use raftd_tests::{Cluster, raftd};

/// Reverses the text after it. Names cannot contain control characters, but they can contain this.
const MARK: char = '\u{202e}';

/// Starts a control sequence, as `ESC [` does.
const CSI: char = '\u{9b}';

#[test]
fn no_command_sends_a_chosen_name_to_the_terminal_unescaped() {
    let mut cluster = Cluster::start_with(1, &["--audit-log"]);
    let (name, key) = (format!("evil{MARK}"), format!("evil{MARK}{CSI}"));
    let setup = format!(
        "user add {name} --no-password\nrole add {name}\nuser grant {name} {name}\nrole grant {name} read {name}\n\
         lease grant 1h --id 7f\nset {name} {key} --lease 7f\nset {key} {name}\n"
    );
    assert_eq!(cluster.ctl().run_with_input(&[], setup.as_bytes()).code, 0);
    let check = |command: Command| {
        let words = format!("{command:?}");
        let mut terminal = Session::spawn(command).unwrap();
        terminal.set_expect_timeout(Some(PATIENCE));
        let shown = terminal.expect(Eof).unwrap();
        let shown = String::from_utf8_lossy(shown.as_bytes()).into_owned();
        assert!(shown.contains("evil") && !shown.contains([MARK, CSI]), "{words}: {shown:?}");
    };
    let commands = [
        "user list".to_owned(),
        "role list".to_owned(),
        "lease list".to_owned(),
        "lease show 7f --keys".to_owned(),
        "scan".to_owned(),
        "log".to_owned(),
        "scan --limit 1 --keys".to_owned(),
        format!("get {name}"),
        format!("get {name}absent"),
        format!("watch {name} --from 1 --count 1"),
        format!("watch {name} --from 1 --count 1 --full"),
        name.clone(),
    ];
    for (words, form) in commands.iter().flat_map(|words| [(words, "text"), (words, "json")]) {
        let mut raftctl = Command::new(&programs().raftctl);
        raftctl.args(["--endpoints", &cluster.address(1), "--timeout", "60s", "--output", form]).args(words.split(' '));
        check(raftctl);
    }
    let node = cluster.node(1);
    assert!(node.terminate().success());
    assert!(!node.log_text().contains([MARK, CSI]), "{}", node.log_text());
    for (tool, more) in [("log", &[][..]), ("replay", &["scan", "evil"]), ("replay", &["get", &name])] {
        let mut offline = raftd();
        offline.args([tool, "--data-dir"]).arg(node.data()).args(more);
        check(offline);
    }
}
