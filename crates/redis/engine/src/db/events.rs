//! Which keyspace notifications are published: the setting `notify-keyspace-events`.

use std::fmt::{self, Write};

/// A class of events, or a kind of channel. The discriminant is its letter in the setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Class {
    Generic = b'g',
    String = b'$',
    List = b'l',
    Set = b's',
    Hash = b'h',
    SortedSet = b'z',
    Expired = b'x',
    Stream = b't',
    New = b'n',
    Miss = b'm',
    KeyspaceChannel = b'K',
    KeyeventChannel = b'E',
}

/// In the order in which Redis lists them.
const LETTERS: &[u8] = b"g$lshzxetdnKEm";
/// The letters that `A` stands for: the first ten.
const ALL: u16 = (1 << 10) - 1;

/// A set of classes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Classes(u16);

fn bit(letter: u8) -> Option<u16> {
    if letter == b'A' { Some(ALL) } else { Some(1 << LETTERS.iter().position(|known| *known == letter)?) }
}

impl Classes {
    pub(crate) fn parse(letters: &[u8]) -> Option<Self> {
        letters.iter().try_fold(0, |bits, letter| Some(bits | bit(*letter)?)).map(Self)
    }

    /// Redis does not list `n` after `A`, although `A` does not include it.
    pub(crate) fn as_reported(self) -> Self {
        Self(self.0 & !bit(Class::New as u8).filter(|_| self.0 & ALL == ALL).unwrap_or(0))
    }

    pub(crate) fn has(self, class: Class) -> bool {
        self.0 != 0 && bit(class as u8).is_some_and(|bit| self.0 & bit != 0)
    }
}

impl fmt::Display for Classes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut left = self.0;
        for letter in b"A".iter().chain(LETTERS) {
            if let Some(bits) = bit(*letter).filter(|bits| left & bits == *bits) {
                left &= !bits;
                f.write_char(char::from(*letter))?;
            }
        }
        Ok(())
    }
}
