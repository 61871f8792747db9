//! What every protocol owes the server, tested in one loop over all five.

use base64::prelude::{BASE64_STANDARD, Engine};
use raft_net::{Dialer, Encryption, Stream};
use raft_tls::Purpose;
use raftd_tests::Ctl;
use raftd_tests::ctl::Script;
use raftd_tests::http::scrape;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::shorthand::done;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::runtime::Runtime;

use crate::security::tls::Secured;
use crate::security::users::password_file;

const VALUE: &str = "a-private-value";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Protocol {
    Native,
    Etcd,
    Redis,
    Kv,
    View,
}

impl Protocol {
    const ALL: [Self; 5] = [Self::Native, Self::Etcd, Self::Redis, Self::Kv, Self::View];

    /// Its names in metrics, and in `raftctl clients`.
    fn names(self) -> (&'static str, &'static str) {
        match self {
            Self::Native => ("client", "native"),
            Self::Etcd => ("etcd", "etcd"),
            Self::Redis => ("redis", "redis"),
            Self::Kv => ("kv", "http"),
            Self::View => ("view", "http"),
        }
    }

    fn request(self, key: &str) -> String {
        let http =
            |target: &str, body: &str| format!("{target} HTTP/1.1\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        let base64 = |text: &str| BASE64_STANDARD.encode(text);
        match self {
            Self::Native => format!("set {key} {VALUE}"),
            Self::Etcd => http("POST /v3/kv/put", &json!({"key": base64(key), "value": base64(VALUE)}).to_string()),
            Self::Redis => format!("*3\r\n$3\r\nSET\r\n${}\r\n{key}\r\n${}\r\n{VALUE}\r\n", key.len(), VALUE.len()),
            Self::Kv => http(&format!("PUT /kv/{key}"), VALUE),
            Self::View => http("POST /view/write", &json!({"key": key, "value": VALUE}).to_string()),
        }
    }
}

/// One node that takes both plaintext and TLS. Over TLS, clients show the certificate of root.
struct Server {
    secured: Secured,
    runtime: Runtime,
}

enum Client {
    Native(Script),
    Foreign(BufReader<Stream>),
}

impl Server {
    fn start(mut secured: Secured, flags: &[&str]) -> Self {
        secured.set_flags(&[&["--client-tls", "accept", "--log-format", "json"], flags].concat());
        secured.cluster.start_all();
        done(&secured.ctl(), "set ready 1");
        let server = Self { secured, runtime: Runtime::new().unwrap() };
        until(|| server.metric("raftd_server_feature_level"), |level| *level == f64::from(kv_store::FEATURE_LEVEL));
        server
    }

    fn ctl(&self, transport: &str) -> Ctl {
        if transport == "tls" { self.secured.ctl() } else { self.secured.cluster.ctl() }
    }

    fn connect(&self, protocol: Protocol, transport: &str) -> Client {
        if protocol == Protocol::Native {
            return Client::Native(self.ctl(transport).script());
        }
        let tls = self.secured.context(Purpose::Clients, "ca", Some("root")).filter(|_| transport == "tls");
        let dialer = Dialer::new(self.secured.cluster.address(1));
        let dialing = dialer.stream(tls.as_ref().map(|tls| tls as &dyn Encryption), PATIENCE);
        Client::Foreign(BufReader::new(self.runtime.block_on(dialing).unwrap()))
    }

    /// Sets a key; the error is the server's.
    fn write(&self, protocol: Protocol, client: &mut Client, key: &str) -> Result<(), String> {
        let request = protocol.request(key);
        let response = match client {
            Client::Native(script) => script.ask(&request).to_string(),
            Client::Foreign(stream) => self.runtime.block_on(exchange(stream, &request)),
        };
        let is_done = [r#""ok":true"#, "+OK", "HTTP/1.1 20"].iter().any(|success| response.contains(success));
        if is_done { Ok(()) } else { Err(response) }
    }

    fn metric(&self, series: &str) -> f64 {
        scrape(&self.secured.cluster.address(1))[series]
    }

    /// The first line of this log about `key`.
    fn line(&self, log: &str, key: &str) -> Option<Value> {
        let text = self.secured.cluster.log_of(1);
        serde_json::from_str(text.lines().find(|line| line.contains(log) && line.contains(key))?).ok()
    }
}

/// Sends a request, and returns a line of RESP or a response of HTTP.
async fn exchange(stream: &mut BufReader<Stream>, request: &str) -> String {
    stream.write_all(request.as_bytes()).await.unwrap();
    stream.flush().await.unwrap();
    let mut response = String::new();
    while response.is_empty() || (response.starts_with("HTTP") && !response.ends_with("\r\n\r\n")) {
        assert_ne!(stream.read_line(&mut response).await.unwrap(), 0, "closed after {response:?}");
    }
    let length = response.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    stream.take(length.unwrap_or(0)).read_to_string(&mut response).await.unwrap();
    response
}

#[test]
fn each_is_refused_unless_it_is_listed() {
    for listed in Protocol::ALL.into_iter().filter(|protocol| *protocol != Protocol::Native) {
        let server = Server::start(Secured::new(1), &["--protocols", listed.names().0]);
        for protocol in Protocol::ALL {
            let result = server.write(protocol, &mut server.connect(protocol, "plaintext"), "key");
            if [Protocol::Native, listed].contains(&protocol) {
                assert_eq!(result, Ok(()), "{protocol:?}");
            } else {
                assert!(result.unwrap_err().contains("is not among this node's --protocols"), "{protocol:?}");
            }
        }
    }
}

#[test]
fn each_is_counted_by_its_transport_while_it_is_open() {
    let server = Server::start(Secured::new(1), &[]);
    for protocol in Protocol::ALL {
        let label = protocol.names().0;
        let open = |transport| {
            server.metric(&format!(r#"raftd_network_connections{{protocol="{label}",transport="{transport}"}}"#))
        };
        for (transport, other) in [("plaintext", "tls"), ("tls", "plaintext")] {
            let mut client = server.connect(protocol, transport);
            server.write(protocol, &mut client, "key").unwrap();
            until(|| (protocol, open(transport), open(other)), |counts| *counts == (protocol, 1.0, 0.0));
        }
    }
}

#[test]
fn each_is_listed_counted_audited_and_logged_when_slow_with_its_user_and_address() {
    const WRITES: u32 = 20;
    let secured = Secured::new(1);
    let password = password_file(&secured.cluster, "root");
    let flags = ["--initial-root-password-file", &password, "--audit-log", "--slow-request-threshold", "1ms"];
    let server = Server::start(secured, &flags);
    let root = server.ctl("tls");
    let writes = r#"raftd_server_request_duration_seconds_count{operation="write",outcome="ok"}"#;
    for protocol in Protocol::ALL {
        let key = format!("key-of-{protocol:?}");
        let mut client = server.connect(protocol, "tls");
        let before = server.metric(writes);
        (0..WRITES).for_each(|_| server.write(protocol, &mut client, &key).unwrap());
        assert_eq!(server.metric(writes) - before, f64::from(WRITES), "{protocol:?}");

        let audited = until(|| server.line("audit: ", &key), Option::is_some).unwrap();
        assert_eq!([&audited["user"], &audited["result"]], ["root", "ok"], "{audited}");
        let address = audited["address"].as_str().unwrap_or_else(|| panic!("no address in {audited}"));

        let is_this_client = |listed: &Value| {
            let has_requests = listed["requests"].as_u64() >= Some(WRITES.into());
            listed["addr"] == address
                && listed["protocol"] == protocol.names().1
                && listed["user"] == "root"
                && has_requests
        };
        until(|| done(&root, "clients"), |listed| listed["clients"].as_array().unwrap().iter().any(is_this_client));

        let shows_writes = |top: &Value| top["writes"]["per_s"].as_f64() > Some(0.0);
        let observe = || (done(&root, "top --interval 500ms"), server.line("slow request: ", &key));
        let slow = std::thread::scope(|scope| {
            let operator = scope.spawn(|| until(observe, |(top, slow)| shows_writes(top) && slow.is_some()));
            while !operator.is_finished() {
                server.write(protocol, &mut client, &key).unwrap();
            }
            operator.join().unwrap().1.unwrap()
        });
        assert_eq!([&slow["user"], &slow["address"]], ["root", address], "{slow}");
    }
    assert!(!server.secured.cluster.log_of(1).contains(VALUE));
}
