//! The users of Redis clients are those of the cluster, with the same roles.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;

use bytes::Bytes;
use kv_client::Credentials;
use kv_store::auth::{self, Auth, Identity, Keys, MAX_USERS, Password};
use redis_engine::{Login, Right, Standing, User};
use redis_gateway::Caller;
use tokio::sync::OnceCell;

use super::follow::Published;
use crate::net::LocalClients;

const WRONG_PASSWORD: Bytes = Bytes::from_static(Login::WRONG_PASSWORD.as_bytes());

/// The user of a connection. Each question is answered by the present users and roles.
#[derive(Debug)]
struct Account {
    published: Arc<Published>,
    name: Option<String>,
    /// Present after a login, and valid as long as that password. A certificate proves only the name, which is looked up each time.
    logged_in: Option<Identity>,
    needs_users: bool,
}

impl Account {
    fn identity(&self, auth: &Auth) -> Identity {
        self.logged_in.or_else(|| auth.identity(self.name.as_ref()?)).unwrap_or_default()
    }
}

impl User for Account {
    fn name(&self) -> &str {
        self.name.as_deref().unwrap_or("default")
    }

    fn standing(&self) -> Standing {
        let auth = self.published.auth();
        if !auth.is_enabled() {
            return if self.needs_users { Standing::Anonymous } else { Standing::Open };
        }
        match auth.check(self.identity(&auth), auth::Right::Root) {
            Ok(()) => Standing::Root,
            Err(auth::Denial::Unauthenticated) => Standing::Anonymous,
            Err(_) => Standing::Restricted,
        }
    }

    fn has(&self, right: Right<'_>) -> bool {
        let auth = self.published.auth();
        let identity = self.identity(&auth);
        match right {
            Right::Read(key) => auth.check(identity, auth::Right::ReadKey(key)).is_ok(),
            Right::Write(key) => auth.may_write(identity, &Keys::Key(Bytes::copy_from_slice(key))),
            Right::WritePrefix(prefix) => auth.may_write(identity, &Keys::Prefix(Bytes::copy_from_slice(prefix))),
        }
    }

    fn knows(&self, name: &[u8]) -> bool {
        str::from_utf8(name).is_ok_and(|name| self.published.auth().identity(name).is_some())
    }
}

/// The result of verifying a password, for all who have sent the same one meanwhile.
type Verification = Arc<OnceCell<Result<(), Bytes>>>;

pub(super) struct Users {
    published: Arc<Published>,
    local_clients: LocalClients,
    /// Some queues open a connection for each job, and Argon2 would limit them to a few dozen jobs per second. So right passwords
    /// are remembered, by a hash with a secret key. It includes the number of the password, and so ends with that.
    verified: RefCell<BTreeMap<u64, Verification>>,
    secret: RandomState,
}

impl Users {
    pub(super) fn new(local_clients: LocalClients, published: Arc<Published>) -> Self {
        Self { published, local_clients, verified: RefCell::default(), secret: RandomState::new() }
    }

    fn account(&self, caller: &Caller, name: Option<String>, logged_in: Option<Identity>) -> Arc<dyn User> {
        Arc::new(Account { published: Arc::clone(&self.published), name, logged_in, needs_users: caller.needs_users })
    }

    /// The user that the caller's certificate names, or an anonymous one.
    pub(super) fn of(&self, caller: &Caller) -> Arc<dyn User> {
        self.account(caller, caller.user.clone(), None)
    }

    pub(super) async fn log_in(&self, caller: &Caller, login: &Login) -> Result<Arc<dyn User>, Bytes> {
        let mut native = raft_node::Caller::at(caller.address);
        native.is_encrypted = caller.is_encrypted;
        if !native.is_confidential() {
            return Err(
                "ERR passwords are rejected on a connection that is neither encrypted nor local; use TLS".into()
            );
        }
        let name = str::from_utf8(&login.user).map_err(|_| WRONG_PASSWORD)?;
        let password = Password::new(login.password.to_vec()).map_err(|_| WRONG_PASSWORD)?;
        let identity_now = || self.published.auth().password(name).map(|(identity, _)| identity);
        let identity = identity_now();
        let key = self.secret.hash_one((name, &login.password, identity));
        let verification = self.verification(key);
        // An unknown user is verified too, so that the time does not show who exists.
        let result = verification.get_or_init(|| self.verify(&native, Credentials::new(name, password))).await.clone();
        let result = result.and_then(|()| identity.filter(|_| identity == identity_now()).ok_or(WRONG_PASSWORD));
        let identity = result.inspect_err(|_| drop(self.verified.borrow_mut().remove(&key)))?;
        Ok(self.account(caller, Some(name.to_owned()), Some(identity)))
    }

    fn verification(&self, key: u64) -> Verification {
        let mut verified = self.verified.borrow_mut();
        if verified.len() > 2 * MAX_USERS {
            verified.clear();
        }
        Arc::clone(verified.entry(key).or_default())
    }

    /// Logs in as a native client, so that the same queue, pace and audit log apply.
    async fn verify(&self, caller: &raft_node::Caller, credentials: Credentials) -> Result<(), Bytes> {
        let busy = |reason: String| Bytes::from(format!("LOADING the password cannot be verified now: {reason}"));
        let client = self.local_clients.for_caller(caller, Some(credentials.clone()), true);
        match client.map_err(|error| busy(error.to_string()))?.auth_status().await {
            Err(error) if !error.is_denied() => Err(busy(error.to_string())),
            Ok(_) | Err(_) => credentials.token().map(drop).ok_or(WRONG_PASSWORD),
        }
    }
}
