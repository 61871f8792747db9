//! The first half of a request: it is checked, and then answered at once or passed to the node.

use bytes::Bytes;
use kv_store::ReadOptions;
use kv_store::api::{BackupPart, Consistency, RequestError, ResponseBody};
use kv_store::protocol::{AnyEnvelope, ApiCall, Findings, Inquiry, disguise};
use raft_core::NodeId;
use raft_node::Failure;

use super::ClientService;
use crate::context::Context;
use crate::errors::request_error;
use crate::reads::{StoreReader, request_read};
use crate::request::{Continuation, PendingRequest, RequestId, Waiting};
use crate::users::Rights;
use crate::watch::Filter;
use crate::{backup, cluster, level, members, memory, recording, redis_data};

impl ClientService {
    /// Checks a request, and serves it once its rights are known.
    pub(super) fn handle_call(
        &mut self,
        mut request: Box<PendingRequest>,
        call: ApiCall,
        payload_bytes: usize,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        call.check_sizes(payload_bytes, &self.limits.sizes())?;
        if !matches!(call, ApiCall::Status(_)) {
            self.strangers.check(request.id.connection, &mut self.users, self.catch_up, context)?;
        }
        let rights = self.users.admit(&request, &call, context)?;

        // A watch waits among the pending ones, where its client can end it.
        if rights == Rights::Current || matches!(call, ApiCall::Watch { .. }) {
            return self.serve(request, call, rights, context);
        }

        let deadline = request.early_deadline;
        request.read = Some(Continuation::Rights(Box::new(call)));
        context.node.read(Waiting::client(request), deadline);
        Ok(())
    }

    /// Answers a request at once, or passes it to the node.
    pub(super) fn serve(
        &mut self,
        mut request: Box<PendingRequest>,
        call: ApiCall,
        rights: Rights,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let PendingRequest { id, deadline, early_deadline, .. } = *request;
        let now = context.now;

        match call {
            ApiCall::Write { envelope, encoded } => self.propose(request, &envelope, encoded, context)?,
            ApiCall::Read(read, consistency) => {
                self.own_state.check(consistency, context.node)?;
                request.read = Some(Continuation::Store(read));
                if consistency == Consistency::Lease {
                    let Self { lease_reads, pins, clients, slow_log, .. } = self;
                    lease_reads.read(request, StoreReader { pins, clients, slow_log }, context);
                } else {
                    request_read(request, consistency, context.node);
                }
            }
            ApiCall::ReadAt(read, revision) => {
                request.read = Some(Continuation::Store(read));
                // The past is the same on every node, so the leader is not asked.
                if revision <= context.store().revision() {
                    context.node.read_local(Waiting::client(request), revision.0, deadline);
                } else {
                    context.node.read(Waiting::client(request), deadline);
                }
            }
            ApiCall::ListAnnex(listing, consistency) => {
                self.own_state.check(consistency, context.node)?;
                request.read = Some(Continuation::RedisKeys(Box::new(listing)));
                request_read(request, consistency, context.node);
            }
            ApiCall::Watch { keys, from, previous, format } => {
                let filter = Filter { keys, previous, format };
                self.watches.start(request, filter, from, rights, &self.users.callers, context)?;
            }
            ApiCall::Unwatch(number) => self.end_request(&request, number, context),
            ApiCall::Progress => self.watches.request_progress(id),
            ApiCall::Credit(size_bytes) => self.watches.add_credit(id, size_bytes, &self.users.callers, context),
            ApiCall::Inquiry(inquiry) => {
                let payload = self.findings(inquiry, &request, context).to_payload();
                context.reply_with(id, Ok(disguise::acknowledgement(context.store().revision())), payload);
            }
            ApiCall::Users(call) => self.users.handle_request(request, call, context)?,
            ApiCall::Status(options) => self.reply_status(id, options, context),
            ApiCall::Events(wanted) => recording::request(request, &wanted, context),
            ApiCall::StateHash(revision) => {
                let revision = revision.unwrap_or_else(|| context.store().revision());
                let hash = context.store().hash_at(revision);
                context.reply(id, Ok(ResponseBody::StateHash { revision, hash }));
            }
            ApiCall::Members(options) => {
                (request.read, request.options) = (Some(Continuation::Members), options);
                context.node.read(Waiting::client(request), deadline);
            }
            ApiCall::ChangeMembers(change, options) => {
                request.options = options;
                context.node.change_membership(now, Waiting::client(request), cluster::change(change)?, early_deadline);
            }
            ApiCall::TransferLeadership(to) => {
                let to = to.map(|id| NodeId::new(id).ok_or_else(|| request_error(Failure::NotAVoter))).transpose()?;
                context.node.transfer(now, Waiting::client(request), to, deadline);
            }
            ApiCall::CopyLog(wanted) => {
                request.read = Some(Continuation::Log(wanted));
                // A read index only shows where the log ends, which the client of a transfer asks afterwards.
                let consistency =
                    if self.transfers.is_serving(id) { Consistency::Local } else { Consistency::Linearizable };
                request_read(request, consistency, context.node);
            }
            ApiCall::Transfer { request: wanted, .. } => self.transfers.add(request, *wanted, now),
            ApiCall::EndTransfer(number) => {
                self.transfers.end(id.connection, number);
                context.reply(id, Ok(ResponseBody::Unwatched));
            }
            ApiCall::Backup(part) => {
                if let BackupPart::Begin { consistency } = part {
                    self.own_state.check(consistency, context.node)?;
                }
                backup::request_part(request, part, context);
            }
        }

        Ok(())
    }

    fn reply_status(&self, id: RequestId, options: ReadOptions, context: &mut Context<'_, '_>) {
        let statistics = self.statistics.as_deref();
        members::reply_status(id, options, statistics, self.memory, self.catch_up, self.strangers.are_refused, context);
    }

    /// Ends a watch, or a write of a gateway whose client has stopped waiting.
    fn end_request(&mut self, request: &PendingRequest, number: u64, context: &mut Context<'_, '_>) {
        context.node.withdraw(request.client(), Some(number));
        self.watches.end(request, number, context);
    }

    /// Serves the next part of each transfer. Returns whether it made requests to the node.
    pub(super) fn advance_transfers(&mut self, context: &mut Context<'_, '_>) -> bool {
        let mut has_requested = false;
        while let Some((request, call)) = self.transfers.take_due(context.now) {
            let id = request.id;
            has_requested = true;
            if let Err(error) = self.serve(request, call, Rights::Current, context) {
                self.transfers.handle_failed(id);
                context.reply(id, Err(error));
            }
        }

        for id in self.transfers.take_declined() {
            context.reply(id, Ok(ResponseBody::Unwatched));
        }

        has_requested
    }

    fn propose(
        &mut self,
        mut request: Box<PendingRequest>,
        envelope: &AnyEnvelope,
        encoded: Bytes,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        level::check_write(&envelope.write, context.node)?;
        memory::check_room(self.memory.as_ref(), context.store(), &envelope.write)?;
        request.read = Some(Continuation::Write(encoded.clone()));
        let entry = self.users.attribute(&request, &envelope.principal, encoded, context)?;
        self.limits.sizes().check_entry(entry.len())?;
        request.audit.check_room()?;
        if let Some((id, past)) = envelope.write.pin() {
            self.pins.pin(id, past, context.now, context.store());
            request.pin = Some(id);
        }

        let deadline = request.deadline;
        let client = request.client();
        let number = request.id.number;
        context.node.propose_for(Waiting::client(request), client, number, entry, deadline);
        Ok(())
    }

    fn findings(&self, inquiry: Inquiry, request: &PendingRequest, context: &Context<'_, '_>) -> Findings {
        match inquiry {
            Inquiry::Readable => Findings::Readable(context.store().auth().readable(request.identity)),
            Inquiry::AnnexHash(at) => Findings::AnnexHash(redis_data::hash(context.node.machine().redis(), at)),
            Inquiry::Clients => {
                let open = self.users.callers.iter().map(|(id, caller)| (id, caller, self.watches.count_of(id)));
                Findings::Clients(self.clients.list(open, context.now))
            }
        }
    }
}
