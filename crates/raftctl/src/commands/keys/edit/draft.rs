//! The file that an editor works on. It outlasts this process, unless it is removed.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;

use bytes::Bytes;

use crate::commands::keys::kv::read_value;
use crate::commands::keys::range::is_separator;
use crate::error::CommandError;
use crate::source::Source;
use crate::state_folder::state_folder;
use crate::words::quote;

const MAX_NAME_BYTES: usize = 40;

/// The status of a shell that has not found a program.
const NOT_FOUND: i32 = 127;

pub(super) struct Draft {
    /// Only its owner may enter it, which also covers the editor's own copies of a secret.
    folder: PathBuf,
    path: PathBuf,
}

impl Draft {
    pub(super) fn create(key: &[u8], text: &[u8], is_json: bool) -> Result<Self, CommandError> {
        let parent = state_folder().unwrap_or_else(std::env::temp_dir);
        let create = || {
            let private = Permissions::from_mode(0o700);
            let folder = tempfile::Builder::new().prefix("draft-").permissions(private).tempdir_in(&parent)?;
            let path = folder.path().join(file_name(key, is_json));
            fs::write(&path, text).map(|()| Self { folder: folder.keep(), path })
        };

        create().map_err(|error| {
            CommandError::usage(format!("cannot create a draft in {}: {error}; set XDG_STATE_HOME", parent.display()))
        })
    }

    pub(super) fn quoted_path(&self) -> String {
        quote(self.path.as_os_str().as_bytes())
    }

    /// A shell runs it, because the variable may hold arguments.
    pub(super) fn run_editor(&self) -> Result<(), CommandError> {
        let named = ["VISUAL", "EDITOR"].into_iter().filter_map(std::env::var_os).find(|editor| !editor.is_empty());
        let mut script = named.unwrap_or_else(|| "vi".into());
        script.push(r#" "$1""#);

        // Standard output may be a file of answers.
        let ran = Command::new("sh").arg("-c").arg(script).arg("sh").arg(&self.path).stdout(io::stderr()).status();
        let reason = match ran {
            Ok(status) if status.success() => return Ok(()),
            Ok(status) if status.code() == Some(NOT_FOUND) => "there is no editor; name one in EDITOR".to_owned(),
            Ok(status) => format!("the editor has ended with {status}"),
            Err(error) => format!("the editor cannot be started: {error}"),
        };
        Err(CommandError::usage(format!("nothing was written, since {reason}")))
    }

    pub(super) async fn read(&self) -> Result<Bytes, CommandError> {
        read_value(Source::File(self.path.clone())).await
    }

    pub(super) fn remove(self) {
        // What is left does no harm.
        let _ = fs::remove_dir_all(self.folder);
    }
}

/// Editors show the name, and choose their colours by its end.
fn file_name(key: &[u8], is_json: bool) -> String {
    let part = key.rsplit(is_separator).next().unwrap_or_default();
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"._-".contains(byte);
    let name: String = part.iter().copied().filter(is_plain).take(MAX_NAME_BYTES).map(char::from).collect();

    let name = Some(name.trim_start_matches('.')).filter(|name| !name.is_empty()).unwrap_or("value");
    if is_json { format!("{}.json", name.trim_end_matches(".json")) } else { name.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_key_gives_a_plain_name() {
        assert_eq!([file_name(b"app/dev", true), file_name(b"a/b.json", true)], ["dev.json", "b.json"]);
        assert_eq!([file_name(b"../..", false), file_name(b"a:$(b) \xff.yml", false)], ["value", "b.yml"]);
    }
}
