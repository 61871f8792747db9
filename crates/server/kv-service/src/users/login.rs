//! Logins by password and by token.

use std::time::Duration;

use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::auth::{AuthResponse, Password, Token};
use raft_core::Instant;

use super::rights::{behind, invalid_token};
use super::tokens::Clocks;
use super::{Purpose, Rights, Users, Work, respond};
use crate::context::Context;
use crate::errors::rejection;
use crate::passwords::{self, DerivedKey};
use crate::request::PendingRequest;

/// How long a login waits for a node without a leader to find one.
const LEADERLESS_LIMIT: Duration = Duration::from_millis(500);
/// A native client sends a request only once more after a login, so a token that has just been accepted must outlast that.
const TIME_FOR_FIRST_REQUEST: Duration = Duration::from_secs(1);

/// Until when a login waits for a read index. Then it relies on this node's own state, in the other half of its time.
pub(super) fn confirmation_deadline(request: &PendingRequest, context: &Context<'_, '_>) -> Instant {
    let half = request.deadline.since(context.now) / 2;
    // A leader may be at any distance.
    let limit = if context.node.has_leader() { half } else { half.min(LEADERLESS_LIMIT) };
    context.now.after(limit)
}

impl Users {
    pub(super) fn log_in(
        &mut self,
        request: Box<PendingRequest>,
        user: String,
        password: Password,
        rights: Rights,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        self.callers.begin_login(request.id.connection);
        if context.store().is_auth_enabled() {
            return self
                .enqueue(Some(user.clone()), Work { request, password, purpose: Purpose::Login { user, rights } });
        }
        respond(&request, &self.not_enabled(context)?, context);
        Ok(())
    }

    /// Credentials are not verified while users are not enabled.
    fn not_enabled(&mut self, context: &Context<'_, '_>) -> Result<AuthResponse, RequestError> {
        if self.unapplied.exist(context.node) { Err(behind()) } else { Ok(AuthResponse::NotEnabled) }
    }

    /// Completes a login by password. The stored one may have changed while the key was derived.
    pub(super) fn verify_key(
        &mut self,
        request: &PendingRequest,
        user: String,
        key: &DerivedKey,
        rights: Rights,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let stored = context.store().auth().password(&user);
        let expires = self.callers.tokens.expiry(self.clocks(context));
        let issued = stored.and_then(|(identity, hash)| Some((identity, key.token(hash, expires)?)));
        let (identity, token) = issued.ok_or_else(|| wrong_password(rights))?;
        self.callers.finish_login(request.id.connection, user, identity, None);
        respond(request, &AuthResponse::Authenticated(token), context);
        Ok(())
    }

    pub(super) fn verify_token(
        &mut self,
        request: &PendingRequest,
        user: String,
        token: Token,
        rights: Rights,
        context: &Context<'_, '_>,
    ) -> Result<AuthResponse, RequestError> {
        self.callers.begin_login(request.id.connection);
        let stored = context.store().auth().password(&user).filter(|(_, hash)| passwords::is_genuine(&token, hash));
        let now = self.clocks(context);
        let used =
            stored.and_then(|(identity, _)| Some((identity, self.callers.tokens.begin_use(identity, &token, now)?)));

        match used {
            Some((identity, mut used)) => {
                if !self.callers.is_relayed(request.id.connection) {
                    used.keep_until(context.now.after(TIME_FOR_FIRST_REQUEST));
                }
                self.callers.finish_login(request.id.connection, user, identity, Some(used));
                Ok(AuthResponse::Authenticated(token))
            }
            None if !context.store().is_auth_enabled() => self.not_enabled(context),
            // The token may be newer than this node's users, and some clients give up for good once it is called invalid.
            None if rights == Rights::Unconfirmed && stored.is_none() => Err(behind()),
            None => Err(invalid_token()),
        }
    }

    fn clocks(&self, context: &Context<'_, '_>) -> Clocks {
        let wall = self.wall_clock.map_or(Duration::ZERO, |read| read());
        Clocks { monotonic: context.now, cluster: context.cluster_time(), wall }
    }
}

pub(super) fn wrong_password(rights: Rights) -> RequestError {
    match rights {
        Rights::Current => rejection(RequestErrorKind::Denied, "wrong user name or password".to_owned()),
        Rights::Unconfirmed => RequestError {
            message: "wrong user name or password, or this node is behind: it cannot reach a leader".to_owned(),
            ..behind()
        },
    }
}
