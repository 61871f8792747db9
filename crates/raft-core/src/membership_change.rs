//! Membership changes (§4.2, §4.3) on the leader: when one can start, what follows once it is committed, and when a
//! learner has caught up.
//!
//! A change of the voters goes through a joint configuration C_old,new, in which every decision needs a majority of
//! both halves. Once that is committed the leader appends C_new, even if an earlier leader started the change. There is
//! one change at a time, and none before the leader has committed an entry of its own term: otherwise an
//! earlier leader's uncommitted configuration could lead to disjoint majorities.
//!
//! A learner has *caught up* when its disk has everything that the leader's log had one to two minimum election
//! timeouts ago: a round of §4.2.1 of fixed length. At the same rate it replicates the rest in less than that.

use alloc::vec::Vec;

use crate::effect::Effect;
use crate::entry::Payload;
use crate::input::ProposalId;
use crate::lease;
use crate::membership::configuration::{Configuration, MemberRole};
use crate::membership::member_change::{ChangeRefusal, MemberChange};
use crate::message::{Body, TransferReason};
use crate::progress::Progress;
use crate::quorum;
use crate::reads;
use crate::reason::{Reason, TransferFailure};
use crate::replication;
use crate::role::{Leader, Next};
use crate::shared::Shared;
use crate::transfer;
use crate::types::{LogPosition, NodeId};

// --- requests --------------------------------------------------------------------------------------------------------

/// Starts the change or rejects it.
pub(crate) fn handle_change(shared: &mut Shared, leader: &mut Leader, id: ProposalId, changes: &[MemberChange]) {
    match validate(shared, leader, changes) {
        Ok(configuration) if configuration == *shared.membership.current() => {
            let position =
                shared.log.position(shared.commit_index()).expect("the leader's log has the committed entries");
            shared.emit(Effect::ChangeAccepted { id, position });
        }
        Ok(configuration) => {
            let position = LogPosition::new(shared.current_term(), shared.log.last_index().next());
            shared.emit(Effect::ChangeAccepted { id, position });
            append_configuration(shared, leader, configuration);
        }
        Err(reason) => shared.emit(Effect::ChangeRefused { id, reason }),
    }
}

fn validate(shared: &Shared, leader: &Leader, changes: &[MemberChange]) -> Result<Configuration, ChangeRefusal> {
    check_can_change(shared, leader)?;
    for change in changes {
        check_replacement(shared, leader, change)?;
    }

    let configuration = shared.membership.current().changed_by(changes)?;
    for (id, _, role) in configuration.member_roles() {
        if *role == MemberRole::Incoming {
            check_caught_up(shared, leader, id)?;
        }
    }

    check_quorum_reachable(shared, leader, &configuration)?;
    Ok(configuration)
}

/// Whether the majorities that must commit C_old,new and C_new are active: a joint configuration cannot be undone.
fn check_quorum_reachable(
    shared: &Shared,
    leader: &Leader,
    configuration: &Configuration,
) -> Result<(), ChangeRefusal> {
    let is_recently_active = |id| leader.progress.get(&id).is_none_or(|progress| progress.is_recently_active(shared));
    let is_quorum_reachable = quorum::reached_by_quorum(configuration, is_recently_active).unwrap_or(false);
    if configuration.is_joint() && !is_quorum_reachable { Err(ChangeRefusal::MajoritySilent) } else { Ok(()) }
}

/// Whether any change can start.
fn check_can_change(shared: &Shared, leader: &Leader) -> Result<(), ChangeRefusal> {
    let index = shared.membership.index();
    if let Some(transfer) = leader.transfer {
        Err(ChangeRefusal::HandingOver { to: transfer.to })
    } else if shared.commit_index() < leader.first_index_of_term {
        Err(ChangeRefusal::TermNotCommitted)
    } else if index > shared.commit_index() || shared.membership.current().is_joint() {
        Err(ChangeRefusal::UnderWay { index })
    } else {
        Ok(())
    }
}

/// Another disk takes over an ID only if the old one is silent.
fn check_replacement(shared: &Shared, leader: &Leader, change: &MemberChange) -> Result<(), ChangeRefusal> {
    let MemberChange::Replace { id, member } = change else { return Ok(()) };

    let is_other_disk = shared.membership.current().member(*id).is_some_and(|known| known.disk != member.disk);
    let is_alive = *id == shared.id()
        || leader
            .progress
            .get(id)
            .is_some_and(|progress| shared.now.since(progress.last_contact) < shared.config.election_timeout_max);

    if is_other_disk && is_alive { Err(ChangeRefusal::StillAlive { id: *id }) } else { Ok(()) }
}

fn check_caught_up(shared: &Shared, leader: &Leader, id: NodeId) -> Result<(), ChangeRefusal> {
    let Some(progress) = leader.progress.get(&id) else { return Err(ChangeRefusal::NotYetALearner { id }) };

    let target = leader.catch_up.target;
    if progress.matched < target {
        Err(ChangeRefusal::NotCaughtUp { id, behind: target.0 - progress.matched.0 })
    } else if !progress.is_recently_active(shared) {
        Err(ChangeRefusal::Silent { id })
    } else {
        Ok(())
    }
}

/// Raises the feature level, or returns why that is not possible now.
pub(crate) fn raise_feature_level(shared: &mut Shared, leader: &mut Leader, level: u32) -> Result<(), ChangeRefusal> {
    check_can_change(shared, leader)?;

    let current = shared.membership.current();
    if level > current.feature_level() {
        let raised = current.clone().with_feature_level(level);
        append_configuration(shared, leader, raised);
    }

    Ok(())
}

// --- configurations --------------------------------------------------------------------------------------------------

/// Appends a configuration, which takes effect at once (§4.1), and sends it, also to the members it removes.
fn append_configuration(shared: &mut Shared, leader: &mut Leader, configuration: Configuration) {
    let before = shared.membership.current().clone();
    let (level, level_before) = (configuration.feature_level(), before.feature_level());
    assert!(level >= level_before, "feature levels only rise: {level} after {level_before}");

    replication::append(shared, leader, [Payload::Configuration(configuration)]);

    let (own, next) = (shared.id(), shared.log.last_index());
    for (id, member) in shared.membership.current().members().filter(|(id, _)| *id != own) {
        // An earlier disk's acknowledgements mean nothing for this one.
        if !before.has(id, member.disk) {
            leader.progress.insert(id, Progress::new(next, shared.now));
            leader.reads.drop_reads_of(id);
        }
    }

    if let Some(transfer) = leader.transfer
        && !shared.membership.current().is_voter(transfer.to)
    {
        leader.transfer = None;
        shared.emit(Effect::TransferFailed { reason: TransferFailure::NotAFollower });
    }

    replication::send_entries_to_all(shared, leader);
}

/// Appends C_new once C_old,new is committed (§4.3).
///
/// Returns whether it did, since other majorities count from then on.
pub(crate) fn leave_joint(shared: &mut Shared, leader: &mut Leader) -> bool {
    let current = shared.membership.current();
    if !current.is_joint() || shared.membership.index() > shared.commit_index() {
        return false;
    }

    let settled = current.settled();
    append_configuration(shared, leader, settled);
    true
}

/// A leader that is not a voter of the committed configuration steps down (§4.2.2). It sends the commit index to all,
/// and `TimeoutNow` to the most up-to-date voter, so that no server waits for an election timeout.
pub(crate) fn step_down_if_removed(shared: &mut Shared, leader: &mut Leader) -> Next {
    if shared.is_voter() || shared.membership.index() > shared.commit_index() {
        return Next::Stay;
    }

    reads::send_heartbeats(shared, leader);
    if let Some(target) = transfer::best_target(shared, leader) {
        let released = lease::release(shared, leader);
        shared.send(target, Body::TimeoutNow { why: TransferReason::Planned, released });
    }

    Next::Follower { leader: None, reason: Reason::NoLongerVoter { index: shared.membership.index() } }
}

// --- heartbeats ------------------------------------------------------------------------------------------------------

/// With each heartbeat: promotes the learners that have caught up and are to become voters, in one change; stops
/// sending to removed members; and applies this leader's length of read leases to the cluster.
pub(crate) fn handle_heartbeat_timeout(shared: &mut Shared, leader: &mut Leader) {
    leader.catch_up.advance(shared);
    drop_removed_peers(shared, leader);

    if check_can_change(shared, leader).is_err() {
        return;
    }

    let current = shared.membership.current();
    if current.read_lease() != shared.config.read_lease {
        let configuration = current.clone().with_read_lease(shared.config.read_lease);
        return append_configuration(shared, leader, configuration);
    }

    let ready: Vec<MemberChange> = current
        .member_roles()
        .filter(|(_, _, role)| **role == MemberRole::Learner { becomes_voter: true })
        .filter(|(id, ..)| check_caught_up(shared, leader, *id).is_ok())
        .map(|(id, ..)| MemberChange::Promote { id })
        .collect();

    // These learners were counted as voters when they were added, so there is room for them.
    if !ready.is_empty()
        && let Ok(configuration) = current.changed_by(&ready)
        && check_quorum_reachable(shared, leader, &configuration).is_ok()
    {
        append_configuration(shared, leader, configuration);
    }
}

/// Stops sending to removed servers one maximum election timeout after their removal is committed. By then they know of
/// it and start no election (§4.2.2), or are down.
fn drop_removed_peers(shared: &Shared, leader: &mut Leader) {
    let membership = &shared.membership;
    let is_member = |id: &NodeId| membership.current().member(*id).is_some();
    if membership.index() > shared.commit_index() || leader.progress.keys().all(is_member) {
        leader.report_removal_until = None;
        return;
    }

    let until = *leader.report_removal_until.get_or_insert(shared.now.after(shared.config.election_timeout_max));
    if shared.now >= until {
        leader.progress.retain(|id, _| is_member(id));
        leader.report_removal_until = None;
    }
}
