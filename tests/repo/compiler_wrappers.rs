//! The scripts through which the gate runs the compiler lose no check.

use std::fs;
use std::process::Command;

use raftd_local::cargo::{cargo, workspace_root};
use raftd_local::skips::skip;
use tempfile::TempDir;

fn cargo_in(folder: &TempDir, wrapper: &str, action: &str) -> Command {
    let mut command = cargo();
    command.args([action, "--target-dir", "target"]).current_dir(folder);
    command.env("RUSTC_WORKSPACE_WRAPPER", workspace_root().join(wrapper));
    command
}

/// Optimises and runs a program that is named as the simulator is. It must end with `error`.
#[track_caller]
fn assert_fails_optimised(profile: &str, body: &str, error: &str) {
    let folder = tempfile::tempdir().unwrap();
    let manifest = format!("[package]\nname = 'sim'\nedition = '2024'\n[workspace]\n[profile.dev]\n{profile}");
    fs::write(folder.path().join("Cargo.toml"), manifest).unwrap();
    fs::create_dir(folder.path().join("src")).unwrap();
    fs::write(folder.path().join("src/main.rs"), format!("fn main() {{ {body} }}")).unwrap();

    assert_fails(&mut cargo_in(&folder, ".ci/optimise", "run"), error);
}

#[test]
fn optimised_crates_keep_their_debug_assertions() {
    for profile in ["opt-level = 0", "opt-level = 2"] {
        assert_fails_optimised(profile, "debug_assert!(false)", "assertion failed");
    }
}

#[test]
fn optimised_crates_keep_their_overflow_checks() {
    for (level, assertions) in [(0, false), (0, true), (1, false), (2, true)] {
        let profile = format!("opt-level = {level}\ndebug-assertions = {assertions}");
        assert_fails_optimised(&profile, "_ = std::hint::black_box(u8::MAX) + 1", "attempt to add with overflow");
    }
}

/// Creates a package whose other targets use its library, with `flaw` at the top of one file.
fn package_with(flaw: &str, flawed_file: &str) -> TempDir {
    let files = [
        ("Cargo.toml", "[package]\nname = 'linted'\nedition = '2024'\n[workspace]"),
        ("build.rs", "fn main() {}"),
        ("src/lib.rs", "pub fn run() {}"),
        ("src/main.rs", "fn main() { linted::run(); }"),
        ("tests/it.rs", "#[test] fn it() { linted::run(); }"),
        ("examples/shown.rs", "fn main() { linted::run(); }"),
        ("benches/timed.rs", "#[test] fn timed() { linted::run(); }"),
    ];
    let folder = tempfile::tempdir().unwrap();
    for (file, text) in files {
        let path = folder.path().join(file);
        let top = if file == flawed_file { flaw } else { "" };
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, format!("{top}\n{text}")).unwrap();
    }
    folder
}

#[track_caller]
fn assert_fails(command: &mut Command, error: &str) {
    let output = command.output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success(), "{errors}");
    assert!(errors.contains(error), "{errors}");
}

fn has_clippy_or_skips() -> bool {
    // Rustup puts the program on the path even without Clippy.
    let version = Command::new("clippy-driver").arg("--version").output();
    let is_installed = version.is_ok_and(|output| output.status.success());
    if !is_installed {
        skip("clippy-driver", "Clippy is not installed");
    }
    is_installed
}

#[test]
fn a_warning_of_clippy_is_an_error() {
    if !has_clippy_or_skips() {
        return;
    }
    for file in ["build.rs", "src/lib.rs", "src/main.rs", "tests/it.rs", "examples/shown.rs", "benches/timed.rs"] {
        let package = package_with("fn _flawed() { return; }", file);
        let mut lint = cargo_in(&package, ".ci/lint", "build");
        assert_fails(lint.arg("--all-targets"), "needless_return");
    }
}

#[test]
fn a_warning_of_rustdoc_is_an_error() {
    if !has_clippy_or_skips() {
        return;
    }
    for file in ["src/lib.rs", "src/main.rs"] {
        let package = package_with("/// [`Missing`]", file);
        let mut lint = cargo_in(&package, ".ci/lint", "build");
        lint.env("LINT_DOCS", "1");
        assert_fails(&mut lint, "unresolved link");
        // Clippy has passed, and what it has left behind must not count as a success.
        assert_fails(&mut lint, "unresolved link");
    }
}

#[test]
fn a_library_that_has_passed_without_rustdoc_is_documented_later() {
    if !has_clippy_or_skips() {
        return;
    }
    let package = package_with("/// [`Missing`]", "src/lib.rs");
    let mut lint = cargo_in(&package, ".ci/lint", "build");
    let without_docs = lint.env_remove("LINT_DOCS").output().unwrap();
    assert!(without_docs.status.success(), "{without_docs:?}");

    assert_fails(lint.env("LINT_DOCS", "1"), "unresolved link");
}
