//! Hints for the habits that people bring from other tools. A hint never changes what a command does.

use crate::output::{Note, Sink};
use crate::words::printable;

/// Lower-case words, and the hint for them.
type Hints = &'static [(&'static [&'static str], &'static str)];

const SET_WITH_TTL: &str = "`set KEY VALUE --ttl 10s` sets a key that expires";
const SET_IF_ABSENT: &str = "`set KEY VALUE --if-absent` sets only a new key";
const GET_SEVERAL: &str = "`scan PREFIX` and `txn 'then get a; get b'` read several keys";
const REDIS_ONLY: &str = "the data types and scripts of Redis need a Redis client (docs/guide/redis.md)";

/// Commands that users know from etcdctl, redis-cli, psql and Consul, and what does their job here. Quoting has removed the
/// backslash of psql's commands.
const COMMANDS: Hints = &[
    (&["snapshot", "save", "bgsave"], "`backup FILE` saves a snapshot, and `raftd restore` restores one"),
    (&["restore"], "`raftd restore` starts a cluster from a backup; `revert` and `import file` restore keys"),
    (&["keys", "list", "d", "dt", "l", "show"], "`scan --keys` lists keys"),
    (&["delete", "unlink"], "`del` deletes keys"),
    (&["replay"], "`raftd replay` plays the log of a stopped node back (docs/operate/inspect.md)"),
    (&["undo", "rollback"], "`revert` puts keys back as they were"),
    (&["dump"], "`export` writes keys to standard output, or to a file"),
    (&["endpoint", "info", "cluster", "conninfo"], "`status` and `health` describe the nodes"),
    (&["exists"], "`get KEY` says whether a key exists, also by its exit code"),
    (&["ping"], "`health` checks that the cluster serves requests"),
    (&["dbsize"], "`count` counts the keys"),
    (&["flushall", "flushdb", "truncate"], "`del --all` deletes all keys"),
    (&["incrby", "decr", "decrby"], "`incr KEY BY` adds any integer, as in `incr stock -1`"),
    (&["expire", "pexpire", "expireat"], "`touch KEY --ttl 10s` sets the expiry of a key"),
    (&["persist"], "`touch KEY --no-lease` removes the expiry of a key"),
    (&["ttl", "pttl"], "`get KEY` shows the expiry of a key, on a terminal and in JSON"),
    (&["setex", "psetex"], SET_WITH_TTL),
    (&["setnx"], SET_IF_ABSENT),
    (&["mget"], GET_SEVERAL),
    (&["mset", "multi", "exec", "discard", "begin", "commit"], "`txn 'then set a 1; set b 2'` is one transaction"),
    (&["getset", "getdel"], "`txn 'then get a; del a'` reads and writes atomically"),
    (&["rename", "copy", "append"], "`get` the value, then write it with `set`, `cas` or `txn`"),
    (&["type", "strlen", "memory"], "all values are strings of bytes; `du` shows what takes space"),
    (&["subscribe", "psubscribe", "publish", "monitor", "listen", "notify"], "`watch --prefix P` streams changes"),
    (&["select", "use"], "there is one keyspace and no SQL; `scan PREFIX` lists keys and values"),
    (&["insert", "update", "create"], "there are no tables; `set KEY VALUE` creates or updates a key"),
    (&["acl"], "`user` and `role` manage rights"),
    (&["config"], "the settings are flags of the server; `raftd --help` lists them"),
    (&["c", "connect"], "`--endpoints` names the nodes when you start raftctl"),
    (&["i", "source"], "`raftctl < FILE` runs a script"),
    (&["x", "stat", "object"], "`get KEY --full` shows the revision, version and expiry of a key"),
    (&["e", "vi", "vim", "nano"], "`edit KEY` opens a value in your editor"),
    (&["q", ":q", "bye", "logout"], "`exit` or Ctrl-D leaves the REPL"),
    (&["h", "man", "--help", "-h"], "`help` lists the commands"),
    (&["raftctl", "etcdctl", "redis-cli"], "leave out the name of the program"),
    (&["hset", "hget", "hmset", "hmget", "hgetall", "hdel", "hkeys", "hincrby"], REDIS_ONLY),
    (&["lpush", "rpush", "lpop", "rpop", "lrange", "llen", "lset"], REDIS_ONLY),
    (&["sadd", "srem", "smembers", "zadd", "zrem", "zrange", "xadd", "xread", "eval"], REDIS_ONLY),
];

/// Flags of etcdctl and Consul, and what does their job here.
const FLAGS: Hints = &[
    (&["-w", "--write-out", "-format", "-detailed"], "`--output json` prints JSON"),
    (&["--file"], "`import file FILE`, `backup FILE` and `export --file FILE` work on files"),
    (&["-recurse"], "`scan PREFIX` reads several keys, and `del --prefix` deletes them"),
    (&["--keys-only", "-keys"], "`scan --keys` lists keys"),
    (&["--print-value-only"], "`get` prints only the value"),
    (&["--consistency", "-stale"], "`--read local` reads without asking the leader"),
    (&["--command-timeout", "--dial-timeout"], "`--timeout` limits the time of a command"),
    (&["-http-addr"], "`--endpoints` names the nodes"),
    (&["-cas", "-modify-index"], "`cas` and `txn` write under a condition"),
    (&["-acquire", "-release", "-session"], "`lock` runs a command under a lock"),
];

/// The options of `SET` in Redis.
const SET_OPTIONS: Hints = &[
    (&["ex", "px"], SET_WITH_TTL),
    (&["nx"], SET_IF_ABSENT),
    (&["xx", "keepttl"], "`set KEY VALUE --keep-lease` sets only an existing key, and keeps its expiry"),
];

fn find(hints: Hints, word: &[u8]) -> Option<&'static str> {
    let is_word = |known: &&str| known.as_bytes().eq_ignore_ascii_case(word);
    hints.iter().find(|(words, _)| words.iter().any(is_word)).map(|(_, hint)| *hint)
}

/// The hint for an unknown command.
pub(crate) fn for_command(name: &str) -> Option<&'static str> {
    let semicolon = name.ends_with(';').then_some("a command ends with its line, without a semicolon");
    find(COMMANDS, name.trim_end_matches(';').as_bytes()).or(semicolon)
}

/// The hint for an unknown flag.
pub(crate) fn for_flag(spelling: &[u8]) -> Option<&'static str> {
    find(FLAGS, spelling)
}

/// The hint for a command with too many positional arguments.
pub(crate) fn for_surplus(command: &str, words: &[Vec<u8>]) -> Option<&'static str> {
    if words.iter().any(|word| matches!(word.as_slice(), b"|" | b">" | b">>" | b"<")) {
        return Some(match command {
            "get" | "set" | "export" => "--file FILE names a file; pipes and redirections work in your shell",
            _ => "pipes and redirections work in your shell, as in `raftctl scan | less`",
        });
    }
    if words.iter().any(|word| word.ends_with(b";") || word == b"&&") {
        return Some("write one command per line, without a semicolon");
    }
    if words.iter().skip(1).any(|word| matches!(word.first(), Some(b'{' | b'['))) {
        return Some(r#"put JSON in single quotes: '{"a": 1}'"#);
    }

    match command {
        "set" if words.get(1)? == b"=" => Some("leave out the `=`"),
        "set" => find(SET_OPTIONS, words.get(2)?),
        "get" => Some(GET_SEVERAL),
        "del" => Some("`del --prefix P` and `txn 'then del a; del b'` delete several keys"),
        "scan" => Some("there is no cursor, MATCH or COUNT: write `scan user: --limit 10`"),
        _ => None,
    }
}

/// Sends a note if the key or prefix `start` looks like a pattern, and names the `command` that takes a prefix instead.
pub(crate) fn note_pattern(sink: &mut dyn Sink, command: &str, start: &[u8]) {
    let Some(star) = start.iter().position(|byte| *byte == b'*') else { return };

    let advice = match start.split_at(star).0 {
        [] if command == "del" => "`del --all` covers all keys".to_owned(),
        [] if command == "watch" => "`watch --prefix ''` covers all keys".to_owned(),
        [] => format!("`{command}` alone covers all keys"),
        prefix => format!("`{command} --prefix {0}` covers all keys that begin with {0}", printable(prefix)),
    };
    sink.send(&Note(format!("* is not a wildcard; {advice}")));
}

/// Sends a note if the prefix of an empty scan looks like the first cursor of `SCAN` in Redis.
pub(crate) fn note_cursor(sink: &mut dyn Sink, prefix: &[u8]) {
    if prefix == b"0" {
        sink.send(&Note("0 is a prefix, not a cursor; `scan` alone covers all keys".to_owned()));
    }
}
