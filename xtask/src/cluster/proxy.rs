//! A proxy for one directed link, which a node dials instead of its peer, so that the link can be cut and delayed.
//!
//! Its tasks share the supervisor's thread. So when [`Proxy::set`] returns after a cut, not one more byte passes.
//!
//! - A **cut** is silent, like packet loss. The kernel drops the packets for the proxy's sockets without acknowledging them. Open
//!   connections stay open, new ones get no response, and neither side notices when the other one ends.
//! - A **healed** link is open for new connections. Those that were cut stay silent, as behind a firewall that has lost their state. The
//!   servers must notice that and dial again. No stream continues after a gap.
//! - A **delay** holds back what the dialling server sends, and the end of its stream. Reading continues meanwhile, as on a long cable.
//! - A **drop** removes a single message of the dialling server ([`super::sieve`]), and the connection continues.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::Result;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, watch};
use tokio::time::{Instant, timeout, timeout_at};

use super::accept::{accept, listen};
use super::sieve::{Sieve, Trap};
use crate::platform::{CAN_DROP_PACKETS, drop_packets, pass_packets};

/// How much is read at once.
const CHUNK_BYTES: usize = 64 * 1024;
/// A connection holds back at most this much, so it carries this much per delay: 100 MB/s at 40 ms.
const WINDOW_BYTES: usize = 4 << 20;
/// Bounds the memory for tiny chunks.
const WINDOW_CHUNKS: usize = 1 << 16;
/// A server has two connections to a peer; the others are for those that are ending.
const MAX_CONNECTIONS: usize = 16;
/// On one machine the kernel responds at once, unless the peer is paused and its backlog full.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// The state of a link. The default is a healthy one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Condition {
    pub(crate) is_cut: bool,
    pub(crate) delay_ms: u32,
}

/// A proxy, which runs as long as the runtime.
pub(crate) struct Proxy {
    /// The address to dial.
    pub(crate) address: SocketAddr,
    listener: TcpListener,
    condition: watch::Sender<Condition>,
    /// Changes at each cut, so that a connection also notices one that was healed at once.
    cuts: watch::Sender<()>,
    trap: Mutex<Trap>,
}

/// The result of one read. The last chunk is empty, and delays the end of the stream.
struct Chunk {
    read_at: Instant,
    bytes: Vec<u8>,
    _room: OwnedSemaphorePermit,
}

impl Proxy {
    /// Opens a proxy to `target`, on a port of its own.
    pub(crate) async fn open(target: SocketAddr) -> Result<Arc<Self>> {
        let listener = listen().await?;
        let proxy = Arc::new(Self {
            address: listener.local_addr()?,
            listener,
            condition: watch::Sender::default(),
            cuts: watch::Sender::default(),
            trap: Mutex::default(),
        });
        tokio::spawn(Arc::clone(&proxy).accept_all(target));
        Ok(proxy)
    }

    pub(crate) fn condition(&self) -> Condition {
        *self.condition.borrow()
    }

    /// The message that the link is to lose, or has lost.
    pub(crate) fn trap(&self) -> MutexGuard<'_, Trap> {
        self.trap.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the link's condition. A changed delay also applies to what is waiting.
    pub(crate) fn set(&self, condition: Condition) -> Result<()> {
        let was_cut = self.condition.send_replace(condition).is_cut;
        if condition.is_cut && !was_cut {
            self.cuts.send_replace(());
            drop_packets(&self.listener)?;
        } else if was_cut && !condition.is_cut {
            pass_packets(&self.listener)?;
        }
        Ok(())
    }

    async fn accept_all(self: Arc<Self>, target: SocketAddr) {
        let slots = Arc::new(Semaphore::new(MAX_CONNECTIONS));
        while let Ok(slot) = Arc::clone(&slots).acquire_owned().await {
            let near = accept(&self.listener).await;
            tokio::spawn(Arc::clone(&self).serve(near, target, slot));
        }
    }

    /// An error closes the connection, and the server dials again.
    async fn serve(self: Arc<Self>, mut near: TcpStream, target: SocketAddr, slot: OwnedSemaphorePermit) -> Result<()> {
        if self.condition().is_cut {
            return self.wait_until_healed().await;
        }
        let mut cuts = self.cuts.subscribe();
        let mut far = timeout(CONNECT_TIMEOUT, TcpStream::connect(target)).await??;
        near.set_nodelay(true)?;
        far.set_nodelay(true)?;
        tokio::select! {
            biased;
            _ = cuts.changed() => drop(slot),
            () = self.forward(&mut near, &mut far) => return Ok(()),
        }

        if !CAN_DROP_PACKETS {
            // The servers cannot notice such a cut, so its connections are closed to make them dial again.
            return self.wait_until_healed().await;
        }
        drop_packets(&near)?;
        drop_packets(&far)?;
        // Closing the sockets would notify both sides, so they are kept until the next cut.
        Ok(cuts.changed().await?)
    }

    async fn wait_until_healed(&self) -> Result<()> {
        self.condition.subscribe().wait_for(|condition| !condition.is_cut).await?;
        Ok(())
    }

    /// When one side closes, the other is closed too, because a link is never half open.
    async fn forward(&self, near: &mut TcpStream, far: &mut TcpStream) {
        let (from_near, mut to_near) = near.split();
        let (mut from_far, to_far) = far.split();
        let (chunks, delayed) = mpsc::channel(WINDOW_CHUNKS);
        let has_far_ended = async {
            tokio::select! {
                _ = self.read_chunks(from_near, chunks) => false,
                _ = tokio::io::copy(&mut from_far, &mut to_near) => true,
            }
        };
        // After the end of the near side, its delayed chunks are still written.
        tokio::select! {
            biased;
            true = has_far_ended => {}
            _ = self.write_chunks(delayed, to_far) => {}
        }
    }

    async fn read_chunks(&self, mut from: impl AsyncRead + Unpin, chunks: mpsc::Sender<Chunk>) -> Result<()> {
        let window = Arc::new(Semaphore::new(WINDOW_BYTES));
        let mut sieve = Sieve::new();
        let mut buffer = vec![0; CHUNK_BYTES];
        loop {
            let count = from.read(&mut buffer).await.unwrap_or(0);
            let read_at = Instant::now();
            let bytes = sieve.sift(buffer.split_at(count).0, &mut self.trap(), read_at.into_std());

            // Without a delay, a slow receiver slows the sender at once.
            let room_bytes = if self.condition().delay_ms == 0 { WINDOW_BYTES } else { count };
            let room = Arc::clone(&window).acquire_many_owned(room_bytes.try_into()?).await?;
            chunks.send(Chunk { read_at, bytes, _room: room }).await?;
            if count == 0 {
                return Ok(());
            }
        }
    }

    async fn write_chunks(&self, mut chunks: mpsc::Receiver<Chunk>, mut to: impl AsyncWrite + Unpin) -> Result<()> {
        let mut changes = self.condition.subscribe();
        while let Some(chunk) = chunks.recv().await {
            let due = || chunk.read_at + Duration::from_millis(self.condition().delay_ms.into());
            while Instant::now() < due() {
                let _ = timeout_at(due(), changes.changed()).await;
            }
            to.write_all(&chunk.bytes).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
