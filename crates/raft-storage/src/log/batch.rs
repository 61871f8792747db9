//! The unit of durability: a batch of entries, written at once and followed by one `fdatasync`.
//!
//! Its header says where the entries belong, as in an AppendEntries (§5.3). All are of the same term, so a record holds
//! only what differs. A batch begins on a sector boundary. Filler follows its last record.
//! ```text
//! offset  bytes  field of the batch header
//!      0     16  segment ID
//!     16      8  byte offset of this header in the file
//!     24      8  batch number: rises by one through all segments
//!     32      8  index that the entries follow: later entries of the log are truncated
//!     40      8  0; or the term of the entry at that index, if a snapshot ends with it: earlier entries are discarded too
//!     48      8  term of the entries
//!     56      8  stamp of the first entry
//!     64      4  size of the records in bytes
//!     68      4  count of records
//!     72      4  chain: the running checksum so far (at a segment's start the CRC-32C of its ID)
//!     76      4  CRC-32C of bytes 0..76
//!     80         records, one for each entry
//!
//! offset  bytes  field of a record
//!      0      4  CRC-32C of the rest of the record, seeded with the previous CRC (of the previous record or the header) plus
//!                the record's number in the batch, from 0
//!      4      1  kind: 1 no-op, 2 command, 3 configuration
//!      5      v  stamp minus that of the first entry, in ns
//!      .      v  n, size of the payload in bytes
//!      .      n  payload
//! ```
//! `v` is a varint: 7 bits a byte, the lowest first, the top bit set on all but the last.
//!
//! No checksum covers the bytes of another one: CRC(m · CRC(m)) is a constant, and the chain would no longer depend on
//! what came before.
//!
//! # Why batches share no sector
//! Recovery tells a torn write from corruption by whole sectors of filler. If batches shared a sector, a write would
//! rewrite the end of a durable batch, and a tear there would look like corruption of acknowledged data. The price is
//! half a sector per batch on average. `segment` covers disks with larger blocks.
//!
//! A torn batch is discarded as a whole: none of it was acknowledged, and the protocol never wrote half a batch.
//!
//! # Why the header holds the position
//! The log is a quarter smaller than with fixed fields in each record, and needs no separate records for a truncation
//! or a snapshot. In return, a follower that catches up across an election syncs once more.
//!
//! Indices and stamps count from the header. Counting from the previous record would save a byte, but one corrupt
//! record would then lose all that follow. A record's number is part of its checksum, so that two corrupt records
//! cannot be taken for one and shift the rest. Records are not compressed, because that costs time and clients can
//! compress their values.

use bytes::Bytes;
use raft_core::{ClusterTime, Configuration, Entry, LogIndex, LogPosition, Payload, Term};

use crate::codec::{Fields, MAX_VARINT_BYTES, put_at, put_varint};
use crate::configuration::{encode_configuration, take_configuration};
use crate::error::WriteError;

/// The largest payload of an entry in bytes, and so the largest command.
pub const MAX_ENTRY_BYTES: usize = 2 << 20;

/// The largest batch in bytes. It bounds what recovery reads at once, and how far a torn batch can reach.
pub const MAX_BATCH_BYTES: usize = 4 << 20;

pub(crate) const BATCH_HEADER_BYTES: usize = 80;
const BATCH_CRC_AT: usize = 76;
const RECORD_CRC_BYTES: usize = 4;

/// The smallest record in bytes, that of a no-op.
pub(crate) const MIN_RECORD_BYTES: u64 = 7;
/// The largest overhead of a record in bytes.
const MAX_AROUND_PAYLOAD_BYTES: usize = RECORD_CRC_BYTES + 1 + 2 * MAX_VARINT_BYTES;

const KIND_NOOP: u8 = 1;
const KIND_COMMAND: u8 = 2;
const KIND_CONFIGURATION: u8 = 3;

/// Where the entries of a batch belong, and what they have in common.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Start {
    /// The index that they follow. Later entries of the log are truncated.
    pub(crate) after: LogIndex,
    /// The term of the entry at that index, if a snapshot ends with it. Earlier entries are discarded too.
    pub(crate) restart: Option<Term>,
    /// The term of all entries.
    pub(crate) term: Term,
    /// The stamp of the first entry.
    pub(crate) stamp: ClusterTime,
}

impl Start {
    /// The last entry of the snapshot that replaces the log, if there is one.
    pub(crate) fn restart_after(&self) -> Option<LogPosition> {
        self.restart.map(|term| LogPosition::new(term, self.after))
    }
}

/// The first bytes of a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct BatchHeader {
    pub(crate) segment_id: u128,
    pub(crate) offset: u64,
    pub(crate) number: u64,
    pub(crate) start: Start,
    pub(crate) records_bytes: u32,
    pub(crate) record_count: u32,
    pub(crate) chain: u32,
}

impl BatchHeader {
    /// Returns the header, and its checksum, which seeds the first record.
    fn encode(&self) -> ([u8; BATCH_HEADER_BYTES], u32) {
        let mut bytes = [0; BATCH_HEADER_BYTES];
        put_at(&mut bytes, 0, &self.segment_id.to_le_bytes());
        put_at(&mut bytes, 16, &self.offset.to_le_bytes());
        put_at(&mut bytes, 24, &self.number.to_le_bytes());
        put_at(&mut bytes, 32, &self.start.after.0.to_le_bytes());
        put_at(&mut bytes, 40, &self.start.restart.unwrap_or_default().0.to_le_bytes());
        put_at(&mut bytes, 48, &self.start.term.0.to_le_bytes());
        put_at(&mut bytes, 56, &self.start.stamp.0.to_le_bytes());
        put_at(&mut bytes, 64, &self.records_bytes.to_le_bytes());
        put_at(&mut bytes, 68, &self.record_count.to_le_bytes());
        put_at(&mut bytes, 72, &self.chain.to_le_bytes());

        let crc = crc32c::crc32c(bytes.get(..BATCH_CRC_AT).unwrap_or_default());
        put_at(&mut bytes, BATCH_CRC_AT, &crc.to_le_bytes());
        (bytes, crc)
    }

    /// Returns the header at the start of `sector` and its checksum; `None` if there is no valid header of this
    /// segment.
    pub(crate) fn decode(sector: &[u8], segment_id: u128) -> Option<(Self, u32)> {
        let mut fields = Fields::new(sector);
        if fields.take_u128()? != segment_id {
            return None;
        }

        let header = Self {
            segment_id,
            offset: fields.take_u64()?,
            number: fields.take_number()?,
            start: Start {
                after: LogIndex(fields.take_number()?),
                restart: Some(Term(fields.take_number()?)).filter(|term| *term > Term(0)),
                term: Term(fields.take_number()?),
                stamp: ClusterTime(fields.take_u64()?),
            },
            records_bytes: fields.take_u32()?,
            record_count: fields.take_u32()?,
            chain: fields.take_u32()?,
        };

        let crc = crc32c::crc32c(sector.get(..BATCH_CRC_AT)?);
        (fields.take_u32()? == crc).then_some((header, crc))
    }

    /// The size of header and records in bytes.
    pub(crate) fn size_bytes(&self) -> u64 {
        (BATCH_HEADER_BYTES as u64) + u64::from(self.records_bytes)
    }

    /// Returns its records, as far as `batch` has them. That begins with this header, and has no tags.
    pub(super) fn records_in<'a>(&self, batch: &'a [u8]) -> &'a [u8] {
        let records = batch.get(BATCH_HEADER_BYTES..).unwrap_or_default();
        records.get(..self.records_bytes as usize).unwrap_or(records)
    }

    /// Returns the entry of a record, given the record's number in the batch; `None` if it is invalid.
    fn entry(&self, number: u32, record: &Record<'_>) -> Option<Entry> {
        let index = LogIndex(self.start.after.0 + 1 + u64::from(number));
        let mut fields = Fields::new(record.payload);
        let payload = match record.kind {
            KIND_NOOP => Payload::Noop,
            // Copied, so that a small command does not keep a whole segment in memory.
            KIND_COMMAND => Payload::Command(Bytes::copy_from_slice(fields.take_rest())),
            KIND_CONFIGURATION => Payload::Configuration(take_configuration(&mut fields)?),
            _ => return None,
        };

        let stamp = ClusterTime(self.start.stamp.0.wrapping_add(record.since_first));
        let position = LogPosition::new(self.start.term, index);
        fields.is_empty().then_some(Entry { position, stamp, payload })
    }
}

/// The parts of a record.
struct Record<'a> {
    /// The stored checksum.
    stated: u32,
    /// The bytes that it covers.
    covered: &'a [u8],
    kind: u8,
    since_first: u64,
    payload: &'a [u8],
}

/// Returns `None` if the record is longer than the bytes.
fn take_record<'a>(fields: &mut Fields<'a>) -> Option<Record<'a>> {
    let stated = fields.take_u32()?;
    let mut rest = *fields;
    let (kind, since_first) = (rest.take_u8()?, rest.take_varint()?);
    let payload_bytes = usize::try_from(rest.take_varint()?).ok()?;
    let payload = rest.take_bytes(payload_bytes)?;

    let covered = fields.take_bytes(fields.len() - rest.len())?;
    Some(Record { stated, covered, kind, since_first, payload })
}

/// The checksum of a record. It includes the record's number in the batch, since an entry's index is counted, not
/// stored: a miscount after a corrupt record must not turn one entry into another.
fn record_crc(before: u32, number: u32, covered: &[u8]) -> u32 {
    crc32c::crc32c_append(before.wrapping_add(number), covered)
}

/// An invalid record.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct BadRecord {
    at: usize,
    pub(crate) what: &'static str,
    /// Whether its checksum is right, so that it was written like this. Such a batch is never torn.
    pub(crate) is_intact: bool,
    /// How many entries are lost: all that follow if the record's size cannot be read.
    pub(crate) entries: u32,
}

impl BadRecord {
    /// Where the record begins, from the start of its batch.
    pub(crate) const fn in_batch(&self) -> u64 {
        (BATCH_HEADER_BYTES + self.at) as u64
    }
}

/// Reads the records of a batch in order. Each is seeded with the stored checksum of the previous one, so a corrupt
/// record does not affect the next one, as long as its size can be read.
pub(crate) struct Records<'a> {
    header: &'a BatchHeader,
    /// The size of all records.
    size_bytes: usize,
    rest: Fields<'a>,
    /// The number of the next record in the batch.
    number: u32,
    chain: u32,
}

impl<'a> Records<'a> {
    /// Reads the records in `bytes`, which follow a header with the checksum `seed`.
    pub(crate) const fn new(header: &'a BatchHeader, seed: u32, bytes: &'a [u8]) -> Self {
        Self { header, size_bytes: bytes.len(), rest: Fields::new(bytes), number: 0, chain: seed }
    }

    /// Returns all entries, and the running checksum after them. Fails at the first invalid record.
    pub(crate) fn read_all(mut self) -> Result<(Vec<Entry>, u32), BadRecord> {
        let entries = self.by_ref().collect::<Result<_, _>>()?;
        if self.rest.is_empty() {
            Ok((entries, self.chain))
        } else {
            Err(BadRecord { at: self.at(), what: "bytes follow the last record", is_intact: true, entries: 0 })
        }
    }

    const fn at(&self) -> usize {
        self.size_bytes - self.rest.len()
    }
}

impl Iterator for Records<'_> {
    type Item = Result<Entry, BadRecord>;

    fn next(&mut self) -> Option<Self::Item> {
        let (at, number) = (self.at(), self.number);
        let left = self.header.record_count - number;
        if left == 0 {
            return None;
        }

        let bad = |what, is_intact, entries| Some(Err(BadRecord { at, what, is_intact, entries }));
        let Some(record) = take_record(&mut self.rest) else {
            self.number = self.header.record_count;
            return bad("the batch is truncated within a record", false, left);
        };

        let computed = record_crc(self.chain, number, record.covered);
        (self.number, self.chain) = (number + 1, record.stated);
        if computed != record.stated {
            return bad("a record's checksum is wrong", false, 1);
        }

        let entry = self.header.entry(number, &record).map(Ok);
        entry.or_else(|| bad("a record is invalid", true, 1))
    }
}

/// Builds a batch in a reused buffer. Each payload is copied into it once.
#[derive(Debug, Default)]
pub(crate) struct BatchBuilder {
    start: Start,
    /// Whether it truncates the log.
    truncates: bool,
    /// Space for the header, then the records without their checksums.
    buffer: Vec<u8>,
    /// Where each record begins in the buffer.
    records: Vec<usize>,
}

impl BatchBuilder {
    /// Begins a batch that follows the log's last entry.
    pub(crate) fn begin(&mut self, last: LogIndex) {
        self.start = Start { after: last, ..Start::default() };
        self.truncates = false;
        self.buffer.clear();
        self.buffer.resize(BATCH_HEADER_BYTES, 0);
        self.records.clear();
    }

    /// Begins a batch that truncates the log after `after`.
    pub(crate) fn begin_truncation(&mut self, after: LogIndex) {
        self.begin(after);
        self.truncates = true;
    }

    /// Begins a batch that discards the whole log. The log continues after the last entry of a snapshot.
    pub(crate) fn begin_restart(&mut self, after: LogPosition) {
        assert!(after.term > Term(0), "a snapshot covers an entry");
        self.begin_truncation(after.index);
        self.start.restart = Some(after.term);
    }

    /// The size of header and records so far.
    pub(crate) const fn size_bytes(&self) -> usize {
        self.buffer.len()
    }

    /// Whether it leaves the log unchanged.
    pub(crate) const fn is_empty(&self) -> bool {
        self.records.is_empty() && !self.truncates
    }

    pub(crate) const fn has_entries(&self) -> bool {
        !self.records.is_empty()
    }

    /// Whether it discards the whole log.
    pub(crate) const fn restarts(&self) -> bool {
        self.start.restart.is_some()
    }

    /// Whether `entry` can be added. A batch holds entries of one term, and at most `limit_bytes` or a single entry.
    #[inline]
    pub(crate) fn takes(&self, entry: &Entry, limit_bytes: usize) -> bool {
        let size_bytes = self.size_bytes() + MAX_AROUND_PAYLOAD_BYTES + payload_bytes(entry);
        self.records.is_empty() || (entry.position.term == self.start.term && size_bytes <= limit_bytes)
    }

    /// Adds the next entry.
    ///
    /// # Errors
    /// [`WriteError::EntryTooLarge`]; then the batch is unchanged.
    #[inline]
    pub(crate) fn push(&mut self, entry: &Entry) -> Result<(), WriteError> {
        let payload_bytes = payload_bytes(entry);
        if payload_bytes > MAX_ENTRY_BYTES {
            let (position, limit_bytes) = (entry.position, MAX_ENTRY_BYTES);
            return Err(WriteError::EntryTooLarge { position, size_bytes: payload_bytes, limit_bytes });
        }

        if self.records.is_empty() {
            (self.start.term, self.start.stamp) = (entry.position.term, entry.stamp);
        }

        let kind = match &entry.payload {
            Payload::Noop => KIND_NOOP,
            Payload::Command(_) => KIND_COMMAND,
            Payload::Configuration(_) => KIND_CONFIGURATION,
        };
        self.records.push(self.buffer.len());
        // The checksum is left to `seal`.
        self.buffer.extend_from_slice(&[0, 0, 0, 0, kind]);
        put_varint(&mut self.buffer, entry.stamp.0.wrapping_sub(self.start.stamp.0));
        put_varint(&mut self.buffer, payload_bytes as u64);

        match &entry.payload {
            Payload::Noop => {}
            Payload::Command(command) => self.buffer.extend_from_slice(command),
            Payload::Configuration(configuration) => encode_configuration(configuration, &mut self.buffer),
        }

        Ok(())
    }

    /// Completes the batch: computes all checksums. Returns its bytes, still without padding, and the running checksum
    /// after it.
    pub(crate) fn seal(&mut self, segment_id: u128, offset: u64, number: u64, chain: u32) -> (&mut Vec<u8>, u32) {
        let small = |size: usize| u32::try_from(size).expect("a batch is small");
        let records_bytes = small(self.buffer.len() - BATCH_HEADER_BYTES);
        let record_count = small(self.records.len());
        let header = BatchHeader { segment_id, offset, number, start: self.start, records_bytes, record_count, chain };
        let (bytes, mut running) = header.encode();
        put_at(&mut self.buffer, 0, &bytes);

        let ends = self.records.iter().skip(1).copied().chain([self.buffer.len()]);
        for (number, (&start, end)) in (0..).zip(self.records.iter().zip(ends)) {
            let covered = self.buffer.get(start + RECORD_CRC_BYTES..end).unwrap_or_default();
            running = record_crc(running, number, covered);
            put_at(&mut self.buffer, start, &running.to_le_bytes());
        }

        (&mut self.buffer, running)
    }
}

#[inline]
fn payload_bytes(entry: &Entry) -> usize {
    match &entry.payload {
        Payload::Noop => 0,
        Payload::Command(command) => command.len(),
        Payload::Configuration(configuration) => configuration_bytes(configuration),
    }
}

#[cold]
fn configuration_bytes(configuration: &Configuration) -> usize {
    let mut bytes = Vec::new();
    encode_configuration(configuration, &mut bytes);
    bytes.len()
}
