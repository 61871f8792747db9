//! The requests of clients about [the table](crate::table).

use kv_store::ops::{Compare, Get, Op, Put, Read, Txn, Write};
use kv_store::protocol::PinId;
use kv_store::{Keys, Relation, Revision, Test};

use crate::random::Random;
use crate::table::{KEYS, PREFIX};
use crate::workload::{self, Request};

/// Two such values fill a frame of a watch.
const LARGE_VALUE_BYTES: usize = 32 << 10;

/// Draws one request.
pub(crate) struct Draw<'a> {
    pub(crate) random: &'a mut Random,
    /// A number that no other request uses.
    pub(crate) unique: u64,
    /// The newest revision that any client knows.
    pub(crate) newest: Revision,
    /// Whether the values are large.
    pub(crate) is_large: bool,
}

impl Draw<'_> {
    pub(crate) fn request(mut self) -> Request {
        let pin = PinId(self.unique);
        match self.random.below(10) {
            // A session has no room for large results.
            kind if kind < 5 || self.is_large => Request::Op(Write::Outlined(self.txn(Self::write_or_read), pin)),
            5 => Request::Op(Write::Op(self.txn(Self::write))),
            6 => Request::Op(Write::Op(Op::Delete(self.keys()))),
            7 => Request::Listing(Read::Outlined(self.txn(Self::read), pin)),
            _ => {
                let at = self.random.chance(300).then(|| self.past());
                Request::Range(self.get(), at, pin)
            }
        }
    }

    fn txn(&mut self, part: fn(&mut Self) -> Op) -> Op {
        let compares = (0..self.random.below(3)).map(|_| self.compare()).collect();
        let then = (0..self.random.between(2, 7)).map(|_| part(self)).collect();
        let otherwise = (0..self.random.between(1, 4)).map(|_| part(self)).collect();
        Op::Txn(Txn { compares, then, otherwise })
    }

    /// Each of these mostly holds, and often fails for a single key only, which a comparison must not skip.
    fn compare(&mut self) -> Compare {
        let test = match self.random.below(3) {
            0 => Test::Version(Relation::NotEqual, self.random.between(1, 4)),
            1 => Test::ModRevision(Relation::Less, workload::revision_before(self.newest, self.random.below(10))),
            _ => Test::Present,
        };
        Compare::new(self.keys(), test)
    }

    fn write_or_read(&mut self) -> Op {
        if self.random.chance(350) { self.read() } else { self.write() }
    }

    fn write(&mut self) -> Op {
        if self.random.chance(120) {
            return Op::Delete(self.keys());
        }
        let mut value = format!("{}.{}", self.unique, self.random.below(1_000)).into_bytes();
        if self.is_large {
            value.resize(LARGE_VALUE_BYTES, b'.');
        }
        Op::Put(Put::new(self.random.pick(&KEYS), value))
    }

    fn read(&mut self) -> Op {
        if self.random.chance(100) { Op::GetAt(self.get(), self.past()) } else { Op::Get(self.get()) }
    }

    fn get(&mut self) -> Get {
        let limit = self.random.pick(&[u64::MAX, u64::MAX, 3, 1, 0]);
        Get { keys: self.keys(), limit, keys_only: self.random.chance(200), count: self.random.chance(500) }
    }

    fn past(&mut self) -> Revision {
        workload::revision_before(self.newest, self.random.pick(&[0, 1, 10, 50]))
    }

    fn keys(&mut self) -> Keys {
        let (one, other) = (self.random.pick(&KEYS), self.random.pick(&KEYS));
        match self.random.below(4) {
            0 => Keys::Prefix(PREFIX.into()),
            _ if one == other => Keys::Key(one.into()),
            _ => Keys::Range { from: one.min(other).into(), to: Some(one.max(other).into()) },
        }
    }
}
