//! Watches on a store. The simulator (`tests/sim`, `watcher`) tests them on whole clusters with faults.

use kv_store::api::{Response, ResponseBody, WatchEvent};
use kv_store::ops::{Op, Txn, WatchPush, Write};
use kv_store::{ClientId, ClusterCommand, Command, Envelope, Limits, Principal, RestoringStore, SessionHeader, Stamp};

use super::backlog::{MAX_RELAYED_BYTES, MAX_UNWRITTEN_FRAMES};
use super::*;

/// A store, the watches on it, and the frames they receive.
struct Stage {
    store: KvStore,
    watches: Watches,
    replies: Replies,
}

impl Stage {
    fn new() -> Self {
        Self { store: KvStore::default(), watches: Watches::new(1 << 20), replies: Replies::default() }
    }

    fn set(&mut self, key: &str) {
        self.write(Command::Set { key: Bytes::copy_from_slice(key.as_bytes()), value: "v".into(), if_absent: false });
    }

    fn set_large(&mut self, size_bytes: usize) {
        self.write(Command::Set { key: "k".into(), value: vec![0; size_bytes].into(), if_absent: false });
    }

    fn write(&mut self, command: Command) {
        let index = self.store.applied_index() + 1;
        let session = SessionHeader {
            client: ClientId(1),
            birth: Stamp(0),
            sequence: index,
            lowest_unanswered: index,
            deadline: Stamp(u64::MAX),
        };
        let entry = Envelope { session, principal: Principal::nobody(), command }.encode();
        self.store.apply(index, Stamp(1), &entry).unwrap();
    }

    fn start(&mut self, id: RequestId, from: u64) {
        self.watches.start(Instant(0), id, all(), Revision(from), &self.store, &mut self.replies);
    }

    fn advance(&mut self) {
        self.watches.advance(Instant(0), &self.store, &mut self.replies);
    }

    /// The responses since the last call. Pushes are dropped.
    fn responses(&mut self) -> Vec<(RequestId, Result<ResponseBody, RequestErrorKind>)> {
        let responses = self.replies.frames.drain(..).filter(|(_, frame)| frame.kind == FrameKind::Response);
        let read = |(connection, frame): (_, Frame)| {
            let Response { id, body, .. } = Response::decode(&frame.header, &frame.payload).unwrap();
            (RequestId { connection, number: id }, body.map_err(|error| error.kind))
        };
        responses.map(read).collect()
    }

    /// The revisions of all events that `id` received since the last call, and the number of its frames.
    fn received(&mut self, id: RequestId) -> (Vec<u64>, usize) {
        let (mut revisions, mut frames) = (Vec::new(), 0);
        for (connection, frame) in self.replies.frames.extract_if(.., |(connection, _)| *connection == id.connection) {
            let push: Push = postcard::from_bytes(&frame.header).unwrap();
            assert_eq!((connection, push.id), (id.connection, id.number));
            frames += 1;
            if push.body == PushBody::Events {
                let events: Vec<WatchEvent> = postcard::from_bytes(&frame.payload).unwrap();
                revisions.extend(events.iter().map(|event| event.revision.0));
            }
        }
        (revisions, frames)
    }
}

fn all() -> Filter {
    Filter { keys: Keys::Prefix(Bytes::new()), previous: false, format: WatchFormat::Plain }
}

const fn id(connection: u64) -> RequestId {
    RequestId { connection: ConnectionId(connection), number: 7 }
}

#[test]
fn a_stalled_client_has_a_bounded_backlog_and_misses_nothing() {
    let mut stage = Stage::new();
    stage.start(id(1), 1);
    for _ in 0..3 * MAX_UNWRITTEN_FRAMES {
        stage.set("k");
        stage.advance();
    }
    let (mut revisions, mut unwritten) = stage.received(id(1));
    assert_eq!(unwritten, MAX_UNWRITTEN_FRAMES);
    // Once it reads, it receives the rest in fewer and larger frames.
    while unwritten > 0 {
        stage.watches.note_written(ConnectionId(1), unwritten, 100 * unwritten);
        stage.advance();
        let (more, frames) = stage.received(id(1));
        revisions.extend(more);
        unwritten = frames;
    }
    assert_eq!(revisions, (1..=3 * MAX_UNWRITTEN_FRAMES as u64).collect::<Vec<_>>());
}

/// Its gateway takes every frame, so only the credit shows that the client behind it has stopped.
#[test]
fn a_watch_without_credit_waits_in_the_history() {
    let mut stage = Stage::new();
    stage.watches.add_credit(ConnectionId(1), 1_000, Reader::Gateway);
    stage.start(id(1), 1);
    stage.advance();
    (0..3).for_each(|_| stage.set_large(100_000));

    for revision in 1..=3 {
        for _ in 0..3 {
            stage.advance();
            stage.watches.note_written(ConnectionId(1), MAX_UNWRITTEN_FRAMES, 1 << 20);
        }
        assert_eq!(stage.received(id(1)).0, [revision]);
        stage.watches.add_credit(ConnectionId(1), 100_000, Reader::Gateway);
    }
}

#[test]
fn gateways_get_a_large_event_in_turns_and_wait_for_no_client() {
    const AT_A_TIME: usize = 16;
    let (clients, gateways) = (0..20, 20..20 + 3 * AT_A_TIME as u64);
    let mut stage = Stage::new();
    for connection in clients.start..gateways.end {
        let reader = if clients.contains(&connection) { Reader::Client } else { Reader::Gateway };
        stage.watches.add_credit(ConnectionId(connection), 1_000, reader);
        stage.start(id(connection), 1);
    }
    stage.advance();
    stage.set_large(MAX_RELAYED_BYTES / AT_A_TIME);

    let mut take_turn = |finish: fn(&mut Stage, ConnectionId)| {
        stage.advance();
        stage.advance();
        let served: Vec<_> =
            gateways.clone().filter(|connection| !stage.received(id(*connection)).0.is_empty()).collect();
        served.iter().for_each(|connection| finish(&mut stage, ConnectionId(*connection)));
        stage.replies.frames.clear();
        served.len()
    };
    assert_eq!(take_turn(|stage, connection| stage.watches.note_written(connection, 2, 1 << 20)), AT_A_TIME);
    assert_eq!(take_turn(|stage, connection| stage.watches.end_connection(connection, &mut stage.replies)), AT_A_TIME);
    assert_eq!(take_turn(|_, _| {}), AT_A_TIME);
}

/// A client resumes at the next revision. One that names a later revision has seen another history, and would miss the
/// changes until then.
/// Each connection has room for one frame at a time, and they drain in turns.
#[test]
fn a_quiet_watch_waits_for_one_turn_of_each_slow_watch_of_its_connection_whatever_other_connections_do() {
    const SLOW_WATCHES: u64 = 4;

    let mut stage = Stage::new();
    (0..50).for_each(|_| stage.set_large(100_000));
    stage.set("quiet");

    let quiet = Filter { keys: Keys::Prefix("quiet".into()), ..all() };
    for connection in [1, 2] {
        (0..SLOW_WATCHES).for_each(|number| stage.start(RequestId { number, ..id(connection) }, 1));
        stage.watches.start(Instant(0), id(connection), quiet.clone(), Revision(1), &stage.store, &mut stage.replies);
        stage.watches.add_credit(ConnectionId(connection), 0, Reader::Gateway);
    }
    stage.replies.frames.clear();

    for connection in [1, 2].into_iter().cycle().take(2 * (SLOW_WATCHES as usize + 1)) {
        stage.watches.add_credit(ConnectionId(connection), 100_000, Reader::Gateway);
        stage.advance();
    }

    let is_quiet = |frame: &Frame| frame.fields::<Push>().unwrap().id == id(1).number;
    let served = stage.replies.frames.iter().filter(|(_, frame)| is_quiet(frame)).map(|(connection, _)| connection.0);
    assert_eq!(Vec::from_iter(served), [1, 2]);
}

#[test]
fn a_watch_starts_at_the_next_revision_at_the_latest() {
    let mut stage = Stage::new();
    stage.set("k");
    stage.advance();
    let mut start = |connection, from| {
        stage.watches.add_pending(id(connection), all(), Some(Revision(from)));
        stage.watches.start_pending(Instant(0), id(connection), &stage.store, &mut stage.replies)
    };
    assert_eq!(start(1, 2), Ok(true));
    let RequestError { kind, message, .. } = start(2, 3).unwrap_err();
    assert_eq!(kind, RequestErrorKind::Invalid);
    assert!(message.starts_with("revision 3 does not exist yet, the next one is 2"), "{message}");
    assert_eq!(stage.watches.len(), 1);
    stage.set("k");
    stage.advance();
    assert_eq!(stage.received(id(1)).0, [2]);
}

#[test]
fn a_pending_watch_ends_with_its_connection() {
    let mut stage = Stage::new();
    stage.watches.add_pending(id(1), all(), None);
    stage.watches.add_pending(id(2), all(), None);
    assert!(stage.watches.contains(id(1)), "its ID is taken");
    stage.watches.end_connection(ConnectionId(1), &mut stage.replies);
    assert_eq!(stage.responses(), []);
    assert_eq!(stage.watches.start_pending(Instant(0), id(1), &stage.store, &mut stage.replies), Ok(false));
    assert_eq!(stage.watches.start_pending(Instant(0), id(2), &stage.store, &mut stage.replies), Ok(true));
    assert_eq!((stage.watches.len(), stage.replies.frames.len()), (1, 1));
}

#[test]
fn removed_watches_leave_nothing_behind() {
    let mut stage = Stage::new();
    stage.set("k");
    for (connection, from) in [(1, 1), (2, 2), (3, 2)] {
        stage.start(id(connection), from);
    }
    stage.advance();
    for connection in 1..=3 {
        stage.watches.end_connection(ConnectionId(connection), &mut stage.replies);
        assert_eq!(stage.responses(), [(id(connection), Ok(ResponseBody::Unwatched))]);
    }
    let Watches { watches, pending, synced, unsynced, backlogs, progress, .. } = &stage.watches;
    assert!(watches.is_empty() && pending.is_empty() && synced.is_empty() && unsynced.is_empty());
    assert!(backlogs.is_empty() && progress.is_empty());
}

#[test]
fn a_watch_behind_the_retained_history_is_cancelled() {
    let mut stage = Stage::new();
    for _ in 0..10 {
        stage.set("k");
    }
    stage.start(id(1), 1);
    let compact = ClusterCommand::Compact { aged: Revision(6), history_bytes: u64::MAX };
    stage.store.apply(11, Stamp(1), &compact.encode()).unwrap();
    stage.advance();
    assert_eq!(stage.responses(), [(id(1), Err(RequestErrorKind::Compacted { oldest: Revision(6) }))]);
    assert_eq!(stage.watches.len(), 0);
}

/// For a synced watch, and for one that starts later: no revision is reported before it exists.
#[test]
fn an_idle_watch_receives_the_revision_up_to_which_it_is_complete() {
    let later = Instant(0).after(PROGRESS_INTERVAL);
    for from in [1, 9] {
        let mut stage = Stage::new();
        let key = Filter { keys: Keys::Key(Bytes::from_static(b"quiet")), ..all() };
        stage.watches.start(Instant(0), id(1), key, Revision(from), &stage.store, &mut stage.replies);
        stage.set("k");
        stage.set("k");
        // The frame that started the watch counts for the first interval.
        for now in [Instant(0), later, later.after(PROGRESS_INTERVAL)] {
            stage.watches.advance(now, &stage.store, &mut stage.replies);
        }
        let last: Push = postcard::from_bytes(&stage.replies.frames.last().unwrap().1.header).unwrap();
        assert_eq!(last.body, PushBody::Progress { revision: Revision(2) }, "from {from}");
        assert_eq!(stage.replies.frames.len(), 2);
    }
}

fn range(from: &'static str, to: Option<&'static str>) -> Filter {
    Filter { keys: Keys::Range { from: from.into(), to: to.map(Bytes::from) }, ..all() }
}

#[test]
fn a_range_receives_its_keys_whether_it_is_synced_or_not() {
    let mut stage = Stage::new();
    let ranges = [range("ab", Some("ad")), range("ab", None), range("b", Some("a"))];
    for first in [0, 3] {
        for (connection, filter) in (first..).zip(&ranges) {
            stage.watches.start(
                Instant(0),
                id(connection),
                filter.clone(),
                Revision(1),
                &stage.store,
                &mut stage.replies,
            );
        }
        stage.advance();
        ["a", "ab", "acz", "ad", "b"].iter().filter(|_| first == 0).for_each(|key| stage.set(key));
        stage.advance();
        let received = [0, 1, 2].map(|place| stage.received(id(first + place)).0);
        assert_eq!(received, [vec![2, 3], vec![2, 3, 4, 5], vec![]]);
    }
}

#[test]
fn watches_of_ranges_are_limited() {
    let mut stage = Stage::new();
    for connection in 0..MAX_RANGE_WATCHES as u64 {
        stage.watches.start(
            Instant(0),
            id(connection),
            range("a", None),
            Revision(1),
            &stage.store,
            &mut stage.replies,
        );
    }
    assert_eq!(stage.watches.check_room(&range("a", None)).unwrap_err().kind, RequestErrorKind::Overloaded);
    assert_eq!(stage.watches.check_room(&all()), Ok(()));
    stage.watches.end(id(0), None, &mut stage.replies);
    assert_eq!(stage.watches.check_room(&range("a", None)), Ok(()));
}

#[test]
fn requested_progress_waits_for_the_watches_of_its_own_connection() {
    let mut stage = Stage::new();
    stage.start(id(1), 1);
    for _ in 0..=MAX_UNWRITTEN_FRAMES {
        stage.set("k");
        stage.advance();
    }
    let requests = [1, 2].map(|connection| RequestId { number: 8, ..id(connection) });
    requests.into_iter().for_each(|request| stage.watches.request_progress(request));
    stage.advance();
    let complete = Ok(disguise::acknowledgement(stage.store.revision()));
    assert_eq!(stage.responses(), [(requests[1], complete.clone())]);
    stage.watches.note_written(ConnectionId(1), MAX_UNWRITTEN_FRAMES, 1 << 20);
    stage.advance();
    let kinds: Vec<_> = stage.replies.frames.iter().map(|(_, frame)| frame.kind).collect();
    assert_eq!(kinds, [FrameKind::Push, FrameKind::Response], "the events come first");
    assert_eq!(stage.responses(), [(requests[0], complete)]);
}

/// Far more than one frame, and than synced watches take.
const MANY_KEYS: usize = MAX_NEW_CHANGES + 1;

/// Watches with the given formats on one connection, which are synced when a revision deletes many keys.
fn large_revision(formats: &[WatchFormat]) -> Stage {
    let mut stage = Stage::new();
    stage.store.raise_feature_level(kv_store::FEATURE_LEVEL);
    (0..MANY_KEYS).for_each(|number| stage.set(&format!("{number:06}")));
    for (number, &format) in (0..).zip(formats) {
        let (filter, next) = (Filter { format, ..all() }, stage.store.revision().next());
        stage.watches.start(Instant(0), RequestId { number, ..id(1) }, filter, next, &stage.store, &mut stage.replies);
    }
    stage.advance();
    stage.replies.frames.clear();
    stage.write(Command::DeletePrefix { prefix: Bytes::new() });
    stage
}

/// Lets the client read until nothing is left. Returns the runs of frames: their watch, whether they are a preview, and their events.
fn drain(stage: &mut Stage, mut between_frames: impl FnMut(&mut Stage)) -> Vec<(u64, bool, usize)> {
    let mut runs: Vec<(u64, bool, usize)> = Vec::new();
    loop {
        stage.advance();
        if stage.replies.frames.is_empty() && stage.watches.unsynced.is_empty() {
            return runs;
        }
        for (connection, frame) in std::mem::take(&mut stage.replies.frames) {
            assert!(frame.size_bytes() < 2 * events::FRAME_BYTES);
            stage.watches.note_written(connection, 1, frame.size_bytes());
            let Push { id, .. } = postcard::from_bytes(&frame.header).unwrap();
            let (is_preview, count) = match postcard::from_bytes(&frame.payload).unwrap() {
                WatchPush::Changes(changes) => (false, changes.len()),
                WatchPush::Preview(changes) => (true, changes.len()),
                WatchPush::Ended(_) | _ => (false, 0),
            };
            match runs.last_mut().filter(|run| (run.0, run.1) == (id, is_preview)) {
                Some(run) => run.2 += count,
                None => runs.push((id, is_preview, count)),
            }
        }
        between_frames(stage);
    }
}

#[test]
fn a_large_revision_goes_to_one_watch_of_a_connection_after_the_other() {
    let mut stage = large_revision(&[
        WatchFormat::Model,
        WatchFormat::Relayed { previews: true, progress: true },
        WatchFormat::Model,
    ]);
    let mut runs = drain(&mut stage, |_| {});
    runs.sort_by_key(|run| run.0);
    assert_eq!(
        runs,
        [(0, false), (1, true), (1, false), (2, false)].map(|(id, is_preview)| (id, is_preview, MANY_KEYS))
    );
}

#[test]
fn a_watch_pins_the_revisions_that_it_has_not_received() {
    for is_given_up in [false, true] {
        let mut stage = large_revision(&[WatchFormat::Model]);
        let mut compact = |stage: &mut Stage| {
            stage.store.pin(stage.watches.oldest_needed());
            let command = ClusterCommand::Compact { aged: stage.store.revision(), history_bytes: 0 }.encode();
            while stage.store.oldest_revision() < stage.store.revision() {
                stage.store.apply(stage.store.applied_index() + 1, Stamp(1), &command).unwrap();
            }
        };
        stage.set("later");
        compact(&mut stage);
        if is_given_up {
            stage.watches.give_up_before(stage.store.oldest_revision());
        }
        assert_eq!(drain(&mut stage, &mut compact), [(0, false, if is_given_up { 0 } else { MANY_KEYS + 1 })]);
        assert_eq!(stage.watches.oldest_needed(), (!is_given_up).then(|| stage.store.revision()));
    }
}

#[test]
fn a_revision_keeps_its_order_if_a_snapshot_replaces_the_store_within_it() {
    let mut stage = Stage::new();
    // At this level the snapshot lacks the order.
    stage.store.raise_feature_level(kv_store::protocol::EVENT_ORDER_LEVEL - 1);
    let put = |key: &'static str| Op::set(key, vec![0; events::FRAME_BYTES]);
    let write = Write::Op(Op::Txn(Txn::default().then(["c", "b", "a"].map(put))));
    let entry = write.seal(&SessionHeader::only(ClientId(1), Stamp(0), Stamp(1)), &Principal::nobody());
    stage.store.apply(1, Stamp(1), &entry).unwrap();

    let filter = Filter { format: WatchFormat::Relayed { previews: false, progress: true }, ..all() };
    let (mut cursor, mut keys) = (Cursor::at(stage.store.revision()), Vec::new());
    for _ in 0..3 {
        let portion = cursor.read(&filter, stage.store.revision(), &stage.store, &mut ChangeIndex::default(), &mut 1);
        keys.extend(portion.events.into_iter().map(|event| event.key));
        let (mut snapshot, mut restoring) = (stage.store.begin_snapshot(), RestoringStore::new(Limits::default()));
        while let Some(chunk) = stage.store.snapshot_chunk(&mut snapshot, usize::MAX) {
            restoring.push(&chunk).unwrap();
        }
        stage.store = restoring.finish().unwrap();
    }
    assert_eq!(keys, ["c", "b", "a"]);
}

/// A history of 5,000 revisions, in which the keys under `quiet/` change seldom. Some revisions are too large for a block of the index.
fn mostly_quiet_history() -> Stage {
    let mut stage = Stage::new();
    for number in 1..=5_000 {
        match number % 1_000 {
            700 => stage.write(Command::DeletePrefix { prefix: Bytes::new() }),
            _ if number % 11 == 0 => stage.set(&format!("quiet/{}/{}", number * 7 % 300, number % 2)),
            _ => stage.set(&format!("{}/{}", ["busy", "restless"][number % 2], number % 400)),
        }
    }
    stage
}

/// Watches of keys, prefixes and ranges, each on a connection of its own, with the revisions that each must receive.
fn resume_quiet_watches(stage: &mut Stage, from: impl Fn(u64) -> u64) -> Vec<Vec<u64>> {
    let resume = |number: u64| {
        let name = |end: &str| Bytes::from(format!("quiet/{number}{end}"));
        let keys = match number % 3 {
            0 => Keys::Key(name("/0")),
            1 => Keys::Prefix(name("/")),
            _ => Keys::range(name("/1"), Some(name("5"))),
        };
        let changes = |revision| stage.store.changed_keys(Revision(revision)).map(move |key| (revision, key));
        let all = (from(number)..=stage.store.revision().0).flat_map(changes);
        let expected = all.filter(|(_, key)| keys.contains(key)).map(|(revision, _)| revision).collect();

        let (filter, from) = (Filter { keys, ..self::all() }, Revision(from(number)));
        stage.watches.start(Instant(0), id(number), filter, from, &stage.store, &mut stage.replies);
        expected
    };
    (0..90).map(resume).collect()
}

/// Returns the number of iterations. Each reads a bounded part of the history.
fn catch_up(stage: &mut Stage) -> usize {
    std::iter::from_fn(|| (stage.watches.next_wakeup() == Some(IMMEDIATELY)).then(|| stage.advance())).count()
}

#[test]
fn quiet_watches_share_one_reading_of_the_history_and_miss_nothing() {
    for from in [|_| 1, |number| 1 + number * 53 % 4_000, |number| 5_000 - number * 50] {
        let mut stage = mostly_quiet_history();
        let expected = resume_quiet_watches(&mut stage, from);
        assert!(expected.iter().flatten().count() > 100);

        let iterations = catch_up(&mut stage);
        assert!(
            iterations < 10,
            "{iterations} iterations; a visit of each revision by each watch would take 50 or more"
        );
        assert_eq!(Vec::from_iter((0..90).map(|number| stage.received(id(number)).0)), expected);
    }
}

#[test]
fn the_index_forgets_what_is_compacted() {
    let mut stage = mostly_quiet_history();
    resume_quiet_watches(&mut stage, |_| 1);
    catch_up(&mut stage);
    (0..90).for_each(|number| stage.watches.end_connection(ConnectionId(number), &mut stage.replies));

    let command = ClusterCommand::Compact { aged: Revision(2_300), history_bytes: u64::MAX }.encode();
    while stage.store.oldest_revision() < Revision(2_300) {
        stage.store.apply(stage.store.applied_index() + 1, Stamp(1), &command).unwrap();
    }
    stage.store.sweep(usize::MAX);
    assert_eq!(stage.store.change_count(Revision(2_000)), 0);

    stage.replies.frames.clear();
    let expected = resume_quiet_watches(&mut stage, |number| 2_301 + number);
    catch_up(&mut stage);
    assert_eq!(Vec::from_iter((0..90).map(|number| stage.received(id(number)).0)), expected);
}

#[test]
fn an_idle_watch_that_wants_no_progress_wakes_nobody() {
    for progress in [false, true] {
        let mut stage = Stage::new();
        let filter = Filter { format: WatchFormat::Relayed { previews: true, progress }, ..all() };
        stage.watches.start(Instant(0), id(1), filter, Revision(1), &stage.store, &mut stage.replies);
        stage.advance();
        assert_eq!(stage.watches.next_wakeup().is_some(), progress);
    }
}
