//! Configuration files: the examples that come with raftd, and invalid or unusual ones.

use std::fs;

use raftd_local::cargo::workspace_root;
use raftd_tests::programs::{folder, output_of};
use raftd_tests::raftd;
use rcgen::SanType;

/// Invalid configuration files, and what the error must mention.
const BAD_FILES: &[(&str, &str)] = &[
    ("heartbeat-intervall = \"30ms\"\n", "heartbeat-interval"),
    ("elction_timeout = \"150ms..300ms\"\n", "election"),
    ("id = 1\nid = 2\n", "id"),
    ("id = \"one\"\n", "id"),
    ("id = 0\n", "id"),
    ("id = -1\n", "id"),
    ("id = [1]\n", "id"),
    ("heartbeat_interval = \"-5ms\"\n", "heartbeat"),
    ("heartbeat_interval = \"0ms\"\n", "heartbeat"),
    ("heartbeat_interval = \"99999999999999999999s\"\n", "heartbeat"),
    ("heartbeat_interval = \"30\"\n", "heartbeat"),
    ("heartbeat_interval = \"75ms\"\n", "heartbeat"),
    ("election_timeout = \"300ms..150ms\"\n", "election"),
    ("election_timeout = \"150ms..299ms\"\n", "election"),
    ("election_timeout = \"150ms\"\n", "election"),
    ("segment_size = \"4 XiB\"\n", "segment"),
    ("segment_size = \"99999999999999999999\"\n", "segment"),
    ("listen = \"127.0.0.1:65536\"\n", "65536"),
    ("listen = \"127.0.0.1\"\n", "listen"),
    ("listen = 7001\n", "listen"),
    ("cluster = \"1=127.0.0.1:7001,1=127.0.0.1:7002\"\n", "cluster"),
    ("cluster = \"1=127.0.0.1:7001,2=127.0.0.1:7001\"\n", "127.0.0.1:7001"),
    ("cluster = \"2=127.0.0.1:7002,3=127.0.0.1:7003\"\n", "cluster"),
    ("cluster = \"1=127.0.0.1:0\"\n", "cluster"),
    ("cluster = \"\"\n", "cluster"),
    ("cluster = \"one\"\n", "cluster"),
    ("log_format = \"xml\"\n", "log"),
    ("not toml\n", "raftd.toml:1"),
    ("id = \n", "raftd.toml:1"),
];

#[test]
fn the_error_for_an_invalid_configuration_file_names_the_setting() {
    let folder = folder();
    let path = folder.path().join("raftd.toml");
    for (text, mention) in BAD_FILES {
        fs::write(&path, text).unwrap();
        let mut command = raftd();
        command.arg("--config").arg(&path);
        // All required settings that the file does not have.
        for (key, flag, value) in
            [("id", "--id", "1"), ("listen", "--listen", "127.0.0.1:0"), ("cluster", "--cluster", "1=127.0.0.1:7001")]
        {
            if !text.starts_with(key) {
                command.args([flag, value]);
            }
        }
        let output = command.arg("--data-dir").arg(folder.path().join("data")).output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{text:?}: {error}");
        assert!(error.contains(mention), "{text:?}: the error does not mention {mention}: {error}");
        assert!(output.stdout.is_empty(), "{text:?}");
        assert!(!folder.path().join("data").exists(), "{text:?} created a data directory");
    }
}

#[test]
fn a_configuration_file_may_be_empty_or_have_crlf_but_must_exist() {
    let folder = folder();
    let check = |path: &std::path::Path| {
        let mut command = raftd();
        command.args(["--id", "1", "--listen", "127.0.0.1:0", "--cluster", "1=127.0.0.1:7001", "--check-config"]);
        command.arg("--config").arg(path).arg("--data-dir").arg(folder.path().join("data"));
        let output = command.output().unwrap();
        (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let path = folder.path().join("raftd.toml");
    let (code, error) = check(&path);
    assert_eq!(code, Some(2), "a missing file: {error}");
    assert!(error.contains("raftd.toml"), "{error}");
    let (code, error) = check(folder.path());
    assert_eq!(code, Some(2), "a folder: {error}");
    for valid in ["", "# nothing\r\n", "heartbeat-interval = \"20ms\"\r\nelection_timeout = \"1s..2s\"\r\n"] {
        fs::write(&path, valid).unwrap();
        let (code, error) = check(&path);
        assert_eq!(code, Some(0), "{valid:?}: {error}");
    }
    // A byte-order mark and invalid UTF-8 may be accepted or rejected.
    for odd in [&b"\xEF\xBB\xBFheartbeat_interval = \"20ms\"\n"[..], b"\xFF\xFE\x00"] {
        fs::write(&path, odd).unwrap();
        let (code, error) = check(&path);
        assert!(matches!(code, Some(0 | 2)), "{odd:?}: {error}");
    }
}

#[test]
fn the_settings_of_the_example_are_valid() {
    let folder = folder();
    let here = folder.path().to_str().unwrap();
    let (of_clients, of_peers) = raftd_local::certificates::create(folder.path()).unwrap();
    for (authority, name) in [(of_clients, "server"), (of_peers, "peer")] {
        let of_example = SanType::IpAddress([10, 0, 0, 1].into());
        authority.issue_changed(name, |issued| issued.subject_alt_names = vec![of_example]).unwrap();
    }
    let read = |file: &str| fs::read_to_string(workspace_root().join(file)).unwrap().replace("/etc/raftd", here);

    let example = read("xtask/package/raftd.toml");
    let settings = example.lines().filter(|line| !line.starts_with("# ")).map(|line| line.trim_start_matches('#'));
    fs::write(folder.path().join("raftd.toml"), settings.collect::<Vec<_>>().join("\n")).unwrap();
    let checked = output_of(raftd().current_dir(here).args(["--check-config", "--config", "raftd.toml"]));
    assert!(!checked.contains("warning"), "{checked}");
}
