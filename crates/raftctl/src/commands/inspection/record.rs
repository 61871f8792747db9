//! `record`: saves what the nodes do as one HTML file, which plays it in a browser.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::pin::pin;
use std::time::{Duration, Instant};

use raft_view::{Detail, Event, Kind};
use raftd_syntax::progress::Progress;

use super::feed::{Feed, Polled};
use crate::arguments::Arguments;
use crate::error::{CommandError, FailureKind};
use crate::output::json::{Json, json};
use crate::output::text::{Text, counted};
use crate::output::{Report, Sink};
use crate::part_file::PartFile;
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Mode, Parsed, Spec};
use crate::words::quote;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "record",
    usage: "FILE.html [--seconds N] [--values]",
    summary: "record the protocol, to replay it in a browser in slow motion",
    words: (1, 1),
    flags: &[
        FlagSpec::valued("--seconds", "N", "how long to record, 1 to 600 (default 10)"),
        FlagSpec::switch("--values", "include the beginning of each value"),
    ],
    notes: "It needs no leader. Ctrl-C ends the recording early and saves it. FILE must not exist.\n\
                It contains the beginning of each written key; with users, only if root records.",
    examples: &["record election.html", "record writes.html --seconds 3 --values"],
    parse: Record::parse,
    ..Spec::DEFAULT
}];

/// Some 50 MB, which a browser still opens. The recording ends there.
const MAX_EVENTS: usize = 400_000;

#[derive(Debug)]
struct Record {
    file: PathBuf,
    length: Duration,
    detail: Detail,
}

impl Record {
    fn parse(arguments: &Arguments) -> Parsed {
        if arguments.is_dash(0) {
            return Err("a recording is not written to standard output; name a file, such as election.html".to_owned());
        }
        let length = Duration::from_secs(arguments.number("--seconds", 10, 1, 600)?);
        let detail = if arguments.has("--values") { Detail::Values } else { Detail::Keys };
        Ok(Box::new(Self { file: arguments.new_file()?, length, detail }))
    }
}

impl Command for Record {
    type Report = Recorded;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Recorded, CommandError> {
        let client = session.client();
        let mut part = PartFile::create(&self.file, "recording")?;
        let mut feed = Feed::start(client, self.detail).await?;
        let began = Instant::now();
        let mut events = collect(&mut feed, self.length).await?;
        let length = began.elapsed().min(self.length);
        // The sort is stable, and the events of each node are in order.
        events.sort_by_key(|event| event.t);
        let title = self.file.file_stem().unwrap_or_default().to_string_lossy();
        part.write(raft_view::recording_page(&title, &events).as_bytes())?;
        part.finish()?;
        let (nodes, missing) = feed.nodes().partition(|node| events.iter().any(|event| event.node == *node));
        Ok(Recorded { file: self.file.to_string_lossy().into_owned(), length, events: events.len(), nodes, missing })
    }

    fn mode(&self) -> Mode {
        Mode::EndsAtInterrupt
    }
}

/// What was recorded.
struct Recorded {
    file: String,
    /// Less than planned after Ctrl-C, or at the limit of events.
    length: Duration,
    events: usize,
    nodes: Vec<u64>,
    /// The members that have sent no events.
    missing: Vec<u64>,
}

impl Report for Recorded {
    fn text(&self, _: bool) -> Text {
        let missing: String = self.missing.iter().map(|id| format!("; node {id} has sent none")).collect();
        let events = counted(self.events as u64, "event");
        let (seconds, file) = (self.length.as_secs_f64(), quote(self.file.as_bytes()));
        Text::line(format!("recorded {events} in {seconds:.1} s{missing}; open {file} in a browser"))
    }

    fn json(&self) -> Json {
        json!({
            "ok": true, "op": "record", "file": self.file, "ms": self.length.as_millis(),
            "events": self.events, "nodes": self.nodes, "missing": self.missing,
        })
    }
}

/// Returns the events of `length`, or until Ctrl-C. If there are none, fails with the last error of a node.
async fn collect(feed: &mut Feed, length: Duration) -> Result<Vec<Event>, CommandError> {
    let (mut events, mut processes, mut error) = (Vec::new(), BTreeSet::new(), None);
    let (mut progress, began) = (Progress::begin(), Instant::now());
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
    Err(error.unwrap_or_else(|| CommandError::new(FailureKind::Unavailable, message.to_owned())))
}

async fn interrupted() {
    if tokio::signal::ctrl_c().await.is_err() {
        std::future::pending().await
    }
}
