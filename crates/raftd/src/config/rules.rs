//! The rules that involve several settings. What makes one setting valid in isolation is in its row of the table.

use raftd_syntax::Problem;

use super::error::ConfigError;
use super::reader::Reader;
use super::row::{Presence, Row};
use super::table::{ROWS, Settings, TABLE};

/// The headers of envelope, request and record, rounded up.
const REQUEST_OVERHEAD_BYTES: u64 = 1 << 10;

/// A setting whose value is rejected, and the reason.
type Violation = (&'static Row, Problem);

/// Checks which settings are present, before any value is parsed.
pub(super) fn check_presence(reader: &Reader<'_>) -> Result<(), ConfigError> {
    let (present, absent): (Vec<&Row>, Vec<&Row>) = ROWS.iter().partition(|row| reader.is_set(row.name));
    let missing: Vec<&Row> = absent.into_iter().filter(|row| row.presence == Presence::Required).collect();
    if !missing.is_empty() {
        return Err(ConfigError::missing(missing));
    }
    if reader.is_set(TABLE.cluster.name) && reader.is_set(TABLE.join.name) {
        return Err(ConfigError::ClusterAndJoin);
    }
    for row in present {
        if let Some(needed) = row.needs.iter().find(|needed| !reader.is_set(needed)) {
            return Err(ConfigError::invalid(reader, row, Problem::Needs(needed)));
        }
    }
    Ok(())
}

/// Checks that the values fit together.
pub(super) fn check_values(settings: &Settings, reader: &Reader<'_>) -> Result<(), ConfigError> {
    let rules = [
        check_heartbeat,
        check_lease_reads,
        check_redis_password,
        check_client_certificates,
        check_members,
        check_advertised,
        check_request_size,
    ];
    rules
        .iter()
        .try_for_each(|rule| rule(settings))
        .map_err(|(row, problem)| ConfigError::invalid(reader, row, problem))
}

fn check_heartbeat(settings: &Settings) -> Result<(), Violation> {
    let election_min = settings.election_timeout.min;
    if settings.heartbeat_interval * 2 >= election_min {
        let election_min_half_ms = election_min.as_millis().div_ceil(2);
        return Err((&TABLE.heartbeat_interval, Problem::HeartbeatTooSlow { election_min, election_min_half_ms }));
    }
    Ok(())
}

fn check_lease_reads(settings: &Settings) -> Result<(), Violation> {
    if settings.redis_lease_reads == Some(true) && settings.read_lease.is_zero() {
        return Err((&TABLE.redis_lease_reads, Problem::Needs(TABLE.read_lease.name)));
    }
    Ok(())
}

fn check_redis_password(settings: &Settings) -> Result<(), Violation> {
    if settings.redis_password.is_some() && settings.redis_password_file.is_some() {
        return Err((&TABLE.redis_password, Problem::Expected("either this or --redis-password-file, not both")));
    }
    Ok(())
}

fn check_client_certificates(settings: &Settings) -> Result<(), Violation> {
    if settings.client_cert_auth == Some(true) && settings.trusted_ca_file.is_none() {
        return Err((&TABLE.client_cert_auth, Problem::Needs(TABLE.trusted_ca_file.name)));
    }
    Ok(())
}

fn check_members(settings: &Settings) -> Result<(), Violation> {
    let id = settings.id;
    // A node that was added later need not be in the list, because its data directory names the members.
    if settings.cluster.is_some() && settings.own_cluster_address().is_none() && !settings.data_dir.exists() {
        return Err((&TABLE.cluster, Problem::SelfNotInCluster { id }));
    }
    if settings.dial.contains_key(&id) {
        return Err((&TABLE.dial, Problem::DialsItself { id }));
    }
    Ok(())
}

/// Checks that peers and clients learn an address that they can connect to.
fn check_advertised(settings: &Settings) -> Result<(), Violation> {
    if !settings.join.is_empty() && settings.listen_for_peers().is_wildcard() && settings.advertise_peer.is_none() {
        return Err((&TABLE.join, Problem::AdvertisePeerMissing));
    }
    // With one socket for both, clients can use the address that peers use.
    let shares_peer_address = settings.peer_listen.is_none() && settings.own_cluster_address().is_some();
    if settings.listen.is_wildcard() && settings.advertise.is_none() && !shares_peer_address {
        return Err((&TABLE.listen, Problem::AdvertiseMissing));
    }
    Ok(())
}

fn check_request_size(settings: &Settings) -> Result<(), Violation> {
    let needed_bytes = settings.max_key_bytes + settings.max_value_bytes + REQUEST_OVERHEAD_BYTES;
    if settings.max_request_bytes < needed_bytes {
        return Err((&TABLE.max_request_bytes, Problem::RequestBelowValue { needed_bytes }));
    }
    Ok(())
}
