//! The operator: transfers the leadership (§3.10), changes the members (§4), and shuts servers down gracefully.
//!
//! Its requests may go to any server, which forwards them, like those of clients.

use kv_store::api::{Leadership, MemberChange, Request, RequestBody, RequestErrorKind, Response, ResponseBody};
use kv_store::auth::ROOT;
use raft_core::{MemberRole, NodeId};
use raft_net::{Frame, FrameKind};
use raft_replica::guards::Circumstance;

use super::{Event, Owner, World};
use crate::checkers::Violation;
use crate::checkers::identity;
use crate::coverage::Count;
use crate::node::{DiskState, KvEvent, Node, Process, ProcessEvent};
use crate::random::Random;
use crate::time::{MILLIS, SECONDS, Time};

/// What the operator has requested.
#[derive(Debug, Default)]
pub(crate) struct Operator {
    last_request: u64,
    /// The response to the last request, once it is there.
    pub(crate) answer: Option<Result<Leadership, RequestErrorKind>>,
    /// Until when a requested change of the members may begin.
    pub(crate) changes_until: Time,
}

impl World {
    // --- leadership ----------------------------------------------------------------------------------------------

    /// Requests server `asked` to transfer the leadership to `to`, or to the follower that the leader chooses.
    pub(crate) fn request_transfer(&mut self, asked: usize, to: Option<usize>, patience: Time) {
        let to = to.map(|to| self.node(to).id.as_u64());
        self.coverage.count(Count::TransferRequested);
        self.send_as_operator(asked, RequestBody::TransferLeadership { to }, patience);
    }

    pub(super) fn send_as_operator(&mut self, asked: usize, body: RequestBody, patience: Time) {
        let Some(process) = self.node(asked).process.as_ref().map(|process| process.number) else { return };
        let connection = self.open_connection(Owner::Operator, ROOT);
        self.operator.last_request += 1;
        self.operator.answer = None;
        let timeout_ms = u32::try_from(patience / MILLIS).unwrap_or(u32::MAX);
        self.trace.line(self.now, || format!("n{} is asked by the operator: {body:?}", asked + 1));
        let request = Request { id: self.operator.last_request, timeout_ms, body };
        let header = postcard::to_vec(&request).expect("only memory is written to").into();
        let frame = Frame { kind: FrameKind::Request, group: 0, header, payload: bytes::Bytes::new() };
        let at = self.now + self.scenario.settings.latency;
        let what = Box::new(ProcessEvent::Request { connection, frame });
        self.schedule(at, Event::Arrive { node: asked, process, what });
    }

    /// The operator gets a response. If it names a leader, that one was elected, whatever has happened since.
    pub(crate) fn operator_receives(&mut self, frame: &Frame) {
        let Ok(response) = postcard::from_bytes::<Response>(&frame.header) else {
            self.require(Err(Violation::new(
                "Clients and servers understand each other",
                "a response does not decode".to_owned(),
            )));
            return;
        };
        self.trace.line(self.now, || format!("the operator is answered: {:?}", response.body));
        let answer = match response.body {
            Ok(ResponseBody::Leadership(leadership)) => {
                self.coverage.count(Count::Transferred);
                let verdict = self.checkers.election_safety.check_answer(leadership);
                self.require(verdict.map_err(|what| Violation::new("A response that names a leader is right", what)));
                Ok(leadership)
            }
            Ok(ResponseBody::Members(_)) => return self.coverage.count(Count::MembersChanged),
            Err(error) => {
                if matches!(
                    error.kind,
                    RequestErrorKind::Conflict | RequestErrorKind::NotReady | RequestErrorKind::Invalid
                ) {
                    self.coverage.count(Count::MembersUnchanged);
                }
                if error.kind == RequestErrorKind::NotElected {
                    self.coverage.count(Count::TransferTimedOut);
                }
                Err(error.kind)
            }
            Ok(other) => {
                let what = format!("asked for another leader, a server answers {other:?}");
                return self.require(Err(Violation::new("Clients and servers understand each other", what)));
            }
        };
        if response.id == self.operator.last_request {
            self.operator.answer = Some(answer);
        }
    }

    /// The longest transfer between servers whose logs are equal: one message, two votes, each from a disk that may be busy, and
    /// the new leader's first entry. Half of that is a margin.
    pub(crate) fn longest_transfer(&self) -> Time {
        3 * self.longest_exchange()
    }

    /// The longest time for a message to arrive and be synced, and for its response.
    pub(crate) fn longest_exchange(&self) -> Time {
        let settings = &self.scenario.settings;
        let way = settings.latency + settings.jitter + settings.step;
        2 * way + 2 * (settings.disk_latency + settings.disk_jitter)
    }

    // --- members -------------------------------------------------------------------------------------------------

    /// Requests a change of the members: mostly from the leader, mostly a valid one.
    pub(crate) fn change_members(&mut self, asked: usize, choice: &mut Random, patience: Time) {
        let leader = self.leader().filter(|_| choice.chance(950));
        let asked = leader.unwrap_or(asked);
        let Some(configuration) = self.checkers.membership.last_committed() else { return };
        let index = choice.index(self.nodes.len());
        let id = self.node(index).id;
        let number = id.as_u64();
        let voters = configuration.voters().count();
        let change = match configuration.member_role(id) {
            // As any operator would, it looks at the members first: a removal that needs a server whose disk is lost could never
            // finish, and the leader may not have noticed yet.
            Some(MemberRole::Voter) if self.is_any_voter_lost() => return,
            Some(MemberRole::Voter) if voters > 3 || choice.chance(50) => MemberChange::Remove { id: number },
            Some(MemberRole::Learner { .. }) if choice.chance(700) => MemberChange::Promote { id: number },
            Some(MemberRole::Learner { .. }) => MemberChange::Remove { id: number },
            Some(_) => return,
            None => MemberChange::Add {
                id: number,
                address: self.node(index).peer_address.clone(),
                becomes_voter: choice.chance(700),
            },
        };
        if matches!(change, MemberChange::Promote { .. } | MemberChange::Add { becomes_voter: true, .. }) {
            self.checkers.membership.promotable.push(id);
        }
        if matches!(change, MemberChange::Remove { .. }) {
            self.note_removal(id);
        }
        self.operator.changes_until = self.operator.changes_until.max(self.now + patience + SECONDS);
        self.send_as_operator(asked, RequestBody::ChangeMembers { change }, patience);
    }

    fn note_removal(&mut self, id: NodeId) {
        for (node, _) in self.nodes.iter().enumerate().filter(|(_, machine)| machine.id == id) {
            self.checkers.alarms.note(node, Circumstance::Removal);
            self.checkers.alarms.note(node, Circumstance::Stranger);
        }
    }

    fn is_any_voter_lost(&self) -> bool {
        let configuration = self.checkers.membership.last_committed();
        let mut voters = configuration.into_iter().flat_map(|configuration| configuration.voters());
        voters.any(|id| self.nodes.iter().any(|node| node.id == id && node.disk_state != DiskState::Sound))
    }

    /// A replaced disk that a committed configuration makes a voter again is as good as the old one.
    pub(crate) fn note_admitted(&mut self) {
        let Some(configuration) = self.checkers.membership.last_committed() else { return };
        let is_back = |node: &Node| node.disk_state == DiskState::Wiped && identity::votes(node, configuration);
        let back: Vec<usize> =
            self.nodes.iter().enumerate().filter(|(_, node)| is_back(node)).map(|(index, _)| index).collect();
        for index in back {
            self.node_mut(index).disk_state = DiskState::Sound;
            self.checkers.disks.admitted(index);
            self.coverage.count(Count::WipedAdmitted);
        }
    }

    // --- graceful shutdown ---------------------------------------------------------------------------------------

    /// A server begins a graceful shutdown.
    pub(crate) fn shut_down(&mut self, node: usize, restart_after: Time) {
        let Some(process) = &mut self.node_mut(node).process else { return };
        if process.restart_after.is_some() {
            return;
        }
        process.restart_after = Some(restart_after);
        let number = process.number;
        self.coverage.count(Count::Stop);
        self.report_after(0, node, number, KvEvent::Stop);
    }

    /// All servers begin a graceful shutdown, and start again in any order.
    pub(crate) fn shut_down_all(&mut self, choice: &mut Random, longest_outage: Time) {
        self.coverage.count(Count::StopAll);

        for node in 0..self.nodes.len() {
            // A supervisor starts it again at once.
            let outage = if choice.chance(200) { 0 } else { choice.below(longest_outage) };
            self.shut_down(node, outage);
        }
    }

    /// A graceful shutdown ends: all requests have responses, and the disk has written its jobs.
    pub(crate) fn finish_shutdown(&mut self, node: usize, mut process: Box<Process>) {
        let id = process.identity.id;
        self.trace.line(self.now, || format!("{id} stops in order"));

        let mut jobs = process.working.take().unwrap_or_default();
        jobs.append(&mut process.jobs);
        if let Ok(done) = process.queue.run(&mut process.storage, jobs) {
            self.checkers.disks.done(node, &done, process.storage.formation());
            // The mark is optional.
            let _ = process.storage.mark_idle();
        }
        if process.is_outdated {
            let machine = self.node_mut(node);
            raft_storage::internal::discard_identity(&mut machine.disk).expect("the disk has no other fault");
            machine.disk_state = DiskState::Rotten;
        }

        let at = self.now + process.restart_after.unwrap_or(SECONDS);
        self.node_mut(node).process = Some(process);
        self.end_process(node);
        self.plan_start(node, at);
    }
}
