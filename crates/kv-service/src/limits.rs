//! The limits of client requests, checked before a request costs anything. The store checks most of them, too.

use bytes::Bytes;
use kv_store::api::{RequestBody, RequestError, RequestErrorKind};
use kv_store::ops::{Get, MAX_OP_PARTS, MAX_PUT_BYTES, Op, OpEnvelope, OpRequest, Put, Read, Write};
use kv_store::{
    Command, Envelope, EnvelopeError, Keys, MAX_KEY_BYTES, MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES, Operation,
    Policy, Principal, Query, Transaction,
};

use crate::errors::rejection;

/// The limits of client requests.
#[derive(Clone, Copy, Debug)]
pub struct ServiceLimits {
    /// The size of a key.
    pub key_bytes: u64,
    /// The size of a value.
    pub value_bytes: u64,
    /// The size of a write with its envelope, which becomes one entry of the log.
    pub request_bytes: u64,
    /// The operations in one list of a transaction.
    pub transaction_operations: usize,
    /// The size of the events that are not written to a connection yet. Beyond it, watches wait until the client has
    /// read some.
    pub unwritten_bytes: usize,
    /// The policy that this node applies to the whole cluster while it is the leader.
    pub policy: Policy,
}

impl Default for ServiceLimits {
    fn default() -> Self {
        Self {
            key_bytes: MAX_KEY_BYTES as u64,
            value_bytes: MAX_VALUE_BYTES as u64,
            request_bytes: 2 << 20,
            transaction_operations: MAX_TRANSACTION_OPERATIONS,
            unwritten_bytes: 256 << 10,
            policy: Policy::default(),
        }
    }
}

impl ServiceLimits {
    /// Checks the keys of a read or a watch.
    pub(crate) fn check_keys(&self, body: &RequestBody) -> Result<(), RequestError> {
        if let RequestBody::Read { query, .. } | RequestBody::ReadAt { query, .. } = body {
            self.check_query(query)
        } else if let RequestBody::Watch { target, .. } = body {
            self.check_range(&target.clone().into())
        } else {
            Ok(())
        }
    }

    pub(crate) fn check_entry(&self, entry: &Bytes) -> Result<(), RequestError> {
        check_size("the request", entry.len(), self.request_bytes)
    }

    /// Checks a write. Returns its principal, and whether it is an operation.
    pub(crate) fn check_envelope(&self, envelope: &Bytes) -> Result<(Principal, bool), RequestError> {
        self.check_entry(envelope)?;
        if let Some(decoded) = OpEnvelope::decode(envelope) {
            let OpEnvelope { principal, write, .. } = decoded.map_err(malformed)?;
            if let Write::Op(op) = &write {
                self.check_op(op)?;
            }
            return Ok((principal, true));
        }
        let Envelope { principal, command, .. } = Envelope::decode(envelope).map_err(malformed)?;
        self.check_command(&command).map(|()| (principal, false))
    }

    /// Checks a read or a watch.
    pub(crate) fn check_op_request(&self, request: &OpRequest) -> Result<(), RequestError> {
        match request {
            OpRequest::Read(Read::Op(op), _) => self.check_op(op),
            OpRequest::Read(Read::Past(Get { keys, .. }, _), _) | OpRequest::Watch { keys, .. } => {
                self.check_range(keys)
            }
            OpRequest::Read(Read::Lease { keys_from: Some(from), .. }, _) => {
                check_size("the start key", from.len(), self.key_bytes)
            }
            OpRequest::Read(..) | OpRequest::Progress | _ => Ok(()),
        }
    }

    /// Both settings have the first release's limit as their maximum, which stands for that of operations.
    fn check_op(&self, op: &Op) -> Result<(), RequestError> {
        let value_bytes =
            if self.value_bytes < MAX_VALUE_BYTES as u64 { self.value_bytes } else { MAX_PUT_BYTES as u64 };
        let (parts, limit) =
            (op.part_count(), self.transaction_operations * (MAX_OP_PARTS / MAX_TRANSACTION_OPERATIONS));
        if parts > limit {
            let message = format!("{parts} operations and comparisons in one transaction, the limit is {limit}");
            return Err(rejection(RequestErrorKind::TooLarge, message));
        }
        op.parts().try_for_each(|op| match op {
            Op::Get(Get { keys, .. }) | Op::Delete(keys) => self.check_range(keys),
            Op::Put(Put { key, value, .. }) => {
                self.check_key(key)?;
                check_size("the value", value.as_ref().map_or(0, Bytes::len), value_bytes)
            }
            Op::Increment { key, .. } => self.check_key(key),
            Op::Txn(_) | _ => op.compares().iter().try_for_each(|compare| self.check_range(&compare.keys)),
        })
    }

    fn check_range(&self, keys: &Keys) -> Result<(), RequestError> {
        match keys {
            Keys::Key(key) => self.check_key(key),
            // A client continues after a key by adding a zero byte.
            Keys::Range { from, to } => [Some(from), to.as_ref()]
                .into_iter()
                .flatten()
                .try_for_each(|bound| check_size("an end of the range", bound.len(), self.key_bytes + 1)),
            Keys::Prefix(_) | _ => check_size("the prefix", keys.start().len(), self.key_bytes),
        }
    }

    fn check_command(&self, command: &Command) -> Result<(), RequestError> {
        match command {
            Command::Set { key, value, .. } | Command::SetLeased { key, value, .. } => {
                self.check_key(key)?;
                self.check_value(value)
            }
            Command::CompareAndSwap { key, expected, new } => {
                self.check_key(key)?;
                self.check_value(expected)?;
                self.check_value(new)
            }
            Command::Delete { key } | Command::Increment { key, .. } => self.check_key(key),
            Command::DeletePrefix { prefix } => check_size("the prefix", prefix.len(), self.key_bytes),
            Command::Transact(transaction) => self.check_transaction(transaction),
            Command::GrantLease { .. } | Command::KeepAlive { .. } | Command::RevokeLease { .. } => Ok(()),
        }
    }

    fn check_transaction(&self, transaction: &Transaction) -> Result<(), RequestError> {
        let Transaction { comparisons, then, otherwise } = transaction;
        let limit = self.transaction_operations;
        let longest = comparisons.len().max(then.len()).max(otherwise.len());
        if longest > limit {
            let message = format!("{longest} operations or comparisons in one list, the limit is {limit}");
            return Err(rejection(RequestErrorKind::TooLarge, message));
        }
        comparisons.iter().try_for_each(|comparison| self.check_key(&comparison.key))?;
        then.iter().chain(otherwise).try_for_each(|operation| match operation {
            Operation::Get { key } | Operation::Delete { key } => self.check_key(key),
            Operation::Set { key, value } => {
                self.check_key(key)?;
                self.check_value(value)
            }
            Operation::DeletePrefix { prefix } | Operation::Scan { prefix, .. } => {
                check_size("the prefix", prefix.len(), self.key_bytes)
            }
        })
    }

    fn check_query(&self, query: &Query) -> Result<(), RequestError> {
        match query {
            Query::Get { key } => self.check_key(key),
            Query::Scan { prefix, from, .. } => {
                check_size("the prefix", prefix.len(), self.key_bytes)?;
                // A page's `next` is a key, so it is never larger than one.
                check_size("the start key", from.as_ref().map_or(0, Bytes::len), self.key_bytes)
            }
            Query::Leases { .. } => Ok(()),
        }
    }

    fn check_key(&self, key: &[u8]) -> Result<(), RequestError> {
        if key.is_empty() {
            return Err(rejection(RequestErrorKind::Invalid, "the key must not be empty".to_owned()));
        }
        check_size("the key", key.len(), self.key_bytes)
    }

    fn check_value(&self, value: &[u8]) -> Result<(), RequestError> {
        check_size("the value", value.len(), self.value_bytes)
    }
}

pub(crate) fn malformed(error: EnvelopeError) -> RequestError {
    rejection(RequestErrorKind::Invalid, error.to_string())
}

pub(crate) fn check_size(what: &str, size_bytes: usize, limit_bytes: u64) -> Result<(), RequestError> {
    if size_bytes as u64 > limit_bytes {
        let message = format!("{what} has {size_bytes} bytes, the limit is {limit_bytes}");
        return Err(rejection(RequestErrorKind::TooLarge, message));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use kv_store::{ClientId, Command, Envelope, Principal, SessionHeader, Stamp};

    use super::*;

    fn set_of(value_bytes: usize) -> Bytes {
        let session = SessionHeader {
            client: ClientId(1),
            birth: Stamp(0),
            sequence: 1,
            lowest_unanswered: 1,
            deadline: Stamp(1),
        };
        let value = Bytes::from(vec![b'v'; value_bytes]);
        let command = Command::Set { key: Bytes::from_static(b"k"), value, if_absent: false };
        Envelope { session, principal: Principal::nobody(), command }.encode()
    }

    #[test]
    fn requests_are_accepted_up_to_the_limit() {
        let envelope = set_of(1_000);
        let limits = |request_bytes| ServiceLimits { request_bytes, ..ServiceLimits::default() };
        let size_bytes = envelope.len() as u64;
        assert_eq!(limits(size_bytes).check_envelope(&envelope).map(drop), Ok(()));
        let refused = limits(size_bytes - 1).check_envelope(&envelope).unwrap_err();
        assert_eq!(refused.kind, RequestErrorKind::TooLarge);
        assert!(!refused.maybe_applied);
        let limit_bytes = size_bytes - 1;
        assert_eq!(refused.message, format!("the request has {size_bytes} bytes, the limit is {limit_bytes}"));
    }
}
