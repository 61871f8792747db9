//! Ends the connections of clients whose host has vanished, and with them their watches, locks, subscriptions and slots.
//!
//! The kernel has one limit for a host that answers nothing and for a program that reads nothing. That limit must be long, so this
//! distinguishes them. It needs nothing from a client's program, and sends it nothing: gRPC limits pings, and Redis has none.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use raft_net::Socket;
use raft_net::internal::WeakSocket;
use tokio::task::coop::consume_budget;
use tokio::time::sleep;
use tracing::info;

/// An idle connection is probed after this time.
const PROBE_AFTER: Duration = Duration::from_secs(5);
/// It leaves time for ten probes, so that neither losses nor a short outage end a connection.
pub(crate) const MAX_SILENCE: Duration = Duration::from_secs(15);
/// Each look costs a system call for each connection.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// The connections of clients. Those that have ended stay until the next check.
#[derive(Default)]
pub(super) struct Watched(Mutex<Vec<WeakSocket>>);

impl Watched {
    /// The current runtime checks them, until the result is dropped.
    pub(super) fn start() -> Arc<Self> {
        let watched = Arc::<Self>::default();
        tokio::spawn(keep_checking(Arc::downgrade(&watched)));
        watched
    }

    pub(super) fn add(&self, socket: &Socket) -> io::Result<()> {
        socket.allow_slow_reader()?;
        socket.probe_after(PROBE_AFTER)?;
        self.sockets().push(socket.downgrade());
        Ok(())
    }

    fn sockets(&self) -> MutexGuard<'_, Vec<WeakSocket>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends the silent ones, and returns their addresses.
    async fn end_silent(&self, silence_of: impl Fn(&Socket) -> Option<Duration>) -> Vec<Option<SocketAddr>> {
        let all = std::mem::take(&mut *self.sockets());
        let mut ended = Vec::new();
        for weak in all {
            consume_budget().await;
            let Some(socket) = weak.upgrade() else { continue };
            if silence_of(&socket).is_some_and(|silence| silence >= MAX_SILENCE) {
                ended.push(socket.peer_address());
                socket.abort();
            } else {
                self.sockets().push(weak);
            }
        }
        ended
    }
}

async fn keep_checking(watched: Weak<Watched>) {
    loop {
        sleep(CHECK_INTERVAL).await;
        let Some(watched) = watched.upgrade() else { return };
        let ended = watched.end_silent(Socket::unanswered_for).await;
        if let Some(first) = ended.iter().flatten().next() {
            let seconds = MAX_SILENCE.as_secs();
            info!(count = ended.len(), %first, "closed connections of clients: their host has answered nothing for {seconds} s");
        }
    }
}

#[cfg(test)]
mod tests {
    use raft_net::Stream;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::{TcpListener, TcpStream};

    use super::*;

    async fn connect(watched: &Watched) -> (TcpStream, Stream) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let served = Stream::tcp(listener.accept().await.unwrap().0).unwrap();
        watched.add(served.socket()).unwrap();
        (client, served)
    }

    #[tokio::test]
    async fn only_the_connection_of_a_silent_host_ends() {
        let watched = Watched::default();
        let (vanished, mut of_vanished) = connect(&watched).await;
        let (mut distant, mut of_distant) = connect(&watched).await;
        let address = vanished.local_addr().ok();
        let silence_of =
            |socket: &Socket| Some(if socket.peer_address() == address { MAX_SILENCE } else { PROBE_AFTER });
        assert_eq!(watched.end_silent(silence_of).await, [address]);
        assert!(of_vanished.read_u8().await.is_err());
        distant.write_u8(7).await.unwrap();
        assert_eq!(of_distant.read_u8().await.unwrap(), 7);
    }

    #[tokio::test]
    async fn a_connection_that_has_ended_is_not_kept() {
        let watched = Watched::default();
        let (mut client, served) = connect(&watched).await;
        drop(served);
        assert!(client.read_u8().await.is_err());
        assert_eq!(watched.end_silent(Socket::unanswered_for).await, []);
        assert!(watched.sockets().is_empty());
    }
}
