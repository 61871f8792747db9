//! `raftd verify`: checks every file of a stopped node.
//!
//! ```text
//! node=1 cluster=5f0c.. term=3 starts=2
//! log segments=1 bytes=67108864 entries=105 last=105@3
//! snapshot at=100@3 bytes=5120 revision=98 keys=50 hash=8f0c..
//! damage path="data/log-00000000000000000001" byte=4096 what="expected a batch or filler"
//! sound=false damages=1
//! ```

use std::fmt;
use std::io::{self, Write};

use kv_service::MachineCheck;
use kv_store::SnapshotSummary;
use kv_store::protocol::Quoted;
use raft_core::LogPosition;
use raft_replica::machine::check_covered;
use raft_storage::{Corruption, FsDisk, OpenError, SnapshotError, Snapshots, Verified, VerifiedLog, verify};
use redis_state::usage::Summary;

use super::flags::VerifyFlags;
use super::new_cluster::redis_fields;
use super::open_stopped;
use super::output::{Progress, note, progress, to_stdout};
use crate::error::ToolError;
use crate::other_machine;

/// Runs `raftd verify`.
pub(super) fn run(flags: &VerifyFlags) -> Result<(), ToolError> {
    let is_of_store = !other_machine::is_in(&flags.data_dir);
    if !is_of_store {
        note(format_args!(
            "this is the state machine of another program: checking the files, but not what their data means"
        ));
    }

    let disk = open_stopped(&flags.data_dir)?;
    let mut progress = progress();
    let mut verified = verify(disk.clone(), &mut |path| progress.report(format_args!("reading {path}")))?;
    let mut files = Snapshots::new(disk, verified.identity);
    let mut snapshots = Vec::new();
    for last in &verified.snapshots {
        match check_snapshot(&mut files, *last, is_of_store.then(MachineCheck::default), &mut progress) {
            Ok(checked) => snapshots.push(checked),
            Err(SnapshotError::Damaged { path, offset, what }) => {
                verified.damage.push(Corruption { path, offset, what })
            }
            Err(other) => return Err(OpenError::from(other).into()),
        }
    }
    drop(progress);
    if let Some(torn) = &verified.log.torn {
        note(format_args!(
            "torn write at offset {} of {}: a crash interrupted it, and it was never acknowledged, so this is not corruption",
            torn.offset, torn.path
        ));
    }
    if verified.set_aside > 0 {
        note(format_args!("skipping {} corrupt snapshots that the server has set aside", verified.set_aside));
    }
    to_stdout(|output| print(output, &verified, &snapshots))?;
    let floor = verified.hard_state.and_then(|hard_state| hard_state.floor);
    match (verified.damage.len(), floor) {
        (0, None) => Ok(()),
        (0, Some(floor)) => Err(ToolError::damaged(format!(
            "entries up to {floor} may be missing because of earlier corruption; nothing was changed. Start the node: it \
             fetches them from its peers"
        ))),
        _ => Err(ToolError::damaged(format!(
            "{} is corrupt, see the `damage` lines; nothing was changed. Start the node: it repairs itself with the \
             help of its peers",
            flags.data_dir.display()
        ))),
    }
}

/// A valid snapshot.
struct Checked {
    last: LogPosition,
    size_bytes: u64,
    /// `None` for the state of another program.
    contents: Option<(SnapshotSummary, Option<Summary>)>,
}

fn check_snapshot(
    files: &mut Snapshots<FsDisk>,
    last: LogPosition,
    mut check: Option<MachineCheck>,
    progress: &mut Progress,
) -> Result<Checked, SnapshotError> {
    let mut reader = files.open_data(last)?;
    let mut size_bytes = 0;
    while let Some(chunk) = reader.next_chunk()? {
        size_bytes += chunk.len() as u64;
        progress.report(format_args!("reading the snapshot at {last}: {} MiB", size_bytes >> 20));
        if let Some(check) = &mut check {
            check.push(&chunk).map_err(|error| reader.damaged(error.reason))?;
        }
    }

    let Some(check) = check else { return Ok(Checked { last, size_bytes, contents: None }) };
    let redis = check.redis_summary();
    let (summary, applied) = check.finish().map_err(|error| reader.damaged(error.reason))?;
    check_covered(last, applied).map_err(|error| reader.damaged(error.reason))?;
    Ok(Checked { last, size_bytes, contents: Some((summary, redis)) })
}

impl fmt::Display for Checked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "snapshot at={} bytes={}", self.last, self.size_bytes)?;

        let Some((SnapshotSummary { revision, state_hash, keys }, redis)) = &self.contents else { return Ok(()) };
        write!(f, " revision={revision} keys={keys} hash={state_hash}")?;
        f.write_str(&redis_fields(*redis))
    }
}

fn print(output: &mut dyn Write, verified: &Verified, snapshots: &[Checked]) -> io::Result<()> {
    let Verified { identity, formation, hard_state, incarnation, log, damage, .. } = verified;
    write!(output, "node={} ", identity.node.as_u64())?;
    if let Some(formation) = formation {
        write!(output, "cluster={} ", formation.cluster)?;
    }
    if let Some(hard_state) = hard_state {
        write!(output, "term={} ", hard_state.term)?;
        if let Some(floor) = hard_state.floor {
            write!(output, "lacks_up_to={floor} ")?;
        }
    }
    writeln!(output, "starts={}", incarnation.0)?;
    let VerifiedLog { segments, size_bytes, entries, last, torn: _ } = log;
    writeln!(output, "log segments={segments} bytes={size_bytes} entries={entries} last={last}")?;
    snapshots.iter().try_for_each(|snapshot| writeln!(output, "{snapshot}"))?;
    for Corruption { path, offset, what } in damage {
        let (path, what) = (Quoted(path.as_bytes()), Quoted(what.as_bytes()));
        writeln!(output, "damage path={path} byte={offset} what={what}")?;
    }
    let is_sound = damage.is_empty() && hard_state.is_none_or(|hard_state| hard_state.floor.is_none());
    writeln!(output, "sound={is_sound} damages={}", damage.len())
}
