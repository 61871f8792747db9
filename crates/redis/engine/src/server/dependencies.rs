//! Finds the [`Dependency`] of a request, from its commands and from the keys that they have looked up.

use super::{Command, Server};
use crate::command::{LEADER, LOCAL, NO_KEYS};
use crate::db::CommandMark;
use crate::dependency::Dependency;

impl Server {
    /// Notes something that the request that runs has relied on.
    pub(crate) fn depend_on(&mut self, dependency: Dependency) {
        let running = &mut self.activity.running;
        running.dependency = running.dependency.max(dependency);
    }

    /// Notes what a command has relied on, alone or as a part of a request. It began at `mark`.
    pub(super) fn note_dependency(&mut self, command: &Command, mark: CommandMark) {
        let has_written = self.db.has_changed_since(mark);
        let uses_keys_by_name = command.keys != NO_KEYS || command.is(LEADER);
        if has_written && !uses_keys_by_name {
            // A flush, a swap, or a change of the stored scripts or settings.
            self.db.last_writes.note_write_of_all_keys(self.db.open_part());
        }

        let dependency = if command.is(LOCAL) {
            Dependency::Connection
        } else if uses_keys_by_name && !has_written {
            Dependency::Keys { part: self.db.last_writes.seen() }
        } else {
            Dependency::Everything
        };
        self.depend_on(dependency);
    }
}
