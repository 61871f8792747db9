//! What runs on the servers: raftd's state machine, with a recorder that leaves nothing out.

use anyhow::{Result, ensure};
use kv_service::KvMachine;
use raft_core::{Instant, NodeId};
use raft_node::testing::Host;
use raft_node::testing::rig::{Probe, Program, Recording, Rig, ServerOf};
use raft_replica::replica::Settings;
use raft_replica::replica::work::Work;

pub(crate) type Servers = Rig<Recorded>;

#[derive(Default)]
pub(crate) struct Recorded {
    pub(crate) recording: Recording,
    pub(crate) sends_single_entries: bool,
}

impl Program for Recorded {
    type Machine = KvMachine;
    type Service = Probe;

    fn launch(&mut self, _: NodeId, _: &Host) -> (KvMachine, Probe) {
        // Raising the feature level would add an entry that has nothing to do with Raft.
        (KvMachine::new().held_at(Some(0)), Probe::default())
    }

    fn configure(&mut self, settings: &mut Settings) {
        settings.max_append_bytes = self.sends_single_entries.then_some(1);
        // The page has no other cluster that could claim a server.
        settings.waits_for_claims = false;
    }

    fn handle_start(&mut self, now: Instant, server: &mut ServerOf<Self>) {
        self.recording.follow(now, server);
    }

    fn handle_work(&mut self, now: Instant, server: &mut ServerOf<Self>, _: &Work<KvMachine>) {
        self.recording.follow(now, server);
    }
}

/// The leader of the latest term, among the servers that run.
pub(crate) fn leader(servers: &Servers) -> Option<NodeId> {
    let leaders = servers.awake().filter(|id| servers.replica(*id).leader() == Some(*id));
    leaders.max_by_key(|id| servers.replica(*id).raft().map(|raft| raft.term()))
}

pub(crate) fn ensure_exists(servers: &Servers, id: NodeId) -> Result<()> {
    ensure!(servers.servers.contains_key(&id), "there is no server {id}");
    Ok(())
}

pub(crate) fn ensure_running(servers: &Servers, id: NodeId) -> Result<()> {
    ensure_exists(servers, id)?;
    ensure!(servers.is_running(id), "{id} is down");
    Ok(())
}

pub(crate) fn ensure_awake(servers: &Servers, id: NodeId) -> Result<()> {
    ensure_running(servers, id)?;
    ensure!(!servers.paused.contains(&id), "{id} is paused");
    Ok(())
}
