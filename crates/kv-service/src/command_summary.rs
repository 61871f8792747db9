//! What a recording shows of a command. Changes of users show nothing but their kind.

use bytes::Bytes;
use kv_store::auth::{Action, Attributed};
use kv_store::ops::{Op, OpEnvelope, Put, Write};
use kv_store::{ClusterCommand, Command, Entry};
use raft_view::Command as Summary;

pub(crate) fn of(command: &Bytes) -> Summary {
    match Attributed::decode(command).map(|entry| entry.map(|entry| entry.action)) {
        Some(Ok(Action::Write(envelope))) => of_client(&envelope.command),
        Some(Ok(Action::Op(envelope))) => of_op(&envelope.write),
        Some(Ok(_)) => Summary::new("users"),
        Some(Err(_)) => Summary::new("unreadable"),
        None => match Entry::decode(command) {
            Ok(Entry::Client(envelope)) => of_client(&envelope.command),
            Ok(Entry::Cluster(ClusterCommand::Compact { .. })) => Summary::new("compact"),
            Ok(Entry::Cluster(ClusterCommand::Expire)) => Summary::new("expire"),
            Ok(Entry::Cluster(ClusterCommand::SetQuota { .. })) => Summary::new("quota"),
            Err(_) => match OpEnvelope::decode(command) {
                Some(Ok(envelope)) => of_op(&envelope.write),
                Some(Err(_)) | None => Summary::new("unreadable"),
            },
        },
    }
}

fn of_op(write: &Write) -> Summary {
    match write {
        Write::Op(Op::Put(Put { key, value, .. })) => {
            Summary::new("set").with_key(key).with_value(value.as_deref().unwrap_or_default())
        }
        Write::Op(Op::Delete(keys)) => Summary::new("del").with_key(keys.start()),
        Write::Op(Op::Increment { key, .. }) => Summary::new("incr").with_key(key),
        Write::GrantLease { .. } => Summary::new("grant"),
        Write::Compact(_) => Summary::new("compact"),
        Write::Op(_) | _ => Summary::new("txn"),
    }
}

fn of_client(command: &Command) -> Summary {
    match command {
        Command::Set { key, value, .. } | Command::SetLeased { key, value, .. } => {
            Summary::new("set").with_key(key).with_value(value)
        }
        Command::Delete { key } => Summary::new("del").with_key(key),
        Command::DeletePrefix { prefix } => Summary::new("del-prefix").with_key(prefix),
        Command::CompareAndSwap { key, new, .. } => Summary::new("cas").with_key(key).with_value(new),
        Command::Increment { key, .. } => Summary::new("incr").with_key(key),
        Command::Transact(_) => Summary::new("txn"),
        Command::GrantLease { .. } => Summary::new("grant"),
        Command::KeepAlive { .. } => Summary::new("keep-alive"),
        Command::RevokeLease { .. } => Summary::new("revoke"),
    }
}
