//! Writes to the log and the hard state, which are durable before a message names them.

use alloc::vec::Vec;
use core::fmt;

use crate::entry::{Entry, write_spaced};
use crate::types::{HardState, LogIndex, LogPosition};

/// The number of a [`Write`], counted from 1 within an incarnation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct WriteNumber(pub u64);

/// A write to the log and the hard state. The disk takes writes in order; `Persisted(n)` confirms write n and all
/// before it. A disk may merge waiting writes into one batch.
///
/// Within a write (and a batch) the order is: hard state, restart, truncation, entries. A hard state without its
/// entries is harmless after a crash; entries of a term that the hard state does not have are not.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Write {
    /// Its number.
    pub number: WriteNumber,
    /// The new hard state, if it changed.
    pub hard_state: Option<HardState>,
    /// Discard all entries: the log continues after this position, the last entry of a durable snapshot (§5.1).
    pub restart_after: Option<LogPosition>,
    /// Discard the entry at this index and all later ones before appending.
    pub truncate_from: Option<LogIndex>,
    /// New consecutive entries after the (truncated) end of the log.
    pub entries: Vec<Entry>,
}

impl fmt::Display for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "write #{}", self.number.0)?;
        if let Some(hard_state) = self.hard_state {
            write!(f, " term={}", hard_state.term)?;
            if let Some(chosen) = hard_state.voted_for {
                write!(f, " vote={chosen}")?;
            }
        }

        if let Some(base) = self.restart_after {
            write!(f, " restart after {base}")?;
        }
        if let Some(from) = self.truncate_from {
            write!(f, " truncate from {from}")?;
        }
        if !self.entries.is_empty() {
            f.write_str(" [")?;
            write_spaced(f, &self.entries)?;
            f.write_str("]")?;
        }

        Ok(())
    }
}
