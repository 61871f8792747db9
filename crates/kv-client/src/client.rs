//! The client, and the loop that drives its calls over sockets.

use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kv_store::api::{RequestBody, Response, ResponseBody};
use kv_store::{Answer, Command, Details, Outcome, Query, ReadOptions};
use tokio::time::sleep_until;

use crate::call::request::{CallRequest, When};
use crate::call::state::ClientState;
use crate::call::{Action, Call};
use crate::config::ClientConfig;
use crate::error::{ConnectionError, Error, ErrorKind};
use crate::net::connection::Connection;
use crate::net::credentials::{Credentials, NOT_CONFIDENTIAL};
use crate::net::options::Options;
use crate::net::pool::Pool;

/// A client of one cluster. Cheap to clone: clones share connections and session, and their requests travel together.
///
/// Must be used within a tokio runtime with I/O and time.
#[derive(Clone, Debug)]
pub struct Client {
    pub(crate) shared: Arc<Shared>,
}

/// What the clones of a client share.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) state: ClientState,
    pub(crate) pool: Pool,
    pub(crate) credentials: Option<Credentials>,
}

impl Client {
    /// A client of the cluster that `config` names. Nothing is connected before the first operation.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a configuration that cannot work, [`ErrorKind::Server`] if the operating system gives no
    /// random numbers.
    pub fn connect(config: ClientConfig) -> Result<Self, Error> {
        Self::with_options(config, Options::default())
    }

    /// The same for a program that writes once and exits, such as a command-line tool.
    ///
    /// The servers remember a client for ten minutes after its last write, and 100,000 at a time. This one they remember until a second after
    /// the write's [`ClientConfig::timeout`]: it is applied once all the same. It may write more than once, but each write then counts as
    /// a client.
    ///
    /// # Errors
    /// As [`Client::connect`].
    pub fn connect_one_shot(config: ClientConfig) -> Result<Self, Error> {
        Self::with_options(config, Options { is_one_shot: true, ..Options::default() })
    }

    /// Like [`Client::connect`], with TLS and other options.
    ///
    /// # Errors
    /// As [`Client::connect`].
    pub fn with_options(config: ClientConfig, options: Options) -> Result<Self, Error> {
        let mut seed = [0; 16];
        getrandom::fill(&mut seed).map_err(|error| {
            Error::new(ErrorKind::Server, format!("cannot get random numbers from the operating system: {error}"))
        })?;
        let state = ClientState::new(config, options.is_one_shot, u128::from_ne_bytes(seed))?;
        let mut pool = Pool::new(Arc::clone(state.cluster()), options.tls);
        if let Some(server) = options.in_process {
            let mut routing = state.routing();
            routing.is_pinned = true;
            pool.in_process = Some((routing.first(), server));
        }
        Ok(Self { shared: Arc::new(Shared { state, pool, credentials: options.credentials }) })
    }

    /// Where the next operation goes first: to the leader if one is known, else to one of the endpoints.
    #[must_use]
    pub fn address(&self) -> String {
        self.shared.state.routing().choose().as_ref().to_owned()
    }

    /// When an operation ends that begins now.
    pub(crate) fn deadline(&self) -> Instant {
        // A timeout beyond the clock's range is as good as one of a year.
        let now = now();
        now.checked_add(self.shared.state.config.timeout).unwrap_or(now + Duration::from_secs(31_536_000))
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
        let (has_password, mut call) = (request.has_password(), Call::new(request, deadline));
        Box::pin(async move {
            let mut connection: Option<Arc<Connection>> = None;
            let mut at = now();
            let mut action = call.attempt(state, at);
            loop {
                action = match action {
                    Action::Connect { ref address, until } => {
                        // One that the pool does not keep would occupy a slot of the server, perhaps its last.
                        connection = None;
                        let pooled = pool.connection(address, until.saturating_duration_since(at)).await;
                        at = now();
                        match pooled {
                            Ok(pooled) if has_password && !pooled.connection.is_confidential => {
                                call.fail(Error::denied(NOT_CONFIDENTIAL))
                            }
                            Ok(pooled) => {
                                connection = Some(pooled.connection);
                                call.handle_connected(state, &pooled.greeting, at)
                            }
                            Err(reason) => call.handle_unreachable(state, reason, at),
                        }
                    }
                    Action::Send { ref body, ref payload, until, deadline } => {
                        let connection = connection.as_ref().expect("a call connects before it sends");
                        let sent = self.send(connection, body, payload, until.into(), deadline.into()).await;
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
                        call.attempt(state, at)
                    }
                    Action::Finish(result) => return result,
                }
            }
        })
    }

    /// Sends one request as this client's user.
    pub(crate) async fn send(
        &self,
        connection: &Connection,
        body: &RequestBody,
        payload: &Bytes,
        until: tokio::time::Instant,
        deadline: tokio::time::Instant,
    ) -> Result<(Response, Bytes), ConnectionError> {
        match &self.shared.credentials {
            Some(credentials) => credentials.request(connection, body, payload, until, deadline).await,
            None => connection.request_with_payload(body, payload, until, deadline).await,
        }
    }

    pub(crate) async fn write(&self, command: Command, deadline: Instant) -> Result<Outcome, Error> {
        match self.call(CallRequest::write(command), deadline).await? {
            (ResponseBody::Written(Ok(outcome)), _) => Ok(outcome),
            (other, _) => Err(unexpected(&other).in_doubt(true)),
        }
    }

    /// Reads the present, as fresh as `when` says, or the past.
    pub(crate) async fn read(&self, query: Query, when: When) -> Result<Answer, Error> {
        Ok(self.read_with(query, when, ReadOptions::default()).await?.0)
    }

    /// The same with the details that `options` request; without them if the server is of the first release.
    pub(crate) async fn read_with(
        &self,
        query: Query,
        when: When,
        options: ReadOptions,
    ) -> Result<(Answer, Option<Details>), Error> {
        match self.call(CallRequest::Read { query, when, options }, self.deadline()).await? {
            (ResponseBody::Answer(answer), payload) => Ok((answer, Details::from_payload(&payload))),
            (other, _) => Err(unexpected(&other)),
        }
    }
}

/// The time that calls go by. Not the system's directly: a runtime of tests may have its own.
fn now() -> Instant {
    tokio::time::Instant::now().into_std()
}

/// The response is of another kind than the request.
pub(crate) fn unexpected(response: &impl std::fmt::Debug) -> Error {
    tracing::debug!(?response, "unexpected response");
    Error::new(ErrorKind::Server, "the server sent an unexpected response; compare its version with the client's")
}
