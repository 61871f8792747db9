//! What clients and servers say to each other.

use std::collections::BTreeMap;
use std::time::Duration;

use kv_store::Envelope;
use kv_store::api::{Push, Request, Response, WatchEvent};
use raft_net::{Frame, FrameKind};
use raft_node::ConnectionId;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::server::{LoneServer, Sent};
use crate::wire;

/// Longer than a server lets any request wait.
const PATIENCE: Duration = Duration::from_secs(60);

/// Frames from clients to a server that is a cluster of its own. Frames that never come from a client have another meaning
/// here: after a `Welcome` the next client speaks, a `Hello` lets time go on, and a `Refused` ends the connection.
///
/// # Panics
/// If something does not hold that must.
pub fn client_frames(bytes: &[u8]) {
    for frame in wire::frames(bytes) {
        check_codec(&frame);
    }
    let frames = wire::frames(&wire::sealed(bytes));
    if frames.is_empty() {
        return;
    }
    let mut server = LoneServer::start(1, 1);
    while !server.is_leader() {
        server.wait();
    }
    let mut asked = Asked::default();
    let mut connection = ConnectionId(0);
    for frame in frames {
        check_codec(&frame);
        let sent = match frame.kind {
            FrameKind::Hello => server.wait(),
            FrameKind::Welcome => {
                connection.0 += 1;
                Sent::default()
            }
            FrameKind::Refused => {
                let sent = server.leave(connection);
                connection.0 += 1;
                sent
            }
            FrameKind::Request | FrameKind::Response | FrameKind::Push | FrameKind::Raft | FrameKind::Node => {
                if !asked.begin(connection) {
                    continue;
                }
                server.ask(connection, frame)
            }
        };
        asked.note(sent);
    }
    asked.note(server.wait_for(PATIENCE));
    for last in 0..=connection.0 {
        asked.note(server.leave(ConnectionId(last)));
    }
    asked.check();
}

/// How many requests of each connection wait for their reply; `None` once it was closed.
#[derive(Default)]
struct Asked(BTreeMap<ConnectionId, Option<i64>>);

impl Asked {
    /// A frame is about to be sent; not on a connection that the server has closed.
    fn begin(&mut self, connection: ConnectionId) -> bool {
        let waiting = self.0.entry(connection).or_insert(Some(0));
        *waiting = waiting.map(|waiting| waiting + 1);
        waiting.is_some()
    }

    fn note(&mut self, sent: Sent) {
        for (connection, frame) in sent.replies {
            check_codec(&frame);
            if frame.kind == FrameKind::Response {
                let waiting = self.0.entry(connection).or_insert(Some(0));
                *waiting = waiting.map(|waiting| waiting - 1);
            }
        }
        for connection in sent.closed {
            self.0.insert(connection, None);
        }
    }

    fn check(&self) {
        for (connection, waiting) in &self.0 {
            assert!(waiting.is_none_or(|waiting| waiting == 0), "{connection:?}: {waiting:?} requests without a reply");
        }
    }
}

/// What a frame between clients and servers holds is written again as it was read.
fn check_codec(frame: &Frame) {
    match frame.kind {
        FrameKind::Request => {
            check_value::<Request>(&frame.header);
            if let Ok(envelope) = Envelope::decode(&frame.payload) {
                assert_eq!(Envelope::decode(&envelope.encode()), Ok(envelope), "an envelope");
            }
        }
        FrameKind::Response => {
            check_value::<Response>(&frame.header);
            if let Some(details) = kv_store::Details::from_payload(&frame.payload) {
                assert_eq!(kv_store::Details::from_payload(&details.to_payload()), Some(details), "details");
            }
        }
        FrameKind::Push => {
            check_value::<Push>(&frame.header);
            check_value::<Vec<WatchEvent>>(&frame.payload);
        }
        FrameKind::Hello | FrameKind::Welcome | FrameKind::Refused | FrameKind::Raft | FrameKind::Node => {}
    }
}

fn check_value<T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(bytes: &[u8]) {
    let Ok(value) = postcard::from_bytes::<T>(bytes) else { return };
    let written = postcard::to_vec(&value).expect("only memory is written to");
    assert_eq!(postcard::from_bytes(&written), Ok(value), "it is read as it was written");
}
