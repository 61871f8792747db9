//! `raftctl` with invalid lines and flags, or with a closed output.

use std::io::Write as _;
use std::process::{Command, Stdio};

use raftd_tests::programs::programs;
use raftd_tests::{Cluster, Ctl};

#[test]
fn a_script_continues_after_invalid_lines() {
    let cluster = Cluster::start(1);
    let long_line = format!("set k {}", "x".repeat(1 << 20));
    let too_long_line = format!("set k {}", "x".repeat((3 << 20) + 1));
    let lines: &[(&str, Option<&str>)] = &[
        ("set k 'unbalanced", Some("usage")),
        ("set k \"unbalanced", Some("usage")),
        ("frobnicate", Some("usage")),
        ("get", Some("usage")),
        ("set k", Some("usage")),
        ("set '' v", Some("usage")),
        ("set k ''", None),
        (&long_line, None),
        (&too_long_line, Some("too_large")),
        ("get k", None),
    ];
    let mut script = cluster.ctl().with_switch("--keep-going").script();
    for (line, error) in lines {
        let answer = script.ask(line);
        let start: String = line.chars().take(40).collect();
        assert_eq!(answer["error"].as_str(), *error, "{start}: {}", answer["message"]);
    }
    assert_eq!(script.finish(), 2, "the code of the first failure");
}

#[test]
fn the_client_ends_without_a_panic_when_its_output_is_closed() {
    let cluster = Cluster::start(1);
    let mut child = Command::new(&programs().raftctl)
        .args(["--endpoints", &cluster.address(1), "--output", "json", "--keep-going"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    drop(child.stdout.take());
    let mut input = child.stdin.take().unwrap();
    // The client may end before it has read them all.
    let _ = input.write_all("set k v\n".repeat(2_000).as_bytes());
    drop(input);
    let output = child.wait_with_output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!error.contains("panicked"), "{error}");
    assert!(output.status.code().is_some(), "not killed by a signal: {:?}", output.status);
}

#[test]
fn invalid_flags_of_the_client_are_rejected_with_a_message() {
    let cluster = Cluster::start(1);
    let address = cluster.address(1);
    let run =
        |arguments: &[&str]| Command::new(&programs().raftctl).args(arguments).stdin(Stdio::null()).output().unwrap();
    for arguments in [
        &["--timeout", "0s", "--endpoints", &address, "get", "k"][..],
        &["--timeout", "soon", "--endpoints", &address, "get", "k"],
        &["--endpoints", "", "get", "k"],
        &["--endpoints", "nowhere", "get", "k"],
        &["--endpoints", "127.0.0.1:99999", "get", "k"],
        &["--output", "xml", "get", "k"],
        &["--frobnicate"],
    ] {
        let output = run(arguments);
        let message = String::from_utf8_lossy(&output.stderr).into_owned() + &String::from_utf8_lossy(&output.stdout);
        assert!(matches!(output.status.code(), Some(2..=4)), "{arguments:?}: {:?} {message}", output.status);
        assert!(!message.trim().is_empty() && !message.contains("panicked"), "{arguments:?}: {message}");
    }
    // An empty script succeeds.
    assert_eq!(Ctl::new(&address).run_with_input(&[], b"").code, 0);
}
