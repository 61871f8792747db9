//! What the page learns after an action. `page/playground/engine.js` of `raft-view` has the same types.

use raft_core::NodeId;
use raft_view::Event;
use serde::Serialize;

use crate::action::MessageKind;
use crate::clients::{Clients, Outcome};
use crate::network::{Network, microseconds};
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
    state: Option<State>,
}

/// A server's state as its protocol has it. The tests compare the picture with this, since the picture follows from events.
#[derive(Debug, Serialize)]
struct State {
    role: String,
    term: u64,
    vote: Option<u64>,
    commit: u64,
    last_index: u64,
    last_term: u64,
}

impl Report {
    pub(crate) fn take(servers: &mut Servers, network: &Network, clients: &mut Clients) -> Self {
        let mut in_flight = Vec::new();
        for (link, departures) in servers.in_flight() {
            in_flight.extend(departures.map(|sent| (link.from.as_u64(), link.to.as_u64(), microseconds(sent))));
        }
        let status = Status {
            nodes: servers
                .ids()
                .into_iter()
                .map(|id| Node { id: id.as_u64(), process: process(servers, id), state: state(servers, id) })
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

fn state(servers: &Servers, id: NodeId) -> Option<State> {
    let running = servers.servers.get(&id)?.running.as_ref()?;
    let raft = running.server.replica().raft()?;
    let last = raft.log().last_position();
    Some(State {
        role: raft.role().to_string(),
        term: raft.term().0,
        vote: raft.hard_state().voted_for.map(NodeId::as_u64),
        commit: raft.commit_index().0,
        last_index: last.index.0,
        last_term: last.term.0,
    })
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
