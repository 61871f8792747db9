//! A leader with a stalled disk is replaced if the others can commit.
//!
//! A disk is stalled while the durable end of the log does not move, though there are further entries. What counts is the
//! time in which a majority without the leader is *fit*: its servers run, are reachable, have working disks, and have synced what
//! the leader's disk has not, as the leader knows. When it is not, the time starts again; and a paused leader
//! is not blamed. If the others were slow themselves, the leader gets more time.

use raft_core::{Configuration, Half, Instant, LogIndex, NodeId, Raft, RoleName, Term};

use super::{Step, Verdict};
use crate::network::Network;
use crate::node::Node;
use crate::scenario::Settings;
use crate::time::{MILLIS, Time};

/// How many maximum election timeouts (each twice the minimum) it may stay leader.
const MOST_TIMEOUTS: u64 = 5;
/// How many more it may get, at most, for twice the time that the others took.
const MOST_TIMEOUTS_FOR_SLOW_OTHERS: u64 = 16;

/// A leader's stalled disk.
#[derive(Clone, Copy, Debug)]
struct Stall {
    term: Term,
    durable: LogIndex,
    /// The last entry that it has not synced.
    owed: LogIndex,
    looked: Time,
    /// How long the others have been fit.
    lasted: Time,
    /// The age of the first entry that it has not synced, when the others became fit.
    others_took: Time,
}

/// The stalls of all servers.
#[derive(Debug)]
pub(crate) struct StalledLeader {
    stalls: Vec<Option<Stall>>,
}

/// The surroundings of the server that takes a step.
#[derive(Clone, Copy)]
pub(crate) struct Surroundings<'a> {
    pub(crate) now: Time,
    /// The time that the server was told.
    pub(crate) clock: Instant,
    pub(crate) nodes: &'a [Node],
    pub(crate) network: &'a Network,
    pub(crate) settings: &'a Settings,
}

impl Surroundings<'_> {
    /// Whether `other` runs, is reachable from `node` both ways, and has a working disk.
    fn has_fit(&self, node: usize, other: NodeId) -> bool {
        let mut machines = self.nodes.iter().enumerate().filter(|(_, machine)| machine.id == other);
        machines.all(|(index, machine)| machine.is_fit(self.now) && self.network.is_open(node, index))
    }
}

impl StalledLeader {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { stalls: vec![None; nodes] }
    }

    pub(crate) fn forget(&mut self, node: usize) {
        if let Some(stall) = self.stalls.get_mut(node) {
            *stall = None;
        }
    }

    pub(crate) fn observe(&mut self, step: &Step<'_>, surroundings: Surroundings<'_>) -> Verdict {
        let (Some(raft), Some(stall)) = (step.raft(), self.stalls.get_mut(step.node)) else { return Ok(()) };
        let (term, durable, owed) = (raft.term(), raft.durable_index(), raft.log().last_index());
        if raft.role() != RoleName::Leader || durable == owed {
            *stall = None;
            return Ok(());
        }
        let Surroundings { now, clock, settings, .. } = surroundings;
        let known = stall.take_if(|stall| (stall.term, stall.durable) == (term, durable));
        let known = known.unwrap_or(Stall { term, durable, owed, looked: now, lasted: 0, others_took: 0 });
        let matched = raft.matched().into_iter().filter(|(_, matched)| *matched >= known.owed);
        let fit: Vec<NodeId> =
            matched.map(|(peer, _)| peer).filter(|peer| surroundings.has_fit(step.node, *peer)).collect();
        // A leader that is not paused checks at each heartbeat.
        let passed = (now - known.looked).min(2 * settings.heartbeat_ms * MILLIS);
        let could = [Half::Old, Half::New].into_iter().all(|half| are_majority(raft.configuration(), half, &fit));
        let lasted = if could { known.lasted + passed } else { 0 };
        let others_took = if known.lasted == 0 { unsynced_age(raft, clock) } else { known.others_took };
        *stall = Some(Stall { looked: now, lasted, others_took, ..known });

        let timeout = 2 * settings.election_timeout_ms * MILLIS;
        if lasted <= MOST_TIMEOUTS * timeout + (2 * others_took).min(MOST_TIMEOUTS_FOR_SLOW_OTHERS * timeout) {
            return Ok(());
        }
        let (name, lasted) = (step.node + 1, lasted / MILLIS);
        Err(format!(
            "n{name} leads term {term} though its disk owes {owed} after {durable}, for {lasted} ms in which {fit:?} could"
        ))
    }
}

/// The age of the first entry that a leader has not synced.
fn unsynced_age(raft: &Raft, clock: Instant) -> Time {
    let entry = raft.log().entry(raft.durable_index().next()).expect("only synced entries leave the memory");
    raft.leader_time(clock).map_or(0, |time| time.0.saturating_sub(entry.stamp.0))
}

fn are_majority(configuration: &Configuration, half: Half, servers: &[NodeId]) -> bool {
    let voters = configuration.member_roles().filter(|(_, _, standing)| standing.votes_in(half));
    let voters: Vec<NodeId> = voters.map(|(id, _, _)| id).collect();
    voters.iter().filter(|voter| servers.contains(voter)).count() * 2 > voters.len()
}
