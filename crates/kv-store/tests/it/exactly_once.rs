//! Sessions against a naive twin with a perfect memory, and logs with duplicates against logs without.

use std::collections::BTreeMap;

use kv_store::{
    ClientId, Command, KvStore, Limit, Limits, MAX_AHEAD_NS, ONLY_REQUEST_WINDOW_NS, Refusal, SESSION_WINDOW_NS,
    SessionHeader, Stamp,
};
use proptest::prelude::*;

use crate::support::{MINUTE_NS, Reply, Shop, bytes, counted, envelope, header, increment, set};

pub(crate) const LIMITS: Limits = Limits { sessions: 3, kept_replies_per_session: 3, kept_bytes_per_session: 1_000 };

/// One attempt of a request, and its distance from the entry before it.
#[derive(Clone, Debug)]
pub(crate) struct Try {
    pub(crate) session: SessionHeader,
    pub(crate) later_ns: u64,
}

impl Try {
    /// Each request has its own counter: applied twice, it is 2.
    fn counter(&self) -> (u64, u64) {
        (self.session.client.0, self.session.sequence)
    }

    fn command(&self) -> Command {
        let (client, sequence) = self.counter();
        increment(&format!("{client}/{sequence}"))
    }
}

/// A few clients and sequences, with times at every boundary.
pub(crate) fn tries() -> impl Strategy<Value = Vec<Try>> {
    let minutes = |limit: u64| (0..=limit).prop_map(|minutes| minutes * MINUTE_NS);
    let deadline = prop_oneof![4 => minutes(100), 1 => Just(u64::MAX)];
    let birth = prop_oneof![3 => Just(0), 3 => minutes(80), 1 => minutes(200)];
    let request =
        (1u64..6, 1u64..7, 0u64..3, birth, deadline).prop_map(|(client, sequence, before, birth, deadline)| {
            SessionHeader {
                birth: Stamp(birth),
                lowest_unanswered: sequence.saturating_sub(before),
                deadline: Stamp(deadline),
                ..header(client, sequence)
            }
        });
    let only = (6u64..10, minutes(100)).prop_map(|(client, deadline)| {
        let (client, deadline) = (ClientId(client), Stamp(deadline));
        SessionHeader::only(client, deadline, deadline)
    });
    let request = prop_oneof![4 => request, 1 => only];
    // Each request has one header, as a client's retries have.
    let requests = proptest::collection::vec(request, 1..25).prop_map(|requests| {
        let by_number: BTreeMap<_, _> =
            requests.into_iter().map(|session| ((session.client, session.sequence), session)).collect();
        by_number.into_values().collect::<Vec<_>>()
    });
    let later = prop_oneof![6 => Just(0), 4 => minutes(3), 2 => minutes(15), 1 => minutes(90)];
    let picks = proptest::collection::vec((any::<prop::sample::Index>(), later), 1..60);
    (requests, picks).prop_map(|(requests, picks)| {
        picks.into_iter().map(|(pick, later_ns)| Try { session: *pick.get(&requests), later_ns }).collect()
    })
}

/// Everything that ever happened, searched from the start each time.
#[derive(Default)]
struct Model {
    /// All headers that reached a session, with their stamps and feature levels.
    touches: Vec<(u64, u32, SessionHeader)>,
    /// All replies, with the stamp at which the command was applied.
    applied: Vec<(u64, SessionHeader, Reply)>,
}

struct Known {
    birth: u64,
    since: u64,
    lowest_unanswered: u64,
}

impl Model {
    /// The session by its requests, unless it has expired at `now`.
    fn known(&self, client: ClientId, now: u64, level: u32) -> Option<Known> {
        let mut known: Option<(Known, u64)> = None;
        // Without successors, a session need not wait for them.
        let is_there = |known: &Known, until: u64, at: u64, level: u32| {
            let is_short = level > 0 && known.lowest_unanswered == u64::MAX;
            at <= if is_short { known.birth + ONLY_REQUEST_WINDOW_NS } else { until }
        };
        for (at, level, touch) in self.touches.iter().filter(|(.., touch)| touch.client == client) {
            let deadline = touch.deadline.0.min(at + MAX_AHEAD_NS);
            let needed_until = deadline.max(touch.birth.0) + SESSION_WINDOW_NS;
            known = match known {
                Some((old, until)) if is_there(&old, until, *at, *level) => {
                    let lowest_unanswered = old.lowest_unanswered.max(touch.lowest_unanswered);
                    Some((Known { lowest_unanswered, ..old }, until.max(needed_until)))
                }
                _ => Some((
                    Known { birth: touch.birth.0, since: *at, lowest_unanswered: touch.lowest_unanswered },
                    needed_until,
                )),
            };
        }
        known.filter(|(known, until)| is_there(known, *until, now, level)).map(|(known, _)| known)
    }

    fn sessions(&self, now: u64, level: u32) -> usize {
        (0..10).filter(|client| self.known(ClientId(*client), now, level).is_some()).count()
    }

    /// `Ok(None)`: to be applied. `Ok(Some(..))`: the earlier reply.
    fn expect(&mut self, session: &SessionHeader, now: u64, level: u32) -> Result<Option<Reply>, Refusal> {
        let (birth, sequence) = (session.birth.0, session.sequence);
        if birth > now + MAX_AHEAD_NS {
            return Err(Refusal::SessionExpired);
        }
        let known = self.known(session.client, now, level);
        if known.as_ref().is_some_and(|known| known.birth != birth) {
            return Err(Refusal::SessionExpired);
        }
        let is_known = known.is_some();
        let window_ns = if level > 0 && sequence == u64::MAX { ONLY_REQUEST_WINDOW_NS } else { SESSION_WINDOW_NS };
        if !is_known && birth + window_ns < now {
            return Err(Refusal::SessionExpired);
        }
        let sessions = self.sessions(now, level);
        self.touches.push((now, level, *session));
        let known = self.known(session.client, now, level).unwrap();
        let verdict = self.judge(session, now, &known);
        let is_crowded = !is_known && verdict == Ok(None) && sessions >= LIMITS.sessions;
        let verdict = if is_crowded { Err(Refusal::Overloaded { what: Limit::Sessions }) } else { verdict };
        if !is_known && verdict.is_err() {
            self.touches.pop();
        }
        assert!(sequence >= known.lowest_unanswered || verdict.is_err());
        verdict
    }

    fn judge(&self, session: &SessionHeader, now: u64, known: &Known) -> Result<Option<Reply>, Refusal> {
        if session.sequence < known.lowest_unanswered {
            return Err(Refusal::AlreadyAnswered { sequence: session.sequence });
        }
        let kept: Vec<_> = self
            .applied
            .iter()
            .filter(|(at, applied, _)| {
                applied.client == session.client && *at >= known.since && applied.sequence >= known.lowest_unanswered
            })
            .collect();
        if let Some((_, _, reply)) = kept.iter().find(|(_, applied, _)| applied.sequence == session.sequence) {
            return Ok(Some(reply.clone()));
        }
        if session.deadline.0 < now {
            return Err(Refusal::DeadlinePassed);
        }
        if kept.len() >= LIMITS.kept_replies_per_session {
            return Err(Refusal::Overloaded { what: Limit::KeptReplies });
        }
        Ok(None)
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(crate::share::share(1_000)))]

    #[test]
    fn sessions_do_what_perfect_memory_does(tries in tries(), raised_at in any::<prop::sample::Index>()) {
        let mut shop = Shop::with(LIMITS);
        let mut model = Model::default();
        let mut applied = BTreeMap::new();
        let (mut now, raised_at) = (0, raised_at.index(tries.len() + 1));
        for (place, attempt) in tries.into_iter().enumerate() {
            now += attempt.later_ns;
            let level = u32::from(place >= raised_at);
            shop.store.raise_feature_level(level);
            let expected = model.expect(&attempt.session, now, level);
            let reply = shop.request(now, attempt.session, attempt.command());
            match expected {
                Err(refusal) => {
                    // The client takes this reply as "not applied", and writes again.
                    let is_undone = refusal == Refusal::DeadlinePassed;
                    prop_assert!(!is_undone || !applied.contains_key(&attempt.counter()), "{:?} was applied", attempt);
                    prop_assert_eq!(reply, Err(refusal));
                }
                Ok(Some(first)) => prop_assert_eq!(reply, first),
                Ok(None) => {
                    // The promise itself, whatever the model says: no request is ever applied twice.
                    prop_assert_eq!(counted(&reply), 1);
                    prop_assert_eq!(applied.insert(attempt.counter(), reply.clone()), None);
                    model.applied.push((now, attempt.session, reply));
                }
            }
            prop_assert_eq!(shop.store.session_count(), model.sessions(now, level));
        }
        prop_assert_eq!(shop.store.key_count(), applied.len());
    }
}

/// A log with requests in order, each perhaps with late copies.
#[derive(Clone, Debug)]
struct Request {
    client: u64,
    command: Command,
    /// How many entries later each copy comes.
    copies: Vec<usize>,
}

fn requests() -> impl Strategy<Value = Vec<Request>> {
    let key = || "[abc]".prop_map(|key| bytes(&key));
    let command = prop_oneof![
        key().prop_map(|key| Command::Increment { key, by: 1 }),
        key().prop_map(|key| Command::Delete { key }),
        ("[abc]", "[0-9x]").prop_map(|(key, value)| set(&key, &value)),
        key().prop_map(|key| Command::Set { key, value: bytes("0"), if_absent: true }),
    ];
    let request = (1u64..4, command, proptest::collection::vec(0usize..12, 0..3))
        .prop_map(|(client, command, copies)| Request { client, command, copies });
    proptest::collection::vec(request, 1..40)
}

proptest! {
    #[test]
    fn a_log_with_duplicates_is_a_log_without(requests in requests(), window in 1u64..4) {
        let mut sequences = BTreeMap::<u64, u64>::new();
        let entries: Vec<_> = requests.iter().map(|request| {
            let sequence = sequences.entry(request.client).or_default();
            *sequence += 1;
            let session = SessionHeader {
                lowest_unanswered: sequence.saturating_sub(window),
                deadline: Stamp(1_000_000),
                ..header(request.client, *sequence)
            };
            envelope(session, request.command.clone())
        }).collect();

        let (mut plain, mut noisy, mut twin) = (KvStore::default(), KvStore::default(), KvStore::default());
        let mut replies = Vec::new();
        for (place, entry) in entries.iter().enumerate() {
            let index = 1_000 * (place as u64 + 1);
            let stamp = Stamp(place as u64);
            let reply = plain.apply(index, stamp, entry);
            prop_assert_eq!(&noisy.apply(index, stamp, entry), &reply);
            prop_assert_eq!(&twin.apply(index, stamp, entry), &reply);
            replies.push(reply);

            let copies = (0..=place).flat_map(|earlier| {
                let copies = requests[earlier].copies.iter().filter(move |later| earlier + **later == place);
                copies.map(move |_| earlier)
            });
            for (offset, earlier) in (1..).zip(copies) {
                let answer = noisy.apply(index + offset, stamp, &entries[earlier]);
                let is_repeated = answer == replies[earlier];
                prop_assert!(is_repeated || matches!(answer, Err(Refusal::AlreadyAnswered { .. })), "{:?}", answer);
            }
            prop_assert_eq!((noisy.revision(), noisy.state_hash()), (plain.revision(), plain.state_hash()));
        }
        // One more entry, so that both have applied the same index: now they must be equal.
        let last = envelope(header(9, 1), set("end", ""));
        for store in [&mut plain, &mut noisy, &mut twin] {
            store.apply(u64::MAX, Stamp(entries.len() as u64), &last).unwrap();
        }
        prop_assert_eq!(&plain, &twin, "two replicas");
        prop_assert_eq!(&plain, &noisy);
    }
}
