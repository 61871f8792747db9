//! The controls of `cargo xtask cluster`, used as the live view's page uses them, and from a terminal.

use std::net::TcpStream;
use std::sync::mpsc::sync_channel;

use raft_view::{Event, Kind};
use raftd_tests::patience::{eventually, until};
use raftd_tests::{Ctl, http};
use rustix::process::{Signal, kill_process};
use serde_json::{Value, json};

use crate::local_cluster::{Local, parent_of, servers};

/// What a page takes from its address.
#[derive(Clone)]
struct Page {
    origin: String,
    port: u16,
    token: String,
}

impl Page {
    /// Opens the address that `status` prints.
    fn open(local: &Local) -> Self {
        let status = local.done(&["status"]);
        let address = status.lines().find_map(|line| line.strip_prefix("  live view: ")).expect("a node is running");
        let (origin, fragment) = address.split_once("/#control=").unwrap();
        let (port, token) = fragment.split_once("&token=").unwrap();
        Self { origin: origin.to_owned(), port: port.parse().unwrap(), token: token.to_owned() }
    }

    /// Returns the status and the body of the response.
    fn post(&self, body: &Value) -> (u16, Value) {
        let Self { origin, port, token } = self;
        let headers =
            ["Content-Type: application/json", &format!("Origin: {origin}"), &format!("Authorization: Bearer {token}")];
        let (status, body) = http::post(&format!("127.0.0.1:{port}"), "/control", &headers, &body.to_string()).unwrap();
        (status, serde_json::from_str(&body).unwrap())
    }

    #[track_caller]
    fn done(&self, body: Value) -> Value {
        let (status, state) = self.post(&body);
        assert_eq!(status, 200, "{body}: {state}");
        state
    }

    #[track_caller]
    fn rejected(&self, body: Value) -> String {
        let (status, error) = self.post(&body);
        assert_eq!(status, 409, "{body}: {error}");
        error["error"].as_str().unwrap().to_owned()
    }

    fn state(&self) -> Value {
        self.done(json!({"do": "status"}))
    }

    #[track_caller]
    fn remove(&self, id: u64) -> Value {
        // On a busy machine a removal may time out.
        let remove = || self.post(&json!({"do": "remove", "id": id}));
        let (status, state) = until(remove, |(_, body)| !body["error"].to_string().contains("quorum"));
        assert_eq!(status, 200, "{state}");
        state
    }

    /// A client that knows these nodes.
    fn ctl(&self, ids: &[u64]) -> Ctl {
        let state = self.state();
        let nodes = state["nodes"].as_array().unwrap().iter().filter(|node| ids.iter().any(|id| node["id"] == *id));
        let addresses: Vec<&str> = nodes.map(|node| node["address"].as_str().unwrap()).collect();
        Ctl::new(&addresses.join(",")).with("--timeout", "30s")
    }

    /// Waits until these nodes are the voters, and each of them serves writes.
    #[track_caller]
    fn wait_for_voters(&self, ids: &[u64]) {
        let ctl = self.ctl(ids);
        let is_done = || {
            let members = ctl.run(&["member", "list"]).json();
            members["voters"] == json!(ids) && members["learners"] == json!([])
        };
        eventually(is_done);
        for id in ids {
            self.ctl(&[*id]).run(&["incr", "served"]).done();
        }
    }
}

/// One field of each node.
fn column(state: &Value, field: &str) -> Value {
    state["nodes"].as_array().unwrap().iter().map(|node| node[field].clone()).collect()
}

/// The faults as words such as `Kill 2` and `Delay 1>2 40`. Checks that they are events of a recording, in order.
fn faults(state: &Value) -> Vec<String> {
    let events: Vec<Event> = serde_json::from_value(state["faults"].clone()).unwrap();
    assert_eq!(json!(events), state["faults"]);
    assert!(events.is_sorted_by_key(|event| event.t));
    let words = |event: &Event| {
        let Kind::Fault { fault, peer, ms } = event.kind else { panic!("not a fault: {event:?}") };
        let (peer, ms) = (peer.map(|peer| format!(">{peer}")), ms.map(|ms| format!(" {ms}")));
        format!("{fault:?} {}{}{}", event.node, peer.unwrap_or_default(), ms.unwrap_or_default())
    };
    events.iter().map(words).collect()
}

#[track_caller]
fn assert_no_quorum(ctl: Ctl) {
    let write = ctl.with("--timeout", "500ms").run(&["set", "k", "unconfirmed"]);
    // 3 if a busy machine does not even connect in time.
    assert!([3, 4].contains(&write.code), "{write:?}");
}

#[test]
fn a_page_kills_pauses_and_restarts_servers() {
    let local = Local::new("page-servers");
    let _front = local.up();
    let page = Page::open(&local);
    let _preconnect = TcpStream::connect(("127.0.0.1", page.port)).unwrap();
    assert_eq!(column(&page.done(json!({"do": "kill", "id": 1})), "process"), json!(["down", "running", "running"]));
    assert!(page.rejected(json!({"do": "pause", "id": 1})).contains("is not running"));
    assert!(page.rejected(json!({"do": "restart", "id": 4})).contains("unknown node 4"));
    let state = page.done(json!({"do": "pause", "id": 2}));
    assert_eq!(column(&state, "process"), json!(["down", "paused", "running"]));
    assert_eq!(Page::open(&local).origin, format!("http://{}", state["nodes"][2]["address"].as_str().unwrap()));
    assert_no_quorum(page.ctl(&[3]));

    local.done(&["pause", "2"]);
    page.done(json!({"do": "resume", "id": 2}));
    local.done(&["restart", "1"]);
    page.done(json!({"do": "restart", "id": 2}));
    page.wait_for_voters(&[1, 2, 3]);

    // A server that ends without a command.
    let third = &servers(&local.done(&["status"]))[2];
    kill_process(third.pid, Signal::KILL).unwrap();
    assert!(third.ends());
    let state = until(|| page.state(), |state| state["nodes"][2]["process"] != "running");
    assert_eq!(column(&state, "process"), json!(["running", "running", "down"]));
    assert_eq!(faults(&state), ["Kill 1", "Pause 2", "Resume 2", "Restart 1", "Restart 2", "Kill 3"]);
}

#[test]
fn a_page_cuts_delays_and_heals_links() {
    let local = Local::new("page-links");
    let _front = local.up();
    let page = Page::open(&local);
    assert!(page.rejected(json!({"do": "cut", "links": [[1, 2], [1, 4]]})).contains("unknown node 4"));
    assert!(page.rejected(json!({"do": "delay", "ms": 1001})).contains("at most 1000"));
    let state = page.done(json!({"do": "cut", "links": [[1, 2], [1, 3], [2, 3]]}));
    assert_eq!(state["cut"], json!([[1, 2], [1, 3], [2, 3]]));
    assert_eq!(state["faults"][0]["t"], state["faults"][2]["t"], "all at once");
    assert_no_quorum(page.ctl(&[1, 2, 3]));
    page.done(json!({"do": "heal", "links": [[2, 3]]}));
    page.ctl(&[2, 3]).run(&["set", "k", "1"]).done();

    local.done(&["delay", "5", "2-3"]);
    assert!(local.done(&["status"]).ends_with("  delayed by 5 ms: 2-3\n  cut: 1>2, 1>3\n"));
    page.ctl(&[2, 3]).run(&["set", "k", "2"]).done();
    page.done(json!({"do": "delay", "ms": 0, "links": [[3, 2]]}));
    local.done(&["heal", "1>3"]);
    let state = page.done(json!({"do": "heal", "links": [[1, 2]]}));
    assert_eq!((&state["cut"], &state["delayed"]), (&json!([]), &json!([[2, 3, 5]])));
    let expected = "Cut 1>2, Cut 1>3, Cut 2>3, Heal 2>3, Delay 2>3 5, Delay 3>2 5, Delay 3>2 0, Heal 1>3, Heal 1>2";
    assert_eq!(faults(&state).join(", "), expected);

    // A round trip now takes four times as long as the client waits.
    assert_eq!(page.done(json!({"do": "delay", "ms": 1000}))["delayed"].as_array().unwrap().len(), 6);
    assert_no_quorum(page.ctl(&[1, 2, 3]));
    assert_eq!(page.done(json!({"do": "heal"}))["delayed"], json!([]));
    page.wait_for_voters(&[1, 2, 3]);
}

#[test]
fn a_page_drops_single_messages() {
    let local = Local::new("page-drops");
    let _front = local.up();
    let page = Page::open(&local);
    assert!(page.rejected(json!({"do": "drop", "message": "ack", "link": [1, 4]})).contains("unknown node 4"));
    // With only two nodes, a write succeeds only if the lost message is made up for.
    page.done(json!({"do": "kill", "id": 3}));
    for (message, fault) in [("append", "DropAppend"), ("ack", "DropAck"), ("heartbeat", "DropHeartbeat")] {
        // Either node may lead.
        for link in [[1, 2], [2, 1]] {
            page.done(json!({"do": "drop", "message": message, "link": link}));
        }
        let is_dropped = || {
            page.ctl(&[1, 2]).run(&["incr", "k"]).done();
            faults(&page.state()).iter().any(|words| words.starts_with(fault))
        };
        eventually(is_dropped);
        assert_eq!(page.done(json!({"do": "heal"}))["dropping"], json!([]));
    }
    local.done(&["drop", "ack", "3>1"]);
    assert_eq!(page.state()["dropping"], json!([[3, 1, "ack"]]));
    assert!(local.done(&["status"]).ends_with("  drops the next ack: 3>1\n"));
}

#[test]
fn the_controls_need_the_token_of_this_start_and_a_page_of_this_cluster() {
    let local = Local::new("page-guards");
    let _front = local.up();
    let earlier = Page::open(&local);
    local.done(&["down"]);
    let front = local.up();
    let page = Page::open(&local);
    let kill = json!({"do": "kill", "id": 1});
    assert_eq!(Page { token: earlier.token, ..page.clone() }.post(&kill).0, 401);
    assert_eq!(Page { origin: "http://localhost:3000".to_owned(), ..page.clone() }.post(&kill).0, 403);
    let by_name = Page { origin: page.origin.replace("127.0.0.1", "localhost"), ..page.clone() };
    assert_eq!(faults(&by_name.done(json!({"do": "pause", "id": 2}))), ["Pause 2"]);

    let files = ["supervisor.log", "cluster.json", "n1/raftd.log"].map(|file| local.file(file));
    let pids = [front.servers[0].pid, parent_of(front.servers[0].pid)];
    let processes = pids.map(|pid| ["cmdline", "environ"].map(|file| format!("/proc/{}/{file}", pid.as_raw_pid())));
    for file in files.into_iter().chain(processes.into_iter().flatten().map(Into::into)) {
        assert!(!String::from_utf8_lossy(&std::fs::read(&file).unwrap()).contains(&page.token), "{}", file.display());
    }
}

#[test]
fn added_and_removed_nodes_outlast_down_and_up() {
    let local = Local::new("page-members");
    let front = local.up();
    let page = Page::open(&local);
    assert_eq!(page.done(json!({"do": "add"}))["added"], json!(4));
    page.wait_for_voters(&[1, 2, 3, 4]);

    // The first nodes were started before it was added, and still reach it through links that can be cut.
    page.done(json!({"do": "cut", "links": [[1, 4], [2, 4], [3, 4]]}));
    page.ctl(&[1, 2, 3]).run(&["set", "k", "new"]).done();
    assert_ne!(page.ctl(&[4]).with("--read", "local").run(&["get", "k"]).json()["value"], json!("new"));
    page.done(json!({"do": "heal"}));
    // Without node 3, a quorum needs the messages of node 4.
    local.done(&["isolate", "3"]);
    page.done(json!({"do": "cut", "links": [[4, 1], [4, 2]]}));
    assert_no_quorum(page.ctl(&[1, 2, 4]));
    page.done(json!({"do": "heal"}));

    // It is the node that has served the page.
    assert_eq!(column(&page.remove(1), "id"), json!([2, 3, 4]));
    assert!(front.servers[0].ends());
    page.wait_for_voters(&[2, 3, 4]);

    // Without a quorum the next node cannot join before `down`.
    for id in [2, 3] {
        page.done(json!({"do": "kill", "id": id}));
    }
    assert!(local.done(&["add"]).starts_with("node 5 started at 127.0.0.1:"));
    local.done(&["down"]);
    let _front = local.up();
    let page = Page::open(&local);
    assert_eq!(column(&page.state(), "id"), json!([2, 3, 4, 5]));
    page.wait_for_voters(&[2, 3, 4, 5]);
    assert_eq!(page.ctl(&[5]).run(&["get", "served"]).done()["value"], json!("11"));
}

#[test]
fn a_removal_without_a_quorum_fails_and_blocks_nothing() {
    let local = Local::new("page-no-quorum");
    let _front = local.up();
    let page = Page::open(&local);
    for id in ["1", "2"] {
        local.done(&["isolate", id]);
    }
    std::thread::scope(|scope| {
        let (sender, errors) = sync_channel(2);
        for sender in [sender.clone(), sender] {
            let page = &page;
            scope.spawn(move || sender.send(page.rejected(json!({"do": "remove", "id": 3}))));
        }
        // The later request is answered while the earlier one waits.
        assert!(errors.recv().unwrap().contains("another removal is in progress"));
        assert_eq!(column(&page.state(), "id"), json!([1, 2, 3]));
        assert!(errors.recv().unwrap().contains("needs a quorum"));
    });
    page.done(json!({"do": "heal", "links": [[1, 2], [2, 1]]}));
    assert_eq!(page.remove(3)["cut"], json!([]), "the links of a removed node are restored");
    page.wait_for_voters(&[1, 2]);
}

#[test]
fn a_single_node_with_tls_is_replaced_but_not_removed() {
    let local = Local::new("page-single");
    let _front = local.up_with(&["-n", "1", "--tls"]);
    let page = Page::open(&local);
    assert!(page.origin.starts_with("https://127.0.0.1:"));
    assert!(local.done(&["status"]).contains("openssl pkcs12"));
    assert!(local.rejected(&["remove", "1"]).contains("is the last node"));
    assert!(local.rejected(&["remove", "2"]).contains("unknown node 2"));
    assert!(local.rejected(&["isolate", "1"]).contains("only one node"));

    local.done(&["add"]);
    let log = || std::fs::read_to_string(local.file("supervisor.log")).unwrap();
    let is_voter = || local.done(&["status"]).contains("2 nodes") && log().contains("node 2 is a voter");
    eventually(is_voter);
    assert_eq!(column(&page.remove(1), "id"), json!([2]));
    local.done(&["down"]);
    let _front = local.up();
    assert!(local.done(&["status"]).contains("  node 2  "));
}
