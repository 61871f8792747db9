//! The client service: turns the frames of clients into requests to the node, and the node's answers into frames.
//!
//! Code without I/O, so that the simulator runs what the server runs. Between a request and its answer it keeps nothing
//! but what travels with the request, the watches, and the user of each connection.

mod metrics;

use std::sync::mpsc::Receiver;
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{
    BackupPart, Consistency, Leadership, Request, RequestBody, RequestError, RequestErrorKind, ResponseBody,
};
use kv_store::auth::{AuthRequest, PasswordHash, Right};
use kv_store::ops::{self, Get, OPS_LEVEL, Op, OpRequest};
use kv_store::{Keys, NodeStatistics, Query, ReadOptions, Refusal, Reply, RevisionError};
use raft_core::{Instant, NodeId};
use raft_net::{Frame, FrameKind};
use raft_node::{Answer, Caller, ConnectionId, Failure, Replies, Service};

use crate::audit::{Audit, AuditLog};
use crate::context::{Context, Node};
use crate::errors::{rejection, request_error};
use crate::latencies::{Latencies, Operation, Receipt};
use crate::lease_reads::LeaseReads;
use crate::limits::ServiceLimits;
use crate::machine::KvMachine;
use crate::maintenance::Maintenance;
use crate::passwords::{DerivedKey, PasswordJob};
use crate::reads::{OwnState, ReadResult, behind, request_read};
use crate::request::{ClientRequest, Read, RequestId, Waiting};
use crate::users::{Rights, Users};
use crate::watch::{Filter, Form};
use crate::watch_requests::WatchRequests;
use crate::{backup, level, limits, members, recording, users};

/// The maximum time for a request, whatever the client asks for.
const MAX_TIMEOUT: Duration = Duration::from_secs(30);

/// The service for the clients of one node.
#[derive(Debug)]
pub struct ClientService {
    limits: ServiceLimits,
    users: Users,
    audit_log: Option<&'static dyn AuditLog>,
    watches: WatchRequests,
    lease_reads: LeaseReads,
    own_state: OwnState,
    maintenance: Maintenance,
    latencies: Latencies,
    /// What is sent with the status; `None` in a node that is not monitored.
    statistics: Option<Box<NodeStatistics>>,
    /// How many keys the last read examined.
    last_effort: usize,
}

impl ClientService {
    /// Creates a service with these limits.
    #[must_use]
    pub fn new(limits: ServiceLimits) -> Self {
        Self {
            limits,
            users: Users::default(),
            audit_log: None,
            watches: WatchRequests::new(limits.unwritten_bytes),
            lease_reads: LeaseReads::default(),
            own_state: OwnState::default(),
            maintenance: Maintenance::default(),
            latencies: Latencies::default(),
            statistics: None,
            last_effort: 1,
        }
    }

    /// Adds the daemon's settings about users.
    #[doc(hidden)]
    #[must_use]
    pub fn with_users(mut self, initial_root: Option<PasswordHash>, audit_log: Option<&'static dyn AuditLog>) -> Self {
        initial_root.into_iter().for_each(|hash| self.users.set_initial_root(hash));
        Self { audit_log, ..self }
    }

    /// Returns the passwords that the driver must hash, off the event loop. For `raftd` and the simulator.
    #[doc(hidden)]
    pub fn password_jobs(&mut self) -> Receiver<PasswordJob> {
        self.users.password_jobs()
    }

    /// Takes the result of a password job. A [`Service::turn`] must follow.
    #[doc(hidden)]
    pub fn handle_derived(&mut self, derived: Result<DerivedKey, String>) {
        self.users.derived = Some(derived);
    }

    /// Checks a request, and serves it once its rights are known.
    fn handle_request(
        &mut self,
        mut request: ClientRequest,
        body: RequestBody,
        payload: Bytes,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        if matches!(body, RequestBody::Write)
            && let Some(wanted) = AuthRequest::from_payload(&payload)
        {
            let wanted = wanted.map_err(limits::malformed)?;
            return self.users.handle_request(request, wanted, payload.len(), context);
        }
        self.limits.check_keys(&body)?;
        let rights = self.users.admit(&request, &body, context)?;
        // A watch waits among the pending ones, where its client can end it.
        if rights == Rights::Current || matches!(body, RequestBody::Watch { .. }) {
            return self.serve(request, body, payload, rights, context);
        }
        let deadline = request.early_deadline;
        request.read = Some(Read::Rights(Box::new(body)));
        context.node.read(Waiting::Client(request), deadline);
        Ok(())
    }

    /// Checks a read or a watch of [`kv_store::ops`], and passes it on.
    fn handle_op_request(
        &mut self,
        mut request: ClientRequest,
        wanted: OpRequest,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        self.limits.check_op_request(&wanted)?;
        let rights = self.users.admit_op(&request, &wanted, context)?;
        match wanted {
            OpRequest::Read(read, consistency) => {
                request.read = Some(Read::Op(Box::new(read)));
                let consistency = if rights == Rights::Current { consistency } else { Consistency::Linearizable };
                self.read(request, consistency, context)?;
            }
            OpRequest::Watch { keys, from, previous } => {
                let filter = Filter { keys, previous, form: Form::Op };
                self.watches.start(request, filter, from, rights, &self.users.callers, context)?;
            }
            OpRequest::Progress | _ => self.watches.request_progress(request.id),
        }
        Ok(())
    }

    fn read(
        &mut self,
        request: ClientRequest,
        consistency: Consistency,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        self.own_state.check(consistency, context.node)?;
        if consistency == Consistency::Lease {
            self.lease_reads.read(request, context);
        } else {
            request_read(request, consistency, context.node);
        }
        Ok(())
    }

    /// Answers a request at once, or passes it to the node.
    fn serve(
        &mut self,
        mut request: ClientRequest,
        body: RequestBody,
        payload: Bytes,
        rights: Rights,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let ClientRequest { id, deadline, early_deadline, .. } = request;
        let now = context.now;
        match body {
            RequestBody::Write => {
                let (principal, is_op) = self.limits.check_envelope(&payload)?;
                if is_op {
                    level::check_level(OPS_LEVEL, "operations and etcd clients", context.node)?;
                }
                let entry = self.users.attribute(&request, &principal, payload, context)?;
                self.limits.check_entry(&entry)?;
                request.audit.check_room()?;
                context.node.propose(Waiting::Client(request), entry, deadline);
            }
            RequestBody::Read { query, consistency } => {
                request.read = Some(Read::Query(query));
                self.read(request, consistency, context)?;
            }
            RequestBody::ReadAt { query, revision } => {
                request.read = Some(Read::QueryAt(query, revision));
                // The past is the same on every node, so the leader is not asked.
                if revision <= context.store().revision() {
                    context.node.read_local(Waiting::Client(request), revision.0, deadline);
                } else {
                    context.node.read(Waiting::Client(request), deadline);
                }
            }
            RequestBody::NodeStatus => match raft_view::Request::from_payload(&payload) {
                Some(wanted) => {
                    request.read = Some(Read::Events(wanted));
                    context.node.defer(Waiting::Client(request));
                }
                None => members::reply_status(&request, self.statistics.clone(), context),
            },
            RequestBody::TransferLeadership { to } => {
                let to = to.map(|id| NodeId::new(id).ok_or_else(|| request_error(Failure::NotAVoter))).transpose()?;
                context.node.transfer(now, Waiting::Client(request), to, deadline);
            }
            RequestBody::Members => {
                request.read = Some(Read::Members);
                context.node.read(Waiting::Client(request), deadline);
            }
            RequestBody::Watch { target, from, previous } => {
                let filter = Filter { keys: target.into(), previous, form: Form::Released };
                self.watches.start(request, filter, from, rights, &self.users.callers, context)?;
            }
            RequestBody::Unwatch { id } => self.watches.end(&request, id, context),
            RequestBody::Backup { part } => {
                if let BackupPart::Begin { consistency } = part {
                    self.own_state.check(consistency, context.node)?;
                }
                backup::request_part(request, part, context);
            }
            RequestBody::ChangeMembers { change } => {
                let change = members::change(change)?;
                context.node.change_membership(now, Waiting::Client(request), change, early_deadline);
            }
            RequestBody::StateHash { revision } => {
                let revision = revision.unwrap_or_else(|| context.store().revision());
                let hash = context.store().hash_at(revision);
                context.reply(id, Ok(ResponseBody::StateHash { revision, hash }));
            }
        }
        Ok(())
    }

    /// Replies to a client, now that the node has done its part.
    fn complete(
        &mut self,
        request: ClientRequest,
        answer: Answer,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let (id, mut payload) = (request.id, Bytes::new());
        let body = match answer {
            Answer::ReadReady => return self.complete_read(request, context),
            Answer::Applied(result) => {
                let Reply { outcome, results, .. } = Reply::decode(&result).map_err(|_| unknown_version())?;
                if let Err(Refusal::Denied(denial)) = outcome {
                    return Err(users::refused(denial));
                }
                payload = results;
                ResponseBody::Written(outcome)
            }
            Answer::Transferred(raft_node::Leadership { leader, term }) => {
                ResponseBody::Leadership(Leadership { leader: leader.as_u64(), term: term.0 })
            }
            Answer::Members(members) => {
                let body = ResponseBody::Members(members::body(members, context.node));
                request.audit.log(Ok(&body));
                members::reply(&request, body, context);
                return Ok(());
            }
            Answer::State(copy) => {
                self.users.callers.check(&request, Right::Root, context.store().auth())?;
                ResponseBody::Backup(backup::body(copy))
            }
            Answer::Failed(failure) => return self.handle_failure(request, failure, context),
        };
        request.audit.log(Ok(&body));
        context.reply_with(id, Ok(body), payload);
        Ok(())
    }

    fn handle_failure(
        &mut self,
        mut request: ClientRequest,
        failure: Failure,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let seen = request.seen.filter(|seen| *seen > context.store().revision());
        if let (Failure::Timeout, Some(seen)) = (&failure, seen) {
            return Err(behind(seen, context.store()));
        }
        let unconfirmed = || RequestError { maybe_applied: false, ..request_error(failure) };
        match request.read.take() {
            Some(Read::Users(wanted)) => {
                return self.users.handle_confirmed(request, *wanted, Err(unconfirmed()), context);
            }
            Some(Read::Rights(_)) => return Err(unconfirmed()),
            Some(Read::Watch) => self.watches.cancel_pending(request.id),
            Some(Read::Query(_) | Read::QueryAt(..) | Read::Op(_) | Read::Members | Read::Backup | Read::Events(_))
            | None => {}
        }
        Err(request_error(failure))
    }

    /// Rights are checked again, in the state that is read.
    fn complete_read(&mut self, mut request: ClientRequest, context: &mut Context<'_, '_>) -> Result<(), RequestError> {
        let (id, read, auth) = (request.id, request.read.take(), context.store().auth());
        request.identity = self.users.callers.identity(id.connection, auth).unwrap_or(request.identity);
        self.users.callers.check(&request, read.as_ref().map_or(Right::None, Read::right), auth)?;
        match read {
            Some(Read::Rights(body)) => {
                self.users.admit_confirmed(&request, &body, context)?;
                self.serve(request, *body, Bytes::new(), Rights::Current, context)?;
            }
            Some(Read::Users(wanted)) => self.users.handle_confirmed(request, *wanted, Ok(()), context)?,
            Some(Read::Query(query)) => {
                let (result, examined) = ReadResult::of(&query, request.options, context.store());
                self.last_effort = examined;
                result.reply(id, context);
            }
            Some(Read::Op(read)) => {
                let (result, examined) = ReadResult::of_op(&read, context);
                self.last_effort = examined;
                result.reply(id, context);
            }
            Some(Read::QueryAt(query, revision)) => {
                let result = context.store().query_at_counted(&query, revision);
                let (answer, examined) = result.map_err(|error| revision_error(&error))?;
                self.last_effort = examined;
                context.reply(id, Ok(ResponseBody::Answer(answer)));
            }
            Some(Read::Members) => {
                let body = ResponseBody::Members(members::body(context.node.members(), context.node));
                members::reply(&request, body, context);
            }
            Some(Read::Events(wanted)) => {
                self.last_effort = recording::reply(&request, wanted, &mut self.users, context)?
            }
            Some(Read::Watch) => self.watches.start_pending(&request, &self.users.callers, context)?,
            Some(Read::Backup) => context.node.copy_state(context.now, Waiting::Client(request), None),
            None => unreachable!("only reads wait for this answer"),
        }
        Ok(())
    }
}

impl Service<KvMachine> for ClientService {
    type Waiter = Waiting;

    fn handle_connected(&mut self, connection: ConnectionId, caller: Caller) {
        self.users.callers.add(connection, caller);
    }

    fn handle_frame(
        &mut self,
        now: Instant,
        connection: ConnectionId,
        frame: Frame,
        node: &mut Node<'_>,
        replies: &mut Replies,
    ) {
        if frame.kind != FrameKind::Request {
            replies.closed.push((connection, format!("expected a request, received a frame of kind {:?}", frame.kind)));
            return;
        }
        let Request { id, timeout_ms, body } = match postcard::from_bytes(&frame.header) {
            Ok(request) => request,
            Err(error) => {
                replies.closed.push((connection, format!("malformed request: {error}")));
                return;
            }
        };
        let id = RequestId { connection, number: id };
        let timeout = Duration::from_millis(timeout_ms.into()).min(MAX_TIMEOUT);
        let is_write = matches!(body, RequestBody::Write);
        let options = if is_write { ReadOptions::default() } else { ReadOptions::from_payload(&frame.payload) };
        let op = if is_write { OpRequest::from_payload(&frame.payload) } else { None };
        let receipt = Receipt { operation: Operation::of(&body, &frame.payload, op.iter().flatten().next()), at: now };
        let mut request = ClientRequest::new(receipt, id, timeout, options);
        let mut context = Context::new(now, node, replies);
        let callers = &mut self.users.callers;
        request.identity = callers.sender(connection, context.store().auth(), context.cluster_time());
        if let Some(log) = self.audit_log {
            request.audit =
                Audit::of(log, callers.name(connection), callers.address(connection), &body, &frame.payload);
        }
        let audit = request.audit.clone();
        let handled = match op {
            Some(op) => op.map_err(limits::malformed).and_then(|op| self.handle_op_request(request, op, &mut context)),
            None => self.handle_request(request, body, frame.payload, &mut context),
        };
        if let Err(error) = handled {
            audit.log(Err(&error));
            context.reply(id, Err(error));
        }
        context.record_response(receipt, &mut self.latencies);
    }

    fn handle_answer(
        &mut self,
        now: Instant,
        waiter: Waiting,
        answer: Answer,
        node: &mut Node<'_>,
        replies: &mut Replies,
    ) {
        let request = match waiter {
            Waiting::Client(request) => request,
            Waiting::Upkeep => return self.maintenance.handle_answer(now, &answer),
        };
        self.last_effort = 1;
        // An overloaded node does not read for clients that have stopped waiting.
        let is_late = answer == Answer::ReadReady && now > request.deadline;
        let answer = if is_late { Answer::Failed(Failure::Timeout) } else { answer };
        let (id, receipt, mut context) = (request.id, request.receipt, Context::new(now, node, replies));
        let audit = request.audit.clone();
        if let Err(error) = self.complete(request, answer, &mut context) {
            audit.log(Err(&error));
            context.reply(id, Err(error));
        }
        context.record_response(receipt, &mut self.latencies);
    }

    fn last_effort(&self) -> usize {
        self.last_effort
    }

    fn is_short(&self, waiter: &Waiting) -> bool {
        let Waiting::Client(request) = waiter else { return true };
        if let Some(Read::Op(read)) = &request.read {
            return matches!(**read, ops::Read::Op(Op::Get(Get { keys: Keys::Key(_), .. })));
        }
        !matches!(
            request.read,
            Some(Read::Query(Query::Scan { .. } | Query::Leases { .. }) | Read::QueryAt(..) | Read::Events(_))
        )
    }

    fn handle_left(&mut self, connection: ConnectionId, replies: &mut Replies) {
        self.users.callers.remove(connection);
        self.watches.end_connection(connection, replies);
    }

    fn handle_pushed(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) {
        self.watches.note_written(connection, frames, size_bytes);
    }

    fn turn(&mut self, now: Instant, node: &mut Node<'_>, replies: &mut Replies) -> bool {
        let mut context = Context::new(now, node, replies);
        self.watches.recheck(&mut self.users.callers, &mut context);
        self.watches.advance(&self.users.callers, &mut context);
        self.own_state.observe(context.node);
        let mut has_requested = self.lease_reads.confirm(&mut self.latencies, &mut context);
        // A new context, which has no outcome of a watch.
        let mut context = Context::new(now, node, replies);
        has_requested |= self.users.advance(&mut self.latencies, &mut context);
        if let Some(entry) = self.users.due_initialization(&mut context) {
            self.maintenance.propose(now, entry, context.node);
            has_requested = true;
        }
        self.maintenance.propose_due(now, &self.limits.policy, context.node) || has_requested
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.watches
            .next_wakeup()
            .into_iter()
            .chain(self.maintenance.next_wakeup())
            .chain(self.users.next_wakeup())
            .min()
    }
}

fn unknown_version() -> RequestError {
    let message = "the leader's response has an unknown version; upgrade this node".to_owned();
    RequestError { kind: RequestErrorKind::Invalid, message, maybe_applied: true }
}

fn revision_error(error: &RevisionError) -> RequestError {
    let kind = match *error {
        RevisionError::NotReached { .. } => RequestErrorKind::Invalid,
        RevisionError::Compacted { oldest, .. } => RequestErrorKind::Compacted { oldest },
    };
    rejection(kind, error.to_string())
}
