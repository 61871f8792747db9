//! The etcd API as a target, be it etcd's or raftd's. The client is that of `etcd-api`, which leaves more of the shared cores to the
//! servers than a general gRPC library does.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use etcd_api::{
    Client, Code, CompactionRequest, Compare, DeleteRangeRequest, DeleteRangeResponse, Empty, LeaseGrantRequest,
    LeaseId, LeaseResponse, Method, PutRequest, PutResponse, RangeRequest, RangeResponse, RequestOp, Responses,
    SnapshotResponse, StatusResponse, TxnRequest, TxnResponse, WatchCreateRequest, WatchRequest, WatchResponse,
    compare_result, compare_target,
};
use tokio::net::TcpStream;
use tokio::sync::{Mutex, mpsc};
use tokio::time::{sleep, timeout};

use crate::{DEADLINE, Outcome, Read, Renewal, Target};

/// How long [`Target::put_with_retries`] waits for one node before it tries the next.
const NODE_LIMIT: Duration = Duration::from_millis(100);
/// Its pause after an error.
const PAUSE: Duration = Duration::from_millis(2);
/// A node that has not told its status after this long is not taken for the leader.
const STATUS_LIMIT: Duration = Duration::from_secs(1);
/// The thousand watches of [`Target::put_watched`]. Each stream has a connection of its own.
const WATCH_STREAMS: usize = 4;
const WATCHES_PER_STREAM: usize = 250;
const WATCHED_KEY: Bytes = Bytes::from_static(b"watched");

/// A connection to a server of the etcd API.
#[derive(Clone)]
pub(crate) struct Etcd {
    endpoints: Arc<[String]>,
    first: Client,
    /// The node that has acknowledged the last write of [`Target::put_with_retries`].
    last_good: Arc<Mutex<Client>>,
    /// Empty until a watched key is written.
    watches: Arc<Mutex<Vec<Watches>>>,
}

impl Etcd {
    /// Writes [`WATCHED_KEY`], and waits until each of its watches at `endpoint` has the event. The first call creates them.
    async fn put_until_events(
        &self,
        value: Bytes,
        endpoint: &str,
        stream_count: usize,
        per_stream: usize,
    ) -> Result<()> {
        let mut streams = self.watches.lock().await;
        while streams.len() < stream_count {
            streams.push(Watches::open(endpoint, per_stream).await?);
        }
        self.put(WATCHED_KEY, value).await?;
        for stream in streams.iter_mut() {
            let events = stream.receive_for_each().await?;
            ensure!(events == per_stream, "{per_stream} watches have received {events} events");
        }
        Ok(())
    }
}

impl Target for Etcd {
    const NAME: &'static str = "etcd";

    async fn connect(endpoints: &[String]) -> Result<Self> {
        let first = connect(endpoints.first().context("no endpoints given")?).await?;
        let last_good = Arc::new(Mutex::new(first.clone()));
        Ok(Self { endpoints: endpoints.into(), first, last_good, watches: Arc::default() })
    }

    async fn put(&self, key: Bytes, value: Bytes) -> Result<()> {
        put(&self.first, key, value).await.map(drop)
    }

    async fn put_all(&self, pairs: Vec<(Bytes, Bytes)>) -> Result<()> {
        let success = pairs.into_iter().map(|(key, value)| put_operation(key, value)).collect();
        self.first.call::<TxnResponse>(Method::Txn, &TxnRequest { success, ..TxnRequest::default() }).await?;
        Ok(())
    }

    async fn compare_and_put(&self, key: Bytes, value: Bytes) -> Result<()> {
        let always = Compare {
            key: key.clone(),
            target: compare_target::MOD,
            result: compare_result::LESS,
            mod_revision: i64::MAX,
            ..Compare::default()
        };
        let request = TxnRequest { compare: vec![always], success: vec![put_operation(key, value)], failure: vec![] };
        let response: TxnResponse = self.first.call(Method::Txn, &request).await?;
        ensure!(response.succeeded, "the comparison has failed");
        Ok(())
    }

    async fn put_watched(&self, value: Bytes) -> Result<()> {
        let endpoint = self.endpoints.first().context("no endpoints given")?;
        self.put_until_events(value, endpoint, WATCH_STREAMS, WATCHES_PER_STREAM).await
    }

    async fn put_watched_elsewhere(&self, value: Bytes) -> Result<()> {
        let endpoint = self.endpoints.get(1).context("this load needs two endpoints")?;
        self.put_until_events(value, endpoint, 1, 1).await
    }

    async fn put_with_deadline(&self, key: Bytes, value: Bytes) -> Outcome {
        // As gRPC's libraries do, it notifies the server.
        let limit = format!("{}m", DEADLINE.as_millis());
        let node = self.first.clone().with_metadata("grpc-timeout", &limit).expect("it has only digits and a letter");

        let request = PutRequest { key, value, ..PutRequest::default() };
        match timeout(DEADLINE, node.call::<PutResponse>(Method::Put, &request)).await {
            Ok(Ok(_)) => Outcome::Applied,
            Ok(Err(status)) if status.code == Code::ResourceExhausted => Outcome::Refused,
            Ok(Err(_)) | Err(_) => Outcome::Unknown,
        }
    }

    async fn grant_lease(&self, ttl: Duration) -> Result<u64> {
        let request = LeaseGrantRequest { ttl: ttl.as_secs().try_into()?, id: 0 };
        let lease: LeaseResponse = self.first.call(Method::LeaseGrant, &request).await?;
        Ok(lease.id.cast_unsigned())
    }

    async fn renew_lease(&self, id: u64) -> Result<Renewal> {
        let lease: LeaseResponse = self.first.call(Method::LeaseKeepAlive, &LeaseId { id: id.cast_signed() }).await?;
        Ok(if lease.ttl > 0 { Renewal::Renewed } else { Renewal::Expired })
    }

    async fn term(&self) -> Result<u64> {
        let status: StatusResponse = self.first.call(Method::Status, &Empty {}).await?;
        Ok(status.raft_term)
    }

    async fn get(&self, key: Bytes, read: Read) -> Result<Option<Bytes>> {
        let request = RangeRequest { key, serializable: read == Read::Local, ..RangeRequest::default() };
        let found: RangeResponse = self.first.call(Method::Range, &request).await?;
        Ok(found.kvs.into_iter().next().map(|pair| pair.value))
    }

    async fn put_with_retries(&self, key: Bytes, value: Bytes) -> Result<()> {
        let mut node = self.last_good.lock().await;
        let mut endpoints = self.endpoints.iter().cycle();
        loop {
            match timeout(NODE_LIMIT, put(&node, key.clone(), value.clone())).await {
                Ok(Ok(_)) => return Ok(()),
                Ok(Err(_)) => sleep(PAUSE).await,
                Err(_) => {}
            }
            for endpoint in endpoints.by_ref().take(self.endpoints.len()) {
                if let Ok(reachable) = connect(endpoint).await {
                    *node = reachable;
                    break;
                }
            }
        }
    }

    async fn leader(endpoints: &[String]) -> Result<Option<String>> {
        for endpoint in endpoints {
            if let Ok(Ok(true)) = timeout(STATUS_LIMIT, is_leader(endpoint)).await {
                return Ok(Some(endpoint.clone()));
            }
        }
        Ok(None)
    }

    async fn back_up(&self) -> Result<u64> {
        let (requests, receiver) = mpsc::channel(1);
        requests.try_send(Empty {})?;
        drop(requests);
        let mut pieces = self.first.stream::<SnapshotResponse>(Method::Snapshot, receiver).await?;
        let mut bytes = 0;
        while let Some(piece) = pieces.next().await? {
            bytes += piece.blob.len() as u64;
        }
        Ok(bytes)
    }

    async fn delete_all(&self) -> Result<()> {
        // A zero byte at both ends stands for all keys.
        let request = DeleteRangeRequest { key: "\0".into(), range_end: "\0".into(), prev_kv: false };
        self.first.call::<DeleteRangeResponse>(Method::DeleteRange, &request).await?;
        Ok(())
    }

    async fn compact(&self) -> Result<()> {
        let written = put(&self.first, "compacted".into(), Bytes::new()).await?;
        let revision = written.header.context("a response has a header")?.revision;
        self.first.call::<Empty>(Method::Compact, &CompactionRequest { revision, physical: false }).await?;
        Ok(())
    }
}

/// One stream of watches of [`WATCHED_KEY`].
struct Watches {
    count: usize,
    /// Dropping it would end the stream.
    _requests: mpsc::Sender<WatchRequest>,
    responses: Responses<WatchResponse>,
}

impl Watches {
    /// Returns when the server has created all of them.
    async fn open(endpoint: &str, count: usize) -> Result<Self> {
        let (requests, receiver) = mpsc::channel(count);
        for _ in 0..count {
            let create = WatchCreateRequest { key: WATCHED_KEY, ..WatchCreateRequest::default() };
            requests.try_send(WatchRequest { create_request: Some(create), ..WatchRequest::default() })?;
        }
        let responses = connect(endpoint).await?.stream(Method::Watch, receiver).await?;
        let mut watches = Self { count, _requests: requests, responses };
        watches.receive_for_each().await?;
        Ok(watches)
    }

    /// Waits for as many responses as there are watches, and counts their events.
    async fn receive_for_each(&mut self) -> Result<usize> {
        let mut events = 0;
        for _ in 0..self.count {
            let response = self.responses.next().await?.context("the stream has ended")?;
            events += response.events.len();
        }
        Ok(events)
    }
}

pub(crate) async fn connect(endpoint: &str) -> Result<Client> {
    let stream = TcpStream::connect(endpoint).await.with_context(|| format!("cannot connect to {endpoint}"))?;
    stream.set_nodelay(true)?;
    Ok(Client::over(stream, endpoint, false).await?)
}

async fn is_leader(endpoint: &str) -> Result<bool> {
    let status: StatusResponse = connect(endpoint).await?.call(Method::Status, &Empty {}).await?;
    Ok(status.header.is_some_and(|header| header.member_id == status.leader))
}

async fn put(node: &Client, key: Bytes, value: Bytes) -> Result<PutResponse> {
    Ok(node.call(Method::Put, &PutRequest { key, value, ..PutRequest::default() }).await?)
}

pub(crate) fn put_operation(key: Bytes, value: Bytes) -> RequestOp {
    let put = PutRequest { key, value, ..PutRequest::default() };
    RequestOp { request_put: Some(Box::new(put)), ..RequestOp::default() }
}
