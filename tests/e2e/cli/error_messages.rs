//! Errors and warnings name what the operator has configured, and a cure that works.

use raftd_tests::http::post;
use raftd_tests::{Cluster, Started};

use crate::security::users::secured;

#[test]
fn an_error_of_the_gateway_names_the_address_of_the_node() {
    let mut cluster = Cluster::new(1, &[]);
    let list = cluster.list().to_owned();
    let node = cluster.node(1);
    // The port is not even known from the configuration.
    node.set_flags(&["--listen", "127.0.0.1:0", "--cluster", &list]);
    node.start();
    let address = node.address().to_owned();
    // This succeeds once the gateway is connected to the node.
    let read = |body| post(&address, "/view/read", &[], body).unwrap();
    assert_eq!(read(r#"{"key":"a","timeout_ms":30000}"#).0, 200);
    let Some(_stalled) = node.stall_event_loop() else { return };
    let (status, error) = read(r#"{"key":"a","timeout_ms":300}"#);
    assert!(status != 200 && error.contains(&address), "{status}: {error}");
}

#[test]
fn a_node_with_an_initial_root_password_does_not_claim_to_be_open() {
    let log = secured(1).node(1).log_text();
    assert!(log.contains("traffic is unencrypted") && !log.contains("anyone"), "{log}");
}

/// A package creates the data directory before the first start, which leads to another check.
#[test]
fn a_new_node_with_a_copied_configuration_is_told_to_join() {
    let mut cluster = Cluster::start(1);
    let (list, address) = (cluster.list().to_owned(), cluster.address(4));
    let node = cluster.add_node(4, &["--listen", &address, "--cluster", &list]);
    for attempt in 1..=2 {
        assert!(matches!(node.try_start(), Started::Ended(status) if status.code() == Some(2)));
        let log = node.log_text();
        assert_eq!(log.matches("replace --cluster with --join").count(), attempt, "{log}");
        std::fs::create_dir_all(node.data()).unwrap();
    }
    // The operator who adds it to the list learns what is left to do.
    let longer = format!("{list},4={address}");
    node.set_flags(&["--listen", &address, "--cluster", &longer]);
    node.start();
    node.wait_for_log("raftctl member add");
}

#[test]
fn nobody_is_told_to_add_a_member_in_order_to_remove_it() {
    let answer = Cluster::start(1).ctl().run(&["member", "remove", "5"]);
    assert_eq!(answer.code, 2);
    assert_eq!(answer.json()["message"], "unknown member n5; check the ID in the list of members");
}
