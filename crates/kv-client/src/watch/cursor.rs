//! The position of a watch in the history: what makes it resume without gaps or duplicates.

use kv_store::Revision;
use kv_store::api::WatchEvent;

/// What a watch delivers next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cursor {
    revision: Revision,
    /// How many events of `revision` were delivered.
    delivered: usize,
    /// How many of them the server sends again, as it resumes at the beginning of a revision.
    repeated: usize,
}

impl Cursor {
    /// Before the first event of `revision`.
    pub const fn new(revision: Revision) -> Self {
        Self { revision, delivered: 0, repeated: 0 }
    }

    /// From which revision on a new watch misses nothing.
    pub const fn revision(&self) -> Revision {
        self.revision
    }

    /// The watch goes on with a server that begins at [`Self::revision`].
    pub const fn resume(&mut self) {
        self.repeated = self.delivered;
    }

    /// Moves behind an event. `false`: it was delivered before.
    pub fn advance(&mut self, event: &WatchEvent) -> bool {
        self.pass(event.revision, event.last)
    }

    /// The same for an event of `revision`.
    pub fn pass(&mut self, revision: Revision, is_last: bool) -> bool {
        if revision == self.revision && self.repeated > 0 {
            self.repeated -= 1;
            return false;
        }
        if is_last {
            *self = Self::new(revision.next());
        } else if revision == self.revision {
            self.delivered += 1;
        } else {
            *self = Self { delivered: 1, ..Self::new(revision) };
        }
        true
    }

    /// Moves behind `revision`, up to which there is nothing more. `false`: it was there already.
    pub fn advance_to(&mut self, revision: Revision) -> bool {
        let is_new = revision >= self.revision;
        if is_new {
            *self = Self::new(revision.next());
        }
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(revision: u64, last: bool) -> WatchEvent {
        WatchEvent { key: "k".into(), revision: Revision(revision), value: None, previous: None, last }
    }

    #[test]
    fn resumed_watch_skips_what_was_delivered_of_a_revision() {
        let mut cursor = Cursor::new(Revision(3));
        assert!(cursor.advance(&event(5, false)) && cursor.advance(&event(5, false)));
        for _ in 0..2 {
            cursor.resume();
            assert_eq!(cursor.revision(), Revision(5));
            assert!(!cursor.advance(&event(5, false)) && !cursor.advance(&event(5, false)));
        }
        assert!(cursor.advance(&event(5, true)));
        cursor.resume();
        assert!(cursor.advance(&event(6, true)));
        assert_eq!(cursor.revision(), Revision(7));
    }

    #[test]
    fn progress_never_goes_back() {
        let mut cursor = Cursor::new(Revision(3));
        assert!(cursor.advance_to(Revision(4)) && !cursor.advance_to(Revision(4)));
        assert_eq!(cursor.revision(), Revision(5));
    }
}
