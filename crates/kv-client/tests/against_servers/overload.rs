//! A server that is alive, but completes no writes.

use std::time::Duration;

use kv_client::{Client, ErrorKind, MAX_IN_FLIGHT};
use kv_store::api::{MemberChange, RequestBody, RequestErrorKind};
use tokio::task::JoinSet;

use crate::fake::{Cluster, Reaction, Server, bounded, patient};

async fn until(mut condition: impl FnMut() -> bool) {
    let mut polls = tokio::time::interval(Duration::from_millis(5));
    let holds = async {
        while !condition() {
            polls.tick().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), holds).await.unwrap();
}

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

    until(|| server.left_of_script() == 0).await;

    client.keep_alive(lease).await.unwrap();
    client.revoke_lease(lease).await.unwrap();
    client.get("k", kv_client::Consistency::Linearizable).await.unwrap();
    let refused = client.within(Duration::from_secs(3)).set("k", "v").await.unwrap_err();
    assert_eq!((refused.kind(), refused.maybe_applied()), (ErrorKind::Overloaded, false));
    assert!(writes.try_join_next().is_none());
}

#[tokio::test]
async fn reads_that_fill_a_connection_leave_room_for_writes_and_renewals() {
    let server = Cluster::new(1).server(1).await;
    let client = Client::builder([server.address.as_str()]).timeout(Duration::from_secs(600)).build().unwrap();
    let lease = client.grant_lease(Duration::from_secs(60)).await.unwrap().result.id;

    // Tasks begin in this order, and before any response is read.
    let mut calls = JoinSet::new();
    for client in vec![client.clone(); 2 * MAX_IN_FLIGHT] {
        calls.spawn(async move { drop(client.get("k", kv_client::Consistency::Linearizable).await) });
    }
    let renewer = client.clone();
    calls.spawn(async move { _ = renewer.keep_alive(lease).await.unwrap() });
    calls.spawn(async move { _ = client.set("k", "v").await.unwrap() });
    calls.join_all().await;

    let bodies = server.bodies();
    assert_eq!(bodies[1..MAX_IN_FLIGHT].iter().filter(|body| **body == RequestBody::Write).count(), 2);
}

fn relayed(server: &Server) -> Client {
    Client::builder([server.address.as_str()]).timeout(Duration::from_secs(600)).relayed().build().unwrap()
}

fn write_at_once(client: &Client, count: usize) -> JoinSet<()> {
    let write = |client: Client| async move { _ = client.set("k", "v").await.unwrap() };
    vec![client.clone(); count].into_iter().map(write).collect()
}

#[tokio::test]
async fn the_writes_of_a_gateway_may_need_more_sessions_than_a_program_has() {
    let server = Cluster::new(1).server(1).await;
    let client = relayed(&server);
    client.set("connected", "").await.unwrap();

    write_at_once(&client, 8 * MAX_IN_FLIGHT + 1).join_all().await;
}

#[tokio::test]
async fn a_gateway_has_no_slots_for_writes_and_withdraws_those_that_are_dropped() {
    let server = Cluster::new(1).server(1).await;
    let client = relayed(&server);

    let count = MAX_IN_FLIGHT + 1;
    server.script(vec![Reaction::BeBusy; count]);
    let mut writes = write_at_once(&client, count);
    until(|| server.left_of_script() == 0).await;

    writes.shutdown().await;
    until(|| server.bodies().iter().any(|body| matches!(body, RequestBody::Unwatch { .. }))).await;
}

#[tokio::test]
async fn a_gateway_does_not_send_a_write_again_because_its_node_is_slow_to_read() {
    let server = Cluster::new(1).server(1).await;
    let client = relayed(&server);
    client.set("connected", "").await.unwrap();

    // A second attempt would be answered.
    server.script([Reaction::BeSilent]);
    let error = client.within(Duration::from_secs(4)).set("k", "v").await.unwrap_err();
    assert_eq!((error.kind(), error.maybe_applied()), (ErrorKind::Timeout, true));
}

#[tokio::test]
async fn a_settling_client_learns_the_outcome_of_a_write_after_its_deadline() {
    let cluster = Cluster::new(1);
    let server = cluster.server(1).await;
    let client = bounded([server.address.as_str()]).within(Duration::from_millis(200)).settling_writes();
    let refusal = || Reaction::Fail(RequestErrorKind::Overloaded);

    server.script([Reaction::ApplyAndBeSilent, refusal(), Reaction::AfterTime(Duration::from_secs(5))]);
    assert_eq!(client.increment("n", 1).await.unwrap().result, 1);

    server.script([Reaction::BeBusy, refusal(), Reaction::AfterTime(Duration::from_secs(5))]);
    let error = client.increment("n", 1).await.unwrap_err();
    assert!(!error.maybe_applied());
    assert_eq!(cluster.value("n").unwrap(), "1");
}

/// Its steps are the grant, the claim, the listing, and the release or the watch. The server carries out one of them without a response,
/// stays silent for longer than the client's timeout, and then refuses some requests.
#[tokio::test]
async fn a_lock_that_misses_a_deadline_at_any_step_leaves_nothing_behind() {
    let mut runs = JoinSet::new();
    for step in 0..4 {
        for is_contended in [false, true] {
            runs.spawn(check_lock_with_outage(step, is_contended));
        }
    }
    runs.join_all().await;
}

async fn check_lock_with_outage(step: usize, is_contended: bool) {
    let server = Cluster::new(1).server(1).await;
    let other = patient([server.address.as_str()]);
    let ttl = Duration::from_secs(3_600);
    let holder = if is_contended { Some(other.lock("jobs", "other", ttl).await.unwrap()) } else { None };

    server.script(vec![Reaction::Answer; step]);
    server.script([Reaction::ApplyAndBeSilent]);
    server.script(vec![Reaction::BeSilent; 3]);
    server.script(vec![Reaction::Fail(RequestErrorKind::Overloaded); 2]);

    let client = bounded([server.address.as_str()]);
    if let Ok(Some(lock)) = client.lock_unless(b"jobs", "me".into(), ttl, async {}).await {
        // It may fail too.
        let _ = lock.release().await;
    }
    client.finish_clean_ups().await;

    server.clear_script();
    if let Some(holder) = holder {
        holder.release().await.unwrap();
    }
    assert_eq!(other.holder("jobs").await.unwrap(), None, "step {step}");
}

#[tokio::test]
async fn a_lock_whose_future_is_dropped_leaves_the_queue() {
    let server = Cluster::new(1).server(1).await;
    let client = patient([server.address.as_str()]);
    let ttl = Duration::from_secs(3_600);
    let holder = client.lock("jobs", "first", ttl).await.unwrap();

    // The grant, the claim, the listing and the watch.
    let requests = server.requests() + 4;
    let is_waiting = || server.requests() >= requests;
    tokio::select! {
        _ = client.lock("jobs", "second", ttl) => panic!("the lock is held"),
        () = until(is_waiting) => {}
    }
    client.finish_clean_ups().await;

    holder.release().await.unwrap();
    assert_eq!(client.holder("jobs").await.unwrap(), None);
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
