//! A key-value database that is replicated with Raft. Sections (§) are those of Ongaro's dissertation.
//!
//! `raft-core` decides and does no I/O: it turns each input into effects. This file is the loop that feeds it inputs and
//! executes its effects. Read it first, then `requests`, `clients`, `disk` and `snapshots`.
//!
//! It does not use `raft-node`, which is too large to be a reader's first program.

mod arguments;
mod clients;
mod disk;
mod requests;
mod snapshots;

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::io::{Write as _, stderr, stdout};
use std::process::ExitCode;
use std::time::Duration;

use kv_store::{KvStore, Policy, Stamp};
use raft_core::{
    ClusterTime, Config, Effect, Input, Instant, LogIndex, NodeId, Payload, PeerIdentity, Raft, WholeSnapshots,
};
use raft_net::peer::{Received, Transport};

use crate::arguments::Arguments;
use crate::clients::Clients;
use crate::disk::Disk;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// The version of the store's rules. It is fixed, so that a later `kv-store` replays the log with the same results.
const FEATURE_LEVEL: u32 = 8;
/// A snapshot copies the whole store while the server waits, so the store is kept small.
const POLICY: Policy = Policy { history_bytes: 1 << 20, quota_bytes: Some(64 << 20) };

struct Server {
    raft: Raft,
    transport: Transport,
    disk: Disk,
    /// The state machine, and the index of the last entry that it has applied (lastApplied).
    store: KvStore,
    applied: LogIndex,
    clients: Clients,
    snapshots: WholeSnapshots,
    addresses: BTreeMap<NodeId, String>,
    /// The index of this leader's latest maintenance command.
    maintenance: LogIndex,
    started: tokio::time::Instant,
}

#[tokio::main]
async fn main() -> ExitCode {
    let Err(error) = async { Server::start(Arguments::parse()?).await?.run().await }.await;
    log(format!("error: {error}"));
    ExitCode::FAILURE
}

impl Server {
    /// Starts as a follower, with the term, the vote, the log and the snapshot from the disk (§3.8).
    async fn start(Arguments { id, addresses, folder }: Arguments) -> Result<Self> {
        let mut disk = Disk::open(folder, id)?;

        let log_link = move |line: &str| log(format!("{id} {line}"));
        let transport = Transport::start(disk.identity, &addresses, &disk.state.initial, log_link).await?;

        // The first start has just learned the disk IDs of the members.
        disk.state.initial = transport.members().clone();
        disk.rewrite()?;

        // Each server needs its own seed, so that their election timeouts differ (§3.4).
        let PeerIdentity { disk: disk_id, incarnation, .. } = disk.identity;
        let config =
            Config { log_tail_bytes: snapshots::LOG_TAIL_BYTES, ..Config::new(id, disk_id, incarnation, random()) };
        let raft = Raft::new(config, disk.state.clone(), Instant(0))?;

        let mut store = KvStore::default();
        store.raise_feature_level(FEATURE_LEVEL);

        let mut server = Self {
            raft,
            transport,
            disk,
            store,
            applied: LogIndex(0),
            clients: Clients::default(),
            snapshots: WholeSnapshots::default(),
            addresses,
            maintenance: LogIndex(0),
            started: tokio::time::Instant::now(),
        };
        // The entries after the snapshot are applied again as soon as they are known to be committed.
        server.restore_snapshot()?;

        let (term, last_index) = (server.raft.term(), server.raft.log().last_index());
        _ = writeln!(stdout(), "{id} is ready, with term {term} and a log up to {last_index}");
        Ok(server)
    }

    /// Any error ends the process: a server that cannot write to its disk must not reply.
    async fn run(mut self) -> Result<std::convert::Infallible> {
        loop {
            let wakeup = self.started + Duration::from_nanos(self.raft.next_wakeup().0);
            for received in tokio::time::timeout_at(wakeup, self.transport.receive()).await.unwrap_or_default() {
                match received {
                    Received::Input(input) => self.step(input)?,
                    Received::Request { frame, responder } => self.handle_request(frame, responder)?,
                }
            }

            // Starts an election or sends heartbeats, if it is time.
            self.step(Input::Tick)?;
            self.propose_maintenance()?;

            // Votes and acknowledgements are sent only now, when what they promise is on the disk.
            while let Some(number) = self.disk.sync()? {
                self.step(Input::Persisted(number))?;
            }
            self.clients.finish_reads(self.applied, &self.store, Stamp(self.time().0));
            self.take_snapshot_if_due()?;

            // New clients learn the leader, and the cluster's clock, from which they compute their deadlines.
            self.transport.set_status(self.raft.leader(), self.time());
        }
    }

    fn now(&self) -> Instant {
        Instant(0).after(self.started.elapsed())
    }

    fn time(&self) -> ClusterTime {
        self.raft.leader_time(self.now()).unwrap_or(self.raft.log().last_stamp())
    }

    /// Gives an input to Raft, and executes the effects in their order.
    fn step(&mut self, input: Input) -> Result<()> {
        let (now, mut effects) = (self.now(), Vec::new());
        let received = self.snapshots.step(&mut self.raft, now, input, &mut effects);
        effects.into_iter().try_for_each(|effect| self.execute(effect))?;

        // A leader's snapshot replaces the log only once it is on the disk.
        let Some((snapshot, data)) = received else { return Ok(()) };
        self.disk.compact(snapshot.clone(), data)?;
        self.step(Input::SnapshotReceived(snapshot))
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the other effects only report what has happened")]
    fn execute(&mut self, effect: Effect) -> Result<()> {
        match effect {
            Effect::Send { to, message } => self.transport.send(to, &message),
            Effect::Write(write) => self.disk.append(write)?,
            Effect::Committed { index } => self.apply_up_to(index),
            Effect::SnapshotInstalled { .. } => self.restore_snapshot()?,

            Effect::ProposalAccepted { id, first } => self.clients.accept_proposal(id, first.index),
            Effect::ProposalRefused { id, reason } => self.clients.refuse_proposal(id, reason),
            Effect::ReadReady { id, index } => self.clients.confirm_read(id, index),
            Effect::ReadFailed { id, reason } => self.clients.fail_read(id, reason),

            Effect::RoleChanged { .. } => {
                self.log(effect);
                // The next leader may replace the entries that are not committed yet (§3.5).
                self.clients.fail_writes();
                self.maintenance = LogIndex(0);
            }
            _ => self.log(effect),
        }
        Ok(())
    }

    /// Applies committed entries to the state machine, in the order of the log (§3.5).
    fn apply_up_to(&mut self, index: LogIndex) {
        for entry in self.raft.log().range(self.applied.next(), index) {
            self.applied = entry.position.index;

            if let Payload::Command(command) = &entry.payload {
                let reply = self.store.apply_with_results(self.applied.0, Stamp(entry.stamp.0), command);
                self.clients.finish_write(self.applied, reply);
            }
        }
    }

    /// Only entries change the store. So the leader proposes, one at a time, that keys expire and old versions are dropped.
    fn propose_maintenance(&mut self) -> Result<()> {
        if let Some(ClusterTime(now)) = self.raft.leader_time(self.now())
            && self.applied >= self.maintenance
            && let Some(command) = self.store.due_maintenance(Stamp(now), &POLICY)
        {
            self.propose(command.encode(), None)?;
            self.maintenance = self.raft.log().last_index();
        }
        Ok(())
    }

    fn log(&self, line: impl std::fmt::Display) {
        log(format!("{}@{} {line}", self.raft.id(), self.raft.term()));
    }
}

/// `eprintln!` would end the server if nobody reads its log any more.
fn log(line: String) {
    _ = stderr().write_all((line + "\n").as_bytes());
}

/// The standard library seeds its hashers with the system's randomness.
fn random() -> u64 {
    RandomState::new().hash_one(0)
}
