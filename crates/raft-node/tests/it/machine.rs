//! A state machine for tests: a list of numbers, one per command.

use std::cell::RefCell;

use bytes::Bytes;
use raft_core::{ClusterTime, LogIndex};
use raft_node::machines::Tuning;
use raft_node::{FeatureLevels, RestoreError, StateMachine};
use raft_replica::machine::label::{Class, Label};

/// A number that the state hash ignores and every restore rejects. It simulates a bit flip in the memory of a value.
pub(crate) const UNHASHED: u64 = 0xBAD_BAD;

/// From feature level 1 on each number is stored with this bit, so that the state shows where the level begins.
pub(crate) const OF_LEVEL_1: u64 = 1 << 62;

/// The numbers applied, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct List {
    pub(crate) numbers: Vec<u64>,
    /// The minimum cost of each command.
    pub(crate) effort: usize,
    /// The feature level of the next command.
    pub(crate) level: u32,
    /// The commands that were announced last.
    pub(crate) announced: RefCell<Vec<Bytes>>,
    /// How many commands were applied without that.
    pub(crate) unannounced: usize,
    levels: FeatureLevels,
    last_effort: usize,
    last: (LogIndex, ClusterTime),
}

/// A command that appends `number`. The reply is the new length of the list.
pub(crate) fn command(number: u64) -> Bytes {
    Bytes::copy_from_slice(&number.to_le_bytes())
}

/// Likewise, at a cost of `effort` for the state machine.
pub(crate) fn costly_command(number: u64, effort: u64) -> Bytes {
    [number.to_le_bytes(), effort.to_le_bytes()].concat().into()
}

/// Likewise, in a session in which `number` is its sequence.
pub(crate) fn labelled_command(number: u64, session: u8, class: Class, size_bytes: usize) -> Bytes {
    let mut bytes = costly_command(number, 0).to_vec();
    bytes.extend([b'L', session, class as u8]);
    bytes.resize(size_bytes, 0);
    bytes.into()
}

fn effort_in(command: &[u8]) -> usize {
    command.get(8..16).map_or(0, |effort| u64::from_le_bytes(effort.try_into().unwrap()).try_into().unwrap())
}

/// The length of the list in a reply of [`List::apply`].
pub(crate) fn length_in(reply: &[u8]) -> u64 {
    u64::from_le_bytes(reply.try_into().expect("a reply of `List::apply`"))
}

impl List {
    pub(crate) fn supporting(levels: FeatureLevels) -> Self {
        Self { levels, ..Self::default() }
    }
}

struct ListTuning;

impl Tuning<List> for ListTuning {
    fn prefetch<'a>(&self, machine: &List, commands: impl Iterator<Item = &'a Bytes>) {
        machine.announced.replace(commands.cloned().collect());
    }

    fn last_effort(&self, machine: &List) -> usize {
        machine.last_effort
    }

    fn expected_effort(&self, _: &List, command: &Bytes) -> usize {
        effort_in(command)
    }

    fn label(&self, command: &Bytes) -> Label {
        let Some(&[b'L', session, class]) = command.get(16..19) else { return Label::default() };

        let class = [Class::Ordinary, Class::Urgent, Class::Accepted, Class::Release][usize::from(class)];
        Label { session: session.into(), sequence: command.first_chunk().copied().map(u64::from_le_bytes), class }
    }

    /// The commands of one size are about the same thing.
    fn subjects(&self, command: &Bytes) -> Vec<u64> {
        vec![command.len() as u64]
    }
}

impl StateMachine for List {
    type Snapshot = View;
    type Reply = Bytes;

    fn tuning() -> impl Tuning<Self> {
        ListTuning
    }

    fn apply(&mut self, index: LogIndex, stamp: ClusterTime, command: &Bytes) -> Bytes {
        let (last_index, last_stamp) = self.last;
        assert!(
            index > last_index && stamp >= last_stamp,
            "{index} after {last_index}, {stamp:?} after {last_stamp:?}"
        );
        self.last = (index, stamp);
        self.unannounced += usize::from(!self.announced.borrow().contains(command));
        self.last_effort = effort_in(command).max(self.effort);
        let number = u64::from_le_bytes(command[..8].try_into().unwrap());
        self.numbers.push(if self.level > 0 { number | OF_LEVEL_1 } else { number });
        Bytes::copy_from_slice(&(self.numbers.len() as u64).to_le_bytes())
    }

    fn feature_levels(&self) -> FeatureLevels {
        self.levels
    }

    fn raise_feature_level(&mut self, level: u32) {
        assert!(level >= self.level, "level {level} after {}", self.level);
        self.level = level;
    }

    fn revision(&self) -> u64 {
        self.numbers.len() as u64
    }

    fn applied_index(&self) -> Option<LogIndex> {
        Some(self.last.0)
    }

    /// FNV-1a over the numbers.
    fn state_hash(&self) -> Option<u128> {
        let fold = |hash: u128, number: &u64| (hash ^ u128::from(*number)).wrapping_mul(0x0100_0000_01B3);
        Some(self.numbers.iter().filter(|number| **number != UNHASHED).fold(0x6C62_272E, fold))
    }

    fn begin_snapshot(&mut self) -> View {
        View { list: self.clone(), given: None }
    }

    /// The first chunk holds the last applied index and its stamp, the others the numbers.
    fn snapshot_chunk(&mut self, View { list, given }: &mut View, budget_bytes: usize) -> Option<Bytes> {
        let Some(given) = given else {
            *given = Some(0);
            let (index, stamp) = list.last;
            return Some([index.0.to_le_bytes(), stamp.0.to_le_bytes()].concat().into());
        };
        let rest = &list.numbers[*given..];
        let chunk = &rest[..rest.len().min((budget_bytes / 8).max(1))];
        *given += chunk.len();
        (!chunk.is_empty()).then(|| chunk.iter().flat_map(|number| number.to_le_bytes()).collect())
    }

    fn restore(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Self, RestoreError> {
        let mut fields = chunks.flat_map(|chunk| {
            let numbers: Vec<u64> =
                chunk.chunks(8).map(|bytes| u64::from_le_bytes(bytes.try_into().unwrap())).collect();
            numbers
        });
        let (Some(index), Some(stamp)) = (fields.next(), fields.next()) else {
            return Err(RestoreError { reason: "the applied index is missing".to_owned(), is_damage: true });
        };
        let numbers: Vec<u64> = fields.collect();
        if numbers.contains(&UNHASHED) {
            return Err(RestoreError { reason: "invalid number".to_owned(), is_damage: true });
        }
        Ok(Self { last: (LogIndex(index), ClusterTime(stamp)), numbers, ..Self::default() })
    }
}

/// The list at the time of the snapshot, and how much of it is written.
pub(crate) struct View {
    list: List,
    given: Option<usize>,
}
