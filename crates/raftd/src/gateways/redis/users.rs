//! The users of Redis clients are those of the cluster, with the same roles.

use std::sync::Arc;

use bytes::Bytes;
use kv_service::REDIS_USER;
use kv_store::auth::{self, Auth, Identity, Keys};
use redis_engine::{Login, Right, Standing, User};
use redis_gateway::Caller;

use super::password::ALL_OF_REDIS;
use crate::clients::login::LoginError;
use crate::clients::{Clients, Cluster};

/// The user of a connection. Each question is answered by the present users and roles.
#[derive(Debug)]
pub(super) struct Account {
    cluster: Arc<Cluster>,
    name: Option<String>,
    /// Present after a login, and valid as long as that password. A certificate proves only the name, which is looked up each time.
    logged_in: Option<Identity>,
    needs_users: bool,
}

impl Account {
    /// The user that the caller's certificate names, or an anonymous one.
    pub(super) fn of(caller: &Caller, clients: &Clients) -> Self {
        let cluster = Arc::clone(&clients.cluster);
        Self { cluster, name: caller.user.clone(), logged_in: None, needs_users: caller.needs_users }
    }

    /// The user whose password the caller has sent, or else the error for the caller.
    pub(super) async fn log_in(caller: &Caller, login: &Login, clients: &Clients) -> Result<Self, Bytes> {
        let mut native = raft_node::Caller::at(caller.address);
        native.is_encrypted = caller.is_encrypted;
        let name = str::from_utf8(&login.user).map_err(|_| error_for(LoginError::Malformed))?;
        let identity = clients.passwords.log_in(&native, name, &login.password).await.map_err(error_for)?;
        Ok(Self { name: Some(name.to_owned()), logged_in: Some(identity), ..Self::of(caller, clients) })
    }

    fn identity(&self, auth: &Auth) -> Identity {
        self.logged_in.or_else(|| auth.identity(self.name.as_ref()?)).unwrap_or_default()
    }

    /// Whether it is `default`, with all of Redis' data. Like the user of Redis' `requirepass`, that may run every command.
    fn owns_redis(&self, auth: &Auth) -> bool {
        self.name() == REDIS_USER && {
            let identity = self.identity(auth);
            auth.may_write(identity, &ALL_OF_REDIS)
                && auth.check(identity, auth::Right::ReadKeys(&ALL_OF_REDIS)).is_ok()
        }
    }
}

impl User for Account {
    fn name(&self) -> &str {
        self.name.as_deref().unwrap_or("default")
    }

    fn standing(&self) -> Standing {
        let auth = self.cluster.auth();
        if !auth.is_enabled() {
            return if self.needs_users { Standing::Anonymous } else { Standing::Open };
        }
        match auth.check(self.identity(&auth), auth::Right::Root) {
            Ok(()) => Standing::Root,
            Err(auth::Denial::Unauthenticated) => Standing::Anonymous,
            Err(_) if self.owns_redis(&auth) => Standing::Root,
            Err(_) => Standing::Restricted,
        }
    }

    fn has(&self, right: Right<'_>) -> bool {
        let auth = self.cluster.auth();
        let identity = self.identity(&auth);
        match right {
            Right::Read(key) => auth.check(identity, auth::Right::ReadKey(key)).is_ok(),
            Right::Write(key) => auth.may_write(identity, &Keys::Key(Bytes::copy_from_slice(key))),
            Right::WritePrefix(prefix) => auth.may_write(identity, &Keys::Prefix(Bytes::copy_from_slice(prefix))),
        }
    }

    fn rights_version(&self) -> u64 {
        self.cluster.auth().version()
    }

    fn login(&self) -> Option<Vec<u8>> {
        postcard::to_vec(&(&self.name, self.logged_in?)).ok()
    }

    fn with_login(&self, login: &[u8]) -> Option<Arc<dyn User>> {
        let (name, identity) = postcard::from_bytes(login).ok()?;
        let cluster = Arc::clone(&self.cluster);
        Some(Arc::new(Self { cluster, name, logged_in: Some(identity), needs_users: self.needs_users }))
    }

    fn knows(&self, name: &[u8]) -> bool {
        str::from_utf8(name).is_ok_and(|name| self.cluster.auth().identity(name).is_some())
    }
}

fn error_for(error: LoginError) -> Bytes {
    match error {
        LoginError::Malformed | LoginError::WrongPassword => Login::WRONG_PASSWORD.into(),
        LoginError::NotConfidential => format!("ERR {error}").into(),
        LoginError::Unavailable(_) => format!("LOADING the password cannot be verified now: {error}").into(),
    }
}
