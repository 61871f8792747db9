//! How an operation ends: what its result is compared with, and what is known without one.

use bytes::Bytes;
use kv_client::{Error, ErrorKind};
use kv_store::api::ResponseBody;
use kv_store::ops::Write;
use kv_store::{Answer, Command, Found, Query, Refusal, Revision};

use super::{Client, Operation, PATIENT};
use crate::checkers::Violation;
use crate::checkers::exactly_once::ExactlyOnce;
use crate::checkers::key_model::{Action, Outcome};
use crate::checkers::ledger::Applied;
use crate::checkers::real_time::{self, RealTime};
use crate::checkers::writes::{WriteId, is_about_the_command};
use crate::checkers::{listings, rights};
use crate::coverage::Count;
use crate::node::Ambush;
use crate::operations;
use crate::workload::{self, Request};
use crate::world::{Owner, World};

impl World {
    /// A call has its result.
    pub(super) fn finish(&mut self, client: usize, result: Result<(ResponseBody, Bytes), Error>) {
        let Some(operation) = self.end(client) else { return };
        if let Request::Listing(read) = &operation.request {
            return self.finish_listing(client, &operation, read, result);
        }
        match result {
            Ok((ResponseBody::Written(Ok(outcome)), results))
                if let Some(effect) = operation.effect(&outcome, &results) =>
            {
                self.written(client, &operation, &(outcome, results), &effect);
            }
            Ok((ResponseBody::Written(Ok(outcome)), results))
                if let Some(answer) = operation.answer(outcome.revision, &results) =>
            {
                self.coverage.count(Count::OpRead);
                self.read(client, &operation, &answer);
            }
            Ok((ResponseBody::Answer(answer), _)) => self.read(client, &operation, &answer),
            Ok((other, _)) => {
                let what = format!("{:?} has the result {other:?}", operation.request);
                self.require(Err(Violation::new("Clients and servers understand each other", what)));
            }
            Err(error) => self.failed(client, &operation, &error),
        }
    }

    fn end(&mut self, client: usize) -> Option<Operation> {
        let (now, is_healed) = (self.now, self.is_healed);
        let this = self.client(client);
        let operation = this.operation.take()?;
        let pause = if is_healed { 0 } else { this.interval };
        let think = this.random.below(2 * pause + 1);
        self.act_at(client, now + think);
        Some(operation)
    }

    fn written(&mut self, client: usize, operation: &Operation, reply: &Applied, effect: &kv_store::Effect) {
        let (Some(write), (outcome, results)) = (&operation.write, reply) else { return };
        self.coverage.count(Count::Done);
        let (command, action) = (operation.command(), operation.action());
        let checkers = &mut self.checkers;
        let verdict = checkers.exactly_once.acknowledged(&checkers.ledger, *write, reply);
        let in_time = checkers.real_time.ended(operation.floor, outcome.revision, "a write");
        match action.and_then(|action| Some((action, workload::outcome_of(&action, effect)?))) {
            Some((action, seen)) => {
                checkers.linearizable.ended(&operation.key, client_number(client), operation.called, action, Some(seen))
            }
            None => checkers.linearizable.dropped(&operation.key),
        }
        if matches!(command, Some(Command::Transact(_))) {
            self.transferred(client, effect);
        }
        self.require_property("Exactly once, and no acknowledged write is lost", verdict);
        self.require_property("No operation sees less than was known before it", in_time);
        if let Request::Op(Write::Outlined(op, pin)) = &operation.request {
            let expected = self.checkers.ledger.table.results_of(write).unwrap_or_default().to_vec();
            let verdict = self.begin_reads(client, operation, (op, *pin), (results, outcome.revision), expected);
            self.require_property(listings::PROPERTY, verdict);
        }
        let this = self.client(client);
        this.last_was_done = true;
        this.learn(outcome.revision);
        if let Some(command) = command.filter(|_| action.is_some()) {
            this.note_seen(&operation.key, command, effect);
        }
        self.note_acknowledged();
        self.wake_another(client);
    }

    /// One client's write is another's hurry: it asks any server, where what was just acknowledged must be seen; best of all a
    /// leader that knows nothing of it.
    fn wake_another(&mut self, writer: usize) {
        let hurry_per_mille = self.scenario.settings.hurry_per_mille;
        let (nodes, clients) = (self.nodes.len(), self.clients.len());
        let random = &mut self.client(writer).random;
        if !random.chance(hurry_per_mille) {
            return;
        }
        let (node, other) = (random.index(nodes), random.index(clients));
        let unaware = self.nodes.iter().position(|node| node.ambush == Ambush::Sprung);
        if other != writer && self.client(other).is_idle() {
            self.client(other).next_server = Some(unaware.unwrap_or(node));
            self.act_at(other, self.now);
        }
    }

    pub(super) fn failed(&mut self, client: usize, operation: &Operation, error: &Error) {
        if error.is_denied() && self.scenario.has_users && !self.is_healed {
            self.coverage.add(Count::ReadDenied, operation.write.is_none().into());
        } else if operation.is_too_early && operation.is_op && !self.is_healed {
            self.coverage.count(Count::OpTooEarly);
        } else if matches!(error.kind(), ErrorKind::Invalid | ErrorKind::Server) {
            let what = format!("{:?} fails: {error}", operation.request);
            return self.require(Err(Violation::new("Clients and servers understand each other", what)));
        }
        if error.kind() == ErrorKind::SessionExpired {
            self.coverage.count(Count::SessionExpired);
        }
        match (&operation.request, operation.write, &operation.refusal) {
            (Request::PastRead { .. }, ..) if let Some(oldest) = error.oldest() => {
                self.past_is_compacted(operation, oldest);
            }
            (_, Some(_), _) if error.maybe_applied() => self.note_unknown(client, operation),
            (_, Some(write), Some(refusal)) if is_about_the_command(refusal) => {
                self.refused(client, operation, write, refusal);
            }
            (_, Some(write), _) => {
                self.coverage.count(Count::CertainlyNot);
                self.checkers.linearizable.dropped(&operation.key);
                self.check_not_applied(write);
            }
            _ => self.checkers.linearizable.dropped(&operation.key),
        }
    }

    /// The store refuses the command, the same on every server.
    fn refused(&mut self, client: usize, operation: &Operation, write: WriteId, refusal: &Refusal) {
        if matches!(refusal, Refusal::NoSpace { .. }) {
            self.coverage.count(Count::OverQuota);
        }
        self.coverage.count(Count::Done);
        let verdict = ExactlyOnce::refused(&self.checkers.ledger, write, refusal);
        self.require_property("Exactly once, and no acknowledged write is lost", verdict);
        // A refusal is a result, too.
        self.client(client).last_was_done = true;
        match operation.action() {
            Some(action) => {
                let (number, refused) = (client_number(client), Some(Outcome::Refused));
                self.checkers.linearizable.ended(&operation.key, number, operation.called, action, refused);
            }
            None => self.checkers.linearizable.dropped(&operation.key),
        }
    }

    /// Only a local read may go by rights that had changed before it began.
    fn check_right(&mut self, client: usize, operation: &Operation, revision: Revision) {
        let (query, changes) = match &operation.request {
            // A node that has not heard of users yet serves the past that it knows.
            Request::PastRead { .. } if self.checkers.ledger.rights.was_open(revision) => return,
            Request::Read(query) | Request::PastRead { query, .. } => (query, operation.changes),
            Request::LocalRead(query) => (query, 0),
            _ => return,
        };
        let user = self.client(client).program.user;
        self.require_property(rights::PROPERTY, self.checkers.ledger.rights.check_read(user, query, revision, changes));
    }

    fn read(&mut self, client: usize, operation: &Operation, answer: &Answer) {
        self.check_right(client, operation, answer.revision);
        let (query, is_local) = match &operation.request {
            Request::Read(query) => (query, false),
            Request::LocalRead(query) => (query, true),
            Request::PastRead { query, .. } => return self.read_past(operation, query, answer),
            _ => return,
        };
        self.coverage.count(Count::Done);
        let verdict = RealTime::check_answer(&self.checkers.ledger, query, answer);
        self.require_property("A read is the committed state at its revision", verdict);
        match query {
            Query::Scan { .. } => self.coverage.count(Count::ScanChecked),
            Query::Get { .. } if is_local => self.coverage.count(Count::LocalRead),
            Query::Get { .. } | Query::Leases { .. } => {}
        }
        let is_scan = matches!(query, Query::Scan { .. });
        if let (Query::Scan { prefix, limit: 1_000, .. }, Found::Items { items, .. }) = (query, &answer.found)
            && prefix.is_empty()
        {
            let accounts: Vec<_> = items.iter().filter(|item| item.key.starts_with(b"b")).cloned().collect();
            self.require_property("Transactions are atomic", workload::check_bank(&accounts));
        }
        self.client(client).learn(answer.revision);
        if is_local {
            self.checkers.linearizable.dropped(&operation.key);
            let verdict = real_time::check_local(operation.newest, answer.revision);
            self.require_property("Local reads of one client never go back in time", verdict);
            return;
        }
        let in_time = self.checkers.real_time.ended(operation.floor, answer.revision, "a read");
        self.require_property("No operation sees less than was known before it", in_time);
        if is_scan {
            self.checkers.linearizable.dropped(&operation.key);
        } else {
            let item = workload::item_of(&answer.found);
            let outcome = workload::outcome_of_item(item);
            let number = client_number(client);
            self.checkers.linearizable.ended(&operation.key, number, operation.called, Action::Get, Some(outcome));
            if let Some(item) = item {
                let value = item.value.clone();
                self.client(client).seen.insert(operation.key.clone(), value);
            } else {
                self.client(client).seen.remove(&operation.key);
            }
        }
        self.client(client).last_was_done = true;
    }

    fn read_past(&mut self, operation: &Operation, query: &Query, answer: &Answer) {
        self.coverage.count(Count::Done);
        self.coverage.count(Count::PastRead);
        self.checkers.linearizable.dropped(&operation.key);
        let asked = operation.past_revision();
        let verdict = if answer.revision == asked {
            RealTime::check_answer(&self.checkers.ledger, query, answer)
        } else {
            Err(format!("a read as of revision {asked} is answered as of {}", answer.revision))
        };
        self.require_property("A read is the committed state at its revision", verdict);
    }

    /// A transfer was done, or the accounts had changed.
    fn transferred(&mut self, client: usize, effect: &kv_store::Effect) {
        let kv_store::Effect::Transacted { succeeded, .. } = effect else { return };
        self.coverage.count(if *succeeded { Count::BankTransfer } else { Count::BankRefused });
        let accounts = workload::accounts_of(effect).unwrap_or_default().to_vec();
        let verdict = workload::check_bank(&accounts);
        self.client(client).bank = accounts;
        self.require_property("Transactions are atomic", verdict);
    }

    /// What was asked for is forgotten: it must have been, and what is named must be later.
    fn past_is_compacted(&mut self, operation: &Operation, oldest: Revision) {
        self.coverage.count(Count::PastCompacted);
        self.checkers.linearizable.dropped(&operation.key);
        self.check_compacted(operation.past_revision(), oldest);
    }

    /// A server says that its history begins at `oldest`, and so lacks the revision `asked`.
    pub(super) fn check_compacted(&mut self, asked: Revision, oldest: Revision) {
        let forgotten = self.checkers.ledger.oldest();
        let is_so = asked < oldest && oldest <= forgotten;
        let verdict = is_so
            .then_some(())
            .ok_or_else(|| format!("revision {asked} is called compacted up to {oldest}, not {forgotten}"));
        self.require_property("Only compacted revisions are reported as compacted", verdict);
    }

    /// The caller leaves without a result.
    pub(super) fn abandon(&mut self, client: usize) {
        self.client(client).reading = None;
        let Some(operation) = self.end(client) else { return };
        if operation.write.is_some() {
            self.note_unknown(client, &operation);
        } else {
            self.checkers.linearizable.dropped(&operation.key);
        }
    }

    fn note_unknown(&mut self, client: usize, operation: &Operation) {
        self.coverage.count(Count::Unknown);
        let Operation { key, called, .. } = operation;
        match operation.action() {
            Some(action) => self.checkers.linearizable.ended(key, client_number(client), *called, action, None),
            None => self.checkers.linearizable.dropped(key),
        }
        // What it last saw may be old by now.
        self.client(client).seen.remove(key);
    }

    /// The library says that a write was not applied and never will be.
    pub(super) fn check_not_applied(&mut self, write: WriteId) {
        let checkers = &mut self.checkers;
        let verdict = checkers.exactly_once.certainly_not(&checkers.ledger, write);
        self.require_property("A write reported as not applied never is", verdict);
    }

    // --- all clients ---------------------------------------------------------------------------------------------

    /// All callers leave.
    pub(crate) fn stop_clients(&mut self) {
        self.clients_have_stopped = true;
        self.connections.retain(|_, owner| matches!(owner, Owner::Watcher(_)));
        for client in 0..self.clients.len() {
            self.client(client).connections.clear();
            self.abandon(client);
            self.client(client).serial += 1;
        }
    }

    /// Clients go on with what they had left to do, without pauses.
    pub(crate) fn resume_clients(&mut self) {
        self.clients_have_stopped = false;
        for client in 0..self.clients.len() {
            let Self { clients, scenario, .. } = self;
            if let Some(client) = clients.get_mut(client) {
                client.restart(scenario, PATIENT);
            }
            self.act_at(client, self.now);
        }
    }
}

impl Operation {
    const fn command(&self) -> Option<&Command> {
        if let Request::Write(command) | Request::Special(command) = &self.request { Some(command) } else { None }
    }

    /// What it does to its key, if the per-key model knows it.
    fn action(&self) -> Option<Action> {
        self.command().and_then(workload::action_of)
    }

    /// The effect of a write, in whichever form it was sent.
    fn effect(&self, outcome: &kv_store::Outcome, results: &[u8]) -> Option<kv_store::Effect> {
        match self.command() {
            Some(command) if self.is_op => operations::effect_of(command, results),
            _ => self.write.map(|_| outcome.effect.clone()),
        }
    }

    /// The result of a read that was sent as an operation, when the store was at revision `current`.
    fn answer(&self, current: Revision, results: &[u8]) -> Option<Answer> {
        let (query, revision) = match &self.request {
            Request::Read(query) | Request::LocalRead(query) => (query, current),
            Request::PastRead { query, .. } => (query, self.past_revision()),
            _ => return None,
        };
        Some(Answer { revision, found: operations::found_by(query, results)? })
    }

    /// The revision of which the past is read.
    fn past_revision(&self) -> Revision {
        match &self.request {
            Request::PastRead { back, .. } => workload::revision_before(self.floor, *back),
            _ => self.floor,
        }
    }
}

impl Client {
    fn learn(&self, revision: Revision) {
        self.program.newest.set(self.program.newest.get().max(revision));
    }

    fn note_seen(&mut self, key: &Bytes, command: &Command, effect: &kv_store::Effect) {
        let now = match (command, effect) {
            (Command::Set { value, .. }, kv_store::Effect::Set { set: true }) => Some(value.clone()),
            (Command::CompareAndSwap { new, .. }, kv_store::Effect::Swapped { swapped: true }) => Some(new.clone()),
            _ => None,
        };
        match now {
            Some(value) => drop(self.seen.insert(key.clone(), value)),
            None => drop(self.seen.remove(key)),
        }
    }
}

fn client_number(client: usize) -> u32 {
    u32::try_from(client).unwrap_or(u32::MAX)
}
