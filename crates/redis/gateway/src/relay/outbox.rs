//! The events that wait for a link. While it is too slow for all, connections take [turns](Turns) as they do for the log, and the
//! input of a client that gives up is never sent.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use redis_engine::{ClientId, Close, Delivery, Turns};

use crate::upstream::Event;

/// So much is written at once. What is written can be neither overtaken nor dropped.
const ROUND_BYTES: usize = 64 << 10;
/// About what an event takes beside its input, in memory and on the link.
const EVENT_BYTES: usize = 32;

#[derive(Debug, Default)]
pub(super) struct Outbox {
    /// Those that go in the next round without a turn.
    ready: Vec<(ClientId, Event)>,
    /// None is empty, and each has a place in `turns`.
    lanes: BTreeMap<ClientId, Lane>,
    turns: Turns,
    pub(super) size_bytes: usize,
}

#[derive(Debug, Default)]
struct Lane {
    events: VecDeque<Event>,
    size_bytes: usize,
}

impl Outbox {
    pub(super) fn add(&mut self, id: ClientId, event: Event, now: Duration) {
        let size_bytes = bytes_of(&event);
        self.size_bytes += size_bytes;

        let is_idle = self.lanes.is_empty() && self.size_bytes <= ROUND_BYTES;
        let brings_work = matches!(event, Event::Opened(_) | Event::Input(_));
        if is_idle || (!brings_work && !self.lanes.contains_key(&id)) {
            return self.ready.push((id, event));
        }

        let has_given_up = matches!(event, Event::InputEnded) && self.turns.note_end(id, now);
        let lane = self.lanes.entry(id).or_default();
        lane.events.push_back(event);
        lane.size_bytes += size_bytes;

        if has_given_up {
            self.abandon(id);
        } else if brings_work {
            self.turns.add(id, lane.size_bytes, now);
        }
    }

    /// Drops the input of a connection that has ended. The leader discards a request that is cut short.
    fn abandon(&mut self, id: ClientId) {
        let Some(Lane { mut events, size_bytes }) = self.lanes.remove(&id) else { return };
        self.turns.remove(id);
        self.size_bytes -= size_bytes;

        // The leader need not learn of this one at all.
        if let Some(Event::Opened(opening)) = events.front() {
            return opening.mailbox.add(Delivery {
                client: id,
                close: Some(Close::AfterWriting),
                ..Delivery::default()
            });
        }

        events.retain(|event| !matches!(event, Event::Input(_)));
        self.size_bytes += events.iter().map(bytes_of).sum::<usize>();
        self.ready.extend(events.into_iter().map(|event| (id, event)));
    }

    /// Appends the events of the next round to `round`.
    pub(super) fn take_round(&mut self, round: &mut Vec<(ClientId, Event)>, now: Duration) {
        self.size_bytes -= self.ready.iter().map(|(_, event)| bytes_of(event)).sum::<usize>();
        round.append(&mut self.ready);

        let mut room_bytes = ROUND_BYTES;
        while room_bytes > 0
            && let Some(id) = self.turns.choose(now)
        {
            let lane = self.lanes.entry(id).or_default();
            let size_before = lane.size_bytes;
            round.extend(std::iter::from_fn(|| lane.take(&mut room_bytes)).map(|event| (id, event)));

            let taken_bytes = size_before - lane.size_bytes;
            self.size_bytes -= taken_bytes;
            self.turns.charge(id, taken_bytes, now);

            if lane.events.is_empty() {
                self.lanes.remove(&id);
                self.turns.remove(id);
            }
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.ready.is_empty() && self.lanes.is_empty()
    }
}

impl Lane {
    /// Takes the next event, or as much of its input as there is room for.
    ///
    /// Other events need no room. If the end of the input came a round later, the leader might take that for a timeout.
    fn take(&mut self, room_bytes: &mut usize) -> Option<Event> {
        if let Event::Input(input) = self.events.front_mut()?
            && input.len() > *room_bytes
        {
            let piece = input.split_to(std::mem::take(room_bytes));
            self.size_bytes -= piece.len();
            return (!piece.is_empty()).then_some(Event::Input(piece));
        }

        let event = self.events.pop_front()?;
        self.size_bytes -= bytes_of(&event);
        *room_bytes = room_bytes.saturating_sub(bytes_of(&event));
        Some(event)
    }
}

fn bytes_of(event: &Event) -> usize {
    EVENT_BYTES + if let Event::Input(input) = event { input.len() } else { 0 }
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn add_input(outbox: &mut Outbox, id: u64, kib: usize) {
        outbox.add(ClientId(id), Event::Input(BytesMut::zeroed(kib << 10)), Duration::ZERO);
    }

    /// The connection of each event, and the KiB of its input.
    fn round(outbox: &mut Outbox) -> Vec<(u64, usize)> {
        let mut events = Vec::new();
        outbox.take_round(&mut events, SECOND);
        Vec::from_iter(events.iter().map(|(id, event)| (id.0, bytes_of(event) >> 10)))
    }

    #[test]
    fn small_input_passes_and_large_input_goes_one_after_the_other() {
        let mut outbox = Outbox::default();
        for (id, kib) in [(1, 60), (2, 40), (3, 40), (4, 1), (3, 2)] {
            add_input(&mut outbox, id, kib);
        }
        assert_eq!(round(&mut outbox), [(1, 60), (4, 1), (2, 40), (3, 22)]);

        add_input(&mut outbox, 4, 1);
        outbox.add(ClientId(3), Event::Closed, SECOND);
        assert_eq!(round(&mut outbox), [(4, 1), (3, 17), (3, 2), (3, 0)]);
        assert_eq!((outbox.is_empty(), outbox.size_bytes), (true, 0));
    }

    #[test]
    fn only_the_input_of_a_client_that_has_waited_is_dropped_at_its_end() {
        let mut outbox = Outbox::default();
        add_input(&mut outbox, 1, 64);
        add_input(&mut outbox, 2, 9);
        outbox.add(ClientId(1), Event::InputEnded, Duration::ZERO);
        outbox.add(ClientId(2), Event::InputEnded, SECOND);

        assert_eq!(round(&mut outbox), [(2, 0), (1, 64), (1, 0)]);
        assert_eq!((outbox.is_empty(), outbox.size_bytes), (true, 0));
    }
}
