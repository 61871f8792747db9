//! Watches through the etcd API.

use anyhow::{Context, Result, ensure};
use etcd_api::{Client, Empty, Method, Responses, WatchCancelRequest, WatchCreateRequest, WatchRequest, WatchResponse};
use tokio::sync::mpsc;

use super::keys::{VALUE_BYTES, end_of, filled, put, put_of, revision};
use super::stage::{Feature, PREFIX, Stage, in_turn, key, many};
use crate::etcd::connect;

/// The usual number of watches.
pub(super) const WATCHES: usize = 600;
/// Both servers take so many streams on one connection.
const STREAMS_PER_CONNECTION: usize = 200;

pub(super) const FEATURES: &[Feature] = &[
    ("watches start", |stage| Box::pin(starts(stage))),
    ("watches end", |stage| Box::pin(ends(stage))),
    ("quiet watches resume", |stage| Box::pin(resumptions(stage, false))),
    ("quiet watches of prefixes resume", |stage| Box::pin(resumptions(stage, true))),
    ("watch replays the history", |stage| Box::pin(replay(stage))),
    ("events for many watches", |stage| Box::pin(fan_out(stage, false))),
    ("events for many streams", |stage| Box::pin(fan_out(stage, true))),
    ("events of one prefix", |stage| Box::pin(one_prefix(stage))),
    ("writes beside quiet watches", |stage| Box::pin(beside_quiet(stage))),
    ("requests for progress", |stage| Box::pin(progress(stage))),
    ("watch streams open", |stage| Box::pin(stage.measure(streams(stage, |number| of_key(key(number)))))),
    ("idle watch streams", |stage| Box::pin(idle(stage))),
];

struct Stream {
    requests: mpsc::Sender<WatchRequest>,
    responses: Responses<WatchResponse>,
}

impl Stream {
    async fn open(client: &Client, watches: impl ExactSizeIterator<Item = WatchCreateRequest>) -> Result<Self> {
        let (requests, receiver) = mpsc::channel(watches.len());
        for create in watches {
            requests.try_send(WatchRequest { create_request: Some(create), ..WatchRequest::default() })?;
        }
        Ok(Self { requests, responses: client.stream(Method::Watch, receiver).await? })
    }

    /// The same, once all watches have started.
    async fn started(client: &Client, watches: impl ExactSizeIterator<Item = WatchCreateRequest>) -> Result<Self> {
        let count = watches.len();
        let mut stream = Self::open(client, watches).await?;
        stream.receive(count, |response| usize::from(response.created)).await?;
        Ok(stream)
    }

    /// Reads until the responses add up to `wanted`.
    async fn receive(&mut self, wanted: usize, count: impl Fn(&WatchResponse) -> usize) -> Result<()> {
        let mut sum = 0;
        while sum < wanted {
            let response = self.responses.next().await?.context("the stream has ended")?;
            ensure!(response.cancel_reason.is_empty() && response.compact_revision == 0, "{response:?}");
            sum += count(&response);
        }
        Ok(())
    }

    async fn receive_events(&mut self, wanted: usize) -> Result<()> {
        self.receive(wanted, |response| response.events.len()).await
    }
}

fn of_key(key: bytes::Bytes) -> WatchCreateRequest {
    WatchCreateRequest { key, ..WatchCreateRequest::default() }
}

fn of_prefix(prefix: &str) -> WatchCreateRequest {
    WatchCreateRequest { range_end: end_of(prefix), ..of_key(prefix.to_owned().into()) }
}

fn of_each_key(stage: &Stage) -> impl ExactSizeIterator<Item = WatchCreateRequest> {
    (0..stage.size(WATCHES)).map(|number| of_key(key(number)))
}

/// Opens a stream for each watch.
async fn streams(stage: &Stage, watch: impl Fn(usize) -> WatchCreateRequest) -> Result<Vec<Stream>> {
    let count = stage.size(WATCHES / 2);
    let clients = many(count.div_ceil(STREAMS_PER_CONNECTION), async |_| connect(&stage.endpoint).await).await?;
    let open = async |number: usize| {
        let client = clients.get(number / STREAMS_PER_CONNECTION).context("there are enough connections")?;
        Stream::started(client, [watch(number)].into_iter()).await
    };
    many(count, open).await
}

pub(super) async fn starts(stage: &Stage) -> Result<u64> {
    let (client, _) = filled(stage, VALUE_BYTES).await?;
    stage.measure(Stream::started(&client, of_each_key(stage))).await
}

async fn ends(stage: &Stage) -> Result<u64> {
    let (client, _) = filled(stage, VALUE_BYTES).await?;
    let mut stream = Stream::started(&client, of_each_key(stage)).await?;
    let cancel_all = async {
        for watch_id in 0..stage.size(WATCHES) as i64 {
            let cancel_request = Some(WatchCancelRequest { watch_id });
            stream.requests.try_send(WatchRequest { cancel_request, ..WatchRequest::default() })?;
        }
        stream.receive(stage.size(WATCHES), |response| usize::from(response.canceled)).await
    };
    stage.measure(cancel_all).await
}

/// The key that only watch `number` sees.
pub(super) fn quiet_key(number: usize) -> String {
    format!("/services/{number}/address")
}

/// Writes other keys, and then once to each quiet one. Returns the client, and the first revision of all that.
pub(super) async fn history_with_quiet_keys(stage: &Stage) -> Result<(Client, i64)> {
    let client = connect(&stage.endpoint).await?;
    put(&client, &put_of(key(0), 0)).await?;
    let first = revision(&client).await? + 1;

    many(stage.size(2_000), async |call| put(&client, &put_of(key(call % 90), call)).await).await?;
    many(stage.size(WATCHES / 2), async |number| put(&client, &put_of(quiet_key(number).into(), number)).await).await?;
    Ok((client, first))
}

pub(super) async fn resumptions(stage: &Stage, are_prefixes: bool) -> Result<u64> {
    let (client, start_revision) = history_with_quiet_keys(stage).await?;
    let watch = |number| {
        let watch =
            if are_prefixes { of_prefix(&format!("/services/{number}/")) } else { of_key(quiet_key(number).into()) };
        WatchCreateRequest { start_revision, ..watch }
    };

    let count = stage.size(WATCHES / 2);
    let resume = async {
        let mut stream = Stream::open(&client, (0..count).map(watch)).await?;
        stream.receive_events(count).await.map(|()| stream)
    };
    stage.measure(resume).await
}

async fn replay(stage: &Stage) -> Result<u64> {
    let (client, start_revision) = history_with_quiet_keys(stage).await?;
    let read_all = async |_| {
        let watch = WatchCreateRequest { start_revision, prev_kv: true, ..of_prefix(PREFIX) };
        Stream::open(&client, [watch].into_iter()).await?.receive_events(stage.size(2_000)).await
    };
    stage.measure(in_turn(2, read_all)).await
}

async fn fan_out(stage: &Stage, has_stream_for_each: bool) -> Result<u64> {
    let (client, count) = (connect(&stage.endpoint).await?, stage.size(WATCHES / 2));
    let mut streams = if has_stream_for_each {
        streams(stage, |_| of_prefix(PREFIX)).await?
    } else {
        vec![Stream::started(&client, (0..count).map(|_| of_prefix(PREFIX))).await?]
    };

    let per_stream = count / streams.len();
    let notify_all = async |call| {
        put(&client, &put_of(key(call), call)).await?;
        for stream in &mut streams {
            stream.receive_events(per_stream).await?;
        }
        Ok(())
    };
    stage.measure(in_turn(20, notify_all)).await
}

pub(super) async fn one_prefix(stage: &Stage) -> Result<u64> {
    let (client, count) = (connect(&stage.endpoint).await?, stage.size(1_000));
    let mut stream = Stream::started(&client, [of_prefix(PREFIX)].into_iter()).await?;
    let writes = many(count, async |call| put(&client, &put_of(key(call), call)).await);
    stage.measure(async { tokio::try_join!(writes, stream.receive_events(count)) }).await
}

async fn beside_quiet(stage: &Stage) -> Result<u64> {
    let client = connect(&stage.endpoint).await?;
    let watches = (0..stage.size(WATCHES)).map(|number| of_prefix(&format!("/services/{number}/")));
    let _stream = Stream::started(&client, watches).await?;
    stage.measure(many(stage.repeats(2_000), async |call| put(&client, &put_of(key(call), call)).await)).await
}

async fn progress(stage: &Stage) -> Result<u64> {
    let (client, _) = filled(stage, VALUE_BYTES).await?;
    let mut stream = Stream::started(&client, of_each_key(stage)).await?;
    let ask = async |_| {
        stream.requests.try_send(WatchRequest { progress_request: Some(Empty {}), ..WatchRequest::default() })?;
        stream.receive(1, |_| 1).await
    };
    stage.measure(in_turn(stage.repeats(500), ask)).await
}

async fn idle(stage: &Stage) -> Result<u64> {
    let _streams = streams(stage, |number| of_key(key(number))).await?;
    // An idle native watch hears from its node every twenty seconds at the latest.
    stage.measure_idling(21_000).await
}
