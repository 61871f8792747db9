//! The links between servers: how they are dialled, accepted and broken.
//!
//! A link dials addresses, and reaches whichever server listens there. The shipped code decides on the handshake.

use std::collections::BTreeMap;

use raft_core::{DiskId, Instant, NodeId};
use raft_net::LinkKind;
use raft_node::Serves;
use raft_replica::replica::PeerEvent;
use raft_replica::replica::work::may_keep_links;

use super::{Event, World};
use crate::coverage::Count;
use crate::network::{DialError, Dialler, KINDS};
use crate::node::{Process, ProcessEvent, address_of, index_of};
use crate::time::{MILLIS, Time};

/// Whom a server accepts at its address for peers.
pub(super) const SERVES: Serves = Serves { clients: false, peers: true };

impl World {
    /// Opens links to the `wanted` peers, and closes all others.
    pub(super) fn update_links(
        &mut self,
        node: usize,
        process: &mut Process,
        clock: Instant,
        wanted: BTreeMap<NodeId, String>,
    ) {
        for (peer, dialled) in std::mem::take(&mut process.peers) {
            let is_up = self.linked_machine(node, peer, LinkKind::Control).is_some();

            if wanted.get(&peer).is_some_and(|wanted| may_keep_links(&dialled, wanted, is_up)) {
                process.peers.insert(peer, dialled);
            } else {
                self.close_links_to(node, process, clock, peer);
            }
        }

        for (peer, addresses) in wanted {
            process.peers.entry(peer).or_insert_with(|| {
                self.open_links_to(node, peer, &addresses);
                addresses
            });
        }
    }

    fn open_links_to(&mut self, node: usize, peer: NodeId, addresses: &str) {
        for kind in KINDS {
            let addresses = addresses.split(',').map(str::to_owned).collect();
            *self.dialler(node, peer, kind) = Dialler { addresses, ..Dialler::default() };

            let delay = self.random.below(5 * MILLIS);
            self.plan_dial(node, peer, kind, delay);
        }
    }

    fn close_links_to(&mut self, node: usize, process: &mut Process, clock: Instant, peer: NodeId) {
        for link in KINDS {
            process.server.step(clock, PeerEvent::LinkDown { peer, link }.into());

            if let Some(to) = self.linked_machine(node, peer, link) {
                self.close_link(node, to, link);
            }
        }
    }

    // --- dialling ------------------------------------------------------------------------------------------------

    fn dialler(&mut self, from: usize, peer: NodeId, kind: LinkKind) -> &mut Dialler {
        self.network.dialler(from, index_of(peer), kind)
    }

    /// Plans an attempt after `delay`, unless there is an earlier one.
    fn plan_dial(&mut self, from: usize, peer: NodeId, kind: LinkKind, delay: Time) {
        let at = self.now + delay;
        let dialler = self.dialler(from, peer, kind);

        if dialler.next_attempt.is_none_or(|planned| at < planned) {
            dialler.next_attempt = Some(at);
            self.schedule(at, Event::Dial { from, peer, kind });
        }
    }

    /// Makes a planned attempt, and plans the next one if it fails.
    pub(super) fn dial(&mut self, from: usize, peer: NodeId, kind: LinkKind) {
        let planned = self.dialler(from, peer, kind).next_attempt;
        if planned != Some(self.now) {
            return;
        }
        self.dialler(from, peer, kind).next_attempt = None;

        let Some(process) = &self.node(from).process else { return };
        let number = process.number;
        if !process.peers.contains_key(&peer) || self.linked_machine(from, peer, kind).is_some() {
            return;
        }

        let is_awake = self.node(from).is_awake(self.now);
        let outcome = if is_awake { self.try_addresses(from, number, peer, kind) } else { Err(DialError::Silence) };

        // The first two are those of `raft-net`. A claim must come within a lone server's wait.
        let longest_pause = match outcome {
            Ok(()) => return,
            Err(DialError::Refused) => 100 * MILLIS,
            Err(DialError::Silence) => 250 * MILLIS,
            Err(DialError::Rejected) => 500 * MILLIS,
        };
        let pause = self.random.between(longest_pause / 4, longest_pause);
        self.plan_dial(from, peer, kind, pause);
    }

    /// Tries the peer's addresses in turn. Only the error of the first one counts.
    fn try_addresses(&mut self, from: usize, process: u64, peer: NodeId, kind: LinkKind) -> Result<(), DialError> {
        let addresses = self.dialler(from, peer, kind).addresses.clone();
        let mut first_error = DialError::Silence;

        for (place, address) in addresses.iter().enumerate() {
            match self.reach(from, address).and_then(|to| self.shake_hands(from, to, peer, kind)) {
                Ok(()) => {
                    let dialler = self.dialler(from, peer, kind);
                    dialler.addresses.swap(0, place);
                    dialler.reported = None;
                    return Ok(());
                }
                Err(error) if place == 0 => {
                    first_error = error;
                    self.report_dial_error(from, process, peer, kind, error);
                }
                Err(_) => {}
            }
        }

        Err(first_error)
    }

    /// A link reports an error once, until it has another one.
    fn report_dial_error(&mut self, from: usize, process: u64, peer: NodeId, link: LinkKind, error: DialError) {
        let reported = self.dialler(from, peer, link).reported.replace(error);
        if reported == Some(error) {
            return;
        }

        self.arrive(from, process, ProcessEvent::of(PeerEvent::LinkDown { peer, link }));
        if error == DialError::Refused {
            self.arrive(from, process, ProcessEvent::of(PeerEvent::Gone { peer }));
        }
    }

    /// Returns the machine whose process takes a connection from `from` at `address`.
    pub(super) fn reach(&self, from: usize, address: &str) -> Result<usize, DialError> {
        let Some(home) = self.nodes.iter().position(|node| node.peer_address == address) else {
            return Err(if self.scenario.settings.are_hosts_up { DialError::Refused } else { DialError::Silence });
        };

        let is_copy = home >= self.scenario.machines();
        let to = if is_copy { home } else { self.machine_at(home) };
        if self.network.is_cut(from, to) || self.network.is_cut(to, from) {
            return Err(DialError::Silence);
        }

        let machine = self.node(to);
        match &machine.process {
            Some(process) if process.server.is_stopping() => Err(DialError::Refused),
            Some(_) if machine.is_awake(self.now) => Ok(to),
            None if self.scenario.settings.are_hosts_up => Err(DialError::Refused),
            Some(_) | None => Err(DialError::Silence),
        }
    }

    // --- handshakes ----------------------------------------------------------------------------------------------

    /// Opens the link to `peer` if the machine `to` is that server, and both accept each other.
    fn shake_hands(&mut self, from: usize, to: usize, peer: NodeId, link: LinkKind) -> Result<(), DialError> {
        let dialler = self.node(from).process.as_ref().ok_or(DialError::Silence)?;
        let acceptor = self.node(to).process.as_ref().ok_or(DialError::Silence)?;
        let dialler_id = dialler.identity.id;
        let dialler_process = dialler.number;
        let acceptor_process = acceptor.number;

        let hello = dialler.server.handshakes().lock().hello(peer, link);
        let announced = dialler.server.handshakes().lock().announcement_to(peer);

        let mut events = Vec::new();
        let is_connected = |id, disk| self.has_incoming_link(to, id, disk);
        let accepted =
            acceptor.server.handshakes().lock().accept(&hello, &announced, SERVES, is_connected, &mut events);

        let agreed = accepted.and_then(|(welcome, announced)| {
            let is_connected = |id, disk| self.has_incoming_link(from, id, disk);
            let view = dialler.server.handshakes().lock();
            view.check_acceptor(peer, &welcome, &announced, is_connected)?;
            Ok(view.events_of_link(peer, link, welcome, Some(announced)))
        });

        for event in events {
            self.coverage.add(Count::Claim, matches!(event, PeerEvent::Claimed(_)).into());
            self.arrive(to, acceptor_process, ProcessEvent::of(event));
        }

        let dialler_events = match agreed {
            Ok(events) => events,
            Err(refusal) => {
                self.coverage.count(Count::HandshakeRefused);
                self.trace.line(self.now, || format!("{dialler_id} gets no link to {peer}: {refusal}"));
                self.judge_rejection(from, to, peer, &refusal);
                return Err(DialError::Rejected);
            }
        };

        self.network.link(from, to, link).up = Some((dialler_process, acceptor_process));
        for event in dialler_events {
            self.arrive(from, dialler_process, ProcessEvent::of(event));
        }

        let opened = PeerEvent::IncomingLinkUp { peer: dialler_id, link, client_address: address_of(self.home(from)) };
        self.arrive(to, acceptor_process, ProcessEvent::of(opened));

        // The acceptor dials back at once, as the node's event loop does.
        for kind in KINDS {
            self.plan_dial(to, dialler_id, kind, 0);
        }
        Ok(())
    }

    /// Whether the server with this ID and disk has a link to `node`.
    fn has_incoming_link(&self, node: usize, id: NodeId, disk: DiskId) -> bool {
        let mut machines = self.nodes.iter().enumerate();
        machines.any(|(index, machine)| {
            machine.id == id && machine.disk_id == Some(disk) && self.network.has_link(index, node)
        })
    }

    // --- the end of links ----------------------------------------------------------------------------------------

    pub(super) fn give_up(&mut self, from: usize, to: usize) {
        if self.network.is_cut(from, to) {
            for kind in KINDS {
                self.break_link(from, to, kind);
            }
        }
    }

    /// Ends a connection, which its acceptor notices a little later. Returns the dialling process, if it was up.
    fn close_link(&mut self, from: usize, to: usize, kind: LinkKind) -> Option<u64> {
        let link = self.network.link(from, to, kind);
        let (dialler, acceptor) = link.up.take()?;
        link.is_stuck = false;
        if kind == LinkKind::Bulk {
            self.drop_queue(from, to);
        }

        let delay = self.random.below(100 * MILLIS);
        self.report_after(delay, to, acceptor, PeerEvent::IncomingLinkDown { peer: self.node(from).id, link: kind });
        Some(dialler)
    }

    /// A connection breaks, and both ends notice, each at its own time.
    pub(crate) fn break_link(&mut self, from: usize, to: usize, link: LinkKind) {
        let Some(dialler) = self.close_link(from, to, link) else { return };
        let peer = self.node(to).id;

        let delay = self.random.below(20 * MILLIS);
        self.report_after(delay, from, dialler, PeerEvent::LinkDown { peer, link });

        let pause = self.random.below(250 * MILLIS);
        self.plan_dial(from, peer, link, pause);
    }

    /// Breaks all connections of a server whose process has ended.
    pub(crate) fn break_links_of(&mut self, node: usize) {
        for other in 0..self.nodes.len() {
            for kind in KINDS {
                self.break_link(node, other, kind);
                self.break_link(other, node, kind);
            }
        }
    }
}
