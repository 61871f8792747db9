//! Commands that the leader submits at a time that the state names, such as the expiry of a key.

use std::time::Duration;

use raft_core::{ClusterTime, Term};
use raft_replica::server::service::Service;

use crate::api::handle::Handle;
use crate::machine::typed::{App, Typed};

/// The least time between two looks at the state, however often it changes.
const PAUSE: Duration = Duration::from_millis(10);
/// The longest, so that a failed look is repeated.
const LONGEST_WAIT: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns when the next command is due, and that command.
type NextTimer<A> = fn(&A) -> Option<(ClusterTime, <A as App>::Command)>;

impl<A: App, S: Service<Typed<A>>> Handle<Typed<A>, S> {
    /// Lets things expire. `next` returns the earliest deadline in the state, and the command for it. While this node leads, it
    /// submits that command when the deadline has come. Spawn this on every node; it returns when the node has stopped.
    ///
    /// The command's [`stamp`](crate::Committed::stamp) is not before the deadline. Let `apply` remove what is due by that stamp,
    /// since a deadline may have been extended meanwhile. All nodes then agree on what has expired, and a read needs no clock.
    ///
    /// `next` runs on the node's thread, up to 100 times per second, so it must be quick.
    pub async fn run_timers(self, next: NextTimer<A>) {
        self.while_leader(|term| self.run_timers_in(term, next)).await;
    }

    async fn run_timers_in(&self, term: Term, next: NextTimer<A>) {
        let mut applied = self.applied();

        loop {
            applied.mark_unchanged();
            let wait = self.submit_if_due(term, next).await.unwrap_or(LONGEST_WAIT).min(LONGEST_WAIT);

            // Any command may set an earlier deadline.
            tokio::select! {
                _ = applied.changed() => {}
                () = self.sleep(wait) => {}
            }
            self.sleep(PAUSE).await;
        }
    }

    /// Returns the time until the next command is due, if it is known.
    async fn submit_if_due(&self, term: Term, next: NextTimer<A>) -> Option<Duration> {
        let (deadline, command) = self.read_local(TIMEOUT, move |machine| next(machine.app())).await.ok()??;

        let clock = self.node.clock;
        let now = self.query(move |replica| replica.leader_time(clock.now())).await??;
        if now < deadline {
            return Some(deadline.since(now));
        }

        match self.call_in(term, command, TIMEOUT).await {
            Ok(_) => Some(Duration::ZERO),
            Err(error) => {
                tracing::warn!("the command of a timer has failed, and is repeated: {error}");
                None
            }
        }
    }
}
