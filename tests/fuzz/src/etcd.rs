//! Requests of etcd's clients, in protobuf and in JSON, on their way to the store.

use bytes::{Bytes, BytesMut};
use etcd_api::{Message, TxnRequest, WatchRequest, grpc};
use etcd_gateway::translate::{txn, watch::Watch};
use kv_store::ops::{OPS_LEVEL, Op, OpRequest, OpResult, Write};
use kv_store::protocol::{AnyEnvelope, AnyWrite, LogEntry};
use kv_store::{ClientId, KvStore, Principal, SessionHeader, Stamp};

use crate::snapshot;

/// The input as a frame of gRPC, as JSON, and as a native operation. A transaction has every other request about keys in it.
///
/// # Panics
/// If something does not hold that must.
pub fn etcd(bytes: &[u8]) {
    for request in read::<WatchRequest>(bytes) {
        let _ = request.create_request.as_ref().map(Watch::new);
    }
    let plans = read::<TxnRequest>(bytes).filter_map(|request| Some(txn::plan(&request).ok()?.txn));
    let mut writes: Vec<_> = plans.map(Op::Txn).filter(|op| op.validate().is_ok()).map(Write::Op).collect();
    let native = Bytes::copy_from_slice(bytes);
    if let Ok(LogEntry::Write { envelope: AnyEnvelope { write: AnyWrite::Model(write), .. }, .. }) =
        LogEntry::decode(&native)
    {
        writes.push(write);
    }
    let mut store = KvStore::default();
    store.raise_feature_level(OPS_LEVEL);
    // Twice, so that comparisons meet the keys.
    for (index, write) in (1..).zip(writes.iter().chain(&writes)) {
        let envelope = envelope(index, write.clone());
        assert_eq!(LogEntry::decode(&envelope.encode()).as_ref(), Ok(&envelope));
        let reply = store.apply_with_results(index, Stamp(index), &envelope.encode());
        assert!(reply.results.is_empty() || OpResult::from_payload(&reply.results).is_some());
    }
    if let Some(Ok(request)) = OpRequest::from_payload(&native) {
        assert_eq!(OpRequest::from_payload(&request.to_payload()), Some(Ok(request.clone())));
        if let OpRequest::Read(read, _) = request {
            let _ = store.read(&read, Stamp(0));
        }
    }
    let mut restored = snapshot::restore(&snapshot::write(&store)).expect("a store is read as it was written");
    restored.raise_feature_level(OPS_LEVEL);
    assert_eq!(restored, store);
}

/// The message in either encoding. Each is the same again after both.
fn read<M: Message + Clone + PartialEq + std::fmt::Debug>(bytes: &[u8]) -> impl Iterator<Item = M> {
    let framed =
        |bytes: &[u8]| grpc::decode::<M>(&mut BytesMut::from(bytes), etcd_gateway::MAX_REQUEST_BYTES).ok().flatten();
    framed(bytes).into_iter().chain(M::from_json(bytes).ok()).inspect(move |message| {
        assert_eq!(M::from_json(message.to_json().as_bytes()).as_ref(), Ok(message));
        // JSON may be nested a few transactions deeper, which the gateway refuses later.
        let again = grpc::decode::<M>(&mut BytesMut::from(&*grpc::encode(message)), usize::MAX);
        let is_too_deep = |error: &etcd_api::Status| error.message.contains("too many operations");
        assert!(again.as_ref().map_or_else(is_too_deep, |again| again.as_ref() == Some(message)), "{again:?}");
    })
}

fn envelope(number: u64, write: Write) -> LogEntry {
    let (session, write) = (SessionHeader::only(ClientId(number), Stamp(0), Stamp(100)), AnyWrite::Model(write));
    LogEntry::Write { sender: None, envelope: AnyEnvelope { session, principal: Principal::nobody(), write } }
}

const TXN: &str = r#"{"compare":[{"key":"YQ==","target":"MOD","result":"LESS","modRevision":"9","range_end":"AA=="}],
"success":[{"request_put":{"key":"YQ==","value":"MQ==","prev_kv":true}},{"request_range":{"key":"YQ==","range_end":"Yw==","limit":1,
"sort_order":2}},{"request_txn":{"failure":[{"request_delete_range":{"key":"Yg=="}}]}}]}"#;
const WATCH: &str = r#"{"create_request":{"key":"YQ==","range_end":"Yg==","filters":["NOPUT"],"start_revision":3}}"#;

pub(crate) fn seeds() -> [(&'static str, Vec<u8>); 6] {
    let request = TxnRequest::from_json(TXN.as_bytes()).expect("it is valid");
    let op = Op::Txn(txn::plan(&request).expect("it is valid").txn);
    let read = OpRequest::Read(kv_store::ops::Read::Op(op.clone()), kv_store::api::Consistency::Local);
    [
        ("txn-json", TXN.into()),
        ("txn-grpc", grpc::encode(&request)),
        ("watch-json", WATCH.into()),
        ("watch-grpc", grpc::encode(&WatchRequest::from_json(WATCH.as_bytes()).expect("it is valid"))),
        ("native-write", envelope(1, Write::Op(op)).encode().into()),
        ("native-read", read.to_payload().into()),
    ]
}
