//! Records the machines of a release in the given folder.
//!
//! `cargo xtask upgrade --record` builds this as a program of that release's `raft-node`. So its modules may use only
//! the public items and the dependencies of that crate.
#![allow(dead_code, reason = "the tests use the rest")]

mod ledger;
mod recorder;

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let folder = std::env::args_os().nth(1).expect("xtask names the folder");
    recorder::record(folder.as_ref()).await;
}
