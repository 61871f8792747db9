//! No Redis key expires before its true time, whatever one clock shows.
//!
//! Clients write a few keys that nothing but their expiry deletes. Each holds the true time at which its write was sent.

use std::collections::BTreeMap;

use kv_service::clocks::TOLERANCE;
use redis_resp::parse_integer;
use redis_state::layout::{Head, Region};

use crate::checkers::Verdict;
use crate::time::{MILLIS, SECONDS, Time};

pub(crate) const KEYS: [&str; 4] = ["timed0", "timed1", "timed2", "timed3"];
/// Long enough to span a failover.
pub(crate) const LIFETIME: Time = 6 * SECONDS;

#[derive(Debug, Default)]
pub(crate) struct Expiry {
    /// When the write of each committed key was sent.
    written_at: BTreeMap<&'static str, Time>,
    /// The same for those that have expired since the last check.
    expired: Vec<(&'static str, Time)>,
    excused_until: Option<Time>,
}

impl Expiry {
    /// Notes the map after a committed change.
    pub(super) fn note_committed(&mut self, map: &BTreeMap<Vec<u8>, Vec<u8>>) {
        for key in KEYS {
            let stored = map.get(&Region::Heads.key(0, key.as_bytes()));
            match stored.and_then(|stored| Head::decode(stored)).and_then(|(_, text)| parse_integer(text)) {
                Some(sent_at) => _ = self.written_at.insert(key, sent_at as Time),
                None => self.expired.extend(self.written_at.remove_entry(key)),
            }
        }
    }

    /// An executor runs whose node cannot tell which clock is the wrong one. So all that was sent until now may expire early.
    pub(crate) const fn excuse(&mut self, now: Time) {
        self.excused_until = Some(now);
    }

    /// Judges the keys that have expired since the last call.
    pub(crate) fn check(&mut self, now: Time) -> Verdict {
        for (key, sent_at) in std::mem::take(&mut self.expired) {
            let is_early = now + (TOLERANCE.as_nanos() as Time) < sent_at + LIFETIME;
            if is_early && self.excused_until.is_none_or(|until| sent_at > until) {
                let (age_ms, lifetime_ms) = ((now - sent_at) / MILLIS, LIFETIME / MILLIS);
                return Err(format!("{key} has expired after {age_ms} of its {lifetime_ms} ms"));
            }
        }
        Ok(())
    }
}
