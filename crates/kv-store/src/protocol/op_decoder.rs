//! Reads operations in postcard. A derived decoder would follow nested transactions until the stack overflows.

use bytes::Bytes;
use serde::Deserialize;

use super::EnvelopeError;
use crate::model::{MAX_OP_DEPTH, MAX_OP_PARTS, Op, Put, Txn};

const OVER_THE_LIMIT: postcard::Error = postcard::Error::DeserializeBadEncoding;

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
        read: fn(&mut Self) -> postcard::Result<T>,
    ) -> Result<T, EnvelopeError> {
        let mut decoder = Self { bytes, rest: part, depth_left: MAX_OP_DEPTH, parts_left: MAX_OP_PARTS - 1 };
        let value = read(&mut decoder).map_err(EnvelopeError::Command)?;
        match decoder.rest.len() {
            0 => Ok(value),
            size_bytes => Err(EnvelopeError::TrailingBytes { size_bytes }),
        }
    }

    pub(super) fn value<T: Deserialize<'a>>(&mut self) -> postcard::Result<T> {
        let (value, rest) = postcard::take_from_bytes(self.rest)?;
        self.rest = rest;
        Ok(value)
    }

    pub(super) fn op(&mut self) -> postcard::Result<Op> {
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
            _ => return Err(postcard::Error::DeserializeBadEnum),
        })
    }

    fn txn(&mut self) -> postcard::Result<Txn> {
        self.depth_left = self.depth_left.checked_sub(1).ok_or(OVER_THE_LIMIT)?;
        let txn =
            Txn { compares: self.list(Self::value)?, then: self.list(Self::op)?, otherwise: self.list(Self::op)? };
        self.depth_left += 1;
        Ok(txn)
    }

    fn list<T>(&mut self, read: fn(&mut Self) -> postcard::Result<T>) -> postcard::Result<Vec<T>> {
        let length = self.value()?;
        self.parts_left = self.parts_left.checked_sub(length).ok_or(OVER_THE_LIMIT)?;
        (0..length).map(|_| read(self)).collect()
    }
}
