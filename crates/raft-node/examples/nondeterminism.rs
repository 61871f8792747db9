//! A test that finds a planted bug: `cargo run -p raft-node --example nondeterminism`.
//!
//! The scheduler passes any test on one node. But when several workers are equally busy, it picks the first in a `HashMap`, and that is
//! another one on each replica. With a `BTreeMap` instead, the test finds nothing.

use std::collections::HashMap;

use raft_node::testing::{self, Coverage, Violation};
use raft_node::{App, Committed, Typed};
use serde::{Deserialize, Serialize};

/// Gives each job to the worker that has the fewest.
#[derive(Default, Serialize, Deserialize)]
struct Scheduler {
    jobs_by_worker: HashMap<u8, u32>,
}

#[derive(Serialize, Deserialize)]
enum Command {
    AddWorker(u8),
    AssignJob,
}

impl App for Scheduler {
    type Command = Command;
    /// The worker that got the job.
    type Reply = Option<u8>;

    fn apply(&mut self, command: Command, _: Committed) -> Option<u8> {
        match command {
            Command::AddWorker(worker) => {
                self.jobs_by_worker.entry(worker).or_default();
                None
            }
            Command::AssignJob => {
                let (worker, jobs) = self.jobs_by_worker.iter_mut().min_by_key(|(_, jobs)| **jobs)?;
                *jobs += 1;
                Some(*worker)
            }
        }
    }
}

/// In a project, this is a `#[test]`.
pub(crate) fn scheduler_survives_faults() -> Result<Coverage, Violation> {
    let new_command = |random: u64| {
        let command = if random.is_multiple_of(3) { Command::AddWorker(random as u8 % 8) } else { Command::AssignJob };
        Typed::<Scheduler>::encode(&command).expect("it is plain data")
    };
    testing::check(0..20, |_| Typed::new(Scheduler::default()), new_command)
}

pub(crate) fn main() {
    match scheduler_survives_faults() {
        Ok(coverage) => println!("nothing found: {coverage:?}"),
        Err(violation) => println!("{violation}"),
    }
}
