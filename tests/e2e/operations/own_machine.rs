//! `raftctl` and the tools of `raftd` with a program that runs its own state machine.

use std::collections::BTreeMap;
use std::path::Path;

use bytes::Bytes;
use raft_node::{
    App, Caller, ClusterTime, Committed, LogIndex, Network, Node, NodeConfig, RestoreError, Small, SmallMachine, Typed,
};
use raftd_local::certificates::Authority;
use raftd_local::ports::Ports;
use raftd_tests::Ctl;
use raftd_tests::patience::PATIENCE;
use raftd_tests::programs::folder;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::run;

#[derive(Default, Serialize, Deserialize)]
struct Notes(Vec<String>);

impl App for Notes {
    type Command = String;
    type Reply = usize;

    fn apply(&mut self, note: String, _: Committed) -> usize {
        self.0.push(note);
        self.0.len()
    }
}

impl SmallMachine for Notes {
    fn apply(&mut self, _: LogIndex, _: ClusterTime, _: &Bytes) -> Bytes {
        Bytes::new()
    }

    fn revision(&self) -> u64 {
        0
    }

    /// Begins like a snapshot of the store.
    fn encode(&self) -> Bytes {
        Bytes::from_static(&[1, 0])
    }

    fn decode(_: &[u8]) -> Result<Self, RestoreError> {
        Ok(Self::default())
    }
}

fn notes() -> Typed<Notes> {
    Typed::default()
}

#[track_caller]
fn assert_refuses(ctl: &Ctl, command: &[&str], words: &str) {
    let answer = ctl.run(command);
    assert!(answer.code != 0 && answer.text().contains(words), "{}", answer.text());
}

#[tokio::test]
async fn raftctl_operates_a_cluster_behind_its_tls() {
    let (folder, ports) = (folder(), Ports::reserve().unwrap());
    let path = |name: &str| folder.path().join(name).display().to_string();
    Authority::new(folder.path(), "ca").unwrap().issue("node").unwrap();
    Authority::new(folder.path(), "other-ca").unwrap().issue("stranger").unwrap();

    let addresses = [1, 2, 3].map(|id| ports.address(id));
    let config = |id: u64, members| NodeConfig::member(id, &addresses[..members], path(&id.to_string())).unwrap();
    let joining = NodeConfig { cluster: BTreeMap::new(), join: addresses[..2].to_vec(), ..config(3, 3) };
    let nodes = [config(1, 2), config(2, 2), joining].map(|config| {
        let tls = raft_tls::for_peers(path("node.pem"), path("node-key.pem"), path("ca.pem")).unwrap();
        raftd_admin::start(Network::encrypted(tls), config, notes()).unwrap()
    });
    // A backup then has several pieces.
    for _ in 0..3 {
        nodes[0].handle().call("x".repeat(700_000), PATIENCE).await.unwrap();
    }

    let anonymous = Ctl::new(&addresses[0]).with("--cacert", &path("ca.pem"));
    let as_holder = |name| {
        anonymous.clone().with("--cert", &path(&format!("{name}.pem"))).with("--key", &path(&format!("{name}-key.pem")))
    };
    assert_refuses(&Ctl::new(&addresses[0]), &["status"], "TLS is required");
    assert_refuses(&anonymous, &["status"], "certificate");
    assert_refuses(&as_holder("stranger"), &["status"], "certificate");

    let ctl = as_holder("node");
    assert_eq!(ctl.run(&["health"]).done()["revision"], 3);
    assert_refuses(&ctl, &["get", "a"], "another program's state machine");
    assert_refuses(&ctl, &["set", "a", "1"], "another program's state machine");

    let added = ctl.run(&["member", "add", &format!("3={}", addresses[2]), "--wait"]).done();
    assert_eq!(added["voters"], json!([1, 2, 3]));
    assert_eq!(ctl.transfer_leadership(Some(3))["leader"], 3);
    ctl.run(&["member", "remove", "2"]).done();
    assert_eq!(ctl.run(&["member", "list"]).done()["voters"], json!([1, 3]));
    assert_eq!(ctl.node_status(3)["reachable"], true);

    let index = ctl.run(&["backup", &path("backup")]).done()["index"].as_u64();
    let config = NodeConfig::alone(path("restored"));
    raft_node::restore::<Typed<Notes>>(path("backup"), &config).unwrap();
    let restored = Node::start(config, notes()).unwrap();
    assert_eq!(restored.handle().status().await.unwrap().snapshot.map(|last| last.index.0), index);
    assert_eq!(restored.handle().call(String::new(), PATIENCE).await, Ok(4));

    let metrics = raftd_admin::metrics(&restored.handle()).await.unwrap();
    for line in ["raftd_server_is_leader 1", "raftd_server_is_ready 1", "raftd_app_snapshots_fail 0"] {
        assert!(metrics.lines().any(|found| found.replace("{}", "") == line), "{metrics}");
    }
    assert_refuses(&Ctl::new(&restored.address().to_string()), &["status"], "raftd_admin::start");

    let refused = run(&[
        "restore",
        "--from",
        &path("backup"),
        "--data-dir",
        &path("no"),
        "--id",
        "1",
        "--cluster",
        "1=127.0.0.1:1",
    ]);
    assert!(refused.stderr.contains("raft_node::restore"), "{}", refused.stderr);
}

#[tokio::test]
async fn without_tls_a_remote_operator_can_only_look() {
    let folder = folder();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let config = NodeConfig { advertise: Some(address.clone()), ..NodeConfig::alone(folder.path().join("data")) };
    let node = raftd_admin::start(Network::default(), config, notes()).unwrap();

    // The node takes these connections for ones from another host.
    let remote = kv_client::Client::builder([address]).timeout(PATIENCE).build().unwrap();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            node.serve_client(raft_net::Stream::tcp(stream).unwrap(), Caller::at("192.0.2.1:1".parse().unwrap()));
        }
    });

    assert_eq!(remote.members().await.unwrap().voters, [1]);
    assert!(remote.transfer_leadership(None).await.unwrap_err().is_denied());
    assert!(remote.change_members(kv_client::MemberChange::Remove { id: 1 }).await.unwrap_err().is_denied());
    assert!(remote.backup(kv_client::Consistency::Local).await.unwrap_err().is_denied());
}

/// Returns what `raftd log` prints.
fn check_tools(directory: &Path) -> String {
    let on_directory = |words: &[&str]| run(&[words, &["--data-dir", directory.to_str().unwrap()]].concat());

    for words in [&["replay"][..], &["recover"], &["--id", "1", "--listen", "127.0.0.1:0"]] {
        let refused = on_directory(words);
        assert!(refused.code == 3 && refused.stderr.contains("of another program"), "{words:?}: {}", refused.stderr);
    }

    let verified = on_directory(&["verify"]);
    assert!(verified.code == 0 && verified.stdout.contains("sound=true"), "{}", verified.stdout);
    on_directory(&["log"]).stdout
}

#[tokio::test]
async fn the_tools_read_the_directory_or_refuse_it() {
    let folder = folder();
    let [typed, raw, backup] = ["typed", "raw", "backup"].map(|name| folder.path().join(name));

    let node = Node::start(NodeConfig::alone(&typed), notes()).unwrap();
    node.handle().call("a\n\u{9b}".to_owned(), PATIENCE).await.unwrap();
    node.shutdown().await.unwrap();
    let log = check_tools(&typed);
    assert!(log.ends_with("op=call level=0 value=\"a\\n\\u009b\"\n"), "{log}");

    // Only its snapshot shows whose it is.
    let node = Node::start(NodeConfig::alone(&raw), Small(Notes::default())).unwrap();
    let index = node.handle().backup(&backup, PATIENCE).await.unwrap();
    let last = node.handle().status().await.unwrap().snapshot.filter(|last| last.index == index).unwrap();
    node.shutdown().await.unwrap();
    check_tools(&raw);

    let snapshot = raft_storage::internal::snapshot_path(&raw, last);
    let mut bytes = std::fs::read(&snapshot).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(snapshot, bytes).unwrap();
    assert_eq!(run(&["verify", "--data-dir", raw.to_str().unwrap()]).code, 4);
}
