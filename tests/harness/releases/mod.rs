//! Earlier releases: the programs of this tree open their data and answer as they did.
//!
//! `tests/compat/releases/VERSION/SITUATION` holds small data directories and backups as that release's servers left them, and in `answers`
//! commands with the output of its programs. The programs of this tree run the same commands on a copy and must not break what
//! users rely on ([`Output::broken_by`]). The situation `commands` begins without data and tries each command and flag.

mod archive_commands;
mod commands;
mod init_commands;
mod recorder;
mod redis_commands;
mod scenarios;
mod session;
mod transcript;
mod trouble_commands;

use std::path::{Path, PathBuf};
use std::time::Duration;

use raftd_local::cargo::workspace_root;

use crate::patience::{PATIENCE, within};
use crate::programs::Programs;

pub use commands::untried_flags;
pub use recorder::record;
pub use session::{Session, copy, run_shell};
pub use transcript::{Output, Transcript};

/// The file beside the data, with the commands and their output.
const ANSWERS: &str = "answers";

/// The folders of all releases.
fn folder() -> PathBuf {
    workspace_root().join("tests/compat/releases")
}

/// The folders with this name, of the releases that have one.
pub fn recordings(name: &str) -> Vec<PathBuf> {
    entries(&folder()).into_iter().map(|release| release.join(name)).filter(|path| path.is_dir()).collect()
}

/// The situations of all releases whose data is kept.
///
/// # Panics
/// If there are none.
pub fn situations() -> Vec<PathBuf> {
    let releases = entries(&folder()).into_iter().filter(|path| path.is_dir());
    let situations = releases.flat_map(|release| entries(&release)).filter(|path| path.join(ANSWERS).exists());
    let situations: Vec<PathBuf> = situations.collect();
    assert!(!situations.is_empty(), "{} holds data of a release", folder().display());
    situations
}

/// What a recorded command has, and what it has after a step of the changelog. Its answer must stay the same.
const UPGRADE_STEPS: [(&str, &str); 1] = [("6KiB --max-feature-level 5", "6KiB --max-feature-level 7")];

/// Reads that name the oldest revision. A release may have stopped with a compaction due, which the node then makes in the
/// background, so they are repeated until that is done.
const AFTER_COMPACTION: [&str; 2] = ["raftctl get color --rev 1", "as root get shared --rev 1"];

/// Runs the recorded commands of `situation` with `programs`.
///
/// # Panics
/// If they break something that users of the release rely on.
pub fn check(programs: &Programs, situation: &Path) {
    let mut session = Session::of_copy(programs, situation);
    // It stops at the first difference: most of the later ones follow from it, and without a server every command times out.
    for (command, recorded) in answers(situation).0 {
        let command = UPGRADE_STEPS.iter().fold(command, |command, (then, now)| command.replace(then, now));
        let patience = if AFTER_COMPACTION.contains(&command.as_str()) { PATIENCE } else { Duration::ZERO };

        let compare = || recorded.broken_by(&session.output_of(&command));
        if let Err(Some(difference)) = within(patience, compare, Option::is_none) {
            panic!("{}: this answer has changed:\n$ {command}\n{difference}", situation.display());
        }
    }
}

/// The recorded commands of a situation, with their output.
fn answers(situation: &Path) -> Transcript {
    let path = situation.join(ANSWERS);
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    Transcript::parse(&text)
}

/// The paths in a folder, sorted.
fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = folder.read_dir().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("a folder can be listed").path()).collect();
    paths.sort();
    paths
}
