//! Errors and warnings name what the operator has configured, and a cure that works. Names that users choose cannot control a terminal.

use std::process::Command;

use expectrl::{Eof, Expect, Session};
use raftd_tests::http::post;
use raftd_tests::programs::programs;
use raftd_tests::{Cluster, Started, raftd};

use crate::operations::probes_and_metrics::PATIENCE;
use crate::security::users::secured;

#[test]
fn an_error_of_the_gateway_names_the_address_of_the_node() {
    let mut cluster = Cluster::new(1, &[]);
    let list = cluster.list().to_owned();
    let node = cluster.node(1);
    // The port is not even known from the configuration.
    node.set_flags(&["--listen", "127.0.0.1:0", "--cluster", &list]);
    node.start();
    let address = node.address().to_owned();
    // This succeeds once the gateway is connected to the node.
    let read = |body| post(&address, "/view/read", &[], body).unwrap();
    assert_eq!(read(r#"{"key":"a","timeout_ms":30000}"#).0, 200);
    let Some(_stalled) = node.stall_event_loop() else { return };
    let (status, error) = read(r#"{"key":"a","timeout_ms":300}"#);
    assert!(status != 200 && error.contains(&address), "{status}: {error}");
}

#[test]
fn a_node_with_an_initial_root_password_does_not_claim_to_be_open() {
    let log = secured(1).node(1).log_text();
    assert!(log.contains("traffic is unencrypted") && !log.contains("anyone"), "{log}");
}

/// A package creates the data directory before the first start, which leads to another check.
#[test]
fn a_new_node_with_a_copied_configuration_is_told_to_join() {
    let mut cluster = Cluster::start(1);
    let (list, address) = (cluster.list().to_owned(), cluster.address(4));
    let node = cluster.add_node(4, &["--listen", &address, "--cluster", &list]);
    for attempt in 1..=2 {
        assert!(matches!(node.try_start(), Started::Ended(status) if status.code() == Some(2)));
        let log = node.log_text();
        assert_eq!(log.matches("replace --cluster with --join").count(), attempt, "{log}");
        std::fs::create_dir_all(node.data()).unwrap();
    }
    // The operator who adds it to the list gets the same advice.
    let longer = format!("{list},4={address}");
    node.set_flags(&["--listen", &address, "--cluster", &longer]);
    node.start();
    node.wait_for_log("or use --join if the cluster exists already");
}

#[test]
fn nobody_is_told_to_add_a_member_in_order_to_remove_it() {
    let answer = Cluster::start(1).ctl().run(&["member", "remove", "5"]);
    assert_eq!(answer.code, 2);
    assert_eq!(answer.json()["message"], "unknown member n5; check the ID in the list of members");
}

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
