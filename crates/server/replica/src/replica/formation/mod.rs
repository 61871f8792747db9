//! The formation of the cluster, until all listed members have agreed.
//!
//! A server that has not formed has no protocol, so it can neither vote nor campaign. `agreement` has what the members
//! agree on, and why that is safe. `claim` keeps a server that has lost its disk from forming a second cluster.

mod agreement;
mod claim;
mod founding;

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{ClusterId, Instant, LogIndex, NodeId, PeerIdentity, Raft, Restored};
use raft_storage::Formation;

use self::agreement::{Agreement, Obstacle, Step};
pub(super) use self::claim::Contest;
pub use self::claim::TERM_JUMP;
pub use self::claim::{CLAIM_WAIT, Claim, claim_wait};
use super::shared::{Formed, Shared};
use crate::disk::jobs::DiskJob;
use crate::messages::peer::PeerMessage;
use crate::messages::peer::{FormationRecord, FormationState};
use crate::observe::event::NodeEvent;

/// How often a server that has not formed sends its state.
const ANNOUNCE_INTERVAL: Duration = Duration::from_millis(50);
/// How long members may take to start together before the missing ones are logged.
const LOG_MISSING_AFTER: Duration = Duration::from_secs(1);

/// A server's part in the formation, until the cluster has formed.
#[derive(Debug)]
pub(super) struct Forming {
    agreement: Agreement,
    announce_at: Instant,
    since: Instant,
    /// The missing members that were logged last.
    logged_missing: Vec<NodeId>,
    /// The logged reason why each other server cannot take part.
    obstacles: BTreeMap<NodeId, Obstacle>,
}

impl Forming {
    /// Resumes from the disk: `found` is the record that was prepared before.
    pub(super) fn new(shared: &Shared, found: Option<&Formation>) -> Self {
        let agreement = Agreement::new(shared.id(), shared.config.disk, shared.config.listed.clone(), found);
        Self {
            agreement,
            announce_at: shared.now,
            since: shared.now,
            logged_missing: Vec::new(),
            obstacles: BTreeMap::new(),
        }
    }

    pub(super) const fn wakeup(&self) -> Instant {
        self.announce_at
    }

    /// Delays a cluster of one, so that an existing cluster can claim this server first.
    pub(super) fn wait_for_claims(&mut self, shared: &Shared) {
        if shared.config.listed.len() == 1 {
            self.announce_at = shared.now.after(claim_wait(shared.config.protocol.election_timeout_min));
        }
    }

    /// Joins the cluster that has this server's node ID on another disk. A server without a list has its own addresses to join.
    pub(super) fn handle_claim(&mut self, shared: &mut Shared, claim: Claim) {
        if claim.id == shared.id() && !shared.config.listed.is_empty() {
            self.join(shared, claim.cluster);
        }
    }

    /// Sends this server's state, and continues the agreement.
    pub(super) fn tick(&mut self, shared: &mut Shared, draw: &mut dyn FnMut() -> u128) {
        if shared.now < self.announce_at {
            return;
        }
        self.announce_at = shared.now.after(ANNOUNCE_INTERVAL);
        let state = self.agreement.state();
        shared.messages.extend(self.agreement.others().map(|peer| (peer, PeerMessage::Formation(state.clone()))));
        self.log_missing(shared);
        take_step(shared, self.agreement.advance(|| ClusterId(draw())));
    }

    fn log_missing(&mut self, shared: &mut Shared) {
        let missing = self.agreement.missing();
        if shared.now.since(self.since) < LOG_MISSING_AFTER || missing == self.logged_missing {
            return;
        }
        self.logged_missing.clone_from(&missing);
        if !missing.is_empty() {
            shared.events.push(NodeEvent::WaitsForMembers { missing });
        }
    }

    pub(super) fn handle(
        &mut self,
        shared: &mut Shared,
        from: PeerIdentity,
        state: FormationState,
        draw: &mut dyn FnMut() -> u128,
    ) {
        match self.agreement.handle(from.id, from.disk, state, || ClusterId(draw())) {
            Ok(step) => {
                self.obstacles.remove(&from.id);
                take_step(shared, step);
            }
            Err(obstacle) => {
                if self.obstacles.get(&from.id) != Some(&obstacle) {
                    shared.events.push(NodeEvent::CannotForm { with: from.id, reason: obstacle.to_string() });
                    self.obstacles.insert(from.id, obstacle);
                }
            }
        }
    }

    /// Joins `cluster`, a member of which was found.
    pub(super) fn join(&mut self, shared: &mut Shared, cluster: ClusterId) {
        take_step(shared, self.agreement.join(cluster));
    }

    /// Handles that the last record is durable. Returns the cluster if that completes its formation.
    pub(super) fn handle_synced(&mut self, shared: &mut Shared) -> Option<Formed> {
        self.announce_at = shared.now;
        let Formation { cluster, configuration: initial, .. } = self.agreement.handle_synced()?;
        let restored = Restored { initial: initial.clone(), ..Restored::default() };
        let raft = Raft::new(shared.config.protocol.clone(), restored, shared.now).expect(
            "the settings were checked when the replica was created, and a server that has not formed has no log",
        );
        let record = FormationRecord::new(cluster, raft.configuration());
        for (peer, _) in raft.configuration().members().filter(|(id, _)| *id != raft.id()) {
            shared.send(peer, PeerMessage::Formation(FormationState::Formed(record.clone())));
        }
        shared.events.push(if initial.is_empty() {
            NodeEvent::AsksToJoin { cluster }
        } else {
            NodeEvent::Formed { cluster }
        });
        Some(Formed { cluster, initial, raft: Box::new(raft) })
    }
}

/// Sends the members that formed the cluster to a server that has not formed, if this one has.
pub(super) fn answer_unformed(shared: &mut Shared, to: NodeId, state: &FormationState) {
    let Some(Formed { cluster, initial, raft }) = &shared.formed else { return };
    // A server that joined later does not know who formed the cluster. But once it has a committed configuration,
    // others can get that from the log as well.
    let can_tell = !initial.is_empty() || (LogIndex(1)..=raft.commit_index()).contains(&raft.configuration_index());
    if can_tell && !matches!(state, FormationState::Formed(_)) {
        let record = FormationRecord::new(*cluster, initial);
        shared.send(to, PeerMessage::Formation(FormationState::Formed(record)));
    }
}

fn take_step(shared: &mut Shared, step: Step) {
    match step {
        Step::Wait => {}
        Step::Write(record) => shared.disk_jobs.push(DiskJob::Formation(record)),
    }
}
