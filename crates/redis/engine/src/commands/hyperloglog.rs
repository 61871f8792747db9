//! The commands of HyperLogLog. To all others, a counter is a string.

use bytes::Bytes;
use redis_resp::Reply;

use crate::args::Args;
use crate::command::{ALL, FIRST, GROW, READ, SOURCES, data, server};
use crate::db::{Class, Db};
use crate::error::Result;
use crate::server::{Command, Server};
use crate::types::hyperloglog::{Counter, MAX_SPARSE_BYTES, Union};

pub(super) const COMMANDS: &[Command] = &[
    server("pfadd", -2, GROW, FIRST, pfadd),
    data("pfcount", -2, READ, ALL, pfcount),
    server("pfmerge", -2, GROW | SOURCES, ALL, pfmerge),
];

pub(super) const SPARSE_SETTING: &str = "hll-sparse-max-bytes";

fn max_sparse_bytes(server: &Server) -> usize {
    server.tunings.get(SPARSE_SETTING).map_or(MAX_SPARSE_BYTES, |tuned| *tuned as usize)
}

fn find(db: &mut Db, key: &Bytes) -> Result<Option<Counter>> {
    db.string(key)?.map(|string| Counter::parse(&string.read_all())).transpose()
}

fn store_changed(db: &mut Db, key: &Bytes, mut counter: Counter) -> Result<()> {
    counter.outdate_estimate();
    db.change_string(key, &counter.to_bytes())?;
    db.notify(Class::String, "pfadd", key);
    Ok(())
}

fn pfadd(server: &mut Server, args: &mut Args<'_>) -> Result {
    let max_sparse_bytes = max_sparse_bytes(server);
    let db = &mut server.db;
    let key = args.bytes()?;
    let found = find(db, key)?;
    let mut has_changed = found.is_none();
    let mut counter = found.unwrap_or_default();
    for element in args.rest() {
        if !db.time_limit.allows(counter.steps_per_element()) {
            break;
        }
        match counter.add(element, max_sparse_bytes) {
            Ok(is_new) => has_changed |= is_new,
            // Redis keeps what it has added to a corrupt counter, so the error is returned as a reply, which is not rolled back.
            Err(error) if has_changed => {
                counter.outdate_estimate();
                db.unwatched(|db| db.change_string(key, &counter.to_bytes()))?;
                return Ok(error.into());
            }
            Err(error) => return Err(error),
        }
    }
    if has_changed {
        store_changed(db, key, counter)?;
    }
    Ok(has_changed.into())
}

fn pfcount(db: &mut Db, args: &mut Args<'_>) -> Result {
    let estimate = match args.rest() {
        [key] => estimate_of(db, key)?,
        keys => union_of(db, keys)?.estimate(),
    };
    Ok(estimate.cast_signed().into())
}

/// Stores the estimate in the counter, as Redis does. That must not make a read fail.
fn estimate_of(db: &mut Db, key: &Bytes) -> Result<u64> {
    let Some(mut counter) = find(db, key)? else { return Ok(0) };
    if let Some(stored) = counter.stored_estimate() {
        return Ok(stored);
    }
    let estimate = counter.estimate()?;
    if db.may_write(key) && !db.is_disk_full {
        // The hit is counted already.
        db.is_reading = false;
        counter.store_estimate(estimate);
        db.change_string(key, &counter.to_bytes())?;
    }
    Ok(estimate)
}

fn union_of(db: &mut Db, keys: &[Bytes]) -> Result<Union> {
    let mut union = Union::new();
    for key in keys {
        if !db.time_limit.allows(Union::STEPS_PER_PART) {
            break;
        }
        if let Some(counter) = find(db, key)? {
            union.add(&counter)?;
        }
    }
    Ok(union)
}

fn pfmerge(server: &mut Server, args: &mut Args<'_>) -> Result {
    let max_sparse_bytes = max_sparse_bytes(server);
    let db = &mut server.db;
    let destination = args.clone().bytes()?;
    let union = db.reading(|db| union_of(db, args.rest()))?;
    let mut counter = find(db, destination)?.unwrap_or_default();
    counter.add_union(&union, max_sparse_bytes)?;
    store_changed(db, destination, counter).map(|()| Reply::OK)
}
