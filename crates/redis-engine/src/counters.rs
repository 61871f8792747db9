//! The figures that `INFO` reports and `CONFIG RESETSTAT` clears.

use std::collections::BTreeMap;
use std::time::Duration;

/// What has happened in this epoch.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    /// On the monotonic clock.
    pub(crate) started_at: Duration,
    pub(crate) connections: u64,
    pub(crate) commands: u64,
    pub(crate) errors: u64,
    pub(crate) errors_by_code: BTreeMap<String, u64>,
    pub(crate) peak_bytes: u64,
}

impl Counters {
    pub(crate) fn note_error(&mut self, text: &[u8]) {
        /// A script can make up any number of codes.
        const MAX_CODES: usize = 128;
        self.errors += 1;
        let code: String = text
            .iter()
            .take(32)
            .take_while(|byte| byte.is_ascii_alphanumeric() || **byte == b'_')
            .map(|byte| char::from(*byte))
            .collect();
        if self.errors_by_code.len() < MAX_CODES || self.errors_by_code.contains_key(&code) {
            *self.errors_by_code.entry(code).or_default() += 1;
        }
    }
}
