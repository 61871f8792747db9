//! Values of any size and content.

use raftd_tests::Cluster;
use raftd_tests::noise::noise;
use raftd_tests::shorthand::{done, ended};
use serde_json::json;

#[test]
fn a_large_value_from_standard_input_is_written_and_read_like_any_other() {
    let cluster = Cluster::start(1);
    let (ctl, value) = (cluster.ctl(), vec![b'x'; (3 << 19) + 1]);
    for set in [&["set", "k", "-"][..], &["set", "k", "-", "--large"]] {
        assert_eq!(ctl.run_with_input(set, &value).json()["error"], "too_large");
        ctl.run_with_input(set, &value[1..]).done();
    }
    assert!(ctl.run(&["get", "k", "--raw"]).stdout == value[1..]);
    let once = ctl.run(&["txn", "then get k; set seen 1"]).done();
    assert!(once["results"][0]["value"].as_str().unwrap().as_bytes() == &value[1..]);
    assert_eq!(done(&ctl, "get seen")["version"], 1, "the refused attempt has written nothing");
    assert_eq!(ended(&ctl, "set k v --large --if-absent", 1)["set"], false);
    done(&ctl, "set l v");
    assert_eq!(done(&ctl, "scan --to z")["items"][1]["key"], "l");

    for rest in ["", "incr n"] {
        let twice = ctl.run(&["txn", &format!("then get k; get k; {rest}")]).done();
        assert!(twice["results"][0]["found"] == true && twice["results"][1] == twice["results"][0]);
    }
    assert_eq!(ctl.run(&["txn", "then scan"]).done()["results"][0]["items"][1]["key"], "l");
}

#[test]
fn at_level_3_a_transaction_that_reads_too_much_writes_nothing() {
    let cluster = Cluster::start_with(1, &["--max-feature-level", "3"]);
    let ctl = cluster.ctl();
    ctl.run_with_input(&["set", "k", "-"], &vec![b'x'; 3 << 19]).done();

    assert_eq!(ctl.run(&["txn", "then get k; get k; set seen 1"]).json()["error"], "too_large");
    ended(&ctl, "get seen", 1);
}

/// One line for each command that can write `value`.
fn writes_of(value: &str) -> [String; 3] {
    [format!("set a {value} --ttl 1h"), format!("cas b old {value}"), format!("txn 'then set c {value}'")]
}

#[test]
fn a_script_writes_large_values_without_a_flag() {
    let cluster = Cluster::start(1);
    let (mut script, value) = (cluster.ctl().with_switch("--keep-going").script(), "x".repeat(3 << 19));
    script.ask("set b old --ttl 1h");
    for line in writes_of(&format!("{value}x")) {
        assert_eq!(script.ask(&line)["error"], "too_large");
    }
    for line in writes_of(&value) {
        assert_eq!(script.ask(&line)["ok"], true);
    }
    assert_eq!(script.ask(&format!("set c y{} --if-absent", &value[1..]))["set"], false);
    assert_eq!(script.ask(&format!("cas c old y{}", &value[1..]))["swapped"], false);
    for (key, expires) in [("a", true), ("b", true), ("c", false)] {
        let got = script.ask(&format!("get {key}"));
        assert!(got["value"] == value && got["expires_in_ms"].is_u64() == expires, "{key}");
    }
}

#[test]
fn only_values_over_1_mib_need_feature_level_3() {
    let cluster = Cluster::start_with(1, &["--max-feature-level", "0"]);
    let (mut script, value) = (cluster.ctl().with_switch("--keep-going").script(), "x".repeat(1 << 20));
    for line in writes_of(&value) {
        assert_eq!(script.ask(&line)["ok"], true);
    }
    for line in writes_of(&format!("{value}x")) {
        let message = script.ask(&line)["message"].to_string();
        for part in ["values over 1 MiB", "feature level 3", "node 1 (held)", "raftctl status"] {
            assert!(message.contains(part), "{message}");
        }
    }
}

#[test]
fn values_may_contain_any_bytes() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    for value in
        [&b""[..], b"\0", b"\xFF\xFE", b"\x1b[31mred", b"two\nlines", "\u{e9}\u{1F600}".as_bytes(), &noise(1 << 19)]
    {
        assert_eq!(ctl.run_with_input(&["set", "k", "-"], value).code, 0);
        let raw = ctl.run(&["get", "k", "--raw"]);
        assert_eq!((raw.code, raw.stdout.as_slice()), (0, value));
        let json = ctl.run(&["get", "k"]).done();
        match std::str::from_utf8(value) {
            Ok(text) => assert_eq!(json["value"], json!(text)),
            Err(_) => assert!(json["value_b64"].is_string() && json.get("value").is_none(), "{json}"),
        }
    }
    let mut script = ctl.script();
    assert_eq!(script.ask(r"set $'bin\xFF' $'\x00\x01'")["ok"], json!(true));
    assert_eq!(script.ask(r"set 'quoted key' 'a b'")["ok"], json!(true));
    let scan = script.ask("scan");
    let items = scan["items"].as_array().unwrap();
    assert_eq!(items.len(), 3);
    assert!(items.iter().any(|item| item["key_b64"].is_string()), "{scan}");
    assert_eq!(script.finish(), 0);
}

#[test]
fn json_that_would_lose_its_quotes_in_a_script_is_not_written() {
    let cluster = Cluster::start(1);
    for (value, stored) in [(r#"{"max":1}"#, None), (r#"'{"max":1}'"#, Some(r#"{"max":1}"#))] {
        let answer = cluster.ctl().run_with_input(&[], format!("set limits {value} --ttl 1d").as_bytes());
        assert_eq!(answer.text().contains("single quotes"), stored.is_none(), "{answer:?}");
        assert_eq!(cluster.ctl().run(&["get", "limits"]).json()["value"].as_str(), stored);
    }
}
