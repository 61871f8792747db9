//! Lists. An element is stored under its position, a number with gaps on both sides. Its index is its rank.

use std::ops::Range;

use bytes::Bytes;
use redis_state::Order;

use crate::db::{Class, Collection, Db, End, Kind};
use crate::error::Result;
use crate::response::{Form, Response};

const FIRST_POSITION: u64 = 1 << 63;
/// The gap after a push. It takes twelve insertions at one place, and leaves room for 2^51 pushes at each end.
const GAP: u64 = 1 << 12;
/// The least gap after elements were moved apart.
const MIN_SPREAD_GAP: u64 = 1 << 6;

#[derive(Debug)]
pub(crate) struct List(pub(crate) Collection);

impl List {
    pub(crate) fn find(db: &mut Db, key: &Bytes) -> Result<Self> {
        db.collection(key, Kind::List).map(Self)
    }

    pub(crate) fn len(&self, db: &Db) -> usize {
        db.len(&self.0)
    }

    pub(crate) fn elements<'a>(
        &self,
        db: &'a Db,
        indices: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = &'a [u8]> + ExactSizeIterator + use<'a> {
        db.pairs(&self.0, indices).map(|(_, element)| element)
    }

    /// Pushes the elements one after the other, and notifies of that.
    pub(crate) fn push<'e>(&mut self, db: &mut Db, end: End, elements: impl IntoIterator<Item = &'e Bytes>) {
        self.extend(db, end, elements);
        db.notify(Class::List, if end == End::Left { "lpush" } else { "rpush" }, &self.0.key);
    }

    pub(crate) fn extend(&mut self, db: &mut Db, end: End, elements: impl IntoIterator<Item: AsRef<[u8]>>) {
        let mut all = db.pairs(&self.0, 0..usize::MAX).map(|(key, _)| position(key));
        let mut outermost = if end == End::Left { all.next() } else { all.next_back() };
        drop(all);
        for element in elements {
            let next = outermost.map_or(FIRST_POSITION, |outermost| beyond(outermost, end));
            db.put(&mut self.0, &next.to_be_bytes(), element.as_ref());
            outermost = Some(next);
        }
    }

    /// The indices of up to `count` elements at one end.
    pub(crate) fn outermost(&self, db: &Db, end: End, count: usize) -> Range<usize> {
        if end == End::Left { 0..count } else { self.len(db).saturating_sub(count)..usize::MAX }
    }

    /// Removes up to `count` elements, and returns them with the outermost first.
    pub(crate) fn pop(&self, db: &mut Db, end: End, count: usize) -> Vec<Bytes> {
        let indices = self.outermost(db, end, count);
        let mut elements: Vec<_> = self.elements(db, indices.clone()).map(Bytes::copy_from_slice).collect();
        if end == End::Right {
            elements.reverse();
        }
        if !elements.is_empty() {
            self.remove_popped(db, end, indices);
        }
        elements
    }

    /// The same for a list that exists, as a reply that does not copy them all.
    pub(crate) fn pop_listed(&self, db: &mut Db, end: End, count: usize) -> Response {
        let indices = self.outermost(db, end, count);
        let order = if end == End::Left { Order::Ascending } else { Order::Descending };
        let elements = db.list(&self.0, indices.clone(), order, Form::VALUES);
        if count > 0 {
            self.remove_popped(db, end, indices);
        }
        elements
    }

    fn remove_popped(&self, db: &mut Db, end: End, indices: Range<usize>) {
        db.delete_ranks(&self.0, indices);
        db.notify(Class::List, if end == End::Left { "lpop" } else { "rpop" }, &self.0.key);
    }

    fn position_at(&self, db: &Db, index: usize) -> Option<u64> {
        db.pairs(&self.0, index..index + 1).next().map(|(key, _)| position(key))
    }

    /// Replaces the element at an index that the list has.
    pub(crate) fn set(&mut self, db: &mut Db, index: usize, element: &[u8]) {
        if let Some(position) = self.position_at(db, index) {
            db.put(&mut self.0, &position.to_be_bytes(), element);
        }
    }

    /// Inserts an element, so that it has this index. If there is no gap, its neighbours move apart: twice as many each time,
    /// until there is room among them or they include an end of the list.
    pub(crate) fn insert(&mut self, db: &mut Db, index: usize, element: &[u8]) {
        let (len, mut reach) = (self.len(db), 0);
        let (moved, below, gap) = loop {
            let moved = index.saturating_sub(reach)..(index + reach).min(len);
            let gaps = moved.len() as u64 + 2;
            let below = moved.start.checked_sub(1).and_then(|before| self.position_at(db, before));
            match (below, self.position_at(db, moved.end)) {
                (Some(below), Some(above)) if (above - below) / gaps >= if reach == 0 { 1 } else { MIN_SPREAD_GAP } => {
                    break (moved, below, (above - below) / gaps);
                }
                (Some(_), Some(_)) => reach = (reach * 2).max(1),
                (Some(below), None) => break (moved, below, GAP),
                (None, above) => break (moved, above.unwrap_or(FIRST_POSITION) - gaps * GAP, GAP),
            }
        };
        let mut elements: Vec<_> = self.elements(db, moved.clone()).map(<[u8]>::to_vec).collect();
        elements.insert(index - moved.start, element.to_vec());
        db.delete_ranks(&self.0, moved);
        for (element, number) in elements.iter().zip(1..) {
            db.put(&mut self.0, &(below + number * gap).to_be_bytes(), element);
        }
    }
}

fn position(key: &[u8]) -> u64 {
    key.try_into().map_or(FIRST_POSITION, u64::from_be_bytes)
}

const fn beyond(outermost: u64, end: End) -> u64 {
    match end {
        End::Left => outermost - GAP,
        End::Right => outermost + GAP,
    }
}
