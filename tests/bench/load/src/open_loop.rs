//! The open loop: writes are sent at a fixed rate, however the cluster copes, as independent clients send them.
//!
//! Meanwhile other clients renew a lease each. A cluster that is far behind cannot tell whether a lease has expired, so the
//! measurement ends only when a renewal after the load is answered.
//!
//! In a mixed load, a greedy client keeps many writes in flight on one connection beside all this. Its own writes do not count.

use std::io::Write as _;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use serde::Serialize;
use tokio::task::JoinSet;
use tokio::time::{Instant, interval, sleep, sleep_until, timeout};

use crate::closed_loop::Data;
use crate::usage::{allow_many_files, own_cpu, per};
use crate::{DEADLINE, Outcome, Renewal, Target};

const LEASE_TTL: Duration = Duration::from_secs(10);
/// A write that takes longer has not had full service.
const PROMPT: Duration = Duration::from_secs(1);
/// How long the cluster may take to answer a renewal after the load.
const PATIENCE: Duration = Duration::from_secs(90);
/// A client's pause after a failed write, so that refusals do not make the CPU the bottleneck.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The end of the window, in which a cluster should have recovered.
const LAST_PART: Duration = Duration::from_secs(10);

/// The load to offer.
#[derive(Clone, Copy, Debug, clap::Args)]
pub(crate) struct Offer {
    /// Writes per second
    #[arg(long)]
    per_second: f64,
    /// Clients, which take turns
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u64).range(1..))]
    connections: u64,
    /// Attempts of a write; each counts as a write of its own
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    attempts: u64,
    /// Further clients, which renew a lease each
    #[arg(long, default_value_t = 1)]
    leases: u64,
    /// Writes that one greedy client keeps in flight meanwhile
    #[arg(long, default_value_t = 0)]
    greedy_in_flight: u64,
    /// Size of its values in bytes
    #[arg(long, default_value_t = 12_000)]
    greedy_value_bytes: usize,
    #[command(flatten)]
    data: Data,
    /// Load before the measurement, in ms
    #[arg(long, default_value_t = 8_000)]
    warm_up_ms: u64,
    /// Duration of the measurement, in ms
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(1..))]
    window_ms: u64,
}

/// The results.
#[derive(Debug, Serialize)]
pub(crate) struct Measured {
    offered_per_s: f64,
    #[serde(flatten)]
    window: Summary,
    /// By how much the term has grown, from before the warm-up to the last renewal.
    elections: u64,
    expired_leases: usize,
    /// The longest delay of this program in sending a write. If it is large, the machine was the bottleneck.
    longest_lag_ms: u128,
    client_cpu_ms: u64,
}

/// One write. Its times count from the beginning of the load.
#[derive(Clone, Copy, Debug)]
struct Write {
    due: Duration,
    ended: Duration,
    outcome: Outcome,
}

/// What has happened in the window. A write counts when it ends, so that a queue adds nothing to the rate.
#[derive(Debug, Default, PartialEq, Serialize)]
struct Summary {
    succeeded: u64,
    refused: u64,
    unknown: u64,
    ops_per_s: f64,
    /// Of the failed writes, if there are any.
    unknown_percent: Option<f64>,
    /// Every write that was due later than this in the window has succeeded.
    failing_until_ms: u128,
    /// Likewise, and within [`PROMPT`].
    slow_until_ms: u128,
    /// Of the writes that were due in the [`LAST_PART`].
    last_succeeded_percent: f64,
}

impl Summary {
    fn of(writes: &[Write], warm_up_ms: u64, window_ms: u64) -> Self {
        let window = Duration::from_millis(warm_up_ms)..Duration::from_millis(warm_up_ms + window_ms);
        let last_part = window.end.saturating_sub(LAST_PART)..window.end;
        let mut summary = Self::default();
        let mut last_due = 0;
        let mut last_succeeded = 0;

        for write in writes {
            let latency = write.ended - write.due;
            // Nobody waits for an acknowledgement after the deadline.
            let is_too_late = write.outcome == Outcome::Applied && latency > DEADLINE;
            let outcome = if is_too_late { Outcome::Unknown } else { write.outcome };

            if window.contains(&write.ended) {
                match outcome {
                    Outcome::Applied => summary.succeeded += 1,
                    Outcome::Refused => summary.refused += 1,
                    Outcome::Unknown => summary.unknown += 1,
                }
            }

            if last_part.contains(&write.due) {
                last_due += 1;
                last_succeeded += u64::from(outcome == Outcome::Applied);
            }

            let due_ms = write.due.saturating_sub(window.start).as_millis();
            if outcome != Outcome::Applied {
                summary.failing_until_ms = summary.failing_until_ms.max(due_ms);
            }
            if outcome != Outcome::Applied || latency > PROMPT {
                summary.slow_until_ms = summary.slow_until_ms.max(due_ms);
            }
        }

        let failed = summary.refused + summary.unknown;
        summary.unknown_percent = (failed > 0).then(|| per(100 * summary.unknown, failed));
        summary.last_succeeded_percent = per(100 * last_succeeded, last_due);
        summary.ops_per_s = per(1_000 * summary.succeeded, window_ms);
        summary
    }
}

/// Offers the load. Prints `writing` when it starts.
pub(crate) async fn run<T: Target>(endpoints: &[String], offer: Offer) -> Result<Measured> {
    ensure!((0.01..=1e6).contains(&offer.per_second), "--per-second must be between 0.01 and 1000000");
    // Each write of a Redis client has a connection.
    allow_many_files()?;
    let clients = connect::<T>(endpoints, offer.connections).await?;
    let greedy = T::connect(endpoints).await?;
    let observer = T::connect(endpoints).await?;
    let first_term = observer.term().await?;
    let holders = grant_leases::<T>(endpoints, offer.leases).await?;

    writeln!(std::io::stdout(), "writing").context("cannot write to standard output")?;
    let begun = Instant::now();
    let length = Duration::from_millis(offer.warm_up_ms + offer.window_ms);
    let renewals: JoinSet<_> =
        holders.into_iter().map(|(holder, lease)| keep_renewing(holder, lease, begun + length)).collect();
    let flood = flood(&greedy, offer);

    let value = offer.data.value();
    let spacing = Duration::from_secs_f64(1.0 / offer.per_second);
    let mut writes = JoinSet::new();
    let mut longest_lag = Duration::ZERO;
    for (number, client) in (0..).zip(clients.into_iter().cycle()) {
        let due = spacing * number;
        if due >= length {
            break;
        }
        sleep_until(begun + due).await;
        longest_lag = longest_lag.max((begun + due).elapsed());

        let key = offer.data.key(u64::from(number) % offer.data.keys);
        writes.spawn(attempt(client, key, value.clone(), offer.attempts, begun, due));
    }

    let writes = writes.join_all().await.concat();
    drop(flood);
    let renewals = timeout(PATIENCE, renewals.join_all()).await.context("no renewal was answered after the load")?;
    Ok(Measured {
        offered_per_s: offer.per_second,
        window: Summary::of(&writes, offer.warm_up_ms, offer.window_ms),
        elections: observer.term().await?.saturating_sub(first_term),
        expired_leases: renewals.iter().filter(|renewal| **renewal == Renewal::Expired).count(),
        longest_lag_ms: longest_lag.as_millis(),
        client_cpu_ms: own_cpu()? / 1_000,
    })
}

/// Sends a write until it succeeds, or has had its attempts.
async fn attempt<T: Target>(
    client: T,
    key: Bytes,
    value: Bytes,
    attempts: u64,
    begun: Instant,
    mut due: Duration,
) -> Vec<Write> {
    let mut writes = Vec::new();
    for number in 0..attempts {
        if number > 0 {
            sleep(RETRY_PAUSE).await;
            due = begun.elapsed();
        }

        let outcome = client.put_with_deadline(key.clone(), value.clone()).await;
        writes.push(Write { due, ended: begun.elapsed(), outcome });
        if outcome == Outcome::Applied {
            break;
        }
    }
    writes
}

/// Returns clients that have written once, and so have their connections and sessions.
async fn connect<T: Target>(endpoints: &[String], count: u64) -> Result<Vec<T>> {
    let mut clients = JoinSet::new();
    for _ in 0..count {
        let client = T::connect(endpoints).await?;
        clients.spawn(async move { client.put("first".into(), Bytes::new()).await.map(|()| client) });
    }
    clients.join_all().await.into_iter().collect()
}

/// Returns clients with a lease each.
async fn grant_leases<T: Target>(endpoints: &[String], count: u64) -> Result<Vec<(T, u64)>> {
    let mut holders = JoinSet::new();
    for _ in 0..count {
        let holder = T::connect(endpoints).await?;
        holders.spawn(async move { holder.grant_lease(LEASE_TTL).await.map(|lease| (holder, lease)) });
    }
    holders.join_all().await.into_iter().collect()
}

/// Keeps the writes of the greedy client in flight, until the result is dropped.
fn flood<T: Target>(greedy: &T, offer: Offer) -> JoinSet<()> {
    let value = Data { value_bytes: offer.greedy_value_bytes, ..offer.data }.value();
    let mut writers = JoinSet::new();
    for number in 0..offer.greedy_in_flight {
        let greedy = greedy.clone();
        let key = Bytes::from(format!("greedy/{number}"));
        let value = value.clone();
        writers.spawn(async move {
            loop {
                if greedy.put(key.clone(), value.clone()).await.is_err() {
                    sleep(RETRY_PAUSE).await;
                }
            }
        });
    }
    writers
}

/// Renews a lease three times per TTL. Returns the first answer to a renewal that was sent after `end`.
async fn keep_renewing<T: Target>(holder: T, lease: u64, end: Instant) -> Renewal {
    let mut ticks = interval(LEASE_TTL / 3);
    loop {
        ticks.tick().await;
        let is_after_load = Instant::now() >= end;
        let answer = timeout(DEADLINE, holder.renew_lease(lease)).await;
        if is_after_load && let Ok(Ok(renewal)) = answer {
            return renewal;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Outcome::{Applied, Refused, Unknown};
    use super::*;

    /// The window is from second 10 to second 20.
    fn summary_of(writes: &[(u64, u64, Outcome)]) -> Summary {
        let write = |&(due, ended, outcome)| Write {
            due: Duration::from_secs(due),
            ended: Duration::from_secs(ended),
            outcome,
        };
        Summary::of(&writes.iter().map(write).collect::<Vec<_>>(), 10_000, 10_000)
    }

    #[test]
    fn only_writes_that_end_in_the_window_count() {
        let summary = summary_of(&[(1, 6, Unknown), (8, 11, Applied), (18, 21, Applied), (19, 22, Applied)]);
        assert_eq!(summary.succeeded, 1);
        assert_eq!(summary.unknown_percent, None);
    }

    #[test]
    fn an_acknowledgement_after_the_deadline_is_an_unknown_outcome() {
        let summary = summary_of(&[(10, 16, Applied), (11, 11, Refused)]);
        assert_eq!(summary.succeeded, 0);
        assert_eq!(summary.unknown_percent, Some(50.0));
    }

    #[test]
    fn service_is_back_after_the_last_bad_write() {
        let summary = summary_of(&[(11, 11, Applied), (12, 12, Refused), (14, 16, Applied), (17, 17, Applied)]);
        assert_eq!(summary.failing_until_ms, 2_000);
        assert_eq!(summary.slow_until_ms, 4_000);
        assert!((summary.last_succeeded_percent - 75.0).abs() < 0.01);
    }
}
