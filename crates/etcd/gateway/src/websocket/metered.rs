//! Counts the memory of a message that the WebSocket library is still collecting.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::memory::Charge;

/// A stream that fails once its connection has no room for what is read from it.
pub(super) struct Metered<S> {
    stream: S,
    /// What was read since the last message.
    read_bytes: usize,
    /// The most that ever was. It stays charged, since the library keeps its buffer.
    charged_bytes: usize,
    charge: Charge,
}

impl<S> Metered<S> {
    pub(super) const fn new(stream: S, charge: Charge) -> Self {
        Self { stream, read_bytes: 0, charged_bytes: 0, charge }
    }

    pub(super) const fn end_message(&mut self) {
        self.read_bytes = 0;
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Metered<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        self.read_bytes += buffer.filled().len() - before;
        let growth = self.read_bytes.saturating_sub(self.charged_bytes);
        self.charged_bytes += growth;
        Poll::Ready(if growth == 0 { Ok(()) } else { self.charge.add(growth).map_err(io::Error::other) })
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Metered<S> {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::io::AsyncReadExt;

    use super::*;
    use crate::memory::{Account, Pool};

    #[tokio::test]
    async fn the_largest_message_counts_until_the_socket_is_closed() {
        let node = Arc::new(Pool::default());
        let mut stream = Metered::new(tokio::io::repeat(0), Account::new(&node).charge());
        // The first 4 KiB take no room.
        for (message_bytes, charged_bytes) in [(4_196, 100), (4_126, 100), (4_246, 150)] {
            stream.read_exact(&mut vec![0; message_bytes]).await.unwrap();
            stream.end_message();
            assert_eq!(node.held_bytes(), charged_bytes);
        }
        drop(stream);
        assert_eq!(node.held_bytes(), 0);
    }
}
