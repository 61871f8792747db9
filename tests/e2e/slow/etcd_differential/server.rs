//! One server, etcd or raftd: calls in either protocol, with responses in a form that can be compared.

use etcd_api::*;
use raftd_tests::etcd::connect;
use raftd_tests::http::post;
use serde_json::Value;

use super::report::first_difference;

/// How a request is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Protocol {
    Grpc,
    Json,
}

/// The response to a call, or its error.
pub(super) type Outcome<R> = Result<R, Failure>;

/// An error, as a client sees it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Failure {
    /// `None` in gRPC.
    pub(super) http_status: Option<u16>,
    pub(super) body: Value,
}

pub(super) struct Server {
    pub(super) name: &'static str,
    pub(super) address: String,
    pub(super) client: Client,
}

impl Server {
    pub(super) async fn connect(name: &'static str, address: String) -> Self {
        Self { name, client: connect(&address).await, address }
    }

    pub(super) async fn call<R: Response>(
        &self,
        protocol: Protocol,
        method: Method,
        request: &impl Message,
    ) -> Outcome<R> {
        let failure = |http_status, text: &str| Failure { http_status, body: serde_json::from_str(text).unwrap() };
        let response: R = match protocol {
            Protocol::Grpc => {
                self.client.call(method, request).await.map_err(|status| failure(None, &status.to_json()))?
            }
            Protocol::Json => {
                match post(&self.address, &format!("/v3/{}", method.json_path()), &[], &request.to_json()).unwrap() {
                    (200, text) => self.parse(&text),
                    (status, text) => return Err(failure(Some(status), &text)),
                }
            }
        };
        Ok(response.normalized())
    }

    /// Reads a message from JSON. The text must be the canonical form of that message, so that equal messages imply equal JSON:
    /// the parser alone would overlook an unknown field, a default that is spelled out, or a number that should be a string.
    pub(super) fn parse<R: Message>(&self, text: &str) -> R {
        let message = R::from_json(text.as_bytes()).unwrap();
        let canonical = message.to_json();
        if canonical != text.trim_end() {
            let [sent, canonical]: [Value; 2] = [text, &canonical].map(json_of_any_depth);
            assert!(sent == canonical, "{}", first_difference([(self.name, &sent), ("canonical", &canonical)]));
        }
        message
    }
}

pub(super) fn json_of_any_depth(text: &str) -> Value {
    let mut parser = serde_json::Deserializer::from_str(text);
    parser.disable_recursion_limit();
    parser.into_iter().next().unwrap().unwrap()
}

/// A response of the API.
pub(super) trait Response: Message + PartialEq {
    /// The revision in its header.
    fn revision(&self) -> i64;

    /// Removes what differs even between two runs of etcd.
    fn normalized(self) -> Self;
}

macro_rules! responses {
    ($($type:ty $(: |$response:ident| $normalize:expr)?,)*) => {$(
        impl Response for $type {
            fn revision(&self) -> i64 {
                self.header.as_ref().unwrap().revision
            }

            fn normalized(mut self) -> Self {
                let ResponseHeader { cluster_id, member_id, raft_term, .. } = self.header.as_mut().unwrap();
                // What remains is whether the field is set.
                [cluster_id, member_id, raft_term].into_iter().for_each(|field| *field = u64::from(*field != 0));
                $(let $response = &mut self; $normalize;)?
                self
            }
        }
    )*};
}

responses! {
    HeaderResponse,
    RangeResponse,
    PutResponse,
    DeleteRangeResponse,
    TxnResponse,
    WatchResponse,
    LeaseResponse,
    LeaseLeasesResponse: |list| list.leases.sort_by_key(|lease| lease.id),
    LeaseTimeToLiveResponse: |lease| {
        lease.keys.sort();
        // A lease that does not exist has -1.
        lease.ttl = lease.ttl.min(1);
    },
}
