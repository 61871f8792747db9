//! `export` and `import file`.

use std::io::Read;
use std::process::Command;

use raftd_local::skips::has_or_skips;
use raftd_tests::programs::output_of;
use raftd_tests::shorthand::{done, ended, text};
use raftd_tests::{Answer, Cluster, Ctl};
use serde_json::{Value, json};

use crate::security::users::{password_file, user};

#[track_caller]
fn export(ctl: &Ctl, flags: &[&str]) -> String {
    let answer = ctl.run(&[&["export"], flags].concat());
    let report: Value = serde_json::from_str(&answer.stderr).unwrap();
    assert_eq!((answer.code, &report["keys"]), (0, &json!(answer.text().lines().count())), "{report}");
    answer.text()
}

fn import(ctl: &Ctl, flags: &[&str], file: &[u8]) -> Answer {
    ctl.run_with_input(&[&["import", "file", "-"], flags].concat(), file)
}

/// Each key with its time left, in hours.
fn hours_left(export: &str) -> Vec<String> {
    let of = |line: Value| {
        format!("{} {:?}", line["key"].as_str().unwrap(), line["ttl_ms"].as_u64().map(|ms| ms.div_ceil(3_600_000)))
    };
    export.lines().map(|line| of(serde_json::from_str(line).unwrap())).collect()
}

#[test]
fn another_cluster_gets_the_same_bytes_from_an_export_or_a_backup() {
    let (source, target) = (Cluster::start(1), Cluster::start(3));
    let (ctl, other) = (source.ctl().with("--timeout", "60s"), target.ctl().with("--timeout", "60s"));
    let many: String =
        (0..12_000).map(|number| format!("{{\"key\":\"many/{number:05}\",\"value\":\"{number}\"}}\n")).collect();
    import(&ctl, &[], many.as_bytes()).done();
    text(&ctl, "set $'odd/\\xff\\x00' $'\\xfe'\nset 'odd/\"ä' $'\\r\\n\\x00'\nset odd/empty ''");
    ctl.run_with_input(&["set", "large", "-"], &vec![1; kv_store::ops::MAX_PUT_BYTES]).done();
    let odd = "{\"key\":\"odd/\\\"ä\",\"value\":\"\\r\\n\\u0000\"}\n{\"key\":\"odd/empty\",\"value\":\"\"}\n{\"key_b64\":\"b2RkL/8A\",\"value_b64\":\"/g==\"}\n";
    assert_eq!([export(&ctl, &["--prefix", "odd/"]), export(&ctl, &["--prefix", "many/"])], [odd, &many]);

    let (all, backup) = (export(&ctl, &[]), source.folder().join("monday.raftd").display().to_string());
    let revision = ctl.run(&["backup", &backup]).done()["revision"].to_string();
    done(&ctl, "del --all");
    assert!(export(&ctl, &["--rev", &revision]) == all);
    assert_eq!(import(&other, &[], all.as_bytes()).done()["keys"], 12_004);
    assert!(export(&other, &[]) == all);

    let offline = Ctl::new("127.0.0.1:1").with("--user", "nobody");
    assert!(export(&offline, &["--from-backup", &backup]) == all);
    assert_eq!(export(&offline, &["--from-backup", &backup, "--prefix", "many/"]), many);
    let mut bytes = std::fs::read(&backup).unwrap();
    assert_eq!(offline.run_with_input(&["export", "--from-backup", "-", "--prefix", "odd/"], &bytes).text(), odd);
    *bytes.last_mut().unwrap() ^= 1;
    for damaged in [&bytes[..], &bytes[..bytes.len() / 2], odd.as_bytes()] {
        let refused = offline.run_with_input(&["export", "--from-backup", "-"], damaged);
        assert!(refused.code == 2 && refused.stderr.contains("not an intact backup"), "{}", refused.stderr);
        let imported = import(&ctl, &[], &refused.stdout);
        assert!(
            imported.code == 2 && imported.text().contains("line 1: the export that wrote this file has failed"),
            "{imported:?}"
        );
    }
}

#[test]
fn keys_keep_the_time_that_they_have_left() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    text(
        &ctl,
        "lease grant 3h --id 7f\nset gone 1 --ttl 1h\nset held 1 --lease 7f\nset plain 1\nset renewed 1 --ttl 2h",
    );
    let backup = cluster.folder().join("monday.raftd").display().to_string();
    let revision = ctl.run(&["backup", &backup]).done()["revision"].to_string();
    assert_eq!(
        hours_left(&export(&ctl, &["--from-backup", &backup])),
        ["gone Some(1)", "held Some(3)", "plain None", "renewed Some(2)"]
    );
    text(&ctl, "del gone\nset renewed 2 --ttl 4h");
    let past = export(&ctl, &["--rev", &revision]);
    assert_eq!(hours_left(&past), ["gone Some(0)", "held Some(3)", "plain None", "renewed Some(4)"]);
    let imported = import(&ctl, &["--replace"], past.as_bytes()).done();
    assert_eq!([&imported["deleted"], &imported["keys"], &imported["expired"]], [3, 3, 1]);
    assert_eq!(hours_left(&export(&ctl, &[])), hours_left(&past)[1..]);
}

#[test]
fn a_file_is_checked_to_its_end_before_anything_is_written() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    done(&ctl, "set kept 1");
    let good = "{\"key\":\"a\",\"value\":\"1\"}\n".repeat(30_000);
    for (file, wanted) in [
        (good.clone() + "{\"key\":\"b\"}\n", "standard input: line 30001: \"value\" is missing; nothing was imported"),
        (good.clone() + "{\"key\":\"b\",\"val", "line 30001: the object does not end"),
        (format!("{{\"key\":\"b\",\"value\":\"{}\"}}", "v".repeat(2 << 20)), "line 1: the value"),
        ("key,value\na,1\n".to_owned(), "line 1: expected an object"),
        (String::new(), "it is empty"),
        ("[]".to_owned(), "--replace would only delete"),
    ] {
        let refused = import(&ctl, &["--replace"], file.as_bytes());
        assert!(refused.code == 2 && refused.json()["message"].as_str().unwrap().contains(wanted), "{refused:?}");
    }
    let rehearsed = import(&ctl, &["--dry-run", "--replace"], good.as_bytes()).done();
    assert_eq!([&rehearsed["keys"], &rehearsed["deleted"]], [30_000, 1]);
    assert!(
        ended(&ctl, "import file no-such-file", 2)["message"]
            .as_str()
            .unwrap()
            .starts_with("no-such-file: No such file")
    );
    assert_eq!(done(&ctl, "count")["revision"], 1);
}

#[test]
fn files_of_windows_and_of_consul_are_imported() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    let (ours, path) = ("{\"key\":\"c/ä\",\"value\":\"🦀\"}\n", cluster.folder().join("keys.json"));
    let consul = r#"[{"key": "c/ä", "flags": 0, "value": "8J+mgA=="}, {"key": "elsewhere", "flags": 7, "value": ""}]"#;
    for text in
        [ours, consul].into_iter().flat_map(|text| [text.to_owned(), format!("\u{feff}{}", text.replace('\n', "\r\n"))])
    {
        let marked = format!("\u{feff}{}", text.trim_start_matches('\u{feff}'));
        let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect();
        for file in [text.clone().into_bytes(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
            std::fs::write(&path, file).unwrap();
            ctl.run(&["import", "file", path.to_str().unwrap(), "--prefix", "c/", "--replace"]).done();
            assert_eq!(export(&ctl, &[]), ours, "{text}");
        }
    }

    std::fs::write(&path, Vec::from_iter(ours.encode_utf16().flat_map(u16::to_le_bytes))).unwrap();
    let refusal = ctl.run(&["import", "file", path.to_str().unwrap()]).json();
    assert!(refusal["message"].as_str().unwrap().contains("save it as UTF-8"), "{refusal}");
}

#[test]
fn what_etcdctl_prints_is_imported_and_what_is_left_out_is_named() {
    if !has_or_skips("etcdctl") {
        return;
    }
    let (source, target) = (Cluster::start(1), Cluster::start(1));
    text(&source.ctl(), "set app/color green\nset app/empty ''\nset app/lock mine --ttl 1h\nset other 1");
    let printed = |flags: &[&str]| {
        let mut etcdctl = Command::new("etcdctl");
        etcdctl.args(["--endpoints", &source.address(1), "get", "", "--prefix", "-w", "json"]).args(flags);
        output_of(&mut etcdctl).into_bytes()
    };

    let imported = import(&target.ctl().with("--output", "text"), &["--prefix", "app/"], &printed(&[]));
    assert_eq!(
        export(&target.ctl(), &[]),
        "{\"key\":\"app/color\",\"value\":\"green\"}\n{\"key\":\"app/empty\",\"value\":\"\"}\n"
    );
    assert_eq!(imported.code, 1, "a key with a lease is missing");
    for note in ["skipped 1 key outside --prefix", "skipped 1 key with a lease", "no value for 1 key"] {
        assert!(imported.stderr.contains(note), "{imported:?}");
    }

    for (flag, advice) in [("--keys-only", "without --keys-only"), ("--limit=1", "without --limit")] {
        let refused = import(&target.ctl(), &[], &printed(&[flag]));
        assert!(refused.code == 2 && refused.text().contains(advice), "{refused:?}");
    }
    for flag in ["--replace", "--merge"] {
        let refused = import(&target.ctl(), &[flag, "--prefix", "app/color"], &printed(&["--keys-only"]));
        assert!(refused.code == 2 && refused.text().contains("without --keys-only"), "{refused:?}");
    }
}

#[test]
fn existing_keys_can_be_kept_and_namespaces_of_consul_do_not_mix() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    text(&ctl, "set a new");
    let file = |namespace| {
        let second =
            format!(r#"{{"key":"b","flags":0,"value":"b2xk","namespace":"{namespace}","partition":"default"}}"#);
        format!(r#"[{{"key":"a","flags":0,"value":"b2xk"}},{second}]"#).into_bytes()
    };
    assert!(import(&ctl, &[], &file("other")).text().contains("export one at a time"));
    assert_eq!(import(&ctl, &["--keep-existing"], &file("default")).done()["kept"], 1);
    assert_eq!(text(&ctl, "get a\nget b"), "new\nold\n");
}

/// A line for each key, with a value of so many bytes.
fn file_of(keys: &[&str], value_bytes: usize) -> Vec<u8> {
    let line = |key| json!({"key": key, "value": "v".repeat(value_bytes)}).to_string() + "\n";
    keys.iter().map(line).collect::<String>().into_bytes()
}

/// Checks that the import and its dry run fail alike, and change nothing.
#[track_caller]
fn assert_refused(ctl: &Ctl, flags: &[&str], file: &[u8], error: &str) {
    let revision = || done(ctl, "count app/")["revision"].clone();
    let before = revision();
    for flags in [flags, &[flags, &["--dry-run"]].concat()] {
        let answer = import(ctl, flags, file).json();
        assert_eq!([&answer["error"], &answer["maybe_applied"]], [&json!(error), &json!(false)], "{answer}");
    }
    assert_eq!(revision(), before);
}

#[test]
fn an_export_that_is_killed_is_not_imported() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    // Lines of 64 bytes, so that one ends wherever a pipe is full.
    let keys = Vec::from_iter((0..20_000).map(|number| format!("{number:05}")));
    let file = file_of(&Vec::from_iter(keys.iter().map(String::as_str)), 37);
    assert_eq!(file.len(), 64 * keys.len());
    import(&ctl, &[], &file).done();

    let mut export = ctl.command(&["export"]).spawn().unwrap();
    let mut pipe = export.stdout.take().unwrap();
    let mut written = vec![0; 64];
    pipe.read_exact(&mut written).unwrap();
    export.kill().unwrap();
    export.wait().unwrap();
    pipe.read_to_end(&mut written).unwrap();

    for cut in [&written[..], b""] {
        assert_refused(&ctl, &[], cut, "usage");
        assert_refused(&ctl, &["--replace"], cut, "usage");
    }
}

#[test]
fn keys_that_differ_are_overwritten_only_on_request_and_a_dry_run_counts_alike() {
    let cluster = Cluster::start(1);
    let ctl = cluster.ctl();
    text(&ctl, "set equal v\nset newer 2\nset expiring v --ttl 1h\nlease grant 1h --id 7f\nset held v --lease 7f");

    assert_refused(&ctl, &[], &file_of(&["new", "newer"], 1), "conflict");
    assert_refused(&ctl, &[], &file_of(&["expiring"], 1), "conflict");
    assert_refused(&ctl, &[], br#"{"key":"held","value":"v","ttl_ms":5000}"#, "conflict");
    assert_eq!(import(&ctl, &[], &file_of(&["new", "equal"], 1)).done()["keys"], 2);

    let file = file_of(&["newer", "equal", "absent"], 1);
    for (flag, expected) in [("--keep-existing", [1, 2, 0, 0]), ("--merge", [3, 0, 1, 0]), ("--replace", [3, 0, 0, 6])]
    {
        for flags in [&[flag, "--dry-run"][..], &[flag]] {
            let report = import(&ctl, flags, &file).done();
            assert_eq!(["keys", "kept", "overwritten", "deleted"].map(|count| &report[count]), expected, "{report}");
        }
    }
}

#[test]
fn a_file_that_the_cluster_cannot_take_deletes_nothing() {
    let cluster = Cluster::start_with(1, &["--quota-bytes", "100KiB", "--max-value-bytes", "40KiB"]);
    let ctl = cluster.ctl();
    import(&ctl, &[], &file_of(&["app/1", "app/2", "other"], 30_000)).done();

    let replace = ["--replace", "--prefix", "app/"];
    assert_refused(&ctl, &replace, &file_of(&["app/a", "app/b", "app/c"], 30_000), "no_space");
    assert_refused(&ctl, &[], &file_of(&["app/a"], 30_000), "no_space");
    assert_refused(&ctl, &replace, &file_of(&["app/a"], 50_000), "too_large");

    // What is deleted or overwritten makes room.
    import(&ctl, &replace, &file_of(&["app/a", "app/b"], 30_000)).done();
    import(&ctl, &["--merge"], &file_of(&["app/a", "app/b"], 31_000)).done();
}

#[test]
fn rights_are_checked_before_the_first_write() {
    let cluster = Cluster::start(1);
    let [alice, root] = ["alice", "root"].map(|name| format!("--new-password-file {}", password_file(&cluster, name)));
    let script = format!(
        "set app/old 1\nuser add alice {alice} --readwrite app/,web/\nrole grant alice write --prefix blind/\nauth enable {root}"
    );
    text(&cluster.ctl(), &script);
    let alice = user(&cluster, "alice");

    // The forbidden key is not in the first transaction.
    let file = [file_of(&["app/1", "app/2"], 900_000), file_of(&["other"], 1), file_of(&["web/1"], 1)].concat();
    for flags in [&[][..], &["--merge"], &["--replace"]] {
        assert_refused(&alice, flags, &file, "denied");
    }
    assert_refused(&alice, &[], &file_of(&["app/old", "web/1"], 1), "conflict");
    import(&alice, &[], &file_of(&["app/1", "web/1"], 1)).done();

    let blind = file_of(&["blind/1"], 1);
    assert!(import(&alice, &[], &blind).text().contains("pass --merge"));
    import(&alice, &["--merge"], &blind).done();
    assert_eq!(import(&alice, &["--replace", "--prefix", "blind/"], &blind).done()["deleted"], 1);
}
