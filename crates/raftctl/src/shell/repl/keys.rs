//! Existing keys, for completion.

use std::time::Duration;

use crate::session::Options;
use kv_client::{Client, ClientConfig, Consistency, ScanRequest};
use tokio::runtime::Handle;
use tokio::task::JoinSet;

/// The time limit of a completion, beside its round trips.
const TIMEOUT: Duration = Duration::from_millis(140);
/// Enough for the first one, which connects and logs in.
const ROUND_TRIPS: u32 = 8;
/// The maximum number of keys offered.
const MAX_KEYS: u32 = 200;

/// The first keys with a prefix.
#[derive(Default)]
pub(super) struct Matches {
    pub(super) keys: Vec<Vec<u8>>,
    pub(super) has_more: bool,
}

/// Sends a local read to every endpoint and takes the first answer, which may be stale. This needs no quorum.
#[derive(Debug)]
pub(super) struct LiveKeys {
    runtime: Handle,
    clients: Vec<Client>,
    /// Stays connected to the nodes, and so knows how far away they are.
    observer: Option<Client>,
}

impl LiveKeys {
    pub(super) fn new(runtime: Handle, config: &ClientConfig, options: &Options, observer: Option<Client>) -> Self {
        let alone = |endpoint: &String| ClientConfig { endpoints: vec![endpoint.clone()], ..config.clone() };
        // The session has rejected invalid endpoints already.
        let clients =
            config.endpoints.iter().filter_map(|endpoint| options.builder(alone(endpoint)).build().ok()).collect();
        Self { runtime, clients, observer }
    }

    /// Returns the first keys that begin with `prefix`; none if no endpoint answers in time.
    pub(super) fn with_prefix(&self, prefix: &[u8]) -> Matches {
        let request = ScanRequest {
            prefix: prefix.to_vec().into(),
            from: None,
            limit: MAX_KEYS,
            keys_only: true,
            consistency: Consistency::Local,
            revision: None,
        };
        self.runtime.block_on(async {
            let mut asked = JoinSet::new();
            for client in self.clients.clone() {
                let request = request.clone();
                asked.spawn(async move { client.scan(request).await });
            }
            let first = async {
                while let Some(answer) = asked.join_next().await {
                    if let Ok(Ok(page)) = answer {
                        let keys = page.items.into_iter().map(|item| item.key.into()).collect();
                        return Matches { keys, has_more: page.next.is_some() };
                    }
                }
                Matches::default()
            };
            let round_trip = self.observer.as_ref().and_then(Client::round_trip).unwrap_or_default();
            tokio::time::timeout(TIMEOUT + ROUND_TRIPS * round_trip, first).await.unwrap_or_default()
        })
    }
}
