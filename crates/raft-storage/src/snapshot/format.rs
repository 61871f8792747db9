//! A snapshot's file, byte by byte, and its name.
//!
//! ```text
//! offset  bytes  field
//!      0      8  magic "raftdsnp"
//!      8      4  format version
//!     12     24  identity
//!     36    472  zeros
//!    508      4  CRC-32C of bytes 0..508
//!    512         the body: identical on every server it is sent to
//!
//! offset  bytes  field of the body
//!      0      4  m, size of the description
//!      4      4  running checksum over all before
//!      8      m  term (8), index (8) and stamp (8) of the last included entry; index of the configuration's entry (8);
//!                configuration (as in an entry)
//!  8 + m         chunks of the data, each: size n, not 0 (4); running checksum (4); n bytes
//!                the end: 0 (4); running checksum (4); count of chunks (8); their bytes (8)
//! ```
//! The running checksum of a part covers its size and its bytes, and is seeded with that of the previous part. So no
//! part can be lost, duplicated or exchanged unnoticed. A file is written under a temporary name and renamed when it is
//! complete.

use raft_core::{ClusterTime, LogIndex, LogPosition, Snapshot, Term};

use crate::SECTOR_BYTES;
use crate::codec::{Fields, MAX_NUMBER, put_at};
use crate::configuration::{encode_configuration, take_configuration};
use crate::error::SnapshotError;
use crate::identity::Identity;

pub(super) const MAGIC: [u8; 8] = *b"raftdsnp";
const VERSION: u32 = 1;
const CRC_AT: usize = SECTOR_BYTES - 4;
/// The prefix of a snapshot's name.
pub(super) const NAME_PREFIX: &str = "snapshot-";
/// The prefix while a leader sends the snapshot.
pub(super) const RECEIVED_PREFIX: &str = "received-";
const NAME_DIGITS: usize = 20;

/// The suffix of a snapshot that a repair has set aside.
pub(crate) const DAMAGED_SUFFIX: &str = ".damaged";

/// Size and checksum of a part.
pub(super) const PART_HEADER_BYTES: usize = 8;
/// The counts after the header of the end.
pub(super) const TOTALS_BYTES: usize = 16;
/// The largest description. Configurations are far smaller.
pub(super) const MAX_DESCRIPTION_BYTES: usize = 1 << 20;
/// The largest chunk of data in bytes.
pub const MAX_SNAPSHOT_CHUNK_BYTES: usize = 16 << 20;

pub(super) fn part_chain(chain: u32, size: [u8; 4], bytes: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c_append(chain, &size), bytes)
}

pub(super) fn encode_totals(chunks: u64, data_bytes: u64) -> [u8; TOTALS_BYTES] {
    let mut totals = [0; TOTALS_BYTES];
    put_at(&mut totals, 0, &chunks.to_le_bytes());
    put_at(&mut totals, 8, &data_bytes.to_le_bytes());
    totals
}

pub(super) fn encode_description(snapshot: &Snapshot, bytes: &mut Vec<u8>) {
    let Snapshot { last, stamp, configuration, configuration_index } = snapshot;
    for number in [last.term.0, last.index.0, stamp.0, configuration_index.0] {
        bytes.extend_from_slice(&number.to_le_bytes());
    }
    encode_configuration(configuration, bytes);
}

pub(super) fn decode_description(bytes: &[u8]) -> Option<Snapshot> {
    let mut fields = Fields::new(bytes);
    let last = LogPosition::new(Term(fields.take_number()?), LogIndex(fields.take_number()?));
    let stamp = ClusterTime(fields.take_u64()?);
    let configuration_index = LogIndex(fields.take_number()?);
    let configuration = take_configuration(&mut fields)?;
    let makes_sense = fields.is_empty() && last.index.0 > 0 && configuration_index <= last.index;
    makes_sense.then_some(Snapshot { last, stamp, configuration, configuration_index })
}

pub(super) fn encode_header(identity: Identity) -> [u8; SECTOR_BYTES] {
    let mut bytes = [0; SECTOR_BYTES];
    put_at(&mut bytes, 0, &MAGIC);
    put_at(&mut bytes, 8, &VERSION.to_le_bytes());
    put_at(&mut bytes, 12, &identity.encode());
    let crc = crc32c::crc32c(bytes.get(..CRC_AT).unwrap_or_default());
    put_at(&mut bytes, CRC_AT, &crc.to_le_bytes());
    bytes
}

/// Returns the directory that the file belongs to.
pub(crate) fn decode_header(path: &str, bytes: &[u8; SECTOR_BYTES]) -> Result<Identity, SnapshotError> {
    let corrupt = |what: &str| SnapshotError::Damaged { path: path.to_owned(), offset: 0, what: what.to_owned() };
    let (covered, stated) = bytes.split_at(CRC_AT);
    if stated != crc32c::crc32c(covered).to_le_bytes() {
        return Err(corrupt("the header's checksum is wrong"));
    }
    let mut fields = Fields::new(covered);
    if fields.take_array() != Some(MAGIC) {
        return Err(corrupt("this is not a snapshot header"));
    }
    let found = fields.take_u32().unwrap_or_default();
    if found != VERSION {
        return Err(SnapshotError::UnknownVersion { path: path.to_owned(), found, supported: VERSION });
    }
    Identity::take(&mut fields).ok_or_else(|| corrupt("the header's identity is invalid"))
}

/// Returns the name of the file of the snapshot at `last`. Names sort by index.
pub(super) fn file_name(prefix: &str, last: LogPosition) -> String {
    format!("{prefix}{:0NAME_DIGITS$}-{:0NAME_DIGITS$}", last.index.0, last.term.0)
}

/// Returns the name of a complete snapshot.
pub(crate) fn name_of(last: LogPosition) -> String {
    file_name(NAME_PREFIX, last)
}

/// Returns the snapshot with this file name; `None` for any other file.
pub(super) fn position_in(name: &str) -> Option<LogPosition> {
    let (index, term) = name.strip_prefix(NAME_PREFIX)?.split_once('-')?;
    let number = |digits: &str| {
        let is_number = digits.len() == NAME_DIGITS && digits.bytes().all(|byte| byte.is_ascii_digit());
        if is_number { digits.parse().ok().filter(|number| *number <= MAX_NUMBER) } else { None }
    };
    Some(LogPosition::new(Term(number(term)?), LogIndex(number(index)?)))
}

/// Returns the last entry that the latest of these snapshots includes.
pub(crate) fn covered_by(names: &[String]) -> LogPosition {
    names.iter().filter_map(|name| position_in(name)).max_by_key(|last| last.index).unwrap_or_default()
}

/// Whether this is the name of a snapshot.
pub(crate) fn is_snapshot(name: &str) -> bool {
    position_in(name).is_some()
}

/// Whether this is the name, without its suffix, of a snapshot that was never completed.
pub(crate) fn is_partial(stem: &str) -> bool {
    let own = stem.replacen(RECEIVED_PREFIX, NAME_PREFIX, 1);
    position_in(&own).is_some()
}
