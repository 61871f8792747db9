//! Actions as they stand in a link, such as `kill:2` or `set:1:color:green`. `docs/reference/view.md` lists them.

use std::ops::RangeInclusive;
use std::str::FromStr;
use std::time::Duration;

use anyhow::{Context, Error, Result, bail, ensure};
use percent_encoding::percent_decode_str;
use raft_core::NodeId;
use serde::Serialize;

/// As many as the page can draw.
pub(crate) const MAX_SERVERS: u64 = 7;
/// The page divides a longer wait, so that it can take the events in between.
const MAX_WAIT_MS: u64 = 60_000;
/// A step ends after this time if no message arrives. It is longer than any delay.
const LONGEST_STEP: Duration = Duration::from_secs(3);
/// The page counts a message as lost after three seconds.
const MAX_DELAY_MS: u64 = 2_000;
/// As many as the page's form takes.
const MAX_TEXT_CHARACTERS: usize = 64;

/// A sender and a receiver.
pub(crate) type Direction = (NodeId, NodeId);

/// The cluster that an experiment begins with, such as `seed=7&servers=5`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Setup {
    pub(crate) seed: u64,
    pub(crate) servers: u64,
    /// Whether a message has room for one entry only, as if all entries were large.
    pub(crate) sends_single_entries: bool,
}

#[derive(Clone, Debug)]
pub(crate) enum Action {
    Wait(Duration),
    /// Runs until the next message has arrived, for this time at most.
    Step(Duration),
    /// Ends a server with its machine, in silence.
    Crash(NodeId),
    /// Ends only its process, so that its machine refuses connections.
    Kill(NodeId),
    Restart(NodeId),
    Pause(NodeId),
    Resume(NodeId),
    /// Lets the election timer run out.
    Timeout(NodeId),
    Cut(Vec<Direction>),
    /// Without any direction, heals all.
    Heal(Vec<Direction>),
    Delay(u64, Vec<Direction>),
    Drop(MessageKind, Vec<Direction>),
    Lose(Flight),
    Add,
    Request(NodeId, Request),
}

/// One message on its way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Flight {
    pub(crate) direction: Direction,
    /// As in a recording, such as `RequestVote`.
    pub(crate) kind: String,
    pub(crate) sent_us: u64,
}

/// What a client asks of a server, or about it.
#[derive(Clone, Debug)]
pub(crate) enum Request {
    Set { key: String, value: String },
    Get { key: String },
    Snapshot,
    Transfer,
    Join,
    Remove,
}

/// The messages that can be dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum MessageKind {
    Heartbeat,
    Append,
    Ack,
}

impl FromStr for Setup {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let mut setup = Self { seed: 1, servers: 3, sends_single_entries: false };
        for part in text.split_terminator('&') {
            match part.split_once('=') {
                Some(("seed", seed)) => setup.seed = number(seed, "the seed", 0..=u64::MAX)?,
                Some(("servers", count)) => setup.servers = number(count, "the number of servers", 1..=MAX_SERVERS)?,
                Some(("batch", "1")) => setup.sends_single_entries = true,
                Some(_) | None => bail!("a cluster is described by seed=N, servers=N and batch=1"),
            }
        }
        Ok(setup)
    }
}

impl FromStr for Action {
    type Err = Error;

    fn from_str(action: &str) -> Result<Self> {
        let parts: Vec<&str> = action.split(':').collect();
        Ok(match parts.as_slice() {
            ["wait", ms] => Self::Wait(duration(ms)?),
            ["step"] => Self::Step(LONGEST_STEP),
            ["step", ms] => Self::Step(duration(ms)?.min(LONGEST_STEP)),
            ["crash", id] => Self::Crash(server(id)?),
            ["kill", id] => Self::Kill(server(id)?),
            ["restart", id] => Self::Restart(server(id)?),
            ["pause", id] => Self::Pause(server(id)?),
            ["resume", id] => Self::Resume(server(id)?),
            ["timeout", id] => Self::Timeout(server(id)?),
            ["heal"] => Self::Heal(Vec::new()),
            ["heal", links @ ..] => Self::Heal(directions(links)?),
            ["cut", links @ ..] => Self::Cut(directions(links)?),
            ["delay", ms, links @ ..] => {
                Self::Delay(number(ms, "a delay in milliseconds", 0..=MAX_DELAY_MS)?, directions(links)?)
            }
            ["drop", "heartbeat", links @ ..] => Self::Drop(MessageKind::Heartbeat, directions(links)?),
            ["drop", "append", links @ ..] => Self::Drop(MessageKind::Append, directions(links)?),
            ["drop", "ack", links @ ..] => Self::Drop(MessageKind::Ack, directions(links)?),
            ["lose", kind, direction, sent] => Self::Lose(flight(kind, direction, sent)?),
            ["add"] => Self::Add,
            ["remove", id] => Self::Request(server(id)?, Request::Remove),
            ["transfer", id] => Self::Request(server(id)?, Request::Transfer),
            ["snapshot", id] => Self::Request(server(id)?, Request::Snapshot),
            ["set", id, key, value] => {
                Self::Request(server(id)?, Request::Set { key: text(key)?, value: text(value)? })
            }
            ["get", id, key] => Self::Request(server(id)?, Request::Get { key: text(key)? }),
            _ => bail!("there is no such action; actions look like kill:2, cut:1-3, set:1:x:5 or wait:300"),
        })
    }
}

fn number(text: &str, what: &str, range: RangeInclusive<u64>) -> Result<u64> {
    let number = text.parse().ok().filter(|number| range.contains(number));
    number.with_context(|| format!("{what} must be a whole number from {} to {}", range.start(), range.end()))
}

/// Parses milliseconds with up to three decimals.
fn duration(text: &str) -> Result<Duration> {
    let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
    let ms = number(whole, "a wait in milliseconds", 0..=MAX_WAIT_MS)?;

    let is_exact = decimals.len() <= 3 && decimals.bytes().all(|byte| byte.is_ascii_digit());
    ensure!(is_exact, "a wait has up to three decimals, as in 1.25");
    let us: u64 = format!("{decimals:0<3}").parse()?;
    Ok(Duration::from_micros(ms * 1_000 + us))
}

fn flight(kind: &str, direction: &str, sent: &str) -> Result<Flight> {
    let [direction] = directions(&[direction])?[..] else { bail!("a message has one direction, such as 1to2") };
    let sent_us = number(sent, "the time of a message in microseconds", 0..=u64::MAX)?;
    Ok(Flight { direction, kind: kind.to_owned(), sent_us })
}

fn server(text: &str) -> Result<NodeId> {
    text.parse().ok().and_then(NodeId::new).context("a server is named by its number, such as 2")
}

fn directions(links: &[&str]) -> Result<Vec<Direction>> {
    const FORM: &str = "name a link between two servers: 1-2 for both directions, or 1to2 for one";
    ensure!(!links.is_empty(), FORM);
    let mut directions = Vec::new();
    for link in links {
        let both_ways = link.split_once('-');
        let (from, to) = both_ways.or(link.split_once("to")).context(FORM)?;
        let from = server(from)?;
        let to = server(to)?;
        ensure!(from != to, FORM);
        directions.push((from, to));
        if both_ways.is_some() {
            directions.push((to, from));
        }
    }
    Ok(directions)
}

fn text(encoded: &str) -> Result<String> {
    let text =
        percent_decode_str(encoded).decode_utf8().ok().context("keys and values must be percent-encoded UTF-8")?;
    ensure!(text.chars().count() <= MAX_TEXT_CHARACTERS, "a key or value has at most {MAX_TEXT_CHARACTERS} characters");
    Ok(text.into_owned())
}
