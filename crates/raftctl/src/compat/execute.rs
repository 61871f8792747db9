//! Runs a released [`Command`] as the command that it stands for, and converts the report to an [`Answer`].

use std::io::{self, Write};

use kv_client::{
    ClientConfig, Compare, Consistency, Error, Keys, KeysWatchRequest, Leadership, Op, Operation, Options, Put,
    Transaction, Txn, WatchRequest, WatchTarget,
};

use super::answer::{Answer, Step};
use super::command::Command;
use super::failure::Failure;
use crate::commands::admin::member::{Member, TransferLeadership};
use crate::commands::completions::Completions;
use crate::commands::coordination::lease::{Lease, LeaseReport};
use crate::commands::coordination::watch::{Event, Watch, Watching};
use crate::commands::copies::backup::{BackedUp, Backup};
use crate::commands::help::Help;
use crate::commands::inspection::hash::CompareHashes;
use crate::commands::inspection::status::ShowStatus;
use crate::commands::keys::kv::{CompareAndSwap, Get, Got, Increment, Incremented, Set, Swapped, Written};
use crate::commands::keys::range::{Delete, Deleted, Scan};
use crate::commands::keys::txn::{self, Transact, Transacted};
use crate::error::CommandError;
use crate::output::{Form, Output, OutputSink, Report, Sink};
pub use crate::session::Session;
use crate::spec::Command as _;

/// The name of [`AnswerSink`] in earlier releases.
#[deprecated(note = "renamed to `AnswerSink`")]
pub type Tell<'a> = AnswerSink<'a>;

/// Receives all answers of a command but the last, and returns whether they are still read.
pub type AnswerSink<'a> = dyn FnMut(Answer) -> bool + Send + 'a;

/// Executes `command`, and writes all its answers but the last.
///
/// # Errors
/// If `output` cannot be written.
pub async fn to_output<Out: Write + Send, Notes: Write + Send>(
    session: &Session,
    command: Command,
    output: &mut Output<Out, Notes>,
) -> io::Result<Result<Answer, Failure>> {
    let mut sink = OutputSink::new(output);
    let result = session.execute(command, &mut |answer| sink.send(&*answer.into_report())).await;
    sink.finish().map(|()| result)
}

impl Session {
    /// Creates a session; `reads` is the consistency of `get` and `scan`.
    ///
    /// # Errors
    /// If the configuration is invalid.
    pub fn new(config: ClientConfig, reads: Consistency) -> Result<Self, Error> {
        Self::open(config, Options::default(), reads, false)
    }

    /// Creates a session for a single command.
    ///
    /// # Errors
    /// As [`Self::new`].
    pub fn for_one_command(config: ClientConfig, reads: Consistency) -> Result<Self, Error> {
        Self::open(config, Options::default(), reads, true)
    }

    /// Executes `command` and returns its last answer; those before it go to `sink`.
    ///
    /// # Errors
    /// The [`Failure`] to report.
    pub async fn execute(&self, command: Command, sink: &mut AnswerSink<'_>) -> Result<Answer, Failure> {
        let (op, writes) = (command.op().to_owned(), command.writes());
        let answer = run(command, self, &mut WatchAnswers(sink)).await;
        answer.map_err(|error| Failure::of(CommandError { op, writes, ..error }))
    }
}

/// Passes on the reports of `watch`, the only released command that has more than one.
struct WatchAnswers<'a, 'b>(&'a mut AnswerSink<'b>);

impl Sink for WatchAnswers<'_, '_> {
    fn form(&self) -> Form {
        Form::Json
    }

    fn send(&mut self, report: &dyn Report) -> bool {
        let started = report.downcast().map(|&Watching { revision }| Answer::Watching { revision });
        started.or_else(|| report.downcast::<Event>().cloned().map(Answer::Event)).is_none_or(&mut self.0)
    }
}

async fn run(command: Command, session: &Session, sink: &mut dyn Sink) -> Result<Answer, CommandError> {
    let delete = |keys| Delete { keys };
    Ok(match command {
        Command::Get { key, revision, raw } => {
            let Got { key, found, revision, raw, .. } = Get { key, revision, raw }.run(session, sink).await?;
            Answer::Get { key, found, revision, raw }
        }
        Command::Set { key, value, if_absent, lease } => {
            let set = Set { key, value, if_absent, lease, keeps_lease: false };
            let Written { set, revision, .. } = set.run(session, sink).await?;
            Answer::Set { set, revision }
        }
        Command::Delete { key } => deleted(delete(Keys::Key(key.into())).run(session, sink).await?),
        Command::DeletePrefix { prefix } => deleted(delete(Keys::Prefix(prefix.into())).run(session, sink).await?),
        Command::CompareAndSwap { key, expected, new } => {
            let Swapped { swapped, revision } = CompareAndSwap { key, expected, new }.run(session, sink).await?;
            Answer::Swapped { swapped, revision }
        }
        Command::Increment { key, by } => {
            let Incremented { value, revision } = Increment { key, by }.run(session, sink).await?;
            Answer::Incremented { value, revision }
        }
        Command::Scan { prefix, from, limit, keys_only, revision } => {
            let scan = Scan { prefix, from, to: None, limit: Some(limit), keys_only, revision };
            Answer::Scanned(scan.run(session, sink).await?.page)
        }
        Command::Transact(transaction) => transacted(transact(transaction).run(session, sink).await?),
        Command::Watch { request, count } => watch(request, count).run(session, sink).await.map(|_| Answer::Told)?,
        Command::GrantLease { ttl } => leased(Lease::Grant { ttl, id: None }.run(session, sink).await?),
        Command::KeepAlive { id } => leased(Lease::KeepAlive(id).run(session, sink).await?),
        Command::RevokeLease { id } => leased(Lease::Revoke(id).run(session, sink).await?),
        Command::Leases => leased(Lease::List.run(session, sink).await?),
        Command::Status => Answer::Status(ShowStatus.run(session, sink).await?.status),
        Command::TransferLeadership { to } => {
            let Leadership { leader, term } = TransferLeadership { to }.run(session, sink).await?;
            Answer::Leader { leader, term }
        }
        Command::Members => Answer::Members(Member::List.run(session, sink).await?.members),
        Command::ChangeMembers { change } => Answer::Members(Member::Change(change).run(session, sink).await?.members),
        Command::Hash { revision } => Answer::Hashes(CompareHashes { revision }.run(session, sink).await?.all),
        Command::Backup { file } => {
            let BackedUp { file, revision, bytes, .. } = Backup { file: Some(file) }.run(session, sink).await?;
            Answer::BackedUp { file, revision: revision.unwrap_or_default(), bytes }
        }
        Command::Bench(plan) => Answer::Bench(plan.run(session, sink).await?),
        Command::Help { topic } => Answer::Help(Help { topic }.run(session, sink).await?.0),
        Command::Completions { shell } => Answer::Help(Completions(shell).run(session, sink).await?.0),
        Command::Shell(command) => command.run(session, sink).await.map(|_| Answer::Told)?,
    })
}

const fn deleted(Deleted { deleted, revision }: Deleted) -> Answer {
    Answer::Deleted { deleted, revision }
}

fn leased(report: LeaseReport) -> Answer {
    match report {
        LeaseReport::Alive { id, ttl_ms, revision } => Answer::Leased { id, ttl_ms, revision },
        LeaseReport::Revoked { id, deleted, revision } => Answer::Revoked { id, deleted, revision },
        LeaseReport::Listed { leases, revision, .. } => Answer::Leases { leases, revision },
        LeaseReport::Shown { lease, revision, .. } => Answer::Leases { leases: vec![lease], revision },
    }
}

fn watch(WatchRequest { target, from, previous }: WatchRequest, count: Option<u64>) -> Watch {
    let keys = match target {
        WatchTarget::Key(key) => Keys::Key(key),
        WatchTarget::Prefix(prefix) => Keys::Prefix(prefix),
    };
    Watch { request: KeysWatchRequest { keys, from, previous }, count, is_full: false }
}

fn transact(Transaction { comparisons, then, otherwise }: Transaction) -> Transact {
    let op = |operation| match operation {
        Operation::Get { key } => Op::Get(kv_client::Get::all(Keys::Key(key))),
        Operation::Set { key, value } => Op::Put(Put::new(key, value)),
        Operation::Delete { key } => Op::Delete(Keys::Key(key)),
        Operation::DeletePrefix { prefix } => Op::Delete(Keys::Prefix(prefix)),
        Operation::Scan { prefix, limit, keys_only } => {
            Op::Get(kv_client::Get { keys: Keys::Prefix(prefix), limit: limit.into(), keys_only, count: false })
        }
    };
    let txn = Txn {
        compares: comparisons.into_iter().map(|one| Compare::new(Keys::Key(one.key), one.test)).collect(),
        then: then.into_iter().map(op).collect(),
        otherwise: otherwise.into_iter().map(op).collect(),
    };
    Transact { txn }
}

fn transacted(Transacted { succeeded, results, revision }: Transacted) -> Answer {
    let step = |step| match step {
        txn::Step::Get { key, found } => Step::Get { key, found },
        txn::Step::Set => Step::Set,
        txn::Step::Deleted { deleted, more } => Step::Deleted { deleted, more },
        txn::Step::Scanned { items, next, .. } => Step::Scanned { items, next },
        // This is how the released type says that a read stopped before `key`.
        txn::Step::Unread { key } => Step::Scanned { items: Vec::new(), next: Some(key) },
        txn::Step::Touched | txn::Step::Incremented(_) | txn::Step::Counted { .. } | txn::Step::Nested { .. } => {
            unreachable!("a `Transaction` has no such operation")
        }
    };
    Answer::Transacted { succeeded, results: results.into_iter().map(step).collect(), revision }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_released_transaction_is_sent_as_it_is() {
        let text =
            b"if exists(a) && mod(b) < 7 then get a; set b 2; del c else del --prefix d; scan e --limit 3 --keys";
        let transaction = crate::txn::parse(text).unwrap();
        assert_eq!(transact(transaction.clone()).txn.to_v1(), Some(transaction));
    }
}
