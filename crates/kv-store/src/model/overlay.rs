//! The writes of a transaction so far, as a layer over the store.
//!
//! A deleted range is one edit, however many keys it has. So its size depends on the request alone.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;

use super::Keys;

/// Edits that do not overlap, by their first key. `T` is what a put has written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Overlay<T>(BTreeMap<Bytes, Edit<T>>);

/// What a transaction has made of one key, or of a range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Edit<T> {
    pub(crate) keys: Keys,
    /// The place of the operation that made it, among those that ran.
    pub(crate) place: usize,
    /// What its one key was set to; `None` if its keys are deleted.
    pub(crate) written: Option<T>,
}

/// A part of some keys.
pub(crate) enum Piece<'a, T> {
    /// The store has them as they are.
    Untouched(Keys),
    /// The edit may extend beyond the keys.
    Edited(&'a Edit<T>),
}

impl<T> Default for Overlay<T> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<T> Overlay<T> {
    /// All edits in key order.
    pub(crate) fn edits(&self) -> impl Iterator<Item = &Edit<T>> {
        self.0.values()
    }

    pub(crate) fn into_edits(self) -> impl DoubleEndedIterator<Item = Edit<T>> {
        self.0.into_values()
    }

    /// The edit that covers `key`.
    pub(crate) fn get(&self, key: &[u8]) -> Option<&Edit<T>> {
        let (_, last) = self.0.range::<[u8], _>((Bound::Unbounded, Bound::Included(key))).next_back()?;
        last.keys.contains(key).then_some(last)
    }

    /// Sets or deletes one key. Returns the put that this replaces, with its place.
    pub(crate) fn set(&mut self, key: Bytes, place: usize, written: Option<T>) -> Option<(usize, T)> {
        let covering = self.get(&key).map(|edit| edit.keys.start().clone()).and_then(|start| self.0.remove(&start));
        let keys = Keys::Key(key.clone());
        if let Some(Edit { keys: deleted @ (Keys::Prefix(_) | Keys::Range { .. }), place, .. }) = &covering {
            self.insert_deletion(deleted.start().clone(), Some(key.clone()), *place);
            keys.end().into_iter().for_each(|after| self.insert_deletion(after, deleted.end(), *place));
        }
        self.0.insert(key, Edit { keys, place, written });
        covering.and_then(|edit| Some((edit.place, edit.written?)))
    }

    /// Deletes `keys`. Those that are deleted already keep the place of their first deletion. Returns the puts that this replaces.
    pub(crate) fn delete(&mut self, keys: &Keys, place: usize) -> Vec<(usize, T)> {
        let changed = self.pieces(keys).filter_map(|piece| match piece {
            Piece::Untouched(keys) => Some(keys),
            Piece::Edited(edit) => edit.written.is_some().then(|| edit.keys.clone()),
        });
        let changed: Vec<Keys> = changed.collect();
        let deletion = |keys: Keys| self.0.insert(keys.start().clone(), Edit { keys, place, written: None });
        changed.into_iter().filter_map(deletion).filter_map(|edit| Some((edit.place, edit.written?))).collect()
    }

    /// Divides `keys` into what is edited and what is not, in key order.
    pub(crate) fn pieces<'a>(&'a self, keys: &'a Keys) -> impl Iterator<Item = Piece<'a, T>> {
        // The first key that no piece has covered; `None` at the end.
        let mut next = Some(keys.start().clone());
        std::iter::from_fn(move || {
            let from = next.take().filter(|from| keys.contains(from))?;
            if let Some(edit) = self.get(&from) {
                next = edit.keys.end();
                return Some(Piece::Edited(edit));
            }
            next = self
                .0
                .range(from.clone()..)
                .next()
                .map(|(start, _)| start.clone())
                .filter(|start| keys.contains(start));
            Some(Piece::Untouched(match &next {
                Some(next) => Keys::Range { from, to: Some(next.clone()) },
                None if from == keys.start() => keys.clone(),
                None => keys.resumed_at(from),
            }))
        })
    }

    fn insert_deletion(&mut self, from: Bytes, to: Option<Bytes>, place: usize) {
        if to.as_ref().is_none_or(|to| from < to) {
            self.0.insert(from.clone(), Edit { keys: Keys::Range { from, to }, place, written: None });
        }
    }
}
