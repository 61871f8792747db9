//! The library's test cluster with state machines that take time, and clients that write at a fixed rate.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{Instant, NodeId};
use raft_node::testing::Host;
use raft_node::testing::rig::{Probe, Program, Rig, ServerOf, Step};
use raft_node::{Answer, App, Committed, Durable, StateMachine, Typed};
use raft_replica::machine::kind::durable_of;
use raft_replica::replica::work::Work;
use raft_replica::replica::{Request, Settings};

use crate::cluster::TIMEOUT;
use crate::ledger::{APPLIED, Ledger};
use crate::machine::command;

pub(crate) const SECOND: Duration = Duration::from_secs(1);

#[derive(Default, serde::Serialize, serde::Deserialize)]
pub(crate) struct Count(u64);

impl App for Count {
    type Command = ();
    type Reply = ();

    fn apply(&mut self, (): (), _: Committed) {
        self.0 += 1;
    }
}

pub(crate) struct Machines<M> {
    new_machine: fn(&Host) -> M,
    /// When each command was made, and its answer.
    commands: Vec<(Instant, Option<Answer>)>,
}

impl<M: StateMachine> Program for Machines<M> {
    type Machine = M;
    type Service = Probe;

    fn launch(&mut self, _: NodeId, host: &Host) -> (M, Probe) {
        ((self.new_machine)(host), Probe::default())
    }

    fn configure(&mut self, settings: &mut Settings) {
        settings.stopwatch = Some(racing_stopwatch);
    }

    fn handle_work(&mut self, _: Instant, server: &mut ServerOf<Self>, _: &Work<M>) {
        for (number, answer) in server.with_service(|probe, _| std::mem::take(&mut probe.answers)) {
            self.commands[number as usize].1 = Some(answer);
        }
    }
}

/// Each command ends its iteration, as a slow one does in a real node.
fn racing_stopwatch() -> std::time::Instant {
    thread_local! {
        static SHOWN: Cell<std::time::Instant> = Cell::new(std::time::Instant::now());
    }

    SHOWN.set(SHOWN.get() + SECOND);
    SHOWN.get()
}

pub(crate) struct SlowCluster<M: StateMachine> {
    pub(crate) rig: Rig<Machines<M>>,
    /// What the clients send.
    pub(crate) command: Bytes,
    paces: BTreeMap<NodeId, Pace>,
}

/// How far a machine has come with the commands that it has begun.
#[derive(Default)]
struct Pace {
    command_time: Duration,
    begun: u64,
    done: u64,
    /// When it began the next one.
    since: Instant,
}

pub(crate) fn typed() -> SlowCluster<Typed<Count>> {
    SlowCluster::new(|_| Typed::new(Count::default()), Typed::<Count>::encode(&()).unwrap())
}

pub(crate) fn durable() -> SlowCluster<Durable<Ledger>> {
    SlowCluster::new(Ledger::sound, command(1))
}

impl<M: StateMachine> SlowCluster<M> {
    fn new(new_machine: fn(&Host) -> M, command: Bytes) -> Self {
        let mut rig = Rig::of(Machines { new_machine, commands: Vec::new() }, 3, 1);
        rig.config.election_timeout_min = SECOND;
        rig.config.election_timeout_max = 2 * SECOND;
        rig.config.heartbeat_interval = SECOND / 5;
        rig.config.snapshot_threshold_bytes = 20_000;
        rig.config.log_tail_bytes = 10_000;
        rig.start_all();
        rig.settle();

        let paces = rig.ids().into_iter().map(|id| (id, Pace::default())).collect();
        Self { rig, command, paces }
    }

    /// The leader, and then its followers.
    pub(crate) fn nodes(&self) -> [NodeId; 3] {
        let leader = self.rig.agreed_leader().unwrap();
        let mut nodes: [NodeId; 3] = self.rig.ids().try_into().unwrap();
        nodes.sort_by_key(|id| *id != leader);
        nodes
    }

    pub(crate) fn set_command_time(&mut self, nodes: &[NodeId], time: Duration) {
        for id in nodes {
            self.paces.get_mut(id).unwrap().command_time = time;
        }
    }

    pub(crate) fn logged(&self, id: NodeId) -> String {
        self.rig.servers[&id].events.iter().map(|event| format!("{event}\n")).collect()
    }

    /// Makes `rate` commands a second at a node, and returns when that was.
    pub(crate) fn offer(&mut self, at: NodeId, rate: u32, seconds: u32) -> Range<Instant> {
        let begin = self.rig.now;

        for _ in 0..rate * seconds {
            let now = self.rig.now;
            let number = self.rig.program.commands.len() as u64;
            self.rig.program.commands.push((now, None));

            let request = Request::Propose(self.command.clone());
            let waiter = raft_replica::server::waiter::Waiter::Service(number);
            self.rig.give(
                at,
                raft_replica::server::event::Event::Request { waiter, request, deadline: now.after(TIMEOUT) },
            );
            self.run_for(SECOND / rate);
        }

        begin..self.rig.now
    }

    /// The answers to the commands of `period`.
    pub(crate) fn answers(&self, period: &Range<Instant>) -> impl Iterator<Item = Option<&Answer>> {
        let made = self.rig.program.commands.iter().filter(|(at, _)| period.contains(at));
        made.map(|(_, answer)| answer.as_ref())
    }

    /// Whether all commands of the next second succeed, while more follow.
    pub(crate) fn serves(&mut self, at: NodeId, rate: u32) -> bool {
        let period = self.offer(at, rate, 1);
        self.offer(at, rate, 5);

        self.answers(&period).all(|answer| matches!(answer, Some(Answer::Applied(_))))
    }

    pub(crate) fn run_for(&mut self, time: Duration) {
        let end = self.rig.now.after(time);

        while self.rig.now < end {
            self.let_machines_work();

            let is_busy = |id| self.paces[&id].done < self.paces[&id].begun;
            let step = self.rig.steps().find(|step| !matches!(step, Step::MachineReport(id) if is_busy(*id)));
            let Some(step) = step else {
                self.rig.pass_time_to(end.min(self.rig.now.after(SECOND / 200)));
                continue;
            };

            APPLIED.set(0);
            self.rig.run(step);
            if let Step::MachineJob(id) = step {
                self.paces.get_mut(&id).unwrap().begun += APPLIED.get() as u64;
            }
        }
    }

    /// A durable machine delays only its own report. One in memory keeps its whole node busy.
    fn let_machines_work(&mut self) {
        let now = self.rig.now;

        for (&id, pace) in &mut self.paces {
            let is_in_memory = self.rig.is_running(id) && durable_of(self.rig.replica(id).machine()).is_none();
            if is_in_memory {
                pace.begun = self.rig.replica(id).counters().commands_applied;
            }

            while pace.done < pace.begun && now.since(pace.since) >= pace.command_time {
                pace.done += 1;
                pace.since = pace.since.after(pace.command_time);
            }

            if pace.done == pace.begun {
                pace.since = now;
                self.rig.paused.remove(&id);
            } else if is_in_memory {
                self.rig.paused.insert(id);
            }
        }
    }
}
