//! What the snapshots and comparisons of a large app cost, at the default timers.

use std::collections::HashMap;
use std::net::TcpListener;
use std::time::{Duration, Instant};

use raft_node::network::Network;
use raft_node::service::NoClients;
use raft_node::{App, Committed, Handle, Node, NodeConfig, Typed};
use serde::{Deserialize, Serialize};

use super::{TIMEOUT, directory, median, share};

const SIZES: [u64; 3] = [23_000, 230_000, 2_300_000];
const ROUNDS: usize = 3;

#[derive(Serialize, Deserialize)]
struct Shop(HashMap<u64, Order>);

#[derive(Serialize, Deserialize)]
struct Order {
    customer: String,
    address: String,
    items: Vec<u32>,
    total_cents: u64,
    note: Option<String>,
}

impl App for Shop {
    type Command = ();
    type Reply = ();

    fn apply(&mut self, (): (), _: Committed) {}
}

fn shop(orders: u64) -> Typed<Shop> {
    let order = |number: u64| Order {
        customer: format!("customer-{number:08}@example.org"),
        address: format!("{number:08} Long Street, Some Town"),
        items: vec![70_000, 80_000, 90_000],
        total_cents: number % 50_000,
        note: None,
    };
    Typed::new(Shop((0..orders).map(|number| (number, order(number))).collect()))
}

pub(crate) async fn measure() {
    // The peak of a process only rises, so single nodes come first, and the small ones before the large.
    for nodes in [1, 3] {
        for orders in SIZES.into_iter().take(share(SIZES.len() as u64) as usize) {
            measure_cluster(nodes, orders).await;
        }
    }
}

async fn measure_cluster(count: usize, orders: u64) {
    let directory = directory();
    let machines: Vec<_> = (0..count).map(|_| shop(orders)).collect();
    let sockets: Vec<_> = (0..count).map(|_| TcpListener::bind("127.0.0.1:0").unwrap()).collect();
    let addresses: Vec<_> = sockets.iter().map(|socket| socket.local_addr().unwrap()).collect();
    let at_rest = memory_mb("VmRSS:");

    let config = |id| NodeConfig::member(id, &addresses, directory.path().join(id.to_string())).unwrap();
    let start =
        |((id, socket), machine)| Node::start_behind(Network::bound(socket), config(id), machine, NoClients).unwrap();
    let nodes: Vec<_> = (1..).zip(sockets).zip(machines).map(start).collect();
    let leader = nodes[nodes[0].handle().wait_for_leader().await.unwrap().as_u64() as usize - 1].handle();
    let status = async || leader.status().await.unwrap();
    let first_term = status().await.term;

    let file = directory.path().join("backup");
    let mut snapshots = Vec::new();
    for _ in 0..ROUNDS {
        leader.call((), TIMEOUT).await.unwrap();
        snapshots.push(longest_call(&leader, async { _ = leader.backup(&file, TIMEOUT).await.unwrap() }).await);
    }

    let compared = status().await.counters.states_compared;
    let comparison = async {
        while status().await.counters.states_compared == compared {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    let comparison = longest_call(&leader, comparison).await;

    let size_mb = file.metadata().unwrap().len() / 1_000_000;
    let elections = status().await.term.0 - first_term.0;
    print!(
        "{count} nodes, {size_mb} MB: snapshot {:.2} s, comparison {comparison:.2} s, {elections} elections",
        median(snapshots)
    );
    if count == 1 {
        print!(", {at_rest} MB at rest, {} MB at most", memory_mb("VmHWM:"));
    }
    println!();

    for node in nodes {
        node.shutdown().await.unwrap();
    }
}

/// The seconds that a command has waited at most during `work`.
async fn longest_call(node: &Handle<Typed<Shop>>, work: impl Future<Output = ()>) -> f64 {
    let mut work = std::pin::pin!(work);
    let mut longest = Duration::ZERO;

    loop {
        let is_done = tokio::time::timeout(Duration::from_millis(5), &mut work).await.is_ok();

        let began = Instant::now();
        node.call((), TIMEOUT).await.unwrap();
        longest = longest.max(began.elapsed());

        if is_done {
            return longest.as_secs_f64();
        }
    }
}

/// 0 on a system other than Linux.
fn memory_mb(field: &str) -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let kib = status.lines().find_map(|line| line.strip_prefix(field)?.split_whitespace().next()?.parse::<u64>().ok());
    kib.unwrap_or(0) * 1_024 / 1_000_000
}
