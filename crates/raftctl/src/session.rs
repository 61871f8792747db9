//! The connection to the cluster, which all commands of a script or the REPL share.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use kv_client::{Client, ClientConfig, Consistency, Error, Options, Overview};

/// A client and its configuration.
#[derive(Debug)]
pub struct Session {
    client: Client,
    config: ClientConfig,
    options: Options,
    reads: Consistency,
    has_checked_redis: Arc<AtomicBool>,
}

impl Session {
    /// Creates a session. If `is_one_shot`, the cluster does not keep it after its only command.
    pub(crate) fn open(
        config: ClientConfig,
        options: Options,
        reads: Consistency,
        is_one_shot: bool,
    ) -> Result<Self, Error> {
        let mut own = options.clone();
        own.is_one_shot = is_one_shot;
        Ok(Self {
            client: Client::with_options(config.clone(), own)?.outlasting_transfers(),
            config,
            options,
            reads,
            has_checked_redis: Arc::default(),
        })
    }

    /// The client.
    pub const fn client(&self) -> &Client {
        &self.client
    }

    /// The configuration of the client.
    pub const fn config(&self) -> &ClientConfig {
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

        Client::with_options(config, self.options.clone())?.overview().await
    }

    /// The same session for a command with its own `--read`.
    pub(crate) fn with_reads(&self, reads: Consistency) -> Self {
        Self {
            client: self.client.clone(),
            config: self.config.clone(),
            options: self.options.clone(),
            reads,
            has_checked_redis: Arc::clone(&self.has_checked_redis),
        }
    }

    /// Returns true the first time, so that a script with a thousand empty results looks for Redis keys only once.
    pub(crate) fn should_check_redis(&self) -> bool {
        !self.has_checked_redis.swap(true, Ordering::Relaxed)
    }

    /// The consistency that `--read` has chosen.
    pub(crate) const fn reads(&self) -> Consistency {
        self.reads
    }
}
