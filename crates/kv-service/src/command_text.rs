//! Commands of the key-value store in the output of `raftd log`. The client is the first 8 digits of its ID.
//!
//! ```text
//! client=5b6f01c2 sequence=1 op=set key="a" value="1" if_absent=false
//! ```

use std::fmt;

use bytes::Bytes;
use kv_store::auth::{Action, Attributed, Identity};
use kv_store::ops::{Op, OpEnvelope, Put, Write};
use kv_store::{ClusterCommand, Command, Entry, Envelope, LeaseChoice, SessionHeader, Transaction};

use crate::op_text::WriteText;
use crate::quoted::{Quoted, Shortened};

/// An encoded command.
#[derive(Debug)]
pub struct CommandText<'a>(pub &'a Bytes);

impl fmt::Display for CommandText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match Attributed::decode(self.0) {
            Some(Ok(entry)) => return write_attributed(f, &entry),
            // Without the payload, which may have a password hash.
            Some(Err(error)) => return write!(f, "op=unreadable why=\"{error}\""),
            None => {}
        }
        if let Some(Ok(envelope)) = OpEnvelope::decode(self.0) {
            return write_op(f, &envelope);
        }
        match Entry::decode(self.0) {
            Ok(Entry::Client(Envelope { session, principal: _, command })) => {
                write_session(f, &session)?;
                write_command(f, &command)
            }
            Ok(Entry::Cluster(command)) => write_cluster_command(f, &command),
            // Every replica rejects such a command.
            Err(error) => write!(f, "op=unreadable why=\"{error}\" {}", Shortened { name: "payload", bytes: self.0 }),
        }
    }
}

fn write_session(f: &mut fmt::Formatter<'_>, session: &SessionHeader) -> fmt::Result {
    write!(f, "client={:08x} sequence={} ", session.client.0 >> 32, session.sequence)
}

fn write_attributed(f: &mut fmt::Formatter<'_>, entry: &Attributed) -> fmt::Result {
    match entry.identity.user_id() {
        Some(id) => write!(f, "user={id} ")?,
        None if entry.identity == Identity::OWNER => f.write_str("user=owner ")?,
        None => {}
    }
    match &entry.action {
        Action::Write(envelope) => {
            write_session(f, &envelope.session).and_then(|()| write_command(f, &envelope.command))
        }
        Action::Op(envelope) => write_op(f, envelope),
        Action::Change(session, change) => write_session(f, session).and_then(|()| write!(f, "{change}")),
        Action::Initialize(_) => f.write_str("op=auth_initialize"),
        _ => f.write_str("op=unknown"),
    }
}

fn write_op(f: &mut fmt::Formatter<'_>, envelope: &OpEnvelope) -> fmt::Result {
    write_session(f, &envelope.session)?;
    write!(f, "{}", WriteText(&envelope.write))?;
    if let Write::Op(Op::Put(Put { value: Some(bytes), .. })) = &envelope.write {
        write!(f, " {}", Shortened { name: "value", bytes })?;
    }
    Ok(())
}

fn write_command(f: &mut fmt::Formatter<'_>, command: &Command) -> fmt::Result {
    let value = |name, bytes| Shortened { name, bytes };
    match command {
        Command::Set { key, value: new, if_absent } => {
            write!(f, "op=set key={} {} if_absent={if_absent}", Quoted(key), value("value", new))
        }
        Command::Delete { key } => write!(f, "op=del key={}", Quoted(key)),
        Command::DeletePrefix { prefix } => write!(f, "op=del prefix={}", Quoted(prefix)),
        Command::CompareAndSwap { key, expected, new } => {
            write!(f, "op=cas key={} {} {}", Quoted(key), value("expected", expected), value("new", new))
        }
        Command::Increment { key, by } => write!(f, "op=incr key={} by={by}", Quoted(key)),
        Command::Transact(Transaction { comparisons, then, otherwise }) => {
            let (comparisons, then, otherwise) = (comparisons.len(), then.len(), otherwise.len());
            write!(f, "op=txn comparisons={comparisons} then={then} else={otherwise}")
        }
        Command::SetLeased { key, value: new, if_absent, lease } => {
            write!(f, "op=set key={} {} if_absent={if_absent} ", Quoted(key), value("value", new))?;
            match lease {
                LeaseChoice::Granted(id) => write!(f, "lease={id}"),
                LeaseChoice::Own { ttl_ms } => write!(f, "ttl_ms={ttl_ms}"),
            }
        }
        Command::GrantLease { ttl_ms } => write!(f, "op=lease_grant ttl_ms={ttl_ms}"),
        Command::KeepAlive { id } => write!(f, "op=lease_keep_alive lease={id}"),
        Command::RevokeLease { id } => write!(f, "op=lease_revoke lease={id}"),
    }
}

fn write_cluster_command(f: &mut fmt::Formatter<'_>, command: &ClusterCommand) -> fmt::Result {
    match command {
        ClusterCommand::Compact { aged, history_bytes } => {
            write!(f, "op=compact aged={aged} history_bytes={history_bytes}")
        }
        ClusterCommand::Expire => f.write_str("op=expire"),
        ClusterCommand::SetQuota { quota_bytes: Some(quota_bytes) } => {
            write!(f, "op=set_quota quota_bytes={quota_bytes}")
        }
        ClusterCommand::SetQuota { quota_bytes: None } => f.write_str("op=set_quota quota_bytes=none"),
    }
}

#[cfg(test)]
mod tests {
    use kv_store::{ClientId, Principal, Stamp};

    use super::*;

    fn shown(command: Command) -> String {
        let session = SessionHeader {
            client: ClientId(0x0123_4567_89ab_cdef),
            birth: Stamp(1),
            sequence: 7,
            lowest_unanswered: 7,
            deadline: Stamp(2),
        };
        CommandText(&Envelope { session, principal: Principal::nobody(), command }.encode()).to_string()
    }

    #[test]
    fn every_command_is_one_line_of_words() {
        let bytes = Bytes::from_static;
        let long = Bytes::from(vec![b'x'; 100]);
        let table = [
            (
                Command::Set { key: bytes(b"a"), value: bytes(b"\n"), if_absent: true },
                "op=set key=\"a\" value=\"\\n\" if_absent=true".to_owned(),
            ),
            (
                Command::Set { key: bytes(b"a"), value: long, if_absent: false },
                format!("op=set key=\"a\" value=\"{}\" value_bytes=100 if_absent=false", "x".repeat(64)),
            ),
            (Command::Delete { key: bytes(b"a b") }, "op=del key=\"a b\"".to_owned()),
            (Command::DeletePrefix { prefix: bytes(b"") }, "op=del prefix=\"\"".to_owned()),
            (
                Command::CompareAndSwap { key: bytes(b"k"), expected: bytes(b"1"), new: bytes(b"2") },
                "op=cas key=\"k\" expected=\"1\" new=\"2\"".to_owned(),
            ),
            (Command::Increment { key: bytes(b"n"), by: -5 }, "op=incr key=\"n\" by=-5".to_owned()),
            (Command::Transact(Transaction::default()), "op=txn comparisons=0 then=0 else=0".to_owned()),
            (
                Command::SetLeased {
                    key: bytes(b"a"),
                    value: bytes(b"1"),
                    if_absent: false,
                    lease: LeaseChoice::Own { ttl_ms: 300 },
                },
                "op=set key=\"a\" value=\"1\" if_absent=false ttl_ms=300".to_owned(),
            ),
            (Command::GrantLease { ttl_ms: 300 }, "op=lease_grant ttl_ms=300".to_owned()),
        ];
        for (command, words) in table {
            assert_eq!(shown(command), format!("client=01234567 sequence=7 {words}"));
        }
        let compact = ClusterCommand::Compact { aged: kv_store::Revision(7), history_bytes: 9 };
        for (command, words) in [
            (compact, "op=compact aged=7 history_bytes=9"),
            (ClusterCommand::Expire, "op=expire"),
            (ClusterCommand::SetQuota { quota_bytes: Some(5) }, "op=set_quota quota_bytes=5"),
        ] {
            assert_eq!(CommandText(&command.encode()).to_string(), words);
        }
        let unreadable = CommandText(&bytes(b"\xffrest")).to_string();
        assert!(
            unreadable.starts_with("op=unreadable why=\"") && unreadable.ends_with("payload=\"\\xffrest\""),
            "{unreadable}"
        );
    }
}
