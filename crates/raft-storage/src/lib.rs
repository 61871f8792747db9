//! The Raft log and hard state on disk (§3.8, §11.7.3).
//!
//! ```
//! use raft_core::NodeId;
//! use raft_storage::{MemDisk, Options, Storage};
//!
//! let disk = MemDisk::new(); // FsDisk::open("data")? for a directory
//! let (mut storage, recovered) = Storage::open(disk, Options::new(NodeId::new(1).unwrap()))?;
//! assert!(recovered.entries.is_empty());
//! storage.append(&[])?; // what the protocol wants written: durable on return
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! A Raft server may acknowledge only what survives a power failure. [`Storage::append`] takes the writes of the
//! protocol ([`raft_core::Write`]) and returns once they are durable. [`Storage::open`] recovers them after a crash. If
//! the disk is corrupt, it recovers what is intact and determines the last position that may be missing.
//!
//! # The idea of the log
//! At the end of a log, recovery must distinguish two kinds of invalid bytes:
//! - A **torn** batch was being written when the power failed. It was never acknowledged, so it is truncated.
//! - **Corruption** is the loss of durable bytes. Truncating them could lose acknowledged writes, so the server records
//!   up to where entries may be missing ([`raft_core::HardState::floor`]).
//!
//! A checksum alone cannot tell them apart. Three rules together can:
//! 1. A batch only overwrites durable *filler*, which no client can imitate: a pattern derived from the segment's secret random
//!    ID, or the tagged sectors of a compacted segment. A sector that an interrupted write did not reach still holds its filler,
//!    so an invalid batch without a whole sector of filler was not torn: it is corrupt.
//! 2. Batch k+1 is written only after the `fdatasync` of batch k has returned. So anything after batch k proves that k
//!    was durable, and only the last batch can be torn. [`Storage::mark_idle`] appends an empty batch when there is
//!    time, which proves the last one.
//! 3. Each checksum is seeded with the one before it, the first with the segment's ID. Remnants of overwritten batches
//!    cannot continue this chain, so they are never read as entries.
//!
//! # Where to read
//! From the bottom up:
//!
//! | module | what it does |
//! |---|---|
//! | `disk` | [`Disk`], the interface to the file system; `fs_disk` is a directory, `mem_disk` a disk for tests |
//! | `identity_file`, `formation`, `hard_state`, `committed_file`, `marks`, `ballast`, `snapshot` | the files beside the log |
//! | `log` | the log's format, writer and readers (table in `log/mod.rs`) |
//! | `directory` | reads all files and checks them against each other |
//! | `repair`, `set_aside` | make a corrupt directory usable again, and keep what it gives up |
//! | `retention` | how much compacted log stays on the disk |
//! | `inspect` | what tools read of a stopped node |
//! | `storage` | [`Storage`] opens a directory and writes to it |
//! | `backup`, `new_cluster` | copies of snapshots, and a new cluster's directory from an existing state |
//!
//! `docs/internals/formats-storage.md` describes the formats byte by byte.
//!
//! # What it deliberately does not do
//! - It never retries: after a failed write or sync the on-disk state is unknown, so every later call fails and
//!   the process must stop. A full disk is no such failure, as it is noticed before anything depends on it
//!   ([`WriteError::NoSpace`]).
//! - It knows no peers: `raft-node` fetches missing entries from them.
//! - It has no threads: its calls block. `raft-node` runs the log on one thread and the snapshots ([`Snapshots`]) on
//!   another.

// On a `MemDisk`, the storage also compiles for WebAssembly, where the test cluster of `raft-node` uses it.
#![cfg_attr(not(unix), allow(dead_code, unused_imports, reason = "the Unix parts use them"))]

#[cfg(unix)]
mod backup;
mod ballast;
mod codec;
mod committed_file;
mod configuration;
#[cfg(unix)]
mod direct;
mod directory;
mod disk;
mod error;
mod formation;
#[cfg(unix)]
mod fs_disk;
mod hard_state;
mod identity;
mod identity_file;
mod inspect;
#[cfg(unix)]
mod lock;
mod log;
mod marks;
pub mod mem_disk;
#[cfg(unix)]
mod new_cluster;
mod notices;
mod options;
mod platform;
mod repair;
mod retention;
mod set_aside;
mod small_file;
mod snapshot;
mod storage;

pub use disk::{Disk, DiskFile};
pub use error::{OpenError, SnapshotError, WriteError};
#[cfg(unix)]
pub use fs_disk::FsDisk;
pub use mem_disk::MemDisk;
pub use options::Options;
pub use snapshot::{SnapshotReader, SnapshotWriter, Snapshots};
pub use storage::{Recovered, Storage};

// Hidden so that the first page lists each name once, under its topic.
#[doc(hidden)]
pub use self::{details::*, mem_disk::Unsynced, tools::*};

/// The limits, and the types in the fields and results of a [`Storage`]. These names are also in the crate's root.
pub mod details {
    pub use crate::error::Corruption;
    pub use crate::formation::Formation;
    #[cfg(unix)]
    pub use crate::fs_disk::FsFile;
    pub use crate::identity::Identity;
    pub use crate::log::batch::{MAX_BATCH_BYTES, MAX_ENTRY_BYTES};
    pub use crate::log::fragment::LogFragment;
    pub use crate::log::lookup::LogReader;
    pub use crate::log::recovery::TornTail;
    pub use crate::log::writer::MIN_SEGMENT_BYTES;
    pub use crate::options::RandomSource;
    pub use crate::snapshot::{MAX_SNAPSHOT_CHUNK_BYTES, SnapshotPiece, SnapshotPlace};
}

/// Inspects, verifies and repairs a data directory. These names are also in the crate's root.
pub mod tools {
    pub use crate::inspect::{
        Contents, Survey, Verified, VerifiedLog, feature_level, is_formed, owner, read_log, survey, verify,
    };
    pub use crate::log::scrub::{ScrubOutcome, Scrubber};
    pub use crate::repair::discard_snapshot;
    pub use crate::set_aside::set_aside;
}

/// The unit that a disk writes atomically. Larger physical sectors are multiples of it.
const SECTOR_BYTES: usize = 512;
/// [`SECTOR_BYTES`] as a file offset.
const SECTOR: u64 = 512;
/// The physical block size of most disks, whatever sector size they report.
const BLOCK: u64 = 4096;

/// What only raftd's own crates need. It may change in any release.
pub mod internal {
    pub use crate::disk::FileStamp;
    pub use crate::inspect::{stream_log, survey_from};
    pub use crate::log::spares::Remover;
    pub use crate::log::stream::LogStream;
    pub use crate::marks::{Mark, discard_identity};
    pub use crate::notices::Notices;
    pub use crate::retention::Retention;
    pub use crate::storage::{FileCheck, LoadLimits};
    #[cfg(unix)]
    pub use crate::{
        backup::{open_snapshot_copy, snapshot_path},
        fs_disk::sync_directory,
        new_cluster::{NewCluster, is_unused},
    };
}

/// Compiles the README's examples as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
