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

use std::io::{self, IsTerminal, Write};
use std::pin::pin;
use std::time::{Duration, Instant};

use kv_client::Client;
use raft_view::Detail;
use ratatui::DefaultTerminal;
use ratatui::crossterm::event::{self, Event, KeyCode, KeyEvent, KeyModifiers};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::time::{Interval, MissedTickBehavior};

use self::figures::Figures;
use crate::escape::harmless_json;
use crate::failure::Failure;
use crate::feed::Feed;
use crate::output::{Form, wants_colour};

/// Shows the figures of each `interval` on standard output: `count` reports, or without a count on a terminal until the user quits.
///
/// # Errors
/// If standard output cannot be written. The inner one if no node is reachable.
pub(crate) async fn run(
    client: &Client,
    interval: Duration,
    count: Option<u64>,
    form: Form,
) -> io::Result<Result<(), Failure>> {
    let mut ticks = tokio::time::interval(interval);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut figures = match survey(client, &mut ticks).await {
        Ok(survey) => Figures::new(survey),
        Err(failure) => return Ok(Err(failure)),
    };
    let mut feed = Feed::start(client, &figures.cluster, Detail::Protocol);
    if form == Form::Text && count.is_none() && has_screen() {
        let shown = show(&mut ratatui::try_init()?, client, ticks, feed, figures).await;
        return shown.and(ratatui::try_restore()).map(Ok);
    }
    for number in 0..count.unwrap_or(1) {
        let mut next = pin!(survey(client, &mut ticks));
        let surveyed = loop {
            tokio::select! {
                surveyed = &mut next => break surveyed,
                polled = feed.next() => figures.protocol.follow(polled, Instant::now()),
            }
        };
        match surveyed {
            Ok(survey) => figures.update(survey),
            Err(failure) => return Ok(Err(failure)),
        }
        match form {
            Form::Text => writeln!(io::stdout(), "{}{}", if number > 0 { "\n" } else { "" }, report::text(&figures))?,
            Form::Json => writeln!(io::stdout(), "{}", harmless_json(&report::json(&figures).to_string()))?,
        }
    }
    Ok(Ok(()))
}

fn has_screen() -> bool {
    io::stdin().is_terminal()
        && io::stdout().is_terminal()
        && std::env::var_os("TERM").is_none_or(|name| name != "dumb")
}

async fn survey(client: &Client, ticks: &mut Interval) -> Result<figures::Survey, Failure> {
    ticks.tick().await;
    client.status_with_statistics().await.map_err(|error| Failure::from_client("top", false, &error))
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
            Err(failure) => figures.note_outage(failure.message),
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
