//! Runs the scripts in `tests/scripts/`, one test per folder.
//!
//! `UPDATE_GOLDENFILES=1 cargo test -p raft-core` records their output; review the diff.

use std::path::{Path, PathBuf};

use crate::script::Script;

fn run_folder(folder: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts").join(folder);
    let mut scripts: Vec<PathBuf> = folder.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    scripts.sort();
    assert!(!scripts.is_empty(), "{} holds no script", folder.display());
    let failed: Vec<&PathBuf> = scripts
        .iter()
        .filter(|path| {
            let run = || goldenscript::run(&mut Script::default(), path).unwrap();
            std::panic::catch_unwind(run).is_err()
        })
        .collect();
    assert!(failed.is_empty(), "{failed:#?} failed, see above");
}

macro_rules! folders {
    ($($folder:ident),*) => {$(
        #[test]
        fn $folder() {
            run_folder(stringify!($folder));
        }
    )*};
}

folders!(
    disk_health,
    durability,
    election,
    flow,
    lease,
    level,
    link_health,
    membership,
    misbehaviour,
    paper,
    reads,
    recovery,
    replication,
    snapshot,
    transfer
);
