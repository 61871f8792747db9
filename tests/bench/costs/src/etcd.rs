//! The gateway for etcd in front of three servers. As in `raftd`, it reaches its node through a client in memory.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use etcd_api::{Message, Method, PutRequest, PutResponse, RangeRequest, RangeResponse, grpc};
use etcd_gateway::{Caller, Connection, Gateway};
use futures_util::future::join_all;
use futures_util::{FutureExt, SinkExt, StreamExt};
use http_body_util::{BodyExt, Full};
use hyper::header::CONTENT_TYPE;
use hyper::{Request, Version};
use kv_client::Client;

use raft_net::{AcceptLimits, Announcement, InProcess, Stream, accept_stream};
use raft_node::ConnectionId;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc;
use tokio::task::LocalSet;
use tokio_util::sync::CancellationToken;

use crate::native::Servers;
use crate::workload::{IN_FLIGHT, VALUE, keys};

/// Callgrind is slow, and the client reads the real clock.
const TIMEOUT: Duration = Duration::from_secs(600);

pub(crate) struct Etcd {
    keys: Vec<Bytes>,
    connection: Connection,
    gateway: Gateway,
    tasks: LocalSet,
    runtime: Runtime,
}

impl Etcd {
    pub(crate) fn start() -> Self {
        let runtime =
            Builder::new_current_thread().enable_time().start_paused(true).build().expect("it needs no resources");
        let (accepted, streams) = mpsc::channel(1);
        let tasks = LocalSet::new();
        tasks.spawn_local(serve(Servers::start(), streams));

        let node = InProcess::new(move |stream| accepted.try_send(stream).expect("all calls share one connection"));
        let builder = move || Client::builder(["node:1"]).in_process(node.clone()).timeout(TIMEOUT);
        let gateway = Gateway::new(Box::new(move |_, _| builder().build().ok()), etcd_gateway::Settings::default());
        let connection = gateway.connection(Caller::default(), CancellationToken::new());

        let etcd = Self { keys: keys(), connection, gateway, tasks, runtime };
        etcd.put_all();
        etcd
    }

    pub(crate) fn put_all(&self) {
        let put = |key| PutRequest { key, value: VALUE, ..PutRequest::default() };
        self.call_all(Method::Put, put, |response: PutResponse| response.header.is_some());
    }

    pub(crate) fn range_all(&self) {
        let range = |key| RangeRequest { key, ..RangeRequest::default() };
        self.call_all(Method::Range, range, |response: RangeResponse| response.kvs.len() == 1);
    }

    fn call_all<Q: Message, R: Message>(&self, method: Method, request: fn(Bytes) -> Q, is_right: fn(R) -> bool) {
        let head = Request::post(method.grpc_path()).version(Version::HTTP_2).header(CONTENT_TYPE, grpc::CONTENT_TYPE);
        let (head, ()) = head.body(()).expect("a valid request").into_parts();

        let call = async |key: &Bytes| {
            let body = Full::new(grpc::encode(&request(key.clone())).into());
            let response = self.gateway.respond(&head, body, &self.connection).await;
            let bytes = response.into_body().collect().await.expect("the response is complete").to_bytes();

            let decoded = grpc::decode(&mut BytesMut::from(bytes), usize::MAX).ok().flatten();
            assert!(decoded.is_some_and(is_right), "{method:?} has failed");
        };

        self.tasks.block_on(&self.runtime, async {
            for batch in self.keys.chunks(IN_FLIGHT) {
                join_all(batch.iter().map(&call)).await;
            }
        });
    }
}

/// Carries the frames between the gateway's client and the leader.
async fn serve(mut servers: Servers, mut streams: mpsc::Receiver<Stream>) {
    let stream = streams.recv().await.expect("the gateway connects");
    let limits = AcceptLimits { handshake_timeout: TIMEOUT, max_frame_bytes: 1 << 20 };
    let accepted =
        accept_stream(stream, &limits, |hello, _| Ok((servers.welcome(hello), Announcement::default()))).await;
    let (mut frames, ..) = accepted.expect("the handshake succeeds");

    while let Some(first) = frames.next().await {
        let rest = std::iter::from_fn(|| frames.next().now_or_never().flatten());
        let batch = std::iter::once(first).chain(rest).map(|frame| (ConnectionId(1), frame.expect("a frame decodes")));

        for (_, response) in servers.serve(batch.collect()) {
            frames.feed(response).await.expect("the client reads");
        }
        frames.flush().await.expect("the client reads");
    }
}
