//! The passwords that wait to be hashed, and the delays after wrong ones.
//!
//! A wrong password delays the next attempt for its user, and the next from its address. No account is locked: attempts
//! with fewer failures go first, so guesses from elsewhere cost the real user one delay at most.
//!
//! The same wrong password again is no new guess, but a client that has missed a change of the password. It is rejected
//! without a hash, and delays nobody further. It does wait for its turn, or the delays could be bypassed by asking which
//! passwords others have mistyped.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use kv_store::MAX_PRINCIPAL_BYTES;
use raft_core::Instant;
use raft_node::IMMEDIATELY;

use super::recent::Recent;
use crate::sender_network::network_of;

/// The most passwords that wait: the work of about five seconds. Half of them may come from one address.
pub(super) const MAX_WAITING: usize = 256;
/// The delay after the first failure. It doubles with each further one.
const FIRST_DELAY: Duration = Duration::from_millis(25);
/// The longest delay: less than a client waits for one attempt.
const MAX_DELAY: Duration = Duration::from_secs(1);
/// Failures are forgotten after this time without another one.
const REMEMBERED_FOR: Duration = Duration::from_secs(60);
/// The most users and addresses with failures, and the most wrong passwords. Beyond it the one whose last failure is the oldest is forgotten.
const MAX_REMEMBERED: usize = 4_096;

/// What failures are counted for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    User(String),
    Network(IpAddr),
}

/// The user that an attempt names, and where it comes from.
#[derive(Debug)]
pub(super) struct Claim {
    user: Option<Source>,
    network: Option<Source>,
    /// The fingerprint of its password, once it is being hashed.
    guess: Option<[u8; 32]>,
}

impl Claim {
    pub(super) fn new(user: Option<String>, address: Option<SocketAddr>) -> Self {
        let network = address.map(|address| network_of(address.ip()));
        let user = user.filter(|user| user.len() <= MAX_PRINCIPAL_BYTES);
        Self { user: user.map(Source::User), network: network.map(Source::Network), guess: None }
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct Failures {
    count: u32,
    /// The end of the delay.
    until: Instant,
}

#[derive(Debug)]
pub(super) struct Queue<T> {
    /// With their deadlines, in the order of arrival.
    waiting: Vec<(Claim, Instant, T)>,
    failures: BTreeMap<Source, Failures>,
    wrong_guesses: Recent<[u8; 32], Instant, MAX_REMEMBERED>,
    /// When an attempt may begin or is overdue.
    wakeup: Option<Instant>,
}

impl<T> Default for Queue<T> {
    fn default() -> Self {
        Self { waiting: Vec::new(), failures: BTreeMap::new(), wrong_guesses: Recent::default(), wakeup: None }
    }
}

impl<T> Queue<T> {
    /// Adds an attempt. Returns `false` if there is no room.
    pub(super) fn push(&mut self, claim: Claim, deadline: Instant, work: T) -> bool {
        let of_network = self.waiting.iter().filter(|(other, ..)| other.network == claim.network).count();
        let has_room = self.waiting.len() < MAX_WAITING && of_network < MAX_WAITING / 2;
        if has_room {
            self.waiting.push((claim, deadline, work));
            self.wake();
        }
        has_room
    }

    pub(super) const fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Makes [`Self::take_next`] due at once.
    pub(super) const fn wake(&mut self) {
        self.wakeup = Some(IMMEDIATELY);
    }

    pub(super) const fn next_wakeup(&self) -> Option<Instant> {
        self.wakeup
    }

    pub(super) fn take_overdue(&mut self, now: Instant) -> Vec<T> {
        self.waiting.extract_if(.., |(_, deadline, _)| *deadline <= now).map(|(.., work)| work).collect()
    }

    /// Returns the next attempt if the thread `is_idle` and one is not delayed; otherwise sets the wakeup.
    pub(super) fn take_next(&mut self, now: Instant, is_idle: bool) -> Option<(Claim, T)> {
        let candidates = self.waiting.iter().filter(|_| is_idle).map(|(claim, ..)| self.failures_of(claim, now));
        let ready = candidates.clone().enumerate().filter(|(_, failures)| failures.until <= now);
        if let Some((next, _)) = ready.min_by_key(|(_, failures)| failures.count) {
            let (claim, _, work) = self.waiting.remove(next);
            return Some((claim, work));
        }
        let deadlines = self.waiting.iter().map(|(_, deadline, _)| *deadline);
        self.wakeup = candidates.map(|failures| failures.until).chain(deadlines).min();
        None
    }

    /// Whether the attempt that was just taken repeats one that has failed. If not, its `guess` is kept in case it fails.
    pub(super) fn is_known_wrong(&mut self, claim: &mut Claim, guess: [u8; 32], now: Instant) -> bool {
        let is_known = self.wrong_guesses.get(&guess).is_some_and(|last| now < last.after(REMEMBERED_FOR));
        if is_known {
            self.wrong_guesses.insert(guess, now);
        }
        claim.guess = Some(guess);
        is_known
    }

    pub(super) fn note_failure(&mut self, claim: Claim, now: Instant) {
        claim.guess.into_iter().for_each(|guess| self.wrong_guesses.insert(guess, now));
        for source in claim.user.into_iter().chain(claim.network) {
            let count = self.recent(Some(&source), now).count;
            let until = now.after((FIRST_DELAY * (1 << count.min(16))).min(MAX_DELAY));
            self.failures.insert(source, Failures { count: count.saturating_add(1), until });
        }
        while self.failures.len() > MAX_REMEMBERED {
            let oldest = self.failures.values().map(|failures| failures.until).min();
            self.failures.retain(|_, failures| Some(failures.until) > oldest);
        }
    }

    fn failures_of(&self, claim: &Claim, now: Instant) -> Failures {
        let (user, network) = (self.recent(claim.user.as_ref(), now), self.recent(claim.network.as_ref(), now));
        Failures { count: user.count.saturating_add(network.count), until: user.until.max(network.until) }
    }

    fn recent(&self, source: Option<&Source>, now: Instant) -> Failures {
        let known = source.and_then(|source| self.failures.get(source));
        known.filter(|failures| now < failures.until.after(REMEMBERED_FOR)).copied().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Instant = Instant(0);
    const NEVER: Instant = Instant(u64::MAX);

    fn claim(user: &str, host: u8) -> Claim {
        Claim::new(Some(user.to_owned()), Some(SocketAddr::from(([192, 0, 2, host], 1))))
    }

    fn served(queue: &mut Queue<u8>, now: Instant) -> Vec<u8> {
        std::iter::from_fn(|| queue.take_next(now, true)).map(|(_, work)| work).collect()
    }

    #[test]
    fn wrong_passwords_delay_their_user_and_their_address_but_lock_nobody_out() {
        let mut queue = Queue::default();
        (0..100).for_each(|_| queue.note_failure(claim("root", 1), START));
        for (work, claim) in (0..).zip([claim("root", 1), claim("root", 2), claim("app", 1), claim("app", 2)]) {
            assert!(queue.push(claim, NEVER, work));
        }
        assert_eq!(served(&mut queue, START), [3]);
        assert_eq!(queue.next_wakeup(), Some(START.after(MAX_DELAY)));
        assert_eq!(served(&mut queue, START.after(MAX_DELAY)), [1, 2, 0], "the guesser came first, and is last");
        assert_eq!(queue.next_wakeup(), None);

        let later = START.after(MAX_DELAY + REMEMBERED_FOR);
        queue.note_failure(claim("root", 1), later);
        assert_eq!(queue.failures_of(&claim("root", 1), later).until, later.after(FIRST_DELAY));
    }

    #[test]
    fn the_queue_and_the_failures_are_bounded() {
        let mut queue = Queue::default();
        let mut accepted = |host| (0..MAX_WAITING).filter(|_| queue.push(claim("app", host), Instant(7), 0)).count();
        assert_eq!([1, 2, 3].map(&mut accepted), [MAX_WAITING / 2, MAX_WAITING / 2, 0]);
        assert!(queue.take_next(START, false).is_none(), "the thread is busy");
        assert_eq!(queue.next_wakeup(), Some(Instant(7)));
        assert_eq!(queue.take_overdue(Instant(7)).len(), MAX_WAITING);

        (0..MAX_REMEMBERED as u64 + 9).for_each(|user| queue.note_failure(claim(&user.to_string(), 1), Instant(user)));
        assert_eq!(queue.failures.len(), MAX_REMEMBERED);
    }
}
