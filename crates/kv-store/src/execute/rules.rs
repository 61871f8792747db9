//! Rules that several requests share: the quota, the limits of leases and of the history, and the arithmetic.

use crate::model::{Limit, MAX_LEASES, NotAnInteger, Refusal, Revision};
use crate::store::{NS_PER_MS, Store};

/// Whether the keys may cost so much more. They may always cost less.
pub(super) fn check_quota(store: &Store, growth: i64) -> Result<(), Refusal> {
    let live_bytes = store.live_bytes().saturating_add_signed(growth);
    match store.quota_bytes() {
        Some(quota_bytes) if growth > 0 && live_bytes > quota_bytes => {
            Err(Refusal::NoSpace { live_bytes, quota_bytes })
        }
        Some(_) | None => Ok(()),
    }
}

/// As how many keys one counts whose value is compared or copied.
pub(super) const fn cost_of(value: &[u8]) -> usize {
    1 + value.len() / 4_096
}

/// Whether there is room for one more lease.
pub(super) const fn check_lease_count(leases: usize) -> Result<(), Refusal> {
    if leases >= MAX_LEASES { Err(Refusal::Overloaded { what: Limit::Leases }) } else { Ok(()) }
}

pub(super) const fn ttl_ns(ttl_ms: u64, max_ms: u64) -> Result<u64, Refusal> {
    if ttl_ms == 0 || ttl_ms > max_ms { Err(Refusal::TtlOutOfRange) } else { Ok(ttl_ms * NS_PER_MS) }
}

/// Whether the history has this revision.
pub(crate) fn check_revision(store: &Store, revision: Revision) -> Result<(), Refusal> {
    let (oldest, current) = (store.oldest(), store.revision());
    if revision < oldest {
        return Err(Refusal::Compacted { oldest });
    }
    if revision > current { Err(Refusal::FutureRevision { current }) } else { Ok(()) }
}

/// The sum of a stored value and `by`. A missing key counts as 0.
pub(super) fn incremented(value: Option<&[u8]>, by: i64) -> Result<i64, Refusal> {
    let old = value.map_or(Some(0), parse_integer).ok_or(Refusal::WrongType(NotAnInteger::Value))?;
    old.checked_add(by).ok_or(Refusal::WrongType(NotAnInteger::Overflow))
}

/// Reads a decimal integer exactly as an increment writes it: `0`, or an optional `-` and digits of which the first is
/// not 0, within 64 bits. Anything else, such as `+1`, `007`, `-0`, a blank or an empty text, is no integer.
fn parse_integer(text: &[u8]) -> Option<i64> {
    let text = std::str::from_utf8(text).ok()?;
    text.parse::<i64>().ok().filter(|value| value.to_string() == text)
}
