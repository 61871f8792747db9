//! Measurements of single events: a failover, a restart, a backup.

use std::io::Write;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use clap::ValueEnum;
use serde::Serialize;
use tokio::time::{sleep, timeout};

use crate::usage::{Server, Spent, Usage};
use crate::{Read, Target};

/// The timeout of one attempt.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(2);
/// How long a server may take to serve.
const SERVED_LIMIT: Duration = Duration::from_secs(180);
/// The pause between two attempts.
const ATTEMPT_PAUSE: Duration = Duration::from_millis(5);

/// The condition for a server to be serving.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Served {
    /// It has the marker, and so every write before it
    Marker,
    /// A write is acknowledged by the leader
    Write,
}

/// How long writes stalled.
#[derive(Debug, Serialize)]
pub(crate) struct Gap {
    writes: u64,
    longest_gap_ms: u64,
}

/// The cost of a backup.
#[derive(Debug, Serialize)]
pub(crate) struct BackedUp {
    bytes: u64,
    took_ms: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    servers: Option<Spent>,
}

fn marker() -> Bytes {
    Bytes::from_static(b"marker")
}

/// Writes one request after the other, and measures the longest write, such as one during a failover. Prints `writing` when it starts.
pub(crate) async fn longest_gap<T: Target>(endpoints: &[String], lasts: Duration) -> Result<Gap> {
    let target = T::connect(endpoints).await?;
    let write = || target.put_with_retries("writer/0000".into(), vec![b'v'; 128].into());
    write().await?;
    writeln!(std::io::stdout(), "writing").context("cannot write to standard output")?;

    let end = Instant::now() + lasts;
    let mut writes = 0;
    let mut longest = Duration::ZERO;
    while Instant::now() < end {
        let begun = Instant::now();
        write().await?;
        longest = longest.max(begun.elapsed());
        writes += 1;
    }
    Ok(Gap { writes, longest_gap_ms: milliseconds(longest) })
}

/// Waits for a leader, and returns its endpoint.
pub(crate) async fn until_elected<T: Target>(endpoints: &[String]) -> Result<String> {
    let begun = Instant::now();
    loop {
        if let Ok(Some(leader)) = T::leader(endpoints).await {
            return Ok(leader);
        }
        ensure!(begun.elapsed() < SERVED_LIMIT, "no leader after {} s", SERVED_LIMIT.as_secs());
        sleep(ATTEMPT_PAUSE).await;
    }
}

/// Writes the marker that [`until_served`] looks for.
pub(crate) async fn mark<T: Target>(endpoints: &[String], value: String) -> Result<()> {
    T::connect(endpoints).await?.put_with_retries(marker(), value.into()).await
}

/// Retries until the first endpoint has the marker, or until a write is acknowledged.
pub(crate) async fn until_served<T: Target>(endpoints: &[String], served: Served, value: String) -> Result<()> {
    let value = Bytes::from(value);
    // While the first node starts, raftd's client would read the marker at another.
    let endpoints = match served {
        Served::Marker => endpoints.get(..1).context("no endpoints given")?,
        Served::Write => endpoints,
    };
    let attempt = async || -> Result<()> {
        let target = T::connect(endpoints).await?;
        match served {
            Served::Marker => {
                let found = target.get(marker(), Read::Local).await?;
                ensure!(found.as_ref() == Some(&value), "not caught up: the marker is {found:?}, not {value:?}");
                Ok(())
            }
            Served::Write => target.put_with_retries(marker(), value.clone()).await,
        }
    };
    let begun = Instant::now();
    loop {
        // Whatever the error is, the server may still be starting.
        let Err(error) = timeout(ATTEMPT_LIMIT, attempt()).await.context("no response").flatten() else {
            return Ok(());
        };
        if begun.elapsed() > SERVED_LIMIT {
            return Err(error.context(format!("not served after {} s", SERVED_LIMIT.as_secs())));
        }
        sleep(ATTEMPT_PAUSE).await;
    }
}

/// Makes a backup.
pub(crate) async fn back_up<T: Target>(endpoints: &[String], servers: &[Server]) -> Result<BackedUp> {
    let target = T::connect(endpoints).await?;
    let (before, begun) = (Usage::of(servers)?, Instant::now());
    let bytes = target.back_up().await?;
    let took_ms = milliseconds(begun.elapsed());
    let spent = Usage::of(servers)?.since(&before, 1);
    Ok(BackedUp { bytes, took_ms, servers: (!servers.is_empty()).then_some(spent) })
}

fn milliseconds(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
