//! The handlers: the native requests of each method.

pub(crate) mod auth;
pub(crate) mod election;
pub(crate) mod health;
pub(crate) mod kv;
pub(crate) mod lease;
pub(crate) mod maintenance;
pub(crate) mod members;
mod rights;
pub(crate) mod snapshot;
pub(crate) mod watch;

use std::sync::Arc;
use std::time::Duration;

use etcd_api::{Code, HeaderResponse, ResponseHeader, Status};
use kv_client::{Client, Consistency, Detailed, Details, NodeStatus, Op, Revision, Txn};
use kv_store::protocol::ClusterNotes;
use tokio::time::Instant;

use crate::allowance::Taken;
use crate::memory::Account;
use crate::node::{Identity, LocalNode, NodeView, Origin};
use crate::reading::{Failure, LongRead};
use crate::translate::errors;

/// The pause before a request is repeated that has found no leader.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// A write of up to this size needs no allowance: the node has memory for as many of those as it takes.
const SMALL_WRITE_BYTES: usize = 1 << 10;
/// A write waits for its allowance until so much of its time is left, or half of it. With less, it would only end in doubt.
const LEAST_TIME_OF_WRITE: Duration = Duration::from_secs(1);

/// One call of an etcd method, with everything that its handler needs except the request itself.
#[derive(Clone)]
pub(crate) struct Call {
    pub(crate) node: Arc<LocalNode>,
    pub(crate) view: NodeView,
    pub(crate) origin: Arc<Origin>,
    pub(crate) identity: Identity,
    pub(crate) account: Arc<Account>,
    /// How long its client waits. The node refuses a write that cannot finish by then.
    pub(crate) timeout: Duration,
}

/// A response whose long reads are still to be sent.
pub(crate) struct Answer<R> {
    /// It lacks the keys of those.
    pub(crate) message: R,
    /// For each of its ranges, puts and deletions, in order, its read if that is long. Empty if none is.
    pub(crate) long_reads: Vec<Option<Box<LongRead>>>,
    pub(crate) has_written: bool,
}

/// What the node knows now, without asking the leader.
struct Local {
    status: NodeStatus,
    details: Details,
    notes: ClusterNotes,
}

impl Local {
    fn has_users(&self) -> bool {
        self.details.own_data.as_ref().is_some_and(|data| data.has_users)
    }
}

impl Call {
    async fn local(&self) -> Result<Local, Status> {
        let Detailed { found, details, .. } =
            self.node.shared_client(&Identity::Anonymous)?.node_status().await.map_err(errors::of)?;
        let mut details = details.unwrap_or_default();
        Ok(Local { status: found, notes: *details.notes.take().unwrap_or_default(), details })
    }

    /// The client for keys and leases. An empty store first moves to revision 1, since etcd's clients take 0 for none.
    async fn client(&self) -> Result<Client, Status> {
        let client = self.plain_client()?;
        if self.view.revision == Revision(0) && self.node.view().await?.revision == Revision(0) {
            Box::pin(client.execute(Op::Txn(Txn::default()))).await.map_err(|error| self.failure(error))?;
        }
        Ok(client)
    }

    /// The same for a read. That first revision takes a leader, so a local read does without it if the node has lost that.
    async fn reader(&self, consistency: Consistency) -> Result<Client, Status> {
        if consistency == Consistency::Local && self.view.is_cut_off() {
            self.plain_client()
        } else {
            self.client().await
        }
    }

    fn plain_client(&self) -> Result<Client, Status> {
        Ok(self.node.shared_client(&self.identity)?.on_behalf_of(self.origin.caller.address).within(self.timeout))
    }

    /// The client for a write of this size, once its connection may send that. The write must end before the second value.
    async fn writer(&self, size_bytes: usize) -> Result<(Client, Option<Taken>), Status> {
        let client = self.client().await?;
        if size_bytes <= SMALL_WRITE_BYTES {
            return Ok((client, None));
        }

        let began = Instant::now();
        let timeout = client.timeout();
        let patience = timeout - LEAST_TIME_OF_WRITE.min(timeout / 2);

        // Boxed, so that the future of every put stays small.
        let taken = Box::pin(tokio::time::timeout(patience, self.origin.writes.take(size_bytes))).await;
        let taken = taken.map_err(|_| errors::TOO_MANY_REQUESTS)?;
        Ok((client.within(timeout.saturating_sub(began.elapsed())), Some(taken)))
    }

    /// A client for this call alone, with a connection of its own.
    fn own_client(&self) -> Result<Client, Status> {
        self.node.own_client(&self.origin.caller, &self.identity)
    }

    /// Repeats a read until the cluster responds: watches and waiting locks outlast an outage, as in etcd.
    async fn patiently<T, F: Future<Output = Result<T, Status>>>(&self, attempt: impl Fn() -> F) -> Result<T, Status> {
        loop {
            match attempt().await {
                Err(status) if status.code == Code::Unavailable => self.pause_after(status).await?,
                result => return result,
            }
        }
    }

    /// Waits before the next attempt. Returns the failure of the last one if this node will not recover from it.
    async fn pause_after(&self, failure: Status) -> Result<(), Status> {
        tokio::time::sleep(RETRY_PAUSE).await;
        if self.node.view_within(RETRY_PAUSE).await.is_ok_and(|view| view.is_outside) { Err(failure) } else { Ok(()) }
    }

    fn failure(&self, error: kv_client::Error) -> Status {
        if error.is_unauthenticated() && matches!(self.identity, Identity::Token(_)) {
            self.node.forget(&self.identity);
            return errors::INVALID_TOKEN;
        }
        errors::of(error)
    }

    /// The status of a read that failed. No client may take it for a sign that nothing was written, if something was.
    pub(crate) fn read_failure(&self, failure: Failure, has_written: bool) -> Status {
        let status = match failure {
            Failure::Native(error) => self.failure(error),
            Failure::Own(status) => status,
        };
        if !has_written {
            return status;
        }
        Status::new(
            Code::Unknown,
            format!("the transaction was applied, but its response cannot be completed: {status}"),
        )
    }

    fn header(&self, revision: Revision) -> Option<ResponseHeader> {
        self.view.header(revision)
    }

    fn done(&self, revision: Revision) -> HeaderResponse {
        HeaderResponse { header: self.header(revision) }
    }

    /// The header of a response that has no revision of its own.
    async fn present_header(&self) -> Result<Option<ResponseHeader>, Status> {
        Ok(self.header(self.local().await?.status.revision))
    }
}
