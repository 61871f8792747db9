//! `raftctl` knows some causes only by their words. These tests fail if a server rewords one.

#[path = "../../../crates/raftctl/src/server_texts.rs"]
mod of_raftctl;

use std::time::Duration;

use kv_store::{MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES, Refusal};
use raft_node::Failure;
use raft_node::cluster::Trouble;
use raftd_tests::Cluster;

use self::of_raftctl::{Meaning, says};

#[test]
fn each_trouble_is_recognised() {
    let long = Duration::from_secs(9);
    for (trouble, expected) in [
        (Trouble::NoLeader, Some(Meaning::NoLeader)),
        (Trouble::DiskOutdated, Some(Meaning::RolledBack)),
        (Trouble::NoState, Some(Meaning::AdvisesRecovery)),
        (Trouble::LogIncomplete, Some(Meaning::AdvisesRecovery)),
        (Trouble::Restoring, None),
        (Trouble::StatesDiffer, None),
        (Trouble::Forked, None),
        (Trouble::ClusterCopied, None),
        (Trouble::NotApplying(long), None),
        (Trouble::NotCommitting(long), None),
        (Trouble::BehindLeader(long), None),
        (Trouble::CommandsFail(long, Failure::NoLeader), None),
    ] {
        let text = trouble.to_string();
        let (_, next_step) = text.rsplit_once("; ").expect("`status` shows the cause and the next step apart");

        for (part, meaning) in
            [(&*text, Meaning::NoLeader), (&*text, Meaning::RolledBack), (next_step, Meaning::AdvisesRecovery)]
        {
            assert_eq!(says(part, meaning), expected == Some(meaning), "{meaning:?}: {text}");
        }
    }
}

#[test]
fn the_refusals_of_a_cluster_at_the_first_level_are_recognised() {
    let cluster = Cluster::start_with(1, &["--max-feature-level", "1"]);
    let ctl = cluster.ctl();

    let large = ctl.run_with_input(&["set", "k", "-"], &vec![b'x'; MAX_VALUE_BYTES + 1]).json();
    let message = large["message"].as_str().unwrap();
    let of_server = message.strip_prefix("this cluster does not support values over 1 MiB yet: ").expect(message);
    assert!(says(of_server, Meaning::LevelTooLow), "{large}");

    let operations = MAX_TRANSACTION_OPERATIONS + 1;
    let long = ctl.run(&["txn", &format!("then {}", "set a 1;".repeat(operations))]).json();
    assert!(says(long["message"].as_str().unwrap(), Meaning::TooLongForPlainForm), "{long}");

    // The store's own words, for a transaction that has reached the log.
    let refusal = Refusal::TooManyOperations { operations: operations as u64 };
    assert!(says(&refusal.to_string(), Meaning::TooLongForPlainForm), "{refusal}");
}
