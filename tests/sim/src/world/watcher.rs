//! Simulated clients that watch a key or a prefix: they read slowly at times, and break off and resume at another server. The
//! cursor of `kv-client` says where. What it delivers is compared with the reference, event by event: ordered, each once, none
//! missing, whole revisions, the values before and after.

use bytes::Bytes;
use kv_client::simulation::Cursor;
use kv_store::api::{Push, PushBody, Request, RequestBody, RequestErrorKind, Response, WatchEvent, WatchTarget};
use kv_store::auth::ROOT;
use kv_store::{Event as StoreEvent, KvStore, Query, Revision};
use raft_net::{Frame, FrameKind, Hello, PROTOCOL_VERSIONS, Role};
use raft_node::{ConnectionId, Serves};

use super::{Event, Owner, World};
use crate::checkers::rights;
use crate::coverage::Count;
use crate::node::ProcessEvent;
use crate::random::Random;
use crate::time::{MILLIS, SECONDS, Time};

/// The watchers of a run.
const COUNT: usize = 3;
/// The longest delay of a slow watcher.
const SLOW: Time = 3 * SECONDS;

/// A client that watches.
#[derive(Debug)]
pub(crate) struct Watcher {
    random: Random,
    target: WatchTarget,
    previous: bool,
    /// The library's position; `None` before the watch has begun.
    cursor: Option<Cursor>,
    /// What it must deliver next.
    next: Option<Position>,
    link: Option<Link>,
    last_request: u64,
    is_slow: bool,
}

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
}

/// The watchers of a run.
pub(crate) fn watchers(seed: u64) -> Vec<Watcher> {
    (0..COUNT).map(|watcher| Watcher::new(Random::new(seed, 200 + watcher as u64))).collect()
}

impl Watcher {
    fn new(mut random: Random) -> Self {
        let target = match random.below(4) {
            0 => WatchTarget::Prefix(Bytes::new()),
            1 => WatchTarget::Prefix(Bytes::from_static(b"b")),
            2 => WatchTarget::Prefix(Bytes::from_static(b"r0")),
            _ => WatchTarget::Key(Bytes::from_static(b"c01/0.")),
        };
        let (previous, is_slow) = (random.chance(500), random.chance(200));
        Self { random, target, previous, cursor: None, next: None, link: None, last_request: 0, is_slow }
    }

    fn start_at(&mut self, revision: Revision) {
        self.cursor = Some(Cursor::new(revision));
        self.next = Some(Position { revision, delivered: 0 });
    }

    /// The next event by the reference, if there is one, and the position after it.
    fn expected(&self, store: &KvStore, mut next: Position) -> (Option<WatchEvent>, Position) {
        while next.revision <= store.revision() {
            let matching: Vec<StoreEvent<'_>> =
                store.events(next.revision).filter(|event| matches(&self.target, event.key())).collect();
            if let Some(event) = matching.get(next.delivered) {
                let is_last = next.delivered + 1 == matching.len();
                let event = WatchEvent {
                    key: Bytes::copy_from_slice(event.key()),
                    revision: next.revision,
                    value: event.value(),
                    previous: if self.previous { event.previous() } else { None },
                    last: is_last,
                };
                let after = if is_last {
                    Position { revision: next.revision.next(), delivered: 0 }
                } else {
                    Position { delivered: next.delivered + 1, ..next }
                };
                return (Some(event), after);
            }
            next = Position { revision: next.revision.next(), delivered: 0 };
        }
        (None, next)
    }
}

fn matches(target: &WatchTarget, key: &[u8]) -> bool {
    match target {
        WatchTarget::Key(wanted) => *wanted == key,
        WatchTarget::Prefix(prefix) => key.starts_with(prefix),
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
                return;
            }
            self.break_off(watcher, link);
        }
        self.begin_watch(watcher);
    }

    fn break_off(&mut self, watcher: usize, link: Link) {
        self.watcher(watcher).link = None;
        self.connections.remove(&link.connection);
        let what = Box::new(ProcessEvent::Left { connection: link.connection });
        self.schedule(self.now, Event::Arrive { node: link.node, process: link.process, what });
    }

    fn begin_watch(&mut self, watcher: usize) {
        let nodes = self.nodes.len();
        let node = self.watcher(watcher).random.index(nodes);
        let (now, latency, floor) = (self.now, self.scenario.settings.latency, self.checkers.real_time.floor());
        let machine = self.node(node);
        let Some(process) = machine.process.as_ref().filter(|process| process.stopping.is_none()) else { return };
        if machine.paused_until > now {
            return;
        }
        let hello = Hello { versions: PROTOCOL_VERSIONS, cluster: None, role: Role::Client };
        if process.view.admit(&hello, Serves { clients: true, peers: true }).is_err() {
            return;
        }
        let number = process.number;
        let user = if self.is_healed { ROOT } else { rights::user_of(watcher as u64) };
        let connection = self.open_connection(Owner::Watcher(watcher), user);
        let this = self.watcher(watcher);
        this.last_request += 1;
        let request = this.last_request;
        let from = this.cursor.as_mut().map(|cursor| {
            cursor.resume();
            cursor.revision()
        });
        this.link =
            Some(Link { connection, user, node, process: number, request, floor, last_at: now, has_begun: false });
        let body = RequestBody::Watch { target: this.target.clone(), from, previous: this.previous };
        let header = postcard::to_allocvec(&Request { id: request, timeout_ms: 1_000, body });
        let header = header.expect("only memory is written to").into();
        let frame = Frame { kind: FrameKind::Request, group: 0, header, payload: Bytes::new() };
        let what = Box::new(ProcessEvent::Request { connection, frame });
        self.schedule(now + latency, Event::Arrive { node, process: number, what });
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
            let what = Box::new(ProcessEvent::Pushed { connection, frames: 1, size_bytes: frame.size_bytes() });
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
        let not_understood = || Err("a watch is told what does not decode".to_owned());
        if frame.kind == FrameKind::Response {
            match Response::decode(&frame.header, &frame.payload) {
                Ok(response) if response.id == link.request => self.watch_has_ended(watcher, link, &response),
                _ => self.require_property("Clients and servers understand each other", not_understood()),
            }
            return;
        }
        let events = || postcard::from_bytes::<Vec<WatchEvent>>(&frame.payload);
        match postcard::from_bytes::<Push>(&frame.header) {
            Ok(Push { id, body: PushBody::Watching { revision } }) if id == link.request => {
                self.watch_has_begun(watcher, link, revision);
            }
            Ok(Push { id, body: PushBody::Progress { revision } }) if id == link.request => {
                self.watch_progresses(watcher, revision);
            }
            Ok(Push { id, body: PushBody::Events }) if id == link.request => match events() {
                Ok(events) => events.into_iter().for_each(|event| self.watch_event(watcher, link, &event)),
                Err(_) => self.require_property("Clients and servers understand each other", not_understood()),
            },
            _ => self.require_property("Clients and servers understand each other", not_understood()),
        }
    }

    fn watch_has_begun(&mut self, watcher: usize, link: Link, revision: Revision) {
        let this = self.watcher(watcher);
        this.link = Some(Link { has_begun: true, ..link });
        if this.next.is_some() {
            self.coverage.count(Count::WatchResumed);
            return;
        }
        this.start_at(revision.next());
        let verdict = if revision < link.floor {
            Err(format!("a watch from now on begins at revision {revision}, though {} was known", link.floor))
        } else {
            Ok(())
        };
        self.require_property("A watch from now on misses nothing", verdict);
    }

    fn watch_event(&mut self, watcher: usize, link: Link, event: &WatchEvent) {
        let read = Query::Get { key: event.key.clone() };
        self.require_property(
            rights::PROPERTY,
            self.checkers.ledger.rights.check_read(link.user, &read, event.revision, 0),
        );
        let this = self.watcher(watcher);
        let (Some(cursor), Some(next)) = (&mut this.cursor, this.next) else { return };
        if !cursor.advance(event) {
            return;
        }
        let this = self.watchers.get(watcher).expect("a watcher of this run");
        let (expected, after) = this.expected(self.checkers.ledger.reference(), next);
        let verdict = match &expected {
            Some(expected) if expected == event => Ok(()),
            _ => Err(format!("watcher {watcher} is told {event:?} instead of {expected:?}")),
        };
        self.watcher(watcher).next = Some(after);
        self.coverage.count(Count::Watched);
        self.require_property("Watches are ordered and complete", verdict);
    }

    fn watch_progresses(&mut self, watcher: usize, revision: Revision) {
        let this = self.watcher(watcher);
        let (Some(cursor), Some(next)) = (&mut this.cursor, this.next) else { return };
        let is_new = cursor.advance_to(revision);
        let this = self.watchers.get(watcher).expect("a watcher of this run");
        let (missed, _) = this.expected(self.checkers.ledger.reference(), next);
        if let Some(missed) = missed.filter(|missed| missed.revision <= revision) {
            let what =
                format!("watcher {watcher} is told that it has everything up to {revision}, and lacks {missed:?}");
            self.require_property("Watches are ordered and complete", Err(what));
        } else if is_new {
            self.watcher(watcher).next = Some(Position { revision: revision.next(), delivered: 0 });
        }
    }

    fn watch_has_ended(&mut self, watcher: usize, link: Link, response: &Response) {
        let forgotten = self.checkers.ledger.oldest();
        let this = self.watcher(watcher);
        this.link = None;
        self.connections.remove(&link.connection);
        let Err(error) = &response.body else { return };
        self.coverage.add(Count::ReadDenied, (error.kind == RequestErrorKind::Denied).into());
        let RequestErrorKind::Compacted { oldest } = error.kind else { return };
        let this = self.watcher(watcher);
        let asked = this.next.map_or(Revision(0), |next| next.revision);
        this.start_at(oldest);
        self.coverage.count(Count::WatchCompacted);
        let is_so = asked < oldest && oldest <= forgotten;
        let verdict = is_so.then_some(()).ok_or_else(|| {
            format!(
                "watcher {watcher} at {asked} is told that history begins at {oldest}, and it begins at {forgotten}"
            )
        });
        self.require_property("Only compacted revisions are reported as compacted", verdict);
    }

    /// Whether every watcher that has begun has everything.
    pub(crate) fn check_watched(&self) -> Result<(), String> {
        for (number, watcher) in self.watchers.iter().enumerate() {
            let Some(next) = watcher.next else { continue };
            if let (Some(missing), _) = watcher.expected(self.checkers.ledger.reference(), next) {
                return Err(format!("watcher {number} did not get {missing:?}"));
            }
        }
        Ok(())
    }
}
