//! Failing fdatasyncs: the server stops at once and names the file, and the others continue.

use std::path::Path;

use raftd_local::skips::PTRACE;

use super::trial::Trial;
use super::{Report, Skipped, tool};
use crate::Started;

/// The first fdatasync that may fail, counted for each thread. Those before it belong to the startup.
const FIRST: u64 = 20;
/// How many fdatasyncs after that may fail.
const SPREAD: u64 = 400;
/// Writes that must be acknowledged without the server.
const WRITES_WITHOUT: u64 = 100;

/// Makes one fdatasync fail, of one node after another.
///
/// # Errors
/// If strace is not installed, or not allowed to trace.
///
/// # Panics
/// If a server continues after it, does not report it or retries; or if an acknowledged write is lost.
pub fn fsync_errors(errors: u64, seed: u64) -> Result<Report, Skipped> {
    tool(PTRACE, "strace", ["-D", "-f", "-o", "/dev/null", "-e", "inject=fdatasync:error=EIO:when=1", "true"])?;
    let mut trial = Trial::start(Trial::cluster(), seed);
    for _ in 0..errors {
        let (victim, when) = (trial.any_node(), FIRST + trial.below(SPREAD));
        let trace = trial.cluster.folder().join("trace");
        let inject = format!("inject=fdatasync:error=EIO:when={when}");
        let file = trace.display().to_string();
        let node = trial.cluster.node(victim);
        node.kill();
        let logged_before = node.log_text().len();
        // With -D the server stays our child.
        node.run_under(&["strace", "-D", "-f", "-o", &file, "-e", "trace=fdatasync,pwrite64", "-e", &inject]);
        let status = match node.try_start() {
            Started::Ready => node.wait(),
            Started::Ended(status) => status,
        };
        let log = node.log_text().split_off(logged_before);
        let data = node.data().display().to_string();
        let names_it = log.lines().any(|line| line.contains(&data) && line.contains("Input/output error"));
        assert!(status.code() == Some(1) && names_it, "node {victim} ended with {status} and logged\n{log}");
        check_that_nothing_follows(&trace);
        trial.load.wait_for(WRITES_WITHOUT);
        let node = trial.cluster.node(victim);
        node.run_under(&[]);
        node.start();
        trial.wait_until_recovered();
        trial.load.check();
    }
    let (writes, _) = trial.finish();
    Ok(Report(vec![
        (errors, "failed fdatasyncs; each server stopped with exit status 1 and named the file"),
        (writes, "acknowledged writes, none rejected, lost or applied twice"),
    ]))
}

/// The thread whose fdatasync failed must not write or sync again: the on-disk state is unknown.
fn check_that_nothing_follows(trace: &Path) {
    let text = std::fs::read_to_string(trace).expect("strace has written it");
    let mut lines = text.lines().skip_while(|line| !line.contains("(INJECTED)"));
    let failed = lines.next().unwrap_or_else(|| panic!("no fdatasync failed:\n{text}"));
    let thread = failed.split(' ').next().expect("a line has a first word");
    let next = lines.find(|line| line.starts_with(thread) && line.contains('('));
    assert_eq!(next, None, "after {failed}");
}
