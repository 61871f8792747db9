//! The client service: turns the frames of clients into requests to the node, and the node's answers into frames.
//!
//! Code without I/O, so that the simulator runs what the server runs. Between a request and its answer it keeps nothing
//! but what travels with the request, and the watches.
//!
//! | file | decides |
//! |---|---|
//! | `limits` | which requests are too large or malformed |
//! | `reads`, `lease_reads` | how recent the state must be that a read sees |
//! | `watch_requests`, `watch` | which watches this node serves, and which events they receive |
//! | `members`, `backup` | the answers about members, and the pieces of a backup |
//! | `maintenance` | what the leader proposes by itself |
//! | `latencies`, `metrics` | what is measured |

mod backup;
mod context;
pub(crate) mod latencies;
mod lease_reads;
mod limits;
mod maintenance;
mod members;
mod metrics;
mod reads;
mod request;
mod response;
mod watch;
mod watch_requests;

use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{Consistency, Leadership, Request, RequestBody, RequestError, RequestErrorKind, ResponseBody};
use kv_store::{NodeStatistics, Query, ReadOptions, RevisionError};
use raft_core::{Instant, NodeId};
use raft_net::{Frame, FrameKind};
use raft_node::{Answer, ConnectionId, Failure, Replies, Service};

use self::context::{Context, Node};
use self::latencies::{Latencies, Operation, Receipt};
use self::lease_reads::LeaseReads;
pub use self::limits::ServiceLimits;
use self::maintenance::Maintenance;
use self::reads::{ReadResult, behind, request_read};
pub use self::request::{ClientRequest, Waiting};
use self::request::{Read, RequestId};
use self::response::{rejection, request_error};
use self::watch::Filter;
use self::watch_requests::WatchRequests;
use crate::machine::{KvMachine, Reply};

/// The maximum time for a request, whatever the client asks for.
const MAX_TIMEOUT: Duration = Duration::from_secs(30);

/// The service for the clients of one node.
#[derive(Debug)]
pub struct ClientService {
    limits: ServiceLimits,
    watches: WatchRequests,
    lease_reads: LeaseReads,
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
            watches: WatchRequests::new(limits.unwritten_bytes),
            lease_reads: LeaseReads::default(),
            maintenance: Maintenance::default(),
            latencies: Latencies::default(),
            statistics: None,
            last_effort: 1,
        }
    }

    /// Answers a request at once, or passes it to the node.
    fn handle_request(
        &mut self,
        mut request: ClientRequest,
        body: RequestBody,
        payload: Bytes,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let ClientRequest { id, deadline, early_deadline, .. } = request;
        let now = context.now;
        match body {
            RequestBody::Write => {
                self.limits.check_envelope(&payload)?;
                context.node.propose(Waiting::Client(request), payload, deadline);
            }
            RequestBody::Read { query, consistency } => {
                self.limits.check_query(&query)?;
                request.read = Some(Read::Query(query));
                if consistency == Consistency::Lease {
                    self.lease_reads.read(request, context);
                } else {
                    request_read(request, consistency, context.node);
                }
            }
            RequestBody::ReadAt { query, revision } => {
                self.limits.check_query(&query)?;
                request.read = Some(Read::QueryAt(query, revision));
                // The past is the same on every node, so the leader is not asked.
                if revision <= context.store().revision() {
                    context.node.read_local(Waiting::Client(request), revision.0, deadline);
                } else {
                    context.node.read(Waiting::Client(request), deadline);
                }
            }
            RequestBody::NodeStatus => members::reply_status(&request, self.statistics.clone(), context),
            RequestBody::TransferLeadership { to } => {
                let to = to.map(|id| NodeId::new(id).ok_or_else(|| request_error(Failure::NotAVoter))).transpose()?;
                context.node.transfer(now, Waiting::Client(request), to, deadline);
            }
            RequestBody::Members => {
                request.read = Some(Read::Members);
                context.node.read(Waiting::Client(request), deadline);
            }
            RequestBody::Watch { target, from, previous } => {
                self.limits.check_target(&target)?;
                self.watches.start(request, Filter { target, previous }, from, context)?;
            }
            RequestBody::Unwatch { id } => self.watches.end(&request, id, context),
            RequestBody::Backup { part } => backup::request_part(request, part, context),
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
        let id = request.id;
        let body = match answer {
            Answer::ReadReady => return self.complete_read(request, context),
            Answer::Applied(result) => ResponseBody::Written(Reply::decode(&result).ok_or_else(unknown_version)?),
            Answer::Transferred(raft_node::Leadership { leader, term }) => {
                ResponseBody::Leadership(Leadership { leader: leader.as_u64(), term: term.0 })
            }
            Answer::Members(members) => {
                let body = ResponseBody::Members(members::body(members, context.node));
                members::reply(&request, body, context);
                return Ok(());
            }
            Answer::State(copy) => ResponseBody::Backup(backup::body(copy)),
            Answer::Failed(failure) => {
                let seen = request.seen.filter(|seen| *seen > context.store().revision());
                if let (Failure::Timeout, Some(seen)) = (&failure, seen) {
                    return Err(behind(seen, context.store()));
                }
                if matches!(request.read, Some(Read::Watch)) {
                    self.watches.cancel_pending(id);
                }
                return Err(request_error(failure));
            }
        };
        context.reply(id, Ok(body));
        Ok(())
    }

    fn complete_read(&mut self, request: ClientRequest, context: &mut Context<'_, '_>) -> Result<(), RequestError> {
        let id = request.id;
        match &request.read {
            Some(Read::Query(query)) => {
                let (result, examined) = ReadResult::of(query, request.options, context.store());
                self.last_effort = examined;
                result.reply(id, context);
            }
            Some(Read::QueryAt(query, revision)) => {
                let result = context.store().query_at_counted(query, *revision);
                let (answer, examined) = result.map_err(|error| revision_error(&error))?;
                self.last_effort = examined;
                context.reply(id, Ok(ResponseBody::Answer(answer)));
            }
            Some(Read::Members) => {
                let body = ResponseBody::Members(members::body(context.node.members(), context.node));
                members::reply(&request, body, context);
            }
            Some(Read::Watch) => self.watches.start_pending(id, context)?,
            Some(Read::Backup) => context.node.copy_state(context.now, Waiting::Client(request), None),
            None => unreachable!("only reads wait for this answer"),
        }
        Ok(())
    }
}

impl Service<KvMachine> for ClientService {
    type Waiter = Waiting;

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
        let receipt = Receipt { operation: Operation::of(&body), at: now };
        let request = ClientRequest::new(receipt, id, timeout, options);
        let mut context = Context::new(now, node, replies);
        if let Err(error) = self.handle_request(request, body, frame.payload, &mut context) {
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
        if let Err(error) = self.complete(request, answer, &mut context) {
            context.reply(id, Err(error));
        }
        context.record_response(receipt, &mut self.latencies);
    }

    fn last_effort(&self) -> usize {
        self.last_effort
    }

    fn is_short(&self, waiter: &Waiting) -> bool {
        let Waiting::Client(request) = waiter else { return true };
        !matches!(request.read, Some(Read::Query(Query::Scan { .. } | Query::Leases { .. }) | Read::QueryAt(..)))
    }

    fn handle_left(&mut self, connection: ConnectionId, replies: &mut Replies) {
        self.watches.end_connection(connection, replies);
    }

    fn handle_pushed(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) {
        self.watches.note_written(connection, frames, size_bytes);
    }

    fn turn(&mut self, now: Instant, node: &mut Node<'_>, replies: &mut Replies) -> bool {
        let mut context = Context::new(now, node, replies);
        self.watches.advance(&mut context);
        let has_requested = self.lease_reads.confirm(&mut self.latencies, &mut context);
        self.maintenance.propose_due(now, &self.limits.policy, context.node) || has_requested
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.watches.next_wakeup().into_iter().chain(self.maintenance.next_wakeup()).min()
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
