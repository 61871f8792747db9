//! `history` and `revert`.

use raftd_tests::shorthand::{done, ended, text};
use raftd_tests::{Cluster, Ctl};
use serde_json::{Value, json};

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
    let report = |is_dry_run, revision| json!({"ok": true, "op": "revert", "dry_run": is_dry_run, "to": 4, "set": 2, "deleted": 1, "changed": 0, "expired": 0, "revision": revision, "locks": 0, "earlier": 0});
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

#[test]
fn a_revert_whose_plan_nobody_reads_does_not_report_success() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl().with("--output", "text");
    text(&ctl, "set a 1\ndel a");

    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let status = ctl.command(&["revert", "a", "--to", "1"]).stdout(writer).output().unwrap().status;
    assert_eq!((status.code(), ctl.run(&["get", "a"]).code), (Some(6), 1));
}
