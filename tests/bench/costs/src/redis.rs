//! The executor of Redis commands with its sessions, and two replicas of its state. Its log commits at once.

use redis_engine::{Bench, ClientId};
use redis_resp::encode_request;

use crate::workload::{IN_FLIGHT, VALUE, keys};

/// As `redis-benchmark -P 16` sends them.
const PIPELINE: usize = 16;

/// The executor with all keys, and requests that are already encoded.
pub(crate) struct Redis {
    bench: Bench,
    clients: Vec<ClientId>,
    sets: Vec<Vec<u8>>,
    gets: Vec<Vec<u8>>,
    pipelines: Vec<Vec<u8>>,
}

impl Redis {
    pub(crate) fn start() -> Self {
        let mut bench = Bench::default();
        let clients = (0..IN_FLIGHT).map(|_| bench.connect()).collect();

        let sets = keys().iter().map(|key| encode(&[b"SET", key, &VALUE])).collect();
        let gets: Vec<_> = keys().iter().map(|key| encode(&[b"GET", key])).collect();
        let pipelines = gets.chunks(PIPELINE).map(<[_]>::concat).collect();

        let mut redis = Self { bench, clients, sets, gets, pipelines };
        redis.set_all();
        redis
    }

    pub(crate) fn set_all(&mut self) {
        send_all(&mut self.bench, &self.clients, &self.sets, b"+OK\r\n");
    }

    pub(crate) fn get_all(&mut self) {
        send_all(&mut self.bench, &self.clients, &self.gets, b"$128\r\n");
    }

    pub(crate) fn get_all_in_pipelines(&mut self) {
        send_all(&mut self.bench, &self.clients, &self.pipelines, b"$128\r\n");
    }
}

/// Lets all clients send at once, round by round. Each reply must begin with `expected`.
fn send_all(bench: &mut Bench, clients: &[ClientId], inputs: &[Vec<u8>], expected: &[u8]) {
    for round in inputs.chunks(clients.len()) {
        for (client, input) in clients.iter().zip(round) {
            bench.give(*client, input);
        }
        bench.settle();

        for client in clients {
            assert!(bench.take_received(*client).starts_with(expected));
        }
    }
}

fn encode(words: &[&[u8]]) -> Vec<u8> {
    let mut request = Vec::new();
    encode_request(words, &mut request);
    request
}
