//! Access that has ended stays ended: expired tokens, changed passwords and removed nodes.

use std::io::Read;

use kv_client::{Client, Consistency, Credentials, Password};
use raftd_tests::http::{post, request, request_streaming};
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::shorthand::{done, ended};
use raftd_tests::{Cluster, Ctl, raftd};
use serde_json::{Value, json};

use super::users::{SECRET, basic, password_file, secured, user};

fn start_with_root(size: u64, flags: &[&str]) -> Cluster {
    let mut cluster = Cluster::new(size, &[]);
    let root = password_file(&cluster, "root");
    cluster.set_flags(&[&["--initial-root-password-file", &root], flags].concat());
    cluster.start_all();
    cluster
}

/// Logs in as root through the etcd API.
fn token(address: &str) -> String {
    let login = json!({"name": "root", "password": format!("{SECRET}-root")}).to_string();
    let (_, body) =
        until(|| post(address, "/v3/auth/authenticate", &[], &login).unwrap(), |(status, _)| *status == 200);
    serde_json::from_str::<Value>(&body).unwrap()["token"].as_str().unwrap().to_owned()
}

/// Whether the node serves a call with this token, once it can tell.
fn accepts(address: &str, token: &str) -> bool {
    let header = format!("Authorization: {token}");
    let read = || post(address, "/v3/kv/range", &[&header], r#"{"key":"YQ=="}"#).unwrap().0;
    until(read, |status| [200, 401].contains(status)) == 200
}

#[test]
fn a_token_with_a_fixed_life_expires_while_it_is_used_and_no_restart_or_restore_revives_it() {
    let mut cluster = start_with_root(1, &["--token-ttl", "3s", "--token-ttl-fixed"]);
    let address = cluster.address(1);
    let backup = cluster.folder().join("backup").display().to_string();
    done(&user(&cluster, "root"), "set a 1");
    done(&user(&cluster, "root"), &format!("backup {backup}"));

    let token = until(|| token(&address), |token| accepts(&address, token));
    until(|| accepts(&address, &token), |is_accepted| !is_accepted);

    cluster.kill_all();
    cluster.start_all();
    assert!(!accepts(&address, &token), "after a restart");

    cluster.kill_all();
    let data = cluster.node(1).data().to_owned();
    std::fs::remove_dir_all(&data).unwrap();
    let mut restore = raftd();
    restore.args(["restore", "--from", &backup, "--id", "1", "--cluster", &cluster.member(1), "--data-dir"]).arg(data);
    assert!(restore.output().unwrap().status.success());
    cluster.start_all();
    assert!(!accepts(&address, &token), "after a restore");
}

#[test]
fn a_valid_token_works_on_every_node_after_a_failover_and_a_restart_of_all() {
    let mut cluster = start_with_root(3, &[]);
    let token = token(&cluster.address(1));
    let all_accept = |cluster: &Cluster| cluster.ids().into_iter().all(|id| accepts(&cluster.address(id), &token));

    until(|| user(&cluster, "root").run(&["leader", "transfer"]).code, |code| *code == 0);
    assert!(all_accept(&cluster));

    cluster.kill_all();
    cluster.start_all();
    assert!(all_accept(&cluster));
}

#[tokio::test]
async fn a_native_client_outlasts_its_token_only_if_it_has_the_password() {
    let cluster = start_with_root(1, &["--token-ttl", "3s", "--token-ttl-fixed"]);
    let connect =
        |credentials| Client::builder(cluster.endpoints()).credentials(credentials).timeout(PATIENCE).build().unwrap();
    let credentials = Credentials::new("root", Password::new(format!("{SECRET}-root")).unwrap());
    connect(credentials.clone()).get("a", Consistency::Linearizable).await.unwrap();

    // Both log in with the token.
    let token = credentials.token().unwrap();
    let (with_password, with_token) =
        (connect(credentials.clone()), connect(Credentials::from_token("root", token.clone())));
    let give_up = tokio::time::Instant::now() + PATIENCE;
    while credentials.token().as_ref() == Some(&token) || with_token.get("a", Consistency::Local).await.is_ok() {
        assert!(tokio::time::Instant::now() < give_up, "the token does not expire");
        with_password.get("a", Consistency::Local).await.unwrap();
    }
    assert!(with_token.get("a", Consistency::Local).await.unwrap_err().is_denied());
}

#[test]
fn a_watch_of_the_http_api_ends_with_its_password() {
    let cluster = secured(1);
    let (head, mut events) =
        request_streaming(&cluster.address(1), "GET", "/kv/app/?watch", &[&basic("alice", "alice")], b"").unwrap();
    assert_eq!(head.status, 200);

    let root = user(&cluster, "root");
    done(&root, &format!("user passwd alice --new-password-file {}", password_file(&cluster, "new")));
    done(&root, "set app/later 1");

    let mut text = String::new();
    events.by_ref().take(200).read_to_string(&mut text).unwrap();
    assert!(text.contains("event: end") && !text.contains("app/later"), "{text}");
}

/// Removes node 3, which then has the key `app/secret`. Returns `ctl` for that node alone.
fn remove_node_3(cluster: &mut Cluster, ctl: &Ctl) -> Ctl {
    let removed = ctl.clone().with("--endpoints", &cluster.address(3));
    done(ctl, "set app/secret hunter2");
    done(&removed, "get app/secret");

    done(ctl, "member remove 3");
    cluster.node(3).wait_for_log("was removed from the cluster");
    removed
}

#[track_caller]
fn assert_serves_nothing(ctl: &Ctl, line: &str) {
    let ask = || ended(&ctl.clone().with("--timeout", "2s"), line, 4).to_string();
    // On a slow machine, the time may pass before the node has replied.
    until(ask, |refusal| refusal.contains("was removed"));
}

#[test]
fn a_removed_node_serves_its_data_only_through_the_socket_of_root() {
    let mut cluster = secured(3);
    let root = user(&cluster, "root");
    let removed = remove_node_3(&mut cluster, &root);
    let address = cluster.address(3);
    let backup = format!("backup --read local {}", cluster.folder().join("backup").display());

    for line in ["get --read local app/secret", "get --rev 1 app/secret", &backup] {
        assert_serves_nothing(&removed, line);
    }
    let login = basic("root", "root");
    let json = [&login, "Content-Type: application/json"];
    let (status, events) = post(&address, "/view/events", &json, r#"{"detail":"values","after":"0-0"}"#).unwrap();
    assert!(status == 200 && !events.contains("app/secret"), "{events}");
    let (status, value) = post(&address, "/view/read", &json, r#"{"key":"app/secret","local":true}"#).unwrap();
    assert_eq!(status, 503, "{value}");
    assert_eq!(request(&address, "GET", "/kv/app/secret?read=local", &[&login], b"").unwrap().status, 503);

    let socket = Ctl::new(&format!("unix:{}", cluster.node(3).data().join("raftd.sock").display()));
    assert_eq!(done(&socket, "get --read local app/secret")["value"], "hunter2");
    done(&socket, &backup);

    // Nobody is left to remind it.
    cluster.kill_all();
    cluster.node(3).start();
    assert_serves_nothing(&removed, "get --read local app/secret");
}

#[test]
fn a_removed_node_without_users_serves_only_a_backup_on_its_own_machine() {
    let mut cluster = Cluster::start(3);
    let ctl = cluster.ctl();
    let removed = remove_node_3(&mut cluster, &ctl);
    assert_serves_nothing(&removed, "get --read local app/secret");

    let backup = cluster.folder().join("backup").display().to_string();
    done(&removed, &format!("backup --read local {backup}"));
    assert!(ctl.run(&["export", "--from-backup", &backup]).text().contains("hunter2"));
}

#[test]
fn logins_take_the_memory_of_one_hash_and_give_it_back() {
    const HASH_BYTES: u64 = 19 << 20;
    let mut cluster = start_with_root(1, &[]);
    let address = cluster.address(1);
    done(&user(&cluster, "root"), "set a 1");
    // Without the setting it hashes nothing when it starts.
    cluster.kill_all();
    cluster.set_flags(&[""; 0]);
    cluster.start_all();
    assert!(!accepts(&address, "none"));
    let idle_bytes = cluster.node(1).resident_bytes();

    for _ in 0..20 {
        token(&address);
    }
    let peak_bytes = cluster.node(1).peak_resident_bytes();
    assert!(peak_bytes < idle_bytes + 2 * HASH_BYTES, "from {idle_bytes} to {peak_bytes} bytes");
    until(|| cluster.node(1).resident_bytes(), |bytes| *bytes < idle_bytes + HASH_BYTES / 2);
}
