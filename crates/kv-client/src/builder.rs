//! Configuring and creating a client.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::task::TaskTracker;

use crate::call::state::ClientState;
use crate::client::{Client, Shared};
use crate::config::ClientConfig;
use crate::error::{Error, ErrorKind};
use crate::net::credentials::Credentials;
use crate::net::pool::{Opener, Pool};
use crate::net::tls::Tls;

/// The settings of a [`Client`]. Start with [`Client::builder`], and finish with [`ClientBuilder::build`].
///
/// ```
/// use std::time::Duration;
///
/// use kv_client::Client;
///
/// let client = Client::builder(["db1:7001", "db2:7001"]).timeout(Duration::from_secs(2)).build()?;
/// # Ok::<(), kv_client::Error>(())
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct ClientBuilder {
    config: ClientConfig,
    tls: Option<Tls>,
    credentials: Option<Credentials>,
    allows_plaintext_passwords: bool,
    is_one_shot: bool,
    is_relayed: bool,
    /// A server in this process that takes the place of the first endpoint.
    in_process: Option<raft_net::InProcess>,
}

impl Client {
    /// Starts to configure a client. `endpoints` are the `HOST:PORT` addresses of any nodes of one cluster.
    ///
    /// The client learns the leader's address from the nodes, so one endpoint is enough while that node is up. Local reads go to
    /// the first endpoint. If the first endpoint is a socket (`unix:PATH`), the client stays with that node.
    pub fn builder(endpoints: impl IntoIterator<Item = impl Into<String>>) -> ClientBuilder {
        ClientConfig::new(endpoints).into()
    }
}

impl From<ClientConfig> for ClientBuilder {
    fn from(config: ClientConfig) -> Self {
        Self {
            config,
            tls: None,
            credentials: None,
            allows_plaintext_passwords: false,
            is_one_shot: false,
            is_relayed: false,
            in_process: None,
        }
    }
}

impl ClientBuilder {
    /// Sets how long an operation may take, including all its retries. The default is 5 s.
    pub const fn timeout(mut self, timeout: Duration) -> Self {
        self.config.timeout = timeout;
        self
    }

    /// Encrypts all connections and verifies the servers' certificates.
    pub fn tls(mut self, tls: Tls) -> Self {
        self.tls = Some(tls);
        self
    }

    /// Sends all requests as this user. Without credentials, the user is the common name of the client's certificate, if it
    /// has one.
    pub fn credentials(mut self, credentials: Credentials) -> Self {
        self.credentials = Some(credentials);
        self
    }

    /// Sends passwords to other machines even without TLS, so that anyone who can read the network sees them. The nodes need
    /// `--allow-plaintext-passwords`.
    pub const fn allow_plaintext_passwords(mut self) -> Self {
        self.allows_plaintext_passwords = true;
        self
    }

    /// Sets a name of at most [`kv_store::MAX_PRINCIPAL_BYTES`] that is logged with each write. It grants no rights. While
    /// users are enabled, it must be empty or the name of the user.
    pub fn principal(mut self, name: impl Into<Vec<u8>>) -> Self {
        self.config.principal = name.into();
        self
    }

    /// Declares that the program writes once and exits, as a command-line tool does.
    ///
    /// The servers keep at most 100,000 sessions, each for ten minutes after its last write. A one-shot client instead opens a
    /// session for each write, which expires one second after the write's deadline. Writes are still applied exactly once.
    pub const fn one_shot(mut self) -> Self {
        self.is_one_shot = true;
        self
    }

    /// Reaches the first endpoint through memory, and stays with it. This is for `raftd`; programs get such a builder from `raftd::Server::client_builder`.
    pub fn in_process(mut self, server: raft_net::InProcess) -> Self {
        self.in_process = Some(server);
        self
    }

    /// Declares that the client acts for the clients of a gateway, and that the server knows that. For `raftd` too.
    pub const fn relayed(mut self) -> Self {
        self.is_relayed = true;
        self
    }

    /// Creates the client. It does not connect until its first operation.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] if the settings cannot work, and [`ErrorKind::Server`] if the operating system provides no
    /// random numbers.
    pub fn build(self) -> Result<Client, Error> {
        let Self { config, tls, credentials, allows_plaintext_passwords, is_one_shot, is_relayed, in_process } = self;
        let mut seed = [0; 16];
        getrandom::fill(&mut seed).map_err(|error| {
            Error::new(ErrorKind::Server, format!("cannot get random numbers from the operating system: {error}"))
        })?;
        let mut state = ClientState::new(config, is_one_shot, u128::from_ne_bytes(seed))?;
        state.is_relayed = is_relayed;
        let state = Arc::new(state);
        let mut pool = Pool::new(Opener { state: Arc::clone(&state), tls, trusts_network: allows_plaintext_passwords });
        if let Some(server) = in_process {
            let mut routing = state.routing();
            routing.is_pinned = true;
            pool.in_process = Some((routing.first(), server));
        }
        Ok(Client {
            shared: Arc::new(Shared { state, pool, credentials, clean_ups: TaskTracker::new() }),
            origin: None,
            outlasts_transfers: false,
            settles_writes: false,
            first_attempt_limit: None,
            caller_timeout: Duration::MAX,
        })
    }
}
