//! What a request means for other clients: subscribers get its messages, watched keys fail transactions, and blocked clients wake.

use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use redis_resp::Reply;

use crate::clients::{Close, Subscription};
use crate::closures::Reason;
use crate::db::{Effect, Key, Kind};
use crate::environment::{ClientId, Standing};
use crate::error::Error;
use crate::limits::MAX_UNREAD_BYTES;
use crate::server::{Server, may_receive};
use crate::time_limit::TimeLimit;

const TOO_MUCH_WOKEN: Error =
    Error::fixed("ERR serving the clients that woke together took too much time or memory; repeat the command");

/// What all the clients that one request wakes may use together. No other request runs before they are served, and the limits for each
/// are not enough: every reader of a stream gets its own copy of a short entry, and a reader of many streams runs again for each.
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
        // A read has none.
        if self.db.effects.is_empty() {
            self.db.followed_effects = 0;
            self.addressed_messages = 0;
            self.db.time_limit.restart();
            return self.broadcast_invalidations();
        }

        let allowance = Allowance {
            time: TimeLimit::new(Rc::clone(&self.clock)),
            open_bytes: self.open_bytes().saturating_add(self.settings.buffer_bytes),
        };

        let woken = self.drain_effects(&allowance);
        if !woken.is_empty() {
            self.serve_woken(woken, &allowance);
        }
        self.broadcast_invalidations();
    }

    /// Serves the waiters of these keys, and of those that their commands change.
    fn serve_woken(&mut self, mut woken: Vec<Key>, allowance: &Allowance) {
        let (mut ready, mut listed) = (VecDeque::new(), BTreeSet::new());

        loop {
            ready.extend(woken.into_iter().filter(|key| listed.insert(key.clone())));
            let Some(key) = ready.pop_front() else { return };

            listed.remove(&key);
            self.serve_waiters(&key, allowance);
            woken = self.drain_effects(allowance);
        }
    }

    /// Returns the keys whose waiters must run again, perhaps with repetitions.
    fn drain_effects(&mut self, allowance: &Allowance) -> Vec<Key> {
        self.invalidate(None);
        self.db.followed_effects = 0;
        let (mut effects, mut ready) = (std::mem::take(&mut self.db.effects), Vec::new());
        self.db.time_limit.restart();
        for effect in effects.drain(..) {
            match effect {
                Effect::Changed(key) => {
                    self.changes += 1;
                    self.watches.note_changed(&key);
                    // A stream wakes its readers itself when it has something new. A read that is run in vain repeats its misses.
                    if self.waiters.is_awaited(&key)
                        && self.db.in_database(key.database, |db| db.kind_of(&key.name)) != Some(Kind::Stream)
                    {
                        ready.push(key);
                    }
                }
                Effect::Expired(key) | Effect::FieldsExpired(key, _) => {
                    self.watches.note_expired(&key);
                    ready.extend(Some(key).filter(|key| self.waiters.is_awaited(key)));
                }
                Effect::Flushed(database) => {
                    self.changes += 1;
                    self.watches.note_flushed(database);
                    ready.extend(self.waiters.keys().filter(|key| key.database == database).cloned());
                }
                Effect::Woken(key) => ready.extend(Some(key).filter(|key| self.waiters.is_awaited(key))),
                Effect::Missed(_) | Effect::Cached { .. } | Effect::CachesOutdated => {}
                Effect::Published { is_shard, channel, message, receivers } => {
                    self.has_published = true;
                    let mut messages = receivers
                        .unwrap_or_else(|| self.channels.messages(is_shard, &channel, &message, &self.db.time_limit));
                    for (_, receivers) in &mut messages {
                        receivers.retain(|id| self.check_subscriber(*id, &channel));
                    }
                    self.publish(&message, messages, allowance);
                }
            }
        }
        effects.shrink_to(1_024);
        (self.db.effects, self.addressed_messages) = (effects, 0);
        ready
    }

    /// Returns whether a subscriber gets a message on `channel`. As in Redis, it is disconnected if it is far behind, or has lost the
    /// right that it had when it subscribed.
    fn check_subscriber(&mut self, id: ClientId, channel: &[u8]) -> bool {
        let Some(client) = self.clients.all.get(&id).filter(|client| !client.is_closing) else { return false };
        if !may_receive(client, channel) {
            // A pattern may match channels that its user never had a right to.
            let names_it =
                [Subscription::Channel, Subscription::Shard].iter().any(|kind| self.channels.has(id, *kind, channel));
            if names_it || client.user.standing() == Standing::Anonymous {
                self.disconnect(id, Close::AfterWriting, Reason::REVOKED);
            }
            return false;
        }
        let is_far_behind = client.outgoing.unread_bytes() > MAX_UNREAD_BYTES;
        if is_far_behind {
            self.disconnect(id, Close::Now, Reason::SLOW_SUBSCRIBER);
        }
        !is_far_behind
    }

    /// A subscriber that may miss a message is disconnected, so that it knows.
    fn publish(&mut self, text: &[u8], messages: Vec<(Reply, Vec<ClientId>)>, allowance: &Allowance) {
        let mut missing =
            if self.db.time_limit.is_exceeded() { self.channels.pattern_subscribers() } else { BTreeSet::new() };
        if self.open_bytes() > allowance.open_bytes {
            missing.extend(messages.into_iter().flat_map(|(_, receivers)| receivers));
        } else {
            self.clients.send_messages(text, messages);
        }
        for id in missing {
            self.disconnect(id, Close::AfterWriting, Reason::MISSED_MESSAGE);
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
                self.unblock(id, TOO_MUCH_WOKEN.into());
                continue;
            }
            if kind != Some(waiter.kind) && !waiter.wakes_on_removal {
                continue;
            }
            let request = waiter.request.clone();
            let command = self.table.find(&request).expect("it has run before");
            self.act_for(id);
            let Some(reply) = self.attempt(command, &request) else {
                self.waiters.remove(id);
                continue;
            };
            if self.db.wait.take().is_none() {
                self.waiters.remove(id);
                self.note_finished(command, request, &reply, Duration::ZERO);
                self.answer(command, reply);
                self.runnable.push_back(id);
            }
            self.invalidate_after_reply(id);
        }
    }
}
