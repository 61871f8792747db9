//! The handlers: the native requests of each method.

pub(crate) mod auth;
pub(crate) mod cluster;
pub(crate) mod election;
pub(crate) mod health;
pub(crate) mod kv;
pub(crate) mod lease;
pub(crate) mod watch;

use std::sync::Arc;

use etcd_api::{HeaderResponse, ResponseHeader, Status};
use kv_client::{Client, Op, Revision, Txn};

use crate::memory::Account;
use crate::node::{Caller, Identity, Node, View};
use crate::translate::errors;

/// What a handler works with.
pub(crate) struct Call {
    pub(crate) node: Arc<Node>,
    pub(crate) view: View,
    pub(crate) caller: Arc<Caller>,
    pub(crate) identity: Identity,
    pub(crate) account: Arc<Account>,
    /// Whether the client would rather fail than wait for a leader.
    pub(crate) needs_leader: bool,
}

impl Call {
    /// The client for keys and leases. An empty store first moves to revision 1, since etcd's clients take 0 for none.
    async fn client(&self) -> Result<Client, Status> {
        let client = self.node.shared_client(&self.identity)?;
        if self.view.revision == Revision(0) {
            client.execute(Op::Txn(Txn::default())).await.map_err(|error| self.failure(error))?;
        }
        Ok(client)
    }

    /// A client for this call alone, which the audit log knows by its address.
    fn own_client(&self) -> Result<Client, Status> {
        self.node.own_client(&self.caller, &self.identity)
    }

    fn failure(&self, error: kv_client::Error) -> Status {
        if error.is_unauthenticated() && matches!(self.identity, Identity::Token(_)) {
            self.node.forget(&self.identity);
            return errors::INVALID_TOKEN;
        }
        errors::of(error)
    }

    fn header(&self, revision: Revision) -> Option<ResponseHeader> {
        self.view.header(revision)
    }

    fn done(&self, revision: Revision) -> HeaderResponse {
        HeaderResponse { header: self.header(revision) }
    }

    /// The header of a response that has no revision of its own.
    async fn present_header(&self) -> Result<Option<ResponseHeader>, Status> {
        let status = self.node.shared_client(&Identity::Anonymous)?.node_status().await.map_err(errors::of)?;
        Ok(self.header(status.found.revision))
    }
}
