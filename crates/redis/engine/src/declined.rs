//! The commands of Redis whose job raftd does in another way. They stay unknown, which is what libraries test for, and their
//! error says what to use instead.

const EQUIVALENTS: [(&[&str], &str); 8] = [
    (
        &["save", "bgsave", "bgrewriteaof", "lastsave"],
        "every write is on disk before its reply, and `raftctl backup` saves a copy",
    ),
    (&["acl"], "users are managed with `raftctl user` and `raftctl role`"),
    (&["replicaof", "slaveof"], "`raftctl member add` adds a node, and `raftctl import redis` copies a Redis"),
    (&["sync", "psync", "dump", "migrate"], "`raftctl export redis` copies the data to a Redis"),
    (&["restore"], "`raftctl import redis` copies the data of a Redis"),
    (&["failover", "sentinel|failover"], "`raftctl leader transfer` moves the leadership"),
    (&["shutdown"], "SIGTERM stops a node"),
    (&["fcall", "fcall_ro", "function|load"], "there are no functions, but EVAL and SCRIPT LOAD run Lua"),
];

/// `name` is that of a row, in any case.
pub(crate) fn equivalent_of(name: &[u8]) -> Option<&'static str> {
    let is_meant = |declined: &&str| name.eq_ignore_ascii_case(declined.as_bytes());
    EQUIVALENTS.iter().find(|(names, _)| names.iter().any(is_meant)).map(|(_, equivalent)| *equivalent)
}
