//! The feature level: it begins at one entry, the same on every server, and never falls. No program has anything on its
//! disk or in its log that it does not support.

use std::collections::BTreeMap;

use kv_service::KvMachine;
use raft_core::{LogIndex, Payload};
use raft_node::Replica;

use super::ledger::Ledger;
use super::{Step, Verdict};
use crate::coverage::{Count, Coverage};

/// The first committed entry of each level after 0.
#[derive(Debug, Default)]
pub(crate) struct Levels {
    raises: BTreeMap<LogIndex, u32>,
    /// Up to where the ledger was read.
    seen: usize,
}

impl Levels {
    pub(crate) fn observe(&mut self, step: &Step<'_>, ledger: &Ledger, coverage: &mut Coverage) -> Verdict {
        self.follow(ledger, coverage)?;
        let replica = step.server.replica();
        check_support(step.node, replica)?;
        let (applied, found) = (replica.applied_index(), replica.machine().feature_level());
        let expected = self.raises.range(..=applied).next_back().map_or(0, |(_, level)| *level);
        if found == expected {
            return Ok(());
        }
        Err(format!(
            "n{} has applied {applied} and is at feature level {found}, the log gives {expected}",
            step.node + 1
        ))
    }

    /// A process has started from a disk.
    pub(crate) fn started<W>(&self, node: usize, replica: &Replica<KvMachine, W>) -> Verdict {
        check_support(node, replica)
    }

    fn follow(&mut self, ledger: &Ledger, coverage: &mut Coverage) -> Verdict {
        let new = ledger.entries().get(self.seen..).unwrap_or_default();
        self.seen = ledger.entries().len();
        for entry in new {
            let Payload::Configuration(configuration) = &entry.payload else { continue };
            let (level, before) =
                (configuration.feature_level(), self.raises.values().next_back().copied().unwrap_or(0));
            if level < before {
                return Err(format!("{entry} lowers the feature level from {before} to {level}"));
            }
            if level > before {
                coverage.count(Count::LevelRaised);
                self.raises.insert(entry.position.index, level);
            }
        }
        Ok(())
    }
}

fn check_support<W>(node: usize, replica: &Replica<KvMachine, W>) -> Verdict {
    let (level, supported) = (replica.feature_level(), replica.supported_feature_levels().supported);
    if level <= supported {
        return Ok(());
    }
    Err(format!("n{} supports feature level {supported} and has a log of level {level}", node + 1))
}
