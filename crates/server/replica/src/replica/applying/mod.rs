//! From committed entries to the state machine.
//!
//! | module | has |
//! |---|---|
//! | `runner` | the interface to a machine, and its form for one that works on the node's thread |
//! | `lent`, `durable` | its forms for a typed machine, and for one on disk |
//! | `entries` | applying committed entries, and lease reads |
//! | `comparison` | when states are compared, and the quarantine |
//! | `snapshots` | what becomes of snapshots, and restoring a leader's |
//!
//! Only this file knows which runners there are.

mod comparison;
mod durable;
mod entries;
mod lent;
mod runner;
mod snapshots;

use bytes::Bytes;

use self::durable::Durable;
use self::lent::Lent;
use self::runner::{Inline, Parts, Report, Runner};
use super::Replica;
use crate::disk::jobs::{MachineDone, Resumption};
use crate::error::StartError;
use crate::machine::StateMachine;
use crate::machine::kind::typed_of;
use crate::observe::event::NodeEvent;

/// A box would make a replica lose the auto traits of its machine.
#[derive(Debug)]
pub(super) enum AnyRunner<M> {
    Inline(Inline),
    Lent(Lent<M>),
    Durable(Durable),
}

impl<M: StateMachine> AnyRunner<M> {
    /// The runner for a machine in memory.
    pub(super) fn in_memory(machine: &mut M, has_threads: bool) -> Self {
        if typed_of(machine).is_some() { Self::Lent(Lent::new(has_threads)) } else { Self::Inline(Inline) }
    }

    fn as_dyn(&self) -> &dyn Runner<M> {
        match self {
            Self::Inline(runner) => runner,
            Self::Lent(runner) => runner,
            Self::Durable(runner) => runner,
        }
    }

    fn as_dyn_mut(&mut self) -> &mut dyn Runner<M> {
        match self {
            Self::Inline(runner) => runner,
            Self::Lent(runner) => runner,
            Self::Durable(runner) => runner,
        }
    }
}

impl<M: StateMachine, W> Replica<M, W> {
    /// Chooses the runner. A durable machine has a `resumption`, and continues with its state if the log connects to it.
    ///
    /// # Errors
    /// If that state is lost, and no other member can supply it.
    pub(crate) fn start_runner(&mut self, resumption: Option<Resumption>, has_threads: bool) -> Result<(), StartError> {
        let Some(Resumption { last, hash, checkpoint }) = resumption else {
            self.runner = AnyRunner::in_memory(&mut self.machine, has_threads);

            let doubtful = typed_of(&mut self.machine).and_then(|typed| typed.doubtful_field());
            self.shared.events.extend(doubtful.map(|path| NodeEvent::FieldDropped { path: path.to_owned() }));
            return Ok(());
        };

        self.runner = AnyRunner::Durable(Durable::new(last.index, hash));
        if let Some(checkpoint) = checkpoint {
            self.snapshots.note_without_data(checkpoint);
        }
        if durable::log_connects(&self.shared, last) {
            return Ok(());
        }

        if self.configuration().is_some_and(|configuration| configuration.voters().eq([self.id()])) {
            return Err(StartError::StateLost { found: last.index });
        }
        self.quarantine(NodeEvent::StateLost { found: last.index }, self.shared.applied);
        self.settle();
        Ok(())
    }

    pub(super) fn advance_machine(&mut self) {
        self.run(|runner, parts| runner.advance(parts));
        self.settle();
    }

    pub(super) fn handle_machine_done(&mut self, done: MachineDone) {
        self.run(|runner, parts| runner.handle_done(parts, done));
        self.settle();
    }

    pub(super) fn echo(&mut self, command: Bytes) -> Result<Bytes, String> {
        self.runner.as_dyn().echo(&mut self.machine, command)
    }

    /// During an upgrade, a typed command names the level of its writer, so that an earlier version can read it.
    #[inline]
    pub(super) fn sign(&mut self, command: Bytes) -> Bytes {
        let supported = self.supported_feature_levels().supported;

        match typed_of(&mut self.machine) {
            Some(typed) if self.shared.applied_level < supported => typed.sign(command, supported),
            Some(_) | None => command,
        }
    }

    /// Lets the runner work, and handles what it reports.
    fn run(&mut self, work: impl FnOnce(&mut dyn Runner<M>, &mut Parts<'_, M>)) {
        let Self { runner, shared, machine, snapshots, state_check, evicted, .. } = self;
        let mut parts = Parts { shared, machine, snapshots, state_check, evicted, reports: Vec::new() };
        work(runner.as_dyn_mut(), &mut parts);

        for report in parts.reports {
            self.handle_report(report);
        }
    }

    fn handle_report(&mut self, report: Report<M>) {
        match report {
            Report::Hash(hash) => {
                let finding = self.state_check.send_hash(&mut self.shared, hash);
                self.handle_finding(finding);
            }
            Report::Snapshot(done) => self.handle_snapshot_done(done),
            Report::Restored(snapshot) => self.use_restored(&snapshot),
        }
    }
}
