//! A clean-up job deletes files under a running server, which has to write them again (rule 18).

use raft_node::driver::Completion;
use raft_storage::{Disk, FileCheck};

use super::{Event, World};
use crate::coverage::Count;
use crate::node::{DiskState, ProcessEvent};
use crate::random::Random;
use crate::time::SECONDS;

impl World {
    pub(super) fn delete_files(&mut self, node: usize, choice: &mut Random) {
        let machine = self.node(node);
        let Some(process) = machine.process.as_ref().map(|process| process.number) else { return };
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

        let machine = self.node_mut(node);
        machine.disk_state = DiskState::Rotten;
        machine.lacks_files = true;
        self.schedule(self.now + choice.below(SECONDS), Event::CheckFiles { node, process });
    }

    /// Checks the directory once a second, as the node's disk thread does, until it is complete.
    pub(super) fn check_files(&mut self, node: usize, number: u64) {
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

        if check != FileCheck::Intact {
            return self.schedule(self.now + SECONDS, Event::CheckFiles { node, process: number });
        }

        // The next start must find all that the disk has confirmed.
        self.coverage.count(Count::FilesRewritten);
        if !self.is_healed {
            let machine = self.node_mut(node);
            machine.disk_state = DiskState::Sound;
            machine.lacks_files = false;
            self.lose_power(node, SECONDS / 10);
        }
    }
}
