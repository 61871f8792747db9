//! What the server tells an executor about itself, and what it learns about the clients.

use std::time::Duration;

use super::Executor;
use crate::clients::Subscription;
use crate::environment::{ClientId, Host, reported_name};
use crate::reports::{Report, Usage};

impl Executor {
    pub(super) fn set_host(&mut self, host: Box<dyn Host>) {
        self.server.counters.refused_before = host.refused_connections();
        self.server.host = Some(host);
    }

    /// Takes the requests that have ended since the last call, if there are any.
    pub fn take_report(&mut self) -> Option<Report> {
        self.server.activity.take_report()
    }

    /// Returns the usage of each connection that has done something since the last call. It visits all connections.
    pub fn take_usages(&mut self) -> Vec<(ClientId, Usage)> {
        let server = &mut self.server;
        let now = server.clock.wall();
        let mut usages = Vec::new();
        for (id, client) in server.clients.all.iter_mut().filter(|(_, client)| client.has_new_usage) {
            client.has_new_usage = false;
            let kinds = [Subscription::Channel, Subscription::Pattern, Subscription::Shard];
            let usage = Usage {
                user: reported_name(&*client.user),
                requests: client.requests,
                written_bytes: client.written_bytes,
                subscriptions: kinds.into_iter().map(|kind| server.channels.count_of(*id, kind) as u64).sum(),
                idle: now.saturating_sub(Duration::from_millis(client.active_at_ms as u64)),
            };
            usages.push((*id, usage));
        }
        usages
    }
}
