//! `Maintenance.Snapshot`: a native backup of this node, converted as it is sent.

use std::io::{self, BufWriter, Write};
use std::time::Duration;

use bytes::Bytes;
use etcd_api::{Code, Empty, SnapshotResponse, Status};
use kv_client::Consistency;
use raft_net::internal::Workers;
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::Call;
use crate::snapshot::Export;
use crate::translate::errors;
use crate::transport::{RequestStream, Sink};

/// The size of a response, as in etcd.
const PIECE_BYTES: usize = 32 << 10;
/// A client that reads nothing for this long gives way to the next one.
const STALL_LIMIT: Duration = Duration::from_secs(60);

pub(crate) async fn save(call: Call, mut requests: RequestStream, mut sink: Sink) -> Result<(), Status> {
    requests.only::<Empty>().await?;
    // As in etcd, a node that has lost its leader saves what it has.
    let consistency = if call.view.is_cut_off() { Consistency::Local } else { Consistency::Linearizable };
    let client = call.own_client()?;
    // Each takes as much disk space as the data.
    let _alone = call.node.exporting.lock().await;
    let mut backup = client.backup(consistency).await.map_err(|error| call.failure(error))?;
    let directory = call.node.settings.spool.clone();
    let thread = &call.node.export_thread;
    let mut export = run_on(thread, move || tempfile::tempfile_in(&directory).map(Export::new)).await?;
    while let Some(piece) = backup.next().await.map_err(|error| call.failure(error))? {
        export = run_on(thread, move || export.push(&piece.data).map(|()| export)).await?;
    }
    let (sender, mut pieces) = mpsc::channel(4);
    let open = |remaining_bytes| BufWriter::with_capacity(PIECE_BYTES, Pieces { sender, remaining_bytes });
    let send = async {
        while let Some(piece) = pieces.recv().await {
            timeout(STALL_LIMIT, sink.send(&piece)).await.unwrap_or(Err(errors::TIMEOUT))?;
        }
        Ok(())
    };
    let (checksum, ()) = tokio::try_join!(run_on(thread, move || export.finish(open)), send)?;
    sink.send(&SnapshotResponse { blob: checksum.into(), ..SnapshotResponse::default() }).await
}

async fn run_on<T: Send + 'static>(
    thread: &Workers,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, Status> {
    let failed = |error| {
        let message =
            format!("cannot write the snapshot: {error}; the data directory needs room for a copy of the data");
        Status::new(Code::Internal, message)
    };
    let not_run = |error| Status::new(Code::Unavailable, format!("cannot write the snapshot: {error}"));
    thread.run(work).await.map_err(not_run)?.map_err(failed)
}

/// Turns what a thread writes into responses.
struct Pieces {
    sender: mpsc::Sender<SnapshotResponse>,
    remaining_bytes: u64,
}

impl Write for Pieces {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let piece = bytes.chunks(PIECE_BYTES).next().unwrap_or_default();
        self.remaining_bytes = self.remaining_bytes.saturating_sub(piece.len() as u64);
        let (remaining_bytes, blob) = (self.remaining_bytes, Bytes::copy_from_slice(piece));
        let sent = self.sender.blocking_send(SnapshotResponse { header: None, remaining_bytes, blob });
        sent.map(|()| piece.len()).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
