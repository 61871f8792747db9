//! What pins keep, and when they are dropped.

use kv_store::{ClientId, ClusterCommand, Command, Envelope, FEATURE_LEVEL, Principal, SessionHeader, Stamp};

use super::*;

const MAX_BYTES: u64 = 100_000;
const READER: PinId = PinId(7);

/// A store that keeps no history of its own.
struct Stage {
    store: KvStore,
    pins: Pins,
    now: Instant,
    watched: Option<Revision>,
    are_watches_kept: bool,
}

impl Stage {
    fn new() -> Self {
        let mut store = KvStore::default();
        store.raise_feature_level(FEATURE_LEVEL);
        Self { store, pins: Pins::new(MAX_BYTES), now: Instant(0), watched: None, are_watches_kept: true }
    }

    fn write(&mut self, command: Command) {
        let (sequence, deadline) = (self.store.applied_index() + 1, Stamp(u64::MAX));
        let session =
            SessionHeader { client: ClientId(1), birth: Stamp(0), sequence, lowest_unanswered: sequence, deadline };
        let compaction = ClusterCommand::Compact { aged: Revision(0), history_bytes: 0 }.encode();
        for entry in [Envelope { session, principal: Principal::nobody(), command }.encode(), compaction] {
            self.are_watches_kept &= self.pins.enforce(self.now, self.watched, &self.store);
            self.store.apply(self.store.applied_index() + 1, Stamp(1), &entry).unwrap();
        }
    }

    fn set(&mut self, key: &str, value_bytes: usize, times: usize) {
        let command = Command::Set { key: key.to_owned().into(), value: vec![0; value_bytes].into(), if_absent: false };
        (0..times).for_each(|_| self.write(command.clone()));
    }

    fn pin(&mut self) -> Revision {
        self.pins.pin(READER, None, self.now, &self.store);
        self.store.revision()
    }

    fn has(&self, revision: Revision) -> bool {
        self.store.oldest_retained() <= revision
    }
}

#[test]
fn a_compacted_revision_stays_until_its_pin_is_released() {
    let mut stage = Stage::new();
    stage.set("k", 10, 3);
    let pinned = stage.pin();
    stage.set("k", 10, 20);
    assert!(stage.has(pinned) && !stage.has(pinned.previous()) && stage.store.oldest_revision().0 > pinned.0 + 10);
    stage.pins.release(READER);
    stage.set("k", 10, 1);
    assert!(!stage.has(pinned));
}

#[test]
fn a_pin_that_holds_too_much_is_dropped_for_good() {
    let mut stage = Stage::new();
    stage.set("k", 10_000, 1);
    let pinned = stage.pin();
    stage.watched = Some(pinned);
    stage.set("k", 10_000, 9);
    assert!(stage.has(pinned) && stage.are_watches_kept);
    stage.set("k", 10_000, 5);
    assert!(!stage.are_watches_kept);
    stage.pins.pin(READER, Some(pinned), stage.now, &stage.store);
    stage.watched = None;
    stage.set("k", 10, 1);
    assert!(!stage.has(pinned));
}

/// The deleted values were in memory before, so keeping them for their readers takes no more.
#[test]
fn a_deletion_of_any_size_stays_for_its_readers() {
    let mut stage = Stage::new();
    (0..50).for_each(|number| stage.set(&format!("large/{number}"), 20_000, 1));
    let pinned = stage.pin();
    stage.watched = Some(pinned);
    stage.write(Command::DeletePrefix { prefix: "large/".into() });
    stage.set("k", 10, 5);
    assert!(stage.store.oldest_revision() > pinned.next() && stage.has(pinned) && stage.are_watches_kept);
    assert_eq!(stage.pins.by_id.len(), 1);
}

#[test]
fn a_pin_ends_when_it_is_idle_or_old() {
    for (pause, renewals) in [(IDLE_LIMIT, 0), (HOLD_LIMIT / 20, 19)] {
        let mut stage = Stage::new();
        stage.set("k", 10, 1);
        let pinned = stage.pin();
        for _ in 0..renewals {
            stage.now = stage.now.after(pause);
            stage.set("k", 10, 2);
            stage.pin();
        }
        stage.set("k", 10, 3);
        assert!(stage.has(pinned));
        stage.now = stage.now.after(pause);
        stage.set("k", 10, 1);
        assert!(!stage.has(pinned), "after {renewals} renewals");
    }
}
