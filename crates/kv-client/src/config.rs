//! The configuration of a client, and its own limits.

use std::time::Duration;

use crate::error::{Error, ErrorKind};

/// Requests in flight on one connection; more wait for a slot, within their deadline.
pub const MAX_IN_FLIGHT: usize = 1_024;

/// The largest frame a client accepts: an event that names the longest key three times, with two of the largest values.
pub(crate) const MAX_FRAME_BYTES: usize = 8 << 20;

/// The most endpoints of a client.
const MAX_ENDPOINTS: usize = 64;

/// The endpoints, timeout and name of a client. [`Client::builder`](crate::Client::builder) sets them.
#[derive(Clone, Debug)]
pub struct ClientConfig {
    /// `HOST:PORT` of any nodes of one cluster. The client learns the leader from their responses. Reads with
    /// `Consistency::Local` go to the first one, unless it has no state to read. A client of `unix:PATH` stays with that node.
    pub endpoints: Vec<String>,
    /// The longest time for an operation with all its retries.
    pub timeout: Duration,
    /// The name of the client, in at most [`kv_store::MAX_PRINCIPAL_BYTES`]. It is logged with each write, and grants
    /// nothing. While users are enabled it must be empty, or the name of the user.
    pub principal: Vec<u8>,
}

impl Default for ClientConfig {
    fn default() -> Self {
        Self { endpoints: Vec::new(), timeout: Duration::from_secs(5), principal: Vec::new() }
    }
}

impl ClientConfig {
    /// A configuration with these endpoints and the default timeout of 5 s.
    #[must_use]
    pub fn new(endpoints: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self { endpoints: endpoints.into_iter().map(Into::into).collect(), ..Self::default() }
    }

    pub(crate) fn check(&self) -> Result<(), Error> {
        let invalid = |message: &str| Err(Error::new(ErrorKind::Invalid, message));
        if self.endpoints.is_empty() {
            return invalid("no endpoints given; name at least one node as HOST:PORT");
        }
        if self.endpoints.len() > MAX_ENDPOINTS {
            return invalid("more than 64 endpoints given; name a few, and the client will find the others");
        }
        if let Some(endpoint) = self.endpoints.iter().find(|endpoint| !is_address(endpoint)) {
            return invalid(&format!("the endpoint {endpoint:?} is not of the form HOST:PORT"));
        }
        if self.timeout.is_zero() {
            return invalid("the timeout must not be 0; use at least a few milliseconds");
        }
        Ok(())
    }

    /// How long an attempt to connect runs alone, after `attempts` others. Then the next endpoint is tried beside it, so this
    /// limits the cost of a dead endpoint and not the distance of a live one.
    pub(crate) fn connect_limit(&self, attempts: u32) -> Duration {
        doubled((self.timeout / 20).min(Duration::from_secs(1)), attempts / self.endpoint_count())
    }

    /// How long an attempt waits for its response, after `attempts` others were sent: a paused leader must not use up the time
    /// in which the next leader could respond. A connection adds the time for its distance.
    pub(crate) fn response_limit(&self, attempts: u32) -> Duration {
        doubled((self.timeout / 4).min(Duration::from_secs(2)), attempts)
    }

    /// With less time left than this, there is no further attempt.
    pub(crate) fn shortest_attempt(&self) -> Duration {
        (self.timeout / 20).min(Duration::from_millis(50))
    }

    pub(crate) fn endpoint_count(&self) -> u32 {
        u32::try_from(self.endpoints.len()).unwrap_or(u32::MAX).max(1)
    }
}

/// Whether `text` may name a server. Whether the host exists is known only when it is dialled.
fn is_address(text: &str) -> bool {
    let is_host = |host: &str| !host.contains(|character: char| character.is_whitespace() || "/,".contains(character));
    raft_net::socket_path(text).is_some() || raft_net::host_of(text).is_some_and(is_host)
}

fn doubled(base: Duration, times: u32) -> Duration {
    base.saturating_mul(1 << times.min(16))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trying_three_dead_endpoints_leaves_most_of_the_time() {
        let config = ClientConfig::new(["a:1", "b:1", "c:1"]);
        let round: Duration = (0..3).map(|attempts| config.connect_limit(attempts)).sum();
        assert!(round <= config.timeout / 2, "{round:?}");
        assert!(config.connect_limit(3) > config.connect_limit(2));
        assert!(config.response_limit(0) <= config.timeout / 4);
    }

    #[test]
    fn invalid_configurations_are_rejected() {
        assert!(ClientConfig::default().check().is_err());
        assert!(ClientConfig { timeout: Duration::ZERO, ..ClientConfig::new(["a:1"]) }.check().is_err());
        assert!(ClientConfig::new(vec!["a:1"; 65]).check().is_err());
        assert!(ClientConfig::new(["a:1"]).check().is_ok());
    }

    #[test]
    fn endpoints_are_host_and_port() {
        for valid in ["a:1", "10.0.0.1:7001", "[::1]:7001", "::1:7001", "[fe80::1%eth0]:7001"] {
            assert!(ClientConfig::new([valid]).check().is_ok(), "{valid}");
        }
        for malformed in ["", "a", "a:", ":1", "a:0", "a:65536", "a:http", "http://a:1", " a:1", "a:1,b:2"] {
            let error = ClientConfig::new(["a:1", malformed]).check().unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Invalid, "{malformed}");
        }
    }
}
