//! Users and roles.

use kv_store::Revision;
use kv_store::auth::{AuthRequest, AuthResponse, AuthStatus, Change, Directory};
use kv_store::protocol::disguise;

use crate::call::request::CallRequest;
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};

/// # Users and roles
/// Changing or listing them needs the role `root`. Without it, the error [is denied](Error::is_denied).
impl Client {
    /// Changes users or roles, exactly once. Returns the store's revision, which stays as it is. A client that changes
    /// its own password continues with the new one.
    pub async fn change_auth(&self, change: Change) -> Result<Revision, Error> {
        change.validate().map_err(|error| Error::new(ErrorKind::Invalid, error.to_string()))?;
        let (response, _) = self.call(CallRequest::change_auth(change.clone()), self.deadline()).await?;
        let revision = disguise::acknowledged_at(&response).ok_or_else(|| unexpected(&response).in_doubt(true))?;
        if let (Some(own), Some(user), Some(new)) =
            (&self.shared.credentials, change.replaces_password_of(), change.password())
        {
            own.note_password(user, new.clone());
        }
        Ok(revision)
    }

    /// All users and roles, after all changes that were acknowledged before.
    pub async fn users_and_roles(&self) -> Result<Directory, Error> {
        match self.read_auth(AuthRequest::List).await? {
            Some(AuthResponse::Directory(directory)) => Ok(directory),
            other => Err(unexpected(&other)),
        }
    }

    /// Whether users are enabled, and which one this client is. Needs no user.
    pub async fn auth_status(&self) -> Result<AuthStatus, Error> {
        match self.read_auth(AuthRequest::Status).await? {
            Some(AuthResponse::Status(status)) => Ok(status),
            other => Err(unexpected(&other)),
        }
    }

    async fn read_auth(&self, request: AuthRequest) -> Result<Option<AuthResponse>, Error> {
        let (_, payload) = self.call(CallRequest::ReadAuth(Box::new(request)), self.deadline()).await?;
        Ok(AuthResponse::from_payload(&payload))
    }
}
