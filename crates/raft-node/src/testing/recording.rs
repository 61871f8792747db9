//! A run as a page for the live view: the nodes' own events, and the faults that they cannot report.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::PathBuf;

use raft_core::{Instant, NodeId};
use raft_replica::machine::StateMachine;
use raft_replica::server::Server;
use raft_replica::server::service::Service;
use raft_view::{Cursor, Detail, Event, Fault, Kind, Request};

/// The events of all nodes, on one clock.
#[derive(Debug, Default)]
pub struct Recording {
    events: Vec<Event>,
    /// How far the events of each node are taken; `None` after a crash.
    cursors: BTreeMap<NodeId, Option<Cursor>>,
}

impl Recording {
    /// Takes the new events of a node.
    pub fn follow<M: StateMachine, S: Service<M>>(&mut self, now: Instant, server: &mut Server<M, S>) {
        let id = server.replica().id();
        let known = self.cursors.get(&id).copied();
        if known == Some(None) {
            self.push_fault(now, id, Fault::Restart, None);
        }
        let mut cursor = known.flatten();
        let mut has_more = true;
        while has_more {
            for Event { kind, .. } in server.read_all_events(Request::new(cursor, Detail::Values)) {
                if let Kind::Header(header) = &kind {
                    has_more = header.more;
                    // The page needs only the first header of a process.
                    if cursor.replace(header.cursor).is_some() {
                        continue;
                    }
                }
                self.push(now, id, kind);
            }
        }
        self.cursors.insert(id, cursor);
    }

    /// Notes that a node is killed. Its next events are those of a restart.
    pub fn note_crash(&mut self, now: Instant, id: NodeId) {
        self.cursors.insert(id, None);
        self.push_fault(now, id, Fault::Kill, None);
    }

    /// Notes a fault of a node, or of its link to `peer`.
    pub fn push_fault(&mut self, now: Instant, id: NodeId, fault: Fault, peer: Option<NodeId>) {
        self.push(now, id, Kind::Fault { fault, peer: peer.map(NodeId::as_u64), ms: None });
    }

    /// Notes a violation, to which the page offers a shortcut.
    pub(super) fn note_violation(&mut self, what: &str) {
        let (t, node) = self.events.last().map_or((0, 1), |last| (last.t, last.node));
        self.events.push(Event { t, node, kind: Kind::Note { text: format!("VIOLATION {what}") } });
    }

    /// Writes the page to a new file in the temporary directory.
    pub(super) fn save(&self, seed: u64) -> io::Result<PathBuf> {
        let mut file = tempfile::Builder::new().prefix(&format!("raft-seed-{seed}-")).suffix(".html").tempfile()?;
        file.write_all(raft_view::recording_page(&format!("Seed {seed}"), &self.events).as_bytes())?;
        file.into_temp_path().keep().map_err(|failed| failed.error)
    }

    /// Removes and returns the events so far.
    pub fn take_events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }

    /// Adds an event that the node has not recorded itself.
    pub fn push(&mut self, now: Instant, id: NodeId, kind: Kind) {
        self.events.push(Event { t: now.0 / 1_000, node: id.as_u64(), kind });
    }
}
