//! The clients that wait for a write to be committed, or for a read to be confirmed.
//!
//! A client repeats a write whose result it does not know, and the store applies it only once (§6.3).

use std::collections::BTreeMap;

use bytes::Bytes;
use kv_store::api::{AnyRead, NodeAddress, RequestError, RequestErrorKind, Response, ResponseBody};
use kv_store::{KvStore, Reply, Stamp};
use raft_core::{LogIndex, ProposalId, ProposalRefusal, ReadFailure, ReadId};
use raft_net::{Frame, FrameKind};
use tokio::sync::mpsc::OwnedPermit;

#[derive(Default)]
pub(crate) struct Clients {
    last_id: u64,
    /// Writes that Raft has not accepted or refused yet.
    proposals: BTreeMap<ProposalId, Client>,
    /// Writes that are in the log, by their index.
    writes: BTreeMap<LogIndex, Client>,
    /// Reads that wait until a majority has confirmed that this server is still the leader (§6.4).
    reads: BTreeMap<ReadId, (Client, AnyRead)>,
    /// Confirmed reads, which wait until the entry at their read index is applied.
    confirmed: Vec<(LogIndex, Client, AnyRead)>,
}

impl Clients {
    pub(crate) fn add_proposal(&mut self, client: Option<Client>) -> ProposalId {
        self.last_id += 1;
        self.proposals.extend(client.map(|client| (ProposalId(self.last_id), client)));
        ProposalId(self.last_id)
    }

    pub(crate) fn accept_proposal(&mut self, id: ProposalId, index: LogIndex) {
        self.writes.extend(self.proposals.remove(&id).map(|client| (index, client)));
    }

    pub(crate) fn refuse_proposal(&mut self, id: ProposalId, reason: ProposalRefusal) {
        let Some(client) = self.proposals.remove(&id) else { return };

        let lacks_leader = matches!(reason, ProposalRefusal::NotLeader { .. } | ProposalRefusal::HandingOver { .. });
        client.fail(if lacks_leader { RequestErrorKind::NoLeader } else { RequestErrorKind::Overloaded }, reason);
    }

    pub(crate) fn finish_write(&mut self, index: LogIndex, reply: Reply) {
        if let Some(client) = self.writes.remove(&index) {
            client.send(Ok(ResponseBody::Written(reply.outcome)), reply.results);
        }
    }

    pub(crate) fn fail_writes(&mut self) {
        for client in std::mem::take(&mut self.writes).into_values() {
            client.fail(RequestErrorKind::LeaderChanged, "the leader stepped down before the write was committed");
        }
    }

    pub(crate) fn add_read(&mut self, client: Client, read: AnyRead) -> ReadId {
        self.last_id += 1;
        self.reads.insert(ReadId(self.last_id), (client, read));
        ReadId(self.last_id)
    }

    pub(crate) fn confirm_read(&mut self, id: ReadId, index: LogIndex) {
        self.confirmed.extend(self.reads.remove(&id).map(|(client, read)| (index, client, read)));
    }

    pub(crate) fn finish_reads(&mut self, applied: LogIndex, store: &KvStore, now: Stamp) {
        for (_, client, read) in self.confirmed.extract_if(.., |(index, ..)| *index <= applied) {
            let response = store.respond(&read, now);
            client.send(response.body, response.payload);
        }
    }

    pub(crate) fn fail_read(&mut self, id: ReadId, reason: ReadFailure) {
        if let Some((client, _)) = self.reads.remove(&id) {
            client.fail(RequestErrorKind::NoLeader, reason);
        }
    }
}

/// The sender of one request.
pub(crate) struct Client {
    pub(crate) request_id: u64,
    pub(crate) responder: OwnedPermit<Frame>,
    /// The leader, if it is known and another server.
    pub(crate) leader: Option<NodeAddress>,
}

impl Client {
    pub(crate) fn respond(self, body: ResponseBody) {
        self.send(Ok(body), Bytes::new());
    }

    pub(crate) fn fail(self, kind: RequestErrorKind, message: impl ToString) {
        // An entry that was in the leader's log may still be committed by the next leader.
        let maybe_applied = kind == RequestErrorKind::LeaderChanged;
        self.send(Err(RequestError { kind, message: message.to_string(), maybe_applied }), Bytes::new());
    }

    fn send(self, body: Result<ResponseBody, RequestError>, payload: Bytes) {
        let response = Response { id: self.request_id, leader: self.leader, body };
        self.responder.send(Frame::new(FrameKind::Response, &response, payload));
    }
}
