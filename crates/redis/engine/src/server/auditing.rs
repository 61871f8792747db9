//! Which commands get an audit record, and what that says.
//!
//! **Invariant:** a client cannot keep a key that it may have written out of the records. Every command passes through
//! [`Server::call`], and its record has the keys that it has touched, whether or not its row finds them among the arguments.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::{Command, Server};
use crate::activity::words;
use crate::command::{AUDITED, BLOCKING, SOURCES, WRITE};
use crate::db::Key;
use crate::environment::reported_name;
use crate::error::Error;
use crate::reports::{AuditRecord, Auditing, Verdict};
use crate::response::Response;

const TOO_MANY_RECORDS: Error =
    Error::fixed("ERR the audit records of the request take too much memory, so it was undone; split it");

impl Server {
    /// Whether a request must not run now, because the reader of the audit log is behind.
    pub(super) fn must_wait_for_audit_log(&mut self, command: &Command) -> bool {
        if self.activity.auditing != Auditing::Behind {
            return false;
        }
        let may_write = |command: &Command| command.is(AUDITED) || matches!(command.name, "eval" | "evalsha");
        let table = self.table;
        match &self.client().transaction {
            Some(transaction) if command.name == "exec" => {
                transaction.requests.iter().any(|request| table.find(request).is_ok_and(may_write))
            }
            _ => may_write(command),
        }
    }

    const fn audits(&self, command: &Command) -> bool {
        !matches!(self.activity.auditing, Auditing::Off) && command.is(AUDITED)
    }

    /// Prepares for a command, and returns the position of its first record.
    pub(super) fn begin_audit(&mut self, command: &Command) -> usize {
        if self.audits(command) {
            self.db.touched = Some(Vec::new());
        }
        self.activity.running.trail.len()
    }

    /// Records a command whose changes stay.
    pub(super) fn audit_call(&mut self, command: &Command, request: &[Bytes], response: &Response) {
        let Some(touched) = self.db.touched.take() else { return };
        if let Some(error) = response.error() {
            return self.record_rejection(command, request, error);
        }
        // A blocked command is recorded when it is served, and a `SORT` without `STORE` is a read.
        let is_waiting = command.is(BLOCKING) && self.db.wait.is_some();
        if touched.is_empty() && (is_waiting || command.is(SOURCES)) {
            return;
        }
        for (database, keys) in self.written_keys(command, request, &touched) {
            let record = self.record_of(command, Verdict::Ok);
            self.add_record(AuditRecord { database, keys, targets: targets(command, request), ..record });
        }
    }

    /// Records a command that was rolled back. A transaction or a script takes the place of its writes, which begin at `first`.
    pub(super) fn audit_rollback(&mut self, command: &Command, request: &[Bytes], first: usize, error: &Error) {
        let is_audited = self.db.touched.take().is_some();
        let trail = &mut self.activity.running.trail;
        if !is_audited && trail.len() == first {
            return;
        }
        // A client that the transaction has killed stays closed.
        trail.undo(first, |name| self.table.row(name).is_some_and(|row| !row.is(WRITE)));
        self.record_rejection(command, request, &error.0);
    }

    /// Records a command that was not admitted.
    pub(crate) fn audit_refusal(&mut self, command: &Command, request: &[Bytes], error: &Error) {
        if self.audits(command) {
            self.record_rejection(command, request, &error.0);
        }
    }

    /// Anybody can send a command that is rejected, so its record is short.
    fn record_rejection(&mut self, command: &Command, request: &[Bytes], error: &[u8]) {
        let code = error.iter().take_while(|byte| byte.is_ascii_uppercase()).map(|byte| char::from(*byte));
        let record = self.record_of(command, Verdict::Rejected(code.collect()));
        // With a wrong number of arguments, a value may be in the place of a key.
        let is_malformed = !command.takes(request.len()) || error == Error::arity(command.name).0;
        let keys = if is_malformed { Vec::new() } else { words::beginnings(command.keys.of(request)) };
        self.add_record(AuditRecord { keys, ..record });
    }

    /// The keys by database, each once. A command without keys has the selected database.
    fn written_keys(&self, command: &Command, request: &[Bytes], touched: &[Key]) -> BTreeMap<u8, Vec<Bytes>> {
        let named = if command.is(SOURCES) { Vec::new() } else { command.keys.of(request) };
        let named = named.into_iter().map(|name| (self.db.database, name));
        let mut seen = BTreeSet::new();
        let mut by_database = BTreeMap::<_, Vec<_>>::new();
        for (database, name) in named.chain(touched.iter().map(|key| (key.database, &key.name))) {
            if seen.insert((database, name)) {
                by_database.entry(database).or_default().push(Bytes::copy_from_slice(name));
            }
        }
        if by_database.is_empty() {
            by_database.insert(self.db.database, Vec::new());
        }
        by_database
    }

    fn record_of(&mut self, command: &Command, verdict: Verdict) -> AuditRecord {
        let database = self.db.database;
        let client = self.client();
        AuditRecord {
            user: reported_name(&*client.user),
            address: client.peer.address,
            database,
            command: command.name,
            within: Some(client.last_command).filter(|outer| *outer != command.name),
            keys: Vec::new(),
            targets: Vec::new(),
            verdict,
        }
    }

    /// A script can call any number of writes that change nothing, so no other limit bounds its records.
    fn add_record(&mut self, record: AuditRecord) {
        let is_nested = record.within.is_some();
        self.activity.running.trail.push(record);
        if is_nested && self.activity.running.trail.size_bytes() > self.room_bytes() {
            self.db.room.fail(TOO_MANY_RECORDS);
        }
    }
}

/// What a command without keys has acted on.
fn targets(command: &Command, request: &[Bytes]) -> Vec<Bytes> {
    match command.name {
        "swapdb" => words::beginnings(request.iter().skip(1)),
        "client|kill" | "client|unblock" => words::beginnings(request.iter().skip(2)),
        "config|set" => words::beginnings(request.iter().skip(2).step_by(2)),
        _ => Vec::new(),
    }
}
