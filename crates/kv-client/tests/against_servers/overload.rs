//! A server that is alive, but completes no writes.

use std::time::Duration;

use kv_client::{Client, ErrorKind, MAX_IN_FLIGHT};
use kv_store::api::{MemberChange, RequestErrorKind};
use tokio::task::JoinSet;

use crate::fake::{Cluster, Reaction, bounded, patient};

#[tokio::test]
async fn a_write_gives_its_server_all_of_its_time_and_no_more() {
    let server = Cluster::new(1).server(1).await;
    let client = patient([server.address.as_str()]);

    server.script([Reaction::Needs(Duration::from_secs(10))]);
    client.set("k", "v").await.unwrap();
    assert_eq!(server.requests(), 1);

    client.within(Duration::from_secs(10)).set("k", "v").await.unwrap();
    assert!(server.latest_timeout() <= Duration::from_secs(10));
}

#[tokio::test]
async fn writes_that_fill_a_connection_leave_room_for_renewals_and_reads() {
    let server = Cluster::new(1).server(1).await;
    let client = Client::builder([server.address.as_str()]).timeout(Duration::from_secs(600)).build().unwrap();
    let lease = client.grant_lease(Duration::from_secs(60)).await.unwrap().result.id;

    let mut writes = JoinSet::new();
    server.script(vec![Reaction::BeBusy; MAX_IN_FLIGHT - 32]);
    for client in vec![client.clone(); 2 * MAX_IN_FLIGHT] {
        writes.spawn(async move { client.set("k", "v").await });
    }

    let mut polls = tokio::time::interval(Duration::from_millis(5));
    while server.left_of_script() > 0 {
        polls.tick().await;
    }

    client.keep_alive(lease).await.unwrap();
    client.get("k", kv_client::Consistency::Linearizable).await.unwrap();
    let refused = client.within(Duration::from_secs(3)).set("k", "v").await.unwrap_err();
    assert_eq!((refused.kind(), refused.maybe_applied()), (ErrorKind::Overloaded, false));
    assert!(writes.try_join_next().is_none());
}

#[tokio::test]
async fn a_lock_waits_until_its_writes_are_admitted() {
    let server = Cluster::new(1).server(1).await;
    let client = patient([server.address.as_str()]);
    let refusal = || Reaction::Fail(RequestErrorKind::Overloaded);
    let ttl = Duration::from_secs(60);

    server.script([refusal()]);
    let given_up = client.lock_unless(b"jobs", "me".into(), ttl, async {}).await.unwrap_err();
    assert_eq!(given_up.kind(), ErrorKind::Overloaded);

    server.script([refusal(), Reaction::Answer, refusal()]);
    client.lock("jobs", "me", ttl).await.unwrap();
    assert_eq!(server.left_of_script(), 0);
}

#[tokio::test]
async fn a_lock_is_renewed_by_a_server_that_needs_longer_than_an_attempt() {
    let cluster = Cluster::new(1);
    let server = cluster.server(1).await;
    let lock = patient([server.address.as_str()]).lock("jobs", "me", Duration::from_secs(8)).await.unwrap();
    let writes = cluster.state().envelopes.len();

    server.script(vec![Reaction::BusyFor(Duration::from_secs(25)); 100]);
    let mut polls = tokio::time::interval(Duration::from_millis(5));
    while cluster.state().envelopes.len() == writes {
        assert!(!lock.is_lost());
        polls.tick().await;
    }
}

#[tokio::test]
async fn a_slow_change_does_not_conflict_with_its_own_retry() {
    let server = Cluster::new(1).server(1).await;
    let conflicts = vec![Reaction::Fail(RequestErrorKind::Conflict); 10_000];
    server.script([vec![Reaction::Needs(Duration::MAX)], conflicts].concat());

    let error = bounded([server.address.as_str()]).change_members(MemberChange::Remove { id: 3 }).await.unwrap_err();
    assert_eq!((error.kind(), error.maybe_applied()), (ErrorKind::Timeout, true));
    assert!(server.left_of_script() < 10_000);
}
