//! With a read lease, a leader answers the reads of its handle alone (§6.4.1).

use std::time::Duration;

use raft_node::{Answer, NodeConfig, Typed};
use raft_replica::replica::Request;

use crate::apps::AppCluster;
use crate::cluster::n;
use crate::node::TIMEOUT;
use crate::trio::{Numbers, Trio, eventually};

const LEASE: Duration = Duration::from_millis(100);

#[test]
fn a_leader_that_is_cut_off_reads_only_while_its_lease_holds() {
    let mut cluster = AppCluster::stopped(3, Numbers::default);
    cluster.rig.config.read_lease = Some(LEASE);
    cluster.rig.start_all();
    // The first leader puts the lease into the configuration.
    cluster.rig.run_for(Duration::from_secs(3));
    let leader = cluster.rig.agreed_leader().unwrap();
    cluster.apply(leader, &1);

    cluster.rig.isolate(leader);
    let confirmed = cluster.submit(leader, Request::Read);
    assert_eq!(cluster.ask(leader, Request::LeaseRead), Answer::ReadReady);
    assert_eq!(cluster.answer(confirmed), None);

    cluster.rig.run_for(LEASE);
    assert!(matches!(cluster.ask(leader, Request::LeaseRead), Answer::Failed(_)));
}

#[tokio::test]
async fn a_handle_uses_and_renews_the_lease() {
    let mut trio = Trio::start(|_| Typed::<Numbers>::default());
    trio.stop_all().await;
    for id in [n(1), n(2), n(3)] {
        trio.start_with(NodeConfig { read_lease: Some(LEASE), ..trio.config(id) }, Typed::default());
    }
    trio.handle(n(1)).call(7, TIMEOUT).await.unwrap();

    eventually(async || {
        let (leader, follower) = trio.roles().await;
        for id in [leader, follower] {
            assert_eq!(trio.handle(id).read(TIMEOUT, |typed| typed.app().0.clone()).await, Ok(vec![7]));
        }
        trio.handle(leader).status().await.unwrap().counters.lease_reads > 100
    })
    .await;
}
