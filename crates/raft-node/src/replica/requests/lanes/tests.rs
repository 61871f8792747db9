//! A crowd of senders with one command each, which the lanes cannot all serve within their timeout.

use super::*;
use crate::machine::label::Label;
use crate::replica::requests::ticket::{Route, Ticket};
use crate::replica::shared::pending::RequestId;

const LARGE_BYTES: usize = 48_000;
/// How long one large command takes. So 45 fit into the timeout.
const STEP: Duration = Duration::from_millis(200);
const TIMEOUT: Duration = Duration::from_secs(9);

#[derive(Default)]
struct Crowd {
    lanes: Lanes,
    now: Instant,
    /// When each sender comes back after its answer.
    away: BTreeMap<Sender, Instant>,
    served: BTreeMap<Sender, u32>,
    refusals: u32,
}

impl Crowd {
    fn of(senders: u64) -> Self {
        let away = (0..senders).map(|session| (sender(session), Instant(0))).collect();
        let served = (0..senders).map(|session| (sender(session), 0)).collect();
        Self { away, served, ..Self::default() }
    }

    /// Serves one command, and refuses those without time. Their senders come back after `pause`.
    fn step(&mut self, pause: Duration) {
        let now = self.now;
        for (sender, _) in self.away.extract_if(.., |_, until| *until <= now) {
            self.lanes.push(now, command(now, sender, LARGE_BYTES));
        }

        let served = self.lanes.pop_if(now, |_| true).unwrap().sender;
        *self.served.get_mut(&served).unwrap() += 1;
        self.away.insert(served, now);

        for refused in self.lanes.take_if(now, |command| command.deadline <= now) {
            self.away.insert(refused.sender, now.after(pause));
            self.refusals += 1;
        }
        self.now = now.after(STEP);
    }

    fn run(&mut self, steps: u64, pause: Duration) {
        for _ in 0..steps {
            self.step(pause);
        }
    }
}

fn sender(session: u64) -> Sender {
    Sender::Session { follower: None, session }
}

fn command(now: Instant, sender: Sender, size_bytes: usize) -> QueuedCommand {
    QueuedCommand {
        ticket: Ticket::new(RequestId::default(), Label::default(), size_bytes, 1),
        command: Bytes::new(),
        sender,
        number: 0,
        route: Route::ToLeader,
        arrived: now,
        deadline: now.after(TIMEOUT),
    }
}

#[test]
fn each_sender_gets_at_least_a_quarter_of_an_equal_share() {
    for (senders, pause_seconds) in [(50, 0), (80, 0), (80, 1), (80, 5), (200, 1), (500, 0)] {
        let mut crowd = Crowd::of(senders);
        crowd.run(40 * senders, Duration::from_secs(pause_seconds));

        let shares: Vec<u32> = crowd.served.into_values().collect();
        assert!(shares.iter().all(|share| *share >= 10), "pause of {pause_seconds} s: {shares:?}");
    }
}

#[test]
fn a_small_command_passes_a_crowd_that_runs_out_of_time() {
    let mut crowd = Crowd::of(80);
    let modest = sender(80);

    for _ in 0..800 {
        crowd.step(Duration::from_secs(1));
        crowd.lanes.push(crowd.now, command(crowd.now, modest, 100));

        assert_eq!(crowd.lanes.first().unwrap().sender, modest);
        crowd.lanes.serve(crowd.now, modest);
    }
    assert!(crowd.refusals > 0);
}

#[test]
fn the_refusals_end_once_the_crowd_fits_into_its_timeout() {
    let mut crowd = Crowd::of(80);
    crowd.run(400, Duration::ZERO);

    for _ in 0..400 {
        crowd.away.retain(|returning, _| *returning < sender(44));
        crowd.step(Duration::ZERO);
    }

    crowd.refusals = 0;
    crowd.run(400, Duration::ZERO);
    assert_eq!(crowd.refusals, 0);
    assert!(crowd.lanes.jitter_until < crowd.now);
}

#[test]
fn the_order_of_arrival_holds_unless_the_oldest_sender_loses_its_turn_in_a_queue_that_moves() {
    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Cause {
        Crowd,
        Pause,
        Greed,
        Impatience,
    }

    for cause in [Cause::Crowd, Cause::Pause, Cause::Greed, Cause::Impatience] {
        let (start, now) = (Instant(0), Instant(0).after(TIMEOUT));
        let [refused, patient, served] = [100, 101, 102].map(sender);
        let mut lanes = Lanes::default();

        if cause == Cause::Impatience {
            lanes.push(start, QueuedCommand { deadline: now.after(TIMEOUT), ..command(start, patient, LARGE_BYTES) });
        }
        lanes.push(start, command(start, refused, LARGE_BYTES));
        if cause == Cause::Greed {
            lanes.push(now, command(now, refused, LARGE_BYTES));
        }
        if cause != Cause::Pause {
            lanes.push(now, command(now, served, 100));
            lanes.serve(now, served);
        }
        assert_eq!(lanes.take_if(now, |command| command.deadline <= now).len(), 1);

        for session in 0..20 {
            lanes.push(now, command(now, sender(session), LARGE_BYTES));
        }
        let order = std::iter::from_fn(|| lanes.pop_if(now, |_| true)).map(|command| command.sender);
        assert_eq!(order.filter(|sender| *sender < refused).is_sorted(), cause != Cause::Crowd, "{cause:?}");
    }
}
