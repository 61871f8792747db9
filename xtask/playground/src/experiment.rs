//! A cluster, and what each action does to it.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raft_core::{Instant, NodeId, Raft};
use raft_replica::disk::data_dir::LogPlace;
use raft_view::{Fault, Gap, Kind};

use crate::action::{Action, MAX_SERVERS, Request, Setup};
use crate::clients::Clients;
use crate::network::Network;
use crate::report::Report;
use crate::schedule::Schedule;
use crate::servers::{Recorded, Servers, ensure_awake, ensure_exists, ensure_running};

/// Passes before and after an action, as the page needs an instant for each of its sentences.
const ACTION_TIME: Duration = Duration::from_micros(10);
/// How often the leader is asked to add a new server.
const JOIN_INTERVAL: Duration = Duration::from_millis(100);
/// Some hundred entries. Snapshots bound the memory that the disks take.
const SNAPSHOT_THRESHOLD_BYTES: u64 = 32 << 10;

/// A cluster in virtual time.
pub struct Experiment {
    servers: Servers,
    network: Network,
    schedule: Schedule,
    clients: Clients,
    /// The highest ID that a server has had.
    last_id: u64,
    /// The new servers that are not voters yet.
    joining: BTreeSet<NodeId>,
    next_join: Instant,
}

impl Experiment {
    /// Starts the servers of a setup such as `seed=7&servers=5`. They form a cluster, which has no leader yet.
    ///
    /// # Errors
    /// If the setup is malformed.
    pub fn new(setup: &str) -> Result<Self> {
        let Setup { seed, servers: count, sends_single_entries } = setup.parse()?;
        let mut servers = Servers::of(Recorded::default(), count, seed);
        servers.log_place = LogPlace::Memory;
        servers.config.snapshot_threshold_bytes = SNAPSHOT_THRESHOLD_BYTES;
        servers.config.log_tail_bytes = 0;
        servers.program.sends_single_entries = sends_single_entries;
        servers.start_all();
        let has_formed = servers.run_until(|servers| servers.awake().all(|id| servers.replica(id).raft().is_some()));
        assert!(has_formed, "a cluster without faults forms");
        Ok(Self {
            servers,
            network: Network::new(seed),
            schedule: Schedule::default(),
            clients: Clients::default(),
            last_id: count,
            joining: BTreeSet::new(),
            next_join: Instant::default(),
        })
    }

    /// Executes an action such as `kill:2`.
    ///
    /// # Errors
    /// If the action is malformed, or not possible now. Nothing has changed then.
    pub fn act(&mut self, action: &str) -> Result<()> {
        let action = action.parse()?;
        let margin = if matches!(action, Action::Wait(_)) { Duration::ZERO } else { ACTION_TIME };
        let before = self.servers.now;
        self.servers.now = before.after(margin);
        self.execute(action).inspect_err(|_| self.servers.now = before)?;
        self.settle();
        self.servers.now = self.servers.now.after(margin);
        Ok(())
    }

    /// Returns what has happened since the last call, and the faults in effect.
    pub fn report(&mut self) -> Report {
        Report::take(&mut self.servers, &self.network, &mut self.clients)
    }

    fn execute(&mut self, action: Action) -> Result<()> {
        let Self { servers, network, clients, .. } = self;
        match action {
            Action::Wait(duration) => self.run(duration, |_| false),
            Action::Step(limit) => {
                let arrivals = network.arrivals;
                self.run(limit, |network| network.arrivals > arrivals);
            }
            Action::Crash(id) => self.crash(id)?,
            Action::Kill(id) => self.kill(id)?,
            Action::Restart(id) => self.restart(id)?,
            Action::Pause(id) => self.pause(id)?,
            Action::Resume(id) => self.resume(id)?,
            Action::Timeout(id) => self.time_out(id)?,
            Action::Cut(directions) => network.cut(servers, directions)?,
            Action::Heal(directions) => network.heal(servers, directions)?,
            Action::Delay(ms, directions) => network.delay(servers, ms, directions)?,
            Action::Drop(kind, directions) => network.drop_next(servers, kind, directions)?,
            Action::Lose(flight) => network.lose(servers, flight)?,
            Action::Add => self.add()?,
            Action::Request(id, request) => clients.send(servers, id, request)?,
        }
        Ok(())
    }

    // --- time ----------------------------------------------------------------------------------------------------

    fn run(&mut self, limit: Duration, is_over: impl Fn(&Network) -> bool) {
        let until = self.servers.now.after(limit);
        while self.schedule.take_turn(&mut self.servers, &mut self.network, until) {
            self.request_join();
            self.settle();
            if is_over(&self.network) {
                return;
            }
        }
        self.servers.now = until;
    }

    /// Does all that follows from a turn or an action at once. A second call changes nothing on the servers.
    fn settle(&mut self) {
        self.schedule.settle(&mut self.servers);
        for (id, request) in self.clients.receive(&mut self.servers) {
            match request {
                Request::Join => _ = self.joining.remove(&id),
                Request::Remove => self.retire(id),
                Request::Set { .. } | Request::Get { .. } | Request::Snapshot | Request::Transfer => {}
            }
        }
        // A removal may take effect although its client has got an error.
        let removed: Vec<NodeId> = self.servers.awake().filter(|id| self.servers.replica(*id).is_removed()).collect();
        removed.into_iter().for_each(|id| self.retire(id));
        self.network.take_over(&mut self.servers);
        // The page shows recorded events, not log lines.
        self.servers.servers.values_mut().for_each(|site| site.events.clear());
    }

    /// Nothing can set a server's timer from outside, so its clock jumps to the deadline. Raft's safety does not depend on clocks.
    fn time_out(&mut self, id: NodeId) -> Result<()> {
        ensure_awake(&self.servers, id)?;
        let deadline = self.servers.replica(id).raft().and_then(Raft::election_deadline);
        let deadline =
            deadline.with_context(|| format!("{id} has no election timer; only a follower or candidate has"))?;
        self.servers.advance_clock(id, deadline);
        Ok(())
    }

    // --- processes -----------------------------------------------------------------------------------------------

    fn crash(&mut self, id: NodeId) -> Result<()> {
        ensure_running(&self.servers, id)?;
        self.servers.program.recording.note_crash(self.servers.now, id);
        self.servers.paused.remove(&id);
        self.servers.crash(id);
        Ok(())
    }

    fn kill(&mut self, id: NodeId) -> Result<()> {
        self.crash(id)?;
        self.network.refuse_connections(&mut self.servers, id);
        Ok(())
    }

    fn restart(&mut self, id: NodeId) -> Result<()> {
        ensure_exists(&self.servers, id)?;
        ensure!(!self.servers.is_running(id), "{id} is not down");
        self.servers.start(id);
        self.network.accept_connections(&mut self.servers, id);
        Ok(())
    }

    fn pause(&mut self, id: NodeId) -> Result<()> {
        ensure_awake(&self.servers, id)?;
        self.servers.paused.insert(id);
        self.servers.program.recording.push_fault(self.servers.now, id, Fault::Pause, None);
        Ok(())
    }

    fn resume(&mut self, id: NodeId) -> Result<()> {
        ensure!(self.servers.paused.remove(&id), "{id} is not paused");
        self.servers.program.recording.push_fault(self.servers.now, id, Fault::Resume, None);
        Ok(())
    }

    // --- members -------------------------------------------------------------------------------------------------

    fn add(&mut self) -> Result<()> {
        let members = self.servers.ids();
        ensure!(
            (members.len() as u64) < MAX_SERVERS,
            "the playground has room for {MAX_SERVERS} servers; remove one first"
        );
        self.last_id += 1;
        let id = NodeId::new(self.last_id).expect("IDs only rise");
        self.servers.add_joining_node(id, &members);
        self.servers.start(id);
        self.joining.insert(id);
        Ok(())
    }

    /// Asks the leader to add a new server, until that succeeds.
    fn request_join(&mut self) {
        let now = self.servers.now;
        self.clients.give_up(now);
        let is_due = now >= self.next_join && !self.clients.is_adding();
        let Some(id) = self.servers.awake().find(|id| is_due && self.joining.contains(id)) else { return };
        if self.clients.send(&mut self.servers, id, Request::Join).is_ok() {
            self.next_join = now.after(JOIN_INTERVAL);
        }
    }

    /// Takes away a server that is no longer a member.
    fn retire(&mut self, id: NodeId) {
        // Two clients may have asked for its removal.
        if !self.servers.servers.contains_key(&id) {
            return;
        }
        self.servers.program.recording.push(self.servers.now, id, Kind::Gap { reason: Gap::Missed });
        self.servers.crash(id);
        self.servers.servers.remove(&id);
        self.servers.paused.remove(&id);
        self.joining.remove(&id);
        self.schedule.settle(&mut self.servers);
    }
}
