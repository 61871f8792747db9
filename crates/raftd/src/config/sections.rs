//! The headings of `--help`, and the flags under each.
//!
//! They are apart from the table of settings, whose order is that of `--check-config`.

use super::row::Row;
use super::table::TABLE;

/// The heading of the only section that `-h` shows.
pub(crate) const STARTING: &str = "Starting a cluster";

/// The flags of one topic.
pub(super) struct Section {
    pub(super) heading: &'static str,
    pub(super) rows: &'static [Row],
}

/// Every setting that has a flag, in the order of `--help`.
pub(super) const SECTIONS: &[Section] = &[
    Section {
        heading: STARTING,
        rows: &[
            TABLE.id,
            TABLE.data_dir,
            TABLE.listen,
            TABLE.cluster,
            TABLE.join,
            TABLE.advertise,
            TABLE.peer_listen,
            TABLE.advertise_peer,
            TABLE.insecure,
        ],
    },
    Section {
        heading: "Further addresses, and removal",
        rows: &[TABLE.also_listen, TABLE.peer_also_listen, TABLE.dial, TABLE.exit_when_removed],
    },
    Section {
        heading: "Timers and leadership",
        rows: &[TABLE.election_timeout, TABLE.heartbeat_interval, TABLE.read_lease, TABLE.leader_priority],
    },
    Section {
        heading: "Storage and memory",
        rows: &[
            TABLE.snapshot_threshold,
            TABLE.segment_size,
            TABLE.keep_log,
            TABLE.memory,
            TABLE.quota_bytes,
            TABLE.history_bytes,
            TABLE.history_age,
            TABLE.max_feature_level,
        ],
    },
    Section {
        heading: "Requests and connections",
        rows: &[
            TABLE.max_key_bytes,
            TABLE.max_value_bytes,
            TABLE.max_request_bytes,
            TABLE.max_transaction_operations,
            TABLE.max_connections,
            TABLE.max_requests_in_flight,
            TABLE.handshake_timeout,
        ],
    },
    Section { heading: "Logging", rows: &[TABLE.log_format, TABLE.slow_request_threshold, TABLE.audit_log] },
    Section {
        heading: "TLS",
        rows: &[
            TABLE.cert_file,
            TABLE.key_file,
            TABLE.trusted_ca_file,
            TABLE.client_cert_auth,
            TABLE.client_tls,
            TABLE.peer_cert_file,
            TABLE.peer_key_file,
            TABLE.peer_trusted_ca_file,
            TABLE.peer_cert_allowed_name,
            TABLE.allow_shared_ca,
            TABLE.peer_tls,
            TABLE.tls12_ciphers,
        ],
    },
    Section {
        heading: "Users",
        rows: &[
            TABLE.initial_root_password_file,
            TABLE.allow_plaintext_passwords,
            TABLE.client_cert_users,
            TABLE.token_ttl,
            TABLE.token_ttl_fixed,
        ],
    },
    Section {
        heading: "HTTP and proxies",
        rows: &[TABLE.http_listen, TABLE.http_also_listen, TABLE.protocols, TABLE.allowed_hosts, TABLE.trusted_proxies],
    },
    Section {
        heading: "For Redis clients",
        rows: &[
            TABLE.redis_listen,
            TABLE.redis_password_file,
            TABLE.redis_quota,
            TABLE.redis_receipts,
            TABLE.redis_lease_reads,
            TABLE.redis_version,
            TABLE.redis_replica_role,
            TABLE.sentinel_listen,
            TABLE.redis_master_name,
            TABLE.redis_sentinel_commands,
        ],
    },
    Section {
        heading: "For etcd's tools",
        rows: &[
            TABLE.etcd_name,
            TABLE.etcd_client_urls,
            TABLE.etcd_peer_urls,
            TABLE.etcd_max_txn_ops,
            TABLE.etcd_metrics,
        ],
    },
];
