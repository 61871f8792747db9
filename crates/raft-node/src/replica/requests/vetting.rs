//! During an upgrade, a member with the earlier version *vets* each typed command before it is proposed (ADR 0073).
//!
//! In the log, a command that this member does not understand would stop it. So a command goes ahead without an answer only
//! if the upgraded members alone are a majority.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use raft_core::{Instant, NodeId};

use crate::messages::answer::Answer;
use crate::messages::extension::Extension;
use crate::replica::shared::Shared;
use crate::replica::shared::pending::RequestId;

#[derive(Debug, Default)]
pub(in crate::replica) struct Vetting {
    questions: BTreeMap<u64, Question>,
}

#[derive(Debug)]
struct Question {
    request: RequestId,
    command: Bytes,
    /// Those who were asked, unless the message is known to be lost.
    asked: BTreeSet<NodeId>,
    arrived: Instant,
    ask_again_at: Instant,
}

impl Vetting {
    /// Asks the members with an `earlier` version. The answer to `request` is the first one's objection, or empty.
    pub(in crate::replica) fn ask(
        &mut self,
        shared: &mut Shared,
        request: RequestId,
        command: Bytes,
        earlier: &BTreeSet<NodeId>,
    ) {
        // A late answer for an earlier process must not fit.
        let id = request.to_number() ^ shared.config.protocol.seed;
        let now = shared.now;

        let mut question = Question { request, command, asked: BTreeSet::new(), arrived: now, ask_again_at: now };
        question.send(shared, id, earlier);
        if !question.give_up(shared, earlier) {
            self.questions.insert(id, question);
        }
    }

    pub(in crate::replica) fn handle_answer(&mut self, shared: &mut Shared, id: u64, objection: Option<String>) {
        if let Some(Question { request, .. }) = self.questions.remove(&id) {
            shared.answer(request, Answer::Applied(objection.unwrap_or_default().into()));
        }
    }

    pub(in crate::replica) fn handle_lost(
        &mut self,
        shared: &mut Shared,
        id: u64,
        to: NodeId,
        earlier: &BTreeSet<NodeId>,
    ) {
        let Some(question) = self.questions.get_mut(&id) else { return };

        question.asked.remove(&to);
        if question.give_up(shared, earlier) {
            self.questions.remove(&id);
        }
    }

    pub(in crate::replica) fn tick(
        &mut self,
        shared: &mut Shared,
        earlier: &BTreeSet<NodeId>,
        is_pending: impl Fn(RequestId) -> bool,
    ) {
        self.questions.retain(|_, question| is_pending(question.request) && !question.give_up(shared, earlier));

        for (id, question) in &mut self.questions {
            if question.asked.is_empty() || shared.now >= question.ask_again_at {
                question.send(shared, *id, earlier);
            }
        }
    }
}

impl Question {
    fn send(&mut self, shared: &mut Shared, id: u64, earlier: &BTreeSet<NodeId>) {
        for member in earlier {
            shared.send(*member, Extension::Vet { id, command: self.command.clone() }.to_message());
        }
        self.asked.clone_from(earlier);

        // The pauses grow, so that copies do not fill a slow link.
        let pause = shared.config.protocol.election_timeout_max + shared.now.since(self.arrived);
        self.ask_again_at = shared.now.after(pause);
    }

    /// Lets the command go ahead if no answer is in sight and the cluster can do without. Returns whether it has.
    fn give_up(&self, shared: &mut Shared, earlier: &BTreeSet<NodeId>) -> bool {
        let is_unanswered = self.asked.is_disjoint(earlier) || shared.now >= self.ask_again_at;
        let members = shared.configuration().filter(|members| !members.is_empty());
        let is_safe = members.is_some_and(|members| members.is_quorum(|voter| !earlier.contains(&voter)));

        if is_unanswered && is_safe {
            shared.answer(self.request, Answer::Applied(Bytes::new()));
        }
        is_unanswered && is_safe
    }
}
