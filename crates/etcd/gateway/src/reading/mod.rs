//! Reads of any size.
//!
//! A short read is collected, and its response is sent whole. Of a long one the gateway never has more than a page. gRPC needs the
//! length of a message first, so it takes two passes at the same pinned revision: one that measures the keys without their
//! values, and one that sends them as fast as the client reads.
//!
//! | module | decides |
//! |---|---|
//! | this one | whether a read is short, and what a long one measures and sends |
//! | `pass` | the keys of one pass, filtered, sorted and limited |
//! | `round` | which keys of a sorted read are in memory |
//! | `long` | where the long reads go in the encoded response |
//! | `remainders` | the count of a page, from that of the page before |

pub(crate) mod long;
mod pass;
pub(crate) mod remainders;
mod round;

use std::sync::Arc;

use bytes::Bytes;
use etcd_api::{RangeResponse, Status};
use kv_client::internal::Pages;
use kv_client::{Error, Keys};
use kv_store::protocol::{Direction, LISTED_BYTES, ListedItem, Wanted};

use self::pass::Pass;
use crate::memory::{Account, Charge};
use crate::translate::range::Selection;
use crate::translate::results::WantedRead;
use crate::translate::{errors, item_bytes, key_value};
use crate::transport::Sink;
use crate::transport::pieces::{self, Elements};

/// How many bytes of keys one response collects. Reads beyond that are long ones.
const COLLECTED_BYTES: usize = 768 << 10;

/// Why a read has failed.
pub(crate) enum Failure {
    Native(Error),
    Own(Status),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Native(error)
    }
}

impl From<Status> for Failure {
    fn from(status: Status) -> Self {
        Self::Own(status)
    }
}

/// A read that was measured, and whose keys are still to be sent.
pub(crate) struct LongRead {
    /// Its first pass, which keeps its revision pinned.
    measured: Pages,
    keys: Keys,
    selection: Selection,
    /// The size of its keys in protobuf, as elements of a field.
    size_bytes: usize,
    /// The last key that the first pass has seen.
    pub(crate) last_key: Option<Bytes>,
}

/// The result of a read, which lacks its keys if it is a long one.
pub(crate) type Found = (RangeResponse, Option<Box<LongRead>>);

/// Does the only read of a response. `pages` lists what the selection [wants](Selection::wanted).
pub(crate) async fn read_one(
    pages: &mut Pages,
    keys: &Keys,
    selection: &Selection,
    account: &Arc<Account>,
) -> Result<Found, Failure> {
    let _turn = account.turn_to_read(pages.consistency()).await;
    let pages = std::slice::from_mut(pages);
    Pages::begin(pages).await?;
    let mut room_bytes = COLLECTED_BYTES;
    read(pages, keys, selection, &mut room_bytes, account).await
}

/// Does the reads of a transaction. Each of `pages` belongs to the read at its place.
pub(crate) async fn read_all(
    mut pages: &mut [Pages],
    reads: &[&WantedRead],
    account: &Arc<Account>,
) -> Result<Vec<Found>, Failure> {
    let consistency = pages.first().ok_or(errors::FOREIGN_RESULTS)?.consistency();
    let _turn = account.turn_to_read(consistency).await;
    Pages::begin(pages).await?;
    let mut room_bytes = COLLECTED_BYTES;
    let mut all = Vec::with_capacity(reads.len());
    for wanted in reads {
        all.push(read(pages, &wanted.keys, &wanted.selection, &mut room_bytes, account).await?);
        pages.split_off_first_mut();
    }
    Ok(all)
}

/// Does the first of the reads that are left: collects its keys if there is room, and else measures them.
async fn read(
    pages: &mut [Pages],
    keys: &Keys,
    selection: &Selection,
    room_bytes: &mut usize,
    account: &Arc<Account>,
) -> Result<Found, Failure> {
    // A size needs no order, and a short read is sorted here.
    let unsorted = selection.unsorted();
    let needs_sorting = unsorted.is_some();
    let mut pass = Pass::new(pages, keys, unsorted.unwrap_or_else(|| selection.clone()), account.charge());

    let mut collected = Vec::new();
    let mut collected_bytes = 0;
    let mut charge = account.charge();
    let mut is_short = true;
    while is_short && let Some(batch) = pass.next().await? {
        let batch_bytes = batch.iter().map(|listed| item_bytes(&listed.item)).sum();
        charge.add(batch_bytes)?;
        collected_bytes += batch_bytes;
        is_short = collected_bytes <= *room_bytes && batch.iter().all(ListedItem::is_whole);
        if collected.is_empty() {
            collected = batch;
        } else {
            collected.extend(batch);
        }
    }

    if is_short && needs_sorting {
        collected.sort_by_cached_key(|listed| selection.rank(&listed.item));
    }
    selection.strip(&mut collected);
    if is_short {
        *room_bytes -= collected_bytes;
        // `collect` would reuse the vector, and then copy it to shrink it.
        let mut kvs = Vec::with_capacity(collected.len());
        kvs.extend(collected.into_iter().map(|listed| key_value(listed.item)));
        return Ok((RangeResponse { kvs, ..pass.summary() }, None));
    }

    drop(charge);
    let (size_bytes, last_key) = Box::pin(measure_all(&mut pass, collected, selection)).await?;
    let summary = pass.summary();
    let measured = pages.first().ok_or(errors::FOREIGN_RESULTS)?.again([], selection.wanted());
    let long = LongRead { measured, keys: keys.clone(), selection: selection.clone(), size_bytes, last_key };
    Ok((summary, Some(Box::new(long))))
}

/// Ends a pass that has returned `collected` so far. Returns the size of all its keys in protobuf, and the last key.
async fn measure_all(
    pass: &mut Pass<'_>,
    collected: Vec<ListedItem>,
    selection: &Selection,
) -> Result<(usize, Option<Bytes>), Failure> {
    // A copy, because the key would keep its whole page in memory.
    let last_of = |batch: &[ListedItem]| batch.last().map(|listed| Bytes::copy_from_slice(&listed.item.key));
    pass.measure_the_rest();
    let mut size_bytes = measured(&collected);
    let mut last_key = last_of(&collected);
    drop(collected);

    while let Some(mut batch) = pass.next().await? {
        selection.strip(&mut batch);
        size_bytes += measured(&batch);
        last_key = last_of(&batch).or(last_key);
    }
    Ok((size_bytes, last_key))
}

/// The size of `batch` in protobuf with whole values.
fn measured(batch: &[ListedItem]) -> usize {
    let size_bytes = |ListedItem { item, value_bytes }: &ListedItem| {
        let head = key_value(kv_client::KeyValue { value: Default::default(), key: item.key.clone(), ..*item });
        pieces::element_bytes(pieces::item_bytes(&head, *value_bytes as usize))
    };
    batch.iter().map(size_bytes).sum()
}

impl LongRead {
    /// The second pass: writes its keys to `out`, and sends that whenever it has grown.
    async fn send(
        self,
        elements: &mut Elements,
        out: &mut Vec<u8>,
        sink: &mut Sink,
        charge: Charge,
    ) -> Result<(), Failure> {
        let mut pages = [self.measured.again([self.keys.clone()], Wanted { count: false, ..self.selection.wanted() })];
        let (mut pass, mut size_bytes) =
            (Pass::new(&mut pages, &self.keys, self.selection.clone(), charge).uncounted(), 0);
        while let Some(batch) = pass.next().await? {
            size_bytes += measured(&batch);
            for listed in batch {
                if listed.is_whole() {
                    elements.push(&key_value(listed.item), out);
                } else {
                    self.send_in_parts(listed, elements, out, sink).await?;
                }
            }
            sink.send_if_long(out).await?;
        }
        // A message with another length than was announced would be misread.
        if size_bytes == self.size_bytes { Ok(()) } else { Err(errors::FOREIGN_RESULTS.into()) }
    }

    /// Writes a key of whose value only the first part is here.
    async fn send_in_parts(
        &self,
        ListedItem { item, value_bytes }: ListedItem,
        elements: &mut Elements,
        out: &mut Vec<u8>,
        sink: &mut Sink,
    ) -> Result<(), Failure> {
        let (encoding, mut head) = (sink.encoding(), key_value(item));
        let mut part = std::mem::take(&mut head.value);
        elements.announce(pieces::item_bytes(&head, value_bytes as usize), out);
        encoding.begin_item(&head, value_bytes as usize, out);
        for start in (LISTED_BYTES..value_bytes).step_by(LISTED_BYTES as usize) {
            encoding.write_value(&std::mem::take(&mut part), out);
            sink.send_if_long(out).await?;
            let value_part = start..start + LISTED_BYTES;
            let wanted = Wanted { limit: 1, count: false, direction: Direction::Ascending, value_part };
            let page = self.measured.again([Keys::Key(head.key.clone())], wanted).next().await?;
            part = page.and_then(|mut page| page.pop()).ok_or(errors::FOREIGN_RESULTS)?.item.value;
        }
        encoding.write_value(&part, out);
        encoding.end_item(out);
        Ok(())
    }
}
