//! A Redis reply shows only what is committed, and nothing that was replaced before its request began.
//!
//! The histories of clients reveal a premature reply only if its write is then lost, which is rare. So a few keys, the *probes*, are
//! compared with the committed log itself, where each such reply shows at once.

pub(crate) mod expiry;

use std::collections::BTreeMap;

use redis_resp::parse_integer;
use redis_state::layout::{Head, Region};

use self::expiry::Expiry;
use super::Verdict;

/// The probes have a database to themselves, so that it can be flushed.
pub(crate) const DATABASE: u8 = 1;

/// A key that holds a number. No number is written twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Probe {
    Lasting,
    Expiring,
}

impl Probe {
    pub(crate) const ALL: [Self; 2] = [Self::Lasting, Self::Expiring];

    pub(crate) const fn key(self) -> &'static str {
        match self {
            Self::Lasting => "lasting",
            Self::Expiring => "expiring",
        }
    }
}

/// The committed version of a probe when a request began.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Since {
    probe: Probe,
    version: usize,
}

#[derive(Debug, Default)]
pub(crate) struct RedisProbes {
    /// The committed values of each probe, the oldest first.
    versions: BTreeMap<Probe, Vec<Option<i64>>>,
    pub(crate) expiry: Expiry,
}

impl RedisProbes {
    fn versions(&mut self, probe: Probe) -> &mut Vec<Option<i64>> {
        self.versions.entry(probe).or_insert_with(|| vec![None])
    }

    /// Notes the map after a committed change.
    pub(super) fn note_committed(&mut self, map: &BTreeMap<Vec<u8>, Vec<u8>>) {
        self.expiry.note_committed(map);
        for probe in Probe::ALL {
            let stored = map.get(&Region::Heads.key(DATABASE, probe.key().as_bytes()));
            let value = stored.and_then(|stored| Head::decode(stored)).and_then(|(_, text)| parse_integer(text));
            let versions = self.versions(probe);
            if versions.last() != Some(&value) {
                versions.push(value);
            }
        }
    }

    /// An executor on a full disk runs now. It hides an expired key without deleting it.
    pub(crate) fn allow_hidden_expiry(&mut self) {
        let versions = self.versions(Probe::Expiring);
        if let Some(&Some(value)) = versions.last() {
            versions.extend([None, Some(value)]);
        }
    }

    pub(crate) fn begin(&mut self, probe: Probe) -> Since {
        Since { probe, version: self.versions(probe).len() - 1 }
    }

    fn values(&mut self, since: Since) -> &[Option<i64>] {
        self.versions(since.probe).split_at(since.version).1
    }

    /// A read has returned `value`.
    pub(crate) fn check_read(&mut self, since: Since, value: Option<i64>) -> Verdict {
        let committed = self.values(since);
        if committed.contains(&value) {
            return Ok(());
        }
        Err(format!(
            "{} is read as {value:?}, but its committed values meanwhile were {committed:?}",
            since.probe.key()
        ))
    }

    /// A transaction has failed, because the probe that it watches has changed.
    pub(crate) fn check_changed(&mut self, since: Since) -> Verdict {
        if self.values(since).len() > 1 {
            return Ok(());
        }
        Err(format!("a transaction that watches {} fails, but no change of that is committed", since.probe.key()))
    }
}
