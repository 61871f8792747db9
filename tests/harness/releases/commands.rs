//! Every command, flag, variable, setting and exit status of a release's programs, each at least once.

use super::session::Session;
use crate::programs::Programs;

/// Prints all flags that the programs name in their help.
const ALL_FLAGS: &str = r"
    commands() { sed -n 's/^  \([a-z][a-z-]*\)  *[^ ].*/\1/p'; };
    {
        raftd --help; for one in $(raftd --help | commands); do raftd help $one; done;
        for one in $(raftd help archive | commands); do raftd help archive $one; done;
        export RAFTCTL_OUTPUT=text; raftctl --help; for one in $(raftctl help | commands); do raftctl help $one; done;
    } | grep -oE -- '--[a-z][a-z-]+' | sort -u
";

/// `shape` and `shaped` remove what differs from run to run.
const COMMANDS: &str = r#"
    raftd --version > /dev/null
    raftd --no-such-flag
    raftd --id 0 --data-dir d --listen 127.0.0.1:7001
    raftd --id 1 --data-dir d --listen 127.0.0.1:7001 --peer-listen 127.0.0.1:7101 --advertise 127.0.0.1:7201 --advertise-peer 127.0.0.1:7301 --cluster 1=127.0.0.1:7301,2=127.0.0.1:7302 --dial 2=127.0.0.1:7402 --election-timeout 200ms..400ms --heartbeat-interval 40ms --read-lease 10ms --snapshot-threshold 1MiB --segment-size 2MiB --memory 1GiB --history-age 90m --history-bytes 3MiB --quota-bytes 5MiB --log-format json --max-key-bytes 1KiB --max-value-bytes 6KiB --max-request-bytes 1MiB --max-transaction-operations 7 --max-connections 80 --max-requests-in-flight 9 --handshake-timeout 6s --max-feature-level 1 --check-config > all.toml; settings < all.toml
    raftd --config all.toml --check-config | settings
    settings < all.toml | tr - _ | sed 's/=/ = /' > underscores.toml; raftd --config underscores.toml --check-config | settings
    export RAFTD_ID=1 RAFTD_DATA_DIR=d RAFTD_LISTEN=127.0.0.1:7001 RAFTD_PEER_LISTEN=127.0.0.1:7101 RAFTD_ADVERTISE=127.0.0.1:7201 RAFTD_ADVERTISE_PEER=127.0.0.1:7301 RAFTD_CLUSTER=1=127.0.0.1:7301,2=127.0.0.1:7302 RAFTD_DIAL=2=127.0.0.1:7402 RAFTD_ELECTION_TIMEOUT=200ms..400ms RAFTD_HEARTBEAT_INTERVAL=40ms RAFTD_READ_LEASE=10ms RAFTD_SNAPSHOT_THRESHOLD=1MiB RAFTD_SEGMENT_SIZE=2MiB RAFTD_MEMORY=1GiB RAFTD_HISTORY_AGE=90m RAFTD_HISTORY_BYTES=3MiB RAFTD_QUOTA_BYTES=5MiB RAFTD_LOG_FORMAT=json RAFTD_MAX_KEY_BYTES=1KiB RAFTD_MAX_VALUE_BYTES=6KiB RAFTD_MAX_REQUEST_BYTES=1MiB RAFTD_MAX_TRANSACTION_OPERATIONS=7 RAFTD_MAX_CONNECTIONS=80 RAFTD_MAX_REQUESTS_IN_FLIGHT=9 RAFTD_HANDSHAKE_TIMEOUT=6s RAFTD_MAX_FEATURE_LEVEL=1; raftd --check-config | settings
    export RAFTD_CONFIG=all.toml; raftd --check-config | settings
    raftd --id 4 --data-dir d --listen 127.0.0.1:7004 --join 127.0.0.1:7001,127.0.0.1:7002 --check-config | settings
    raftd --dev --data-dir d --check-config | settings
    raftd --id 1 --data-dir d --listen 192.0.2.1:7001 --insecure --client-cert-users=false --check-config | settings
    { raftd init made --nodes db1,db2:7002 --names db --data-dir /d && raftd init made --add-node db3 && raftd init made --add-client app && raftd init made --renew; } > /dev/null; raftd --config made/3/raftd.toml --check-config | settings
    certificates
    echo secret > password
    raftd --id 1 --data-dir d --listen 127.0.0.1:7001 --cert-file server.pem --key-file server-key.pem --trusted-ca-file ca.pem --client-cert-auth --client-tls accept --peer-cert-file peer.pem --peer-key-file peer-key.pem --peer-trusted-ca-file peer-ca.pem --peer-cert-allowed-name peer --peer-tls dial --http-listen 127.0.0.1:7501 --protocols view --allowed-hosts db --trusted-proxies 127.0.0.9 --initial-root-password-file password --audit-log --check-config > secured.toml; settings < secured.toml
    raftd --config secured.toml --check-config | settings
    raftd --id 1 --data-dir d --listen 127.0.0.1:7001 --also-listen 127.0.0.1:7601 --leader-priority 3 --cert-file server.pem --key-file server-key.pem --trusted-ca-file ca.pem --peer-cert-file server.pem --peer-key-file server-key.pem --peer-trusted-ca-file ca.pem --allow-shared-ca --etcd-name a --etcd-client-urls https://a:2379 --etcd-peer-urls https://a:2380 --etcd-metrics --slow-request-threshold 2s --check-config | settings
    raftd --id 1 --data-dir d --listen 127.0.0.1:7001 --redis-listen 127.0.0.1:7701 --redis-quota 1GiB --redis-receipts=false --redis-master-name jobs --redis-version 7.4.0 --redis-replica-role --check-config | settings
    raftd --id 1 --data-dir d --listen 127.0.0.1:7001 --peer-also-listen 127.0.0.1:7102 --http-listen 127.0.0.1:7501 --http-also-listen 127.0.0.1:7502 --exit-when-removed --etcd-max-txn-ops 1024 --token-ttl 1d --token-ttl-fixed --read-lease 100ms --redis-lease-reads --sentinel-listen 127.0.0.1:7801 --redis-sentinel-commands=false --redis-password-file password --allow-plaintext-passwords --check-config | settings
    raftd etcd --name a --data-dir d --listen-client-urls http://127.0.0.1:7001 --listen-peer-urls http://127.0.0.1:7101 --check-config | settings
    raftctl --cacert ca.pem --cert root.pem --key root-key.pem --endpoints $NOBODY --timeout 1s get a
    start 1 2 3 --cluster 1=127.0.0.1:7001,2=127.0.0.1:7002,3=127.0.0.1:7003 --segment-size 64KiB --history-bytes 4KiB --keep-log 1MiB
    until raftctl status | grep -Eq '"level":([0-9]+),"supported":\1,'; do raftctl --timeout 1s hash --rev 99999 > /dev/null; done; true
    raftctl set a 1
    raftctl put a 2
    raftctl set a 3 --if-absent
    raftctl set short-lived x --ttl 240h
    printf 'from standard input' | raftctl set b -
    raftctl set dash -- -
    raftctl set - 1 --no-such-flag
    raftctl get a
    raftctl get a --rev 1
    raftctl get a --raw
    raftctl get absent
    raftctl get a --rev 99999
    raftctl cas a 2 3
    raftctl cas a 2 3
    raftctl incr a
    raftctl incr a 10
    raftctl incr a -- -5
    raftctl incr b
    shaped raftctl get short-lived
    shaped raftctl scan
    raftctl ls b --limit 1 --from b --keys --rev 4
    raftctl scan --limit 1
    raftctl txn 'if value(a) == "9" && version(a) > 1 && exists(a) && absent(c) then set c 1; get c; scan c --keys --limit 1; del c; del --prefix d else get a'
    raftctl txn 'if mod(a) != 1 || 1 then get a'
    raftctl txn 'if create(a) > 1 then get a else get a; get absent'
    raftctl watch a --from 1 --count 3 --prev
    raftctl watch --prefix d --from 1 --count 2
    shaped raftctl lease grant 240h
    ID=$(raftctl lease grant 240h | sed 's/.*"id":"\([^"]*\)".*/\1/'); raftctl set leased x --lease $ID; raftctl lease keep-alive $ID | shape; raftctl lease list | shape; raftctl lease revoke $ID | shape
    raftctl lease keep-alive 1
    raftctl set a x --lease 1
    raftctl del b
    raftctl rm b
    raftctl del --prefix short
    head -c 1572865 /dev/zero | tr '\0' x | raftctl set large -
    until S=$(raftctl status); echo "$S" | grep -q 'applied_index.*applied_index.*applied_index'; do :; done; echo "$S" | shape
    until S=$(raftctl hash); echo "$S" | grep -q '"equal":true'; do :; done; echo "$S" | shape
    raftctl --timeout 200ms hash --rev 99999; true
    raftctl leader transfer 1 > /dev/null
    until T=$(raftctl leader transfer 2); do :; done; echo "$T" | shape
    until T=$(raftctl leader transfer); do :; done; echo "$T" | shape
    raftctl leader transfer 9
    shaped raftctl member list
    start 4 --join @1
    shaped raftctl member add 4=127.0.0.1:7004
    until PROMOTED=$(raftctl member promote 4); do :; done; echo "$PROMOTED" | shape
    shaped raftctl member remove 4
    stop 4
    rm -r n4
    start 4 --join @1
    shaped raftctl member add 4=127.0.0.1:7004 --wait
    shaped raftctl member remove 4
    raftctl member promote 4
    shaped raftctl backup monday.raftd
    raftctl backup monday.raftd
    raftctl backup - > piped.raftd
    printf %064d 7 > archive.key; "$SERVER" archive run --archive a --key-file archive.key --keep 7d --interval 1s --base-interval 1d 2> /dev/null & until raftd archive verify --archive a --key-file archive.key > /dev/null 2>&1; do :; done; raftctl set gone x > /dev/null; raftctl del gone > /dev/null; kill $!; wait $!
    export RAFTD_ARCHIVE=a RAFTD_ARCHIVE_KEY_FILE=archive.key; shaped raftd archive list; shaped raftd archive log --since 1h --until 2999-01-01T00:00Z --deletions; shaped raftd archive extract --latest latest.raftd --cluster-id $(ls a)
    raftd archive extract --archive a --key-file archive.key --index 999999 never.raftd
    raftd archive extract --archive a --key-file archive.key --removed-by 999999 never.raftd
    raftd archive extract --archive a --key-file archive.key --at '1h ago' never.raftd
    raftd archive verify --archive a --key-file archive.key --max-age 1ms > /dev/null
    raftd archive prune --archive a --key-file archive.key --keep 7d --dry-run
    raftd archive --cloud-credentials --help > /dev/null
    shaped raftctl health
    shaped raftctl health --without 1
    raftctl no-such-command
    raftctl --no-such-flag
    raftctl --version > /dev/null
    raftctl --help > /dev/null
    raftctl help set > /dev/null
    raftctl completions bash > /dev/null && raftctl completions zsh > /dev/null && raftctl completions fish > /dev/null
    raftctl timing on
    raftctl unwatch
    raftctl exit
    printf 'set a 1\n\n# a comment\nno-such-command\nget a\n' | raftctl
    printf 'set a 1\nno-such-command\nget a\nget absent\n' | raftctl --keep-going
    export RAFTCTL_KEEP_GOING=true; printf 'no-such-command\nget absent\n' | raftctl
    raftctl --output text get a
    export RAFTCTL_OUTPUT=text; raftctl get a
    for read in linearizable lease local; do raftctl --read $read get a; export RAFTCTL_READ=$read; raftctl get a; done
    NODE=$RAFTCTL_ENDPOINTS; unset RAFTCTL_ENDPOINTS RAFTCTL_TIMEOUT; raftctl --endpoints $NODE --timeout 20s get a
    raftctl --endpoints $NOBODY --timeout 1s set a 1
    raftctl --endpoints $NOBODY --timeout 1s get a
    raftd --id 1 --data-dir n1 --listen 127.0.0.1:0
    raftd --id 9 --data-dir d9 --listen ${RAFTCTL_ENDPOINTS%%,*} --cluster 9=127.0.0.1:7009
    shaped raftctl bench --clients 2 --connections 1 --ops 20 --key-size 16 --value-size 10 --mix set=50,get=50
    raftctl del --prefix bench/ > /dev/null
    while raftctl get a --rev 1 > /dev/null; do raftctl set filler $(printf '%05000d' 0) > /dev/null; done; raftctl get a --rev 1 | shape; raftctl get a --rev 1 > /dev/null
    shaped raftctl watch a --from 1
    printf 'set r/1 x --large\ntouch r/1 --ttl 240h\nset r/1 y --keep-lease\ntouch r/1 --no-lease\ntouch absent\nscan --from r --to s\ncount r/\n' | raftctl | shape
    shaped raftctl count --prefix r/ --from-key r --to-key s --read lease
    shaped raftctl txn 'if lease(--prefix r/) == none then incr r/2; (if absent(--from r --to s) then else touch r/1); count r/'
    R=$(raftctl set r/3 x | sed 's/.*"revision"://; s/}//'); raftctl watch --from-key r --to s --from $R --count 1 --full | shape
    printf 'lease grant 240h --id 7f\nlease show 7f --keys\nlease revoke 7f\ndel --from r --to s\n' | raftctl | shape
    shaped raftctl compact $(raftctl set r/4 x | sed 's/.*"revision"://; s/}//')
    raftctl import etcd $NOBODY --prefix r/ --once --replace --etcd-user root --etcd-password-file password --etcd-cacert ca.pem --etcd-cert root.pem --etcd-key root-key.pem
    raftctl import etcd $NOBODY --merge
    raftctl import etcd $NOBODY --from 2
    raftctl import redis redis://$NOBODY/1 --dry-run --into-database 2 --allow-plaintext-passwords
    raftctl export redis rediss://root@$NOBODY/1 --replace --into-database 2 --redis-password-file password --redis-cacert ca.pem --redis-cert root.pem --redis-key root-key.pem
    raftctl import redis rediss://root@$NOBODY/1 --replace --redis-password-file password --redis-cacert ca.pem --redis-cert root.pem --redis-key root-key.pem
    raftctl set u/1 x > /dev/null; raftctl history --prefix u/ --limit 5 --rev 99999 --keys | shape
    R=$(raftctl set u/1 y | sed 's/.*"revision"://; s/}//'); raftctl del u/1 > /dev/null; raftctl revert u/1 --to $R --dry-run | shape; shaped raftctl revert --prefix u/ --to $R --yes --ttl 240h
    shaped raftctl revert --all --ago 0s --with-locks
    raftctl export --prefix u/ 2> /dev/null | tee keys.jsonl; shaped raftctl import file keys.jsonl
    shaped raftctl import file keys.jsonl --keep-existing
    shaped raftctl export --prefix u/ --file saved.jsonl
    raftctl set f/1 --file password > /dev/null; shaped raftctl get f/1 --full; shaped raftctl get f/1 --file value
    export VISUAL=true; shaped raftctl edit f/1 --file keys.jsonl; raftctl del f/1 > /dev/null
    raftctl backup undo.raftd > /dev/null; shaped raftctl revert --prefix u/ --from-backup undo.raftd --overwrite
    raftctl revert --all --from-backup undo.raftd --merge left --into-database 9 2> /dev/null | shape
    raftctl export --from-backup monday.raftd --prefix a 2> /dev/null
    shaped raftctl du u --separator /
    raftctl clients --limit 1 | shape
    raftctl lock job --ttl 1h --wait 0s -- sh -c 'test "$RAFTCTL_LOCK_TOKEN" -gt 0 && test -n "$RAFTCTL_LOCK_KEY" && exit 7' 2> /dev/null
    shaped raftctl del --all
    raftctl top --interval 500ms --count 1 > /dev/null
    shaped raftctl record recording.html --seconds 2 --values
    printf 'role add app\nrole grant app read a\nrole grant app write --prefix b\nrole grant app readwrite --from c --to d\nrole list\n' | raftctl | shape
    printf 'user add alice --no-password\nuser passwd alice --new-password-file password\nuser grant alice app\nuser list\n' | raftctl | shape
    shaped raftctl user add reader --no-password --readonly a,b --readwrite c
    raftd init named --nodes db1 > /dev/null; raftd init named --add-name db > /dev/null
    raftd init moved --nodes db1,db2 > /dev/null; raftd init moved --move-node 1=db3 > /dev/null && raftd init moved --remove-node 2 > /dev/null
    export RAFTCTL_NEW_PASSWORD=secret; shaped raftctl auth enable
    raftctl --user alice --password-file password auth status
    raftctl --user alice --password-file password set a 1
    export RAFTCTL_USER=root RAFTCTL_PASSWORD=secret; shaped raftctl auth disable
    printf 'user revoke alice app\nuser delete alice\nrole revoke app a\nrole delete app\n' | raftctl | shape
    stop
    raftd --id 2 --data-dir n1 --listen 127.0.0.1:0
    raftd log --data-dir n1 --from 2 --to 2 | shape | cut -d " " -f 1-4
    shaped raftd replay --data-dir n1 --to 4
    shaped raftd replay --data-dir n1 --to 4 --diff n2
    shaped raftd replay --data-dir n1 --to 4 --backup replayed.raftd
    shaped raftd replay --data-dir n1 --to 4 get a
    shaped raftd replay --data-dir n1 --to 4 scan a
    raftd verify --data-dir n1 | shape | grep -v ^snapshot
    raftd verify --data-dir no-such-directory
    shaped raftd restore --from piped.raftd --data-dir n6 --id 6 --cluster 6=127.0.0.1:7006
    shaped raftd restore --from monday.raftd --data-dir n7 --id 7 --cluster 7=127.0.0.1:7007
    raftd restore --from monday.raftd --data-dir n7 --id 7 --cluster 7=127.0.0.1:7007
    raftd restore --from monday.raftd --config named/1/raftd.toml > /dev/null
    raftd recover --data-dir n1 --yes --config moved/1/raftd.toml > /dev/null
    shaped raftd recover --data-dir n1 --data-dir n2 --data-dir n3
    END=$(for node in n1 n2 n3; do raftd log --data-dir $node; done | sed -E 's/index=([0-9]+) term=([0-9]+).*/\1@\2/' | sort -n | tail -n 1); shaped raftd recover --data-dir n1 --data-dir n2 --data-dir n3 --branch $END
    shaped raftd recover --data-dir n1 --data-dir n2 --data-dir n3 --yes --into n8 --id 8 --cluster 8=127.0.0.1:7008
    start 1
    raftctl --timeout 3s set a 1
    stop
    printf x > n3/formation; printf x > n3/formation.copy; raftd --id 3 --data-dir n3 --listen 127.0.0.1:0
    xtask cluster up -n 5 --name x --release --detach --tls --help > /dev/null
    xtask cluster --name x --help > /dev/null
    for command in 'kill leader' 'restart 1' 'pause 1' 'resume 1' 'cut 1-2' 'isolate 3' status heal down rm; do xtask cluster $command --name x --help > /dev/null || exit; done
    xtask bench --against etcd --only put,get --rounds 2 --quick --programs . --render --help > /dev/null
    xtask fuzz log --minutes 5 --help > /dev/null
    xtask package --only crates --verify --debug --help > /dev/null
    xtask playground --output page.html --rustc rustc --help > /dev/null
    xtask ci --help > /dev/null
"#;

/// The commands, which begin in an empty folder.
pub(super) fn commands(session: &mut Session) -> String {
    assert_eq!(flags_not_tried(session), [""; 0], "{} must try every flag", file!());
    COMMANDS.to_owned()
}

/// The flags of `programs` that the recorded commands of the next release would miss.
///
/// # Panics
/// If the programs have no help.
pub fn untried_flags(programs: &Programs) -> Vec<String> {
    flags_not_tried(&mut Session::new(programs))
}

fn flags_not_tried(session: &mut Session) -> Vec<String> {
    let mut flags = session.run(&ALL_FLAGS.replace('\n', " "));
    assert!(!flags.is_empty(), "the help of the programs names flags");
    flags.retain(|flag| !COMMANDS.contains(&**flag));
    flags
}
