//! Receipts, so that a popped element is not lost with its reply.
//!
//! A blocking pop stores what it has taken in a receipt, in the same batch. Once the reply is written to the client's socket, a
//! later batch deletes the receipt. If the connection or the epoch ends first, the elements are pushed back. RESP has no
//! acknowledgement, so a client may then receive an element twice; a job that runs twice is better than one that never does.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;

use crate::db::{DATABASES, Db, End, Popped, Region};
use crate::environment::ClientId;
use crate::types::list::List;

#[derive(Debug, Default)]
pub(crate) struct Receipts {
    /// The oldest first.
    pending: BTreeMap<ClientId, VecDeque<Pending>>,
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

    /// Deletes the receipts of the replies that are written.
    pub(crate) fn note_written(&mut self, db: &mut Db, client: ClientId, written_bytes: u64) {
        let Some(pending) = self.pending.get_mut(&client) else { return };
        while let Some(receipt) = pending.pop_front_if(|receipt| receipt.sent_bytes <= written_bytes) {
            db.draft.delete(&receipt.key);
        }
    }

    /// Pushes back what a client that has left may not have received.
    pub(crate) fn return_of(&mut self, db: &mut Db, client: ClientId) {
        for Pending { database, key, .. } in self.pending.remove(&client).into_iter().flatten().rev() {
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
        let Some(Popped { key, end, elements }) = db.tree().get(receipt).and_then(decode) else { return };
        db.draft.delete(receipt);
        db.in_database(database, |db| {
            // A key of another type has replaced the list, and would have replaced these elements with it.
            if let Ok(mut list) = List::find(db, &key) {
                list.push(db, end, elements.iter().rev());
                self.returned_elements += elements.len() as u64;
            }
        });
    }
}

fn encode(Popped { key, end, elements }: &Popped) -> Vec<u8> {
    let mut bytes = vec![u8::from(*end == End::Right)];
    for string in std::iter::once(key).chain(elements) {
        bytes.extend((string.len() as u32).to_be_bytes());
        bytes.extend_from_slice(string);
    }
    bytes
}

fn decode(bytes: &[u8]) -> Option<Popped> {
    let (is_right, mut rest) = bytes.split_first()?;
    let mut strings = std::iter::from_fn(|| {
        let length = u32::from_be_bytes(rest.split_off(..4)?.try_into().ok()?);
        rest.split_off(..length as usize).map(Bytes::copy_from_slice)
    });
    let end = if *is_right == 1 { End::Right } else { End::Left };
    Some(Popped { key: strings.next()?, end, elements: strings.collect() })
}
