//! Who is served, and what invalid requests get.

use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;
use raftd_tests::http::{get, post};
use raftd_tests::patience::until;

use crate::security::users::{SECRET, secured, user};

#[test]
fn invalid_requests_and_foreign_pages_are_rejected_with_a_reason() {
    let cluster = Cluster::start(1);
    let (address, put) = (cluster.address(1), r#"{"key":"YQ=="}"#);
    let too_long = format!(r#"{{"compare":[{}]}}"#, vec![r#"{"key":"YQ"}"#; 1 << 16].join(","));
    let (too_deep, own) = ("[".repeat(100_000), format!("Origin: http://{address}"));
    let cases: [(&str, &[&str], &str, u16, &str); 15] = [
        ("/v3/kv/put", &[], "", 400, "etcdserver: key is not provided"),
        ("/v3/kv/put", &[], "key=a", 400, "expected a JSON object"),
        ("/v3/kv/put", &[], r#"{"key":"a b!"}"#, 400, "key: expected base64"),
        ("/v3/kv/put", &[], r#"{"key":"YQ","lease":1.5}"#, 400, "lease: expected an integer"),
        ("/v3/kv/range", &[], r#"{"key":"YQ==","sortOrder":"UP"}"#, 400, "NONE, ASCEND, DESCEND"),
        ("/v3/kv/txn", &[], &too_long, 400, "too many operations"),
        ("/v3/kv/txn", &[], &too_deep, 400, "recursion limit"),
        ("/v3/auth/user/changepw", &[], r#"{"name":"a","hashedPassword":"YQ=="}"#, 501, "send the password itself"),
        ("/v3/kv/puts", &[], put, 404, "unknown method /v3/kv/puts"),
        ("/v3/maintenance/alarm", &[], r#"{"action":"ACTIVATE","alarm":"CORRUPT"}"#, 501, "quarantined"),
        ("/v3/kv/put", &["Origin: http://other.example", "Content-Type: application/json"], put, 403, "foreign Origin"),
        ("/v3/kv/put", &[&own, "Content-Type: text/plain"], put, 403, "application/json"),
        ("/v3/watch", &[], "{]", 200, r#"{"error":{"#),
        ("/v3/lease/keepalive", &[], r#"{"ID":7}"#, 200, "\"ID\":\"7\"}}\n"),
        ("/v3beta/kv/range", &[], "\u{feff}{\"key\":\"YQ==\",\"new\":[1]}\r\n", 200, r#""revision":"1""#),
    ];
    for (path, headers, body, status, part) in cases {
        let response = post(&address, path, headers, body).unwrap();
        assert!(response.0 == status && response.1.contains(part), "{path} {headers:?}: {response:?}");
    }
    let (_, renewed) = post(&address, "/v3/lease/keepalive", &[], r#"{"ID":7}'"#).unwrap();
    assert!(renewed.contains(r#""ID":"7""#) && !renewed.contains("error"), "{renewed}");
    assert_eq!(get(&address, "/v3/kv/put").unwrap().0, 405);
    assert!(get(&address, "/version").unwrap().1.contains(r#""etcdserver":"3.5.33""#));
    until(
        || get(&address, "/health").unwrap(),
        |health| *health == (200, "{\"health\":\"true\",\"reason\":\"\"}\n".into()),
    );
    assert_eq!(cluster.ctl().run(&["get", "a"]).code, 1, "nothing was written");
}

#[tokio::test]
async fn a_watch_from_a_negative_revision_is_refused_and_its_stream_continues() {
    let cluster = Cluster::start(1);
    let watches = [-1, 0].map(|start_revision| WatchCreateRequest { start_revision, ..of_key("k") });
    let mut watcher = Watcher::open(&connect(&cluster.address(1)).await, watches).await;

    let refusal = watcher.next().await;
    assert_eq!((refusal.created, refusal.canceled, refusal.watch_id), (true, true, -1));
    assert_eq!(refusal.cancel_reason, "etcdserver: mvcc: required revision has been compacted");
    assert!(!watcher.next().await.canceled);
}

#[tokio::test]
async fn every_method_has_a_response() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let mut unserved = Vec::new();
    // These wait: for events, or for the lock that `Lock` takes.
    for method in Method::ALL
        .iter()
        .filter(|method| ![Method::Watch, Method::HealthWatch, Method::Observe, Method::Campaign].contains(method))
    {
        let failure = client.call::<Empty>(*method, &Empty {}).await.err();
        unserved.extend(failure.filter(|failure| failure.code == Code::Unimplemented).map(|_| format!("{method:?}")));
    }
    assert_eq!(unserved, [""; 0]);
}

#[tokio::test]
async fn an_open_address_serves_it_only_on_request() {
    for (flags, reason) in [
        (&["--protocols", "view"][..], Some("the etcd API is not among this node's --protocols")),
        (
            &["--trusted-proxies", "192.0.2.1"],
            Some("the etcd API needs a loopback address without a proxy, users, or --protocols etcd"),
        ),
        (&["--trusted-proxies", "192.0.2.1", "--protocols", "etcd"], None),
    ] {
        let cluster = Cluster::start_with(1, flags);
        let written = connect(&cluster.address(1)).await.call::<PutResponse>(Method::Put, &put_of("k", "")).await;
        assert_eq!(written.err().as_ref().map(|failure| &*failure.message), reason);
    }
}

#[tokio::test]
async fn a_token_has_the_rights_of_its_user_on_every_node_until_the_password_changes() {
    let mut cluster = secured(3);
    let (anonymous, elsewhere) = (connect(&cluster.address(1)).await, connect(&cluster.address(2)).await);
    let log_in = async |password| {
        anonymous.call::<AuthenticateResponse>(Method::Authenticate, &Login { name: "alice".into(), password }).await
    };
    let failure = async |client: &Client, put| {
        client.call::<PutResponse>(Method::Put, &put).await.err().map(|error| error.message)
    };
    assert_eq!(
        log_in("wrong".into()).await.unwrap_err().message,
        "etcdserver: authentication failed, invalid user ID or password"
    );
    let alice =
        elsewhere.clone().with_metadata("token", &log_in(format!("{SECRET}-alice")).await.unwrap().token).unwrap();
    assert_eq!(failure(&alice, put_of("app/1", "")).await, None);
    assert_eq!(failure(&alice, put_of("other", "")).await.unwrap(), "etcdserver: permission denied");
    assert_eq!(failure(&elsewhere, put_of("app/1", "")).await.unwrap(), "etcdserver: user name is empty");
    assert_eq!(alice.call::<RangeResponse>(Method::Range, &all_keys()).await.unwrap_err().code, Code::PermissionDenied);
    let denied =
        alice.call::<HeaderResponse>(Method::Compact, &CompactionRequest { revision: 2, physical: false }).await;
    assert_eq!(denied.unwrap_err().code, Code::PermissionDenied);

    let watches = ["other", "app/1"].map(|key| WatchCreateRequest { key: key.into(), ..Default::default() });
    let mut watcher = Watcher::open(&alice, watches).await;
    assert!(watcher.next().await.cancel_reason.ends_with("etcdserver: permission denied"));
    assert!(!watcher.next().await.canceled);
    let file = crate::security::users::password_file(&cluster, "other");
    assert_eq!(user(&cluster, "root").run(&["user", "passwd", "alice", "--new-password-file", &file]).code, 0);
    assert_eq!(failure(&alice, put_of("app/1", "")).await.unwrap(), "etcdserver: invalid auth token");
    // The open watch outlasts the password, as in etcd, and ends with the right.
    user(&cluster, "root").run(&["set", "app/1", "seen"]).done();
    assert_eq!(watcher.next().await.events.len(), 1);
    user(&cluster, "root").run(&["user", "revoke", "alice", "app"]).done();
    user(&cluster, "root").run(&["set", "app/1", "not seen"]).done();
    assert!(watcher.next().await.cancel_reason.ends_with("etcdserver: permission denied"));
    cluster.node(2).wait_for_log(r#"audit: op=set key="app/1""#);
    let log = cluster.node(2).log_text();
    assert!(log.lines().any(|line| line.contains(r#"audit: op=set key="app/1""#) && line.contains("alice")), "{log}");
}
