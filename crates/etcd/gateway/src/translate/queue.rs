//! The queue of a lock or an election, and one call's place in it.
//!
//! The keys are those of etcd's recipe, so both kinds of clients exclude each other: a contender writes `NAME/LEASE`, and the
//! one whose key was created first holds the lock, or leads.
//!
//! **A key belongs to a lease, not to a call.** A client repeats a failed call with the same lease, perhaps at another node,
//! while the first call is still cleaning up. That clean-up must remove the key, unless the second call holds the lock:
//!
//! 1. A call succeeds only as the last one that has written the key, while that is the first in the queue.
//! 2. A call that gives up deletes the key if it is still the last writer, and no call can have succeeded before its write: it has
//!    created the key, or another contender was ahead.
//! 3. The entry of a call does not write a key that exists. So all attempts that time out in one outage leave it to the first.

#[cfg(test)]
mod tests;

use bytes::Bytes;
use kv_client::{Compare, KeyValue, Keys, LeaseId, Op, OpResult, Put, PutLease, Relation, Revision, Test, Txn};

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
    /// Its last write, while it may still undo that.
    place: Option<Place>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Place {
    created: Revision,
    written: Revision,
}

/// What a call does next. The first step is [`Write::Entry`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Write(Write),
    /// It lists the contenders.
    List,
    /// It waits for a change of this key, and lists them again.
    Wait(Bytes),
    /// It has succeeded, with a key that was created at this revision.
    Succeed(Revision),
    /// It has failed, because its key was deleted.
    Expire,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Write {
    /// Creates the key, unless it exists.
    Entry,
    /// Writes the key that was created at this revision.
    Claim(Revision),
}

impl Contender {
    pub(crate) fn new(name: Bytes, lease: LeaseId, value: Bytes) -> Self {
        // Go prints a negative number with a sign in hexadecimal, too.
        let sign = if lease_number(lease) < 0 { "-" } else { "" };
        let number = lease_number(lease).unsigned_abs();
        let key = [&name, format!("/{sign}{number:x}").as_bytes()].concat().into();

        Self { name, key, lease, value, place: None }
    }

    /// Its results must go to [`Contender::handle_written`], even if the caller has left.
    pub(crate) fn op(&self, write: Write) -> Op {
        // A call that has written before keeps the value, which is that of a later call.
        let value = self.place.is_none().then(|| self.value.clone());
        let put = Op::Put(Put { key: self.key.clone(), value, lease: PutLease::Granted(self.lease) });

        let Write::Claim(created) = write else { return self.only_if(Test::Absent, put) };
        let is_first = Compare::new(keys(&self.name), Test::CreateRevision(Relation::GreaterOrEqual, created));
        let put_and_tell = Op::Txn(Txn { compares: vec![is_first], then: vec![put.clone()], otherwise: vec![put] });
        self.only_if(Test::CreateRevision(Relation::Equal, created), put_and_tell)
    }

    fn only_if(&self, test: Test, op: Op) -> Op {
        let compares = vec![Compare::new(Keys::Key(self.key.clone()), test)];
        Op::Txn(Txn { compares, then: vec![op], otherwise: Vec::new() })
    }

    pub(crate) fn handle_written(&mut self, write: Write, results: &[OpResult], revision: Revision) -> Step {
        let has_succeeded = |txn: usize| results.get(txn) == Some(&OpResult::Txn { succeeded: true });
        if !has_succeeded(0) {
            return Step::List;
        }

        let created = match write {
            Write::Entry => revision,
            Write::Claim(created) if has_succeeded(1) => return self.succeed(created),
            Write::Claim(created) => created,
        };
        self.place = Some(Place { created, written: revision });
        Step::List
    }

    pub(crate) fn handle_listed(&mut self, contenders: &[KeyValue]) -> Step {
        let own = contenders.iter().find(|other| other.key == self.key);
        let Some(Place { created, written }) = self.place else {
            return Step::Write(own.map_or(Write::Entry, |own| Write::Claim(own.create_revision)));
        };
        let Some(own) = own.filter(|own| own.create_revision == created) else {
            self.place = None;
            return Step::Expire;
        };

        let earlier = contenders.iter().filter(|other| other.create_revision < created);
        match earlier.max_by_key(|other| other.create_revision) {
            Some(ahead) => Step::Wait(ahead.key.clone()),
            None if own.mod_revision == written => self.succeed(created),
            None => Step::Write(Write::Claim(created)),
        }
    }

    const fn succeed(&mut self, created: Revision) -> Step {
        self.place = None;
        Step::Succeed(created)
    }

    /// What it must do if it gives up now. The store checks the rule, since any time may pass until this is applied.
    pub(crate) fn withdrawal(&self) -> Option<Op> {
        let is_last_writer = Test::ModRevision(Relation::Equal, self.place?.written);
        Some(self.only_if(is_last_writer, Op::Delete(Keys::Key(self.key.clone()))))
    }
}
