//! Steps in the log. A record is committed together with the changes of its step, so a request has run if and only if it has one.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::sync::Arc;

use redis_state::notes::Notes;
use serde::{Deserialize, Serialize, Serializer};

use super::exchange::{Checkpoint, Point, Ticket};
use crate::closures::Reason;

/// Longer replies would burden the log of every write, for the sake of a rare failure.
pub(crate) const MAX_RECORDED_BYTES: usize = 16 << 10;
/// The replies of a step may exceed its changes by so much. So the log grows with what is written, and not with what is read.
pub(crate) const FREE_RECORDED_BYTES: usize = 256;

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Record<'a> {
    pub(crate) connection: u64,
    pub(crate) follows: u64,
    pub(crate) checkpoint: Cow<'a, Checkpoint>,
    /// Whether the connection ends after it.
    pub(crate) closes: bool,
    /// Whether the replies are left out.
    pub(crate) is_too_long: bool,
    #[serde(serialize_with = "as_bytes")]
    pub(crate) replies: &'a [u8],
}

/// By default, a slice is written one item at a time.
fn as_bytes<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bytes(bytes)
}

impl Record<'_> {
    pub(crate) fn append_to(&self, records: &mut Vec<u8>) {
        postcard::to_extend(self, records).expect("a vector takes any record");
    }
}

/// What the log has said about a gateway when its present generation arrived. Its earlier ones can add nothing to that.
#[derive(Debug)]
pub(crate) struct History {
    pub(crate) generation: u64,
    quiet_since: Option<Point>,
    complete_after: Option<Point>,
    batches: Vec<Arc<[u8]>>,
    /// Thousands of sessions may ask. `None` if a record cannot be read.
    index: OnceCell<Option<Vec<Place>>>,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    connection: u64,
    batch: u32,
    offset: u32,
}

impl History {
    pub(crate) fn of(notes: &Notes, gateway: u64, generation: u64) -> Self {
        Self {
            generation,
            quiet_since: notes.quiet_since().map(Point::from),
            complete_after: notes.complete_after(gateway).map(Point::from),
            batches: notes.records_of(gateway),
            index: OnceCell::new(),
        }
    }

    /// Whether the unanswered input of a session may have published a message.
    pub(crate) fn may_have_published(&self, ticket: &Ticket) -> bool {
        ticket.doubt.is_some_and(|doubt| self.quiet_since.is_none_or(|since| since > doubt))
    }

    /// The committed steps that a session has not got, in order. They can only be in batches after `doubt`.
    pub(crate) fn missing_steps(&self, ticket: &Ticket, doubt: Option<Point>) -> Result<Vec<Record<'_>>, Reason> {
        let Some(doubt) = doubt else { return Ok(Vec::new()) };
        if self.complete_after.is_none_or(|complete_after| complete_after > doubt) {
            return Err(Reason::UNKNOWN_OUTCOME);
        }
        let records = self.records_of(ticket.id.connection).ok_or(Reason::UNKNOWN_OUTCOME)?;

        let mut steps: Vec<Record<'_>> = Vec::new();
        for record in records.into_iter().filter(|record| record.checkpoint.step > ticket.saved.step) {
            // The first step of an executor includes those that it has replayed.
            steps.truncate(steps.partition_point(|earlier| earlier.checkpoint.step <= record.follows));

            // A step without a record has only read. It cannot run again, since it would now see a later write.
            let reached = steps.last().map_or(ticket.saved.step, |last| last.checkpoint.step);
            if record.follows != reached || record.is_too_long {
                return Err(Reason::LOST_REPLY);
            }
            steps.push(record);
        }
        Ok(steps)
    }

    fn records_of(&self, connection: u64) -> Option<Vec<Record<'_>>> {
        let index = self.index.get_or_init(|| self.build_index()).as_ref()?;
        let first = index.partition_point(|place| place.connection < connection);
        let places = index.iter().skip(first).take_while(|place| place.connection == connection);

        let read = |place: &Place| {
            let batch = self.batches.get(place.batch as usize)?;
            postcard::from_bytes(batch.get(place.offset as usize..)?).ok()
        };
        places.map(read).collect()
    }

    fn build_index(&self) -> Option<Vec<Place>> {
        let mut index = Vec::new();
        for (records, batch) in self.batches.iter().zip(0..) {
            let mut rest = &**records;
            while !rest.is_empty() {
                let offset = (records.len() - rest.len()) as u32;
                let (Record { connection, .. }, after) = postcard::take_from_bytes(rest).ok()?;
                index.push(Place { connection, batch, offset });
                rest = after;
            }
        }

        index.sort_unstable();
        Some(index)
    }
}
