//! The row of `import`. Its three sources are in `etcd/`, `redis/` and `file/`.

use super::etcd;
use super::file::import::ImportFile;
use super::redis::{self, Direction};
use crate::spec::{FlagSpec, Spec};

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "import",
    usage: "etcd ENDPOINT [--prefix P] [--once] [--replace] [--merge] [--from REV] | redis SOURCE [--replace] [--dry-run] | file FILE [--prefix P] [--replace] [--merge] [--keep-existing] [--dry-run]",
    summary: "copy the keys of a running etcd and follow its changes, or those of a Redis or a file",
    words: (2, 2),
    flags: &[
        FlagSpec::valued("--prefix", "P", "only the keys that begin with P"),
        FlagSpec::switch("--once", "stop after the copy; with --from, after catching up"),
        FlagSpec::switch("--replace", "first delete the keys here that begin with P, or all keys"),
        FlagSpec::switch("--merge", "overwrite the keys here that the source has too, and keep the others"),
        FlagSpec::switch("--keep-existing", "import only the keys of FILE that do not exist here"),
        FlagSpec::valued("--from", "REV", "resume an import: skip the copy, and follow from etcd's revision REV"),
        FlagSpec::switch("--dry-run", "only check and count; of a Redis, also name what would not work"),
        FlagSpec::valued("--etcd-user", "NAME", "authenticate to etcd as this user"),
        FlagSpec::valued("--etcd-password-file", "FILE", "its password; else RAFTCTL_ETCD_PASSWORD, else a prompt"),
        FlagSpec::valued("--etcd-cacert", "FILE", "use TLS, and verify etcd with this CA certificate (PEM)"),
        FlagSpec::valued("--etcd-cert", "FILE", "client certificate for etcd (PEM)"),
        FlagSpec::valued("--etcd-key", "FILE", "private key of that certificate (PEM)"),
        redis::INTO_DATABASE,
        redis::PASSWORD_FILE,
        redis::CA,
        redis::CERTIFICATE,
        redis::KEY,
    ],
    notes: "ENDPOINT is HOST:PORT or a URL; separate several members by commas.\n\
                To switch over, stop the clients of etcd and press Ctrl-C: the import catches up\n\
                and prints etcd's last revision. A second Ctrl-C aborts it. SIGTERM works like Ctrl-C.\n\
                Before it succeeds, it compares every key with etcd.\n\
                Keys keep their revisions, versions and leases, and the cluster continues above etcd's\n\
                revision, which compacts its history. That needs the role root and feature level 4;\n\
                otherwise keys with a lease are skipped. History and users are not copied.\n\
                Each revision of etcd is applied atomically, up to 1,024 keys and 2 MiB.\n\
                Without --replace, --merge or --from, no key here may begin with P.\n\n\
                SOURCE is redis://[[USER:]PASSWORD@]HOST[:PORT][/DB], or rediss:// for TLS, of Redis 6.2\n\
                or later. Stop its writers first. All databases that have keys are copied, or only the one named,\n\
                with deadlines and consumer groups; then both sides are compared. These databases must be empty\n\
                here, unless --replace empties them. Other keys than those of Redis are not touched.\n\n\
                FILE is the output of `export`, `consul kv export` or `etcdctl get -w json`, also\n\
                compressed with gzip; - is standard input.\n\
                Keys that exist here must not differ from it, unless --merge, --keep-existing or --replace\n\
                is given. Up to 10,000 keys and 1 MiB are one revision.\n\n\
                Every import checks its source, the user's rights and the quota before it deletes anything.\n\
                The exit code is 1 if it has skipped keys with a lease, or if the source may lack keys.",
    examples: &[
        "import etcd 127.0.0.1:2379",
        "import etcd https://etcd-1:2379,https://etcd-2:2379 --etcd-cacert ca.pem --prefix app/ --once",
        "import redis redis://127.0.0.1:6379 --dry-run",
        "import redis redis://127.0.0.1:6379",
        "import file config.jsonl",
    ],
    writes: true,
    parse: |arguments| match (arguments.required(0), redis::FLAGS.iter().find(|flag| arguments.has(flag))) {
        (b"redis", _) => Ok(Box::new(redis::Plan::parse(Direction::Import, arguments)?)),
        (_, Some(flag)) => Err(format!("{flag} applies only to `import redis`")),
        (b"file", None) => ImportFile::parse(arguments),
        _ if arguments.has("--keep-existing") => Err("--keep-existing applies only to `import file`".to_owned()),
        _ => Ok(Box::new(etcd::Plan::parse(arguments)?)),
    },
    ..Spec::DEFAULT
}];
