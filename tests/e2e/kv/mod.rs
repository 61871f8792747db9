//! The data model, through `raftctl`, `kv-client`, the HTTP API and the etcd API.

mod basic_commands;
mod etcd_api;
mod history;
mod http_api;
mod http_timeouts;
mod leases;
mod local_reads;
mod lock_command;
mod locks;
mod ranges;
mod transactions;
mod undo;
mod values;
mod watches;

use raftd_tests::{Answer, Ctl};
use serde_json::{Value, json};

/// The lease that tests grant as `7f`, in the form that answers have.
const LEASE: &str = "000000000000007f";

fn set(ctl: &Ctl, key: &str, value: &str) -> u64 {
    ctl.run(&["set", key, value]).done()["revision"].as_u64().expect("a revision")
}

fn failed(answer: &Answer, code: i32, error: &str) -> Value {
    let line = answer.json();
    assert_eq!((answer.code, &line["ok"], &line["error"]), (code, &json!(false), &json!(error)), "{answer:?}");
    line
}
