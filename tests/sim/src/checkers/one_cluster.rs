//! All servers of a run belong to one cluster, whatever disks they lose and whatever their flags list (ADR 0054).

use raft_core::ClusterId;

use super::{Step, Verdict};

pub(crate) const PROPERTY: &str = "Only one cluster serves";

/// The cluster that has formed first.
#[derive(Debug, Default)]
pub(crate) struct OneCluster(Option<ClusterId>);

impl OneCluster {
    pub(crate) fn observe(&mut self, step: &Step<'_>) -> Verdict {
        let Some(cluster) = step.server.replica().cluster() else { return Ok(()) };

        let first = *self.0.get_or_insert(cluster);
        if cluster != first {
            return Err(format!("n{} has formed cluster {cluster} beside {first}", step.node + 1));
        }
        Ok(())
    }
}
