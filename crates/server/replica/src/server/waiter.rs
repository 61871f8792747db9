//! Who waits for the answer to a request.

use bytes::Bytes;
use tokio::sync::oneshot;

use crate::messages::answer::{Failure, Leadership, Members};

/// A read that runs on the node's own thread.
type ReadFunction<M> = Box<dyn FnOnce(Result<&M, Failure>) + Send>;

/// The recipient of an answer.
pub enum Waiter<M, W> {
    /// The service.
    Service(W),
    /// The caller of `Handle::propose`.
    Propose(oneshot::Sender<Result<Bytes, Failure>>),
    /// The caller of `Handle::read`.
    Read(ReadFunction<M>),
    /// The caller of `Handle::transfer`.
    Transfer(oneshot::Sender<Result<Leadership, Failure>>),
    /// The caller of `Handle::change_membership`.
    Change(oneshot::Sender<Result<Members, Failure>>),
}

impl<M, W: std::fmt::Debug> std::fmt::Debug for Waiter<M, W> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Service(waiter) => f.debug_tuple("Service").field(waiter).finish(),
            Self::Propose(_) => f.write_str("Propose"),
            Self::Read(_) => f.write_str("Read"),
            Self::Transfer(_) => f.write_str("Transfer"),
            Self::Change(_) => f.write_str("Change"),
        }
    }
}
