//! `raftd init`.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use raftd_local::skips::has_or_skips;
use raftd_local::{Ports, Process};
use raftd_tests::patience::until;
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

    let status_as = |folder, line| as_client(&root.join(folder), line).output().unwrap().status.code().unwrap();
    assert_eq!(status_as("admin", "user add app --no-password --readwrite app/,"), 2);
    as_root("user add app --no-password --readwrite app/,jobs/ --readonly col");
    let lines = ["set app/a 1", "set jobs/a 1", "get color", "set color red", "get other"];
    assert_eq!(lines.map(|line| status_as("clients/app", line)), [0, 0, 0, 5, 5]);
    as_root("role add taken");
    assert_eq!(status_as("admin", "user add taken --no-password --readonly a"), 2);
    assert!(!as_root("user list").contains("taken"));

    let mut on_node = Command::new("bash");
    on_node.current_dir(&home).env("RAFTCTL_TIMEOUT", "60s").arg("-ec");
    on_node.arg(r#". machine-3/raftctl.env; cd /; "$0" get color; "$0" backup - > /dev/null; "$0" status"#);
    on_node.arg(&programs().raftctl);
    let answers = until(|| output_of(&mut on_node), |answers| !answers.contains("unreachable"));
    assert!(answers.contains("green\n"), "{answers}");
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

    let secrets = ["ca-key.pem", "peer-ca-key.pem", "root-password"]
        .map(|name| fs::read_to_string(root.join("ca").join(name)).unwrap());
    for (path, content) in files_in(root) {
        let is_certificate =
            ["server.pem", "peer.pem", "client.pem", "raftctl.pem"].iter().any(|name| path.ends_with(name));
        assert_eq!(content != before[&path], is_certificate, "{path:?}");
        assert_eq!(path.metadata().unwrap().mode() & 0o077, 0, "{path:?}");
        let text = String::from_utf8(content).unwrap();
        if text.contains("PRIVATE KEY") {
            assert_eq!(
                rcgen::KeyPair::from_pem(&text).unwrap().algorithm(),
                &rcgen::PKCS_ECDSA_P256_SHA256,
                "{path:?}"
            );
        }
        assert!(
            !secrets.iter().any(|secret| text.contains(secret.trim())) || path.starts_with(root.join("ca")),
            "{path:?}"
        );
        if path.ends_with("raftd.toml") {
            let checked = output_of(raftd().args(["--check-config", "--config"]).arg(&path));
            assert!(!checked.contains("warning"), "{checked}");
        }
    }
}

#[test]
fn later_nodes_reach_the_clients_files_unless_their_endpoints_were_edited() {
    let home = folder();
    let [admin, app] = ["admin/env", "clients/app/env"].map(|name| home.path().join(name));
    let read = |path| fs::read_to_string(path).unwrap();
    output_of(&mut init(home.path(), "--nodes a"));
    output_of(&mut init(home.path(), "--add-client app"));
    let extended = read(&admin) + "export RAFTCTL_TIMEOUT=9s\n";
    let edited = read(&app).replace("a:7001", "balancer:7001");
    fs::write(&admin, &extended).unwrap();
    fs::write(&app, &edited).unwrap();

    assert!(output_of(&mut init(home.path(), "--add-node b")).contains("app/env, which were edited"));
    assert_eq!([read(&admin), read(&app)], [extended.replace("a:7001", "a:7001,b:7001"), edited]);
}

#[test]
fn names_are_certified_however_they_are_written_and_whenever_they_are_added() {
    if !has_or_skips("openssl") {
        return;
    }
    let home = folder();
    output_of(&mut init(home.path(), "--nodes https://DB1.Example.:7002/ --names Balancer.example."));
    output_of(&mut init(home.path(), "--add-name https://later.example/,[2001:db8::9]"));
    output_of(&mut init(home.path(), "--add-node db2.example."));

    for id in [1, 2] {
        let verify = |flag: &str, name: &str| {
            let flags = ["verify", "-CAfile", "admin/ca.pem", flag, name, &format!("{id}/server.pem")];
            output_of(Command::new("openssl").current_dir(&home).args(flags));
        };
        for name in [&format!("db{id}.example"), "balancer.example", "later.example", "localhost"] {
            verify("-verify_hostname", name);
        }
        verify("-verify_ip", "2001:db8::9");
        verify("-verify_ip", "127.0.0.1");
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
    refuses("--nodes a,b,c,d,e,f,g,h,i,j", "at most 9");

    output_of(&mut init(root, "--nodes a"));
    refuses("--nodes b", "already exists");
    refuses("--add-node A.", "is node 1");
    refuses("--remove-node 1", "the only node");
    refuses("--remove-node 0", "does not exist");
    refuses("--move-node 2=b", "the nodes are 1=a:7001");
    refuses("--move-node b", "ID=HOST");
    refuses("--move-node 2=a", "is node 1");
    refuses("--add-client ../1", "letters, digits");
    refuses("--renew --names b", "cannot be used with");
    fs::remove_dir_all(root.join("1")).unwrap();
    refuses("--nodes b,c", "already exists");
    fs::copy(root.join("ca/peer-ca.pem"), root.join("ca/ca.pem")).unwrap();
    refuses("--renew", "did not make it");
}

#[test]
fn moves_and_removals_reach_every_file_and_keep_edits() {
    let home = folder();
    let run = |flags| output_of(&mut init(home.path(), flags));
    let read = |name| fs::read_to_string(home.path().join(name)).unwrap();
    run("--nodes a,ba,c");
    run("--add-node d");
    fs::write(home.path().join("1/raftd.toml"), read("1/raftd.toml") + "audit-log = true\n").unwrap();

    assert!(!run("--move-node 1=[2001:db8::1]:7002").contains("edited"));
    assert!(!run("--move-node 4=e").contains("edited"));
    run("--remove-node 3");
    for (file, expected) in [
        ("1/raftd.toml", "listen = \"[::]:7002\"\nadvertise = \"[2001:db8::1]:7002\""),
        ("1/raftd.toml", "audit-log = true"),
        ("2/raftd.toml", r#"["1=[2001:db8::1]:7002", "2=ba:7001", "#),
        ("4/raftd.toml", "advertise-peer = \"e:7001\"\njoin = [\"[2001:db8::1]:7002\", \"ba:7001\""),
        ("admin/env", "='[2001:db8::1]:7002,ba:7001,e:7001'\n"),
    ] {
        assert!(read(file).contains(expected), "{}", read(file));
    }

    let renewal = run("--renew");
    let hosts = Vec::from_iter(renewal.split(' ').filter_map(|word| word.strip_prefix("root@")));
    assert_eq!(hosts, ["2001:db8::1", "ba", "e"]);
    assert!(run("--add-node c").contains("member add 5=c:7001"));

    fs::write(home.path().join("2/raftd.toml"), read("2/raftd.toml").replace("0.0.0.0", "10.0.0.2")).unwrap();
    assert!(run("--move-node 2=f").contains("2/raftd.toml, which were edited"));
}

#[test]
fn nodes_beyond_nine_voters_are_learners_up_to_their_own_limit() {
    let home = folder();
    output_of(&mut init(home.path(), "--nodes a,b,c,d,e,f,g,h,i"));
    for id in 10..=18 {
        let advice = output_of(&mut init(home.path(), &format!("--add-node n{id}")));
        assert!(advice.contains("learner") && !advice.contains("--wait"), "{advice}");
    }
    assert_eq!(init(home.path(), "--add-node n19").output().unwrap().status.code(), Some(2));

    let list = Vec::from_iter((1..=10).map(|id| format!("{id}=n{id}:7001"))).join(",");
    let checked =
        output_of(raftd().current_dir(&home).args(["--check-config", "--config=1/raftd.toml", "--cluster", &list]));
    assert!(checked.contains("at most 9 voters"), "{checked}");
}
