//! Authentication by password: once per connection, before its first request, and again if the server asks for it. The
//! first connection gets a token, which saves the servers a password hash for each further one.

use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{RequestBody, RequestError, RequestErrorKind, Response};
use kv_store::auth::{AuthRequest, AuthResponse, Password, Token};
use kv_store::protocol::disguise;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

use crate::error::ConnectionError;
use crate::net::connection::Connection;
use crate::net::in_flight::Awaited;
use crate::net::wait::Limits;

/// Why a password is not sent.
pub(crate) const NOT_CONFIDENTIAL: &str = "the password was not sent, as the connection is neither encrypted nor local; connect with TLS, or allow \
     plaintext passwords on both sides (--allow-plaintext-passwords)";

/// The pause after a node had no room for a password. Its queue takes seconds to drain, and at the usual pace of retries a crowd
/// of clients would take the CPU from the hashes that it waits for.
const FULL_QUEUE_PAUSE: Duration = Duration::from_secs(1);
/// How long the token of a login is still awaited after its attempt has ended: much longer than a hash takes.
const LATE_TOKEN_LIMIT: Duration = Duration::from_secs(10);

/// A user and its password. Clones share the token that servers issue for them.
#[derive(Clone, Debug)]
pub struct Credentials {
    user: String,
    secrets: Arc<Mutex<Secrets>>,
}

#[derive(Clone, Debug)]
struct Secrets {
    password: Option<Password>,
    token: Option<Token>,
}

impl Credentials {
    /// The credentials of `user`. By default they are sent only over TLS or within this machine. They are not verified
    /// while users are not enabled.
    pub fn new(user: impl Into<String>, password: Password) -> Self {
        Self { user: user.into(), secrets: Arc::new(Mutex::new(Secrets { password: Some(password), token: None })) }
    }

    /// The credentials of `user` by a token that [`Self::token`] has returned. They end with it.
    pub fn from_token(user: impl Into<String>, token: Token) -> Self {
        Self { user: user.into(), secrets: Arc::new(Mutex::new(Secrets { password: None, token: Some(token) })) }
    }

    /// The token that a server has issued at the last login.
    pub fn token(&self) -> Option<Token> {
        self.secrets().token.clone()
    }

    /// The user and its password, for another protocol.
    pub fn login(&self) -> Option<(&str, Password)> {
        Some((&self.user, self.secrets().password.clone()?))
    }

    /// Follows a change of the password, if it is this user's.
    pub(crate) fn note_password(&self, user: &str, password: Password) {
        if self.user == user {
            *self.secrets() = Secrets { password: Some(password), token: None };
        }
    }

    /// Sends a request as this user, like [`Connection::request_with_payload`]. If the connection cannot be
    /// authenticated, the request is not sent, and the reason is its response.
    pub(crate) async fn request(
        &self,
        connection: &Connection,
        body: &RequestBody,
        payload: &Bytes,
        origin: Option<&SocketAddr>,
        limits: Limits,
    ) -> Result<(Response, Bytes), ConnectionError> {
        let logins = connection.logins.load(Ordering::Acquire);
        if logins > 0 {
            let (response, details) = connection.request_with_payload(body, payload, origin, limits).await?;
            if !response.body.as_ref().is_err_and(|error| error.kind == RequestErrorKind::Unauthenticated) {
                return Ok((response, details));
            }
        }

        let begun = Instant::now();
        // Boxed, so that the future of every request stays small.
        if let Err(error) = Box::pin(self.log_in(connection, logins, limits.until)).await {
            return Ok((Response { id: 0, leader: None, body: Err(error) }, Bytes::new()));
        }

        connection.request_with_payload(body, payload, origin, limits.extended(begun.elapsed())).await
    }

    /// Authenticates a connection, unless that was done more than `logins` times by now. Concurrent callers share one
    /// attempt.
    pub(crate) async fn log_in(
        &self,
        connection: &Connection,
        logins: u64,
        until: Instant,
    ) -> Result<(), RequestError> {
        if !connection.is_confidential {
            return Err(unsent(RequestErrorKind::Denied, NOT_CONFIDENTIAL.to_owned()));
        }

        let begun = Instant::now();
        let locked = timeout_at(until, connection.last_denial.lock()).await;
        let mut last_denial = locked.map_err(|_| not_in_time(ConnectionError::Silent))?;

        if connection.logins.load(Ordering::Acquire) > logins {
            return Ok(());
        }
        if let Some((_, denial)) = last_denial.as_ref().filter(|(at, _)| *at > begun) {
            return Err(denial.clone());
        }

        let proven = self.prove(connection, until).await;
        match &proven {
            Ok(()) => _ = connection.logins.fetch_add(1, Ordering::AcqRel),
            Err(error) if error.kind == RequestErrorKind::Denied => {
                *last_denial = Some((Instant::now(), error.clone()))
            }
            Err(_) => {}
        }

        proven
    }

    async fn prove(&self, connection: &Connection, until: Instant) -> Result<(), RequestError> {
        let Secrets { password, token } = self.secrets().clone();
        if let Some(token) = token {
            match self.send(connection, AuthRequest::Token { user: self.user.clone(), token }, until).await {
                Err(error) if error.kind == RequestErrorKind::Unauthenticated && password.is_some() => {
                    self.secrets().token = None;
                }
                verdict => return verdict,
            }
        }

        let password = password.expect("credentials have a password or a token, which stays without one");
        self.send(connection, AuthRequest::Password { user: self.user.clone(), password }, until).await
    }

    async fn send(&self, connection: &Connection, request: AuthRequest, until: Instant) -> Result<(), RequestError> {
        let (response, payload) = self.exchange(connection, &request, until).await.map_err(not_in_time)?;
        match response.body {
            Ok(_) => {
                if let Some(token) = token_in(&payload) {
                    self.secrets().token = Some(token);
                }
                Ok(())
            }
            // A server of a version without users.
            Err(error) if error.kind == RequestErrorKind::Invalid => Ok(()),
            Err(error) if error.kind == RequestErrorKind::Overloaded => {
                sleep_until(until.min(Instant::now() + FULL_QUEUE_PAUSE)).await;
                // Another node may have time for it.
                Err(not_in_time(error))
            }
            Err(error) => Err(error),
        }
    }

    /// Sends a login, and waits for its response.
    async fn exchange(
        &self,
        connection: &Connection,
        request: &AuthRequest,
        until: Instant,
    ) -> Result<(Response, Bytes), ConnectionError> {
        let (body, payload) = disguise::auth_request(request);
        let limits = Limits::until(until);
        let time_left = limits.of_server(Instant::now());
        let Some(mut response) = connection.begin_request(body.clone(), payload.clone(), time_left) else {
            // This waits for room on the connection.
            return connection.request_with_payload(&body, &payload, None, limits).await;
        };

        let result = connection.wait_for(&mut response, None, limits).await;
        if matches!(result, Err(ConnectionError::Silent)) {
            tokio::spawn(self.clone().keep_late_token(response));
        }
        result
    }

    /// Saves the next attempt a hash. A busy node hashes the password that has waited longest, so most of its responses may be late.
    async fn keep_late_token(self, response: Awaited) {
        if let Ok(Ok((_, payload))) = timeout(LATE_TOKEN_LIMIT, response).await
            && let Some(token) = token_in(&payload)
        {
            self.secrets().token.get_or_insert(token);
        }
    }

    fn secrets(&self) -> MutexGuard<'_, Secrets> {
        self.secrets.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn token_in(payload: &Bytes) -> Option<Token> {
    if let AuthResponse::Authenticated(token) = AuthResponse::from_payload(payload)? { Some(token) } else { None }
}

fn not_in_time(reason: impl std::fmt::Display) -> RequestError {
    unsent(RequestErrorKind::Timeout, format!("cannot authenticate: {reason}"))
}

const fn unsent(kind: RequestErrorKind, message: String) -> RequestError {
    RequestError { kind, message, maybe_applied: false }
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;
    use kv_store::api::{Request, ResponseBody};
    use kv_store::{Revision, Stamp};
    use raft_net::{AcceptLimits, Dialer, Frame, FrameCodec, FrameKind, PROTOCOL_VERSIONS, Welcome, accept};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;
    use tokio_util::codec::{Decoder, Encoder};

    use super::*;
    use crate::call::handshake::KnownCluster;
    use crate::net::connection::Purpose;

    const PATIENCE: Duration = Duration::from_secs(30);

    /// Both ends of a new connection.
    async fn connect() -> (Connection, raft_net::Connection) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (dialer, hello) =
            (Dialer::new(listener.local_addr().unwrap().to_string()), KnownCluster::default().hello());
        let limits = AcceptLimits { handshake_timeout: PATIENCE, max_frame_bytes: 1 << 20 };
        let welcome = Welcome {
            version: PROTOCOL_VERSIONS.max,
            cluster: None,
            id: 1,
            disk: 1,
            incarnation: 1,
            client_address: String::new(),
            cluster_time_ns: 0,
            leader: None,
        };
        let accepting = async { accept(listener.accept().await.unwrap().0, &limits, |_| Ok(welcome)).await };
        let nothing = raft_net::Announcement::default();
        let (opened, accepted) = tokio::join!(dialer.open(None, &hello, &nothing, PATIENCE, 1 << 20), accepting);
        (Connection::start(opened.unwrap().0, Purpose::Requests, Duration::ZERO, false), accepted.unwrap().0)
    }

    /// Responds to the first request.
    async fn respond(server: &mut raft_net::Connection, body: Result<ResponseBody, RequestError>, payload: Bytes) {
        let mut codec = FrameCodec::new(1 << 20);
        let mut received = BytesMut::new();
        let request: Request = loop {
            assert_ne!(server.get_mut().read_buf(&mut received).await.unwrap(), 0);
            if let Some(frame) = codec.decode(&mut received).unwrap() {
                break postcard::from_bytes(&frame.header).unwrap();
            }
        };

        let response = Response { id: request.id, leader: None, body };
        let mut encoded = BytesMut::new();
        codec.encode(Frame::new(FrameKind::Response, &response, payload), &mut encoded).unwrap();
        server.get_mut().write_all(&encoded).await.unwrap();
    }

    #[tokio::test]
    async fn a_token_that_arrives_after_its_attempt_is_kept() {
        let (connection, mut server) = connect().await;
        let credentials = Credentials::new("app", Password::new("pw").unwrap());
        let verdict = credentials.log_in(&connection, 0, Instant::now() + Duration::from_millis(300)).await;
        assert_eq!(verdict, Err(not_in_time(ConnectionError::Silent)));

        let late = AuthResponse::Authenticated(Token::new(Stamp(1), [7; 32]));
        respond(&mut server, Ok(disguise::acknowledgement(Revision(0))), late.to_payload()).await;

        let give_up = Instant::now() + PATIENCE;
        while credentials.token().is_none() {
            assert!(Instant::now() < give_up, "the token is lost");
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    #[tokio::test]
    async fn a_full_queue_of_passwords_is_a_reason_to_try_another_node() {
        let (connection, mut server) = connect().await;
        let credentials = Credentials::new("app", Password::new("pw").unwrap());
        let full = unsent(RequestErrorKind::Overloaded, "full".to_owned());

        let begun = Instant::now();
        let refusing = respond(&mut server, Err(full.clone()), Bytes::new());
        let (verdict, ()) = tokio::join!(credentials.log_in(&connection, 0, begun + PATIENCE), refusing);

        assert_eq!(verdict, Err(not_in_time(full)));
    }

    /// The server responds to nothing, so the denial is the client's own.
    #[tokio::test]
    async fn a_password_is_not_sent_over_plaintext_to_another_machine() {
        let (mut connection, _server) = connect().await;
        assert!(std::mem::take(&mut connection.is_confidential), "it is on loopback, and now counts as remote");
        let credentials = Credentials::new("app", Password::new("pw").unwrap());
        let verdict = credentials.log_in(&connection, 0, Instant::now() + PATIENCE).await;
        assert_eq!(verdict, Err(unsent(RequestErrorKind::Denied, NOT_CONFIDENTIAL.to_owned())));
    }
}
