//! More senders than the lanes can serve within their timeout, and what only looks like that.

use std::time::Duration;

use super::*;
use crate::machine::label::Label;
use crate::replica::requests::ticket::{Route, Ticket};
use crate::replica::shared::pending::RequestId;

const LARGE_BYTES: usize = 48_000;
/// How long one large command takes. So 45 fit into the timeout.
const STEP: Duration = Duration::from_millis(200);
const TIMEOUT: Duration = Duration::from_secs(9);

/// Senders that wait for each answer.
#[derive(Default)]
struct ClosedLoop {
    lanes: Lanes,
    now: Instant,
    /// When each sender comes back after its answer.
    away: BTreeMap<Sender, Instant>,
    served: BTreeMap<Sender, u32>,
    refusals: u32,
}

impl ClosedLoop {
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

        let served = pop(&mut self.lanes, now).unwrap().sender;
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

fn pop(lanes: &mut Lanes, now: Instant) -> Option<QueuedCommand> {
    let sender = lanes.overtaken(now).or(lanes.first().map(|first| first.sender))?;
    lanes.serve(now, sender)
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
        let mut crowd = ClosedLoop::of(senders);
        crowd.run(40 * senders, Duration::from_secs(pause_seconds));

        let shares: Vec<u32> = crowd.served.into_values().collect();
        assert!(shares.iter().all(|share| *share >= 10), "pause of {pause_seconds} s: {shares:?}");
    }
}

#[test]
fn a_small_command_passes_a_crowd_that_runs_out_of_time() {
    let mut crowd = ClosedLoop::of(80);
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
    let mut crowd = ClosedLoop::of(80);
    crowd.run(400, Duration::ZERO);

    for _ in 0..400 {
        crowd.away.retain(|returning, _| *returning < sender(44));
        crowd.step(Duration::ZERO);
    }

    crowd.refusals = 0;
    crowd.run(400, Duration::ZERO);
    assert_eq!(crowd.refusals, 0);
    assert!(!crowd.lanes.crowd.has_lottery(crowd.now));
}

/// Each sender has one command, and leaves after its timeout. A command that is served takes a ninth of that to finish.
#[test]
fn most_of_the_capacity_goes_to_senders_that_are_still_there() {
    const STEPS: u64 = 4_000;

    for load_percent in [105, 120, 200, 1_000] {
        let mut lanes = Lanes::default();
        let mut arrivals = VecDeque::new();
        let mut in_time = 0;

        for step in 0..STEPS {
            let now = Instant(0).after(STEP * u32::try_from(step).unwrap());
            for session in step * load_percent / 100..(step + 1) * load_percent / 100 {
                lanes.push(now, command(now, sender(session), LARGE_BYTES));
                arrivals.push_back((now, sender(session)));
            }
            while let Some((_, left)) = arrivals.pop_front_if(|(arrived, _)| arrived.after(TIMEOUT) <= now) {
                lanes.withdraw(now, left, None);
            }

            let served = pop(&mut lanes, now).unwrap();
            in_time += u64::from(now.after(TIMEOUT / 9) <= served.deadline);
        }

        assert!(in_time >= STEPS * 8 / 10, "{in_time} of {STEPS} at {load_percent} % of the capacity");
    }
}

#[test]
fn one_impatient_sender_changes_nothing_for_the_others() {
    // The others wait for 40 steps. With about that patience, it is lost again and again just when its turn is next.
    for patience_steps in 1..45 {
        let mut crowd = ClosedLoop::of(40);
        crowd.step(Duration::ZERO);

        // It opens a connection for each attempt.
        for impatient in (100..120).map(sender) {
            crowd.served.insert(impatient, 0);
            crowd.lanes.push(crowd.now, command(crowd.now, impatient, LARGE_BYTES));
            for _ in 0..patience_steps {
                crowd.step(Duration::ZERO);
                crowd.away.remove(&impatient);
            }

            crowd.lanes.withdraw(crowd.now, impatient, None);
            assert!(!crowd.lanes.crowd.has_lottery(crowd.now), "with a patience of {patience_steps} steps");
        }
        assert_eq!(crowd.refusals, 0);
    }
}

#[test]
fn a_pause_refuses_only_those_who_have_waited_through_it() {
    for pause in [TIMEOUT / 4, TIMEOUT / 2, TIMEOUT * 2] {
        let mut crowd = ClosedLoop::of(40);
        crowd.run(100, Duration::ZERO);
        crowd.now = crowd.now.after(pause);
        crowd.run(45, Duration::ZERO);
        assert!(crowd.refusals > 1);

        crowd.refusals = 0;
        crowd.run(400, Duration::ZERO);
        assert_eq!(crowd.refusals, 0, "after a pause of {pause:?}");
    }
}

#[test]
fn lots_are_drawn_only_if_a_queue_that_moves_loses_its_next_senders_in_two_waves_in_a_row() {
    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Cause {
        Crowd,
        Pause,
        Greed,
        Impatience,
        SeparateBursts,
    }

    for cause in [Cause::Crowd, Cause::Pause, Cause::Greed, Cause::Impatience, Cause::SeparateBursts] {
        let [patient, served] = [100, 101].map(sender);
        let mut lanes = Lanes::default();
        let mut now = Instant(0);

        if cause == Cause::Impatience {
            lanes.push(now, QueuedCommand { deadline: Instant(u64::MAX), ..command(now, patient, LARGE_BYTES) });
        }

        for _ in 0..2 {
            if cause == Cause::SeparateBursts {
                now = now.after(TIMEOUT * 2);
            }
            (0..3).for_each(|session| lanes.push(now, command(now, sender(session), LARGE_BYTES)));
            now = now.after(TIMEOUT);

            if cause == Cause::Greed {
                lanes.push(now, command(now, sender(0), LARGE_BYTES));
            }
            if cause != Cause::Pause {
                lanes.push(now, command(now, served, 100));
                lanes.serve(now, served);
            }
            assert!(lanes.take_if(now, |command| command.deadline <= now).len() >= 3);
        }

        assert_eq!(lanes.crowd.has_lottery(now), cause == Cause::Crowd, "{cause:?}");
    }
}

#[test]
fn a_sender_with_many_commands_gets_about_one_share_of_a_lottery() {
    let mut crowd = ClosedLoop::of(200);
    let bulk = sender(200);
    crowd.served.insert(bulk, 0);

    for _ in 0..8_000 {
        crowd.lanes.push(crowd.now, command(crowd.now, bulk, LARGE_BYTES));
        crowd.step(Duration::ZERO);
        crowd.away.remove(&bulk);
    }

    assert!((20..80).contains(&crowd.served[&bulk]), "{} where all have 40 on average", crowd.served[&bulk]);
}

#[test]
fn large_commands_get_a_quarter_of_the_capacity_also_during_a_lottery() {
    const FACTOR: usize = 10;

    let mut crowd = ClosedLoop::of(100);
    crowd.run(200, Duration::ZERO);
    assert!(crowd.lanes.crowd.has_lottery(crowd.now));

    let large = sender(100);
    crowd.served.insert(large, 0);
    for _ in 0..200 {
        if crowd.lanes.first_of(large).is_none() {
            crowd.lanes.push(crowd.now, command(crowd.now, large, FACTOR * LARGE_BYTES));
        }
        crowd.step(Duration::ZERO);
        crowd.away.remove(&large);
    }

    // One in 31 commands has a quarter of the bytes.
    assert!((6..=8).contains(&crowd.served[&large]), "{}", crowd.served[&large]);
}
