//! Three servers with a transport and a store of your own: JSON over UDP, and a file of JSON lines. It needs the feature `serde`.
//!
//! A real driver also splits large messages, authenticates their senders, and restarts from its file: see `mini-raftd`.

#![allow(clippy::wildcard_enum_match_arm, reason = "what is not needed here: reads, snapshots, changes of members")]

use std::collections::VecDeque;
use std::error::Error;
use std::fs::File;
use std::io::Write as _;
use std::net::UdpSocket;
use std::time::Duration;

use raft_core::{
    Config, Configuration, DiskId, Effect, Incarnation, Input, Instant, LogIndex, Member, Message, NodeId, Payload,
    PeerIdentity, ProposalId, Raft, Restored,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

struct Server {
    raft: Raft,
    identity: PeerIdentity,
    socket: UdpSocket,
    file: File,
}

pub(crate) fn main() -> Result<()> {
    let mut members = Vec::new();
    let mut sockets = Vec::new();
    for id in (1..=3).filter_map(NodeId::new) {
        let socket = UdpSocket::bind("127.0.0.1:0")?;
        socket.set_nonblocking(true)?;
        members.push((id, Member { disk: DiskId(id.as_u64().into()), address: socket.local_addr()?.to_string() }));
        sockets.push(socket);
    }

    let mut servers = Vec::new();
    for (&(id, Member { disk, .. }), socket) in members.iter().zip(sockets) {
        let identity = PeerIdentity { id, disk, incarnation: Incarnation(1) };
        let restored = Restored { initial: Configuration::of_voters(members.clone()), ..Restored::default() };
        let raft = Raft::new(Config::new(id, disk, identity.incarnation, id.as_u64()), restored, Instant(0))?;
        servers.push(Server { raft, identity, socket, file: tempfile::tempfile()? });
    }

    // A real driver reads a monotonic clock, and waits for a message or for `Raft::next_wakeup`.
    for now in (0..60_000).map(|ms| Instant(0).after(Duration::from_millis(ms))) {
        servers.iter_mut().try_for_each(|server| server.run(now))?;
        if servers.iter().all(Server::has_committed_a_command) {
            return Ok(());
        }
    }
    Err("no command was committed".into())
}

impl Server {
    fn run(&mut self, now: Instant) -> Result<()> {
        let mut inputs = VecDeque::from([Input::Tick]);
        let mut datagram = [0; 1 << 16];
        while let Ok(size) = self.socket.recv(&mut datagram) {
            let (from, message): (PeerIdentity, Message) = serde_json::from_slice(datagram.split_at(size).0)?;
            inputs.push_back(Input::Message { from: from.id, disk: from.disk, incarnation: from.incarnation, message });
        }

        let mut effects = Vec::new();
        while let Some(input) = inputs.pop_front() {
            self.raft.step(now, input, &mut effects);
            for effect in effects.drain(..) {
                inputs.extend(self.execute(effect)?);
            }
        }
        Ok(())
    }

    /// Returns the input that follows from it, if any.
    fn execute(&mut self, effect: Effect) -> Result<Option<Input>> {
        println!("{}@{} {effect}", self.raft.id(), self.raft.term());

        Ok(match effect {
            Effect::Send { to, message } => {
                let receiver = self.raft.configuration().member(to).ok_or("the members never change here")?;
                self.socket.send_to(&serde_json::to_vec(&(self.identity, message))?, &receiver.address)?;
                None
            }
            Effect::Write(write) => {
                writeln!(self.file, "{}", serde_json::to_string(&write)?)?;
                self.file.sync_data()?;
                Some(Input::Persisted(write.number))
            }
            Effect::RoleChanged { to: raft_core::RoleName::Leader, .. } => {
                Some(Input::Propose { id: ProposalId(1), commands: vec!["hello".into()] })
            }
            _ => None,
        })
    }

    fn has_committed_a_command(&self) -> bool {
        let mut committed = self.raft.log().range(LogIndex(1), self.raft.commit_index());
        committed.any(|entry| entry.payload == Payload::Command("hello".into()))
    }
}
