//! The same watch on both servers: its events must be equal, and in the same order.

use std::collections::{HashMap, HashSet};
use std::io::{self, BufRead, BufReader};
use std::net::{Shutdown, TcpStream};
use std::sync::mpsc;

use bytes::Bytes;
use etcd_api::*;
use prost::Message as _;
use raftd_tests::etcd_calls::{ALL, Watcher, put_of, revision_of};
use raftd_tests::http::post_streaming;
use raftd_tests::patience::PATIENCE;

use super::pair::Pair;
use super::server::{Protocol, Response, Server};

/// etcd's fragments are smaller than this, unless they have only one event.
const MAX_FRAGMENT_BYTES: usize = 2 << 20;

/// A watch that is open on both servers.
pub(super) struct Watch {
    request: WatchCreateRequest,
    etcd: Stream,
    raftd: Stream,
    /// If the watch has a filter, the same one on etcd without it. It shows which event was the last of its key.
    unfiltered: Option<Stream>,
}

impl Watch {
    /// Opens a watch, and compares the first responses. Returns `None` if etcd rejects the watch.
    pub(super) async fn open(pair: &mut Pair, request: WatchCreateRequest) -> Option<Self> {
        // The time that etcd takes to build a fragment is quadratic in its events, and they are the same without fragments.
        let whole = WatchCreateRequest { fragment: false, ..request.clone() };
        let (etcd, theirs) = Stream::open(&pair.etcd, pair.protocol, whole.clone()).await;
        let (raftd, ours) = Stream::open(&pair.raftd, pair.protocol, request.clone()).await;
        if pair.compare(Method::Watch, &request, [Ok(theirs), Ok(ours)]).unwrap().canceled {
            return None;
        }
        let mut unfiltered = None;
        if !request.filters.is_empty() {
            let request = WatchCreateRequest { filters: Vec::new(), prev_kv: false, ..whole };
            unfiltered = Some(Stream::open(&pair.etcd, Protocol::Grpc, request).await.0);
        }
        Some(Self { request, etcd, raftd, unfiltered })
    }

    /// Compares all events up to now, and returns how many there were. To mark the end, it puts and deletes the watch's first key.
    pub(super) async fn compare_events(mut self, pair: &mut Pair) -> usize {
        // An empty key stands for the first one.
        let key = self.request.key.clone().max(ALL);
        let put = pair.put(put_of(key.clone(), "last")).await.unwrap().revision();
        let deleted =
            pair.delete(DeleteRangeRequest { key, ..DeleteRangeRequest::default() }).await.unwrap().revision();
        // The watch would wait in vain for a revision that only etcd has.
        pair.assert_no_difference();
        let last = if self.request.filters.contains(&watch_filter::NODELETE) { put } else { deleted };

        let ours = self.raftd.events_until(&pair.raftd, last).await;
        let mut theirs = last_changes(self.etcd.events_until(&pair.etcd, last).await);
        if let Some(unfiltered) = &mut self.unfiltered {
            let all = last_changes(unfiltered.events_until(&pair.etcd, deleted).await);
            let kept: HashSet<_> = all.iter().map(|event| (change_of(event), event.kind)).collect();
            theirs.retain(|event| kept.contains(&(change_of(event), event.kind)));
        }
        let count = theirs.iter().filter(|event| revision_of(event) < put).count();
        let header = Some(ResponseHeader { revision: deleted, ..ResponseHeader::default() });
        let joined =
            [theirs, ours].map(|events| Ok(WatchResponse { header: header.clone(), events, ..Default::default() }));
        pair.compare(Method::Watch, &self.request, joined).unwrap();
        count
    }
}

/// Keeps only the last event of each key in each revision, and none of a key that is absent both before and after it.
///
/// etcd means to reject a transaction that puts and deletes the same key, but its check misses open-ended deletions, and those in
/// a later nested transaction. It then sends an event for each operation, where raftd sends one with the key's last state.
fn last_changes(events: Vec<Event>) -> Vec<Event> {
    let mut was_absent = HashMap::new();
    for event in &events {
        was_absent.entry(change_of(event)).or_insert(event.kv.as_ref().unwrap().version == 1);
    }
    // The last event of a key takes its entry, so the earlier ones find none.
    let is_change = |event: &Event| {
        was_absent.remove(&change_of(event)).is_some_and(|was_absent| !was_absent || event.kind == event_type::PUT)
    };
    let mut last: Vec<_> = events.into_iter().rev().filter(is_change).collect();
    last.reverse();
    last
}

fn change_of(event: &Event) -> (i64, Bytes) {
    (revision_of(event), event.kv.as_ref().unwrap().key.clone())
}

/// A stream with one watch.
struct Stream {
    transport: Transport,
    accepts_fragments: bool,
}

enum Transport {
    Grpc(Box<Watcher>),
    Json(Lines),
}

/// The lines of a response, which a thread reads as they arrive. raftd closes a socket that stays full for 60 seconds, and at
/// full size the test may take that long to parse the response of the write that it watches.
struct Lines {
    received: mpsc::Receiver<io::Result<String>>,
    socket: TcpStream,
}

impl Lines {
    fn read(body: BufReader<TcpStream>) -> Self {
        let (socket, (lines, received)) = (body.get_ref().try_clone().unwrap(), mpsc::sync_channel(1 << 10));
        socket.set_read_timeout(None).unwrap();
        std::thread::spawn(move || body.lines().all(|line| lines.send(line).is_ok()));
        Self { received, socket }
    }
}

impl Drop for Lines {
    fn drop(&mut self) {
        // This ends the thread. It fails only if the server has closed the connection, which does the same.
        let _ = self.socket.shutdown(Shutdown::Both);
    }
}

impl Stream {
    /// Returns the stream and its first response.
    async fn open(server: &Server, protocol: Protocol, create: WatchCreateRequest) -> (Self, WatchResponse) {
        let accepts_fragments = create.fragment;
        let transport = match protocol {
            Protocol::Grpc => Transport::Grpc(Box::new(Watcher::open(&server.client, [create]).await)),
            Protocol::Json => {
                let request = WatchRequest { create_request: Some(create), ..WatchRequest::default() };
                let (_, body) = post_streaming(&server.address, "/v3/watch", &request.to_json()).unwrap();
                Transport::Json(Lines::read(body))
            }
        };
        let mut stream = Self { transport, accepts_fragments };
        let first = stream.next(server).await;
        (stream, first)
    }

    async fn next(&mut self, server: &Server) -> WatchResponse {
        let response = match &mut self.transport {
            Transport::Grpc(watcher) => watcher.next().await,
            Transport::Json(lines) => {
                let line = lines.received.recv_timeout(PATIENCE).expect("the stream continues").expect(server.name);
                let result = line.strip_prefix(r#"{"result":"#).and_then(|rest| rest.strip_suffix('}'));
                server.parse(result.unwrap_or_else(|| panic!("{} has ended the stream: {line}", server.name)))
            }
        };
        response.normalized()
    }

    /// Joins the events up to `last`. A server may divide them as it likes, within the rules that clients rely on.
    async fn events_until(&mut self, server: &Server, last: i64) -> Vec<Event> {
        let (mut events, mut complete, name) = (Vec::new(), 0, server.name);
        while complete < last {
            let response = self.next(server).await;
            let (Some(first), Some(end)) = (response.events.first(), response.events.last()) else {
                panic!("{name} has sent a response without events: {response:?}");
            };
            // A client resumes after the last revision that it has seen, so it would lose the rest of a divided one.
            assert!(revision_of(first) > complete, "{name} has divided revision {complete} without `fragment`");
            assert!(response.revision() >= revision_of(end), "{name} has sent events beyond the header's revision");
            if self.accepts_fragments {
                let size_bytes = response.encoded_len();
                assert!(
                    size_bytes < MAX_FRAGMENT_BYTES || response.events.len() == 1,
                    "{name} has sent {size_bytes} bytes"
                );
            } else {
                assert!(!response.fragment, "{name} has sent a fragment to a client that accepts none");
            }
            if !response.fragment {
                complete = revision_of(end);
            }
            events.extend(response.events);
        }
        events
    }
}
