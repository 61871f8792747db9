//! The manual's pages for emergencies, played on a secured cluster whose services run as an ordinary user.
//!
//! `servers.sh` provides the machines. `emergencies.sh` causes each accident, plays the page, and checks the result.

use std::process::Command;

use raftd_local::cargo::workspace_root;
use raftd_local::skips::{OTHER_USERS, has_or_skips, skip};
use raftd_tests::programs::{output_of, programs};

/// No mount, port or process of the command outlives it, even if it hangs.
fn isolated() -> Command {
    let mut command = Command::new("timeout");
    command.args(["--signal=KILL", "10m", "unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc"]);
    command.env_clear().env("PATH", std::env::var_os("PATH").unwrap());
    command
}

#[test]
fn every_page_for_an_emergency_works_to_the_letter() {
    if !["unshare", "mount", "ip", "openssl"].into_iter().all(has_or_skips) {
        return;
    }
    let probe =
        isolated().args(["setpriv", "--reuid=7001", "--regid=7001", "--clear-groups", "true"]).output().unwrap();
    if !probe.status.success() {
        return skip(OTHER_USERS, String::from_utf8_lossy(&probe.stderr));
    }

    // The services' user may be unable to enter the build's folder.
    let site = tempfile::tempdir_in("/tmp").unwrap();
    let mut drill = isolated();
    drill.args(["bash", "tests/e2e/slow/drill/emergencies.sh"]).current_dir(workspace_root());
    drill.env("SITE", site.path()).env("PROGRAMS", programs().raftd.parent().unwrap());

    let output = output_of(&mut drill);
    assert!(output.ends_with("passed\n"), "{output}");
}
