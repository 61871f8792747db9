//! Measures the memory of a node with default settings: at rest, after a deletion, and at its peak with large values.

use anyhow::Result;

use crate::measure::{Bench, NODES};
use crate::part::Part;
use crate::results::{Figures, ONLY_STEP, Point};
use crate::system::Programs;

impl Bench {
    /// Nothing here is timed, so the clusters with small values have their second rest while those with large ones work.
    pub(crate) fn memory(&self) -> Result<Vec<Point>> {
        let mut points = Vec::new();
        let mut note = |system, figures| points.push(Point::new(system, ONLY_STEP, figures));
        let clusters = self.start_all(Part::Memory)?;
        for nodes in &clusters {
            nodes.at_leader(&["fill", &self.keys(1_000_000)])?;
            nodes.at_leader(&["compact"])?;
        }
        self.rest(&clusters);
        for nodes in &clusters {
            note(nodes.system(), nodes.at_leader(&["usage"])?.of_a("rest"));
            nodes.at_leader(&["delete-all"])?;
            nodes.at_leader(&["compact"])?;
        }
        for programs in self.programs_for(Part::Memory) {
            note(programs.system, self.large(programs)?.of_a("large"));
        }
        for nodes in &clusters {
            note(nodes.system(), nodes.at_leader(&["usage"])?.of_a("deleted"));
        }
        Ok(points)
    }

    /// A follower misses 512 MiB of values, and gets them in a snapshot while they are overwritten.
    fn large(&self, programs: &Programs) -> Result<Figures> {
        let keys = self.keys(131_072);
        let value_bytes = "--value-bytes=4096";
        let mut nodes = self.start(programs)?;
        let leader = nodes.leader()?;
        let follower = leader % NODES + 1;
        nodes.kill(follower)?;
        nodes.measure(&["fill", &keys, value_bytes], leader)?;
        nodes.start_node(follower)?;
        self.effort.long.measure_at(&nodes, leader, 256, &["--kind=put", &keys, value_bytes])?;
        nodes.wait_until_caught_up(follower, "large")?;
        nodes.at_leader(&["usage"])
    }
}
