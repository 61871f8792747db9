//! The connection to the cluster, which all commands of a script or the REPL share.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use kv_client::internal::Overview;
use kv_client::{Client, ClientBuilder, ClientConfig, Consistency, Credentials, Error, Tls};

/// How every client of a session encrypts and logs in.
#[derive(Clone, Debug, Default)]
pub(crate) struct Options {
    pub(crate) tls: Option<Tls>,
    pub(crate) credentials: Option<Credentials>,
    pub(crate) allows_plaintext_passwords: bool,
}

impl Options {
    pub(crate) fn builder(&self, config: ClientConfig) -> ClientBuilder {
        let builder = self.tls.iter().cloned().fold(config.into(), ClientBuilder::tls);
        let builder = self.credentials.iter().cloned().fold(builder, ClientBuilder::credentials);

        if self.allows_plaintext_passwords { builder.allow_plaintext_passwords() } else { builder }
    }
}

/// A client and its configuration.
#[derive(Debug)]
pub(crate) struct Session {
    client: Client,
    config: ClientConfig,
    options: Options,
    reads: Consistency,
    has_checked_redis: Arc<AtomicBool>,
    has_checked_catch_up: Arc<AtomicBool>,
}

impl Session {
    /// Creates a session. If `is_one_shot`, the cluster does not keep it after its only command.
    pub(crate) fn open(
        config: ClientConfig,
        options: Options,
        reads: Consistency,
        is_one_shot: bool,
    ) -> Result<Self, Error> {
        let builder = options.builder(config.clone());
        let builder = if is_one_shot { builder.one_shot() } else { builder };

        Ok(Self {
            client: builder.build()?.outlasting_transfers(),
            config,
            options,
            reads,
            has_checked_redis: Arc::default(),
            has_checked_catch_up: Arc::default(),
        })
    }

    /// The client.
    pub(crate) const fn client(&self) -> &Client {
        &self.client
    }

    /// The configuration of the client.
    pub(crate) const fn config(&self) -> &ClientConfig {
        &self.config
    }

    /// The certificates and credentials for further clients.
    pub(crate) const fn options(&self) -> &Options {
        &self.options
    }

    /// Asks all nodes for their status, without affecting the routing of commands. It also asks the leader that the commands
    /// use, which may have outlived all endpoints.
    pub(crate) async fn survey(&self, timeout: Duration) -> Result<Overview, Error> {
        let mut config = ClientConfig { timeout, ..self.config.clone() };
        let in_use = self.client.address().to_string();
        if !config.endpoints.contains(&in_use) {
            config.endpoints.push(in_use);
        }

        self.options.builder(config).build()?.overview().await
    }

    /// The same session for a command with its own `--read`.
    pub(crate) fn with_reads(&self, reads: Consistency) -> Self {
        Self {
            client: self.client.clone(),
            config: self.config.clone(),
            options: self.options.clone(),
            reads,
            has_checked_redis: Arc::clone(&self.has_checked_redis),
            has_checked_catch_up: Arc::clone(&self.has_checked_catch_up),
        }
    }

    /// Returns true the first time, so that a script with a thousand empty results looks for Redis keys only once.
    pub(crate) fn should_check_redis(&self) -> bool {
        !self.has_checked_redis.swap(true, Ordering::Relaxed)
    }

    /// Says what a local read lacks if its node has restarted without a leader. It asks only the first time.
    pub(crate) async fn lack_of_local_reads(&self) -> Option<String> {
        if self.reads != Consistency::Local || self.has_checked_catch_up.swap(true, Ordering::Relaxed) {
            return None;
        }

        let own_data = self.client.node_details().await?.own_data?;
        let later_entries = own_data.later_entries.filter(|entries| *entries > 0)?;
        Some(format!(
            "this node has not caught up since its start, so this lacks the last {later_entries} entries of its log; `status` \
             says what it waits for, and `raftd recover` gets those entries from its data directory"
        ))
    }

    /// The consistency that `--read` has chosen.
    pub(crate) const fn reads(&self) -> Consistency {
        self.reads
    }
}
