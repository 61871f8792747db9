//! `top`: what the nodes are doing, live on a terminal, or as reports for pipes and programs.
//!
//! The nodes send their main metrics with their status, so `top` needs no other port or credentials than `status`.
//!
//! | file | content |
//! |---|---|
//! | `figures` | rates and percentiles from two surveys of the nodes |
//! | `protocol` | logs and role changes from the nodes' events |
//! | `columns` | the figures as text |
//! | `report`, `screen` | the layouts: plain text and JSON; the terminal |

mod columns;
mod figures;
mod protocol;
mod report;
mod screen;
#[cfg(test)]
mod tests;

use std::io::{self, IsTerminal};
use std::pin::pin;
use std::time::{Duration, Instant};

use kv_client::Client;
use kv_client::internal::Overview;
use raft_view::Detail;
use ratatui::DefaultTerminal;
use ratatui::crossterm::event::{self, Event, KeyCode, KeyEvent, KeyModifiers};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::time::{Interval, MissedTickBehavior};

use self::figures::Figures;
use self::report::TopReport;
use super::feed::Feed;
use crate::arguments::{Arguments, duration};
use crate::error::CommandError;
use crate::output::{Finished, Form, Sink, wants_colour};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Mode, Parsed, Spec};
use crate::words::printable;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "top",
    usage: "[--interval TIME] [--count N]",
    summary: "show the nodes' roles, logs, rates, latencies and sizes, live (not in the REPL)",
    flags: &[
        FlagSpec::valued("--interval", "TIME", "time between updates, 500ms to 1h (default 1s)"),
        FlagSpec::valued("--count", "N", "print N reports instead of a live screen"),
    ],
    notes: "Press q to quit. Without a terminal, or with --output json, it prints one report.\n\
                Rates and percentiles are those of the last interval, measured at the node that\n\
                received the requests. W: writes, R: reads, FSYNC: p99, LAG: unapplied entries.",
    examples: &["top", "top --interval 5s --count 12"],
    parse: Top::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
pub(crate) struct Top {
    interval: Duration,
    /// The number of reports. Without it, a terminal shows the live screen.
    count: Option<u64>,
}

impl Top {
    fn parse(arguments: &Arguments) -> Parsed {
        let text = arguments.value("--interval").unwrap_or(b"1s");
        // Nodes renew their statistics about four times per second.
        let valid = Duration::from_millis(500)..=Duration::from_secs(3_600);
        let interval = duration(text).filter(|interval| valid.contains(interval));
        let interval =
            interval.ok_or_else(|| format!("invalid --interval {}: expected 500ms to 1h", printable(text)))?;
        Ok(Box::new(Self { interval, count: arguments.optional_number("--count", 1, u64::MAX)? }))
    }
}

impl Command for Top {
    type Report = Finished;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Finished, CommandError> {
        let client = session.client();
        let mut ticks = tokio::time::interval(self.interval);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut figures = Figures::new(survey(client, &mut ticks).await?);
        let mut feed = Feed::start(client, Detail::Protocol).await?;
        if sink.form() == Form::Text && self.count.is_none() && has_screen() {
            let unwritable = |error| CommandError::unwritable(&error);
            let mut terminal = ratatui::try_init().map_err(unwritable)?;
            let shown = show(&mut terminal, client, ticks, feed, figures).await;
            return shown.and(ratatui::try_restore()).map(|()| Finished).map_err(unwritable);
        }
        for number in 0..self.count.unwrap_or(1) {
            let mut next = pin!(survey(client, &mut ticks));
            let surveyed = loop {
                tokio::select! {
                    surveyed = &mut next => break surveyed?,
                    polled = feed.next() => figures.protocol.follow(polled, Instant::now()),
                }
            };
            figures.update(surveyed);
            if !sink.send(&TopReport::new(&figures, number == 0)) {
                break;
            }
        }
        Ok(Finished)
    }

    fn mode(&self) -> Mode {
        Mode::Alone("`top` takes over the output; run `raftctl top` on its own")
    }
}

fn has_screen() -> bool {
    io::stdin().is_terminal()
        && io::stdout().is_terminal()
        && std::env::var_os("TERM").is_none_or(|name| name != "dumb")
}

async fn survey(client: &Client, ticks: &mut Interval) -> Result<Overview, CommandError> {
    ticks.tick().await;
    Ok(client.overview().await?)
}

/// Draws the screen until the user quits. It outlasts an outage of all nodes.
async fn show(
    terminal: &mut DefaultTerminal,
    client: &Client,
    mut ticks: Interval,
    mut feed: Feed,
    mut figures: Figures,
) -> io::Result<()> {
    // By default these would leave the terminal in raw mode.
    let (mut terminated, mut interrupted) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    let (mut events, interval) = (read_events()?, ticks.period());
    loop {
        let mut next = pin!(survey(client, &mut ticks));
        let surveyed = loop {
            terminal.draw(|frame| screen::draw(frame.buffer_mut(), &figures, interval, wants_colour()))?;
            tokio::select! {
                surveyed = &mut next => break surveyed,
                polled = feed.next() => figures.protocol.follow(polled, Instant::now()),
                event = events.recv() => if event.as_ref().is_none_or(is_quit) { return Ok(()) },
                _ = terminated.recv() => return Ok(()),
                _ = interrupted.recv() => return Ok(()),
            }
        };
        match surveyed {
            Ok(survey) => figures.update(survey),
            Err(error) => figures.note_outage(error.message),
        }
    }
}

/// Reads keys and changes of the size, on a thread that ends with the process.
fn read_events() -> io::Result<mpsc::Receiver<Event>> {
    let (sender, events) = mpsc::channel(1);
    std::thread::Builder::new()
        .spawn(move || while event::read().is_ok_and(|event| sender.blocking_send(event).is_ok()) {})?;
    Ok(events)
}

const fn is_quit(event: &Event) -> bool {
    matches!(
        event,
        Event::Key(
            KeyEvent { code: KeyCode::Char('q' | 'Q') | KeyCode::Esc, .. }
                | KeyEvent { code: KeyCode::Char('c' | 'd'), modifiers: KeyModifiers::CONTROL, .. }
        )
    )
}
