//! Recognizes locks. A holder that has lost or released its lock never deletes it again, so a restored lock would block all others.

use kv_client::LeaseId;

use crate::output::text::counted;

const WORDS: [&[u8]; 4] = [b"lock", b"locks", b"mutex", b"redlock"];

/// Whether a key of the store that expires is a lock. `granted` is its lease, unless the key has a TTL of its own.
///
/// The locks and elections of raftd and etcd end in the ID of their lease.
pub(super) fn is_store_lock(key: &[u8], granted: Option<LeaseId>) -> bool {
    let last_segment = key.rsplit(|byte| *byte == b'/').next().filter(|segment| segment.len() < key.len());
    // etcd's IDs are signed.
    let number = last_segment.and_then(|segment| i128::from_str_radix(str::from_utf8(segment).ok()?, 16).ok());
    has_lock_name(key) || granted.zip(number).is_some_and(|(id, number)| id.0.get() == number as u64)
}

/// Most other locks differ from data only by their names.
pub(super) fn has_lock_name(key: &[u8]) -> bool {
    let mut words = key.split(|byte| !byte.is_ascii_alphanumeric());
    words.any(|word| WORDS.iter().any(|known| known.eq_ignore_ascii_case(word)))
}

pub(super) fn note(count: u64) -> Option<String> {
    (count > 0).then(|| format!("left {} alone; if a key is not a lock, pass --with-locks", counted(count, "lock")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_ends_in_its_lease_or_is_named_so() {
        let is_lock =
            |key: &str, id: i64| is_store_lock(key.as_bytes(), std::num::NonZero::new(id as u64).map(LeaseId));
        for (key, id) in [("a/000000000000001f", 31), ("a/1f", 31), ("a/-1f", -31), ("/locks/a", 0), ("a:LOCK", 0)] {
            assert!(is_lock(key, id), "{key}");
        }
        for (key, id) in [("a/1f", 30), ("a/1f", 0), ("1f", 31), ("block/clock", 1), ("locked", 1)] {
            assert!(!is_lock(key, id), "{key}");
        }
    }
}
