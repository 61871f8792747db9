//! `raftd recover` on nodes whose logs have branches: it lists them and uses the chosen one. Like the other tools, it refuses what
//! a later release has written.

#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use bytes::Bytes;
use kv_store::{ClientId, Command as StoreCommand, Envelope, Principal, SessionHeader, Stamp};
use raft_core::{
    ClusterId, ClusterTime, Configuration, Entry, HardState, LogIndex, LogPosition, Member, NodeId, Payload, Term,
    Write, WriteNumber,
};
use raft_storage::{Formation, FsDisk, Options, Storage};
use tempfile::TempDir;

/// Index, term, and the value that the entry sets for the key `k`.
type Line = (u64, u64, &'static str);

const ACKNOWLEDGED: [Line; 5] =
    [(1, 1, "first"), (2, 1, "acknowledged"), (3, 3, "third"), (4, 3, "fourth"), (5, 3, "fifth")];
/// The log of a leader that was cut off.
const DEPOSED: [Line; 3] = [(1, 1, "first"), (2, 2, "deposed"), (3, 2, "unheard")];

fn set(value: &'static str, sequence: u64) -> Bytes {
    let session = SessionHeader {
        client: ClientId(sequence),
        birth: Stamp(0),
        sequence: 1,
        lowest_unanswered: 1,
        deadline: Stamp(1_000_000_000_000),
    };
    let command = StoreCommand::Set { key: "k".into(), value: value.into(), if_absent: false };
    Envelope { session, principal: Principal::default(), command }.encode()
}

/// The directories of three stopped nodes of one cluster with these logs.
fn stopped(folder: &TempDir, logs: [&[Line]; 3]) -> Vec<PathBuf> {
    let paths: Vec<PathBuf> = (1..=3).map(|id| folder.path().join(format!("n{id}"))).collect();
    let open = |(path, id): (&PathBuf, u64)| {
        Storage::open(FsDisk::open(path).unwrap(), Options::new(NodeId::new(id).unwrap())).unwrap().0
    };
    let mut storages: Vec<Storage<FsDisk>> = paths.iter().zip(1..).map(open).collect();
    let members = storages.iter().map(|storage| {
        let identity = storage.identity();
        (identity.node, Member { disk: identity.disk, address: identity.node.as_u64().to_string() })
    });
    let configuration = Configuration::of_voters(members.collect::<Vec<_>>());
    for (storage, log) in storages.iter_mut().zip(logs) {
        let formation = Formation { cluster: ClusterId(7), configuration: configuration.clone(), formed: true };
        storage.write_formation(formation).unwrap();
        for (number, &(index, term, value)) in (1..).zip(log) {
            let entry = Entry {
                position: LogPosition::new(Term(term), LogIndex(index)),
                stamp: ClusterTime(index),
                payload: Payload::Command(set(value, index + 10 * term)),
            };
            let hard_state = Some(HardState { term: Term(term), voted_for: None, floor: None });
            let write = Write {
                number: WriteNumber(number),
                hard_state,
                restart_after: None,
                truncate_from: None,
                entries: vec![entry],
            };
            storage.append(&[write]).unwrap();
        }
    }
    paths
}

/// Flips a bit of the entry that wrote `value`.
fn damage(data: &Path, value: &str) {
    let log = data.join("log-00000000000000000001");
    let mut bytes = fs::read(&log).unwrap();
    let at = bytes.windows(value.len()).position(|window| window == value.as_bytes()).unwrap();
    bytes[at] ^= 1;
    fs::write(log, bytes).unwrap();
}

/// Exit status, standard output and standard error.
fn recover(paths: &[PathBuf], more: &[&str]) -> (i32, String, String) {
    let directories = paths.iter().flat_map(|path| ["--data-dir", path.to_str().unwrap()]);
    let mut command = Command::new(env!("CARGO_BIN_EXE_raftd"));
    let output = command.arg("recover").args(directories).args(more).env_remove("RUST_LOG").output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
}

fn value_in(data: &Path) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_raftd"));
    let output = command.args(["replay", "--data-dir"]).arg(data).args(["get", "k"]).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

/// Both nodes that had the decisive entry 3@3 have lost it.
#[test]
fn the_operator_chooses_between_branches_that_may_both_be_acknowledged() {
    let folder = TempDir::new().unwrap();
    let paths = stopped(&folder, [&ACKNOWLEDGED, &DEPOSED, &ACKNOWLEDGED]);
    damage(&paths[0], "third");
    ["third", "fourth", "fifth"].into_iter().for_each(|value| damage(&paths[2], value));

    let (code, survey, _) = recover(&paths, &[]);
    assert_eq!(code, 0);
    for line in [
        "\nAfter entry 1 the nodes hold different branches",
        "\n  --branch 3@2: entries 2 to 3 of term 2, on 1 of 3 nodes (2)\n      revision=3 keys=1 hash=",
        "\n  --branch 2@1: entry 2 of term 1, on 2 of 3 nodes (1, 3)\n      revision=2 keys=1 hash=",
        "Nothing was changed.",
    ] {
        assert!(survey.contains(line), "{line:?} in {survey}");
    }

    let into = folder.path().join("n7");
    let begin = ["--yes", "--into", into.to_str().unwrap(), "--id", "7", "--cluster", "7=127.0.0.1:7007"];
    let (code, _, error) = recover(&paths, &begin);
    assert_eq!(code, 2);
    assert!(error.contains("choose one with --branch"), "{error}");
    let (code, _, error) = recover(&paths, &["--branch", "5@3"]);
    assert_eq!(code, 2);
    assert!(error.contains("--branch 5@3: no branch ends there; choose 3@2 or 2@1"), "{error}");
    assert!(!into.exists());

    let (code, shown, _) = recover(&paths, &["--branch", "3@2"]);
    assert_eq!(code, 0);
    assert!(shown.contains("\nindex=2 term=2 ") && shown.contains("value=\"unheard\""), "{shown}");
    assert!(!shown.contains("\nindex=1 "), "{shown}");
    assert!(shown.contains("--branch 3@2 --yes --into NEWDIR"), "{shown}");

    let (code, begun, error) = recover(&paths, &[&["--branch", "2@1"], &begin[..]].concat());
    assert_eq!(code, 0, "{error}");
    assert!(begun.contains("COULD BE LOST: entries 3 to 5"), "{begun}");
    assert!(value_in(&into).contains("acknowledged"), "{}", value_in(&into));
}

/// The nodes have lost different entries, and together they show that 3@3 followed 2@1.
#[test]
fn an_overwritten_branch_is_not_offered() {
    let folder = TempDir::new().unwrap();
    let paths = stopped(&folder, [&ACKNOWLEDGED, &DEPOSED, &ACKNOWLEDGED]);
    damage(&paths[0], "fourth");
    damage(&paths[2], "acknowledged");
    let (code, survey, _) = recover(&paths, &[]);
    assert_eq!(code, 0);
    assert!(survey.contains("together they hold everything up to entry 5@3: revision=5 keys=1 "), "{survey}");
    assert!(survey.contains("no entry is known to be missing"), "{survey}");
    assert!(!survey.contains("--branch"), "{survey}");
}

/// Appends the entry by which a later release raises the feature level.
fn raise_level_beyond_ours(data: &Path) {
    let (mut storage, recovered) =
        Storage::open(FsDisk::open(data).unwrap(), Options::new(NodeId::new(1).unwrap())).unwrap();
    let configuration = storage.formation().unwrap().configuration.clone();
    let last = recovered.entries.last().unwrap();

    let entry = Entry {
        position: LogPosition::new(last.position.term, last.position.index.next()),
        stamp: last.stamp,
        payload: Payload::Configuration(configuration.with_feature_level(kv_store::FEATURE_LEVEL + 1)),
    };
    let write = Write {
        number: WriteNumber(1),
        hard_state: None,
        restart_after: None,
        truncate_from: None,
        entries: vec![entry],
    };
    storage.append(&[write]).unwrap();
}

#[track_caller]
fn check_refused(tool: &[&str], path: &Path, code: i32, reason: &str) {
    let output = Command::new(env!("CARGO_BIN_EXE_raftd")).args(tool).arg(path).output().unwrap();
    let error = String::from_utf8(output.stderr).unwrap();

    assert_eq!((output.status.code(), &*output.stdout), (Some(code), &[][..]), "{tool:?}: {error}");
    assert!(error.contains(reason) && !error.contains("corrupt"), "{tool:?}: {error}");
}

#[test]
fn no_tool_reads_what_a_later_release_has_written() {
    let folder = TempDir::new().unwrap();
    let paths = stopped(&folder, [&ACKNOWLEDGED; 3]);
    let (of_level, of_format) = (&paths[0], &paths[1]);
    let level = format!("has feature level {}, this program supports", kv_store::FEATURE_LEVEL + 1);

    raise_level_beyond_ours(of_level);
    let segment = of_format.join("log-00000000000000000001");
    let mut bytes = fs::read(&segment).unwrap();
    bytes[8] = 9;
    let checksum = crc32c::crc32c(&bytes[..508]);
    bytes[508..512].copy_from_slice(&checksum.to_le_bytes());
    fs::write(segment, bytes).unwrap();

    for tool in ["log", "replay", "verify", "recover"] {
        check_refused(&[tool, "--data-dir"], of_level, 3, &level);
        check_refused(&[tool, "--data-dir"], of_format, 3, "has format version 9");
    }

    fs::remove_file(of_level.join("hard-state")).unwrap();
    check_refused(&["recover", "--data-dir"], of_level, 3, &level);

    let (backup, new) = (folder.path().join("backup"), folder.path().join("new"));
    fs::write(&backup, [kv_store::SNAPSHOT_VERSION + 1; 100]).unwrap();
    let restore =
        ["restore", "--data-dir", new.to_str().unwrap(), "--id", "1", "--cluster", "1=127.0.0.1:7001", "--from"];
    check_refused(&restore, &backup, 4, "upgrade this server");
    assert!(!new.exists());
}
