//! What the profiles save in build time costs the tests and the simulator no check.

use std::fs;
use std::path::Path;

use raftd_local::cargo::workspace_root;
use raftd_tests::workspace::{packages, sources};

fn manifest() -> toml::Table {
    fs::read_to_string(workspace_root().join("Cargo.toml")).unwrap().parse().unwrap()
}

/// With debug assertions, the standard library also checks the preconditions of unsafe calls.
fn needs_debug_assertions(source: &Path) -> bool {
    let text = fs::read_to_string(source).unwrap();
    let signs = ["debug_assert!", "debug_assert_", "debug_assertions", "unsafe {"];
    signs.iter().any(|sign| text.contains(sign))
}

#[test]
fn crates_with_debug_assertions_or_unsafe_code_are_tested_with_debug_assertions() {
    let manifest = manifest();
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

/// The profile's own panic strategy, or the one that it inherits.
fn panic_strategy<'a>(profiles: &'a toml::Value, name: &str) -> &'a str {
    let profile = &profiles[name];
    if let Some(own) = profile.get("panic") {
        return own.as_str().unwrap();
    }
    let parent = profile.get("inherits").unwrap_or_else(|| panic!("set `panic` or `inherits` in {name}"));
    panic_strategy(profiles, parent.as_str().unwrap())
}

/// `cargo test` always unwinds, but the gate builds the simulator with `cargo build`, which follows the profile.
#[test]
fn the_simulator_can_catch_a_panic_and_name_its_seed() {
    let profiles = &manifest()["profile"];
    for name in ["test", "sim", "mutants"] {
        assert_eq!(panic_strategy(profiles, name), "unwind", "{name}");
    }
}
