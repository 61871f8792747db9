//! `history` and `revert`.

use std::io::{BufRead, BufReader};

use raftd_tests::shorthand::{done, ended, text};
use raftd_tests::{Cluster, Ctl};
use serde_json::{Value, json};

use super::set;

/// Runs a command that prints several lines of JSON.
fn lines(ctl: &Ctl, line: &str) -> Vec<Value> {
    let answer = ctl.run(&line.split(' ').collect::<Vec<_>>());
    answer.text().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn export(ctl: &Ctl) -> String {
    ctl.run(&["export"]).text()
}

#[test]
fn history_lists_changes_with_their_ages_and_ends() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    text(&ctl, "set c/a 1\nset c/b 2\nset other 3\nset c/a 4\ndel --prefix c/");
    let changes = |line| {
        let mut all = lines(&ctl, line);
        let end = all.pop().unwrap();
        let change = |one: &Value| {
            format!("{} {} {} {}", one["revision"], one["key"], one["value"], one["age_ms"].is_u64()).replace('"', "")
        };
        (all.iter().map(change).collect::<Vec<_>>().join(", "), end["more"] == true)
    };
    assert_eq!(changes("history c/a"), ("5 c/a null true, 4 c/a 4 true, 1 c/a 1 true".to_owned(), false));
    assert_eq!(changes("history --prefix c/ --limit 1"), ("5 c/a null true".to_owned(), true));
    assert_eq!(
        changes("history --prefix c/b --limit 2 --keys"),
        ("5 c/b null true, 2 c/b null true".to_owned(), false)
    );
    assert_eq!(changes("history --prefix c/ --rev 3"), ("2 c/b 2 true, 1 c/a 1 true".to_owned(), false));
    done(&ctl, "compact 5");
    assert_eq!(changes("history c/a"), ("5 c/a null true, 4 c/a 4 false".to_owned(), false));
    assert_eq!(ended(&ctl, "history absent", 1)["oldest"], 5);
}

#[test]
fn revert_puts_back_what_was_changed_deleted_or_created_in_one_revision() {
    let cluster = Cluster::start(3);
    let ctl = cluster.ctl();
    text(&ctl, "set c/changed 1\nset c/deleted $'\\xff'\nset c/same 1\nset outside 1");
    let good = export(&ctl).replace(r#""outside","value":"1""#, r#""outside","value":"2""#);
    text(&ctl, "set c/changed 2\ndel c/deleted\nset c/new 1\nset c/same 1\nset outside 2");
    let bad = export(&ctl);
    let report = |is_dry_run, revision| json!({"ok": true, "op": "revert", "dry_run": is_dry_run, "to": 4, "set": 2, "deleted": 1, "changed": 0, "expired": 0, "revision": revision});
    let steps = [
        json!({"event": "set", "key": "c/changed", "value": "1"}),
        json!({"event": "set", "key": "c/deleted", "value_b64": "/w=="}),
        json!({"event": "del", "key": "c/new"}),
        report(true, 9),
    ];
    assert_eq!((lines(&ctl, "revert --prefix c/ --to 4 --dry-run"), export(&ctl)), (steps.to_vec(), bad.clone()));
    assert_eq!((done(&ctl, "revert --prefix c/ --to 4"), export(&ctl)), (report(false, 10), good));
    assert_eq!(text(&ctl, "revert --prefix c/ --ago 0s"), "nothing to revert to revision 10\n");
    done(&ctl, "revert --all --to 9");
    assert_eq!(export(&ctl), bad);
    done(&ctl, "compact 9");
    assert_eq!(
        [&ended(&ctl, "revert c/new --to 4", 6)["oldest"], &ended(&ctl, "revert c/new --ago 9h", 6)["error"]],
        [&json!(9), &json!("compacted")]
    );
    assert_eq!(ended(&ctl, "revert c/new --to 99", 2)["maybe_applied"], false);
}

#[test]
fn revert_makes_no_key_immortal() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    text(
        &ctl,
        "lease grant 1h --id 7f\nlease grant 1h --id 80\nset held 1 --lease 7f\nset ended 1 --lease 80\nset own 1 --ttl 1h",
    );
    let good = done(&ctl, "set renewed 1 --ttl 1h")["revision"].clone();
    text(&ctl, "del held\nlease revoke 80\ndel own\nset renewed 2 --ttl 1h");
    let reverted = ended(&ctl, &format!("revert --all --to {good}"), 1);
    assert_eq!([&reverted["set"], &reverted["expired"]], [2, 2]);
    assert_eq!(done(&ctl, "get held")["lease"], super::LEASE);
    assert_eq!(done(&ctl, &format!("revert --all --to {good} --ttl 2h"))["set"], 2);
    for key in ["held", "ended", "own", "renewed"] {
        let got = done(&ctl, &format!("get {key}"));
        assert!(got["value"] == "1" && got["expires_in_ms"].is_u64(), "{got}");
    }
}

/// Its plan is more than a pipe holds, so the command waits for its reader before it writes.
#[test]
fn a_large_revert_leaves_alone_what_has_changed_since_it_looked() {
    for flags in
        [&[][..], &["--max-feature-level", "3"], &["--max-request-bytes", "64KiB", "--max-value-bytes", "1KiB"]]
    {
        let cluster = Cluster::start_with(1, flags);
        let ctl = cluster.ctl().with("--timeout", "60s");
        let long = |number| format!("a/{number:02}{}", "k".repeat(4_000));
        let keys = (0..20).map(long).chain((0..11_000).map(|number| format!("b/{number:05}")));
        let file: String = keys.map(|key| json!({"key": key, "value": "good"}).to_string()).collect();
        let good = ctl.run_with_input(&["import", "file", "-"], file.as_bytes()).done()["revision"].to_string();
        text(&ctl, "del --prefix a/\ndel --prefix b/\nset c/new 1");

        let mut revert =
            ctl.clone().with("--output", "text").command(&["revert", "--all", "--to", &good]).spawn().unwrap();
        let mut plan = BufReader::with_capacity(16, revert.stdout.take().unwrap());
        assert!(plan.fill_buf().unwrap().starts_with(b"set a/00"));
        ["b/10999", "c/new"].into_iter().for_each(|key| _ = set(&ctl, key, "later"));
        let last = plan.lines().last().unwrap().unwrap();
        let output = revert.wait_with_output().unwrap();
        assert!(last.starts_with("set 11019 and deleted 0, "), "{last} {output:?}");
        assert_eq!(
            (output.status.code(), &*String::from_utf8_lossy(&output.stderr)),
            (Some(1), "left 2 keys alone that changed meanwhile, starting with b/10999\n")
        );
        assert_eq!(text(&ctl, "get b/10998\nget b/10999\nget c/new\ncount"), "good\nlater\nlater\n11021\n");
    }
}
