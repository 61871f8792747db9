//! Reads operations in postcard. A derived decoder would follow nested transactions until the stack overflows.

use bytes::Bytes;
use serde::Deserialize;

use super::EnvelopeError;
use crate::encoding::Unreadable;
use crate::model::{Listing, MAX_LARGE_OP_DEPTH, MAX_LARGE_OP_PARTS, Op, Put, Read, Txn, Write};

pub(super) struct Decoder<'a> {
    bytes: &'a Bytes,
    rest: &'a [u8],
    depth_left: usize,
    parts_left: usize,
}

impl<'a> Decoder<'a> {
    /// Reads `part`, which is the end of `bytes`. Trailing bytes are an error.
    pub(super) fn whole<T>(
        bytes: &'a Bytes,
        part: &'a [u8],
        read: fn(&mut Self) -> Result<T, Unreadable>,
    ) -> Result<T, EnvelopeError> {
        let mut decoder =
            Self { bytes, rest: part, depth_left: MAX_LARGE_OP_DEPTH, parts_left: MAX_LARGE_OP_PARTS - 1 };
        let value = read(&mut decoder).map_err(EnvelopeError::Command)?;
        match decoder.rest.len() {
            0 => Ok(value),
            size_bytes => Err(EnvelopeError::TrailingBytes { size_bytes }),
        }
    }

    pub(super) fn value<T: Deserialize<'a>>(&mut self) -> Result<T, Unreadable> {
        let (value, rest) = postcard::take_from_bytes(self.rest)?;
        self.rest = rest;
        Ok(value)
    }

    pub(super) fn write(&mut self) -> Result<Write, Unreadable> {
        Ok(match self.value::<u8>()? {
            0 => Write::Op(self.op()?),
            1 => Write::GrantLease { id: self.value()?, ttl_ms: self.value()? },
            2 => Write::Compact(self.value()?),
            3 => Write::Outlined(self.op()?, self.value()?),
            4 => Write::Import(self.value()?),
            5 => Write::Roster(self.value()?),
            _ => return Err(Unreadable),
        })
    }

    pub(super) fn read(&mut self) -> Result<Read, Unreadable> {
        Ok(match self.value::<u8>()? {
            0 => Read::Op(self.op()?),
            1 => Read::Past(self.value()?, self.value()?),
            2 => Read::Lease { id: self.value()?, keys_from: self.value()? },
            3 => Read::Outlined(self.op()?, self.value()?),
            4 => Read::List { listings: self.list(Self::listing)?, pin: self.value()?, keeps_pin: self.value()? },
            5 => Read::Survey(self.value()?),
            _ => return Err(Unreadable),
        })
    }

    pub(super) fn op(&mut self) -> Result<Op, Unreadable> {
        Ok(match self.value::<u8>()? {
            0 => Op::Get(self.value()?),
            1 => {
                // Not copied: the store does that.
                let (key, value, lease): (_, Option<_>, _) = self.value()?;
                let share = |part: &[u8]| self.bytes.slice_ref(part);
                Op::Put(Put { key: share(key), value: value.map(share), lease })
            }
            2 => Op::Delete(self.value()?),
            3 => Op::Increment { key: self.value()?, by: self.value()? },
            4 => Op::Txn(self.txn()?),
            5 => Op::GetAt(self.value()?, self.value()?),
            _ => return Err(Unreadable),
        })
    }

    fn txn(&mut self) -> Result<Txn, Unreadable> {
        self.depth_left = self.depth_left.checked_sub(1).ok_or(Unreadable)?;
        let txn =
            Txn { compares: self.list(Self::value)?, then: self.list(Self::op)?, otherwise: self.list(Self::op)? };
        self.depth_left += 1;
        Ok(txn)
    }

    fn listing(&mut self) -> Result<Listing, Unreadable> {
        Ok(Listing { spans: self.list(Self::value)?, wanted: self.value()? })
    }

    fn list<T>(&mut self, read: fn(&mut Self) -> Result<T, Unreadable>) -> Result<Vec<T>, Unreadable> {
        let length = self.value()?;
        self.parts_left = self.parts_left.checked_sub(length).ok_or(Unreadable)?;
        (0..length).map(|_| read(self)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::encoding::encoded;
    use crate::model::{Get, Keys, PinId, Revision, RosterChange};

    /// The decoder matches on numbers. This matches on variants, so that the compiler asks for an example of a new one.
    fn next_example(write: &Write) -> Option<Write> {
        let keys = Keys::Prefix("a".into());
        Some(match write {
            Write::Op(Op::Get(_)) => Write::Op(Op::Put(Put::new("a", "1"))),
            Write::Op(Op::Put(_)) => Write::Op(Op::Delete(keys)),
            Write::Op(Op::Delete(_)) => Write::Op(Op::Increment { key: "a".into(), by: -1 }),
            Write::Op(op @ Op::Increment { .. }) => {
                Write::Op(Op::Txn(Txn { then: vec![op.clone()], ..Txn::default() }))
            }
            Write::Op(Op::Txn(_)) => Write::Op(Op::GetAt(Get::all(keys), Revision(2))),
            Write::Op(op @ Op::GetAt(..)) => Write::Outlined(op.clone(), PinId(3)),
            Write::Outlined(..) => Write::GrantLease { id: None, ttl_ms: 1 },
            Write::GrantLease { .. } => Write::Compact(Revision(1)),
            Write::Compact(_) => Write::Import(Box::default()),
            Write::Import(_) => Write::Roster(Box::new(RosterChange::Forget(1))),
            Write::Roster(_) => return None,
        })
    }

    #[test]
    fn every_variant_is_decoded() {
        let first = Write::Op(Op::Get(Get::all(Keys::Key("a".into()))));
        for write in std::iter::successors(Some(first), next_example) {
            let bytes = encoded(&write);
            assert_eq!(Decoder::whole(&bytes, &bytes, Decoder::write), Ok(write));
        }
    }
}
