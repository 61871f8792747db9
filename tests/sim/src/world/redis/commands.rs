//! The commands of Redis clients, and what the checkers learn from their replies.
//!
//! The strings of slot 0 are stored under two keys, which a transaction sets and `MGET` reads. So a reader would notice a
//! transaction that has taken effect in part. In some runs, the number of one other string is a field of a long bitmap.

use redis_resp::{Reply, encode_request, parse_integer};

use super::{NO_JOB_IS_LOST, Redis};
use crate::checkers::Violation;
use crate::checkers::redis_probes::Since;
use crate::checkers::redis_probes::expiry::{self, LIFETIME};
use crate::checkers::redis_strings::{Action, SLOTS, Ticket};
use crate::coverage::Count;
use crate::time::MILLIS;
use crate::world::World;

const ONLY_COMMITTED: &str = "A Redis reply shows only what is committed";
/// So many writes are more than one entry takes.
const LARGE_WRITES: usize = 2_100;
/// A transaction that lists so many elements of this size so often has a reply of several pages.
const DRAINED_ELEMENTS: i64 = 3;
const ELEMENT_BYTES: usize = 2_000;
const DRAIN_READS: usize = 30;
const INCREMENT_SCRIPT: &str = "local n = (redis.call('GET', KEYS[1]) or 0) + 1 redis.call('SET', KEYS[1], n) return n";
/// Only this string is ever long, so that the state stays small.
const LONG_STRING: usize = 1;
/// The offset of its number, whose lowest byte is the first of the third chunk. So a write changes two chunks.
const FIELD_BIT: &str = "130760";
/// Each write also sets this bit, which makes the string too long to be stored whole.
const LAST_BIT: &str = "131072";

/// What a client does.
#[derive(Clone, Copy, Debug)]
pub(super) enum Role {
    /// It only reads, so no write of its own shows an executor that its epoch is over.
    Reader,
    /// It reads and writes strings, and pushes jobs.
    Writer,
    /// It pops jobs.
    Worker,
    /// It reads the probes after each write to them.
    Prober,
    Subscriber,
    /// It reads one key with tracking, and watches it from one pipeline to the next.
    Cacher,
    /// It reads all strings and the list of jobs, at the end of the run.
    Auditor,
}

/// What a reply says about a probe.
#[derive(Clone, Copy, Debug)]
pub(super) enum Question {
    Value(Since),
    HasChanged(Since),
}

impl Question {
    /// Returns `None` if the question cannot have such a reply.
    fn check(self, world: &mut World, reply: &Reply) -> Option<()> {
        world.coverage.count(Count::RedisProbe);
        let probes = world.checkers.redis_probes();
        let verdict = match (self, reply) {
            (Self::Value(since), _) => probes.check_read(since, outcome_of(reply)?),
            (Self::HasChanged(since), Reply::NullArray) => probes.check_changed(since),
            (Self::HasChanged(_), Reply::Array(_)) => Ok(()),
            (Self::HasChanged(_), _) => return None,
        };
        world.require_property(ONLY_COMMITTED, verdict);
        Some(())
    }
}

/// A command that waits for its reply.
#[derive(Clone, Copy, Debug)]
pub(super) enum Call {
    /// Its reply is a status.
    Status,
    /// It completes an operation on a string.
    String(Ticket, Action),
    /// The same for the long string.
    LongString(Ticket),
    /// It reads and deletes a list of the numbers from this one on.
    Drain(i64),
    Probe(Question),
    Deletion,
    Hello,
    Subscribe,
    Publish(i64),
    CachedRead,
    /// The same key right after `WATCH`, and in the transaction.
    WatchedRead,
    GuardedRead,
    Push(i64),
    Pop,
    List,
}

impl Call {
    /// Whether it certainly changes something.
    pub(super) const fn is_write(&self) -> bool {
        match self {
            Self::String(_, action) => !matches!(action, Action::Get),
            _ => matches!(self, Self::Drain(_) | Self::Deletion | Self::Publish(_) | Self::Push(_) | Self::Pop),
        }
    }

    /// Its reply will never arrive.
    pub(super) const fn abandon(self, world: &mut World) {
        if matches!(self, Self::Pop) {
            world.checkers.redis_jobs.pop_unanswered();
        }
    }

    /// It is refused for a full disk. Returns `None` if it only reads, and so must be answered.
    fn refuse(self, world: &mut World) -> Option<()> {
        world.coverage.count(Count::RedisRefused);
        match self {
            Self::String(ticket, _) | Self::LongString(ticket) => {
                world.checkers.redis_strings.refused(ticket).then_some(())?
            }
            Self::Push(job) => world.checkers.redis_jobs.refused(job),
            Self::Status | Self::Drain(_) | Self::Deletion | Self::Pop => {}
            Self::Probe(_)
            | Self::WatchedRead
            | Self::GuardedRead
            | Self::List
            | Self::Hello
            | Self::Subscribe
            | Self::Publish(_)
            | Self::CachedRead => {
                return None;
            }
        }
        Some(())
    }
}

pub(super) struct Pipeline<'a> {
    client: usize,
    bytes: &'a mut Vec<u8>,
    calls: Vec<Call>,
}

impl Pipeline<'_> {
    pub(super) fn add(&mut self, words: &[&str], call: Call) {
        encode_request(words, self.bytes);
        self.calls.push(call);
    }

    fn add_watch(&mut self) {
        self.add(&["MULTI"], Call::Status);
        self.add(&["GET", "cached"], Call::Status);
        self.add(&["EXEC"], Call::GuardedRead);
        self.add(&["WATCH", "cached"], Call::Status);
        self.add(&["GET", "cached"], Call::WatchedRead);
    }

    fn add_drain(&mut self, first: i64) {
        self.add(&["MULTI"], Call::Status);
        drained(first).for_each(|element| self.add(&["RPUSH", "backlog", &element], Call::Status));
        (0..DRAIN_READS).for_each(|_| self.add(&["LRANGE", "backlog", "0", "-1"], Call::Status));
        self.add(&["DEL", "backlog"], Call::Status);
        self.add(&["EXEC"], Call::Drain(first));
    }

    fn add_for_long_string(&mut self, ticket: Ticket, action: Action) {
        let call = Call::LongString(ticket);
        match action {
            Action::Get => self.add(&["BITFIELD_RO", "long", "GET", "i64", FIELD_BIT], call),
            Action::Swap(value) => self.add_field_write("long", "SET", value, call),
            Action::Increment => self.add_field_write("long", "INCRBY", 1, call),
            // A new string takes the name, which deletes the chunks of the old one as a range.
            Action::Set(value) => {
                self.add(&["MULTI"], Call::Status);
                self.add_field_write("new", "SET", value, Call::Status);
                self.add(&["RENAME", "new", "long"], Call::Status);
                self.add(&["EXEC"], call);
            }
        }
    }

    fn add_field_write(&mut self, key: &str, operation: &str, number: i64, call: Call) {
        self.add(
            &["BITFIELD", key, operation, "i64", FIELD_BIT, &number.to_string(), "SET", "u1", LAST_BIT, "1"],
            call,
        );
    }
}

impl Redis {
    /// Appends the first operation on a string among `calls` again. It gets a new value, which tells the checker which one has run.
    pub(super) fn repeat(
        &mut self,
        world: &mut World,
        client: usize,
        calls: &[Call],
        bytes: &mut Vec<u8>,
    ) -> Vec<Call> {
        let mut pipeline = Pipeline { client, bytes, calls: Vec::new() };

        if let Some(Call::String(ticket, action)) = calls.iter().find(|call| matches!(call, Call::String(..))) {
            self.last_value += 1_000;
            let action = match action {
                Action::Set(_) => Action::Set(self.last_value),
                Action::Swap(_) => Action::Swap(self.last_value),
                Action::Get | Action::Increment => *action,
            };
            self.add_operation(world, &mut pipeline, ticket.slot, action);
        }
        pipeline.calls
    }

    /// Appends the next commands of a client to `bytes`.
    pub(super) fn draw_pipeline(
        &mut self,
        world: &mut World,
        client: usize,
        role: Role,
        is_first: bool,
        bytes: &mut Vec<u8>,
    ) -> Vec<Call> {
        let mut pipeline = Pipeline { client, bytes, calls: Vec::new() };
        if matches!(role, Role::Auditor) {
            (0..SLOTS).for_each(|slot| self.add_operation(world, &mut pipeline, slot, Action::Get));
            pipeline.add(&["LRANGE", "jobs", "0", "-1"], Call::List);
            return pipeline.calls;
        }
        if matches!(role, Role::Prober) {
            self.add_probe_read(world, &mut pipeline);
            return pipeline.calls;
        }
        if is_first && matches!(role, Role::Subscriber) {
            pipeline.add(&["HELLO", "3"], Call::Hello);
            pipeline.add(&["SUBSCRIBE", "news"], Call::Subscribe);
        }
        if is_first && matches!(role, Role::Cacher) {
            self.cached = None;
            self.watched = None;
            pipeline.add(&["HELLO", "3"], Call::Hello);
            pipeline.add(&["CLIENT", "TRACKING", "ON"], Call::Status);
        }

        for _ in 0..self.random.pick(&[1, 1, 2, 3]) {
            // Increments never lead from one value to another.
            self.last_value += 1_000;
            let (slot, value) = (self.random.index(SLOTS), self.last_value);
            match (role, self.random.below(17)) {
                (Role::Subscriber, _) => pipeline.add(&["PING"], Call::Status),
                (Role::Cacher, ..8) => pipeline.add_watch(),
                (Role::Cacher, _) => pipeline.add(&["GET", "cached"], Call::CachedRead),
                (Role::Writer, 14) => pipeline.add(&["SET", "cached", &value.to_string()], Call::Status),
                (Role::Writer, 15..) => {
                    let message = world.checkers.redis_messages.next_message();
                    pipeline.add(&["PUBLISH", "news", &message.to_string()], Call::Publish(message));
                }
                (Role::Worker, _) => pipeline.add(&["BLPOP", "jobs", "1"], Call::Pop),
                (Role::Writer, 0..4) => {
                    let job = world.checkers.redis_jobs.next_job();
                    pipeline.add(&["RPUSH", "jobs", &job.to_string()], Call::Push(job));
                }
                (Role::Writer, 10) if self.random.chance(200) => pipeline.add_drain(value),
                (Role::Writer, 12..14) => self.add_probe_write(world, &mut pipeline, value),
                // Its expiry is a write that no client has asked for.
                (Role::Writer, 4) => pipeline.add(&["SET", "lock", "held", "PX", "200"], Call::Status),
                (Role::Writer, 11) if world.now + LIFETIME < world.scenario.heal_at => {
                    let key = self.random.pick(&expiry::KEYS);
                    let lifetime_ms = (LIFETIME / MILLIS).to_string();
                    pipeline.add(&["SET", key, &world.now.to_string(), "PX", &lifetime_ms], Call::Status);
                }
                (Role::Writer, 5..10) => {
                    let writes = [Action::Set(value), Action::Swap(value), Action::Increment, Action::Increment];
                    let action = if slot == 0 { Action::Set(value) } else { self.random.pick(&writes) };
                    self.add_operation(world, &mut pipeline, slot, action);
                }
                _ => self.add_operation(world, &mut pipeline, slot, Action::Get),
            }
        }
        pipeline.calls
    }

    fn add_operation(&mut self, world: &mut World, pipeline: &mut Pipeline<'_>, slot: usize, action: Action) {
        let ticket = world.checkers.redis_strings.called(slot, pipeline.client, action);
        let is_long = self.plan.has_long_string && ticket.string == LONG_STRING && slot != 0;
        if is_long {
            return pipeline.add_for_long_string(ticket, action);
        }
        let (key, twin) = (&*format!("s{}", ticket.string), &*format!("t{}", ticket.string));
        let call = Call::String(ticket, action);
        match action {
            Action::Get if slot == 0 => pipeline.add(&["MGET", key, twin], call),
            Action::Get => pipeline.add(&["GET", key], call),
            Action::Set(value) if slot == 0 => {
                pipeline.add(&["MULTI"], Call::Status);
                pipeline.add(&["SET", key, &value.to_string()], Call::Status);
                if self.plan.large_batches > 0 && self.random.chance(200) {
                    self.plan.large_batches -= 1;
                    // One key takes all the writes, so that the batch is large and the state stays small.
                    let words = std::iter::once("MSET").chain(std::iter::repeat_n("x", 2 * LARGE_WRITES));
                    pipeline.add(&words.collect::<Vec<_>>(), Call::Status);
                }
                pipeline.add(&["SET", twin, &value.to_string()], Call::Status);
                pipeline.add(&["EXEC"], call);
            }
            Action::Set(value) => pipeline.add(&["SET", key, &value.to_string()], call),
            Action::Swap(value) => {
                pipeline.add(&["MULTI"], Call::Status);
                pipeline.add(&["GET", key], Call::Status);
                pipeline.add(&["SET", key, &value.to_string()], Call::Status);
                pipeline.add(&["EXEC"], call);
            }
            Action::Increment if self.plan.has_scripts && self.random.chance(500) => {
                world.coverage.count(Count::RedisScript);
                pipeline.add(&["EVAL", INCREMENT_SCRIPT, "1", key], call);
            }
            Action::Increment => pipeline.add(&["INCR", key], call),
        }
    }

    pub(super) fn take_reply(&mut self, world: &mut World, call: Call, reply: &Reply) {
        if self.understand(world, call, reply).is_none() {
            let what = format!("{call:?} is answered with {reply:?}");
            world.require(Err(Violation::new("Clients and servers understand each other", what)));
        }
    }

    /// Returns `None` if the call cannot have such a reply.
    fn understand(&mut self, world: &mut World, call: Call, reply: &Reply) -> Option<()> {
        match (call, reply) {
            (Call::Status, Reply::Status(_)) | (Call::Pop, Reply::NullArray) | (Call::Deletion, Reply::Integer(_)) => {}
            (_, Reply::Error(text)) if text.starts_with(b"MISCONF") || text.starts_with(b"EXECABORT") => {
                call.refuse(world)?
            }
            (Call::String(ticket, action), _) => {
                if let (Action::Get, Reply::Array(halves)) = (action, reply)
                    && halves.first() != halves.last()
                {
                    let what = format!("the two keys of s{} are {halves:?}", ticket.string);
                    world.require(Err(Violation::new("A Redis transaction is all or nothing", what)));
                }
                world.checkers.redis_strings.returned(ticket, outcome_of(reply)?);
            }
            (Call::LongString(ticket), Reply::Array(_)) => {
                world.coverage.count(Count::RedisLongString);
                // A field of a key that does not exist reads as zero, which no client writes.
                let outcome = outcome_of(reply)?.filter(|number| *number != 0);
                world.checkers.redis_strings.returned(ticket, outcome);
            }
            (Call::Drain(first), Reply::Array(replies)) => {
                world.coverage.count(Count::RedisLongReply);
                let elements = Reply::array(drained(first));
                return (replies.iter().filter(|reply| **reply == elements).count() == DRAIN_READS).then_some(());
            }
            (Call::Probe(question), _) => question.check(world, reply)?,
            (Call::Hello, Reply::Map(_)) | (Call::GuardedRead, Reply::Null) => {}
            (Call::WatchedRead, Reply::Bulk(_) | Reply::Null) => self.watched = Some(reply.clone()),
            (Call::GuardedRead, Reply::Array(values)) => self.check_watch(world, values.first()?),
            (Call::Subscribe, Reply::Push(_)) => world.checkers.redis_messages.begin_anew(),
            (Call::Publish(message), Reply::Integer(_)) => world.checkers.redis_messages.acknowledged(message),
            (Call::CachedRead, Reply::Bulk(_) | Reply::Null) => self.cache(world, reply),
            (Call::Push(job), Reply::Integer(1..)) => world.checkers.redis_jobs.acknowledged(job),
            (Call::Pop, Reply::Array(popped)) => self.find_job(world, popped.get(1)?)?,
            (Call::List, Reply::Array(jobs)) => {
                self.is_audited = true;
                jobs.iter().try_for_each(|job| self.find_job(world, job))?;
            }
            _ => return None,
        }
        Some(())
    }

    fn find_job(&self, world: &mut World, job: &Reply) -> Option<()> {
        let verdict = world.checkers.redis_jobs.found(outcome_of(job)??, self.plan.has_receipts, &mut world.coverage);
        world.require_property(NO_JOB_IS_LOST, verdict);
        Some(())
    }
}

fn drained(first: i64) -> impl Iterator<Item = String> {
    (first..first + DRAINED_ELEMENTS).map(|number| format!("{number:0ELEMENT_BYTES$}"))
}

/// The number in a reply, if it has one. That of `EXEC` or `MGET` is in its first element.
pub(super) fn outcome_of(reply: &Reply) -> Option<Option<i64>> {
    match reply {
        Reply::Null | Reply::Status(_) => Some(None),
        Reply::Integer(number) => Some(Some(*number)),
        Reply::Bulk(text) => parse_integer(text).map(Some),
        Reply::Array(replies) => outcome_of(replies.first()?),
        _ => None,
    }
}
