//! What a request means for other clients: subscribers get its messages, watched keys fail transactions, and blocked clients wake.

use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use redis_resp::Reply;

use crate::clients::Close;
use crate::db::{Effect, Key, Kind};
use crate::environment::ClientId;
use crate::error::Error;
use crate::server::Server;
use crate::time_limit::TimeLimit;

const TOO_MUCH_WOKEN: Error =
    Error::fixed("ERR serving the clients that woke together took too much time or memory; repeat the command");

/// What all the clients that one request wakes may use together. No other request runs before they are served, and the limits for each
/// are not enough: every reader of a stream gets its own copy of an entry, and a reader of many streams runs again for each.
struct Allowance {
    time: TimeLimit,
    /// The size to which the open batch may grow.
    open_bytes: usize,
}

impl Allowance {
    fn is_spent(&self, open_bytes: usize) -> bool {
        self.time.read_clock();
        self.time.is_exceeded() || open_bytes > self.open_bytes
    }
}

impl Server {
    /// Delivers the messages of what has just run, fails the transactions that watch its keys, and serves the clients that wait
    /// for them. Those may have effects in turn.
    pub(crate) fn spread_effects(&mut self) {
        let (mut ready, mut listed) = (VecDeque::new(), BTreeSet::new());
        let allowance = Allowance {
            time: TimeLimit::new(Rc::clone(&self.clock)),
            open_bytes: self.open_bytes().saturating_add(self.settings.buffer_bytes),
        };
        loop {
            ready.extend(self.drain_effects().into_iter().filter(|key| listed.insert(key.clone())));
            let Some(key) = ready.pop_front() else { return };
            listed.remove(&key);
            self.serve_waiters(&key, &allowance);
        }
    }

    /// Returns the keys whose waiters must run again, perhaps with repetitions.
    fn drain_effects(&mut self) -> Vec<Key> {
        let (mut effects, mut ready) = (std::mem::take(&mut self.db.effects), Vec::new());
        self.db.time_limit.restart();
        for effect in effects.drain(..) {
            match effect {
                Effect::Changed(key) => {
                    self.watches.note_changed(&key);
                    // A stream wakes its readers itself when it has something new. A read that is run in vain repeats its misses.
                    if self.waiters.is_awaited(&key)
                        && self.db.in_database(key.database, |db| db.kind_of(&key.name)) != Some(Kind::Stream)
                    {
                        ready.push(key);
                    }
                }
                Effect::Expired(key) => {
                    self.watches.note_expired(&key);
                    ready.extend(Some(key).filter(|key| self.waiters.is_awaited(key)));
                }
                Effect::Flushed(database) => {
                    self.watches.note_flushed(database);
                    ready.extend(self.waiters.keys().filter(|key| key.database == database).cloned());
                }
                Effect::Woken(key) => ready.extend(Some(key).filter(|key| self.waiters.is_awaited(key))),
                Effect::Missed(_) => {}
                Effect::Published { is_shard, channel, message, receivers } => {
                    self.publish(receivers.unwrap_or_else(|| self.messages(is_shard, &channel, &message)));
                }
            }
        }
        effects.shrink_to(1_024);
        (self.db.effects, self.addressed_messages) = (effects, 0);
        ready
    }

    /// A message cannot wait for a subscriber that does not read, so that one is disconnected, as in Redis. So are those whose patterns
    /// could not be matched in time, because they may have missed it.
    fn publish(&mut self, messages: Vec<(ClientId, Reply)>) {
        if self.db.time_limit.is_exceeded() {
            self.channels.pattern_subscribers().into_iter().for_each(|id| self.close(id, Close::Now));
        }
        for (id, message) in messages {
            let is_full = self.clients.open_bytes() > self.settings.buffer_bytes;
            if is_full || self.clients.all.get(&id).is_some_and(|client| client.is_behind()) {
                self.close(id, Close::Now);
            } else {
                self.clients.send(id, &message);
            }
        }
    }

    /// Runs the requests that wait for `key` again, in the order of their arrival. One that still cannot complete keeps its place.
    fn serve_waiters(&mut self, key: &Key, allowance: &Allowance) {
        let mut arrival = 0;
        while let Some((next, id, waiter)) = self.waiters.next_after(key, arrival) {
            arrival = next;
            let kind = self.db.in_database(key.database, |db| db.kind_of(&key.name));
            if kind.is_none() && !self.waiters.is_removal_awaited(key) {
                return;
            }
            if allowance.is_spent(self.open_bytes()) {
                self.unblock(id, &TOO_MUCH_WOKEN.into());
                continue;
            }
            if kind != Some(waiter.kind) && !waiter.wakes_on_removal {
                continue;
            }
            let request = waiter.request.clone();
            let command = self.table.find(&request).expect("it has run before");
            self.act_for(id);
            self.db.begin_request();
            let reply = self.call(command, &request);
            if self.db.wait.take().is_none() {
                self.waiters.remove(id);
                self.counters.note_call(command, &reply, Duration::ZERO);
                self.answer(command, &reply);
                self.runnable.push_back(id);
            }
        }
    }
}
