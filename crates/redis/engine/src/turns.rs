//! The order in which clients use something that is too slow for all of them: the log, or the link to the leader (ADR 0070).
//!
//! Clients are in *classes* by how much they have sent, and the classes get equal shares of the bytes. So a small request passes any
//! number of large ones, and neither kind starves. Within a class, clients take turns in the order of their arrival.
//!
//! That order fails once the wait is as long as the clients' timeout: each gets its turn just before it leaves. Redis clients do not name
//! their timeout, but they show it by leaving. From then on a turn goes to a client that has outlasted that time, or else to one that has
//! just arrived.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::environment::ClientId;
use crate::sessions::MIN_TIMEOUT;

/// A turn is long enough for a usual pipeline, of which a part would be of no use to its client.
const MAX_TURN: Duration = Duration::from_secs(1);
/// A client that has waited for no longer has just arrived.
const RECENT: Duration = Duration::from_millis(250);
/// Equal timeouts are not noticed after exactly the same time.
const PATIENCE_MARGIN: Duration = Duration::from_millis(500);

/// The clients that wait for a turn, or have one. All times are on one monotonic clock.
#[derive(Debug, Default)]
pub struct Turns {
    places: BTreeMap<ClientId, Place>,
    /// By the logarithm of their sizes. An empty one stays, so that it keeps its debt.
    classes: BTreeMap<u32, Class>,
    /// That of the class that was served last. An idle class saves up no more.
    share_bytes: u64,
    /// A little more than the longest wait after which a client has left.
    patience: Duration,
    size_bytes: usize,
}

#[derive(Clone, Copy, Debug)]
struct Place {
    /// The most that the client has had waiting.
    size_bytes: usize,
    since: Duration,
    /// When it has last sent something, or was last served.
    moved_at: Duration,
}

#[derive(Debug, Default)]
struct Class {
    /// What it has used. The class with the least goes next.
    share_bytes: u64,
    /// Whose turn it is, and until when.
    turn: Option<(ClientId, Duration)>,
    /// The others, by the start of their wait.
    waiting: BTreeSet<(Duration, ClientId)>,
}

impl Turns {
    /// Whether no client has a place.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    pub(crate) fn contains(&self, id: ClientId) -> bool {
        self.places.contains_key(&id)
    }

    /// What all clients have waiting, at most.
    pub(crate) const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    /// Notes that a client has so much waiting in all. One that outgrows its class moves to another.
    pub fn add(&mut self, id: ClientId, size_bytes: usize, now: Duration) {
        let place = self.places.entry(id).or_insert(Place { size_bytes: 0, since: now, moved_at: now });
        let former = *place;
        place.size_bytes = size_bytes.max(former.size_bytes).max(1);
        place.moved_at = now;
        self.size_bytes += place.size_bytes - former.size_bytes;

        if place.class() == former.class() {
            return;
        }
        if let Some(class) = self.classes.get_mut(&former.class()) {
            class.remove(id, former);
        }

        let class = self.classes.entry(place.class()).or_default();
        class.share_bytes = class.share_bytes.max(self.share_bytes);
        class.waiting.insert((place.since, id));
    }

    /// Chooses the client to serve. It keeps its place until it is [removed](Self::remove).
    pub fn choose(&mut self, now: Duration) -> Option<ClientId> {
        let busy = self.classes.values_mut().filter(|class| !class.is_empty());
        let class = busy.min_by_key(|class| class.share_bytes)?;
        self.share_bytes = class.share_bytes;

        if let Some((id, _)) = class.turn.take_if(|(_, until)| now >= *until) {
            self.places.get_mut(&id)?.since = now;
            class.waiting.insert((now, id));
        }
        if class.turn.is_none() {
            let next @ (_, id) = class.next_in_line(now, self.patience)?;
            class.waiting.remove(&next);
            class.turn = Some((id, now + MAX_TURN));
        }

        class.turn.map(|(id, _)| id)
    }

    /// Notes what the chosen client has used.
    pub fn charge(&mut self, id: ClientId, used_bytes: usize, now: Duration) {
        let Some(place) = self.places.get_mut(&id) else { return };
        place.moved_at = now;

        self.classes.entry(place.class()).or_default().share_bytes += used_bytes as u64;
    }

    /// Notes the end of a client's input. Returns whether it has given up waiting, so that nothing more should be done for it.
    ///
    /// One that closes right after it has sent, like `echo SET k v | nc`, has not timed out.
    pub fn note_end(&mut self, id: ClientId, now: Duration) -> bool {
        let Some(place) = self.places.get(&id) else { return false };

        let has_given_up = now >= place.moved_at + MIN_TIMEOUT;
        if has_given_up {
            self.patience = self.patience.max(now - place.since + PATIENCE_MARGIN);
        }
        has_given_up
    }

    /// Takes a client's place away.
    pub fn remove(&mut self, id: ClientId) {
        let Some(place) = self.places.remove(&id) else { return };
        self.size_bytes -= place.size_bytes;
        self.classes.entry(place.class()).or_default().remove(id, place);

        // The next overload may have other clients.
        if self.is_empty() {
            *self = Self::default();
        }
    }
}

impl Place {
    const fn class(self) -> u32 {
        usize::BITS - self.size_bytes.leading_zeros()
    }
}

impl Class {
    fn is_empty(&self) -> bool {
        self.turn.is_none() && self.waiting.is_empty()
    }

    fn remove(&mut self, id: ClientId, place: Place) {
        self.turn.take_if(|(holder, _)| *holder == id);
        self.waiting.remove(&(place.since, id));
    }

    fn next_in_line(&self, now: Duration, patience: Duration) -> Option<(Duration, ClientId)> {
        let oldest @ (since, _) = *self.waiting.first()?;
        if now >= since + patience {
            return Some(oldest);
        }

        // Not simply the newest, which would always be a client that has just had a turn.
        let mut recent = self.waiting.range((now.saturating_sub(RECENT), ClientId(0))..);
        recent.next().or(self.waiting.last()).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    /// Serves the next client completely.
    fn serve(turns: &mut Turns, now: Duration) -> u64 {
        let id = turns.choose(now).unwrap();
        turns.charge(id, turns.places[&id].size_bytes, now);
        turns.remove(id);
        id.0
    }

    #[test]
    fn classes_get_equal_shares_and_save_none_up() {
        let mut turns = Turns::default();
        (10..20).for_each(|id| turns.add(ClientId(id), 2_000, at(0)));
        assert_eq!([(); 3].map(|()| serve(&mut turns, at(0))), [10, 11, 12]);

        (0..9).for_each(|id| turns.add(ClientId(id), 1_000, at(0)));
        assert_eq!([(); 7].map(|()| serve(&mut turns, at(0))), [0, 1, 2, 13, 3, 4, 14]);
    }

    #[test]
    fn a_turn_ends_after_a_second_or_when_its_client_outgrows_the_class() {
        let mut turns = Turns::default();
        (1..=3).for_each(|id| turns.add(ClientId(id), 100, at(0)));
        assert_eq!([0, 999, 1_000].map(|now| turns.choose(at(now)).unwrap().0), [1, 1, 2]);

        turns.add(ClientId(2), 10_000, at(1_000));
        assert_eq!([(); 3].map(|()| serve(&mut turns, at(1_000))), [3, 2, 1]);
        assert_eq!(turns.size_bytes(), 0);
    }

    #[test]
    fn after_a_timeout_those_go_first_that_have_outlasted_it_or_have_just_arrived() {
        let mut turns = Turns::default();
        for (id, since) in (1..).zip([0, 1_000, 2_000, 3_000, 5_800, 5_900]) {
            turns.add(ClientId(id), 100, at(since));
        }
        assert!(turns.note_end(ClientId(2), at(6_000)));
        turns.remove(ClientId(2));
        assert_eq!([(); 5].map(|()| serve(&mut turns, at(6_000))), [1, 5, 6, 4, 3]);

        turns.add(ClientId(1), 100, at(6_000));
        turns.add(ClientId(2), 100, at(7_000));
        assert_eq!(serve(&mut turns, at(7_000)), 1, "the timeout is forgotten");
    }

    #[test]
    fn a_client_that_has_just_sent_or_was_just_served_has_not_given_up() {
        let mut turns = Turns::default();
        (1..=3).for_each(|id| turns.add(ClientId(id), 100, at(0)));
        turns.charge(ClientId(1), 10, at(900));
        turns.add(ClientId(2), 110, at(900));

        assert_eq!([1, 2, 3, 4].map(|id| turns.note_end(ClientId(id), at(1_000))), [false, false, true, false]);
    }
}
