//! Simulated clients that watch a key, a prefix or a range: they read slowly at times, and break off and resume at another server. The
//! cursor of `kv-client` says where, and [`events`] checks what it delivers.

mod events;

use std::collections::VecDeque;

use bytes::Bytes;
use kv_client::internal::Cursor;
use kv_store::api::{Push, PushBody, Request, RequestBody, Response, ResponseBody, WatchEvent, WatchTarget};
use kv_store::auth::ROOT;
use kv_store::ops::{KeyChange, OpRequest, WatchPush};
use kv_store::{Keys, Revision};
use raft_net::{Frame, FrameKind, Hello, PROTOCOL_VERSIONS, Role};
use raft_node::{ConnectionId, Serves};
use raft_replica::server::event::ClientEvent;

use super::{Event, Owner, World};
use crate::checkers::pins::{Promise, StoreId};
use crate::checkers::rights;
use crate::coverage::Count;
use crate::node::{KvEvent, ProcessEvent};
use crate::random::Random;
use crate::scenario::Scenario;
use crate::table;
use crate::time::{MILLIS, SECONDS, Time};

/// The watchers of a run.
const COUNT: usize = 3;
/// The longest delay of a slow watcher.
const SLOW: Time = 3 * SECONDS;

/// A client that watches.
#[derive(Debug)]
pub(crate) struct Watcher {
    random: Random,
    target: Target,
    previous: bool,
    /// The library's position; `None` before the watch has begun.
    cursor: Option<Cursor>,
    /// What it must deliver next.
    next: Option<Position>,
    link: Option<Link>,
    /// The changes that were previewed on this link, and have not come again yet.
    preview: VecDeque<KeyChange>,
    /// The orders that explain what it has got of the current revision.
    orders: Vec<Order>,
    last_request: u64,
    is_slow: bool,
}

/// What is watched, and by which request.
#[derive(Debug)]
enum Target {
    Released(WatchTarget),
    /// By [`OpRequest::Watch`]: from the first key up to the second one, exclusive.
    Range(&'static str, Option<&'static str>),
    /// By [`OpRequest::RelayedWatch`]: the keys of the table from this one on, each revision in the order written.
    Relayed {
        from: &'static str,
        previews: bool,
    },
}

/// The order of the changes within a revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Order {
    Keys,
    Written,
}

/// Some end at a key that changes.
const RANGES: [(&str, Option<&str>); 4] = [("", None), ("b1", Some("b3")), ("b2", Some("l")), ("e", Some("r02/0."))];

/// The event of `revision` after the first `delivered` ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Position {
    revision: Revision,
    delivered: usize,
}

#[derive(Clone, Copy, Debug)]
struct Link {
    connection: ConnectionId,
    user: &'static str,
    node: usize,
    process: u64,
    request: u64,
    /// What clients knew when it was requested.
    floor: Revision,
    /// Frames arrive in order: none before this.
    last_at: Time,
    has_begun: bool,
    /// The store that it was requested from.
    store: StoreId,
    /// What that store keeps for it.
    promise: Promise,
}

/// The watchers of a run.
pub(crate) fn watchers(scenario: &Scenario) -> Vec<Watcher> {
    (0..COUNT).map(|watcher| Watcher::new(Random::new(scenario.seed, 200 + watcher as u64), scenario)).collect()
}

impl Watcher {
    fn new(mut random: Random, scenario: &Scenario) -> Self {
        let ops_per_mille = scenario.ops_per_mille;
        let target = match random.below(4) {
            0 => WatchTarget::Prefix(Bytes::new()),
            1 => WatchTarget::Prefix(Bytes::from_static(b"b")),
            2 => WatchTarget::Prefix(Bytes::from_static(b"r0")),
            _ => WatchTarget::Key(Bytes::from_static(b"c01/0.")),
        };
        let range = random.chance(ops_per_mille).then(|| random.pick(&RANGES));
        let target = range.map_or(Target::Released(target), |(from, to)| Target::Range(from, to));
        let relayed = Target::Relayed { from: random.pick(&["t", "t", "te"]), previews: random.chance(700) };
        // Only a relayed watch that has fallen behind gets previews of large revisions.
        let (relayed_per_mille, slow_per_mille) =
            if scenario.settings.has_large_values { (700, 700) } else { (ops_per_mille / 2, 200) };
        let target = if random.chance(relayed_per_mille) { relayed } else { target };
        let (previous, is_slow, preview) = (random.chance(500), random.chance(slow_per_mille), VecDeque::new());
        Self {
            random,
            target,
            previous,
            cursor: None,
            next: None,
            link: None,
            preview,
            orders: Vec::new(),
            last_request: 0,
            is_slow,
        }
    }

    fn start_at(&mut self, revision: Revision) {
        self.cursor = Some(Cursor::new(revision));
        self.next = Some(Position { revision, delivered: 0 });
    }
}

impl World {
    fn watcher(&mut self, watcher: usize) -> &mut Watcher {
        self.watchers.get_mut(watcher).expect("a watcher of this run")
    }

    /// A watcher's timer: it looks for a server if it has none, and sometimes disconnects.
    pub(crate) fn watcher_acts(&mut self, watcher: usize) {
        let is_healed = self.is_healed;
        let pause = self.watcher(watcher).random.between(50 * MILLIS, 500 * MILLIS);
        self.schedule(self.now + pause, Event::Watcher { watcher });
        if let Some(link) = self.watcher(watcher).link {
            let is_there = self.node(link.node).process(link.process).is_some();
            let is_silent = !link.has_begun && self.now > link.last_at + SECONDS;
            if is_there && !is_silent && (is_healed || !self.watcher(watcher).random.chance(20)) {
                return self.request_progress(watcher, link);
            }
            self.break_off(watcher, link);
        }
        self.begin_watch(watcher);
    }

    /// Only while there are faults: at the end of a run no request may be pending.
    fn request_progress(&mut self, watcher: usize, link: Link) {
        let is_healed = self.is_healed;
        let this = self.watcher(watcher);
        if !matches!(this.target, Target::Released(_)) && !is_healed && this.random.chance(300) {
            this.last_request += 1;
            self.send_of_watcher(watcher, link, RequestBody::Write, OpRequest::Progress.to_payload());
        }
    }

    fn send_of_watcher(&mut self, watcher: usize, link: Link, body: RequestBody, payload: Bytes) {
        let request = Request { id: self.watcher(watcher).last_request, timeout_ms: 1_000, body };
        let frame = Frame::new(FrameKind::Request, &request, payload);
        let what = Box::new(ProcessEvent::Request { connection: link.connection, frame });
        let at = self.now + self.scenario.settings.latency;
        self.schedule(at, Event::Arrive { node: link.node, process: link.process, what });
    }

    fn break_off(&mut self, watcher: usize, link: Link) {
        self.watcher(watcher).link = None;
        self.connections.remove(&link.connection);
        let what = Box::new(ProcessEvent::Server(KvEvent::Client(link.connection, ClientEvent::Left)));
        self.schedule(self.now, Event::Arrive { node: link.node, process: link.process, what });
    }

    fn begin_watch(&mut self, watcher: usize) {
        let nodes = self.nodes.len();
        let node = self.watcher(watcher).random.index(nodes);
        let (now, floor) = (self.now, self.checkers.real_time.floor());
        let machine = self.node(node);
        let Some(process) = machine.process.as_ref().filter(|process| !process.server.is_stopping()) else { return };
        if machine.paused_until > now {
            return;
        }
        let hello = Hello { versions: PROTOCOL_VERSIONS, cluster: None, role: Role::Client };
        if process.server.handshakes().lock().admit(&hello, Serves { clients: true, peers: true }).is_err() {
            return;
        }
        let number = process.number;
        let store = StoreId { node, process: number, restores: process.restores };
        let user = if self.is_healed { ROOT } else { rights::user_of(watcher as u64) };
        let connection = self.open_connection(Owner::Watcher(watcher), user);
        let this = self.watcher(watcher);
        // Another server may have another order, so a gateway discards what it has of a revision.
        if let (Target::Relayed { .. }, Some(next)) = (&this.target, this.next) {
            this.start_at(next.revision);
        }
        this.last_request += 1;
        let request = this.last_request;
        let from = this.cursor.as_mut().map(|cursor| {
            cursor.resume();
            cursor.revision()
        });
        let link = Link {
            connection,
            user,
            node,
            process: number,
            request,
            floor,
            last_at: now,
            has_begun: false,
            store,
            promise: Promise::None,
        };
        this.link = Some(link);
        this.preview.clear();
        let previous = this.previous;
        let (body, payload) = match &this.target {
            Target::Released(target) => (RequestBody::Watch { target: target.clone(), from, previous }, Bytes::new()),
            Target::Range(start, end) => {
                let keys = Keys::Range { from: (*start).into(), to: end.map(Bytes::from) };
                (RequestBody::Write, OpRequest::Watch { keys, from, previous }.to_payload())
            }
            &Target::Relayed { from: start, previews } => {
                let keys = Keys::Prefix(table::PREFIX.into()).resumed_at(start.into());
                (RequestBody::Write, OpRequest::RelayedWatch { keys, from, previous, previews }.to_payload())
            }
        };
        self.send_of_watcher(watcher, link, body, payload);
    }

    /// A server sends a frame: it arrives in order, at once or slowly, and the server learns when.
    pub(crate) fn send_to_watcher(&mut self, watcher: usize, connection: ConnectionId, frame: Frame) {
        let (now, latency, jitter) = (self.now, self.scenario.settings.latency, self.scenario.settings.jitter);
        let is_healed = self.is_healed;
        let this = self.watcher(watcher);
        let slowly = if this.is_slow && !is_healed { this.random.below(SLOW) } else { 0 };
        let later = this.random.below(jitter + 1) + slowly;
        let Some(link) = this.link.as_mut().filter(|link| link.connection == connection) else { return };
        let at = (now + latency + later).max(link.last_at);
        link.last_at = at;
        let (node, process) = (link.node, link.process);
        if frame.kind == FrameKind::Push {
            let pushed = ClientEvent::Pushed { frames: 1, size_bytes: frame.size_bytes() };
            let what = Box::new(ProcessEvent::Server(KvEvent::Client(connection, pushed)));
            self.schedule(at, Event::Arrive { node, process, what });
            if slowly > SECONDS {
                self.coverage.count(Count::WatchFellBehind);
            }
        }
        self.schedule(at, Event::Reply { to: Owner::Watcher(watcher), connection, frame: Box::new(frame) });
    }

    /// A frame arrives at a watcher.
    pub(crate) fn watcher_receives(&mut self, watcher: usize, connection: ConnectionId, frame: &Frame) {
        let Some(link) = self.watcher(watcher).link.filter(|link| link.connection == connection) else { return };
        let next = self.watcher(watcher).next;
        self.trace.line(self.now, || format!("w{watcher} is told by n{}, being at {next:?}: {frame:?}", link.node + 1));
        let understood = match frame.kind {
            FrameKind::Response => self.watcher_receives_response(watcher, link, frame),
            _ => self.watcher_receives_push(watcher, link, frame),
        };
        let verdict = understood.ok_or_else(|| "a watch receives what does not decode".to_owned());
        self.require_property("Clients and servers understand each other", verdict);
    }

    /// `None` if the frame is not understood.
    fn watcher_receives_response(&mut self, watcher: usize, link: Link, frame: &Frame) -> Option<()> {
        let Response { id, body, .. } = Response::decode(&frame.header, &frame.payload).ok()?;
        match (id == link.request, body) {
            (true, Ok(ResponseBody::Written(Ok(outcome)))) => self.watch_has_begun(watcher, link, outcome.revision),
            (true, body) => self.watch_has_ended(watcher, link, body.err()),
            (false, Ok(ResponseBody::Written(Ok(outcome)))) if link.has_begun => {
                self.progress_is_answered(watcher, outcome.revision);
            }
            // It says nothing about a watch that waits for the leader.
            (false, Ok(ResponseBody::Written(Ok(_)))) => {}
            (false, _) => return None,
        }
        Some(())
    }

    /// `None` if the frame is not understood.
    fn watcher_receives_push(&mut self, watcher: usize, link: Link, frame: &Frame) -> Option<()> {
        let push = postcard::from_bytes::<Push>(&frame.header).ok().filter(|push| push.id == link.request)?;
        match (push.body, &self.watcher(watcher).target) {
            (PushBody::Progress { revision }, _) => self.watch_progresses(watcher, revision),
            (PushBody::Watching { revision }, Target::Released(_)) => self.watch_has_begun(watcher, link, revision),
            (PushBody::Events, Target::Released(_)) => {
                let events: Vec<WatchEvent> = postcard::from_bytes(&frame.payload).ok()?;
                events.iter().for_each(|event| self.watch_event(watcher, link, event));
            }
            (PushBody::Events, target) => match postcard::from_bytes(&frame.payload).ok()? {
                WatchPush::Changes(changes) => {
                    changes.into_iter().for_each(|change| self.watch_change(watcher, link, change))
                }
                WatchPush::Preview(changes) if matches!(target, Target::Relayed { previews: true, .. }) => {
                    self.watcher(watcher).preview.extend(changes);
                }
                WatchPush::Ended(error) => self.watch_has_ended(watcher, link, Some(error)),
                _ => return None,
            },
            _ => return None,
        }
        Some(())
    }
}
