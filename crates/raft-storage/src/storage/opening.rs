//! Opens a data directory: recovers what it holds, and removes what a crash has left.

use raft_core::{Entry, HardState, Incarnation, LogPosition, Snapshot};

use super::file_check::Expected;
use super::{Storage, level_of_snapshot};
use crate::ballast::{self, Ballast};
use crate::directory::{self, Directory};
use crate::disk::Disk;
use crate::error::{Corruption, OpenError, WriteError, cannot_write};
use crate::hard_state::{self, HardStateFile};
use crate::log::recovery::TornTail;
use crate::log::salvage::SalvagedLog;
use crate::log::writer::LogWriter;
use crate::log::{segment, spares};
use crate::marks::Mark;
use crate::notices::Notices;
use crate::options::Options;
use crate::retention::Retention;
use crate::small_file::{TEMPORARY_SUFFIX, remove_file, sync_names};
use crate::snapshot::{self, DAMAGED_SUFFIX};
use crate::{committed_file, formation, identity_file, repair};

/// The contents of a directory when it was opened. All of it is durable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovered {
    /// Term and vote.
    pub hard_state: HardState,
    /// The latest snapshot, if there is one; its data is read with [`crate::Snapshots::open_data`].
    pub snapshot: Option<Snapshot>,
    /// The position before the log's first entry: the origin, unless the log was compacted.
    pub base: LogPosition,
    /// The log, after `base`. It holds the snapshot's last entry, or `base` is that entry.
    pub entries: Vec<Entry>,
    /// How often a server has started on this directory, from 1.
    pub incarnation: Incarnation,
    /// The batch torn by the last crash, if any. It was never acknowledged.
    pub torn: Option<TornTail>,
    /// The corruption that was found, if any. It is repaired: nothing is missing, or `hard_state` has a floor, or the
    /// disk ID is a new one.
    pub damage: Option<Corruption>,
    /// While there is a floor: entries that once followed each other in this log, and that other servers may miss.
    pub remains: Vec<Vec<Entry>>,
}

/// How many bytes of entries are loaded when a directory is opened. These are the last ones; `None` stands for all.
#[derive(Clone, Copy, Debug, Default)]
pub struct LoadLimits {
    /// For [`Recovered::entries`].
    pub log_bytes: Option<usize>,
    /// For [`Recovered::remains`].
    pub salvaged_bytes: Option<usize>,
}

impl<D: Disk> Storage<D> {
    /// Opens a directory: initialises an empty one; otherwise recovers it, repairs it if it is corrupt, and increments
    /// the incarnation. On return everything recovered is durable, even if it was only in the page cache.
    ///
    /// # Errors
    /// [`OpenError`]. Unless it is [`OpenError::Write`], nothing was changed.
    pub fn open(disk: D, options: Options) -> Result<(Self, Recovered), OpenError> {
        Self::open_keeping(disk, options, None).map(|(storage, recovered, _)| (storage, recovered))
    }

    /// Like [`Storage::open`]. With `max_log_bytes` the log is checked but not loaded: [`Recovered::entries`] are only the last
    /// ones, within about that size, and a [`crate::LogReader`] reads the others. Also returns their outline for
    /// [`raft_core::Raft::with_outline`].
    ///
    /// # Errors
    /// As [`Storage::open`].
    pub fn open_keeping(
        disk: D,
        options: Options,
        max_log_bytes: Option<usize>,
    ) -> Result<(Self, Recovered, Vec<Entry>), OpenError> {
        Self::open_within(disk, options, LoadLimits { log_bytes: max_log_bytes, salvaged_bytes: None })
    }

    /// Like [`Storage::open_keeping`], in bounded memory even if the log is corrupt.
    pub fn open_within(
        mut disk: D,
        mut options: Options,
        limits: LoadLimits,
    ) -> Result<(Self, Recovered, Vec<Entry>), OpenError> {
        let (node, segment_size_bytes) = (options.node, options.segment_size_bytes);
        match identity_file::read(&mut disk)? {
            Some(found) if found.node != node => return Err(directory::foreign(&mut disk, found, node)),
            Some(_) => {}
            None => directory::initialise(&mut disk, &mut options)?,
        }

        let (directory, damage) = repair::read_or_repair(&mut disk, &mut options, limits.log_bytes)?;
        let Directory { identity, formation, slot, snapshot, log, is_log_void, last_segment, names } = directory;
        let damage = match damage {
            Some(damage) => Some(damage),
            None => lasting_corruption_of_copies(&mut disk)?,
        };

        // On a full disk the next steps may need its space.
        ballast::remove(&mut disk)?;
        let first_segment = log.segments.front().map_or(0, |segment| segment.number);
        let remains = match slot.hard_state.floor {
            Some(_) => SalvagedLog::read(&mut disk, ..first_segment, limits.salvaged_bytes)?.into_entries(),
            None => Vec::new(),
        };

        // The name of a repaired log may be in the page cache only.
        sync_names(&mut disk)?;
        remove_left_over_files(&mut disk, &names, first_segment, slot.hard_state.floor.is_some())?;
        identity_file::renew(&mut disk, identity)?;
        if let Some(formation) = &formation {
            formation::renew(&mut disk, identity, formation)?;
        }

        let writer = LogWriter::reopen(&mut disk, segment_size_bytes, &log, &last_segment)?;
        sync_names(&mut disk)?;

        let mut hard_state = HardStateFile::open(&mut disk, slot)?;
        hard_state.begin_incarnation(last_segment.header.number)?;
        // A crash may have come between a snapshot and the log that follows it.
        hard_state.raise_feature_level(level_of_snapshot(snapshot.as_ref()))?;

        let slot = hard_state.durable();

        let recovered = Recovered {
            hard_state: slot.hard_state,
            snapshot,
            base: log.base,
            entries: log.entries,
            incarnation: slot.incarnation,
            torn: last_segment.torn,
            damage,
            remains,
        };
        let covered = recovered.snapshot.as_ref().map_or(recovered.base, |snapshot| snapshot.last);
        let expected = Expected::after(&disk, covered.index);

        let recorded_commit = committed_file::read(&mut disk, identity).unwrap_or_default();
        let notices = Notices::default();
        notices.set_committed(recorded_commit);
        notices.set_folders_set_aside(disk.folders_set_aside());

        let mut storage = Self {
            disk,
            identity,
            formation,
            hard_state,
            log: writer,
            random: options.random,
            ballast: Ballast::new(segment_size_bytes),
            retention: Retention::default(),
            expected,
            mark: Mark::among(&names),
            notices,
            recorded_commit,
            tags_level: None,
            has_failed: false,
            space_error: None,
        };

        if is_log_void {
            storage.restart_log(recovered.base)?;
        }
        storage.recreate_ballast()?;

        Ok((storage, recovered, log.outline))
    }
}

/// Corruption of a file that has a copy. The copy is intact, so the file is only reported here and rewritten later.
fn lasting_corruption_of_copies<D: Disk>(disk: &mut D) -> Result<Option<Corruption>, OpenError> {
    // A second read may succeed.
    if corruption_of_copies(disk)?.is_none() { Ok(None) } else { corruption_of_copies(disk) }
}

fn corruption_of_copies<D: Disk>(disk: &mut D) -> Result<Option<Corruption>, OpenError> {
    let mut found = identity_file::FILE.check(disk, false)?;
    found.extend(formation::FILE.check(disk, false)?);
    found.extend(hard_state::read_slots(disk)?.into_iter().flatten().filter_map(Result::err));
    Ok(found.into_iter().next())
}

/// Removes files of interrupted writes, and segments before the log's first: a crash interrupted their removal, or a
/// repair has replaced them.
pub(super) fn remove_left_over_files<D: Disk>(
    disk: &mut D,
    names: &[String],
    first_segment: u64,
    keeps_salvaged: bool,
) -> Result<(), WriteError> {
    // Compacted segments may be many and large, so they are removed once the server runs.
    let is_retired = |name: &&String| spares::retired_number(name, first_segment).is_some();

    for name in names.iter().filter(|name| !is_retired(name)) {
        let stem = name.strip_suffix(TEMPORARY_SUFFIX);
        let is_unfinished = stem.is_some_and(|stem| {
            stem == identity_file::FILE.name
                || stem == formation::FILE.name
                || segment::number_in(stem).is_some()
                || snapshot::is_partial(stem)
        });
        let is_salvaged =
            name.ends_with(DAMAGED_SUFFIX) || segment::number_in(name).is_some_and(|number| number < first_segment);
        if is_unfinished || (is_salvaged && !keeps_salvaged) {
            remove_file(disk, name).map_err(cannot_write("remove", disk.describe(name)))?;
        }
    }
    Ok(())
}
