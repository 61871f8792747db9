//! A run as a recording for the live view: the servers' own events, and the faults that they cannot report.
//!
//! It only reads the world, so a seed gives the same run with and without it.

use std::collections::BTreeMap;

use raft_view::{Cursor, Detail, Event, Fault, Gap, Kind, Request};

use super::World;
use crate::checkers::Violation;
use crate::node::Process;
use crate::time::{MILLIS, Time};

/// The events so far, and what they have shown.
#[derive(Debug, Default)]
pub(crate) struct Recording {
    events: Vec<Event>,
    /// By node ID.
    servers: BTreeMap<u64, Shown>,
    /// The last fault of each directed link, and its delay.
    links: BTreeMap<(u64, u64), (Fault, Option<u64>)>,
}

/// The process that stands for a node ID. Of two machines with one ID, it is the one that the address leads to.
#[derive(Debug)]
struct Shown {
    machine: usize,
    /// `None` after its end.
    cursor: Option<Cursor>,
    is_paused: bool,
}

impl Recording {
    fn push(&mut self, now: Time, node: u64, kind: Kind) {
        self.events.push(Event { t: now / 1_000, node, kind });
    }

    fn push_fault(&mut self, now: Time, node: u64, fault: Fault) {
        self.push(now, node, Kind::Fault { fault, peer: None, ms: None });
    }

    #[cfg(all(test, feature = "whole-runs"))]
    pub(crate) fn take_events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }

    /// Returns the events, which end with the violated property.
    pub(crate) fn finish(mut self, violation: Option<&Violation>) -> Vec<Event> {
        let (t, node) = self.events.last().map_or((0, 1), |last| (last.t, last.node));
        let note = |violation| Event { t, node, kind: Kind::Note { text: format!("VIOLATION {violation}") } };
        self.events.extend(violation.map(note));
        self.events
    }
}

impl World {
    /// Takes the events of a process, at its start and after each iteration.
    pub(super) fn record_process(&mut self, machine: usize, process: &mut Process) {
        let (now, id, is_reached) = (self.now, process.identity.id.as_u64(), self.machine_at(machine) == machine);
        let Some(recording) = self.recording.as_mut().filter(|_| is_reached) else { return };
        let mut cursor = None;
        match recording.servers.get(&id) {
            Some(Shown { cursor: None, .. }) => recording.push_fault(now, id, Fault::Restart),
            Some(shown) if shown.machine != machine => {
                let text = "its address now leads to another machine with this ID".to_owned();
                recording.push(now, id, Kind::Note { text });
                recording.push(now, id, Kind::Gap { reason: Gap::Missed });
            }
            Some(shown) => {
                cursor = shown.cursor;
                if shown.is_paused {
                    recording.push_fault(now, id, Fault::Resume);
                }
            }
            None => {}
        }
        let mut has_more = true;
        while has_more {
            for Event { kind, .. } in process.server.read_all_events(Request::new(cursor, Detail::Values)) {
                if let Kind::Header(header) = &kind {
                    has_more = header.more;
                    if cursor.replace(header.cursor).is_some() {
                        continue;
                    }
                }
                // The servers' own clocks run at different rates.
                recording.push(now, id, kind);
            }
        }
        recording.servers.insert(id, Shown { machine, cursor, is_paused: false });
    }

    /// Records the faults that have begun or ended with the last event.
    pub(super) fn record_faults(&mut self) {
        let Self { recording: Some(recording), nodes, network, now, .. } = self else { return };
        let mut faults = Vec::new();
        for (id, shown) in &mut recording.servers {
            let Some(machine) = nodes.get(shown.machine).filter(|_| shown.cursor.is_some()) else { continue };
            if machine.process.is_none() {
                shown.cursor = None;
                faults.push((*id, Fault::Kill, None, None));
            } else if machine.paused_until > *now && !std::mem::replace(&mut shown.is_paused, true) {
                faults.push((*id, Fault::Pause, None, None));
            }
        }
        for (from, sender) in &recording.servers {
            for (to, receiver) in recording.servers.iter().filter(|(to, _)| *to != from) {
                let (fault, ms) = match network.path(sender.machine, receiver.machine).conditions.delay {
                    _ if network.is_cut(sender.machine, receiver.machine) => (Fault::Cut, None),
                    0 => (Fault::Heal, None),
                    delay => (Fault::Delay, Some(delay / MILLIS)),
                };
                if recording.links.insert((*from, *to), (fault, ms)).unwrap_or((Fault::Heal, None)) != (fault, ms) {
                    faults.push((*from, fault, Some(*to), ms));
                }
            }
        }
        for (node, fault, peer, ms) in faults {
            recording.push(*now, node, Kind::Fault { fault, peer, ms });
        }
    }
}
