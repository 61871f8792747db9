//! Observes the cluster for the prompt, which shows the endpoint, the leader and the term. A new leader is also reported above
//! the line.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kv_client::{Client, ClientConfig, NodeReport, Options, Overview};

use super::above::Above;
use crate::outage::Outage;
use crate::output::escape::harmless;
use crate::session::Session;

/// The interval between status requests.
const INTERVAL: Duration = Duration::from_secs(1);

/// The end of every prompt.
pub(super) const PROMPT_END: &str = "raftctl> ";

/// The last known status of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct View {
    /// Whether any node is reachable.
    is_reachable: bool,
    leader: Option<u64>,
    /// The address of the leader for clients, if known.
    address: Option<String>,
    term: u64,
    /// The reason for its election.
    reason: String,
    /// The diagnosis, if too few voters respond.
    lost_majority: Option<String>,
}

impl View {
    fn of(overview: Overview) -> Self {
        let outage = Outage::of(&overview).filter(|outage| matches!(outage, Outage::NoMajority(_)));
        let lost_majority = outage.map(|outage| outage.to_string());

        let status = overview.cluster;
        let reason = status.last_change.map(|change| change.reason).unwrap_or_default();
        let leads = |node: &NodeReport| Some(node.id) == status.leader;
        let address = status.nodes.into_iter().find(leads).and_then(|node| node.address);
        Self { is_reachable: true, leader: status.leader, address, term: status.term, reason, lost_majority }
    }

    /// Returns the prompt. `endpoint` is shown if the address of the leader is unknown.
    fn prompt(&self, endpoint: &str) -> String {
        let Self { is_reachable, leader, address, term, .. } = self;
        let address = harmless(address.as_deref().unwrap_or(endpoint));
        match (is_reachable, leader) {
            (false, _) => format!("(no node reachable) {PROMPT_END}"),
            (true, None) => format!("{address} (no leader, term {term}) {PROMPT_END}"),
            (true, Some(leader)) => format!("{address} (leader n{leader}, term {term}) {PROMPT_END}"),
        }
    }

    /// Returns the message for a change to `next`, if there is one.
    fn news(&self, next: &Self) -> Option<String> {
        if let (None, Some(outage)) = (&self.lost_majority, &next.lost_majority) {
            return Some(format!("-- {outage}"));
        }

        let Self { is_reachable, leader, term, reason, .. } = next;
        if (self.is_reachable, self.leader, self.term) == (*is_reachable, *leader, *term) {
            return None;
        }
        Some(match leader {
            _ if !is_reachable => "-- no node is reachable".to_owned(),
            None => format!("-- no leader, term {term}"),
            Some(leader) if reason.is_empty() => format!("-- n{leader} is the leader, term {term}"),
            Some(leader) => format!("-- n{leader} is the leader, term {term}: {reason}"),
        })
    }
}

/// Shared by the REPL, its line editor and the task that requests the status.
#[derive(Clone, Debug)]
pub(super) struct Observer {
    /// `None` until the first status request has ended.
    view: Arc<Mutex<Option<View>>>,
    session: Arc<Session>,
}

impl Observer {
    pub(super) fn new(session: Arc<Session>) -> Self {
        Self { view: Arc::default(), session }
    }

    fn view(&self) -> MutexGuard<'_, Option<View>> {
        self.view.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the current prompt.
    pub(super) fn prompt(&self) -> String {
        match &*self.view() {
            Some(view) => view.prompt(&self.session.client().address()),
            None => format!("(connecting to a node) {PROMPT_END}"),
        }
    }

    /// Returns the current prompt in the width of an earlier one, which the editor has measured.
    pub(super) fn prompt_in_place_of(&self, measured: &str) -> String {
        fitted(&self.prompt(), measured.chars().count())
    }

    /// Updates the leader from the answer to a command.
    pub(super) fn note_leader(&self, leader: u64, term: u64) {
        *self.view() = Some(View { is_reachable: true, leader: Some(leader), term, ..View::default() });
    }

    /// Updates the status, and returns the message for a change.
    pub(super) async fn update(&self, client: &Client) -> Option<String> {
        let mut overview = client.overview().await;
        let config = self.session.config();
        let has_left_endpoints = !config.endpoints.contains(&self.session.client().address().to_string());
        if overview.is_err() && has_left_endpoints {
            overview = self.session.survey(config.timeout).await;
        }

        let next = overview.map_or_else(|_| View { is_reachable: false, ..View::default() }, View::of);
        let previous = self.view().replace(next.clone());
        previous.unwrap_or_default().news(&next)
    }

    /// Updates the status at regular intervals, and prints changes.
    pub(super) async fn watch(self, client: Client, above: Option<Above>) {
        loop {
            tokio::time::sleep(INTERVAL).await;
            if let (Some(news), Some(above)) = (self.update(&client).await, &above) {
                above.print_line(&harmless(&news));
            }
        }
    }
}

/// Pads `text` to `width`, or cuts off its beginning.
fn fitted(text: &str, width: usize) -> String {
    match text.chars().count().checked_sub(width) {
        None | Some(0) => format!("{text:width$}"),
        Some(excess) => std::iter::once('…').chain(text.chars().skip(excess + 1)).collect(),
    }
}

/// Creates a client of its own, so that status requests do not affect the routing of commands.
pub(super) fn client(config: &ClientConfig, options: &Options) -> Option<Client> {
    Client::with_options(config.clone(), options.clone()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn led(leader: Option<u64>, term: u64) -> View {
        View { is_reachable: true, leader, term, reason: "no leader for 204 ms".to_owned(), ..View::default() }
    }

    #[test]
    fn the_prompt_shows_endpoint_leader_and_term() {
        assert_eq!(led(Some(2), 7).prompt("h:1"), "h:1 (leader n2, term 7) raftctl> ");
        assert_eq!(led(None, 7).prompt("h:1"), "h:1 (no leader, term 7) raftctl> ");
        assert_eq!(View::default().prompt("h:1"), "(no node reachable) raftctl> ");
        let elsewhere = View { address: Some("h:2".to_owned()), ..led(Some(2), 7) };
        assert_eq!(elsewhere.prompt("h:1"), "h:2 (leader n2, term 7) raftctl> ");
    }

    #[test]
    fn a_prompt_keeps_its_width_while_a_line_is_typed() {
        assert_eq!(fitted("h:2> ", 5), "h:2> ");
        assert_eq!(fitted("h:2> ", 7), "h:2>   ");
        assert_eq!(fitted("host:2> ", 5), "…:2> ");
    }

    #[test]
    fn only_changes_are_reported() {
        let before = led(Some(2), 7);
        assert_eq!(before.news(&led(Some(2), 7)), None);
        assert_eq!(before.news(&led(Some(3), 8)).unwrap(), "-- n3 is the leader, term 8: no leader for 204 ms");
        assert_eq!(before.news(&led(None, 8)).unwrap(), "-- no leader, term 8");
        assert_eq!(before.news(&View::default()).unwrap(), "-- no node is reachable");
        assert_eq!(View::default().news(&View::default()), None);
        let silent = View { reason: String::new(), ..led(Some(3), 8) };
        assert_eq!(before.news(&silent).unwrap(), "-- n3 is the leader, term 8");
    }
}
