//! All that commands work on, and the two steps of each: it is admitted, and then called. A request, a transaction and a
//! script take the same steps.

mod accounting;
mod admission;
mod auditing;
mod dependencies;
mod invalidation;
mod monitoring;
mod profiles;
mod repetition;
mod replication;
mod shortage;
mod signing;
mod unknown_commands;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use redis_resp::Reply;
use redis_script::{Interpreter, REDIS_VERSION};
use redis_state::Draft;

pub(crate) use self::admission::{SPARE_BYTES, WriteAdmission};
use self::invalidation::Caches;
use self::monitoring::{Moment, Monitors};
pub(crate) use self::profiles::Profile;
use self::unknown_commands::ReportedNames;
use crate::activity::Activity;
use crate::args::Args;
use crate::clients::{Channels, Client, Clients, Close, Postponed, Waiters, Watches, count_receivers};
use crate::closures::{Closures, Reason};
use crate::command::{self, ADMIN, GROW, QUIET, READ, Run, SOURCES, Table, WRITE};
use crate::counters::Counters;
use crate::db::{Db, Effect};
use crate::dependency::Dependency;
use crate::environment::{Appearance, ClientId, Clock, Cluster, Host, Mode, Right, Settings, Standing};
use crate::error::{DISK_FULL, Error, KEY_DENIED, OUT_OF_MEMORY, Result};
use crate::limits::{MAX_ADDRESSED_MESSAGES, MAX_STALL};
use crate::receipts::Receipts;
use crate::replicas::Replicas;
use crate::reports::{Outcome, RequestKind};
use crate::response::Response;
use crate::sources::Sources;
use crate::time_limit::TimeLimit;
use crate::topology::Topology;
use crate::turns::Turns;

pub(crate) type Command = command::Command<Server>;

#[derive(Debug)]
pub(crate) struct Server {
    pub(crate) appearance: Appearance,
    pub(crate) mode: Mode,
    /// The commands of that mode.
    pub(crate) table: &'static Table<Self>,
    pub(crate) clock: Rc<dyn Clock>,
    pub(crate) host: Option<Box<dyn Host>>,
    pub(crate) settings: Settings,
    pub(crate) cluster: Cluster,
    pub(crate) topology: Topology,
    pub(crate) replicas: Replicas,
    pub(crate) db: Db,
    /// How often keys have changed in this epoch, other than by expiry. It shows an export that a writer still runs.
    pub(crate) changes: u64,
    /// The time of the request, since 1970.
    pub(crate) now: Duration,
    /// The client whose request runs.
    pub(crate) sender: ClientId,
    pub(crate) clients: Clients,
    /// The clients that may have a request to run.
    pub(crate) runnable: VecDeque<ClientId>,
    pub(crate) postponed: Postponed,
    /// The clients that write while the log is over its budget.
    pub(crate) turns: Turns,
    pub(crate) admission: WriteAdmission,
    /// What is left of [`SPARE_BYTES`] since the log was last within its budget.
    pub(crate) spare_bytes: usize,
    /// The clients whose node is about to stop.
    pub(crate) leaving: BTreeSet<ClientId>,
    pub(crate) stage: Stage,
    /// The old data that listings kept in memory at the last audit.
    pub(crate) retained_bytes: usize,
    /// Whether that made the store full. It must not depend on the changes of a request that it postpones.
    pub(crate) is_too_much_retained: bool,
    pub(crate) channels: Channels,
    /// Whether anything was published in this round, even without a receiver.
    pub(crate) has_published: bool,
    /// How many messages of the present request have their receiver already.
    pub(crate) addressed_messages: usize,
    pub(crate) monitors: Monitors,
    pub(crate) watches: Watches,
    pub(crate) caches: Caches,
    pub(crate) waiters: Waiters,
    pub(crate) receipts: Receipts,
    pub(crate) sources: Sources,
    pub(crate) unknown_names: ReportedNames,
    /// `None` before the first script, and while one runs.
    pub(crate) interpreter: Option<Interpreter>,
    /// Set by a command whose password must be verified first.
    pub(crate) login: Option<Login>,
    /// Set by a command after whose reply its own connection ends.
    pub(crate) is_quitting: bool,
    /// What `CONFIG SET` has made of the settings that have no effect here.
    pub(crate) tunings: BTreeMap<&'static str, i64>,
    pub(crate) counters: Counters,
    pub(crate) activity: Activity,
}

/// How near the epoch is to its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// Nothing runs until the subscribers of the previous epoch are back, so that they miss no message.
    Gathering {
        missing: u64,
        until: Duration,
    },
    Serving,
    /// No job is handed out, so that the receipts run out. The time is on the monotonic clock.
    Settling {
        until: Duration,
    },
    /// Nothing runs, and the leadership may move.
    Paused,
    /// Nothing will run again, and what has run may still be committed.
    Draining,
    /// Only what is committed is still delivered, and the connections that cannot move are closed for this reason.
    Ended(Reason),
}

impl Stage {
    pub(crate) const fn has_ended(self) -> bool {
        matches!(self, Self::Ended(_))
    }

    pub(crate) const fn runs_requests(self) -> bool {
        matches!(self, Self::Serving | Self::Settling { .. })
    }
}

/// A password to verify.
#[derive(Clone, PartialEq, Eq)]
pub struct Login {
    /// The connection that waits for the result.
    pub client: ClientId,
    /// The name of the user.
    pub user: Bytes,
    /// Its password.
    pub password: Bytes,
}

impl Login {
    /// The error for a wrong name or password.
    pub const WRONG_PASSWORD: &'static str = "WRONGPASS invalid username-password pair or user is disabled.";
}

impl std::fmt::Debug for Login {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Login").field("client", &self.client).field("user", &self.user).finish_non_exhaustive()
    }
}

impl Server {
    pub(crate) fn new(
        table: &'static Table<Self>,
        draft: Draft,
        settings: Settings,
        clock: Rc<dyn Clock>,
        seed: u64,
    ) -> Self {
        let db = Db::new(draft, TimeLimit::new(Rc::clone(&clock)), seed);
        Self {
            appearance: Appearance::default(),
            mode: Mode::default(),
            table,
            sources: Sources::new(&db),
            unknown_names: ReportedNames::default(),
            counters: Counters { started_at: clock.monotonic(), ..Counters::default() },
            activity: Activity::default(),
            clock,
            host: None,
            settings,
            cluster: Cluster::default(),
            topology: Topology::of(&Cluster::default(), db.draft.sealed().epoch),
            replicas: Replicas::default(),
            db,
            changes: 0,
            now: Duration::ZERO,
            sender: ClientId::default(),
            clients: Clients::default(),
            runnable: VecDeque::new(),
            postponed: Postponed::default(),
            turns: Turns::default(),
            admission: WriteAdmission::Granted,
            spare_bytes: SPARE_BYTES,
            leaving: BTreeSet::new(),
            stage: Stage::Serving,
            retained_bytes: 0,
            is_too_much_retained: false,
            channels: Channels::default(),
            has_published: false,
            addressed_messages: 0,
            monitors: Monitors::default(),
            watches: Watches::default(),
            caches: Caches::default(),
            waiters: Waiters::default(),
            receipts: Receipts::default(),
            interpreter: None,
            login: None,
            is_quitting: false,
            tunings: BTreeMap::new(),
        }
    }

    /// The client whose request runs.
    pub(crate) fn client(&mut self) -> &mut Client {
        self.clients.all.get_mut(&self.sender).expect("a client stays until its connection has ended")
    }

    /// Reads the clock for work that the executor does of its own accord.
    pub(crate) fn begin_own_work(&mut self) {
        self.now = self.clock.wall();
        (self.db.now_ms, self.db.user) = (self.now.as_millis() as i64, None);
    }

    /// Makes `sender` the client whose request runs, and returns how much its user may do.
    pub(crate) fn act_for(&mut self, sender: ClientId) -> Standing {
        self.sender = sender;
        let client = self.client();
        let standing = client.user.standing();
        let user = matches!(standing, Standing::Restricted | Standing::Anonymous).then(|| client.user.clone());
        (self.db.database, self.db.protocol, self.db.user) = (client.database, client.protocol, user);
        standing
    }

    /// The size of the changes in the open batch, and of the replies and records that are not held yet.
    pub(crate) fn open_bytes(&self) -> usize {
        self.db.draft.open_bytes() + self.clients.open_bytes() + self.activity.open_bytes()
    }

    pub(crate) fn version(&self) -> &str {
        self.appearance.version.as_deref().unwrap_or(REDIS_VERSION)
    }

    pub(crate) fn max_clients(&self) -> Option<usize> {
        self.host.as_ref()?.max_clients()
    }

    pub(crate) fn refused_connections(&self) -> u64 {
        self.host.as_ref().map_or(0, |host| host.refused_connections())
    }

    /// Whether commands that add data are refused. Nothing is ever evicted.
    pub(crate) fn is_full(&self) -> bool {
        let used_bytes = self.db.tree().size_bytes() + self.excess_retained_bytes();
        self.cluster.is_full || self.db.is_disk_full || used_bytes > self.settings.quota_bytes
    }

    pub(crate) fn check_room(&self, command: &Command) -> Result<()> {
        if command.is(WRITE) && self.db.is_disk_full {
            return Err(DISK_FULL);
        }
        if command.is(GROW) && self.is_full() { Err(OUT_OF_MEMORY) } else { Ok(()) }
    }

    /// Checks the rights for a command and for the keys that it names. [`Db`] checks those of any other key that it touches.
    pub(crate) fn check_rights(&self, command: &Command, request: &[Bytes]) -> Result<()> {
        let Some(user) = &self.db.user else { return Ok(()) };
        if command.is(ADMIN) {
            let (user, command) = (user.name(), command.name);
            return Err(Error(format!("NOPERM User {user} has no permissions to run the '{command}' command").into()));
        }
        let changes_all = command.is(WRITE) && !command.is(SOURCES);
        let is_allowed = |key: &Bytes| self.db.may_read(key) && (!changes_all || self.db.may_write(key));
        if command.keys.of(request).into_iter().all(is_allowed) { Ok(()) } else { Err(KEY_DENIED) }
    }

    /// A user with restricted rights sees only its own connections. That is enough for a queue to list its workers.
    pub(crate) fn may_see(&self, client: &Client) -> bool {
        self.db.user.as_ref().is_none_or(|user| user.name() == client.user.name())
    }

    /// Runs and counts a command of a transaction or a script.
    pub(crate) fn call_nested(&mut self, command: &'static Command, request: &[Bytes]) -> Response {
        let reply = self.call(command, request);
        self.counters.note_call(command, &reply, Duration::ZERO);
        reply
    }

    /// Runs a command that was admitted. If it fails, it has changed nothing.
    pub(crate) fn call(&mut self, command: &Command, request: &[Bytes]) -> Response {
        self.note_command(command, request);
        self.show(command, request, Moment::BeforeCall);
        let shown_lines = self.monitors.line_count();
        let first_record = self.begin_audit(command);
        let (mark, args) = (self.db.mark(), &mut Args::new(command.name, request));
        self.db.is_reading = command.is(READ) && !command.is(QUIET);
        let used_bytes = self.db.room.used_bytes();
        let result = match command.run {
            Run::Data(run) => run(&mut self.db, args).map(Response::Value),
            Run::Server(run) => run(self, args).map(Response::Value),
            Run::Large(run) => run(&mut self.db, args),
            Run::ServerLarge(run) => run(self, args),
        };
        self.db.room.free_to(used_bytes);
        self.db.is_reading = false;
        self.db.delete_empty_collections();
        let response = match result.and_then(|reply| self.db.check_changes(mark).map(|()| reply)) {
            Ok(reply) => {
                self.audit_call(command, request, &reply);
                reply
            }
            Err(error) => {
                self.db.roll_back(mark);
                self.monitors.truncate(shown_lines);
                self.audit_rollback(command, request, first_record, &error);
                error.into()
            }
        };
        self.show(command, request, Moment::AfterCall);
        self.note_dependency(command, mark);
        self.note_cached_keys(command, request);
        response
    }

    /// Who receives a message on `channel`: the subscribers that have the right to.
    pub(crate) fn messages(&self, is_shard: bool, channel: &Bytes, message: &Bytes) -> Vec<(Reply, Vec<ClientId>)> {
        let mut messages = self.channels.messages(is_shard, channel, message, &self.db.time_limit);
        for (_, receivers) in &mut messages {
            receivers.retain(|id| self.clients.all.get(id).is_some_and(|client| may_receive(client, channel)));
        }
        messages
    }

    /// Fixes who receives what the request has published so far, because its transaction is about to change a subscription.
    /// After an error it must change none.
    pub(crate) fn address_messages(&mut self) -> Result<()> {
        let mut effects = std::mem::take(&mut self.db.effects);
        for effect in effects.iter_mut().rev() {
            match effect {
                _ if self.addressed_messages > MAX_ADDRESSED_MESSAGES || self.db.time_limit.is_exceeded() => break,
                Effect::Published { receivers: Some(_), .. } => break,
                Effect::Published { is_shard, channel, message, receivers } => {
                    self.addressed_messages +=
                        count_receivers(receivers.insert(self.messages(*is_shard, channel, message)));
                }
                Effect::Changed(_)
                | Effect::Expired(_)
                | Effect::FieldsExpired(..)
                | Effect::Flushed(_)
                | Effect::Woken(_)
                | Effect::Missed(_)
                | Effect::Cached { .. }
                | Effect::CachesOutdated => {}
            }
        }
        self.db.effects = effects;
        if self.addressed_messages > MAX_ADDRESSED_MESSAGES || self.db.time_limit.is_exceeded() {
            return Err(Error::fixed("ERR the transaction has published too much; change subscriptions outside it"));
        }
        Ok(())
    }

    /// Sends the reply to a request, and counts it if it is an error. Returns whether the client wants it.
    pub(crate) fn reply(&mut self, id: ClientId, reply: Response, dependency: Dependency) -> bool {
        self.counters.note_reply(&reply);
        self.end_opting(id);
        self.clients.reply(id, reply, dependency)
    }

    /// Ends the wait of a client with `reply`. Returns whether it was blocked.
    pub(crate) fn unblock(&mut self, id: ClientId, reply: Response) -> bool {
        if let Some(command) = self.waiters.get(id).and_then(|waiter| self.table.find(&waiter.request).ok()) {
            self.counters.note_call(command, &reply, Duration::ZERO);
        }
        let was_blocked = self.waiters.remove(id);
        if was_blocked {
            self.activity.count(RequestKind::Read, Outcome::of(reply.error()), Dependency::Everything);
            self.reply(id, reply, Dependency::Everything);
            self.runnable.push_back(id);
        }
        was_blocked
    }

    /// Ends a connection as its client wishes, when its replies are delivered.
    pub(crate) fn close(&mut self, id: ClientId) {
        self.end_connection(id, Close::AfterWriting);
    }

    /// Ends a connection against the wish of its client.
    pub(crate) fn disconnect(&mut self, id: ClientId, close: Close, reason: Reason) {
        let Some(client) = self.clients.all.get_mut(&id) else { return };
        // One that is closing has its reason already, unless it now loses replies.
        let has_stalled = std::mem::take(&mut client.outgoing.stalled_for) >= MAX_STALL;
        if !client.is_closing || has_stalled {
            self.clients.closures.entry(reason).or_insert(Closures { count: 0, first: client.peer.address }).count += 1;
        }
        self.end_connection(id, close);
    }

    fn end_connection(&mut self, id: ClientId, close: Close) {
        let Some(client) = self.clients.all.get_mut(&id) else { return };
        client.is_closing = true;
        client.transaction = None;
        client.incoming.discard();
        // It may read only after it has written everything.
        if client.incoming.needs_credit() {
            self.runnable.push_back(id);
        }
        self.clients.close(id, close);
        self.forget(id);
    }

    /// Ends all that a client waits for.
    pub(crate) fn forget(&mut self, id: ClientId) {
        if self.clients.all.get_mut(&id).and_then(|client| client.postponed.take()).is_some() {
            self.postponed.remove(id);
        }
        self.turns.remove(id);
        self.channels.remove(id);
        self.monitors.clients.remove(&id);
        self.watches.remove(id);
        self.caches.trackers.remove(id);
        self.waiters.remove(id);
    }
}

pub(crate) fn may_receive(client: &Client, channel: &[u8]) -> bool {
    may_read(client, || channel_in_roles(channel))
}

fn may_read(client: &Client, name_in_roles: impl FnOnce() -> Vec<u8>) -> bool {
    match client.user.standing() {
        Standing::Open | Standing::Root => true,
        Standing::Restricted => client.user.has(Right::Read(&name_in_roles())),
        Standing::Anonymous => false,
    }
}

/// The name by which roles permit a channel.
pub(crate) fn channel_in_roles(channel: &[u8]) -> Vec<u8> {
    [b"redis/channel/", channel].concat()
}
