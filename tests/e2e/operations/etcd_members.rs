//! Members that are added, promoted, moved and removed through the etcd API, and what etcd's monitoring sees.

use raftd_local::System;
use raftd_local::ports::Ports;
use raftd_tests::patience::until;
use raftd_tests::programs::folder;
use raftd_tests::shorthand::done;
use raftd_tests::{Ctl, Node, http};
use serde_json::{Value, json};
use tempfile::TempDir;

/// Members with etcd's flags. Member `n` serves clients at port `n` of the block.
struct Site {
    folder: TempDir,
    ports: Ports,
}

impl Site {
    fn new() -> Self {
        Self { folder: folder(), ports: Ports::reserve().unwrap() }
    }

    fn url(&self, port: u64) -> String {
        format!("http://{}", self.ports.address(port))
    }

    /// `cluster` has the members, each with its port for peers; this one is the last.
    fn start(&self, cluster: &[(u64, u64)], more: &[&str]) -> Node {
        let (member, port) = *cluster.last().unwrap();
        let peers = cluster.iter().map(|(member, port)| (*member, self.ports.address(*port))).collect();
        // The advertised URLs are left to their defaults.
        let mut node = Node::of(System::Etcd, self.folder.path(), member)
            .with(&["--listen-client-urls", &self.url(member), "--listen-peer-urls", &self.url(port)])
            .with(&["--initial-cluster", &System::Etcd.list(&peers)])
            .with(&["--initial-cluster-state", if cluster.len() == 1 { "new" } else { "existing" }])
            .with(&["--heartbeat-interval=50", "--election-timeout=300"])
            .with(more);
        node.start();
        node
    }

    fn call(&self, member: u64, path: &str, request: &Value) -> Value {
        let (_, body) =
            http::post(&self.ports.address(member), &format!("/v3/{path}"), &[], &request.to_string()).unwrap();
        serde_json::from_str(&body).unwrap()
    }

    /// Repeats a change as kubeadm does, until it succeeds.
    fn change(&self, member: u64, what: &str, request: &Value) -> Value {
        until(
            || self.call(member, &format!("cluster/member/{what}"), request),
            |response| response["members"].is_array(),
        )
    }

    /// Waits until `member` lists these: each name, its port for peers, and whether it is a learner.
    fn expect(&self, member: u64, expected: &[(u64, u64, bool)]) {
        let describe = |&(member, port, is_learner): &(u64, u64, bool)| {
            json!([format!("n{member}"), [self.url(port)], [self.url(member)], is_learner])
        };
        let listed = || {
            let members = self.change(member, "list", &json!({}))["members"].as_array().unwrap().clone();
            let describe =
                |one: Value| json!([one["name"], one["peerURLs"], one["clientURLs"], one["isLearner"] == true]);
            let mut members: Vec<Value> = members.into_iter().map(describe).collect();
            members.sort_by_key(Value::to_string);
            members
        };
        until(listed, |members| members.iter().cloned().eq(expected.iter().map(describe)));
    }
}

#[test]
fn members_are_added_before_they_start_and_changed_at_any_node() {
    let site = Site::new();
    let mut first_process = site.start(&[(1, 11)], &[]);
    site.expect(1, &[(1, 11, false)]);
    let added = site.change(1, "add", &json!({"peerURLs": [site.url(12)], "isLearner": true}));
    let second = json!({"ID": added["member"]["ID"]});
    let early = site.call(1, "cluster/member/promote", &second);
    assert!(early["error"].as_str().unwrap().contains("in sync with leader"), "{early}");
    let _second = site.start(&[(1, 11), (2, 12)], &[]);
    site.expect(1, &[(1, 11, false), (2, 12, true)]);
    site.change(2, "promote", &second);

    // A follower takes the next change, and this member becomes a voter without one.
    let third = site.change(2, "add", &json!({"peerURLs": [site.url(13)]}))["member"]["ID"].clone();
    let process = site.start(&[(1, 11), (2, 12), (3, 13)], &[]);
    let ctl = Ctl::new(&site.ports.address(2));
    until(|| ctl.run(&["member", "list"]).json(), |list| list["voters"].as_array().is_some_and(|all| all.len() == 3));
    site.change(2, "update", &json!({"ID": third, "peerURLs": [site.url(14)]}));
    drop(process);
    let _third = site.start(&[(1, 11), (2, 12), (3, 14)], &[]);
    site.expect(3, &[(1, 11, false), (2, 12, false), (3, 14, false)]);
    until(|| ctl.run(&["member", "list"]).json().to_string(), |list| list.contains(&site.ports.address(14)));

    // As `kubeadm reset` does on the first node, which mostly leads.
    let first = site.call(1, "maintenance/status", &json!({}))["header"]["member_id"].clone();
    let left = site.call(1, "cluster/member/remove", &json!({"ID": first}));
    assert_eq!(left["members"].as_array().map(Vec::len), Some(2), "{left}");
    site.expect(3, &[(2, 12, false), (3, 14, false)]);
    done(&ctl.with("--timeout", "30s"), "set a 1");
    assert!(first_process.wait().success(), "it holds no clients");
}

#[test]
fn a_transaction_may_have_as_many_operations_as_the_flag_says() {
    let site = Site::new();
    let _node = site.start(&[(1, 11)], &["--max-txn-ops=200"]);
    let transaction = |count: u32| {
        let puts: Vec<Value> =
            (0..count).map(|number| json!({"requestPut": {"key": format!("{number:04}")}})).collect();
        site.call(1, "kv/txn", &json!({"success": puts}))
    };
    until(|| transaction(200), |response| response["succeeded"] == true);
    assert_eq!(transaction(201)["error"], "etcdserver: too many operations in txn request");
}

#[test]
fn a_member_listens_at_all_its_urls_for_peers_and_metrics() {
    let site = Site::new();
    let urls = |ports: [u64; 2]| ports.map(|port| site.url(port)).join(",");
    let flags = [format!("--listen-peer-urls={}", urls([11, 12])), format!("--listen-metrics-urls={}", urls([2, 3]))];
    let _node = site.start(&[(1, 11)], &[&flags[0], &flags[1]]);
    for port in [2, 3] {
        until(|| http::get(&site.ports.address(port), "/health").unwrap().0, |status| *status == 200);
    }
    assert!(std::net::TcpStream::connect(site.ports.address(12)).is_ok());
}

#[test]
fn a_full_quota_is_an_alarm_and_calls_are_counted_under_the_names_of_etcd() {
    let site = Site::new();
    let (_node, address) = (site.start(&[(1, 11)], &["--quota-backend-bytes=2000"]), site.ports.address(1));
    until(|| http::scrape(&address), |metrics| metrics.get("etcd_server_quota_backend_bytes") == Some(&2_000.0));
    let alarms = || site.call(1, "maintenance/alarm", &json!({}))["alarms"].clone();
    let put = |key| site.call(1, "kv/put", &json!({"key": key, "value": "AAAA".repeat(400)}));
    let id = put("YQ==")["header"]["member_id"].clone();
    assert_eq!(alarms(), Value::Null);
    assert_eq!(put("Yg==")["error"], "etcdserver: mvcc: database space exceeded");
    assert_eq!(alarms(), json!([{"memberID": id, "alarm": "NOSPACE"}]));
    let health = |query: &str| http::get(&address, &format!("/health{query}")).unwrap();
    assert!(matches!(health(""), (503, body) if body.contains("NOSPACE")));
    assert_eq!(health("?exclude=NOSPACE").0, 200);
    assert!(site.call(1, "maintenance/status", &json!({}))["errors"][0].as_str().unwrap().contains("alarm:NOSPACE"));
    site.call(1, "kv/deleterange", &json!({"key": "YQ=="}));
    assert_eq!(alarms(), Value::Null);

    let series = |family: &str, code: &str, method: &str, service: &str, kind: &str| {
        let code = if code.is_empty() { String::new() } else { format!("grpc_code=\"{code}\",") };
        format!(
            "grpc_server_{family}{{{code}grpc_method=\"{method}\",grpc_service=\"etcdserverpb.{service}\",grpc_type=\"{kind}\"}}"
        )
    };
    let reaches =
        |name: String, value: f64| until(|| http::scrape(&address), |metrics| metrics.get(&name) == Some(&value));
    let watch = http::post_streaming(&address, "/v3/watch", r#"{"create_request": {"key": "YQ=="}}"#).unwrap();
    reaches(series("started_total", "", "Watch", "Watch", "bidi_stream"), 1.0);
    reaches(series("handled_total", "Canceled", "Watch", "Watch", "bidi_stream"), 0.0);
    drop(watch);
    reaches(series("handled_total", "Canceled", "Watch", "Watch", "bidi_stream"), 1.0);
    reaches(series("handled_total", "OK", "Put", "KV", "unary"), 1.0);
    reaches(series("handled_total", "ResourceExhausted", "Put", "KV", "unary"), 1.0);
    let metrics = reaches(series("handling_seconds_count", "", "Put", "KV", "unary"), 2.0);
    assert!(metrics["etcd_network_client_grpc_received_bytes_total"] > 3_200.0);
    assert!(metrics["etcd_network_client_grpc_sent_bytes_total"] > 0.0);
}

/// Those of etcd's `contrib/mixin`, which the usual dashboards and alerts are made from.
#[test]
fn every_family_of_the_standard_dashboard_and_alerts_is_served() {
    const FAMILIES: &str = "etcd_disk_backend_commit_duration_seconds_bucket etcd_disk_wal_fsync_duration_seconds_bucket \
        etcd_mvcc_db_total_size_in_bytes etcd_mvcc_db_total_size_in_use_in_bytes etcd_network_client_grpc_received_bytes_total \
        etcd_network_client_grpc_sent_bytes_total etcd_network_peer_round_trip_time_seconds_bucket \
        etcd_network_peer_received_bytes_total etcd_network_peer_sent_bytes_total etcd_network_peer_sent_failures_total \
        etcd_server_has_leader etcd_server_leader_changes_seen_total etcd_server_proposals_applied_total \
        etcd_server_proposals_committed_total etcd_server_proposals_failed_total etcd_server_proposals_pending \
        etcd_server_quota_backend_bytes grpc_server_handled_total grpc_server_handling_seconds_bucket \
        grpc_server_started_total process_resident_memory_bytes";
    let site = Site::new();
    let _first = site.start(&[(1, 11)], &[]);
    let id = site.change(1, "add", &json!({"peerURLs": [site.url(12)]}))["member"]["ID"]
        .as_str()
        .unwrap()
        .parse::<u64>()
        .unwrap();
    let _second = site.start(&[(1, 11), (2, 12)], &[]);
    let received = format!("etcd_network_peer_received_bytes_total{{From=\"{id:x}\"}}");
    let metrics = until(|| http::scrape(&site.ports.address(1)), |metrics| metrics.get(&received) > Some(&0.0));
    let is_missing = |family: &&str| metrics.keys().all(|series| series.split('{').next() != Some(family));
    assert_eq!(FAMILIES.split_whitespace().filter(is_missing).collect::<Vec<_>>(), [""; 0]);
}
