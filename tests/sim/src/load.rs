//! Runs under load: the links, the disks or the state machines have a capacity, and clients write at a fixed rate from
//! the beginning to the end.

use std::num::NonZeroU64;
use std::time::Duration;

use bytes::Bytes;
use kv_client::ClientConfig;
use kv_store::{Command, LeaseId};

use crate::checkers::serving::{self, Purpose};
use crate::coverage::Count;
use crate::healthy::converge;
use crate::network::Conditions;
use crate::scenario::{Bottleneck, LoadPlan};
use crate::time::{MILLIS, SECONDS, Time};
use crate::world::World;
use crate::world::crowd::Habits;

/// How many writes a second pass the bottleneck.
const CAPACITY: u64 = 50;
const VALUE: &[u8] = &[b'v'; 2_000];
/// With the envelope, the entry and the message around the value.
const WRITE_BYTES: u64 = VALUE.len() as u64 + 120;

/// So soon after a fault all writes succeed again.
const RECOVERY_TIME: Time = 5 * SECONDS;
/// So long it takes to tell overload from a burst, and to end the writes that have waited until then.
const ONSET_TIME: Time = 12 * SECONDS;

/// Longer than an impatient client waits, and well within the usual timeout.
const PAUSE: Time = 2_200 * MILLIS;
const IMPATIENT_TIMEOUT: Duration = Duration::from_millis(1_500);

const REDIS_IS_SERVED: &str = "Modest Redis clients are served under overload";

struct Load<'a> {
    world: &'a mut World,
    plan: LoadPlan,
    /// The programs that write at the fixed rate, and once a second.
    writer: usize,
    bystander: usize,
}

pub(crate) fn play(world: &mut World, plan: LoadPlan) {
    world.trace.line(world.now, || format!("{plan:?}"));
    world.heal();
    converge(world);
    let Some(leader) = world.leader() else { return };

    let only = plan.gateway.map(|offset| (leader + offset) % world.scenario.nodes);
    let habits = Habits { only, is_one_shot: plan.is_one_shot, timeout: ClientConfig::default().timeout };
    let writer = world.start_program(habits);
    let bystander = world.start_program(habits);
    let impatient = world.start_program(Habits { timeout: IMPATIENT_TIMEOUT, ..habits });
    let mut load = Load { world, plan, writer, bystander };

    load.set_capacity(1);
    load.burst();
    load.pause(leader, None);
    load.pause(leader, Some(impatient));
    load.slow_down(5, 5 * SECONDS);
    load.overload();
    // A batch of Redis writes is one command, so they would not overload a slow state machine.
    if plan.bottleneck != Bottleneck::Applying {
        load.overload_with_redis();
    }

    let kept = if load.world.leader() == Some(leader) { Ok(()) } else { Err(format!("n{} was replaced", leader + 1)) };
    load.world.require_property("Load causes no election", kept);

    // Next to nothing passes. A state machine that is so slow would stop the heartbeats too.
    if plan.bottleneck != Bottleneck::Applying {
        load.slow_down(150, 20 * SECONDS);
    }

    let copies = serving::check_few_copies(&world.checkers.ledger);
    world.require_property("A retry adds no work", copies);
}

impl Load<'_> {
    fn burst(&mut self) {
        let begin = self.world.now;
        self.offer(CAPACITY / 10, SECONDS);

        for _ in 0..2 * CAPACITY {
            self.write();
        }
        self.offer(CAPACITY / 10, 6 * SECONDS);

        let served = serving::check_served(&self.world.crowd.ended, &(begin..self.world.now));
        self.world.require_property("A burst is not overload", served);
    }

    /// The followers' disks stall, so that nothing commits for a while. That is no overload: the writes that have waited
    /// drain in time. An `impatient` program's do not, and it must be the only one to be refused.
    fn pause(&mut self, leader: usize, impatient: Option<usize>) {
        let begin = self.world.now;
        let until = begin + PAUSE;
        for node in (0..self.world.scenario.nodes).filter(|node| *node != leader) {
            self.world.node_mut(node).stalled_until = until;
        }
        self.world.note_slowdown(PAUSE);

        while self.world.now < until && self.world.violation.is_none() {
            self.offer(CAPACITY / 2, SECONDS / 5);
            if let Some(impatient) = impatient {
                self.world.offer(impatient, Purpose::Impatient, large_write());
            }
        }
        self.offer(CAPACITY / 10, RECOVERY_TIME + 3 * SECONDS);

        let patient = self.world.crowd.ended.iter().filter(|write| write.purpose != Purpose::Impatient);
        let served = serving::check_served(patient, &(begin..self.world.now));
        self.world.require_property("A pause is not overload", served);
    }

    fn slow_down(&mut self, factor: u64, lasts: Time) {
        self.set_capacity(factor);
        self.world.note_slowdown(lasts + RECOVERY_TIME);
        self.offer(CAPACITY / 2, lasts);

        self.set_capacity(1);
        self.recover();
    }

    fn overload(&mut self) {
        let rate = CAPACITY * self.plan.overload_factor;
        self.world.note_slowdown(ONSET_TIME + 5 * SECONDS + RECOVERY_TIME);
        self.offer(rate, ONSET_TIME);

        let steady = self.world.now..self.world.now + 5 * SECONDS;
        for _ in 0..5 {
            self.write_redis_beside();
            self.offer(rate, SECONDS);
        }
        let trouble = (0..self.world.scenario.nodes).find_map(|node| self.trouble_of(node));
        self.world.require_property("Shedding is no sickness", trouble.map_or(Ok(()), Err));
        self.recover();

        let useful = serving::check_useful(&self.world.crowd.ended, &steady, 5 * CAPACITY * 8 / 10);
        self.world.require_property("Overload leaves useful work", useful);
        let served = serving::check_modest_served(self.world.redis_writes(), &steady);
        self.world.require_property(REDIS_IS_SERVED, served);
    }

    /// The load comes from Redis clients. Nothing refuses them, and each closes its connection when it gives up.
    fn overload_with_redis(&mut self) {
        let begin = self.world.now;
        self.offer_redis(ONSET_TIME);

        // It is as large as those of the load, and must outlast them.
        self.world.offer_redis(Purpose::Piped, &[b"SET", b"piped", VALUE]);
        let steady = self.world.now..self.world.now + 10 * SECONDS;
        self.offer_redis(10 * SECONDS);
        let whole = begin..self.world.now;

        // What waits is served or given up within the timeout.
        self.world.run_until(self.world.now + 6 * SECONDS);
        self.recover();

        let useful = serving::check_redis_useful(self.world.redis_writes(), &steady, 10 * CAPACITY * 8 / 10);
        self.world.require_property("Overload leaves useful work", useful);
        let served = serving::check_modest_served(self.world.redis_writes(), &whole);
        self.world.require_property(REDIS_IS_SERVED, served);
        let others = serving::check_served(&self.world.crowd.ended, &whole);
        self.world.require_property("A crowd of Redis clients leaves room for others", others);
    }

    fn offer_redis(&mut self, lasts: Time) {
        let rate = CAPACITY * self.plan.overload_factor;

        for number in 0..rate * lasts / SECONDS {
            if self.world.violation.is_some() {
                return;
            }

            self.world.offer_redis(Purpose::Load, &[b"SET", b"load", &distinct_value(number)]);
            if number % rate == 0 {
                self.write_beside();
                self.write_redis_beside();
            }
            self.world.run_until(self.world.now + SECONDS / rate);
        }
    }

    fn write_redis_beside(&mut self) {
        let small = self.world.now.to_string();
        self.world.offer_redis(Purpose::Bystander, &[b"SET", b"beside", small.as_bytes()]);
        self.world.offer_redis(Purpose::Renewal, &[b"PEXPIRE", b"beside", b"60000"]);
    }

    fn recover(&mut self) {
        let due = self.world.now + RECOVERY_TIME;
        self.offer(CAPACITY / 2, RECOVERY_TIME + 6 * SECONDS);

        let served = serving::check_served(&self.world.crowd.ended, &(due..self.world.now));
        self.world.require_property("Recovery", served);
        self.world.coverage.count(Count::RecoveredUnderLoad);
    }

    /// Offers `rate` writes a second.
    fn offer(&mut self, rate: u64, lasts: Time) {
        for number in 0..rate * lasts / SECONDS {
            if self.world.violation.is_some() {
                return;
            }

            self.write();
            if number % rate == 0 {
                self.write_beside();
                self.check_health();
            }
            self.world.run_until(self.world.now + SECONDS / rate);
        }
    }

    fn write(&mut self) {
        self.world.offer(self.writer, Purpose::Load, large_write());
    }

    fn write_beside(&mut self) {
        let set = Command::Set { key: "beside".into(), value: "small".into(), if_absent: false };
        self.world.offer(self.bystander, Purpose::Bystander, set);

        // These share a session with the load. That the lease and the key do not exist shows only when they are applied.
        self.world.offer(self.writer, Purpose::Renewal, Command::KeepAlive { id: LeaseId(NonZeroU64::MIN) });
        self.world.offer(self.writer, Purpose::Release, Command::Delete { key: "lock".into() });
    }

    fn check_health(&mut self) {
        for node in 0..self.world.scenario.nodes {
            let committed_at = self.world.crowd.committed_at.get(&node).copied();
            let process = self.world.node(node).process.as_ref();
            let knows_leader = process.is_some_and(|process| process.server.replica().leader().is_some());

            if serving::have_all_failed(&self.world.crowd.ended, node, knows_leader, committed_at, self.world.now) {
                let hidden = || format!("n{} reports no trouble, and all its writes fail", node + 1);
                self.world.require_property("Honest health", self.trouble_of(node).map(drop).ok_or_else(hidden));
                self.world.coverage.count(Count::TroubleReported);
            }
        }
    }

    fn trouble_of(&self, node: usize) -> Option<String> {
        let replica = self.world.node(node).process.as_ref()?.server.replica();
        replica.trouble().map(|trouble| format!("n{}: {trouble}", node + 1))
    }

    /// Gives the bottleneck of all servers its capacity, divided by `slowdown`.
    fn set_capacity(&mut self, slowdown: u64) {
        let bytes_per_second = Some(CAPACITY * WRITE_BYTES / slowdown);

        for node in 0..self.world.scenario.nodes {
            match self.plan.bottleneck {
                Bottleneck::Links => {
                    let conditions = Conditions { delay: 15 * MILLIS, bytes_per_second, largest_bytes: None };
                    self.world.set_conditions_around(node, conditions);
                }
                Bottleneck::Disks => self.world.node_mut(node).disk_bytes_per_second = bytes_per_second,
                Bottleneck::Applying => self.world.node_mut(node).command_time = slowdown * SECONDS / CAPACITY,
            }
        }
    }
}

/// The log has only the bytes of a Redis value that have changed, so each differs from the others all along.
fn distinct_value(number: u64) -> Vec<u8> {
    number.to_le_bytes().repeat(VALUE.len() / size_of::<u64>())
}

fn large_write() -> Command {
    Command::Set { key: "load".into(), value: Bytes::from_static(VALUE), if_absent: false }
}
