//! The profiles of the tests and the simulator switch debug assertions off only where that loses no check.

use std::fs;
use std::path::Path;

use raftd_local::cargo::workspace_root;
use raftd_tests::workspace::{packages, sources};

/// With debug assertions, the standard library also checks the preconditions of unsafe calls.
fn needs_debug_assertions(source: &Path) -> bool {
    let text = fs::read_to_string(source).unwrap();
    let signs = ["debug_assert!", "debug_assert_", "debug_assertions", "unsafe {"];
    signs.iter().any(|sign| text.contains(sign))
}

#[test]
fn crates_with_debug_assertions_or_unsafe_code_are_tested_with_debug_assertions() {
    let manifest: toml::Table = fs::read_to_string(workspace_root().join("Cargo.toml")).unwrap().parse().unwrap();
    let mut in_need = packages();
    in_need
        .retain(|package| sources(package.manifest.parent().unwrap()).iter().any(|path| needs_debug_assertions(path)));
    assert!(in_need.iter().any(|package| package.name == "raft-core"));

    for name in ["test", "sim"] {
        let profile = &manifest["profile"][name];
        for package in &in_need {
            let exception = profile["package"].get(&package.name).and_then(|own| own.get("debug-assertions"));
            let setting = exception.unwrap_or(&profile["debug-assertions"]);
            assert_eq!(setting.as_bool(), Some(true), "switch debug assertions on for {} in {name}", package.name);
        }
    }
}
