//! A command is one row and one function. The row drives dispatch, arity errors, rights, `MULTI`, scripts and `COMMAND`.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::args::{Args, leading_integer};
use crate::db::Db;
use crate::declined::equivalent_of;
use crate::error::{Error, Result};
use crate::reports::RequestKind;
use crate::response::Response;

/// A row. `S` is the server, which knows this type in turn.
#[derive(Debug)]
pub(crate) struct Command<S> {
    /// In lower case; that of a subcommand is like `client|id`.
    pub(crate) name: &'static str,
    /// The number of arguments with the name, or if it is negative the least number, as Redis states it.
    pub(crate) arity: i32,
    pub(crate) flags: u16,
    pub(crate) keys: Keys,
    pub(crate) run: Run<S>,
}

#[derive(Debug)]
pub(crate) enum Run<S> {
    Data(fn(&mut Db, &mut Args<'_>) -> Result),
    Server(fn(&mut S, &mut Args<'_>) -> Result),
    Large(fn(&mut Db, &mut Args<'_>) -> Result<Response>),
    ServerLarge(fn(&mut S, &mut Args<'_>) -> Result<Response>),
}

/// The row of a command that needs only the data.
pub(crate) const fn data<S>(
    name: &'static str,
    arity: i32,
    flags: u16,
    keys: Keys,
    run: fn(&mut Db, &mut Args<'_>) -> Result,
) -> Command<S> {
    Command { name, arity, flags, keys, run: Run::Data(run) }
}

/// The row of a command that needs the connections, the channels or the scripts.
pub(crate) const fn server<S>(
    name: &'static str,
    arity: i32,
    flags: u16,
    keys: Keys,
    run: fn(&mut S, &mut Args<'_>) -> Result,
) -> Command<S> {
    Command { name, arity, flags, keys, run: Run::Server(run) }
}

/// Like [`data`], for a command whose reply can have any number of items.
pub(crate) const fn large<S>(
    name: &'static str,
    arity: i32,
    flags: u16,
    keys: Keys,
    run: fn(&mut Db, &mut Args<'_>) -> Result<Response>,
) -> Command<S> {
    Command { name, arity, flags, keys, run: Run::Large(run) }
}

/// Like [`server`], for a command whose reply can have any number of items.
pub(crate) const fn server_large<S>(
    name: &'static str,
    arity: i32,
    flags: u16,
    keys: Keys,
    run: fn(&mut S, &mut Args<'_>) -> Result<Response>,
) -> Command<S> {
    Command { name, arity, flags, keys, run: Run::ServerLarge(run) }
}

/// It reads keys and changes none.
pub(crate) const READ: u16 = 1;
/// It may change keys.
pub(crate) const WRITE: u16 = AUDITED | 1 << 1;
/// It may add data, and is refused while the store is full.
pub(crate) const GROW: u16 = WRITE | 1 << 2;
/// It only reads some of its keys, so the right to write is checked for those that it turns out to change.
pub(crate) const SOURCES: u16 = 1 << 3;
/// It may wait for other clients.
pub(crate) const BLOCKING: u16 = 1 << 4;
/// Scripts may not call it.
pub(crate) const NO_SCRIPT: u16 = 1 << 5;
/// It is run at once even after `MULTI`.
pub(crate) const IMMEDIATE: u16 = NO_SCRIPT | 1 << 6;
/// A client may send it before it has logged in.
pub(crate) const NO_AUTH: u16 = NO_SCRIPT | 1 << 7;
/// A client that has subscriptions may send it even in RESP2.
pub(crate) const SUBSCRIBER: u16 = 1 << 8;
/// It needs the role `root`.
pub(crate) const ADMIN: u16 = NO_SCRIPT | 1 << 9;
/// It reads keys, and decides itself which lookups count as hits or misses and publish `keymiss`.
pub(crate) const QUIET: u16 = READ | 1 << 10;
/// The audit log lists it.
pub(crate) const AUDITED: u16 = 1 << 11;
/// Its reply depends on nothing that is replicated.
pub(crate) const LOCAL: u16 = 1 << 12;
/// It has no keys and uses no data itself, but only the leader may answer it. Any other command without keys depends on all data.
pub(crate) const LEADER: u16 = 1 << 13;

/// Which arguments are keys. The name of the command is at index 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Keys {
    /// The index of the first and of the last, which counts from the end if it is negative, and the step between them.
    Range(usize, isize, usize),
    /// Their number is at this index, and they follow it.
    Counted(usize),
    /// A destination at index 1, the number of sources, and those.
    StoredAndCounted,
    /// The first half of what follows the word `STREAMS`, which is looked for from this index on.
    Streams(usize),
    /// The first, and the one after the last `STORE` among the options of `SORT`.
    Sorted,
}

pub(crate) const NO_KEYS: Keys = Keys::Range(0, 0, 0);
pub(crate) const FIRST: Keys = Keys::Range(1, 1, 1);
pub(crate) const SECOND: Keys = Keys::Range(2, 2, 1);
pub(crate) const FIRST_TWO: Keys = Keys::Range(1, 2, 1);
pub(crate) const ALL: Keys = Keys::Range(1, -1, 1);
pub(crate) const ALL_BUT_LAST: Keys = Keys::Range(1, -2, 1);

impl Keys {
    /// The keys of a request; none if it is malformed.
    pub(crate) fn of(self, request: &[Bytes]) -> Vec<&Bytes> {
        let counted = |at: usize| {
            let count = usize::try_from(leading_integer(request.get(at)?)).ok().filter(|count| *count > 0)?;
            request.get(at + 1..)?.get(..count)
        };
        match self {
            NO_KEYS => Vec::new(),
            Self::Range(first, last, step) => {
                let last = usize::try_from(last).unwrap_or_else(|_| request.len().saturating_add_signed(last));
                request.get(first..=last).unwrap_or_default().iter().step_by(step).collect()
            }
            Self::Counted(at) => counted(at).into_iter().flatten().collect(),
            Self::StoredAndCounted => {
                let Some(sources) = counted(2) else { return Vec::new() };
                let mut keys: Vec<_> = request.get(1).into_iter().chain(sources).collect();
                // Redis has a second search for a count that is not well-formed, which finds the destination last.
                keys.rotate_left(usize::from(request.get(2).is_some_and(|count| *count != sources.len().to_string())));
                keys
            }
            Self::Sorted => {
                let (mut options, mut destination) = (Args::new("sort", request), None);
                let source = options.optional();
                while let Some(word) = options.keyword() {
                    match &*word {
                        "store" => destination = options.optional(),
                        "by" | "get" => _ = options.optional(),
                        _ => {}
                    }
                }
                source.into_iter().chain(destination).collect()
            }
            Self::Streams(first) => {
                let options = request.get(first..).unwrap_or_default();
                let rest = options.splitn(2, |word| word.eq_ignore_ascii_case(b"streams")).nth(1).unwrap_or_default();
                rest.iter().take(rest.len() / 2).collect()
            }
        }
    }
}

impl<S> Command<S> {
    pub(crate) const fn is(&self, flags: u16) -> bool {
        self.flags & flags == flags
    }

    pub(crate) const fn kind(&self) -> RequestKind {
        if self.is(WRITE) {
            RequestKind::Write
        } else if self.is(READ) {
            RequestKind::Read
        } else {
            RequestKind::Other
        }
    }

    pub(crate) const fn takes(&self, arguments: usize) -> bool {
        let stated = self.arity.unsigned_abs() as usize;
        arguments == stated || (self.arity < 0 && arguments > stated)
    }
}

/// The rows that have one first word.
#[derive(Debug)]
pub(crate) struct Family<S: 'static> {
    /// The one that has no second word.
    pub(crate) plain: Option<&'static Command<S>>,
    pub(crate) subcommands: BTreeMap<&'static [u8], &'static Command<S>>,
}

/// All rows, by name.
#[derive(Debug)]
pub(crate) struct Table<S: 'static> {
    /// In the order of their names.
    pub(crate) families: Vec<(&'static [u8], Family<S>)>,
    /// The [`initials`] of each. Numbers are compared much faster than names.
    initials: Vec<u64>,
}

/// Errors quote no more than this of a request.
const MAX_QUOTED_BYTES: usize = 128;

impl<S> Table<S> {
    pub(crate) fn new(rows: impl IntoIterator<Item = &'static Command<S>>) -> Self {
        let mut families = BTreeMap::new();
        for row in rows {
            let (name, subcommand) = row.name.split_once('|').unwrap_or((row.name, ""));
            let family =
                families.entry(name.as_bytes()).or_insert(Family { plain: None, subcommands: BTreeMap::new() });
            let twin = match subcommand {
                "" => family.plain.replace(row),
                _ => family.subcommands.insert(subcommand.as_bytes(), row),
            };
            assert!(twin.is_none(), "{} has two rows", row.name);
        }

        let initials = families.keys().copied().map(initials).collect();
        Self { families: families.into_iter().collect(), initials }
    }

    pub(crate) fn family(&self, name: &[u8]) -> Option<&Family<S>> {
        in_lower_case(name, |name| self.named(name))
    }

    fn named(&self, name: &[u8]) -> Option<&Family<S>> {
        let wanted = initials(name);
        let first = self.initials.partition_point(|initials| *initials < wanted);

        let candidates = self.initials.iter().zip(&self.families).skip(first);
        let mut alike = candidates.take_while(|(initials, _)| **initials == wanted);
        alike.find_map(|(_, (other, family))| (*other == name).then_some(family))
    }

    /// Finds a row by its own name.
    pub(crate) fn row(&self, name: &str) -> Option<&'static Command<S>> {
        match name.split_once('|') {
            Some((name, subcommand)) => self.named(name.as_bytes())?.subcommands.get(subcommand.as_bytes()).copied(),
            None => self.named(name.as_bytes())?.plain,
        }
    }

    /// Finds the row of a request, whatever its number of arguments.
    pub(crate) fn find(&self, request: &[Bytes]) -> Result<&'static Command<S>> {
        let (name, rest) = request.split_first().map_or((&[][..], &[][..]), |(name, rest)| (name, rest));
        let family = self.family(name).ok_or_else(|| unknown_command(name, rest))?;
        let Some(subcommand) = rest.first().filter(|_| !family.subcommands.is_empty()) else {
            return family.plain.ok_or_else(|| Error::arity(&String::from_utf8_lossy(name).to_lowercase()));
        };
        let found = in_lower_case(subcommand, |name| family.subcommands.get(name).copied());
        found.ok_or_else(|| unknown_subcommand(name, quoted(subcommand, MAX_QUOTED_BYTES)))
    }
}

/// The first eight bytes of a name, as a number that sorts as they do.
fn initials(name: &[u8]) -> u64 {
    let mut bytes = [0; 8];
    bytes.iter_mut().zip(name).for_each(|(initial, byte)| *initial = *byte);
    u64::from_be_bytes(bytes)
}

fn in_lower_case<T>(name: &[u8], find: impl FnOnce(&[u8]) -> Option<T>) -> Option<T> {
    let mut buffer = [0; 24];
    let lower = buffer.get_mut(..name.len())?;
    lower.copy_from_slice(name);
    lower.make_ascii_lowercase();
    find(lower)
}

/// Redis quotes with C's functions, which stop at a zero byte.
fn quoted(text: &[u8], max_bytes: usize) -> &[u8] {
    text.get(..max_bytes).unwrap_or(text).split(|byte| *byte == 0).next().unwrap_or_default()
}

fn unknown_subcommand(name: &[u8], subcommand: &[u8]) -> Error {
    let advice = match equivalent_of(&[name, b"|", subcommand].concat()) {
        Some(equivalent) => format!("In raftd, {equivalent}"),
        None => format!("Try {} HELP", String::from_utf8_lossy(name).to_uppercase()),
    };
    Error::of_parts(&[b"ERR unknown subcommand '", subcommand, b"'. ", advice.as_bytes(), b"."])
}

fn unknown_command(name: &[u8], arguments: &[Bytes]) -> Error {
    if let Some(equivalent) = equivalent_of(name) {
        return Error::of_parts(&[b"ERR unknown command '", name, b"'. In raftd, ", equivalent.as_bytes(), b"."]);
    }
    let mut listed = Vec::new();
    for argument in arguments {
        let Some(room @ 1..) = MAX_QUOTED_BYTES.checked_sub(listed.len()) else { break };
        listed.extend([b"'", quoted(argument, room), b"' "].concat());
    }
    Error::of_parts(&[
        b"ERR unknown command '",
        quoted(name, MAX_QUOTED_BYTES),
        b"', with args beginning with: ",
        &listed,
    ])
}
