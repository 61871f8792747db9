//! The queue of a lock or an election, and one call's place in it.
//!
//! The keys are those of etcd's recipe, so both kinds of clients exclude each other: a contender writes `NAME/LEASE`, and the
//! one whose key was created first holds the lock, or leads.
//!
//! **A key belongs to a lease, not to a call.** A client repeats a failed call with the same lease, perhaps at another node,
//! while the first call is still cleaning up. That clean-up must remove the key, unless the second call holds the lock:
//!
//! 1. The call that has created the key deletes it when it gives up, unless the key was written again.
//! 2. Any other call is a *guest*. It writes the key only in order to succeed, and joins again if the key is deleted.
//! 3. A guest that gives up deletes the key only while another contender is ahead, so that no call can have succeeded.
//!    The creator may have ended with its node.

#[cfg(test)]
mod tests;

use bytes::Bytes;
use kv_client::{Compare, KeyValue, Keys, LeaseId, Op, Put, PutLease, Relation, Revision, Test, Txn};

use super::lease_number;

/// The keys of all contenders.
pub(crate) fn keys(name: &[u8]) -> Keys {
    Keys::Prefix([name, b"/"].concat().into())
}

/// One call in the queue.
#[derive(Clone, Debug)]
pub(crate) struct Contender {
    name: Bytes,
    pub(crate) key: Bytes,
    lease: LeaseId,
    value: Bytes,
    role: Role,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    /// It has nothing to undo.
    Outside,
    /// It has created the key at this revision.
    Creator(Revision),
    /// It has waited with a key that another call has created at this revision.
    Guest(Revision),
}

/// What a call does next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// It waits for a change of the key `ahead`, or of its own if it is a guest.
    Wait { ahead: Bytes, is_guest: bool },
    /// It has succeeded, with a key that was created at this revision.
    Succeed(Revision),
    /// The same if [`Contender::claim`] does.
    Claim(Revision),
    /// It repeats [`Contender::entry`].
    Rejoin,
    /// It has failed, because its key was deleted.
    Expire,
}

impl Contender {
    pub(crate) fn new(name: Bytes, lease: LeaseId, value: Bytes) -> Self {
        // Go prints a negative number with a sign in hexadecimal, too.
        let sign = if lease_number(lease) < 0 { "-" } else { "" };
        let number = lease_number(lease).unsigned_abs();
        let key = [&name, format!("/{sign}{number:x}").as_bytes()].concat().into();

        Self { name, key, lease, value, role: Role::Outside }
    }

    /// Creates the key. If that succeeds, [`Contender::note_created`] must follow.
    pub(crate) fn entry(&self) -> Op {
        self.write_if(Test::Absent)
    }

    pub(crate) const fn note_created(&mut self, revision: Revision) {
        self.role = Role::Creator(revision);
    }

    /// Writes the key that was created at this revision, so that its creator leaves it alone.
    pub(crate) fn claim(&self, created: Revision) -> Op {
        self.write_if(Test::CreateRevision(Relation::Equal, created))
    }

    fn write_if(&self, test: Test) -> Op {
        let put = Put { lease: PutLease::Granted(self.lease), ..Put::new(self.key.clone(), self.value.clone()) };
        only_if(vec![self.own(test)], Op::Put(put))
    }

    fn own(&self, test: Test) -> Compare {
        Compare::new(Keys::Key(self.key.clone()), test)
    }

    /// Decides by all `contenders`, as they are after its entry.
    pub(crate) fn advance(&mut self, contenders: &[KeyValue]) -> Step {
        let created = contenders.iter().find(|other| other.key == self.key).map(|own| own.create_revision);
        let role = std::mem::replace(&mut self.role, Role::Outside);
        let is_guest = !matches!(role, Role::Creator(_));

        let Some(created) = created.filter(|created| is_guest || role == Role::Creator(*created)) else {
            return if is_guest { Step::Rejoin } else { Step::Expire };
        };

        let earlier = contenders.iter().filter(|other| other.create_revision < created);
        let Some(ahead) = earlier.max_by_key(|other| other.create_revision) else {
            return if is_guest { Step::Claim(created) } else { Step::Succeed(created) };
        };

        self.role = if is_guest { Role::Guest(created) } else { role };
        Step::Wait { ahead: ahead.key.clone(), is_guest }
    }

    /// What it must do if it gives up now. The store checks the rules, since any time may pass until this is applied.
    pub(crate) fn withdrawal(&self) -> Option<Op> {
        let delete = Op::Delete(Keys::Key(self.key.clone()));

        match self.role {
            Role::Outside => None,
            Role::Creator(created) => {
                Some(only_if(vec![self.own(Test::ModRevision(Relation::Equal, created))], delete))
            }
            Role::Guest(created) => {
                let is_same = self.own(Test::CreateRevision(Relation::Equal, created));
                let is_first = Compare::new(keys(&self.name), Test::CreateRevision(Relation::GreaterOrEqual, created));
                let unless_first = Op::Txn(Txn { compares: vec![is_first], then: Vec::new(), otherwise: vec![delete] });
                Some(only_if(vec![is_same], unless_first))
            }
        }
    }
}

fn only_if(compares: Vec<Compare>, op: Op) -> Op {
    Op::Txn(Txn { compares, then: vec![op], otherwise: Vec::new() })
}
