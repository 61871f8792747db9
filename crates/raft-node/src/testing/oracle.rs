//! Knows the right reply and state for each committed entry, and finds the cause when a machine departs from them.
//!
//! Three machines outside the cluster get every entry. The first defines what is right. The second must agree with it, or `apply` is
//! not deterministic. The third is restored from the second's snapshots again and again, and must agree too.

use std::rc::Rc;

use bytes::Bytes;
use raft_core::{ClusterId, Entry, LogIndex, Payload};
use raft_replica::machine::StateMachine;
use raft_replica::machine::durable::machine::{MachineError, Mark};
use raft_replica::machine::kind::durable_of;

use super::host::Host;
use super::offline_machine::{self, Fingerprint, Item};
use super::violation::{Finding, ViolationKind};

/// A snapshot is restored after so many entries.
const SNAPSHOT_INTERVAL: u64 = 7;
/// How often the log is applied again to rule out chance, before a snapshot or a crash is blamed for a difference.
const REPLAYS: usize = 8;
/// How much of a command or a reply a message shows.
const SHOWN_BYTES: usize = 200;

pub(super) type NewMachine<M> = Rc<dyn Fn(&Host) -> M>;

/// What an entry has led to.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Outcome {
    reply: Option<Bytes>,
    meaning: Option<u128>,
    state: Fingerprint,
}

impl Outcome {
    fn of<M: StateMachine>(machine: &mut M, item: &Item, reply: Option<Bytes>) -> Result<Self, Finding> {
        let meaning = reply.as_ref().map(|reply| offline_machine::fingerprint_of_reply(machine, reply));
        let state = offline_machine::fingerprint(machine, item.level).map_err(not_taken)?;
        Ok(Self { reply, meaning, state })
    }
}

pub(super) struct Oracle<M> {
    new_machine: NewMachine<M>,
    seed: u64,
    hosts: u64,
    /// The committed entries from the first on.
    log: Vec<(Item, Outcome)>,
    /// Empty before the first entry.
    machines: Option<[M; 3]>,
    /// The machine that was the third before the last snapshot.
    retired: Option<M>,
    /// The last entry in the snapshot that the third machine is from.
    restored_at: LogIndex,
}

impl<M: StateMachine> Oracle<M> {
    pub(super) const fn new(new_machine: NewMachine<M>, seed: u64) -> Self {
        Self { new_machine, seed, hosts: 0, log: Vec::new(), machines: None, retired: None, restored_at: LogIndex(0) }
    }

    pub(super) const fn last_index(&self) -> LogIndex {
        LogIndex(self.log.len() as u64)
    }

    /// The committed commands, each with its reply.
    pub(super) fn commands(&self) -> impl Iterator<Item = (&Bytes, &Bytes)> {
        self.log.iter().filter_map(|(item, outcome)| match &item.entry.payload {
            Payload::Command(command) => Some((command, outcome.reply.as_ref()?)),
            Payload::Noop | Payload::Configuration(_) => None,
        })
    }

    /// Takes the next committed entry.
    pub(super) fn append(&mut self, cluster: ClusterId, entry: Entry) -> Result<(), Finding> {
        let level = match &entry.payload {
            Payload::Configuration(configuration) => configuration.feature_level(),
            Payload::Noop | Payload::Command(_) => self.log.last().map_or(0, |(last, _)| last.level),
        };
        let item = Item { mark: Mark { cluster, last: entry.position }, entry, level };
        let [mut first, mut second, mut third] = self.machines.take().unwrap_or_else(|| [(); 3].map(|()| self.fresh()));

        let right = run(&mut first, &item, usize::MAX)?;
        let is_snapshot_due = self.last_index().0 >= self.restored_at.0 + SNAPSHOT_INTERVAL;
        let begun =
            is_snapshot_due.then(|| offline_machine::begin_snapshot(&mut second)).transpose().map_err(not_taken)?;
        // Before the snapshot is written, which must not show it.
        let reply = offline_machine::apply(&mut second, &item, 1).map_err(failed)?;
        let chunks =
            begun.map(|begun| offline_machine::finish_snapshot(&mut second, begun)).transpose().map_err(not_taken)?;
        compare_twins(&item, &right, &Outcome::of(&mut second, &item, reply)?)?;

        if let Some(chunks) = chunks {
            // The snapshot replaces an earlier state, as on a follower that is behind.
            let behind = self.retired.take().unwrap_or_else(|| self.fresh());
            self.retired = Some(std::mem::replace(&mut third, behind));
            self.restore(&mut third, chunks)?;
        }
        let of_restored = run(&mut third, &item, usize::MAX)?;
        let index = item.entry.position.index;
        let difference = difference(&right, &of_restored);
        self.log.push((item, right));
        self.machines = Some([first, second, third]);
        let Some(difference) = difference else { return Ok(()) };
        Err(self.blame(ViolationKind::Snapshot.finding(format!(
            "the snapshot at index {} omits a part of the state: at index {index}, a machine that was restored from it and the \
             original have {difference}",
            self.restored_at
        ))))
    }

    /// Gives `machine` a snapshot of the state after the last entry.
    fn restore(&mut self, machine: &mut M, chunks: Vec<Bytes>) -> Result<(), Finding> {
        self.restored_at = self.last_index();
        let Some((last, _)) = self.log.last() else { return Ok(()) };
        let index = self.restored_at;
        offline_machine::restore(machine, chunks, last).map_err(|error| {
            ViolationKind::Snapshot.finding(format!("the snapshot at index {index} cannot be restored: {error}"))
        })?;
        self.check_state(machine, index, || {
            ViolationKind::Snapshot.finding(format!(
                "the snapshot at index {index} restores another state than the one that it was begun from; it must hold all of \
                 that state, and nothing of later commands or of the state that it replaces"
            ))
        })
    }

    /// Checks that `machine` has the state after the entry at `index`.
    pub(super) fn check_state(
        &mut self,
        machine: &mut M,
        index: LogIndex,
        finding: impl FnOnce() -> Finding,
    ) -> Result<(), Finding> {
        let known = self.log.iter().find(|(item, _)| item.entry.position.index == index);
        let (level, right) = match known {
            Some((item, outcome)) => (item.level, outcome.state),
            None if index == LogIndex(0) => (0, offline_machine::fingerprint(&mut self.fresh(), 0).map_err(not_taken)?),
            None => return Err(finding()),
        };
        let state = offline_machine::fingerprint(machine, level).map_err(not_taken)?;
        if are_different(state, right) { Err(self.blame(finding())) } else { Ok(()) }
    }

    /// Returns `suspicion`, unless applying the log again shows that the machine is not deterministic.
    pub(super) fn blame(&mut self, suspicion: Finding) -> Finding {
        let mut replay = || {
            let mut machine = self.fresh();
            self.log
                .iter()
                .try_for_each(|(item, right)| compare_twins(item, right, &run(&mut machine, item, usize::MAX)?))
        };
        let by_chance = (0..REPLAYS).find_map(|_| replay().err());
        by_chance.or_else(|| self.replay_in_one_batch().err()).unwrap_or(suspicion)
    }

    fn replay_in_one_batch(&mut self) -> Result<(), Finding> {
        let mut machine = self.fresh();
        let (Some(durable), Some((last, right))) = (durable_of(&machine), self.log.last()) else { return Ok(()) };
        let items: Vec<&Item> = self.log.iter().map(|(item, _)| item).collect();
        let replies = offline_machine::apply_batch(&durable, &items).map_err(failed)?;
        let state = offline_machine::fingerprint(&mut machine, last.level).map_err(not_taken)?;
        if replies.iter().eq(self.commands().map(|(_, reply)| reply)) && !are_different(state, right.state) {
            return Ok(());
        }
        Err(ViolationKind::NotDeterministic.finding(
            "the machine is not deterministic: its results depend on where a batch ends. Each command must see the earlier ones of \
             its batch, and nothing else of that",
        ))
    }

    pub(super) fn fresh(&mut self) -> M {
        self.hosts += 1;
        (self.new_machine)(&Host::new(format!("seed-{}-copy-{}", self.seed, self.hosts)))
    }
}

fn run<M: StateMachine>(machine: &mut M, item: &Item, effort: usize) -> Result<Outcome, Finding> {
    let reply = offline_machine::apply(machine, item, effort).map_err(failed)?;
    Outcome::of(machine, item, reply)
}

/// Compares two machines that have got the same entries.
fn compare_twins(item: &Item, one: &Outcome, other: &Outcome) -> Result<(), Finding> {
    let Some(difference) = difference(one, other) else { return Ok(()) };
    let entry = match item.command() {
        Some((_, command)) => format!("the command {}", shown(&command)),
        None => "an entry without a command".to_owned(),
    };
    Err(ViolationKind::NotDeterministic.finding(format!(
        "the machine is not deterministic: after {entry} at index {}, two copies have {difference}. Look for a clock, a random \
         number, or the order of a `HashMap`",
        item.entry.position.index
    )))
}

fn difference(one: &Outcome, other: &Outcome) -> Option<String> {
    let do_replies_differ = one.meaning != other.meaning;

    match (&one.reply, &other.reply) {
        (Some(one), Some(other)) if do_replies_differ => {
            Some(format!("the replies {} and {}", shown(one), shown(other)))
        }
        _ => are_different(one.state, other.state).then(|| "different states".to_owned()),
    }
}

fn are_different(one: Fingerprint, other: Fingerprint) -> bool {
    one.zip(other).is_some_and(|(one, other)| one != other)
}

/// The values of a typed machine are decoded.
pub(super) fn shown(bytes: &Bytes) -> String {
    let cut = || format!("{:?}", bytes.slice(..bytes.len().min(SHOWN_BYTES)));
    crate::machine::typed::describe(bytes).filter(|text| text.len() <= SHOWN_BYTES).unwrap_or_else(cut)
}

fn failed(error: MachineError) -> Finding {
    ViolationKind::Failure.finding(format!("the machine has failed: {error}"))
}

fn not_taken(error: MachineError) -> Finding {
    ViolationKind::Snapshot.finding(format!("a snapshot cannot be taken: {error}"))
}
