//! `record`: saves what the nodes do as one HTML file, which plays it in a browser.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::pin::pin;
use std::time::{Duration, Instant};

use kv_client::Client;
use raft_view::{Detail, Event, Kind};

use crate::failure::{CommandError, FailureKind};
use crate::feed::{Feed, Polled};
use crate::part_file::PartFile;
use crate::progress::Progress;

/// Some 50 MB, which a browser still opens. The recording ends there.
const MAX_EVENTS: usize = 400_000;

/// What to record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) file: PathBuf,
    pub(crate) length: Duration,
    pub(crate) detail: Detail,
}

/// What was recorded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Recorded {
    pub(crate) file: String,
    /// Less than planned after Ctrl-C, or at the limit of events.
    pub(crate) length: Duration,
    pub(crate) events: usize,
    pub(crate) nodes: Vec<u64>,
    /// The members that have sent no events.
    pub(crate) missing: Vec<u64>,
}

pub(crate) async fn run(client: &Client, plan: Plan) -> Result<Recorded, CommandError> {
    let mut part = PartFile::create(&plan.file, "recording")?;
    let mut feed = Feed::start(client, &client.status().await?, plan.detail);
    let began = Instant::now();
    let mut events = collect(&mut feed, plan.length).await?;
    let length = began.elapsed().min(plan.length);
    // The sort is stable, and the events of each node are in order.
    events.sort_by_key(|event| event.t);
    let title = plan.file.file_stem().unwrap_or_default().to_string_lossy();
    part.write(raft_view::recording_page(&title, &events).as_bytes())?;
    part.finish()?;
    let (nodes, missing) = feed.nodes().partition(|node| events.iter().any(|event| event.node == *node));
    Ok(Recorded { file: plan.file.to_string_lossy().into_owned(), length, events: events.len(), nodes, missing })
}

/// Returns the events of `length`, or until Ctrl-C. If there are none, fails with the last error of a node.
async fn collect(feed: &mut Feed, length: Duration) -> Result<Vec<Event>, CommandError> {
    let (mut events, mut processes, mut error) = (Vec::new(), BTreeSet::new(), None);
    let (mut progress, began) = (Progress::new(), Instant::now());
    let (mut over, mut interrupted) = (pin!(tokio::time::sleep(length)), pin!(interrupted()));
    while events.len() < MAX_EVENTS {
        let Polled { node, events: polled } = tokio::select! {
            polled = feed.next() => polled,
            () = &mut over => break,
            () = &mut interrupted => break,
        };
        match polled {
            Ok(mut polled) => {
                // A file has one header for each process, before its events.
                let first = polled.iter().map(|event| event.t).min();
                polled.first_mut().zip(first).into_iter().for_each(|(header, first)| header.t = first);
                events.extend(polled.into_iter().filter(|event| {
                    !matches!(&event.kind, Kind::Header(header) if !processes.insert((node, header.incarnation)))
                }));
            }
            Err(failed) => error = Some(failed),
        }
        let (elapsed, planned) = (began.elapsed().as_secs(), length.as_secs());
        progress.show(&format!("recording: {elapsed} of {planned} s, {} events; Ctrl-C saves it now", events.len()));
    }
    if events.iter().any(|event| matches!(event.kind, Kind::State(_))) {
        return Ok(events);
    }
    let message = "no member has sent events; check `raftctl status`, or record for longer";
    Err(error.unwrap_or_else(|| CommandError::Input(FailureKind::Unavailable, message.to_owned())))
}

async fn interrupted() {
    if tokio::signal::ctrl_c().await.is_err() {
        std::future::pending().await
    }
}
