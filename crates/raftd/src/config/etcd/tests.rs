#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

use etcd_gateway::member_id;
use proptest::prelude::*;

use super::*;
use crate::config::{Inputs, Loaded};

/// What kubeadm 1.34 writes for the first node of a control plane.
const KUBEADM: &str = "--advertise-client-urls=https://10.0.0.1:2379 --cert-file=server.crt --client-cert-auth=true \
    --data-dir=/var/lib/etcd --feature-gates=InitialCorruptCheck=true --initial-advertise-peer-urls=https://10.0.0.1:2380 \
    --initial-cluster=cp1=https://10.0.0.1:2380 --key-file=server.key \
    --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379 --listen-metrics-urls=http://127.0.0.1:2381 \
    --listen-peer-urls=https://10.0.0.1:2380 --name=cp1 --peer-cert-file=peer.crt --peer-client-cert-auth=true \
    --peer-key-file=peer.key --peer-trusted-ca-file=ca.crt --snapshot-count=10000 --trusted-ca-file=ca.crt \
    --watch-progress-notify-interval=5s";

/// Loads a line whose words before the first flag are variables.
fn load_stored(line: &str, stored: Option<Stored>) -> Result<Loaded, String> {
    let (mut words, mut variables) = (line.split_whitespace().peekable(), Vec::new());
    while let Some(variable) = words.next_if(|word| !word.starts_with('-')) {
        variables.extend(variable.split_once('=').map(|(name, text)| (name.into(), text.into())));
    }
    match read(words.map(Into::into).collect(), &variables, |_| stored) {
        Ok(Request::Serve { translation, .. }) => {
            Inputs::translated(translation, variables).load().map_err(|error| error.to_string())
        }
        Ok(Request::Show(text)) => Err(text),
        Err(error) => Err(error.to_string()),
    }
}

fn load(line: &str) -> Result<Loaded, String> {
    load_stored(line, None)
}

fn load_file(text: impl AsRef<[u8]>, flags: &str) -> Result<Loaded, String> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("etcd.yml");
    std::fs::write(&path, text).unwrap();
    load(&format!("--config-file {} {flags}", path.display()))
}

/// Checks settings that are written as `name=value`; without a value, it must not be set.
#[track_caller]
fn check(loaded: Result<Loaded, String>, expected: &str) -> Loaded {
    let loaded = loaded.unwrap();
    for (name, value) in expected.split_whitespace().map(|item| item.split_once('=').unwrap()) {
        assert_eq!(loaded.printed.get(name).map_or("", String::as_str), value, "{name}");
    }
    loaded
}

#[test]
fn without_flags_it_is_a_single_node_at_the_addresses_of_etcd() {
    let id = member_id(["http://localhost:2380"]);
    let expected = format!(
        "id={id} data-dir=default.etcd listen=localhost:2379 peer-listen=localhost:2380 cluster={id}=localhost:2380 \
         protocols=etcd election-timeout=1s..2s heartbeat-interval=100ms history-age=0 quota-bytes= allowed-hosts=*"
    );
    assert_eq!(check(load(""), &expected).notes(), [""; 0]);
}

#[test]
fn the_flags_of_kubeadm_are_translated() {
    let id = member_id(["https://10.0.0.1:2380"]);
    let expected = format!(
        "id={id} listen=127.0.0.1:2379 also-listen=10.0.0.1:2379 advertise=10.0.0.1:2379 peer-listen=10.0.0.1:2380 \
         cluster={id}=10.0.0.1:2380 http-listen=127.0.0.1:2381 cert-file=server.crt key-file=server.key trusted-ca-file=ca.crt \
         client-cert-auth=true peer-cert-file=peer.crt peer-key-file=peer.key peer-trusted-ca-file=ca.crt allow-shared-ca=true \
         etcd-name=cp1 etcd-client-urls=https://10.0.0.1:2379 etcd-peer-urls=https://10.0.0.1:2380 etcd-metrics=true"
    );
    let loaded = check(load(KUBEADM), &expected);
    let [shared_ca, ignored] = loaded.notes() else { panic!("{:?}", loaded.notes()) };
    assert!(shared_ca.contains("any client can act as a peer"));
    assert!(
        ignored.ends_with("here: --feature-gates, --snapshot-count, --watch-progress-notify-interval"),
        "{ignored}"
    );
    assert!(loaded.to_toml().contains("also-listen = \"10.0.0.1:2379\"  # --listen-client-urls\n"));
    assert_eq!(loaded.config.warnings(), []);

    let joining =
        "--initial-cluster cp0=https://10.0.0.9:2380,cp1=https://10.0.0.1:2380 --initial-cluster-state existing";
    check(load(&format!("{KUBEADM} {joining}")), &format!("id={id} join=10.0.0.9:2380 cluster="));
}

#[test]
fn a_data_directory_keeps_its_id_whatever_the_flags_say() {
    let stored = |is_formed| Some(Stored { id: NodeId::new(7).unwrap(), is_formed });
    assert!(!check(load_stored(KUBEADM, stored(false)), "id=7 cluster=7=10.0.0.1:2380").is_id_a_guess());
    check(load_stored("--initial-cluster-state existing", stored(true)), "id=7 cluster= join= advertise-peer=");
    let moved = "--name a --initial-cluster a=http://new-a:1,b=http://new-b:1";
    check(load_stored(moved, stored(true)), "id=7 cluster= join=new-b:1 advertise-peer=new-a:1");
    assert!(load(moved).unwrap().is_id_a_guess());
    assert!(!load(&format!("RAFTD_ID=3 {moved} --initial-cluster-state existing")).unwrap().is_id_a_guess());
}

#[test]
fn values_are_written_as_in_go_and_flags_override_variables() {
    let https = "--listen-client-urls https://h:1 --advertise-client-urls https://h:1 --cert-file c --key-file k";
    for (line, expected) in [
        ("-data-dir a -data-dir=b --enable-v2 --max-wals 3 --experimental-new", "data-dir=b"),
        ("ETCD_DATA_DIR=a ETCD_VERSION=3 ETCD_NAME=", "data-dir=a"),
        ("ETCD_DATA_DIR=a --data-dir b", "data-dir=b"),
        ("RAFTD_PROTOCOLS=etcd,view RAFTD_MEMORY=1GiB", "protocols=etcd,view memory=1GiB"),
        (
            "--listen-client-urls http://:1/ --advertise-client-urls http://0.0.0.0:1",
            "listen=0.0.0.0:1 advertise=127.0.0.1:1",
        ),
        ("--advertise-client-urls http://127.0.0.1:1,http://db:1", "advertise=db:1"),
        ("--listen-peer-urls http://127.0.0.1:2,http://[::2]:2", "peer-listen=127.0.0.1:2 peer-also-listen=[::2]:2"),
        ("--listen-peer-urls http://localhost:2,http://127.0.0.1:2", "peer-listen=localhost:2 peer-also-listen="),
        ("--listen-peer-urls http://127.0.0.1:2,http://[::]:2", "peer-listen=[::]:2 peer-also-listen="),
        ("--listen-metrics-urls http://a:1,http://b:1", "http-listen=a:1 http-also-listen=b:1"),
        ("--quota-backend-bytes 8.589934592e+09 --election-timeout 1e3", "quota-bytes=8GiB election-timeout=1s..2s"),
        ("--max-txn-ops 0400 --quota-backend-bytes 0x4000_0000", "etcd-max-txn-ops=256 quota-bytes=1GiB"),
        ("--max-txn-ops 1024", "etcd-max-txn-ops=1024"),
        ("--max-txn-ops 1000000", "etcd-max-txn-ops=65536"),
        ("--auth-token simple", "token-ttl=5m token-ttl-fixed="),
        ("--auth-token-ttl 600", "token-ttl=10m token-ttl-fixed="),
        ("--auth-token jwt,pub-key=a,priv-key=b,sign-method=RS256,ttl=1h30m", "token-ttl=90m token-ttl-fixed=true"),
        ("--auth-token jwt", "token-ttl=5m token-ttl-fixed=true"),
        ("--heartbeat-interval 500 --election-timeout 5000", "heartbeat-interval=500ms election-timeout=5s..10s"),
        ("--quota-backend-bytes 8589934592", "quota-bytes=8GiB"),
        ("--quota-backend-bytes -1", "quota-bytes=0"),
        ("--auto-compaction-retention 2", "history-age=2h"),
        ("--auto-compaction-retention 1h0.5m", "history-age=3630s"),
        ("--auto-compaction-mode revision --auto-compaction-retention 1000", "history-age=0"),
        ("--log-level FATAL --log-format json", "log-filter=error log-format=json"),
        ("--auto-tls=false --proxy off --client-cert-auth=F", "client-cert-auth="),
        (&format!("{https} --auto-tls --trusted-ca-file a"), "client-cert-users=false"),
        (&format!("{https} --client-cert-auth --trusted-ca-file a"), "client-cert-users= insecure=true"),
    ] {
        check(load(line), expected);
    }
}

#[test]
fn restrictions_are_honoured() {
    let suites =
        "TLS_RSA_WITH_AES_128_CBC_SHA,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
    for (flags, expected) in [
        ("--peer-cert-allowed-cn a,b", "peer-cert-allowed-name=CN=a,CN=b"),
        ("--peer-cert-allowed-hostname db.test", "peer-cert-allowed-name=SAN=db.test"),
        ("--tls-min-version TLS1.3", "tls12-ciphers=none"),
        ("--cipher-suites TLS_RSA_WITH_AES_128_CBC_SHA", "tls12-ciphers=none"),
        (
            &format!("--cipher-suites {suites}"),
            "tls12-ciphers=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
        ),
        ("--host-whitelist db.test", "allowed-hosts=db.test"),
    ] {
        check(load(&format!("{KUBEADM} {flags}")), expected);
    }
}

/// Whatever the scheme, a restriction changes the settings or is refused.
#[test]
fn no_restriction_is_ignored() {
    let refused = flags::REFUSED.iter().flat_map(|(names, _)| *names);
    for name in flags::RESTRICTIONS.iter().chain(refused) {
        for base in ["", KUBEADM] {
            let (before, after) = (load(base).unwrap(), load(&format!("{base} --{name}=other")));
            // Beside a certificate, these have no effect in etcd either.
            if name.ends_with("auto-tls") && base == KUBEADM {
                assert_eq!(after.unwrap().config, before.config, "--{name}");
                continue;
            }
            assert!(after.ok().is_none_or(|after| after.config != before.config), "--{name} with {base:?}");
        }
    }
    for name in flags::RESTRICTING_SWITCHES {
        assert!(load(&format!("--{name}")).unwrap_err().contains("has http; use https there"), "{name}");
    }
}

#[test]
fn errors_name_the_flag_of_etcd_and_the_cure() {
    for (line, error) in [
        ("--data-dri d", "--data-dri is not a flag of etcd; did you mean --data-dir?"),
        ("--memory 1GiB", "raftd's own settings are RAFTD_* variables here"),
        ("--name", "--name needs a value"),
        ("--client-cert-auth false", "\"false\" is not a flag; a switch takes its value after ="),
        ("ETCD_LISTEN_CLIENT_URLS=db:1", "ETCD_LISTEN_CLIENT_URLS db:1: expected URLs such as"),
        ("--listen-client-urls https://db:1,http://127.0.0.1:1", "cannot mix http and https"),
        ("--listen-client-urls https://db:1", "--listen-client-urls has https, which needs --cert-file"),
        ("--listen-client-urls http://db", "the port is missing"),
        ("--listen-metrics-urls https://db:1", "does not require TLS"),
        ("--initial-cluster a=http://a:1", "this node, \"default\", is not in the list"),
        ("--initial-cluster-state existing", "there is no cluster to join"),
        ("--auto-compaction-retention 1x", "expected a number of hours, or a duration"),
        ("--auth-token jwt,ttl=soon", "expected a ttl such as 10m"),
        ("--quota-backend-bytes 1.5", "expected a number of bytes"),
        ("--force-new-cluster", "--force-new-cluster is not supported: use `raftd recover`"),
    ] {
        let found = load(line).unwrap_err();
        assert!(found.contains(error), "{line}: {found}");
    }
}

#[test]
fn the_values_of_unknown_variables_stay_out_of_the_log() {
    let loaded = load("ETCD_ROOT_PASSWORD=secret").unwrap();
    assert_eq!(loaded.notes(), ["these settings of etcd have no effect here: ETCD_ROOT_PASSWORD"]);
}

/// In the form that k3s writes.
const FILE: &str = "\
# A comment.
name: 'n1'
data-dir:
wal-dir: null
advertise-client-urls: https://10.0.0.1:2379
listen-client-urls: https://127.0.0.1:2379,https://10.0.0.1:2379
listen-client-http-urls: https://127.0.0.1:2382
listen-peer-urls: https://127.0.0.1:2380,https://10.0.0.1:2380
initial-advertise-peer-urls: https://10.0.0.1:2380
election-timeout: 5000
log-outputs:
- stderr
socket-options: {reuse-port: true}
client-transport-security:
  cert-file: c
  key-file: k
  client-cert-auth: true
  trusted-ca-file: \"a\"
  auto-tls: false
peer-transport-security:
  cert-file: pc
  key-file: pk
  trusted-ca-file: pa
  allowed-cn: [one, two]
";

#[test]
fn a_file_replaces_flags_and_variables_however_it_was_saved() {
    let expected = "data-dir=n1.etcd also-listen=10.0.0.1:2379,127.0.0.1:2382 peer-also-listen=10.0.0.1:2380 cert-file=c \
                    trusted-ca-file=a peer-cert-file=pc peer-cert-allowed-name=CN=one,CN=two election-timeout=5s..10s";
    for text in [
        FILE.to_owned(),
        format!("# old\n{FILE}").replace('\n', "\r"),
        format!("\u{feff}---\n{}", FILE.trim_end()).replace('\n', "\r\n"),
    ] {
        let loaded = check(load_file(text, "--data-dir other --cert-file c"), expected);
        let ignored = loaded.notes().last().unwrap();
        assert!(["--data-dir", "log-outputs", "socket-options"].iter().all(|name| ignored.contains(name)), "{ignored}");
    }
    check(load_file("", ""), "data-dir=default.etcd");
    check(load_file(r#"{"data-dir": "d"}"#, ""), "data-dir=d");
}

#[test]
fn a_file_that_an_earlier_release_read_is_read_although_strict_yaml_forbids_it() {
    let wrapped_without_indent = "cipher-suites:\n  - \"TLS_ECDHE_RSA_WITH_AES_128_\\\n  GCM_SHA256\"\n";
    let control_characters = "# it\u{e2}\u{80}\u{99}s \u{1b}[0m\n";

    for lines in [wrapped_without_indent, control_characters] {
        check(load_file(format!("{lines}data-dir: /db\n"), ""), "data-dir=/db");
    }
}

#[test]
fn aliases_stand_for_their_values_within_a_limit() {
    let text = "listen-client-urls: &urls [https://a:1, https://b:1]\nadvertise-client-urls: *urls\n\
                listen-peer-urls: https://a:2\nname: &name n\ndata-dir: *name\n\
                client-transport-security: &tls {cert-file: c, key-file: k, trusted-ca-file: a}\n\
                peer-transport-security: {<<: *tls, key-file: pk}";
    check(load_file(text, ""), "etcd-client-urls=https://a:1,https://b:1 data-dir=n peer-cert-file=c peer-key-file=pk");

    let doubling: String = (1..60).map(|n| format!("a{n}: &a{n} [*a{0}, *a{0}]\n", n - 1)).collect();
    assert!(load_file(format!("a0: &a0 x\n{doubling}"), "").unwrap_err().contains("too large"));
}

#[test]
fn errors_in_a_file_name_its_line() {
    for (text, flags, error) in [
        ("name: a\nelection-timeout: soon", "", "etcd.yml:2: election-timeout soon: expected milliseconds"),
        ("name: a\n  b: c", "", "etcd.yml:2: invalid YAML"),
        ("name: a\nb: &b [*b]", "", "etcd.yml:2: an alias stands within its own anchor"),
        ("ETCD_NAME=a", "", "etcd.yml:1: expected lines such as"),
        ("client-transport-security:\n  allowed-hostname: [a]", "", "etcd.yml:2: allowed-hostname is not supported"),
        ("name: a", "--client-cert-auth", "move it into the file"),
        ("name: a", "--client-crl-file crl", "raftd reads no revocation lists"),
    ] {
        let found = load_file(text, flags).unwrap_err();
        assert!(found.contains(error), "{text}: {found}");
    }
    assert!(load_file(format!("a: {}", "[".repeat(100_000)), "").is_err());
}

#[test]
fn the_manual_names_every_flag_that_is_not_ignored() {
    let manual = include_str!("../../../../../docs/operate/etcd-flags.md");
    let missing = flags::names().filter(|name| !flags::IGNORED.contains(name) && !flags::COMMANDS.contains(name));
    assert_eq!(missing.filter(|name| !manual.contains(&format!("`--{name}`"))).collect::<Vec<_>>(), [""; 0]);
}

proptest! {
    #[test]
    fn no_value_and_no_file_panics(
        name in prop::sample::select(flags::names().filter(|name| *name != "config-file").collect::<Vec<_>>()),
        value in "(https?://|[a-z]=|[0-9.]{1,25}|[hms:,/é\\[\\]-]){0,8}",
        text in "(name|peer-transport-security|[:\\[\\]{}&*?!'\"|é-]| |\n){0,24}",
    ) {
        let of_file = yaml::parse(Path::new("f"), &text).and_then(|given| translate::all(given, |_| None));
        let errors = [load(&format!("--{name}={value}")).err(), of_file.err().map(|refusal| refusal.0)];
        prop_assert!(errors.into_iter().flatten().all(|error| !error.is_empty()));
    }
}
