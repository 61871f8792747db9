//! Entries in words, for `raftd log` and the live view. In `raftd log`, a client is the first 8 digits of its ID:
//!
//! ```text
//! client=5b6f01c2 sequence=1 op=set key="a" value="1" if_absent=false
//! ```

use std::fmt;

use bytes::Bytes;

use super::entry::SENDER_VERSION;
use super::{LogEntry, SessionHeader};
use crate::model::{Identity, Shortened, Summary};

/// An encoded entry as one line of words.
#[derive(Debug)]
pub struct EntryText<'a>(pub &'a Bytes);

impl fmt::Display for EntryText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match LogEntry::decode(self.0) {
            Ok(LogEntry::Write { sender, envelope }) => {
                fmt_sender(f, sender.unwrap_or(Identity::ANONYMOUS))?;
                fmt_session(f, &envelope.session)?;
                envelope.write.fmt_log(f)
            }
            Ok(LogEntry::ChangeUsers { sender, session, change }) => {
                fmt_sender(f, sender)?;
                fmt_session(f, &session)?;
                change.fmt(f)
            }
            Ok(LogEntry::InitialRoot { sender, hash: _ }) => {
                fmt_sender(f, sender)?;
                f.write_str("op=auth_initialize")
            }
            Ok(LogEntry::Maintenance(command)) => command.fmt_log(f),
            Ok(LogEntry::Roster(change)) => change.fmt(f),
            // Its bytes are left out, as they may have a password hash.
            Err(error) if self.0.starts_with(&[SENDER_VERSION]) => write!(f, "op=unreadable why=\"{error}\""),
            Err(error) => write!(f, "op=unreadable why=\"{error}\" {}", Shortened { name: "payload", bytes: self.0 }),
        }
    }
}

fn fmt_sender(f: &mut fmt::Formatter<'_>, sender: Identity) -> fmt::Result {
    match sender.user_id() {
        Some(id) => write!(f, "user={id} "),
        None if sender == Identity::OWNER => f.write_str("user=owner "),
        None => Ok(()),
    }
}

fn fmt_session(f: &mut fmt::Formatter<'_>, session: &SessionHeader) -> fmt::Result {
    write!(f, "client={:08x} sequence={} ", session.client.0 >> 32, session.sequence)
}

impl LogEntry {
    /// What the live view shows of it. Of a change of users, that is nothing but its kind.
    pub fn summary(&self) -> Summary<'_> {
        match self {
            Self::Write { envelope, .. } => envelope.write.summary(),
            Self::ChangeUsers { .. } | Self::InitialRoot { .. } => Summary::named("users"),
            Self::Maintenance(command) => command.summary(),
            Self::Roster(_) => Summary::named("roster"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ClientId, ClusterCommand, Command, Envelope, LeaseChoice, Principal, Revision, Stamp, Transaction};

    fn shown(command: Command) -> String {
        let session = SessionHeader {
            client: ClientId(0x0123_4567_89ab_cdef),
            birth: Stamp(1),
            sequence: 7,
            lowest_unanswered: 7,
            deadline: Stamp(2),
        };
        EntryText(&Envelope { session, principal: Principal::nobody(), command }.encode()).to_string()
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
        let compact = ClusterCommand::Compact { aged: Revision(7), history_bytes: 9 };
        for (command, words) in [
            (compact, "op=compact aged=7 history_bytes=9"),
            (ClusterCommand::Expire, "op=expire"),
            (ClusterCommand::SetQuota { quota_bytes: Some(5) }, "op=set_quota quota_bytes=5"),
        ] {
            assert_eq!(EntryText(&command.encode()).to_string(), words);
        }
        let unreadable = EntryText(&bytes(b"\xffrest")).to_string();
        assert!(
            unreadable.starts_with("op=unreadable why=\"") && unreadable.ends_with("payload=\"\\xffrest\""),
            "{unreadable}"
        );
    }
}
