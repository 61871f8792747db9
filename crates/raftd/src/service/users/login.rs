//! Logins by password and by token.

use std::time::Duration;

use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::auth::{AuthResponse, Password, Token};
use raft_core::Instant;

use super::admission::behind;
use super::{Purpose, Rights, Users, Work, respond};
use crate::passwords::{self, DerivedKey};
use crate::service::context::Context;
use crate::service::request::ClientRequest;
use crate::service::response::rejection;

/// How long a login waits for a read index. Then it goes by this node's own state.
const CONFIRMATION_LIMIT: Duration = Duration::from_millis(500);

pub(super) fn confirmation_deadline(request: &ClientRequest, now: Instant) -> Instant {
    now.after(CONFIRMATION_LIMIT.min(request.deadline.since(now) / 2))
}

impl Users {
    pub(super) fn log_in(
        &mut self,
        request: ClientRequest,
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
        if self.unapplied.exist(context.node) {
            return Err(behind());
        }
        respond(&request, &AuthResponse::NotEnabled, context);
        Ok(())
    }

    /// Completes a login by password. The stored one may have changed while the key was derived.
    pub(super) fn verify_key(
        &mut self,
        request: &ClientRequest,
        user: String,
        key: &DerivedKey,
        rights: Rights,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let stored = context.store().auth().password(&user);
        let issued = stored.and_then(|(identity, hash)| Some((identity, key.token(hash, context.cluster_time())?)));
        let (identity, token) = issued.ok_or_else(|| match rights {
            Rights::Current => rejection(RequestErrorKind::Denied, "wrong user name or password".to_owned()),
            Rights::Unconfirmed => RequestError {
                message: "wrong user name or password, or this node is behind: it cannot reach a leader".to_owned(),
                ..behind()
            },
        })?;
        self.callers.finish_login(request.id.connection, user, identity);
        respond(request, &AuthResponse::Authenticated(token), context);
        Ok(())
    }

    pub(super) fn verify_token(
        &mut self,
        request: &ClientRequest,
        user: String,
        token: Token,
        context: &Context<'_, '_>,
    ) -> Result<AuthResponse, RequestError> {
        self.callers.begin_login(request.id.connection);
        let stored = context.store().auth().password(&user);
        let Some((identity, _)) = stored.filter(|(_, hash)| passwords::is_valid(&token, hash, context.cluster_time()))
        else {
            let message = "the token is invalid or has expired; authenticate with the password";
            return Err(rejection(RequestErrorKind::Unauthenticated, message.to_owned()));
        };
        self.callers.finish_login(request.id.connection, user, identity);
        Ok(AuthResponse::Authenticated(token))
    }
}
