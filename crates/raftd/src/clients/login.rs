//! Passwords that were checked already. The node checks each one, with its queue, its pace and its audit log. That takes
//! Argon2 tens of milliseconds, which no request should pay again.
//!
//! A gateway that makes native requests keeps the client that has logged in ([`LastLogin`]). One that checks rights itself
//! needs only the verdict ([`Passwords`]).

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hyper::header::HeaderValue;
use kv_client::{Client, Credentials};
use kv_service::AuditLine;
use kv_store::auth::{Identity, MAX_USERS, Password};
use raft_node::Caller;
use tokio::sync::OnceCell;

use super::basic_auth;
use super::cluster::Cluster;
use super::local::{LocalClientError, LocalClients};
use super::requests::Logged;
use crate::config::Config;

/// Why a caller is not logged in.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum LoginError {
    #[error("invalid Authorization; expected Basic, with user and password")]
    Malformed,
    #[error(
        "passwords are rejected on a connection that is neither encrypted nor local; use TLS, or start the nodes with --allow-plaintext-passwords"
    )]
    NotConfidential,
    #[error("wrong user or password")]
    WrongPassword,
    #[error(transparent)]
    Unavailable(#[from] LocalClientError),
}

/// The login of the last request on an HTTP connection.
#[derive(Default)]
pub(crate) struct LastLogin(Mutex<Option<Login>>);

#[derive(Clone)]
pub(crate) struct Login {
    /// Compared with each request: a proxy may send those of many users over one connection.
    authorization: Option<HeaderValue>,
    pub(crate) credentials: Option<Credentials>,
    pub(crate) client: Client,
    /// How many requests have used it.
    pub(crate) requests: u32,
}

impl Login {
    /// Whether it has a password that the node has not accepted.
    pub(crate) fn has_failed(&self) -> bool {
        self.credentials.as_ref().is_some_and(|credentials| credentials.token().is_none())
    }
}

impl LastLogin {
    /// Returns the login that was kept if it has the same `authorization`, or else a new one with a client from `connect`.
    pub(crate) fn resume(
        &self,
        authorization: Option<&HeaderValue>,
        connect: impl FnOnce(Option<Credentials>) -> Result<Client, LocalClientError>,
    ) -> Result<Login, LoginError> {
        let mut last = lock(&self.0);
        // The client of another user gives up its slot first.
        last.take_if(|login| login.authorization.as_ref() != authorization);
        if let Some(login) = last.clone() {
            return Ok(Login { requests: login.requests.saturating_add(1), ..login });
        }
        let credentials = authorization.map(credentials_in).transpose()?;
        let client = connect(credentials.clone())?;
        Ok(Login { authorization: authorization.cloned(), credentials, client, requests: 1 })
    }

    pub(crate) fn keep(&self, login: Login) {
        *lock(&self.0) = Some(login);
    }
}

fn credentials_in(header: &HeaderValue) -> Result<Credentials, LoginError> {
    let (user, password) = basic_auth::decode(header).ok_or(LoginError::Malformed)?;
    let password = Password::new(password).map_err(|_| LoginError::Malformed)?;
    Ok(Credentials::new(user, password))
}

/// The result of verifying a password, for all who have sent the same one meanwhile.
type Verification = Arc<OnceCell<Result<(), LoginError>>>;

/// Remembers right passwords across connections, since some job queues open one for each job.
pub(crate) struct Passwords {
    cluster: Arc<Cluster>,
    local: LocalClients,
    logged: Logged,
    /// `--allow-plaintext-passwords`.
    allows_plaintext: bool,
    /// By a hash with a secret key. It includes the number of the password, and so ends with that.
    verified: Mutex<BTreeMap<u64, Verification>>,
    secret: RandomState,
}

impl Passwords {
    pub(super) fn new(config: &Config, cluster: Arc<Cluster>, local: LocalClients) -> Self {
        Self {
            cluster,
            local,
            logged: Logged::of(config),
            allows_plaintext: config.network().allows_plaintext_passwords,
            verified: Mutex::default(),
            secret: RandomState::new(),
        }
    }

    /// Returns the identity of user `name`, which is valid for as long as this password.
    pub(crate) async fn verify(&self, caller: &Caller, name: &str, password: &[u8]) -> Result<Identity, LoginError> {
        self.remembered_or(caller, name, password, |credentials| self.ask_node(caller, credentials)).await
    }

    /// The same for a connection that stays logged in. That is audited even if the password was remembered.
    pub(crate) async fn log_in(&self, caller: &Caller, name: &str, password: &[u8]) -> Result<Identity, LoginError> {
        let mut has_asked_node = false;
        let ask_node = |credentials| {
            has_asked_node = true;
            self.ask_node(caller, credentials)
        };
        let result = self.remembered_or(caller, name, password, ask_node).await;
        // The node logs the logins that reach it.
        if !has_asked_node && self.logged.audit_log.is_some() {
            let error = result.as_ref().err().map(ToString::to_string);
            let result = if result.is_ok() { AuditLine::OK } else { AuditLine::REJECTED };
            let line = AuditLine { address: caller.address, result, error: error.as_deref(), ..AuditLine::default() };
            line.log(&format_args!("op=login name={name:?} by=password"));
        }
        result
    }

    async fn remembered_or<F: Future<Output = Result<(), LoginError>>>(
        &self,
        caller: &Caller,
        name: &str,
        password: &[u8],
        ask_node: impl FnOnce(Credentials) -> F,
    ) -> Result<Identity, LoginError> {
        if !caller.is_confidential() && !self.allows_plaintext {
            return Err(LoginError::NotConfidential);
        }
        let current_identity = || self.cluster.auth().password(name).map(|(identity, _)| identity);
        let identity = current_identity();
        let key = self.secret.hash_one((name, password, identity));
        let password = Password::new(password).map_err(|_| LoginError::WrongPassword)?;

        // An unknown user is verified too, so that the time does not show who exists.
        let verification = self.verification(key);
        let verdict = verification.get_or_init(|| ask_node(Credentials::new(name, password))).await;
        let unchanged = identity.filter(|_| identity == current_identity());
        let result = verdict.clone().and(unchanged.ok_or(LoginError::WrongPassword));
        if result.is_err() {
            lock(&self.verified).remove(&key);
        }
        result
    }

    fn verification(&self, key: u64) -> Verification {
        let mut verified = lock(&self.verified);
        if verified.len() > 2 * MAX_USERS {
            verified.clear();
        }
        Arc::clone(verified.entry(key).or_default())
    }

    async fn ask_node(&self, caller: &Caller, credentials: Credentials) -> Result<(), LoginError> {
        let builder = self.local.for_caller(caller, Some(credentials.clone()))?;
        let client = builder.one_shot().build().map_err(LocalClientError::from)?;
        match client.auth_status().await {
            Err(error) if !error.is_denied() => Err(LocalClientError::from(error).into()),
            Ok(_) | Err(_) => credentials.token().map(drop).ok_or(LoginError::WrongPassword),
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
