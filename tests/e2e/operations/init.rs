//! `raftd init`.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use raftd_local::{Ports, Process};
use raftd_tests::programs::{folder, output_of, programs};
use raftd_tests::raftd;

fn init(root: &Path, flags: &str) -> Command {
    let mut command = raftd();
    command.arg("init").arg(root).args(flags.split_whitespace());
    command
}

fn files_in(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = folder.read_dir().unwrap().map(|entry| entry.unwrap().path());
    let read =
        |path: PathBuf| if path.is_dir() { files_in(&path) } else { [(path.clone(), fs::read(path).unwrap())].into() };
    paths.flat_map(read).collect()
}

/// Starts a node from a copy of its folder, in another working directory.
fn start_copy(root: &Path, id: u64) -> Process {
    let copy = root.with_file_name(format!("machine-{id}"));
    output_of(Command::new("cp").arg("-r").arg(root.join(id.to_string())).arg(&copy));
    let mut command = raftd();
    command.arg("--config").arg(copy.join("raftd.toml")).env("RUST_LOG", "error");
    Process::start(command.stdout(Stdio::null())).unwrap()
}

fn as_client(folder: &Path, line: &str) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!(r#". "$0/env" && "$1" --timeout 60s {line}"#)]).arg(folder).arg(&programs().raftctl);
    shell
}

#[test]
fn copied_folders_form_a_secured_cluster_that_grows_with_renewed_certificates() {
    let home = folder();
    let ports = Ports::reserve().unwrap();
    let root = home.path().join("the team's $cluster");
    let as_root = |line: &str| output_of(&mut as_client(&root.join("admin"), line));
    output_of(&mut init(&root, &format!("--nodes {},{}", ports.address(1), ports.address(2))));
    let _founders = [1, 2].map(|id| start_copy(&root, id));
    as_root("set color green");

    let advice = output_of(&mut init(&root, &format!("--add-node {}", ports.address(3))));
    output_of(&mut init(&root, "--add-client app"));
    output_of(&mut init(&root, "--renew"));
    let _added = start_copy(&root, 3);
    let members = as_root(advice.split_once("raftctl ").unwrap().1);
    assert!(members.starts_with("voters 1, 2, 3;"), "{members}");

    as_root("user add app --no-password");
    let mut read = as_client(&root.join("clients/app"), "get color");
    assert_eq!(read.output().unwrap().status.code(), Some(5));
    as_root("user grant app root");
    assert!(output_of(&mut read).contains("green"));
    assert!(as_root(r#"--user root --password-file "$0/../ca/root-password" get color"#).contains("green"));
}

#[test]
fn files_are_valid_and_private_and_a_renewal_changes_only_certificates() {
    let home = folder();
    let root = home.path();
    output_of(&mut init(root, "--nodes db1.example,10.0.0.2:7002,[2001:db8::3] --names *.db.example,10.0.0.9"));
    output_of(&mut init(root, "--add-node db4.example"));
    output_of(&mut init(root, "--add-client app"));
    let before = files_in(root);
    output_of(&mut init(root, "--renew"));

    let ca_keys = ["ca/ca-key.pem", "ca/peer-ca-key.pem"].map(|name| fs::read(root.join(name)).unwrap());
    for (path, content) in files_in(root) {
        let is_certificate = ["server.pem", "peer.pem", "client.pem"].iter().any(|name| path.ends_with(name));
        assert_eq!(content != before[&path], is_certificate, "{path:?}");
        assert_eq!(path.metadata().unwrap().mode() & 0o077, 0, "{path:?}");
        assert!(!ca_keys.contains(&content) || path.starts_with(root.join("ca")), "{path:?}");
        if path.ends_with("raftd.toml") {
            let checked = output_of(raftd().args(["--check-config", "--config"]).arg(&path));
            assert!(!checked.contains("warning"), "{checked}");
        }
    }
}

#[test]
fn a_mistake_is_named_and_changes_nothing() {
    let home = folder();
    let root = home.path();
    let refuses = |flags: &str, words: &str| {
        let before = (files_in(root), root.read_dir().unwrap().count());
        let output = init(root, flags).output().unwrap();
        assert!(
            output.status.code() == Some(2) && String::from_utf8_lossy(&output.stderr).contains(words),
            "{output:?}"
        );
        assert!((files_in(root), root.read_dir().unwrap().count()) == before, "{flags}");
    };
    refuses("", "--nodes");
    refuses("--renew", "name a directory that");
    refuses("--nodes a,a:7001", "a:7001");
    refuses("--nodes a,,b", "--nodes");
    refuses("--nodes 0.0.0.0", "0.0.0.0");
    refuses("--nodes ::1", "brackets");
    refuses("--nodes a --names b:1", "without a port");

    output_of(&mut init(root, "--nodes a"));
    refuses("--nodes b", "already exists");
    refuses("--add-node a", "is node 1");
    refuses("--add-client ../1", "letters, digits");
    refuses("--renew --names b", "cannot be used with");
    fs::remove_dir_all(root.join("1")).unwrap();
    refuses("--nodes b,c", "already exists");
    fs::copy(root.join("ca/peer-ca.pem"), root.join("ca/ca.pem")).unwrap();
    refuses("--renew", "did not make it");
}
