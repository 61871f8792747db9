//! One operation as a state machine: attempts, each at one server, until there is a result or no time left.
//!
//! A driver carries out each [`Action`] and reports how it ended; the report returns the next action. Nothing here does I/O or
//! reads a clock: [`crate::Client`] drives calls over sockets, and the simulator of whole clusters drives the same code over
//! its own network and clock.
//!
//! | module | decides |
//! |---|---|
//! | this one | which server is tried next, and when |
//! | `attempts` | what a response means (done, failed, retry or renew), and whether a write is in doubt |
//! | `request` | the message that an attempt sends |
//! | `session` | the sequence number of a write, and when a session is replaced |
//! | `routing` | which server gets the next request |
//! | `distances` | whether a server is much nearer than the leader |
//! | `handshake` | which cluster this is, and what its time is |
//! | `random` | how long to pause |
//! | `state` | nothing: it holds what all calls of a client share |

mod attempts;
mod distances;
pub(crate) mod handshake;
mod random;
pub(crate) mod request;
mod routing;
mod session;
pub(crate) mod state;

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kv_store::api::{RequestBody, RequestError, RequestErrorKind, Response, ResponseBody};

use crate::call::attempts::{Attempts, Next, Renewal, RetryTarget};
use crate::call::handshake::{Greeting, outside};
use crate::call::random::BACKOFF;
use crate::call::request::CallRequest;
use crate::call::state::ClientState;
use crate::error::{ConnectionError, Error};

/// No server takes longer for a request.
const MAX_SETTLING_ATTEMPT: Duration = Duration::from_secs(30);

/// One operation in progress.
#[derive(Debug)]
pub struct Call {
    request: CallRequest,
    /// When the caller gives up.
    deadline: Instant,
    /// Whether its first deadline has passed, and it only asks for the outcome of its write.
    is_settling: bool,
    /// The server of the attempt in progress.
    address: Arc<str>,
    /// How many endpoints have declined a local read.
    skipped: usize,
    attempts: Attempts,
    backoff: raft_net::Backoff,
}

/// What the driver of a [`Call`] does next.
#[derive(Debug)]
pub enum Action {
    /// Connects to `address`, unless there is a connection, and waits until `until`. Reports [`Call::handle_connected`] or
    /// [`Call::handle_unreachable`]. A driver may let a slower attempt go on beside the later ones, and report its success instead.
    Connect {
        /// `HOST:PORT`.
        address: Arc<str>,
        /// When the next server is due.
        until: Instant,
    },
    /// Sends a request on that connection. Reports [`Call::handle_response`] or [`Call::handle_no_response`].
    Send {
        /// The message.
        body: RequestBody,
        /// What comes with it.
        payload: Bytes,
        /// When the attempt has failed, unless request or response still make progress over a slow network.
        until: Instant,
        /// When it has failed in any case.
        deadline: Instant,
    },
    /// Waits, then calls [`Call::attempt`].
    Wait {
        /// For how long.
        until: Instant,
    },
    /// Uses no open connection for further requests, so that a new handshake corrects the cluster time. Then calls [`Call::attempt`].
    Reconnect,
    /// Nothing: this is the result, with the payload of the response.
    Finish(Result<(ResponseBody, Bytes), Error>),
}

impl Call {
    /// An operation that ends at `deadline` at the latest. Begins with [`Self::attempt`].
    pub fn new(request: CallRequest, deadline: Instant) -> Self {
        let (attempts, backoff) = (Attempts::new(request.is_local()), BACKOFF);
        Self { request, deadline, is_settling: false, address: Arc::default(), skipped: 0, attempts, backoff }
    }

    /// Begins an attempt, if there is time for one.
    pub fn attempt(&mut self, client: &ClientState, now: Instant) -> Action {
        if now >= self.deadline || self.is_too_late_for_another(client, now) {
            return Action::Finish(Err(self.attempts.timed_out()));
        }

        self.address = match self.request.consistency() {
            Some(consistency) => client.routing().for_read(consistency, self.skipped, now),
            None => client.routing().choose(),
        };

        let until = self.until(client.config.connect_limit(self.attempts.ended), now);
        Action::Connect { address: Arc::clone(&self.address), until }
    }

    /// There is no connection, for this reason.
    pub fn handle_unreachable(&mut self, client: &ClientState, reason: String, now: Instant) -> Action {
        let next = self.attempts.unreachable(reason);
        self.follow(client, next, Bytes::new(), now)
    }

    /// There is a connection, with this greeting if it was opened just now.
    pub fn handle_connected(&mut self, client: &ClientState, greeting: &Greeting, now: Instant) -> Action {
        if greeting.is_outside {
            let next = self.attempts.no_leader(outside(&self.address));
            return self.follow(client, next, Bytes::new(), now);
        }

        if let Some(leader) = &greeting.leader {
            client.routing().learn_leader(leader, now);
        }

        match self.request.encode(client, self.deadline, now) {
            Ok((body, payload)) => {
                let until = self.response_due(client, now);
                let deadline = self.deadline;
                self.attempts.begin(self.request.is_change(), until == deadline);
                Action::Send { body, payload, until, deadline }
            }
            Err(error) => Action::Finish(Err(error)),
        }
    }

    /// The same for the server at `address`, which may be that of an earlier attempt.
    pub(crate) fn handle_connected_to(
        &mut self,
        client: &ClientState,
        address: Arc<str>,
        greeting: &Greeting,
        now: Instant,
    ) -> Action {
        self.address = address;
        self.handle_connected(client, greeting, now)
    }

    /// The request has a response.
    pub fn handle_response(
        &mut self,
        client: &ClientState,
        response: Response,
        payload: Bytes,
        now: Instant,
    ) -> Action {
        // A cluster without users serves each host through its own node, which forwards to the leader.
        let is_endpoint = || client.config.endpoints.iter().any(|endpoint| **endpoint == *self.address);
        if let Err(error) = &response.body
            && *error == RequestError::other_host()
            && !is_endpoint()
            && !self.request.needs_leader()
        {
            let next = self.attempts.no_response(&self.address, &ConnectionError::NotSent);
            return self.follow(client, next, Bytes::new(), now);
        }

        let mut routing = client.routing();
        routing.worked(&self.address);
        if let Some(leader) = &response.leader {
            routing.learn_leader(&leader.address, now);
        }
        drop(routing);

        let is_timeout = response.body.as_ref().is_err_and(|error| error.kind == RequestErrorKind::Timeout);

        let mut next = self.attempts.classify_response(response.body);

        // The leader is still waiting for a member, and no other server could take the request.
        if is_timeout
            && self.request.needs_leader()
            && let Next::Retry(target) = &mut next
        {
            *target = RetryTarget::Same;
        }
        self.follow(client, next, payload, now)
    }

    /// The request has no response, for this reason.
    pub fn handle_no_response(&mut self, client: &ClientState, why: &ConnectionError, now: Instant) -> Action {
        let next = self.attempts.no_response(&self.address, why);
        self.follow(client, next, Bytes::new(), now)
    }

    /// Continues a write that has ended in doubt. Its envelope keeps its deadline, so the store either has its reply or refuses it.
    pub(crate) fn settle(&mut self, client: &ClientState, now: Instant) -> Action {
        self.is_settling = true;
        self.deadline = now + client.config.timeout.min(MAX_SETTLING_ATTEMPT);
        self.pause(client, now)
    }

    /// The driver cannot continue.
    pub(crate) fn fail(&self, error: Error) -> Action {
        Action::Finish(Err(error.in_doubt(self.attempts.in_doubt)))
    }

    /// An attempt has ended.
    fn follow(&mut self, client: &ClientState, next: Next, payload: Bytes, now: Instant) -> Action {
        self.attempts.ended += 1;
        self.log(&next);

        match next {
            Next::Done(body) => {
                client.note_seen(&body);
                Action::Finish(Ok((body, payload)))
            }
            Next::Failed(error) => Action::Finish(Err(error)),
            Next::Retry(_) if self.attempts.in_doubt && !self.request.is_idempotent() => {
                Action::Finish(Err(self.attempts.timed_out()))
            }
            Next::Retry(target) => self.retry(client, target, now),
            Next::Renew(_) if self.is_settling => Action::Finish(Err(self.attempts.timed_out())),
            Next::Renew(renewal) => self.renew(client, renewal, now),
        }
    }

    fn retry(&mut self, client: &ClientState, target: RetryTarget, now: Instant) -> Action {
        match target {
            RetryTarget::Same => return self.pause(client, now),
            RetryTarget::Elsewhere => client.routing().failed(&self.address, now),
            RetryTarget::Later => {
                client.routing().move_on(&self.address, now);
                self.skipped += usize::from(!matches!(self.request, CallRequest::StateHash { .. }));
            }
        }

        // The next endpoint need not wait for a dead one; but a whole round of dead ones is a reason to pause.
        let is_round_over = self.attempts.ended.is_multiple_of(client.config.endpoint_count());
        if target == RetryTarget::Later || is_round_over { self.pause(client, now) } else { self.attempt(client, now) }
    }

    /// The next attempt has a new envelope.
    fn renew(&mut self, client: &ClientState, renewal: Renewal, now: Instant) -> Action {
        // Dropped before any pause: while it counts as unanswered, the store keeps all replies after it.
        let refused = self.request.unseal();

        match renewal {
            Renewal::Envelope => {
                drop(refused);
                self.pause(client, now)
            }
            Renewal::Clock => Action::Reconnect,
            Renewal::Session => {
                if let Some(refused) = refused {
                    client.sessions.forget(refused.header().client);
                }
                client.cluster().forget_time();
                Action::Reconnect
            }
        }
    }

    fn pause(&mut self, client: &ClientState, now: Instant) -> Action {
        let pause = client.draw_pause(&mut self.backoff);
        Action::Wait { until: self.until(pause, now) }
    }

    /// When an attempt that is sent now has failed.
    fn response_due(&self, client: &ClientState, now: Instant) -> Instant {
        let limit = client.config.response_limit(self.attempts.sent);
        let until = self.until(limit, now);

        // The leader gives its reason at the end of an attempt, and would miss the end of a very short one.
        let leaves_little = self.deadline.saturating_duration_since(until) < limit / 2;
        if leaves_little && self.request.needs_leader() { self.deadline } else { until }
    }

    /// When something ends that may take `limit`.
    fn until(&self, limit: Duration, now: Instant) -> Instant {
        now.checked_add(limit).map_or(self.deadline, |end| end.min(self.deadline))
    }

    /// Whether another attempt would most likely be cut off, and leave a write in doubt that is not: then the reason
    /// that is known is the better result.
    fn is_too_late_for_another(&self, client: &ClientState, now: Instant) -> bool {
        let left = self.deadline.saturating_duration_since(now);
        self.attempts.ended > 0 && !self.attempts.in_doubt && left < client.config.shortest_attempt()
    }

    /// Logs what came of an attempt, for those who wonder where the time of an operation went.
    fn log(&self, next: &Next) {
        let (address, attempt) = (&*self.address, self.attempts.ended);
        match next {
            Next::Done(_) => tracing::debug!(address, attempt, "done"),
            Next::Failed(error) => tracing::debug!(address, attempt, %error, "failed"),
            Next::Retry(_) | Next::Renew(_) => {
                tracing::debug!(address, attempt, reason = self.attempts.last_reason(), "not done, trying again");
            }
        }
    }
}

#[cfg(test)]
mod tests;
