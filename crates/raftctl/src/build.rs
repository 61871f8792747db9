//! Builds commands from their arguments: one function for each row of the table. The number of arguments is already checked.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::PathBuf;
use std::time::Duration;

use kv_client::{LeaseChoice, MemberChange, Revision, WatchRequest, WatchTarget};
use raft_view::Detail;

use crate::arguments::{Arguments, duration, lease_id, time_to_live};
use crate::bench::{Mix, Plan};
use crate::command::{Command, Shell, ShellCommand};
use crate::request::{NO_COMMAND, Request};
use crate::words::printable;
use crate::{ops, record, txn};

/// Returns the request of the command `name` if there is no [`Command`] for it.
pub(crate) fn newer(name: &str, arguments: &Arguments) -> Option<Request> {
    let word = arguments.word(0);
    match name {
        "top" => top_request(arguments).ok(),
        "record" => record_request(arguments).ok(),
        "health" => Some(Request::Health),
        "del" if arguments.has("--all") && !arguments.has("--prefix") && word.is_none() => Some(Request::DeleteAll),
        "backup" if word == Some(b"-") && !arguments.is_literal(0) => Some(Request::BackupToOutput),
        _ => None,
    }
}

/// The positional argument at `place`.
fn word(arguments: &Arguments, place: usize) -> Vec<u8> {
    arguments.word(place).unwrap_or_default().to_vec()
}

pub(crate) fn get(arguments: &Arguments) -> Result<Command, String> {
    Ok(Command::Get { key: arguments.key()?, revision: arguments.revision()?, raw: arguments.has("--raw") })
}

pub(crate) fn set(arguments: &Arguments) -> Result<Command, String> {
    let value = ops::value_source(arguments);
    let lease = match (arguments.value("--ttl"), arguments.value("--lease")) {
        (Some(_), Some(_)) => return Err("pass either --ttl or --lease, not both".to_owned()),
        (Some(ttl), None) => Some(LeaseChoice::Own { ttl_ms: time_to_live(ttl)? }),
        (None, Some(id)) => Some(LeaseChoice::Granted(lease_id(id)?)),
        (None, None) => None,
    };
    Ok(Command::Set { key: arguments.key()?, value, if_absent: arguments.has("--if-absent"), lease })
}

pub(crate) fn transaction(arguments: &Arguments) -> Result<Command, String> {
    txn::parse(&word(arguments, 0)).map(Command::Transact)
}

pub(crate) fn watch(arguments: &Arguments) -> Result<Command, String> {
    let target = match (arguments.word(0), arguments.value("--prefix")) {
        (Some(_), None) => WatchTarget::Key(arguments.key()?.into()),
        (None, Some(prefix)) => WatchTarget::Prefix(prefix.to_vec().into()),
        (Some(_), Some(_)) | (None, None) => {
            return Err(ops::EXPECTED_WATCH.to_owned());
        }
    };
    let from = arguments.number("--from", 0, 0, u64::MAX)?;
    let count = arguments.number("--count", 1, 1, u64::MAX)?;
    let from = arguments.has("--from").then_some(Revision(from));
    Ok(Command::Watch {
        request: WatchRequest { target, from, previous: arguments.has("--prev") },
        count: arguments.has("--count").then_some(count),
    })
}

pub(crate) fn lease(arguments: &Arguments) -> Result<Command, String> {
    Ok(match (arguments.word(0), arguments.word(1)) {
        (Some(b"grant"), Some(ttl)) => Command::GrantLease { ttl: Duration::from_millis(time_to_live(ttl)?) },
        (Some(b"keep-alive"), Some(id)) => Command::KeepAlive { id: lease_id(id)? },
        (Some(b"revoke"), Some(id)) => Command::RevokeLease { id: lease_id(id)? },
        (Some(b"list"), None) => Command::Leases,
        (_, _) => return Err(format!("expected lease {}", ops::LEASE_USAGE)),
    })
}

pub(crate) fn delete(arguments: &Arguments) -> Result<Command, String> {
    match (arguments.word(0), arguments.value("--prefix"), arguments.has("--all")) {
        (Some(_), None, false) => Ok(Command::Delete { key: arguments.key()? }),
        (None, Some(prefix), false) => Ok(Command::DeletePrefix { prefix: prefix.to_vec() }),
        (None, None, true) => Ok(Request::DeleteAll.into()),
        (_, _, _) => Err(format!("expected del {}", ops::DELETE_USAGE)),
    }
}

pub(crate) fn compare_and_swap(arguments: &Arguments) -> Result<Command, String> {
    Ok(Command::CompareAndSwap { key: arguments.key()?, expected: word(arguments, 1), new: word(arguments, 2) })
}

pub(crate) fn increment(arguments: &Arguments) -> Result<Command, String> {
    let by = match arguments.word(1) {
        None => 1,
        Some(text) => std::str::from_utf8(text)
            .ok()
            .and_then(|text| text.parse().ok())
            .ok_or_else(|| format!("invalid BY {}: expected a 64-bit integer", printable(text)))?,
    };
    Ok(Command::Increment { key: arguments.key()?, by })
}

pub(crate) fn scan(arguments: &Arguments) -> Result<Command, String> {
    let limit = arguments.number("--limit", txn::DEFAULT_SCAN_LIMIT.into(), 1, u64::from(u32::MAX))?;
    Ok(Command::Scan {
        prefix: word(arguments, 0),
        from: arguments.value("--from").map(<[u8]>::to_vec),
        limit: u32::try_from(limit).unwrap_or(u32::MAX),
        keys_only: arguments.has("--keys"),
        revision: arguments.revision()?,
    })
}

pub(crate) fn status(_: &Arguments) -> Result<Command, String> {
    Ok(Command::Status)
}

pub(crate) fn health(_: &Arguments) -> Result<Command, String> {
    Ok(Request::Health.into())
}

pub(crate) fn top(arguments: &Arguments) -> Result<Command, String> {
    top_request(arguments).map(Command::from)
}

fn top_request(arguments: &Arguments) -> Result<Request, String> {
    let text = arguments.value("--interval").unwrap_or(b"1s");
    // Nodes renew their statistics about four times a second.
    let valid = Duration::from_millis(500)..=Duration::from_secs(3_600);
    let interval = str::from_utf8(text).ok().and_then(duration).filter(|interval| valid.contains(interval));
    let interval = interval.ok_or_else(|| format!("invalid --interval {}: expected 500ms to 1h", printable(text)))?;
    let count = arguments.has("--count").then_some(arguments.number("--count", 1, 1, u64::MAX)?);
    Ok(Request::Top { interval, count })
}

pub(crate) fn leader(arguments: &Arguments) -> Result<Command, String> {
    if arguments.word(0) != Some(b"transfer") {
        return Err("expected leader transfer [ID]".to_owned());
    }
    Ok(Command::TransferLeadership { to: arguments.word(1).map(node_id).transpose()? })
}

fn node_id(text: &[u8]) -> Result<u64, String> {
    let id = std::str::from_utf8(text).ok().and_then(|text| text.parse().ok()).filter(|id| *id > 0);
    id.ok_or_else(|| format!("invalid node ID {}: expected one that `status` lists", printable(text)))
}

pub(crate) fn member(arguments: &Arguments) -> Result<Command, String> {
    let change = match (arguments.word(0), arguments.word(1)) {
        (Some(b"list"), None) => None,
        (Some(b"add"), Some(member)) => {
            let (id, address) = new_member(member)?;
            Some(MemberChange::Add { id, address, becomes_voter: arguments.has("--wait") })
        }
        (Some(b"promote"), Some(id)) => Some(MemberChange::Promote { id: node_id(id)? }),
        (Some(b"remove"), Some(id)) => Some(MemberChange::Remove { id: node_id(id)? }),
        (_, _) => return Err("expected member list | add ID=HOST:PORT [--wait] | promote ID | remove ID".to_owned()),
    };
    if arguments.has("--wait") && !matches!(change, Some(MemberChange::Add { .. })) {
        return Err("--wait is a flag of `member add`".to_owned());
    }
    Ok(change.map_or(Command::Members, |change| Command::ChangeMembers { change }))
}

/// Parses `ID=HOST:PORT`.
fn new_member(text: &[u8]) -> Result<(u64, String), String> {
    let wrong = || format!("invalid member {}: expected ID=HOST:PORT, as in 4=10.0.0.4:7001", printable(text));
    let (id, address) = std::str::from_utf8(text).ok().and_then(|text| text.split_once('=')).ok_or_else(wrong)?;
    kv_client::host_of(address).ok_or_else(wrong)?;
    Ok((node_id(id.as_bytes())?, address.to_owned()))
}

pub(crate) fn no_command(_: &Arguments) -> Result<Command, String> {
    Err(NO_COMMAND.to_owned())
}

pub(crate) fn hash(arguments: &Arguments) -> Result<Command, String> {
    Ok(Command::Hash { revision: arguments.revision()? })
}

pub(crate) fn backup(arguments: &Arguments) -> Result<Command, String> {
    Ok(Command::Backup { file: new_file(arguments)? })
}

pub(crate) fn record(arguments: &Arguments) -> Result<Command, String> {
    record_request(arguments).map(Command::from)
}

fn record_request(arguments: &Arguments) -> Result<Request, String> {
    if arguments.word(0) == Some(b"-") && !arguments.is_literal(0) {
        return Err("a recording is not written to standard output; name a file, such as election.html".to_owned());
    }
    let length = Duration::from_secs(arguments.number("--seconds", 10, 1, 600)?);
    let detail = if arguments.has("--values") { Detail::Values } else { Detail::Keys };
    Ok(Request::Record(record::Plan { file: new_file(arguments)?, length, detail }))
}

/// The file to create, which is the first positional argument.
fn new_file(arguments: &Arguments) -> Result<PathBuf, String> {
    let file = PathBuf::from(OsString::from_vec(word(arguments, 0)));
    if file.file_name().is_none() {
        return Err("invalid FILE: expected the name of a file that does not exist".to_owned());
    }
    Ok(file)
}

pub(crate) fn bench(arguments: &Arguments) -> Result<Command, String> {
    let size = |name, default, least, most| arguments.number(name, default, least, most).map(narrow);
    let clients = size("--clients", 1, 1, 10_000)?;
    Ok(Command::Bench(Plan {
        clients,
        connections: size("--connections", 1, 1, 1_000)?.min(clients),
        operations: arguments.number("--ops", 10_000, 1, 1_000_000_000)?,
        key_bytes: size("--key-size", 16, 7, 4_096)?,
        value_bytes: size("--value-size", 128, 0, 1 << 20)?,
        mix: arguments.value("--mix").map_or(Ok(Mix::default()), Mix::parse)?,
    }))
}

/// The maximum values above fit into 32 bits.
fn narrow(number: u64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

pub(crate) fn completions(arguments: &Arguments) -> Result<Command, String> {
    let shell = match word(arguments, 0).as_slice() {
        b"bash" => Shell::Bash,
        b"zsh" => Shell::Zsh,
        b"fish" => Shell::Fish,
        other => return Err(format!("invalid shell {}: expected bash, zsh or fish", printable(other))),
    };
    Ok(Command::Completions { shell })
}

pub(crate) fn timing(arguments: &Arguments) -> Result<Command, String> {
    match word(arguments, 0).as_slice() {
        b"on" => Ok(Command::Shell(ShellCommand::Timing { on: true })),
        b"off" => Ok(Command::Shell(ShellCommand::Timing { on: false })),
        other => Err(format!("invalid argument {}: expected `timing on` or `timing off`", printable(other))),
    }
}

#[expect(clippy::unnecessary_wraps, reason = "a `Build` function")]
pub(crate) fn unwatch(_: &Arguments) -> Result<Command, String> {
    Ok(Command::Shell(ShellCommand::Unwatch))
}

#[expect(clippy::unnecessary_wraps, reason = "a `Build` function")]
pub(crate) fn exit(_: &Arguments) -> Result<Command, String> {
    Ok(Command::Shell(ShellCommand::Exit))
}
