//! Locks of the etcd API exclude each other while nodes are paused and killed. `LOCK_ROUNDS=100` is the long run.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// A client that gives up its calls early, and repeats them at any node.
struct Restless {
    endpoints: Vec<String>,
    random: Pcg64Mcg,
}

impl Restless {
    /// Its patience grows, so that it succeeds on a machine of any speed.
    async fn call<M: Message>(&mut self, method: Method, request: &impl Message) -> M {
        let mut last = None;
        for failures in 0..200_u32 {
            let address = &self.endpoints[self.random.next_u32() as usize % self.endpoints.len()];
            let attempt = async {
                let stream = TcpStream::connect(address).await.ok()?;
                stream.set_nodelay(true).ok()?;
                Some(Client::over(stream, address, false).await.ok()?.call(method, request).await)
            };
            match timeout(Duration::from_millis(4 << (failures / 3).min(8)), attempt).await {
                Ok(Some(Ok(response))) => return response,
                Ok(Some(Err(status))) => last = Some(status),
                Ok(None) | Err(_) => {}
            }
        }
        panic!("{method:?} keeps failing: {last:?}");
    }

    /// Takes the lock in one of the two ways, checks that it is and stays the only holder, and releases it.
    async fn hold(&mut self, lease: i64, holder: &AtomicI64) {
        let key = if lease % 2 == 0 {
            self.call::<LockResponse>(Method::Lock, &campaign(lease)).await.key
        } else {
            self.call::<CampaignResponse>(Method::Campaign, &campaign(lease)).await.leader.unwrap().key
        };
        assert_eq!(holder.swap(lease, Ordering::SeqCst), 0, "{lease} holds the lock, and so does another client");
        let (name, mut created) = (ElectionName { name: "l".into() }, None);
        for _ in 0..3 {
            let leader = self.call::<LeaderResponse>(Method::Leader, &name).await.kv.unwrap();
            let first = *created.get_or_insert(leader.create_revision);
            assert_eq!((leader.key, leader.create_revision), (key.clone(), first), "the holder has lost its key");
        }
        holder.store(0, Ordering::SeqCst);
        // Unlike `Unlock`, it names the key's revision, so a late copy of it releases nothing.
        let leader = Some(LeaderKey { name: name.name, key, rev: created.unwrap(), lease });
        self.call::<HeaderResponse>(Method::Resign, &ProclaimRequest { leader, value: "".into() }).await;
    }
}

/// A paused node later runs the calls that its clients have given up, and their clean-ups.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_that_retry_with_their_leases_exclude_each_other_under_faults() {
    let rounds = std::env::var("LOCK_ROUNDS").map_or(6, |rounds| rounds.parse().unwrap());
    let mut cluster = Cluster::start(3);
    let (holder, is_over, (held, mut tenures)) =
        (Arc::new(AtomicI64::new(0)), Arc::new(AtomicBool::new(false)), mpsc::channel(1));
    let mut clients = JoinSet::new();
    for lease in 1..=3 {
        grant(&connect(&cluster.address(1)).await, lease).await;
        let mut client = Restless { endpoints: cluster.endpoints(), random: Pcg64Mcg::seed_from_u64(lease as u64) };
        let (holder, is_over, held) = (Arc::clone(&holder), Arc::clone(&is_over), held.clone());
        clients.spawn(async move {
            while !is_over.load(Ordering::SeqCst) {
                client.hold(lease, &holder).await;
                let _ = held.try_send(());
            }
            // A call whose response was lost may have won the lock again.
            let client = connect(&client.endpoints[0]).await;
            client.call::<HeaderResponse>(Method::LeaseRevoke, &LeaseId { id: lease }).await.unwrap();
        });
    }
    let mut progress = async || {
        for _ in 0..4 {
            tokio::select! { _ = tenures.recv() => {} failed = clients.join_next() => panic!("{failed:?}") }
        }
    };
    for round in 0..rounds {
        let node = cluster.node(round % 3 + 1);
        if round % 4 == 3 {
            node.kill()
        } else {
            node.pause()
        }
        progress().await;
        if round % 4 == 3 {
            node.start()
        } else {
            node.resume()
        }
        progress().await;
    }
    is_over.store(true, Ordering::SeqCst);
    clients.join_all().await;
}
