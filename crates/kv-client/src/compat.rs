//! The older ways to configure a client, to write a transaction and to watch. They keep working, as conversions to the code
//! that serves the current ways. No other module imports this one.
//!
//! | older | current |
//! |---|---|
//! | [`Client::connect`], [`Client::connect_one_shot`], [`Client::with_options`] | [`Client::builder`] |
//! | [`Client::transact`] | [`Client::txn`] |
//! | [`Client::watch`] | [`Client::watch_keys`] |

use bytes::Bytes;
use kv_store::api::{WatchEvent, WatchTarget};
use kv_store::{OperationResult, Revision, Transaction};

use crate::api::WriteResponse;
use crate::api::kv::GetResponse;
use crate::builder::ClientBuilder;
use crate::client::Client;
use crate::config::ClientConfig;
use crate::error::Error;
use crate::net::credentials::Credentials;
use crate::net::tls::Tls;
use crate::watch::resume::{Delivery, ResumingWatch};
use crate::watch::transport::V1;

// --- configuration -----------------------------------------------------------------------------------------------

/// The settings of [`Client::with_options`]. New code uses [`Client::builder`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// See [`ClientBuilder::tls`].
    pub tls: Option<Tls>,
    /// See [`ClientBuilder::credentials`].
    pub credentials: Option<Credentials>,
    /// See [`ClientBuilder::one_shot`].
    pub is_one_shot: bool,
    /// A server in this process that takes the place of the first endpoint. The client stays with it.
    pub in_process: Option<raft_net::InProcess>,
    /// See [`ClientBuilder::allow_plaintext_passwords`].
    #[doc(hidden)]
    pub allows_plaintext_passwords: bool,
}

/// # Older ways to create a client
/// These fail for the same reasons as [`ClientBuilder::build`].
impl Client {
    /// Creates a client without TLS or credentials. New code uses [`Client::builder`].
    pub fn connect(config: ClientConfig) -> Result<Self, Error> {
        Self::with_options(config, Options::default())
    }

    /// Creates a client for a program that writes once and exits. New code uses [`ClientBuilder::one_shot`].
    pub fn connect_one_shot(config: ClientConfig) -> Result<Self, Error> {
        Self::with_options(config, Options { is_one_shot: true, ..Options::default() })
    }

    /// Creates a client with TLS and other options. New code uses [`Client::builder`].
    pub fn with_options(config: ClientConfig, options: Options) -> Result<Self, Error> {
        let Options { tls, credentials, is_one_shot, in_process, allows_plaintext_passwords } = options;
        ClientBuilder {
            config,
            tls,
            credentials,
            allows_plaintext_passwords,
            is_one_shot,
            is_relayed: false,
            in_process,
        }
        .build()
    }
}

// --- transactions ------------------------------------------------------------------------------------------------

/// The result of [`Client::transact`]. That of [`Client::txn`] is a [`TxnResponse`](crate::TxnResponse).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionResponse {
    /// Whether all comparisons held, so that `then` ran instead of `otherwise`.
    pub succeeded: bool,
    /// The results of the operations that ran, in order.
    pub results: Vec<OperationResult>,
}

/// # The older way to write a transaction
impl Client {
    /// Runs a transaction in the form of release 0.1.0. New code uses [`Client::txn`], unless the transaction has to read keys
    /// from servers of that release.
    ///
    /// # Errors
    /// [`TooLarge`](crate::ErrorKind::TooLarge) if a list has more than 128 entries, a value has more than 1 MiB, or the
    /// transaction reads more than 1 MiB.
    pub async fn transact(&self, transaction: Transaction) -> Result<WriteResponse<TransactionResponse>, Error> {
        let WriteResponse { result: (succeeded, results), revision } = self.send_v1_txn(transaction).await?;
        Ok(WriteResponse { result: TransactionResponse { succeeded, results }, revision })
    }
}

// --- watches -----------------------------------------------------------------------------------------------------

/// What [`Client::watch`] watches. New code uses [`KeysWatchRequest`](crate::KeysWatchRequest).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchRequest {
    /// The key or the prefix to watch.
    pub target: WatchTarget,
    /// The first revision to deliver. With `None`, the watch starts after every write that has been acknowledged.
    pub from: Option<Revision>,
    /// Whether each event includes the key's previous value.
    pub previous: bool,
}

impl WatchRequest {
    /// Watches `key` from now on.
    #[must_use]
    pub fn key(key: impl Into<Bytes>) -> Self {
        Self { target: WatchTarget::Key(key.into()), from: None, previous: false }
    }

    /// Watches the keys that start with `prefix` from now on.
    #[must_use]
    pub fn prefix(prefix: impl Into<Bytes>) -> Self {
        Self { target: WatchTarget::Prefix(prefix.into()), from: None, previous: false }
    }

    /// Starts with the changes of `revision`.
    #[must_use]
    pub fn starting_at(self, revision: Revision) -> Self {
        Self { from: Some(revision), ..self }
    }

    /// Includes the key's previous value in each event.
    #[must_use]
    pub fn with_previous(self) -> Self {
        Self { previous: true, ..self }
    }
}

/// What a [`Watch`] delivers: a [`KeysNotice`](crate::KeysNotice) without the key's metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// A key was set or deleted.
    Event(WatchEvent),
    /// Every change up to this revision has been delivered.
    Progress(Revision),
}

/// A watch that [`Client::watch`] has started. Dropping it cancels it. New code uses [`KeysWatch`](crate::KeysWatch).
#[derive(Debug)]
pub struct Watch(ResumingWatch<V1>);

/// # The older way to watch
impl Client {
    /// Watches a key or a prefix, with events that carry values but no metadata. New code uses [`Client::watch_keys`], unless it
    /// has to work with servers of release 0.1.0.
    ///
    /// # Errors
    /// As [`Client::watch_keys`].
    pub async fn watch(&self, request: WatchRequest) -> Result<Watch, Error> {
        let WatchRequest { target, from, previous } = request;
        ResumingWatch::start(self, V1 { target, previous }, from).await.map(Watch)
    }
}

impl Watch {
    /// See [`KeysWatch::began_at`](crate::KeysWatch::began_at).
    #[must_use]
    pub const fn began_at(&self) -> Revision {
        self.0.began_at()
    }

    /// See [`KeysWatch::resume`](crate::KeysWatch::resume).
    #[must_use]
    pub const fn resume(&self) -> Revision {
        self.0.next_revision()
    }

    /// Waits for the next notice. This is cancel safe: dropping the future loses no event.
    ///
    /// # Errors
    /// As [`KeysWatch::next`](crate::KeysWatch::next).
    pub async fn next(&mut self) -> Result<Notice, Error> {
        Ok(match self.0.next().await? {
            Delivery::Event(event) => Notice::Event(event),
            Delivery::Progress(revision) => Notice::Progress(revision),
        })
    }
}

// --- former names ------------------------------------------------------------------------------------------------

/// The former name of [`GetResponse`].
#[deprecated(note = "renamed to `GetResponse`")]
pub type Got = GetResponse;

/// The former name of [`WriteResponse`].
#[deprecated(note = "renamed to `WriteResponse`")]
pub type Written<T> = WriteResponse<T>;

/// The former name of [`TransactionResponse`].
#[deprecated(note = "renamed to `TransactionResponse`")]
pub type Transacted = TransactionResponse;
