//! Requests and their outcomes. Each request has a client of its own, which does not retry.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use kv_store::{ClientId, Command, Envelope, Principal, Reply, SessionHeader, Stamp};
use raft_core::{Instant, NodeId};
use raft_node::testing::rig::address_of;
use raft_node::{Answer, MemberRequest};
use raft_replica::replica;
use serde::Serialize;

use crate::action::Request;
use crate::servers::{Servers, ensure_awake, ensure_exists, leader};

/// Several elections.
const TIMEOUT: Duration = Duration::from_secs(2);
/// A server answers at the timeout, unless it is paused or down.
const PATIENCE: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(crate) struct Clients {
    /// The number of the latest request.
    pub(crate) latest: u64,
    waiting: BTreeMap<u64, Client>,
    /// Since the last report.
    pub(crate) outcomes: Vec<Outcome>,
}

struct Client {
    subject: NodeId,
    request: Request,
    gives_up_at: Instant,
}

#[derive(Debug, Default, Serialize)]
pub(crate) struct Outcome {
    request: u64,
    /// What a read has found.
    pub(crate) value: Option<String>,
    pub(crate) error: Option<String>,
    pub(crate) maybe_applied: bool,
}

impl Clients {
    /// Sends a request to `subject`, or to the leader if it concerns that server's role.
    pub(crate) fn send(&mut self, servers: &mut Servers, subject: NodeId, request: Request) -> Result<()> {
        ensure_exists(servers, subject)?;
        let receiver = match request {
            Request::Set { .. } | Request::Get { .. } | Request::Snapshot => subject,
            Request::Transfer | Request::Join | Request::Remove => leader(servers).context("there is no leader")?,
        };
        ensure_awake(servers, receiver)?;

        self.latest += 1;
        let wanted = match request.clone() {
            Request::Set { key, value } => {
                let command = Command::Set { key: key.into(), value: value.into(), if_absent: false };
                let session = session(self.latest, Stamp(servers.replica(receiver).cluster_time().0));
                let envelope = Envelope { session, principal: Principal::nobody(), command };
                replica::Request::Propose(envelope.encode())
            }
            Request::Get { .. } => replica::Request::Read,
            Request::Snapshot => replica::Request::CopyState { covers: None },
            Request::Transfer => replica::Request::Transfer { to: Some(subject) },
            Request::Join => {
                let change = MemberRequest::Add { id: subject, address: address_of(subject), becomes_voter: true };
                replica::Request::ChangeMembership(change)
            }
            Request::Remove => replica::Request::ChangeMembership(MemberRequest::Remove { id: subject }),
        };

        servers.request(receiver, self.latest, wanted, servers.clock(receiver).after(TIMEOUT));
        self.waiting.insert(self.latest, Client { subject, request, gives_up_at: servers.now.after(PATIENCE) });
        Ok(())
    }

    /// Takes the servers' answers. Returns the requests that have succeeded, each with its subject.
    pub(crate) fn receive(&mut self, servers: &mut Servers) -> Vec<(NodeId, Request)> {
        self.give_up(servers.now);
        let mut successes = Vec::new();
        for running in servers.servers.values_mut().filter_map(|site| site.running.as_mut()) {
            for (number, answer) in running.server.with_service(|probe, _| std::mem::take(&mut probe.answers)) {
                let Some(Client { subject, request, .. }) = self.waiting.remove(&number) else { continue };
                let mut outcome = Outcome { request: number, ..Outcome::default() };
                match (&answer, &request) {
                    (Answer::Failed(failure), _) => {
                        outcome.error = Some(failure.to_string());
                        outcome.maybe_applied = failure.maybe_applied();
                    }
                    (Answer::Applied(reply), _) => {
                        let reply = Reply::decode(reply).expect("the store has encoded it");
                        outcome.error = reply.outcome.err().map(|refusal| refusal.to_string());
                    }
                    (Answer::ReadReady, Request::Get { key }) => {
                        let store = running.server.replica().machine().store();
                        let found = store.get_at(key.as_bytes(), store.revision());
                        outcome.value = found.map(|found| String::from_utf8_lossy(&found.value).into_owned());
                    }
                    _ => {}
                }
                if outcome.error.is_none() {
                    successes.push((subject, request));
                }
                self.outcomes.push(outcome);
            }
        }
        successes
    }

    /// Ends the requests that have waited for too long.
    pub(crate) fn give_up(&mut self, now: Instant) {
        for (request, _) in self.waiting.extract_if(.., |_, client| client.gives_up_at <= now) {
            let error = Some("the server did not respond".to_owned());
            self.outcomes.push(Outcome { request, value: None, error, maybe_applied: true });
        }
    }

    pub(crate) fn is_adding(&self) -> bool {
        self.waiting.values().any(|client| matches!(client.request, Request::Join))
    }
}

/// The store may apply the request at any time: a server that has been away knows the cluster's time only roughly.
fn session(number: u64, now: Stamp) -> SessionHeader {
    SessionHeader::only(ClientId(number), now, Stamp(u64::MAX))
}
