//! Keeps a copy of a whole cluster away from its original.
//!
//! A copy has the cluster's ID and its members' disk IDs, so each of its servers looks like a member that has moved. The
//! difference is in the others: in a copy they run twice, at their configured address and at the one in this server's list.
//!
//! So a server that starts at a new address, with a list that moves other members too, asks at both addresses before it opens
//! any link. The proof is that one process answers before and after another one does, because a restart cannot look like that.
//!
//! The first server of a copy finds no second process of the others. But it finds its own original, at the address that it has
//! left. It asks there until it knows a leader, since the original may start later, and it does not wait for that answer.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{DiskId, Instant, NodeId};

use super::Membership;
use super::inquiry::{Found, Inquiry};
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// How long each answer may take, since the other servers of a copy may start later. A member that has really moved waits
/// as long for nothing.
const MAX_WAIT: Duration = Duration::from_secs(3);

/// The number of a process. Releases up to 0.1.4 name none.
type Process = Option<u64>;

#[derive(Debug, Default)]
pub(super) struct CopyCheck {
    state: State,
    /// The question for this server's own original, and this server's new address.
    original: Option<(Inquiry, String)>,
}

#[derive(Debug, Default)]
enum State {
    #[default]
    Passed,
    Running {
        until: Instant,
        suspects: BTreeMap<NodeId, Suspect>,
    },
    Failed,
}

/// A member that may run twice.
#[derive(Debug)]
pub(super) struct Suspect {
    disk: DiskId,
    configured: String,
    listed: String,
    awaited: Awaited,
}

/// The next answer that the proof needs. It follows one from this process at the configured address.
#[derive(Clone, Copy, Debug)]
enum Awaited {
    Configured,
    Listed(Process),
    ConfiguredAgain(Process),
}

impl Suspect {
    fn inquiry(&self, id: NodeId) -> Inquiry {
        let address = if let Awaited::Listed(_) = self.awaited { &self.listed } else { &self.configured };
        Inquiry { id, address: address.clone(), rival: None }
    }
}

impl Membership {
    pub(in crate::replica) const fn is_in_copied_cluster(&self) -> bool {
        matches!(self.copy_check.state, State::Failed)
    }

    pub(super) const fn may_open_links(&self) -> bool {
        matches!(self.copy_check.state, State::Passed)
    }

    pub(in crate::replica) fn begin_copy_check(&mut self, shared: &Shared) {
        let Some(configuration) = shared.configuration() else { return };
        let listed = &shared.config.listed;

        let own = self.addresses.advertised.as_ref().or(listed.get(&shared.id()));
        let Some((member, own)) = configuration.member(shared.id()).zip(own) else { return };

        let mut suspects = BTreeMap::new();
        for (id, member) in configuration.members().filter(|(id, _)| *id != shared.id()) {
            if let Some(listed) = listed.get(&id).filter(|listed| **listed != member.address) {
                let (configured, listed) = (member.address.clone(), listed.clone());
                suspects.insert(id, Suspect { disk: member.disk, configured, listed, awaited: Awaited::Configured });
            }
        }

        if member.address != *own && !suspects.is_empty() {
            let inquiry = Inquiry { id: shared.id(), address: member.address.clone(), rival: None };
            let state = State::Running { until: shared.now.after(MAX_WAIT), suspects };
            self.copy_check = CopyCheck { state, original: Some((inquiry, own.clone())) };
        }
    }

    /// Asks for the first time, or again. Called once a second.
    pub(super) fn advance_copy_check(&mut self, shared: &Shared) {
        let is_undecided = shared.leader().is_none();
        match &self.copy_check.original {
            Some((inquiry, _)) if is_undecided => self.inquiries.ask(inquiry.clone()),
            Some(_) | None => self.copy_check.original = None,
        }

        let State::Running { until, suspects } = &self.copy_check.state else { return };
        if shared.now >= *until {
            return self.pass_copy_check(shared);
        }
        for (id, suspect) in suspects {
            self.inquiries.ask(suspect.inquiry(*id));
        }
    }

    pub(super) fn check_for_copy(&mut self, shared: &mut Shared, inquiry: &Inquiry, found: Found, process: Process) {
        let is_original = found == Found::Disk(shared.config.disk) && process != Some(shared.process_number());
        if let Some((_, own)) = self.copy_check.original.take_if(|(asked, _)| asked == inquiry && is_original) {
            return self.fail_copy_check(shared, inquiry.id, [inquiry.address.clone(), own]);
        }

        let State::Running { until, suspects } = &mut self.copy_check.state else { return };
        let id = inquiry.id;
        let Some(suspect) = suspects.get_mut(&id).filter(|suspect| suspect.inquiry(id) == *inquiry) else { return };

        let answering = (found == Found::Disk(suspect.disk)).then_some(process);
        suspect.awaited = match (suspect.awaited, answering) {
            (Awaited::Configured, Some(first)) => Awaited::Listed(first),
            (Awaited::Listed(_), None) => return,
            (Awaited::Listed(first), Some(second)) if second != first => Awaited::ConfiguredAgain(first),
            (Awaited::ConfiguredAgain(first), Some(third)) if third == first => {
                let addresses = [suspect.configured.clone(), suspect.listed.clone()];
                return self.fail_copy_check(shared, id, addresses);
            }
            _ => {
                suspects.remove(&id);
                if suspects.is_empty() {
                    self.pass_copy_check(shared);
                }
                return;
            }
        };

        *until = shared.now.after(MAX_WAIT);
        self.inquiries.ask(suspect.inquiry(id));
    }

    fn pass_copy_check(&mut self, shared: &Shared) {
        self.copy_check.state = State::Passed;
        self.note_change();
        self.peers.introduce_soon(shared.now);
    }

    fn fail_copy_check(&mut self, shared: &mut Shared, peer: NodeId, addresses: [String; 2]) {
        shared.events.push(NodeEvent::ClusterCopied { peer, addresses });
        self.copy_check = CopyCheck { state: State::Failed, original: None };
        self.note_change();
    }
}
