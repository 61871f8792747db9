//! Configurations and what becomes of them.

#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

mod help;

use std::ffi::OsString;
use std::fs;
use std::os::unix::ffi::OsStringExt;
use std::time::Duration;

use proptest::prelude::*;
use raft_core::NodeId;

use super::log::{LogFilter, LogFormat};
use super::row::Presence;
use super::*;
use crate::exit::error_line;
use crate::process::cli::{self, Invocation, ServerFlags};

/// What a server was started with.
#[derive(Clone, Copy, Default)]
struct Start<'a> {
    /// Words of the command line.
    flags: &'a str,
    variables: &'a [(&'a str, &'a str)],
    file: Option<&'a [u8]>,
}

impl Start<'_> {
    fn load(self) -> Result<Loaded, ConfigError> {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("raftd.toml");
        if let Some(content) = self.file {
            fs::write(&path, content).unwrap();
        }
        let words = ["raftd"].into_iter().chain(self.flags.split_whitespace()).map(OsString::from);
        let mut request = server_request(words);
        request.config = self.file.map(|_| path);
        load(request, self.variables.iter().map(|(name, value)| (name.into(), value.into())))
    }

    fn config(self) -> Config {
        self.load().unwrap().config
    }

    /// The line the process would print, with the file's folder left out.
    fn error(self) -> String {
        let line = error_line(&self.load().unwrap_err());
        match line.split_once("raftd.toml") {
            Some((before, after)) => {
                let before = before.rsplit_once(' ').unwrap().0;
                format!("{before} raftd.toml{after}")
            }
            None => line,
        }
    }
}

fn server_request(words: impl IntoIterator<Item = OsString>) -> ServerFlags {
    let Invocation::Server(request) = cli::parse(words).unwrap() else { panic!("these are the flags of a server") };
    request
}

fn load(
    request: ServerFlags,
    variables: impl IntoIterator<Item = (OsString, OsString)>,
) -> Result<Loaded, ConfigError> {
    Inputs::new(request.settings, request.config, variables).load()
}

/// What a command line with this flag alone asks for.
fn with_config_file(path: &Path) -> ServerFlags {
    server_request(["raftd".into(), "--config".into(), path.into()])
}

const MINIMAL: &str = "--id 1 --data-dir data --listen 127.0.0.1:7001";

fn with_flags(flags: &str) -> String {
    format!("{MINIMAL} {flags}")
}

fn address(text: &str) -> HostPort {
    text.parse().unwrap()
}

fn node(id: u64) -> NodeId {
    NodeId::new(id).unwrap()
}

#[test]
fn no_source_takes_a_tilde_for_a_folder() {
    let flags = "--id 1 --listen 127.0.0.1:7001";
    for start in [
        Start { flags: &format!("{flags} --data-dir=~/raftd"), ..Start::default() },
        Start { flags, variables: &[("RAFTD_DATA_DIR", "~/raftd")], file: None },
        Start { flags, variables: &[("RAFTD_CONFIG", "~/raftd")], file: None },
        Start { flags, variables: &[], file: Some(b"data-dir = '~/raftd'") },
        Start { flags, variables: &[], file: Some(b"relative-to-file = true\ndata-dir = '~/raftd'") },
    ] {
        let error = start.error();
        assert!(error.contains("only a shell expands ~") && error.ends_with("write ./~/raftd"), "{error}");
    }
}

#[test]
fn the_defaults_are_the_contract() {
    let config = Start { flags: MINIMAL, ..Start::default() }.config();
    assert_eq!((config.id(), config.data_dir()), (node(1), Path::new("data")));
    assert_eq!(config.timers().election_timeout_min, Duration::from_millis(150));
    assert_eq!(config.timers().election_timeout_max, Duration::from_millis(300));
    assert_eq!(config.timers().heartbeat_interval, Duration::from_millis(30));
    assert_eq!((config.segment_size_bytes(), config.snapshot_threshold_bytes()), (64 << 20, 64 << 20));
    assert_eq!(config.policy(), kv_store::Policy::default());
    assert_eq!((config.log_format(), &config.settings().log_filter), (LogFormat::Pretty, &LogFilter::default()));
    let limits = Limits {
        key_bytes: 4 << 10,
        value_bytes: 1 << 20,
        request_bytes: 2 << 20,
        transaction_operations: 128,
        connections: 8192,
        requests_in_flight: 1024,
        handshake: Duration::from_secs(5),
    };
    assert_eq!(config.limits(), limits);
    assert_eq!((config.cluster(), config.peer_listen()), (None, None));
    assert!(config.dial().is_empty());
    assert_eq!(config.warnings(), [Warning::OpenWire { listen: address("127.0.0.1:7001") }]);
}

#[test]
fn the_warning_names_the_port_for_redis_if_only_that_is_exposed() {
    let config =
        |more| Start { flags: &format!("{MINIMAL} --redis-listen 0.0.0.0:6379 {more}"), ..Start::default() }.config();
    assert_eq!(config("--insecure").warnings(), [Warning::OpenWire { listen: address("0.0.0.0:6379") }]);
    assert!(config("").expects_strangers() && !config("--insecure").expects_strangers());
}

/// Flags, and the problem with them; after `!`, the whole message where it blames something else.
const REFUSED: &str = r#"
--heartbeat-interval 75ms => the heartbeat interval must be less than half the minimum election timeout (150ms), so less than 75ms
--election-timeout 50ms..100ms => ! heartbeat-interval 30ms (the default): the heartbeat interval must be less than half the minimum election timeout (50ms), so less than 25ms
--redis-lease-reads true => this also needs --read-lease
--election-timeout 150ms..299ms => the maximum must be at least twice the minimum, as in 150ms..300ms
--election-timeout 300ms..150ms => the maximum must be at least twice the minimum, as in 300ms..600ms
--election-timeout 100ms...5s => expected a range MIN..MAX, such as 150ms..300ms
--election-timeout 150ms => expected a range MIN..MAX, such as 150ms..300ms
--election-timeout 0ms..1ms => expected a value from 1ms to 3600s
--election-timeout 150..300 => the unit is missing; write 150ms or 150s
--election-timeout 1s..99999999999999999999s => the value is too large
--heartbeat-interval -5ms => the value must not be negative
--heartbeat-interval 0ms => expected a value from 1ms to 3600s
--handshake-timeout 2h => expected a value from 1ms to 3600s
--handshake-timeout 2x => unknown unit "x"; use ms, s, m, h or d
--cluster 1=a:1,2=a:1 => a:1 is listed for nodes 1 and 2; each member needs its own address
--cluster 1=DB:1,2=db:1 => db:1 is listed for nodes 1 and 2; each member needs its own address
--cluster 2=a:1,3=a:2 => node 1 is not listed; to add it to a running cluster, replace --cluster with --join HOST:PORT of a member; to form a new cluster, list it on every node or correct --id
--cluster 1=a:1,1=a:2 => node 1 is listed twice
--cluster 1=a:1,0=a:2 => "0=a:2": node IDs start at 1
--cluster 1=a:1, => an item of the list is empty
--cluster a:1 => invalid item "a:1": expected ID=HOST:PORT
--cluster 1=a:65536 => "1=a:65536": invalid port 65536: the largest is 65535
--cluster 1=a:0 => "1=a:0": port 0 means "any free port", but others must connect to this address; give its port
--cluster 1=0.0.0.0:1 => "1=0.0.0.0:1": others cannot connect to the wildcard address 0.0.0.0:1; use one that they can reach
--cluster 1=::1:7001 => "1=::1:7001": write an IPv6 address in brackets: [::1]:7001
--cluster 1=a:1 --join b:2 => ! --cluster forms a new cluster and --join enters an existing one; use only one of them
--cluster 1=http://a:1 => "1=http://a:1": expected HOST:PORT without a scheme, such as 10.0.0.1:7001
--join https://b:2 => expected HOST:PORT without a scheme, such as 10.0.0.1:7001
--redis-listen redis://a => expected HOST:PORT without a scheme, such as 10.0.0.1:7001
--join b:2, => an item of the list is empty
--join b => the port is missing; write b:7001, for example
--join 0.0.0.0:7001 => others cannot connect to the wildcard address 0.0.0.0:7001; use one that they can reach
--dial 1=a:1 => node 1 is this node, which does not dial itself
--dial 2=a:1 --dial 2=a:2 => ! --dial 2=a:1,2=a:2: node 2 is listed twice
--peer-listen 127.0.0.1 => the port is missing; write 127.0.0.1:7001, for example
--advertise 0.0.0.0:7001 => others cannot connect to the wildcard address 0.0.0.0:7001; use one that they can reach
--advertise a:0 => port 0 means "any free port", but others must connect to this address; give its port
--segment-size 64MB => unknown unit "MB"; use bytes without a unit, or KiB, MiB, GiB
--segment-size 0 => expected a value from 4KiB to 1GiB
--snapshot-threshold 0 => expected a value from 1 to 1048576GiB
--max-key-bytes 0 => expected a value from 1 to 4KiB
--max-connections 0 => expected a value from 1 to 1000000
--max-connections 8k => expected a number without "k"
--max-value-bytes 1048577 => expected a value from 1 to 1MiB
--max-request-bytes 2097153 => expected a value from 1KiB to 2MiB
--max-request-bytes 1MiB => a request with the largest key and value has up to 1029KiB; raise max-request-bytes to that, or lower max-key-bytes or max-value-bytes
--log-format xml => expected pretty or json
--history-age 5 => expected a duration with d, h, m or s, such as 24h; or 0 for no limit
--history-age 1y => expected a duration with d, h, m or s, such as 24h; or 0 for no limit
--max-feature-level x => expected a number
--max-feature-level 4294967296 => the value is too large
"#;

#[test]
fn invalid_flags_are_rejected_with_advice() {
    for line in REFUSED.lines().filter(|line| !line.is_empty()) {
        let (wrong, problem) = line.split_once(" => ").unwrap();
        let message = match problem.strip_prefix("! ") {
            Some(message) => format!("raftd: {message}"),
            None => format!("raftd: {wrong}: {problem}"),
        };
        let flags = with_flags(wrong);
        assert_eq!(Start { flags: &flags, ..Start::default() }.error(), message);
    }
}

#[test]
fn missing_settings_are_named() {
    let table = [("", "--id, --data-dir, --listen are missing"), ("--id 1 --listen a:1", "--data-dir is missing")];
    for (flags, message) in table {
        let expected =
            format!("raftd: {message}, and a new node needs --cluster or --join; see raftd --help, or try raftd --dev");
        assert_eq!(Start { flags, ..Start::default() }.error(), expected);
    }
    let table = [
        ("--id 0 --data-dir d --listen a:1", "--id 0: node IDs start at 1"),
        ("--id -1 --data-dir d --listen a:1", "--id -1: the value must not be negative"),
        ("--id one --data-dir d --listen a:1", "--id one: expected a number"),
        ("--id 18446744073709551616 --data-dir d --listen a:1", "--id 18446744073709551616: the value is too large"),
        ("--id 1 --data-dir= --listen a:1", "--data-dir : the name of the data directory is empty"),
        ("--id 1 --data-dir d --listen a:65536", "--listen a:65536: invalid port 65536: the largest is 65535"),
        (
            "--id 1 --data-dir d --listen 0.0.0.0:7001",
            "--listen 0.0.0.0:7001: clients cannot connect to a wildcard address; pass --advertise HOST:PORT, the address that they can reach",
        ),
        (
            "--id 1 --data-dir d --listen [::]:7001 --peer-listen a:2 --cluster 1=a:2",
            "--listen [::]:7001: clients cannot connect to a wildcard address; pass --advertise HOST:PORT, the address that they can reach",
        ),
    ];
    for (flags, message) in table {
        assert_eq!(Start { flags, ..Start::default() }.error(), format!("raftd: {message}"));
    }
}

#[test]
fn file_errors_name_the_line() {
    let table: [(&[u8], &str); 20] = [
        (
            b"id = 1\nelection-timeot = \"1s..2s\"\n",
            "raftd.toml:2: unknown setting \"election-timeot\"; did you mean election-timeout?",
        ),
        (b"data_dri = \"d\"", "raftd.toml:1: unknown setting \"data_dri\"; did you mean data-dir?"),
        (b"\n\ntls = true", "raftd.toml:3: unknown setting \"tls\"; see raftd --help"),
        (b"[server]\nid = 1", "raftd.toml:1: unknown setting \"server\"; see raftd --help"),
        (b"config = \"other.toml\"", "raftd.toml:1: unknown setting \"config\"; see raftd --help"),
        (b"id = 1\n\nid = 2", "raftd.toml:3: duplicate key, at \"id = 2\""),
        (
            b"data_dir = \"a\"\ndata-dir = \"b\"",
            "raftd.toml:2: data-dir is given twice; \"_\" and \"-\" are the same in a key",
        ),
        (b"id = \"1\"", "raftd.toml:1: id must be an integer, not a string"),
        (b"id = 1.5", "raftd.toml:1: id must be an integer, not a float"),
        (b"listen = 7001", "raftd.toml:1: listen must be a string, not an integer"),
        (
            b"heartbeat-interval = 30",
            "raftd.toml:1: heartbeat-interval must be a string such as \"30ms\", not an integer",
        ),
        (
            b"segment-size = true",
            "raftd.toml:1: segment-size must be an integer or a string such as \"64MiB\", not a boolean",
        ),
        (b"dial = [1, 2]", "raftd.toml:1: dial must be a string or an array of strings, not an array of other values"),
        (b"\r\nmax-key-bytes = -5\r\n", "raftd.toml:2: max-key-bytes = -5: the value must not be negative"),
        (
            b"max-key-bytes = 99999999999999999999999999999999999999999999",
            "raftd.toml:1: max-key-bytes = 99999999999999999999999999999999999999999999: the value is too large",
        ),
        (b"max-feature-level = \"0\"", "raftd.toml:1: max-feature-level must be an integer, not a string"),
        (b"max-feature-level = -1", "raftd.toml:1: max-feature-level = -1: the value must not be negative"),
        (
            b"max-feature-levle = 1",
            "raftd.toml:1: unknown setting \"max-feature-levle\"; did you mean max-feature-level?",
        ),
        (b"id = 1\nlisten = \"\xff\"", "raftd.toml:2: the file is not valid UTF-8; save it as UTF-8"),
        (b"# fine\nlisten = \"a:1", "raftd.toml:2: invalid basic string, expected `\"`, at \"listen = \"a:1\""),
    ];
    for (content, message) in table {
        let start = Start { flags: MINIMAL, file: Some(content), ..Start::default() };
        assert_eq!(start.error(), format!("raftd: {message}"), "{}", String::from_utf8_lossy(content));
    }
}

#[test]
fn unreadable_files_are_rejected() {
    let directory = tempfile::tempdir().unwrap();
    let error_of = |path: &Path| error_line(&load(with_config_file(path), []).unwrap_err());
    let path = directory.path();
    let expected = format!("raftd: the configuration file {} is a directory; pass the file in it", path.display());
    assert_eq!(error_of(path), expected);
    let missing = path.join("raftd.toml");
    let expected = format!("raftd: cannot read the configuration file {}: ", missing.display());
    assert!(error_of(&missing).starts_with(&expected), "{}", error_of(&missing));
    fs::write(&missing, vec![b'\n'; (1 << 20) + 1]).unwrap();
    let expected = format!("raftd: the configuration file {} is larger than 1MiB; check --config", missing.display());
    assert_eq!(error_of(&missing), expected);
}

#[test]
fn a_byte_order_mark_crlf_and_an_empty_file_are_accepted() {
    let expected = Start { flags: MINIMAL, ..Start::default() }.config();
    let whole = b"\xef\xbb\xbfid = 1\r\ndata_dir = \"data\"\r\nlisten = \"127.0.0.1:7001\"\r\n";
    assert_eq!(Start { file: Some(whole), ..Start::default() }.config(), expected);
    assert_eq!(Start { flags: MINIMAL, file: Some(b""), ..Start::default() }.config(), expected);
    assert_eq!(Start { flags: MINIMAL, file: Some(b"\xef\xbb\xbf"), ..Start::default() }.config(), expected);
}

#[test]
fn utf_16_is_read_with_a_byte_order_mark_and_rejected_with_a_remedy_without() {
    let expected = Start { flags: MINIMAL, file: Some(b"history_age = \"1h\""), ..Start::default() }.config();

    for bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        let file = Vec::from_iter("\u{feff}history_age = \"1h\"\r\n".encode_utf16().flat_map(bytes));
        assert_eq!(Start { flags: MINIMAL, file: Some(&file), ..Start::default() }.config(), expected);

        let error = Start { flags: MINIMAL, file: Some(&file[2..]), ..Start::default() }.error();
        assert!(error.ends_with("raftd.toml:1: the file is not valid UTF-8; save it as UTF-8"), "{error}");
    }
}

#[test]
fn values_of_the_file_have_their_natural_types() {
    let file = br#"
        id = 0x0_a
        data-dir = "data"
        listen = "[::1]:7001"
        cluster = ["10=[::1]:7001", "11=[::1]:7002,12=b:1"]
        segment_size = 1_048_576
        max-request-bytes = "1536KiB"
    "#;
    let config = Start { file: Some(file), ..Start::default() }.config();
    assert_eq!(config.id(), node(10));
    assert_eq!(config.cluster().unwrap().len(), 3);
    assert_eq!((config.segment_size_bytes(), config.limits().request_bytes), (1 << 20, 1536 << 10));
}

#[test]
fn variables_are_checked_by_name() {
    let refuse = |name, value| Start { flags: MINIMAL, variables: &[(name, value)], ..Start::default() }.error();
    assert_eq!(
        refuse("RAFTD_DATADIR", "d"),
        "raftd: unknown environment variable RAFTD_DATADIR: correct or unset it; did you mean RAFTD_DATA_DIR?"
    );
    assert_eq!(
        refuse("RAFTD_COLOUR", "blue"),
        "raftd: unknown environment variable RAFTD_COLOUR: correct or unset it; see raftd --help"
    );
    assert_eq!(refuse("RAFTD_DIAL", "2"), "raftd: RAFTD_DIAL=2: invalid item \"2\": expected ID=HOST:PORT");
    let ignored = [
        ("RAFTD_LOG_FORMAT", ""),
        ("RAFTD_SERVICE_HOST", "10.0.0.1"),
        ("RAFTD_SERVICE_PORT_PEER", "7001"),
        ("RAFTD_PORT", "tcp://10.0.0.1:7001"),
        ("RAFTD_PORT_7001_TCP_ADDR", "10.0.0.1"),
        ("RAFTD_NAME", "/client/raftd"),
        ("RAFTD_ENV_RUST_LOG", "debug"),
        ("RAFTCTL_TIMEOUT", "x"),
        ("raftd_id", "x"),
    ];
    Start { flags: MINIMAL, variables: &ignored, ..Start::default() }.config();
}

/// Directories are named by bytes. A file of settings is text, and so cannot name such a one.
#[test]
fn a_data_directory_need_not_be_text() {
    let name = |bytes: &[u8]| OsString::from_vec(bytes.to_vec());
    let (flag, variable) = (name(b"fl\xffag"), name(b"vari\xffable"));
    let words = |directory: &[&OsString]| {
        let words = ["raftd", "--id", "1", "--listen", "a:1"].map(OsString::from).into_iter();
        let given = directory.iter().flat_map(|&directory| ["--data-dir".into(), directory.clone()]);
        server_request(words.chain(given))
    };
    let variables = || [(OsString::from("RAFTD_DATA_DIR"), variable.clone())];
    assert_eq!(load(words(&[&flag]), variables()).unwrap().config.data_dir(), Path::new(&flag));
    let loaded = load(words(&[]), variables()).unwrap();
    assert_eq!(loaded.config.data_dir(), Path::new(&variable));
    let printed = loaded.to_toml();
    let line = "# data-dir is not valid UTF-8, so a file cannot contain it; pass it as RAFTD_DATA_DIR";
    assert!(printed.lines().any(|printed| printed == line), "{printed}");
}

#[test]
fn the_precedence_is_flags_variables_file_defaults() {
    let file = b"id = 1\ndata-dir = \"file\"\nlisten = \"file:1\"\nmax-connections = 1\n";
    let variables = [("RAFTD_DATA_DIR", "variable"), ("RAFTD_LISTEN", "variable:1")];
    let loaded = Start { flags: "--listen flag:1", variables: &variables, file: Some(file) }.load().unwrap();
    let config = &loaded.config;
    assert_eq!(config.listen(), &address("flag:1"));
    assert_eq!(config.data_dir(), Path::new("variable"));
    assert_eq!(config.limits().connections, 1);
    assert_eq!(config.limits().requests_in_flight, 1024);
    let printed = loaded.to_toml();
    for line in [
        "listen = \"flag:1\"  # --listen",
        "data-dir = \"variable\"  # RAFTD_DATA_DIR",
        "max-requests-in-flight = 1024  # default",
        "# cluster is not set",
        "log-filter = \"info\"  # default",
        "# max-feature-level is not set",
        "history-age = \"24h\"  # default",
    ] {
        assert!(printed.lines().any(|printed| printed == line), "{line}\n{printed}");
    }
    let file = b"log-filter = \"debug\"\nmax_feature_level = 1";
    let extras = |flags: &str, variables: &[(&str, &str)]| {
        let loaded = Start { flags: &with_flags(flags), variables, file: Some(file) }.load().unwrap();
        (loaded.config.settings().log_filter.to_string(), loaded.config.max_feature_level())
    };
    let variables = [("RUST_LOG", "trace"), ("RAFTD_MAX_FEATURE_LEVEL", "2")];
    assert_eq!(extras("", &[]), ("debug".to_owned(), Some(1)));
    assert_eq!(extras("", &variables), ("trace".to_owned(), Some(2)));
    assert_eq!(extras("--max-feature-level 3", &variables), ("trace".to_owned(), Some(3)));
    assert_eq!(extras("", &[("RUST_LOG", "")]).0, "debug");
    let from_file = printed.lines().find(|line| line.starts_with("max-connections = 1  # ")).unwrap();
    assert!(from_file.ends_with("raftd.toml:4"), "{from_file}");
}

#[test]
fn a_variable_names_the_file_unless_a_flag_does() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str, content: &str| {
        let path = directory.path().join(name);
        fs::write(&path, content).unwrap();
        path
    };
    let one = path("one.toml", "id = 1\ndata-dir = \"d\"\nlisten = \"a:1\"");
    let two = path("two.toml", "id = 2\ndata-dir = \"d\"\nlisten = \"a:1\"");
    let variables = || [(OsString::from("RAFTD_CONFIG"), one.clone().into_os_string())];
    assert_eq!(load(server_request(["raftd".into()]), variables()).unwrap().config.id(), node(1));
    assert_eq!(load(with_config_file(&two), variables()).unwrap().config.id(), node(2));
}

#[test]
fn advertised_addresses_follow_from_what_is_known() {
    let told = |flags: &str| {
        let flags = format!("--id 1 --data-dir d {flags}");
        Start { flags: &flags, ..Start::default() }.config().client_address(99).to_string()
    };
    assert_eq!(told("--listen a:0"), "a:99");
    assert_eq!(told("--listen a:0 --advertise c:1"), "c:1");
    assert_eq!(told("--listen a:7 --cluster 1=e:7"), "a:99");
    assert_eq!(told("--listen 0.0.0.0:7 --cluster 1=e:7"), "e:7");
    assert_eq!(told("--listen [::]:7 --advertise c:1"), "c:1");
}

#[test]
fn a_joining_node_needs_an_address_that_peers_can_reach() {
    let config = |flags: &str| Start { flags: &with_flags(flags), ..Start::default() }.config();
    assert_eq!(config("--join b:2,[::1]:3").join(), [address("b:2"), address("[::1]:3")]);
    assert!(config("--cluster 1=a:7001").join().is_empty());
    assert_eq!(config("--join b:2 --advertise-peer a:9").advertise_peer(), Some(&address("a:9")));

    let everywhere = "--id 1 --data-dir d --listen 0.0.0.0:1 --advertise a:1 --join b:2";
    let error = Start { flags: everywhere, ..Start::default() }.load().unwrap_err();
    assert!(error.to_string().contains("--advertise-peer HOST:PORT"), "{error}");
    let told = format!("{everywhere} --advertise-peer a:1");
    Start { flags: &told, ..Start::default() }.load().unwrap();
}

#[test]
fn warnings_name_valid_but_suspicious_settings() {
    let warnings = |flags: &str| {
        let flags = with_flags(flags);
        Start { flags: &flags, ..Start::default() }.config().warnings()[1..].to_vec()
    };
    assert_eq!(warnings("--cluster 1=a:7001,2=b:7001,3=c:7001"), []);
    assert_eq!(warnings("--cluster 1=a:1"), []);
    assert_eq!(warnings("--cluster 1=a:7001,2=b:7001"), [Warning::EvenCluster { members: 2 }]);
    assert_eq!(
        warnings("--cluster 1=a:7001,2=b:1,3=c:1 --dial 2=p:1 --dial 4=p:2"),
        [Warning::DialsStranger { id: node(4) }]
    );
    assert_eq!(warnings("--cluster 1=a:7001,2=b:1,3=c:1 --dial 2=p:1 --dial 3=p:2 --dial 4=p:3"), []);
    let differs = Warning::PeerPortDiffers { address: address("a:1"), listen: address("127.0.0.1:7001") };
    assert_eq!(warnings("--cluster 1=a:1,2=b:1,3=c:1"), [differs]);
    assert_eq!(warnings("--cluster 1=a:1,2=b:1,3=c:1 --advertise-peer a:1"), []);
    assert_eq!(warnings("--cluster 1=a:1 --read-lease 120ms"), []);
    let (lease, harmless) = (Duration::from_millis(121), Duration::from_millis(120));
    assert_eq!(warnings("--cluster 1=a:1 --read-lease 121ms"), [Warning::LongReadLease { lease, harmless }]);
}

#[test]
fn defaults_that_follow_from_the_memory_are_printed() {
    let flags = "--id 1 --data-dir d --listen a:1 --memory 1408MiB --history-bytes 1MiB";
    let printed = Start { flags, ..Start::default() }.load().unwrap().to_toml();
    for line in ["quota-bytes = \"512MiB\"  # default for this memory", "history-bytes = \"1MiB\"  # --history-bytes"] {
        assert!(printed.lines().any(|printed| printed == line), "{line}\n{printed}");
    }
}

/// The printed configuration, without the lines that would make a default explicit.
pub(super) fn printed_without_sizing(loaded: &Loaded) -> String {
    loaded.to_toml().split_inclusive('\n').filter(|line| !line.ends_with("  # default for this memory\n")).collect()
}

/// The printed configuration, as a file.
fn reread(loaded: &Loaded) -> Loaded {
    let printed = printed_without_sizing(loaded);
    Start { file: Some(printed.as_bytes()), ..Start::default() }
        .load()
        .unwrap_or_else(|error| panic!("{error}\n{printed}"))
}

proptest! {
    #[test]
    fn the_printed_configuration_reads_back_as_itself(
        id in 1_u64..,
        data_dir in "[^\0-\u{20}\u{7f}-\u{a0}]{1,12}",
        min_ms in 100_u64..1000,
        spread_ms in 0_u64..1000,
        heartbeat_ms in 1_u64..50,
        dial in proptest::collection::btree_map(1_u64..9, 1_u16.., 0..4),
        key_bytes in 1_u64..=4 << 10,
        json in any::<bool>(),
        peers in proptest::option::of(1_u16..),
        joins in any::<bool>(),
        level in proptest::option::of(any::<u32>()),
    ) {
        let mut file = format!("id = {id}\n\"data_dir\" = {}\nlisten = \"[::1]:0\"\n", toml::Value::from(data_dir.as_str()));
        file += &format!("election-timeout = \"{min_ms}ms..{}ms\"\nheartbeat_interval = \"{heartbeat_ms}ms\"\n", 2 * min_ms + spread_ms);
        file += &format!("max-key-bytes = {key_bytes}\nmax-value-bytes = \"1000KiB\"\n");
        let dial: Vec<String> = dial.iter().filter(|(peer, _)| **peer != id).map(|(peer, port)| format!("\"{peer}=a:{port}\"")).collect();
        if !dial.is_empty() {
            file += &format!("dial = [{}]\n", dial.join(","));
        }
        if let Some(port) = peers {
            file += &format!("cluster = \"{id}=x:{port}\"\npeer-listen = \"0.0.0.0:{port}\"\n");
        }
        if peers.is_none() && joins {
            file += "join = [\"x:1\", \"[::1]:2\"]\n";
        }
        if let Some(level) = level {
            file += &format!("max-feature-level = {level}\n");
        }
        if json {
            file += "log-format = \"json\"\n";
        }
        let loaded = Start { file: Some(file.as_bytes()), ..Start::default() }.load().unwrap();
        prop_assert_eq!(&reread(&loaded).config, &loaded.config);
    }

    #[test]
    fn no_file_makes_the_parser_panic(content in any::<Vec<u8>>(), text in "([a-z-]{1,9}( = |\n|\"|[0-9]|\\[|\\]|\\{|,)?){0,12}") {
        for content in [content.as_slice(), text.as_bytes()] {
            if let Err(error) = (Start { flags: MINIMAL, file: Some(content), ..Start::default() }).load() {
                prop_assert!(!error_line(&error).contains(|c: char| c.is_control()));
            }
        }
    }
}

#[test]
fn rows_need_only_settings_that_exist_and_no_new_one_is_required() {
    for row in ROWS {
        assert!(row.needs.iter().all(|needed| ROWS.iter().any(|other| other.name == *needed)), "{}", row.name);
        assert!(row.presence != Presence::Required || ["id", "data-dir", "listen"].contains(&row.name), "{}", row.name);
    }
}
