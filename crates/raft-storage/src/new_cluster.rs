//! Creates the directory of a new cluster of one node from an existing state: a backup, or what is left of another cluster.
//!
//! Cluster ID and disk ID are new, so nodes of the old cluster are rejected in the handshake, and votes given there do not count
//! here. Forming a cluster needs all members at once, and only one has the state, so the others are added later (ADR 0003).

use std::path::Path;
use std::{fs, io};

use raft_core::{
    ClusterId, ClusterTime, Configuration, Entry, HardState, LogIndex, LogPosition, Member, Payload, Snapshot, Term,
    Write, WriteNumber,
};

use crate::disk::Disk;
use crate::error::{OpenError, SnapshotError};
use crate::formation::Formation;
use crate::options::Options;
use crate::snapshot::{SnapshotWriter, Snapshots};
use crate::storage::Storage;

/// A directory that is being created. No server starts on it before [`NewCluster::finish`] has returned.
pub struct NewCluster<D: Disk> {
    storage: Storage<D>,
    files: Snapshots<D>,
    formation: Formation,
    /// The last entry of the state, once that is written.
    base: Option<LogPosition>,
}

/// Whether `directory` is missing or empty. A new file system's `lost+found` and our own lock do not count.
///
/// # Errors
/// If it cannot be read.
pub fn is_unused(directory: &Path) -> io::Result<bool> {
    let entries = match fs::read_dir(directory) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(true),
        Err(error) => return Err(error),
    };
    for entry in entries {
        let name = entry?.file_name();
        if name != "lost+found" && name != "LOCK" {
            return Ok(false);
        }
    }
    Ok(true)
}

impl<D: Disk + Clone> NewCluster<D> {
    /// Begins on an empty disk. The only member has the peer address `address`, and its first election is for the term after `term`.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn begin(
        disk: D,
        mut options: Options,
        address: String,
        feature_level: u32,
        term: Term,
    ) -> Result<Self, OpenError> {
        let cluster = ClusterId((options.random)());
        let (mut storage, _) = Storage::open(disk.clone(), options)?;
        let identity = storage.identity();
        let member = Member { disk: identity.disk, address };
        let configuration = Configuration::of_voters([(identity.node, member)]).with_feature_level(feature_level);
        let formation = Formation { cluster, configuration, formed: false };

        let hard_state = HardState { term, voted_for: None, floor: None };
        storage.append(&[Write { hard_state: Some(hard_state), ..empty_write() }])?;
        // From here on, releases of a lower feature level reject the directory.
        storage.write_formation(formation.clone())?;
        Ok(Self { storage, files: Snapshots::new(disk, identity), formation, base: None })
    }

    /// Makes what `write` appends the first snapshot. That ends with the entry at `last`, which has this stamp.
    ///
    /// # Errors
    /// If the disk or `write` fails.
    pub fn write_state<E: From<SnapshotError>>(
        &mut self,
        last: LogPosition,
        stamp: ClusterTime,
        write: impl FnOnce(&mut SnapshotWriter<D::File>) -> Result<(), E>,
    ) -> Result<(), E> {
        // No entry has changed the configuration of the formation record.
        let configuration = self.formation.configuration.clone();
        let mut writer =
            self.files.begin(&Snapshot { last, stamp, configuration, configuration_index: LogIndex(0) })?;
        write(&mut writer)?;
        self.files.finish(writer)?;
        self.base = Some(last);
        Ok(())
    }

    /// Writes the entries that follow the state, and completes the directory. Of the old cluster's configurations among them, only
    /// the feature level remains.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn finish(mut self, mut entries: Vec<Entry>) -> Result<ClusterId, OpenError> {
        for entry in &mut entries {
            if let Payload::Configuration(old) = &mut entry.payload {
                *old = self.formation.configuration.clone().with_feature_level(old.feature_level());
            }
        }
        if !entries.is_empty() {
            self.storage.append(&[Write { restart_after: self.base, entries, ..empty_write() }])?;
            self.storage.mark_idle()?;
        }
        let cluster = self.formation.cluster;
        self.storage.write_formation(Formation { formed: true, ..self.formation })?;
        Ok(cluster)
    }
}

const fn empty_write() -> Write {
    Write { number: WriteNumber(1), hard_state: None, restart_after: None, truncate_from: None, entries: Vec::new() }
}
