//! The system's clocks, and the time of an executor.

use std::cell::Cell;
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use tokio::time::Instant;

use crate::node::Node;

/// For so long the node's verdict on the wall clock is reused. Each command reads that clock twice, and a verdict costs more.
const VERDICT_LIFE: Duration = Duration::from_millis(10);

#[derive(Clone, Copy, Debug)]
pub(crate) struct SystemClock {
    pub(crate) start: Instant,
}

impl SystemClock {
    pub(crate) fn monotonic(&self) -> Duration {
        self.start.elapsed()
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "Redis' times are those of the wall clock, and only the executor reads it"
)]
pub(crate) fn since_1970() -> Duration {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
}

/// The system's clocks, with the wall clock as the node corrects it.
pub(crate) struct ExecutorClock<N> {
    system: SystemClock,
    node: Rc<N>,
    /// The readings from the first to before the second are known to be right. A jump leads out of them.
    right_readings: Cell<(Duration, Duration)>,
}

impl<N> ExecutorClock<N> {
    pub(crate) fn new(system: SystemClock, node: Rc<N>) -> Self {
        Self { system, node, right_readings: Cell::default() }
    }
}

impl<N> std::fmt::Debug for ExecutorClock<N> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.system.fmt(f)
    }
}

impl<N: Node> redis_engine::Clock for ExecutorClock<N> {
    fn wall(&self) -> Duration {
        let reading = since_1970();
        let (first, end) = self.right_readings.get();
        if (first..end).contains(&reading) {
            return reading;
        }

        let time = self.node.correct_time(reading);
        if time == reading {
            self.right_readings.set((reading, reading + VERDICT_LIFE));
        }
        time
    }

    fn monotonic(&self) -> Duration {
        self.system.monotonic()
    }
}
