//! The queues into the loop, and the order in which it takes from them.
//!
//! The disk and the peers come before the clients, so that a flood of requests delays no heartbeat.

use raft_net::peer::LinkEvent;
use raft_replica::disk::jobs::{DiskCompletion, MachineDone};
use raft_replica::error::NodeError;
use raft_replica::machine::StateMachine;
use raft_replica::replica::Completion;
use raft_replica::server::event::Event;
use raft_replica::server::service::Service;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::EventLoop;
use super::timer::WakeupTimer;
use crate::io::net::event::{ClientReport, PeerReport};
use crate::io::remote::HandleRequest;
use crate::io::threads::{Reports, log_writer};

/// The maximum number of events per iteration.
const MAX_EVENTS_PER_ITERATION: usize = 1_024;
/// How many of them may be events of clients. The followers work on one batch while the leader reads the next; with
/// larger batches they would take turns.
const MAX_CLIENT_EVENTS_PER_ITERATION: usize = 256;
/// The minimum number per iteration of snapshot reports, requests of this program and events of clients.
const MIN_EVENTS_PER_ITERATION: usize = 16;

/// All queues are bounded: a sender waits while its queue is full.
pub(in crate::io) struct Inbox<M: StateMachine, S: Service<M>> {
    pub(in crate::io) threads: Reports<M>,
    pub(in crate::io) peers: mpsc::Receiver<PeerReport>,
    pub(in crate::io) links: mpsc::Receiver<LinkEvent>,
    pub(in crate::io) clients: mpsc::Receiver<ClientReport>,
    pub(in crate::io) own: mpsc::Receiver<HandleRequest<M, S>>,
    /// Cancelled when the [`crate::Node`] is dropped.
    pub(in crate::io) dropped: CancellationToken,
}

impl<M: StateMachine, S: Service<M>> Inbox<M, S> {
    pub(super) fn is_empty(&self) -> bool {
        let Self { threads, peers, links, clients, own, dropped: _ } = self;
        threads.is_empty() && peers.is_empty() && links.is_empty() && clients.is_empty() && own.is_empty()
    }
}

impl<M: StateMachine, S: Service<M>> EventLoop<M, S> {
    /// Waits for one event, or for the timer.
    pub(super) async fn wait_for_event(
        &mut self,
        inbox: &mut Inbox<M, S>,
        timer: &mut WakeupTimer,
    ) -> Result<(), NodeError> {
        let threads = &mut inbox.threads;

        tokio::select! {
            biased;
            report = threads.disk.recv() => self.handle_disk_report(of_live_thread(report)?)?,
            Some(report) = inbox.peers.recv() => self.handle_peer_report(report),
            report = threads.snapshots.recv() => self.report(Completion::Snapshot(of_live_thread(report)??)),
            done = threads.log_reads.recv() => self.report(Completion::LogRead(of_live_thread(done)?)),
            Some(report) = threads.machine.recv() => self.handle_machine_done(report?),
            Some(event) = inbox.links.recv() => self.handle_link_event(event),
            Some(request) = inbox.own.recv() => self.serve_handle_request(request),
            Some(report) = inbox.clients.recv() => self.handle_client_report(self.clock.now(), report),
            () = inbox.dropped.cancelled(), if !self.server.is_stopping() => self.begin_stop(),
            () = timer.sleep.as_mut() => {}
        }
        Ok(())
    }

    /// Takes the pending events, up to a limit.
    pub(super) async fn take_pending(&mut self, inbox: &mut Inbox<M, S>) -> Result<(), NodeError> {
        self.take_minimum(inbox)?;

        let mut left = MAX_EVENTS_PER_ITERATION;
        while left > 0 {
            if let Ok(report) = inbox.threads.disk.try_recv() {
                self.handle_disk_report(report)?;
            } else if let Ok(report) = inbox.peers.try_recv() {
                self.handle_peer_report(report);
            } else if let Ok(report) = inbox.threads.snapshots.try_recv() {
                self.report(Completion::Snapshot(report?));
            } else if let Ok(event) = inbox.links.try_recv() {
                self.handle_link_event(event);
            } else if let Ok(request) = inbox.own.try_recv() {
                self.serve_handle_request(request);
            } else {
                break;
            }
            left -= 1;
        }

        if !inbox.clients.is_empty() {
            let limit = MIN_EVENTS_PER_ITERATION + left.min(MAX_CLIENT_EVENTS_PER_ITERATION);
            let mut reports = Vec::with_capacity(inbox.clients.len().min(limit));
            inbox.clients.recv_many(&mut reports, limit).await;

            // One reading of the clock serves all, since all have arrived before it.
            let now = self.clock.now();
            reports.into_iter().for_each(|report| self.handle_client_report(now, report));
        }
        Ok(())
    }

    /// Takes a little from the queues that come last, because the commands that followers forward can fill every
    /// iteration.
    fn take_minimum(&mut self, inbox: &mut Inbox<M, S>) -> Result<(), NodeError> {
        if let Ok(done) = inbox.threads.log_reads.try_recv() {
            self.report(Completion::LogRead(done));
        }
        if let Ok(report) = inbox.threads.machine.try_recv() {
            self.handle_machine_done(report?);
        }

        for _ in 0..MIN_EVENTS_PER_ITERATION {
            let Ok(report) = inbox.threads.snapshots.try_recv() else { break };
            self.report(Completion::Snapshot(report?));
        }

        for _ in 0..MIN_EVENTS_PER_ITERATION {
            let Ok(request) = inbox.own.try_recv() else { break };
            self.serve_handle_request(request);
        }
        Ok(())
    }

    fn handle_disk_report(&mut self, report: log_writer::Report) -> Result<(), NodeError> {
        match report? {
            log_writer::Outcome::Done(done, took) => {
                if let DiskCompletion::Persisted(_) = done {
                    self.collector.note_fsync(took);
                }
                self.report(Completion::Disk { done, took: Some(took) });
            }
            log_writer::Outcome::Checked(check) => self.report(Completion::FileCheck(check)),
            log_writer::Outcome::FilesComplete => self.awaits_files_until = None,
        }
        Ok(())
    }

    fn handle_machine_done(&mut self, done: MachineDone) {
        self.report(Completion::Machine(done));

        for function in std::mem::take(&mut self.postponed) {
            self.serve_handle_request(HandleRequest::Call(function));
        }
    }

    pub(super) fn serve_handle_request(&mut self, request: HandleRequest<M, S>) {
        match request {
            HandleRequest::Submit { waiter, request, timeout } => {
                let now = self.clock.now();
                self.server.step(now, Event::Request { waiter, request, deadline: now.after(timeout) });
            }
            HandleRequest::KeepSnapshot { covers, sender } => {
                self.report(Event::KeepSnapshot { covers, answer: sender })
            }
            HandleRequest::Stop => self.begin_requested_stop(),

            HandleRequest::Call(function) if self.server.replica().is_lent() => self.postponed.push(function),
            HandleRequest::Call(function) | HandleRequest::Query(function) => self.server.with_service(function),
            // The caller may have stopped waiting.
            HandleRequest::Metrics(sender) => _ = sender.send(self.metrics()),
            HandleRequest::Wake { after, mut sender } => {
                tokio::spawn(async move { tokio::time::timeout(after, sender.closed()).await });
            }
        }
    }
}

/// A thread reports its errors, so one whose queue is closed without a report has panicked.
fn of_live_thread<T>(received: Option<T>) -> Result<T, NodeError> {
    received.ok_or(NodeError::Panicked)
}
