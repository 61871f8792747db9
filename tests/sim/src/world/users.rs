//! The administrator: enables users, and revokes and restores their rights while they work. Clients have certificates.

use kv_store::api::{Request, RequestBody};
use kv_store::auth::{AuthRequest, Change, Password, PasswordHash, Permission, ROOT};
use kv_store::{ClientId, SessionHeader, Stamp};
use raft_net::{Frame, FrameKind};
use raft_node::{Caller, ConnectionId};

use super::{Event, Owner, World};
use crate::checkers::rights::{Model, USERS, half};
use crate::node::{Process, ProcessEvent};
use crate::random::Random;
use crate::time::{MILLIS, SECONDS};

impl World {
    /// Opens a connection with the certificate of `user`.
    pub(super) fn open_connection(&mut self, owner: Owner, user: &str) -> ConnectionId {
        self.last_connection += 1;
        let connection = ConnectionId(self.last_connection);
        self.connections.insert(connection, owner);
        if self.scenario.has_users {
            let mut caller = Caller::default();
            (caller.is_encrypted, caller.user) = (true, Some(user.to_owned()));
            self.callers.insert(connection, caller);
        }
        connection
    }

    /// The administrator's timer. It reads no responses: it repeats what it does not see committed.
    pub(super) fn administrator_acts(&mut self) {
        if self.is_healed {
            return;
        }
        let (leader, random) = (self.leader(), &mut self.of_users);
        let mut changes = missing(&self.checkers.ledger.rights.now);
        if changes.is_empty() {
            changes.push(draw_revocation(random));
        }
        let node = leader.filter(|_| random.chance(800)).unwrap_or(random.index(self.nodes.len()));
        let pause = random.between(20 * MILLIS, SECONDS);
        self.schedule(self.now + pause, Event::Administrator);
        let Some(process) = &self.node(node).process else { return };
        let (process, time) = (process.number, Stamp(process.server.replica().cluster_time().0));
        let connection = self.open_connection(Owner::Administrator, ROOT);
        for (id, change) in (1..).zip(changes) {
            self.trace.line(self.now, || format!("n{} is asked by the administrator: {change}", node + 1));
            let session = SessionHeader::only(ClientId(self.of_users.bits()), time, time.plus_ns(2 * SECONDS));
            let request = Request { id, timeout_ms: 2_000, body: RequestBody::Write };
            let frame = Frame::new(FrameKind::Request, &request, AuthRequest::Change { session, change }.to_payload());
            let what = Box::new(ProcessEvent::Request { connection, frame });
            self.schedule(self.now + self.scenario.settings.latency, Event::Arrive { node, process, what });
        }
    }

    /// The thread that hashes passwords, at the lowest cost.
    pub(super) fn hash_password(&mut self, node: usize, process: &Process) {
        let Ok(job) = process.password_jobs.try_recv() else { return };
        let mut fresh = PasswordHash::default();
        (fresh.memory_kib, fresh.passes, fresh.salt) = (8, 1, self.of_users.wide().to_le_bytes());
        let what = Box::new(ProcessEvent::Derived(job.run_with(fresh)));
        self.schedule(self.now + 25 * MILLIS, Event::Arrive { node, process: process.number, what });
    }
}

/// The changes after which users are enabled, and may read and write everything.
fn missing(model: &Model) -> Vec<Change> {
    let mut changes = Vec::new();
    for user in USERS {
        let (role, name, permission) = (model.roles.get(user), || user.to_owned(), Permission::ReadWrite);
        changes.extend((!model.users.contains(user)).then(|| Change::AddUser { user: name(), password: None }));
        changes.extend(role.is_none().then(|| Change::AddRole { role: name() }));
        changes.extend((!model.members.contains(user)).then(|| Change::GrantRole { user: name(), role: name() }));
        let halves = [false, true]
            .map(half)
            .into_iter()
            .filter(|keys| role.and_then(|role| role.get(keys)) != Some(&permission));
        changes.extend(halves.map(|keys| Change::GrantPermission { role: name(), keys, permission }));
    }
    changes.extend((!model.is_enabled).then(|| Change::Enable { password: Password::new("root").ok() }));
    changes
}

fn draw_revocation(random: &mut Random) -> Change {
    let (user, keys) = (random.pick(&USERS).to_owned(), half(random.chance(500)));
    match random.below(10) {
        0 => Change::Disable,
        1 => Change::DeleteUser { user },
        2 => Change::DeleteRole { role: user },
        3 => Change::RevokeRole { role: user.clone(), user },
        4..7 => Change::RevokePermission { role: user, keys },
        _ => Change::GrantPermission {
            role: user,
            keys,
            permission: random.pick(&[Permission::Read, Permission::Write]),
        },
    }
}
