//! `bench`: a closed loop. Each client sends its next request when the previous one is answered, so throughput follows from
//! latency and the number of clients.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use hdrhistogram::Histogram;
use kv_client::{Client, ClientConfig, Consistency, Error};
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;
use tokio::task::JoinSet;

use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::output::escape::harmless;
use crate::output::json::{Json, json};
use crate::output::text::{Text, counted};
use crate::output::{Report, Sink};
use crate::session::Options;
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Parsed, Spec};
use crate::words::printable;

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "bench",
    usage: "[--clients C] [--connections N] [--ops N] [--key-size B] [--value-size B] [--mix set=10,get=90]",
    summary: "measure throughput and latency",
    flags: &[
        FlagSpec::valued("--clients", "C", "clients, each with one request in flight (default 1)"),
        FlagSpec::valued("--connections", "N", "connections that the clients share (default 1)"),
        FlagSpec::valued("--ops", "N", "total number of operations (default 10,000)"),
        FlagSpec::valued("--key-size", "B", "bytes per key, 7 to 4,096 (default 16)"),
        FlagSpec::valued("--value-size", "B", "bytes per value, up to 1,048,576 (default 128)"),
        FlagSpec::valued("--mix", "MIX", "ratio of set and get, such as set=10,get=90 (default set=100)"),
    ],
    notes: "The keys begin with `bench/` and stay: `del --prefix bench/` deletes them.\n\
                --read applies to `get`. The percentiles are those of successful operations.",
    examples: &["bench", "bench --clients 64 --ops 100000 --mix set=10,get=90"],
    parse: Plan::parse,
    ..Spec::DEFAULT
}];

/// What a write waits for before it is acknowledged.
const DURABILITY: &str = "fdatasync on a majority";

/// The prefix of all keys, so that they can be deleted.
const PREFIX: &str = "bench/";

/// The maximum number of distinct keys.
const MAX_KEYS: u64 = 100_000;

/// What to measure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Plan {
    /// Clients, each with one request in flight.
    pub clients: usize,
    /// Connections that the clients share.
    pub connections: usize,
    /// Total number of operations.
    pub operations: u64,
    /// Size of a key.
    pub key_bytes: usize,
    /// Size of a value.
    pub value_bytes: usize,
    /// Shares of the operations.
    pub mix: Mix,
}

impl Plan {
    fn parse(arguments: &Arguments) -> Parsed {
        // All maximum values fit into 32 bits.
        let size = |name, default, least, most| arguments.number(name, default, least, most).map(|size| size as usize);
        let clients = size("--clients", 1, 1, 10_000)?;
        Ok(Box::new(Self {
            clients,
            connections: size("--connections", 1, 1, 1_000)?.min(clients),
            operations: arguments.number("--ops", 10_000, 1, 1_000_000_000)?,
            key_bytes: size("--key-size", 16, 7, 4_096)?,
            value_bytes: size("--value-size", 128, 0, 1 << 20)?,
            mix: arguments.value("--mix").map_or(Ok(Mix::default()), Mix::parse)?,
        }))
    }
}

impl Command for Plan {
    type Report = Measured;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Measured, CommandError> {
        Ok(measure(self, session.config(), session.options(), session.reads()).await?)
    }
}

/// The answer of `bench`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Measured {
    /// Successful operations per second.
    pub ops_per_s: f64,
    /// The median latency, in microseconds.
    pub p50_us: u64,
    /// The 90th percentile.
    pub p90_us: u64,
    /// The 99th percentile.
    pub p99_us: u64,
    /// The 99.9th percentile.
    pub p999_us: u64,
    /// The maximum.
    pub max_us: u64,
    /// Failed operations.
    pub errors: u64,
    /// The first error. Not part of the JSON form.
    pub first_error: Option<String>,
}

impl Report for Measured {
    fn text(&self, _: bool) -> Text {
        let Self { ops_per_s, p50_us, p90_us, p99_us, p999_us, max_us, errors, first_error } = self;
        let errors = counted(*errors, "error");
        let text = Text::line(format!(
            "{ops_per_s} operations/s, {errors}\n\
             latency in µs: p50 {p50_us}, p90 {p90_us}, p99 {p99_us}, p99.9 {p999_us}, max {max_us}\n\
             writes are acknowledged after {DURABILITY}"
        ));
        let note = first_error.as_ref().map(|error| format!("first error: {}", harmless(error)));
        Text { note: note.unwrap_or_default(), ..text }
    }

    fn json(&self) -> Json {
        json!({
            "ok": true, "op": "bench", "ops_per_s": self.ops_per_s,
            "p50_us": self.p50_us, "p90_us": self.p90_us, "p99_us": self.p99_us, "p999_us": self.p999_us,
            "max_us": self.max_us, "errors": self.errors, "durability": DURABILITY,
        })
    }
}

/// Shares of the operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Mix {
    set: u64,
    get: u64,
}

impl Default for Mix {
    /// Only writes: they show the cost of durability.
    fn default() -> Self {
        Self { set: 100, get: 0 }
    }
}

impl Mix {
    /// Parses `set=10,get=90`; an omitted operation has the share 0.
    fn parse(text: &[u8]) -> Result<Self, String> {
        let wrong = || format!("invalid --mix {}: expected shares such as set=10,get=90", printable(text));
        let mut mix = Self { set: 0, get: 0 };
        for part in std::str::from_utf8(text).map_err(|_| wrong())?.split(',') {
            let (name, share) = part.split_once('=').ok_or_else(wrong)?;
            let share: u32 = share.parse().map_err(|_| wrong())?;
            match name {
                "set" => mix.set += u64::from(share),
                "get" => mix.get += u64::from(share),
                _ => return Err(wrong()),
            }
        }
        if mix.set + mix.get == 0 { Err(wrong()) } else { Ok(mix) }
    }

    fn is_set(self, random: u64) -> bool {
        random % (self.set + self.get) < self.set
    }
}

/// The measurements so far.
struct Tally {
    latency_us: Histogram<u64>,
    errors: u64,
    first_error: Option<Error>,
}

impl Tally {
    fn count(&mut self, took: Duration, result: Result<(), Error>) {
        match result {
            Ok(()) => self.latency_us.saturating_record(u64::try_from(took.as_micros()).unwrap_or(u64::MAX)),
            Err(error) => {
                self.errors += 1;
                self.first_error.get_or_insert(error);
            }
        }
    }
}

/// Runs `plan`. Failed operations are counted, not retried.
///
/// # Errors
/// If the cluster does not answer the first request of each connection.
pub(crate) async fn measure(
    plan: &Plan,
    config: &ClientConfig,
    options: &Options,
    reads: Consistency,
) -> Result<Measured, Error> {
    let new_client = |_| options.builder(config.clone()).build();
    let connections: Vec<Client> = (0..plan.connections).map(new_client).collect::<Result<_, _>>()?;
    connect(&connections).await?;
    let latency_us = latencies();
    let tally = Arc::new(Mutex::new(Tally { latency_us, errors: 0, first_error: None }));

    let start = Instant::now();
    let mut running = JoinSet::new();
    for (place, client) in (0..plan.clients).zip(connections.iter().cycle()) {
        let share = share_of(plan.operations, plan.clients, place);
        running.spawn(one_client(client.clone(), plan.clone(), reads, place, share, Arc::clone(&tally)));
    }
    while running.join_next().await.is_some() {}
    let elapsed = start.elapsed();

    let tally = tally.lock().unwrap_or_else(PoisonError::into_inner);
    Ok(measured(&tally, elapsed))
}

/// Connects before the measurement starts, and fails early if no node is reachable.
async fn connect(clients: &[Client]) -> Result<(), Error> {
    /// Few enough for a node's queue of handshakes.
    const AT_ONCE: usize = 16;
    // The first goes alone, as its login gets the token for the others.
    let (first, others) = clients.split_at(clients.len().min(1));
    for group in std::iter::once(first).chain(others.chunks(AT_ONCE)) {
        let read = |client: Client| async move { client.get(PREFIX, Consistency::Linearizable).await.map(drop) };
        let reads: JoinSet<_> = group.iter().cloned().map(read).collect();
        reads.join_all().await.into_iter().collect::<Result<(), _>>()?;
    }
    Ok(())
}

/// Latencies in µs with three significant digits, up to the longest timeout, a day.
fn latencies() -> Histogram<u64> {
    Histogram::new_with_bounds(1, 86_400_000_000, 3).expect("the bounds and the precision are valid")
}

/// The share of `operations` of the client at `place`.
fn share_of(operations: u64, clients: usize, place: usize) -> u64 {
    let clients = u64::try_from(clients).unwrap_or(u64::MAX).max(1);
    let extra = u64::try_from(place).is_ok_and(|place| place < operations % clients);
    operations / clients + u64::from(extra)
}

async fn one_client(
    client: Client,
    plan: Plan,
    reads: Consistency,
    place: usize,
    operations: u64,
    tally: Arc<Mutex<Tally>>,
) {
    // Each run uses the same sequence of keys.
    let mut random = Pcg64Mcg::seed_from_u64(place as u64);
    let value = Bytes::from(vec![b'v'; plan.value_bytes]);
    for _ in 0..operations {
        let key = key(&plan, random.next_u64());
        let is_set = plan.mix.is_set(random.next_u64());
        let start = Instant::now();
        let result = if is_set {
            client.set(key, value.clone()).await.map(drop)
        } else {
            client.get(key, reads).await.map(drop)
        };
        tally.lock().unwrap_or_else(PoisonError::into_inner).count(start.elapsed(), result);
    }
}

/// Returns a key of the planned size, such as `bench/0000001234`.
fn key(plan: &Plan, random: u64) -> Bytes {
    let digits = plan.key_bytes.saturating_sub(PREFIX.len());
    let different = u32::try_from(digits).ok().and_then(|digits| 10_u64.checked_pow(digits)).unwrap_or(u64::MAX);
    let number = random % MAX_KEYS.min(plan.operations).min(different).max(1);
    Bytes::from(format!("{PREFIX}{number:0digits$}"))
}

fn measured(tally: &Tally, elapsed: Duration) -> Measured {
    let latency = &tally.latency_us;
    #[expect(clippy::cast_precision_loss, reason = "a rate needs no more than 52 bits")]
    let per_second = latency.len() as f64 / elapsed.as_secs_f64().max(1e-9);
    Measured {
        ops_per_s: (per_second * 10.0).round() / 10.0,
        p50_us: latency.value_at_quantile(0.5),
        p90_us: latency.value_at_quantile(0.9),
        p99_us: latency.value_at_quantile(0.99),
        p999_us: latency.value_at_quantile(0.999),
        max_us: latency.max(),
        errors: tally.errors,
        first_error: tally.first_error.as_ref().map(ToString::to_string),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(key_bytes: usize, operations: u64) -> Plan {
        Plan { clients: 3, connections: 1, operations, key_bytes, value_bytes: 1, mix: Mix::default() }
    }

    #[test]
    fn a_mix_is_parsed_and_followed() {
        assert_eq!(Mix::parse(b"set=10,get=90"), Ok(Mix { set: 10, get: 90 }));
        assert_eq!(Mix::parse(b"get=1"), Ok(Mix { set: 0, get: 1 }));
        for wrong in ["", "set", "set=", "set=-1", "put=1", "set=0,get=0", "set=1,"] {
            assert!(Mix::parse(wrong.as_bytes()).is_err(), "{wrong}");
        }
        let mix = Mix { set: 10, get: 90 };
        assert_eq!((0..1_000).filter(|number| mix.is_set(*number)).count(), 100);
    }

    #[test]
    fn keys_have_the_planned_size() {
        for size in [7, 8, 16, 4_096] {
            for random in [0, 9, 10, u64::MAX] {
                assert_eq!(key(&plan(size, 1_000_000), random).len(), size);
            }
        }
        assert_eq!(&key(&plan(16, 10), 1_234)[..], b"bench/0000000004");
    }

    #[test]
    fn every_operation_has_one_client() {
        assert_eq!((0..3).map(|place| share_of(10, 3, place)).collect::<Vec<_>>(), [4, 3, 3]);
        assert_eq!((0..3).map(|place| share_of(2, 3, place)).sum::<u64>(), 2);
    }

    #[test]
    fn failures_are_counted_apart_from_latencies() {
        let mut tally = Tally { latency_us: latencies(), errors: 0, first_error: None };
        for millis in [1, 2, 3, 4] {
            tally.count(Duration::from_millis(millis), Ok(()));
        }
        let error = kv_client::ClientBuilder::from(ClientConfig::default()).build().unwrap_err();
        tally.count(Duration::from_secs(9), Err(error.clone()));
        let measured = measured(&tally, Duration::from_secs(2));
        assert_eq!((measured.ops_per_s, measured.errors), (2.0, 1));
        assert!(measured.max_us < 5_000 && measured.p50_us >= 1_990, "{measured:?}");
        assert_eq!(measured.first_error, Some(error.to_string()));
    }
}
