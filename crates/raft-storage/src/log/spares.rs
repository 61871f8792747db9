//! The files of compacted segments, which are reused or removed (ADR 0077).
//!
//! Compaction only gives a segment its temporary name again. If its sectors have tags, the file then waits as a *spare* for a
//! later segment, which so needs no filler. Any other file is waste. Freeing its blocks can take longer than hundreds of
//! batches, so a server leaves that to another thread.
//!
//! Only the process that has written a file knows how far it is durable, so a start finds nothing but waste.

use std::collections::BTreeMap;
use std::fmt;

use super::segment::{self, SegmentHeader};
use crate::SECTOR_BYTES;
use crate::disk::{Disk, DiskFile};
use crate::error::{WriteError, cannot_write};
use crate::small_file::{remove_file, sync_names};

/// After so many checks of the files without a new segment, the log is too slow to gain from spares.
const MAX_IDLE_CHECKS: u32 = 30;

/// Has the file with this name removed soon. It may get a name again until then.
pub type Remover = Box<dyn FnMut(String) + Send>;

/// A complete segment with tags.
#[derive(Clone, Copy, Debug)]
pub(super) struct Spare {
    pub(super) header: SegmentHeader,
    /// Up to here, all its sectors are durable.
    pub(super) filled_to: u64,
}

#[derive(Default)]
pub(crate) struct Spares {
    /// Those that are still a part of the log, by their numbers.
    in_log: BTreeMap<u64, Spare>,
    waiting: Vec<Spare>,
    idle_checks: u32,
    pub(crate) remover: Option<Remover>,
}

impl fmt::Debug for Spares {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Spares").field("waiting", &self.waiting).finish_non_exhaustive()
    }
}

impl Spares {
    /// Notes a segment that another one now follows.
    pub(super) fn note_complete(&mut self, header: SegmentHeader, filled_to: u64) {
        self.idle_checks = 0;
        if header.has_tags {
            self.in_log.insert(header.number, Spare { header, filled_to });
        }
    }

    /// Takes segments out of the log, durably. The oldest comes first, so that a crash leaves a log without gaps.
    pub(super) fn retire<D: Disk>(&mut self, disk: &mut D, numbers: &[u64]) -> Result<(), WriteError> {
        let Some(last) = numbers.last() else { return Ok(()) };
        let left_over = self.waiting.len();

        for &number in numbers {
            let name = segment::file_name(number);
            if disk.rename(&name, &segment::temporary_name(number)).is_ok() {
                self.waiting.extend(self.in_log.get(&number));
            } else {
                // On a full disk, even a new name may find no space.
                remove(disk, &name)?;
            }
        }
        self.in_log.retain(|number, _| number > last);

        // Spares that were not needed since the last compaction do not add up, so the directory shrinks again after a peak.
        self.waiting.truncate(left_over.max(numbers.len()));
        self.idle_checks = 0;

        // Before any of them is overwritten.
        sync_names(disk)
    }

    /// Opens a spare for the segment with the header `new`. One that another program has deleted, changed or linked is passed over.
    pub(super) fn take<D: Disk>(&mut self, disk: &mut D, new: &SegmentHeader) -> Option<(Spare, D::File)> {
        self.waiting.retain(|spare| new.has_tags && new.unit == spare.header.unit);

        std::iter::from_fn(|| self.waiting.pop()).find_map(|spare| {
            let file = disk.open(&segment::temporary_name(spare.header.number)).ok()??;

            let mut header = [0; SECTOR_BYTES];
            file.read_at(0, &mut header).ok()?;
            let is_unchanged = header == spare.header.encode() && file.len().ok()? >= spare.filled_to;
            (is_unchanged && !file.is_shared()).then_some((spare, file))
        })
    }

    /// Counts a check of the files, of which there is one each second.
    pub(crate) fn note_check(&mut self) {
        self.idle_checks = self.idle_checks.saturating_add(1);
        if self.idle_checks >= MAX_IDLE_CHECKS {
            self.give_up();
        }
    }

    pub(super) const fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Turns all spares into waste.
    pub(super) fn give_up(&mut self) {
        self.waiting.clear();
    }

    /// Removes the waste of a log that begins with `first_segment`, or has it removed.
    pub(super) fn remove_waste<D: Disk>(&mut self, disk: &mut D, first_segment: u64) -> Result<(), WriteError> {
        for number in retired(disk, first_segment) {
            if self.waiting.iter().any(|spare| spare.header.number == number) {
                continue;
            }

            let name = segment::temporary_name(number);
            match &mut self.remover {
                Some(remover) => remover(name),
                None => remove(disk, &name)?,
            }
        }
        Ok(())
    }

    /// Frees the space of spares and waste at once. Returns whether there were any.
    pub(super) fn remove_all<D: Disk>(&mut self, disk: &mut D, first_segment: u64) -> Result<bool, WriteError> {
        self.give_up();
        remove_before(disk, first_segment)
    }
}

/// Removes the files with the temporary names of earlier segments than `first_segment`. Returns whether there were any.
pub(crate) fn remove_before<D: Disk>(disk: &mut D, first_segment: u64) -> Result<bool, WriteError> {
    let numbers = retired(disk, first_segment);
    if numbers.is_empty() {
        return Ok(false);
    }
    for number in numbers {
        remove(disk, &segment::temporary_name(number))?;
    }

    // Some file systems reuse freed space only once the removal is durable.
    sync_names(disk)?;
    Ok(true)
}

/// Returns the number of a segment that compaction has taken out of the log, if `name` is that of its file.
pub(crate) fn retired_number(name: &str, first_segment: u64) -> Option<u64> {
    segment::number_in_temporary(name).filter(|number| *number < first_segment)
}

/// If the directory cannot be listed now, a later call finds them.
fn retired<D: Disk>(disk: &D, first_segment: u64) -> Vec<u64> {
    let names = disk.list().unwrap_or_default();
    names.iter().filter_map(|name| retired_number(name, first_segment)).collect()
}

fn remove<D: Disk>(disk: &mut D, name: &str) -> Result<(), WriteError> {
    remove_file(disk, name).map_err(cannot_write("remove", disk.describe(name)))
}
