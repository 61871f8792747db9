//! Reading the fields of an item, which may be incomplete.

use super::{Damage, SnapshotError};
use crate::encoding::Reader;

/// The highest number of anything that is counted: no store reaches it, and counting on from it does not overflow.
const MAX_COUNT: u64 = 1 << 63;

/// Why no item was read.
pub(super) enum Stop {
    /// It is incomplete.
    NeedsMore,
    /// It is invalid.
    Damaged(Damage),
    /// It is invalid at this position.
    Refused(SnapshotError),
}

impl From<Damage> for Stop {
    fn from(what: Damage) -> Self {
        Self::Damaged(what)
    }
}

pub(super) fn array<const N: usize>(reader: &mut Reader<'_>) -> Result<[u8; N], Stop> {
    reader.array().ok_or(Stop::NeedsMore)
}

pub(super) fn number(reader: &mut Reader<'_>) -> Result<u64, Stop> {
    array(reader).map(u64::from_le_bytes)
}

/// A counter.
pub(super) fn count(reader: &mut Reader<'_>) -> Result<u64, Stop> {
    let count = number(reader)?;
    if count > MAX_COUNT { Err(Damage::Count { count }.into()) } else { Ok(count) }
}

pub(super) fn content<'a>(reader: &mut Reader<'a>, size_bytes: usize) -> Result<&'a [u8], Stop> {
    reader.take(size_bytes).ok_or(Stop::NeedsMore)
}

/// A size, if it is within its limit.
pub(super) fn bounded(size: u32, limit_bytes: usize) -> Option<usize> {
    usize::try_from(size).ok().filter(|size_bytes| *size_bytes <= limit_bytes)
}
