//! The settings of a connection, which its session carries from one executor to the next. Their encoding is a format.

use std::collections::BTreeSet;

use bytes::Bytes;
use redis_resp::Protocol;
use serde::{Deserialize, Serialize};

use super::Server;
use crate::clients::{Client, Replies, Rights, Scope, Subscription, Tracker, Transaction};
use crate::closures::Reason;
use crate::db::{DATABASES, Key};
use crate::environment::ClientId;
use crate::sessions::{Edit, Saved};

/// Each `WATCH` sends the profile again, so larger watches end with their epoch.
const MAX_WATCHED_BYTES: usize = 64 << 10;

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Profile {
    number: u64,
    connected_at_ms: i64,
    login: Option<Vec<u8>>,
    database: u8,
    is_resp3: bool,
    replies: Replies,
    /// Its own name, and the name and the version of its library.
    names: [Bytes; 3],
    /// Whether its transaction has failed, if it has one.
    transaction: Option<bool>,
    watching: Watching,
    is_monitor: bool,
    tracking: Option<Tracking>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Watching {
    Nothing,
    Failed,
    /// Each has its database, its name, and whether it existed. A change in this epoch leaves a record for the session.
    Keys {
        epoch: u64,
        keys: Vec<(u8, Bytes, bool)>,
    },
}

#[derive(Debug, Serialize, Deserialize)]
struct Tracking {
    scope: Scope,
    prefixes: BTreeSet<Bytes>,
    redirect: Option<u64>,
    ignores_own_writes: bool,
    has_opted: bool,
}

impl Profile {
    /// Returns `None` for a connection that has had no reply yet.
    pub(crate) fn of(saved: &Saved) -> Result<Option<Self>, Reason> {
        if saved.profile.is_empty() {
            return Ok(None);
        }

        match postcard::from_bytes::<Self>(&saved.profile) {
            Ok(profile) if profile.is_monitor => Err(Reason::INTERRUPTED_SUBSCRIBER),
            Ok(profile) if profile.database < DATABASES => Ok(Some(profile)),
            Ok(_) | Err(_) => Err(Reason::UNKNOWN_OUTCOME),
        }
    }

    /// Whether the writes of others may have left records for its session.
    pub(crate) const fn is_watching(&self) -> bool {
        !matches!(self.watching, Watching::Nothing)
    }

    /// Whether even a command for data can change it.
    fn is_transient(&self) -> bool {
        let has_opted = self.tracking.as_ref().is_some_and(|tracking| tracking.has_opted);
        has_opted || self.transaction.is_some() || matches!(self.replies, Replies::Skip(_))
    }
}

impl Server {
    /// Passes the profiles that this round has changed on to their sessions.
    pub(crate) fn update_profiles(&mut self) {
        // The failure of a watch is committed together with its cause.
        for id in self.watches.take_newly_outdated() {
            if self.clients.all.get(&id).is_some_and(|client| client.trail.is_some()) {
                self.db.draft.promise_note();
                self.clients.note_write(id, 0);
                self.clients.unprofiled.insert(id);
            }
        }

        for id in std::mem::take(&mut self.clients.unprofiled) {
            let Some(profile) = self.clients.all.get(&id).map(|client| self.profile(id, client)) else { continue };
            let Some(trail) = self.clients.all.get_mut(&id).and_then(|client| client.trail.as_mut()) else { continue };
            trail.may_change_profile = profile.is_transient();

            let encoded = postcard::serialize_with_flavor(&profile, Vec::with_capacity(trail.profile.len()));
            let encoded = encoded.expect("a vector takes any profile");
            if trail.profile != encoded {
                trail.profile = encoded.into();
                trail.edits.push(Edit::Profile(trail.profile.clone()));
            }
        }
    }

    fn profile(&self, id: ClientId, client: &Client) -> Profile {
        let tracking = self.caches.trackers.get(id).map(|tracker| {
            let Tracker { scope, redirect, ignores_own_writes, has_opted, .. } = *tracker;
            Tracking { scope, prefixes: tracker.prefixes.clone(), redirect, ignores_own_writes, has_opted }
        });

        Profile {
            number: client.number,
            connected_at_ms: client.connected_at_ms,
            login: client.user.login(),
            database: client.database,
            is_resp3: client.protocol == Protocol::Resp3,
            replies: client.replies,
            names: [&client.name, &client.library_name, &client.library_version].map(Bytes::clone),
            transaction: client.transaction.as_ref().map(|transaction| transaction.has_failed),
            watching: self.watching(id),
            is_monitor: self.monitors.clients.contains(&id),
            tracking,
        }
    }

    fn watching(&self, id: ClientId) -> Watching {
        let Some(watched) = self.watches.unchanged_keys(id) else { return Watching::Failed };

        let mut keys = Vec::new();
        let mut size_bytes = 0;
        for (key, existed) in watched {
            size_bytes += size_of::<Key>() + key.name.len();
            // On a full disk, the executor may have no epoch of its own.
            if size_bytes > MAX_WATCHED_BYTES || self.db.is_disk_full {
                return Watching::Failed;
            }
            keys.push((key.database, key.name.clone(), *existed));
        }

        if keys.is_empty() { Watching::Nothing } else { Watching::Keys { epoch: self.db.draft.sealed().epoch, keys } }
    }

    /// Adds a client as an earlier executor has left it, and sends it the `replies` that it has not got.
    pub(crate) fn restore(
        &mut self,
        id: ClientId,
        mut client: Client,
        profile: Option<Profile>,
        saved: &Saved,
        replies: &[u8],
    ) {
        if let Some(profile) = profile {
            self.apply_profile(id, &mut client, profile, saved.needed_from);
        }
        for (kind, name) in &saved.subscriptions {
            if let Some(kind) = Subscription::ALL.get(usize::from(*kind)) {
                self.channels.subscribe(id, *kind, name);
            }
        }

        let number = client.number;
        self.clients.insert(id, client);
        self.clients.replay(id, replies);
        self.invalidate_resumed(id, number);
    }

    fn apply_profile(&mut self, id: ClientId, client: &mut Client, profile: Profile, needed_from: u64) {
        client.number = profile.number;
        client.connected_at_ms = profile.connected_at_ms;
        client.database = profile.database;
        client.protocol = if profile.is_resp3 { Protocol::Resp3 } else { Protocol::Resp2 };
        client.replies = profile.replies;
        [client.name, client.library_name, client.library_version] = profile.names;
        if let Some(user) = profile.login.and_then(|login| client.peer.user.with_login(&login)) {
            client.user = user;
        }

        client.transaction = profile.transaction.map(|has_failed| {
            let queued_from = (!has_failed).then_some(needed_from);
            Transaction { has_failed, queued_from, ..Transaction::default() }
        });

        match profile.watching {
            Watching::Nothing => {}
            Watching::Keys { epoch, keys } if epoch + 1 == self.db.draft.sealed().epoch => {
                for (database, name, existed) in keys {
                    self.watches.take_over(id, Key { database, name }, existed);
                }
            }
            Watching::Keys { .. } | Watching::Failed => self.watches.outdate(id),
        }
        self.clients.unprofiled.insert(id);

        if let Some(Tracking { scope, prefixes, redirect, ignores_own_writes, has_opted }) = profile.tracking {
            let rights = Rights::of(&client.user);
            let tracker =
                Tracker { scope, prefixes, redirect, is_redirect_broken: false, ignores_own_writes, has_opted, rights };
            self.caches.trackers.insert(id, tracker);
        }
    }
}
