//! The messages between nodes: their encoding, byte for byte, and the rejection of invalid ones. A line in
//! `golden/` never changes and is never removed; a new variant adds one. `raft-net` has the fixtures of the protocol's
//! messages.

use bytes::{Bytes, BytesMut};
use raft_core::{Body, ClusterTime, Entry, LogIndex, LogPosition, Message, Payload, Term};
use raft_net::{Frame, FrameKind};
use raft_node::{Leadership, MAX_COMMAND_BYTES};
use raft_replica::messages::peer::{FormationRecord, FormationState, ForwardRefusal, PeerMessage};

use crate::cluster::n;

const FIXTURES: &str = include_str!("golden/messages.txt");

fn record() -> FormationRecord {
    FormationRecord { cluster: 7, members: vec![(1, 10, "h:1".to_owned()), (300, u128::MAX, "[::1]:7001".to_owned())] }
}

fn refusals() -> Vec<ForwardRefusal> {
    vec![
        ForwardRefusal::NotLeader,
        ForwardRefusal::LeaderChanged,
        ForwardRefusal::Overwritten,
        ForwardRefusal::Overloaded,
        ForwardRefusal::Timeout,
        ForwardRefusal::Stopping,
        ForwardRefusal::NotAVoter,
        ForwardRefusal::NobodyToSucceed,
        ForwardRefusal::TransferUnderWay,
        ForwardRefusal::SuccessorNotElected,
        ForwardRefusal::NoSpace,
    ]
}

/// In the order of their numbers.
fn messages() -> Vec<(String, PeerMessage)> {
    let entry = |index, payload| Entry {
        position: LogPosition::new(Term(3), LogIndex(index)),
        stamp: ClusterTime(1_000 * index),
        payload,
    };
    let entries = vec![entry(400, Payload::Noop), entry(401, Payload::Command(Bytes::from_static(b"a command")))];
    let (id, timeout_ms) = (300, 5_000);
    let reply = |outcome| PeerMessage::ForwardReply { id, outcome };
    let mut messages = vec![
        ("waiting", PeerMessage::Formation(FormationState::Waiting { listed: vec![1, 2, 300] })),
        ("prepared", PeerMessage::Formation(FormationState::Prepared(record()))),
        ("formed", PeerMessage::Formation(FormationState::Formed(record()))),
        ("forward", PeerMessage::Forward { id, timeout_ms, command: Bytes::from_static(b"a command") }),
        ("reply", reply(Ok(Bytes::from_static(b"a reply")))),
        ("transfer", PeerMessage::Transfer { id, timeout_ms, to: None }),
        ("transfer-to", PeerMessage::Transfer { id, timeout_ms, to: Some(n(300)) }),
        ("transferred", PeerMessage::Transferred { id, leadership: Leadership { leader: n(2), term: Term(300) } }),
        ("disk-full", PeerMessage::DiskFull),
        ("elected", PeerMessage::Elected { term: Term(300), reason: "why".to_owned() }),
        ("introduction", PeerMessage::Introduction { address: "h:1".to_owned(), is_newcomer: false }),
        ("introduction-of-a-newcomer", PeerMessage::Introduction { address: "h:1".to_owned(), is_newcomer: true }),
        ("members", PeerMessage::Members { members: vec![(n(1), "h:1".to_owned()), (n(300), "h:2".to_owned())] }),
        ("not-admitted", PeerMessage::NotAdmitted { reason: "why".to_owned() }),
        ("compare-state", PeerMessage::CompareState { index: LogIndex(300) }),
        ("state-hash", PeerMessage::StateHash { index: LogIndex(300), hash: Some(u128::MAX - 1) }),
        ("what-is-before", PeerMessage::WhatIsBefore { position: LogPosition::new(Term(3), LogIndex(400)) }),
        ("before", PeerMessage::Before { entries }),
    ]
    .into_iter()
    .map(|(name, message)| (name.to_owned(), message))
    .collect::<Vec<_>>();
    messages.extend(refusals().into_iter().map(|refusal| (format!("refused-{refusal:?}"), reply(Err(refusal)))));
    messages
}

fn hex(frame: &Frame) -> String {
    let mut bytes = BytesMut::new();
    frame.encode(&mut bytes, usize::MAX).unwrap();
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn unhex(text: &str) -> BytesMut {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}

#[test]
fn messages_keep_their_encoding() {
    let fixtures: Vec<(&str, &str)> = FIXTURES.lines().map(|line| line.split_once(' ').unwrap()).collect();
    let messages = messages();
    let sent: Vec<_> = messages.iter().map(|(name, message)| (name.as_str(), hex(&message.to_frame()))).collect();
    let lines = sent.iter().fold(String::new(), |lines, (name, hex)| lines + name + " " + hex + "\n");
    assert_eq!(lines, FIXTURES, "the encoding has changed, or a new message has no fixture");
    for ((_, message), (name, bytes)) in messages.iter().zip(fixtures) {
        let frame = Frame::decode(&mut unhex(bytes), usize::MAX).unwrap().unwrap();
        assert_eq!(PeerMessage::from_frame(frame).as_ref().unwrap(), message, "{name}");
    }
}

/// Fails if a variant is added without a fixture.
#[test]
fn every_variant_has_a_fixture() {
    let is_read = |header: &[u8]| {
        let header = Bytes::from([header, &[0; 40]].concat());
        let frame = Frame { kind: FrameKind::Node, group: 0, header, payload: Bytes::new() };
        // Trailing zeros are left after a known variant; an unknown one fails earlier.
        !matches!(PeerMessage::from_frame(frame), Err(raft_replica::messages::peer_frames::PeerMessageError::Node(_)))
    };
    assert!(is_read(&[13]) && !is_read(&[14]), "messages");
    assert!(is_read(&[0, 2]) && !is_read(&[0, 3]), "states of a formation");
    let refusals = u8::try_from(refusals().len()).unwrap();
    assert!(is_read(&[2, 0, 1, refusals - 1]) && !is_read(&[2, 0, 1, refusals]), "refusals");
}

#[test]
fn oversized_entry_is_rejected_when_it_is_decoded() {
    let entry = Entry {
        position: LogPosition::new(Term(1), LogIndex(1)),
        stamp: ClusterTime(0),
        payload: Payload::Command(Bytes::from(vec![0; MAX_COMMAND_BYTES + 1])),
    };
    let body = Body::AppendEntries { prev: LogPosition::ORIGIN, entries: vec![entry], commit: LogIndex(0) };
    let frame = PeerMessage::Raft(Message { term: Term(1), body }).to_frame();
    let refused = PeerMessage::from_frame(frame).unwrap_err().to_string();
    assert_eq!(refused, format!("entry 1@1 is larger than {MAX_COMMAND_BYTES} bytes"));
}

#[test]
fn oversized_header_is_rejected_before_it_is_decoded() {
    let state = FormationState::Waiting { listed: vec![1; 40_000] };
    let frame = PeerMessage::Formation(state).to_frame();
    let refused = PeerMessage::from_frame(frame).unwrap_err().to_string();
    assert!(refused.contains("exceeds the limit of 32768"), "{refused}");
}

#[test]
fn node_message_with_trailing_bytes_is_rejected() {
    let forward = PeerMessage::Forward { id: 1, timeout_ms: 2, command: Bytes::from_static(b"c") };
    let formation = PeerMessage::Formation(FormationState::Waiting { listed: vec![1] });
    let transfer = PeerMessage::Transfer { id: 1, timeout_ms: 2, to: Some(n(3)) };
    let leadership = Leadership { leader: n(3), term: Term(8) };
    let transferred = PeerMessage::Transferred { id: 1, leadership };
    let elected = PeerMessage::Elected { term: Term(8), reason: "no leader for 204 ms".to_owned() };
    let compare = PeerMessage::CompareState { index: LogIndex(400) };
    let hash = PeerMessage::StateHash { index: LogIndex(400), hash: Some(u128::MAX - 1) };
    let position = LogPosition::new(Term(3), LogIndex(9));
    let entry = |index, payload| Entry { position: LogPosition::new(Term(3), index), stamp: ClusterTime(1), payload };
    let command = Payload::Command(Bytes::from_static(b"c"));
    let before = PeerMessage::Before { entries: vec![entry(LogIndex(8), command), entry(LogIndex(9), Payload::Noop)] };
    let messages = [forward, transfer, transferred, PeerMessage::DiskFull, elected, compare, hash, before];
    for message in messages.iter().chain([&formation, &PeerMessage::WhatIsBefore { position }]) {
        let mut frame = message.to_frame();
        assert_eq!(PeerMessage::from_frame(frame.clone()).unwrap(), *message);
        frame.header = [&frame.header[..], b"x"].concat().into();
        assert_eq!(PeerMessage::from_frame(frame).unwrap_err().to_string(), "1 unexpected bytes after the message");
    }
    let mut frame = formation.to_frame();
    frame.payload = Bytes::from_static(b"behind");
    assert_eq!(PeerMessage::from_frame(frame).unwrap_err().to_string(), "6 unexpected bytes after the message");
}
