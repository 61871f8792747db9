//! A file of the log: its name and its header.
//!
//! ```text
//! offset  bytes  field
//!      0      8  magic "raftdlog"
//!      8      4  format version: 1, plus 1 if batches begin at blocks of 4 KiB, plus 2 if sectors have tags
//!     12      4  chain: the running checksum at the end of the previous segment (0 in the first)
//!     16     24  identity
//!     40     16  segment ID: random, and never leaves the file
//!     56      8  segment number, from 1
//!     64      8  number of the last batch before this segment (0: none)
//!     72      8  index of the last entry before this segment (0: none)
//!     80    428  zeros
//!    508      4  CRC-32C of bytes 0..508
//!    512         in blocks: filler up to byte 4096
//!      .         batches, then filler to the end; at least one sector of it
//! ```
//! A segment is created under a temporary name with its header and its first filler, synced and renamed. So a segment
//! that has its name has a valid header. The header repeats where the previous segment ends, which shows whether that
//! is missing, truncated or of another log.
//!
//! Many disks have physical blocks of 4 KiB but accept writes of 512 bytes, by rewriting the whole block. If that is
//! interrupted, the rest of the block may be lost. On such disks no two batches share a block. Disks with real
//! 512-byte sectors do not get this alignment, because single writes would take eight times as much log.

use std::collections::BTreeSet;

use raft_core::LogIndex;

use super::batch::MAX_BATCH_BYTES;
use super::filler::Filler;
use super::sectors::Sectors;
use super::tags::Tags;
use crate::codec::{Fields, MAX_NUMBER, put_at};
use crate::disk::Disk;
use crate::error::{OpenError, corrupt};
use crate::identity::Identity;
use crate::small_file::TEMPORARY_SUFFIX;
use crate::{BLOCK, SECTOR, SECTOR_BYTES};

const MAGIC: [u8; 8] = *b"raftdlog";
/// Batches begin at sectors: the version of the first release, and of disks whose blocks are sectors.
const VERSION_IN_SECTORS: u32 = 1;
/// Batches begin at blocks of 4 KiB.
const VERSION_IN_BLOCKS: u32 = 2;
/// The same two with tags.
const VERSION_IN_TAGGED_SECTORS: u32 = 3;
const VERSION_IN_TAGGED_BLOCKS: u32 = 4;
const CRC_AT: usize = SECTOR_BYTES - 4;
const NAME_PREFIX: &str = "log-";
const NAME_DIGITS: usize = 20;

/// The unit that the disk writes atomically. No two batches share one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Unit {
    /// 512 bytes.
    #[default]
    Sector,
    /// 4096 bytes.
    Block,
}

impl Unit {
    /// Returns the unit that protects earlier batches on this disk.
    pub(crate) fn of<D: Disk>(disk: &D) -> Self {
        if disk.block_bytes() > SECTOR { Self::Block } else { Self::Sector }
    }

    pub(crate) const fn bytes(self) -> u64 {
        match self {
            Self::Sector => SECTOR,
            Self::Block => BLOCK,
        }
    }

    /// Rounds up to a multiple of the unit.
    pub(crate) const fn up(self, bytes: u64) -> u64 {
        bytes.next_multiple_of(self.bytes())
    }

    /// Where the first batch begins: after the unit with the header.
    pub(crate) const fn first_batch_at(self) -> u64 {
        self.bytes()
    }

    /// The size of a segment of about `wanted` bytes.
    pub(crate) const fn segment_bytes(self, wanted: u64) -> u64 {
        let least = MIN_SEGMENT_UNITS * self.bytes();
        self.up(if wanted > least { wanted } else { least })
    }
}

/// The smallest segment: header, a few batches, and filler.
const MIN_SEGMENT_UNITS: u64 = 8;

/// The header of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SegmentHeader {
    pub(crate) identity: Identity,
    pub(crate) segment_id: u128,
    /// The unit of its batches.
    pub(crate) unit: Unit,
    /// Whether its sectors have tags, so that its file can be reused.
    pub(crate) has_tags: bool,
    /// The segment's number, from 1.
    pub(crate) number: u64,
    /// Where the log ended when the segment was created.
    pub(crate) start: LogEnd,
}

/// The end of a log, which the next batch continues.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LogEnd {
    /// The number of the last batch.
    pub(crate) batch: u64,
    /// The running checksum.
    pub(crate) chain: u32,
    /// The index of the last entry.
    pub(crate) last_index: LogIndex,
}

impl SegmentHeader {
    pub(super) const fn sectors(&self) -> Sectors {
        if self.has_tags {
            Sectors::Tagged(Tags::new(self.segment_id, self.number))
        } else {
            Sectors::Plain(Filler::new(self.segment_id))
        }
    }

    /// How much of the file a batch of this size takes.
    pub(super) const fn space_for(&self, batch_bytes: u64) -> u64 {
        self.unit.up(self.sectors().stored_bytes(batch_bytes))
    }

    /// How far the largest batch reaches, and so a torn one.
    pub(super) const fn reach(&self) -> u64 {
        self.space_for(MAX_BATCH_BYTES as u64)
    }

    /// What its first batch continues. The checksums begin anew, from the segment's ID.
    pub(crate) fn first_end(&self) -> LogEnd {
        LogEnd { chain: crc32c::crc32c(&self.segment_id.to_le_bytes()), ..self.start }
    }

    pub(crate) fn encode(&self) -> [u8; SECTOR_BYTES] {
        let mut bytes = [0; SECTOR_BYTES];
        put_at(&mut bytes, 0, &MAGIC);
        let version = match (self.unit, self.has_tags) {
            (Unit::Sector, false) => VERSION_IN_SECTORS,
            (Unit::Block, false) => VERSION_IN_BLOCKS,
            (Unit::Sector, true) => VERSION_IN_TAGGED_SECTORS,
            (Unit::Block, true) => VERSION_IN_TAGGED_BLOCKS,
        };
        put_at(&mut bytes, 8, &version.to_le_bytes());

        put_at(&mut bytes, 12, &self.start.chain.to_le_bytes());
        put_at(&mut bytes, 16, &self.identity.encode());
        put_at(&mut bytes, 40, &self.segment_id.to_le_bytes());
        put_at(&mut bytes, 56, &self.number.to_le_bytes());
        put_at(&mut bytes, 64, &self.start.batch.to_le_bytes());
        put_at(&mut bytes, 72, &self.start.last_index.0.to_le_bytes());

        let crc = crc32c::crc32c(bytes.get(..CRC_AT).unwrap_or_default());
        put_at(&mut bytes, CRC_AT, &crc.to_le_bytes());
        bytes
    }

    /// Decodes the first sector of the file at `path`.
    pub(crate) fn decode(path: String, bytes: &[u8; SECTOR_BYTES]) -> Result<Self, OpenError> {
        let (covered, stated) = bytes.split_at(CRC_AT);
        if stated != crc32c::crc32c(covered).to_le_bytes() {
            return Err(corrupt(path, 0, "the segment header's checksum is wrong"));
        }

        let mut fields = Fields::new(covered);
        if fields.take_array() != Some(MAGIC) {
            return Err(corrupt(path, 0, "this is not a segment header"));
        }

        let (unit, has_tags) = match fields.take_u32() {
            Some(VERSION_IN_SECTORS) => (Unit::Sector, false),
            Some(VERSION_IN_BLOCKS) => (Unit::Block, false),
            Some(VERSION_IN_TAGGED_SECTORS) => (Unit::Sector, true),
            Some(VERSION_IN_TAGGED_BLOCKS) => (Unit::Block, true),
            other => {
                let found = other.unwrap_or_default();
                return Err(OpenError::UnknownVersion { path, found, supported: VERSION_IN_TAGGED_BLOCKS });
            }
        };

        Self::take(&mut fields, unit, has_tags).ok_or_else(|| corrupt(path, 12, "the header's fields are invalid"))
    }

    fn take(fields: &mut Fields<'_>, unit: Unit, has_tags: bool) -> Option<Self> {
        let chain = fields.take_u32()?;
        let identity = Identity::take(fields)?;
        let segment_id = fields.take_u128()?;
        let number = fields.take_number()?;
        let batch = fields.take_number()?;
        let last_index = LogIndex(fields.take_number()?);

        Some(Self { identity, segment_id, unit, has_tags, number, start: LogEnd { batch, chain, last_index } })
    }
}

/// Returns the file name of segment `number`. Names sort as numbers do.
pub(crate) fn file_name(number: u64) -> String {
    format!("{NAME_PREFIX}{number:0NAME_DIGITS$}")
}

/// Returns the name that the file of segment `number` has before it is a part of the log, and afterwards.
pub(crate) fn temporary_name(number: u64) -> String {
    format!("{}{TEMPORARY_SUFFIX}", file_name(number))
}

/// Returns the number of the segment with this temporary name; `None` for any other file.
pub(crate) fn number_in_temporary(name: &str) -> Option<u64> {
    number_in(name.strip_suffix(TEMPORARY_SUFFIX)?)
}

/// Whether segment `number` has left the log. Its file may hold another segment by now, so what a reader has found there
/// proves nothing.
pub(super) fn is_gone<D: Disk>(disk: &mut D, number: u64) -> bool {
    matches!(disk.open(&file_name(number)), Ok(None))
}

/// Returns the number of the segment with this file name; `None` for any other file.
pub(crate) fn number_in(name: &str) -> Option<u64> {
    let digits = name.strip_prefix(NAME_PREFIX)?;
    let is_number = digits.len() == NAME_DIGITS && digits.bytes().all(|byte| byte.is_ascii_digit());
    if is_number { digits.parse().ok().filter(|number| *number <= MAX_NUMBER) } else { None }
}

/// Returns the numbers of the segments among these files.
pub(crate) fn numbers_in(names: &[String]) -> BTreeSet<u64> {
    names.iter().filter_map(|name| number_in(name)).collect()
}
