//! The thread that runs the event loop, from its start to the end of the threads that work for it.

use std::io;
use std::net::TcpListener;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread::JoinHandle;

use raft_replica::error::{NodeError, StartError};
use raft_replica::machine::StateMachine;
use raft_replica::server::handshake_rules::Serves;
use raft_replica::server::service::Service;
use tokio::sync::oneshot;
use tracing::{error, info};

use crate::io::event_loop::EventLoop;
use crate::io::event_loop::inbox::Inbox;
use crate::io::logging::targets;
use crate::io::net::accept::Acceptor;
use crate::io::net::context::AcceptContext;
use crate::io::net::handshake::LoopEntry;

/// Receives the result of the node's thread.
pub(crate) type Ended = oneshot::Receiver<Result<(), NodeError>>;

/// Everything that the node's thread owns.
pub(super) struct NodeThread<M: StateMachine, S: Service<M>> {
    pub(super) event_loop: EventLoop<M, S>,
    pub(super) inbox: Inbox<M, S>,
    pub(super) acceptor: Acceptor,
    pub(super) sockets: Vec<(TcpListener, Serves)>,
    pub(super) context: AcceptContext,
}

impl<M: StateMachine, S: Service<M>> NodeThread<M, S> {
    /// Starts the thread, and waits until the node listens.
    pub(super) fn start(self, workers: Vec<JoinHandle<()>>) -> Result<(LoopEntry, Ended), StartError> {
        let id = self.event_loop.server.replica().id();
        let mut disk = self.event_loop.disk.clone();
        let (started, has_started) = sync_channel(1);
        let (result_sender, ended) = oneshot::channel();

        let body = move || {
            // Adds the node's ID to every line logged on this thread.
            let _span = tracing::info_span!(target: targets::STARTUP, "node", id = id.as_u64()).entered();
            let mut result = self.run(&started);

            // The loop has dropped its queues, so the disk thread finishes its jobs and marks the end of the log.
            for worker in workers {
                let joined = worker.join().map_err(|_| NodeError::Panicked);
                result = result.and(joined);
            }

            if matches!(result, Err(NodeError::DiskOutdated))
                && let Err(error) = raft_storage::internal::discard_identity(&mut disk)
            {
                result = Err(error.into());
            }
            // The caller may start the node again at once, which needs the directory's lock.
            drop(disk);

            // The caller may have dropped the node without waiting.
            let _ = result_sender.send(result);
        };
        let thread = std::thread::Builder::new().name("raft-node".to_owned());
        thread.spawn(body).map_err(|source| StartError::system("the node's thread", source))?;

        match has_started.recv() {
            Ok(entry) => Ok((entry?, ended)),
            Err(_) => Err(StartError::system("the node's thread", io::Error::other("it panicked (a bug)"))),
        }
    }

    /// Runs the loop. Reports through `started` whether the node listens.
    fn run(self, started: &SyncSender<Result<LoopEntry, StartError>>) -> Result<(), NodeError> {
        let Self { event_loop, inbox, acceptor, sockets, context } = self;
        // `start` waits for this report, so the send succeeds.
        let report = |outcome| drop(started.send(outcome));

        let executor = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
            Ok(executor) => executor,
            Err(source) => {
                report(Err(StartError::system("the event loop", source)));
                return Ok(());
            }
        };

        let entry = LoopEntry { runtime: executor.handle().clone(), context };
        acceptor.open(entry.clone());
        if let Err(source) = acceptor.accept_on(sockets) {
            report(Err(StartError::system("a socket", source)));
            return Ok(());
        }
        report(Ok(entry));

        // Runs as a task, like the connections: waking the future that the executor blocks on would cost a system call.
        let task = executor.spawn(event_loop.run(inbox));
        let ended = executor.block_on(task).unwrap_or(Err(NodeError::Panicked));
        if ended.is_ok() {
            info!(target: targets::STARTUP, "stopped");
        }
        // The program may not be waiting for this result.
        if let Err(error @ (NodeError::Machine(_) | NodeError::DiskOutdated)) = &ended {
            error!(target: targets::STARTUP, "stopped: {error}");
        }

        // Before the links close: a peer that dials again must find the connection refused.
        drop(acceptor);
        // Does not wait for blocking tasks of the service.
        executor.shutdown_background();
        ended
    }
}
