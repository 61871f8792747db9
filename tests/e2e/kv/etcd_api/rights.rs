//! What a user without the role `root` may do, as in the version of etcd that raftd reports.

use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_bulk::{put_op, range_op, txn_of, txn_op};
use raftd_tests::etcd_calls::*;
use raftd_tests::patience::PATIENCE;

use crate::security::users::{SECRET, password_file, secured, user};

const DENIED: Option<Code> = Some(Code::PermissionDenied);

async fn log_in(cluster: &Cluster, name: &str) -> Client {
    let client = connect(&cluster.address(1)).await;
    let login = Login { name: name.to_owned(), password: format!("{SECRET}-{name}") };
    let token = client.call::<AuthenticateResponse>(Method::Authenticate, &login).await.unwrap().token;
    client.with_metadata("token", &format!("Bearer {token}")).unwrap()
}

async fn failure(client: &Client, method: Method, request: &impl Message) -> Option<Code> {
    client.call::<Empty>(method, request).await.err().map(|status| status.code)
}

#[tokio::test]
async fn a_user_reads_its_own_account_and_no_other() {
    let cluster = secured(1);
    user(&cluster, "root").run(&["role", "add", "other"]).done();
    let alice = log_in(&cluster, "alice").await;

    let own = Name { name: "alice".into() };
    assert_eq!(alice.call::<AuthRolesResponse>(Method::UserGet, &own).await.unwrap().roles, ["app"]);
    let role: AuthRoleGetResponse = alice.call(Method::RoleGet, &RoleName { role: "app".into() }).await.unwrap();
    assert_eq!(role.perm[0].key, "app/");

    for name in ["root", "other", "unknown"] {
        assert_eq!(failure(&alice, Method::UserGet, &Name { name: name.into() }).await, DENIED);
        assert_eq!(failure(&alice, Method::RoleGet, &RoleName { role: name.into() }).await, DENIED);
    }
    for method in [Method::UserList, Method::RoleList] {
        assert_eq!(failure(&alice, method, &Empty {}).await, DENIED);
    }
    for method in [Method::Status, Method::MemberList, Method::Alarm] {
        assert_eq!(failure(&alice, method, &Empty {}).await, None);
    }

    let file = password_file(&cluster, "new");
    user(&cluster, "root").run(&["user", "passwd", "alice", "--new-password-file", &file]).done();
    assert_eq!(failure(&alice, Method::UserGet, &own).await, Some(Code::Unauthenticated));
}

#[tokio::test]
async fn the_cluster_is_described_only_to_users_and_maintained_only_by_root() {
    let cluster = secured(1);
    let anonymous = connect(&cluster.address(1)).await;
    let forged = connect(&cluster.address(1)).await.with_metadata("token", "forged").unwrap();
    let (alice, root) = (log_in(&cluster, "alice").await, log_in(&cluster, "root").await);

    for method in [Method::Status, Method::MemberList, Method::Alarm, Method::Defragment] {
        assert_eq!(failure(&anonymous, method, &Empty {}).await, Some(Code::InvalidArgument), "{method:?}");
        assert_eq!(failure(&forged, method, &Empty {}).await, Some(Code::Unauthenticated), "{method:?}");
        assert_eq!(failure(&root, method, &Empty {}).await, None, "{method:?}");
    }

    let clear_none = AlarmRequest { action: alarm_action::DEACTIVATE };
    assert_eq!(failure(&alice, Method::Defragment, &Empty {}).await, DENIED);
    assert_eq!(failure(&alice, Method::Alarm, &clear_none).await, DENIED);
    assert_eq!(failure(&root, Method::Alarm, &clear_none).await, None);
}

#[tokio::test]
async fn a_user_sees_leases_while_it_may_read_all_their_keys() {
    let cluster = secured(1);
    let alice = log_in(&cluster, "alice").await;
    let root = log_in(&cluster, "root").await;
    let leased = |key: String| PutRequest { lease: 7, ..put_of(key, "") };
    grant(&alice, 7).await;
    // More than a list of leases names.
    let puts = txn_of((0..128).map(|number| put_op(leased(format!("app/{number}")))));
    assert_eq!(failure(&alice, Method::Txn, &puts).await, None);

    let with_keys = LeaseTimeToLiveRequest { id: 7, keys: true };
    let lease: LeaseTimeToLiveResponse = alice.call(Method::LeaseTimeToLive, &with_keys).await.unwrap();
    assert_eq!(lease.keys.len(), 128);
    let list: LeaseLeasesResponse = alice.call(Method::LeaseLeases, &Empty {}).await.unwrap();
    assert_eq!(list.leases, [LeaseId { id: 7 }]);

    assert_eq!(failure(&root, Method::Put, &leased("secret".into())).await, None);
    let anonymous = connect(&cluster.address(1)).await;
    for (client, expected) in [(&alice, DENIED), (&root, None), (&anonymous, Some(Code::InvalidArgument))] {
        assert_eq!(failure(client, Method::LeaseTimeToLive, &with_keys).await, expected);
        assert_eq!(failure(client, Method::LeaseLeases, &Empty {}).await, expected);
    }
}

/// Earlier releases of etcd 3.5 lacked these checks.
#[tokio::test]
async fn nested_operations_and_open_ended_watches_need_their_rights() {
    let cluster = secured(1);
    user(&cluster, "root").run(&["role", "grant", "app", "write", "--prefix", "inbox/"]).done();
    let alice = log_in(&cluster, "alice").await;
    let root = log_in(&cluster, "root").await;
    grant(&root, 7).await;
    assert_eq!(failure(&root, Method::Put, &PutRequest { lease: 7, ..put_of("secret", "") }).await, None);

    for (op, expected) in [
        (put_op(put_of("inbox/1", "")), None),
        (put_op(PutRequest { prev_kv: true, ..put_of("inbox/1", "") }), DENIED),
        (put_op(PutRequest { lease: 7, ..put_of("app/1", "") }), DENIED),
        (range_op(all_keys()), DENIED),
    ] {
        assert_eq!(failure(&alice, Method::Txn, &txn_of([txn_op(txn_of([op]))])).await, expected);
    }
    assert_eq!(failure(&alice, Method::LeaseKeepAlive, &LeaseId { id: 7 }).await, DENIED);

    let mut watcher = Watcher::open(&alice, [WatchCreateRequest { range_end: ALL, ..of_key("app/1") }]).await;
    assert!(watcher.next().await.cancel_reason.ends_with("permission denied"));
}

#[tokio::test]
async fn the_stream_of_another_host_ends_when_users_are_disabled() {
    let mut cluster = secured(1);
    cluster.kill_all();
    cluster.set_flags(&["--trusted-proxies=127.0.0.1", "--protocols=etcd"]);
    cluster.start_all();
    let root = user(&cluster, "root").with("--timeout", "60s");
    root.run(&["set", "app/a", "1"]).done();

    let mut watcher = Watcher::open(&log_in(&cluster, "alice").await, [of_key("app/a")]).await;
    assert!(watcher.next().await.created);
    root.run(&["auth", "disable"]).done();

    // The watch may be cancelled first. Its stream could still take others.
    let end = async { while let Ok(Some(_)) = watcher.responses.next().await {} };
    tokio::time::timeout(PATIENCE, end).await.expect("the stream ends");
}
