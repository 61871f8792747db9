//! The requests of `raftctl` and `kv-client` (§6), and their responses.

use bytes::Bytes;
use kv_store::Envelope;
use kv_store::api::{MemberAddress, NodeAddress, NodeStatus, Request, RequestBody, RequestErrorKind, ResponseBody};
use raft_core::{Input, NodeId};
use raft_net::Frame;
use tokio::sync::mpsc::OwnedPermit;

use crate::clients::Client;
use crate::{Result, Server};

impl Server {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other requests are left to raftd, and to the reader")]
    pub(crate) fn handle_request(&mut self, frame: Frame, responder: OwnedPermit<Frame>) -> Result<()> {
        let Ok(request) = frame.fields::<Request>() else { return Ok(()) };
        let client = Client { request_id: request.id, responder, leader: self.other_leader() };

        match request.body {
            RequestBody::NodeStatus => client.respond(ResponseBody::NodeStatus(self.status())),
            RequestBody::StateHash { revision } => {
                let revision = revision.unwrap_or(self.store.revision());
                client.respond(ResponseBody::StateHash { revision, hash: self.store.hash_at(revision) });
            }

            // Only the leader serves these. A follower names it, and the client retries there (§6.2).
            RequestBody::Write | RequestBody::Read { .. } if client.leader.is_some() => {
                client.fail(RequestErrorKind::NoLeader, "this node is not the leader");
            }

            // The payload is the command, such as `set` or `del`. It goes into the log unchanged.
            RequestBody::Write if Envelope::decode(&frame.payload).is_ok() => {
                self.propose(frame.payload, Some(client))?
            }
            RequestBody::Read { query, .. } => {
                let id = self.clients.add_read(client, query);
                self.step(Input::Read { id })?;
            }
            _ => client
                .fail(RequestErrorKind::Invalid, "mini-raftd lacks this command, and values over 1 MiB; use raftd"),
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
