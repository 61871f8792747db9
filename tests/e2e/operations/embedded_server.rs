//! A `raftd::Server` in this process: its client, its protocols, its errors and its restart.

use std::path::Path;

use kv_client::{Client, Consistency, Credentials, KeysNotice, KeysWatchRequest, Tls};
use kv_store::auth::Password;
use raftd::exit::ExitStatus;
use raftd::{Server, ServerBuilder};
use raftd_local::{Ports, certificates};
use raftd_tests::http;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::folder;

const SECRET: &str = "a password for root";

/// An in-process client that waits long enough for a busy machine.
fn client_of(server: &Server) -> Client {
    server.client_builder().timeout(PATIENCE).build().unwrap()
}

async fn value(client: &Client, key: &'static str) -> String {
    let item = client.get(key, Consistency::Linearizable).await.unwrap().item.unwrap();
    String::from_utf8(item.value.to_vec()).unwrap()
}

/// Applies the flags of a binary.
fn with_flags(builder: ServerBuilder, flags: &[String]) -> ServerBuilder {
    flags.chunks(2).fold(builder, |builder, flag| builder.set(flag[0].trim_start_matches('-'), &flag[1]))
}

#[tokio::test]
async fn the_in_process_client_shares_its_keys_with_the_etcd_api_on_the_port() {
    let folder = folder();
    let server = Server::single_node(folder.path()).start().await.unwrap();
    let (client, address) = (client_of(&server), server.address().to_string());
    let mut watch = client.watch_keys(KeysWatchRequest::prefix("")).await.unwrap();
    client.set("a", "1").await.unwrap();
    assert_eq!(value(&client, "a").await, "1");

    // These calls block the test's only thread, which the server does not need.
    until(|| http::get(&address, "/readyz").unwrap(), |(status, _)| *status == 200);
    let (status, body) = http::post(&address, "/v3/kv/put", &[], r#"{"key":"Yg==","value":"Mg=="}"#).unwrap();
    assert_eq!(status, 200, "{body}");
    assert!(http::get(&address, "/").unwrap().1.contains("<html"), "the live view is served");
    assert_eq!(http::scrape(&address)["raftd_server_is_leader"], 1.0);

    assert_eq!(value(&client, "b").await, "2");
    let mut changed = Vec::new();
    while changed.len() < 2 {
        if let KeysNotice::Change(change) = watch.next().await.unwrap() {
            changed.push(change.key);
        }
    }
    assert_eq!(changed, ["a", "b"]);
    server.shutdown().await.unwrap();
}

#[tokio::test]
async fn after_a_shutdown_the_same_port_and_directory_can_be_used_at_once() {
    let (folder, ports) = (folder(), Ports::reserve().unwrap());
    let builder = Server::single_node(folder.path()).set("listen", ports.address(1));
    for start in 1..=3 {
        let server = builder.clone().start().await.unwrap();
        assert_eq!(client_of(&server).increment("starts", 1).await.unwrap().result, start);
        let second = Server::single_node(folder.path()).start().await.unwrap_err();
        assert_eq!(second.status(), ExitStatus::DirectoryRefused, "{second}");
        server.shutdown().await.unwrap();
    }
}

#[tokio::test]
async fn dropping_the_server_stops_it_although_a_client_remains() {
    let (folder, ports) = (folder(), Ports::reserve().unwrap());
    let server = Server::single_node(folder.path()).set("listen", ports.address(1)).start().await.unwrap();
    let client = client_of(&server);
    client.set("a", "1").await.unwrap();
    drop(server);
    until(|| http::get(&ports.address(1), "/livez").ok(), Option::is_none);
}

#[tokio::test]
async fn tls_and_users_apply_as_for_the_binary_but_the_in_process_client_needs_no_certificate() {
    let folder = folder();
    let file = |name: &str| folder.path().join(name);
    certificates::create(folder.path()).unwrap();
    std::fs::write(file("password"), SECRET).unwrap();
    let builder = Server::single_node(file("data")).set("initial-root-password-file", file("password").display());
    let server = with_flags(builder, &certificates::server_flags(folder.path())).start().await.unwrap();
    let address = server.address().to_string();

    // The port accepts no plaintext, so this client cannot be using it.
    let credentials = Credentials::new("root", Password::new(SECRET).unwrap());
    let root = server.client_builder().timeout(PATIENCE).credentials(credentials).build().unwrap();
    root.set("a", "1").await.unwrap();
    assert!(client_of(&server).set("a", "2").await.unwrap_err().is_denied());
    let (status, body) = http::get(&address, "/metrics").unwrap();
    assert_eq!((status, body.trim()), (403, "TLS is required; use https://"));

    let tls = Tls::from_files(&file("ca.pem"), Some((&file("root.pem"), &file("root-key.pem")))).unwrap();
    let remote = Client::builder([address]).timeout(PATIENCE).tls(tls).build().unwrap();
    assert_eq!(value(&remote, "a").await, "1");
    server.shutdown().await.unwrap();
}

#[tokio::test]
async fn the_in_process_client_of_every_member_writes_whichever_is_the_leader() {
    let (folder, ports) = (folder(), Ports::reserve().unwrap());
    let cluster = [1, 2, 3].map(|id| format!("{id}={}", ports.address(id))).join(",");
    let shared = folder.path().join("raftd.toml");
    std::fs::write(&shared, format!("cluster = \"{cluster}\"")).unwrap();
    let mut servers = Vec::new();
    for id in 1..=3 {
        let builder = Server::builder().config_file(&shared).set("id", id).set("listen", ports.address(id));
        servers.push(builder.set("data-dir", folder.path().join(id.to_string()).display()).start().await.unwrap());
    }
    for (count, server) in (1..).zip(&servers) {
        assert_eq!(client_of(server).increment("n", 1).await.unwrap().result, count);
    }
    for server in servers {
        server.shutdown().await.unwrap();
    }
}

#[tokio::test]
async fn invalid_settings_are_reported_as_by_the_binary() {
    let folder = folder();
    let single = || Server::single_node(folder.path().join("data"));
    let member = Server::builder().set("id", 1).set("data-dir", folder.path().display()).set("listen", "127.0.0.1:0");
    for (builder, message) in [
        (single().set("quota-byte", 1), "unknown setting \"quota-byte\"; did you mean quota-bytes?"),
        (single().set("segment-size", 0), "--segment-size 0: expected a value from 4KiB to 1GiB"),
        (single().set("cert-file", "c"), "--cert-file c: this also needs --key-file"),
        (single().config_file(Path::new("no-such.toml")), "cannot read the configuration file no-such.toml"),
        (Server::builder(), "--id, --data-dir, --listen are missing"),
        (member, "no cluster is configured"),
    ] {
        let error = builder.start().await.unwrap_err();
        assert!(error.to_string().contains(message) && error.status() == ExitStatus::Usage, "{error}");
    }
}
