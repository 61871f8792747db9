//! Executes commands: a request to the cluster, then its answer.

mod ops;

use std::io::{self, Read as _, Write};

use bytes::Bytes;
use kv_client::{
    Client, ClientConfig, ClusterStatus, Consistency, Detailed, Details, Error, HashReport, Item, Lease, NodeReport,
    Notice, Operation, OperationResult, Options, ScanRequest, SetOptions, Transaction, TransactionResponse, WatchEvent,
    WatchRequest, WriteResponse,
};
use kv_store::ops::MAX_PUT_BYTES;
use kv_store::{MAX_VALUE_BYTES, Revision};

use crate::answer::{Answer, Entry, Event, Hashes, Node, NodeState, Page, Status, Step, Value};
use crate::command::{Command, ValueSource};
use crate::completions;
use crate::failure::{CommandError, Failed, Failure, FailureKind};
use crate::help;
use crate::output::Output;
use crate::reply::Reply;
use crate::request::Request;
use crate::{backup, bench, import};

/// A client and its configuration.
#[derive(Debug)]
pub struct Session {
    client: Client,
    config: ClientConfig,
    options: Options,
    reads: Consistency,
}

/// The name of [`AnswerSink`] in earlier releases.
#[deprecated(note = "renamed to `AnswerSink`")]
pub type Tell<'a> = AnswerSink<'a>;

/// Receives all answers of a command but the last, and returns whether they are still read.
pub type AnswerSink<'a> = dyn FnMut(Answer) -> bool + Send + 'a;

/// The same for any request.
type ReplySink<'a> = dyn FnMut(Reply) -> bool + Send + 'a;

/// Executes `command`, and writes all its answers but the last.
///
/// # Errors
/// If `output` cannot be written.
pub async fn to_output<Out: Write + Send, Notes: Write + Send>(
    session: &Session,
    command: Command,
    output: &mut Output<Out, Notes>,
) -> io::Result<Result<Answer, Failure>> {
    Ok(reply_to_output(session, Request::Command(command), output)
        .await?
        .map(Answer::from)
        .map_err(|failed| failed.failure))
}

/// Executes `request`, and writes all its answers but the last.
///
/// # Errors
/// As [`to_output`].
pub(crate) async fn reply_to_output<Out: Write + Send, Notes: Write + Send>(
    session: &Session,
    request: Request,
    output: &mut Output<Out, Notes>,
) -> io::Result<Result<Reply, Failed>> {
    let mut unwritable = None;
    let mut sink = |reply: Reply| match output.write_reply(&Ok(reply)) {
        Ok(_) => true,
        Err(error) => {
            unwritable = Some(error);
            false
        }
    };
    let result = session.reply(request, &mut sink).await;
    unwritable.map_or(Ok(result), Err)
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

    pub(crate) fn open(
        config: ClientConfig,
        options: Options,
        reads: Consistency,
        is_one_shot: bool,
    ) -> Result<Self, Error> {
        let mut own = options.clone();
        own.is_one_shot = is_one_shot;
        Ok(Self { client: Client::with_options(config.clone(), own)?, config, options, reads })
    }

    /// The certificates and credentials for further clients.
    pub(crate) const fn options(&self) -> &Options {
        &self.options
    }

    /// The client.
    pub const fn client(&self) -> &Client {
        &self.client
    }

    /// The configuration of the client.
    pub const fn config(&self) -> &ClientConfig {
        &self.config
    }

    /// Executes `command` and returns its last answer; those before it go to `sink`.
    ///
    /// # Errors
    /// The [`Failure`] to report.
    pub async fn execute(&self, command: Command, sink: &mut AnswerSink<'_>) -> Result<Answer, Failure> {
        let sink = &mut |reply: Reply| sink(reply.into());
        self.reply(Request::Command(command), sink).await.map(Answer::from).map_err(|failed| failed.failure)
    }

    /// Executes `request` and returns its last answer; those before it go to `sink`.
    ///
    /// # Errors
    /// As [`Session::execute`].
    pub(crate) async fn reply(&self, request: Request, sink: &mut ReplySink<'_>) -> Result<Reply, Failed> {
        let (op, writes) = (request.op(), request.writes());
        let result = match request {
            Request::Command(Command::Watch { request, count }) => {
                return self.watch(request, count, sink).await.map(Reply::from);
            }
            Request::Ops(request) => return self.reply_to_ops(request, sink).await,
            Request::Import(plan) => {
                let copied = |imported| _ = sink(Reply::Imported(imported));
                return import::run(&self.client, &plan, self.config.timeout, copied).await.map(Reply::Imported);
            }
            Request::Command(command) => self.run(command).await,
            Request::Users(request) => request.execute(&self.client).await.map(Reply::Users),
            Request::DeleteAll => self.run(request.into()).await,
            Request::Top { .. } => unreachable!("it runs only as a single command"),
            Request::Record(plan) => crate::record::run(&self.client, plan).await.map(Reply::Recorded),
            Request::Health => self.health().await,
            Request::BackupToOutput => backup::to_output(&self.client, self.reads).await.map(Reply::from),
        };
        result.map_err(|error| error.into_failure(op, writes))
    }

    async fn run(&self, command: Command) -> Result<Reply, CommandError> {
        let client = &self.client;
        let mut details = Details::default();
        let answer = match command {
            Command::Get { key, revision, raw } => {
                let got = match revision {
                    // The history has no expiries.
                    Some(revision) => client.get_at(key.clone(), Revision(revision)).await?,
                    None => split(client.get_with_expiry(key.clone(), self.reads).await?, &mut details),
                };
                Answer::Get { key, found: got.item.map(value), revision: got.revision.0, raw }
            }
            Command::Set { key, value, if_absent, lease } => {
                let value = read_value(value, MAX_VALUE_BYTES)?;
                let written = client.set_with(key, value, SetOptions { if_absent, lease }).await?;
                Answer::Set { set: written.result, revision: written.revision.0 }
            }
            Command::Delete { key } => deleted(&client.delete(key).await?),
            Command::DeletePrefix { prefix } => deleted(&client.delete_prefix(prefix).await?),
            Command::CompareAndSwap { key, expected, new } => {
                let written = client.compare_and_swap(key, expected, new).await?;
                Answer::Swapped { swapped: written.result, revision: written.revision.0 }
            }
            Command::Increment { key, by } => {
                let written = client.increment(key, by).await?;
                Answer::Incremented { value: written.result, revision: written.revision.0 }
            }
            Command::Scan { prefix, from, limit, keys_only, revision } => {
                let request = ScanRequest {
                    prefix: prefix.into(),
                    from: from.map(Bytes::from),
                    limit,
                    keys_only,
                    consistency: self.reads,
                    revision: revision.map(Revision),
                };
                let page = match revision {
                    Some(_) => client.scan(request).await?,
                    None => split(client.scan_with_expiries(request).await?, &mut details),
                };
                scanned(page, keys_only)
            }
            Command::Transact(transaction) => self.transact(transaction).await?,
            Command::Watch { .. } => unreachable!("`reply` executes it"),
            Command::GrantLease { ttl } => leased(&client.grant_lease(ttl).await?),
            Command::KeepAlive { id } => leased(&client.keep_alive(id).await?),
            Command::RevokeLease { id } => {
                let written = client.revoke_lease(id).await?;
                Answer::Revoked { id, deleted: written.result, revision: written.revision.0 }
            }
            Command::Leases => {
                let leases = split(client.leases_with_keys().await?, &mut details);
                Answer::Leases { leases: leases.leases, revision: leases.revision.0 }
            }
            Command::Status => status(split(client.status_with_feature_level().await?, &mut details)),
            Command::TransferLeadership { to } => {
                let leadership = client.transfer_leadership(to).await?;
                Answer::Leader { leader: leadership.leader, term: leadership.term }
            }
            Command::Members => Answer::Members(split(client.members_with_addresses().await?, &mut details)),
            Command::ChangeMembers { change } => {
                Answer::Members(split(client.change_members_with_addresses(change).await?, &mut details))
            }
            Command::Hash { revision } => hashes(client.state_hash(revision.map(Revision)).await?),
            Command::Backup { file } => backup::to_file(client, self.reads, &file).await?,
            Command::Bench(plan) => {
                Answer::Bench(bench::run_with(&plan, &self.config, &self.options, self.reads).await?)
            }
            Command::Completions { shell } => Answer::Help(completions::script(shell)),
            Command::Help { topic } => Answer::Help(help::text(topic.as_deref())),
            Command::Shell(_) => {
                return Err(CommandError::Input(FailureKind::Usage, "this command works only in the REPL".to_owned()));
            }
        };
        Ok(Reply::Answer(answer, details))
    }

    async fn transact(&self, transaction: Transaction) -> Result<Answer, CommandError> {
        let operations = (transaction.then.clone(), transaction.otherwise.clone());
        let written = self.client.transact(transaction).await?;
        let TransactionResponse { succeeded, results } = written.result;
        let operations = if succeeded { operations.0 } else { operations.1 };
        let results = operations.iter().zip(results).map(|(operation, result)| step(operation, result)).collect();
        Ok(Answer::Transacted { succeeded, results, revision: written.revision.0 })
    }

    async fn watch(
        &self,
        request: WatchRequest,
        count: Option<u64>,
        sink: &mut ReplySink<'_>,
    ) -> Result<Answer, Failed> {
        let from = request.from;
        let mut watch =
            self.client.watch(request).await.map_err(|error| watch_failed(&error, error.oldest().or(from)))?;
        let mut left = count.unwrap_or(u64::MAX);
        let mut is_read = sink(Answer::Watching { revision: watch.began_at().0 }.into());
        while left > 0 && is_read {
            match watch.next().await {
                Ok(Notice::Event(event)) => {
                    left -= 1;
                    is_read = sink(Answer::Event(self::event(event)).into());
                }
                Ok(Notice::Progress(_)) => {}
                Err(error) => return Err(watch_failed(&error, Some(watch.resume()))),
            }
        }
        Ok(Answer::Told)
    }

    /// A linearizable read of an empty range, which needs no user.
    async fn health(&self) -> Result<Reply, CommandError> {
        let no_key = ScanRequest { from: Some("b".into()), ..ScanRequest::new("a").limit(1) };
        let page = self.client.scan(no_key).await?;
        Ok(Reply::Healthy { revision: page.revision.0 })
    }
}

fn watch_failed(error: &Error, resume: Option<Revision>) -> Failed {
    let mut failed = Failed::from_client("watch", false, error);
    failed.failure.resume = resume.map(|resume| resume.0);
    failed
}

/// Separates the details from what they belong to.
fn split<T>(detailed: Detailed<T>, details: &mut Details) -> T {
    *details = detailed.details.unwrap_or_default();
    detailed.found
}

fn scanned(page: kv_client::Page, keys_only: bool) -> Answer {
    Answer::Scanned(Page {
        items: page.items.into_iter().map(|item| entry(item, keys_only)).collect(),
        next: page.next.map(Into::into),
        revision: page.revision.0,
    })
}

fn status(status: ClusterStatus) -> Answer {
    let node = |report: NodeReport| Node {
        id: report.id,
        address: report.address,
        state: report.status.map(|status| NodeState {
            role: status.role,
            term: status.term,
            commit_index: status.commit_index,
            applied_index: status.applied_index,
            revision: status.revision.0,
        }),
    };
    Answer::Status(Status {
        cluster: status.cluster,
        leader: status.leader,
        term: status.term,
        last_change: status.last_change.map(|change| (change.term, change.reason)),
        nodes: status.nodes.into_iter().map(node).collect(),
    })
}

fn hashes(report: HashReport) -> Answer {
    let equal = report.is_equal();
    let hashes = report.hashes.into_iter().map(|(id, hash)| (id, hash.map(|hash| hash.to_string()))).collect();
    Answer::Hashes(Hashes { revision: report.revision.0, hashes, equal })
}

fn deleted(written: &WriteResponse<u64>) -> Answer {
    Answer::Deleted { deleted: written.result, revision: written.revision.0 }
}

fn leased(written: &WriteResponse<Lease>) -> Answer {
    let WriteResponse { result: lease, revision } = written;
    let ttl_ms = u64::try_from(lease.ttl.as_millis()).unwrap_or(u64::MAX);
    Answer::Leased { id: lease.id, ttl_ms, revision: revision.0 }
}

fn value(item: Item) -> Value {
    Value {
        value: item.value.into(),
        create_revision: item.create_revision.0,
        mod_revision: item.mod_revision.0,
        version: item.version,
    }
}

fn entry(item: Item, keys_only: bool) -> Entry {
    let value = (!keys_only).then(|| item.value.into());
    Entry { key: item.key.into(), value, mod_revision: item.mod_revision.0 }
}

fn step(operation: &Operation, result: OperationResult) -> Step {
    match result {
        OperationResult::Got(item) => {
            let key = if let Operation::Get { key } = operation { key.to_vec() } else { Vec::new() };
            Step::Get { key, found: item.map(value) }
        }
        OperationResult::Set => Step::Set,
        OperationResult::Deleted { keys, more } => Step::Deleted { deleted: keys, more },
        OperationResult::Scanned { items, next } => {
            let keys_only = matches!(operation, Operation::Scan { keys_only: true, .. });
            let items = items.into_iter().map(|item| entry(item, keys_only)).collect();
            Step::Scanned { items, next: next.map(Into::into) }
        }
    }
}

fn event(event: WatchEvent) -> Event {
    Event {
        key: event.key.into(),
        value: event.value.map(Into::into),
        previous: event.previous.map(Into::into),
        revision: event.revision.0,
        last: event.last,
    }
}

/// The value of a `set`. Of standard input no more than `limit_bytes` are accepted.
fn read_value(source: ValueSource, limit_bytes: usize) -> Result<Vec<u8>, CommandError> {
    if let ValueSource::Given(value) = source {
        return Ok(value);
    }
    let most = u64::try_from(limit_bytes).unwrap_or(u64::MAX);
    let mut value = Vec::new();
    std::io::stdin()
        .lock()
        .take(most + 1)
        .read_to_end(&mut value)
        .map_err(|error| CommandError::Input(FailureKind::Usage, format!("cannot read standard input: {error}")))?;
    if value.len() > limit_bytes {
        let hint = if limit_bytes < MAX_PUT_BYTES { "; --large allows 1.5 MiB" } else { "" };
        let message = format!("standard input is longer than {limit_bytes} bytes, the limit of a value{hint}");
        return Err(CommandError::Input(FailureKind::TooLarge, message));
    }
    Ok(value)
}
