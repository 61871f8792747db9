//! Who is on each connection.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::auth::{Auth, Denial, Identity, ROOT, Right};
use kv_store::protocol::WatchFormat;
use raft_core::Instant;
use raft_node::{Caller, ConnectionId};

use super::tokens::{TokenInUse, Tokens};
use crate::errors::{denied, rejection};
use crate::request::PendingRequest;

/// The open connections.
#[derive(Debug, Default)]
pub(crate) struct Callers {
    connections: BTreeMap<ConnectionId, Connection>,
    pub(crate) tokens: Tokens,
    /// Whether the operator trusts the network with passwords.
    pub(crate) allows_plaintext: bool,
}

#[derive(Debug)]
struct Connection {
    /// Its `user` is the one that has logged in, if the proof is a login.
    caller: Caller,
    proof: Proof,
    identity: Identity,
    /// The token that it has logged in with.
    token: Option<TokenInUse>,
}

impl Connection {
    fn identity(&mut self, auth: &Auth) -> Identity {
        if let Proof::Transport { looked_up } = &mut self.proof
            && std::mem::replace(looked_up, auth.version()) != auth.version()
        {
            self.identity = self.caller.user.as_ref().and_then(|name| auth.identity(name)).unwrap_or_default();
        }
        self.identity
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Proof {
    /// A certificate, or nothing. It proves a name, so the user is looked up again after each change: it was at this
    /// [`Auth::version`].
    Transport { looked_up: u64 },
    /// The socket in the data directory.
    Owner,
    /// A password or a token.
    Login,
}

impl Callers {
    pub(crate) fn add(&mut self, connection: ConnectionId, caller: Caller) {
        let is_owner = caller.address.is_none() && !caller.is_encrypted && caller.user.as_deref() == Some(ROOT);
        let (proof, identity) = if is_owner {
            (Proof::Owner, Identity::OWNER)
        } else {
            (Proof::Transport { looked_up: 0 }, Identity::ANONYMOUS)
        };

        self.connections.insert(connection, Connection { caller, proof, identity, token: None });
    }

    pub(crate) fn remove(&mut self, connection: ConnectionId) -> Option<Caller> {
        Some(self.connections.remove(&connection)?.caller)
    }

    pub(crate) fn get(&self, connection: ConnectionId) -> Option<&Caller> {
        Some(&self.connections.get(&connection)?.caller)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (ConnectionId, &Caller)> {
        self.connections.iter().map(|(connection, known)| (*connection, &known.caller))
    }

    /// Who is on a connection; `None` if it is closed, or the store has never had users.
    pub(crate) fn identity(&mut self, connection: ConnectionId, auth: &Auth) -> Option<Identity> {
        if auth.version() == 0 {
            return None;
        }
        Some(self.connections.get_mut(&connection)?.identity(auth))
    }

    /// Who sends a request on a connection. That is a use of its token.
    pub(crate) fn sender(&mut self, connection: ConnectionId, auth: &Auth, now: Instant) -> Identity {
        if auth.version() == 0 {
            return Identity::ANONYMOUS;
        }

        let Some(known) = self.connections.get_mut(&connection) else { return Identity::ANONYMOUS };
        if let Some(token) = &mut known.token {
            self.tokens.note_use(token, now);
        }

        known.identity(auth)
    }

    /// Whether a connection has logged in with a token that has expired since.
    pub(super) fn has_expired(&self, connection: ConnectionId, now: Instant) -> bool {
        let token = self.connections.get(&connection).and_then(|known| known.token.as_ref());
        token.is_some_and(|token| token.has_expired(now))
    }

    /// Whose rights an open watch has. As in etcd, those of etcd's clients outlast the password, though not the user.
    pub(crate) fn watcher(&mut self, connection: ConnectionId, format: WatchFormat, auth: &Auth) -> Identity {
        let identity = self.identity(connection, auth).unwrap_or_default();
        let is_of_etcd = self.is_relayed(connection) && matches!(format, WatchFormat::Relayed { .. });

        let user = self.name(connection).filter(|_| is_of_etcd).and_then(|name| auth.identity(name));
        user.filter(|user| user.user_id() == identity.user_id()).unwrap_or(identity)
    }

    /// Whether a connection is the gateway's, for a client of another protocol.
    pub(crate) fn is_relayed(&self, connection: ConnectionId) -> bool {
        self.connections.get(&connection).is_some_and(|known| known.caller.is_relayed)
    }

    /// Whether a connection is that of a native client on this machine.
    pub(super) fn is_local(&self, connection: ConnectionId) -> bool {
        let is_on_loopback = |address: SocketAddr| address.ip().to_canonical().is_loopback();
        let is_here = |caller: &Caller| caller.is_on_own_host || caller.address.is_none_or(is_on_loopback);
        self.get(connection).is_some_and(|caller| !caller.is_relayed && is_here(caller))
    }

    pub(crate) fn name(&self, connection: ConnectionId) -> Option<&str> {
        self.connections.get(&connection)?.caller.user.as_deref()
    }

    pub(crate) fn address(&self, connection: ConnectionId) -> Option<SocketAddr> {
        self.connections.get(&connection)?.caller.address
    }

    /// A client that names a user does not act as that of its certificate, even if the login fails.
    pub(super) fn begin_login(&mut self, connection: ConnectionId) {
        if let Some(known) = self.connections.get_mut(&connection).filter(|known| known.proof != Proof::Login) {
            (known.caller.user, known.proof, known.identity) = (None, Proof::Login, Identity::ANONYMOUS);
        }
    }

    pub(super) fn finish_login(
        &mut self,
        connection: ConnectionId,
        user: String,
        identity: Identity,
        token: Option<TokenInUse>,
    ) {
        if let Some(known) = self.connections.get_mut(&connection) {
            (known.caller.user, known.identity, known.token) = (Some(user), identity, token);
        }
    }

    pub(super) fn check_confidential(&self, connection: ConnectionId) -> Result<(), RequestError> {
        if self
            .connections
            .get(&connection)
            .is_some_and(|known| known.caller.is_confidential() || self.allows_plaintext)
        {
            return Ok(());
        }

        let message = "passwords are rejected on a connection that is neither encrypted nor local; connect with TLS, \
                       or start the nodes with --allow-plaintext-passwords";
        Err(rejection(RequestErrorKind::Denied, message.to_owned()))
    }

    /// Checks that the sender of a request has a right.
    pub(crate) fn check(&self, request: &PendingRequest, right: Right<'_>, auth: &Auth) -> Result<(), RequestError> {
        auth.check(request.identity, right).map_err(|denial| match self.name(request.id.connection) {
            Some(name) if request.identity == Identity::ANONYMOUS => RequestError {
                message: format!("the common name {name:?} of the client certificate is not a user; root can add it"),
                ..denied(denial)
            },
            Some(_) | None => denied(denial),
        })
    }

    /// Whether the sender of a request is a user. A client with credentials is asked for them instead of hearing no.
    pub(super) fn is_user(&self, request: &PendingRequest, auth: &Auth) -> Result<bool, RequestError> {
        let is_user = auth.check(request.identity, Right::User).is_ok();
        let has_credentials =
            self.connections.get(&request.id.connection).is_some_and(|known| known.proof == Proof::Login);
        if has_credentials && !is_user { Err(denied(Denial::Unauthenticated)) } else { Ok(is_user) }
    }
}
