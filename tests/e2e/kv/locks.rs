//! Locks and elections of `kv-client` on real servers: fencing tokens increase, the lock of a dead holder passes on, and a former holder
//! writes nothing with its guard.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use kv_client::{Client, Consistency, Lock, Operation, Transaction};
use raftd_tests::Cluster;
use tokio::runtime::Runtime;

const TTL: Duration = Duration::from_secs(2);

fn client(cluster: &Cluster) -> Client {
    kv_client::Client::builder(cluster.endpoints()).build().unwrap()
}

fn runtime() -> Runtime {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap()
}

async fn lock(client: &Client, name: &str, value: &str) -> Lock {
    client.lock(name.as_bytes(), value.to_owned(), TTL).await.unwrap()
}

#[test]
fn a_lock_has_one_holder_at_a_time_across_a_failover() {
    const HOLDERS: u64 = 12;
    let mut cluster = Cluster::start(3);
    let client = client(&cluster);
    let runtime = runtime();
    let (inside, tokens) = (Arc::new(AtomicU64::new(0)), Arc::new(Mutex::new(Vec::new())));
    let holders: Vec<_> = (0..HOLDERS)
        .map(|holder| {
            let (client, inside, tokens) = (client.clone(), Arc::clone(&inside), Arc::clone(&tokens));
            runtime.spawn(async move {
                let held = lock(&client, "jobs", &holder.to_string()).await;
                assert_eq!(inside.fetch_add(1, Ordering::SeqCst), 0, "two holders");
                tokens.lock().unwrap().push(held.token());
                let holder_now = client.holder(b"jobs").await.unwrap().unwrap();
                assert_eq!(holder_now.create_revision, held.token());
                inside.fetch_sub(1, Ordering::SeqCst);
                held.release().await.unwrap();
            })
        })
        .collect();
    cluster.node(cluster.leader()).kill();
    runtime.block_on(async {
        for holder in holders {
            holder.await.unwrap();
        }
        assert_eq!(client.holder(b"jobs").await.unwrap(), None);
    });
    let tokens = tokens.lock().unwrap();
    assert_eq!(tokens.len() as u64, HOLDERS);
    assert!(tokens.is_sorted(), "tokens increase: {tokens:?}");
}

#[test]
fn the_guard_of_a_dead_holder_rejects_its_writes() {
    let cluster = Cluster::start(3);
    let client = client(&cluster);
    runtime().block_on(async {
        let first = lock(&client, "leader", "one").await;
        let guard = first.guard();
        // As if its process had died: its lease is not kept alive.
        drop(first);
        let second = lock(&client, "leader", "two").await;
        assert_eq!(client.holder(b"leader").await.unwrap().unwrap().value, "two");
        let write = |guard, value: &'static str| Transaction {
            comparisons: vec![guard],
            then: vec![Operation::Set { key: "state".into(), value: value.into() }],
            otherwise: vec![],
        };
        // The first one does not know that it has lost the lock.
        let late = client.transact(write(guard, "from one")).await.unwrap();
        assert!(!late.result.succeeded);
        let now = client.transact(write(second.guard(), "from two")).await.unwrap();
        assert!(now.result.succeeded);
        let state = client.get("state", Consistency::Linearizable).await.unwrap();
        assert_eq!(state.item.unwrap().value, "from two");
        assert!(!second.is_lost());
    });
}

#[test]
fn a_lock_is_lost_after_its_ttl_without_the_cluster() {
    let mut cluster = Cluster::start(3);
    let client = client(&cluster);
    runtime().block_on(async {
        let held = lock(&client, "alone", "me").await;
        cluster.kill_all();
        held.lost().await;
        assert!(held.is_lost());
    });
}

#[test]
fn a_lock_with_a_revoked_lease_is_lost() {
    let cluster = Cluster::start(1);
    let client = client(&cluster);
    runtime().block_on(async {
        let _longer = lock(&client, "a/b", "other").await;
        let held = lock(&client, "a", "me").await;
        let key = client.holder(b"a").await.unwrap().unwrap().key;
        let id = u64::from_str_radix(std::str::from_utf8(&key[2..]).unwrap(), 16).unwrap();
        let id = kv_client::LeaseId(std::num::NonZeroU64::new(id).unwrap());
        client.revoke_lease(id).await.unwrap();
        held.lost().await;
        // Releasing a lost lock succeeds.
        held.release().await.unwrap();
    });
}
