//! Transfers: a client gets many parts without waiting for any.

use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{Backup, BackupPart, Consistency, RequestBody, Response, ResponseBody};
use kv_store::ops::{Get, OpRequest};
use kv_store::protocol::{
    FoundLog, KeysPart, Listed, LogReply, LogRequest, PinId, TransferPart, TransferRequest, Wanted, disguise,
};
use kv_store::{Command, Keys, Limits, Revision, SnapshotCheck};
use raft_node::ConnectionId;

use crate::cluster::{Cluster, FIRST, apply, formed, send};

const READER: ConnectionId = ConnectionId(1);
const KEYS: usize = 12;

/// A single node with six megabytes.
fn filled() -> Cluster {
    let mut cluster = formed(1, |config| config);
    for number in 0..KEYS {
        apply(
            &mut cluster,
            FIRST,
            &Command::Set { key: format!("k{number:02}").into(), value: vec![0; 500_000].into(), if_absent: false },
        );
    }
    cluster
}

/// Sends all requests at once. Returns the responses in the order of the requests.
fn ask(cluster: &mut Cluster, requests: Vec<(RequestBody, Bytes)>) -> Vec<(ResponseBody, Bytes)> {
    cluster.running_mut(FIRST).frames.clear();
    let count = requests.len();
    for (body, payload) in requests {
        send(cluster, FIRST, READER, body, payload);
    }
    cluster.flush(FIRST);
    assert!(cluster.run_until(|cluster| cluster.running(FIRST).frames.len() == count));
    let frames = cluster.running_mut(FIRST).frames.drain(..);
    let mut responses: Vec<_> =
        frames.map(|(_, frame)| (Response::decode(&frame.header, &frame.payload).unwrap(), frame.payload)).collect();
    responses.sort_by_key(|(response, _)| response.id);
    responses.into_iter().map(|(response, payload)| (response.body.unwrap(), payload)).collect()
}

fn request(first: &TransferPart, ordinal: u64) -> (RequestBody, Bytes) {
    disguise::op_request(&OpRequest::Transfer(Box::new(TransferRequest { id: 7, first: first.clone(), ordinal })))
}

/// Asks for more parts than there are.
fn all_parts(cluster: &mut Cluster, first: &TransferPart) -> Vec<(ResponseBody, Bytes)> {
    let mut parts = ask(cluster, (0..30).map(|ordinal| request(first, ordinal)).collect());
    let count = parts.iter().position(|(body, _)| *body == ResponseBody::Unwatched).unwrap();
    assert!(count > 2, "{count} parts");
    assert!(parts.drain(count..).all(|(body, _)| body == ResponseBody::Unwatched));
    parts
}

fn listing(prefix: &'static str, limit: u64) -> TransferPart {
    let keys = Keys::Prefix(prefix.into());
    let wanted = Wanted { limit, ..Wanted::of(&Get::all(keys.clone())) };
    TransferPart::Keys(KeysPart { keys, revision: Revision(KEYS as u64), wanted, pin: PinId(1), is_local: false })
}

#[test]
fn the_pieces_of_a_backup_are_a_whole_snapshot() {
    let mut cluster = filled();
    let mut part = BackupPart::Begin { consistency: Consistency::Linearizable };
    let (first, place) = loop {
        let (body, _) = ask(&mut cluster, vec![(RequestBody::Backup { part }, Bytes::new())]).remove(0);
        let ResponseBody::Backup(backup) = body else { panic!("{body:?}") };
        cluster.run_for(Duration::from_millis(10));
        match backup {
            Backup::Pending { covers } => part = BackupPart::First { covers },
            Backup::Piece { data, next, .. } => break (data, next.unwrap()),
        }
    };
    let mut check = SnapshotCheck::new(Limits::default());
    check.push(&first).unwrap();
    for (body, _) in all_parts(&mut cluster, &TransferPart::Backup(place)) {
        let ResponseBody::Backup(Backup::Piece { data, .. }) = body else { panic!("no piece") };
        check.push(&data).unwrap();
    }
    assert_eq!(check.finish().unwrap().revision, Revision(KEYS as u64));
}

#[test]
fn the_pages_of_the_log_have_no_gap() {
    let mut cluster = filled();
    let mut last = 1;
    for (_, payload) in all_parts(&mut cluster, &TransferPart::Log(LogRequest { after: Some(last), stored: 0 })) {
        let FoundLog::Page(page) = LogReply::from_payload(&payload).unwrap().found else { panic!("no page") };
        assert_eq!(page.previous.index, last);
        last = page.last().index;
    }
    assert!(last > KEYS as u64);
}

#[test]
fn the_pages_of_a_listing_have_each_key_once_up_to_its_limit() {
    let mut cluster = filled();
    for (limit, count) in [(u64::MAX, KEYS), (5, 5)] {
        let parts = all_parts(&mut cluster, &listing("k", limit));
        let pages = parts.iter().flat_map(|(_, payload)| Listed::from_payload(payload).unwrap());
        let keys: Vec<Bytes> = pages.flat_map(|page| page.items).map(|listed| listed.item.key).collect();
        assert_eq!(keys, (0..count).map(|number| format!("k{number:02}")).collect::<Vec<_>>());
    }
}

/// Its rights were checked for other keys, or it would get the part of the request that is missing.
#[test]
fn a_request_that_does_not_continue_its_transfer_gets_no_part() {
    let mut cluster = filled();
    let (first, other) = (listing("k", u64::MAX), listing("other", u64::MAX));
    let mut gets_part = |request| ask(&mut cluster, vec![request])[0].0 != ResponseBody::Unwatched;
    assert!(!gets_part(request(&first, 1)), "it has not begun");
    assert!(gets_part(request(&first, 0)));
    assert!(!gets_part(request(&other, 1)));
    assert!(!gets_part(request(&first, 2)));
    assert!(gets_part(request(&first, 1)));
    gets_part(disguise::op_request(&OpRequest::EndTransfer(7)));
    assert!(!gets_part(request(&first, 2)), "it has ended");
}
