//! Members that have not joined, or have no leader: which clients they attract, and what they still serve.

use etcd_api::*;
use raft_net::{Encryption, Stream};
use raft_tls::Purpose;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;
use raftd_tests::http::{get, post, scrape};
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::shorthand::done;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

use crate::security::tls::Secured;

/// The preface and empty settings. gRPC's libraries then wait for the server's settings before they choose it for a call.
const OPENING: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

async fn dial(address: &str) -> Stream {
    Stream::tcp(TcpStream::connect(address).await.unwrap()).unwrap()
}

/// Whether the server sends its settings, instead of closing the connection at its limit for the first request.
async fn is_greeted(mut stream: Stream) -> bool {
    stream.write_all(OPENING).await.unwrap();
    stream.flush().await.unwrap();
    tokio::time::timeout(PATIENCE, stream.read_u8()).await.unwrap().is_ok()
}

async fn greets(cluster: &Cluster, id: u64) -> bool {
    is_greeted(dial(&cluster.address(id)).await).await
}

fn wait_for_probe(cluster: &Cluster, id: u64, path: &str, wanted: u16) {
    until(|| get(&cluster.address(id), path).unwrap().0, |status| *status == wanted);
}

async fn check_status_and_health(client: &Client) {
    let status: StatusResponse = client.call(Method::Status, &Empty {}).await.unwrap();
    assert_eq!(status.header.unwrap().member_id, 1);

    let health: HealthCheckResponse = client.call(Method::HealthCheck, &Empty {}).await.unwrap();
    assert_eq!(health.status, serving_status::SERVING);
}

fn serializable(key: &'static str) -> RangeRequest {
    RangeRequest { key: key.into(), serializable: true, ..RangeRequest::default() }
}

#[tokio::test]
async fn without_a_majority_a_restarted_member_attracts_calls_and_an_emptied_or_new_one_does_not() {
    let mut cluster = Cluster::start(3);
    done(&cluster.ctl(), "set k v");
    cluster.common_hash();
    cluster.kill_all();

    std::fs::remove_dir_all(cluster.node(3).data()).unwrap();
    cluster.node(1).start();
    cluster.node(3).start();
    cluster.add_joining_node(4).start();

    let greetings = tokio::join!(greets(&cluster, 1), greets(&cluster, 3), greets(&cluster, 4));
    assert_eq!(greetings, (true, false, false));
    check_status_and_health(&connect(&cluster.address(1)).await).await;

    for id in [3, 4] {
        for (path, status) in [("/livez", 200), ("/readyz", 503), ("/metrics", 200), ("/", 200)] {
            assert_eq!(get(&cluster.address(id), path).unwrap().0, status, "{path} of node {id}");
        }
        done(&cluster.ctl_of(id), "status");
    }
    assert_eq!(post(&cluster.address(4), "/v3/cluster/member/list", &[], "{}").unwrap().0, 503);

    cluster.node(2).start();
    cluster.leader();
    for id in [3, 4] {
        done(&cluster.ctl(), &format!("member add {} --wait", cluster.member(id)));
        assert!(greets(&cluster, id).await);
    }
}

#[tokio::test]
async fn over_tls_a_member_attracts_calls_once_its_cluster_has_formed() {
    let mut secured = Secured::new(2);
    let address = secured.cluster.address(1);
    let context = secured.context(Purpose::Clients, "ca", Some("root")).unwrap();
    let dial_with_tls = async || context.connect(dial(&address).await, "127.0.0.1").await.unwrap();

    secured.cluster.node(1).start();
    assert!(!is_greeted(dial_with_tls().await).await);

    secured.cluster.node(2).start();
    done(&secured.ctl(), "set k v");
    assert!(is_greeted(dial_with_tls().await).await);
}

#[tokio::test]
async fn a_removed_member_sends_its_connected_clients_away() {
    const GO_AWAY: u8 = 7;
    let cluster = Cluster::start(3);
    done(&cluster.ctl(), "set k v");

    // A connection that has made a call has no time limit.
    let caller = connect(&cluster.address(3)).await;
    let _: RangeResponse = caller.call(Method::Range, &serializable("k")).await.unwrap();
    let mut idle = dial(&cluster.address(3)).await;
    idle.write_all(OPENING).await.unwrap();
    idle.peek(1).await.unwrap();
    done(&cluster.ctl(), "member remove 3");

    let mut header = [0; 9];
    while header[3] != GO_AWAY {
        idle.read_exact(&mut header).await.unwrap();
        let length = u32::from_be_bytes([0, header[0], header[1], header[2]]);
        idle.read_exact(&mut vec![0; length as usize]).await.unwrap();
    }
    let gauge = r#"raftd_network_connections{protocol="etcd",transport="plaintext"}"#;
    let open = || scrape(&cluster.address(3)).remove(gauge);
    until(open, |open| *open == Some(0.0));
}

/// Behind a proxy, the API is served only if the cluster has users.
#[test]
fn a_member_that_cannot_know_of_users_yet_sends_clients_elsewhere() {
    let mut cluster = Cluster::new(2, &["--trusted-proxies", "127.0.0.1", "--insecure"]);
    let address = cluster.address(1);
    let read = || post(&address, "/v3/kv/range", &[], r#"{"key": "aw=="}"#).unwrap().0;

    cluster.node(1).start();
    assert_eq!(read(), 503);

    cluster.node(2).start();
    until(read, |status| *status == 403);
}

#[tokio::test]
async fn a_member_that_has_lost_its_leader_serves_what_it_knows_even_if_that_is_nothing() {
    let mut cluster = Cluster::start(2);
    wait_for_probe(&cluster, 1, "/readyz", 200);
    cluster.node(2).kill();
    wait_for_probe(&cluster, 1, "/readyz/leader", 503);
    let client = connect(&cluster.address(1)).await;

    assert_eq!(range(&client, serializable("k")).await.count, 0);
    client.call::<HashResponse>(Method::HashKv, &HashRequest::default()).await.unwrap();

    cluster.node(2).start();
    grant(&client, 7).await;
    cluster.common_hash();
    cluster.node(2).kill();
    wait_for_probe(&cluster, 1, "/readyz/leader", 503);

    let found: LeaseLeasesResponse = client.call(Method::LeaseLeases, &Empty {}).await.unwrap();
    assert_eq!(found.leases, [LeaseId { id: 7 }]);

    // After a restart its store is empty, and the hash of that would look like a loss of data.
    cluster.node(1).kill();
    cluster.node(1).start();
    assert_ne!(post(&cluster.address(1), "/v3/maintenance/hashkv", &[], "{}").unwrap().0, 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn calls_that_need_no_leader_pass_those_that_wait_for_one() {
    let mut cluster = Cluster::start(3);
    let address = cluster.address(1);

    // With this timeout, node 1 holds each call for minutes.
    cluster.node(1).terminate();
    cluster.set_flags(&["--election-timeout", "50s..100s"]);
    cluster.node(1).start();
    wait_for_probe(&cluster, 1, "/readyz", 200);
    let client = connect(&address).await;
    put(&client, "k", "v").await;
    range(&client, all_keys()).await;
    cluster.node(2).pause();
    cluster.node(3).pause();

    // More than one connection may have at the node, and than all together.
    let mut waiting = JoinSet::new();
    for reader in [client.clone(), connect(&address).await, connect(&address).await, connect(&address).await] {
        for reader in std::iter::repeat_n(reader, 300) {
            waiting.spawn(async move { reader.call::<RangeResponse>(Method::Range, &all_keys()).await.map(drop) });
        }
    }
    until(|| scrape(&address)[r#"raftd_limit_used{limit="pending_reads"}"#], |reads| *reads >= 900.0);

    check_status_and_health(&client).await;
    assert_eq!(range(&client, serializable("k")).await.count, 1);
    client.call::<HashResponse>(Method::HashKv, &HashRequest::default()).await.unwrap();

    let read = RequestOp { request_range: Some(Box::new(serializable("k"))), ..RequestOp::default() };
    let txn = TxnRequest { success: vec![read], ..TxnRequest::default() };
    client.call::<TxnResponse>(Method::Txn, &txn).await.unwrap();

    let past = WatchCreateRequest { start_revision: 2, ..of_key("k") };
    assert_eq!(Watcher::open(&client, [past]).await.events_until(2).await.len(), 1);
    assert_eq!(post(&address, "/v3/kv/range", &[], r#"{"key": "aw==", "serializable": true}"#).unwrap().0, 200);

    let ended = waiting.try_join_next();
    assert!(ended.is_none(), "{ended:?}");
}
