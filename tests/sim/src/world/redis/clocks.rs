//! The wall clocks of the machines, of which one may be wrong, and how the servers compare them.
//!
//! A comparison takes no time, but needs a link and a peer that is awake. [`AgreedClock`] decides, as in production.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use kv_service::clocks::{AgreedClock, Answer, Reading};
use raft_core::{Configuration, Half, NodeId};
use redis_engine::Clock;

use crate::random::Random;
use crate::scenario::Scenario;
use crate::time::{MILLIS, SECONDS, Time};
use crate::world::World;

/// The true time since 1970 when a run begins.
const START: Time = 1_700_000_000 * SECONDS;
/// The right clocks differ by up to this. With what an answer leaves open, that is still within the tolerance.
const MAX_SKEW: Time = 900 * MILLIS;
const MAX_ROUND_TRIP: Time = 50 * MILLIS;
/// As in `raftd`: how often a server looks for a new link or a jump, and how often it asks a peer otherwise.
const TICK: Time = 250 * MILLIS;
const INTERVAL: Time = 5 * SECONDS;

/// The wall clock of a machine.
#[derive(Debug)]
struct WallClock {
    /// What it would have shown when the run began, from each of these times on.
    origins: BTreeMap<Time, Time>,
}

impl WallClock {
    fn right(random: &mut Random) -> Self {
        Self { origins: [(0, START + random.below(MAX_SKEW))].into() }
    }

    /// One that is ahead or behind from the start, or that jumps to and fro.
    fn wrong(random: &mut Random, until: Time) -> Self {
        let draw_origin = |random: &mut Random| {
            let error = random.pick(&[4 * SECONDS, 3_600 * SECONDS, START]);
            if random.chance(500) { START + error } else { START - error }
        };
        let mut origins = BTreeMap::from([(0, draw_origin(random))]);

        for _ in 0..random.pick(&[0, 3, 20]) {
            let origin = if random.chance(400) { START } else { draw_origin(random) };
            origins.insert(random.below(until), origin);
        }
        Self { origins }
    }

    fn read(&self, now: Time) -> Reading {
        let origin = self.origins.range(..=now).next_back().map_or(START, |(_, origin)| *origin);
        Reading { wall: Duration::from_nanos(origin + now), monotonic: Duration::from_nanos(now) }
    }
}

/// What an executor reads.
#[derive(Debug)]
struct ExecutorClock {
    now: Rc<Cell<Time>>,
    wall: Rc<WallClock>,
    agreed: Rc<RefCell<AgreedClock>>,
}

impl Clock for ExecutorClock {
    fn wall(&self) -> Duration {
        self.agreed.borrow().time(self.wall.read(self.now.get()))
    }

    fn monotonic(&self) -> Duration {
        Duration::from_nanos(self.now.get())
    }
}

/// What a process knows about clocks.
#[derive(Debug, Default)]
struct Knowledge {
    agreed: Rc<RefCell<AgreedClock>>,
    voters: BTreeSet<u64>,
    ticked_at: Time,
    /// When each machine that it can reach was asked.
    asked_at: BTreeMap<usize, Time>,
    /// The voters that have answered, and whose machines have right clocks.
    right_voters: BTreeSet<u64>,
}

#[derive(Debug)]
pub(super) struct Clocks {
    random: Random,
    walls: Vec<Rc<WallClock>>,
    wrong_machine: Option<usize>,
    /// By machine, while its process runs.
    known: BTreeMap<usize, Knowledge>,
}

impl Clocks {
    pub(super) fn of(scenario: &Scenario) -> Self {
        let mut random = Random::new(scenario.seed, 150);
        let may_be_wrong = scenario.redis.is_some_and(|plan| plan.has_faults) && scenario.load.is_none();
        let wrong_machine = (may_be_wrong && random.chance(600)).then(|| random.index(scenario.nodes));

        let draw = |machine| {
            let is_wrong = wrong_machine == Some(machine);
            Rc::new(if is_wrong {
                WallClock::wrong(&mut random, scenario.heal_at)
            } else {
                WallClock::right(&mut random)
            })
        };
        let walls = (0..scenario.machines()).map(draw).collect();
        Self { random, walls, wrong_machine, known: BTreeMap::new() }
    }

    fn wall(&self, node: usize) -> &Rc<WallClock> {
        self.walls.get(node).expect("each machine has a clock")
    }

    pub(super) fn for_executor(&mut self, node: usize, now: &Rc<Cell<Time>>) -> Box<dyn Clock> {
        let agreed = Rc::clone(&self.known.entry(node).or_default().agreed);
        Box::new(ExecutorClock { now: Rc::clone(now), wall: Rc::clone(self.wall(node)), agreed })
    }

    /// An iteration of a server has ended.
    pub(super) fn follow(&mut self, world: &World, node: usize, configuration: Option<&Configuration>) {
        let wall = Rc::clone(self.wall(node));
        let known = self.known.entry(node).or_default();
        if world.now < known.ticked_at + TICK && !known.voters.is_empty() {
            return;
        }

        if wall.read(world.now).has_jumped_since(wall.read(known.ticked_at)) {
            known.asked_at.clear();
        }
        known.ticked_at = world.now;
        let voters = configuration.into_iter().flat_map(|configuration| configuration.voters_in(Half::New));
        known.voters = voters.map(NodeId::as_u64).collect();
        self.compare(world, node);
    }

    /// Asks all peers, as a new leader does. Returns whether it may begin its epoch.
    pub(super) fn hear_majority(&mut self, world: &World, node: usize) -> bool {
        self.known.entry(node).or_default().asked_at.clear();
        self.compare(world, node);
        self.known.entry(node).or_default().agreed.borrow().has_heard_majority()
    }

    fn compare(&mut self, world: &World, node: usize) {
        let mut known = self.known.remove(&node).unwrap_or_default();
        let now = self.wall(node).read(world.now);
        let own_id = world.node(node).id.as_u64();

        for peer in (0..self.walls.len()).filter(|peer| world.node(*peer).id.as_u64() != own_id) {
            let is_cut = world.network.is_cut(node, peer) || world.network.is_cut(peer, node);
            if is_cut || !world.network.has_link(node, peer) || !world.node(peer).is_awake(world.now) {
                known.asked_at.remove(&peer);
            } else if known.asked_at.get(&peer).is_none_or(|asked_at| world.now >= asked_at + INTERVAL) {
                let id = world.node(peer).id.as_u64();
                known.asked_at.insert(peer, world.now);
                known.agreed.borrow_mut().note_answer(id, &self.answer_of(peer, world.now), now);
                self.note_heard(&mut known, id, peer);
            }
        }

        known.agreed.borrow_mut().decide(own_id, &known.voters, now);
        self.note_heard(&mut known, own_id, node);
        known.right_voters.retain(|id| known.voters.contains(id));
        self.known.insert(node, known);
    }

    fn note_heard(&self, known: &mut Knowledge, id: u64, machine: usize) {
        if self.wrong_machine == Some(machine) {
            known.right_voters.remove(&id);
        } else {
            known.right_voters.insert(id);
        }
    }

    fn answer_of(&mut self, peer: usize, now: Time) -> Answer {
        let asked_at = now.saturating_sub(self.random.below(MAX_ROUND_TRIP));
        let theirs = self.wall(peer).read(asked_at.midpoint(now));

        Answer {
            during: Duration::from_nanos(asked_at)..=Duration::from_nanos(now),
            wall: theirs.wall..=theirs.wall,
            confirmed_time: self.known.get(&peer).and_then(|known| known.agreed.borrow().confirmed_time(theirs)),
        }
    }

    /// Whether a server has heard so few right clocks that it could not tell them from the wrong one.
    pub(super) fn may_be_misled(&self, node: usize) -> bool {
        self.wrong_machine.is_some() && self.known.get(&node).is_none_or(|known| known.right_voters.len() < 2)
    }

    /// Whether the clock of this machine is wrong now.
    pub(super) fn is_wrong(&self, node: usize, now: Time) -> bool {
        self.wall(node)
            .read(now)
            .has_jumped_since(Reading { wall: Duration::from_nanos(START), monotonic: Duration::ZERO })
    }

    /// What a process knows dies with it.
    pub(super) fn forget(&mut self, node: usize) {
        self.known.remove(&node);
    }
}
