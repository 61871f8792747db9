//! Following the leadership: who leads, work that only the leader does, and commands that are bound to its term.

use std::time::Duration;

use bytes::Bytes;
use raft_core::Term;
use raft_replica::machine::StateMachine;
use raft_replica::messages::answer::{Failure, Leadership};
use raft_replica::server::service::Service;
use tokio::sync::watch;

use crate::api::handle::{CONFIRMATION_PAUSE, Handle, deadline_after};

impl<M: StateMachine, S: Service<M>> Handle<M, S> {
    /// Returns the leader that this node knows, and its changes. The value is `None` during an election, and once the node has
    /// stopped.
    ///
    /// A leader that is cut off notices it after an election timeout, and a paused one only when it continues. So two nodes can
    /// each see themselves here, but never for the same term.
    #[must_use]
    pub fn leadership(&self) -> watch::Receiver<Option<Leadership>> {
        self.node.leader.clone()
    }

    /// Runs `job` once in each term in which this node leads. Returns when the node has stopped.
    ///
    /// A job begins when this node has applied all commands of earlier terms. Its future is dropped when the node loses the
    /// leadership, before the next job begins. A job that returns is not run again in its term, so a recurring one must
    /// go on after an error.
    ///
    /// Jobs on two nodes can overlap (see [`Handle::leadership`]). So a job writes with [`Handle::propose_in`] or
    /// [`Handle::call_in`], and gives other systems its term as a fencing token: they reject a lower one than they have seen.
    pub async fn while_leader<F: Future<Output = ()>>(&self, mut job: impl FnMut(Term) -> F) {
        let mut leadership = self.leadership();
        let mut previous = None;
        loop {
            let is_own = |known: &Option<Leadership>| known.is_some_and(|known| known.leader == self.node.id);
            let next = leadership.wait_for(|known| is_own(known) && *known != previous).await.map(|known| *known);
            let Ok(Some(own)) = next else { return };
            previous = Some(own);

            let lost = async { drop(leadership.wait_for(|known| *known != Some(own)).await) };
            let work = async {
                self.catch_up().await;
                job(own.term).await;
            };
            tokio::select! {
                biased;
                () = lost => {}
                () = work => {}
            }
        }
    }

    /// Like [`Handle::propose`], but only while this node leads in `term`. The command is never forwarded.
    ///
    /// # Errors
    /// [`Failure::NotLeader`] if this node does not lead in `term`; otherwise like [`Handle::propose`].
    pub async fn propose_in(&self, term: Term, command: Bytes, timeout: Duration) -> Result<Bytes, Failure> {
        self.propose_once(Some(term), command, deadline_after(timeout)).await
    }

    /// Waits for a linearizable read, which a leader serves only after it has applied the first entry of its term (§6.4).
    async fn catch_up(&self) {
        // A second read would wait for all that was committed meanwhile, so under load none might end in time.
        while self.read_confirmed(Duration::MAX, |_| ()).await.is_err() && !self.node.requests.is_closed() {
            self.sleep(CONFIRMATION_PAUSE).await;
        }
    }
}
