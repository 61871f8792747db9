//! The scripts through which the gate runs the compiler lose no check.

use std::fs;
use std::process::Command;

use raftd_local::cargo::{cargo, workspace_root};
use raftd_local::skips::skip;

/// Runs cargo on a program that is named as the simulator is. Returns the errors, which it must have.
fn errors_of(wrapper: &str, action: &str, profile: &str, body: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    let manifest = format!("[package]\nname = 'sim'\nedition = '2024'\n[workspace]\n[profile.dev]\n{profile}");
    fs::write(folder.path().join("Cargo.toml"), manifest).unwrap();
    fs::create_dir(folder.path().join("src")).unwrap();
    fs::write(folder.path().join("src/main.rs"), format!("fn main() {{ {body} }}")).unwrap();

    let mut command = cargo();
    command.args([action, "--target-dir", "target"]).current_dir(&folder);
    command.env("RUSTC_WORKSPACE_WRAPPER", workspace_root().join(wrapper));
    let output = command.output().unwrap();
    assert!(!output.status.success(), "{body} passes with {profile:?}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn optimised_crates_keep_their_debug_assertions() {
    for profile in ["opt-level = 0", "opt-level = 2"] {
        let errors = errors_of(".ci/optimise", "run", profile, "debug_assert!(false)");
        assert!(errors.contains("assertion failed"), "{errors}");
    }
}

#[test]
fn optimised_crates_keep_their_overflow_checks() {
    for (level, assertions) in [(0, false), (0, true), (1, false), (2, true)] {
        let profile = format!("opt-level = {level}\ndebug-assertions = {assertions}");
        let errors = errors_of(".ci/optimise", "run", &profile, "_ = std::hint::black_box(u8::MAX) + 1");
        assert!(errors.contains("attempt to add with overflow"), "{errors}");
    }
}

#[test]
fn a_warning_of_clippy_is_an_error() {
    // Rustup puts the program on the path even without Clippy.
    let version = Command::new("clippy-driver").arg("--version").output();
    if !version.is_ok_and(|output| output.status.success()) {
        return skip("clippy-driver", "Clippy is not installed");
    }
    let errors = errors_of(".ci/lint", "check", "", "return;");
    assert!(errors.contains("needless_return"), "{errors}");
}
