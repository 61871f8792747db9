//! The requests of `raftctl` and `kv-client` (§6), and their responses.

use bytes::Bytes;
use kv_store::api::{ApiCall, MemberAddress, NodeAddress, NodeStatus, Request, RequestErrorKind, ResponseBody};
use raft_core::{Input, NodeId};
use raft_net::Frame;
use tokio::sync::mpsc::OwnedPermit;

use crate::clients::Client;
use crate::{Result, Server};

impl Server {
    pub(crate) fn handle_request(&mut self, frame: Frame, responder: OwnedPermit<Frame>) -> Result<()> {
        // A request begins with its ID, so even one that cannot be decoded gets a response.
        let client = Client { request_id: frame.fields().unwrap_or_default(), responder, leader: self.other_leader() };
        let request = frame.fields::<Request>().ok();

        match request.and_then(|request| ApiCall::decode(request.body, frame.payload).ok()) {
            Some(ApiCall::Status(_)) => client.respond(ResponseBody::NodeStatus(self.status())),
            Some(ApiCall::StateHash(revision)) => {
                let revision = revision.unwrap_or(self.store.revision());
                client.respond(ResponseBody::StateHash { revision, hash: self.store.hash_at(revision) });
            }

            // Only the leader serves these. A follower names it, and the client retries there (§6.2).
            Some(ApiCall::Write { .. } | ApiCall::Read(..) | ApiCall::ReadAt(..)) if client.leader.is_some() => {
                client.fail(RequestErrorKind::NoLeader, "this node is not the leader");
            }

            // The command, such as `set` or `del`, goes into the log as the client has encoded it.
            Some(ApiCall::Write { encoded, .. }) => self.propose(encoded, Some(client))?,
            Some(ApiCall::Read(read, _) | ApiCall::ReadAt(read, _)) => {
                let id = self.clients.add_read(client, read);
                self.step(Input::Read { id })?;
            }

            // The other requests are left to raftd, and to the reader.
            _ => client.fail(RequestErrorKind::Invalid, "mini-raftd lacks this command; use raftd"),
        }
        Ok(())
    }

    /// Asks Raft to append a command to the log. The client gets its response when the command is applied.
    pub(crate) fn propose(&mut self, command: Bytes, client: Option<Client>) -> Result<()> {
        let id = self.clients.add_proposal(client);
        self.step(Input::Propose { id, commands: vec![command] })
    }

    fn other_leader(&self) -> Option<NodeAddress> {
        let leader = self.raft.leader().filter(|leader| *leader != self.raft.id())?;
        Some(NodeAddress { id: leader.as_u64(), address: self.addresses.get(&leader)?.clone() })
    }

    fn status(&self) -> NodeStatus {
        let members = self.addresses.iter();
        NodeStatus {
            id: self.raft.id().as_u64(),
            cluster: Some(self.transport.cluster().to_string()),
            role: self.raft.role().to_string().replace('-', "_"),
            term: self.raft.term().0,
            leader: self.raft.leader().map(NodeId::as_u64),
            commit_index: self.raft.commit_index().0,
            applied_index: self.applied.0,
            revision: self.store.revision(),
            last_change: None,
            members: members
                .map(|(id, address)| MemberAddress { id: id.as_u64(), address: Some(address.clone()) })
                .collect(),
        }
    }
}
