//! `cargo xtask package` turns the crates into packages for a registry.

use std::process::Command;

use raftd_local::cargo::{cargo, target_directory, workspace_root};
use raftd_tests::programs::{output_of, xtask};

const REPOSITORY: &str = "https://example.org/raftd";

/// Packages need versions beside paths, licences, and free names.
#[test]
fn the_crates_can_be_packaged() {
    let packaged =
        Command::new(xtask()).args(["package", "--only", "crates", "--repository", REPOSITORY]).output().unwrap();
    let log = String::from_utf8_lossy(&packaged.stderr);
    assert!(packaged.status.success(), "{log}");
    for name in ["raftd-core", "raftd-client", "raftctl"] {
        assert!(log.contains(&format!("Packaging {name} v")), "{log}");
    }

    let package = target_directory().unwrap().join(format!("package/raftd-node-{}.crate", env!("CARGO_PKG_VERSION")));
    let file = |name| output_of(Command::new("tar").arg("-xOf").arg(&package).args(["--wildcards", name]));
    assert!(file("*/Cargo.toml").contains(&format!("repository = \"{REPOSITORY}\"")));

    let readme = file("*/README.md");
    assert!(readme.contains(&format!("]({REPOSITORY}/blob/HEAD/docs/guide/embedding.md)")) && !readme.contains("](.."));
}

/// With the manifest of its README, and so with only the features that it names.
#[test]
fn a_copy_of_the_small_database_compiles_outside_the_workspace() {
    let original = workspace_root().join("crates/mini-raftd");
    let readme = std::fs::read_to_string(original.join("README.md")).unwrap();
    let (_, rest) = readme.split_once("```toml\n").unwrap();
    let (manifest, _) = rest.split_once("```").unwrap();

    let outside = tempfile::tempdir().unwrap();
    let copy = outside.path().join("my-database");
    std::os::unix::fs::symlink(workspace_root(), outside.path().join("raftd")).unwrap();
    std::fs::create_dir(&copy).unwrap();
    std::fs::write(copy.join("Cargo.toml"), manifest).unwrap();
    // With the workspace's versions, nothing must be downloaded.
    output_of(
        Command::new("cp").arg("-r").args([original.join("src"), workspace_root().join("Cargo.lock")]).arg(&copy),
    );

    let log = output_of(cargo().current_dir(&copy).args(["check", "--offline", "--target-dir", "target"]));
    assert!(!log.contains("warning"), "{log}");
}
