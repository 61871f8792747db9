//! A bounded table of when things last happened.

use std::collections::{BTreeMap, BTreeSet};

/// The last time of each key. Beyond `MAX` keys the one with the earliest time is forgotten.
#[derive(Debug)]
pub(super) struct Recent<K, T, const MAX: usize> {
    times: BTreeMap<K, T>,
    by_time: BTreeSet<(T, K)>,
}

impl<K, T, const MAX: usize> Default for Recent<K, T, MAX> {
    fn default() -> Self {
        Self { times: BTreeMap::new(), by_time: BTreeSet::new() }
    }
}

impl<K: Copy + Ord, T: Copy + Ord, const MAX: usize> Recent<K, T, MAX> {
    pub(super) fn get(&self, key: &K) -> Option<T> {
        self.times.get(key).copied()
    }

    pub(super) fn insert(&mut self, key: K, time: T) {
        if let Some(before) = self.times.insert(key, time) {
            self.by_time.remove(&(before, key));
        }
        self.by_time.insert((time, key));
        if self.times.len() > MAX
            && let Some((_, earliest)) = self.by_time.pop_first()
        {
            self.times.remove(&earliest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_with_the_earliest_time_makes_room() {
        let mut recent = Recent::<char, u8, 2>::default();
        ('a'..='b').chain(['a', 'c']).zip(0..).for_each(|(key, time)| recent.insert(key, time));
        assert_eq!(['a', 'b', 'c'].map(|key| recent.get(&key)), [Some(2), None, Some(3)]);
        assert_eq!(recent.by_time.len(), 2);
    }
}
