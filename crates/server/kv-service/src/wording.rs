//! The node's advice names the items of its library. An operator of the database has flags and commands instead.

/// Each phrase of `raft-node`, and what replaces it in the log.
pub(crate) const FOR_OPERATORS: &[(&str, &str)] = &[
    ("`NodeConfig::cluster`", "--cluster"),
    ("`NodeConfig::peer_listen`", "--peer-listen"),
    ("`FeatureLevels::held_at`", "--max-feature-level"),
    ("`MemberRequest::Add`", "`raftctl member add ID=HOST:PORT`"),
    ("`recover`", "`raftd recover`"),
    (
        "check that its program has not changed without a new feature level, and that `apply` is deterministic",
        "test this machine's RAM",
    ),
    (
        "check that their program has not changed without a new feature level, and that `apply` is deterministic",
        "test the RAM of these machines",
    ),
    ("check that `apply` is deterministic, then test", "test"),
    ("check that `apply` is deterministic", "find the wrong state with `raftd replay --diff`"),
];
