//! Three servers of the store, and the frames of native clients.

use bytes::Bytes;
use kv_service::{ClientService, KvMachine, ServiceSettings};
use kv_store::api::{Consistency, Request, RequestBody, Response, ResponseBody};
use kv_store::{ClientId, Command, FEATURE_LEVEL, Principal, Query, SessionHeader, Stamp};
use raft_core::NodeId;
use raft_net::{Frame, FrameKind, Hello, Welcome};
use raft_node::testing::Host;
use raft_node::testing::rig::{Program, Rig};
use raft_node::{ConnectionId, Serves};
use raft_replica::server::event::{ClientEvent, Event};

use crate::workload::{IN_FLIGHT, VALUE, keys, run_batch};

const TIMEOUT_MS: u32 = 5_000;

struct Store;

impl Program for Store {
    type Machine = KvMachine;
    type Service = ClientService;

    fn launch(&mut self, _: NodeId, _: &Host) -> (KvMachine, ClientService) {
        (KvMachine::new(), ClientService::new(ServiceSettings::default()))
    }
}

/// A cluster at the latest feature level.
pub(crate) struct Servers {
    rig: Rig<Store>,
    leader: NodeId,
}

impl Servers {
    pub(crate) fn start() -> Self {
        let mut rig = Rig::of(Store, 3, 1);
        // Few requests would fill the rig's usual segments.
        rig.config.segment_size_bytes = 4 << 20;
        rig.start_all();

        let has_level = |rig: &Rig<Store>, id| rig.replica(id).machine().feature_level() == FEATURE_LEVEL;
        assert!(rig.run_until(|rig| rig.ids().into_iter().all(|id| has_level(rig, id))));

        let leader = rig.agreed_leader().expect("the level has risen under a leader");
        Self { rig, leader }
    }

    pub(crate) fn welcome(&self, hello: &Hello) -> Welcome {
        let view = self.rig.running(self.leader).server.handshakes().lock();
        view.admit(hello, Serves { clients: true, peers: false }).expect("clients are welcome")
    }

    /// Gives the leader a batch of requests, and returns its responses.
    pub(crate) fn serve(&mut self, requests: Vec<(ConnectionId, Frame)>) -> Vec<(ConnectionId, Frame)> {
        for (connection, frame) in requests {
            self.rig.give(self.leader, Event::Client(connection, ClientEvent::Frame(frame)));
        }
        run_batch(&mut self.rig, self.leader);

        std::mem::take(&mut self.rig.running_mut(self.leader).frames)
    }
}

/// The servers with all keys, and requests that are already encoded.
pub(crate) struct Native {
    servers: Servers,
    sets: Vec<Vec<(ConnectionId, Frame)>>,
    gets: Vec<Vec<(ConnectionId, Frame)>>,
    responses: Vec<(ConnectionId, Frame)>,
}

impl Native {
    pub(crate) fn start() -> Self {
        let servers = Servers::start();
        let now = Stamp(servers.rig.replica(servers.leader).cluster_time().0);

        let get = |_, _, key| {
            (RequestBody::Read { query: Query::Get { key }, consistency: Consistency::Linearizable }, Bytes::new())
        };
        let sets_from =
            |first: u64| batches(|client, round, key| (RequestBody::Write, set(now, client, first + round, key)));
        let mut native = Self { servers, sets: sets_from(1), gets: batches(get), responses: Vec::new() };

        native.set_all();
        native.sets = sets_from(1 + native.gets.len() as u64);
        native
    }

    pub(crate) fn set_all(&mut self) {
        for batch in std::mem::take(&mut self.sets) {
            self.serve(batch);
        }
    }

    pub(crate) fn get_all(&mut self) {
        for batch in std::mem::take(&mut self.gets) {
            self.serve(batch);
        }
    }

    fn serve(&mut self, batch: Vec<(ConnectionId, Frame)>) {
        let responses = self.servers.serve(batch);
        assert_eq!(responses.len(), IN_FLIGHT);
        self.responses.extend(responses);
    }
}

/// A refusal would be cheap. This looks for one when the counting is over.
impl Drop for Native {
    fn drop(&mut self) {
        for (_, frame) in &self.responses {
            let response = Response::decode(&frame.header, &frame.payload).expect("a response decodes");
            assert!(!matches!(response.body, Err(_) | Ok(ResponseBody::Written(Err(_)))), "{response:?}");
        }
    }
}

fn set(now: Stamp, client: u64, sequence: u64, key: Bytes) -> Bytes {
    let deadline = Stamp(now.0 + u64::from(TIMEOUT_MS) * 1_000_000);
    let session =
        SessionHeader { client: ClientId(client), birth: now, sequence, lowest_unanswered: sequence, deadline };

    session.seal(&Principal::nobody(), &Command::Set { key, value: VALUE, if_absent: false })
}

/// Encodes the `request` of each client in each round.
fn batches(request: impl Fn(u64, u64, Bytes) -> (RequestBody, Bytes)) -> Vec<Vec<(ConnectionId, Frame)>> {
    let frame = |client, round, key: &Bytes| {
        let (body, payload) = request(client, round, key.clone());
        let header = Request { id: round, timeout_ms: TIMEOUT_MS, body };
        (ConnectionId(client), Frame::new(FrameKind::Request, &header, payload))
    };
    let batch =
        |(round, keys): (u64, &[Bytes])| (1..).zip(keys).map(|(client, key)| frame(client, round, key)).collect();

    (0..).zip(keys().chunks(IN_FLIGHT)).map(batch).collect()
}
