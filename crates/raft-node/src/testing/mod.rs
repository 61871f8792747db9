//! Tests a state machine in a simulated cluster.
//!
//! ```
//! use raft_node::{App, Committed, Typed, testing};
//!
//! #[derive(Default, serde::Serialize, serde::Deserialize)]
//! struct Sum(u64);
//!
//! impl App for Sum {
//!     type Command = u8;
//!     type Reply = u64;
//!
//!     fn apply(&mut self, number: u8, _: Committed) -> u64 {
//!         self.0 += u64::from(number);
//!         self.0
//!     }
//! }
//!
//! let new_command = |random: u64| Typed::<Sum>::encode(&(random as u8)).unwrap();
//! testing::check(0..3, |_| Typed::new(Sum::default()), new_command).unwrap();
//! ```
//!
//! The nodes run the code of real ones, on one thread, with disks, links and a clock in memory. The seed decides everything but what
//! the machine itself does, and a minute of the cluster takes a fraction of a second. [`check`] draws the faults, and with a
//! [`Cluster`] you choose them.
//!
//! # What is checked
//! - Two machines that get the same commands give the same replies and reach the same state.
//! - So does a machine that is restored from a snapshot, also if commands were applied while that was written.
//! - After a power failure, a [`DurableMachine`](crate::DurableMachine) has the state that its mark names, and all that it has synced.
//! - No node fails or panics, no acknowledged command is lost, and all nodes end with the same state.
//! - No node raises a false alarm: it refuses, repairs or rejects only in a run that has the fault for it.
//! - After the faults, every node reports that it is healthy, and serves commands.
//!
//! States are compared by their `state_hash`. Without one, their snapshots or exports must be equal byte for byte. The states
//! and replies of an [`App`](crate::App) are compared as values: the order counts in a `Vec` or a `VecDeque`, but not in a map or a set.
//!
//! [`check_upgrade`] compares two versions of an app.

mod alarms;
mod chaos;
mod cluster;
mod host;
mod observer;
mod offline_machine;
mod oracle;
mod recording;
pub mod rig;
mod upgrade;
mod violation;

pub use self::chaos::{Coverage, check};
pub use self::cluster::Cluster;
pub use self::host::{File, Host};
pub use self::upgrade::check_upgrade;
pub use self::violation::{Violation, ViolationKind};
