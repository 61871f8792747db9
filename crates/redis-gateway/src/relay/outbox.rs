//! The events that wait for a link. Connections take turns, so a bulk writer on a narrow link hardly delays the others.

use std::collections::{BTreeMap, VecDeque};

use redis_engine::ClientId;

use crate::upstream::Event;

/// The connections that wait share so many bytes in each round.
const ROUND_BYTES: usize = 64 << 10;
/// Input up to this size is not split, and waits for no other connection.
const LEAST_TURN_BYTES: usize = 4 << 10;

#[derive(Debug, Default)]
pub(super) struct Outbox {
    /// None is empty, and each has one turn.
    lanes: BTreeMap<ClientId, VecDeque<Event>>,
    turns: VecDeque<ClientId>,
    pub(super) size_bytes: usize,
}

impl Outbox {
    /// Moves the events that must wait out of `events`, and appends those of the next round.
    pub(super) fn exchange(&mut self, events: &mut Vec<(ClientId, Event)>) {
        let arrived = std::mem::replace(events, Vec::with_capacity(events.len()));
        for (id, event) in arrived {
            if input_bytes(&event) <= LEAST_TURN_BYTES && !self.lanes.contains_key(&id) {
                events.push((id, event));
            } else {
                self.push(id, event);
            }
        }

        let turn_bytes = LEAST_TURN_BYTES.max(ROUND_BYTES / self.turns.len().max(1));
        let mut taken_bytes = 0;
        while taken_bytes < ROUND_BYTES
            && let Some((id, event)) = self.take_turn(turn_bytes)
        {
            taken_bytes += input_bytes(&event);
            events.push((id, event));
        }
    }

    /// Appends all that waits to `events`.
    pub(super) fn drain_into(&mut self, events: &mut Vec<(ClientId, Event)>) {
        events.extend(std::iter::from_fn(|| self.take_turn(usize::MAX)));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.turns.is_empty()
    }

    fn push(&mut self, id: ClientId, event: Event) {
        let lane = self.lanes.entry(id).or_default();
        if lane.is_empty() {
            self.turns.push_back(id);
        }

        self.size_bytes += input_bytes(&event);
        lane.push_back(event);
    }

    fn take_turn(&mut self, max_bytes: usize) -> Option<(ClientId, Event)> {
        let id = self.turns.pop_front()?;
        let lane = self.lanes.get_mut(&id)?;

        let event = if let Some(Event::Input(bytes)) = lane.front_mut()
            && bytes.len() > max_bytes
        {
            Event::Input(bytes.split_to(max_bytes))
        } else {
            lane.pop_front()?
        };
        self.size_bytes -= input_bytes(&event);

        if lane.is_empty() {
            self.lanes.remove(&id);
        } else {
            self.turns.push_back(id);
        }
        Some((id, event))
    }
}

fn input_bytes(event: &Event) -> usize {
    if let Event::Input(bytes) = event { bytes.len() } else { 0 }
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;

    use super::*;

    fn input(id: u64, kib: usize) -> (ClientId, Event) {
        (ClientId(id), Event::Input(BytesMut::zeroed(kib << 10)))
    }

    #[test]
    fn connections_take_turns_and_each_keeps_its_order() {
        let mut outbox = Outbox::default();
        let mut round = |mut events| {
            outbox.exchange(&mut events);
            Vec::from_iter(events.iter().map(|(id, event)| (id.0, input_bytes(event) >> 10)))
        };

        assert_eq!(round(vec![input(1, 60), input(2, 40), input(3, 1)]), [(3, 1), (1, 32), (2, 32)]);
        let later = vec![input(1, 2), (ClientId(1), Event::Closed), input(3, 1)];
        assert_eq!(round(later), [(3, 1), (1, 28), (2, 8), (1, 2), (1, 0)]);
        assert_eq!((outbox.is_empty(), outbox.size_bytes), (true, 0));
    }
}
