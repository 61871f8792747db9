//! How long a leadership transfer stalls writers: `cargo bench -p raftd-tests --bench transfer`.
//!
//! Writers write continuously, each with one request in flight. Every other window starts with a leadership transfer. The longest write
//! that ends in a window is its stall; windows without a transfer show the noise of the machine.
//!
//! Prints, for one writer and for many, the median, quartiles and range of both kinds of windows.

use std::time::{Duration, Instant};

use kv_client::{Client, ClientConfig};
use raftd_load::writers::summary;
use raftd_load::{Raftd, Writers};
use raftd_tests::Cluster;

/// The number of windows of each kind.
const WINDOWS: usize = 60;
/// The length of a window, longer than an election.
const WINDOW: Duration = Duration::from_millis(500);
/// The number of writers in each measurement.
const WRITERS: [usize; 2] = [1, 64];

fn main() -> anyhow::Result<()> {
    // `cargo test --benches` only checks that a bench starts.
    if std::env::args().any(|argument| argument == "--test") {
        return Ok(());
    }
    let cluster = Cluster::start(3);
    let endpoints = cluster.endpoints();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    for writers in WRITERS {
        runtime.block_on(measure(&endpoints, writers))?;
    }
    Ok(())
}

async fn measure(endpoints: &[String], count: usize) -> anyhow::Result<()> {
    let writers = Writers::start::<Raftd>(endpoints, count).await?;
    let operator = Client::connect(ClientConfig::new(endpoints))?;
    let (mut with, mut without, mut transfers, mut failed) = (Vec::new(), Vec::new(), Vec::new(), 0);
    for window in 0..2 * WINDOWS {
        writers.begin_window();
        let begun = Instant::now();
        let has_transfer = window % 2 == 0;
        if has_transfer {
            if operator.transfer_leadership(None).await.is_err() {
                failed += 1;
            }
            transfers.push(begun.elapsed());
        }
        tokio::time::sleep(WINDOW.saturating_sub(begun.elapsed())).await;
        if has_transfer { &mut with } else { &mut without }.push(writers.longest());
    }
    let (writes, _) = writers.finish().await?;
    println!("{count} writers, {writes} writes, none failed; {failed} of {WINDOWS} transfers timed out");
    println!("    longest write with a transfer:    {}", summary(&mut with));
    println!("    longest write without a transfer: {}", summary(&mut without));
    println!("    duration of a transfer:           {}", summary(&mut transfers));
    Ok(())
}
