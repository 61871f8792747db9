//! Publish and subscribe. All connections end at the executor, so no message crosses nodes or enters the log.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use redis_resp::Reply;

use crate::environment::ClientId;
use crate::glob;
use crate::time_limit::TimeLimit;

/// A kind of subscription.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subscription {
    Channel,
    Pattern,
    /// The channels of `SSUBSCRIBE`, which without a cluster are just another set of names.
    Shard,
}

impl Subscription {
    /// Sessions name a kind by its place here.
    pub(crate) const ALL: [Self; 3] = [Self::Channel, Self::Pattern, Self::Shard];
}

#[derive(Debug, Default)]
pub(crate) struct Channels {
    subscribers: BTreeMap<Subscription, BTreeMap<Bytes, BTreeSet<ClientId>>>,
    subscriptions: BTreeMap<(ClientId, Subscription), BTreeSet<Bytes>>,
}

impl Channels {
    pub(crate) fn subscribe(&mut self, client: ClientId, kind: Subscription, name: &[u8]) {
        // A copy, or it would keep the connection's whole buffer in memory.
        let name = Bytes::copy_from_slice(name);
        self.subscribers.entry(kind).or_default().entry(name.clone()).or_default().insert(client);
        self.subscriptions.entry((client, kind)).or_default().insert(name);
    }

    pub(crate) fn unsubscribe(&mut self, client: ClientId, kind: Subscription, name: &[u8]) {
        let Some(names) = self.subscriptions.get_mut(&(client, kind)) else { return };
        if names.remove(name) && names.is_empty() {
            self.subscriptions.remove(&(client, kind));
        }
        let channels = self.subscribers.entry(kind).or_default();
        if channels.get_mut(name).is_some_and(|clients| clients.remove(&client) && clients.is_empty()) {
            channels.remove(name);
        }
    }

    pub(crate) fn remove(&mut self, client: ClientId) {
        for kind in Subscription::ALL {
            self.names_of(client, kind).iter().for_each(|name| self.unsubscribe(client, kind, name));
        }
    }

    pub(crate) fn names_of(&self, client: ClientId, kind: Subscription) -> Vec<Bytes> {
        self.subscriptions.get(&(client, kind)).into_iter().flatten().cloned().collect()
    }

    pub(crate) fn count_of(&self, client: ClientId, kind: Subscription) -> usize {
        self.subscriptions.get(&(client, kind)).map_or(0, BTreeSet::len)
    }

    pub(crate) fn has(&self, client: ClientId, kind: Subscription, name: &[u8]) -> bool {
        self.subscriptions.get(&(client, kind)).is_some_and(|names| names.contains(name))
    }

    fn all_of(&self, client: ClientId) -> impl Iterator<Item = &Bytes> {
        let of_client = self.subscriptions.range((client, Subscription::Channel)..=(client, Subscription::Shard));
        of_client.flat_map(|(_, names)| names)
    }

    pub(crate) fn is_subscriber(&self, client: ClientId) -> bool {
        !self.subscriptions.is_empty() && self.all_of(client).next().is_some()
    }

    /// The memory for the subscriptions of a client.
    pub(crate) fn size_bytes(&self, client: ClientId) -> usize {
        self.all_of(client).map(|name| name.len() + 256).sum()
    }

    /// The names that have subscribers.
    pub(crate) fn names(&self, kind: Subscription) -> impl Iterator<Item = &Bytes> {
        self.subscribers.get(&kind).into_iter().flat_map(BTreeMap::keys)
    }

    pub(crate) fn subscribers(&self, kind: Subscription, name: &[u8]) -> impl Iterator<Item = ClientId> + use<'_> {
        self.subscribers.get(&kind).and_then(|channels| channels.get(name)).into_iter().flatten().copied()
    }

    /// The clients that have subscribed to a pattern.
    pub(crate) fn pattern_subscribers(&self) -> BTreeSet<ClientId> {
        self.names(Subscription::Pattern).flat_map(|pattern| self.subscribers(Subscription::Pattern, pattern)).collect()
    }

    /// The forms of a message on `channel`, each with its receivers. A client receives it once for each subscription that matches.
    pub(crate) fn messages(
        &self,
        is_shard: bool,
        channel: &Bytes,
        message: &Bytes,
        time_limit: &TimeLimit,
    ) -> Vec<(Reply, Vec<ClientId>)> {
        let (kind, word) =
            if is_shard { (Subscription::Shard, "smessage") } else { (Subscription::Channel, "message") };
        let subscribers = Vec::from_iter(self.subscribers(kind, channel));
        let plain = (!subscribers.is_empty())
            .then(|| (Reply::Push(vec![word.into(), channel.into(), message.into()]), subscribers));

        let patterns = self.names(Subscription::Pattern).take_while(|_| !is_shard);
        let matched = patterns.filter(|pattern| glob::matches(pattern, channel, time_limit)).map(|pattern| {
            let form = Reply::Push(vec!["pmessage".into(), pattern.into(), channel.into(), message.into()]);
            (form, self.subscribers(Subscription::Pattern, pattern).collect())
        });
        plain.into_iter().chain(matched).collect()
    }
}

/// How often the forms of a message are sent.
pub(crate) fn count_receivers(messages: &[(Reply, Vec<ClientId>)]) -> usize {
    messages.iter().map(|(_, receivers)| receivers.len()).sum()
}
