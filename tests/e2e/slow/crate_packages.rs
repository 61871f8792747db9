//! `cargo xtask package` turns the crates into packages for a registry.

use std::process::Command;

use raftd_tests::programs::xtask;

/// Packages need versions beside paths, licences, and free names.
#[test]
fn the_crates_can_be_packaged() {
    let packaged = Command::new(xtask()).args(["package", "--only", "crates"]).output().unwrap();
    let log = String::from_utf8_lossy(&packaged.stderr);
    assert!(packaged.status.success(), "{log}");
    for name in ["raftd-core", "raftd-client", "raftctl"] {
        assert!(log.contains(&format!("Packaging {name} v")), "{log}");
    }
}
