//! How databases lie in the replicated map. This is a format: docs/internals/formats-redis.md describes it.
//!
//! The first byte of a key of the map names a database and one of its [`Region`]s. So a database is one range of keys, and so
//! is a collection.

/// The number of databases.
pub const DATABASES: u8 = 16;

/// The first byte of a loaded script's key, before its digest.
pub const SCRIPTS: u8 = 1;
/// The first byte of a setting's key, before its name.
pub const SETTINGS: u8 = 2;
/// The first byte of the key of a [label](crate::names). No pair has it.
pub(crate) const LABELS: u8 = 3;
/// The first byte of the first region of database 0.
const FIRST_REGION: u8 = 0x40;

/// The size of each chunk of a long string but the last. With its key, a chunk fits into 8 KiB, which is a size class of allocators.
pub const CHUNK_BYTES: usize = 8_176;

/// A part of a database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Region {
    /// The name of a key → its [`Head`].
    Heads = 0,
    /// The number of a collection, and what its type appends → what its type stores.
    Elements = 1,
    /// A deadline and the name of a key → nothing.
    Deadlines = 2,
    /// A number → the elements of a blocking pop.
    Receipts = 3,
}

impl Region {
    /// The first byte of its keys in this database.
    pub const fn of(self, database: u8) -> u8 {
        FIRST_REGION + database * 4 + self as u8
    }

    /// The region that has this first byte, with its database.
    pub fn at(first_byte: u8) -> Option<(Self, u8)> {
        const ALL: [Region; 4] = [Region::Heads, Region::Elements, Region::Deadlines, Region::Receipts];
        let offset = first_byte.checked_sub(FIRST_REGION).filter(|offset| offset / 4 < DATABASES)?;
        Some((*ALL.get(usize::from(offset % 4))?, offset / 4))
    }

    /// That byte, followed by `rest`.
    pub fn key(self, database: u8, rest: &[u8]) -> Vec<u8> {
        // Each command builds one, and `concat` is slower.
        let mut key = Vec::with_capacity(1 + rest.len());
        key.push(self.of(database));
        key.extend_from_slice(rest);
        key
    }
}

/// The name by which roles permit a key, and by which tools show it.
pub fn full_name(database: u8, name: &[u8]) -> Vec<u8> {
    [format!("redis/{database}/").as_bytes(), name].concat()
}

/// A key of [`Region::Deadlines`].
pub fn deadline_key(database: u8, deadline_ms: i64, name: &[u8]) -> Vec<u8> {
    [&[Region::Deadlines.of(database)][..], &deadline_ms.to_be_bytes(), name].concat()
}

/// The deadline and the name in a key of [`Region::Deadlines`].
pub fn split_deadline_key(key: &[u8]) -> Option<(i64, &[u8])> {
    let (deadline, name) = key.get(1..)?.split_first_chunk()?;
    Some((i64::from_be_bytes(*deadline), name))
}

/// The type of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "these are the types of Redis")]
pub enum Kind {
    String = 0,
    List = 1,
    Hash = 2,
    Set = 3,
    SortedSet = 4,
    Stream = 5,
}

impl Kind {
    /// All types, in the order of their stored numbers.
    pub const ALL: [Self; 6] = [Self::String, Self::List, Self::Hash, Self::Set, Self::SortedSet, Self::Stream];

    /// As `TYPE` reports it.
    pub const fn name(self) -> &'static str {
        match self {
            Self::String => "string",
            Self::List => "list",
            Self::Hash => "hash",
            Self::Set => "set",
            Self::SortedSet => "zset",
            Self::Stream => "stream",
        }
    }
}

/// The number of a collection. Its elements are stored under that and not under its name, so renaming it is cheap.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Number(pub u64);

impl Number {
    /// Appends its length and its bytes. These sort like the numbers, and none begins with another.
    pub fn encode(self, out: &mut Vec<u8>) {
        let zeros = self.0.leading_zeros() as usize / 8;
        out.push(8 - zeros as u8);
        out.extend(self.0.to_be_bytes().into_iter().skip(zeros));
    }

    /// Reads the number that `bytes` begin with.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        Self::split(bytes).map(|(number, _)| number)
    }

    /// Also returns what follows it.
    pub fn split(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (length, rest) = bytes.split_first()?;
        let (digits, rest) = rest.split_at_checked((*length).into())?;
        Some((Self(digits.iter().fold(0, |number, byte| number << 8 | u64::from(*byte))), rest))
    }

    /// The key of an element of this collection.
    pub fn key(self, database: u8, element: &[u8]) -> Vec<u8> {
        let mut key = Vec::with_capacity(10 + element.len());
        key.push(Region::Elements.of(database));
        self.encode(&mut key);
        key.extend_from_slice(element);
        key
    }

    /// The key of a chunk of the string that has this number.
    pub fn chunk_key(self, database: u8, index: usize) -> Vec<u8> {
        self.key(database, &(index as u32).to_be_bytes())
    }
}

/// What is stored under the name of a key, without a string's bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Head {
    /// The type of the key.
    pub kind: Kind,
    /// The last millisecond in which the key exists, since 1970.
    pub deadline_ms: Option<i64>,
    /// `None` for a string that is not in chunks.
    pub number: Option<Number>,
}

const HAS_DEADLINE: u8 = 0x80;
/// Stored in place of the [`Kind`] of a string that is in chunks.
const CHUNKED_STRING: u8 = 6;

impl Head {
    /// The deadline and the type come last, so that changing the former leaves the start of a long string as it is.
    pub fn encode(&self, string: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(string.len() + 18);
        match self.number {
            Some(number) => number.encode(&mut bytes),
            None => bytes.extend_from_slice(string),
        }
        bytes.extend(self.deadline_ms.into_iter().flat_map(i64::to_be_bytes));
        let is_chunked = self.kind == Kind::String && self.number.is_some();
        let layout = if is_chunked { CHUNKED_STRING } else { self.kind as u8 };
        bytes.push(layout | if self.deadline_ms.is_some() { HAS_DEADLINE } else { 0 });
        bytes
    }

    /// Returns the head, and the bytes of a string.
    pub fn decode(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (tag, mut content) = bytes.split_last()?;
        let layout = tag & !HAS_DEADLINE;
        let kind = if layout == CHUNKED_STRING { Kind::String } else { *Kind::ALL.get(usize::from(layout))? };
        let mut deadline_ms = None;
        if tag & HAS_DEADLINE != 0 {
            let (before, deadline) = content.split_last_chunk()?;
            content = before;
            deadline_ms = Some(i64::from_be_bytes(*deadline));
        }
        let number = if layout == Kind::String as u8 { None } else { Some(Number::decode(content)?) };
        Some((Self { kind, deadline_ms, number }, content))
    }

    /// Whether the deadline is before `now_ms`.
    pub fn has_expired(&self, now_ms: i64) -> bool {
        self.deadline_ms.is_some_and(|deadline_ms| deadline_ms < now_ms)
    }
}
