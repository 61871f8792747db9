//! Receipts, so that a popped element is not lost with its reply.
//!
//! A blocking pop stores what it has taken in a receipt, in the same batch. RESP has no acknowledgement, so a later batch deletes
//! the receipt when the client's host has acknowledged the reply, and the client has then sent more or left, or a moment has
//! passed. If the epoch or the way to the client ends first, the elements are pushed back. A client may then receive one twice,
//! but a job that runs twice is better than one that never does.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;

use crate::clients::Clients;
use crate::db::{DATABASES, Db, End, Popped, Region};
use crate::environment::ClientId;
use crate::error::Result;
use crate::types::list::List;

/// How long a receipt outlasts the arrival of its reply, if the client is silent. A worker of Celery records the task that it has
/// popped with a command on another connection, and drops the task if that fails.
const GRACE: Duration = Duration::from_millis(200);

#[derive(Debug, Default)]
pub(crate) struct Receipts {
    /// The oldest first.
    pending: BTreeMap<ClientId, VecDeque<Pending>>,
    /// Those whose replies are written, with the end of their grace on the monotonic clock.
    written: BTreeMap<ClientId, (Duration, Vec<Pending>)>,
    deadlines: BTreeSet<(Duration, ClientId)>,
    issued: u64,
    /// How many elements were pushed back in this epoch.
    pub(crate) returned_elements: u64,
}

#[derive(Debug)]
struct Pending {
    /// Where the reply ends among the bytes for the client.
    sent_bytes: u64,
    database: u8,
    key: Vec<u8>,
}

impl Receipts {
    /// Stores the receipt for a reply that ends after `sent_bytes`.
    pub(crate) fn issue(&mut self, db: &mut Db, client: ClientId, sent_bytes: u64, popped: &Popped) {
        self.issued += 1;
        let key = Region::Receipts.key(db.database, &self.issued.to_be_bytes());
        db.draft.put(&key, &encode(popped));
        self.pending.entry(client).or_default().push_back(Pending { sent_bytes, database: db.database, key });
    }

    /// Begins the grace of the receipts whose replies are written.
    pub(crate) fn note_written(&mut self, client: ClientId, written_bytes: u64, now: Duration) {
        let Some(pending) = self.pending.get_mut(&client) else { return };
        while let Some(receipt) = pending.pop_front_if(|receipt| receipt.sent_bytes <= written_bytes) {
            let (deadline, written) = self.written.entry(client).or_insert((now + GRACE, Vec::new()));
            self.deadlines.insert((*deadline, client));
            written.push(receipt);
        }
        if pending.is_empty() {
            self.pending.remove(&client);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pending.is_empty() && self.written.is_empty()
    }

    pub(crate) fn has_any_of(&self, client: ClientId) -> bool {
        self.pending.contains_key(&client) || self.written.contains_key(&client)
    }

    fn take_written(&mut self, client: ClientId) -> Vec<Pending> {
        let Some((deadline, written)) = self.written.remove(&client) else { return Vec::new() };
        self.deadlines.remove(&(deadline, client));
        written
    }

    /// Deletes the receipts of the replies that were written to a client. Once it gets another reply, those jobs stay its own.
    pub(crate) fn acknowledge(&mut self, db: &mut Db, clients: &mut Clients, client: ClientId) {
        for receipt in self.take_written(client) {
            db.draft.delete(&receipt.key);
            clients.hold_for_everything(client);
        }
    }

    /// The client whose grace ends first, and when.
    pub(crate) fn first_deadline(&self) -> Option<(Duration, ClientId)> {
        self.deadlines.first().copied()
    }

    /// Pushes back what a client that is cut off may not have received.
    pub(crate) fn return_of(&mut self, db: &mut Db, client: ClientId) {
        let unwritten = self.pending.remove(&client).into_iter().flatten();
        for Pending { database, key, .. } in self.take_written(client).into_iter().chain(unwritten).rev() {
            self.push_back(db, database, &key);
        }
    }

    /// Pushes back what the clients of earlier epochs may not have received.
    pub(crate) fn return_all(&mut self, db: &mut Db) {
        for database in 0..DATABASES {
            let stored = db.tree().pairs(db.ranks_of(Region::Receipts.of(database)));
            let keys: Vec<_> = stored.map(|(key, _)| key.to_vec()).collect();
            keys.iter().rev().for_each(|key| self.push_back(db, database, key));
        }
    }

    /// The latest receipt goes first, so that the list has its former order.
    fn push_back(&mut self, db: &mut Db, database: u8, receipt: &[u8]) {
        // A flush deletes receipts with the keys.
        let Some(popped) = db.tree().get(receipt).and_then(decode) else { return };
        db.draft.delete(receipt);
        // A key of another type has replaced the list, and would have replaced these elements with it.
        self.returned_elements += db.in_database(database, |db| restore(db, &popped)).unwrap_or(0) as u64;
    }
}

/// Returns how many elements are back in their list. A list that is gone gets its deadline again, and stays gone if that has passed.
fn restore(db: &mut Db, Popped { key, end, elements, deadline_ms }: &Popped) -> Result<usize> {
    let mut list = List::find(db, key)?;
    let lost_deadline_ms = deadline_ms.filter(|_| !list.0.exists());
    if lost_deadline_ms.is_some_and(|deadline_ms| deadline_ms < db.now_ms) {
        return Ok(0);
    }
    list.push(db, *end, elements.iter().rev());
    if let Some(head) = db.head(key)?.filter(|_| lost_deadline_ms.is_some()) {
        db.set_deadline(key, head, lost_deadline_ms);
    }
    Ok(elements.len())
}

const IS_RIGHT: u8 = 1;
const HAS_DEADLINE: u8 = 0x80;

fn encode(Popped { key, end, elements, deadline_ms }: &Popped) -> Vec<u8> {
    let mut bytes = vec![(u8::from(*end == End::Right) * IS_RIGHT) | (u8::from(deadline_ms.is_some()) * HAS_DEADLINE)];
    bytes.extend(deadline_ms.iter().flat_map(|deadline_ms| deadline_ms.to_be_bytes()));
    for string in std::iter::once(key).chain(elements) {
        bytes.extend((string.len() as u32).to_be_bytes());
        bytes.extend_from_slice(string);
    }
    bytes
}

fn decode(bytes: &[u8]) -> Option<Popped> {
    let (flags, mut rest) = bytes.split_first()?;
    let deadline_ms =
        if flags & HAS_DEADLINE == 0 { None } else { Some(i64::from_be_bytes(rest.split_off(..8)?.try_into().ok()?)) };
    let mut strings = std::iter::from_fn(|| {
        let length = u32::from_be_bytes(rest.split_off(..4)?.try_into().ok()?);
        rest.split_off(..length as usize).map(Bytes::copy_from_slice)
    });
    let end = if flags & IS_RIGHT == 0 { End::Left } else { End::Right };
    Some(Popped { key: strings.next()?, end, elements: strings.collect(), deadline_ms })
}
