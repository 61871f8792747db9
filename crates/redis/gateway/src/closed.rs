//! Logs and counts each connection that the server ends or refuses.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use redis_engine::{Cause, Closures, Reason};
use tokio::sync::Notify;
use tokio::time::sleep;
use tracing::{info, warn};

/// Clients can connect much faster than a log should grow, so one line stands for all of a reason in this time.
const LOG_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) const LEADER_CHANGED: Reason =
    Reason { cause: Cause::LeaderChanged, text: "this node gives up or has lost the leadership" };
pub(crate) const EPOCH_ENDED: Reason =
    Reason { cause: Cause::EpochEnded, text: "the log has committed nothing for 10 s, or another executor has begun" };
pub(crate) const DISK_HAS_SPACE: Reason =
    Reason { cause: Cause::EpochEnded, text: "the disk has space again, so an executor that can write takes over" };
pub(crate) const NO_NEXT_LEADER: Reason =
    Reason { cause: Cause::NoLeader, text: "no new leader was found in time; check that a majority of the nodes runs" };
pub(crate) const OUT_OF_FILES: Reason = refused("the process can open no more files; raise `ulimit -n`");

/// For a connection that gets nothing but an error.
pub(crate) const fn refused(error: &'static str) -> Reason {
    Reason { cause: Cause::Refused, text: error }
}

#[derive(Debug, Default)]
pub(crate) struct Closed {
    totals: Mutex<BTreeMap<&'static str, u64>>,
    unlogged: Mutex<BTreeMap<Reason, Closures>>,
    added: Notify,
}

impl Closed {
    pub(crate) fn add(&self, reason: Reason, closures: Closures) {
        *self.totals.lock().unwrap_or_else(PoisonError::into_inner).entry(reason.cause.label()).or_default() +=
            closures.count;
        let mut unlogged = self.unlogged.lock().unwrap_or_else(PoisonError::into_inner);
        unlogged.entry(reason).and_modify(|earlier| earlier.count += closures.count).or_insert(closures);
        self.added.notify_one();
    }

    pub(crate) fn add_one(&self, reason: Reason, client: SocketAddr) {
        self.add(reason, Closures { count: 1, first: client });
    }

    /// By the label of the reason.
    pub(crate) fn totals(&self) -> BTreeMap<&'static str, u64> {
        self.totals.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn refused(&self) -> u64 {
        self.totals().get(Cause::Refused.label()).copied().unwrap_or_default()
    }

    pub(crate) async fn keep_logging(&self) {
        loop {
            self.added.notified().await;
            self.log();
            sleep(LOG_INTERVAL).await;
        }
    }

    pub(crate) fn log(&self) {
        let unlogged = std::mem::take(&mut *self.unlogged.lock().unwrap_or_else(PoisonError::into_inner));
        for (reason, Closures { count, first }) in unlogged {
            let is_routine = [LEADER_CHANGED, DISK_HAS_SPACE, Reason::STOPPING].contains(&reason);
            if is_routine {
                info!(count, %first, reason = reason.cause.label(), "closed Redis connections: {}", reason.text);
            } else {
                warn!(count, %first, reason = reason.cause.label(), "closed Redis connections: {}", reason.text);
            }
        }
    }
}
