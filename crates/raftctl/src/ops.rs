//! The forms of commands that need the store's [operations](kv_store::ops), and their answers.
//!
//! Whatever the first release understood is no such form, so that it still works with servers of that release.

use std::time::Duration;

use bytes::Bytes;
use kv_client::{KeyChange, Keys, KeysWatchRequest, LeaseId, LeaseInfo, PutLease, Revision, Txn};

use crate::answer::Step;
use crate::arguments::{Arguments, keys_within, lease_id, time_to_live};
use crate::command::ValueSource;
use crate::failure::Exit;
use crate::txn::{self, Parsed};
use crate::words::printable;

pub(crate) const DELETE_USAGE: &str = "KEY | --prefix P | --all | --from KEY [--to END]";
pub(crate) const LEASE_USAGE: &str = "grant TTL [--id ID] | keep-alive ID | revoke ID | list | show ID [--keys]";
pub(crate) const EXPECTED_WATCH: &str = "expected watch KEY | --prefix P | --from-key KEY [--to END]";

/// A valid command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum OpsRequest {
    /// `set --keep-lease`, `set --large`; without a value, `touch`.
    Set { key: Bytes, value: Option<ValueSource>, lease: PutLease, if_absent: bool },
    /// `del --from`
    Delete(Keys),
    /// `scan --to`
    Scan { keys: Keys, limit: u64, keys_only: bool, at: Option<Revision> },
    /// `count`
    Count { keys: Keys, at: Option<Revision> },
    /// `txn`
    Transact(Txn),
    /// `watch --from-key`, `watch --full`
    Watch { request: KeysWatchRequest, count: Option<u64>, is_full: bool },
    /// `lease grant --id`
    GrantLease { id: LeaseId, ttl: Duration },
    /// `lease show`
    ShowLease { id: LeaseId, with_keys: bool },
    /// `compact`
    Compact(Revision),
}

/// An answer that no released one fits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum OpsReply {
    /// `touch`, `set --keep-lease`. Both need the key to exist.
    Kept { op: &'static str, set: bool, revision: u64 },
    /// `count`
    Counted { count: u64, revision: u64 },
    /// `txn`
    Transacted { succeeded: bool, results: Vec<OpStep>, revision: u64 },
    /// An event of `watch --full`.
    Change(Box<KeyChange>),
    /// `lease show`
    Lease { lease: LeaseInfo, keys: Option<Vec<Bytes>>, revision: u64 },
    /// `compact`
    Compacted { oldest: u64, revision: u64 },
}

/// The result of one operation of a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum OpStep {
    /// `get`, `set`, `del`, `scan`
    Released(Step),
    /// A `get` after the transaction has read as much as it may.
    Unread { key: Bytes },
    /// `touch`
    Touched,
    /// `incr`
    Incremented(i64),
    /// `count`; with `more` the transaction has visited as many keys as it may.
    Counted { count: u64, more: bool },
    /// A nested transaction.
    Nested { succeeded: bool, results: Vec<Self> },
}

impl OpsRequest {
    /// Parses the command `name`; `None` if it is no such form. The number of arguments is already checked.
    pub(crate) fn parse(name: &str, arguments: &Arguments) -> Result<Option<Self>, String> {
        let has_any = |flags: &[&str]| flags.iter().any(|flag| arguments.has(flag));
        let word = arguments.word(0).unwrap_or_default();
        let listed = || keys_within(word, arguments.value("--from"), arguments.value("--to"));
        Ok(Some(match name {
            "set" if has_any(&["--keep-lease", "--large"]) => set(arguments, Some(value_source(arguments)))?,
            "touch" => set(arguments, None)?,
            "del" if has_any(&["--from", "--to"]) => delete(arguments)?,
            "scan" if arguments.has("--to") => Self::Scan {
                keys: listed()?,
                limit: arguments.number("--limit", txn::DEFAULT_SCAN_LIMIT.into(), 1, u32::MAX.into())?,
                keys_only: arguments.has("--keys"),
                at: arguments.revision()?.map(Revision),
            },
            "count" => Self::Count { keys: listed()?, at: arguments.revision()?.map(Revision) },
            "txn" => match txn::parse_any(word)? {
                Parsed::General(txn) => Self::Transact(txn),
                Parsed::Released(_) => return Ok(None),
            },
            "watch" if has_any(&["--from-key", "--to", "--full"]) => watch(arguments)?,
            "lease" if word == b"show" || has_any(&["--id", "--keys"]) => lease(arguments)?,
            "compact" => {
                let revision =
                    str::from_utf8(word).ok().and_then(|text| text.parse().ok()).filter(|number| *number > 0);
                let invalid = || format!("invalid REVISION {}: expected a number from 1 on", printable(word));
                Self::Compact(Revision(revision.ok_or_else(invalid)?))
            }
            _ => return Ok(None),
        }))
    }

    /// The name of the command.
    pub(crate) const fn op(&self) -> &'static str {
        match self {
            Self::Set { value: Some(_), .. } => "set",
            Self::Set { value: None, .. } => "touch",
            Self::Delete(_) => "del",
            Self::Scan { .. } => "scan",
            Self::Count { .. } => "count",
            Self::Transact(_) => "txn",
            Self::Watch { .. } => "watch",
            Self::GrantLease { .. } | Self::ShowLease { .. } => "lease",
            Self::Compact(_) => "compact",
        }
    }

    /// Whether its failures have the field `maybe_applied`.
    pub(crate) const fn writes(&self) -> bool {
        !matches!(self, Self::Scan { .. } | Self::Count { .. } | Self::Watch { .. })
    }
}

impl OpsReply {
    /// The exit code of a command that ends with it.
    pub(crate) const fn exit(&self) -> Exit {
        let is_negative = matches!(self, Self::Kept { set: false, .. } | Self::Transacted { succeeded: false, .. });
        if is_negative { Exit::NEGATIVE } else { Exit::DONE }
    }
}

/// The value of a `set`.
pub(crate) fn value_source(arguments: &Arguments) -> ValueSource {
    match arguments.word(1).unwrap_or_default() {
        b"-" if !arguments.is_literal(1) => ValueSource::StandardInput,
        value => ValueSource::Given(value.to_vec()),
    }
}

fn set(arguments: &Arguments, value: Option<ValueSource>) -> Result<OpsRequest, String> {
    arguments.at_most_one_of(&["--ttl", "--lease", "--keep-lease", "--no-lease"])?;
    arguments.at_most_one_of(&["--if-absent", "--keep-lease"])?;
    let keeps_lease = if value.is_some() { arguments.has("--keep-lease") } else { !arguments.has("--no-lease") };
    let lease = match (arguments.value("--ttl"), arguments.value("--lease")) {
        (Some(ttl), _) => PutLease::Own { ttl_ms: time_to_live(ttl)? },
        (None, Some(id)) => PutLease::Granted(lease_id(id)?),
        (None, None) if keeps_lease => PutLease::Keep,
        (None, None) => PutLease::None,
    };
    Ok(OpsRequest::Set { key: arguments.key()?.into(), value, lease, if_absent: arguments.has("--if-absent") })
}

fn delete(arguments: &Arguments) -> Result<OpsRequest, String> {
    let has_other_keys = arguments.word(0).is_some() || arguments.has("--prefix") || arguments.has("--all");
    match (arguments.value("--from").filter(|_| !has_other_keys), arguments.value("--to")) {
        (None, _) => Err(format!("expected del {DELETE_USAGE}")),
        // As in `--from "$FIRST"` with FIRST unset.
        (Some(b""), None) => Err("an empty --from matches every key; `del --all` deletes them".to_owned()),
        (from, to) => keys_within(b"", from, to).map(OpsRequest::Delete),
    }
}

fn watch(arguments: &Arguments) -> Result<OpsRequest, String> {
    let flag = |name| arguments.value(name);
    let keys = match (arguments.word(0), flag("--prefix"), flag("--from-key"), flag("--to")) {
        (Some(_), None, None, None) => Keys::Key(arguments.key()?.into()),
        (None, Some(prefix), None, None) => Keys::Prefix(Bytes::copy_from_slice(prefix)),
        (None, None, from @ Some(_), to) => keys_within(b"", from, to)?,
        _ => return Err(EXPECTED_WATCH.to_owned()),
    };
    let from = arguments.has("--from").then_some(Revision(arguments.number("--from", 0, 0, u64::MAX)?));
    Ok(OpsRequest::Watch {
        request: KeysWatchRequest { keys, from, previous: arguments.has("--prev") },
        count: arguments.has("--count").then_some(arguments.number("--count", 1, 1, u64::MAX)?),
        is_full: arguments.has("--full"),
    })
}

fn lease(arguments: &Arguments) -> Result<OpsRequest, String> {
    match (arguments.word(0), arguments.word(1), arguments.value("--id"), arguments.has("--keys")) {
        (Some(b"show"), Some(id), None, with_keys) => Ok(OpsRequest::ShowLease { id: lease_id(id)?, with_keys }),
        (Some(b"grant"), Some(ttl), Some(id), false) => {
            let invalid = |_| format!("invalid --id {}: expected up to 16 hexadecimal digits, not 0", printable(id));
            let ttl = Duration::from_millis(time_to_live(ttl)?);
            Ok(OpsRequest::GrantLease { id: lease_id(id).map_err(invalid)?, ttl })
        }
        _ => Err(format!("expected lease {LEASE_USAGE}")),
    }
}

#[cfg(test)]
#[path = "ops_tests.rs"]
mod tests;
