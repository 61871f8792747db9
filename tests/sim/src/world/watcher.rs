//! Simulated clients that watch a key, a prefix or a range: they read slowly at times, and break off and resume at another server. The
//! cursor of `kv-client` says where. What it delivers is compared with the reference, event by event: ordered, each once, none
//! missing, whole revisions, the values before and after.

use bytes::Bytes;
use kv_client::simulation::Cursor;
use kv_store::api::{
    Push, PushBody, Request, RequestBody, RequestError, RequestErrorKind, Response, ResponseBody, WatchEvent,
    WatchTarget,
};
use kv_store::auth::ROOT;
use kv_store::ops::{KeyChange, OpRequest, WatchPush};
use kv_store::{Event as StoreEvent, Keys, KvStore, Query, Revision};
use raft_net::{Frame, FrameKind, Hello, PROTOCOL_VERSIONS, Role};
use raft_node::{ConnectionId, Serves};

use super::{Event, Owner, World};
use crate::checkers::rights;
use crate::coverage::Count;
use crate::node::ProcessEvent;
use crate::random::Random;
use crate::scenario::Scenario;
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
    last_request: u64,
    is_slow: bool,
}

/// What is watched, and by which request.
#[derive(Debug)]
enum Target {
    Released(WatchTarget),
    /// By [`OpRequest::Watch`]: from the first key up to the second one, exclusive.
    Range(&'static str, Option<&'static str>),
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
}

/// The watchers of a run.
pub(crate) fn watchers(scenario: &Scenario) -> Vec<Watcher> {
    (0..COUNT)
        .map(|watcher| Watcher::new(Random::new(scenario.seed, 200 + watcher as u64), scenario.ops_per_mille))
        .collect()
}

impl Watcher {
    fn new(mut random: Random, ops_per_mille: u64) -> Self {
        let target = match random.below(4) {
            0 => WatchTarget::Prefix(Bytes::new()),
            1 => WatchTarget::Prefix(Bytes::from_static(b"b")),
            2 => WatchTarget::Prefix(Bytes::from_static(b"r0")),
            _ => WatchTarget::Key(Bytes::from_static(b"c01/0.")),
        };
        let range = random.chance(ops_per_mille).then(|| random.pick(&RANGES));
        let target = range.map_or(Target::Released(target), |(from, to)| Target::Range(from, to));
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

/// Does not use [`Keys::contains`], as the servers do.
fn matches(target: &Target, key: &[u8]) -> bool {
    match target {
        Target::Released(WatchTarget::Key(wanted)) => *wanted == key,
        Target::Released(WatchTarget::Prefix(prefix)) => key.starts_with(prefix),
        Target::Range(from, to) => key >= from.as_bytes() && to.is_none_or(|to| key < to.as_bytes()),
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
        if matches!(this.target, Target::Range(..)) && !is_healed && this.random.chance(300) {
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
        let what = Box::new(ProcessEvent::Left { connection: link.connection });
        self.schedule(self.now, Event::Arrive { node: link.node, process: link.process, what });
    }

    fn begin_watch(&mut self, watcher: usize) {
        let nodes = self.nodes.len();
        let node = self.watcher(watcher).random.index(nodes);
        let (now, floor) = (self.now, self.checkers.real_time.floor());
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
        let link = Link { connection, user, node, process: number, request, floor, last_at: now, has_begun: false };
        this.link = Some(link);
        let previous = this.previous;
        let (body, payload) = match &this.target {
            Target::Released(target) => (RequestBody::Watch { target: target.clone(), from, previous }, Bytes::new()),
            Target::Range(start, end) => {
                let keys = Keys::Range { from: (*start).into(), to: end.map(Bytes::from) };
                (RequestBody::Write, OpRequest::Watch { keys, from, previous }.to_payload())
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
            (PushBody::Events, Target::Range(..)) => match postcard::from_bytes(&frame.payload).ok()? {
                WatchPush::Changes(changes) => {
                    changes.into_iter().for_each(|change| self.watch_change(watcher, link, change))
                }
                WatchPush::Ended(error) => self.watch_has_ended(watcher, link, Some(error)),
                _ => return None,
            },
            _ => return None,
        }
        Some(())
    }

    /// Checks what a change has beyond an event: the metadata, and the end of a lease.
    fn watch_change(&mut self, watcher: usize, link: Link, change: KeyChange) {
        let previous = self.watcher(watcher).previous;
        let event = self.checkers.ledger.reference().events(change.revision).find(|event| event.key() == change.key);
        let expected = event.map(|event| KeyChange { last: change.last, ..event.to_change(previous) });
        if expected.as_ref() != Some(&change) {
            let what = format!("watcher {watcher} is told {change:?} instead of {expected:?}");
            self.require_property("Watches are ordered and complete", Err(what));
        }
        self.coverage.count(Count::OpWatched);
        self.coverage.add(Count::LeaseEndWatched, change.lease_end.is_some().into());
        self.watch_event(watcher, link, &change.into());
    }

    /// The watcher has received everything up to `revision`, and nothing beyond it.
    fn progress_is_answered(&mut self, watcher: usize, revision: Revision) {
        self.coverage.count(Count::ProgressAnswered);
        if let Some(next) = self.watcher(watcher).next.filter(|next| next.revision > revision.next()) {
            let what = format!("watcher {watcher} is told that it has nothing beyond {revision}, and is at {next:?}");
            self.require_property("Watches are ordered and complete", Err(what));
        }
        self.watch_progresses(watcher, revision);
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

    fn watch_has_ended(&mut self, watcher: usize, link: Link, error: Option<RequestError>) {
        let forgotten = self.checkers.ledger.oldest();
        let this = self.watcher(watcher);
        this.link = None;
        self.connections.remove(&link.connection);
        let Some(error) = error else { return };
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
