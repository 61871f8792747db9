//! A data directory: creates its first files, and reads all files and checks them against each other.

use raft_core::{DiskId, HardState, Incarnation, LogIndex, LogPosition, NodeId, Snapshot, Term};

use crate::disk::Disk;
use crate::error::{OpenError, cannot_use, corrupt};
use crate::formation::{self, Formation};
use crate::hard_state::{self, HardStateFile, Slot};
use crate::identity::Identity;
use crate::identity_file;
use crate::log::active_segment::create_segment;
use crate::log::recovery::{self, LastSegment};
use crate::log::replay::ReplayedLog;
use crate::log::segment::{self, LogEnd, SegmentHeader, Unit};
use crate::options::Options;
use crate::snapshot::Snapshots;

/// The contents of a directory.
pub(crate) struct Directory {
    pub(crate) identity: Identity,
    pub(crate) formation: Option<Formation>,
    pub(crate) slot: Slot,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) log: ReplayedLog,
    /// Whether the log was older than the snapshot. It then continues after that.
    pub(crate) is_log_void: bool,
    pub(crate) last_segment: LastSegment,
    /// The names of all files.
    pub(crate) names: Vec<String>,
}

impl Directory {
    /// Keeps about `max_log_bytes` of the last entries, or all.
    pub(crate) fn read<D: Disk>(disk: &mut D, max_log_bytes: Option<usize>) -> Result<Self, OpenError> {
        let Some(identity) = identity_file::read(disk)? else {
            return Err(OpenError::NotInitialised { path: disk.describe("") });
        };
        let names = list(disk)?;
        // First, since nothing else is valid without it.
        let path = disk.describe(hard_state::FILE_NAME);
        let is_discarded = crate::marks::is_discarded(&names);
        let lack =
            if is_discarded { "it was outdated, so the node rejoins as a new disk" } else { "the file is missing" };
        let slot = hard_state::read(disk)?.ok_or_else(|| corrupt(path.clone(), 0, lack))?;
        if slot.identity != identity {
            return Err(OpenError::ForeignFile { path, found: slot.identity, expected: identity });
        }
        let formation = formation::read(disk, identity)?;
        let snapshot = Snapshots::new(&mut *disk, identity).newest()?;
        let (mut log, last_segment) =
            recovery::read_segments(disk, &names, identity, slot.last_segment, max_log_bytes)?;
        let last_entry = log.entries.last().map(|entry| entry.position);
        let last = last_entry.max(snapshot.as_ref().map(|snapshot| snapshot.last));
        check_terms(disk, &slot, last)?;
        let is_log_void = join_snapshot(disk, &mut log, snapshot.as_ref())?;
        Ok(Self { identity, formation, slot, snapshot, log, is_log_void, last_segment, names })
    }
}

/// Returns the names of all files.
pub(crate) fn list<D: Disk>(disk: &D) -> Result<Vec<String>, OpenError> {
    disk.list().map_err(cannot_use("list", disk.describe("")))
}

/// The hard state must know the term of every entry, as it is written first.
pub(crate) fn check_terms<D: Disk>(disk: &D, slot: &Slot, last: Option<LogPosition>) -> Result<(), OpenError> {
    let known = slot.hard_state.term;
    match last {
        Some(last) if last.term > known => {
            let what = format!("its term is {known}, but the log ends with entry {last}: it is an old copy");
            Err(corrupt(disk.describe(hard_state::FILE_NAME), 48, what))
        }
        Some(_) | None => Ok(()),
    }
}

/// Keeps of the log what is valid beside the snapshot (§5.1): all of it, if it contains the snapshot's last entry.
/// Otherwise it is older than the snapshot, and void. Returns whether it was.
///
/// # Errors
/// If neither holds the entries before the log: then they are lost.
pub(crate) fn join_snapshot<D: Disk>(
    disk: &D,
    log: &mut ReplayedLog,
    snapshot: Option<&Snapshot>,
) -> Result<bool, OpenError> {
    let covered = snapshot.map_or(LogPosition::ORIGIN, |snapshot| snapshot.last);
    if log.base.index > covered.index {
        let before =
            log.segments.front().and_then(|segment| segment.number.checked_sub(1)).filter(|number| *number > 0);
        let path = disk.describe(&before.map(segment::file_name).unwrap_or_default());
        let what = format!(
            "the log begins after index {}, and no snapshot covers the entries before; a file is missing",
            log.base.index
        );
        return Err(corrupt(path, 0, what));
    }
    if log.base.term == Term(0) && log.base.index == covered.index {
        // Both are committed, so they are the same entry.
        log.base = covered;
    } else if log.base.term == Term(0) && log.base.index > LogIndex(0) {
        log.begin_after_first();
    }
    let is_void = log.position_at(covered.index) != Some(covered);
    if is_void {
        log.restart_after(covered);
    }
    Ok(is_void)
}

/// Creates the files of a new directory. `identity` is last: until it is durable, the next start creates all files
/// again.
pub(crate) fn initialise<D: Disk>(disk: &mut D, options: &mut Options) -> Result<(), OpenError> {
    check_never_used(disk)?;
    let Options { node, segment_size_bytes, random } = options;
    let identity = Identity { node: *node, disk: DiskId(random()) };
    let (hard_state, voted_disk, incarnation) = (HardState::default(), None, Incarnation(0));
    let slot = Slot { identity, sequence: 1, hard_state, voted_disk, incarnation, last_segment: 1, feature_level: 0 };
    HardStateFile::create(disk, slot)?;
    let (segment_id, start) = (random(), LogEnd::default());
    let header = SegmentHeader { identity, segment_id, unit: Unit::of(disk), has_tags: false, number: 1, start };
    create_segment(disk, header, *segment_size_bytes, &[])?;
    identity_file::write(disk, identity)?;
    Ok(())
}

/// A directory without `identity` must be new, or its creation was interrupted. If a server has run on it, `identity`
/// was lost, and initialising it again would lose votes and entries.
fn check_never_used<D: Disk>(disk: &mut D) -> Result<(), OpenError> {
    let names = list(disk)?;
    let is_late =
        |name: &String| name == formation::FILE.name || segment::number_in(name).is_some_and(|number| number > 1);
    let has_run = match hard_state::read(disk) {
        Ok(slot) => slot.is_some_and(|slot| slot.incarnation > Incarnation(0)),
        // Its creation was interrupted before the first sync, or it is corrupt.
        Err(OpenError::Damaged { .. }) => false,
        Err(other) => return Err(other),
    };
    if has_run || names.iter().any(is_late) {
        let path = disk.describe(identity_file::FILE.name);
        return Err(corrupt(path, 0, "the file is missing, though a server has run on this directory"));
    }
    Ok(())
}

/// The error for another node's directory. It names the cluster, if that can be read.
pub(crate) fn foreign<D: Disk>(disk: &mut D, found: Identity, wanted: NodeId) -> OpenError {
    let formation = formation::read(disk, found).ok().flatten();
    let cluster = formation.map(|formation| formation.cluster);
    OpenError::Foreign { path: disk.describe(""), found: found.node, cluster, wanted }
}
