//! The session in which the handles of a node send typed commands (§6.3): the client's half of exactly-once.

use std::collections::VecDeque;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raft_replica::machine::envelope::{Request, SessionId};

/// The node's session, if it has one.
#[derive(Debug, Default)]
pub(crate) struct SessionSlot {
    current: Mutex<Option<Arc<OpenSession>>>,
    /// Held by the one caller that opens a session. It guards no data.
    pub(crate) opening: AssertUnwindSafe<tokio::sync::Mutex<()>>,
}

impl SessionSlot {
    pub(crate) fn current(&self) -> Option<Arc<OpenSession>> {
        lock(&self.current).clone()
    }

    pub(crate) fn open(&self, id: SessionId) -> Arc<OpenSession> {
        let session = Arc::new(OpenSession { id, sequences: Mutex::default() });
        Arc::clone(lock(&self.current).insert(session))
    }

    /// Forgets a session that has expired, unless another caller has replaced it.
    pub(crate) fn close(&self, id: SessionId) {
        lock(&self.current).take_if(|session| session.id == id);
    }
}

#[derive(Debug)]
pub(crate) struct OpenSession {
    id: SessionId,
    sequences: Mutex<Sequences>,
}

#[derive(Debug, Default)]
struct Sequences {
    /// The requests up to this one are closed.
    closed: u64,
    /// For each later one, whether it is open. The first is.
    are_open: VecDeque<bool>,
}

impl OpenSession {
    /// Numbers a request, from 1.
    pub(crate) fn begin(self: Arc<Self>) -> OpenRequest {
        let mut sequences = lock(&self.sequences);
        sequences.are_open.push_back(true);
        let sequence = sequences.closed + sequences.are_open.len() as u64;
        let lowest_open = sequences.closed + 1;
        drop(sequences);
        OpenRequest { request: Request { session: self.id, sequence, lowest_open }, session: self }
    }
}

/// A request whose caller may still retry it. Dropping it ends that, also when the caller's future is cancelled.
pub(crate) struct OpenRequest {
    pub(crate) request: Request,
    session: Arc<OpenSession>,
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        let mut sequences = lock(&self.session.sequences);
        let place = (self.request.sequence - sequences.closed - 1) as usize;
        *sequences.are_open.get_mut(place).expect("an open request is in the window") = false;
        while sequences.are_open.pop_front_if(|is_open| !*is_open).is_some() {
            sequences.closed += 1;
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
