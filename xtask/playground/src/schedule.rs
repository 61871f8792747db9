//! What happens next, and when. On the test cluster nothing takes time. Here messages and syncs do, so that the page can show them.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{Instant, NodeId};
use raft_node::testing::rig::{Link, Step};

use crate::network::Network;
use crate::servers::Servers;

const SYNC_TIME: Duration = Duration::from_millis(1);
/// A server that always has more to do must not stop the clock.
const TICK_TIME: Duration = Duration::from_micros(1);

#[derive(Default)]
pub(crate) struct Schedule {
    /// When each busy disk is done.
    syncs: BTreeMap<NodeId, Instant>,
    earliest_tick: Instant,
}

/// Of two turns at one instant, the lesser comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    Sync(NodeId),
    Arrival(Link),
    Timers,
}

impl Schedule {
    /// Takes the steps that need no time, and starts the disks that have work.
    pub(crate) fn settle(&mut self, servers: &mut Servers) {
        let takes_time = |step: &Step| matches!(step, Step::Deliver(_) | Step::DiskJobs(_));
        let next_step = |servers: &Servers| servers.steps().find(|step| !takes_time(step));
        while let Some(step) = next_step(servers) {
            servers.run(step);
        }
        self.syncs.retain(|id, _| servers.can(Step::DiskJobs(*id)));
        for id in servers.awake().filter(|id| servers.can(Step::DiskJobs(*id))) {
            self.syncs.entry(id).or_insert(servers.now.after(SYNC_TIME));
        }
    }

    /// Advances the clock to the next turn, and takes it. Returns `false` if none is due by `until`.
    pub(crate) fn take_turn(&mut self, servers: &mut Servers, network: &mut Network, until: Instant) -> bool {
        let syncs = self.syncs.iter().map(|(id, done)| (*done, Turn::Sync(*id)));
        let arrivals = network.next_arrivals(servers).map(|(at, link)| (at, Turn::Arrival(link)));
        let timers = servers.next_wakeup().map(|at| (at.max(self.earliest_tick), Turn::Timers));
        let next = syncs.chain(arrivals).chain(timers).min();
        let Some((at, turn)) = next.filter(|(at, _)| *at <= until) else { return false };

        servers.now = servers.now.max(at);
        match turn {
            Turn::Sync(id) => {
                self.syncs.remove(&id);
                servers.run(Step::DiskJobs(id));
            }
            Turn::Arrival(link) => network.deliver(servers, link),
            Turn::Timers => {
                self.earliest_tick = servers.now.after(TICK_TIME);
                servers.pass_time_to(servers.now);
            }
        }
        true
    }
}
