//! Notifies clients when a key that they may have cached has changed.
//!
//! Reads and changes are effects, so they are seen in their order, also within a transaction. An invalidation leaves with the
//! commit of its change, after the reply that it outdates. A connection that cannot take one is closed, which empties its cache.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use redis_resp::{Protocol, Reply};
use redis_state::layout::full_name;

use super::{Command, Server, may_read};
use crate::args::Args;
use crate::clients::{Close, Copies, Rights, Scope, Tracker, Trackers};
use crate::closures::Reason;
use crate::command::READ;
use crate::db::{DATABASES, Effect, Key};
use crate::environment::ClientId;
use crate::limits::{MAX_UNREAD_BYTES, SMALL_REPLY_BYTES, TRACKING_SHARES};

/// RESP2 has no pushes, so there an invalidation looks like a message on this channel.
const CHANNEL: &str = "__redis__:invalidate";

#[derive(Debug, Default)]
pub(crate) struct Caches {
    pub(crate) trackers: Trackers,
    pub(crate) copies: Copies,
    /// The invalidations that the sender of the request receives after its reply.
    after_reply: Vec<Reply>,
    /// The changes that are not broadcast yet, by name, and the prefixes that they match.
    changes: BTreeMap<Bytes, Change>,
    matched_prefixes: BTreeSet<Bytes>,
    /// Trackers that have resumed before the connection to which they redirect, by the number of that.
    awaited_receivers: BTreeMap<u64, Vec<ClientId>>,
    /// Keys that have expired on a full disk before this time are announced.
    hidden_before_ms: i64,
}

#[derive(Debug, Default)]
struct Change {
    last_writer: Option<ClientId>,
    /// A bit for each.
    databases: u16,
}

impl Server {
    /// Notes the keys of a command that has run, if its client may cache the reply. That includes an error.
    pub(super) fn note_cached_keys(&mut self, command: &Command, request: &[Bytes]) {
        let may_be_cached =
            command.is(READ) && self.caches.trackers.get(self.sender).is_some_and(Tracker::caches_reads);
        if may_be_cached && (command.name != "xread" || has_streams_in_place(request)) {
            command.keys.of(request).into_iter().for_each(|name| self.db.note_cached(self.sender, name));
        }
    }

    /// `CLIENT CACHING` applies to the next request, or to the whole transaction that this begins.
    pub(super) fn end_opting(&mut self, id: ClientId) {
        let Some(tracker) = self.caches.trackers.get_mut(id) else { return };
        let Some(client) = self.clients.all.get(&id) else { return };
        // Redis looks past the other subcommands of `CLIENT`, except for one.
        let is_passed_over = client.last_command.starts_with("client|") && client.last_command != "client|setinfo";
        tracker.has_opted &= is_passed_over || client.transaction.is_some();
    }

    /// Marks the start or the end of a script. Redis broadcasts its writes even to a sender that ignores its own.
    pub(crate) fn set_in_script(&mut self, is_in_script: bool) {
        let tracker = self.caches.trackers.get(self.sender);
        if tracker.is_some_and(|tracker| tracker.scope == Scope::Broadcast && tracker.ignores_own_writes) {
            self.invalidate(Some(self.sender));
        }
        self.db.is_in_script = is_in_script;
    }

    /// Sends the invalidations for a request whose reply is sent.
    pub(crate) fn invalidate_after_reply(&mut self, sender: ClientId) {
        self.invalidate(Some(sender));
        for names in std::mem::take(&mut self.caches.after_reply) {
            self.send_invalidation(sender, names);
        }
    }

    /// Follows the effects since the last call, which the request of `sender` has caused, or the executor itself.
    pub(crate) fn invalidate(&mut self, sender: Option<ClientId>) {
        let followed = std::mem::replace(&mut self.db.followed_effects, self.db.effects.len());
        if self.caches.trackers.is_empty() && self.caches.copies.is_empty() {
            return;
        }
        let effects = std::mem::take(&mut self.db.effects);
        for effect in effects.iter().skip(followed) {
            match effect {
                Effect::Cached { client, name } => self.add_copy(name, *client, sender),
                Effect::Changed(key) => self.invalidate_key(key, sender, sender),
                Effect::Expired(key) | Effect::FieldsExpired(key, _) => self.invalidate_key(key, None, sender),
                Effect::CachesOutdated => self.invalidate_all(sender),
                Effect::Flushed(_) | Effect::Woken(_) | Effect::Missed(_) | Effect::Published { .. } => {}
            }
        }
        self.db.effects = effects;
    }

    fn add_copy(&mut self, name: &Bytes, holder: ClientId, sender: Option<ClientId>) {
        self.caches.copies.add(name, holder);
        while let Some(evicted) = self.caches.copies.next_to_evict(self.settings.buffer_bytes / TRACKING_SHARES) {
            self.invalidate_copies(&evicted, None, sender);
        }
    }

    fn invalidate_key(&mut self, key: &Key, writer: Option<ClientId>, sender: Option<ClientId>) {
        self.invalidate_copies(&key.name, writer, sender);
        let prefixes = self.caches.trackers.prefixes_of(&key.name);
        if !prefixes.is_empty() {
            self.caches.matched_prefixes.extend(prefixes);
            let change = self.caches.changes.entry(key.name.clone()).or_default();
            change.last_writer = writer.filter(|_| !self.db.is_in_script);
            change.databases |= 1 << key.database;
        }
    }

    fn invalidate_copies(&mut self, name: &Bytes, writer: Option<ClientId>, sender: Option<ClientId>) {
        for id in self.caches.copies.take(name) {
            let Some(tracker) = self.caches.trackers.get(id) else { continue };
            let knows_already = tracker.ignores_own_writes && writer == Some(id);
            if tracker.scope != Scope::Broadcast && !knows_already {
                self.tell(id, Reply::array([name]), sender);
            }
        }
    }

    fn invalidate_all(&mut self, sender: Option<ClientId>) {
        self.caches.copies = Copies::default();
        for id in self.caches.trackers.ids() {
            self.tell(id, Reply::Null, sender);
        }
    }

    /// Empties the caches that depend on a resumed connection, since nobody knows what they hold.
    pub(super) fn invalidate_resumed(&mut self, id: ClientId, number: u64) {
        let mut outdated = self.caches.awaited_receivers.remove(&number).unwrap_or_default();

        let redirect = self.caches.trackers.get(id).and_then(|tracker| tracker.redirect);
        match redirect.filter(|receiver| self.clients.find(*receiver).is_none()) {
            Some(receiver) => self.caches.awaited_receivers.entry(receiver).or_default().push(id),
            None => outdated.push(id),
        }

        outdated.retain(|tracker| self.caches.trackers.get(*tracker).is_some());
        for tracker in outdated {
            self.send_invalidation(tracker, Reply::Null);
        }
    }

    /// Whether keys can expire without an effect while somebody may have cached them. On a full disk they are only hidden.
    pub(crate) fn may_hide_cached_keys(&self) -> bool {
        self.db.is_disk_full && !self.caches.trackers.is_empty()
    }

    pub(crate) fn invalidate_hidden_keys(&mut self) {
        let since_ms = std::mem::replace(&mut self.caches.hidden_before_ms, self.db.now_ms);
        if self.db.has_deadline_in(since_ms..self.db.now_ms) {
            self.invalidate_all(None);
        }
    }

    /// Sends one invalidation for each prefix under which keys have changed. It names those that the user may read.
    pub(crate) fn broadcast_invalidations(&mut self) {
        if self.caches.changes.is_empty() {
            return;
        }
        let changes = std::mem::take(&mut self.caches.changes);
        for prefix in std::mem::take(&mut self.caches.matched_prefixes) {
            for id in self.caches.trackers.ids_with(&prefix) {
                let matching = changes.range(prefix.clone()..).take_while(|(name, _)| name.starts_with(&prefix));
                self.broadcast_to(id, matching);
            }
        }
    }

    fn broadcast_to<'a>(&mut self, id: ClientId, changes: impl Iterator<Item = (&'a Bytes, &'a Change)>) {
        let Some((tracker, client)) = self.caches.trackers.get_mut(id).zip(self.clients.all.get(&id)) else { return };
        let mut names = Vec::new();
        let mut has_hidden_change = false;
        for (name, change) in changes {
            let knows_already = tracker.ignores_own_writes && change.last_writer == Some(id);
            let mut databases = (0..DATABASES).filter(|database| change.databases & (1 << database) != 0);
            if !databases.any(|database| may_read(client, || full_name(database, name))) {
                has_hidden_change = true;
            } else if !knows_already {
                names.push(name);
            }
        }
        let rights = Rights::of(&client.user);
        if has_hidden_change && tracker.rights != rights {
            // It may have cached the key under its former rights, and must not learn the name.
            tracker.rights = rights;
            self.send_invalidation(id, Reply::Null);
        } else if !names.is_empty() {
            self.send_invalidation(id, Reply::array(names));
        }
    }

    fn tell(&mut self, id: ClientId, names: Reply, sender: Option<ClientId>) {
        if sender == Some(id) { self.caches.after_reply.push(names) } else { self.send_invalidation(id, names) }
    }

    /// `names` is an array, or null for all.
    fn send_invalidation(&mut self, id: ClientId, names: Reply) {
        let redirect = self.caches.trackers.get(id).and_then(|tracker| tracker.redirect);
        let Some(receiver) = redirect.map_or(Some(id), |number| self.clients.find(number)) else {
            return self.report_broken_redirect(id);
        };

        match self.protocol_of(receiver) {
            Some(Protocol::Resp3) => self.push_or_close(receiver, vec!["invalidate".into(), names]),
            Some(Protocol::Resp2) if redirect.is_some() && self.channels.is_subscriber(receiver) => {
                self.push_or_close(receiver, vec!["message".into(), CHANNEL.into(), names]);
            }
            // It would take anything for the reply to its next request.
            Some(Protocol::Resp2) => {}
            None => self.report_broken_redirect(id),
        }
    }

    fn report_broken_redirect(&mut self, id: ClientId) {
        let Some(tracker) = self.caches.trackers.get_mut(id) else { return };
        tracker.is_redirect_broken = true;
        let receiver = tracker.redirect.unwrap_or_default();
        if self.protocol_of(id) == Some(Protocol::Resp3) {
            self.push_or_close(id, vec!["tracking-redir-broken".into(), receiver.into()]);
        }
    }

    /// `None` for a connection that receives nothing more.
    fn protocol_of(&self, id: ClientId) -> Option<Protocol> {
        self.clients.all.get(&id).filter(|client| !client.is_closing).map(|client| client.protocol)
    }

    /// Writers never wait for caches, so clients that do not read must not collect more than the buffers hold.
    fn push_or_close(&mut self, id: ClientId, items: Vec<Reply>) {
        let are_buffers_full = self.clients.held_bytes() > self.settings.buffer_bytes;
        let max_bytes = if are_buffers_full { SMALL_REPLY_BYTES } else { MAX_UNREAD_BYTES };
        let push = Reply::Push(items);
        let unread_bytes = self.clients.all.get(&id).map_or(0, |client| client.outgoing.unread_bytes());
        if unread_bytes + push.size_bytes() > max_bytes {
            self.disconnect(id, Close::AfterWriting, Reason::MISSED_INVALIDATION);
        } else {
            self.clients.send(id, push.into());
        }
    }
}

/// Redis finds the keys of an `XREAD` only behind options that it knows, and only if each has an ID.
fn has_streams_in_place(request: &[Bytes]) -> bool {
    let mut args = Args::new("xread", request);
    while args.flag("count") || args.flag("block") {
        args.optional();
    }
    args.flag("streams") && args.pairs().is_ok()
}
