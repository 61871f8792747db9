//! The commands on a single key: `get`, `set`, `touch`, `cas` and `incr`.

use std::io::Read as _;

use bytes::Bytes;
use kv_client::{
    Compare, Expiry, Item, Keys, LeaseChoice, Op, Put, PutLease, Refusal, Revision, SetOptions, Test, Txn,
};
use kv_store::MAX_VALUE_BYTES;
use kv_store::ops::MAX_PUT_BYTES;

use crate::arguments::{Arguments, lease_id, number, time_to_live};
use crate::error::{CommandError, FailureKind};
use crate::hints;
use crate::output::escape::is_plain_text;
use crate::output::expiry::{expiry_fields, expiry_text};
use crate::output::json::{Json, bytes_field, joined, json};
use crate::output::text::{Text, tabbed};
use crate::output::{Report, Sink};
use crate::redis_data;
use crate::server_texts::{Meaning, says};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Mode, Parsed, Spec};
use crate::words::{printable, quote};

pub(crate) const REVISION: FlagSpec = FlagSpec::valued("--rev", "R", "read at revision R; --read is ignored");
const TTL: FlagSpec = FlagSpec::valued("--ttl", "TIME", "expire the key after TIME (500ms, 10s, 1h)");
const LEASE: FlagSpec = FlagSpec::valued("--lease", "ID", "attach the key to an existing lease");

pub(crate) const COMMANDS: &[Spec] = &[
    Spec {
        name: "set",
        aliases: &["put"],
        usage: "KEY VALUE [--if-absent] [--ttl TIME] [--lease ID] [--keep-lease]",
        summary: "set the value of a key",
        words: (2, 2),
        flags: &[
            FlagSpec::switch("--if-absent", "only if the key does not exist; exit code 1 if it does"),
            TTL,
            LEASE,
            FlagSpec::switch("--keep-lease", "keep the key's lease or TTL; exit code 1 if the key does not exist"),
        ],
        unlisted_flags: &[("--large", FlagSpec::switch("--large", ""))],
        notes: "Without --ttl, --lease or --keep-lease, the key does not expire, even if it did before.\n\
                The value `-` is read from standard input; put `--` before a literal dash.",
        examples: &[
            "set config/color green",
            "set greeting 'hello world'",
            "set job/7 taken --ttl 10s",
            "set lock me --if-absent",
            "set k -- -",
        ],
        writes: true,
        parse: Set::parse,
    },
    Spec {
        name: "get",
        usage: "KEY [--rev R] [--raw]",
        summary: "print a key's value",
        words: (1, 1),
        flags: &[FlagSpec::switch("--raw", "print the raw value, without a newline"), REVISION],
        notes: "Exit code 1 if the key does not exist, or did not exist at revision R.",
        examples: &["get config/color", "get config/color --rev 12", "get image --raw"],
        parse: Get::parse,
        ..Spec::DEFAULT
    },
    Spec {
        name: "touch",
        usage: "KEY [--ttl TIME] [--lease ID] [--no-lease]",
        summary: "write a key again with the same value, to change its expiry",
        words: (1, 1),
        flags: &[TTL, LEASE, FlagSpec::switch("--no-lease", "the key no longer expires")],
        notes: "Without a flag the key keeps its lease or TTL too, and only its revision changes.\n\
                Exit code 1 if the key does not exist.",
        examples: &["touch job/7 --ttl 10s", "touch job/7 --no-lease"],
        writes: true,
        parse: Touch::parse,
        ..Spec::DEFAULT
    },
    Spec {
        name: "cas",
        usage: "KEY EXPECTED NEW",
        summary: "set a key to NEW if its value is EXPECTED",
        words: (3, 3),
        notes: "Exit code 1 if the value differs or the key does not exist.",
        examples: &["cas config/color green blue"],
        writes: true,
        parse: CompareAndSwap::parse,
        ..Spec::DEFAULT
    },
    Spec {
        name: "incr",
        usage: "KEY [BY]",
        summary: "add BY (default 1) to an integer",
        words: (1, 2),
        notes: "A missing key counts as 0. BY may be negative.",
        examples: &["incr visits", "incr visits 10", "incr stock -3"],
        writes: true,
        parse: Increment::parse,
        ..Spec::DEFAULT
    },
];

// --- get -------------------------------------------------------------------------------------------------------------

pub(crate) const RAW_RUNS_ALONE: &str =
    "--raw prints no newline before the next result; run `raftctl get KEY --raw` on its own";

#[derive(Clone, Debug)]
pub(crate) struct Get {
    pub(crate) key: Vec<u8>,
    pub(crate) revision: Option<u64>,
    pub(crate) raw: bool,
}

impl Get {
    fn parse(arguments: &Arguments) -> Parsed {
        Ok(Box::new(Self { key: arguments.key()?, revision: arguments.revision()?, raw: arguments.has("--raw") }))
    }
}

impl Command for Get {
    type Report = Got;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Got, CommandError> {
        let (client, key) = (session.client(), self.key.clone());
        let (got, details) = match self.revision {
            // The history has no expiries.
            Some(revision) => (client.get_at(key.clone(), Revision(revision)).await?, None),
            None => client.get_with_expiry(key.clone(), session.reads()).await.map(|got| (got.found, got.details))?,
        };
        let expiry = details.and_then(|details| *details.expiries.first()?);

        if got.item.is_none() {
            hints::note_pattern(sink, "scan", &key);
            redis_data::note_empty(session, sink, "get").await;
        }

        Ok(Got { key, found: got.item.map(Value::of), expiry, revision: got.revision.0, raw: self.raw })
    }

    fn mode(&self) -> Mode {
        if self.raw { Mode::Alone(RAW_RUNS_ALONE) } else { Mode::Ordinary }
    }
}

/// A value and its metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Value {
    /// The bytes.
    pub value: Vec<u8>,
    /// The revision that created the key.
    pub create_revision: u64,
    /// The revision that last changed it.
    pub mod_revision: u64,
    /// The number of writes since it was created, that one included.
    pub version: u64,
}

impl Value {
    pub(super) fn of(Item { value, create_revision, mod_revision, version, .. }: Item) -> Self {
        Self { value: value.into(), create_revision: create_revision.0, mod_revision: mod_revision.0, version }
    }
}

pub(crate) struct Got {
    pub(crate) key: Vec<u8>,
    pub(crate) found: Option<Value>,
    pub(crate) expiry: Option<Expiry>,
    pub(crate) revision: u64,
    pub(crate) raw: bool,
}

impl Report for Got {
    fn text(&self, is_terminal: bool) -> Text {
        match (&self.found, self.raw) {
            (Some(found), true) => Text::out(found.value.clone()),
            (None, true) => Text::default(),
            (Some(found), false) => {
                let out = tabbed([&*found.value], is_terminal);
                let is_escaped = out.strip_suffix(b"\n") != Some(&found.value);

                // A pipe gets only the value.
                let mut notes = Vec::from_iter(self.expiry.filter(|_| is_terminal).map(expiry_text));
                if is_escaped && is_plain_text(&found.value) {
                    notes.push("shown with escapes; --raw shows it as stored".to_owned());
                }
                Text { out, note: notes.join("\n") }
            }
            (None, false) => Text::note(format!("not found: {}", quote(&self.key))),
        }
    }

    fn json(&self) -> Json {
        joined([
            json!({"ok": true, "op": "get"}),
            found_fields(&self.key, self.found.as_ref()),
            json!({"revision": self.revision}),
            expiry_fields(self.expiry),
        ])
    }

    fn is_negative(&self) -> bool {
        self.found.is_none()
    }

    fn is_always_text(&self) -> bool {
        self.raw
    }
}

pub(super) fn found_fields(key: &[u8], found: Option<&Value>) -> Json {
    let value = found.map_or(Json::Null, |found| {
        let Value { value, create_revision, mod_revision, version } = found;
        let revisions = json!({"create_revision": create_revision, "mod_revision": mod_revision, "version": version});
        joined([bytes_field("value", value), revisions])
    });
    joined([json!({"found": found.is_some()}), bytes_field("key", key), value])
}

// --- set and touch ---------------------------------------------------------------------------------------------------

pub(crate) const STANDARD_INPUT_RUNS_ALONE: &str = "`set KEY -` reads standard input, which carries the commands here; \
    run `raftctl set KEY -` on its own, or write `set KEY -- -` to store a dash";

/// The source of the value of a `set`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ValueSource {
    /// The command line.
    Given(Vec<u8>),
    /// Standard input, to its end: `set KEY -`.
    StandardInput,
}

#[derive(Clone, Debug)]
pub(crate) struct Set {
    pub(crate) key: Vec<u8>,
    pub(crate) value: ValueSource,
    pub(crate) if_absent: bool,
    pub(crate) lease: Option<LeaseChoice>,
    pub(crate) keeps_lease: bool,
}

impl Set {
    fn parse(arguments: &Arguments) -> Parsed {
        arguments.at_most_one_of(&["--if-absent", "--keep-lease"])?;

        let value = match arguments.is_dash(1) {
            true => ValueSource::StandardInput,
            false => ValueSource::Given(arguments.required(1).to_vec()),
        };

        Ok(Box::new(Self {
            key: arguments.key()?,
            value,
            if_absent: arguments.has("--if-absent"),
            lease: new_lease(arguments)?,
            keeps_lease: arguments.has("--keep-lease"),
        }))
    }
}

impl Command for Set {
    type Report = Written;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Written, CommandError> {
        let Self { if_absent, lease, keeps_lease, .. } = *self;
        let key = Bytes::from(self.key.clone());
        let value = match &self.value {
            ValueSource::Given(value) => Bytes::from(value.clone()),
            ValueSource::StandardInput => read_standard_input()?,
        };

        if keeps_lease {
            return put_existing("set", session, Put { key, value: Some(value), lease: PutLease::Keep }).await;
        }

        let has_large_value = is_large(&value);
        let written = session.client().set_with(key, value, SetOptions { if_absent, lease }).await;
        let written = written.map_err(|error| write_error(error, has_large_value))?;

        Ok(Written { op: "set", set: written.result, needs_key: false, revision: written.revision.0 })
    }

    fn mode(&self) -> Mode {
        match self.value {
            ValueSource::Given(_) => Mode::Ordinary,
            ValueSource::StandardInput => Mode::Alone(STANDARD_INPUT_RUNS_ALONE),
        }
    }
}

#[derive(Debug)]
struct Touch {
    key: Bytes,
    lease: PutLease,
}

impl Touch {
    fn parse(arguments: &Arguments) -> Parsed {
        let lease = match new_lease(arguments)? {
            Some(LeaseChoice::Own { ttl_ms }) => PutLease::Own { ttl_ms },
            Some(LeaseChoice::Granted(id)) => PutLease::Granted(id),
            None if arguments.has("--no-lease") => PutLease::None,
            None => PutLease::Keep,
        };
        Ok(Box::new(Self { key: arguments.key()?.into(), lease }))
    }
}

impl Command for Touch {
    type Report = Written;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Written, CommandError> {
        put_existing("touch", session, Put { key: self.key.clone(), value: None, lease: self.lease }).await
    }
}

/// Parses `--ttl` or `--lease`.
fn new_lease(arguments: &Arguments) -> Result<Option<LeaseChoice>, String> {
    arguments.at_most_one_of(&["--ttl", "--lease", "--keep-lease", "--no-lease"])?;
    Ok(match (arguments.value("--ttl"), arguments.value("--lease")) {
        (Some(ttl), _) => Some(LeaseChoice::Own { ttl_ms: time_to_live(ttl)? }),
        (None, Some(id)) => Some(LeaseChoice::Granted(lease_id(id)?)),
        (None, None) => None,
    })
}

fn read_standard_input() -> Result<Bytes, CommandError> {
    let mut value = Vec::new();
    let read = std::io::stdin().lock().take(MAX_PUT_BYTES as u64 + 1).read_to_end(&mut value);
    read.map_err(|error| CommandError::usage(format!("cannot read standard input: {error}")))?;

    if value.len() > MAX_PUT_BYTES {
        let message = format!("standard input is longer than the limit of {MAX_PUT_BYTES} bytes");
        return Err(CommandError::new(FailureKind::TooLarge, message));
    }

    Ok(value.into())
}

/// Writes a key that keeps its value or its lease. The store would refuse that for an absent key; the condition makes it a
/// negative result instead.
async fn put_existing(op: &'static str, session: &Session, put: Put) -> Result<Written, CommandError> {
    let compares = vec![Compare::new(Keys::Key(put.key.clone()), Test::Present)];
    let done = session.client().txn(Txn { compares, then: vec![Op::Put(put)], ..Txn::default() }).await?;
    Ok(Written { op, set: done.succeeded, needs_key: true, revision: done.revision.0 })
}

/// Whether `value` is too large for the plain requests.
pub(super) const fn is_large(value: &[u8]) -> bool {
    value.len() > MAX_VALUE_BYTES
}

/// Whether the cluster is too old for the request.
pub(super) fn is_unsupported(error: &kv_client::Error) -> bool {
    error.refusal() == Some(&Refusal::Unreadable) || says(&error.to_string(), Meaning::LevelTooLow)
}

/// Explains the error of a cluster that is too old for a large value. The user has not asked for a new feature, so the server's
/// message alone would be puzzling.
pub(super) fn write_error(error: kv_client::Error, has_large_value: bool) -> CommandError {
    let is_too_old = has_large_value && is_unsupported(&error);
    let mut error = CommandError::from(error);
    if is_too_old {
        error.message = format!("this cluster does not support values over 1 MiB yet: {}", error.message);
    }
    error
}

pub(crate) struct Written {
    pub(crate) op: &'static str,
    pub(crate) set: bool,
    /// Whether the write required the key to exist, instead of requiring it to be absent.
    pub(crate) needs_key: bool,
    pub(crate) revision: u64,
}

impl Report for Written {
    fn text(&self, _: bool) -> Text {
        let outcome = match (self.set, self.needs_key) {
            (true, _) => "set,",
            (false, true) => "not set: the key does not exist;",
            (false, false) => "not set: the key exists;",
        };
        Text::line(format!("{outcome} revision {}", self.revision))
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": self.op, "set": self.set, "revision": self.revision})
    }

    fn is_negative(&self) -> bool {
        !self.set
    }
}

// --- cas -------------------------------------------------------------------------------------------------------------

#[derive(Clone, Debug)]
pub(crate) struct CompareAndSwap {
    pub(crate) key: Vec<u8>,
    pub(crate) expected: Vec<u8>,
    pub(crate) new: Vec<u8>,
}

impl CompareAndSwap {
    fn parse(arguments: &Arguments) -> Parsed {
        let (expected, new) = (arguments.required(1).to_vec(), arguments.required(2).to_vec());
        Ok(Box::new(Self { key: arguments.key()?, expected, new }))
    }
}

impl Command for CompareAndSwap {
    type Report = Swapped;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Swapped, CommandError> {
        let Self { key, expected, new } = self.clone();
        let written = session.client().compare_and_swap(key, expected, new).await;
        let written = written.map_err(|error| write_error(error, is_large(&self.expected) || is_large(&self.new)))?;
        Ok(Swapped { swapped: written.result, revision: written.revision.0 })
    }
}

pub(crate) struct Swapped {
    pub(crate) swapped: bool,
    pub(crate) revision: u64,
}

impl Report for Swapped {
    fn text(&self, _: bool) -> Text {
        let outcome = if self.swapped { "swapped," } else { "not swapped: the value differs;" };
        Text::line(format!("{outcome} revision {}", self.revision))
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "cas", "swapped": self.swapped, "revision": self.revision})
    }

    fn is_negative(&self) -> bool {
        !self.swapped
    }
}

// --- incr ------------------------------------------------------------------------------------------------------------

#[derive(Clone, Debug)]
pub(crate) struct Increment {
    pub(crate) key: Vec<u8>,
    pub(crate) by: i64,
}

impl Increment {
    fn parse(arguments: &Arguments) -> Parsed {
        let by = arguments.word(1).unwrap_or(b"1");
        let by = number(by).ok_or_else(|| format!("invalid BY {}: expected a 64-bit integer", printable(by)))?;
        Ok(Box::new(Self { key: arguments.key()?, by }))
    }
}

impl Command for Increment {
    type Report = Incremented;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Incremented, CommandError> {
        let written = session.client().increment(self.key.clone(), self.by).await?;
        Ok(Incremented { value: written.result, revision: written.revision.0 })
    }
}

pub(crate) struct Incremented {
    pub(crate) value: i64,
    pub(crate) revision: u64,
}

impl Report for Incremented {
    fn text(&self, _: bool) -> Text {
        Text::line(self.value.to_string())
    }

    fn json(&self) -> Json {
        joined([json!({"ok": true}), increment_fields(self.value), json!({"revision": self.revision})])
    }
}

/// Many JSON readers round numbers beyond 2^53, so the exact value is also given as a string.
pub(super) fn increment_fields(value: i64) -> Json {
    json!({"op": "incr", "value": value, "value_str": value.to_string()})
}

#[cfg(test)]
mod tests;
