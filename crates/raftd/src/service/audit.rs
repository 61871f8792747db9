//! The audit log: who requested which change, and with what result. The node that received a request logs it with its
//! response. Values, passwords and tokens are never logged.

use std::fmt::{self, Write};
use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use kv_store::api::{Backup, BackupPart, MemberChange, RequestBody, RequestError, ResponseBody};
use kv_store::auth::AuthRequest;
use kv_store::ops::OpEnvelope;
use kv_store::{Command, Effect, Envelope, Operation, Outcome};

use crate::op_text::WriteText;
use crate::output::Quoted;

/// The longest description of a request. A longer one ends in `..`.
const MAX_TEXT_BYTES: usize = 16 << 10;

/// What is logged about a request; by default nothing.
#[derive(Clone, Debug, Default)]
pub(super) struct Audit(Option<Arc<Record>>);

#[derive(Debug)]
struct Record {
    user: Option<String>,
    address: Option<SocketAddr>,
    request: String,
}

impl Audit {
    pub(super) fn of(user: Option<&str>, address: Option<SocketAddr>, body: &RequestBody, payload: &Bytes) -> Self {
        let mut text = Bounded(String::new());
        if describe(&mut text, body, payload).is_err() {
            text.0.push_str("..");
        }
        Self((!text.0.is_empty()).then(|| Arc::new(Record { user: user.map(str::to_owned), address, request: text.0 })))
    }

    pub(super) fn log(&self, response: Result<&ResponseBody, &RequestError>) {
        let Some(Record { user, address, request }) = self.0.as_deref() else { return };
        let (result, revision, error) = match response {
            Ok(ResponseBody::Backup(Backup::Pending { .. })) => return,
            Ok(ResponseBody::Written(Ok(Outcome { revision, effect }))) => {
                let is_unmet = matches!(
                    effect,
                    Effect::Set { set: false }
                        | Effect::Swapped { swapped: false }
                        | Effect::Transacted { succeeded: false, .. }
                );
                (if is_unmet { "condition_not_met" } else { "ok" }, Some(revision.0), None)
            }
            Ok(ResponseBody::Written(Err(refusal))) => ("rejected", None, Some(refusal.to_string())),
            Ok(_) => ("ok", None, None),
            Err(error) => (if error.maybe_applied { "unknown" } else { "rejected" }, None, Some(error.to_string())),
        };
        let address = address.map(tracing::field::display);
        tracing::info!(target: "raftd::audit", user, address, result, revision, error, "audit: {request}");
    }
}

/// Writes nothing for a request that is not audited.
fn describe(text: &mut Bounded, body: &RequestBody, payload: &Bytes) -> fmt::Result {
    match body {
        RequestBody::Write => match AuthRequest::from_payload(payload) {
            Some(Ok(AuthRequest::Password { user, .. })) => write!(text, "op=login name={user:?} by=password"),
            Some(Ok(AuthRequest::Token { user, .. })) => write!(text, "op=login name={user:?} by=token"),
            Some(Ok(AuthRequest::Change { change, .. })) => write!(text, "{change}"),
            Some(_) => Ok(()),
            None => match OpEnvelope::decode(payload) {
                Some(envelope) => envelope.map_or(Ok(()), |envelope| write!(text, "{}", WriteText(&envelope.write))),
                None => Envelope::decode(payload).map_or(Ok(()), |envelope| describe_command(text, &envelope.command)),
            },
        },
        RequestBody::TransferLeadership { to: None } => write!(text, "op=leader_transfer"),
        RequestBody::TransferLeadership { to: Some(id) } => write!(text, "op=leader_transfer id={id}"),
        RequestBody::ChangeMembers { change } => match change {
            MemberChange::Add { id, address, .. } => write!(text, "op=member_add id={id} peer_address={address:?}"),
            MemberChange::Promote { id } => write!(text, "op=member_promote id={id}"),
            MemberChange::Remove { id } => write!(text, "op=member_remove id={id}"),
        },
        RequestBody::Backup { part: BackupPart::Begin { .. } | BackupPart::First { .. } } => write!(text, "op=backup"),
        RequestBody::Backup { part: BackupPart::Next(_) }
        | RequestBody::Read { .. }
        | RequestBody::ReadAt { .. }
        | RequestBody::NodeStatus
        | RequestBody::StateHash { .. }
        | RequestBody::Members
        | RequestBody::Watch { .. }
        | RequestBody::Unwatch { .. } => Ok(()),
    }
}

fn describe_command(text: &mut Bounded, command: &Command) -> fmt::Result {
    match command {
        Command::Set { key, .. } | Command::SetLeased { key, .. } => write!(text, "op=set key={}", Quoted(key)),
        Command::Delete { key } => write!(text, "op=del key={}", Quoted(key)),
        Command::DeletePrefix { prefix } => write!(text, "op=del prefix={}", Quoted(prefix)),
        Command::CompareAndSwap { key, .. } => write!(text, "op=cas key={}", Quoted(key)),
        Command::Increment { key, .. } => write!(text, "op=incr key={}", Quoted(key)),
        Command::GrantLease { ttl_ms } => write!(text, "op=lease_grant ttl_ms={ttl_ms}"),
        Command::RevokeLease { id } => write!(text, "op=lease_revoke lease={id}"),
        // It changes no key, and would drown the rest.
        Command::KeepAlive { .. } => Ok(()),
        Command::Transact(transaction) => {
            write!(text, "op=txn")?;
            for (branch, operations) in [("then", &transaction.then), ("else", &transaction.otherwise)] {
                operations.iter().try_for_each(|operation| match operation {
                    Operation::Set { key, .. } => write!(text, " {branch}_set={}", Quoted(key)),
                    Operation::Delete { key } => write!(text, " {branch}_del={}", Quoted(key)),
                    Operation::DeletePrefix { prefix } => write!(text, " {branch}_del_prefix={}", Quoted(prefix)),
                    Operation::Get { .. } | Operation::Scan { .. } => Ok(()),
                })?;
            }
            Ok(())
        }
    }
}

/// A text that fails to grow beyond [`MAX_TEXT_BYTES`].
struct Bounded(String);

impl Write for Bounded {
    fn write_str(&mut self, more: &str) -> fmt::Result {
        if self.0.len() + more.len() > MAX_TEXT_BYTES { Err(fmt::Error) } else { self.0.write_str(more) }
    }
}
