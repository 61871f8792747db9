//! `cargo xtask package` turns the crates into packages for a registry.

use std::process::Command;

use raftd_local::cargo::{cargo, workspace_root};
use raftd_local::skips::has_or_skips;
use raftd_tests::programs::{folder, output_of, xtask};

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

/// Cargo refuses a compiler that is older than a manifest asks for.
#[test]
fn the_core_builds_with_the_compiler_that_its_readme_names() {
    if has_or_skips("rustc-1.88") {
        let build = folder();
        let mut command = cargo();
        command.current_dir(workspace_root()).env("RUSTC", "rustc-1.88");
        output_of(command.args(["check", "-p", "raft-core", "--target-dir"]).arg(build.path()));
    }
}
