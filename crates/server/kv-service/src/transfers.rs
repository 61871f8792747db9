//! Transfers: the requests of a client that asks for many parts of a backup, the log or a listing without waiting for each.
//!
//! Each part begins where the one before has ended, so the requests of a transfer wait here and are served one by one. This
//! owns their order. It does not own their rights, which are checked as each arrives, nor how many are in flight, which the client
//! decides. A request that cannot be served is declined, and its client sends the ordinary one instead.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use kv_store::api::ResponseBody;
use kv_store::protocol::{ApiCall, TransferPart, TransferRequest};
use raft_core::Instant;
use raft_node::ConnectionId;

use crate::request::{PendingRequest, RequestId};

/// The most transfers of one node. Further clients read one part per round trip.
const MAX_TRANSFERS: usize = 256;
/// A transfer without a request for this long makes room for others.
const IDLE_LIMIT: Duration = Duration::from_secs(60);
/// About the time to read a page of the log from the disk.
const DISK_PAUSE: Duration = Duration::from_millis(2);

/// The transfers of one node.
#[derive(Debug, Default)]
pub(crate) struct Transfers {
    by_id: BTreeMap<(ConnectionId, u64), Transfer>,
    /// The requests that get no part, and have no response yet.
    declined: Vec<RequestId>,
}

#[derive(Debug)]
struct Transfer {
    first: TransferPart,
    /// The part that is being served, or else the one for the next request.
    part: TransferPart,
    /// How many requests have arrived.
    requests: u64,
    waiting: VecDeque<Box<PendingRequest>>,
    /// The request that the node is working on.
    serving: Option<RequestId>,
    /// From when on the next request may be served.
    due: Instant,
}

impl Transfer {
    /// When it has a request to serve.
    fn next_wakeup(&self) -> Option<Instant> {
        let has_work = self.serving.is_none() && !self.waiting.is_empty();
        has_work.then_some(self.due)
    }

    fn is_abandoned(&self, now: Instant) -> bool {
        self.serving.is_none() && self.waiting.is_empty() && now >= self.due.after(IDLE_LIMIT)
    }
}

impl Transfers {
    /// Queues a request behind the earlier ones of its transfer.
    pub(crate) fn add(&mut self, request: Box<PendingRequest>, wanted: TransferRequest, now: Instant) {
        let TransferRequest { id, first, ordinal } = wanted;
        let key = (request.id.connection, id);
        if ordinal == 0 {
            self.begin(key, &first, now);
        }
        // The rights of the request were checked for `first`. And after a gap, it would get the part of another request.
        let continues = |transfer: &&mut Transfer| transfer.first == first && transfer.requests == ordinal;
        match self.by_id.get_mut(&key).filter(continues) {
            Some(transfer) => {
                transfer.requests += 1;
                transfer.waiting.push_back(request);
            }
            None => self.declined.push(request.id),
        }
    }

    fn begin(&mut self, key: (ConnectionId, u64), first: &TransferPart, now: Instant) {
        self.by_id.retain(|_, transfer| !transfer.is_abandoned(now));
        if self.by_id.len() < MAX_TRANSFERS && first.fits() {
            self.by_id.entry(key).or_insert_with(|| Transfer {
                first: first.clone(),
                part: first.clone(),
                requests: 0,
                waiting: VecDeque::new(),
                serving: None,
                due: now,
            });
        }
    }

    /// Returns a request whose turn has come, and the ordinary call for its part.
    pub(crate) fn take_due(&mut self, now: Instant) -> Option<(Box<PendingRequest>, ApiCall)> {
        let transfer = self.by_id.values_mut().find(|transfer| transfer.next_wakeup().is_some_and(|due| due <= now))?;
        let request = transfer.waiting.pop_front()?;
        transfer.serving = Some(request.id);
        Some((request, transfer.part.to_call()))
    }

    pub(crate) fn take_declined(&mut self) -> Vec<RequestId> {
        std::mem::take(&mut self.declined)
    }

    /// Whether the node is working on this request for a transfer.
    pub(crate) fn is_serving(&self, request: RequestId) -> bool {
        self.key_of(request).is_some()
    }

    /// Serves a request again in a moment, as its part is being read from the disk.
    pub(crate) fn postpone(&mut self, request: Box<PendingRequest>, now: Instant) {
        match self.key_of(request.id).and_then(|key| self.by_id.get_mut(&key)) {
            Some(transfer) => {
                transfer.serving = None;
                transfer.due = now.after(DISK_PAUSE);
                transfer.waiting.push_front(request);
            }
            None => self.declined.push(request.id),
        }
    }

    /// Moves the transfer of a request, if it has one, past this response.
    pub(crate) fn handle_served(&mut self, request: RequestId, body: &ResponseBody, payload: &[u8], now: Instant) {
        let Some(key) = self.key_of(request) else { return };
        let transfer = self.by_id.get_mut(&key).expect("it was just found");
        match transfer.part.clone().after(body, payload).filter(TransferPart::fits) {
            Some(next) => {
                transfer.part = next;
                transfer.serving = None;
                transfer.due = now;
            }
            None => self.end(key.0, key.1),
        }
    }

    /// Ends the transfer of a request, if it has one.
    pub(crate) fn handle_failed(&mut self, request: RequestId) {
        if let Some((connection, id)) = self.key_of(request) {
            self.end(connection, id);
        }
    }

    pub(crate) fn end(&mut self, connection: ConnectionId, id: u64) {
        if let Some(transfer) = self.by_id.remove(&(connection, id)) {
            self.declined.extend(transfer.waiting.iter().map(|request| request.id));
        }
    }

    pub(crate) fn end_connection(&mut self, connection: ConnectionId) {
        for (_, transfer) in self.by_id.extract_if((connection, 0)..=(connection, u64::MAX), |_, _| true) {
            self.declined.extend(transfer.waiting.iter().map(|request| request.id));
        }
    }

    pub(crate) fn next_wakeup(&self) -> Option<Instant> {
        if self.declined.is_empty() {
            self.by_id.values().filter_map(Transfer::next_wakeup).min()
        } else {
            Some(Instant::default())
        }
    }

    fn key_of(&self, request: RequestId) -> Option<(ConnectionId, u64)> {
        let mut of_connection = self.by_id.range((request.connection, 0)..=(request.connection, u64::MAX));
        of_connection.find(|(_, transfer)| transfer.serving == Some(request)).map(|(key, _)| *key)
    }
}
