//! During an upgrade, a member with the earlier version *vets* each typed command before it is proposed (ADR 0073).
//!
//! In the log, a command that this member does not understand would stop it, or change its state in another way.
//! So a command goes ahead without an answer only if the upgraded members alone are a majority.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use raft_core::{Instant, NodeId};
use serde::{Deserialize, Serialize};

use crate::messages::answer::Answer;
use crate::messages::peer::PeerMessage;
use crate::replica::shared::Shared;
use crate::replica::shared::pending::RequestId;

/// The answer to a [`Request::Vet`](crate::replica::Request::Vet), in postcard.
#[derive(Debug, Serialize, Deserialize)]
pub enum Verdict<'a> {
    /// It is not known what the earlier version makes of the command.
    Unvetted,
    /// That version would stop at it.
    Refused,
    /// It understands this.
    Echo(&'a [u8]),
}

impl Verdict<'_> {
    fn to_answer(&self) -> Answer {
        Answer::Applied(postcard::to_vec(self).expect("a verdict is plain data").into())
    }
}

#[derive(Debug, Default)]
pub(in crate::replica) struct Vetting {
    questions: BTreeMap<u64, Question>,
    /// The members that have let a question time out. They are still asked, but no command waits for them until they respond.
    silent: BTreeSet<NodeId>,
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
    /// Asks the members with an `earlier` version. The answer to `request` is the first one's [`Verdict`].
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
        if !question.give_up(shared, earlier, &mut self.silent) {
            self.questions.insert(id, question);
        }
    }

    pub(in crate::replica) fn handle_answer(
        &mut self,
        shared: &mut Shared,
        from: NodeId,
        id: u64,
        verdict: &Verdict<'_>,
    ) {
        self.note_responsive(from);

        if let Some(Question { request, .. }) = self.questions.remove(&id) {
            shared.answer(request, verdict.to_answer());
        }
    }

    pub(in crate::replica) fn note_responsive(&mut self, member: NodeId) {
        self.silent.remove(&member);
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
        if question.give_up(shared, earlier, &mut self.silent) {
            self.questions.remove(&id);
        }
    }

    pub(in crate::replica) fn tick(
        &mut self,
        shared: &mut Shared,
        earlier: &BTreeSet<NodeId>,
        is_pending: impl Fn(RequestId) -> bool,
    ) {
        self.questions
            .retain(|_, question| is_pending(question.request) && !question.give_up(shared, earlier, &mut self.silent));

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
            shared.send(*member, PeerMessage::Vet { id, command: self.command.clone() });
        }
        self.asked.clone_from(earlier);

        // The pauses grow, so that copies do not fill a slow link.
        let pause = shared.config.protocol.election_timeout_max + shared.now.since(self.arrived);
        self.ask_again_at = shared.now.after(pause);
    }

    /// Lets the command go ahead if no answer is in sight and the cluster can do without. Returns whether it has.
    fn give_up(&self, shared: &mut Shared, earlier: &BTreeSet<NodeId>, silent: &mut BTreeSet<NodeId>) -> bool {
        if shared.now >= self.ask_again_at {
            silent.clone_from(&self.asked);
        }

        let is_unanswered = self.asked.intersection(earlier).all(|member| silent.contains(member));
        let members = shared.configuration().filter(|members| !members.is_empty());
        let is_safe = members.is_some_and(|members| members.is_quorum(|voter| !earlier.contains(&voter)));

        if is_unanswered && is_safe {
            shared.answer(self.request, Verdict::Unvetted.to_answer());
        }
        is_unanswered && is_safe
    }
}
