//! `import redis`: copies a Redis whose writers are stopped with ordinary commands, and compares the result with it.
//!
//! | file | content |
//! |---|---|
//! | `plan` | the arguments |
//! | `link` | a connection that sends pipelines, and the forms of replies |
//! | `source`, `target` | the two sides; only the target is reconnected |
//! | `info`, `head` | what is known of a server, and of a key before it is read |
//! | `pages` | the reads of each type |
//! | `piece`, `stream` | what they return, and the commands that write it |
//! | `copy`, `compare` | the passes over a database |
//! | `tally`, `error` | progress, result and failures |

mod compare;
mod copy;
mod error;
mod head;
mod info;
mod link;
mod pages;
mod piece;
mod plan;
mod source;
mod stream;
mod tally;
mod target;

use std::collections::BTreeMap;

use self::error::{Findings, ImportError};
use self::link::Scan;
pub(super) use self::plan::{FLAGS, Plan};
use self::source::Source;
use self::tally::{Imported, Phase, SharedTally};
use self::target::Target;
use crate::error::CommandError;
use crate::flags::security;
use crate::output::Sink;
use crate::session::Session;
use crate::spec::{Command, Mode};

/// How many databases the cluster has.
const DATABASES: u32 = 16;
/// A difference of the clocks that moves deadlines noticeably.
const MAX_SKEW_MS: u64 = 2_000;

impl Command for Plan {
    type Report = Imported;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Imported, CommandError> {
        let tally = SharedTally::default();
        let result = async {
            // Before Ctrl-C is caught, as it may prompt for a password.
            let source = Source::connect(self, session.config().timeout).await?;
            tokio::select! {
                biased;
                () = tally::supervise(&tally) => Err(ImportError::Interrupted),
                done = import(self, source, session, &tally) => done,
            }
        };
        result.await.map_err(|error| error.into_command_error(tally.read().has_written))
    }

    fn mode(&self) -> Mode {
        Mode::Alone("`import` takes over Ctrl-C; run `raftctl import` on its own")
    }
}

async fn import(
    plan: &Plan,
    mut source: Source,
    session: &Session,
    tally: &SharedTally,
) -> Result<Imported, ImportError> {
    let before = source.info().await?;
    let filled = before.databases(plan.database)?;
    let total_keys = filled.values().sum();
    let mut target = Target::connect(session, tally).await?;
    // In this order: a failover in between would change the ID, but also close the connection to such a source.
    if target.info().await?.is_same_server(&source.info().await?) {
        return Err(ImportError::Usage("SOURCE is the cluster itself".to_owned()));
    }
    let databases = plan.database.map_or(0..DATABASES, |only| only..only + 1);
    if !plan.replaces && target.count(databases.clone()).await?.values().any(|keys| *keys > 0) {
        return Err(ImportError::NotEmpty);
    }
    if plan.replaces && filled.is_empty() {
        return Err(ImportError::Usage("the source has no keys, so --replace would only delete".to_owned()));
    }
    // It is no error, because the primary may be lost and the replica all that is left.
    if before.is_cut_off() {
        security::warn(["the source is a replica without a link to its primary, so it may lack writes".to_owned()]);
    }
    let skew_ms = source.time_ms().await?.abs_diff(target.time_ms().await?);
    if skew_ms > MAX_SKEW_MS {
        let seconds = skew_ms / 1_000;
        security::warn([format!("the clocks of source and cluster differ by {seconds} s, and so will times to live")]);
    }

    tally.begin(Phase::Checking, total_keys);
    check(&mut source, &filled, tally).await?;

    tally.begin(Phase::Copying, total_keys);
    if plan.replaces {
        target.flush(databases.clone()).await?;
    }
    for database in filled.keys() {
        source.select(*database).await?;
        target.select(*database).await?;
        copy::copy(&mut source, &mut target, tally).await?;
    }

    tally.begin(Phase::Comparing, total_keys);
    let mut differences = Findings::default();
    let mut compared = target.count(databases.clone()).await?;
    compared.retain(|_, keys| *keys > 0);
    compared.extend(source.info().await?.databases(plan.database)?);
    for database in compared.keys() {
        source.select(*database).await?;
        target.select(*database).await?;
        compare::compare(&mut source, &mut target, tally, &mut differences).await?;
    }
    if !differences.is_empty() {
        return Err(ImportError::Differs(differences));
    }
    // The comparison misses a write to a key that it has passed. The count of writes includes other databases.
    if plan.database.is_none() && source.info().await?.has_writes_since(&before) {
        return Err(ImportError::Written);
    }
    let mut keys = target.count(databases).await?;
    keys.retain(|_, keys| *keys > 0);
    let now = tally.read();
    Ok(Imported { keys, size_bytes: now.size_bytes, reconnects: now.reconnects })
}

/// Looks for keys that the cluster cannot hold, before anything is written.
async fn check(source: &mut Source, databases: &BTreeMap<u32, u64>, tally: &SharedTally) -> Result<(), ImportError> {
    let mut unfit = Findings::default();
    for database in databases.keys() {
        source.select(*database).await?;
        let mut scan = Scan::new();
        while let Some(keys) = source.scan(&mut scan).await? {
            source.describe(&keys, &mut unfit).await?;
            tally.change(|tally| tally.keys += keys.len() as u64);
        }
    }
    if unfit.is_empty() { Ok(()) } else { Err(ImportError::Unfit(unfit)) }
}
