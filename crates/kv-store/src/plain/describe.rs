//! The plain commands in words. Programs parse these lines, so they stay as they are.

use std::fmt;

use super::{Command, Operation, Transaction};
use crate::model::{LeaseChoice, Quoted, Shortened, Summary};

impl Command {
    /// Its words in the audit log: every key that it may write, and no value.
    pub(crate) fn fmt_audit(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Set { key, .. } => write!(f, "op=set key={}", Quoted(key)),
            Self::SetLeased { key, lease, .. } => match lease {
                LeaseChoice::Granted(id) => write!(f, "op=set key={} lease={id}", Quoted(key)),
                LeaseChoice::Own { ttl_ms } => write!(f, "op=set key={} ttl_ms={ttl_ms}", Quoted(key)),
            },
            Self::Delete { key } => write!(f, "op=del key={}", Quoted(key)),
            Self::DeletePrefix { prefix } => write!(f, "op=del prefix={}", Quoted(prefix)),
            Self::CompareAndSwap { key, .. } => write!(f, "op=cas key={}", Quoted(key)),
            Self::Increment { key, .. } => write!(f, "op=incr key={}", Quoted(key)),
            Self::GrantLease { ttl_ms } => write!(f, "op=lease_grant ttl_ms={ttl_ms}"),
            Self::KeepAlive { id } => write!(f, "op=lease_keep_alive lease={id}"),
            Self::RevokeLease { id } => write!(f, "op=lease_revoke lease={id}"),
            Self::Transact(transaction) => {
                write!(f, "op=txn")?;
                for (branch, operations) in [("then", &transaction.then), ("else", &transaction.otherwise)] {
                    operations.iter().try_for_each(|operation| match operation {
                        Operation::Set { key, .. } => write!(f, " {branch}_set={}", Quoted(key)),
                        Operation::Delete { key } => write!(f, " {branch}_del={}", Quoted(key)),
                        Operation::DeletePrefix { prefix } => write!(f, " {branch}_del_prefix={}", Quoted(prefix)),
                        Operation::Get { .. } | Operation::Scan { .. } => Ok(()),
                    })?;
                }
                Ok(())
            }
        }
    }

    /// Its words in `raftd log`.
    pub(crate) fn fmt_log(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = |name, bytes| Shortened { name, bytes };
        match self {
            Self::Set { key, value: new, if_absent } => {
                write!(f, "op=set key={} {} if_absent={if_absent}", Quoted(key), value("value", new))
            }
            Self::SetLeased { key, value: new, if_absent, lease } => {
                write!(f, "op=set key={} {} if_absent={if_absent} ", Quoted(key), value("value", new))?;
                match lease {
                    LeaseChoice::Granted(id) => write!(f, "lease={id}"),
                    LeaseChoice::Own { ttl_ms } => write!(f, "ttl_ms={ttl_ms}"),
                }
            }
            Self::CompareAndSwap { key, expected, new } => {
                write!(f, "op=cas key={} {} {}", Quoted(key), value("expected", expected), value("new", new))
            }
            Self::Increment { key, by } => write!(f, "op=incr key={} by={by}", Quoted(key)),
            Self::Transact(Transaction { comparisons, then, otherwise }) => {
                let (comparisons, then, otherwise) = (comparisons.len(), then.len(), otherwise.len());
                write!(f, "op=txn comparisons={comparisons} then={then} else={otherwise}")
            }
            Self::Delete { .. }
            | Self::DeletePrefix { .. }
            | Self::GrantLease { .. }
            | Self::KeepAlive { .. }
            | Self::RevokeLease { .. } => self.fmt_audit(f),
        }
    }

    pub(crate) fn summary(&self) -> Summary<'_> {
        match self {
            Self::Set { key, value, .. } | Self::SetLeased { key, value, .. } => Summary::of_value("set", key, value),
            Self::Delete { key } => Summary::of_key("del", key),
            Self::DeletePrefix { prefix } => Summary::of_key("del-prefix", prefix),
            Self::CompareAndSwap { key, new, .. } => Summary::of_value("cas", key, new),
            Self::Increment { key, .. } => Summary::of_key("incr", key),
            Self::Transact(_) => Summary::named("txn"),
            Self::GrantLease { .. } => Summary::named("grant"),
            Self::KeepAlive { .. } => Summary::named("keep-alive"),
            Self::RevokeLease { .. } => Summary::named("revoke"),
        }
    }
}
