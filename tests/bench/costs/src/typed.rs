//! Three nodes of a typed machine, and the calls of a program at their leader.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use raft_core::NodeId;
use raft_node::testing::Host;
use raft_node::testing::rig::{Calls, Probe, Program, Rig};
use raft_node::{Answer, App, Committed, Typed};
use raft_replica::replica::{Request, Settings};
use raft_replica::server::event::Event;
use raft_replica::server::waiter::Waiter;
use serde::{Deserialize, Serialize};

use crate::workload::{IN_FLIGHT, VALUE, keys, run_batch};

#[derive(Default, Serialize, Deserialize)]
struct Map(BTreeMap<String, String>);

#[derive(Serialize, Deserialize)]
enum Command {
    Set { key: String, value: String },
}

impl App for Map {
    type Command = Command;
    type Reply = bool;

    fn apply(&mut self, Command::Set { key, value }: Command, _: Committed) -> bool {
        self.0.insert(key, value).is_some()
    }
}

struct Maps;

impl Program for Maps {
    type Machine = Typed<Map>;
    type Service = Probe;

    fn launch(&mut self, _: NodeId, _: &Host) -> (Typed<Map>, Probe) {
        (Typed::new(Map::default()), Probe::default())
    }

    /// As in a real node.
    fn configure(&mut self, settings: &mut Settings) {
        settings.lends_apps = true;
    }
}

pub(crate) struct Calling {
    rig: Rig<Maps>,
    calls: Calls,
    commands: Vec<Command>,
}

impl Calling {
    pub(crate) fn start() -> Self {
        let mut rig = Rig::of(Maps, 3, 1);
        // Few commands would fill the rig's usual segments.
        rig.config.segment_size_bytes = 4 << 20;
        rig.start_all();
        rig.settle();

        let opened = propose(&mut rig, vec![Calls::opening()]);
        let calls = opened.first().and_then(|reply| Calls::opened(reply)).expect("a session is opened");

        let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).into_owned();
        let commands = keys().iter().map(|key| Command::Set { key: text(key), value: text(&VALUE) }).collect();

        let mut calling = Self { rig, calls, commands };
        calling.call_all();
        calling
    }

    pub(crate) fn call_all(&mut self) {
        for commands in self.commands.chunks(IN_FLIGHT) {
            let batch = self.calls.batch::<Map>(commands).expect("the commands survive their encoding");
            let replies = propose(&mut self.rig, batch);
            assert_eq!(replies.iter().filter(|reply| Calls::is_applied(reply)).count(), IN_FLIGHT);
        }
    }
}

/// Returns the replies to the commands that were applied.
fn propose(rig: &mut Rig<Maps>, batch: Vec<Bytes>) -> Vec<Bytes> {
    let leader = rig.agreed_leader().expect("there are no faults");
    let deadline = rig.now.after(Duration::from_secs(5));

    for command in batch {
        rig.give(leader, Event::Request { waiter: Waiter::Service(0), request: Request::Propose(command), deadline });
    }
    run_batch(rig, leader);

    let answers = rig.running_mut(leader).server.with_service(|probe, _| std::mem::take(&mut probe.answers));
    let reply = |(_, answer)| if let Answer::Applied(reply) = answer { Some(reply) } else { None };
    answers.into_iter().filter_map(reply).collect()
}
