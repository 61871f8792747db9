//! The server of a measurement, the size of its work, and the data that all features use.

use std::time::Duration;

use anyhow::Result;
use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use futures_util::{StreamExt, TryStreamExt, stream};
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use tokio::time::sleep;

use crate::usage::Server;

/// A server is quiet once it has used less than a twentieth of a core for this long.
const QUIET_TIME: Duration = Duration::from_millis(20);
/// One that is never quiet is waited for so many times.
const QUIET_CHECKS: usize = 250;
/// How many requests a client has in flight.
const IN_FLIGHT: usize = 48;

/// Prepares and does the work of a feature, and returns the CPU time of the work in ns.
pub(super) type Run = for<'a> fn(&'a Stage) -> LocalBoxFuture<'a, Result<u64>>;

/// A title, and its work.
pub(super) type Feature = (&'static str, Run);

pub(super) struct Stage {
    pub(super) endpoint: String,
    pub(super) server: Server,
    pub(super) percent: usize,
}

impl Stage {
    /// The amount that stands for `usual` in this measurement.
    pub(super) const fn size(&self, usual: usize) -> usize {
        (usual * self.percent).div_ceil(100)
    }

    /// The same for a number of repetitions, which a larger size leaves as it is.
    pub(super) fn repeats(&self, usual: usize) -> usize {
        self.size(usual).min(usual)
    }

    /// The server's CPU time for `work`, with what it does afterwards in the background.
    pub(super) async fn measure<T>(&self, work: impl Future<Output = Result<T>>) -> Result<u64> {
        let before = self.wait_until_quiet().await?;
        let _kept_open = work.await?;
        Ok(self.wait_until_quiet().await?.saturating_sub(before))
    }

    /// That of some time without a request.
    pub(super) async fn measure_idling(&self, time_ms: usize) -> Result<u64> {
        self.measure(async {
            sleep(Duration::from_millis(self.repeats(time_ms) as u64)).await;
            Ok(())
        })
        .await
    }

    /// Returns the CPU time at which the quiet began.
    async fn wait_until_quiet(&self) -> Result<u64> {
        let mut before = self.server.cpu_ns()?;
        for _ in 0..QUIET_CHECKS {
            sleep(QUIET_TIME).await;
            let after = self.server.cpu_ns()?;
            if u128::from(after.saturating_sub(before)) < QUIET_TIME.as_nanos() / 20 {
                return Ok(after);
            }
            before = after;
        }
        Ok(before)
    }
}

/// Makes so many calls, [`IN_FLIGHT`] at a time, and returns their results in order.
pub(super) async fn many<T>(count: usize, call: impl AsyncFn(usize) -> Result<T>) -> Result<Vec<T>> {
    stream::iter(0..count).map(|number| call(number)).buffered(IN_FLIGHT).try_collect().await
}

/// Makes so many calls, one after the other.
pub(super) async fn in_turn<T>(count: usize, mut call: impl AsyncFnMut(usize) -> Result<T>) -> Result<()> {
    for number in 0..count {
        call(number).await?;
    }
    Ok(())
}

/// What all keys begin with.
pub(super) const PREFIX: &str = "/registry/pods/";

pub(super) fn key(number: usize) -> Bytes {
    format!("{PREFIX}team-{}/web-{number}", number % 37).into()
}

/// A number below `limit` that depends only on `seed`.
pub(super) fn drawn(seed: usize, limit: usize) -> usize {
    Pcg64Mcg::seed_from_u64(seed as u64).next_u32() as usize % limit
}

/// Letters that depend only on `seed`.
pub(super) fn value(seed: usize, size_bytes: usize) -> Bytes {
    let mut bytes = vec![0; size_bytes];
    Pcg64Mcg::seed_from_u64(seed as u64).fill_bytes(&mut bytes);
    bytes.into_iter().map(|byte| b'a' + byte % 26).collect()
}
