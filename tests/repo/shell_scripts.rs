//! The shell scripts of the repository pass ShellCheck.

use std::process::Command;

use raftd_local::cargo::workspace_root;
use raftd_local::skips::has_or_skips;
use raftd_tests::programs::output_of;
use raftd_tests::workspace::files_ending_in;

#[test]
fn shell_scripts_pass_shellcheck() {
    if !has_or_skips("shellcheck") {
        return;
    }
    let named = [".ci/run", "xtask/package/debian/postinst", "xtask/package/debian/prerm"];
    let found =
        ["crates", "docs", "tests", "xtask"].map(|folder| files_ending_in(&workspace_root().join(folder), "sh"));
    let complaints =
        output_of(Command::new("shellcheck").current_dir(workspace_root()).args(named).args(found.concat()).arg("-x"));
    assert_eq!(complaints, "");
}
