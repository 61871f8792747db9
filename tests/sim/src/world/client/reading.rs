//! Reads that take several requests: ranges, and the reads of an outlined transaction, which are listed from the history.
//!
//! The library's loop for this is asynchronous, so the simulator has its own. It asks for a few spans at a time and pauses in between,
//! so that a dozen keys take as many pages as a long read does. The spans are those of the shipped [`Trail`].

use std::collections::VecDeque;

use bytes::Bytes;
use kv_client::Error;
use kv_store::api::ResponseBody;
use kv_store::ops::{Get, Op, OpResult, Read};
use kv_store::protocol::{At, Direction, Listed, Listing, Outline, PinId, Span, Trail, Wanted};
use kv_store::{Keys, Query, Revision};

use super::Operation;
use crate::checkers::listings::{self, Unread};
use crate::checkers::pins::{self, Promise, StoreId};
use crate::checkers::{Verdict, rights, table_model};
use crate::coverage::Count;
use crate::random::Random;
use crate::table;
use crate::workload::Request;
use crate::world::World;

/// The reads that a client has still to complete under one pin.
#[derive(Debug)]
pub(super) struct Reading {
    pin: PinId,
    /// The next one first.
    parts: VecDeque<Part>,
    promise: Promise,
}

/// One read.
#[derive(Debug)]
struct Part {
    keys: Keys,
    /// What is left of it, in the order of the listing.
    spans: VecDeque<Span>,
    wanted: Wanted,
    /// `None` until its revision is known.
    unread: Option<Unread>,
}

impl Part {
    /// `spans` are in key order.
    fn new(get: &Get, spans: Vec<Span>, random: &mut Random) -> Self {
        let mut pieces = VecDeque::new();
        for span in spans {
            match span {
                Span::Stored(keys, at) => {
                    pieces.extend(table::cut(keys, random).into_iter().map(|keys| Span::Stored(keys, at)));
                }
                known => pieces.push_back(known),
            }
        }
        let direction = random.pick(&[Direction::Ascending, Direction::Descending]);
        if direction == Direction::Descending {
            pieces.make_contiguous().reverse();
        }
        Self { keys: get.keys.clone(), spans: pieces, wanted: Wanted { direction, ..Wanted::of(get) }, unread: None }
    }

    /// Checks a page that was read when the store was at `current`, and moves past it.
    fn receive(&mut self, page: Listed, current: Revision) -> Verdict {
        let unread = self.unread.as_mut().expect("the revision is known by the first page");
        unread.pass(&page, &self.wanted)?;
        self.wanted.limit -= page.items.len() as u64;
        self.spans.drain(..if page.beyond.is_some() { self.spans.len() } else { page.spans });
        if let (Some(Span::Stored(keys, _)), Some(rest)) = (self.spans.front_mut(), page.rest) {
            *keys = rest;
        }
        self.spans.iter_mut().for_each(|span| span.pin_at(current));
        if self.spans.is_empty() { unread.check_none_left() } else { Ok(()) }
    }
}

impl Reading {
    /// A read of a range, at a revision or else in the present state.
    pub(super) fn of_range(get: &Get, at: Option<Revision>, pin: PinId, random: &mut Random) -> Self {
        let part = Part::new(get, vec![Span::Stored(get.keys.clone(), at.map_or(At::Now, At::Named))], random);
        Self { pin, parts: [part].into(), promise: Promise::None }
    }

    /// The request for the next page. The last one releases the pin.
    pub(super) fn next_request(&self, random: &mut Random) -> Read {
        let part = self.parts.front().expect("a reading ends with its last part");
        let spans: Vec<_> = part.spans.iter().take(random.pick(&[1, 3, usize::MAX])).cloned().collect();
        let keeps_pin = self.parts.len() > 1 || spans.len() < part.spans.len();
        Read::List { listings: vec![Listing { spans, wanted: part.wanted.clone() }], pin: self.pin, keeps_pin }
    }
}

impl World {
    /// Requests the next page, mostly from the server that has the pin.
    pub(super) fn continue_reading(&mut self, client: usize) {
        let this = self.client(client);
        let Some(reading) = &this.reading else { return };
        let request = Request::Listing(reading.next_request(&mut this.random));
        this.next_server = this.random.chance(850).then_some(this.server);
        let timeout = this.program.timeout;
        self.begin(client, request, table::PREFIX.into(), timeout, false, None);
    }

    /// An outlined transaction has run, and left the store at `revision`. The model gives the results `expected`.
    pub(super) fn begin_reads(
        &mut self,
        client: usize,
        operation: &Operation,
        (op, pin): (&Op, PinId),
        (payload, revision): (&[u8], Revision),
        expected: Vec<OpResult>,
    ) -> Verdict {
        // After a fall-back the reply has the results themselves, which the ledger has checked.
        let Some(outline) = Outline::from_payload(payload) else { return Ok(()) };
        let steps = outline.steps(op).ok_or_else(|| format!("{outline:?} is not the outline of {op:?}"))?;
        let before = if outline.has_changed { revision.previous() } else { revision };
        let trail = Trail::new(&steps, outline, revision);
        let mut reading = Reading { pin, parts: VecDeque::new(), promise: Promise::None };
        for (place, ((part, _), seen)) in steps.iter().zip(expected).enumerate() {
            let (get, spans, seen) = match (part, seen) {
                (Op::Get(get), OpResult::Got(seen)) => (get, trail.spans(place, &get.keys), seen),
                (Op::GetAt(get, past), OpResult::Got(seen)) => {
                    (get, vec![Span::Stored(get.keys.clone(), At::Pinned(*past))], seen)
                }
                _ => continue,
            };
            self.coverage.add(Count::SupersededRead, spans.iter().any(|span| matches!(span, Span::Known(_))).into());
            let part = Part::new(get, spans, &mut self.client(client).random);
            let unread = Unread::new(seen.items, part.wanted.direction);
            if part.spans.is_empty() {
                unread.check_none_left()?;
            } else {
                reading.parts.push_back(Part { unread: Some(unread), ..part });
            }
        }
        let past = op.parts().filter_map(|part| if let Op::GetAt(_, past) = part { Some(*past) } else { None }).min();
        self.note_pin(&mut reading.promise, operation, past, before);
        self.coverage.count(Count::Outlined);
        self.coverage.add(Count::OutlinedRetried, (operation.visits.len() > 1).into());
        self.client(client).reading = Some(reading).filter(|reading| !reading.parts.is_empty());
        Ok(())
    }

    /// A [`Request::Listing`] has its result.
    pub(super) fn finish_listing(
        &mut self,
        client: usize,
        operation: &Operation,
        read: &Read,
        result: Result<(ResponseBody, Bytes), Error>,
    ) {
        let reading = self.client(client).reading.take();
        let verdict = match (result, read, reading) {
            (Err(error), _, reading) => {
                if let (Some(kv_store::Refusal::Compacted { oldest }), Some(lowest)) = (error.refusal(), lowest(read)) {
                    self.listing_is_compacted(operation, reading, lowest, *oldest);
                }
                return self.failed(client, operation, &error);
            }
            (Ok((ResponseBody::Written(Ok(outcome)), payload)), Read::Outlined(op, pin), _) => {
                self.check_first_request(client, operation, outcome.revision);
                let expected = self.checkers.ledger.table.read(op, outcome.revision);
                table_model::check_reply(op, &payload, &expected).and_then(|()| {
                    self.begin_reads(client, operation, (op, *pin), (&payload, outcome.revision), expected)
                })
            }
            (Ok((ResponseBody::Written(Ok(outcome)), payload)), _, Some(reading)) => {
                self.receive_page(client, operation, reading, lowest(read), (&payload, outcome.revision))
            }
            (Ok((other, _)), ..) => Err(format!("{read:?} has the result {other:?}")),
        };
        self.coverage.count(Count::Done);
        self.checkers.linearizable.dropped(&operation.key);
        self.require_property(listings::PROPERTY, verdict);
    }

    /// `past` is the lowest revision that the request has named.
    fn receive_page(
        &mut self,
        client: usize,
        operation: &Operation,
        mut reading: Reading,
        past: Option<Revision>,
        (payload, current): (&[u8], Revision),
    ) -> Verdict {
        let page = Listed::from_payload(payload).and_then(|mut pages| pages.pop());
        let (Some(page), Some(part)) = (page, reading.parts.front_mut()) else {
            return Err(format!("{payload:?} is no page"));
        };
        let is_first = part.unread.is_none();
        if is_first {
            self.check_first_request(client, operation, current);
            let items = self.checkers.ledger.table.within(&part.keys, past.unwrap_or(current));
            part.unread = Some(Unread::new(items, part.wanted.direction));
        }
        part.receive(page, current)?;
        reading.parts.pop_front_if(|part| part.spans.is_empty());
        self.coverage.count(Count::PageListed);
        if let (Some(past), Some(visit), false) = (past, operation.visits.last(), is_first) {
            self.coverage.add(Count::PageSavedByPin, (past.next() < visit.oldest).into());
            // A node that has not heard of users yet serves the past that it knows.
            if !self.checkers.ledger.rights.was_open(past) {
                self.check_right_to_list(client, operation, past);
            }
        }
        self.note_pin(&mut reading.promise, operation, past, current);
        self.client(client).reading = Some(reading).filter(|reading| !reading.parts.is_empty());
        Ok(())
    }

    /// The first request of a read is linearizable. It was served when the store was at `current`.
    fn check_first_request(&mut self, client: usize, operation: &Operation, current: Revision) {
        self.check_right_to_list(client, operation, current);
        let in_time = self.checkers.real_time.ended(operation.floor, current, "a listing");
        self.require_property("No operation sees less than was known before it", in_time);
    }

    fn check_right_to_list(&mut self, client: usize, operation: &Operation, revision: Revision) {
        let (user, query) = (self.client(client).program.user, Query::Get { key: table::PREFIX.into() });
        let verdict = self.checkers.ledger.rights.check_read(user, &query, revision, operation.changes);
        self.require_property(rights::PROPERTY, verdict);
    }

    /// The server of `operation` was asked to pin the revision `past`, or else one no later than `present`.
    fn note_pin(&self, promise: &mut Promise, operation: &Operation, past: Option<Revision>, present: Revision) {
        // A server makes no new pin for a revision that is compacted already, and none has compacted more than the ledger.
        let was_in_time = past.is_none_or(|past| past.next() >= self.checkers.ledger.oldest());
        match self.only_store_of(operation) {
            Some(store) if was_in_time => promise.renew(store, past.map_or(present, |past| past.min(present))),
            Some(_) => {}
            None => *promise = Promise::Void,
        }
    }

    /// The store that has served `operation`, if that took one request and the store is still there.
    fn only_store_of(&self, operation: &Operation) -> Option<StoreId> {
        let [visit] = *operation.visits else { return None };
        self.store_of(visit.store.node).filter(|store| *store == visit.store)
    }

    fn listing_is_compacted(
        &mut self,
        operation: &Operation,
        reading: Option<Reading>,
        asked: Revision,
        oldest: Revision,
    ) {
        self.coverage.count(Count::ListingCompacted);
        self.check_compacted(asked, oldest);
        let (Some(reading), Some(store)) = (reading, self.only_store_of(operation)) else { return };
        let verdict = reading.promise.check_lost(store, asked);
        if self.scenario.settings.pinned_bytes.is_none() {
            self.require_property(pins::PROPERTY, verdict);
        } else {
            self.coverage.add(Count::PinDropped, verdict.is_err().into());
        }
    }
}

/// The lowest revision that a request names.
fn lowest(read: &Read) -> Option<Revision> {
    let of_span = |span: &Span| match span {
        Span::Stored(_, At::Named(revision) | At::Pinned(revision)) => Some(*revision),
        _ => None,
    };
    let of_part = |part: &Op| if let Op::GetAt(_, revision) = part { Some(*revision) } else { None };
    match read {
        Read::List { listings, .. } => listings.iter().flat_map(|listing| &listing.spans).filter_map(of_span).min(),
        Read::Outlined(op, _) => op.parts().filter_map(of_part).min(),
        _ => None,
    }
}
