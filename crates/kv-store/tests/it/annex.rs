//! The requests about the annex: their bytes, which must never change, and their rights.

use kv_store::StateHash;
use kv_store::api::Consistency;
use kv_store::auth::Right;
use kv_store::ops::OpRequest;
use kv_store::protocol::{
    AnnexCursor, AnnexHash, AnnexListing, AnnexPage, AnnexPosition, ApiCall, Findings, Inquiry, disguise,
};

fn decoded(request: &OpRequest, expected: &[u8]) -> ApiCall {
    let (body, payload) = disguise::op_request(request);
    assert_eq!(payload, expected);
    ApiCall::decode(body, payload).unwrap()
}

#[test]
fn a_listing_needs_the_right_to_read_its_whole_prefix() {
    let cursor = AnnexCursor { from: "f".into(), skipped: 2 };
    let request = OpRequest::ListAnnex(AnnexListing { prefix: "p".into(), cursor: cursor.clone() }, Consistency::Local);
    assert_eq!(
        decoded(&request, b"\x81\x05\x01p\x01f\x02\x02").right(),
        Right::ReadPrefix { prefix: b"p", from: b"p" }
    );

    let page = AnnexPage { keys: vec![("k".into(), 9)], next: Some(cursor) };
    assert_eq!(page.to_payload(), b"\x01\x01k\x09\x01\x01f\x02"[..]);
}

#[test]
fn a_hash_needs_root() {
    let position = AnnexPosition { epoch: 3, part: 7 };
    assert_eq!(
        decoded(&OpRequest::Inquiry(Inquiry::AnnexHash(position)), b"\x81\x04\x02\x03\x07").right(),
        Right::Root
    );

    let findings = Findings::AnnexHash(AnnexHash { reached: position, hash: Some(StateHash(9)) });
    assert_eq!(findings.to_payload(), b"\x02\x03\x07\x01\x09"[..]);
}
