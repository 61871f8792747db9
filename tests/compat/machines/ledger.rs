//! A ledger as a typed and as a durable machine, written as a user of `raft-node` would.
//!
//! Recorded data holds these types, so they may only change as `App` allows it.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use raft_node::{
    App, Committed, Durable, DurableMachine, FeatureLevels, Handle, MachineError, Mark, RequestId, StateMachine, Typed,
};
use serde::{Deserialize, Serialize};

/// Only to fail instead of hanging.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);
/// The database of the durable machine.
pub(super) const DATABASE: &str = "database.json";

/// Has a variant of each shape, since `Typed` encodes each differently.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Command {
    Audit,
    Attach(Bytes),
    Deposit(String, i64),
    Note { text: String, rate: Option<f64> },
}

/// A command with all that the machine received with it. It is also the reply.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Line {
    pub(super) index: u64,
    pub(super) stamp: u64,
    pub(super) level: u32,
    pub(super) command: Command,
}

/// Keeps every command, so that one which is lost, repeated or decoded differently shows.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Ledger {
    pub(super) lines: Vec<Line>,
    balances: BTreeMap<String, i64>,
}

impl App for Ledger {
    type Command = Command;
    type Reply = Line;

    fn apply(&mut self, command: Command, entry: Committed) -> Line {
        if let Command::Deposit(account, amount) = &command {
            *self.balances.entry(account.clone()).or_default() += amount;
        }

        let line = Line { index: entry.index.0, stamp: entry.stamp.0, level: entry.level, command };
        self.lines.push(line.clone());
        line
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to(1)
    }

    fn level_of(command: &Command) -> u32 {
        u32::from(matches!(command, Command::Note { .. }))
    }
}

/// Keeps the ledger in a plain file, so that recorded data depends on the format of no other library.
pub(super) struct LedgerFile {
    path: PathBuf,
    mark: Option<Mark>,
    ledger: Ledger,
}

impl LedgerFile {
    fn open(path: PathBuf) -> Self {
        if !path.exists() {
            return Self { path, mark: None, ledger: Ledger::default() };
        }

        let (mark, ledger) = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        Self { path, mark: Some(Mark::from_bytes(mark)), ledger }
    }

    fn commit(&mut self, mark: Mark) -> Result<(), MachineError> {
        let draft = self.path.with_extension("draft");
        fs::write(&draft, serde_json::to_vec(&(mark.to_bytes(), &self.ledger))?)?;
        fs::rename(draft, &self.path)?;

        self.mark = Some(mark);
        Ok(())
    }
}

impl DurableMachine for LedgerFile {
    type View = Ledger;

    fn mark(&self) -> Result<Option<Mark>, MachineError> {
        Ok(self.mark)
    }

    fn apply(&mut self, batch: &[(Committed, Bytes)], mark: Mark) -> Result<Vec<Bytes>, MachineError> {
        let mut replies = Vec::new();
        for (entry, command) in batch {
            let line = self.ledger.apply(serde_json::from_slice(command)?, *entry);
            replies.push(serde_json::to_vec(&line)?.into());
        }

        self.commit(mark)?;
        Ok(replies)
    }

    /// No test cuts the power.
    fn sync(&mut self) -> Result<(), MachineError> {
        Ok(())
    }

    fn view(&self) -> Result<Ledger, MachineError> {
        Ok(self.ledger.clone())
    }

    fn export(view: Ledger, to: &mut dyn Write) -> Result<(), MachineError> {
        Ok(serde_json::to_writer(to, &view)?)
    }

    fn import(&mut self, from: &mut dyn Read, mark: Mark) -> Result<(), MachineError> {
        self.ledger = serde_json::from_reader(from)?;
        self.commit(mark)
    }
}

/// A call that a client may send again, and the reply that it must get then.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Call {
    pub(super) id: RequestId,
    pub(super) reply: Line,
}

/// What the recorder and the tests do with either machine.
pub(super) trait Machine: StateMachine + Sized {
    /// The name of its recorded folder.
    const NAME: &str;

    /// The machine with what it has stored in `folder`.
    fn open(folder: &Path) -> Self;

    async fn write(handle: &Handle<Self>, command: Command) -> Line;

    async fn read(handle: &Handle<Self>) -> Ledger;

    /// Makes a call with an ID of its own, if the machine has sessions.
    async fn call_with_id(_: &Handle<Self>) -> Option<Call> {
        None
    }

    async fn retry(_: &Handle<Self>, call: &Call) -> Line {
        panic!("a machine without sessions has made {call:?}")
    }
}

impl Machine for Typed<Ledger> {
    const NAME: &str = "typed";

    fn open(_: &Path) -> Self {
        Self::new(Ledger::default())
    }

    async fn write(handle: &Handle<Self>, command: Command) -> Line {
        handle.call(command, TIMEOUT).await.unwrap()
    }

    async fn read(handle: &Handle<Self>) -> Ledger {
        handle.read(TIMEOUT, |typed| typed.app().clone()).await.unwrap()
    }

    async fn call_with_id(handle: &Handle<Self>) -> Option<Call> {
        let id = handle.request_id(TIMEOUT).await.unwrap();
        let reply = handle.call_as(id, Command::Deposit("once".to_owned(), 1), TIMEOUT).await.unwrap();
        Some(Call { id, reply })
    }

    async fn retry(handle: &Handle<Self>, call: &Call) -> Line {
        handle.call_as(call.id, call.reply.command.clone(), TIMEOUT).await.unwrap()
    }
}

impl Machine for Durable<LedgerFile> {
    const NAME: &str = "durable";

    fn open(folder: &Path) -> Self {
        Self::new(LedgerFile::open(folder.join(DATABASE)))
    }

    async fn write(handle: &Handle<Self>, command: Command) -> Line {
        let command = serde_json::to_vec(&command).unwrap();
        let reply = handle.propose(command.into(), TIMEOUT).await.unwrap();
        serde_json::from_slice(&reply).unwrap()
    }

    async fn read(handle: &Handle<Self>) -> Ledger {
        handle.view(TIMEOUT).await.unwrap()
    }
}
