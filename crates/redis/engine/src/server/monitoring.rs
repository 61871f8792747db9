//! What the clients of `MONITOR` are shown.
//!
//! The lines of a request are collected while it runs, and sent after its reply, in the same batch. So a request that is postponed
//! is shown once, and none is shown before it is committed.

use std::collections::BTreeSet;

use bytes::Bytes;
use redis_resp::Reply;

use super::{Command, Server};
use crate::activity::words;
use crate::clients::Close;
use crate::closures::Reason;
use crate::command::ADMIN;
use crate::environment::{ClientId, Standing};
use crate::error::{Error, Result};
use crate::limits::MAX_UNREAD_BYTES;
use crate::reports::RequestKind;

#[derive(Debug, Default)]
pub(crate) struct Monitors {
    pub(crate) clients: BTreeSet<ClientId>,
    /// Those of the request that runs. They are incomplete once they are too long for any monitor.
    lines: Vec<Bytes>,
    line_bytes: usize,
}

impl Monitors {
    pub(super) const fn line_count(&self) -> usize {
        self.lines.len()
    }

    /// Forgets the lines of the commands of a script or a transaction that was undone.
    pub(super) fn truncate(&mut self, line_count: usize) {
        self.line_bytes -= self.lines.drain(line_count..).map(|line| size_of::<Bytes>() + line.len()).sum::<usize>();
    }

    /// Forgets the lines of a request that will run again.
    pub(crate) fn discard_lines(&mut self) {
        self.lines = Vec::new();
        self.line_bytes = 0;
    }
}

/// When a command is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Moment {
    BeforeCall,
    AfterCall,
}

/// As in Redis, a script comes before its commands, `EXEC` after them, and what Redis calls administration is left out.
fn moment_of(command: &Command) -> Option<Moment> {
    match command.name {
        name if name.starts_with("eval") => Some(Moment::BeforeCall),
        "script|flush" | "latency|help" => Some(Moment::AfterCall),
        "config|get" | "client|list" | "client|no-evict" | "module|list" => None,
        name if name.starts_with("latency|") || command.is(ADMIN) => None,
        _ => Some(Moment::AfterCall),
    }
}

impl Server {
    /// Redis treats a monitor as a replica, which may not use keys.
    pub(crate) fn check_monitor(&self, command: &Command) -> Result<()> {
        if !self.monitors.clients.contains(&self.sender) {
            return Ok(());
        }
        let may_replicate = command.name.starts_with("eval") || command.name.ends_with("publish");
        if may_replicate || command.kind() != RequestKind::Other {
            return Err(Error::fixed("ERR Replica can't interact with the keyspace"));
        }
        Ok(())
    }

    /// Adds the line of a command, if this is its moment.
    #[inline]
    pub(super) fn show(&mut self, command: &Command, request: &[Bytes], moment: Moment) {
        if !self.monitors.clients.is_empty() && moment_of(command) == Some(moment) && !self.client().has_blocked {
            self.add_line(command, request);
        }
    }

    fn add_line(&mut self, command: &Command, request: &[Bytes]) {
        let Some(room_bytes) = MAX_UNREAD_BYTES.checked_sub(self.monitors.line_bytes) else { return };
        let source = if self.db.is_in_script { "lua".to_owned() } else { self.client().peer.address.to_string() };
        let start = format!("{}.{:06} [{} {source}]", self.now.as_secs(), self.now.subsec_micros(), self.db.database);
        let quoted = words::without_secrets(command.name, request)
            .flat_map(|word| b" \"".iter().copied().chain(word.iter().flat_map(|byte| escaped(*byte))).chain(*b"\""));
        let line: Bytes = start.bytes().chain(quoted).take(room_bytes + 1).collect();
        self.monitors.line_bytes += size_of::<Bytes>() + line.len();
        self.monitors.lines.push(line);
    }

    /// Sends the lines of the request that has run. A monitor that cannot take them is closed, so that it knows.
    pub(crate) fn feed_monitors(&mut self) {
        if self.monitors.lines.is_empty() {
            return;
        }
        let lines = std::mem::take(&mut self.monitors.lines);
        let line_bytes = std::mem::take(&mut self.monitors.line_bytes);
        // Those that keep up get their share of the memory first.
        let mut monitors = Vec::from_iter(self.monitors.clients.iter().copied());
        monitors.sort_by_key(|id| self.clients.all.get(id).map(|client| client.outgoing.unread_bytes()));
        let mut total_unread_bytes = 0;
        for id in monitors {
            let Some(client) = self.clients.all.get(&id) else { continue };
            let unread_bytes = client.outgoing.unread_bytes() + line_bytes;
            // At a half of the buffers, the requests of other clients would wait for monitors.
            let has_room = total_unread_bytes + unread_bytes <= self.settings.buffer_bytes / 4;
            if !matches!(client.user.standing(), Standing::Open | Standing::Root) {
                self.disconnect(id, Close::AfterWriting, Reason::REVOKED_MONITOR);
            } else if unread_bytes > MAX_UNREAD_BYTES || !has_room {
                self.disconnect(id, Close::Now, Reason::SLOW_MONITOR);
            } else {
                total_unread_bytes += unread_bytes;
                lines.iter().for_each(|line| self.clients.send(id, Reply::Status(line.clone()).into()));
            }
        }
    }
}

/// A byte as Redis quotes it, which differs from Rust's way for three of them.
fn escaped(byte: u8) -> impl Iterator<Item = u8> {
    let special: &[u8] = match byte {
        b'\'' => b"'",
        0x07 => b"\\a",
        0x08 => b"\\b",
        _ => b"",
    };
    special.iter().copied().chain(byte.escape_ascii().filter(|_| special.is_empty()))
}
