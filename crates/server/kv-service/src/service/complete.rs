//! The second half of a request: the node has done its part, and the client gets its response.

use bytes::Bytes;
use kv_store::api::{Leadership, RequestError, RequestErrorKind, ResponseBody};
use kv_store::auth::Right;
use kv_store::protocol::{FoundLog, LogRequest, Outline, disguise};
use kv_store::{Refusal, Reply};
use raft_node::{Answer, Failure, StateCopy};

use super::ClientService;
use crate::context::Context;
use crate::errors::{cause, request_error};
use crate::reads::{StoreReader, behind};
use crate::request::{Continuation, PendingRequest, Waiting};
use crate::slow_log::Subject;
use crate::users::{self, Rights};
use crate::{backup, cluster, members, recording, redis_data};

/// Copying so much of the log takes about as long as a read of one key.
const COPIED_BYTES_PER_EFFORT: usize = 1 << 10;

impl ClientService {
    /// Replies to a client, now that the node has done its part.
    pub(super) fn complete(
        &mut self,
        request: Box<PendingRequest>,
        answer: Answer,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let (id, mut payload) = (request.id, Bytes::new());
        let body = match answer {
            Answer::ReadReady => return self.complete_read(request, context),
            Answer::Applied(result) => {
                let Reply { outcome, results, .. } = Reply::decode(&result).map_err(|_| unknown_version())?;
                if let Some(pin) =
                    request.pin.filter(|_| !Outline::from_payload(&results).is_some_and(|ran| ran.has_reads))
                {
                    self.pins.release(pin);
                }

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
                let body = ResponseBody::Members(cluster::members(members, context.node));
                request.audit.log(Ok(&body));
                members::reply(&request, body, context);
                return Ok(());
            }
            Answer::State(copy) => return self.complete_copy(request, copy, context),
            Answer::Failed(failure) => return self.handle_failure(request, failure, context),
        };

        request.audit.log(Ok(&body));
        context.reply_with(id, Ok(body), payload);
        Ok(())
    }

    fn complete_copy(
        &mut self,
        request: Box<PendingRequest>,
        mut copy: StateCopy,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        self.users.callers.check(&request, Right::Root, context.store().auth())?;
        let Some(request) = backup::skip_preface(request, &mut copy, context) else { return Ok(()) };

        self.backups += u64::from(matches!(copy, StateCopy::Piece { next: None, .. }));
        let payload = backup::payload(&request, &copy);
        let body = ResponseBody::Backup(cluster::backup(copy));

        request.audit.log(Ok(&body));
        self.transfers.handle_served(request.id, &body, &payload, context.now);
        context.reply_with(request.id, Ok(body), payload);
        Ok(())
    }

    fn complete_log(&mut self, request: Box<PendingRequest>, wanted: LogRequest, context: &mut Context<'_, '_>) {
        let reply = self.archivers.serve(wanted, context);

        // The later requests of a transfer would all get the same response before the disk has delivered.
        let can_wait = self.transfers.is_serving(request.id) && context.now < request.early_deadline;
        if reply.found == FoundLog::Pending && can_wait {
            return self.transfers.postpone(request, context.now);
        }

        let payload = reply.to_payload();
        self.last_effort += payload.len() / COPIED_BYTES_PER_EFFORT;
        let body = disguise::acknowledgement(context.store().revision());

        request.audit.log(Ok(&body));
        self.transfers.handle_served(request.id, &body, &payload, context.now);
        context.reply_with(request.id, Ok(body), payload);
    }

    fn handle_failure(
        &mut self,
        mut request: Box<PendingRequest>,
        failure: Failure,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        // If it may have been applied, its retry may need the pin.
        if let Some(pin) = request.pin.filter(|_| !failure.maybe_applied()) {
            self.pins.release(pin);
        }
        let seen = request.seen.filter(|seen| *seen > context.store().revision());
        if let (Failure::Timeout, Some(seen)) = (&failure, seen) {
            return Err(behind(seen, context.store()));
        }

        let mut error = request_error(failure);
        error.message = cause(failure, context.node).unwrap_or(error.message);

        let unconfirmed = || RequestError { maybe_applied: false, ..error.clone() };
        match request.read.take() {
            Some(Continuation::Users(wanted)) => {
                return self.users.handle_confirmed(request, *wanted, Err(unconfirmed()), context);
            }
            Some(Continuation::Rights(_)) => return Err(unconfirmed()),
            Some(Continuation::Watch) => self.watches.cancel_pending(request.id),
            Some(
                Continuation::Store(_)
                | Continuation::RedisKeys(_)
                | Continuation::Members
                | Continuation::Log(_)
                | Continuation::Backup
                | Continuation::BackupStart { .. }
                | Continuation::Events(_)
                | Continuation::Order(_)
                | Continuation::CatchUp
                | Continuation::Write(_),
            )
            | None => {}
        }
        Err(error)
    }

    /// Rights are checked again, in the state that is read.
    fn complete_read(
        &mut self,
        mut request: Box<PendingRequest>,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let (id, auth) = (request.id, context.store().auth());
        let read = request.read.take().expect("only reads wait for this answer");

        request.identity = self.users.callers.identity(id.connection, auth).unwrap_or(request.identity);
        self.users.callers.check(&request, read.right(), auth)?;

        match read {
            Continuation::Store(read) => {
                if let Some(revision) = context.store().awaited_revision(&read) {
                    let deadline = request.deadline;
                    request.read = Some(Continuation::Store(read));
                    context.node.read_local(Waiting::client(request), revision.0, deadline);
                    return Ok(());
                }

                let Self { pins, clients, slow_log, .. } = self;
                let response = StoreReader { pins, clients, slow_log }.read(&request, &read, context);
                self.last_effort = response.visited;

                match &response.body {
                    Ok(body) => self.transfers.handle_served(id, body, &response.payload, context.now),
                    Err(_) => self.transfers.handle_failed(id),
                }
                context.reply_with(id, response.body, response.payload);
            }
            Continuation::RedisKeys(listing) => {
                let (page, effort) = redis_data::page(context.node.machine().redis(), *listing);
                self.last_effort = effort;
                self.clients.note_read(id.connection, page.keys.len());
                context.reply_with(id, Ok(disguise::acknowledgement(context.store().revision())), page.to_payload());
            }
            Continuation::Log(wanted) => self.complete_log(request, wanted, context),
            Continuation::Rights(call) => self.serve(request, *call, Rights::Current, context)?,
            Continuation::Users(call) => self.users.handle_confirmed(request, *call, Ok(()), context)?,
            Continuation::Members => {
                let body = ResponseBody::Members(cluster::members(context.node.members(), context.node));
                members::reply(&request, body, context);
            }
            Continuation::Events(wanted) => {
                self.last_effort = recording::reply(&request, wanted, &mut self.users, context)?;
            }
            Continuation::BackupStart { .. }
            | Continuation::Order(_)
            | Continuation::CatchUp
            | Continuation::Write(_) => {
                unreachable!("these wait for other answers")
            }
            Continuation::Watch => self.watches.start_pending(&request, &self.users.callers, context)?,
            Continuation::Backup => backup::request_start(request, None, context),
        }

        Ok(())
    }
}

/// What the log of slow requests says of one that has this answer. It learns of successful reads when they are served.
pub(super) fn subject(request: &PendingRequest, answer: &Answer) -> Option<Subject> {
    match (request.read.as_ref()?, answer) {
        (Continuation::Write(envelope), Answer::Applied(reply)) => {
            Some(Subject::Write(envelope.clone(), Reply::decode(reply).map_or(0, |reply| reply.deleted_keys())))
        }
        (Continuation::Write(envelope), _) => Some(Subject::Write(envelope.clone(), 0)),
        (Continuation::Store(read), Answer::Failed(_)) => Some(Subject::Read(read.clone())),
        (_, _) => None,
    }
}

fn unknown_version() -> RequestError {
    let message = "the leader's response has an unknown version; upgrade this node".to_owned();
    RequestError { kind: RequestErrorKind::Invalid, message, maybe_applied: true }
}
