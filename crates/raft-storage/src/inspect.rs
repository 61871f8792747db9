//! What tools read of a stopped node's directory. Nothing here changes it.
//!
//! | function | read by | at corruption it |
//! |---|---|---|
//! | [`read_log`], [`stream_log`] | `raftd log`, `raftd replay` | fails |
//! | [`verify`] | `raftd verify` | reports it, and continues with the next file |
//! | [`survey`] | `raftd recover` | reads past it |
//!
//! Each of them refuses a directory in which any file has a later format.

use std::ops::RangeInclusive;

use raft_core::{Entry, HardState, Incarnation, LogIndex, LogPosition, NodeId, Snapshot};

use crate::SECTOR_BYTES;
use crate::directory::{self, Directory};
use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, OpenError, SnapshotError, cannot_open, corrupt};
use crate::formation::{self, Formation};
use crate::hard_state::{self, Slot};
use crate::identity::Identity;
use crate::identity_file;
use crate::log::fragment::{Fragment, LogFragment};
use crate::log::lookup::LogReader;
use crate::log::recovery::{self, TornTail};
use crate::log::replay::ReplayedLog;
use crate::log::salvage::{MAX_POSSIBLE_INDEX, SalvagedLog};
use crate::log::segment::{self, SegmentHeader};
use crate::log::stream::{LOADED_BYTES, LogStream};
use crate::marks::{self, Mark};
use crate::snapshot::{self, DAMAGED_SUFFIX, Snapshots};

/// What a stopped server's directory holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contents {
    /// Whose directory it is.
    pub identity: Identity,
    /// The cluster, if one was formed.
    pub formation: Option<Formation>,
    /// Term and vote.
    pub hard_state: HardState,
    /// How often a server has started on it.
    pub incarnation: Incarnation,
    /// The latest snapshot, if there is one; its data is read with [`crate::Snapshots::open_data`].
    pub snapshot: Option<Snapshot>,
    /// The position before the log's first entry: the origin, unless the log was compacted.
    pub base: LogPosition,
    /// The log, after `base`.
    pub entries: Vec<Entry>,
    /// A batch torn by the last crash. It is not in `entries`, and is still on the disk.
    pub torn: Option<TornTail>,
}

/// Reads a whole directory. The disk is dropped at the end, and with it the directory's lock.
///
/// # Errors
/// [`OpenError`]; [`OpenError::NotInitialised`] if no server has run on the directory.
pub fn read_log<D: Disk>(mut disk: D) -> Result<Contents, OpenError> {
    check_formats(&mut disk)?;
    let (contents, log) = read_contents(&mut disk, None)?;
    Ok(Contents { entries: log.entries, ..contents })
}

/// The same for a log of any size: its entries are in the stream, and not in the contents.
///
/// # Errors
/// As [`read_log`].
pub fn stream_log<D: Disk>(mut disk: D) -> Result<(Contents, LogStream<D>), OpenError> {
    check_formats(&mut disk)?;
    let (contents, log) = read_contents(&mut disk, Some(LOADED_BYTES))?;
    let reader = LogReader::new(disk, contents.identity);
    Ok((contents, LogStream { reader, log }))
}

fn read_contents<D: Disk>(disk: &mut D, max_log_bytes: Option<usize>) -> Result<(Contents, ReplayedLog), OpenError> {
    let Directory { identity, formation, slot, snapshot, log, last_segment, .. } =
        Directory::read(disk, max_log_bytes)?;
    let Slot { hard_state, incarnation, .. } = slot;
    let base = log.base;
    let torn = last_segment.torn;
    Ok((Contents { identity, formation, hard_state, incarnation, snapshot, base, entries: Vec::new(), torn }, log))
}

/// Fails if a file has a later format, which would otherwise pass for corruption that a reader can skip. Any other error is left to
/// that reader.
fn check_formats<D: Disk>(disk: &mut D) -> Result<(), OpenError> {
    let names = directory::list(disk)?;
    let mut errors = vec![
        hard_state::read_slots(disk).err(),
        identity_file::FILE.check(disk, false).err(),
        formation::FILE.check(disk, false).err(),
    ];
    errors.extend(names.iter().map(|name| error_in_header(disk, name)));

    let is_of_version = |error: &OpenError| {
        matches!(error, OpenError::UnknownVersion { .. } | OpenError::Snapshot(SnapshotError::UnknownVersion { .. }))
    };
    errors.into_iter().flatten().find(is_of_version).map_or(Ok(()), Err)
}

/// Returns why the header of a segment or a snapshot is rejected; `None` for any other file, and for one that cannot be read.
fn error_in_header<D: Disk>(disk: &mut D, name: &str) -> Option<OpenError> {
    let is_segment = segment::number_in(name).is_some();
    if !is_segment && !snapshot::is_snapshot(name.strip_suffix(DAMAGED_SUFFIX).unwrap_or(name)) {
        return None;
    }

    let mut header = [0; SECTOR_BYTES];
    disk.open(name).ok()??.read_at(0, &mut header).ok()?;

    let path = disk.describe(name);
    if is_segment {
        SegmentHeader::decode(path, &header).err()
    } else {
        snapshot::decode_header(&path, &header).err().map(OpenError::from)
    }
}

/// The feature level of a stopped server's directory ([`crate::Storage::feature_level`]); 0 if no server has run there,
/// or its term and vote are lost.
///
/// # Errors
/// [`OpenError`], but not for corruption: [`crate::Storage::open`] handles that.
pub fn feature_level<D: Disk>(mut disk: D) -> Result<u32, OpenError> {
    let slot = if_readable(hard_state::read(&mut disk))?.flatten();
    Ok(slot.map_or(0, |slot| slot.feature_level))
}

/// The node that the directory belongs to; `None` if no server has run there.
///
/// # Errors
/// [`OpenError`].
pub fn owner<D: Disk>(mut disk: D) -> Result<Option<NodeId>, OpenError> {
    Ok(identity_file::read(&mut disk)?.map(|identity| identity.node))
}

/// Whether the directory belongs to a server whose cluster has formed.
///
/// # Errors
/// [`OpenError`], but not for corruption: [`crate::Storage::open`] handles that.
pub fn is_formed<D: Disk>(mut disk: D) -> Result<bool, OpenError> {
    let formation = match identity_file::read(&mut disk) {
        Ok(Some(identity)) => formation::read(&mut disk, identity),
        Ok(None) => Ok(None),
        Err(error) => Err(error),
    };
    match formation {
        Ok(formation) => Ok(formation.is_some_and(|formation| formation.formed)),
        Err(OpenError::Damaged { .. } | OpenError::ForeignFile { .. }) => Ok(true),
        Err(other) => Err(other),
    }
}

/// What [`survey`] has found in a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survey {
    /// Whose directory it is.
    pub identity: Identity,
    /// The cluster, if that can still be read.
    pub formation: Option<Formation>,
    /// Term and vote, if they can still be read.
    pub hard_state: Option<HardState>,
    /// Whether nothing is missing.
    pub is_whole: bool,
    /// The snapshots, oldest first. Whether one is intact shows when it is read with [`Snapshots::open_data`].
    pub snapshots: Vec<LogPosition>,
    /// The snapshots that a repair has set aside. They may be intact, see [`Snapshots::open_set_aside`].
    pub set_aside: Vec<LogPosition>,
    /// What can be read of the log, oldest first.
    pub stretches: Vec<LogFragment>,
    /// The last position that the server may have acknowledged; `None` if that is unknown.
    pub may_end: Option<LogPosition>,
}

/// Reads what is left in a directory, however corrupt it is.
///
/// # Errors
/// If a call to the system fails, a file has a later format, or nothing says whose directory it is.
pub fn survey<D: Disk>(disk: D) -> Result<Survey, OpenError> {
    survey_from(disk, LogIndex(0)).map(|(survey, _)| survey)
}

/// The same without the entries before `first_loaded`. Also returns the indices of all entries that can be read.
///
/// # Errors
/// As [`survey`].
pub fn survey_from<D: Disk>(
    mut disk: D,
    first_loaded: LogIndex,
) -> Result<(Survey, Vec<RangeInclusive<LogIndex>>), OpenError> {
    let disk = &mut disk;
    check_formats(disk)?;

    let slot = if_readable(hard_state::read(disk))?.flatten();
    let identity = find_identity(disk, slot, slot.is_none())?;
    // After a rollback, the hard state says nothing about how far the server had come.
    let is_outdated = Mark::among(&directory::list(disk)?) == Some(Mark::Outdated);
    let slot = slot.filter(|_| !is_outdated);

    let formation = if_readable(formation::read(disk, identity))?.flatten();
    let salvaged = SalvagedLog::read_from(disk, first_loaded)?;
    let readable = salvaged.fragments.iter().filter_map(Fragment::indices).collect();
    let hard_state = slot.map(|slot| slot.hard_state);
    let has_all_segments = slot.is_some_and(|slot| salvaged.last_segment >= slot.last_segment.max(1));
    let term = hard_state.map_or(salvaged.latest_term(), |hard_state| hard_state.term);
    let mut files = Snapshots::new(&mut *disk, identity);
    let (snapshots, set_aside) = (files.all()?, files.set_aside()?);
    let are_intact = files.newest_intact(None).is_ok_and(|(_, corrupt)| corrupt.is_empty());
    let covered = snapshots.iter().map(|last| last.index).max().unwrap_or_default();
    let floor = hard_state.and_then(|hard_state| hard_state.floor).unwrap_or_default();
    let log = read_contents(disk, Some(LOADED_BYTES));
    let may_end = match &log {
        // What an earlier repair could not read is below the floor, and the log is intact since.
        Ok((_, log)) => log.last().max(floor),
        Err(_) => salvaged.floor(term, covered.max(floor.index)).max(floor),
    };
    let survey = Survey {
        identity,
        formation,
        hard_state,
        is_whole: are_intact && !is_outdated && log.is_ok_and(|(contents, _)| contents.hard_state.floor.is_none()),
        snapshots,
        set_aside,
        stretches: salvaged.fragments.into_iter().map(Fragment::into_loaded).collect(),
        may_end: Some(may_end).filter(|last| has_all_segments && last.index < MAX_POSSIBLE_INDEX),
    };
    Ok((survey, readable))
}

/// What [`verify`] has read of a directory. The data of its snapshots is still to be read, with
/// [`Snapshots::open_data`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified {
    /// Whose directory it is.
    pub identity: Identity,
    /// The cluster, if it can be read.
    pub formation: Option<Formation>,
    /// Term and vote, if they can be read.
    pub hard_state: Option<HardState>,
    /// How often a server has started on it.
    pub incarnation: Incarnation,
    /// What was read of the log.
    pub log: VerifiedLog,
    /// The snapshots, oldest first.
    pub snapshots: Vec<LogPosition>,
    /// How many files a repair has set aside, to be kept until the missing entries are back.
    pub set_aside: usize,
    /// All corruption.
    pub damage: Vec<Corruption>,
}

/// What [`verify`] has read of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VerifiedLog {
    /// How many files it has.
    pub segments: usize,
    /// Their size.
    pub size_bytes: u64,
    /// How many entries could be read.
    pub entries: usize,
    /// The last of them, or the position before the log's beginning.
    pub last: LogPosition,
    /// A batch torn by the last crash: no corruption.
    pub torn: Option<TornTail>,
}

/// Reads all files of a directory, each by itself. `report` is given each file's path before it is read.
///
/// In a segment only the first corruption can be named: the checksums of what follows are seeded with what is lost.
///
/// # Errors
/// [`OpenError`], for corruption only if nothing says whose directory it is.
pub fn verify<D: Disk>(mut disk: D, report: &mut dyn FnMut(&str)) -> Result<Verified, OpenError> {
    let disk = &mut disk;
    check_formats(disk)?;

    let names = directory::list(disk)?;
    let mut found = Vec::new();
    report(&disk.describe(hard_state::FILE_NAME));
    let slot = verify_hard_state(disk, &mut found)?;
    // Without an incarnation its creation was interrupted, if it ever began.
    let is_new = found.is_empty() && slot.is_none_or(|slot| slot.incarnation == Incarnation(0));
    let identity = find_identity(disk, slot, is_new)?;
    found.extend(identity_file::FILE.check(disk, true)?);
    let is_there = |file: &str| names.iter().any(|name| name.starts_with(file));
    if !is_there(hard_state::FILE_NAME) {
        found.push(missing(disk, hard_state::FILE_NAME));
    }
    if let Some(slot) = slot.filter(|slot| slot.identity != identity) {
        let path = disk.describe(hard_state::FILE_NAME);
        return Err(OpenError::ForeignFile { path, found: slot.identity, expected: identity });
    }
    let formation = noted(formation::read(disk, identity), &mut found)?.flatten();
    if is_there(formation::FILE.name) {
        found.extend(formation::FILE.check(disk, true)?);
    }
    let (log, snapshots) = verify_log(disk, &names, (identity, slot), report, &mut found)?;
    if !is_there(formation::FILE.name) && (log.last > LogPosition::ORIGIN || !snapshots.is_empty()) {
        found.push(missing(disk, formation::FILE.name));
    }
    if Mark::among(&names) == Some(Mark::Outdated) {
        found.push(marks::corruption(disk));
    }
    found.dedup();
    Ok(Verified {
        identity,
        formation,
        hard_state: slot.map(|slot| slot.hard_state),
        incarnation: slot.map_or(Incarnation(0), |slot| slot.incarnation),
        log,
        snapshots,
        set_aside: names.iter().filter(|name| name.ends_with(DAMAGED_SUFFIX)).count(),
        damage: found,
    })
}

/// The hard state that counts. Both of its slots must be intact.
fn verify_hard_state<D: Disk>(disk: &mut D, found: &mut Vec<Corruption>) -> Result<Option<Slot>, OpenError> {
    let Some(slots) = noted(hard_state::read_slots(disk), found)?.flatten() else { return Ok(None) };
    found.extend(slots.iter().filter_map(|slot| slot.as_ref().err().cloned()));
    Ok(hard_state::newest(&slots, "").ok())
}

/// Reads the log's segments, and checks that a snapshot covers what was compacted.
fn verify_log<D: Disk>(
    disk: &mut D,
    names: &[String],
    (identity, slot): (Identity, Option<Slot>),
    report: &mut dyn FnMut(&str),
    found: &mut Vec<Corruption>,
) -> Result<(VerifiedLog, Vec<LogPosition>), OpenError> {
    let before = found.len();
    let mut read = VerifiedLog::default();
    let mut log = ReplayedLog::keeping(Some(LOADED_BYTES), None);
    let known = slot.map_or(0, |slot| slot.last_segment);
    let numbers = match noted(recovery::find_segments(disk, names, known), found)? {
        Some(numbers) => Some(numbers),
        // The last ones are missing. What is there before them?
        None => recovery::find_segments(disk, names, 0).ok(),
    };
    let (first, last) = numbers.unwrap_or((1, 0));
    for number in first..=last {
        let name = segment::file_name(number);
        let path = disk.describe(&name);
        report(&path);
        let file = disk.open(&name).map_err(cannot_open("open", path.clone()))?;
        read.size_bytes += file.map_or(Ok(0), |file| file.len()).map_err(cannot_open("read", path))?;
        read.segments += 1;
        let torn = if number == last {
            recovery::read_last_segment(disk, number, identity, &mut log).map(|last| last.torn)
        } else {
            recovery::read_segment(disk, number, identity, &mut log).map(|()| None)
        };
        match noted(torn, found)? {
            Some(torn) => read.torn = torn,
            None => {
                read.entries += log.len();
                read.last = read.last.max(log.last());
                // The next one is read as the first: where this one ends is not known.
                log = ReplayedLog::keeping(Some(LOADED_BYTES), None);
            }
        }
    }
    read.entries += log.len();
    read.last = read.last.max(log.last());
    let mut files = Snapshots::new(&mut *disk, identity);
    // Corruption in it is found when its data is read.
    let newest = match files.newest() {
        Ok(newest) => Some(newest),
        Err(SnapshotError::Damaged { .. }) => None,
        Err(other) => return Err(other.into()),
    };
    let snapshots = files.all()?;
    if let Some(snapshot) = newest.filter(|_| found.len() == before) {
        let last = Some(read.last).filter(|last| last.index > LogIndex(0));
        let last = last.max(snapshot.as_ref().map(|snapshot| snapshot.last));
        if let Some(slot) = &slot {
            noted(directory::check_terms(disk, slot, last), found)?;
        }
        noted(directory::join_snapshot(disk, &mut log, snapshot.as_ref()), found)?;
    }
    Ok((read, snapshots))
}

/// Whose directory it is: by `identity`, or by the hard state if that is lost.
fn find_identity<D: Disk>(disk: &mut D, slot: Option<Slot>, is_new: bool) -> Result<Identity, OpenError> {
    let lost = match identity_file::read(disk) {
        Ok(Some(identity)) => return Ok(identity),
        Ok(None) if is_new => return Err(OpenError::NotInitialised { path: disk.describe("") }),
        Ok(None) => {
            let path = disk.describe(identity_file::FILE.name);
            corrupt(path, 0, "the file is missing, and no other file names the node")
        }
        Err(error) => error,
    };
    slot.map(|slot| slot.identity).ok_or(lost)
}

fn missing<D: Disk>(disk: &D, name: &str) -> Corruption {
    Corruption { path: disk.describe(name), offset: 0, what: "the file is missing".to_owned() }
}

/// Notes corruption, and returns any other error.
fn noted<T>(result: Result<T, OpenError>, found: &mut Vec<Corruption>) -> Result<Option<T>, OpenError> {
    match result {
        Ok(read) => Ok(Some(read)),
        Err(error) => {
            found.push(error.into_corruption()?);
            Ok(None)
        }
    }
}

/// `None` for what is corrupt.
fn if_readable<T>(result: Result<T, OpenError>) -> Result<Option<T>, OpenError> {
    noted(result, &mut Vec::new())
}
