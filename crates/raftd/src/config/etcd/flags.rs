//! The flags of etcd 3.4 to 3.7, without the prefix `experimental-` that some have had.

/// What becomes of a flag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Treatment {
    /// It is translated, and needs a value.
    Value,
    /// It is translated, and has a value only after `=`.
    Switch,
    /// It has no meaning here.
    Ignored,
    /// It is refused with this advice, unless it is turned off.
    Refused(&'static str),
}

pub(super) const VALUES: &[&str] = &[
    "advertise-client-urls",
    "auth-token",
    "auto-compaction-mode",
    "auto-compaction-retention",
    "config-file",
    "data-dir",
    "election-timeout",
    "heartbeat-interval",
    "initial-advertise-peer-urls",
    "initial-cluster",
    "initial-cluster-state",
    "listen-client-http-urls",
    "listen-client-urls",
    "listen-metrics-urls",
    "listen-peer-urls",
    "log-format",
    "log-level",
    "max-txn-ops",
    "name",
    "quota-backend-bytes",
];

/// These restrict access. They have values too.
pub(super) const RESTRICTIONS: &[&str] = &[
    "auth-token-ttl",
    "cert-file",
    "cipher-suites",
    "host-whitelist",
    "key-file",
    "peer-cert-allowed-cn",
    "peer-cert-allowed-hostname",
    "peer-cert-file",
    "peer-client-cert-file",
    "peer-client-key-file",
    "peer-key-file",
    "peer-trusted-ca-file",
    "tls-min-version",
    "trusted-ca-file",
];

/// So do these.
pub(super) const RESTRICTING_SWITCHES: &[&str] = &["client-cert-auth", "peer-client-cert-auth"];

/// These are not read from variables: `ETCD_VERSION` is common in scripts.
pub(super) const COMMANDS: &[&str] = &["check-config", "h", "help", "version"];

pub(super) const REFUSED: &[(&[&str], &str)] = &[
    (&["auto-tls", "peer-auto-tls"], "a server makes no certificates; give it some, as docs/operate/tls.md describes"),
    (
        &["client-crl-file", "peer-crl-file"],
        "raftd reads no revocation lists; delete the certificate's user, or replace the CA (docs/operate/tls.md)",
    ),
    (
        &["client-cert-allowed-hostname", "client-cert-allowed-cn"],
        "raftd does not restrict the names of clients; enable users, or give the clients a CA of their own",
    ),
    (
        &["discovery", "discovery-srv", "discovery-token", "discovery-endpoints", "discovery-config"],
        "raftd has no discovery; list the members in --initial-cluster",
    ),
    (&["force-new-cluster"], "use `raftd recover`, which first reports what would be lost"),
    (&["proxy"], "raftd is no proxy; every node serves every request"),
];

/// They tune etcd's storage, its transport or its diagnostics, or ask for what raftd always does.
pub(super) const IGNORED: &[&str] = &[
    "backend-batch-interval",
    "backend-batch-limit",
    "backend-bbolt-freelist-type",
    "bcrypt-cost",
    "bootstrap-defrag-threshold-megabytes",
    "client-cert-file",
    "client-key-file",
    "compact-hash-check-time",
    "compaction-batch-limit",
    "compaction-sleep-interval",
    "corrupt-check-time",
    "cors",
    "debug",
    "discovery-cacert",
    "discovery-cert",
    "discovery-dial-timeout",
    "discovery-fallback",
    "discovery-insecure-skip-tls-verify",
    "discovery-insecure-transport",
    "discovery-keepalive-time",
    "discovery-keepalive-timeout",
    "discovery-key",
    "discovery-password",
    "discovery-proxy",
    "discovery-request-timeout",
    "discovery-srv-name",
    "discovery-user",
    "distributed-tracing-address",
    "distributed-tracing-instance-id",
    "distributed-tracing-sampling-rate",
    "distributed-tracing-service-name",
    "downgrade-check-time",
    "enable-distributed-tracing",
    "enable-grpc-gateway",
    "enable-log-rotation",
    "enable-pprof",
    "enable-v2",
    "feature-gates",
    "grpc-keepalive-interval",
    "grpc-keepalive-min-time",
    "grpc-keepalive-timeout",
    "initial-cluster-token",
    "initial-election-tick-advance",
    "log-output",
    "log-outputs",
    "log-package-levels",
    "log-rotation-config-json",
    "logger",
    "max-concurrent-streams",
    "max-learners",
    "max-request-bytes",
    "max-snapshots",
    "max-wals",
    "memory-mlock",
    "metrics",
    "peer-skip-client-san-verification",
    "pre-vote",
    "proxy-dial-timeout",
    "proxy-failure-wait",
    "proxy-read-timeout",
    "proxy-refresh-interval",
    "proxy-write-timeout",
    "raft-read-timeout",
    "raft-write-timeout",
    "self-signed-cert-validity",
    "snapshot-catchup-entries",
    "snapshot-count",
    "socket-reuse-address",
    "socket-reuse-port",
    "strict-reconfig-check",
    "tls-max-version",
    "unsafe-no-fsync",
    "v2-deprecation",
    "wal-dir",
    "warning-apply-duration",
    "warning-unary-request-duration",
    "watch-progress-notify-interval",
];

/// `None` for a name that etcd does not know. All experimental flags are ignored.
pub(super) fn treatment(name: &str) -> Option<Treatment> {
    if VALUES.contains(&name) || RESTRICTIONS.contains(&name) {
        Some(Treatment::Value)
    } else if RESTRICTING_SWITCHES.contains(&name) || COMMANDS.contains(&name) {
        Some(Treatment::Switch)
    } else if IGNORED.contains(&name) || name.starts_with("experimental-") {
        Some(Treatment::Ignored)
    } else {
        REFUSED.iter().find(|(names, _)| names.contains(&name)).map(|(_, advice)| Treatment::Refused(advice))
    }
}

/// The names of all flags.
pub(super) fn names() -> impl Iterator<Item = &'static str> {
    let refused = REFUSED.iter().map(|(names, _)| *names);
    [VALUES, RESTRICTIONS, RESTRICTING_SWITCHES, COMMANDS, IGNORED].into_iter().chain(refused).flatten().copied()
}
