//! How the cluster is reached and logged in to, as a Redis server.

use std::time::Duration;

use kv_client::{ClusterStatus, Credentials};
use tokio::time::{Instant, sleep};

use super::error::{CopyError, Side};
use super::link::{Link, Request};
use crate::session::Session;

/// The pause before another attempt to connect.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Opens connections to the cluster as a Redis server.
pub(super) struct ClusterDialer<'a> {
    session: &'a Session,
    /// Whether `--user` was passed to a cluster that has users.
    logs_in: bool,
}

impl<'a> ClusterDialer<'a> {
    pub(super) async fn new(session: &'a Session) -> Result<Self, CopyError> {
        // This also shows that the endpoints are raftd, and not a Redis that --replace would empty.
        session.client().status().await?;
        // Like Redis, a cluster without users refuses a login, which the other commands do not notice.
        let logs_in = session.options().credentials.is_some() && session.client().auth_status().await?.is_enabled;
        Ok(Self { session, logs_in })
    }

    /// Tries the leader and the endpoints, which relay to it, until the timeout.
    pub(super) async fn open(&self, database: u32) -> Result<Link, CopyError> {
        let (begun, config) = (Instant::now(), self.session.config());
        let mut lost = CopyError::Lost(Side::Cluster, "no address of a node is known".to_owned());
        loop {
            let leader = self.session.client().status_for_dialing().await.ok().and_then(leader_address);
            // Another node may allow what one refuses, such as a password on its loopback address.
            let mut refusal = None;
            for address in leader.iter().chain(&config.endpoints).filter(|address| !address.starts_with("unix:")) {
                match self.open_at(address, database).await {
                    Ok(link) => return Ok(link),
                    Err(error @ CopyError::Lost(..)) => lost = error,
                    Err(error) => refusal = Some(error),
                }
            }
            if let Some(refusal) = refusal {
                return Err(refusal);
            }
            if begun.elapsed() >= config.timeout {
                return Err(lost);
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn open_at(&self, address: &str, database: u32) -> Result<Link, CopyError> {
        let options = self.session.options();
        let tls = options.tls.as_ref().map(kv_client::Tls::encryption);
        let mut link = Link::open(Side::Cluster, address, tls, self.session.config().timeout).await?;
        let credentials = options.credentials.as_ref().filter(|_| self.logs_in);
        if let Some((user, password)) = credentials.and_then(Credentials::login) {
            if tls.is_none() && !link.is_local() && !options.allows_plaintext_passwords {
                let reason = "the password was not sent, as the connection is neither encrypted nor local";
                return Err(CopyError::Denied(
                    Side::Cluster,
                    format!("{reason}; connect with TLS, or pass --allow-plaintext-passwords"),
                ));
            }
            link.log_in(Some(user.as_bytes()), password.expose()).await?;
        }
        let select = Request::new("SELECT").text(database);
        for reply in link.send(std::slice::from_ref(&select)).await? {
            select.checked(Side::Cluster, reply)?;
        }
        Ok(link)
    }
}

fn leader_address(status: ClusterStatus) -> Option<String> {
    status.nodes.into_iter().find(|node| Some(node.id) == status.leader)?.address
}
