//! HyperLogLog, which estimates how many different elements were added (Flajolet et al., 2007).
//!
//! A counter is a string that clients may read, store and move to a Redis. So its hash function and its bytes are those of Redis:
//!
//! | bytes | content |
//! |---|---|
//! | 0 to 3 | `HYLL` |
//! | 4 | 0 if the registers are `dense`, and 1 if they are `sparse` |
//! | 8 to 15 | the last estimate, little-endian; its highest bit says that it is outdated |
//! | from 16 | the registers |

mod dense;
mod estimate;
mod hash;
mod sparse;

use self::sparse::Raised;
use crate::error::{Error, Result};

/// So many bits of an element's hash choose its register.
const INDEX_BITS: u32 = 14;
const REGISTERS: usize = 1 << INDEX_BITS;
/// The other bits. A register holds the position of the lowest that is set, for the element where that is highest.
const VALUE_BITS: u32 = u64::BITS - INDEX_BITS;

const HEADER_BYTES: usize = 16;
const MAGIC: &[u8] = b"HYLL";
const ENCODING_AT: usize = 4;
const ESTIMATE_AT: usize = 8;
const DENSE: u8 = 0;
const SPARSE: u8 = 1;
const OUTDATED: u64 = 1 << 63;

/// A sparse string that would grow beyond this becomes dense, unless `hll-sparse-max-bytes` says otherwise.
pub(crate) const MAX_SPARSE_BYTES: usize = 3_000;

const NOT_A_COUNTER: Error = Error::fixed("WRONGTYPE Key is not a valid HyperLogLog string value.");
const CORRUPT: Error = Error::fixed("INVALIDOBJ Corrupted HLL object detected");

/// A counter in one of its encodings. Sparse registers may turn out to be corrupt, since a client can store any bytes.
#[derive(Debug)]
pub(crate) struct Counter {
    header: [u8; HEADER_BYTES],
    encoded: Vec<u8>,
}

impl Default for Counter {
    fn default() -> Self {
        let mut header = [0; HEADER_BYTES];
        header[..ENCODING_AT].copy_from_slice(MAGIC);
        header[ENCODING_AT] = SPARSE;
        Self { header, encoded: sparse::empty() }
    }
}

impl Counter {
    pub(crate) fn parse(string: &[u8]) -> Result<Self> {
        let (header, encoded) = string.split_first_chunk::<HEADER_BYTES>().ok_or(NOT_A_COUNTER)?;
        let has_encoding = match header[ENCODING_AT] {
            DENSE => encoded.len() == dense::SIZE_BYTES,
            other => other == SPARSE,
        };
        if !header.starts_with(MAGIC) || !has_encoding {
            return Err(NOT_A_COUNTER);
        }
        Ok(Self { header: *header, encoded: encoded.to_vec() })
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        [&self.header[..], &self.encoded].concat()
    }

    /// The most bytes that adding one element looks at.
    pub(crate) const fn steps_per_element(&self) -> usize {
        if self.is_dense() { 1 } else { self.encoded.len() }
    }

    const fn is_dense(&self) -> bool {
        self.header[ENCODING_AT] == DENSE
    }

    fn estimate_field(&self) -> u64 {
        u64::from_le_bytes(*self.header.last_chunk().expect("the header ends with it"))
    }

    pub(crate) fn stored_estimate(&self) -> Option<u64> {
        Some(self.estimate_field()).filter(|field| field & OUTDATED == 0)
    }

    pub(crate) fn store_estimate(&mut self, estimate: u64) {
        self.header[ESTIMATE_AT..].copy_from_slice(&estimate.to_le_bytes());
    }

    pub(crate) fn outdate_estimate(&mut self) {
        self.store_estimate(self.estimate_field() | OUTDATED);
    }

    /// Returns whether that has changed a register.
    pub(crate) fn add(&mut self, element: &[u8], max_sparse_bytes: usize) -> Result<bool> {
        let hash = hash::murmur_64a(element);
        let index = hash as usize % REGISTERS;
        let zeros = (hash >> INDEX_BITS).trailing_zeros().min(VALUE_BITS);
        self.raise(index, zeros as u8 + 1, max_sparse_bytes)
    }

    pub(crate) fn add_union(&mut self, union: &Union, max_sparse_bytes: usize) -> Result<()> {
        if union.has_dense_part {
            self.make_dense()?;
        }
        for (index, value) in union.registers.iter().enumerate().filter(|(_, value)| **value > 0) {
            self.raise(index, *value, max_sparse_bytes)?;
        }
        Ok(())
    }

    /// Raises a register to `value`. Returns whether it was lower.
    fn raise(&mut self, index: usize, value: u8, max_sparse_bytes: usize) -> Result<bool> {
        if !self.is_dense() {
            let max_bytes = max_sparse_bytes.saturating_sub(HEADER_BYTES);
            match sparse::raise(&mut self.encoded, index, value, max_bytes).ok_or(CORRUPT)? {
                Raised::Yes => return Ok(true),
                Raised::WasHighEnough => return Ok(false),
                Raised::DoesNotFit => self.make_dense()?,
            }
        }
        Ok(dense::raise(&mut self.encoded, index, value))
    }

    fn make_dense(&mut self) -> Result<()> {
        self.encoded = dense::encode(&self.registers()?);
        self.header[ENCODING_AT] = DENSE;
        Ok(())
    }

    /// A byte for each.
    fn registers(&self) -> Result<Vec<u8>> {
        if self.is_dense() { Ok(dense::decode(&self.encoded)) } else { sparse::decode(&self.encoded).ok_or(CORRUPT) }
    }

    pub(crate) fn estimate(&self) -> Result<u64> {
        Ok(estimate::of(&self.registers()?))
    }
}

/// What one counter would hold that had seen the elements of several.
#[derive(Debug)]
pub(crate) struct Union {
    registers: Vec<u8>,
    has_dense_part: bool,
}

impl Union {
    /// The work for one counter, in the steps of a time limit.
    pub(crate) const STEPS_PER_PART: usize = REGISTERS;

    pub(crate) fn new() -> Self {
        Self { registers: vec![0; REGISTERS], has_dense_part: false }
    }

    pub(crate) fn add(&mut self, part: &Counter) -> Result<()> {
        self.has_dense_part |= part.is_dense();
        for (highest, value) in self.registers.iter_mut().zip(part.registers()?) {
            *highest = value.max(*highest);
        }
        Ok(())
    }

    pub(crate) fn estimate(&self) -> u64 {
        estimate::of(&self.registers)
    }
}
