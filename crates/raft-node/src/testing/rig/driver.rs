//! The rig as a driver: it gives the servers their events, and queues their work for later steps.

use raft_core::{Instant, NodeId};
use raft_replica::replica::Request;
use raft_replica::replica::work::{Next, Search, Work};
use raft_replica::server::event::Event;
use raft_replica::server::waiter::Waiter;

use super::{EventOf, Program, Rig, Site, WaiterOf};

impl<P: Program> Rig<P> {
    /// Gives a running server an event. Those that come before the next [`Rig::flush`] are one batch.
    pub fn give(&mut self, id: NodeId, event: impl Into<EventOf<P>>) {
        let now = self.clock(id);
        self.running_mut(id).server.step(now, event.into());
    }

    /// Gives a running server an event, and takes the work that follows.
    pub fn handle(&mut self, id: NodeId, event: impl Into<EventOf<P>>) {
        // A tick would renew the budgets too, but timers fire only when the caller lets time pass.
        let now = self.clock(id);
        self.running_mut(id).server.begin_iteration(now);

        self.give(id, event);
        self.flush(id);
    }

    /// Makes a request at a running server. Its service gets the answer.
    pub fn request(&mut self, id: NodeId, waiter: WaiterOf<P>, request: Request, deadline: Instant) {
        self.handle(id, Event::Request { waiter: Waiter::Service(waiter), request, deadline });
    }

    /// Sends a server's messages and queues its jobs, until it has none left.
    pub fn flush(&mut self, id: NodeId) {
        while let Some(Site { running: Some(running), .. }) = self.servers.get_mut(&id) {
            let work = running.server.drain(self.now.after(running.clock_lead));
            self.program.handle_work(self.now, &mut running.server, &work);

            match self.execute(id, work) {
                Next::Drain => continue,
                Next::Wait => {}
                Next::Exit => self.running_mut(id).has_exited = true,
                Next::Fail(error) => self.fail(id, error),
            }
            return;
        }
    }

    fn execute(&mut self, id: NodeId, work: Work<P::Machine>) -> Next {
        let Work {
            links,
            messages,
            inquiries,
            search,
            disk_jobs,
            snapshot_jobs,
            machine_jobs,
            log_reads,
            mark,
            replies,
            events,
            next,
        } = work;
        let running = self.running_mut(id);

        if let Some(links) = links {
            running.peers = links;
        }
        match search {
            Some(Search::Begin(addresses)) => running.search = addresses,
            Some(Search::End) => running.search.clear(),
            None => {}
        }

        running.jobs.extend(disk_jobs);
        running.snapshot_jobs.extend(snapshot_jobs);
        running.machine_jobs.extend(machine_jobs);
        running.log_reads.extend(log_reads);

        running.frames.extend(replies.frames);
        self.server(id).events.extend(events);

        // A real node only warns if this fails.
        if let Some(mark) = mark {
            let _ = mark.put_on(&mut self.server(id).disk);
        }

        for inquiry in inquiries {
            self.answer_inquiry(id, inquiry);
        }
        for (to, message) in messages {
            self.send(id, to, message);
        }

        next
    }
}
