//! A durable machine for the test cluster: eight numbers, in a file to which each transaction is appended. It can have a planted bug.

use std::cell::Cell;
use std::io::{Read, Write};

use bytes::Bytes;
use raft_node::testing::{File, Host};
use raft_node::{Committed, Durable, DurableMachine, FeatureLevels, MachineError, Mark};
use xxhash_rust::xxh3::xxh3_64;

const STATE_BYTES: usize = 64;
/// The state, the mark, and a checksum.
const RECORD_BYTES: usize = STATE_BYTES + 32 + 8;
/// An export repeats the state, so that it takes several chunks.
const COPIES: usize = 40;

thread_local! {
    /// What the machines of the nodes have done in the current test, without the oracle's copies.
    pub(crate) static APPLIED: Cell<usize> = const { Cell::new(0) };
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bug {
    None,
    /// The mark follows in a transaction of its own.
    SeparateMark,
    ForgetsMark,
    SyncDoesNothing,
    ImportMerges,
    DependsOnBatches,
    LosesReply,
}

pub(crate) struct Ledger {
    file: File,
    end: u64,
    numbers: [u64; 8],
    mark: Option<Mark>,
    bug: Bug,
    is_of_node: bool,
    pub(crate) has_hashes: bool,
}

impl Ledger {
    /// Continues after the last of the intact records at the beginning of the file.
    pub(crate) fn open(host: &Host, bug: Bug) -> Self {
        let (file, is_of_node) = (host.file("ledger").unwrap(), !host.name().contains("copy"));
        let mut ledger = Self { file, end: 0, numbers: [0; 8], mark: None, bug, is_of_node, has_hashes: false };
        let mut record = [0; RECORD_BYTES];
        while ledger.file.read_at(ledger.end, &mut record).is_ok() {
            let (content, checksum) = record.split_at(RECORD_BYTES - 8);
            if checksum != xxh3_64(content).to_le_bytes() {
                break;
            }
            ledger.numbers = numbers_in(content);
            let mark = &content[STATE_BYTES..];
            ledger.mark = (mark != [0; 32]).then(|| Mark::from_bytes(mark.try_into().unwrap()));
            ledger.end += RECORD_BYTES as u64;
        }
        ledger.file.set_size(ledger.end).unwrap();
        ledger.file.sync().unwrap();
        ledger
    }

    pub(crate) fn sound(host: &Host) -> Durable<Self> {
        Durable::new(Self::open(host, Bug::None))
    }

    fn commit(&mut self, mark: Mark) -> Result<(), MachineError> {
        if self.bug == Bug::SeparateMark {
            self.append()?;
        }
        self.mark = (self.bug != Bug::ForgetsMark).then_some(mark);
        self.append()
    }

    fn append(&mut self) -> Result<(), MachineError> {
        let mut record = bytes_of(self.numbers);
        record.extend(self.mark.map_or([0; 32], Mark::to_bytes));
        record.extend(xxh3_64(&record).to_le_bytes());
        self.file.write_at(self.end, &record)?;
        self.end += RECORD_BYTES as u64;
        Ok(())
    }
}

fn bytes_of(numbers: [u64; 8]) -> Vec<u8> {
    numbers.map(u64::to_le_bytes).concat()
}

fn numbers_in(bytes: &[u8]) -> [u64; 8] {
    std::array::from_fn(|place| u64::from_le_bytes(bytes[place * 8..][..8].try_into().unwrap()))
}

impl DurableMachine for Ledger {
    type View = [u64; 8];

    fn mark(&self) -> Result<Option<Mark>, MachineError> {
        Ok(self.mark)
    }

    /// Each command changes one number, in a way that shows its order and all that it was given with.
    fn apply(&mut self, batch: &[(Committed, Bytes)], mark: Mark) -> Result<Vec<Bytes>, MachineError> {
        APPLIED.set(APPLIED.get() + if self.is_of_node { batch.len() } else { 0 });
        let mut replies = Vec::new();
        for (place, (entry, command)) in batch.iter().enumerate() {
            let number = &mut self.numbers[usize::from(command[0] % 8)];
            let place = if self.bug == Bug::DependsOnBatches { place as u64 } else { 0 };
            let inputs = [*number, entry.index.0, entry.stamp.0, entry.level.into(), xxh3_64(command), place, 0, 0];
            *number = xxh3_64(&bytes_of(inputs));
            replies.push(number.to_string().into());
        }
        self.commit(mark)?;
        replies.truncate(if self.bug == Bug::LosesReply { 0 } else { batch.len() });
        Ok(replies)
    }

    fn sync(&mut self) -> Result<(), MachineError> {
        if self.bug == Bug::SyncDoesNothing { Ok(()) } else { Ok(self.file.sync()?) }
    }

    fn view(&self) -> Result<[u64; 8], MachineError> {
        Ok(self.numbers)
    }

    fn export(numbers: [u64; 8], to: &mut dyn Write) -> Result<(), MachineError> {
        Ok(to.write_all(&bytes_of(numbers).repeat(COPIES))?)
    }

    fn import(&mut self, from: &mut dyn Read, mark: Mark) -> Result<(), MachineError> {
        let mut export = Vec::new();
        from.read_to_end(&mut export)?;
        assert_eq!(export, export[..STATE_BYTES].repeat(COPIES));
        for (own, imported) in self.numbers.iter_mut().zip(numbers_in(&export)) {
            *own = if self.bug == Bug::ImportMerges { imported | *own } else { imported };
        }
        self.commit(mark)
    }

    fn state_hash(&self) -> Option<u128> {
        self.has_hashes.then(|| xxh3_64(&bytes_of(self.numbers)).into())
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to(1)
    }
}
