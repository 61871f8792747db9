//! Paths that may not have passed through a shell: those in files, in variables, and in `--flag=VALUE`.

use std::path::PathBuf;

/// A path that begins with `~`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "only a shell expands ~; write the full path. If your files are in a folder that is really named so, where releases before \
     0.2.0 put them, write ./{}",
    .0.display()
)]
pub struct TildeError(PathBuf);

/// Refuses a path that begins with `~`. Taken literally, it would name another folder in each working directory.
///
/// Expanding it would be no safer: the home directory differs between a service, `sudo` and a terminal, and a node that misses
/// its data starts empty.
///
/// # Errors
/// If it begins with `~`.
pub fn refuse_tilde(path: PathBuf) -> Result<PathBuf, TildeError> {
    if path.as_os_str().as_encoded_bytes().starts_with(b"~") { Err(TildeError(path)) } else { Ok(path) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_leading_tilde_is_refused_and_the_error_names_the_literal_form() {
        for path in ["~", "~/raftd", "~alice/raftd"] {
            assert!(refuse_tilde(path.into()).is_err_and(|error| error.to_string().ends_with(&format!("./{path}"))));
        }
        for path in ["./~/raftd", "/srv/~", "raftd.toml~", "-"] {
            assert_eq!(refuse_tilde(path.into()), Ok(path.into()));
        }
    }
}
