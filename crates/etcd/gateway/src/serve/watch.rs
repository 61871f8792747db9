//! The service `Watch`: each stream is one native stream of watches.
//!
//! Events wait in the node's history, not here. The node gets credit for more only when the connection has written the earlier ones.
//! So a client that has stopped reading costs that credit and one response, for as long as it likes.
//!
//! Clients never resume a watch that was cancelled, and those of Python no stream that has failed. So a stream waits for as
//! long as the cluster has no leader, and its watches outlast their token. It ends when the node cannot serve it any more, or
//! when its client must log in.

mod large;
mod queue;

use std::collections::{BTreeMap, VecDeque};

use etcd_api::{Code, ResponseHeader, Status, WatchCreateRequest, WatchRequest, WatchResponse};
use futures_util::FutureExt;
use kv_client::internal::Relayed;
use kv_client::{Error, ErrorKind, KeyChange, KeysWatchRequest, Revision, StreamMessage, WatchId, WatchStream};

use self::large::LargeResponse;
use self::queue::{HeadStart, Queue, Queued};
use super::Call;
use crate::node::{Caller, NodeView};
use crate::translate::watch::Watch;
use crate::translate::{errors, number};
use crate::transport::pieces::MAX_RESPONSE_BYTES;
use crate::transport::{RequestStream, Sink};

/// The ID of a response that is about no watch, or about all.
const NO_WATCH: i64 = -1;

/// One call of etcd's `Watch` method, which carries any number of watches.
struct WatchCall {
    call: Call,
    sink: Sink,
    native: WatchStream,
    queue: Queue,
    /// In boxes, since a map takes room for eleven, and most streams have one.
    watches: BTreeMap<WatchId, Box<ActiveWatch>>,
    /// By the IDs that the client knows.
    ids: BTreeMap<i64, WatchId>,
    next_id: i64,
    /// That of the last events.
    revision: Revision,
    /// The watch whose client waits for `created`. No further request has its turn meanwhile: responses keep their order.
    starting: Option<WatchId>,
    /// The present header, if it was asked for after the last request was read. A burst of requests shares it.
    header: Option<ResponseHeader>,
    /// How many requests for progress wait, the first at the node.
    progress_requests: u8,
    /// The messages that came in the middle of a large response. There is at most one for each watch and request.
    postponed: VecDeque<Relayed>,
}

struct ActiveWatch {
    id: i64,
    watch: Watch,
    /// The size of the events in the preview of a large revision so far.
    previewed_bytes: usize,
}

pub(crate) async fn serve(call: Call, requests: RequestStream, sink: Sink) -> Result<(), Status> {
    let _slot = call.node.stream_slot()?;
    // Boxed, so that the future of an open stream stays small.
    let native = Box::pin(call.patiently(|| open(&call))).await?;
    let (watches, ids) = Default::default();
    WatchCall {
        call,
        sink,
        native,
        queue: Queue::default(),
        watches,
        ids,
        next_id: 0,
        revision: Revision(0),
        starting: None,
        header: None,
        progress_requests: 0,
        postponed: VecDeque::new(),
    }
    .run(requests)
    .await
}

/// As in etcd, a stream opens without a valid token, and each of its watches is refused: only then does jetcd log in again.
async fn open(call: &Call) -> Result<WatchStream, Status> {
    let _turn = call.node.turn_to_open().await;
    match call.client().await {
        Err(status) if status != errors::INVALID_TOKEN && status != errors::USER_EMPTY => return Err(status),
        Ok(_) | Err(_) => {}
    }
    let opened = match call.own_client()?.paced_watch_stream().await {
        Err(error) if error.is_unauthenticated() => {
            call.node
                .client_with(&Caller { user: None, ..Caller::clone(&call.origin.caller) }, None)?
                .paced_watch_stream()
                .await
        }
        opened => opened,
    };
    opened.map_err(|error| call.failure(error))
}

impl WatchCall {
    async fn run(&mut self, mut requests: RequestStream) -> Result<(), Status> {
        // The watches keep delivering events after the client has ended its stream of requests. A JSON client usually
        // sends a single request, and then only reads.
        let mut has_more = true;
        loop {
            self.take_turns().await?;
            if let Some(message) = self.postponed.pop_front() {
                self.handle_relayed(message).await?;
                continue;
            }

            tokio::select! {
                request = requests.next(), if has_more && self.queue.has_room() && self.native.takes_requests() => {
                    has_more = self.enqueue_arrived(request, &mut requests);
                }
                message = self.next_relayed() => {
                    if let Some(message) = message? {
                        self.handle_relayed(message).await?;
                    }
                }
            }
        }
    }

    /// Queues a request, and those that have arrived with it. Returns `false` after the last of the stream.
    fn enqueue_arrived(&mut self, first: Result<Option<WatchRequest>, Status>, rest: &mut RequestStream) -> bool {
        let mut arrived = Some(first);
        while let Some(next) = arrived {
            let Some(request) = next.transpose() else { return false };
            self.queue.push(request, &self.call.node);
            arrived = if self.queue.has_room() { rest.next().now_or_never() } else { None };
        }
        true
    }

    /// Handles the queued requests, until one waits for the node.
    async fn take_turns(&mut self) -> Result<(), Status> {
        loop {
            while let Some((mut watch, head_start)) = self.queue.next_ahead() {
                choose_start(&mut watch, HeadStart::None, &self.call).await;
                *head_start = HeadStart::Requested(request_from_node(&mut self.native, &watch), watch.request.from);
            }

            let next = if self.starting.is_none() { self.queue.pop() } else { None };
            let Some(Queued { request, head_start, .. }) = next else { break };
            self.handle_request(request?, head_start).await?;
        }

        self.header = None;
        Ok(())
    }

    /// Waits for the node's next frame, which may have no message. Loses nothing when it is dropped.
    async fn next_relayed(&mut self) -> Result<Option<Relayed>, Status> {
        loop {
            let needs_credit = self.native.needs_credit();
            tokio::select! {
                biased;
                () = self.sink.written(), if needs_credit => self.native.give_credit(),
                message = self.native.next_relayed() => return message.map_err(|error| interruption(&error)),
            }
        }
    }

    async fn present_header(&mut self) -> Result<Option<ResponseHeader>, Status> {
        if self.header.is_none() {
            self.header = Box::pin(self.call.present_header()).await?;
        }
        Ok(self.header.clone())
    }

    async fn handle_request(&mut self, request: WatchRequest, head_start: HeadStart) -> Result<(), Status> {
        if let Some(create) = request.create_request {
            return self.create(&create, head_start).await;
        }
        if let Some(native) = request.cancel_request.and_then(|cancel| self.ids.get(&cancel.watch_id).copied()) {
            self.native.cancel(native);
            let (watch_id, header) = (self.remove(native), self.present_header().await?);
            return self
                .sink
                .send(&WatchResponse { header, watch_id, canceled: true, ..WatchResponse::default() })
                .await;
        }
        if request.progress_request.is_some() {
            if self.progress_requests == 0 {
                self.native.request_progress();
            }
            self.progress_requests = self.progress_requests.saturating_add(1);
        }
        Ok(())
    }

    async fn create(&mut self, request: &WatchCreateRequest, head_start: HeadStart) -> Result<(), Status> {
        let mut watch = match Watch::new(request) {
            Ok(_) if request.watch_id != 0 && self.ids.contains_key(&request.watch_id) => {
                if let HeadStart::Requested(native, _) = head_start {
                    self.native.cancel(native);
                }
                return self.refuse("mvcc: duplicate watch ID provided on the WatchStream".to_owned()).await;
            }
            Ok(watch) => watch,
            Err(reason) => return self.refuse(reason.to_owned()).await,
        };
        let mut id = request.watch_id;
        if id == 0 {
            id = (self.next_id..).find(|id| !self.ids.contains_key(id)).unwrap_or_default();
            self.next_id = id + 1;
        }

        choose_start(&mut watch, head_start, &self.call).await;
        let native = match head_start {
            HeadStart::Requested(native, _) => native,
            HeadStart::None | HeadStart::Begun(_) => request_from_node(&mut self.native, &watch),
        };
        self.await_start(native, Box::new(ActiveWatch { id, watch, previewed_bytes: 0 }));
        Ok(())
    }

    fn await_start(&mut self, native: WatchId, entry: Box<ActiveWatch>) {
        self.ids.insert(entry.id, native);
        self.watches.insert(native, entry);
        self.starting = Some(native);
    }

    /// Requests a watch again, from another revision.
    fn restart(&mut self, native: WatchId, from: Option<Revision>) {
        self.native.cancel(native);
        if let Some(mut entry) = self.watches.remove(&native) {
            entry.watch.request = KeysWatchRequest { from, ..entry.watch.request };
            let native = request_from_node(&mut self.native, &entry.watch);
            self.await_start(native, entry);
        }
    }

    /// Returns the ID that the client knows.
    fn remove(&mut self, native: WatchId) -> i64 {
        let id = self.watches.remove(&native).map_or(NO_WATCH, |entry| entry.id);
        self.ids.remove(&id);
        id
    }

    async fn handle_relayed(&mut self, relayed: Relayed) -> Result<(), Status> {
        match relayed {
            Relayed::Message(message) => self.handle_message(message).await,
            Relayed::Preview(native, changes) => Box::pin(self.handle_preview(native, changes)).await,
        }
    }

    async fn handle_message(&mut self, message: StreamMessage) -> Result<(), Status> {
        let (watch_id, revision, created) = match message {
            StreamMessage::Changes(native, changes) => return self.handle_changes(native, changes).await,
            StreamMessage::Ended(native, error) => return Box::pin(self.handle_end(native, error)).await,
            StreamMessage::Started(native, revision) => {
                let Some(ActiveWatch { id, watch, .. }) = self.watches.get(&native).map(Box::as_ref) else {
                    self.native.cancel(native);
                    self.queue.set_back(native, HeadStart::Begun(revision));
                    return Ok(());
                };
                // Its start was in the future, and is not any more.
                if watch.request.from.is_none() && (Revision(1)..=revision).contains(&watch.start()) {
                    self.restart(native, Some(watch.start()));
                    return Ok(());
                }
                self.starting = None;
                // The events of a watch without a start are those after this revision.
                let chosen = watch.request.from.filter(|_| watch.start() == Revision(0));
                (*id, chosen.map_or(revision, Revision::previous), true)
            }
            StreamMessage::Progress(native, revision) => match self.watches.get(&native).map(Box::as_ref) {
                Some(ActiveWatch { id, watch, .. }) if watch.has_reached(revision) => (*id, revision, false),
                Some(_) | None => return Ok(()),
            },
            StreamMessage::AllProgress(revision) => {
                self.progress_requests -= 1;
                if self.progress_requests > 0 {
                    self.native.request_progress();
                }
                if !self.watches.values().all(|entry| entry.watch.has_reached(revision)) {
                    return Ok(());
                }
                (NO_WATCH, revision, false)
            }
        };
        self.sink
            .send(&WatchResponse { header: self.call.header(revision), watch_id, created, ..Default::default() })
            .await
    }

    async fn handle_changes(&mut self, native: WatchId, changes: Vec<KeyChange>) -> Result<(), Status> {
        let Some(ActiveWatch { id, watch, .. }) = self.watches.get_mut(&native).map(Box::as_mut) else { return Ok(()) };
        let (watch_id, responses) = (*id, watch.push(changes));
        for (response, revision) in responses {
            let header = self.header_of_events(revision).await;
            self.sink.send(&WatchResponse { header, watch_id, ..response }).await?;
        }
        Ok(())
    }

    async fn header_of_events(&mut self, revision: Revision) -> Option<ResponseHeader> {
        // A stream may outlive many terms.
        if revision > std::mem::replace(&mut self.revision, revision) {
            self.call.view = self.call.node.view().await.unwrap_or(self.call.view);
        }
        self.call.header(revision)
    }

    /// Measures a large revision, and sends it once its preview is complete.
    async fn handle_preview(&mut self, native: WatchId, changes: Vec<KeyChange>) -> Result<(), Status> {
        let Some(ActiveWatch { id, watch, previewed_bytes, .. }) = self.watches.get_mut(&native).map(Box::as_mut)
        else {
            return Ok(());
        };
        let complete = changes.last().filter(|change| change.last).map(|change| change.revision);
        *previewed_bytes += large::measured(watch.events(changes));
        let Some(revision) = complete else { return Ok(()) };
        let (watch_id, size_bytes) = (*id, std::mem::take(previewed_bytes));
        // Its client wants none of the events, so they are dropped like any others.
        if size_bytes == 0 {
            return Ok(());
        }
        let head = WatchResponse { header: self.header_of_events(revision).await, watch_id, ..Default::default() };
        if size_bytes > MAX_RESPONSE_BYTES {
            self.native.cancel(native);
            self.remove(native);
            let cancel_reason = format!("the events of revision {revision} exceed 2 GiB; watch with `fragment`");
            return self.sink.send(&WatchResponse { canceled: true, cancel_reason, ..head }).await;
        }
        let response = LargeResponse::begin(&head, size_bytes, &self.sink, &self.call).await;
        self.send_large(native, response).await
    }

    /// Passes on the changes of a large revision. Nothing else may be sent until its response is complete.
    async fn send_large(&mut self, native: WatchId, mut response: LargeResponse) -> Result<(), Status> {
        loop {
            let Some(relayed) = self.next_relayed().await? else { continue };
            match relayed {
                Relayed::Message(StreamMessage::Changes(of, changes)) if of == native => {
                    let is_last = changes.last().is_some_and(|change| change.last);
                    let watch = &self.watches.get(&native).ok_or(errors::FOREIGN_RESULTS)?.watch;
                    response.push(watch.events(changes).collect(), &mut self.sink).await?;
                    if is_last {
                        return response.end(&mut self.sink).await;
                    }
                }
                Relayed::Message(StreamMessage::Ended(of, error)) if of == native => return Err(interruption(&error)),
                other @ (Relayed::Message(_) | Relayed::Preview(..)) => self.postponed.push_back(other),
            }
        }
    }

    async fn handle_end(&mut self, native: WatchId, error: Error) -> Result<(), Status> {
        let was_starting = self.starting.take_if(|starting| *starting == native).is_some();
        let Some(ActiveWatch { watch, .. }) = self.watches.get(&native).map(Box::as_ref) else {
            self.queue.set_back(native, HeadStart::None);
            return Ok(());
        };

        let (from, has_start) = (watch.request.from, watch.start() > Revision(0));
        match error.kind() {
            ErrorKind::Timeout | ErrorKind::NoLeader if was_starting => {
                self.call.pause_after(interruption(&error)).await?;
                let from = if has_start || from.is_some() { from } else { own_next_revision(&self.call).await };
                self.restart(native, from);
                return Ok(());
            }
            // Users were enabled, or this one was deleted. A client with a password logs in, and resumes.
            ErrorKind::Invalid if error.is_unauthenticated() && !was_starting => return Err(interruption(&error)),
            // The node does not wait for a future revision. So the watch begins now, and drops what comes before that.
            ErrorKind::Invalid if was_starting && from.is_some() && !error.is_denied() => {
                self.restart(native, None);
                return Ok(());
            }
            // Its client did not ask for that revision.
            ErrorKind::Compacted if was_starting && from.is_some() && !has_start => {
                self.restart(native, None);
                return Ok(());
            }
            ErrorKind::Compacted | ErrorKind::Invalid | ErrorKind::TooLarge | ErrorKind::Overloaded => {}
            ErrorKind::Timeout
            | ErrorKind::NoLeader
            | ErrorKind::Unavailable
            | ErrorKind::NoSpace
            | ErrorKind::SessionExpired
            | ErrorKind::WrongType
            | ErrorKind::Conflict
            | ErrorKind::NoSuchLease
            | ErrorKind::Server => return Err(interruption(&error)),
        }
        let (watch_id, header) = (self.remove(native), self.present_header().await?);
        let response = WatchResponse { header, watch_id, ..WatchResponse::default() };
        let Some(oldest) = error.oldest() else {
            let Status { code, message } = self.call.failure(error);
            let cancel_reason = format!("rpc error: code = {code:?} desc = {message}");
            if was_starting {
                return self.refuse(cancel_reason).await;
            }
            return self.sink.send(&WatchResponse { canceled: true, cancel_reason, ..response }).await;
        };
        if was_starting {
            self.sink.send(&WatchResponse { created: true, ..response.clone() }).await?;
        }
        self.sink.send(&WatchResponse { canceled: true, compact_revision: number(oldest.0), ..response }).await
    }

    async fn refuse(&mut self, cancel_reason: String) -> Result<(), Status> {
        let response = WatchResponse { created: true, canceled: true, cancel_reason, ..WatchResponse::default() };
        let header = self.present_header().await?;
        self.sink.send(&WatchResponse { header, watch_id: NO_WATCH, ..response }).await
    }
}

fn request_from_node(native: &mut WatchStream, watch: &Watch) -> WatchId {
    native.start_relayed(watch.request.clone(), !watch.accepts_fragments(), watch.wants_progress())
}

async fn choose_start(watch: &mut Watch, head_start: HeadStart, call: &Call) {
    watch.request.from = match head_start {
        HeadStart::Requested(_, from) => from,
        HeadStart::None | HeadStart::Begun(_) if watch.start() > Revision(0) => return,
        // The leader need not be asked again.
        HeadStart::Begun(revision) => Some(revision.next()),
        HeadStart::None => own_next_revision(call).await,
    };
}

/// Where a watch without a start begins at a node that has lost its leader, as in etcd. A watch with a later start must not
/// begin there, because a compaction of revisions that it does not want would cancel it.
async fn own_next_revision(call: &Call) -> Option<Revision> {
    // A store is empty while a snapshot replaces it.
    let has_own_present = |view: &NodeView| view.is_cut_off() && view.revision > Revision(0);
    call.node.view().await.ok().filter(has_own_present).map(|view| view.revision.next())
}

/// The error that makes a client resume.
fn interruption(error: &Error) -> Status {
    Status::new(Code::Unavailable, error.to_string())
}
