//! The table of settings. A setting is one row, from which its flag, its variable, its key in the file, its validation,
//! and its lines in `--help` and `--check-config` all follow:
//!
//! ```text
//! /// The help text
//! field: Type = "name", SYNTAX [in RANGE], Required | Optional | Default("value") [, needs ["other", ..]] [, variable "NAME"];
//! ```
//!
//! To add a setting, append a row, use its field of [`Settings`], list its flag in `sections.rs`, and describe it in
//! `docs/reference/settings.md`, where `manual.rs` fills in its default and range. The order of the rows is that of
//! `--check-config`. `syntax.rs` defines the syntaxes, and `rules.rs` has the rules that involve the values of several settings.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use ipnet::IpNet;
use kv_store::auth::Password;
use kv_store::protocol::MAX_LARGE_OP_PARTS;
use kv_store::{MAX_KEY_BYTES, MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES};
use raft_core::NodeId;
use raft_storage::MAX_ENTRY_BYTES;
use raftd_syntax::HostPort;

use super::log::{LogFilter, LogFormat};
use super::reader::{Invalid, Reader};
use super::row::{Presence, Row, settings};
use super::source::{Origin, Value, Values};
use super::syntax::{self, TIMER_RANGE, TimeoutRange};
use super::tls_mode::TlsMode;

const KIB: u64 = 1 << 10;
const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;
const PIB: u64 = 1 << 50;

settings! {
    /// Node ID, starting at 1
    id: NodeId = "id", NODE_ID, Required;
    /// Directory for the log and the hard state; created if missing
    data_dir: PathBuf = "data-dir", DIRECTORY, Required;
    /// Address to listen on for clients and peers; port 0 picks a free one
    listen: HostPort = "listen", LISTEN_ADDRESS, Required;
    /// Separate address to listen on for peers
    peer_listen: Option<HostPort> = "peer-listen", LISTEN_ADDRESS, Optional;
    /// Address advertised to clients, by default the listen address
    advertise: Option<HostPort> = "advertise", DESTINATION, Optional;
    /// Address advertised to peers, by default the one in --cluster
    advertise_peer: Option<HostPort> = "advertise-peer", DESTINATION, Optional;
    /// Members of a new cluster and their peer addresses, the same on each node
    cluster: Option<BTreeMap<NodeId, HostPort>> = "cluster", MEMBERS, Optional;
    /// Peer addresses of an existing cluster to join; see also raftctl member add
    join: Vec<HostPort> = "join", DESTINATIONS, Optional;
    /// Address to dial for a peer, if not its advertised one (NAT, proxies); repeatable
    dial: BTreeMap<NodeId, HostPort> = "dial", NODE_ADDRESSES, Optional;

    /// Range of election timeouts
    // The default is the dissertation's range for a local network (§9.3).
    election_timeout: TimeoutRange = "election-timeout", TIMEOUT_RANGE, Default("150ms..300ms");
    /// Heartbeat interval, less than half the minimum election timeout
    // By default, five heartbeats fit into the shortest election timeout.
    heartbeat_interval: Duration = "heartbeat-interval", DURATION in TIMER_RANGE, Default("30ms");
    /// Duration of read leases while this node is the leader; 0ms turns them off
    // Leases are off by default because nothing else trusts clocks. A new leader may have to wait for a whole lease.
    read_lease: Duration = "read-lease", DURATION in Duration::ZERO..=Duration::from_secs(10), Default("0ms");

    /// Log growth that triggers a snapshot and log compaction
    // A log of the default size is replayed in a second or less.
    snapshot_threshold: u64 = "snapshot-threshold", SIZE in 1..=PIB, Default("64MiB");
    /// Size of new log files
    // The maximum is low because writes wait while a new segment is allocated.
    segment_size: u64 = "segment-size", SIZE in 4 * KIB..=GIB, Default("64MiB");
    /// Maximum size of the change history, by default a share of --memory; the leader's value applies
    history_bytes: Option<u64> = "history-bytes", SIZE in 0..=PIB, Optional;
    /// Maximum size of keys and values, 0 for unlimited, by default a share of --memory; the leader's value applies
    quota_bytes: Option<u64> = "quota-bytes", SIZE in 0..=PIB, Optional;

    /// Format of log lines on standard error
    log_format: LogFormat = "log-format", LOG_FORMAT, Default("pretty");

    /// Largest key
    max_key_bytes: u64 = "max-key-bytes", SIZE in 1..=MAX_KEY_BYTES as u64, Default("4KiB");
    /// Largest value; the default also allows 1.5MiB from feature level 3 on
    max_value_bytes: u64 = "max-value-bytes", SIZE in 1..=MAX_VALUE_BYTES as u64, Default("1MiB");
    /// Largest client request
    // A request becomes one entry of the log.
    max_request_bytes: u64 = "max-request-bytes", SIZE in KIB..=MAX_ENTRY_BYTES as u64, Default("2MiB");
    /// Maximum operations in one list of a transaction
    max_transaction_operations: u64 =
        "max-transaction-operations", NUMBER in 1..=MAX_TRANSACTION_OPERATIONS as u64, Default("128");
    /// Maximum client connections
    max_connections: u64 = "max-connections", NUMBER in 1..=1_000_000, Default("8192");
    /// Maximum in-flight requests per connection
    max_requests_in_flight: u64 = "max-requests-in-flight", NUMBER in 1..=1_000_000, Default("1024");
    /// Handshake timeout
    handshake_timeout: Duration = "handshake-timeout", DURATION in TIMER_RANGE, Default("5s");

    /// Which events are logged
    log_filter: LogFilter = "log-filter", LOG_FILTER, Default("info"), variable "RUST_LOG";
    /// Highest feature level allowed for the cluster, to keep a downgrade possible
    max_feature_level: Option<u32> = "max-feature-level", FEATURE_LEVEL, Optional;
    /// Maximum age of the change history, 0 for unlimited; the leader's value applies
    history_age: Duration = "history-age", AGE, Default("24h");
    /// Size of the compacted log that stays on the disk, so that `raftd archive run` can catch up
    keep_log: u64 = "keep-log", SIZE in 0..=PIB, Default("0");
    /// Memory that the process may use, by default the limit of its cgroup or the machine's memory
    memory: Option<u64> = "memory", SIZE in 64 * MIB..=PIB, Optional;

    /// Enable users when the cluster forms, with this password for root
    initial_root_password_file: Option<PathBuf> = "initial-root-password-file", FILE, Optional;
    /// Log every change and login with its user
    audit_log: bool = "audit-log", SWITCH, Optional;

    /// Certificate presented to clients (PEM); turns TLS on for them
    cert_file: Option<PathBuf> = "cert-file", FILE, Optional, needs ["key-file"];
    /// Private key of --cert-file
    key_file: Option<PathBuf> = "key-file", FILE, Optional, needs ["cert-file"];
    /// CAs that issue the certificates of clients
    trusted_ca_file: Option<PathBuf> = "trusted-ca-file", FILE, Optional, needs ["cert-file"];
    /// Require a certificate from each client; the default with --trusted-ca-file
    client_cert_auth: Option<bool> = "client-cert-auth", SWITCH, Optional;
    /// For a migration: accept both TLS and plaintext; by default TLS is required
    client_tls: Option<TlsMode> = "client-tls", CLIENT_TLS_MODE, Optional, needs ["cert-file"];

    /// Certificate presented to peers (PEM); turns mutual TLS on between servers
    peer_cert_file: Option<PathBuf> = "peer-cert-file", FILE, Optional, needs ["peer-key-file", "peer-trusted-ca-file"];
    /// Private key of --peer-cert-file
    peer_key_file: Option<PathBuf> = "peer-key-file", FILE, Optional, needs ["peer-cert-file"];
    /// CAs that issue the certificates of peers
    peer_trusted_ca_file: Option<PathBuf> = "peer-trusted-ca-file", FILE, Optional, needs ["peer-cert-file"];
    /// A peer's certificate must carry one of these names; required if clients share the CA
    peer_cert_allowed_name: Vec<String> = "peer-cert-allowed-name", NAMES, Optional, needs ["peer-cert-file"];
    /// For a migration: accept both TLS and plaintext, or also dial with TLS; by default TLS is required
    peer_tls: Option<TlsMode> = "peer-tls", PEER_TLS_MODE, Optional, needs ["peer-cert-file"];

    /// Additional address for probes and metrics, on which TLS is optional
    http_listen: Option<HostPort> = "http-listen", FIXED_LISTEN_ADDRESS, Optional;
    /// What the port serves besides native clients, probes and metrics: view, etcd, kv, redis, or none
    protocols: Option<Vec<&'static str>> = "protocols", PROTOCOLS, Optional;
    /// Host names that HTTP requests may use besides the advertised ones; * for any
    allowed_hosts: Vec<String> = "allowed-hosts", HOST_NAMES, Optional;
    /// Addresses or networks of load balancers that send the PROXY protocol
    trusted_proxies: Vec<IpNet> = "trusted-proxies", NETWORKS, Optional;

    /// Further addresses to listen on for clients
    also_listen: Vec<HostPort> = "also-listen", FIXED_LISTEN_ADDRESSES, Optional;
    /// Cipher suites allowed for TLS 1.2, by default all; none allows only TLS 1.3
    tls12_ciphers: Option<Vec<&'static str>> = "tls12-ciphers", TLS12_CIPHERS, Optional;
    /// Start even if clients and peers share a CA and peers may have any name, so that any client can act as a peer
    allow_shared_ca: bool = "allow-shared-ca", SWITCH, Optional;

    /// Preference for this node as the leader, by default 1; with 0 it leads only while no other voter can
    leader_priority: Option<u64> = "leader-priority", NUMBER in 0..=u64::from(u8::MAX), Optional;

    /// Name under which the etcd API lists this member
    etcd_name: Option<String> = "etcd-name", MEMBER_NAME, Optional;
    /// URLs for clients that the etcd API lists for this member, by default its advertised address
    etcd_client_urls: Vec<String> = "etcd-client-urls", URLS, Optional, needs ["etcd-name"];
    /// URLs for peers that the etcd API lists for this member until they are updated there
    etcd_peer_urls: Vec<String> = "etcd-peer-urls", URLS, Optional, needs ["etcd-name"];
    /// Also serve the metrics that etcd's dashboard and alerts use
    etcd_metrics: bool = "etcd-metrics", SWITCH, Optional;

    /// Log reads and writes that take this long; 0ms turns that off
    slow_request_threshold: Duration =
        "slow-request-threshold", DURATION in Duration::ZERO..=Duration::from_secs(3_600), Default("250ms");

    /// Additional address for Redis clients alone, served whatever --protocols says
    redis_listen: Option<HostPort> = "redis-listen", FIXED_LISTEN_ADDRESS, Optional;
    /// Maximum size of the data of Redis clients, 0 for unlimited, by default a share of --memory; the leader's value applies
    redis_quota: Option<u64> = "redis-quota", SIZE in 0..=PIB, Optional;
    /// Push an element back if the reply to its blocking pop may be lost, which is the default; the leader's value applies
    redis_receipts: Option<bool> = "redis-receipts", SWITCH, Optional;
    /// Answer the reads of Redis clients under --read-lease, which trusts the clocks; the leader's value applies
    redis_lease_reads: Option<bool> = "redis-lease-reads", SWITCH, Optional;
    /// Name under which Sentinel's commands report the leader, by default mymaster
    redis_master_name: Option<String> = "redis-master-name", MEMBER_NAME, Optional;
    /// Version of Redis to report, by default the one whose commands work; the leader's value applies
    redis_version: Option<String> = "redis-version", VERSION, Optional;
    /// Tell the Redis clients of followers that they talk to a replica; the leader's value applies
    redis_replica_role: Option<bool> = "redis-replica-role", SWITCH, Optional;

    /// Further addresses to listen on for peers
    peer_also_listen: Vec<HostPort> = "peer-also-listen", FIXED_LISTEN_ADDRESSES, Optional;
    /// Further addresses like --http-listen
    http_also_listen: Vec<HostPort> = "http-also-listen", FIXED_LISTEN_ADDRESSES, Optional, needs ["http-listen"];
    /// Exit once this node is removed from its cluster, so that clients turn to the others
    exit_when_removed: bool = "exit-when-removed", SWITCH, Optional;
    /// Maximum operations in one list of a transaction of the etcd API, by default 128
    etcd_max_txn_ops: Option<u64> = "etcd-max-txn-ops", NUMBER in 1..=MAX_LARGE_OP_PARTS as u64, Optional;
    /// How long a token stays valid without being used, by default 1h
    token_ttl: Option<Duration> = "token-ttl", AGE in Duration::from_secs(1)..=Duration::from_secs(366 * 86_400), Optional;
    /// Count --token-ttl from the login, whether the token is used or not
    token_ttl_fixed: bool = "token-ttl-fixed", SWITCH, Optional;

    /// Address on which this node is a Sentinel for Redis clients, usually with port 26379
    sentinel_listen: Option<HostPort> = "sentinel-listen", FIXED_LISTEN_ADDRESS, Optional;
    /// Answer SENTINEL on the ports for data too, which is the default; the leader's value applies
    redis_sentinel_commands: Option<bool> = "redis-sentinel-commands", SWITCH, Optional;
    /// Require this password, like requirepass: enables users and sets it for the user default; or set RAFTD_REDIS_PASSWORD
    redis_password_file: Option<PathBuf> = "redis-password-file", FILE, Optional;
    /// That password itself
    // It has no flag, because other users of the machine can see those.
    redis_password: Option<Password> = "redis-password", PASSWORD, Optional, variable "RAFTD_REDIS_PASSWORD";
    /// On a private network: accept passwords without TLS, and allow users although peers have no TLS
    allow_plaintext_passwords: bool = "allow-plaintext-passwords", SWITCH, Optional;
    /// On a private network: trust other hosts without proof, as peers, and as clients while there are no users
    insecure: bool = "insecure", SWITCH, Optional;
    /// Take the common name of a client's certificate for its user, which is the default
    client_cert_users: Option<bool> = "client-cert-users", SWITCH, Optional;
}

pub(super) fn defaults() -> Values {
    let value = |row: &Row| Some((row.name, Value { text: row.default()?.into(), origin: Origin::Default }));
    ROWS.iter().filter_map(value).collect()
}
