//! Gathers pages, and writes them as objects in the order of the log.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::coverage::SharedCoverage;
use super::outage::Outage;
use crate::archive::name::{LogName, Name, Writer};
use crate::archive::objects::{DatedPage, FULL_OBJECT_BYTES, Timeline, encode, random};
use crate::error::ToolError;

/// While the storage fails, so much of the log waits here. After that, it waits on the disks of the nodes.
const MAX_BUFFERED_BYTES: usize = 256 << 20;
const MAX_BUFFERED_PAGES: usize = 1 << 16;

/// The encoded entries after `after`, up to `last`. There may be none, to show where the log begins after a gap.
struct Pages {
    after: u64,
    last: u64,
    content: Vec<u8>,
    received_at: Instant,
    _room: OwnedSemaphorePermit,
}

/// The poller's end. The uploader ends when it is dropped.
pub(super) struct Buffer {
    pages: SyncSender<Pages>,
    room: Arc<Semaphore>,
    runtime: Handle,
}

impl Buffer {
    /// Waits while the buffer is full.
    pub(super) fn push(&self, dated: &DatedPage) -> Result<(), ToolError> {
        // The copy has no spare capacity, which could be as large as the page.
        let content = encode(dated).as_slice().to_vec();
        let room = Arc::clone(&self.room).acquire_many_owned(content.len().try_into().map_err(ToolError::failed)?);
        let room = self.runtime.block_on(room).map_err(ToolError::failed)?;
        let pages = Pages {
            after: dated.page.previous.index,
            last: dated.page.last().index,
            content,
            received_at: Instant::now(),
            _room: room,
        };
        self.pages.send(pages).map_err(|_| ToolError::failed("the thread that writes the log has ended"))
    }
}

pub(super) struct Uploader {
    timeline: Timeline,
    coverage: Arc<SharedCoverage>,
    writer: Writer,
    interval: Duration,
    pages: Receiver<Pages>,
    /// What follows a gap, and begins the next object.
    held: Option<Pages>,
}

impl Uploader {
    pub(super) fn new(
        timeline: Timeline,
        coverage: Arc<SharedCoverage>,
        writer: Writer,
        interval: Duration,
    ) -> (Buffer, Self) {
        let (sender, pages) = sync_channel(MAX_BUFFERED_PAGES);
        let buffer = Buffer {
            pages: sender,
            room: Arc::new(Semaphore::new(MAX_BUFFERED_BYTES)),
            runtime: timeline.archive.runtime.clone(),
        };
        (buffer, Self { timeline, coverage, writer, interval, pages, held: None })
    }

    pub(super) fn run(mut self) -> Result<(), ToolError> {
        while let Some(Pages { after, last, content, .. }) = self.gather() {
            if last > after {
                let name = Name::Log(LogName { first: after + 1, last, random: self.writer.random_part(random()?) });
                Outage::of("storing the log", Duration::from_secs(2)).outlast(|| self.timeline.write(name, &content));
            }
            self.coverage.update(|coverage| coverage.add_log(after, last, content.len() as u64));
        }
        Ok(())
    }

    /// Returns the content of the next object. After an outage, that has far more than one interval.
    fn gather(&mut self) -> Option<Pages> {
        let mut object = self.held.take().or_else(|| self.pages.recv().ok())?;
        // The base after a gap should not wait.
        let has_entries = object.last > object.after;
        while has_entries
            && object.content.len() < FULL_OBJECT_BYTES
            && let Ok(next) = self.pages.recv_timeout(self.interval.saturating_sub(object.received_at.elapsed()))
        {
            if next.after != object.last {
                self.held = Some(next);
                break;
            }
            object.last = next.last;
            object.content.extend(next.content);
        }
        Some(object)
    }
}
