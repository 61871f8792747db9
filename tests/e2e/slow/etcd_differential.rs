//! The same random requests to raftd and to a real etcd, in gRPC and in JSON. Responses and errors must be equal in every
//! field, revisions included, except the IDs of cluster and member, the term, and the time that a lease has left.
//!
//! Where the versions of etcd differ, raftd follows 3.5. [`Version::reconcile`] has those differences.
//!
//! `ETCD_ROUNDS=1000 cargo test --workspace --test slow differential` is the long run. The requests avoid what
//! `docs/guide/etcd.md` lists as different.

use bytes::Bytes;
use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::{Etcd, connect};
use raftd_tests::etcd_calls::*;
use raftd_tests::http::post;
use rand_core::Rng;
use rand_pcg::Pcg64;
use serde_json::Value;

const REQUESTS_PER_ROUND: usize = 100;
const KEYS: [&[u8]; 9] = [b"\0", b"a", b"a\0", b"a/1", b"a/2", b"a0", b"b", b"c\xff", b"\xff"];

/// The status of a response as HTTP has it (0 for an error of gRPC), and its comparable fields.
type Response = (u16, Value);

/// A version of etcd.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Version {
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

    /// Converts a response of this version into that of etcd 3.5 as its authors release it.
    fn reconcile(self, (status, body): &mut Response) {
        match self {
            // Its JSON gateway maps `FailedPrecondition` to another status.
            Self::V3_4 if *status == 412 => *status = 400,
            // Debian builds it with a later JSON gateway, which no longer repeats the message as `error`.
            Self::V3_5 if *status >= 400 && body.get("error").is_none() => body["error"] = body["message"].clone(),
            Self::V3_4 | Self::V3_5 => {}
        }
    }
}

/// Both servers, etcd first.
struct Pair {
    version: Version,
    servers: [(String, Client); 2],
    random: Pcg64,
    revision: i64,
    /// How many requests have succeeded, and how many have failed.
    outcomes: [u64; 2],
    /// The requests of this round whose responses differ. One round shows several kinds at once.
    differences: Vec<String>,
}

#[tokio::test]
async fn random_requests_get_the_responses_of_etcd_3_4() {
    compare_with(Version::V3_4).await;
}

#[tokio::test]
async fn random_requests_get_the_responses_of_etcd_3_5() {
    compare_with(Version::V3_5).await;
}

async fn compare_with(version: Version) {
    let Some(etcd) = Etcd::start_program(version.program(), 1) else { return };
    let cluster = Cluster::start(1);
    let server = async |address: String| (address.clone(), connect(&address).await);
    let servers = [server(etcd.endpoints().remove(0)).await, server(cluster.address(1)).await];
    let mut pair =
        Pair { version, differences: Vec::new(), servers, random: Pcg64::new(27, 0), revision: 1, outcomes: [0; 2] };
    pair.both::<RangeResponse>(Method::Range, all_keys()).await;
    for _ in 0..std::env::var("ETCD_ROUNDS").map_or(10, |rounds| rounds.parse().unwrap()) {
        let first = pair.revision + 1;
        for _ in 0..REQUESTS_PER_ROUND {
            pair.request().await;
        }
        // The watches would wait forever for a revision that only etcd has.
        pair.assert_no_difference();
        pair.compare_watches(first).await;
        let revision = pair.revision + 2 - pair.below(40);
        pair.both::<HeaderResponse>(Method::Compact, CompactionRequest { revision, physical: true }).await;
        pair.assert_no_difference();
    }
    let [succeeded, failed] = pair.outcomes;
    eprintln!("{succeeded} equal responses, {failed} equal errors, {} revisions", pair.revision);
    assert!(succeeded > 2 * failed && failed > succeeded / 20, "the requests are neither all valid nor mostly invalid");
}

/// Removes what may differ.
fn comparable(mut value: Value) -> Value {
    if let Some(object) = value.as_object_mut() {
        if object.contains_key("grantedTTL") {
            object.remove("TTL");
        }
        object.retain(|name, _| !["cluster_id", "member_id", "raft_term", "details"].contains(&name.as_str()));
        object.values_mut().for_each(|field| *field = comparable(field.take()));
        object
            .get_mut("leases")
            .and_then(Value::as_array_mut)
            .into_iter()
            .for_each(|all| all.sort_by_key(Value::to_string));
        object
            .get_mut("keys")
            .and_then(Value::as_array_mut)
            .into_iter()
            .for_each(|all| all.sort_by_key(Value::to_string));
    }
    value.as_array_mut().into_iter().flatten().for_each(|item| *item = comparable(item.take()));
    value
}

impl Pair {
    fn assert_no_difference(&self) {
        assert!(self.differences.is_empty(), "{}", self.differences.join("\n\n"));
    }

    async fn both<R: Message>(&mut self, method: Method, request: impl Message) {
        let is_json = self.chance(3);
        let mut responses = Vec::new();
        for (address, client) in &self.servers {
            let (status, text) = if is_json {
                post(address, &format!("/v3/{}", method.json_path()), &[], &request.to_json()).unwrap()
            } else {
                client
                    .call::<R>(method, &request)
                    .await
                    .map_or_else(|error| (0, error.to_json()), |ok| (200, ok.to_json()))
            };
            responses.push((status, comparable(serde_json::from_str(&text).unwrap())));
        }
        self.version.reconcile(&mut responses[0]);
        if responses[0] != responses[1] {
            let [etcd, raftd] = [0, 1].map(|side| format!("{} {}", responses[side].0, responses[side].1));
            self.differences.push(format!("{method:?} {}\netcd:  {etcd}\nraftd: {raftd}", request.to_json()));
        }
        let revision = responses[0].1["header"]["revision"].as_str();
        self.revision = revision.map_or(self.revision, |revision| revision.parse().unwrap());
        self.outcomes[usize::from(responses[0].0 != 200)] += 1;
    }

    async fn request(&mut self) {
        let id = self.lease();
        match self.below(20) {
            0..5 => {
                let request = self.put();
                self.both::<PutResponse>(Method::Put, request).await;
            }
            5..9 => {
                let request = RangeRequest { revision: if self.chance(3) { self.recent() } else { 0 }, ..self.range() };
                self.both::<RangeResponse>(Method::Range, request).await;
            }
            9 => {
                let request = self.delete(true);
                self.both::<DeleteRangeResponse>(Method::DeleteRange, request).await;
            }
            10..16 => {
                let request = self.txn(2);
                self.both::<TxnResponse>(Method::Txn, request).await;
            }
            16 | 17 => {
                let ttl = if self.chance(10) { 9_000_000_001 } else { 3_600 + self.below(9) };
                self.both::<LeaseResponse>(Method::LeaseGrant, LeaseGrantRequest { ttl, id }).await;
            }
            18 if self.chance(2) => self.both::<HeaderResponse>(Method::LeaseRevoke, LeaseId { id }).await,
            18 => self.both::<LeaseLeasesResponse>(Method::LeaseLeases, Empty {}).await,
            _ => {
                let request = LeaseTimeToLiveRequest { id, keys: self.chance(2) };
                self.both::<LeaseTimeToLiveResponse>(Method::LeaseTimeToLive, request).await;
            }
        }
    }

    /// Watches from `first` on. Each ends with a put and a deletion of its first key.
    async fn compare_watches(&mut self, first: i64) {
        for _ in 0..3 {
            let ((key, range_end), filter) = (self.keys(true), self.below(4) as i32);
            if !matches!(*range_end, [] | [0]) && range_end <= key {
                continue;
            }
            self.both::<PutResponse>(Method::Put, put_of(key.clone(), "last")).await;
            let delete = DeleteRangeRequest { key: key.clone(), ..DeleteRangeRequest::default() };
            self.both::<DeleteRangeResponse>(Method::DeleteRange, delete).await;
            let (filters, prev_kv) = (Vec::from_iter((filter < 2).then_some(filter)), self.chance(2));
            let create =
                WatchCreateRequest { key, range_end, start_revision: first, filters, prev_kv, ..Default::default() };
            let mut seen = Vec::new();
            for (_, client) in &self.servers {
                let mut watcher = Watcher::open(client, [create.clone()]).await;
                let created = comparable(serde_json::from_str(&watcher.next().await.to_json()).unwrap());
                let mut events =
                    watcher.events_until(self.revision - i64::from(filter == watch_filter::NODELETE)).await;
                // Within a revision raftd lists them by key, and etcd by operation.
                events.sort_by_key(|event| (revision_of(event), event.kv.clone().unwrap().key));
                seen.push((created, events));
            }
            assert_eq!(seen[0], seen[1], "etcd and raftd, to {}", create.to_json());
        }
    }

    fn below(&mut self, end: i64) -> i64 {
        i64::from(self.random.next_u32()) % end
    }

    fn chance(&mut self, one_in: i64) -> bool {
        self.below(one_in) == 0
    }

    fn lease(&mut self) -> i64 {
        [1, 2, i64::MAX][self.below(3) as usize]
    }

    /// A revision, perhaps compacted or in the future.
    fn recent(&mut self) -> i64 {
        self.revision + 2 - self.below(60)
    }

    fn key(&mut self) -> Bytes {
        Bytes::from_static(KEYS[self.below(KEYS.len() as i64) as usize])
    }

    fn value(&mut self) -> Bytes {
        ["", "x", "y", "xy"][self.below(4) as usize].into()
    }

    fn keys(&mut self, may_be_open: bool) -> (Bytes, Bytes) {
        let (key, end) = (self.key(), self.key());
        (key, if self.chance(2) || (end == ALL && !may_be_open) { Bytes::new() } else { end })
    }

    fn range(&mut self) -> RangeRequest {
        let sort_order = self.below(3) as i32;
        // Without an order, etcd sorts only the first keys.
        let sort_target = if sort_order == sort_order::NONE { sort_target::KEY } else { self.below(5) as i32 };
        let (key, range_end) = match sort_target {
            // It keeps equal ones in key order only if there are at most six.
            sort_target::VERSION.. => ("a".into(), "c".into()),
            _ if self.chance(3) => (ALL, ALL),
            _ => self.keys(true),
        };
        let mut filter = || if self.chance(8) { self.recent() } else { 0 };
        let (min_mod_revision, max_mod_revision, min_create_revision, max_create_revision) =
            (filter(), filter(), filter(), filter());
        RangeRequest {
            key,
            range_end,
            limit: self.below(5) - 1,
            revision: 0,
            sort_order,
            sort_target,
            serializable: self.chance(3),
            keys_only: self.chance(4),
            count_only: self.chance(8),
            min_mod_revision,
            max_mod_revision,
            min_create_revision,
            max_create_revision,
        }
    }

    /// With one reason to fail at most: which of two is named differs.
    fn put(&mut self) -> PutRequest {
        let put = PutRequest { prev_kv: self.chance(2), ..put_of(self.key(), self.value()) };
        match self.below(12) {
            0..3 => PutRequest { lease: self.lease(), ..put },
            3 => PutRequest { ignore_value: true, value: Bytes::new(), ..put },
            4 => PutRequest { ignore_lease: true, ..put },
            _ => put,
        }
    }

    fn delete(&mut self, may_be_open: bool) -> DeleteRangeRequest {
        let (key, range_end) = self.keys(may_be_open);
        DeleteRangeRequest { key, range_end, prev_kv: self.chance(2) }
    }

    fn compare(&mut self) -> Compare {
        let (key, range_end) = self.keys(true);
        let compare = Compare {
            result: self.below(4) as i32,
            target: self.below(5) as i32,
            key,
            range_end,
            ..Compare::default()
        };
        let revision = if self.chance(2) { 0 } else { self.recent() };
        match compare.target {
            compare_target::VERSION => Compare { version: self.below(4) - 1, ..compare },
            compare_target::CREATE => Compare { create_revision: revision, ..compare },
            compare_target::MOD => Compare { mod_revision: revision, ..compare },
            compare_target::VALUE => Compare { value: self.value(), ..compare },
            _ => Compare { lease: if self.chance(2) { 0 } else { self.lease() }, ..compare },
        }
    }

    fn txn(&mut self, depth: u32) -> TxnRequest {
        let compare = (0..self.below(3)).map(|_| self.compare()).collect();
        let mut branch = || {
            let mut ops: Vec<_> = (0..self.below(4)).map(|_| self.op(depth)).collect();
            // etcd misses a deletion in a later nested transaction when it looks for duplicates.
            let mut nested = 0;
            ops.retain(|op| (nested += u32::from(op.request_txn.is_some()), nested < 2).1);
            ops
        };
        TxnRequest { compare, success: branch(), failure: branch() }
    }

    fn op(&mut self, depth: u32) -> RequestOp {
        let none = RequestOp::default();
        match self.below(7) {
            0 | 1 => {
                let revision = if self.chance(5) { self.revision } else { 0 };
                RequestOp { request_range: Some(Box::new(RangeRequest { revision, ..self.range() })), ..none }
            }
            2 => RequestOp { request_delete_range: Some(Box::new(self.delete(false))), ..none },
            3 if depth > 0 => RequestOp { request_txn: Some(Box::new(self.txn(depth - 1))), ..none },
            _ => RequestOp { request_put: Some(Box::new(self.put())), ..none },
        }
    }
}
