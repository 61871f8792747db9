//! Other programs handle the files of a running server, which checks its directory once a second.
//!
//! A clean-up job deletes files, and the server has to write them again. A backup program changes only their times.

use raft_replica::guards::Circumstance;
use raft_replica::replica::Completion;
use raft_storage::Disk;
use raft_storage::internal::FileCheck;

use super::{Event, World};
use crate::coverage::Count;
use crate::node::{DiskState, ProcessEvent};
use crate::random::Random;
use crate::time::SECONDS;

impl World {
    pub(super) fn delete_files(&mut self, node: usize, choice: &mut Random) {
        let machine = self.node(node);
        if machine.process.is_none() {
            return;
        }
        // If the process ends too soon, the disk is lost.
        if machine.disk_state != DiskState::Sound || !self.may_lose(node) || !self.checkers.disks.is_formed(node) {
            return;
        }

        // A job that deletes only some files takes them by their names.
        let prefix = choice.pick(&["", "", "log-", "snapshot-", "hard-state", "identity", "ballast"]);
        for name in machine.disk.list().unwrap_or_default().iter().filter(|name| name.starts_with(prefix)) {
            machine.disk.remove_durably(name);
        }
        self.trace.line(self.now, || format!("n{}: {prefix}* is deleted", node + 1));
        self.coverage.count(Count::FilesDeleted);

        self.note_rotten(node, Circumstance::DeletedFiles);
        self.node_mut(node).lacks_files = true;
    }

    pub(super) fn touch_files(&mut self, node: usize) {
        self.node(node).file_times.touch();
    }

    pub(super) fn plan_file_check(&mut self, node: usize, process: u64) {
        self.schedule(self.now + SECONDS, Event::CheckFiles { node, process });
    }

    /// Checks the directory, as the node's disk thread does.
    pub(super) fn check_files(&mut self, node: usize, number: u64) {
        if self.node(node).process(number).is_some() {
            self.plan_file_check(node, number);
        }
        if self.node(node).stalled_until > self.now {
            return;
        }

        let Some(process) = self.node_mut(node).process_mut(number) else { return };
        let mut done = Vec::new();
        let check = match process.queue.check_files(&mut process.storage, &mut done) {
            Ok(check) => check,
            Err(error) => {
                self.disk_says(node, Err(error));
                return;
            }
        };
        self.disk_says(node, Ok(done));
        self.arrive(node, number, ProcessEvent::of(Completion::FileCheck(check.clone())));

        if check != FileCheck::Intact || !self.node(node).lacks_files || self.is_healed {
            return;
        }

        // The next start must find all that the disk has confirmed.
        self.coverage.count(Count::FilesRewritten);
        let machine = self.node_mut(node);
        machine.disk_state = DiskState::Sound;
        machine.lacks_files = false;
        self.lose_power(node, SECONDS / 10);
    }
}
