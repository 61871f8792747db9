//! Receipts, so that a popped element is not lost with its reply.
//!
//! A blocking pop stores what it has taken in a receipt, in the same batch. RESP has no acknowledgement, so a later batch deletes
//! the receipt when the client's host has acknowledged the reply, and the client has then sent more or left, or a moment has
//! passed. If the connection ends first, the elements are pushed back. A client may then receive one twice, but a job that runs twice
//! is better than one that never does. If only the epoch or the link to a follower ends, the receipt is an *orphan* until its session
//! comes back or is given up.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;

use crate::clients::Clients;
use crate::db::{DATABASES, Db, End, Popped, Region};
use crate::environment::ClientId;
use crate::error::Result;
use crate::sessions::SessionId;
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
    /// Each group with the time at which its session was lost.
    orphans: BTreeMap<SessionId, (Duration, Vec<Pending>)>,
    losses: BTreeSet<(Duration, SessionId)>,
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
    pub(crate) fn issue(
        &mut self,
        db: &mut Db,
        client: ClientId,
        session: Option<SessionId>,
        sent_bytes: u64,
        popped: &Popped,
    ) {
        self.issued += 1;
        let mut key = Region::Receipts.key(db.database, &self.issued.to_be_bytes());
        if let Some(SessionId { gateway, connection }) = session {
            key.extend(gateway.to_be_bytes());
            key.extend(connection.to_be_bytes());
        }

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

    /// The clients that have one, perhaps with repetitions.
    pub(crate) fn holders(&self) -> impl Iterator<Item = ClientId> {
        self.pending.keys().chain(self.written.keys()).copied()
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

    fn take_all(&mut self, client: ClientId) -> Vec<Pending> {
        let mut all = self.take_written(client);
        all.extend(self.pending.remove(&client).into_iter().flatten());
        all
    }

    /// Pushes back what a client that is cut off may not have received.
    pub(crate) fn return_of(&mut self, db: &mut Db, client: ClientId) {
        for Pending { database, key, .. } in self.take_all(client).into_iter().rev() {
            self.push_back(db, database, &key);
        }
    }

    /// Takes over the receipts of earlier epochs. Those without a session are pushed back.
    pub(crate) fn inherit(&mut self, db: &mut Db, now: Duration) {
        for database in 0..DATABASES {
            let stored = db.tree().pairs(db.ranks_of(Region::Receipts.of(database)));
            let keys: Vec<_> = stored.map(|(key, _)| key.to_vec()).collect();

            for key in keys.into_iter().rev() {
                if let Some((count, session)) = count_and_session_in(&key) {
                    self.issued = self.issued.max(count);
                    self.add_orphan(session, Pending { sent_bytes: 0, database, key }, now);
                } else {
                    self.push_back(db, database, &key);
                }
            }
        }
    }

    /// Keeps the receipts of a client for its session.
    pub(crate) fn orphan(&mut self, client: ClientId, session: SessionId, now: Duration) {
        for receipt in self.take_all(client) {
            self.add_orphan(session, receipt, now);
        }
    }

    fn add_orphan(&mut self, session: SessionId, receipt: Pending, now: Duration) {
        let (lost_at, orphans) = self.orphans.entry(session).or_insert((now, Vec::new()));
        orphans.push(receipt);
        self.losses.insert((*lost_at, session));
    }

    fn take_orphans(&mut self, session: SessionId) -> Vec<Pending> {
        let Some((lost_at, orphans)) = self.orphans.remove(&session) else { return Vec::new() };
        self.losses.remove(&(lost_at, session));
        orphans
    }

    /// Gives a session its receipts back. Their replies end within `sent_bytes`. Returns whether it has any.
    pub(crate) fn adopt(&mut self, session: SessionId, client: ClientId, sent_bytes: u64) -> bool {
        let mut orphans = self.take_orphans(session);
        orphans.sort_by(|one, other| one.key.cmp(&other.key));

        for orphan in orphans {
            self.pending.entry(client).or_default().push_back(Pending { sent_bytes, ..orphan });
        }
        self.has_any_of(client)
    }

    /// When the session of the oldest orphan was lost.
    pub(crate) fn first_loss(&self) -> Option<Duration> {
        self.losses.first().map(|(lost_at, _)| *lost_at)
    }

    /// Pushes back the orphans of the sessions that were lost by this time.
    pub(crate) fn return_orphans(&mut self, db: &mut Db, lost_by: Duration) {
        let mut orphans = Vec::new();
        while let Some(&(_, session)) = self.losses.first().filter(|(lost_at, _)| *lost_at <= lost_by) {
            orphans.extend(self.take_orphans(session));
        }

        orphans.sort_by(|one, other| other.key.cmp(&one.key));
        for Pending { database, key, .. } in orphans {
            self.push_back(db, database, &key);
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

fn count_and_session_in(key: &[u8]) -> Option<(u64, SessionId)> {
    let (&[count, gateway, connection], _) = key.get(1..)?.as_chunks() else { return None };
    let [count, gateway, connection] = [count, gateway, connection].map(u64::from_be_bytes);
    Some((count, SessionId { gateway, connection }))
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
