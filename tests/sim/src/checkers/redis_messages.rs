//! A Redis subscriber gets each message once, for as long as its connection lasts.

use std::collections::{BTreeMap, BTreeSet};

use super::Verdict;

/// What clients saw of one channel, which has one subscriber at a time. Messages are numbered from 1.
#[derive(Debug, Default)]
pub(crate) struct RedisMessages {
    published: i64,
    /// Each with the last message that was sent before its acknowledgement.
    acknowledged: BTreeMap<i64, i64>,
    received: BTreeSet<i64>,
    /// The subscriber must get the messages after this one.
    owed_after: i64,
}

impl RedisMessages {
    pub(crate) const fn next_message(&mut self) -> i64 {
        self.published += 1;
        self.published
    }

    pub(crate) fn acknowledged(&mut self, message: i64) {
        self.acknowledged.insert(message, self.published);
    }

    /// Only later messages must arrive.
    pub(crate) const fn begin_anew(&mut self) {
        self.owed_after = self.published;
    }

    pub(crate) fn received(&mut self, message: i64) -> Verdict {
        if !self.received.insert(message) {
            return Err(format!("message {message} has arrived twice"));
        }

        let mut earlier = self.acknowledged.range(self.owed_after + 1..).filter(|(_, last_sent)| **last_sent < message);
        match earlier.find(|(owed, _)| !self.received.contains(owed)) {
            Some((missed, _)) => Err(format!("message {message} has arrived, but not message {missed}")),
            None => Ok(()),
        }
    }
}
