//! `raftd recover`: what several stopped, corrupt nodes still hold between them, and a new cluster with it.
//!
//! This is for the one case that nodes cannot repair by themselves: at least half of them have lost the same entries.
//! Then an operator decides, and needs to know what is there and what could be lost. The best state is the latest valid
//! snapshot, followed by the log that all directories hold between them ([`merge`]). If that has several branches, the
//! operator chooses one.

mod merge;
#[cfg(test)]
mod model_tests;
mod report;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use kv_service::KvMachine;
use kv_store::FEATURE_LEVEL;
use raft_core::{ClusterId, Configuration, Entry, LogIndex, LogPosition, NodeId, Payload, Snapshot, Term};
use raft_node::{RestoreFailure, StateMachine};
use raft_replica::disk::snapshot_worker::restore_machine;
use raft_storage::internal::survey_from;
use raft_storage::{FsDisk, Snapshots, Survey};

use self::merge::{Base, MergedLog, merge};
use super::flags::AllRecoverFlags;
use super::new_cluster::{FirstNode, summary};
use super::output::{note, progress, to_stdout};
use super::{apply_entry, later_level, open_stopped};
use crate::error::ToolError;
use crate::other_machine;

/// Runs `raftd recover`. Without a `node` to create, it only reports.
pub(super) fn run(request: &AllRecoverFlags, node: Option<FirstNode>) -> Result<(), ToolError> {
    let AllRecoverFlags { flags, branch, .. } = request;
    let named: BTreeSet<&PathBuf> = flags.data_dir.iter().collect();
    if named.len() < flags.data_dir.len() {
        return Err(ToolError::Usage("a --data-dir is given twice; pass each node's directory once".to_owned()));
    }
    let mut directories = flags.data_dir.iter().map(Surveyed::read).collect::<Result<Vec<_>, _>>()?;
    let cluster = common_cluster(&directories)?;
    let snapshot = latest_snapshot(&directories);
    // What the snapshot covers may be larger than the memory.
    let covered = snapshot.as_ref().map_or(LogIndex(0), |(_, snapshot, _)| snapshot.last.index);
    for directory in &mut directories {
        (directory.found, _) = survey_from(directory.disk.clone(), covered)?;
        directory.check_levels()?;
    }
    let (found, base_state) = Recovered::from_all(&directories, snapshot);
    to_stdout(|output| report::write_holdings(output, cluster, &directories))?;
    if directories.iter().all(Surveyed::is_unused) {
        return Err(ToolError::Usage(
            "no directory has any data, as after a start on an empty disk; pass the --data-dir of a node that has kept its \
             disk, however corrupt, or restore a backup"
                .to_owned(),
        ));
    }

    let Some(log) = found.choose(*branch)? else {
        to_stdout(|output| report::write_branches(output, &found, &base_state))?;
        return match node {
            None => to_stdout(|output| report::write_next_steps_for_branches(output, request)),
            Some(_) => Err(ToolError::Usage(
                "the nodes hold several branches; choose one with --branch, as shown above".to_owned(),
            )),
        };
    };
    let mut best = found.state_after(base_state, log);
    to_stdout(|output| report::write_state(output, &found, &best))?;
    match node {
        None => to_stdout(|output| report::write_next_steps(output, request, &found, &best)),
        Some(node) => {
            let cluster = node.create(&mut best.machine, best.last.index)?;
            to_stdout(|output| {
                writeln!(output, "\ncreated cluster {cluster} with this state; the old directories are unchanged")?;
                writeln!(output, "{}", summary(&best.machine))?;
                write!(output, "{}", node.next_steps())
            })
        }
    }
}

/// The data directory of a stopped node. It stays locked as long as this value exists, so that no server starts on it.
struct Surveyed<'a> {
    path: &'a Path,
    disk: FsDisk,
    found: Survey,
    /// The indices of its entries, loaded or not.
    readable: Vec<RangeInclusive<LogIndex>>,
}

impl<'a> Surveyed<'a> {
    /// Loads no entries yet.
    fn read(path: &'a PathBuf) -> Result<Self, ToolError> {
        other_machine::refuse(path)?;
        let disk = open_stopped(path)?;
        progress().report(format_args!("reading {}", path.display()));
        let (found, readable) = survey_from(disk.clone(), LogIndex(u64::MAX))?;
        Ok(Self { path, disk, found, readable })
    }

    /// Checks the feature levels in its snapshots and loaded entries. Its hard state, which has the highest, may be lost.
    fn check_levels(&self) -> Result<(), ToolError> {
        let Survey { identity, snapshots, set_aside, stretches, .. } = &self.found;

        let mut files = Snapshots::new(self.disk.clone(), *identity);
        let mut readers: Vec<_> = snapshots.iter().map(|last| files.open_data(*last)).collect();
        readers.extend(set_aside.iter().map(|last| files.open_set_aside(*last)));
        let of_snapshots = readers.iter().flatten().map(|reader| &reader.snapshot().configuration);

        let entries = stretches.iter().flat_map(|fragment| &fragment.entries);
        let of_entries = entries.filter_map(|entry| match &entry.payload {
            Payload::Configuration(configuration) => Some(configuration),
            Payload::Noop | Payload::Command(_) => None,
        });

        let level = of_snapshots.chain(of_entries).map(Configuration::feature_level).max().unwrap_or(0);
        if level > FEATURE_LEVEL { Err(later_level(self.path, level)) } else { Ok(()) }
    }

    /// Whether it has never stored an entry.
    const fn is_unused(&self) -> bool {
        self.found.is_whole && self.readable.is_empty() && self.found.snapshots.is_empty()
    }
}

/// Returns the cluster that all directories belong to.
fn common_cluster(directories: &[Surveyed<'_>]) -> Result<Option<ClusterId>, ToolError> {
    let mut common: Option<(ClusterId, &Path)> = None;
    let mut nodes: BTreeMap<NodeId, &Path> = BTreeMap::new();
    for Surveyed { path, found, .. } in directories {
        let cluster = found.formation.as_ref().map(|formation| formation.cluster);
        let (first, of_first) = (common, cluster.map(|cluster| (cluster, *path)));
        common = common.or(of_first);
        if let (Some((ours, first)), Some((theirs, path))) = (first, of_first)
            && ours != theirs
        {
            let (first, path) = (first.display(), path.display());
            return Err(ToolError::Usage(format!(
                "{first} belongs to cluster {ours}, {path} to cluster {theirs}; pass only directories of one cluster"
            )));
        }
        if let Some(other) = nodes.insert(found.identity.node, path) {
            note(format_args!(
                "{} and {} both belong to node {}: one is a copy, or from before a disk was replaced",
                other.display(),
                path.display(),
                found.identity.node.as_u64()
            ));
        }
    }
    Ok(common.map(|(cluster, _)| cluster))
}

/// What the directories hold between them.
struct Recovered<'a> {
    directories: &'a [Surveyed<'a>],
    /// The node whose snapshot is the base.
    snapshot_of: Option<NodeId>,
    /// The last entry in the snapshot, or the beginning of the log.
    base: Base,
    log: MergedLog,
}

/// The state at the end of a log.
struct State {
    last: LogPosition,
    machine: KvMachine,
    /// The latest known configuration.
    configuration: Configuration,
}

impl<'a> Recovered<'a> {
    /// Also returns the state at the base.
    fn from_all(directories: &'a [Surveyed<'a>], snapshot: Option<(NodeId, Snapshot, KvMachine)>) -> (Self, KvMachine) {
        let formations = directories.iter().filter_map(|directory| directory.found.formation.as_ref());
        let most = formations.max_by_key(|formation| formation.configuration.voters().count());
        let configuration = most.map(|formation| formation.configuration.clone()).unwrap_or_default();
        let (snapshot_of, base, machine) = match snapshot {
            None => (None, Base { last: LogPosition::ORIGIN, configuration }, KvMachine::new()),
            Some((node, Snapshot { last, configuration, .. }, mut machine)) => {
                machine.raise_feature_level(configuration.feature_level());
                (Some(node), Base { last, configuration }, machine)
            }
        };
        let fragments = directories.iter().flat_map(|directory| &directory.found.stretches);
        let log = merge(&base, fragments, |configuration, voter, term| {
            may_have_later(directories, configuration, voter, term)
        });
        (Self { directories, snapshot_of, base, log }, machine)
    }

    /// Returns the only branch, or the chosen one. `None` if there are several and none was chosen.
    fn choose(&self, branch: Option<LogPosition>) -> Result<Option<&[Entry]>, ToolError> {
        let branches = &self.log.branches;
        let Some(wanted) = branch else {
            return Ok(branches.first().filter(|_| branches.len() == 1).map(Vec::as_slice));
        };
        let chosen = branches.iter().find(|log| self.end_of(log) == wanted);
        chosen.map(|log| Some(log.as_slice())).ok_or_else(|| {
            let ends: Vec<String> = branches.iter().map(|log| self.end_of(log).to_string()).collect();
            ToolError::Usage(format!("--branch {wanted}: no branch ends there; choose {}", ends.join(" or ")))
        })
    }

    fn end_of(&self, log: &[Entry]) -> LogPosition {
        log.last().map_or(self.base.last, |entry| entry.position)
    }

    /// Replays a branch on the state at the base.
    fn state_after(&self, mut machine: KvMachine, log: &[Entry]) -> State {
        let mut configuration = &self.base.configuration;
        for entry in log {
            apply_entry(&mut machine, entry);
            if let Payload::Configuration(later) = &entry.payload {
                configuration = later;
            }
        }
        State { last: self.end_of(log), machine, configuration: configuration.clone() }
    }

    /// Returns whether this state has every acknowledged write, because a majority of the voters' disks has lost
    /// nothing. A disk that replaced a voter's does not count: it has none of the entries that the old one
    /// acknowledged.
    fn is_complete(&self, State { configuration, .. }: &State) -> bool {
        let is_whole = |voter: NodeId| {
            let mut all = self.directories.iter().filter(|directory| directory.found.identity.node == voter);
            disks_of(self.directories, configuration, voter).next().is_some()
                && all.all(|directory| directory.found.is_whole)
        };
        self.log.branches.len() == 1 && configuration.is_quorum(is_whole)
    }
}

/// Returns the directories on the disk that the configuration names for this voter.
fn disks_of<'a>(
    directories: &'a [Surveyed<'a>],
    configuration: &'a Configuration,
    voter: NodeId,
) -> impl Iterator<Item = &'a Survey> {
    let found = directories.iter().map(|directory| &directory.found);
    found.filter(move |found| found.identity.node == voter && configuration.has(voter, found.identity.disk))
}

/// Returns whether a voter may have acknowledged an entry of a later term.
fn may_have_later(directories: &[Surveyed<'_>], configuration: &Configuration, voter: NodeId, term: Term) -> bool {
    let mut disks = disks_of(directories, configuration, voter).peekable();
    // A missing disk may have had anything.
    disks.peek().is_none()
        || disks.any(|found| match (found.may_end, found.hard_state) {
            (Some(end), _) => end.term > term,
            (None, Some(hard_state)) => hard_state.term > term,
            (None, None) => true,
        })
}

/// Returns the latest snapshot that can be restored.
fn latest_snapshot(directories: &[Surveyed<'_>]) -> Option<(NodeId, Snapshot, KvMachine)> {
    let each = |directory| {
        let Surveyed { found, .. }: &Surveyed<'_> = directory;
        let (there, aside) = (found.snapshots.iter(), found.set_aside.iter());
        there.map(|last| (*last, false)).chain(aside.map(|last| (*last, true))).map(move |which| (which, directory))
    };
    let mut all: Vec<((LogPosition, bool), &Surveyed<'_>)> = directories.iter().flat_map(each).collect();
    all.sort_by_key(|((last, is_aside), _)| (std::cmp::Reverse(last.index), *is_aside));
    for ((last, is_aside), Surveyed { disk, found, .. }) in all {
        let mut files = Snapshots::new(disk.clone(), found.identity);
        let opened = if is_aside { files.open_set_aside(last) } else { files.open_data(last) };
        let restored = opened.map_err(RestoreFailure::File).and_then(|mut reader| {
            let machine = restore_machine(&mut reader)?;
            Ok((found.identity.node, reader.snapshot().clone(), machine))
        });
        match restored {
            Ok(restored) => return Some(restored),
            Err(error) => note(format_args!("skipping a snapshot: {error}")),
        }
    }
    None
}
