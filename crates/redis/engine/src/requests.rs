//! The way of a request: it is decoded, admitted, queued or called, and answered or blocked.

use bytes::Bytes;
use redis_resp::{Limits, Protocol, Reply};

use crate::clients::{Close, Transaction, Waiter, request_bytes};
use crate::closures::Reason;
use crate::command::{BLOCKING, IMMEDIATE, NO_AUTH, NO_KEYS, SUBSCRIBER, WRITE};
use crate::db::{Key, Wait};
use crate::dependency::Dependency;
use crate::environment::{ClientId, Mode, Standing};
use crate::error::{Error, Result};
use crate::limits::{MAX_ARGUMENTS, MAX_SENTINEL_REQUEST_BYTES, MAX_TRANSACTION_BYTES, MAX_VALUE_BYTES};
use crate::reports::{Outcome, RequestKind};
use crate::response::Response;
use crate::server::{Command, Server};

impl Server {
    /// Runs the next request of a client. Returns `false` if it has none that can run now.
    pub(crate) fn run_next(&mut self, id: ClientId) -> bool {
        let max_unread_bytes = self.max_unread_bytes();
        let Some(client) = self.clients.all.get_mut(&id).filter(|client| !client.is_closing) else { return false };
        client.outgoing.holds_requests_up = client.is_behind(max_unread_bytes);
        if client.logging_in.is_some() || client.postponed.is_some() || client.outgoing.holds_requests_up {
            return false;
        }
        if self.waiters.get(id).is_some() || client.incoming.undecoded_bytes() == 0 {
            if client.has_ended {
                self.close(id);
            }
            return false;
        }
        self.sender = id;
        let request_bytes =
            if self.mode == Mode::Sentinel { MAX_SENTINEL_REQUEST_BYTES } else { MAX_TRANSACTION_BYTES };
        let limits = Limits {
            arguments: MAX_ARGUMENTS,
            argument_bytes: MAX_VALUE_BYTES.min(request_bytes),
            request_bytes,
            is_authenticated: client.user.standing() != Standing::Anonymous,
        };
        match client.incoming.decode(&limits) {
            Ok(Some(request)) => {
                let trail = client.trail.as_mut();
                if trail.as_ref().is_some_and(|trail| client.incoming.request_end <= trail.answered_bytes) {
                    self.enqueue_again(request);
                    return true;
                }
                let request = trail.and_then(|trail| trail.blocked.as_mut()?.request.take()).unwrap_or(request);

                client.requests += 1;
                client.has_blocked = false;
                self.handle_request(id, request);
                return true;
            }
            Ok(None) if client.has_ended => self.close(id),
            Ok(None) => {}
            Err(error) => {
                self.activity.count(RequestKind::Other, Outcome::Rejected, Dependency::Everything);
                self.clients.send(id, Error::new(error).into());
                self.disconnect(id, Close::AfterWriting, Reason::PROTOCOL);
            }
        }
        false
    }

    /// Runs a postponed request again. Returns `false` if none can run now.
    pub(crate) fn run_postponed(&mut self) -> bool {
        let Some(id) = self.lifted_obstacle().and_then(|obstacle| self.postponed.take(obstacle)) else { return false };
        if self.run_again(id) {
            self.runnable.push_back(id);
        }
        true
    }

    /// Runs the request that a client has had to wait with. Returns `false` if there is none.
    pub(crate) fn run_again(&mut self, id: ClientId) -> bool {
        let Some(request) = self.clients.all.get_mut(&id).and_then(|client| client.postponed.take()) else {
            return false;
        };
        self.handle_request(id, request);
        true
    }

    pub(crate) fn handle_request(&mut self, id: ClientId, request: Vec<Bytes>) {
        // A web page can make a browser send HTTP to any port, with commands in its body.
        if request.first().is_some_and(|name| name.eq_ignore_ascii_case(b"post") || name.eq_ignore_ascii_case(b"host:"))
        {
            return self.disconnect(id, Close::Now, Reason::HTTP);
        }
        self.begin_own_work();
        let (standing, now_ms) = (self.act_for(id), self.db.now_ms);
        let found = self.table.find(&request).inspect_err(|_| self.report_unknown(&request));
        let client = self.client();
        (client.active_at_ms, client.last_command) = (now_ms, found.as_ref().map_or("NULL", |command| command.name));
        client.has_new_usage = true;
        if let (Some(trail), Ok(command)) = (&mut client.trail, &found) {
            trail.may_change_profile |= command.keys == NO_KEYS || command.is(IMMEDIATE);
        }

        let is_queuing = client.transaction.is_some();
        let kind = found.as_ref().map_or(RequestKind::Other, |command| command.kind());
        let admit = |command| {
            self.admit(command, &request, standing).inspect_err(|error| {
                self.counters.note_rejection(command);
                self.audit_refusal(command, &request, error);
                self.activity.keep_trail();
            })
        };
        match found.and_then(admit) {
            Ok(command) if is_queuing && !command.is(IMMEDIATE) => {
                let reply = self.enqueue(request).unwrap_or_else(|error| self.refuse(error));
                self.reply_without_running(RequestKind::Other, reply.into(), self.clients.dependency_of(id));
            }
            Ok(command) => self.run(command, request),
            Err(error) => {
                let reply = self.refuse(error);
                // A refusal may follow from the size of the data, or from the users.
                self.reply_without_running(kind, reply.into(), Dependency::Everything);
            }
        }
        self.store_new_scripts();
        self.invalidate_after_reply(id);
        self.spread_effects();
    }

    fn reply_without_running(&mut self, kind: RequestKind, reply: Response, dependency: Dependency) {
        self.activity.count(kind, Outcome::of(reply.error()), dependency);
        self.reply(self.sender, reply, dependency);
    }

    fn admit(&mut self, command: &'static Command, request: &[Bytes], standing: Standing) -> Result<&'static Command> {
        if !command.takes(request.len()) {
            return Err(Error::arity(command.name));
        }
        if standing == Standing::Anonymous && !command.is(NO_AUTH) {
            return Err(Error::fixed("NOAUTH Authentication required."));
        }
        self.check_rights(command, request)?;
        self.check_room(command)?;
        self.check_monitor(command)?;
        if self.db.protocol == Protocol::Resp2 && !command.is(SUBSCRIBER) && self.channels.is_subscriber(self.sender) {
            return Err(Error::new(format_args!(
                "Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context",
                command.name
            )));
        }
        Ok(command)
    }

    /// A refused request fails its transaction, and a refused `EXEC` ends it.
    fn refuse(&mut self, error: Error) -> Reply {
        let client = self.client();
        if client.last_command == "exec" {
            client.transaction = None;
            self.watches.remove(self.sender);
            let reason = error.0.strip_prefix(b"ERR ").unwrap_or(&error.0);
            return Error::of_parts(&[b"EXECABORT Transaction discarded because of: ", reason]).into();
        }
        if let Some(transaction) = &mut client.transaction {
            *transaction = Transaction { has_failed: true, ..Transaction::default() };
        }
        error.into()
    }

    fn enqueue(&mut self, request: Vec<Bytes>) -> Result {
        if let Some(transaction) = self.client().transaction.as_mut().filter(|transaction| !transaction.has_failed) {
            transaction.size_bytes += request.iter().map(|word| word.len() + size_of::<Bytes>()).sum::<usize>();
            transaction.held_bytes += request_bytes(&request);
            transaction.requests.push(request);
            if transaction.size_bytes > MAX_TRANSACTION_BYTES {
                return Err(Error::new(format_args!(
                    "the transaction exceeds {} MiB; split it",
                    MAX_TRANSACTION_BYTES >> 20
                )));
            }
        }
        Ok(Reply::status("QUEUED"))
    }

    /// Queues a request that an earlier executor has admitted and answered. `EXEC` checks the rights again.
    fn enqueue_again(&mut self, request: Vec<Bytes>) {
        let was_queued = !self.table.find(&request).is_ok_and(|command| command.is(IMMEDIATE));
        if was_queued {
            // It was within the limit then.
            let _ = self.enqueue(request);
        }
    }

    fn run(&mut self, command: &'static Command, request: Vec<Bytes>) {
        if command.is(BLOCKING | WRITE) && self.client().has_given_up {
            return self.close(self.sender);
        }
        if !self.may_start(command, &request) {
            return self.wait_for_turn(&request);
        }

        let Some(reply) = self.attempt(command, &request) else { return };
        let database = self.db.database;
        let written_bytes = self.activity.running.written_bytes as u64;
        let client = self.client();
        client.database = database;
        client.written_bytes += written_bytes;
        if self.login.is_some() {
            self.client().logging_in = Some(request);
            self.monitors.discard_lines();
        } else if let Some(wait) = self.db.wait.take().filter(|_| command.is(BLOCKING)) {
            self.block(request, wait);
        } else {
            // The wall clock was read when the request began, so it takes only one more reading.
            self.note_finished(command, request, &reply, self.clock.wall().saturating_sub(self.now));
            self.answer(command, reply);
        }
        if std::mem::take(&mut self.is_quitting) {
            self.close(self.sender);
        }
        self.feed_monitors();
    }

    /// Sends the reply of a command that has run, with a receipt if it is that of a blocking pop.
    pub(crate) fn answer(&mut self, command: &Command, reply: Response) {
        let leaves_receipt = self.leaves_receipt(command);
        let popped = self.db.popped.take().filter(|_| leaves_receipt);
        if self.reply(self.sender, reply, self.activity.running.dependency)
            && let Some(popped) = popped
        {
            let client = self.client();
            let sent_bytes = client.outgoing.sent_bytes;
            let session = client.trail.as_ref().map(|trail| trail.id);
            self.receipts.issue(&mut self.db, self.sender, session, sent_bytes, &popped);
            self.clients.parcel(self.sender).wants_report = true;
        }
    }

    fn block(&mut self, request: Vec<Bytes>, wait: Wait) {
        let timeout = self.save_wait(&wait);
        let waiter = Waiter {
            request: wait.request.unwrap_or(request),
            keys: wait.keys.into_iter().map(|name| Key { database: self.db.database, name }).collect(),
            kind: wait.kind,
            wakes_on_removal: wait.wakes_on_removal,
            demand: wait.demand,
            deadline: timeout.map(|timeout| self.clock.monotonic() + timeout),
        };
        self.client().has_blocked = true;
        self.waiters.add(self.sender, waiter);
    }
}
