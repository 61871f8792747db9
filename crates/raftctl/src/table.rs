//! The table of commands, the source of parsing, completion and help.

use crate::arguments::Arguments;
use crate::build;
use crate::command::Command;
use crate::ops::{DELETE_USAGE, LEASE_USAGE};
use crate::users::{AUTH_USAGE, ROLE_USAGE, USER_USAGE};
use crate::words::printable;

/// A command as users see it.
#[derive(Debug)]
pub struct CommandSpec {
    /// Its first word.
    pub name: &'static str,
    /// Other names for it, known from other tools.
    pub aliases: &'static [&'static str],
    /// The arguments, as help prints them.
    pub usage: &'static str,
    /// One line for the list of commands.
    pub summary: &'static str,
    /// The minimum and maximum number of positional arguments.
    pub words: (usize, usize),
    /// Its flags.
    pub flags: &'static [FlagSpec],
    /// Further explanation; may be empty.
    pub notes: &'static str,
    /// Complete commands.
    pub examples: &'static [&'static str],
    /// Whether it writes: its failures then have the field `maybe_applied`.
    pub writes: bool,
    /// Builds the command from its arguments.
    pub build: Build,
}

impl CommandSpec {
    /// The name and the arguments, as help prints them.
    pub(crate) fn usage_line(&self) -> String {
        format!("{} {}", self.name, self.usage).trim_end().to_owned()
    }

    /// The subcommands. In `usage` they are lower-case, placeholders are upper-case.
    pub(crate) fn subcommands(&self) -> impl Iterator<Item = &'static str> {
        let first_words = self.usage.split(" | ").filter_map(|form| form.split(' ').next());
        first_words.filter(|word| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase()))
    }
}

/// Builds a command from its arguments, or returns why they are invalid.
pub type Build = fn(&Arguments) -> Result<Command, String>;

/// A flag of one command.
#[derive(Debug)]
pub struct FlagSpec {
    /// Its name, with the dashes.
    pub name: &'static str,
    /// The placeholder of its value, if it takes one.
    pub value: Option<&'static str>,
    /// One line.
    pub summary: &'static str,
}

impl FlagSpec {
    const fn switch(name: &'static str, summary: &'static str) -> Self {
        Self { name, value: None, summary }
    }

    const fn valued(name: &'static str, value: &'static str, summary: &'static str) -> Self {
        Self { name, value: Some(value), summary }
    }
}

const REVISION: FlagSpec = FlagSpec::valued("--rev", "R", "read at revision R; --read is ignored");

const FROM: FlagSpec = FlagSpec::valued("--from", "KEY", "start at KEY, inclusive");
const TO: FlagSpec = FlagSpec::valued("--to", "END", "stop before the key END");
const TTL: FlagSpec = FlagSpec::valued("--ttl", "TIME", "expire the key after TIME (500ms, 10s, 1h)");
const LEASE: FlagSpec = FlagSpec::valued("--lease", "ID", "attach the key to an existing lease");

const NEW_PASSWORD: &[FlagSpec] = &[
    FlagSpec::valued("--new-password-file", "FILE", "read the new password from FILE"),
    FlagSpec::switch("--no-password", "authenticate by client certificate only"),
];

/// What a row of the table leaves out.
const COMMAND: CommandSpec = CommandSpec {
    name: "",
    aliases: &[],
    usage: "",
    summary: "",
    words: (0, 0),
    flags: &[],
    notes: "",
    examples: &[],
    writes: false,
    build: |_| unreachable!("every row has its own"),
};

/// All commands, in the order of `help`.
pub const COMMANDS: &[CommandSpec] = &[
    CommandSpec {
        name: "get",
        usage: "KEY [--rev R] [--raw]",
        summary: "print a key's value",
        words: (1, 1),
        flags: &[FlagSpec::switch("--raw", "print the raw value, without a newline"), REVISION],
        notes: "Exit code 1 if the key does not exist, or did not exist at revision R.",
        examples: &["get config/color", "get config/color --rev 12", "get image --raw"],
        build: build::get,
        ..COMMAND
    },
    CommandSpec {
        name: "set",
        aliases: &["put"],
        usage: "KEY VALUE [--if-absent] [--ttl TIME] [--lease ID] [--keep-lease] [--large]",
        summary: "set the value of a key",
        words: (2, 2),
        flags: &[
            FlagSpec::switch("--if-absent", "only if the key does not exist; exit code 1 if it does"),
            TTL,
            LEASE,
            FlagSpec::switch("--keep-lease", "keep the key's lease or TTL; exit code 1 if the key does not exist"),
            FlagSpec::switch("--large", "allow a value of up to 1.5 MiB instead of 1 MiB"),
        ],
        notes: "Without --ttl, --lease or --keep-lease the key does not expire, even if it did before.\n\
                The value `-` is read from standard input; put `--` before a literal dash.",
        examples: &[
            "set config/color green",
            "set greeting 'hello world'",
            "set job/7 taken --ttl 10s",
            "set lock me --if-absent",
            "set k -- -",
        ],
        writes: true,
        build: build::set,
    },
    CommandSpec {
        name: "touch",
        usage: "KEY [--ttl TIME] [--lease ID] [--no-lease]",
        summary: "write a key again with the same value, to change its expiry",
        words: (1, 1),
        flags: &[TTL, LEASE, FlagSpec::switch("--no-lease", "the key no longer expires")],
        notes: "Without a flag the key keeps its lease or TTL too, and only its revision changes.\n\
                Exit code 1 if the key does not exist.",
        examples: &["touch job/7 --ttl 10s", "touch job/7 --no-lease"],
        writes: true,
        build: build::no_command,
        ..COMMAND
    },
    CommandSpec {
        name: "del",
        aliases: &["rm"],
        usage: DELETE_USAGE,
        summary: "delete a key, all keys that begin with P, a range, or all keys",
        words: (0, 1),
        flags: &[
            FlagSpec::valued("--prefix", "P", "delete every key that begins with P"),
            FlagSpec::switch("--all", "delete every key"),
            FlagSpec::valued("--from", "KEY", "delete every key from KEY on"),
            TO,
        ],
        notes: "Exit code 1 if nothing was deleted.\n\
                Keys are deleted in batches of 10,000; each batch is atomic.\n\
                An empty P matches every key, as in `--prefix \"$APP\"` with APP unset:\n\
                on a terminal raftctl asks first, a script gets a warning.",
        examples: &["del config/color", "del --prefix session/", "del --from log/2024 --to log/2026"],
        writes: true,
        build: build::delete,
    },
    CommandSpec {
        name: "cas",
        usage: "KEY EXPECTED NEW",
        summary: "set a key to NEW if its value is EXPECTED",
        words: (3, 3),
        notes: "Exit code 1 if the value differs or the key does not exist.",
        examples: &["cas config/color green blue"],
        writes: true,
        build: build::compare_and_swap,
        ..COMMAND
    },
    CommandSpec {
        name: "incr",
        usage: "KEY [BY]",
        summary: "add BY (default 1) to an integer",
        words: (1, 2),
        notes: "A missing key counts as 0. Put `--` before a negative BY.",
        examples: &["incr visits", "incr visits 10", "incr stock -- -3"],
        writes: true,
        build: build::increment,
        ..COMMAND
    },
    CommandSpec {
        name: "scan",
        aliases: &["ls"],
        usage: "[PREFIX] [--limit N] [--from KEY] [--to END] [--rev R] [--keys]",
        summary: "list keys that begin with PREFIX, in order",
        words: (0, 1),
        flags: &[
            FlagSpec::valued("--limit", "N", "at most N keys (default 1,000)"),
            FROM,
            TO,
            FlagSpec::switch("--keys", "print only the keys"),
            REVISION,
        ],
        notes: "A page also ends at 1 MiB, or earlier with --rev. If there are more keys,\n\
                `next` is the --from of the next page. To read all pages at one revision, pass\n\
                the first page's `revision` as --rev. With --to, expiries are not shown.",
        examples: &["scan", "scan config/", "scan --keys --limit 10", "scan user/ --from user/500 --rev 12"],
        build: build::scan,
        ..COMMAND
    },
    CommandSpec {
        name: "count",
        usage: "[PREFIX] [--from KEY] [--to END] [--rev R]",
        summary: "count the keys that begin with PREFIX",
        words: (0, 1),
        flags: &[FROM, TO, REVISION],
        examples: &["count", "count user/", "count --from a --to n --rev 12"],
        build: build::no_command,
        ..COMMAND
    },
    CommandSpec {
        name: "txn",
        usage: "'if COND && .. then OP; .. else OP; ..'",
        summary: "compare keys, then run one of two lists of operations, atomically",
        words: (1, 1),
        notes: "Conditions: value(KEYS), version(KEYS), create(KEYS), mod(KEYS), lease(KEYS) with\n\
                == != < <= > >=; exists(KEYS), absent(KEYS). KEYS is KEY, --prefix P, or\n\
                --from KEY [--to END]: each existing key must meet the condition, and if there is none,\n\
                an absent key must. That has version 0, the lease `none`, and a value that equals no other.\n\
                Operations: get KEY, del KEYS, incr KEY [BY], a transaction in parentheses,\n\
                set KEY VALUE [--ttl TIME | --lease ID | --keep-lease] [--large],\n\
                touch KEY [--ttl TIME | --lease ID | --no-lease], count [P] [--from KEY] [--to END],\n\
                scan [P] [--from KEY] [--to END] [--limit N] [--keys].\n\
                Each sees the effects of those before it; conditions, also nested ones, see none.\n\
                `if` and `else` are optional. At most 128 conditions or operations in each list.\n\
                Exit code 1 if the outermost conditions do not hold.",
        examples: &[
            "txn 'if value(a) == \"1\" && mod(b) < 7 then set b 2; get c else get a'",
            "txn 'if absent(lock) then set lock me'",
            "txn 'then set a 1; set b 2'",
            "txn 'if absent(--prefix job/) then set job/1 me --ttl 10s; incr jobs'",
            "txn 'then (if lease(a) == none then del a else touch b); count --from a --to n'",
        ],
        writes: true,
        build: build::transaction,
        ..COMMAND
    },
    CommandSpec {
        name: "watch",
        usage: "KEY | --prefix P | --from-key KEY [--to END] [--from REV] [--count N] [--prev] [--full]",
        summary: "stream changes, from now or from a revision",
        words: (0, 1),
        flags: &[
            FlagSpec::valued("--prefix", "P", "watch every key that begins with P"),
            FlagSpec::valued("--from-key", "KEY", "watch every key from KEY on"),
            TO,
            FlagSpec::valued("--from", "REV", "start at revision REV, which must not be compacted"),
            FlagSpec::valued("--count", "N", "end after N events"),
            FlagSpec::switch("--prev", "include the previous value"),
            FlagSpec::switch(
                "--full",
                "include version, creation, lease, and whether a deleted key expired or was revoked",
            ),
        ],
        notes: "Runs until Ctrl-C. In the REPL it runs in the background, until `unwatch` or\n\
                Ctrl-C on an empty line. If its node fails, the watch resumes on another one\n\
                without a gap. If it cannot, it reports the revision to resume from.",
        examples: &[
            "watch config/color",
            "watch --prefix config/ --prev",
            "watch lock --from 120 --count 1",
            "watch --from-key a --to n --full",
        ],
        build: build::watch,
        ..COMMAND
    },
    CommandSpec {
        name: "lease",
        usage: LEASE_USAGE,
        summary: "manage leases: their keys expire unless kept alive",
        words: (1, 2),
        flags: &[
            FlagSpec::valued("--id", "ID", "with `grant`: this hexadecimal ID; `conflict` if it is taken"),
            FlagSpec::switch("--keys", "with `show`: list the lease's keys; with users, only root may"),
        ],
        notes: "`set KEY VALUE --lease ID` attaches a key to a lease. When the lease is revoked,\n\
                or not kept alive for TTL, its keys are deleted.\n\
                The TTL does not run while there is no leader.",
        examples: &[
            "lease grant 10s",
            "lease keep-alive 5692161d100b05e5",
            "lease list",
            "lease grant 1m --id 7f",
            "lease show 7f --keys",
        ],
        writes: true,
        build: build::lease,
        ..COMMAND
    },
    CommandSpec {
        name: "compact",
        usage: "REVISION",
        summary: "discard the history before a revision",
        words: (1, 1),
        notes: "Afterwards reads and watches of earlier revisions fail with `compacted`. The cluster\n\
                also compacts automatically, after 5 minutes. With users it needs the role root.",
        examples: &["compact 1200"],
        writes: true,
        build: build::no_command,
        ..COMMAND
    },
    CommandSpec {
        name: "status",
        summary: "show every node: role, term, indexes; works without a quorum",
        examples: &["status"],
        build: build::status,
        ..COMMAND
    },
    CommandSpec {
        name: "health",
        summary: "check that the cluster serves linearizable reads",
        notes: "Exit code 0 if a linearizable read succeeds within --timeout, whatever --read is;\n\
                else the code of the failure. For health probes: `status` also succeeds without a leader.",
        examples: &["health"],
        build: build::health,
        ..COMMAND
    },
    CommandSpec {
        name: "top",
        usage: "[--interval TIME] [--count N]",
        summary: "show the nodes' roles, logs, rates, latencies and sizes, live",
        flags: &[
            FlagSpec::valued("--interval", "TIME", "time between updates, 500ms to 1h (default 1s)"),
            FlagSpec::valued("--count", "N", "print N reports instead of a live screen"),
        ],
        notes: "Press q to quit. Without a terminal, or with --output json, it prints one report.\n\
                Rates and percentiles are those of the last interval, measured at the node that\n\
                received the requests. W: writes, R: reads, FSYNC: p99, LAG: unapplied entries.",
        examples: &["top", "top --interval 5s --count 12"],
        build: build::top,
        ..COMMAND
    },
    CommandSpec {
        name: "record",
        usage: "FILE.html [--seconds N] [--values]",
        summary: "record the protocol, to replay it in a browser in slow motion",
        words: (1, 1),
        flags: &[
            FlagSpec::valued("--seconds", "N", "how long to record, 1 to 600 (default 10)"),
            FlagSpec::switch("--values", "include the beginning of each value"),
        ],
        notes: "It needs no leader. Ctrl-C ends the recording early and saves it. FILE must not exist.\n\
                It contains the beginning of each written key; with users, only if root records.",
        examples: &["record election.html", "record writes.html --seconds 3 --values"],
        build: build::record,
        ..COMMAND
    },
    CommandSpec {
        name: "leader",
        usage: "transfer [ID]",
        summary: "transfer leadership to node ID or to the most up-to-date follower",
        words: (1, 2),
        notes: "Writes are delayed briefly, not rejected. The command ends when the new leader is\n\
                known. After `timeout` the transfer may still succeed; `status` shows the leader.",
        examples: &["leader transfer", "leader transfer 3"],
        writes: true,
        build: build::leader,
        ..COMMAND
    },
    CommandSpec {
        name: "member",
        usage: "list | add ID=HOST:PORT [--wait] | promote ID | remove ID",
        summary: "list or change the cluster members",
        words: (1, 2),
        flags: &[FlagSpec::switch("--wait", "with `add`: wait until the node has caught up and is a voter")],
        notes: "Before you add a node, start it with `--join` and the address of a member;\n\
                HOST:PORT is where its peers reach it. It is a learner until it is promoted or,\n\
                with --wait, has caught up. The leader can be removed too; it transfers\n\
                leadership first. Changes are made one at a time: a second one fails with `conflict`.",
        examples: &["member list", "member add 4=127.0.0.1:7004 --wait", "member promote 4", "member remove 1"],
        writes: true,
        build: build::member,
        ..COMMAND
    },
    CommandSpec {
        name: "user",
        usage: USER_USAGE,
        summary: "manage users and their roles",
        words: (1, 3),
        flags: NEW_PASSWORD,
        notes: "`add` and `passwd` read the new password from --new-password-file, else from\n\
                RAFTCTL_NEW_PASSWORD, else from a prompt. Users may change their own password;\n\
                everything else needs the role root.",
        examples: &["user add alice", "user add web.example.com --no-password", "user grant alice app", "user list"],
        writes: true,
        build: build::no_command,
        ..COMMAND
    },
    CommandSpec {
        name: "role",
        usage: ROLE_USAGE,
        summary: "manage roles and their permissions",
        words: (1, 4),
        flags: &[
            FlagSpec::valued("--prefix", "P", "every key that begins with P; '' for all keys"),
            FlagSpec::valued("--from", "KEY", "every key from KEY on"),
            FlagSpec::valued("--to", "END", "with --from: up to END, exclusive"),
        ],
        notes: "PERMISSION is read, write or readwrite. KEYS is one key, --prefix P, or\n\
                --from KEY [--to END]; `revoke` takes them exactly as they were granted.\n\
                The role root is built in and has all rights.",
        examples: &[
            "role add app",
            "role grant app readwrite --prefix app/",
            "role grant app read motd",
            "role revoke app motd",
        ],
        writes: true,
        build: build::no_command,
        ..COMMAND
    },
    CommandSpec {
        name: "auth",
        usage: AUTH_USAGE,
        summary: "require a user for requests, or stop requiring one",
        words: (1, 1),
        flags: NEW_PASSWORD,
        notes: "`enable` creates the user root; its password is read as by `user add`. From then on\n\
                all commands but `status`, `health` and `auth status` need --user or --cert.\n\
                `disable` keeps users and roles.",
        examples: &["auth enable", "auth status"],
        writes: true,
        build: build::no_command,
        ..COMMAND
    },
    CommandSpec {
        name: "hash",
        usage: "[--rev R]",
        summary: "compare the state hashes of all nodes at one revision",
        flags: &[FlagSpec::valued("--rev", "R", "compare at revision R, a recent one, instead of the current one")],
        notes: "Exit code 1 unless all hashes are equal. A member that does not answer in time has\n\
                the hash null.",
        examples: &["hash", "hash --rev 1200"],
        build: build::hash,
        ..COMMAND
    },
    CommandSpec {
        name: "backup",
        usage: "FILE | -",
        summary: "back up the running cluster to FILE, or to standard output",
        words: (1, 1),
        notes: "The backup has every write acknowledged before the command, and is read from a\n\
                follower if there is one. With --read local it is the state of the first endpoint,\n\
                and needs no leader. FILE must not exist; it is created once the backup is complete,\n\
                verified and synced. `raftd restore --from FILE` starts a new cluster from it.\n\
                `raftctl backup - | gzip > monday.raftd.gz` writes it to standard output, and the\n\
                result to standard error; it is complete only if the exit code is 0.",
        examples: &["backup monday.raftd"],
        build: build::backup,
        ..COMMAND
    },
    CommandSpec {
        name: "import",
        usage: "etcd ENDPOINT [--prefix P] [--once] [--replace] [--merge] [--from REV]",
        summary: "copy the keys of a running etcd, then follow its changes",
        words: (2, 2),
        flags: &[
            FlagSpec::valued("--prefix", "P", "only the keys that begin with P"),
            FlagSpec::switch("--once", "stop after the copy; with --from, after catching up"),
            FlagSpec::switch("--replace", "first delete the keys here that begin with P, or all keys"),
            FlagSpec::switch("--merge", "keep the keys here, unless etcd has the same ones"),
            FlagSpec::valued("--from", "REV", "resume an import: skip the copy, and follow from etcd's revision REV"),
            FlagSpec::valued("--etcd-user", "NAME", "authenticate to etcd as this user"),
            FlagSpec::valued("--etcd-password-file", "FILE", "its password; else RAFTCTL_ETCD_PASSWORD, else a prompt"),
            FlagSpec::valued("--etcd-cacert", "FILE", "use TLS, and verify etcd with this CA certificate (PEM)"),
            FlagSpec::valued("--etcd-cert", "FILE", "client certificate for etcd (PEM)"),
            FlagSpec::valued("--etcd-key", "FILE", "private key of that certificate (PEM)"),
        ],
        notes: "ENDPOINT is HOST:PORT or a URL; separate several members by commas.\n\
                To switch over, stop the clients of etcd and press Ctrl-C: the import catches up\n\
                and prints etcd's last revision. A second Ctrl-C aborts it.\n\
                Keys with a lease are skipped. Revisions, versions, history and users are not copied.\n\
                Each revision of etcd is applied atomically, up to 1,023 keys and 2 MiB.\n\
                Without --replace, --merge or --from, no key here may begin with P.",
        examples: &[
            "import etcd 127.0.0.1:2379",
            "import etcd https://etcd-1:2379,https://etcd-2:2379 --etcd-cacert ca.pem --prefix app/ --once",
        ],
        writes: true,
        build: build::no_command,
        ..COMMAND
    },
    CommandSpec {
        name: "bench",
        usage: "[--clients C] [--connections N] [--ops N] [--key-size B] [--value-size B] [--mix set=10,get=90]",
        summary: "measure throughput and latency",
        flags: &[
            FlagSpec::valued("--clients", "C", "clients, each with one request in flight (default 1)"),
            FlagSpec::valued("--connections", "N", "connections that the clients share (default 1)"),
            FlagSpec::valued("--ops", "N", "total number of operations (default 10,000)"),
            FlagSpec::valued("--key-size", "B", "bytes per key, 7 to 4,096 (default 16)"),
            FlagSpec::valued("--value-size", "B", "bytes per value, up to 1,048,576 (default 128)"),
            FlagSpec::valued("--mix", "MIX", "ratio of set and get, such as set=10,get=90 (default set=100)"),
        ],
        notes: "The keys begin with `bench/` and stay: `del --prefix bench/` deletes them.\n\
                --read applies to `get`. The percentiles are those of successful operations.",
        examples: &["bench", "bench --clients 64 --ops 100000 --mix set=10,get=90"],
        build: build::bench,
        ..COMMAND
    },
    CommandSpec {
        name: "help",
        usage: "[COMMAND]",
        summary: "list the commands, or explain one",
        words: (0, 1),
        examples: &["help", "help scan"],
        build: build_help,
        ..COMMAND
    },
    CommandSpec {
        name: "completions",
        usage: "bash | zsh | fish",
        summary: "print a shell completion script",
        words: (1, 1),
        notes: "For bash: `source <(raftctl completions bash)` in ~/.bashrc; likewise for zsh in\n\
                ~/.zshrc. For fish:\n\
                `raftctl completions fish > ~/.config/fish/completions/raftctl.fish`.",
        examples: &["completions bash"],
        build: build::completions,
        ..COMMAND
    },
    CommandSpec {
        name: "timing",
        usage: "on | off",
        summary: "in the REPL: print how long each command took",
        words: (1, 1),
        examples: &["timing on"],
        build: build::timing,
        ..COMMAND
    },
    CommandSpec {
        name: "unwatch",
        summary: "in the REPL: end all watches, like Ctrl-C on an empty line",
        examples: &["unwatch"],
        build: build::unwatch,
        ..COMMAND
    },
    CommandSpec {
        name: "exit",
        aliases: &["quit"],
        summary: "in the REPL: exit, like Ctrl-D",
        examples: &["exit"],
        build: build::exit,
        ..COMMAND
    },
];

/// Returns the command with this name or alias.
#[must_use]
pub fn find(name: &str) -> Option<&'static CommandSpec> {
    COMMANDS.iter().find(|command| command.name == name || command.aliases.contains(&name))
}

/// The only command about the table itself.
fn build_help(arguments: &Arguments) -> Result<Command, String> {
    let topic = arguments.word(0).map(|topic| String::from_utf8_lossy(topic).into_owned());
    match topic {
        Some(topic) if find(&topic).is_none() => {
            Err(format!("unknown command {}; `help` lists them", printable(topic.as_bytes())))
        }
        topic => Ok(Command::Help { topic }),
    }
}
