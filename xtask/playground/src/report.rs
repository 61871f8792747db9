//! What the page learns after an action. `page/playground/engine.js` of `raft-view` has the same types.

use raft_core::{Instant, NodeId};
use raft_view::Event;
use serde::Serialize;

use crate::action::MessageKind;
use crate::clients::{Clients, Outcome};
use crate::network::Network;
use crate::servers::Servers;

/// What has happened since the last report, and the present state.
#[derive(Debug, Serialize)]
pub struct Report {
    /// The events of all servers, in order.
    pub events: Vec<Event>,
    /// In microseconds, as the times of events.
    pub(crate) now: u64,
    pub(crate) status: Status,
    /// The sender, the receiver and the time of departure of each message on its way.
    pub(crate) in_flight: Vec<(u64, u64, u64)>,
    latest_request: u64,
    pub(crate) outcomes: Vec<Outcome>,
}

/// As the fault controls of a local cluster report it.
#[derive(Debug, Serialize)]
pub(crate) struct Status {
    pub(crate) nodes: Vec<Node>,
    cut: Vec<(u64, u64)>,
    delayed: Vec<(u64, u64, u64)>,
    dropping: Vec<(u64, u64, MessageKind)>,
}

#[derive(Debug, Serialize)]
pub(crate) struct Node {
    pub(crate) id: u64,
    process: &'static str,
}

impl Report {
    pub(crate) fn take(servers: &mut Servers, network: &Network, clients: &mut Clients) -> Self {
        let microseconds = |instant: Instant| instant.0 / 1_000;
        let mut in_flight = Vec::new();
        for (link, departures) in servers.in_flight() {
            in_flight.extend(departures.map(|sent| (link.from.as_u64(), link.to.as_u64(), microseconds(sent))));
        }
        let status = Status {
            nodes: servers
                .ids()
                .into_iter()
                .map(|id| Node { id: id.as_u64(), process: process(servers, id) })
                .collect(),
            cut: network.cut.iter().map(|(from, to)| (from.as_u64(), to.as_u64())).collect(),
            delayed: network.delays_ms.iter().map(|((from, to), ms)| (from.as_u64(), to.as_u64(), *ms)).collect(),
            dropping: network.dropping.iter().map(|((from, to), kind)| (from.as_u64(), to.as_u64(), *kind)).collect(),
        };
        Self {
            events: servers.program.recording.take_events(),
            now: microseconds(servers.now),
            status,
            in_flight,
            latest_request: clients.latest,
            outcomes: std::mem::take(&mut clients.outcomes),
        }
    }
}

fn process(servers: &Servers, id: NodeId) -> &'static str {
    if !servers.is_running(id) {
        "down"
    } else if servers.paused.contains(&id) {
        "paused"
    } else {
        "running"
    }
}
