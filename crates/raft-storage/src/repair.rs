//! Makes a corrupt data directory usable again (CTRL, FAST'18).
//!
//! Corrupt files are never overwritten. The order is:
//! 1. The minimum recovery point ([`raft_core::HardState::floor`]) is made durable: up to where this server may have
//!    acknowledged entries.
//! 2. Corrupt snapshots are renamed.
//! 3. The log's intact entries after the latest intact snapshot are written to a new segment, numbered two higher than
//!    the last. A log begins after the last gap in the numbers, so the old segments are ignored once the new one has
//!    its name.
//!
//! After a crash the next start repeats the repair, or finds it complete. The old segments and the corrupt snapshots
//! remain until the log is up to date again: other servers may miss what is intact in them.
//!
//! Without its hard state, a server does not know its votes. So its disk no longer counts as the member's: it
//! gets a new disk ID, and rejoins the cluster named by `formation` as a learner. Its former files are set aside.

use raft_core::{Configuration, DiskId, HardState, Incarnation, LogPosition, Term};

use crate::directory::{self, Directory};
use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, OpenError, WriteError, cannot_write, corrupt};
use crate::formation::{self, Formation};
use crate::hard_state::{self, HardStateFile, Slot};
use crate::identity::Identity;
use crate::log::active_segment::{NewSegment, create_segment};
use crate::log::fragment::Fragment;
use crate::log::salvage::{MAX_POSSIBLE_INDEX, SalvagedLog};
use crate::log::segment::{LogEnd, SegmentHeader, Unit, temporary_name};
use crate::log::spares;
use crate::options::Options;
use crate::small_file::{remove_if_no_room, sync_names};
use crate::snapshot::{self, DAMAGED_SUFFIX, Snapshots};
use crate::{ballast, identity_file, marks, set_aside};

/// How often a directory is read until it is readable: twice for each kind of file that can be corrupt.
const MAX_READINGS: usize = 8;

/// Reads the directory. If it is corrupt, repairs it and reads it again. Also returns the first corruption.
pub(crate) fn read_or_repair<D: Disk>(
    disk: &mut D,
    options: &mut Options,
    max_log_bytes: Option<usize>,
) -> Result<(Directory, Option<Corruption>), OpenError> {
    let (mut suspected, mut repaired) = (None, None);
    for _ in 0..MAX_READINGS {
        match Directory::read(disk, max_log_bytes) {
            Ok(directory) => return Ok((directory, repaired)),
            Err(error) => {
                let found = error.into_corruption()?;
                // A second read may succeed.
                if suspected.as_ref() == Some(&found) {
                    // A node that has given up its hard state is rebuilt in the same way, but its disk has no fault.
                    let has_fault = !marks::is_discarded(&directory::list(disk)?);
                    repair(disk, options, None)?;
                    repaired = repaired.or_else(|| has_fault.then_some(found));
                } else {
                    suspected = Some(found);
                    forget_cached(disk);
                }
            }
        }
    }
    Ok((Directory::read(disk, max_log_bytes)?, repaired))
}

/// Drops the cached pages of all files.
fn forget_cached<D: Disk>(disk: &mut D) {
    for name in disk.list().unwrap_or_default() {
        // Files that cannot be opened are not ours, or the next read reports them.
        if let Ok(Some(file)) = disk.open(&name) {
            file.forget_cached();
        }
    }
}

/// Discards a snapshot that looks intact and cannot be restored. The directory must be opened again afterwards.
///
/// # Errors
/// [`OpenError`]; the next call continues.
pub fn discard_snapshot<D: Disk>(mut disk: D, mut options: Options, snapshot: LogPosition) -> Result<(), OpenError> {
    repair(&mut disk, &mut options, Some(snapshot))
}

/// Repairs a directory. `bad_snapshot` cannot be restored, although it looks intact.
///
/// # Errors
/// If nothing says whose directory it is or of which cluster, or a call to the system fails.
fn repair<D: Disk>(disk: &mut D, options: &mut Options, bad_snapshot: Option<LogPosition>) -> Result<(), OpenError> {
    // Nothing is changed if the cluster is unknown, as the server could not rejoin it.
    let formation = formation::read_of_node(disk, options.node)?;
    // On a full disk the new segment may need their space.
    ballast::remove(disk)?;
    spares::remove_before(disk, u64::MAX)?;
    let salvaged = SalvagedLog::read(disk, .., Some(0))?;
    let slot = match hard_state::read(disk) {
        Ok(slot) => slot,
        Err(OpenError::Damaged { .. }) => None,
        Err(other) => return Err(other),
    };
    let Some(slot) = slot else { return reinitialise(disk, options, formation, &salvaged) };
    let (snapshot, corrupt) = Snapshots::new(&mut *disk, slot.identity).newest_intact(bad_snapshot)?;
    let covered = snapshot.map_or(LogPosition::ORIGIN, |snapshot| snapshot.last);
    let latest_term = salvaged.latest_term().max(covered.term).max(snapshot::covered_by(&corrupt).term);
    if latest_term > slot.hard_state.term {
        // The hard state is an old copy, so later votes are lost.
        return reinitialise(disk, options, formation, &salvaged);
    }
    repair_log(disk, options, slot, covered, &corrupt, &salvaged)
}

/// Keeps what is intact: the snapshot up to `covered`, and the entries that follow it.
fn repair_log<D: Disk>(
    disk: &mut D,
    options: &mut Options,
    slot: Slot,
    covered: LogPosition,
    corrupt: &[String],
    salvaged: &SalvagedLog,
) -> Result<(), OpenError> {
    let Slot { identity, hard_state, last_segment, .. } = slot;
    let kept = salvaged.fragments.iter().rev().find(|fragment| fragment.follows_committed(covered));
    let last = kept.and_then(Fragment::last).unwrap_or(covered);
    let last_there = salvaged.last_segment;
    let had = if last_there < last_segment {
        LogPosition::new(hard_state.term, MAX_POSSIBLE_INDEX)
    } else {
        let (lost, before) = (snapshot::covered_by(corrupt), hard_state.floor.unwrap_or_default());
        salvaged.floor(hard_state.term, covered.index.max(lost.index).max(before.index)).max(lost)
    };
    // A server at term 0 has acknowledged nothing.
    let floor = hard_state.floor.max(Some(had)).filter(|floor| *floor > last && floor.term > Term(0));
    HardStateFile::open(disk, slot)?.write_floor(floor)?;
    // Before the new log has its name: the two would look like a log that continues after the snapshot.
    label_as_damaged(disk, corrupt)?;
    let start = LogEnd { batch: salvaged.last_batch, chain: 0, last_index: covered.index };
    let number = last_there.max(last_segment) + 2;
    let (segment_id, unit) = ((options.random)(), Unit::of(disk));
    let header = SegmentHeader { identity, segment_id, unit, has_tags: false, number, start };
    let positions = kept.into_iter().flat_map(|fragment| fragment.positions_after(covered.index));
    match copy_entries(disk, header, options.segment_size_bytes, positions) {
        Err(OpenError::Write(error)) => Ok(remove_if_no_room(disk, &temporary_name(number), Err(error))?),
        copied => copied,
    }
}

/// Creates a segment with the entries at `positions`. They may not fit into the memory, so the old segments are read a second time.
fn copy_entries<D: Disk>(
    disk: &mut D,
    header: SegmentHeader,
    segment_bytes: u64,
    positions: impl Iterator<Item = LogPosition>,
) -> Result<(), OpenError> {
    let mut segment = NewSegment::begin(disk, header, segment_bytes)?;
    let mut missing = positions.peekable();
    // A position identifies its entry (Log Matching, §3.5), so any copy of it will do.
    SalvagedLog::visit(disk, .., Some(0), &mut |entry| match missing.next_if_eq(&entry.position) {
        Some(_) => segment.push(entry),
        None => Ok(()),
    })?;
    // A failing disk may have returned less this time. Then the floor is too low, and the repair must begin again, as after a crash.
    if missing.peek().is_none() {
        segment.finish(disk)?;
    }
    Ok(())
}

/// Turns the directory into a new disk, as the votes of the old one are lost. The hard state is removed first and
/// created last: until then, the next start begins here again.
fn reinitialise<D: Disk>(
    disk: &mut D,
    options: &mut Options,
    formation: Option<Formation>,
    salvaged: &SalvagedLog,
) -> Result<(), OpenError> {
    let identity = Identity { node: options.node, disk: DiskId((options.random)()) };
    let Some(Formation { cluster, formed: true, .. }) = formation else {
        let what = "term and vote are lost, and the cluster is unknown; start the node with an empty directory";
        return Err(corrupt(disk.describe(hard_state::FILE_NAME), 0, what));
    };

    let names = directory::list(disk)?;
    let is_discarded = marks::is_discarded(&names);
    set_aside::keep(disk, &names, salvaged)?;
    HardStateFile::remove(disk)?;
    marks::remove_all(disk, &names)?;

    let snapshots: Vec<String> = names.into_iter().filter(|name| snapshot::is_snapshot(name)).collect();
    let number = salvaged.last_segment + 2;
    let start = LogEnd { batch: salvaged.last_batch, ..LogEnd::default() };
    let segment_id = (options.random)();
    let header = SegmentHeader { identity, segment_id, unit: Unit::of(disk), has_tags: false, number, start };
    create_segment(disk, header, options.segment_size_bytes, &[])?;
    label_as_damaged(disk, &snapshots)?;
    formation::write(disk, identity, &Formation { cluster, configuration: Configuration::default(), formed: true })?;
    identity_file::write(disk, identity)?;

    // A floor makes the server repair its log from the old entries. Those of a discarded disk may be of another history, and
    // nobody needs them: it has given way to a leader with a majority.
    let covered = snapshot::covered_by(&snapshots);
    let floor = Some(salvaged.floor(salvaged.latest_term().max(covered.term), covered.index))
        .filter(|floor| floor.term > Term(0) && !is_discarded);

    let hard_state = HardState { floor, ..HardState::default() };
    let (voted_disk, incarnation, last_segment) = (None, Incarnation(0), number);
    // Entries of a higher level raise it again.
    let slot = Slot { identity, sequence: 1, hard_state, voted_disk, incarnation, last_segment, feature_level: 0 };
    HardStateFile::create(disk, slot)?;
    sync_names(disk)?;
    Ok(())
}

fn label_as_damaged<D: Disk>(disk: &mut D, names: &[String]) -> Result<(), WriteError> {
    for name in names {
        disk.rename(name, &format!("{name}{DAMAGED_SUFFIX}")).map_err(cannot_write("rename", disk.describe(name)))?;
    }
    sync_names(disk)
}
