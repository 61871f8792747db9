//! What the executor needs in order to tell clients where the nodes are.

use super::Executor;
use crate::commands;
use crate::environment::{Appearance, ClientId, Cluster, Mode};
use crate::topology::{Entrance, Port, Topology, host_and_port};

pub(super) const SWITCH_CHANNEL: &str = "+switch-master";

impl Executor {
    /// Chooses the commands that it serves, before its first client.
    #[doc(hidden)]
    pub fn set_mode(&mut self, mode: Mode) {
        self.server.mode = mode;
        self.server.table = commands::table(mode);
        if mode == Mode::Sentinel {
            // Any other executor is the master itself.
            self.server.topology.master = None;
        }
    }

    /// Chooses what it says about itself.
    #[doc(hidden)]
    pub fn set_appearance(&mut self, appearance: Appearance) {
        self.server.appearance = appearance;
    }

    /// Notes what the node knows about the cluster.
    pub fn set_cluster(&mut self, cluster: Cluster) {
        let topology = Topology::of(&cluster, self.server.db.draft.sealed().epoch);
        self.set_topology(cluster, topology);
    }

    /// The same for a node that knows all addresses of the others. A sentinel announces it if the master has moved.
    #[doc(hidden)]
    pub fn set_topology(&mut self, cluster: Cluster, topology: Topology) {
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

    /// Notes where a new connection was accepted.
    #[doc(hidden)]
    pub fn set_entrance(&mut self, id: ClientId, entrance: Option<Entrance>) {
        if let Some(client) = self.server.clients.all.get_mut(&id) {
            client.entrance = entrance;
        }
    }
}
