//! The names of objects within the folder of their cluster. Each has a random part, so two archivers need no lock.

use std::fmt;

use raft_core::ClusterId;

pub(super) const LOG_FOLDER: &str = "log";
pub(super) const BASE_FOLDER: &str = "base";

/// No log gets so long, and nothing below it overflows.
const MAX_INDEX: u64 = 1 << 62;

/// The entries from `first` to `last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LogName {
    pub(super) first: u64,
    pub(super) last: u64,
    pub(super) random: u64,
}

/// The state at `index`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct BaseName {
    pub(super) index: u64,
    pub(super) random: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Name {
    Log(LogName),
    /// The description of a base, which is written after its pieces.
    Base(BaseName),
    Piece(BaseName, u64),
}

/// One run of an archiver: the upper half of the random part of all its names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Writer(pub(super) u32);

impl Writer {
    pub(super) const fn of(random: u64) -> Self {
        Self((random >> 32) as u32)
    }

    pub(super) fn random_part(self, lower_half: [u8; 4]) -> u64 {
        u64::from(self.0) << 32 | u64::from(u32::from_ne_bytes(lower_half))
    }
}

impl fmt::Display for Writer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}", self.0)
    }
}

impl Name {
    pub(super) const fn writer(self) -> Writer {
        match self {
            Self::Log(log) => Writer::of(log.random),
            Self::Base(base) | Self::Piece(base, _) => Writer::of(base.random),
        }
    }

    /// Returns `None` for a file that is not ours, such as one that a file manager has left.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let number = |digits: &str| digits.parse().ok().filter(|number| *number < MAX_INDEX);
        let hexadecimal = |digits| u64::from_str_radix(digits, 16).ok();
        let base = |index, random| Some(BaseName { index: number(index)?, random: hexadecimal(random)? });
        let name = match text.split(['/', '-']).collect::<Vec<_>>()[..] {
            [LOG_FOLDER, first, last, random] => {
                let last = number(last)?;
                let first = number(first).filter(|first| (1..=last).contains(first))?;
                Self::Log(LogName { first, last, random: hexadecimal(random)? })
            }
            [BASE_FOLDER, index, random] => Self::Base(base(index, random)?),
            [BASE_FOLDER, index, random, piece] => Self::Piece(base(index, random)?, number(piece)?),
            _ => return None,
        };
        (name.to_string() == text).then_some(name)
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Log(LogName { first, last, random }) => {
                write!(f, "{LOG_FOLDER}/{first:020}-{last:020}-{random:016x}")
            }
            Self::Base(BaseName { index, random }) => write!(f, "{BASE_FOLDER}/{index:020}-{random:016x}"),
            Self::Piece(base, number) => write!(f, "{}-{number:06}", Self::Base(base)),
        }
    }
}

pub(super) fn parse_cluster(text: &str) -> Result<ClusterId, &'static str> {
    let id = u128::from_str_radix(text, 16).ok().filter(|_| text.len() == 32);
    id.map(ClusterId).ok_or("expected 32 hexadecimal digits, as `raftd archive list` prints them")
}
