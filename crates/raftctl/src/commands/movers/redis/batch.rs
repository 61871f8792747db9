//! Reads the source a batch ahead of the pass that uses it, so that both servers work at the same time.

use std::sync::Arc;

use tokio::sync::mpsc;

use super::pages::{Page, Pages};
use super::source::Source;
use crate::commands::movers::redis_client::error::{CopyError, Findings};
use crate::commands::movers::redis_client::head::{Head, Kind, groups};
use crate::commands::movers::redis_client::link::Scan;
use crate::commands::movers::redis_client::piece::Piece;

/// A batch takes further pages until it has this size.
const BATCH_BYTES: u64 = 1 << 20;
/// What a string takes in memory beside its bytes. Empty ones must fill a batch too.
const STRING_BYTES: u64 = 32;

/// Pages of a group of keys. Those of each key are in order.
pub(super) struct Batch {
    pub(super) group: Arc<[Head]>,
    pub(super) begins_group: bool,
    pub(super) reads: Vec<Read>,
}

pub(super) struct Read {
    /// The place of its key in the group.
    pub(super) index: usize,
    pub(super) page: Page,
    pub(super) piece: Piece,
    pub(super) ends_key: bool,
}

impl Batch {
    pub(super) fn head_of(&self, read: &Read) -> &Head {
        self.group.get(read.index).expect("a read belongs to its group")
    }
}

/// What to read of the selected database.
pub(super) enum Selection {
    Everything,
    /// The heads of all keys, and the pages of all but strings. One string of each group shows that the user may read those.
    Collections,
    Groups(Vec<Arc<[Head]>>),
}

pub(super) type Batches = mpsc::Receiver<Batch>;

/// Runs `pass`, which takes all batches or fails. Keys that the cluster cannot hold are added to `unfit`, and are in no batch.
pub(super) async fn read_ahead<T, Pass: Future<Output = Result<T, CopyError>>>(
    source: &mut Source<'_>,
    selection: Selection,
    unfit: &mut Findings,
    pass: impl FnOnce(Batches) -> Pass,
) -> Result<T, CopyError> {
    let (batches, receiver) = mpsc::channel(1);
    let reader = Reader { source, batches, reads_strings: !matches!(selection, Selection::Collections) };
    let ((), result) = tokio::try_join!(reader.read(selection, unfit), pass(receiver))?;
    Ok(result)
}

struct Reader<'a, 'b> {
    source: &'a mut Source<'b>,
    batches: mpsc::Sender<Batch>,
    reads_strings: bool,
}

impl Reader<'_, '_> {
    async fn read(mut self, selection: Selection, unfit: &mut Findings) -> Result<(), CopyError> {
        if let Selection::Groups(groups) = selection {
            for group in groups {
                self.read_group(group).await?;
            }
            return Ok(());
        }
        let mut scan = Scan::new();
        while let Some(keys) = self.source.server.scan(&mut scan).await? {
            for group in groups(self.source.describe(&keys, unfit).await?) {
                self.read_group(group.into()).await?;
            }
        }
        Ok(())
    }

    async fn read_group(&mut self, group: Arc<[Head]>) -> Result<(), CopyError> {
        let mut unfinished = Vec::from_iter(group.iter().map(Pages::new).enumerate());
        let sample = group.iter().position(|head| head.kind == Kind::String);
        unfinished.retain(|(index, key)| self.reads_strings || key.head.kind != Kind::String || sample == Some(*index));
        let mut begins_group = true;
        while begins_group || !unfinished.is_empty() {
            // The room is taken first, so that at most two batches are in memory.
            let room = self.batches.reserve().await.expect("a pass that fails ends its reader");
            let mut reads = Vec::new();
            let mut size_bytes = 0;
            while size_bytes < BATCH_BYTES && !unfinished.is_empty() {
                let round = read_pages(self.source, &mut unfinished).await?;
                size_bytes += round.iter().map(|read| memory_bytes(&read.piece)).sum::<u64>();
                reads.extend(round);
            }
            room.send(Batch { group: Arc::clone(&group), begins_group, reads });
            begins_group = false;
        }
        Ok(())
    }
}

/// Reads the next page of each key in one pipeline, and removes the keys that are done.
async fn read_pages(source: &mut Source<'_>, keys: &mut Vec<(usize, Pages<'_>)>) -> Result<Vec<Read>, CopyError> {
    let pages = Vec::from_iter(keys.iter_mut().filter_map(|(_, key)| key.next()));
    let requests = Vec::from_iter(pages.iter().map(|page| page.request.clone()));
    let replies = source.server.send(&requests).await?;
    let mut reads = Vec::with_capacity(pages.len());
    for (((index, key), page), reply) in keys.iter_mut().zip(pages).zip(replies) {
        let piece = key.advance(source.server.side(), &page, reply)?;
        reads.push(Read { index: *index, page, piece, ends_key: key.is_done() });
    }
    keys.retain(|(_, key)| !key.is_done());
    Ok(reads)
}

fn memory_bytes(piece: &Piece) -> u64 {
    // Each becomes two commands.
    let pending_strings = if let Piece::Pending { entries, .. } = piece { 4 * entries.len() } else { 0 };
    let sizes_bytes = piece.sizes_bytes();
    let strings = 1 + sizes_bytes.len() + pending_strings;
    sizes_bytes.iter().sum::<u64>() + strings as u64 * STRING_BYTES
}
