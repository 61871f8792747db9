//! Requests as a server decodes them, and the size limits of a node.

use bytes::Bytes;
use kv_store::api::{Consistency, RequestBody, RequestError, RequestErrorKind, WatchTarget};
use kv_store::auth::{AuthRequest, Identity, Right};
use kv_store::ops::{Compare, Get, MAX_PUT_BYTES, Op, OpRequest, Put, Read, Txn, Write};
use kv_store::protocol::{ApiCall, SizeLimits, UserCall};
use kv_store::{ClusterCommand, Command, Keys, MAX_VALUE_BYTES, Operation, Principal, Query, Test, Transaction};

use crate::support::{bytes, envelope, header, set};

const LIMITS: SizeLimits = SizeLimits { key_bytes: 3, value_bytes: 4, request_bytes: 1_000, transaction_operations: 1 };

type Sent = (RequestBody, Bytes);

fn command(command: Command) -> Sent {
    (RequestBody::Write, envelope(header(1, 1), command))
}

fn op(op: Op) -> Sent {
    (RequestBody::Write, Write::Op(op).seal(&header(1, 1), &Principal::nobody()))
}

fn query(query: Query) -> Sent {
    (RequestBody::Read { query, consistency: Consistency::Local }, Bytes::new())
}

fn get(keys: Keys) -> Sent {
    (RequestBody::Write, OpRequest::Read(Read::Op(Op::Get(Get::all(keys))), Consistency::Local).to_payload())
}

fn watches(prefix: &str) -> [Sent; 2] {
    let (target, keys) = (WatchTarget::Prefix(bytes(prefix)), Keys::Prefix(bytes(prefix)));
    [
        (RequestBody::Watch { target, from: None, previous: false }, Bytes::new()),
        (RequestBody::Write, OpRequest::Watch { keys, from: None, previous: false }.to_payload()),
    ]
}

fn checked((body, payload): Sent, limits: &SizeLimits) -> Result<ApiCall, RequestError> {
    let call = ApiCall::decode(body, payload.clone())?;
    call.check_sizes(payload.len(), limits).map(|()| call)
}

/// The message of the error; empty if there is none.
fn verdict(sent: Sent) -> String {
    checked(sent, &LIMITS).err().map(|error| error.message).unwrap_or_default()
}

#[test]
fn both_versions_meet_the_same_limits() {
    for (key, value, expected) in [
        ("abc", "1234", ""),
        ("", "1", "the key must not be empty"),
        ("abcd", "1", "the key has 4 bytes, the limit is 3"),
        ("a", "12345", "the value has 5 bytes, the limit is 4"),
    ] {
        let put = || Op::Put(Put::new(key, value));
        let writes = [
            command(set(key, value)),
            command(Command::CompareAndSwap { key: bytes(key), expected: bytes(value), new: bytes("") }),
            command(Command::Transact(Transaction::default().otherwise([Operation::set(key, value)]))),
            op(put()),
            op(Op::Txn(Txn { otherwise: vec![put()], ..Txn::default() })),
        ];
        assert_eq!(writes.map(verdict), [expected; 5]);
    }
    for (prefix, expected) in [("", ""), ("abc", ""), ("abcd", "the prefix has 4 bytes, the limit is 3")] {
        let keys = || Keys::Prefix(bytes(prefix));
        let requests = [
            command(Command::DeletePrefix { prefix: bytes(prefix) }),
            op(Op::Delete(keys())),
            op(Op::Txn(Txn { compares: vec![Compare::new(keys(), Test::Absent)], ..Txn::default() })),
            query(Query::Scan { prefix: bytes(prefix), from: None, limit: 1, keys_only: false }),
            get(keys()),
        ];
        assert_eq!(requests.map(verdict), [expected; 5]);
        assert_eq!(watches(prefix).map(verdict), [expected; 2]);
    }
}

#[test]
fn a_range_may_end_just_after_the_longest_key() {
    let up_to = |end| verdict(get(Keys::Range { from: bytes("a"), to: Some(bytes(end)) }));
    assert_eq!([up_to("abc\0"), up_to("abc\0\0")], ["", "an end of the range has 5 bytes, the limit is 4"]);
}

#[test]
fn operations_may_be_longer_and_larger_than_commands() {
    let list = |length| command(Command::Transact(Transaction::default().then(vec![Operation::get("a"); length])));
    assert_eq!([list(1), list(2)].map(verdict), ["", "2 operations or comparisons in one list, the limit is 1"]);
    let txn = |length| op(Op::Txn(Txn { then: vec![Op::Put(Put::new("a", "")); length], ..Txn::default() }));
    assert_eq!([txn(7), txn(8)].map(verdict), ["", "9 operations and comparisons in one transaction, the limit is 8"]);

    let highest = SizeLimits { value_bytes: MAX_VALUE_BYTES as u64, request_bytes: u64::MAX, ..LIMITS };
    let fits = |size_bytes| {
        let value = "v".repeat(size_bytes);
        [command(set("a", &value)), op(Op::Put(Put::new("a", value)))].map(|sent| checked(sent, &highest).is_ok())
    };
    let sizes = [MAX_VALUE_BYTES, MAX_VALUE_BYTES + 1, MAX_PUT_BYTES, MAX_PUT_BYTES + 1];
    assert_eq!(sizes.map(fits), [[true, true], [false, true], [false, true], [false, false]]);
}

#[test]
fn requests_are_accepted_up_to_the_limit() {
    let size_bytes = command(set("a", "1")).1.len() as u64;
    let within = |request_bytes| checked(command(set("a", "1")), &SizeLimits { request_bytes, ..LIMITS }).map(drop);
    assert_eq!(within(size_bytes), Ok(()));
    let message = format!("the request has {size_bytes} bytes, the limit is {}", size_bytes - 1);
    let expected = RequestError { kind: RequestErrorKind::TooLarge, message, maybe_applied: false };
    assert_eq!(within(size_bytes - 1), Err(expected));
}

#[test]
fn what_travels_as_a_write_is_recognized() {
    let decode = |payload| ApiCall::decode(RequestBody::Write, payload);
    assert_eq!(decode(AuthRequest::List.to_payload()), Ok(ApiCall::Users(UserCall::List)));
    assert_eq!(decode(OpRequest::Progress.to_payload()), Ok(ApiCall::Progress));
    assert_eq!(decode(Bytes::from_static(&[0x81, 9, 0x80, 1])), Ok(ApiCall::Credit(128)));
    assert_eq!(decode(OpRequest::Credit(128).to_payload()), Ok(ApiCall::Credit(128)));
    for watch in watches("a") {
        assert_eq!(checked(watch, &LIMITS).unwrap().right(), Right::ReadKeys(&Keys::Prefix(bytes("a"))));
    }
}

#[test]
fn a_client_cannot_send_the_entries_of_servers() {
    let (_, write) = command(set("a", "1"));
    for entry in [Identity::OWNER.attribute(&write), ClusterCommand::Expire.encode(), Bytes::new()] {
        let decoded = ApiCall::decode(RequestBody::Write, entry);
        assert_eq!(decoded.map_err(|error| error.kind), Err(RequestErrorKind::Invalid));
    }
}
