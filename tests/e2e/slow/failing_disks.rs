//! Real file systems that fail: a small share of `cargo xtask disks`.

use raftd_local::skips::skip;
use raftd_tests::disks::{Report, Skipped, flips, fsync_errors, power_cuts, with_own_mounts};

fn show(outcome: Result<Report, Skipped>) {
    match outcome {
        Ok(report) => eprint!("{report}"),
        Err(skipped) => skip(skipped.need, &skipped),
    }
}

#[test]
fn power_failures_lose_no_acknowledged_write() {
    let this =
        ["--exact", "failing_disks::power_failures_lose_no_acknowledged_write", "--nocapture"].map(str::to_owned);
    match with_own_mounts(&this) {
        Ok(Some(status)) => assert!(status.success(), "the run with its own mounts failed: {status}"),
        Ok(None) => show(power_cuts(4, 1)),
        Err(skipped) => show(Err(skipped)),
    }
}

#[test]
fn flipped_bits_on_one_node_at_a_time_lose_no_acknowledged_write() {
    show(Ok(flips(20, 1)));
}

#[test]
fn a_server_whose_fdatasync_fails_stops_at_once_and_the_others_continue() {
    show(fsync_errors(1, 1));
}
