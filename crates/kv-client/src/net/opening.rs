//! Opens one connection, and measures its round trip.

use std::error::Error;
use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use raft_net::{ConnectError, Dialer, Encrypting, Encryption, HandshakeRefusal, Stream};
use tokio::time::{Instant, sleep};

use crate::call::handshake::Greeting;
use crate::call::state::ClientState;
use crate::config::MAX_FRAME_BYTES;
use crate::net::connection::{Connection, Purpose};
use crate::net::tls::Tls;

/// After this time a handshake gets a second one beside it, in case only its own connection is stuck.
const SECOND_HANDSHAKE_AFTER: Duration = Duration::from_millis(1_500);
/// The longest time for a connection, whatever the client's timeout. A node allows less for a handshake.
const LONGEST_OPENING: Duration = Duration::from_secs(30);

/// A connection, with its greeting if it was opened just now.
#[derive(Clone, Debug)]
pub(crate) struct PooledConnection {
    pub(crate) connection: Arc<Connection>,
    pub(crate) greeting: Greeting,
}

/// What all connections of a client have in common.
#[derive(Debug)]
pub(crate) struct Opener {
    pub(crate) state: Arc<ClientState>,
    pub(crate) tls: Option<Tls>,
    /// Whether every connection may carry a password.
    pub(crate) trusts_network: bool,
}

/// How far an attempt to connect has come.
#[derive(Debug)]
pub(crate) struct Milestones {
    pub(crate) began: Instant,
    /// When the server's host accepted the connection.
    accepted: OnceLock<Instant>,
}

impl Milestones {
    pub(crate) fn new() -> Self {
        Self { began: Instant::now(), accepted: OnceLock::new() }
    }

    /// The time of TCP's handshake, which is at least a round trip. Zero until it has ended.
    pub(crate) fn round_trip(&self) -> Duration {
        self.accepted.get().map_or(Duration::ZERO, |accepted| *accepted - self.began)
    }
}

/// The layer above TCP, whether it encrypts or not. The dialer calls it as soon as it is connected.
#[derive(Debug)]
struct Timed<'a> {
    tls: Option<&'a Tls>,
    milestones: &'a Milestones,
}

impl Encryption for Timed<'_> {
    fn connect(&self, stream: Stream, host: &str) -> Encrypting {
        self.milestones.accepted.get_or_init(Instant::now);
        match self.tls {
            Some(tls) => tls.0.connect(stream, host),
            None => Box::pin(std::future::ready(Ok(stream))),
        }
    }
}

impl Opener {
    /// Connects and shakes hands, within the client's timeout. Also returns whether the server belongs to a cluster.
    ///
    /// # Errors
    /// The reason why there is no connection.
    pub(crate) async fn open(
        &self,
        dialer: &Dialer,
        purpose: Purpose,
        milestones: &Milestones,
    ) -> Result<(PooledConnection, bool), String> {
        let limit = self.state.config.timeout.min(LONGEST_OPENING);
        let layer = Timed { tls: self.tls.as_ref(), milestones };
        let hello = self.state.cluster().hello();
        let nothing = raft_net::Announcement::default();
        let shake_hands = || dialer.open(Some(&layer), &hello, &nothing, limit, MAX_FRAME_BYTES);
        let second = async {
            sleep(SECOND_HANDSHAKE_AFTER).await;
            match shake_hands().await {
                Ok(opened) => opened,
                // The server may have had room for only one of the two.
                Err(_) => std::future::pending().await,
            }
        };
        let opened: Result<_, ConnectError> = tokio::select! {
            opened = shake_hands() => opened,
            opened = second => Ok(opened),
        };

        if self.state.config.endpoints.iter().any(|endpoint| endpoint == dialer.address()) {
            let cluster = opened.as_ref().map_or_else(cluster_in_rejection, |(_, welcome, _)| welcome.cluster);
            self.state.cluster().note_endpoint(dialer.address(), cluster);
        }
        let rejection = opened.as_ref().err().filter(|error| shows_a_server(error));
        self.state.cluster().note_rejection(dialer.address(), rejection.map(ToString::to_string));

        let (framed, welcome, _) = opened.map_err(|error| error.to_string())?;

        // TCP's handshake may include a slow name server or an outage, and the rest a busy node. Each takes a round trip.
        let rest = milestones.began.elapsed().saturating_sub(milestones.round_trip());
        let round_trip = milestones.round_trip().min(rest);
        // The kernel's figure does not depend on how busy this process is.
        let distance = framed.get_ref().socket().shortest_round_trip().unwrap_or(round_trip);
        let mut connection = Connection::start(framed, purpose, round_trip, self.state.is_relayed);
        connection.is_confidential |= self.tls.is_some() || self.trusts_network || dialer.is_direct();
        let greeting = self.state.cluster().handle_welcome(dialer.address(), &welcome, Instant::now().into_std())?;
        // A call that could not wait for this has reported the server as unreachable.
        self.state.routing().worked(dialer.address());
        self.state.routing().distances.note(dialer.address(), distance);
        Ok((PooledConnection { connection: Arc::new(connection), greeting }, welcome.cluster.is_some()))
    }
}

/// Whether a server of this cluster may have answered. A connection that is merely closed may have ended at a proxy.
fn shows_a_server(error: &ConnectError) -> bool {
    let mut causes = std::iter::successors(Some(error as &dyn Error), |error| (*error).source());
    let is_of_tls = |cause: &(dyn Error + 'static)| {
        cause.downcast_ref::<io::Error>().is_some_and(|cause| cause.kind() == io::ErrorKind::InvalidData)
    };

    let is_refusal = matches!(error, ConnectError::Refused { .. }) && cluster_in_rejection(error).is_none();
    is_refusal || causes.any(is_of_tls)
}

/// The cluster of a server that has rejected this client as one of another.
const fn cluster_in_rejection(error: &ConnectError) -> Option<u128> {
    if let ConnectError::Refused { refusal: HandshakeRefusal::WrongCluster { ours, .. }, .. } = error {
        Some(*ours)
    } else {
        None
    }
}
