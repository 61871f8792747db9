//! Who is calling, and the copy of the map as that user may see it.

use std::time::Duration;

use hyper::StatusCode;
use hyper::header::{AUTHORIZATION, HeaderMap};
use kv_client::Keys;
use kv_store::auth::{Denial, Identity, Right};
use raft_node::Caller;
use redis_engine::inspect::{Grant, Inspector};
use redis_state::{Draft, Progress};

use crate::clients::login::LoginError;
use crate::clients::{Clients, Cluster, Time, basic_auth};
use crate::gateways::kv::failure::Failure;

/// What one request may see and do.
pub(super) struct Access<'a> {
    cluster: &'a Cluster,
    /// The name that a password or a certificate has proven.
    pub(super) user: Option<String>,
    identity: Identity,
    readable: Vec<Keys>,
    draft: Draft,
    /// The time since 1970.
    pub(super) now: Duration,
}

impl<'a> Access<'a> {
    /// Verifies the user, and reads the map and the user's permissions linearizably.
    pub(super) async fn open(headers: &HeaderMap, caller: &Caller, clients: &'a Clients) -> Result<Self, Failure> {
        let cluster = &*clients.cluster;
        let node =
            cluster.node().ok_or_else(|| Failure::unavailable("this node is starting; retry, or use another node"))?;
        let (user, identity) = log_in(headers, caller, clients).await?;
        let reading = node.read_confirmed(clients.local.timeout, move |machine| {
            let auth = machine.store().auth();
            auth.check(identity, Right::User)?;
            Ok((auth.readable(identity), machine.redis().read_only_draft()))
        });
        let verdict = reading.await.map_err(|failure| Failure::unavailable(failure.to_string()))?;
        let (readable, draft) = verdict.map_err(denied)?;
        let now = clients.time.correct(Time::wall());
        Ok(Self { cluster, user, identity, readable, draft, now })
    }

    /// A text that each change of the map changes.
    pub(super) fn position(&self) -> String {
        let Progress { epoch, parts } = self.draft.sealed();
        format!("{epoch}.{parts}")
    }

    pub(super) fn check_read(&self, name_in_roles: &[u8]) -> Result<(), Failure> {
        self.cluster.auth().check(self.identity, Right::ReadKey(name_in_roles)).map_err(denied)
    }

    pub(super) fn check_write(&self, names_in_roles: &Keys) -> Result<(), Failure> {
        let may_write = self.cluster.auth().may_write(self.identity, names_in_roles);
        if may_write { Ok(()) } else { Err(denied(Denial::Write)) }
    }

    pub(super) fn inspect(self) -> Inspector {
        let grants = self.readable.iter().map(|keys| Grant { start: keys.start().clone(), end: keys.end() });
        Inspector::new(self.draft, grants.collect(), self.now)
    }
}

/// A password takes precedence over a certificate. A cluster without users ignores it.
async fn log_in(
    headers: &HeaderMap,
    caller: &Caller,
    clients: &Clients,
) -> Result<(Option<String>, Identity), LoginError> {
    let Some(header) = headers.get(AUTHORIZATION).filter(|_| clients.cluster.has_users()) else {
        let identity = caller.user.as_ref().and_then(|name| clients.cluster.auth().identity(name));
        return Ok((caller.user.clone(), identity.unwrap_or_default()));
    };
    let (name, password) = basic_auth::decode(header).ok_or(LoginError::Malformed)?;
    let identity = clients.passwords.verify(caller, &name, password.as_ref()).await?;
    Ok((Some(name), identity))
}

pub(super) fn denied(denial: Denial) -> Failure {
    let status = if denial == Denial::Unauthenticated { StatusCode::UNAUTHORIZED } else { StatusCode::FORBIDDEN };
    Failure::new(status, "denied", denial.to_string())
}
