//! A transfer takes as long as its link needs, and its bytes cross only once.

use std::time::Duration;

use raftd_hosts::Link;
use raftd_tests::Sites;
use raftd_tests::http::{request, scrape};
use raftd_tests::noise::noise;
use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use raftd_tests::sites::{ctl, endpoint, member};

/// Together they exceed the tail of the log that a node keeps after a snapshot.
const VALUES: usize = 48;
const VALUE_BYTES: usize = 250_000;

/// A chunk of a snapshot takes several default election timeouts on it.
const BRANCH_OFFICE: Link =
    Link { bits_per_second: Some(8_000_000), ..Link::with_round_trip(Duration::from_millis(10)) };

#[test]
fn a_snapshot_crosses_a_narrow_link_once() {
    Sites::run(2, |sites| {
        // A single voter stays the leader on a busy machine, so no election restarts the transfer.
        sites.start_voters(&[1], &["--snapshot-threshold", "2MiB", "--segment-size", "1MiB"]);
        let value = noise(VALUE_BYTES);
        for key in 0..VALUES {
            assert_eq!(request(&endpoint(1), "PUT", &format!("/kv/{key}"), &[], &value).unwrap().status, 200);
        }
        let first_segment = sites.node(1).data().join("log-00000000000000000001");
        // The scrape sets the pace.
        until(|| (scrape(&endpoint(1)).len(), first_segment.exists()), |(_, exists)| !exists);

        sites.hosts().set_links(&[1], &[2], BRANCH_OFFICE);
        sites.start_joining(2, &[]);
        done(&ctl(&[1]).with("--timeout", "60s"), &format!("member add {}", member(2)));
        let of_snapshot = || done(&ctl(&[1]), "status")["catching_up"]["2"]["snapshot"].take();
        let progress = until(of_snapshot, |snapshot| snapshot["stored_bytes"].as_u64() > Some(0));
        assert!(progress["size_bytes"].as_u64() > progress["stored_bytes"].as_u64(), "{progress}");
        let read_last = || {
            let installed = scrape(&endpoint(2)).remove("raftd_server_snapshots_installed_total");
            let last = request(&endpoint(2), "GET", &format!("/kv/{}?read=local", VALUES - 1), &[], b"").unwrap();
            (installed, last.body == value)
        };
        let (installed, _) = until(read_last, |(_, has_last)| *has_last);

        assert_eq!(installed, Some(1.0));
        let carried = sites.hosts().carried_bytes(1, 2) as usize;
        assert!(carried < VALUES * VALUE_BYTES * 3 / 2, "{carried} bytes have crossed the link");
    });
}
