//! The gateway on a real socket, in front of a supervisor that only lists its requests.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::Mutex;
use std::sync::mpsc::sync_channel;

use tokio::runtime::Runtime;

use super::*;
use crate::cluster::control::{Controls, NodeReport, ProcessState, Reply, Report, Request};
use crate::cluster::links::{Link, Selection};
use crate::cluster::sieve::MessageKind;

const PAGE: &str = "http://127.0.0.1:7001";
const STATUS: &str = r#"{"do":"status"}"#;

struct Setup {
    gateway: Arc<Gateway>,
    _runtime: Runtime,
    /// What has reached the supervisor.
    requests: Arc<Mutex<Vec<Request>>>,
}

/// A response.
#[derive(Debug)]
struct Received {
    status: u16,
    head: String,
    body: Value,
}

fn reply_to((request, caller): Call) {
    let node = |id, process| NodeReport { id, address: format!("127.0.0.1:700{id}"), process };
    let reply = if request == Request::Status {
        Reply::Status(Report {
            raftctl: "raftctl".into(),
            certificates: None,
            nodes: vec![node(1, ProcessState::Paused { pid: 7 }), node(2, ProcessState::Ended { how: String::new() })],
            cut: [Link { from: 1, to: 2 }].into(),
            delayed: vec![(Link { from: 2, to: 1 }, 40)],
            dropping: vec![(Link { from: 2, to: 1 }, MessageKind::Ack)],
            faults: Vec::new(),
            controls: None,
        })
    } else if request == Request::Add {
        Reply::Added { id: 4, message: String::new() }
    } else if request == (Request::Kill { id: 8 }) {
        Reply::Failed { message: "unknown node 8".to_owned() }
    } else if request == (Request::Kill { id: 9 }) {
        return;
    } else {
        Reply::Done { message: String::new() }
    };
    caller.send(reply).unwrap();
}

impl Setup {
    fn new() -> Self {
        Self::with(false, reply_to)
    }

    fn with(uses_tls: bool, reply: impl Fn(Call) + Send + 'static) -> Self {
        let runtime = Runtime::new().unwrap();
        let (gateway, mut calls) = runtime.block_on(Gateway::open(uses_tls)).unwrap();
        gateway.guards.allow_page_of("127.0.0.1:7001");
        let requests = Arc::new(Mutex::new(Vec::new()));
        let list = Arc::clone(&requests);
        runtime.spawn(async move {
            while let Some(call) = calls.recv().await {
                list.lock().unwrap().push(call.0.clone());
                reply(call);
            }
        });
        Self { gateway, _runtime: runtime, requests }
    }

    /// The request of a page.
    fn request(&self, body: &str) -> String {
        let Controls { port, token } = &self.gateway.guards.controls;
        format!(
            "POST /control HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nOrigin: {PAGE}\r\nAuthorization: Bearer {token}\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        )
    }

    fn begin(&self, text: &str) -> TcpStream {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.gateway.guards.controls.port)).unwrap();
        // Only to fail instead of hanging.
        stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        stream.write_all(text.as_bytes()).unwrap();
        stream
    }

    fn post(&self, body: &str) -> Received {
        receive(self.begin(&self.request(body)))
    }

    /// Sends a request for the status in which `from` is replaced.
    #[track_caller]
    fn post_changed(&self, from: &str, to: &str) -> Received {
        let request = self.request(STATUS);
        assert!(request.contains(from), "{from}");
        receive(self.begin(&request.replacen(from, to, 1)))
    }

    fn take_requests(&self) -> Vec<Request> {
        std::mem::take(&mut self.requests.lock().unwrap())
    }
}

fn receive(mut stream: TcpStream) -> Received {
    let mut text = String::new();
    stream.read_to_string(&mut text).unwrap();
    let (head, body) = text.split_once("\r\n\r\n").unwrap();
    let status = head.split(' ').nth(1).unwrap().parse().unwrap();
    let is_from_hyper = [400, 431].contains(&status) && !head.contains("Vary");
    let body: Value = serde_json::from_str(body).unwrap_or_default();
    assert_eq!(status >= 400 && !is_from_hyper, body["error"].is_string(), "{text}");
    Received { status, head: head.to_owned(), body }
}

impl Received {
    fn header(&self, name: &str) -> Option<&str> {
        self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }

    /// The status, and the origin whose pages may read the response.
    fn status_and_reader(&self) -> (u16, Option<&str>) {
        (self.status, self.header("Access-Control-Allow-Origin"))
    }
}

#[test]
fn each_action_becomes_a_request_and_is_answered_with_the_state() {
    let setup = Setup::new();
    let state = json!({
        "nodes": [
            {"id": 1, "address": "127.0.0.1:7001", "process": "paused"},
            {"id": 2, "address": "127.0.0.1:7002", "process": "down"},
        ],
        "cut": [[1, 2]], "delayed": [[2, 1, 40]], "dropping": [[2, 1, "ack"]], "faults": [],
    });
    let links = || Selection::Links([Link { from: 2, to: 1 }].into());
    for (body, request) in [
        (r#"{"do":"kill","id":2}"#, Request::Kill { id: 2 }),
        (r#"{"do":"restart","id":2}"#, Request::Restart { id: 2 }),
        (r#"{"do":"pause","id":2}"#, Request::Pause { id: 2 }),
        (r#"{"do":"resume","id":2}"#, Request::Resume { id: 2 }),
        (r#"{"do":"remove","id":2}"#, Request::Remove { id: 2 }),
        (r#"{"do":"cut","links":[[2,1]]}"#, Request::Cut { cut: links() }),
        (r#"{"do":"heal"}"#, Request::Heal { links: None }),
        (r#"{"do":"heal","links":[[2,1]]}"#, Request::Heal { links: Some(links()) }),
        (r#"{"do":"delay","ms":40}"#, Request::Delay { ms: 40, links: None }),
        (r#"{"do":"delay","ms":0,"links":[[2,1]]}"#, Request::Delay { ms: 0, links: Some(links()) }),
        (
            r#"{"do":"drop","message":"ack","link":[2,1]}"#,
            Request::Drop { message: MessageKind::Ack, link: Link { from: 2, to: 1 } },
        ),
    ] {
        assert_eq!(setup.post(body).body, state, "{body}");
        assert_eq!(setup.take_requests(), [request, Request::Status]);
    }
    assert_eq!(setup.post(STATUS).body, state);
    assert_eq!(setup.post(r#"{"do":"add"}"#).body["added"], json!(4));
    let rejected = setup.post(r#"{"do":"kill","id":8}"#);
    assert_eq!((rejected.status, rejected.body), (409, json!({"error": "unknown node 8"})));
    assert_eq!(setup.post(r#"{"do":"kill","id":9}"#).status, 503);
}

#[test]
fn invalid_bodies_do_not_reach_the_supervisor() {
    let setup = Setup::new();
    for body in [
        "",
        "{",
        "{}",
        r#"{"do":"down"}"#,
        r#"{"do":"kill"}"#,
        r#"{"do":"kill","id":-1}"#,
        r#"{"do":"add","id":4}"#,
        r#"{"do":"cut"}"#,
        r#"{"do":"cut","links":[[1,2,3]]}"#,
        r#"{"do":"heal","link":[[1,2]]}"#,
        r#"{"do":"delay","ms":0.5}"#,
        r#"{"do":"drop","message":"all","link":[1,2]}"#,
    ] {
        assert_eq!(setup.post(body).status_and_reader(), (400, Some(PAGE)), "{body}");
    }
    assert_eq!(setup.take_requests(), []);
}

#[test]
fn only_the_whole_token_is_accepted() {
    let (setup, other) = (Setup::new(), Setup::new());
    let token = setup.gateway.guards.controls.token.clone();
    assert!(token.len() == 32 && token.chars().all(|digit| digit.is_ascii_hexdigit()), "{token}");
    assert!(!format!("{:?}", setup.gateway.guards.controls).contains(&token));
    for wrong in ["", &token[..31], &format!("{token}0"), &other.gateway.guards.controls.token] {
        assert_eq!(setup.post_changed(&token, wrong).status_and_reader(), (401, Some(PAGE)), "{wrong}");
    }
    assert_eq!(setup.post_changed("Authorization", "Other").status, 401);
    assert_eq!(setup.post_changed("Bearer", "Basic").status, 401);
    assert_eq!(setup.take_requests(), []);
    assert_eq!(setup.post_changed("Authorization: Bearer", "authorization: bearer").status, 200);
}

#[test]
fn only_pages_of_the_nodes_and_the_own_host_are_accepted() {
    let setup = Setup::new();
    let second = "http://127.0.0.1:7002";
    let twice = format!("{PAGE}\r\nOrigin: {PAGE}");
    for foreign in ["", "null", second, "https://127.0.0.1:7001", "http://127.0.0.1:70010", "http://a.example", &twice]
    {
        assert_eq!(setup.post_changed(PAGE, foreign).status_and_reader(), (403, None), "{foreign}");
    }
    for foreign in ["Host: a.example", "Host: localhost.a.example", "Other: 127.0.0.1"] {
        assert_eq!(setup.post_changed("Host: 127.0.0.1", foreign).status_and_reader(), (403, None), "{foreign}");
    }
    assert_eq!(setup.take_requests(), []);

    setup.gateway.guards.allow_page_of("127.0.0.1:7002");
    for own in [PAGE, "http://localhost:7001", second] {
        assert_eq!(setup.post_changed(PAGE, own).status_and_reader(), (200, Some(own)));
    }
    assert_eq!(setup.post_changed("Host: 127.0.0.1", "Host: localhost").status, 200);
    assert_eq!(setup.post_changed("Origin", "Other").status_and_reader(), (200, None), "a script has no origin");

    let with_tls = Setup::with(true, reply_to);
    assert_eq!((with_tls.post(STATUS).status, with_tls.post_changed("http:", "https:").status), (403, 200));
}

#[test]
fn a_preflight_needs_no_token_but_a_known_origin() {
    let setup = Setup::new();
    let port = setup.gateway.guards.controls.port;
    let preflight = |origin: &str| {
        receive(
            setup.begin(&format!("OPTIONS /control HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nOrigin: {origin}\r\n\r\n")),
        )
    };
    let allowed = preflight(PAGE);
    assert_eq!(allowed.status_and_reader(), (204, Some(PAGE)));
    assert_eq!(allowed.header("Access-Control-Allow-Headers"), Some("Authorization, Content-Type"));
    assert_eq!(allowed.header("Access-Control-Max-Age"), Some("7200"));
    assert_eq!(preflight("http://a.example").status_and_reader(), (403, None));
    assert_eq!(setup.take_requests(), []);
}

#[test]
fn invalid_and_oversized_requests_are_rejected() {
    let setup = Setup::new();
    for (from, to, status) in [
        ("POST", "GET", 405),
        ("/control", "/", 404),
        ("HTTP/1.1", "SMTP", 400),
        ("application/json", "text/plain", 415),
        ("Content-Length: ", "Content-Length: -", 400),
        ("Content-Length", "Content-Length: 2\r\nContent-Length", 400),
        ("Content-Length", "Transfer-Encoding: chunked\r\nOther", 411),
        ("Origin", &format!("{}Origin", "A: b\r\n".repeat(100)), 431),
        ("Origin", &"A".repeat(100_000), 431),
    ] {
        assert_eq!(setup.post_changed(from, to).status, status, "{from}");
    }
    assert_eq!(setup.post(&" ".repeat(100_000)).status, 413);
    assert_eq!(setup.take_requests(), []);
}

#[test]
fn silent_and_slow_connections_delay_no_other() {
    let setup = Setup::new();
    let silent: Vec<TcpStream> = (0..MAX_CONNECTIONS).map(|_| setup.begin("")).collect();
    let request = setup.request(STATUS);
    let (first, rest) = request.split_at(request.len() - 3);
    let mut slow = setup.begin(first);
    assert_eq!(setup.post(STATUS).status, 200);
    slow.write_all(rest.as_bytes()).unwrap();
    assert_eq!(receive(slow).status, 200);
    assert_eq!((&silent[0]).read(&mut [0]).unwrap(), 0, "the oldest has made room");
}

#[test]
fn requests_that_wait_for_the_supervisor_delay_no_other_and_are_bounded() {
    let (arrival, arrivals) = sync_channel(MAX_SERVING);
    let hold = move |call: Call| if call.0 == Request::Status { reply_to(call) } else { arrival.send(call).unwrap() };
    let setup = Setup::with(false, hold);
    let begin = |_| (setup.begin(&setup.request(r#"{"do":"remove","id":2}"#)), arrivals.recv().unwrap());
    let (waiting, held): (Vec<TcpStream>, Vec<Call>) = (0..MAX_SERVING).map(begin).unzip();
    let _silent: Vec<TcpStream> = (0..MAX_CONNECTIONS).map(|_| setup.begin("")).collect();
    assert_eq!(setup.post(STATUS).status_and_reader(), (503, Some(PAGE)));
    held.into_iter().for_each(reply_to);
    assert!(waiting.into_iter().all(|stream| receive(stream).status == 200));
}
