//! The roster at work: each member describes itself there, and the leader carries out the orders in it (ADR 0046).
//!
//! Owns when an order is tried, and what its outcome means. Does not own how the membership changes (`raft-node`).

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use kv_store::protocol::{ANY_SIZE_LEVEL, LogEntry, MemberRecord, Order, Profile, Rejection, RosterChange};
use raft_core::{ChangeRefusal, Instant, NodeId};
use raft_node::{Answer, Failure, MemberRequest};

use crate::context::Node;
use crate::request::{Continuation, PendingRequest, Waiting};

/// How often the roster is looked at. The node wakes up more often than that for its heartbeats.
const INTERVAL: Duration = Duration::from_millis(20);
/// How long one attempt may take. A later order for the same node waits that long.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);
/// The same for a node that has not connected yet. The attempt only has the leader dial it, from which the node learns its ID.
const INVITATION_TIMEOUT: Duration = Duration::from_millis(100);
/// The pause before anything is repeated. Mostly its result is applied by then.
const PAUSE: Duration = Duration::from_millis(500);

#[derive(Debug, Default)]
pub(crate) struct Orders {
    /// How this node wants to be listed.
    pub(crate) profile: Option<Profile>,
    /// The last attempt for each node. There is one at a time, so a removal cannot overtake an addition.
    attempts: BTreeMap<u64, Attempt>,
    next_check: Instant,
    next_tidying: Instant,
    /// What the leader has still to report.
    settled: Vec<RosterChange>,
}

#[derive(Debug)]
struct Attempt {
    order: Order,
    /// `None` while it is in progress.
    repeat_at: Option<Instant>,
}

impl Orders {
    /// Begins what is due. Returns the entries to propose, and whether anything was requested from the node.
    pub(crate) fn advance(&mut self, now: Instant, node: &mut Node<'_>) -> (Vec<Bytes>, bool) {
        let mut has_requested = false;
        if now >= self.next_check && node.machine().feature_level() >= ANY_SIZE_LEVEL && node.has_leader() {
            self.next_check = now.after(INTERVAL);
            let leads = node.leader_time(now).is_some() && node.has_applied_earlier_terms();
            if now >= self.next_tidying {
                let changes: Vec<_> =
                    self.description(node).into_iter().chain(outdated(node).filter(|_| leads)).collect();
                self.next_tidying = if changes.is_empty() { now } else { now.after(PAUSE) };
                self.settled.extend(changes);
            }
            has_requested = leads && self.attempt_orders(now, node);
        }
        (self.settled.drain(..).map(|change| LogEntry::Roster(Box::new(change)).encode()).collect(), has_requested)
    }

    /// This node's profile, if it is a member and the roster has another one.
    fn description(&self, node: &Node<'_>) -> Option<RosterChange> {
        let id = node.id().as_u64();
        let own = self.profile.as_ref().filter(|_| is_member(node, id))?;
        let listed = node.machine().store().roster().members.get(&id).map(|record| &record.profile);
        let is_listed =
            listed.is_some_and(|listed| (&listed.name, &listed.client_urls) == (&own.name, &own.client_urls));
        (!is_listed).then(|| RosterChange::Describe(id, own.clone()))
    }

    fn attempt_orders(&mut self, now: Instant, node: &mut Node<'_>) -> bool {
        self.attempts.retain(|_, attempt| attempt.repeat_at.is_none_or(|at| now < at));
        let is_due = |id: &u64, order: &Order| {
            self.attempts.get(id).is_none_or(|last| last.repeat_at.is_some() && last.order != *order)
        };
        let records = node.machine().store().roster().members.iter();
        let due =
            records.filter_map(|(id, record)| Some((*id, record.order.clone().filter(|order| is_due(id, order))?)));
        let mut has_requested = false;
        for (id, order) in due.collect::<Vec<_>>() {
            match request_for(node, id, &order) {
                Ok(request) => {
                    let is_invitation = matches!(order, Order::Join { .. }) && !has_connected(node, id);
                    let timeout = if is_invitation { INVITATION_TIMEOUT } else { ATTEMPT_TIMEOUT };
                    self.attempts.insert(id, Attempt { order, repeat_at: None });
                    let waiter = Waiting::client(PendingRequest::of_service(now, Continuation::Order(id)));
                    node.change_membership(now, waiter, request, now.after(timeout));
                    has_requested = true;
                }
                Err(rejection) => {
                    self.attempts.insert(id, Attempt { order: order.clone(), repeat_at: Some(now.after(PAUSE)) });
                    self.settled.push(RosterChange::Settle(id, order, Some(rejection)));
                }
            }
        }
        has_requested
    }

    /// Handles the end of the attempt for node `id`.
    pub(crate) fn handle_answer(&mut self, now: Instant, id: u64, answer: &Answer) {
        let Some(Attempt { order, repeat_at }) = self.attempts.get_mut(&id) else { return };
        *repeat_at = Some(now.after(PAUSE));
        let rejection = if let Answer::Failed(failure) = answer {
            match (rejection_of(*failure), &order) {
                (Some(Rejection::UnknownMember), Order::Leave) => None,
                (rejection @ Some(_), Order::Promote | Order::Leave) => rejection,
                // No client waits for the outcome of these, so they stand until they succeed or are withdrawn.
                (Some(_), Order::Join { .. } | Order::Move { .. }) | (None, _) => return,
            }
        } else {
            None
        };
        self.settled.push(RosterChange::Settle(id, order.clone(), rejection));
    }
}

fn is_member(node: &Node<'_>, id: u64) -> bool {
    let member = |id| node.configuration()?.member(id);
    NodeId::new(id).and_then(member).is_some()
}

fn has_connected(node: &Node<'_>, id: u64) -> bool {
    NodeId::new(id).and_then(|id| node.client_address(id)).is_some()
}

/// The records of nodes that were removed without an order.
fn outdated(node: &Node<'_>) -> impl Iterator<Item = RosterChange> {
    let is_outdated = |(id, record): &(&u64, &MemberRecord)| record.order.is_none() && !is_member(node, **id);
    node.machine().store().roster().members.iter().filter(is_outdated).map(|(id, _)| RosterChange::Forget(*id))
}

/// The change that carries out an order.
fn request_for(node: &Node<'_>, number: u64, order: &Order) -> Result<MemberRequest, Rejection> {
    let id = NodeId::new(number).ok_or(Rejection::UnknownMember)?;
    Ok(match order.clone() {
        Order::Join { address, becomes_voter } => MemberRequest::Add { id, address, becomes_voter },
        Order::Move { .. } if !is_member(node, number) => return Err(Rejection::UnknownMember),
        Order::Move { address } => MemberRequest::Add { id, address, becomes_voter: false },
        Order::Promote => MemberRequest::Promote { id },
        Order::Leave => MemberRequest::Remove { id },
    })
}

/// `None` if another attempt may succeed.
#[expect(clippy::wildcard_enum_match_arm, reason = "all other refusals pass, or concern only additions")]
const fn rejection_of(failure: Failure) -> Option<Rejection> {
    let Failure::ChangeRefused(refusal) = failure else { return None };
    match refusal {
        ChangeRefusal::UnknownMember { .. } => Some(Rejection::UnknownMember),
        ChangeRefusal::NotYetALearner { .. } | ChangeRefusal::NotCaughtUp { .. } | ChangeRefusal::Silent { .. } => {
            Some(Rejection::NotCaughtUp)
        }
        ChangeRefusal::MajoritySilent | ChangeRefusal::NoVoterLeft => Some(Rejection::NoMajority),
        ChangeRefusal::TooManyVoters => Some(Rejection::TooManyVoters),
        _ => None,
    }
}
