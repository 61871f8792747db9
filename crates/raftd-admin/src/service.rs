//! The part of raftd's client protocol that is about the cluster, for a node with any state machine.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use kv_service::cluster::{self, MAX_TIMEOUT, rejection, request_error};
use kv_store::api::{BackupPart, Consistency, Leadership, Request, RequestError, RequestErrorKind, ResponseBody};
use kv_store::auth::Right;
use kv_store::protocol::{AnyRead, ApiCall};
use kv_store::{Found, Revision};
use raft_core::{Instant, LogIndex, NodeId};
use raft_net::{Frame, FrameKind};
use raft_node::{Access, Answer, Caller, ConnectionId, Failure, Replies, Service, StateMachine};
use tracing::info;

const NO_STORE: &str = "this node runs another program's state machine, and has no keys or users; it serves `status`, \
                        `health`, `member`, `leader transfer` and `backup`";
const NEEDS_TLS: &str = "without TLS, this node accepts changes and backups only over loopback; start it with \
                         `Network::encrypted`";

/// The [`Service`] of a node from [`start`](crate::start).
#[derive(Debug)]
pub struct Admin {
    callers: BTreeMap<ConnectionId, Caller>,
}

/// A request that the node works on.
#[derive(Clone, Copy, Debug)]
pub struct Pending {
    connection: ConnectionId,
    number: u64,
    deadline: Instant,
    read: Option<Read>,
}

/// What a request reads once the state is known to be recent.
#[derive(Clone, Copy, Debug)]
enum Read {
    Health,
    Members,
    Backup,
}

type Node<'a, M> = Access<'a, M, Pending>;
/// A response with its payload; `None` while the node works on the request.
type Outcome = Result<Option<(ResponseBody, Bytes)>, RequestError>;

impl Admin {
    pub(crate) const fn new() -> Self {
        Self { callers: BTreeMap::new() }
    }

    fn serve<M: StateMachine>(&self, now: Instant, pending: Pending, call: ApiCall, node: &mut Node<'_, M>) -> Outcome {
        let deadline = pending.deadline;
        let reading = |read| Pending { read: Some(read), ..pending };

        match call {
            // Clients probe a silent connection with this.
            ApiCall::Unwatch(_) | ApiCall::EndTransfer(_) | ApiCall::Credit(_) => {
                return Ok(Some((ResponseBody::Unwatched, Bytes::new())));
            }
            ApiCall::Status(_) => return Ok(Some(status(node))),
            // `raftctl health` scans a range that can have no keys, and therefore needs no right.
            ApiCall::Read(read @ AnyRead::Plain { .. }, _) if read.right() == Right::None => {
                node.read(reading(Read::Health), deadline)
            }
            ApiCall::Members(_) => node.read(reading(Read::Members), deadline),

            ApiCall::ChangeMembers(change, _) => {
                let operator = self.operator(pending)?;
                info!("{operator} requests a change of the members: {change:?}");
                node.change_membership(now, pending, cluster::change(change)?, deadline);
            }
            ApiCall::TransferLeadership(to) => {
                let operator = self.operator(pending)?;
                info!("{operator} requests a leadership transfer");
                let to = to.map(|id| NodeId::new(id).ok_or_else(|| request_error(Failure::NotAVoter))).transpose()?;
                node.transfer(now, pending, to, deadline);
            }
            ApiCall::Backup(part) => {
                self.operator(pending)?;
                match part {
                    BackupPart::Begin { consistency: Consistency::Linearizable | Consistency::Lease } => {
                        node.read_for_copy(reading(Read::Backup), deadline);
                    }
                    BackupPart::Begin { .. } => node.copy_state(now, pending, None),
                    BackupPart::First { covers } => node.copy_state(now, pending, Some(LogIndex(covers))),
                    BackupPart::Next(place) => node.continue_copy(now, pending, cluster::cursor(place)),
                }
            }

            ApiCall::Write { .. }
            | ApiCall::Read(..)
            | ApiCall::ReadAt(..)
            | ApiCall::ListAnnex(..)
            | ApiCall::Watch { .. }
            | ApiCall::Progress
            | ApiCall::Inquiry(_)
            | ApiCall::Users(_)
            | ApiCall::Events(_)
            | ApiCall::StateHash(_)
            | ApiCall::CopyLog(_)
            | ApiCall::Transfer { .. } => return Err(rejection(RequestErrorKind::Denied, NO_STORE.to_owned())),
        }
        Ok(None)
    }

    /// Names the sender of a request, if it may change the cluster and copy its state.
    fn operator(&self, pending: Pending) -> Result<String, RequestError> {
        let caller = self.callers.get(&pending.connection).filter(|caller| caller.is_confidential());
        let caller = caller.ok_or_else(|| rejection(RequestErrorKind::Denied, NEEDS_TLS.to_owned()))?;

        Ok(caller.address.map_or_else(|| "this program".to_owned(), |address| address.to_string()))
    }
}

fn status<M: StateMachine>(node: &Node<'_, M>) -> (ResponseBody, Bytes) {
    (ResponseBody::NodeStatus(cluster::node_status(node)), cluster::status_details(node).to_payload())
}

fn complete<M: StateMachine>(now: Instant, pending: Pending, answer: Answer, node: &mut Node<'_, M>) -> Outcome {
    let members =
        |members| (ResponseBody::Members(cluster::members(members, node)), cluster::details(node).to_payload());

    let body = match (answer, pending.read) {
        (Answer::ReadReady, Some(Read::Health)) => {
            let found = Found::Items { items: Vec::new(), next: None };
            ResponseBody::Answer(kv_store::Answer { revision: Revision(node.machine().revision()), found })
        }
        (Answer::ReadReady, Some(Read::Backup)) => {
            node.copy_state(now, Pending { read: None, ..pending }, None);
            return Ok(None);
        }
        (Answer::ReadReady, Some(Read::Members)) => return Ok(Some(members(node.members()))),
        (Answer::Members(changed), _) => return Ok(Some(members(changed))),
        (Answer::Transferred(new), _) => {
            ResponseBody::Leadership(Leadership { leader: new.leader.as_u64(), term: new.term.0 })
        }
        (Answer::State(copy), _) => ResponseBody::Backup(cluster::backup(copy)),
        (Answer::Failed(failure), _) => return Err(explained(failure, node)),
        (Answer::Applied(_), _) | (Answer::ReadReady, None) => unreachable!("no request waits for this answer"),
    };
    Ok(Some((body, Bytes::new())))
}

/// The node may know more than the failure says.
fn explained<M: StateMachine>(failure: Failure, node: &Node<'_, M>) -> RequestError {
    let cause = cluster::cause(failure, node);
    RequestError { message: cause.unwrap_or_else(|| failure.to_string()), ..request_error(failure) }
}

fn reply<M: StateMachine>(pending: Pending, outcome: Outcome, node: &Node<'_, M>, replies: &mut Replies) {
    let (body, payload) = match outcome {
        Ok(None) => return,
        Ok(Some((body, payload))) => (Ok(body), payload),
        Err(error) => (Err(error), Bytes::new()),
    };
    replies
        .frames
        .push((pending.connection, cluster::response_frame(pending.number, cluster::leader(node), body, payload)));
}

impl<M: StateMachine> Service<M> for Admin {
    type Waiter = Pending;

    fn reads_machine(&self) -> bool {
        false
    }

    fn copies_files(&self) -> bool {
        true
    }

    fn handle_connected(&mut self, connection: ConnectionId, caller: Caller) {
        self.callers.insert(connection, caller);
    }

    fn handle_left(&mut self, connection: ConnectionId, _: &mut Replies) {
        self.callers.remove(&connection);
    }

    fn handle_frame(
        &mut self,
        now: Instant,
        connection: ConnectionId,
        frame: Frame,
        node: &mut Node<'_, M>,
        replies: &mut Replies,
    ) {
        let request = frame.fields::<Request>().ok().filter(|_| frame.kind == FrameKind::Request);
        let Some(request) = request else { return replies.closed.push((connection, "malformed request".to_owned())) };

        // A little early, so that the client still receives the reason of a timeout.
        let timeout = Duration::from_millis(request.timeout_ms.into()).min(MAX_TIMEOUT) * 9 / 10;
        let pending = Pending { connection, number: request.id, deadline: now.after(timeout), read: None };

        let outcome =
            ApiCall::decode(request.body, frame.payload).and_then(|call| self.serve(now, pending, call, node));
        reply(pending, outcome, node, replies);
    }

    fn handle_answer(
        &mut self,
        now: Instant,
        pending: Pending,
        answer: Answer,
        node: &mut Node<'_, M>,
        replies: &mut Replies,
    ) {
        let outcome = complete(now, pending, answer, node);
        reply(pending, outcome, node, replies);
    }
}
