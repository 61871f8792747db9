//! The Python programs of the repository pass Ruff and mypy.

use std::process::Command;

use raftd_local::cargo::workspace_root;
use raftd_local::skips::has_or_skips;
use raftd_tests::programs::output_of;

/// The arguments find their settings in `pyproject.toml`.
fn check(program: &str, arguments: &[&str]) {
    if has_or_skips(program) {
        let folder = workspace_root().join("tests/clients/redis/programs");
        let programs = [".", "../../../deploy", "../../../../docs/book"];
        assert_eq!(output_of(Command::new(program).current_dir(folder).args(arguments).args(programs)), "");
    }
}

#[test]
fn python_programs_pass_ruff() {
    check("ruff", &["check", "--quiet", "--no-cache"]);
    check("ruff", &["format", "--diff", "--quiet", "--no-cache"]);
}

#[test]
fn python_programs_pass_mypy() {
    check("mypy", &["--no-error-summary", "--cache-dir", "/dev/null"]);
}
