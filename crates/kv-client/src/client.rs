//! The client, and the loop that drives its calls over sockets.

use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kv_store::api::{RequestBody, Response, ResponseBody};
use tokio::time::sleep_until;
use tokio_util::either::Either;
use tokio_util::task::TaskTracker;

use crate::call::handshake::Greeting;
use crate::call::request::CallRequest;
use crate::call::state::ClientState;
use crate::call::{Action, Call};
use crate::error::{ConnectionError, Error, ErrorKind};
use crate::net::connection::{Connection, LARGE_BYTES};
use crate::net::credentials::{Credentials, NOT_CONFIDENTIAL};
use crate::net::pool::{Pool, PooledConnection};
use crate::net::race::Race;
use crate::net::wait::Limits;

/// The slowest pace of a large write that [`Client::outlasting_transfers`] waits for. That is enough for links of 8 Mbit/s, which
/// it crosses to a follower, to the leader, and once for each follower.
const REPLICATED_BYTES_PER_SECOND: usize = 128 << 10;

/// A client of one cluster, created with [`Client::builder`]. It is cheap to clone, and clones share their connections and
/// their session.
///
/// Every operation returns a result or an [`Error`] within the client's [timeout](crate::ClientBuilder::timeout). The client
/// needs a tokio runtime with I/O and time enabled.
#[derive(Clone, Debug)]
pub struct Client {
    pub(crate) shared: Arc<Shared>,
    /// The address of the client of another protocol for which this one acts.
    pub(crate) origin: Option<SocketAddr>,
    /// Whether a request or a response that still moves may take longer than the timeout.
    pub(crate) outlasts_transfers: bool,
    /// Whether a write that is in doubt at its deadline is repeated until its outcome is known.
    pub(crate) settles_writes: bool,
    /// How long the first server of a call may be silent, if the caller has less time than the timeout.
    pub(crate) first_attempt_limit: Option<Duration>,
    /// How long the client of another protocol waits for which this one acts.
    pub(crate) caller_timeout: Duration,
}

/// What the clones of a client share.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) state: Arc<ClientState>,
    pub(crate) pool: Pool,
    pub(crate) credentials: Option<Credentials>,
    /// The tasks that give back the leases of locks.
    pub(crate) clean_ups: TaskTracker,
}

impl Client {
    /// Returns the address that the next operation tries first: the leader's if it is known, or else one of the endpoints.
    #[must_use]
    pub fn address(&self) -> String {
        self.shared.state.routing().choose().as_ref().to_owned()
    }

    /// The same client, whose requests the server logs with this address. A server believes only the gateways in its own process.
    #[must_use]
    pub fn on_behalf_of(self, origin: Option<SocketAddr>) -> Self {
        Self { origin, ..self }
    }

    /// The same client, with this timeout if that is shorter. For a gateway whose caller has a deadline.
    #[must_use]
    pub fn within(self, caller_timeout: Duration) -> Self {
        Self { caller_timeout, ..self }
    }

    /// The same client, whose writes never end in doubt because of an outage. One that is not in the log by its deadline is still
    /// not applied, but the client asks until it knows that. For a gateway that must undo what it has written.
    #[must_use]
    pub fn settling_writes(self) -> Self {
        Self { settles_writes: true, ..self }
    }

    /// Returns how long an operation may take. For a gateway.
    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.shared.state.config.timeout.min(self.caller_timeout)
    }

    /// The same client, whose timeout measures silence: it does not give up a large request or response that still moves over a
    /// slow network. For `raftctl` and the archiver, which have no deadline of their own.
    #[must_use]
    pub fn outlasting_transfers(self) -> Self {
        Self { outlasts_transfers: true, ..self }
    }

    /// Returns the round trip to the nearest node that this runtime has a connection to. For `raftctl`.
    #[must_use]
    pub fn round_trip(&self) -> Option<Duration> {
        self.shared.pool.connected().iter().map(|(_, connection)| connection.round_trip).min()
    }

    /// An estimate of cluster time, which is zero before the first request.
    #[must_use]
    pub fn cluster_time(&self) -> kv_store::Stamp {
        self.shared.state.cluster().time(now())
    }

    /// Returns the deadline of an operation that starts now.
    pub(crate) fn deadline(&self) -> Instant {
        // A timeout beyond the clock's range is as good as one of a year.
        let now = now();
        now.checked_add(self.timeout()).unwrap_or(now + Duration::from_secs(31_536_000))
    }

    /// The time that a write gets beside the timeout. No client sees it move between the nodes, so that cannot be measured.
    fn replication_time(&self, request: &CallRequest) -> Duration {
        let size_bytes = if self.outlasts_transfers { request.write_bytes() } else { 0 };
        Duration::from_secs((size_bytes / REPLICATED_BYTES_PER_SECOND) as u64)
    }

    /// Carries out an operation. Returns the response with its payload.
    ///
    /// Boxed, since each `async fn` that awaits it would copy the whole future.
    pub(crate) fn call(
        &self,
        request: CallRequest,
        deadline: Instant,
    ) -> Pin<Box<impl Future<Output = Result<(ResponseBody, Bytes), Error>>>> {
        let Shared { state, pool, .. } = &*self.shared;
        let deadline = deadline + self.replication_time(&request);
        let has_password = request.has_password();
        // The renewal of a lock cannot wait for a server that is alive but stuck.
        let is_lengthy = request.is_lengthy() && self.first_attempt_limit.is_none();
        let kind = request.kind();

        let mut call = Call::new(request, deadline);
        Box::pin(async move {
            let mut connection: Option<Arc<Connection>> = None;
            let mut race = Race::new();
            let mut first_attempt_limit = self.first_attempt_limit;
            let mut at = now();
            let mut action = call.attempt(state, at);

            loop {
                action = match action {
                    Action::Connect { ref address, until } => {
                        // One that the pool does not keep would occupy a slot of the server, perhaps its last.
                        connection = None;
                        let pooled = match pool.open_connection(address).filter(|_| race.is_empty()) {
                            Some(connection) => Ok((
                                Arc::clone(address),
                                PooledConnection { connection, greeting: Greeting::default() },
                            )),
                            None => {
                                // Boxed, so that the future of every request stays small.
                                let raced = Box::pin(pool.race_for_connection(&mut race, address, until.into())).await;
                                at = now();
                                raced
                            }
                        };

                        match pooled {
                            Ok((_, pooled)) if has_password && !pooled.connection.is_confidential => {
                                call.fail(Error::denied(NOT_CONFIDENTIAL))
                            }
                            Ok((address, pooled)) => {
                                connection = Some(pooled.connection);
                                call.handle_connected_to(state, address, &pooled.greeting, at)
                            }
                            Err(reason) => call.handle_unreachable(state, reason, at),
                        }
                    }
                    Action::Send { ref body, ref payload, until, deadline } => {
                        let connection = connection.as_ref().expect("a call connects before it sends");

                        // A large request may need longer than an attempt, and a retry would double that.
                        let is_lengthy = is_lengthy || payload.len() > LARGE_BYTES;
                        let until = first_attempt_limit.take().map_or(until, |limit| until.min(at + limit));
                        let limits = Limits { is_lengthy, kind, ..Limits::new(until.into(), deadline.into()) };

                        let sent = self.send(connection, body, payload, limits).await;
                        at = now();
                        match sent {
                            Ok((response, payload)) => call.handle_response(state, response, payload, at),
                            Err(why) => call.handle_no_response(state, &why, at),
                        }
                    }
                    Action::Wait { until } => {
                        sleep_until(until.into()).await;
                        at = now();
                        call.attempt(state, at)
                    }
                    Action::Reconnect => {
                        pool.renew();
                        race = Race::new();
                        call.attempt(state, at)
                    }
                    Action::Finish(Err(error)) if self.settles_writes && error.is_unsettled() => call.settle(state, at),
                    Action::Finish(result) => return result,
                }
            }
        })
    }

    /// Sends one request as this client's user.
    pub(crate) fn send(
        &self,
        connection: &Connection,
        body: &RequestBody,
        payload: &Bytes,
        limits: Limits,
    ) -> impl Future<Output = Result<(Response, Bytes), ConnectionError>> {
        let limits = self.adapt(limits, connection);
        match &self.shared.credentials {
            Some(credentials) => {
                Either::Left(credentials.request(connection, body, payload, self.origin.as_ref(), limits))
            }
            None => Either::Right(connection.request_with_payload(body, payload, self.origin.as_ref(), limits)),
        }
    }

    /// Returns the limits for a request of this client over the distance of `connection`.
    pub(crate) fn adapt(&self, limits: Limits, connection: &Connection) -> Limits {
        Limits { outlasts_transfers: self.outlasts_transfers, ..limits.extended(connection.travel_time()) }
    }
}

/// Reads the runtime's clock, which a test may control.
fn now() -> Instant {
    tokio::time::Instant::now().into_std()
}

/// Returns the error for a response that does not match its request.
pub(crate) fn unexpected(response: &impl std::fmt::Debug) -> Error {
    tracing::debug!(?response, "unexpected response");
    Error::new(ErrorKind::Server, "the server sent an unexpected response; compare its version with the client's")
}
