//! Where the history of the REPL and the drafts of `edit` are kept.

use std::path::PathBuf;

/// Returns `$XDG_STATE_HOME/raftctl`, by default `~/.local/state/raftctl`, and creates it.
pub(crate) fn state_folder() -> Option<PathBuf> {
    let absolute = |name: &str| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let state = absolute("XDG_STATE_HOME").or_else(|| Some(absolute("HOME")?.join(".local/state")))?;

    let folder = state.join("raftctl");
    std::fs::create_dir_all(&folder).ok()?;
    Some(folder)
}
