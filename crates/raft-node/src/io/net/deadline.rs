//! The time limit of a handshake.

use std::io;
use std::time::Duration;

use raft_net::Stream;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// When the handshake of an accepted connection has taken too long.
#[derive(Clone, Debug)]
pub struct Deadline {
    limit: Duration,
    /// `None` while the connection may idle.
    at: watch::Sender<Option<Instant>>,
}

impl Deadline {
    pub(super) fn after(limit: Duration) -> Self {
        Self { limit, at: watch::Sender::new(Some(Instant::now() + limit)) }
    }

    /// Waits for input however long that takes, and then restarts the time limit. Pools open connections long before
    /// their first request. The connection may still be closed to make room for newer handshakes.
    ///
    /// # Errors
    /// If the connection ends.
    pub async fn wait_for_input(&self, stream: &mut Stream) -> io::Result<()> {
        self.at.send_replace(None);
        stream.peek(1).await?;

        self.at.send_replace(Some(Instant::now() + self.limit));
        Ok(())
    }

    pub(super) fn time_left(&self) -> Duration {
        self.at.borrow().map_or(self.limit, |at| at.saturating_duration_since(Instant::now()))
    }

    pub(super) async fn passed(&self) {
        let mut changes = self.at.subscribe();
        loop {
            let at = *changes.borrow_and_update();
            tokio::select! {
                biased;
                _ = changes.changed() => {}
                () = sleep_until(at.unwrap_or_else(Instant::now)), if at.is_some() => return,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use raft_net::Socket;
    use tokio::io::AsyncWriteExt;
    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_time_begins_with_the_first_byte() {
        let (near, mut far) = tokio::io::duplex(1);
        let mut stream = Stream::new(near, Socket::default());
        let deadline = Deadline::after(Duration::from_secs(5));
        let began = Instant::now();

        let client = async {
            sleep(Duration::from_secs(60)).await;
            far.write_all(b"x").await.unwrap();
        };
        let passed = async {
            deadline.passed().await;
            began.elapsed()
        };
        let (waited, (), passed_after) = tokio::join!(biased; deadline.wait_for_input(&mut stream), client, passed);

        waited.unwrap();
        assert_eq!(passed_after, Duration::from_secs(65));
    }
}
