//! Copies the selected database. A group of keys whose writes a failover has interrupted is copied again, from its start.

use std::sync::Arc;

use super::batch::{Batch, Batches, Selection, read_ahead};
use super::source::Source;
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::error::{CopyError, Findings};
use crate::commands::movers::redis_client::head::{Head, Kind};
use crate::commands::movers::redis_client::link::Request;
use crate::commands::movers::redis_client::piece::chunked;
use crate::commands::movers::redis_client::tally::SharedTally;

pub(super) async fn copy(
    source: &mut Source<'_>,
    target: &mut Endpoint<'_>,
    tally: &SharedTally,
) -> Result<(), CopyError> {
    let mut unfit = Findings::default();
    let mut selection = Selection::Everything;
    // The target limits the attempts.
    for attempt in 1.. {
        let interrupted =
            read_ahead(source, selection, &mut unfit, |batches| write(batches, target, attempt, tally)).await?;
        if interrupted.is_empty() {
            break;
        }
        selection = Selection::Groups(interrupted);
    }
    if unfit.is_empty() { Ok(()) } else { Err(CopyError::Unfit(unfit)) }
}

/// Returns the groups that were interrupted.
async fn write(
    mut batches: Batches,
    target: &mut Endpoint<'_>,
    attempt: u32,
    tally: &SharedTally,
) -> Result<Vec<Arc<[Head]>>, CopyError> {
    let mut interrupted = Vec::new();
    let mut before_group = tally.read();
    while let Some(batch) = batches.recv().await {
        if batch.begins_group {
            before_group = tally.read();
        } else if interrupted.last().is_some_and(|last| Arc::ptr_eq(last, &batch.group)) {
            continue;
        }
        if target.write(&writes(&batch), attempt).await? {
            count(&batch, tally);
        } else {
            tally.change(|tally| tally.keys = before_group.keys);
            tally.change(|tally| tally.size_bytes = before_group.size_bytes);
            interrupted.push(batch.group);
        }
    }
    Ok(interrupted)
}

fn writes(batch: &Batch) -> Vec<Request> {
    // An earlier attempt may have left a part, and a scan may return a key twice.
    let to_empty = batch.group.iter().filter(|head| batch.begins_group && head.kind != Kind::String);
    let mut writes = chunked(&Request::new("DEL"), to_empty.map(|head| [&head.key]));
    for read in &batch.reads {
        let head = batch.head_of(read);
        writes.extend(read.piece.writes(&head.key));
        // It comes last, or the key could expire and be created again by its next page.
        if let Some(deadline_ms) = head.deadline_ms.filter(|_| read.ends_key) {
            writes.push(Request::on("PEXPIREAT", &head.key).text(deadline_ms));
        }
    }
    writes
}

fn count(batch: &Batch, tally: &SharedTally) {
    tally.change(|tally| {
        for read in &batch.reads {
            tally.size_bytes += read.piece.sizes_bytes().iter().sum::<u64>();
            if read.ends_key {
                tally.keys += 1;
                tally.size_bytes += batch.head_of(read).key.len() as u64;
            }
        }
    });
}
