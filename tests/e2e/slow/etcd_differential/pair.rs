//! etcd and raftd side by side: each request goes to both, and their responses are compared.

use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::Etcd;
use serde_json::{Value, json};

use super::server::{Failure, Outcome, Protocol, Response, Server};
use super::{report, setting, ties};

/// Later differences are mostly consequences of the first ones.
const MAX_DIFFERENCES: usize = 5;

/// A version of etcd.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Version {
    V3_4,
    V3_5,
}

impl Version {
    /// The name under which `.ci/run` provides it.
    const fn program(self) -> &'static str {
        match self {
            Self::V3_4 => "etcd-3.4",
            Self::V3_5 => "etcd-3.5",
        }
    }

    /// Converts an error of this version into raftd's form, which has the fields of both JSON gateways that etcd is built with.
    fn reconcile(self, Failure { http_status, body }: &mut Failure) {
        // The earlier gateway has no `details`. Debian builds 3.5 with the later one, which does not repeat the message.
        for (name, value) in [("details", json!([])), ("error", body["message"].clone())] {
            body.as_object_mut().unwrap().entry(name).or_insert(value);
        }
        // 3.4 maps `FailedPrecondition` to another status.
        if self == Self::V3_4 && *http_status == Some(412) {
            *http_status = Some(400);
        }
    }
}

/// Both servers. Each call returns etcd's outcome, and records a difference if raftd's is not the same.
pub(super) struct Pair {
    pub(super) etcd: Server,
    pub(super) raftd: Server,
    /// The protocol of the next calls.
    pub(super) protocol: Protocol,
    /// etcd's current revision.
    pub(super) revision: i64,
    version: Version,
    /// A test continues after a difference, so that one run shows several kinds.
    differences: Vec<String>,
    _processes: (Etcd, Cluster),
}

impl Pair {
    /// Starts both servers. Returns `None`, and reports the test as skipped, if this version is not installed.
    pub(super) async fn start(version: Version) -> Option<Self> {
        // etcd gives up on a request after five seconds and two election timeouts, which is too soon for the full size on a busy
        // machine. A longer election timeout also delays its start, so the usual run keeps the default.
        let flags: &[&str] = if setting("ETCD_KEYS").is_some() { &["--election-timeout", "15000"] } else { &[] };
        let (etcd, cluster) = (Etcd::start(version.program(), flags)?, Cluster::start(1));
        Some(Self {
            etcd: Server::connect("etcd", etcd.address()).await,
            raftd: Server::connect("raftd", cluster.address(1)).await,
            protocol: Protocol::Grpc,
            revision: 1,
            version,
            differences: Vec::new(),
            _processes: (etcd, cluster),
        })
    }

    pub(super) async fn call<R: Response>(&mut self, method: Method, request: impl Message) -> Outcome<R> {
        let outcomes = self.send(method, &request).await;
        self.compare(method, &request, outcomes)
    }

    pub(super) async fn put(&mut self, request: PutRequest) -> Outcome<PutResponse> {
        self.call(Method::Put, request).await
    }

    pub(super) async fn delete(&mut self, request: DeleteRangeRequest) -> Outcome<DeleteRangeResponse> {
        self.call(Method::DeleteRange, request).await
    }

    pub(super) async fn compact(&mut self, revision: i64) -> Outcome<HeaderResponse> {
        self.call(Method::Compact, CompactionRequest { revision, physical: true }).await
    }

    pub(super) async fn range(&mut self, request: RangeRequest) -> Outcome<RangeResponse> {
        let mut outcomes = self.send::<RangeResponse>(Method::Range, &request).await;
        if let [Ok(etcd), Ok(raftd)] = &mut outcomes
            && etcd != raftd
            && let Some(candidates) = ties::candidates_of(&request)
        {
            let candidates: RangeResponse = self.etcd.client.call(Method::Range, &candidates).await.unwrap();
            ties::align(&request, &candidates.kvs, etcd, raftd);
        }
        self.compare(Method::Range, &request, outcomes)
    }

    pub(super) async fn txn(&mut self, request: TxnRequest) -> Outcome<TxnResponse> {
        let mut outcomes = self.send(Method::Txn, &request).await;
        if let [Ok(etcd), Ok(raftd)] = &mut outcomes {
            ties::align_all(&request, etcd, raftd);
        }
        self.compare(Method::Txn, &request, outcomes)
    }

    /// Fails the test if any response has differed.
    pub(super) fn assert_no_difference(&self) {
        assert!(self.differences.is_empty(), "{}", self.differences.join("\n\n"));
    }

    /// Records a difference if the outcomes, etcd's first, are not equal. Returns etcd's.
    pub(super) fn compare<R: Response>(
        &mut self,
        method: Method,
        request: &impl Message,
        [etcd, raftd]: [Outcome<R>; 2],
    ) -> Outcome<R> {
        if etcd != raftd {
            let difference = report::first_difference([("etcd", &as_json(&etcd)), ("raftd", &as_json(&raftd))]);
            let (revision, protocol, request) = (self.revision, self.protocol, report::request(request));
            self.differences
                .push(format!("{method:?} in {protocol:?} after revision {revision}: {request}\n{difference}"));
        }
        if self.differences.len() == MAX_DIFFERENCES {
            self.assert_no_difference();
        }
        self.revision = etcd.as_ref().map_or(self.revision, Response::revision);
        etcd
    }

    async fn send<R: Response>(&self, method: Method, request: &impl Message) -> [Outcome<R>; 2] {
        let mut etcd = self.etcd.call(self.protocol, method, request).await;
        if let Err(failure) = &mut etcd {
            self.version.reconcile(failure);
        }
        [etcd, self.raftd.call(self.protocol, method, request).await]
    }
}

fn as_json(outcome: &Outcome<impl Message>) -> Value {
    match outcome {
        Ok(response) => super::server::json_of_any_depth(&response.to_json()),
        // As text, an error is shown as a whole.
        Err(Failure { http_status, body }) => format!("HTTP status {http_status:?}: {body}").replace('"', "'").into(),
    }
}
