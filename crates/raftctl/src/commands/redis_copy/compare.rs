//! Compares the selected database of both sides: types, deadlines, lengths and all contents, and keys that only one has.

use bytes::Bytes;

use super::endpoint::Endpoint;
use super::error::{CopyError, Findings};
use super::head::{Head, Kind, groups};
use super::link::{Request, Scan, integer, is_gone, string};
use super::pages::Pages;
use super::piece::Piece;
use super::source::Source;
use super::tally::SharedTally;

/// A difference, unless the key has expired meanwhile.
struct Suspect {
    key: Bytes,
    deadline_ms: Option<i64>,
    finding: &'static str,
}

impl Suspect {
    fn of(head: &Head, finding: &'static str) -> Self {
        Self { key: head.key.clone(), deadline_ms: head.deadline_ms, finding }
    }
}

pub(super) async fn compare(
    source: &mut Source<'_>,
    target: &mut Endpoint<'_>,
    tally: &SharedTally,
    differences: &mut Findings,
) -> Result<(), CopyError> {
    let mut scan = Scan::new();
    while let Some(keys) = source.server.scan(&mut scan).await? {
        let (heads, mut suspects) = (source.describe(&keys, differences).await?, Vec::new());
        for group in groups(same_heads(source, target, heads, &mut suspects).await?) {
            compare_contents(source, target, &group, &mut suspects).await?;
        }
        confirm(source, target, suspects, differences).await?;
        tally.change(|tally| tally.keys += keys.len() as u64);
    }
    let mut scan = Scan::new();
    while let Some(keys) = target.scan(&mut scan).await? {
        let suspects = surplus(source, target, keys).await?;
        confirm(source, target, suspects, differences).await?;
    }
    Ok(())
}

/// Returns the heads that are the same in the target.
async fn same_heads(
    source: &Source<'_>,
    target: &mut Endpoint<'_>,
    heads: Vec<Head>,
    suspects: &mut Vec<Suspect>,
) -> Result<Vec<Head>, CopyError> {
    let ask = |Head { key, kind, .. }: &Head| {
        [Request::on("TYPE", key), Request::on("PEXPIRETIME", key), kind.length_request(key)]
    };
    let requests: Vec<_> = heads.iter().flat_map(ask).collect();
    let replies = target.send(&requests).await?;
    for (request, reply) in requests.iter().zip(&replies).filter(|(_, reply)| !is_gone(reply)) {
        request.checked(target.side(), reply.clone())?;
    }
    let mut same = Vec::new();
    for (head, [name, deadline_ms, length]) in heads.into_iter().zip(replies.as_chunks().0) {
        let kind = Kind::named(&string(name).ok_or(CopyError::Unexpected(target.side()))?);
        let deadline_ms = integer(deadline_ms).filter(|deadline_ms| *deadline_ms >= 0);
        if kind.is_none() {
            suspects.push(Suspect::of(&head, "is only in the source"));
        } else if kind != Some(head.kind) {
            suspects.push(Suspect::of(&head, "has another type"));
        } else if !source.is_same_deadline(head.deadline_ms, deadline_ms) {
            suspects.push(Suspect::of(&head, "has another deadline"));
        } else if integer(length).map(i64::unsigned_abs) != Some(head.length) {
            suspects.push(Suspect::of(&head, "has another length"));
        } else {
            same.push(head);
        }
    }
    Ok(same)
}

/// The lengths are equal, so a hash or a set is equal if the target has each of its elements.
async fn compare_contents(
    source: &mut Source<'_>,
    target: &mut Endpoint<'_>,
    group: &[Head],
    suspects: &mut Vec<Suspect>,
) -> Result<(), CopyError> {
    let mut unfinished: Vec<_> = group.iter().map(Pages::new).collect();
    while !unfinished.is_empty() {
        let pieces = source.read(&mut unfinished).await?;
        let mut requests = Vec::new();
        let mut expected = Vec::new();
        for (key, (page, piece)) in unfinished.iter().zip(pieces) {
            let (request, reply) = piece.lookup(&key.head.key).unzip();
            requests.push(request.unwrap_or_else(|| page.request.clone()));
            expected.push((page, piece, reply));
        }
        let replies = target.send(&requests).await?;
        for ((key, (page, piece, right_reply)), reply) in unfinished.iter_mut().zip(expected).zip(replies) {
            let is_same = match right_reply {
                Some(right_reply) => reply == right_reply,
                None => piece != Piece::Gone && page.read(target.side(), reply)? == piece,
            };
            if !is_same {
                suspects.push(Suspect::of(key.head, "has other contents"));
                key.abandon();
            }
        }
        unfinished.retain(|key| !key.is_done());
    }
    Ok(())
}

/// Returns the keys of the target that the source lacks.
async fn surplus(
    source: &mut Source<'_>,
    target: &mut Endpoint<'_>,
    keys: Vec<Bytes>,
) -> Result<Vec<Suspect>, CopyError> {
    let replies = source.server.send(&keys.iter().map(|key| Request::on("EXISTS", key)).collect::<Vec<_>>()).await?;
    let mut lacking = Vec::new();
    for (key, reply) in keys.into_iter().zip(replies) {
        if integer(&Request::on("EXISTS", &key).checked(source.server.side(), reply)?) != Some(1) {
            lacking.push(key);
        }
    }
    let replies = target.send(&lacking.iter().map(|key| Request::on("PEXPIRETIME", key)).collect::<Vec<_>>()).await?;
    let suspect = |(key, deadline_ms): (Bytes, Option<i64>)| {
        let suspect = Suspect { key, deadline_ms: deadline_ms.filter(|at| *at >= 0), finding: "is only in the copy" };
        (deadline_ms != Some(-2)).then_some(suspect)
    };
    Ok(lacking.into_iter().zip(replies.iter().map(integer)).filter_map(suspect).collect())
}

/// Adds the suspects whose deadline has not come by either clock.
async fn confirm(
    source: &mut Source<'_>,
    target: &mut Endpoint<'_>,
    suspects: Vec<Suspect>,
    differences: &mut Findings,
) -> Result<(), CopyError> {
    if suspects.is_empty() {
        return Ok(());
    }
    let now_ms = source.server.time_ms().await?.max(target.time_ms().await?);
    for Suspect { key, deadline_ms, finding } in suspects {
        let is_due = |at_ms| at_ms <= now_ms || source.is_same_deadline(Some(at_ms), Some(now_ms));
        if !deadline_ms.is_some_and(is_due) {
            differences.add(source.server.database(), &key, finding);
        }
    }
    Ok(())
}
