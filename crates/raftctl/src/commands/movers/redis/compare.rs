//! Compares the selected database of both sides: types, deadlines, lengths and all contents, and keys that only one has.

use std::collections::BTreeSet;

use bytes::Bytes;
use redis_resp::Reply;

use super::batch::{Batch, Batches, Selection, read_ahead};
use super::pages::Pages;
use super::source::Source;
use crate::commands::movers::redis_client::endpoint::Endpoint;
use crate::commands::movers::redis_client::error::{CopyError, Findings};
use crate::commands::movers::redis_client::fields::{Field, longest_difference, lookups};
use crate::commands::movers::redis_client::head::{Head, Kind, length_request};
use crate::commands::movers::redis_client::link::{Request, Scan, integer, is_gone};
use crate::commands::movers::redis_client::piece::{Piece, chunked};
use crate::commands::movers::redis_client::tally::SharedTally;

/// What PEXPIRETIME says of a key that does not exist.
const NO_KEY: i64 = -2;

pub(super) async fn compare(
    source: &mut Source<'_>,
    target: &mut Endpoint<'_>,
    tally: &SharedTally,
    differences: &mut Findings,
) -> Result<(), CopyError> {
    // In this order, the time between the two readings can only add to the lead.
    let target_ms = target.time_ms().await?;
    let source_lead_ms = source.server.time_ms().await?.saturating_sub(target_ms).max(0);
    let mut comparison = Comparison {
        target,
        differences,
        database: source.server.database(),
        tolerance_ms: source.tolerance_ms(),
        source_lead_ms,
        suspects: Vec::new(),
        longer_hashes: Vec::new(),
    };
    let mut unfit = Findings::default();
    read_ahead(source, Selection::Everything, &mut unfit, |batches| comparison.look_up(batches, tally)).await?;
    if !unfit.is_empty() {
        return Err(CopyError::Unfit(unfit));
    }
    for hash in std::mem::take(&mut comparison.longer_hashes) {
        comparison.find_surplus_fields(&mut source.server, &hash, "has another length").await?;
    }
    comparison.find_surplus(source).await
}

/// A difference, unless the key has expired meanwhile.
struct Suspect {
    key: Bytes,
    deadline_ms: Option<i64>,
    finding: &'static str,
}

struct Comparison<'a, 'b> {
    target: &'a mut Endpoint<'b>,
    differences: &'a mut Findings,
    /// Its number in the source.
    database: u32,
    /// How far the deadlines of equal keys may differ.
    tolerance_ms: u64,
    /// How far the source's clock may be ahead of the target's.
    source_lead_ms: i64,
    suspects: Vec<Suspect>,
    /// Those that have more fields in the target, perhaps only because these have expired in the source first.
    longer_hashes: Vec<Head>,
}

impl Comparison<'_, '_> {
    /// Looks for the source's keys in the target.
    async fn look_up(&mut self, mut batches: Batches, tally: &SharedTally) -> Result<(), CopyError> {
        // The places in the present group of the keys that are known to differ.
        let mut differing = BTreeSet::new();
        while let Some(batch) = batches.recv().await {
            if batch.begins_group {
                differing = self.compare_heads(&batch.group).await?;
                tally.change(|tally| tally.keys += batch.group.len() as u64);
            }
            self.compare_contents(&batch, &mut differing).await?;
            self.compare_expiring_fields(&batch, &differing).await?;
            self.confirm_suspects().await?;
        }
        Ok(())
    }

    fn suspect(&mut self, head: &Head, finding: &'static str) {
        self.suspects.push(Suspect { key: head.key.clone(), deadline_ms: head.deadline_ms, finding });
    }

    async fn compare_heads(&mut self, group: &[Head]) -> Result<BTreeSet<usize>, CopyError> {
        let ask = |Head { key, kind, .. }: &Head| [Request::on("PEXPIRETIME", key), length_request(*kind, key)];
        let requests = Vec::from_iter(group.iter().flat_map(ask));
        let numbers = numbers(self.target, &requests).await?;
        let mut differing = BTreeSet::new();
        for (index, (head, [deadline_ms, length])) in group.iter().zip(numbers.as_chunks().0).enumerate() {
            let finding = match (*deadline_ms, length) {
                // Its fields show whether it should still exist.
                (Some(NO_KEY), _) if head.may_lose_fields => continue,
                (Some(NO_KEY), _) => "is only in the source",
                (_, None) => "has another type",
                (deadline_ms, _) if !self.is_same_deadline(head.deadline_ms, deadline(deadline_ms)) => {
                    "has another deadline"
                }
                (_, Some(length)) if head.may_lose_fields => {
                    if length.unsigned_abs() > head.length {
                        self.longer_hashes.push(head.clone());
                    }
                    continue;
                }
                (_, Some(length)) if length.unsigned_abs() != head.length => "has another length",
                _ => continue,
            };
            self.suspect(head, finding);
            differing.insert(index);
        }
        Ok(differing)
    }

    fn is_same_deadline(&self, here_ms: Option<i64>, there_ms: Option<i64>) -> bool {
        here_ms.zip(there_ms).map_or(here_ms == there_ms, |(here, there)| here.abs_diff(there) <= self.tolerance_ms)
    }

    /// The lengths are equal, so a hash or a set is equal if the target has each of its elements.
    async fn compare_contents(&mut self, batch: &Batch, differing: &mut BTreeSet<usize>) -> Result<(), CopyError> {
        let mut requests = Vec::new();
        let mut expected = Vec::new();
        for read in batch.reads.iter().filter(|read| !differing.contains(&read.index)) {
            if matches!(read.piece, Piece::ExpiringFields(_)) {
                continue;
            }
            let (request, right_reply) = read.piece.lookup(&batch.head_of(read).key).unzip();
            requests.push(request.unwrap_or_else(|| read.page.request.clone()));
            expected.push((read, right_reply));
        }
        let replies = self.target.send(&requests).await?;
        for ((read, right_reply), reply) in expected.into_iter().zip(replies) {
            let is_same = match right_reply {
                Some(right_reply) => reply == right_reply,
                None => read.piece != Piece::Gone && read.page.read(self.target.side(), reply)? == read.piece,
            };
            if !is_same && differing.insert(read.index) {
                self.suspect(batch.head_of(read), "has other contents");
            }
        }
        Ok(())
    }

    async fn compare_expiring_fields(&mut self, batch: &Batch, differing: &BTreeSet<usize>) -> Result<(), CopyError> {
        let reads = batch.reads.iter().filter(|read| !differing.contains(&read.index));
        let pages = Vec::from_iter(reads.filter_map(|read| Some((batch.head_of(read), expiring_fields(&read.piece)?))));
        self.suspects.extend(look_up_fields(self.target, &pages, "has other contents").await?);
        Ok(())
    }

    /// Looks for the fields of a hash of the target in the source.
    async fn find_surplus_fields(
        &mut self,
        source: &mut Endpoint<'_>,
        hash: &Head,
        finding: &'static str,
    ) -> Result<(), CopyError> {
        let mut pages = Pages::new(hash);
        while let Some(page) = pages.next() {
            let reply =
                self.target.send(std::slice::from_ref(&page.request)).await?.pop().expect("each request has a reply");
            let piece = pages.advance(self.target.side(), &page, reply)?;
            if let Some(fields) = expiring_fields(&piece) {
                self.suspects.extend(look_up_fields(source, &[(hash, fields)], finding).await?);
            } else if piece == Piece::Gone {
                // It is no hash, so the expiry of fields does not explain it.
                self.suspect(hash, finding);
            }
        }
        self.confirm_suspects().await
    }

    async fn suspect_surplus(
        &mut self,
        source: &mut Source<'_>,
        key: Bytes,
        deadline_ms: Option<i64>,
    ) -> Result<(), CopyError> {
        let finding = "is only in the copy";
        if source.may_lose_fields(&key).await? {
            let hash =
                Head { key, kind: Kind::Hash, deadline_ms, may_lose_fields: true, length: 1, memory_bytes: None };
            return self.find_surplus_fields(&mut source.server, &hash, finding).await;
        }

        self.suspects.push(Suspect { key, deadline_ms, finding });
        Ok(())
    }

    /// Looks for the target's keys in the source.
    async fn find_surplus(&mut self, source: &mut Source<'_>) -> Result<(), CopyError> {
        let mut scan = Scan::new();
        while let Some(keys) = self.target.scan(&mut scan).await? {
            let for_all = chunked(&Request::new("EXISTS"), keys.iter().map(|key| [key]));
            let found = numbers(&mut source.server, &for_all).await?.into_iter().flatten().fold(0, i64::saturating_add);
            if found == keys.len() as i64 {
                continue;
            }
            let for_each = |name| Vec::from_iter(keys.iter().map(|key| Request::on(name, key)));
            let in_source = numbers(&mut source.server, &for_each("EXISTS")).await?;
            let deadlines_ms = numbers(self.target, &for_each("PEXPIRETIME")).await?;
            for ((key, count), deadline_ms) in keys.into_iter().zip(in_source).zip(deadlines_ms) {
                if count != Some(1) && deadline_ms != Some(NO_KEY) {
                    self.suspect_surplus(source, key, deadline(deadline_ms)).await?;
                }
            }
            self.confirm_suspects().await?;
        }
        Ok(())
    }

    /// Those whose deadline has not come by either clock are differences.
    async fn confirm_suspects(&mut self) -> Result<(), CopyError> {
        if self.suspects.is_empty() {
            return Ok(());
        }
        // Each of the readings that the lead is based on was rounded down.
        let margin_ms = self.source_lead_ms.saturating_add_unsigned(self.tolerance_ms + 1);
        let now_ms = self.target.time_ms().await?.saturating_add(margin_ms);
        for Suspect { key, deadline_ms, finding } in self.suspects.drain(..) {
            if deadline_ms.is_none_or(|at_ms| at_ms > now_ms) {
                self.differences.add(self.database, &key, finding);
            }
        }
        Ok(())
    }
}

/// `None` also if all have expired while they were read.
fn expiring_fields(piece: &Piece) -> Option<&[Field]> {
    if let Piece::ExpiringFields(fields) = piece
        && !fields.is_empty()
    {
        Some(fields)
    } else {
        None
    }
}

/// Returns a suspect for each page of a hash that differs in `server`.
async fn look_up_fields(
    server: &mut Endpoint<'_>,
    pages: &[(&Head, &[Field])],
    finding: &'static str,
) -> Result<Vec<Suspect>, CopyError> {
    let requests = Vec::from_iter(pages.iter().flat_map(|(hash, fields)| lookups(&hash.key, fields)));
    let replies = server.send(&requests).await?;

    let suspects = pages.iter().zip(replies.as_chunks().0).filter_map(|((hash, fields), replies)| {
        let field = longest_difference(fields, replies)?;
        let deadline_ms = hash.deadline_ms.into_iter().chain(field.deadline_ms).min();
        Some(Suspect { key: hash.key.clone(), deadline_ms, finding })
    });
    Ok(suspects.collect())
}

/// The replies to requests for a number; `None` for a key of another type.
async fn numbers(server: &mut Endpoint<'_>, requests: &[Request]) -> Result<Vec<Option<i64>>, CopyError> {
    let side = server.side();
    let number = |(request, reply): (&Request, Reply)| {
        if is_gone(&reply) {
            return Ok(None);
        }
        integer(&request.checked(side, reply)?).map(Some).ok_or(CopyError::Unexpected(side))
    };
    requests.iter().zip(server.send(requests).await?).map(number).collect()
}

/// PEXPIRETIME has negative numbers for keys without one.
fn deadline(reply_ms: Option<i64>) -> Option<i64> {
    reply_ms.filter(|at_ms| *at_ms >= 0)
}
