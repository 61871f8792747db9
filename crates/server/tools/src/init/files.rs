//! The files of `raftd init`. Only their owner may read them, and each appears complete.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::fs::{self, DirBuilder};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use crate::error::ToolError;
use crate::offline::backup_file::{folder_of, sync_folder};

/// Files that are prepared, and not yet written.
#[derive(Default)]
pub(super) struct Files(BTreeMap<PathBuf, String>);

impl Files {
    pub(super) fn add(&mut self, path: PathBuf, text: impl Into<String>) {
        self.0.insert(path, text.into());
    }

    /// Writes all folders, or none. None of them may exist.
    pub(super) fn create(&self) -> Result<(), ToolError> {
        let mut created = Vec::new();
        let outcome = self.write(&mut created);
        if outcome.is_err() {
            for folder in created {
                let _ = fs::remove_dir_all(folder);
            }
        }
        outcome
    }

    fn write<'a>(&'a self, created: &mut Vec<&'a Path>) -> Result<(), ToolError> {
        let folders: BTreeSet<_> = self.0.keys().map(|path| folder_of(path)).collect();
        for folder in folders {
            create_folder(folder)?;
            created.push(folder);
        }
        self.replace()
    }

    /// Writes into folders that exist.
    pub(super) fn replace(&self) -> Result<(), ToolError> {
        self.0.iter().try_for_each(|(path, text)| replace(path, text))
    }
}

fn create_folder(folder: &Path) -> Result<(), ToolError> {
    let parent = folder_of(folder);
    fs::create_dir_all(parent).map_err(|error| unwritable(parent, error))?;
    match DirBuilder::new().mode(0o700).create(folder) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Err(ToolError::Usage(format!(
            "{} already exists, so nothing was written; choose another name, or use --add-node or --renew",
            folder.display()
        ))),
        created => created.and_then(|()| sync_folder(parent)).map_err(|error| unwritable(folder, error)),
    }
}

fn replace(path: &Path, text: &str) -> Result<(), ToolError> {
    let write = || {
        let mut file = NamedTempFile::new_in(folder_of(path))?;
        file.write_all(text.as_bytes())?;
        file.as_file().sync_all()?;
        file.persist(path)?;
        sync_folder(folder_of(path))
    };
    write().map_err(|error| unwritable(path, error))
}

fn unwritable(path: &Path, error: io::Error) -> ToolError {
    ToolError::failed_at(format!("cannot write {}", path.display()), error)
}

pub(super) fn read(path: &Path) -> Result<String, ToolError> {
    let bytes = fs::read(path).map_err(|error| unusable(path, error))?;

    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(&bytes);
    if is_malformed { Err(unusable(path, "it is not text; save it as UTF-8")) } else { Ok(text.into_owned()) }
}

pub(super) fn parse<T, E: Display>(path: &Path, parse: impl Fn(&str) -> Result<T, E>) -> Result<T, ToolError> {
    parse(&read(path)?).map_err(|error| unusable(path, error))
}

/// Returns the names of the folders in `parent`, which need not exist.
pub(super) fn folders_in(parent: &Path) -> Result<BTreeSet<String>, ToolError> {
    if !parent.exists() {
        return Ok(BTreeSet::new());
    }
    let entries = parent.read_dir().map_err(|error| unusable(parent, error))?;
    let folders = entries.flatten().filter(|entry| entry.path().is_dir());
    Ok(folders.filter_map(|entry| entry.file_name().into_string().ok()).collect())
}

fn unusable(path: &Path, error: impl Display) -> ToolError {
    ToolError::Usage(format!(
        "cannot use {}: {error}; name a directory that `raftd init --nodes` wrote",
        path.display()
    ))
}
