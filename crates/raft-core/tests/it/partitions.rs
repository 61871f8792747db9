//! Broken links (§4.2.3, §6.2, §9.6): how often each kind changes the leader in a minute, and whether writes
//! continue. The same table is in `docs/reference/messages.md`, and is compared with it here.
//!
//! Time is virtual: all clocks run at the same rate, a message takes a millisecond, and a client proposes a command to
//! the leader every 100 ms. The result of a scenario must not depend on the seed, which determines the election
//! timeouts.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::path::Path;
use std::time::Duration;

use raft_core::{Effect, LogIndex, NodeId, Payload, RoleName, Term};

use crate::cluster::{Cluster, n};

/// How many seeds, and so election timeouts, each scenario is run with.
const SEEDS: u64 = 4;
const MINUTE_MS: u64 = 60_000;
const COMMAND_EVERY_MS: u64 = 100;
/// How long an election may delay commands: a maximum election timeout and a heartbeat until a leader steps down
/// (§6.2), as long again for the others' election, and one split vote.
const ELECTION_MS: u64 = 1_000;

/// A cluster with n1 as leader.
struct Run {
    cluster: Cluster,
    elapsed_ms: u64,
    /// Whether clients propose commands. A server that misses some of them cannot be elected because of its log
    /// (§3.6.1), so an idle cluster depends more on the other rules.
    is_busy: bool,
    changes: BTreeSet<(Term, NodeId)>,
    /// The last index before the links broke.
    begun: LogIndex,
}

impl Run {
    fn new(servers: u64, seed: u64, is_busy: bool) -> Self {
        let mut cluster = Cluster::new(servers, false, |config| config.seed += seed * 1_000);
        cluster.wake(n(1));
        cluster.stabilize();
        assert_eq!(cluster.leader(), Some(n(1)));
        let mut run = Self { cluster, elapsed_ms: 0, is_busy, changes: BTreeSet::new(), begun: LogIndex(0) };
        run.pass(1_000);
        assert_eq!(run.changes.len(), 1, "n1 was elected, and nobody since");
        run.begin();
        run
    }

    /// Starts the measurement.
    fn begin(&mut self) {
        self.changes.clear();
        self.begun = self.cluster.raft(n(1)).log().last_index();
    }

    /// Lets time pass at all servers. Messages take a millisecond.
    fn pass(&mut self, milliseconds: u64) {
        for _ in 0..milliseconds {
            self.elapsed_ms += 1;
            for id in self.cluster.ids() {
                self.cluster.pass_time(id, Duration::from_millis(1));
            }
            self.cluster.deliver_round();
            if self.is_busy && self.elapsed_ms.is_multiple_of(COMMAND_EVERY_MS) {
                self.offer_command();
            }
            for event in std::mem::take(&mut self.cluster.events) {
                if let Effect::RoleChanged { to: RoleName::Leader, .. } = event.effect {
                    self.changes.insert((event.term, event.node));
                }
            }
        }
    }

    fn offer_command(&mut self) {
        for id in self.cluster.ids() {
            if self.cluster.raft(id).role() == RoleName::Leader {
                self.cluster.propose(id, &[format!("at {} ms", self.elapsed_ms)]);
            }
        }
    }

    /// The number of commands committed since the links broke.
    fn commands_committed(&self) -> u64 {
        let commits = self.cluster.commits();
        let (furthest, index) = commits.iter().max_by_key(|(_, index)| **index).expect("a cluster has servers");
        let log = self.cluster.raft(*furthest).log();
        let entries = log.range(self.begun.next(), *index);
        entries.filter(|entry| matches!(entry.payload, Payload::Command(_))).count() as u64
    }

    fn ids(&self) -> Vec<u64> {
        self.cluster.ids().into_iter().map(NodeId::as_u64).collect()
    }

    /// Repairs all links, then breaks all but these directed ones.
    fn keep(&mut self, is_kept: impl Fn(u64, u64) -> bool) {
        self.cluster.heal();
        for from in self.ids() {
            for to in self.ids() {
                if !is_kept(from, to) {
                    self.cluster.cut(n(from), n(to));
                }
            }
        }
    }

    /// Keeps only these links, in both directions, for a minute.
    fn keep_for_a_minute(&mut self, links: &[(u64, u64)]) {
        self.keep(|from, to| links.contains(&(from, to)) || links.contains(&(to, from)));
        self.pass(MINUTE_MS);
    }

    /// Loses all messages from `id`.
    fn silence(&mut self, id: u64) {
        self.keep(|from, _| from != id);
    }

    /// Loses all messages to `id`.
    fn deafen(&mut self, id: u64) {
        self.keep(|_, to| to != id);
    }

    fn isolate(&mut self, id: u64) {
        self.keep(|from, to| from != id && to != id);
    }

    /// Isolates and reconnects `id` repeatedly for a minute.
    fn flap(&mut self, id: u64, milliseconds: u64) {
        for _ in 0..MINUTE_MS / milliseconds / 2 {
            self.isolate(id);
            self.pass(milliseconds);
            self.cluster.heal();
            self.pass(milliseconds);
        }
    }
}

/// A kind of broken links.
struct Scenario {
    name: &'static str,
    /// The cluster sizes it is run with.
    servers: &'static [u64],
    /// Breaks the links of a cluster with n1 as leader, and lets a minute pass.
    play: fn(&mut Run),
    /// How often the leader changes in that minute.
    changes: usize,
    /// Whether commands are committed all the time (except during elections), or never.
    is_available: bool,
    why: &'static str,
}

const SCENARIOS: [Scenario; 18] = [
    Scenario {
        name: "a follower is cut off and comes back after 30 s",
        servers: &[3, 5],
        play: |run| {
            run.isolate(3);
            run.pass(MINUTE_MS / 2);
            run.cluster.heal();
            run.pass(MINUTE_MS / 2);
        },
        changes: 0,
        is_available: true,
        why: "alone it wins no pre-vote, so it comes back in its old term (§9.6)",
    },
    Scenario {
        name: "a follower flaps: its links break and heal every 400 ms",
        servers: &[3, 5],
        play: |run| run.flap(3, 400),
        changes: 0,
        is_available: true,
        why: "servers that hear the leader deny its pre-votes (§4.2.3)",
    },
    Scenario {
        name: "the leader is cut off and comes back after 30 s",
        servers: &[3, 5],
        play: |run| {
            run.isolate(1);
            run.pass(MINUTE_MS / 2);
            run.cluster.heal();
            run.pass(MINUTE_MS / 2);
        },
        changes: 1,
        is_available: true,
        why: "without a majority it steps down (§6.2); it comes back as a follower",
    },
    Scenario {
        name: "the leader flaps: its links break and heal every 400 ms",
        servers: &[3, 5],
        play: |run| run.flap(1, 400),
        changes: 1,
        is_available: true,
        why: "another is elected in the first gap; from then on it is a follower that flaps",
    },
    Scenario {
        name: "split: the leader is left with a minority",
        servers: &[5],
        play: |run| run.keep_for_a_minute(&[(1, 2), (3, 4), (4, 5), (5, 3)]),
        changes: 1,
        is_available: true,
        why: "it steps down (§6.2), and the majority elects a leader",
    },
    Scenario {
        name: "chain of three, the leader at an end",
        servers: &[3],
        play: |run| run.keep_for_a_minute(&[(1, 2), (2, 3)]),
        changes: 0,
        is_available: true,
        why: "the middle hears the leader and denies the far end's pre-votes (§4.2.3); the far end has no leader",
    },
    Scenario {
        name: "chain of five, the leader in the middle",
        servers: &[5],
        play: |run| run.keep_for_a_minute(&[(4, 2), (2, 1), (1, 3), (3, 5)]),
        changes: 0,
        is_available: true,
        why: "it reaches a majority, which denies the ends' pre-votes (§4.2.3)",
    },
    Scenario {
        name: "chain of five, the leader at an end",
        servers: &[5],
        play: |run| run.keep_for_a_minute(&[(1, 2), (2, 3), (3, 4), (4, 5)]),
        changes: 1,
        is_available: true,
        why: "it reaches one of four and steps down (§6.2); one of the inner three is elected",
    },
    Scenario {
        name: "ring: each reaches its two neighbours",
        servers: &[5],
        play: |run| run.keep_for_a_minute(&[(1, 2), (2, 3), (3, 4), (4, 5), (5, 1)]),
        changes: 0,
        is_available: true,
        why: "the leader's neighbours complete its majority, and deny the other two's pre-votes (§4.2.3)",
    },
    Scenario {
        name: "bridge: two sides that share one server, the leader on a side",
        servers: &[5],
        play: |run| run.keep_for_a_minute(&[(1, 2), (1, 3), (2, 3), (3, 4), (3, 5), (4, 5)]),
        changes: 0,
        is_available: true,
        why: "the bridge hears the leader and denies the other side's pre-votes (§4.2.3); that side has no leader",
    },
    Scenario {
        name: "bridge: two sides that share one server, which leads",
        servers: &[5],
        play: |run| run.keep_for_a_minute(&[(2, 3), (2, 1), (3, 1), (1, 4), (1, 5), (4, 5)]),
        changes: 0,
        is_available: true,
        why: "every server hears it",
    },
    Scenario {
        name: "quorum loss: only the links to one follower are left",
        servers: &[5],
        play: |run| run.keep_for_a_minute(&[(3, 1), (3, 2), (3, 4), (3, 5)]),
        changes: 1,
        is_available: true,
        why: "the leader reaches no majority and steps down (§6.2), so that this follower can be elected",
    },
    Scenario {
        name: "constrained election: the same, the leader is gone, and that follower's log is behind",
        servers: &[5],
        play: |run| {
            run.cluster.cut(n(1), n(3));
            run.offer_command();
            run.pass(1_000);
            run.begin();
            run.keep_for_a_minute(&[(3, 2), (3, 4), (3, 5)]);
        },
        changes: 0,
        is_available: false,
        why: "only one server reaches a majority, and its log may miss committed entries: Raft must not elect it (§3.6.1). A link between two of the others helps",
    },
    Scenario {
        name: "one way: the leader does not reach one follower",
        servers: &[3, 5],
        play: |run| {
            run.cluster.cut(n(1), n(3));
            run.pass(MINUTE_MS);
        },
        changes: 0,
        is_available: true,
        why: "the others deny its pre-votes (§4.2.3); it has no leader",
    },
    Scenario {
        name: "one way: one follower does not reach the leader",
        servers: &[3, 5],
        play: |run| {
            run.cluster.cut(n(3), n(1));
            run.pass(MINUTE_MS);
        },
        changes: 0,
        is_available: true,
        why: "it hears the leader and stays a follower; the others are a majority",
    },
    Scenario {
        name: "one way: the leader sends and hears nothing",
        servers: &[3, 5],
        play: |run| {
            run.deafen(1);
            run.pass(MINUTE_MS);
        },
        changes: 1,
        is_available: true,
        why: "it steps down (§6.2), else the others would keep following it; its pre-votes are denied (§4.2.3)",
    },
    Scenario {
        name: "one way: the leader hears and sends nothing",
        servers: &[3, 5],
        play: |run| {
            run.silence(1);
            run.pass(MINUTE_MS);
        },
        changes: 1,
        is_available: true,
        why: "the others elect a leader, whose term it hears (§3.3)",
    },
    Scenario {
        name: "one way all around: each reaches only the next",
        servers: &[3, 5],
        play: |run| {
            let count = run.ids().len() as u64;
            run.keep(|from, to| to == from % count + 1);
            run.pass(MINUTE_MS);
        },
        changes: 0,
        is_available: false,
        why: "no request is answered, so no server wins a pre-vote or commits: no Raft survives it. One bidirectional link helps three servers, two at one server help five",
    },
];

/// The result of a scenario depends neither on the election timeouts nor on clients, and no election delays commands
/// for longer than [`ELECTION_MS`].
fn check_all_with(servers: u64) {
    for scenario in
        SCENARIOS.iter().filter(|scenario| scenario.servers.contains(&servers)).step_by(crate::share::stride().min(3))
    {
        for seed in (0..SEEDS).step_by(crate::share::stride()) {
            let mut run = Run::new(servers, seed, true);
            (scenario.play)(&mut run);
            let offered = MINUTE_MS / COMMAND_EVERY_MS;
            let fewest = offered - 1 - scenario.changes as u64 * ELECTION_MS / COMMAND_EVERY_MS;
            check(&run, scenario, fewest..=offered, &format!("{} of {servers}, seed {seed}", scenario.name));

            let mut run = Run::new(servers, seed, false);
            (scenario.play)(&mut run);
            run.is_busy = true;
            run.pass(10 * COMMAND_EVERY_MS);
            check(&run, scenario, 9..=10, &format!("{} of {servers}, idle, seed {seed}", scenario.name));
        }
    }
}

fn check(run: &Run, scenario: &Scenario, if_available: RangeInclusive<u64>, what: &str) {
    let (changes, committed) = (run.changes.len(), run.commands_committed());
    println!("{what}: {changes} changes, {committed} commands");
    assert_eq!(changes, scenario.changes, "{what}: changes of leader");
    let expected = if scenario.is_available { if_available } else { 0..=0 };
    assert!(expected.contains(&committed), "{what}: {committed} commands are committed, not {expected:?}");
}

#[test]
fn three_servers_behave_as_stated() {
    check_all_with(3);
}

#[test]
fn five_servers_behave_as_stated() {
    check_all_with(5);
}

/// Where the table names a link that would help, it does help.
#[test]
fn one_more_link_ends_the_unsolvable_partitions() {
    let constrained = SCENARIOS.iter().find(|scenario| scenario.name.starts_with("constrained")).unwrap();
    let mut run = Run::new(5, 0, true);
    (constrained.play)(&mut run);
    run.keep_for_a_minute(&[(3, 2), (3, 4), (3, 5), (2, 4)]);
    assert!(run.changes.len() == 1 && run.commands_committed() > 580, "{:?}", run.changes);

    for (servers, back) in [(3, [(2, 1)].as_slice()), (5, [(2, 1), (3, 2)].as_slice())] {
        let mut run = Run::new(servers, 0, true);
        run.keep(|from, to| to == from % servers + 1);
        run.pass(MINUTE_MS);
        assert_eq!(run.commands_committed(), 0);
        run.keep(|from, to| to == from % servers + 1 || back.contains(&(from, to)));
        run.pass(MINUTE_MS);
        assert!(run.changes.len() == 1 && run.commands_committed() > 580, "{servers}: {:?}", run.changes);
    }
}

#[test]
fn the_page_of_messages_has_the_same_table() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/messages.md");
    let page = std::fs::read_to_string(page).unwrap();
    for scenario in &SCENARIOS {
        let Scenario { name, servers, changes, is_available, why, .. } = scenario;
        let servers = servers.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
        let available = if *is_available { "yes" } else { "**no**" };
        let row = format!("| {name} | {servers} | {changes} | {available} | {why} |");
        assert!(page.lines().any(|line| line == row), "docs/reference/messages.md lacks this row:\n{row}");
    }
}
