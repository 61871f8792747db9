//! What other servers send: messages of the protocol and between nodes, to one of three servers.

use raft_net::{Frame, FrameKind};
use raft_node::ConnectionId;
use raft_replica::messages::peer::PeerMessage;

use crate::server::{LoneServer, identity};
use crate::wire;

/// Frames from the two other members to server 1, one after the other. Frames that never come from a member have another
/// meaning here: after a `Welcome` the other one speaks, a `Hello` lets time go on, and a request is a client's.
///
/// # Panics
/// If something does not hold that must.
pub fn peer_frames(bytes: &[u8]) {
    for frame in wire::frames(bytes) {
        read(&frame);
    }
    let frames = wire::frames(&wire::sealed(bytes));
    if !frames.is_empty() {
        play(frames).wait();
    }
}

/// Server 1, after it has heard all this.
fn play(frames: Vec<Frame>) -> LoneServer {
    let mut server = LoneServer::start(1, 3);
    let mut speaker = 2;
    for frame in frames {
        match frame.kind {
            FrameKind::Hello => drop(server.wait()),
            FrameKind::Welcome => speaker = 5 - speaker,
            FrameKind::Request => drop(server.ask(ConnectionId(0), frame)),
            FrameKind::Refused | FrameKind::Response | FrameKind::Push | FrameKind::Raft | FrameKind::Node => {
                if let Some(message) = read(&frame) {
                    server.hear(identity(speaker), message);
                }
            }
        }
    }
    server
}

/// The message in a frame, if it is one.
fn read(frame: &Frame) -> Option<PeerMessage> {
    let message = PeerMessage::from_frame(frame.clone()).ok()?;
    let again = PeerMessage::from_frame(message.to_frame());
    assert!(again.is_ok_and(|again| again == message), "{message} is not read as it is written");
    Some(message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::seeds;

    /// Mutations of a conversation that leads nowhere would find nothing.
    #[test]
    fn the_seeds_lead_somewhere() {
        let played = |name: &str| {
            let seed = seeds::all().into_iter().find(|seed| seed.target == "peer_frames" && seed.name == name);
            play(wire::frames(&seed.unwrap().bytes))
        };
        let revision = |server: &LoneServer| server.replica().machine().store().revision().0;
        let leader = played("elected");
        assert!(leader.is_leader() && revision(&leader) > 3, "at revision {}", revision(&leader));
        let follower = played("follows");
        assert!(!follower.is_leader() && revision(&follower) > 3, "at revision {}", revision(&follower));
        let late = played("snapshot");
        assert!(
            late.replica().raft().unwrap().snapshot().is_some() && revision(&late) > 3,
            "at revision {}",
            revision(&late)
        );
    }
}
