//! Term, vote and incarnation (Figure 3.1): the file `hard-state`.
//!
//! The file has two slots of one sector each, in different 4 KiB blocks. A write fills both, and one `fdatasync` makes
//! them durable. A crash in between leaves each slot old or new, and the newer valid one wins. Both are correct, since
//! the new one was not acknowledged. Every start rewrites both slots before the server acts, so that a corrupt slot is
//! repaired before the other one can fail.
//!
//! The file also holds
//! - the number of the log's last segment, as nothing else would show that it is missing;
//! - the minimum recovery point (*floor*), once the disk has lost entries: up to where this server may have
//!   acknowledged some (`raft_core`, "recovery");
//! - a version that keeps older programs out: version 2 is written before anything else of a feature level
//!   above 0. So an older program rejects the directory, and does not take new records for corruption.
//!
//! ```text
//! offset  bytes  field (slot 0 at byte 0, slot 1 at byte 4096)
//!      0      8  magic "raftd-hs"
//!      8      4  format version: 1 at feature level 0, else 2
//!     12      4  1 if there is a vote, else 0
//!     16     24  identity
//!     40      8  sequence number: rises by one with each write
//!     48      8  term
//!     56      8  vote (0 if there is none)
//!     64      8  incarnation
//!     72      8  number of the log's last segment
//!     80      8  1 if there is a floor, else 0
//!     88     16  the floor: term (8), index (8)
//!    104     16  the disk that the vote is for (0: unknown, or no vote)
//!    120      8  zeros
//!    128      4  the highest feature level of anything in the directory; version 2 only
//!    132    376  zeros
//!    508      4  CRC-32C of bytes 0..508
//! ```
//! The rest of a slot's block is zeros, written with it. The first release ignores the disk at offset 104, and writes
//! zeros there.

use raft_core::{DiskId, HardState, Incarnation, LogIndex, LogPosition, NodeId, Term};

use crate::codec::{Fields, put_at};
use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, OpenError, WriteError, cannot_open, cannot_write, corrupt};
use crate::identity::Identity;
use crate::small_file::{remove_file, sync_names};
use crate::{SECTOR, SECTOR_BYTES};

pub(crate) const FILE_NAME: &str = "hard-state";

const MAGIC: [u8; 8] = *b"raftd-hs";
/// The version that the first release wrote, and that later ones write at feature level 0.
const VERSION_AT_LEVEL_0: u32 = 1;
const VERSION: u32 = 2;
const LEVEL_AT: usize = 128;
const CRC_AT: usize = SECTOR_BYTES - 4;

/// The unit of the page cache. If a part of a block is unreadable, only a write of the whole block succeeds.
const BLOCK_BYTES: usize = 4096;

/// The offsets of the slots. They are in different blocks, so that one corrupt block spares the other slot.
const SLOT_OFFSETS: [u64; 2] = [0, BLOCK_BYTES as u64];

/// The contents of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Slot {
    pub(crate) identity: Identity,
    pub(crate) sequence: u64,
    pub(crate) hard_state: HardState,
    /// The disk that the vote is for, if known.
    pub(crate) voted_disk: Option<DiskId>,
    pub(crate) incarnation: Incarnation,
    /// The number of the log's last segment, or of a later one.
    pub(crate) last_segment: u64,
    /// The highest feature level of anything in the directory. Never decreases.
    pub(crate) feature_level: u32,
}

/// Why a slot is invalid.
enum BadSlot {
    Damaged(String),
    UnknownVersion(u32),
}

impl Slot {
    pub(crate) fn encode(&self) -> [u8; SECTOR_BYTES] {
        let vote = self.hard_state.voted_for;
        let mut bytes = [0; SECTOR_BYTES];
        put_at(&mut bytes, 0, &MAGIC);
        let version = if self.feature_level == 0 { VERSION_AT_LEVEL_0 } else { VERSION };
        put_at(&mut bytes, 8, &version.to_le_bytes());

        put_at(&mut bytes, 12, &u32::from(vote.is_some()).to_le_bytes());
        put_at(&mut bytes, 16, &self.identity.encode());
        put_at(&mut bytes, 40, &self.sequence.to_le_bytes());
        put_at(&mut bytes, 48, &self.hard_state.term.0.to_le_bytes());
        put_at(&mut bytes, 56, &vote.map_or(0, NodeId::as_u64).to_le_bytes());
        put_at(&mut bytes, 64, &self.incarnation.0.to_le_bytes());
        put_at(&mut bytes, 72, &self.last_segment.to_le_bytes());

        if let Some(floor) = self.hard_state.floor {
            put_at(&mut bytes, 80, &1_u64.to_le_bytes());
            put_at(&mut bytes, 88, &floor.term.0.to_le_bytes());
            put_at(&mut bytes, 96, &floor.index.0.to_le_bytes());
        }

        put_at(&mut bytes, 104, &self.voted_disk.map_or(0, |disk| disk.0).to_le_bytes());
        put_at(&mut bytes, LEVEL_AT, &self.feature_level.to_le_bytes());

        let crc = crc32c::crc32c(bytes.get(..CRC_AT).unwrap_or_default());
        put_at(&mut bytes, CRC_AT, &crc.to_le_bytes());
        bytes
    }

    fn decode(bytes: &[u8; SECTOR_BYTES]) -> Result<Self, BadSlot> {
        let (covered, stated) = bytes.split_at(CRC_AT);
        let computed = crc32c::crc32c(covered);
        if stated != computed.to_le_bytes() {
            return Err(BadSlot::Damaged(format!("its checksum is wrong, expected {computed:08x}")));
        }

        let mut fields = Fields::new(covered);
        if fields.take_array() != Some(MAGIC) {
            return Err(BadSlot::Damaged("it has no hard state".to_owned()));
        }

        let feature_level = match fields.take_u32() {
            Some(VERSION_AT_LEVEL_0) => Some(0),
            Some(VERSION) => Fields::new(covered.get(LEVEL_AT..).unwrap_or_default()).take_u32(),
            other => return Err(BadSlot::UnknownVersion(other.unwrap_or_default())),
        };

        let slot = feature_level.and_then(|feature_level| Self::take(&mut fields, feature_level));
        slot.ok_or_else(|| BadSlot::Damaged("its fields are invalid".to_owned()))
    }

    fn take(fields: &mut Fields<'_>, feature_level: u32) -> Option<Self> {
        let has_vote = fields.take_u32()?;
        let identity = Identity::take(fields)?;
        let sequence = fields.take_number()?;

        let term = Term(fields.take_number()?);
        let voted_for = match (has_vote, NodeId::new(fields.take_u64()?)) {
            (0, None) => None,
            (1, Some(vote)) => Some(vote),
            _ => return None,
        };

        let incarnation = Incarnation(fields.take_number()?);
        let last_segment = fields.take_number()?;

        let has_floor = fields.take_u64()?;
        let floor = LogPosition::new(Term(fields.take_u64()?), LogIndex(fields.take_u64()?));
        let floor = match has_floor {
            0 => None,
            1 => Some(floor),
            _ => return None,
        };

        let voted_disk = voted_for.and(Some(DiskId(fields.take_u128()?))).filter(|disk| disk.0 != 0);
        let hard_state = HardState { term, voted_for, floor };
        Some(Self { identity, sequence, hard_state, voted_disk, incarnation, last_segment, feature_level })
    }
}

/// The hard state in each slot, or its corruption.
pub(crate) type Slots = [Result<Slot, Corruption>; 2];

/// Returns the newer valid slot; `None` if there is no such file.
pub(crate) fn read<D: Disk>(disk: &mut D) -> Result<Option<Slot>, OpenError> {
    read_slots(disk)?.map(|slots| newest(&slots, &disk.describe(FILE_NAME))).transpose()
}

/// Returns the newer valid slot.
pub(crate) fn newest(slots: &Slots, path: &str) -> Result<Slot, OpenError> {
    let newest = slots.iter().flatten().max_by_key(|slot| slot.sequence);
    newest.copied().ok_or_else(|| {
        let problems: Vec<&str> = slots.iter().filter_map(|slot| Some(slot.as_ref().err()?.what.as_str())).collect();
        corrupt(path.to_owned(), 0, format!("both slots are corrupt: {}", problems.join("; ")))
    })
}

/// Reads each slot by itself; `None` if there is no such file.
pub(crate) fn read_slots<D: Disk>(disk: &mut D) -> Result<Option<Slots>, OpenError> {
    let path = disk.describe(FILE_NAME);
    let Some(file) = disk.open(FILE_NAME).map_err(cannot_open("open", path.clone()))? else { return Ok(None) };
    let size_bytes = file.len().map_err(cannot_open("read", path.clone()))?;

    let read_slot = |offset: u64| {
        let bad = |what: String| Ok(Err(Corruption { path: path.clone(), offset, what }));
        if size_bytes < offset + SECTOR {
            return bad("the file ends before it".to_owned());
        }

        let mut bytes = [0; SECTOR_BYTES];
        if let Err(error) = file.read_at(offset, &mut bytes).map_err(cannot_open("read", path.clone())) {
            return error.into_corruption().map(Err);
        }

        match Slot::decode(&bytes) {
            Ok(slot) => Ok(Ok(slot)),
            Err(BadSlot::UnknownVersion(found)) => {
                Err(OpenError::UnknownVersion { path: path.clone(), found, supported: VERSION })
            }
            Err(BadSlot::Damaged(what)) => bad(what),
        }
    };

    let [first, second] = SLOT_OFFSETS;
    Ok(Some([read_slot(first)?, read_slot(second)?]))
}

/// The open file and its durable contents.
#[derive(Debug)]
pub(crate) struct HardStateFile<F> {
    file: F,
    path: String,
    durable: Slot,
}

impl<F: DiskFile> HardStateFile<F> {
    /// Creates the file of a new directory, with its contents synced. Its name is not durable yet.
    pub(crate) fn create<D: Disk<File = F>>(disk: &mut D, first: Slot) -> Result<Self, WriteError> {
        let path = disk.describe(FILE_NAME);
        let file = disk.create(FILE_NAME).map_err(cannot_write("create", path.clone()))?;
        let mut created = Self { file, path, durable: first };
        created.write_slots(first)?;
        Ok(created)
    }

    /// Removes the file, durably.
    pub(crate) fn remove<D: Disk<File = F>>(disk: &mut D) -> Result<(), WriteError> {
        remove_file(disk, FILE_NAME).map_err(cannot_write("remove", disk.describe(FILE_NAME)))?;
        sync_names(disk)
    }

    /// Opens the file whose contents [`read`] returned as `durable`.
    pub(crate) fn open<D: Disk<File = F>>(disk: &mut D, durable: Slot) -> Result<Self, OpenError> {
        let path = disk.describe(FILE_NAME);
        let file = disk.open(FILE_NAME).map_err(cannot_open("open", path.clone()))?;
        let file = file.ok_or_else(|| corrupt(path.clone(), 0, "the file is missing"))?;
        Ok(Self { file, path, durable })
    }

    pub(crate) const fn durable(&self) -> Slot {
        self.durable
    }

    /// Writes a new hard state and the disk that its vote is for; durable on return. If nothing changed, nothing is
    /// written.
    pub(crate) fn write(&mut self, hard_state: HardState, voted_disk: Option<DiskId>) -> Result<(), WriteError> {
        let slot = Slot { hard_state, voted_disk, ..self.durable };
        if slot == self.durable {
            return Ok(());
        }
        self.write_slots(Slot { sequence: self.durable.sequence + 1, ..slot })
    }

    /// Writes the floor, even if the file already has it: that may be in the page cache only, if a process died before
    /// its `fdatasync`.
    pub(crate) fn write_floor(&mut self, floor: Option<LogPosition>) -> Result<(), WriteError> {
        let hard_state = HardState { floor, ..self.durable.hard_state };
        self.write_slots(Slot { hard_state, sequence: self.durable.sequence + 1, ..self.durable })
    }

    /// Rewrites both slots if either is no longer intact.
    pub(crate) fn renew(&mut self) -> Result<(), WriteError> {
        self.file.forget_cached();
        let expected = self.durable.encode();

        let is_intact = |offset: u64| {
            let mut bytes = [0; SECTOR_BYTES];
            self.file.read_at(offset, &mut bytes).is_ok() && bytes == expected
        };

        if SLOT_OFFSETS.into_iter().all(is_intact) { Ok(()) } else { self.write_slots(self.durable) }
    }

    /// Records the highest feature level of later writes; durable on return. If it was reached before, nothing is
    /// written.
    pub(crate) fn raise_feature_level(&mut self, feature_level: u32) -> Result<(), WriteError> {
        if feature_level <= self.durable.feature_level {
            return Ok(());
        }
        self.write_slots(Slot { feature_level, sequence: self.durable.sequence + 1, ..self.durable })
    }

    /// Records that the log has begun a segment.
    pub(crate) fn note_segment(&mut self, last_segment: u64) -> Result<(), WriteError> {
        self.write_slots(Slot { last_segment, sequence: self.durable.sequence + 1, ..self.durable })
    }

    /// Increments the incarnation, and thereby rewrites both slots.
    pub(crate) fn begin_incarnation(&mut self, last_segment: u64) -> Result<(), WriteError> {
        let incarnation = Incarnation(self.durable.incarnation.0 + 1);
        let sequence = self.durable.sequence + 1;
        self.write_slots(Slot { incarnation, last_segment, sequence, ..self.durable })
    }

    fn write_slots(&mut self, slot: Slot) -> Result<(), WriteError> {
        let mut block = [0; BLOCK_BYTES];
        put_at(&mut block, 0, &slot.encode());

        for offset in SLOT_OFFSETS {
            self.file.write_at(offset, &block).map_err(cannot_write("write", self.path.clone()))?;
        }
        self.file.sync_data().map_err(cannot_write("sync", self.path.clone()))?;

        self.durable = slot;
        Ok(())
    }
}
