//! The writes of [probes](crate::checkers::redis_probes), and the client that reads them while those writes are uncommitted.

use super::Redis;
use super::commands::{Call, Pipeline, Question};
use crate::checkers::redis_probes::{DATABASE, Probe, Since};
use crate::world::World;

/// So many reads follow a write without a pause. They span its commit, and often the expiry of its key.
const BURST: u64 = 5;
/// It does not declare its key.
const READ_SCRIPT: &str = "return redis.call('GET', ARGV[1])";

/// The state of the client that reads probes.
#[derive(Debug, Default)]
pub(super) struct Prober {
    pub(super) reads_left: u64,
    /// Present between its `WATCH` and its `EXEC`.
    watch: Option<Since>,
}

impl Redis {
    pub(super) fn add_probe_write(&mut self, world: &mut World, pipeline: &mut Pipeline<'_>, value: i64) {
        let value = value.to_string();
        pipeline.add(&["SELECT", &DATABASE.to_string()], Call::Status);
        match self.random.below(6) {
            0 => pipeline.add(&["FLUSHDB"], Call::Status),
            1 => pipeline.add(&["DEL", Probe::Lasting.key()], Call::Deletion),
            2 | 3 => pipeline.add(&["SET", Probe::Lasting.key(), &value], Call::Status),
            _ => {
                let lifetime_ms = (1 + self.random.below(30)).to_string();
                pipeline.add(&["SET", Probe::Expiring.key(), &value, "PX", &lifetime_ms], Call::Status);
            }
        }
        pipeline.add(&["SELECT", "0"], Call::Status);
        self.prober.reads_left = BURST;
        self.wake_prober(world);
    }

    /// Only one read, since the replies to a pipeline wait together.
    pub(super) fn add_probe_read(&mut self, world: &mut World, pipeline: &mut Pipeline<'_>) {
        self.prober.reads_left = self.prober.reads_left.saturating_sub(1);
        let probes = world.checkers.redis_probes();
        let probe = self.random.pick(&Probe::ALL);
        let read = Call::Probe(Question::Value(probes.begin(probe)));
        pipeline.add(&["SELECT", &DATABASE.to_string()], Call::Status);
        match (self.random.below(4), self.prober.watch) {
            (0, None) => {
                self.prober.watch = Some(probes.begin(Probe::Lasting));
                pipeline.add(&["WATCH", Probe::Lasting.key()], Call::Status);
            }
            (0, Some(since)) => {
                self.prober.watch = None;
                pipeline.add(&["MULTI"], Call::Status);
                pipeline.add(&["EXEC"], Call::Probe(Question::HasChanged(since)));
            }
            (1, _) if self.plan.has_scripts => pipeline.add(&["EVAL", READ_SCRIPT, "0", probe.key()], read),
            _ => pipeline.add(&["GET", probe.key()], read),
        }
    }
}
