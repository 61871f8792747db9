//! Reads, writes and swaps in each protocol. Only `kv-client` sends a write again, within its session.

use std::fmt::Display;
use std::io;

use base64::prelude::{BASE64_STANDARD, Engine};
use etcd_api::{
    Compare, Method, PutResponse, RangeRequest, RangeResponse, RequestOp, Status, TxnRequest, TxnResponse,
    compare_target,
};
use kv_client::Consistency;
use raftd_tests::etcd_calls::put_of;
use raftd_tests::patience::PATIENCE;
use raftd_tests::{Redis, http};
use serde_json::json;
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::history::{Failure, Outcome, Protocol, Reply, Request, Value};

const REDIS_SWAP: &str =
    "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end redis.call('SET', KEYS[1], ARGV[2]) return 1";

/// A client's way to one node. Some protocols block, so each client needs a thread of its own.
pub(super) enum Connection {
    Native(kv_client::Client),
    EtcdGrpc(etcd_api::Client),
    EtcdJson { address: String },
    Http(Http),
    Redis(Redis),
}

impl Connection {
    pub(super) async fn open(protocol: Protocol, address: String) -> Result<Self, Failure> {
        Ok(match protocol {
            Protocol::Native => Self::Native(kv_client::Client::builder([address]).timeout(PATIENCE).build().unwrap()),
            Protocol::EtcdGrpc => {
                let stream = TcpStream::connect(&address).await.map_err(not_applied)?;
                stream.set_nodelay(true).map_err(not_applied)?;
                Self::EtcdGrpc(etcd_api::Client::over(stream, &address, false).await.map_err(not_applied)?)
            }
            Protocol::EtcdJson => Self::EtcdJson { address },
            Protocol::Http => Self::Http(Http { address, last_read: None }),
            Protocol::Redis => Self::Redis(Redis::connect(&address).map_err(not_applied)?),
        })
    }

    pub(super) async fn send(&mut self, key: &str, request: Request) -> Outcome {
        match self {
            Self::Native(client) => send_native(client, key.to_owned(), request)
                .await
                .map_err(|error| if error.maybe_applied() { unknown(error) } else { not_applied(error) }),
            Self::EtcdGrpc(client) => {
                let response = timeout(PATIENCE, send_grpc(client, key.to_owned(), request)).await.map_err(unknown)?;
                response.map_err(unknown)
            }
            Self::EtcdJson { address } => send_json(address, key, request),
            Self::Http(http) => http.send(key, request),
            Self::Redis(redis) => send_redis(redis, key, request),
        }
    }
}

async fn send_native(client: &kv_client::Client, key: String, request: Request) -> Result<Reply, kv_client::Error> {
    match request {
        Request::Read | Request::LocalRead => {
            let consistency = if request == Request::Read { Consistency::Linearizable } else { Consistency::Local };
            let response = client.get(key, consistency).await?;
            Ok(Reply::Found(response.item.map(|item| parse(&item.value))))
        }
        Request::Write(value) => {
            client.set(key, value.to_string()).await?;
            Ok(Reply::Written)
        }
        Request::Swap { expected, new } => {
            let response = client.compare_and_swap(key, expected.to_string(), new.to_string()).await?;
            Ok(if response.result { Reply::Swapped } else { Reply::NotSwapped })
        }
    }
}

async fn send_grpc(client: &etcd_api::Client, key: String, request: Request) -> Result<Reply, Status> {
    match request {
        Request::Read | Request::LocalRead => {
            let serializable = request == Request::LocalRead;
            let range = RangeRequest { key: key.into(), serializable, ..RangeRequest::default() };
            let response: RangeResponse = client.call(Method::Range, &range).await?;
            Ok(Reply::Found(response.kvs.first().map(|item| parse(&item.value))))
        }
        Request::Write(value) => {
            client.call::<PutResponse>(Method::Put, &put_of(key, value.to_string())).await?;
            Ok(Reply::Written)
        }
        Request::Swap { expected, new } => {
            let put = put_of(key.clone(), new.to_string());
            let put = RequestOp { request_put: Some(Box::new(put)), ..RequestOp::default() };
            let value = expected.to_string().into();
            let compare = Compare { target: compare_target::VALUE, key: key.into(), value, ..Compare::default() };
            let txn = TxnRequest { compare: vec![compare], success: vec![put], failure: Vec::new() };

            let response: TxnResponse = client.call(Method::Txn, &txn).await?;
            Ok(if response.succeeded { Reply::Swapped } else { Reply::NotSwapped })
        }
    }
}

fn send_json(address: &str, key: &str, request: Request) -> Outcome {
    let key = BASE64_STANDARD.encode(key);
    let encode = |value: Value| BASE64_STANDARD.encode(value.to_string());
    let post = |path, body: serde_json::Value| -> Result<serde_json::Value, Failure> {
        let response = exchange(address, "POST", path, &[], &body.to_string())?;
        if response.status == 200 { Ok(response.json()) } else { Err(unknown(response.json())) }
    };

    match request {
        Request::Read | Request::LocalRead => {
            let response = post("/v3/kv/range", json!({"key": key, "serializable": request == Request::LocalRead}))?;
            let value = response["kvs"][0]["value"].as_str();
            Ok(Reply::Found(value.map(|value| parse(&BASE64_STANDARD.decode(value).unwrap()))))
        }
        Request::Write(value) => {
            post("/v3/kv/put", json!({"key": key, "value": encode(value)}))?;
            Ok(Reply::Written)
        }
        Request::Swap { expected, new } => {
            let compare = json!({"key": key, "target": "VALUE", "value": encode(expected)});
            let put = json!({"request_put": {"key": key, "value": encode(new)}});
            let response = post("/v3/kv/txn", json!({"compare": [compare], "success": [put]}))?;
            Ok(if response["succeeded"] == true { Reply::Swapped } else { Reply::NotSwapped })
        }
    }
}

/// The HTTP API compares `ETag`s. That is the same as comparing values, since none is written twice.
pub(super) struct Http {
    address: String,
    /// A value and its `ETag`.
    last_read: Option<(Value, String)>,
}

impl Http {
    fn send(&mut self, key: &str, request: Request) -> Outcome {
        let path = format!("/kv/{key}");
        let response = match request {
            Request::Read => exchange(&self.address, "GET", &path, &[], "")?,
            Request::LocalRead => exchange(&self.address, "GET", &format!("{path}?read=local"), &[], "")?,
            Request::Write(value) => exchange(&self.address, "PUT", &path, &[], &value.to_string())?,
            Request::Swap { expected, new } => {
                let (value, tag) = self.last_read.as_ref().expect("a swap follows a read");
                assert_eq!(*value, expected);
                exchange(&self.address, "PUT", &path, &[&format!("If-Match: {tag}")], &new.to_string())?
            }
        };

        match (request, response.status) {
            (Request::Read | Request::LocalRead, 200) => {
                let value = parse(&response.body);
                self.last_read = Some((value, response.header("etag").to_owned()));
                Ok(Reply::Found(Some(value)))
            }
            (Request::Read | Request::LocalRead, 404) => Ok(Reply::Found(None)),
            (Request::Write(_), 200 | 201) => Ok(Reply::Written),
            (Request::Swap { .. }, 200) => Ok(Reply::Swapped),
            (Request::Swap { .. }, 412) => Ok(Reply::NotSwapped),
            _ if response.json()["maybe_applied"] == false => Err(not_applied(response.json())),
            _ => Err(unknown(response.json())),
        }
    }
}

/// Sends an HTTP request on a new connection, and returns a complete response.
fn exchange(address: &str, method: &str, path: &str, headers: &[&str], body: &str) -> Result<http::Response, Failure> {
    let response = match http::request(address, method, path, headers, body.as_bytes()) {
        Ok(response) => response,
        Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => return Err(not_applied(error)),
        Err(error) => return Err(unknown(error)),
    };

    // The node may have been killed in the middle of a value.
    if response.header("content-length") != response.body.len().to_string() {
        return Err(unknown("the response is incomplete"));
    }
    Ok(response)
}

fn send_redis(redis: &mut Redis, key: &str, request: Request) -> Outcome {
    let sent = match request {
        Request::Read => redis.send(&["GET", key]),
        Request::LocalRead => panic!("Redis clients have no local reads"),
        Request::Write(value) => redis.send(&["SET", key, &value.to_string()]),
        Request::Swap { expected, new } => {
            redis.send(&["EVAL", REDIS_SWAP, "1", key, &expected.to_string(), &new.to_string()])
        }
    };
    sent.map_err(unknown)?;
    let line = redis.receive().map_err(unknown)?;

    match (request, line.as_str()) {
        _ if line.starts_with("LOADING") => Err(not_applied(line)),
        // Any other error begins with its code, too.
        (Request::Read, _) if line.starts_with(char::is_uppercase) => Err(unknown(line)),
        (Request::Read, "nil") => Ok(Reply::Found(None)),
        (Request::Read, value) => Ok(Reply::Found(Some(parse(value.as_bytes())))),
        (Request::Write(_), "OK") => Ok(Reply::Written),
        (Request::Swap { .. }, "1") => Ok(Reply::Swapped),
        (Request::Swap { .. }, "0") => Ok(Reply::NotSwapped),
        _ => Err(unknown(line)),
    }
}

fn parse(value: &[u8]) -> Value {
    let text = String::from_utf8_lossy(value);
    text.parse().unwrap_or_else(|_| panic!("nobody has written {text:?}"))
}

fn not_applied(reason: impl Display) -> Failure {
    Failure::NotApplied(reason.to_string())
}

fn unknown(reason: impl Display) -> Failure {
    Failure::Unknown(reason.to_string())
}
