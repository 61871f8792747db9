//! Handshakes that only ask who is there: a leader checks an address, and a joining node searches for members.

use raft_net::{Announcement, Hello, Welcome};
use raft_replica::replica::Inquiry;
use raft_replica::replica::PeerEvent;
use raft_replica::replica::work::Search;
use raft_replica::server::handshake_rules::HandshakeView;

use super::links::SERVES;
use super::{Event, World};
use crate::coverage::Count;
use crate::network::DialError;
use crate::node::{Process, ProcessEvent};
use crate::time::{SECONDS, Time};

/// How long a node waits at an address where nothing responds.
const TIMEOUT: Time = 2 * SECONDS;
/// The pause between two rounds of a node's search.
const SEARCH_INTERVAL: Time = SECONDS;

impl World {
    pub(super) fn begin_inquiry(&mut self, node: usize, process: u64, inquiry: Inquiry) {
        let at = self.now + self.scenario.settings.inquiry_delay + self.draw_round_trip();
        self.schedule(at, Event::Inquire { node, process, inquiry: Box::new(inquiry) });
    }

    /// The answer takes time, so it may be outdated when it arrives.
    pub(super) fn inquire(&mut self, node: usize, number: u64, inquiry: Inquiry) {
        let Some(process) = self.node(node).process(number) else { return };
        let id = process.identity.id;

        let answer = self.ask(node, &inquiry.address, &HandshakeView::address_check());
        let found = answer.as_ref().map(|(welcome, _)| welcome.id);
        self.trace.line(self.now, || format!("{id} looks for {} at {}: {found:?}", inquiry.id, inquiry.address));
        self.coverage.add(Count::Inquiry, answer.is_ok().into());

        let delay = if matches!(answer, Err(DialError::Silence)) { TIMEOUT } else { self.draw_round_trip() };
        let (answer, announced) = answer.ok().unzip();
        self.report_after(delay, node, number, PeerEvent::Inquired { inquiry, answer, announced });
    }

    pub(super) fn update_search(&mut self, node: usize, process: &mut Process, search: Search) {
        match search {
            Search::Begin(addresses) => {
                process.search = addresses;
                self.schedule(self.now, Event::Search { node, process: process.number });
            }
            Search::End => process.search.clear(),
        }
    }

    /// One round of a search.
    pub(super) fn search(&mut self, node: usize, number: u64) {
        let Some(process) = self.node(node).process(number) else { return };
        if process.search.is_empty() {
            return;
        }

        let hello = process.server.handshakes().lock().inquiry();
        for address in process.search.clone() {
            if let Ok((welcome, _)) = self.ask(node, &address, &hello)
                && let Some(found) = PeerEvent::of_found(address, &welcome)
            {
                self.arrive(node, number, ProcessEvent::of(found));
            }
        }

        self.schedule(self.now + SEARCH_INTERVAL, Event::Search { node, process: number });
    }

    fn ask(&self, from: usize, address: &str, hello: &Hello) -> Result<(Welcome, Announcement), DialError> {
        let to = self.reach(from, address)?;
        let process = self.node(to).process.as_ref().ok_or(DialError::Silence)?;

        let view = process.server.handshakes().lock();
        let answer = view.accept(hello, &Announcement::default(), SERVES, |_, _| false, &mut Vec::new());
        answer.map_err(|_| DialError::Rejected)
    }

    fn draw_round_trip(&mut self) -> Time {
        let settings = &self.scenario.settings;
        2 * (settings.latency + self.random.below(settings.jitter + 1))
    }
}
