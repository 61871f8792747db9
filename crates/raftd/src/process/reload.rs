//! Reloads the configuration on SIGHUP.

use tracing::{info, warn};

use crate::config::{Config, Inputs, Loaded};
use crate::exit::error_line;
use crate::logging::{self, RELOAD_TARGET};

/// Reads the configuration again, applies its log filter, and logs which other changes need a restart. Returns the new
/// configuration if it is valid.
pub(crate) fn reload_config(inputs: &Inputs, current: &Loaded) -> Option<Config> {
    let loaded = match inputs.load() {
        Ok(loaded) => loaded,
        Err(error) => {
            let error = error_line(&error);
            let reason = error.trim_start_matches("raftd: ");
            warn!(target: RELOAD_TARGET, "SIGHUP: keeping the current configuration: {reason}");
            return None;
        }
    };
    let filter = &loaded.config.settings().log_filter;
    logging::set_filter(filter);
    info!(target: RELOAD_TARGET, "SIGHUP: configuration reloaded; log filter {filter}");
    let changed = current.changed_in(&loaded);
    if !changed.is_empty() {
        warn!(target: RELOAD_TARGET, "restart the server to apply the changed settings: {}", changed.join(", "));
    }
    Some(loaded.config)
}
