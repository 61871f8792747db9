//! Authentication by password: once per connection, before its first request, and again if the server asks for it. The
//! first connection gets a token, which saves the servers a password hash for each further one.

use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use kv_store::api::{RequestBody, RequestError, RequestErrorKind, Response};
use kv_store::auth::{AuthRequest, AuthResponse, Password, Token};
use kv_store::protocol::disguise;
use tokio::time::{Instant, timeout_at};

use crate::error::ConnectionError;
use crate::net::connection::Connection;
use crate::net::wait::Limits;

/// Why a password is not sent.
pub(crate) const NOT_CONFIDENTIAL: &str = "the password was not sent, as the connection is neither encrypted nor local; connect with TLS, or allow \
     plaintext passwords on both sides (--allow-plaintext-passwords)";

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

    /// The user and its password, for another protocol. Not covered by the promise of compatibility.
    #[doc(hidden)]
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
        let (body, payload) = disguise::auth_request(&request);
        let sent = connection.request_with_payload(&body, &payload, None, Limits::until(until)).await;
        let (response, payload) = sent.map_err(not_in_time)?;
        match response.body {
            Ok(_) => {
                if let Some(AuthResponse::Authenticated(token)) = AuthResponse::from_payload(&payload) {
                    self.secrets().token = Some(token);
                }
                Ok(())
            }
            // A server of a version without users.
            Err(error) if error.kind == RequestErrorKind::Invalid => Ok(()),
            // Another node may have time for it.
            Err(error) if error.kind == RequestErrorKind::Overloaded => Err(not_in_time(error)),
            Err(error) => Err(error),
        }
    }

    fn secrets(&self) -> MutexGuard<'_, Secrets> {
        self.secrets.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn not_in_time(reason: impl std::fmt::Display) -> RequestError {
    unsent(RequestErrorKind::Timeout, format!("cannot authenticate: {reason}"))
}

const fn unsent(kind: RequestErrorKind, message: String) -> RequestError {
    RequestError { kind, message, maybe_applied: false }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use raft_net::{AcceptLimits, Dialer, PROTOCOL_VERSIONS, Welcome, accept};
    use tokio::net::TcpListener;

    use super::*;
    use crate::call::handshake::KnownCluster;
    use crate::net::connection::Purpose;

    /// The server responds to nothing, so the denial is the client's own.
    #[tokio::test]
    async fn a_password_is_not_sent_over_plaintext_to_another_machine() {
        let (listener, patience) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), Duration::from_secs(30));
        let (dialer, hello) =
            (Dialer::new(listener.local_addr().unwrap().to_string()), KnownCluster::default().hello());
        let limits = AcceptLimits { handshake_timeout: patience, max_frame_bytes: 1 << 20 };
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
        let (opened, _server) = tokio::join!(dialer.open(None, &hello, &nothing, patience, 1 << 20), accepting);
        let mut connection = Connection::start(opened.unwrap().0, Purpose::Requests, Duration::ZERO);
        assert!(std::mem::take(&mut connection.is_confidential), "it is on loopback, and now counts as remote");
        let credentials = Credentials::new("app", Password::new("pw").unwrap());
        let verdict = credentials.log_in(&connection, 0, Instant::now() + patience).await;
        assert_eq!(verdict, Err(unsent(RequestErrorKind::Denied, NOT_CONFIDENTIAL.to_owned())));
    }
}
