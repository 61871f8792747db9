//! Raft as `top` shows it: the end of each node's log, and the last role changes with their reasons.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use raft_view::{Event, Kind, State};

use crate::commands::inspection::feed::Polled;
use crate::output::escape::harmless;
use crate::output::units::uptime;

/// How many role changes are kept: about one election.
const MAX_CHANGES: usize = 5;
/// The most entries of a log that are shown.
const MAX_ENTRIES: usize = 12;

/// A piece of a line, and the term whose colour it has.
pub(super) type Piece = (String, Option<u64>);

/// What the nodes' events have shown.
#[derive(Debug, Default)]
pub(super) struct Protocol {
    states: BTreeMap<u64, State>,
    /// The oldest first.
    changes: VecDeque<Change>,
}

#[derive(Debug)]
struct Change {
    at: Instant,
    term: u64,
    text: String,
}

impl Protocol {
    /// Takes a poll that ended at `now`.
    pub(super) fn follow(&mut self, Polled { node, events }: Polled, now: Instant) {
        // The next poll continues where the last one ended. The survey reports unreachable nodes.
        let Ok(events) = events else { return };
        // The header has the time of the response. Only differences count, since the nodes' clocks may differ.
        let responded = events.first().map_or(0, |header| header.t);
        for Event { t, kind, .. } in events {
            if let Kind::Role { from, role, term, reason, .. } = &kind
                && from != role
            {
                let at = now.checked_sub(Duration::from_micros(responded.saturating_sub(t))).unwrap_or(now);
                let text = format!("n{node} {from} → {role}: {}", harmless(reason));
                self.changes
                    .insert(self.changes.partition_point(|other| other.at <= at), Change { at, term: *term, text });
                self.changes.drain(..self.changes.len().saturating_sub(MAX_CHANGES));
            }
            if let Kind::State(state) = kind {
                self.states.insert(node, *state);
            } else if let Some(state) = self.states.get_mut(&node) {
                state.follow(&kind);
            }
        }
    }

    /// The titles, and one line for each of `nodes` that sends events. Equal indexes are in one column, unless the logs
    /// end too far apart: under load the nodes are sampled at different moments.
    pub(super) fn logs(&self, nodes: &[u64], max_width: usize) -> Vec<Vec<Piece>> {
        let states: Vec<_> = nodes.iter().filter_map(|id| Some((id, self.states.get(id)?))).collect();
        let Some(end) = states.iter().map(|(_, state)| state.last_index()).max() else { return Vec::new() };
        let head = |[id, term, vote, commit, last]: [String; 5]| {
            let width = end.to_string().len().max("COMMIT".len());
            format!("{id:<2}  {term:>4}  {vote:>4}  {commit:>width$}  {last:>width$}  ")
        };
        let titles = head(["ID", "TERM", "VOTE", "COMMIT", "LAST"].map(str::to_owned));
        let cell_width = 2 + states.iter().map(|(_, state)| state.term.to_string().len()).max().unwrap_or_default();
        let fitting = (max_width.saturating_sub(titles.len()) / cell_width).clamp(1, MAX_ENTRIES) as u64;
        let first_before = |last: u64| last.saturating_sub(fitting) + 1;
        let common =
            Some(first_before(end)).filter(|first| states.iter().all(|(_, state)| state.last_index() >= *first));
        let row = |(id, state): (&u64, &State)| {
            let vote = state.vote.map_or_else(|| "-".to_owned(), |vote| vote.to_string());
            let [id, term, commit, last] = [*id, state.term, state.commit, state.last_index()].map(|n| n.to_string());
            let mut pieces = vec![(head([id, term, vote, commit, last]), None)];
            let first = common.unwrap_or_else(|| first_before(state.last_index()));
            pieces.extend((first..=state.last_index()).map(|index| cell(state, index, cell_width)));
            pieces
        };
        let range = common.map_or_else(|| "UP TO LAST".to_owned(), |first| format!("FROM INDEX {first}"));
        let titles = vec![(format!("{titles}TERMS {range}, (UNCOMMITTED)"), None)];
        std::iter::once(titles).chain(states.into_iter().map(row)).collect()
    }

    pub(super) fn changes(&self, now: Instant) -> Vec<Vec<Piece>> {
        let line = |Change { at, term, text }: &Change| {
            let age = uptime(u64::try_from(now.saturating_duration_since(*at).as_millis()).unwrap_or(u64::MAX));
            vec![(format!("{age:>4} ago  "), None), (format!("term {term}"), Some(*term)), (format!("  {text}"), None)]
        };
        self.changes.iter().map(line).collect()
    }
}

fn cell(state: &State, index: u64, width: usize) -> Piece {
    let term = state.term_at(index);
    let text = match term {
        Some(term) if index <= state.commit => format!("{term} "),
        Some(term) => format!("({term})"),
        // It is in the snapshot.
        None => "· ".to_owned(),
    };
    (format!("{text:>width$}"), term)
}
