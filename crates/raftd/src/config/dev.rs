//! The defaults of `raftd --dev`. Every other source overrides them.

use std::ffi::OsString;
use std::path::Path;

use raftd_syntax::HostPort;

use super::source::{Origin, Value, Values};
use super::table::TABLE;

const PROTOCOLS: &str = if cfg!(feature = "redis") { "view,etcd,kv,redis" } else { "view,etcd,kv" };

pub(super) fn defaults(given: &Values, temporary_dir: &Path) -> Values {
    let mut texts: Vec<(&str, OsString)> = vec![
        (TABLE.id.name, "1".into()),
        (TABLE.data_dir.name, temporary_dir.into()),
        (TABLE.listen.name, "127.0.0.1:7001".into()),
        (TABLE.protocols.name, PROTOCOLS.into()),
        (TABLE.insecure.name, "true".into()),
        (TABLE.log_filter.name, "warn".into()),
    ];

    // A node without peers has no reason to wait for a leader.
    let needs_usual_timers =
        [TABLE.cluster, TABLE.join, TABLE.election_timeout, TABLE.heartbeat_interval, TABLE.read_lease];
    if !needs_usual_timers.iter().any(|row| given.contains_key(row.name)) {
        texts.push((TABLE.election_timeout.name, "50ms..100ms".into()));
        texts.push((TABLE.heartbeat_interval.name, "20ms".into()));
    }

    // As in a container whose port is published.
    let listen = given.get(TABLE.listen.name).and_then(|value| value.text.to_str()?.parse::<HostPort>().ok());
    if let Some(wildcard) = listen.filter(|listen| listen.is_wildcard() && listen.port() != 0) {
        texts.push((TABLE.advertise.name, wildcard.on_loopback().to_string().into()));
    }
    texts.into_iter().map(|(name, text)| (name, Value { text, origin: Origin::Default })).collect()
}
