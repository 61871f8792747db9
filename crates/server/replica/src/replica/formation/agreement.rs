//! The agreement on a new cluster: no election before all listed members have met and synced one cluster ID
//! and each other's disk IDs.
//!
//! Otherwise a member that loses its disk after a vote could return empty under its old node ID and vote again in the
//! same term. With the agreement, every vote names a disk that all members knew before the first election.
//!
//! There are two steps. The *coordinator*, which has the lowest node ID, meets all others, draws the cluster ID and
//! syncs the record as *prepared*; so do the others when they receive it. Once all have reported *prepared*, the
//! coordinator syncs *formed*, and so does every server that receives *formed*. All servers repeat their state until
//! all have formed, so a lost message only costs time. Why this is safe:
//! - only a server that has formed votes, and it forms only after all have prepared the same record;
//! - a prepared record may be replaced, if a disk was wiped before the cluster had formed; a formed one never is;
//! - a server that has not formed has never voted, so it may accept a formed record that names its own disk. If it has prepared
//!   another one, the sender must be a disk of that: the sender then never prepares it, so that it never forms.
//!
//! A *joining node* takes no part in the agreement: it has no list, or the cluster formed without its disk.
//! It takes the cluster's ID and no members. So it neither campaigns nor counts until a configuration in its
//! log names it.

use std::collections::BTreeMap;

use raft_core::{ClusterId, Configuration, DiskId, Member, NodeId};
use raft_storage::Formation;

use crate::messages::peer::{FormationRecord, FormationState};

/// A server's part in the agreement.
#[derive(Debug)]
pub(super) struct Agreement {
    own: NodeId,
    disk: DiskId,
    /// The listed members and their peer addresses; empty if the server joins a cluster.
    listed: BTreeMap<NodeId, String>,
    /// The record that this server has synced, or is syncing.
    prepared: Option<FormationRecord>,
    /// Whether `prepared` is durable.
    is_synced: bool,
    /// The record that is being synced, if it is a formed one.
    formed: Option<Formation>,
    /// The last state of each other server, and its disk.
    peers: BTreeMap<NodeId, (DiskId, FormationState)>,
}

/// The next step.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Wait for other servers or the disk.
    Wait,
    /// Sync this record, then call [`Agreement::handle_synced`].
    Write(Formation),
}

/// Why this server cannot form a cluster with another one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Obstacle {
    /// Their lists differ.
    OtherList { theirs: Vec<u64>, ours: Vec<u64> },
    /// It has formed a cluster, but this server has since prepared one with another disk in its place.
    Replaced,
}

impl std::fmt::Display for Obstacle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::OtherList { theirs, ours } => write!(
                f,
                "was started with `NodeConfig::cluster` listing {theirs:?}, this node with {ours:?}; make the lists equal"
            ),
            Self::Replaced => f.write_str(
                "shares its node ID with a newer data directory; run only one of the two, and empty the older one if it is to stay",
            ),
        }
    }
}

impl Agreement {
    /// Resumes from the disk: `found` is the record that was prepared before.
    pub(super) fn new(own: NodeId, disk: DiskId, listed: BTreeMap<NodeId, String>, found: Option<&Formation>) -> Self {
        // A record for another list is obsolete: the list was corrected since, and no server has voted by it.
        let is_listed = |found: &&Formation| {
            found
                .configuration
                .members()
                .map(|(id, member)| (id, &member.address))
                .eq(listed.iter().map(|(&id, address)| (id, address)))
        };
        let found = found.filter(is_listed);
        let prepared = found.map(|found| FormationRecord::new(found.cluster, &found.configuration));
        let is_synced = prepared.is_some();
        Self { own, disk, listed, prepared, is_synced, formed: None, peers: BTreeMap::new() }
    }

    pub(super) fn others(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.listed.keys().copied().filter(|&id| id != self.own)
    }

    /// The state that this server sends to the others.
    pub(super) fn state(&self) -> FormationState {
        match &self.prepared {
            Some(record) if self.is_synced => FormationState::Prepared(record.clone()),
            Some(_) | None => FormationState::Waiting { listed: self.listed.keys().map(|id| id.as_u64()).collect() },
        }
    }

    /// The members that this server has not heard from.
    pub(super) fn missing(&self) -> Vec<NodeId> {
        self.others().filter(|id| !self.peers.contains_key(id)).collect()
    }

    /// Handles another server's state, sent from `disk`, and returns the next step. `draw` returns a random cluster ID,
    /// if one is needed.
    pub(super) fn handle(
        &mut self,
        from: NodeId,
        disk: DiskId,
        state: FormationState,
        draw: impl FnOnce() -> ClusterId,
    ) -> Result<Step, Obstacle> {
        if from == self.own || !self.listed.contains_key(&from) {
            // Not a listed member; the handshake has rejected it already.
            return Ok(Step::Wait);
        }
        if let FormationState::Formed(record) = &state {
            // The record is repeated. One at a time is written to the disk.
            if self.is_writing() {
                return Ok(Step::Wait);
            }
            // If the cluster has formed without this disk, it may still join, because it has never voted.
            if record.disk_of(self.own) != Some(self.disk) {
                return Ok(self.join(record.cluster()));
            }
            let is_replaced = self.prepared.as_ref().is_some_and(|own| own.disk_of(from) != Some(disk));
            return if is_replaced { Err(Obstacle::Replaced) } else { Ok(self.form(record.clone())) };
        }
        let theirs = listed_in(&state);
        if !theirs.iter().copied().eq(self.listed.keys().map(|id| id.as_u64())) {
            // What it sent with an earlier list is void, too.
            self.peers.remove(&from);
            return Err(Obstacle::OtherList { theirs, ours: self.listed.keys().map(|id| id.as_u64()).collect() });
        }
        self.peers.insert(from, (disk, state));
        Ok(self.advance(draw))
    }

    /// Handles that the last record is durable. Returns it if that completes the formation.
    pub(super) fn handle_synced(&mut self) -> Option<Formation> {
        self.is_synced = true;
        self.formed.take()
    }

    /// Returns the next step; none while a record is being written.
    pub(super) fn advance(&mut self, draw: impl FnOnce() -> ClusterId) -> Step {
        if self.is_writing() {
            return Step::Wait;
        }
        if self.listed.keys().next() == Some(&self.own) { self.coordinate(draw) } else { self.follow() }
    }

    const fn is_writing(&self) -> bool {
        self.prepared.is_some() && !self.is_synced
    }

    /// The coordinator's part.
    fn coordinate(&mut self, draw: impl FnOnce() -> ClusterId) -> Step {
        if !self.missing().is_empty() {
            return Step::Wait;
        }
        let is_current = self.prepared.as_ref().is_some_and(|record| self.names_all_disks(record));
        match &self.prepared {
            Some(record) if is_current => {
                let all_prepared =
                    self.peers.values().all(|(_, state)| *state == FormationState::Prepared(record.clone()));
                if all_prepared { self.form(record.clone()) } else { Step::Wait }
            }
            Some(_) | None => {
                let configuration = self.configuration();
                let record = FormationRecord::new(draw(), &configuration);
                if self.peers.is_empty() { self.form(record) } else { self.prepare(record) }
            }
        }
    }

    /// The other members' part: sync the coordinator's record, if it names this disk.
    fn follow(&mut self) -> Step {
        let coordinator = self.listed.keys().next().and_then(|first| self.peers.get(first));
        match coordinator {
            Some((_, FormationState::Prepared(record)))
                if self.prepared.as_ref() != Some(record) && record.disk_of(self.own) == Some(self.disk) =>
            {
                self.prepare(record.clone())
            }
            Some(_) | None => Step::Wait,
        }
    }

    /// Joins `cluster`, without members.
    pub(super) fn join(&mut self, cluster: ClusterId) -> Step {
        if self.is_writing() { Step::Wait } else { self.form(FormationRecord::new(cluster, &Configuration::default())) }
    }

    fn prepare(&mut self, record: FormationRecord) -> Step {
        self.write(record, false)
    }

    fn form(&mut self, record: FormationRecord) -> Step {
        self.write(record, true)
    }

    fn write(&mut self, record: FormationRecord, formed: bool) -> Step {
        // No correct server sends a record with node ID 0, or with one ID twice.
        let Some(configuration) = record.configuration() else { return Step::Wait };
        let cluster = record.cluster();
        self.prepared = Some(record);
        self.is_synced = false;
        let formation = Formation { cluster, configuration, formed };
        self.formed = formed.then(|| formation.clone());
        Step::Write(formation)
    }

    fn names_all_disks(&self, record: &FormationRecord) -> bool {
        record.disk_of(self.own) == Some(self.disk)
            && self.peers.iter().all(|(&id, (disk, _))| record.disk_of(id) == Some(*disk))
    }

    fn configuration(&self) -> Configuration {
        let disk_of = |id: &NodeId| self.peers.get(id).map_or(self.disk, |(disk, _)| *disk);
        let member = |(id, address): (&NodeId, &String)| (*id, Member { disk: disk_of(id), address: address.clone() });
        Configuration::of_voters(self.listed.iter().map(member))
    }
}

/// The members' node IDs in the other server's list.
fn listed_in(state: &FormationState) -> Vec<u64> {
    match state {
        FormationState::Waiting { listed } => listed.clone(),
        FormationState::Prepared(record) | FormationState::Formed(record) => {
            record.members.iter().map(|(id, ..)| *id).collect()
        }
    }
}
