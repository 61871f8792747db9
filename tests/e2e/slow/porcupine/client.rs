//! A client of one protocol at one node, whose calls go into the history.

use raftd_hosts::Host;
use raftd_tests::patience::{eventually, until};
use raftd_tests::sites::endpoint;
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use tokio::runtime::{Builder, Runtime};

use super::history::{Call, History, Outcome, Protocol, Reply, Request};
use super::protocols::Connection;

pub(super) struct Client<'a> {
    id: u32,
    protocol: Protocol,
    node: Host,
    history: &'a History,
    connection: Option<Connection>,
    runtime: Runtime,
}

impl<'a> Client<'a> {
    pub(super) fn new(history: &'a History, protocol: Protocol, node: Host) -> Self {
        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        Self { id: history.new_client(), protocol, node, history, connection: None, runtime }
    }

    pub(super) fn call(&mut self, key: &str, request: Request) -> Outcome {
        // Redis clients have a keyspace of their own, so to the judge theirs is another key.
        let key = if self.protocol == Protocol::Redis { format!("redis-{key}") } else { key.to_owned() };

        let began_us = self.history.now_us();
        let outcome = self.send(&key, request);
        let ended_us = self.history.now_us();

        let Self { id, protocol, node, history, .. } = *self;
        history.add(Call { client: id, protocol, node, key, request, outcome: outcome.clone(), began_us, ended_us });
        outcome
    }

    /// Repeats a read until it has a reply.
    pub(super) fn insist(&mut self, key: &str, read: Request) -> Reply {
        until(|| self.call(key, read), Result::is_ok).unwrap()
    }

    /// Reads, writes and swaps the keys at random. It pauses only after a failure.
    pub(super) fn work_until(&mut self, keys: &[String], is_over: impl Fn() -> bool) {
        let mut random = Pcg64Mcg::seed_from_u64(self.id.into());

        while !is_over() {
            eventually(|| is_over() || self.act_at_random(keys, &mut random).is_ok());
        }
    }

    fn act_at_random(&mut self, keys: &[String], random: &mut impl Rng) -> Outcome {
        let key = &keys[random.next_u32() as usize % keys.len()];

        // Most swaps lose against another client, and the test waits for those that win.
        match random.next_u32() % 8 {
            0 => self.call(key, Request::Write(self.history.new_value())),
            1..=4 => self.read_and_swap_twice(key),
            _ => self.call(key, Request::Read),
        }
    }

    /// The second swap must be refused, even if no other client interferes.
    fn read_and_swap_twice(&mut self, key: &str) -> Outcome {
        let found = self.call(key, Request::Read)?;
        let Reply::Found(Some(expected)) = found else { return Ok(found) };

        self.call(key, Request::Swap { expected, new: self.history.new_value() })?;
        self.call(key, Request::Swap { expected, new: self.history.new_value() })
    }

    fn send(&mut self, key: &str, request: Request) -> Outcome {
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => self.runtime.block_on(Connection::open(self.protocol, endpoint(self.node)))?,
        };

        // A failure drops the connection, so that a late reply is not taken for that of the next request.
        let reply = self.runtime.block_on(connection.send(key, request))?;
        self.connection = Some(connection);
        Ok(reply)
    }
}
