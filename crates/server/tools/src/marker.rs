//! The file that marks a data directory as that of raftd. To the clients of an etcd that started there, all data would be gone.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

use tracing::warn;

/// The server logs these lines too, and operators filter by this name.
const LOG_TARGET: &str = "raftd::data_dir";

/// etcd keeps its data in a folder of this name, and does not start if that is a file.
const MARKER_NAME: &str = "member";
const MARKER_TEXT: &str =
    "This directory holds the data of raftd. This file keeps etcd from starting on it with an empty store.\n";

pub(crate) fn is_in(directory: &Path) -> bool {
    directory.join(MARKER_NAME).is_file()
}

/// Keeps etcd from starting on a directory of raftd, as it would after an upgrade of its package or by kubeadm.
pub fn keep_etcd_out(directory: &Path) {
    let marker = directory.join(MARKER_NAME);
    match File::create_new(&marker) {
        // The file does its job without the text, which a full disk may not take.
        Ok(mut file) => drop(file.write_all(MARKER_TEXT.as_bytes())),
        Err(_) if marker.is_dir() => {
            warn!(target: LOG_TARGET,
                "{} holds data of etcd, which raftd does not read; move it away once you know that it is not needed",
                marker.display()
            );
        }
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
        Err(error) => {
            warn!(target: LOG_TARGET, "cannot create {}, which keeps etcd from starting on this directory: {error}", marker.display())
        }
    }
}
