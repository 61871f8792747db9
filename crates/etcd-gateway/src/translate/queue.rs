//! The queue of a lock or an election, and one call's place in it.
//!
//! The keys are those of etcd's recipe, so both kinds of clients exclude each other: a contender writes `NAME/LEASE`, and the
//! one whose key was created first holds the lock, or leads.
//!
//! **A key belongs to a lease, not to a call.** A client repeats a failed call with the same lease, perhaps at another node,
//! while the first call is still cleaning up. Two rules keep that clean-up from releasing a lock that the second call holds:
//!
//! 1. Each call writes the key, even if it exists, and succeeds only with the key that it wrote.
//! 2. A call that gives up deletes the key only if no later call has written it, and no earlier call can have succeeded:
//!    either there was none, or another contender is still ahead.

#[cfg(test)]
mod tests;

use bytes::Bytes;
use etcd_api::{Code, Status};
use kv_client::{Compare, Get, KeyValue, Keys, LeaseId, Op, OpResult, Put, PutLease, Relation, Revision, Test, Txn};

use super::lease_number;

/// The keys of all contenders.
pub(crate) fn keys(name: &[u8]) -> Keys {
    Keys::Prefix([name, b"/"].concat().into())
}

/// Writes the key of a lease. Its results are a [`Place`].
pub(crate) fn entry(name: &[u8], lease: LeaseId, value: Bytes) -> Op {
    // Go prints a negative number with a sign in hexadecimal, too.
    let (sign, number) = (if lease_number(lease) < 0 { "-" } else { "" }, lease_number(lease).unsigned_abs());
    let key = Bytes::from([name, format!("/{sign}{number:x}").as_bytes()].concat());
    let get = Op::Get(Get { keys_only: true, ..Get::all(Keys::Key(key.clone())) });
    let put = Op::Put(Put { lease: PutLease::Granted(lease), ..Put::new(key, value) });
    Op::Txn(Txn { then: vec![put, get], ..Txn::default() })
}

/// A key as one call has written it.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    pub(crate) key: Bytes,
    pub(crate) created: Revision,
    written: Revision,
}

impl Place {
    /// Reads the results of an [`entry`].
    pub(crate) fn of(results: &[OpResult]) -> Option<Self> {
        let OpResult::Got(page) = results.last()? else { return None };
        let own = page.items.first()?;
        Some(Self { key: own.key.clone(), created: own.create_revision, written: own.mod_revision })
    }

    /// The contender directly ahead; `None` if this one is the first.
    pub(crate) fn predecessor<'a>(&self, contenders: &'a [KeyValue]) -> Result<Option<&'a KeyValue>, Status> {
        if !contenders.iter().any(|other| other.key == self.key && other.create_revision == self.created) {
            return Err(Status::new(Code::Unknown, "mutex: session is expired"));
        }
        let ahead = contenders.iter().filter(|other| other.create_revision < self.created);
        Ok(ahead.max_by_key(|other| other.create_revision))
    }

    /// Leaves the queue by the second rule. The store checks it, since any time may pass until this is applied.
    pub(crate) fn withdrawal(&self, name: &[u8]) -> Op {
        let own = Keys::Key(self.key.clone());
        let is_last_writer = Compare::new(own.clone(), Test::ModRevision(Relation::Equal, self.written));
        let is_first = Compare::new(keys(name), Test::CreateRevision(Relation::GreaterOrEqual, self.created));
        let delete = if self.created == self.written {
            Op::Delete(own)
        } else {
            Op::Txn(Txn { compares: vec![is_first], then: Vec::new(), otherwise: vec![Op::Delete(own)] })
        };
        Op::Txn(Txn { compares: vec![is_last_writer], then: vec![delete], otherwise: Vec::new() })
    }
}
