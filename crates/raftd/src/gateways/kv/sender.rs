//! The native client that acts for the requests of one connection.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use hyper::StatusCode;
use hyper::header::HeaderValue;
use kv_client::{Client, Credentials};
use raft_node::Caller;

use super::failure::Failure;
use crate::http::basic_auth;
use crate::net::LocalClients;

/// The requests after which a connection gets a session of its own. The store keeps such a session for ten minutes, and a loop
/// around `curl` would leave one behind in each round. Until then, each write has a session that ends with it.
const REQUESTS_BEFORE_A_SESSION: u32 = 64;

/// Who sends the requests of a connection.
pub(in crate::http) struct Sender {
    caller: Caller,
    /// That of the last request, so that a password is hashed once and not for each.
    login: Mutex<Option<Login>>,
    has_stream: AtomicBool,
}

#[derive(Clone)]
pub(super) struct Login {
    /// Compared with each request: a proxy may send those of many users over one connection.
    authorization: Option<HeaderValue>,
    credentials: Option<Credentials>,
    pub(super) client: Client,
    requests: u32,
}

impl Login {
    /// Whether it has a password that the node has not accepted.
    pub(super) fn has_failed(&self) -> bool {
        self.credentials.as_ref().is_some_and(|credentials| credentials.token().is_none())
    }
}

impl Sender {
    pub(in crate::http) fn new(caller: Caller) -> Self {
        Self { caller, login: Mutex::default(), has_stream: AtomicBool::new(false) }
    }

    /// Whether the connection has started a watch, which may be silent for days.
    pub(in crate::http) fn has_stream(&self) -> bool {
        self.has_stream.load(Ordering::Relaxed)
    }

    pub(super) fn note_stream(&self) {
        self.has_stream.store(true, Ordering::Relaxed);
    }

    pub(super) fn login(
        &self,
        local_clients: &LocalClients,
        authorization: Option<&HeaderValue>,
    ) -> Result<Login, Failure> {
        let connect = |credentials: &Option<Credentials>, is_one_shot| {
            local_clients
                .for_caller(&self.caller, credentials.clone(), is_one_shot)
                .map_err(|_| Failure::busy("clients"))
        };
        let mut last = self.login.lock().unwrap_or_else(PoisonError::into_inner);
        let mut login = match last.take().filter(|login| login.authorization.as_ref() == authorization) {
            Some(login) => login,
            None => {
                let invalid = |message| Failure::new(StatusCode::UNAUTHORIZED, "denied", message);
                let credentials = basic_auth::credentials(authorization).map_err(invalid)?;
                Login {
                    authorization: authorization.cloned(),
                    client: connect(&credentials, true)?,
                    credentials,
                    requests: 0,
                }
            }
        };
        login.requests = login.requests.saturating_add(1);
        if login.requests == REQUESTS_BEFORE_A_SESSION {
            login.client = connect(&login.credentials, false)?;
        }
        Ok(last.insert(login).clone())
    }
}
