//! Nothing is done without the right to it: no write follows the revocation that it raced with, and no read or
//! watch sees what came after one.
//!
//! A naive model follows the committed changes. It shares no code with the store, and takes the sender of a write from
//! the client, not from the entry. Each user has a role of its own name, with a permission for each half of the keys.

use std::collections::{BTreeMap, BTreeSet};

use kv_store::auth::{Change, Denial, Keys, PasswordHash, Permission, ROOT};
use kv_store::ops::{Op, Write};
use kv_store::{Command, Effect, Outcome, Query, Refusal, Revision};

use super::Verdict;
use super::writes::{WriteId, is_about_the_command};
use crate::coverage::{Count, Coverage};
use crate::envelope::Content;

pub(crate) const PROPERTY: &str = "Nothing is done without the right to it";

/// The users of clients while there are faults.
pub(crate) const USERS: [&str; 2] = ["ann", "bob"];

/// The user of the client or the watcher with this number.
pub(crate) const fn user_of(number: u64) -> &'static str {
    let [even, odd] = USERS;
    if number.is_multiple_of(2) { even } else { odd }
}

/// The keys below `l`, and the others.
pub(crate) fn half(is_upper: bool) -> Keys {
    if is_upper {
        Keys::Range { from: "l".into(), to: None }
    } else {
        Keys::Range { from: "".into(), to: Some("l".into()) }
    }
}

/// The users and roles between two changes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Model {
    pub(crate) is_enabled: bool,
    pub(crate) users: BTreeSet<String>,
    /// The users that have their role.
    pub(crate) members: BTreeSet<String>,
    pub(crate) roles: BTreeMap<String, BTreeMap<Keys, Permission>>,
}

impl Model {
    fn change(&mut self, change: Change<PasswordHash>) {
        match change {
            Change::Enable { .. } => self.is_enabled = true,
            Change::Disable => self.is_enabled = false,
            Change::AddUser { user, .. } => _ = self.users.insert(user),
            Change::DeleteUser { user } => _ = (self.users.remove(&user), self.members.remove(&user)),
            Change::GrantRole { user, .. } => _ = self.members.insert(user),
            Change::RevokeRole { user, .. } => _ = self.members.remove(&user),
            Change::AddRole { role } => _ = self.roles.insert(role, BTreeMap::new()),
            Change::DeleteRole { role } => _ = (self.roles.remove(&role), self.members.remove(&role)),
            Change::GrantPermission { role, keys, permission } => {
                _ = self.roles.entry(role).or_default().insert(keys, permission)
            }
            Change::RevokePermission { role, keys } => _ = self.roles.entry(role).or_default().remove(&keys),
            _ => {}
        }
    }

    /// `start` is a key or a prefix. Only the empty prefix reaches into both halves.
    fn allows(&self, user: &str, wanted: Permission, start: &[u8]) -> bool {
        let has = |is_upper| {
            let granted = self.roles.get(user).and_then(|role| role.get(&half(is_upper)));
            self.members.contains(user)
                && granted.is_some_and(|granted| [wanted, Permission::ReadWrite].contains(granted))
        };
        !self.is_enabled || user == ROOT || start.first().map_or(has(false) && has(true), |first| has(*first >= b'l'))
    }

    fn allows_write(&self, user: &str, content: &Content) -> bool {
        let allows_part = |op: &Op| match op {
            Op::Get(get) | Op::GetAt(get, _) => self.allows(user, Permission::Read, get.keys.start()),
            Op::Put(put) => self.allows(user, Permission::Write, &put.key),
            Op::Delete(keys) => self.allows(user, Permission::Write, keys.start()),
            Op::Increment { key, .. } => self.allows(user, Permission::ReadWrite, key),
            _ => op.compares().iter().all(|compare| self.allows(user, Permission::Read, compare.keys.start())),
        };
        match content {
            Content::Command(command) => self.allows_command(user, command),
            Content::Op(Write::Op(op) | Write::Outlined(op, _)) => op.parts().all(allows_part),
            Content::Op(Write::Compact(_)) => !self.is_enabled || user == ROOT,
            Content::Op(_) => true,
        }
    }

    fn allows_command(&self, user: &str, command: &Command) -> bool {
        match command {
            Command::Set { key, .. }
            | Command::SetLeased { key, .. }
            | Command::Delete { key }
            | Command::DeletePrefix { prefix: key } => self.allows(user, Permission::Write, key),
            Command::CompareAndSwap { key, .. } | Command::Increment { key, .. } => {
                self.allows(user, Permission::ReadWrite, key)
            }
            // Transfers between the accounts of the bank.
            Command::Transact(_) => self.allows(user, Permission::ReadWrite, b"b"),
            // All keys with a lease begin with this.
            Command::RevokeLease { .. } => self.allows(user, Permission::Write, b"e"),
            other => unreachable!("no client sends {other:?}"),
        }
    }
}

/// The rights of a run, from its beginning.
#[derive(Debug, Default)]
pub(crate) struct Rights {
    pub(crate) now: Model,
    /// Each earlier model, with the revision at which it ended.
    earlier: Vec<(Model, Revision)>,
    /// The user of each write, and whether it had the right when it first sent it.
    senders: BTreeMap<WriteId, (&'static str, bool)>,
    /// The first violation among the committed writes.
    violation: Option<String>,
}

impl Rights {
    /// The number of committed changes.
    pub(crate) const fn changes(&self) -> usize {
        self.earlier.len()
    }

    pub(crate) fn changed(&mut self, change: Change<PasswordHash>, revision: Revision, coverage: &mut Coverage) {
        coverage.count(if matches!(change, Change::Enable { .. }) {
            Count::UsersEnabled
        } else {
            Count::RightsChanged
        });
        self.earlier.push((self.now.clone(), revision));
        self.now.change(change);
    }

    pub(crate) fn sent(&mut self, write: WriteId, user: &'static str, content: &Content) {
        self.senders.entry(write).or_insert((user, self.now.allows_write(user, content)));
    }

    /// A write is committed. `was_applied`: an earlier copy of it was executed.
    pub(crate) fn applied(
        &mut self,
        write: WriteId,
        content: &Content,
        was_applied: bool,
        reply: &Result<Outcome, Refusal>,
        coverage: &mut Coverage,
    ) {
        let Some(&(user, was_allowed)) = self.senders.get(&write) else { return };
        // The revocation of a lease without keys needs no right.
        let has_no_keys = matches!(
            (content, reply),
            (
                Content::Command(Command::RevokeLease { .. }),
                Ok(Outcome { effect: Effect::Revoked { keys: 0, .. }, .. }) | Err(Refusal::NoSuchLease { .. })
            )
        );
        let is_allowed = has_no_keys || self.now.allows_write(user, content);
        let is_right = match reply {
            Err(Refusal::Denied(Denial::Read | Denial::Write | Denial::Lease | Denial::Root)) => {
                coverage.count(Count::WriteDenied);
                coverage.add(Count::WriteRaced, was_allowed.into());
                coverage.add(Count::OpDenied, matches!(content, Content::Op(_)).into());
                !is_allowed && !was_applied
            }
            Err(refusal) if !is_about_the_command(refusal) => true,
            Ok(_) | Err(_) => {
                coverage.add(Count::RetryAfterRevocation, (was_applied && !is_allowed).into());
                is_allowed || was_applied
            }
        };
        if !is_right {
            let now = &self.now;
            self.violation
                .get_or_insert(format!("{content:?} of {user} gets {reply:?}; applied before: {was_applied}; {now:?}"));
        }
    }

    pub(crate) fn check_writes(&mut self) -> Verdict {
        self.violation.take().map_or(Ok(()), Err)
    }

    /// Whether everybody could read `revision` at some time.
    pub(crate) fn was_open(&self, revision: Revision) -> bool {
        self.earlier.iter().any(|(model, ended)| !model.is_enabled && *ended >= revision)
    }

    /// A read has a result at `revision`. It must go by the rights after the first `changes`, or by later ones.
    pub(crate) fn check_read(&self, user: &str, query: &Query, revision: Revision, changes: usize) -> Verdict {
        let (Query::Get { key: start } | Query::Scan { prefix: start, .. }) = query else { return Ok(()) };
        let earlier = self.earlier.iter().skip(changes).rev().take_while(|(_, ended)| *ended >= revision);
        if [&self.now]
            .into_iter()
            .chain(earlier.map(|(model, _)| model))
            .any(|model| model.allows(user, Permission::Read, start))
        {
            return Ok(());
        }
        Err(format!("{user} reads {start:?} at revision {revision}, after that right was revoked"))
    }
}
