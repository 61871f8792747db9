//! What `raftd --dev` adds to the process: a temporary directory, a later `ready` line, and hints for a new user.

use std::path::{Path, PathBuf};
use std::time::Duration;

use kv_service::{ClientService, KvMachine};
use raft_node::{Handle, StateMachine};

use crate::config::Config;
use crate::exit::RunError;

const LEVEL_CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// The name of a directory, which is removed at the end. The node creates it only if it has no other, so that `--data-dir` works
/// where nothing else is writable.
pub(super) struct TemporaryDir(PathBuf);

impl TemporaryDir {
    pub(super) fn choose() -> Result<Self, RunError> {
        let random =
            getrandom::u64().map_err(|error| RunError::failed(format!("cannot get random numbers: {error}")))?;
        Ok(Self(std::env::temp_dir().join(format!("raftd-dev-{random:016x}"))))
    }

    pub(super) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for TemporaryDir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// Waits for the feature level that all protocols need, so that a test can send any request after the `ready` line. Returns
/// `None` if the node ends before.
pub(super) async fn wait_for_all_features(node: Handle<KvMachine, ClientService>) -> Option<()> {
    loop {
        let has_all = node.with_service(|_, replica| {
            let levels = replica.machine().feature_levels();
            let highest = levels.supported.min(levels.raise_to.unwrap_or(u32::MAX));
            replica.leader().is_some() && replica.feature_level() >= highest
        });
        if has_all.await? {
            return Some(());
        }
        tokio::time::sleep(LEVEL_CHECK_INTERVAL).await;
    }
}

/// Says what to try next.
pub(super) fn hints(config: &Config, bound_port: u16, temporary_dir: &Path) -> String {
    let address = config.client_address(bound_port);
    let host = address.host();
    let port = address.port();
    let data_dir = config.data_dir().display();
    let fate = if config.data_dir() == temporary_dir { "deletes" } else { "keeps" };
    format!(
        "
This is one node, for development. In another terminal, try:

  raftctl --endpoints {address} set color green
  etcdctl --endpoints {address} get color
  redis-cli -h {host} -p {port} INCR visits

Watch it at http://{address}/
Ctrl-C stops it, and {fate} its data in {data_dir}.
"
    )
}
