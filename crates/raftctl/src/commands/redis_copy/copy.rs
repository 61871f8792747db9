//! Copies the selected database.

use super::endpoint::Endpoint;
use super::error::{CopyError, Findings};
use super::head::{Head, Kind, groups};
use super::link::{Request, Scan};
use super::pages::Pages;
use super::source::{Source, too_large};
use super::tally::SharedTally;

pub(super) async fn copy(
    source: &mut Source<'_>,
    target: &mut Endpoint<'_>,
    tally: &SharedTally,
) -> Result<(), CopyError> {
    let mut scan = Scan::new();
    while let Some(keys) = source.server.scan(&mut scan).await? {
        let mut unfit = Findings::default();
        let heads = source.describe(&keys, &mut unfit).await?;
        if !unfit.is_empty() {
            return Err(CopyError::Unfit(unfit));
        }
        for group in groups(heads) {
            let (before_bytes, mut attempt) = (tally.read().size_bytes, 1);
            while !copy_group(source, target, &group, attempt, tally).await? {
                tally.change(|tally| tally.size_bytes = before_bytes);
                attempt += 1;
            }
            tally.change(|tally| tally.keys += group.len() as u64);
        }
    }
    Ok(())
}

/// Copies keys from their start, whatever an earlier attempt has left. Returns `false` if a failover has interrupted it.
async fn copy_group(
    source: &mut Source<'_>,
    target: &mut Endpoint<'_>,
    group: &[Head],
    attempt: u32,
    tally: &SharedTally,
) -> Result<bool, CopyError> {
    let collections = group.iter().filter(|head| head.kind != Kind::String);
    let mut writes: Vec<_> = collections.map(|head| Request::on("DEL", &head.key)).collect();
    let mut size_bytes: u64 = group.iter().map(|head| head.key.len() as u64).sum();
    let mut unfinished: Vec<_> = group.iter().map(Pages::new).collect();
    while !unfinished.is_empty() {
        let pieces = source.read(&mut unfinished).await?;
        for (key, (_, piece)) in unfinished.iter().zip(pieces) {
            let head = key.head;
            let sizes_bytes = piece.sizes_bytes();
            if let Some(finding) = sizes_bytes.iter().copied().find_map(too_large) {
                let mut unfit = Findings::default();
                unfit.add(source.server.database(), &head.key, &finding);
                return Err(CopyError::Unfit(unfit));
            }
            size_bytes += sizes_bytes.iter().sum::<u64>();
            writes.extend(piece.writes(&head.key));
            // It comes last, or the key could expire and be created again by its next page.
            if let Some(deadline_ms) = head.deadline_ms.filter(|_| key.is_done()) {
                writes.push(Request::on("PEXPIREAT", &head.key).text(deadline_ms));
            }
        }
        if !target.write(&std::mem::take(&mut writes), attempt).await? {
            return Ok(false);
        }
        tally.change(|tally| tally.size_bytes += std::mem::take(&mut size_bytes));
        unfinished.retain(|key| !key.is_done());
    }
    Ok(true)
}
