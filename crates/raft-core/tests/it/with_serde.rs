//! The feature `serde`. Users store what it writes, so its names and their order are a format.

use raft_core::{Configuration, Message, NodeId, Restored, Snapshot, Write};
use serde::Serialize;
use serde::de::DeserializeOwned;

const MEMBERS: &str = r#"{"members":{"1":[{"disk":7,"address":"a:1"},"Voter"]},"read_lease":null,"feature_level":2}"#;

/// Also in a format that does not describe itself.
fn assert_survives<T: Serialize + DeserializeOwned>(json: &str) {
    let value: T = serde_json::from_str(json).unwrap();
    let copy: T = postcard::from_bytes(&postcard::to_vec(&value).unwrap()).unwrap();

    assert_eq!(serde_json::to_string(&copy).unwrap(), json);
}

#[test]
fn what_a_driver_sends_and_stores_keeps_its_format() {
    let at = r#"{"term":3,"index":4}"#;
    let payloads = [r#""Noop""#, r#"{"Command":[0,255]}"#, &format!(r#"{{"Configuration":{MEMBERS}}}"#)];
    let entries = payloads.map(|payload| format!(r#"{{"position":{at},"stamp":5,"payload":{payload}}}"#)).join(",");
    let hard_state = r#"{"term":3,"voted_for":1,"floor":null}"#;

    assert_survives::<Message>(&format!(
        r#"{{"term":3,"body":{{"AppendEntries":{{"prev":{at},"entries":[{entries}],"commit":2}}}}}}"#
    ));
    assert_survives::<Snapshot>(&format!(
        r#"{{"last":{at},"stamp":5,"configuration":{MEMBERS},"configuration_index":1}}"#
    ));
    assert_survives::<Write>(&format!(
        r#"{{"number":1,"hard_state":{hard_state},"restart_after":{at},"truncate_from":4,"entries":[{entries}]}}"#
    ));
    assert_survives::<Restored>(&format!(
        r#"{{"hard_state":{hard_state},"initial":{MEMBERS},"snapshot":null,"base":{at},"entries":[{entries}],"rest":null}}"#
    ));
    assert_survives::<Configuration>(&serde_json::to_string(&Configuration::default()).unwrap());
}

#[test]
fn no_invalid_value_is_decoded() {
    let error = serde_json::from_str::<Configuration>(&MEMBERS.replace("Voter", "Incoming")).unwrap_err();

    assert!(error.to_string().contains("without voters"), "{error}");
    assert!(serde_json::from_str::<NodeId>("0").is_err());
}

#[test]
fn the_example_with_its_own_transport_commits() {
    crate::example_own_transport::main().unwrap();
}
