//! The commands that write a single key: `set`, `touch`, `cas` and `incr`.

use std::fs::File;
use std::io::{self, Read};

use bytes::Bytes;
use kv_client::{Compare, Keys, LeaseChoice, Op, Put, PutLease, Refusal, SetOptions, Test, Txn};
use kv_store::MAX_VALUE_BYTES;
use kv_store::ops::MAX_PUT_BYTES;

use crate::arguments::{Arguments, lease_id, number, time_to_live};
use crate::error::{CommandError, FailureKind};
use crate::output::json::{Json, joined, json};
use crate::output::text::Text;
use crate::output::{Report, Sink};
use crate::server_texts::{Meaning, says};
use crate::session::Session;
use crate::source::{Source, off_thread};
use crate::spec::{Command, FlagSpec, Mode, Parsed, Spec};
use crate::words::printable;

pub(crate) const REVISION: FlagSpec = FlagSpec::valued("--rev", "R", "read at revision R; --read is ignored");
const TTL: FlagSpec = FlagSpec::valued("--ttl", "TIME", "expire the key after TIME (500ms, 10s, 1h)");
const LEASE: FlagSpec = FlagSpec::valued("--lease", "ID", "attach the key to an existing lease");

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "set",
    aliases: &["put"],
    usage: "KEY VALUE [--if-absent] [--ttl TIME] [--lease ID] [--keep-lease]",
    summary: "set the value of a key",
    words: (1, 2),
    flags: &[
        FlagSpec::switch("--if-absent", "only if the key does not exist; exit code 1 if it does"),
        TTL,
        LEASE,
        FlagSpec::switch("--keep-lease", "keep the key's lease or TTL; exit code 1 if the key does not exist"),
        FlagSpec::valued("--file", "FILE", "instead of VALUE: the bytes of this file"),
    ],
    unlisted_flags: &[("--large", FlagSpec::switch("--large", ""))],
    notes: "Without --ttl, --lease or --keep-lease, the key does not expire, even if it did before.\n\
                The value `-` is read from standard input; put `--` before a literal dash.",
    examples: &[
        "set config/color green",
        "set greeting 'hello world'",
        "set config/dev --file dev.json",
        "set job/7 taken --ttl 10s",
        "set lock me --if-absent",
        "set k -- -",
    ],
    writes: true,
    parse: Set::parse,
}];

/// `help` lists these after the commands that a newcomer needs first.
pub(crate) const UPDATES: &[Spec] = &[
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

// --- set and touch ---------------------------------------------------------------------------------------------------

pub(crate) const STANDARD_INPUT_RUNS_ALONE: &str = "`set KEY -` reads standard input, which carries the commands here; \
    run `raftctl set KEY -` on its own, or write `set KEY -- -` to store a dash";

/// The source of the value of a `set`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ValueSource {
    /// The command line.
    Given(Vec<u8>),
    /// A file, or standard input to its end.
    Read(Source),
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

        let value = match (arguments.word(1), arguments.value("--file")) {
            (Some(_), Some(_)) => return Err("pass either VALUE or --file, not both".to_owned()),
            (None, None) => return Err("missing argument; expected set KEY VALUE, or set KEY --file FILE".to_owned()),
            (Some(value), None) if !arguments.is_dash(1) => ValueSource::Given(value.to_vec()),
            (Some(_), None) | (None, Some(b"-")) => ValueSource::Read(Source::StandardInput),
            (None, Some(name)) => ValueSource::Read(Source::file(name)?),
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
            ValueSource::Read(source) => read_value(source.clone()).await?,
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
            ValueSource::Given(_) | ValueSource::Read(Source::File(_)) => Mode::Ordinary,
            ValueSource::Read(Source::StandardInput) => Mode::Alone(STANDARD_INPUT_RUNS_ALONE),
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

/// Reads a value, byte for byte. A named pipe may block, and Ctrl-C must still work then.
pub(super) async fn read_value(source: Source) -> Result<Bytes, CommandError> {
    off_thread(move || {
        let mut value = Vec::new();
        let mut read = |input: &mut dyn Read| input.take(MAX_PUT_BYTES as u64 + 1).read_to_end(&mut value);
        let size_bytes = match &source {
            Source::File(path) => File::open(path).and_then(|mut file| read(&mut file)),
            Source::StandardInput => read(&mut io::stdin()),
        };

        if size_bytes.map_err(|error| source.error(error))? > MAX_PUT_BYTES {
            let error = source.error(format!("it is longer than the limit of {MAX_PUT_BYTES} bytes"));
            return Err(CommandError { kind: FailureKind::TooLarge, ..error });
        }
        Ok(value.into())
    })
    .await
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
