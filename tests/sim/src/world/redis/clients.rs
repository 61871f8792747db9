//! The connections of Redis clients. A client sends a pipeline, waits for its replies, and pauses. If its connection ends, the
//! outcome of what it has sent stays unknown. After a timeout it goes to another node, and repeats an operation there.

use std::collections::VecDeque;

use redis_engine::{ClientEvent, ClientId, Dispatch, Notice, Session};
use redis_resp::Reply;

use super::commands::{Call, Question, Role};
use super::gateway::Gateway;
use super::interruptions::Exposure;
use super::sessions::Way;
use super::{Downward, Redis, RedisEvent};
use crate::checkers::Violation;
use crate::coverage::Count;
use crate::time::{MILLIS, SECONDS, Time};
use crate::world::World;

/// How long a client waits for its replies. A worker blocks for less.
const PATIENCE: Time = 4 * SECONDS;
/// The longest pauses between two pipelines. Most are short, so that commands come in bursts and meet each other.
const PAUSES: [Time; 5] = [0, 10 * MILLIS, 100 * MILLIS, SECONDS, 6 * SECONDS];

pub(super) struct Client {
    role: Role,
    /// Counts its timers; only the last one is valid.
    serial: u64,
    /// Stands for the node that has its socket.
    gateway: u64,
    /// What it sends again.
    unanswered: Vec<Call>,
    connection: Option<Connection>,
}

struct Connection {
    way: Way,
    /// Whether it has lost an executor, and has not heard from another yet.
    is_resuming: bool,
    /// Whether it has lost one since its last `EXEC`.
    has_lost_watches: bool,
    /// When an executor has last confirmed a step.
    heard_at: Time,
    unread: Vec<u8>,
    calls: VecDeque<Call>,
}

impl Connection {
    fn exposure(&self, world: &World, role: Role) -> Exposure {
        let only_waits = matches!(role, Role::Worker) && self.calls.len() <= 1 && !self.way.is_half_closed;

        // A snapshot does not say which worker has got a job.
        let restored_at = world.leader().and_then(|leader| world.node(leader).process.as_ref()?.restored_at);
        let may_have_missed_job = !self.calls.is_empty() && restored_at.is_some_and(|at| at > self.heard_at);

        if only_waits && !may_have_missed_job { Exposure::Nothing } else { Exposure::Something }
    }

    /// Whether its client still expects something that Redis would give it. A half-close ends the wait for a job.
    fn is_wanted(&self) -> bool {
        !self.way.is_half_closed || self.calls.iter().any(|call| !matches!(call, Call::Pop))
    }

    fn abandon(&self, world: &mut World, client: usize) {
        world.trace.line(world.now, || format!("r{client} loses its connection"));
        world.coverage.add(Count::RedisUnknown, self.calls.len() as u64);
        self.calls.iter().for_each(|call| call.abandon(world));
    }
}

pub(super) fn all() -> Vec<Client> {
    let roles = [
        Role::Reader,
        Role::Writer,
        Role::Writer,
        Role::Worker,
        Role::Worker,
        Role::Prober,
        Role::Subscriber,
        Role::Cacher,
    ];
    let client = |(role, gateway)| Client { role, serial: 0, gateway, unanswered: Vec::new(), connection: None };
    roles.into_iter().zip(0..).map(client).collect()
}

impl Redis {
    fn client(&mut self, client: usize) -> &mut Client {
        self.clients.get_mut(client).expect("a client of this run")
    }

    fn act_after(&mut self, world: &mut World, client: usize, time: Time) {
        self.client(client).serial += 1;
        world.schedule_redis(world.now + time, RedisEvent::Client { client, serial: self.client(client).serial });
    }

    fn pause(&mut self, world: &mut World, client: usize) {
        let role = self.client(client).role;
        let longest = match role {
            Role::Prober if self.prober.reads_left > 0 => 2 * MILLIS,
            Role::Prober | Role::Subscriber | Role::Cacher => 10 * SECONDS,
            Role::Reader | Role::Writer | Role::Worker | Role::Auditor => self.random.pick(&PAUSES),
        };
        let time = self.random.below(longest);
        self.act_after(world, client, time);
    }

    /// Cuts the pause of the client that reads probes short.
    pub(super) fn wake_prober(&mut self, world: &mut World) {
        let is_pausing =
            |client: &Client| client.connection.as_ref().is_none_or(|connection| connection.calls.is_empty());
        if let Some(prober) =
            self.clients.iter().position(|client| matches!(client.role, Role::Prober) && is_pausing(client))
        {
            self.pause(world, prober);
        }
    }

    pub(super) fn start_clients(&mut self, world: &mut World) {
        (0..self.clients.len()).for_each(|client| self.pause(world, client));
    }

    pub(super) fn stop_clients(&mut self, world: &mut World) {
        self.left.clear();
        (0..self.clients.len()).for_each(|client| self.disconnect(world, client));
    }

    /// Reads everything, once no worker is connected any more and no earlier attempt is in progress.
    pub(super) fn audit(&mut self, world: &mut World) {
        if self.gateways.values().all(Gateway::is_unused) {
            self.disconnect(world, 0);
            self.send_pipeline(world, 0, Role::Auditor);
        }
    }

    pub(super) fn client_acts(&mut self, world: &mut World, client: usize, serial: u64) {
        let Client { role, serial: valid, ref connection, .. } = *self.client(client);
        if serial != valid {
            return;
        }
        if world.is_healed || connection.as_ref().is_some_and(|connection| connection.way.is_half_closed) {
            self.disconnect(world, client);
        } else if connection.as_ref().is_some_and(|connection| !connection.calls.is_empty()) {
            self.time_out(world, client);
        }
        if !world.is_healed {
            self.send_pipeline(world, client, role);
        }
    }

    fn send_pipeline(&mut self, world: &mut World, client: usize, role: Role) {
        let is_first = self.client(client).connection.is_none();
        let Some(mut connection) = self.client(client).connection.take().or_else(|| self.connect(world, client, role))
        else {
            return self.act_after(world, client, 300 * MILLIS);
        };
        let mut bytes = Vec::new();
        let unanswered = std::mem::take(&mut self.client(client).unanswered);
        let mut calls = self.repeat(world, client, &unanswered, &mut bytes);
        calls.extend(self.draw_pipeline(world, client, role, is_first, &mut bytes));
        for call in calls {
            world
                .trace
                .line(world.now, || format!("r{client} → {:?} {call:?}", connection.way.node.map(|node| node + 1)));
            connection.calls.push_back(call);
        }
        let rest = self.random.chance(200).then(|| bytes.split_off(self.random.index(bytes.len())));
        for piece in std::iter::once(bytes).chain(rest) {
            connection.way.send_input(world, self.delay(), piece);
        }
        if matches!(role, Role::Reader | Role::Writer | Role::Worker) && self.random.chance(30) {
            world.coverage.count(Count::RedisHalfClosed);
            connection.way.half_close(world, self.delay());
        }
        self.client(client).connection = Some(connection);
        let patience = if self.has_mishap(world) { self.delay() } else { PATIENCE };
        self.act_after(world, client, patience);
    }

    fn connect(&mut self, world: &mut World, client: usize, role: Role) -> Option<Connection> {
        // At a later executor, the audit might come before the last jobs are pushed back.
        let has_session = !matches!(role, Role::Auditor) && (!self.plan.has_faults || self.random.chance(800));
        let gateway = self.client(client).gateway;
        let way = self.open_way(world, gateway, has_session)?;

        Some(Connection {
            way,
            is_resuming: false,
            has_lost_watches: false,
            heard_at: world.now,
            unread: Vec::new(),
            calls: VecDeque::new(),
        })
    }

    /// The client goes to another node. Its former one may have lost the executor, and look for the next.
    fn time_out(&mut self, world: &mut World, client: usize) {
        let Some(mut connection) = self.client(client).connection.take() else { return };
        connection.abandon(world, client);
        self.client(client).gateway += self.clients.len() as u64;

        let is_detached =
            connection.way.node.is_none() || (self.random.chance(500) && self.detach(world, &mut connection.way));
        if is_detached {
            self.leave_behind(world, connection.way, &connection.calls);
        } else {
            self.close(world, connection.way);
        }
        self.client(client).unanswered = connection.calls.into();
    }

    fn disconnect(&mut self, world: &mut World, client: usize) {
        let Some(connection) = self.client(client).connection.take() else { return };
        connection.abandon(world, client);
        self.close(world, connection.way);
    }

    /// The executor learns that later, and may serve the connection until then.
    fn close(&mut self, world: &mut World, mut way: Way) {
        if self.random.chance(500) {
            way.send(world, self.delay(), ClientEvent::InputEnded);
        }
        way.send(world, self.random.below(300 * MILLIS), ClientEvent::Closed);
    }

    fn take_connection(&mut self, is_wanted: impl Fn(&Way) -> bool) -> Option<(usize, Connection)> {
        let take = |client: &mut Client| client.connection.take_if(|connection| is_wanted(&connection.way));
        self.clients.iter_mut().enumerate().find_map(|(index, client)| Some((index, take(client)?)))
    }

    pub(super) fn resume(&mut self, world: &mut World, id: ClientId) {
        let Some((client, mut connection)) = self.take_connection(|way| way.id == id) else {
            return self.resume_left(world, id);
        };

        let paused_until = world.node(connection.way.home).paused_until;
        if paused_until > world.now {
            world.schedule_redis(paused_until + self.delay(), RedisEvent::Resume { connection: id });
            self.client(client).connection = Some(connection);
            return;
        }

        let exposure = connection.exposure(world, self.client(client).role);
        if !self.may_resume(world, &connection.way, &connection.calls, exposure) {
            connection.abandon(world, client);
            return self.pause(world, client);
        }
        if !self.attach(world, &mut connection.way) {
            world.schedule_redis(world.now + 100 * MILLIS, RedisEvent::Resume { connection: id });
        }
        self.client(client).connection = Some(connection);
    }

    pub(super) fn reach_client(&mut self, world: &mut World, id: ClientId, what: Downward) {
        let is_attached = |way: &Way| way.id == id && way.node.is_some();
        let Some((client, mut connection)) = self.take_connection(is_attached) else { return };

        let goes_on = match what {
            Downward::Settled(settled) => {
                connection.way.settled = settled;
                true
            }
            Downward::Dispatch(dispatch) if !self.has_mishap(world) => {
                self.receive(world, client, &mut connection, *dispatch)
            }
            Downward::Dispatch(_) | Downward::Ended => self.leave_executor(world, client, &mut connection),
        };

        if !goes_on && connection.is_wanted() && !world.is_healed {
            let exposure = connection.exposure(world, self.client(client).role);
            self.judge_interruption(world, connection.way.home, exposure, &format_args!("r{client} is disconnected"));
        }

        self.client(client).connection = Some(connection);
        if !goes_on {
            self.disconnect(world, client);
            self.pause(world, client);
        }
    }

    /// Returns whether the connection goes on.
    fn leave_executor(&mut self, world: &mut World, client: usize, connection: &mut Connection) -> bool {
        world.trace.line(world.now, || format!("r{client} loses its executor"));
        connection.is_resuming = true;
        connection.has_lost_watches = true;

        self.detach(world, &mut connection.way)
    }

    /// Returns whether the connection goes on.
    fn receive(&mut self, world: &mut World, client: usize, connection: &mut Connection, dispatch: Dispatch) -> bool {
        let Dispatch { delivery, notice } = dispatch;
        if matches!(notice, Some(Notice::Checkpoint(_))) {
            connection.heard_at = world.now;
        }
        if matches!(notice, Some(Notice::Checkpoint(_))) && std::mem::take(&mut connection.is_resuming) {
            world.coverage.count(Count::RedisResumed);
            world.coverage.add(Count::RedisResumedInFlight, (!connection.calls.is_empty()).into());
            world
                .coverage
                .add(Count::RedisResumedSubscriber, matches!(self.client(client).role, Role::Subscriber).into());
        }
        if let Some((session, notice)) = connection.way.session.as_mut().zip(notice) {
            session.handle(notice);
        }

        connection.way.received_bytes += delivery.bytes.len() as u64;
        if delivery.wants_report && !self.has_mishap(world) {
            // A late report meets the receipts of the next pops in the pipeline.
            let delay = if connection.calls.len() > 1 { self.random.below(SECONDS) } else { self.delay() };
            let written = ClientEvent::Written { bytes: connection.way.received_bytes, has_arrived: true };
            connection.way.send(world, delay, written);
        }

        connection.unread.extend(&delivery.bytes);
        self.read_replies(world, client, connection);

        // Only a page of a long reply ends within one.
        let is_page = (delivery.wants_report || delivery.bytes.is_empty()) && !connection.calls.is_empty();
        if !connection.unread.is_empty() && !is_page {
            let what = format!("r{client} gets \"{}\"", connection.unread.escape_ascii());
            world.require(Err(Violation::new("Clients and servers understand each other", what)));
        }

        let is_dismissed = connection.way.session.as_ref().is_some_and(Session::is_dismissed);
        delivery.close.is_none() && (!is_dismissed || self.leave_executor(world, client, connection))
    }

    fn read_replies(&mut self, world: &mut World, client: usize, connection: &mut Connection) {
        while let Ok(Some((reply, size_bytes))) = Reply::decode(&connection.unread) {
            if !self.take_push(world, &reply) {
                let Some(call) = connection.calls.pop_front() else { return };
                world.trace.line(world.now, || format!("r{client} ← {call:?}: {reply:?}"));

                let is_exec = matches!(call, Call::Probe(Question::HasChanged(_)));
                let may_fail_anyway = is_exec && std::mem::take(&mut connection.has_lost_watches);
                if !(may_fail_anyway && reply == Reply::NullArray) {
                    self.take_reply(world, call, &reply);
                }
                if connection.calls.is_empty() {
                    self.pause(world, client);
                }
            }
            connection.unread.drain(..size_bytes);
        }
    }
}
