//! Observes the cluster for the prompt, which shows the leader. A new leader is also reported above the line.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kv_client::internal::Overview;
use kv_client::{Client, ClientConfig};

use super::above::Above;
use crate::outage::Outage;
use crate::output::escape::harmless;
use crate::session::Options;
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
    /// The IDs of the members.
    nodes: Vec<u64>,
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
        let nodes = status.nodes.iter().map(|node| node.id).collect();
        Self { is_reachable: true, leader: status.leader, nodes, term: status.term, reason, lost_majority }
    }

    /// The usual forms have one width, so that each can replace another while a line is typed.
    fn state(&self) -> String {
        match self.leader {
            _ if !self.is_reachable => "no answer".to_owned(),
            None => "no leader".to_owned(),
            Some(leader) => format!("leader n{leader}"),
        }
    }

    /// Returns the message for a change to `next`, if there is one.
    fn news(&self, next: &Self) -> Option<String> {
        if let (None, Some(outage)) = (&self.lost_majority, &next.lost_majority) {
            return Some(outage.clone());
        }

        let Self { is_reachable, leader, term, reason, .. } = next;
        if (self.is_reachable, self.leader, self.term) == (*is_reachable, *leader, *term) {
            return None;
        }

        // The reason is one node's view, and the time in it would be taken for the length of the outage.
        let ends_outage = self.leader.is_none() || self.lost_majority.is_some();
        Some(match leader {
            _ if !is_reachable => "no node is reachable".to_owned(),
            None => format!("no leader, term {term}"),
            Some(leader) if ends_outage || reason.is_empty() => format!("n{leader} is the leader, term {term}"),
            Some(leader) => format!("n{leader} is the leader, term {term} (cause of the election: {reason})"),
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
        let state = self.view().as_ref().map_or_else(|| "connecting".to_owned(), View::state);
        format!("({state}) {PROMPT_END}")
    }

    /// Returns the current prompt in the width of an earlier one, which the editor has measured.
    pub(super) fn prompt_in_place_of(&self, measured: &str) -> String {
        let (prompt, width) = (self.prompt(), measured.len());
        format!("{:width$}", if prompt.len() <= width { &prompt } else { PROMPT_END })
    }

    pub(super) fn nodes(&self) -> Vec<u64> {
        self.view().as_ref().map(|view| view.nodes.clone()).unwrap_or_default()
    }

    /// Updates the leader from the answer to a command.
    pub(super) fn note_leader(&self, leader: u64, term: u64) {
        let nodes = self.nodes();
        *self.view() = Some(View { is_reachable: true, leader: Some(leader), nodes, term, ..View::default() });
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

/// Creates a client of its own, so that status requests do not affect the routing of commands.
pub(super) fn client(config: &ClientConfig, options: &Options) -> Option<Client> {
    options.builder(config.clone()).build().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn led(leader: Option<u64>, term: u64) -> View {
        View { is_reachable: true, leader, term, reason: "no leader for 204 ms".to_owned(), ..View::default() }
    }

    #[test]
    fn the_prompt_shows_the_leader_or_what_is_wrong() {
        let states = [led(Some(2), 7), led(None, 7), View::default()].map(|view| view.state());
        assert_eq!(states, ["leader n2", "no leader", "no answer"]);
    }

    #[test]
    fn only_changes_are_reported() {
        let before = led(Some(2), 7);
        assert_eq!(before.news(&led(Some(2), 7)), None);
        assert_eq!(
            before.news(&led(Some(3), 8)).unwrap(),
            "n3 is the leader, term 8 (cause of the election: no leader for 204 ms)"
        );
        assert_eq!(led(None, 7).news(&led(Some(3), 8)).unwrap(), "n3 is the leader, term 8");
        assert_eq!(before.news(&led(None, 8)).unwrap(), "no leader, term 8");
        assert_eq!(before.news(&View::default()).unwrap(), "no node is reachable");
        assert_eq!(View::default().news(&View::default()), None);
        let silent = View { reason: String::new(), ..led(Some(3), 8) };
        assert_eq!(before.news(&silent).unwrap(), "n3 is the leader, term 8");
    }
}
