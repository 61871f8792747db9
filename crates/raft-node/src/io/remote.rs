//! How other threads reach the event loop.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use raft_core::{LogIndex, LogPosition, NodeId};
use raft_replica::machine::StateMachine;
use raft_replica::messages::answer::{Failure, Leadership};
use raft_replica::observe::event::NodeEvent;
use raft_replica::observe::metrics::Metrics;
use raft_replica::replica::{Replica, Request};
use raft_replica::server::service::Service;
use raft_replica::server::waiter::Waiter;
use tokio::sync::{mpsc, oneshot, watch};

use super::monotonic_clock::MonotonicClock;

/// A function that runs on the node's own thread.
pub(crate) type ServiceFunction<M, S> =
    Box<dyn FnOnce(&mut S, &Replica<M, Waiter<M, <S as Service<M>>::Waiter>>) + Send>;

/// A request through a [`crate::Handle`].
pub(crate) enum HandleRequest<M: StateMachine, S: Service<M>> {
    Submit {
        waiter: Waiter<M, S::Waiter>,
        request: Request,
        timeout: Duration,
    },
    Call(ServiceFunction<M, S>),
    /// A call that does not read the state machine, and so need not wait while an app is lent.
    Query(ServiceFunction<M, S>),
    Metrics(oneshot::Sender<Metrics>),
    KeepSnapshot {
        covers: LogIndex,
        sender: oneshot::Sender<Result<Option<LogPosition>, Failure>>,
    },
    /// Drops `sender` after this time.
    Wake {
        after: Duration,
        sender: oneshot::Sender<()>,
    },
    Stop,
}

/// The other ends of the queues between the event loop and the handles.
#[derive(Debug)]
pub(crate) struct Remote<M: StateMachine, S: Service<M>> {
    pub(crate) id: NodeId,
    pub(crate) data_dir: Arc<Path>,
    pub(crate) requests: mpsc::Sender<HandleRequest<M, S>>,
    pub(crate) events: tokio::sync::broadcast::WeakSender<NodeEvent>,
    /// The leader known to the node.
    pub(crate) leader: watch::Receiver<Option<Leadership>>,
    pub(crate) applied: watch::Receiver<LogIndex>,
    /// The feature level of the program, while the cluster is below that.
    pub(crate) awaited_level: watch::Receiver<Option<u32>>,
    pub(crate) is_waiting_for_disk: Arc<AtomicBool>,
    pub(crate) clock: MonotonicClock,
}

impl<M: StateMachine, S: Service<M>> Clone for Remote<M, S> {
    fn clone(&self) -> Self {
        Self {
            id: self.id,
            data_dir: Arc::clone(&self.data_dir),
            requests: self.requests.clone(),
            events: self.events.clone(),
            leader: self.leader.clone(),
            applied: self.applied.clone(),
            awaited_level: self.awaited_level.clone(),
            is_waiting_for_disk: Arc::clone(&self.is_waiting_for_disk),
            clock: self.clock,
        }
    }
}
