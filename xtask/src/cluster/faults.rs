//! The latest faults, as `fault` events of the recording format (`docs/internals/formats-recording.md`).

use std::collections::VecDeque;
use std::time::{Duration, Instant, SystemTime};

use serde::{Deserialize, Serialize};

/// Enough to cut and heal all 72 links of nine nodes between two requests of a page.
const MAX_EVENTS: usize = 256;

/// What is done to a server, or to its link to `peer`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "fault")]
pub(crate) enum Fault {
    Kill,
    Restart,
    Pause,
    Resume,
    Cut { peer: u64 },
    Heal { peer: u64 },
    Delay { peer: u64, ms: u32 },
    DropHeartbeat { peer: u64 },
    DropAppend { peer: u64 },
    DropAck { peer: u64 },
}

/// A fault, and when and where it happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename = "fault")]
pub(crate) struct FaultEvent {
    /// Unix time in microseconds.
    t: u64,
    node: u64,
    #[serde(flatten)]
    fault: Fault,
}

/// The last [`MAX_EVENTS`] faults.
pub(crate) struct Faults {
    events: VecDeque<FaultEvent>,
    began: Instant,
    /// The Unix time of `began`. As in the servers, later times follow the monotonic clock, so that events stay in order.
    began_unix: Duration,
}

impl Faults {
    #[expect(clippy::disallowed_methods, reason = "it labels events, and no decision depends on it")]
    pub(crate) fn new() -> Self {
        let began_unix = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        Self { events: VecDeque::new(), began: Instant::now(), began_unix }
    }

    /// Records a fault. `at` is taken before it takes effect, so that it precedes its consequences in a recording.
    pub(crate) fn record(&mut self, at: Instant, node: u64, fault: Fault) {
        let t = u64::try_from((self.began_unix + at.duration_since(self.began)).as_micros()).unwrap_or(u64::MAX);
        if self.events.len() == MAX_EVENTS {
            self.events.pop_front();
        }
        // A dropped message is reported some time after the fact.
        self.events.insert(self.events.partition_point(|event| event.t <= t), FaultEvent { t, node, fault });
    }

    /// The events, oldest first.
    pub(crate) fn events(&self) -> Vec<FaultEvent> {
        self.events.iter().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_has_the_recording_format() {
        let event = FaultEvent { t: 5, node: 1, fault: Fault::Delay { peer: 2, ms: 40 } };
        let line = r#"{"type":"fault","t":5,"node":1,"fault":"delay","peer":2,"ms":40}"#;
        assert_eq!(serde_json::to_string(&event).unwrap(), line);
        assert_eq!(serde_json::from_str::<FaultEvent>(line).unwrap(), event);
    }

    #[test]
    fn only_the_latest_events_are_kept() {
        let mut faults = Faults::new();
        (1..=300).for_each(|node| faults.record(Instant::now(), node, Fault::Kill));
        assert!(faults.events().iter().map(|event| event.node).eq(45..=300));
    }
}
