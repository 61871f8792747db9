//! What the executor needs in order to tell clients where the nodes are.

use super::Executor;
use crate::environment::{Cluster, Mode};
use crate::topology::{Port, Topology, host_and_port};

pub(super) const SWITCH_CHANNEL: &str = "+switch-master";

impl Executor {
    /// A sentinel announces it if the master has moved.
    pub(super) fn follow_cluster(&mut self, cluster: Cluster, topology: Option<Topology>) {
        let topology = topology.unwrap_or_else(|| Topology::of(&cluster, self.server.db.draft.sealed().epoch));

        let server = &mut self.server;
        let old = server.topology.master_address(Port::Sentinel).map(host_and_port);
        let new = topology.master_address(Port::Sentinel).map(host_and_port);
        server.cluster = cluster;
        server.topology = topology;

        let has_news = server.mode == Mode::Sentinel && old != new;
        if has_news && let Some(((old_host, old_port), (new_host, new_port))) = old.zip(new) {
            let message = format!("{} {old_host} {old_port} {new_host} {new_port}", server.settings.master_name);
            server.db.publish(false, SWITCH_CHANNEL.into(), message.into());
            server.spread_effects();
        }
    }
}
