//! Who owns a new data directory. Operators restore as root, but the server runs as a user of its own.

use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::{MetadataExt, lchown};
use std::path::{Path, PathBuf};

const ROOT: u32 = 0;

/// The server's user, and the directories that it must be able to enter.
pub(super) struct Ownership {
    /// Of a file or directory that belongs to that user.
    model: Metadata,
    directory: PathBuf,
    missing_parents: Vec<PathBuf>,
}

impl Ownership {
    /// Looks for a user other than root who owns the directory, the configuration file or the nearest parent, in this order.
    /// Call it before the directory is created.
    pub(super) fn find(directory: &Path, config: Option<&Path>) -> Option<Self> {
        let directory = fs::canonicalize(directory).or_else(|_| std::path::absolute(directory)).ok()?;
        let nearest = directory.ancestors().find(|path| path.exists());
        let candidates = [Some(directory.as_path()), config, nearest].into_iter().flatten();
        let model = candidates.filter_map(|path| path.metadata().ok()).find(|found| found.uid() != ROOT)?;

        let parents = directory.ancestors().skip(1);
        let missing_parents = parents.take_while(|path| !path.exists()).map(Path::to_owned).collect();
        Some(Self { model, directory, missing_parents })
    }

    /// Gives that user what root has created.
    pub(super) fn apply(&self) -> io::Result<()> {
        if !has_files_of_root(&self.directory) {
            return Ok(());
        }

        let files = files_in(&self.directory)?;
        for path in files.iter().chain([&self.directory]).chain(&self.missing_parents) {
            lchown(path, Some(self.model.uid()), Some(self.model.gid()))?;
            File::open(path)?.sync_all()?;
        }
        Ok(())
    }
}

pub(super) fn has_files_of_root(directory: &Path) -> bool {
    let is_of_root = |path: &PathBuf| path.metadata().is_ok_and(|found| found.uid() == ROOT);
    files_in(directory).is_ok_and(|files| files.iter().any(is_of_root))
}

/// A data directory has no folders of its own, and `lost+found` must stay with root.
fn files_in(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in directory.read_dir()? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            files.push(entry.path());
        }
    }
    Ok(files)
}
