//! The cluster of the playground: real servers on the test cluster of `raft-node`, driven by the actions in a link.
//!
//! Equal actions give equal events. It makes no difference how a wait is divided, or how often a [`Report`] is taken.
//!
//! A model of Raft in JavaScript would be a second implementation, and would show nothing about this one. A cluster cannot be
//! copied, so the page goes back in time by running the actions again.
//!
//! | file | decides |
//! |---|---|
//! | `action` | how actions are written |
//! | `experiment` | what each action does |
//! | `schedule` | when disks and timers take their turns |
//! | `network` | when a message arrives, or whether it is lost |
//! | `clients` | requests and their outcomes |
//! | `servers` | what runs on a server |
//! | `report` | what the page learns |
//! | `exports` | how the page calls this crate |

mod action;
mod clients;
mod experiment;
#[cfg(target_family = "wasm")]
mod exports;
mod network;
mod report;
mod schedule;
mod servers;
#[cfg(test)]
mod tests;

pub use experiment::Experiment;
pub use report::Report;
