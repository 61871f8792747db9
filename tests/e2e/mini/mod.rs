//! `mini-raftd`: its commands, its guarantees under faults, and its README.

mod disk;
mod nodes;

use std::process::Stdio;

use raftd_local::child::bound_to_us;
use raftd_local::ports::Ports;
use raftd_tests::Load;
use raftd_tests::patience::{PATIENCE, eventually, until};
use raftd_tests::programs::{folder, mini_raftd, programs};
use rustix::process::Signal;

use self::nodes::{Nodes, error_of};

const ALL: [u64; 3] = [1, 2, 3];

#[test]
fn raftctl_works_through_every_node() {
    let nodes = Nodes::start(3);

    for id in ALL {
        let ctl = nodes.ctl(&[id]);
        ctl.run(&["set", "color", &format!("green {id}")]).done();
        assert_eq!(ctl.run(&["get", "color"]).done()["value"], format!("green {id}"));
        assert_eq!(ctl.run(&["incr", "visits"]).done()["value"], id);
        assert_eq!(ctl.run(&["del", "color"]).done()["deleted"], 1);
        assert_eq!(ctl.run(&["get", "color"]).json()["found"], false);

        let refusal = ctl.run(&["member", "list"]).json();
        assert_eq!(refusal["message"], "mini-raftd lacks this command; use raftd");
        for command in ["log", "clients"] {
            let refusal = ctl.run(&[command]).json().to_string();
            assert!(refusal.contains("mini-raftd lacks this command"), "{refusal}");
        }
    }

    let ctl = nodes.ctl(&ALL);
    eventually(|| ctl.run(&["hash"]).json()["equal"] == true);
    ctl.run(&["txn", "if absent(lock) then incr visits; set lock mine --ttl 1s"]).done();
    assert_eq!(ctl.run(&["scan", "--from-key", "m", "--to-key", "w"]).done()["items"][0]["value"], "4");
    eventually(|| ctl.run(&["get", "lock"]).json()["found"] == false);
}

#[test]
fn kills_and_pauses_under_load_lose_no_acknowledged_write() {
    let mut nodes = Nodes::start(3);
    let load = Load::start(&nodes.endpoints(&ALL), PATIENCE);

    for _ in 0..2 {
        load.wait_for(200);
        let leader = nodes.leader();
        nodes.kill(leader);
        load.wait_for(200);
        nodes.start_nodes(&[leader]);

        let leader = nodes.leader();
        nodes.signal(leader, Signal::STOP);
        load.wait_for(200);
        nodes.signal(leader, Signal::CONT);

        load.wait_for(200);
        ALL.into_iter().for_each(|id| nodes.kill(id));
        nodes.start_nodes(&ALL);
        load.check();
    }

    load.finish();
}

#[test]
fn a_leader_without_a_majority_answers_no_read() {
    let mut nodes = Nodes::start(3);
    nodes.ctl(&ALL).run(&["set", "color", "green"]).done();
    let leader = nodes.leader();
    let mut script = nodes.ctl(&[leader]).with("--timeout", "1s").with_switch("--keep-going").script();
    eventually(|| script.ask("get color")["ok"] == true);

    nodes.others(leader).into_iter().for_each(|id| nodes.kill(id));

    assert_eq!(script.ask("get color")["ok"], false);
}

#[test]
fn a_restarted_node_without_a_majority_knows_that_its_cluster_has_formed() {
    let mut nodes = Nodes::start(3);
    ALL.into_iter().for_each(|id| nodes.kill(id));
    nodes.start_nodes(&[1]);

    let ctl = nodes.ctl(&[1]);
    until(|| ctl.run(&["status"]).json(), |status| status["cluster"].is_string());
}

#[test]
fn snapshots_bound_the_log_and_bring_a_lagging_node_up_to_date() {
    const VALUE_BYTES: usize = 100_000;
    const WRITES: usize = 100;

    let mut nodes = Nodes::start(3);
    nodes.kill(3);

    // With its history the store is larger than one chunk of a snapshot.
    let mut script = nodes.ctl(&[1, 2]).script();
    assert_eq!(script.ask("set first 1")["ok"], true);
    for number in 0..WRITES {
        assert_eq!(script.ask(&format!("set key-{} {}", number % 5, "v".repeat(VALUE_BYTES)))["ok"], true);
    }
    let file_bytes = std::fs::metadata(nodes.path("n1/log")).unwrap().len() as usize;
    assert!(file_bytes < WRITES * VALUE_BYTES / 2, "{file_bytes}");

    nodes.start_nodes(&[3]);
    until(|| nodes.output(3), |output| output.contains("restored the snapshot"));

    // Only node 3 has this write of those that run afterwards, so it must lead, with the state from the leader's snapshot.
    nodes.kill(1);
    nodes.ctl(&[2, 3]).run(&["set", "last", "1"]).done();
    nodes.kill(2);
    nodes.kill(3);
    nodes.start_nodes(&[1, 3]);

    let ctl = nodes.ctl(&[3]);
    assert_eq!(ctl.run(&["scan", "--keys"]).done()["items"].as_array().unwrap().len(), 7);
    assert_eq!(ctl.run(&["get", "key-4"]).done()["version"], WRITES / 5);
    assert!(nodes.output(3).contains("candidate → leader"));
}

#[cfg(target_os = "linux")]
#[test]
fn a_crowd_of_silent_clients_leaves_files_for_the_log() {
    use std::net::TcpStream;

    use rustix::process::{Resource, Rlimit, prlimit};

    let nodes = Nodes::start(1);
    let mut script = nodes.ctl(&[1]).script();
    assert_eq!(script.ask("set a 1")["ok"], true);

    let limit = Rlimit { current: Some(200), maximum: Some(200) };
    prlimit(Some(nodes.pid(1)), Resource::Nofile, limit).unwrap();
    let _crowd = Vec::from_iter((0..300).map(|_| TcpStream::connect(&nodes.endpoints(&[1])[0]).unwrap()));

    for _ in 0..20 {
        assert_eq!(script.ask("incr a")["ok"], true);
    }
}

#[test]
fn mistakes_on_the_command_line_are_named() {
    let mut nodes = Nodes::start(2);
    let list = nodes.list(&[1, 2]);

    let error = error_of(nodes.command_of(1));
    assert!(error.contains("another process uses n1"), "{error}");
    let error = error_of(nodes.command(&["1", &list, "other"]));
    assert!(error.contains("cannot listen at"), "{error}");

    nodes.kill(1);
    let mistakes: [(&[&str], &str); 8] = [
        (&["--help"], "usage: mini-raftd ID"),
        (&["n1", &list, "n1"], "invalid node ID \"n1\""),
        (&["1", "127.0.0.1:1", "n1"], "usage: mini-raftd ID"),
        (&["1", "1=127.0.0.1", "n1"], "usage: mini-raftd ID"),
        (&["1", &nodes.list(&[1, 1]), "n1"], "node 1 is listed twice"),
        (&["3", &list, "n3"], "no address for n3"),
        (&["2", &list, "n1"], "belongs to n1"),
        (&["1", &nodes.list(&[1]), "n1"], "its members cannot change"),
    ];
    for (arguments, cause) in mistakes {
        let error = error_of(nodes.command(arguments));
        assert!(error.contains(cause), "{arguments:?}: {error}");
    }

    assert!(!nodes.path("n3").exists(), "a mistyped ID claims no folder");

    nodes.start_nodes(&[1]);
    nodes.ctl(&[1]).run(&["set", "unharmed", "1"]).done();
}

#[test]
fn the_session_in_the_readme_works() {
    let readme = include_str!("../../../crates/mini-raftd/README.md");
    let (_, block) = readme.split_once("```sh\ncargo build -p mini-raftd -p raftctl\n").unwrap();
    let (block, _) = block.split_once("```").unwrap();

    let ports = Ports::reserve().unwrap();
    let script =
        ALL.iter().fold(block.to_owned(), |text, id| text.replace(&format!("127.0.0.1:710{id}"), &ports.address(*id)));
    let [server, client] = [mini_raftd(), &programs().raftctl].map(|program| program.parent().unwrap().display());

    let folder = folder();
    let mut bash = bound_to_us("bash".as_ref());
    bash.args(["-c", &script]).current_dir(folder.path()).stdin(Stdio::null());
    bash.env("PATH", format!("{server}:{client}:/usr/bin:/bin"))
        .env("RAFTCTL_TIMEOUT", format!("{}s", PATIENCE.as_secs()));
    let output = bash.output().unwrap();

    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("leader") && text.lines().any(|line| line == "blue"), "{output:?}");
}
