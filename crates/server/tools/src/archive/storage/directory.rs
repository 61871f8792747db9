//! Objects as files, which only their owner may read.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use super::{Listed, Storage, UNFINISHED};
use crate::offline::backup_file::{folder_of, sync_folder};

pub(super) struct Directory(pub(super) PathBuf);

impl Storage for Directory {
    fn create_folder(&self, folder: &str) -> io::Result<()> {
        create_durably(&self.0.join(folder))
    }

    fn put(&self, name: &str, object: &[u8]) -> io::Result<()> {
        let path = self.0.join(name);
        let folder = folder_of(&path);
        let Some(mut file) = if_found(tempfile::Builder::new().suffix(UNFINISHED).tempfile_in(folder))? else {
            return Err(io::Error::other(
                "its folders have vanished; mount their volume again, or restart the archiver to begin a new archive",
            ));
        };
        file.write_all(object)?;
        file.as_file().sync_all()?;
        file.persist(&path)?;
        sync_folder(folder)
    }

    fn get(&self, name: &str, max_bytes: u64) -> io::Result<Vec<u8>> {
        let mut object = Vec::new();
        File::open(self.0.join(name))?.take(max_bytes).read_to_end(&mut object)?;
        Ok(object)
    }

    fn delete(&self, names: Vec<String>) -> io::Result<()> {
        names.iter().try_for_each(|name| if_found(fs::remove_file(self.0.join(name))).map(drop))
    }

    fn folders(&self) -> io::Result<Vec<String>> {
        fs::read_dir(&self.0)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    fn list(&self, folder: &str, visit: &mut dyn FnMut(Listed<'_>)) -> io::Result<()> {
        for entry in if_found(fs::read_dir(self.0.join(folder)))?.into_iter().flatten() {
            let entry = entry?;
            if let Some(metadata) = if_found(fs::metadata(entry.path()))?.filter(fs::Metadata::is_file) {
                let name = entry.file_name();
                visit(Listed {
                    name: &name.to_string_lossy(),
                    size_bytes: metadata.len(),
                    written_at: metadata.modified()?.into(),
                });
            }
        }
        Ok(())
    }
}

fn create_durably(folder: &Path) -> io::Result<()> {
    if folder.try_exists()? || folder == Path::new(".") {
        return Ok(());
    }
    create_durably(folder_of(folder))?;
    // Another archiver may be creating it too.
    DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    sync_folder(folder_of(folder))
}

fn if_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
