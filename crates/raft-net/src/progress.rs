//! Detects whether data sent on a connection still makes progress.
//!
//! The kernel accepts megabytes at once, and may take many seconds to send them over a slow network. Only its count of
//! acknowledged bytes shows whether they arrive.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedWriteHalf;
use tokio::time::{Instant, timeout};

use crate::platform;

/// Writes all of `bytes`. A slow network or reader may take any time, as long as there is progress within each `limit`.
///
/// # Errors
/// [`io::ErrorKind::TimedOut`] without progress; else that of the connection.
pub async fn write_out(writer: &mut OwnedWriteHalf, bytes: &[u8], limit: Duration) -> io::Result<()> {
    write_while_taken(writer, bytes, limit, |writer| acknowledged_bytes(writer.as_ref())).await
}

pub(crate) async fn write_while_taken<W: AsyncWrite + Unpin>(
    writer: &mut W,
    mut bytes: &[u8],
    limit: Duration,
    acknowledged_bytes: impl Fn(&W) -> Option<u64>,
) -> io::Result<()> {
    let (mut taken_at, mut acknowledged) = (Instant::now(), None);
    loop {
        match timeout(limit / 8, write_some(writer, &mut bytes)).await {
            Ok(Ok(())) if bytes.is_empty() => return Ok(()),
            Ok(Ok(())) => taken_at = Instant::now(),
            Ok(Err(error)) => return Err(error),
            // The send buffer is full. It accepts more only once a large part of it has left.
            Err(_) => {
                let now = acknowledged_bytes(writer);
                if acknowledged.replace(now).is_some_and(|before| before != now) {
                    taken_at = Instant::now();
                } else if taken_at.elapsed() >= limit {
                    let reason = format!("the other side has read nothing for {} s", limit.as_secs());
                    return Err(io::Error::new(io::ErrorKind::TimedOut, reason));
                }
            }
        }
    }
}

/// Writes the first of `bytes`, and flushes after the last.
async fn write_some(writer: &mut (impl AsyncWrite + Unpin), bytes: &mut &[u8]) -> io::Result<()> {
    if !bytes.is_empty() && writer.write_buf(bytes).await? == 0 {
        return Err(io::ErrorKind::WriteZero.into());
    }
    if bytes.is_empty() { writer.flush().await } else { Ok(()) }
}

/// Returns how many bytes the other side has acknowledged since the connection was opened, if the system reports it.
#[must_use]
pub fn acknowledged_bytes(stream: &TcpStream) -> Option<u64> {
    platform::acknowledged_bytes(stream)
}

/// Returns for how long the other side's host has acknowledged nothing, if there is unacknowledged data.
#[must_use]
pub fn unacknowledged_for(stream: &TcpStream) -> Option<Duration> {
    platform::unacknowledged_for(stream)
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;

    use super::*;

    const MIB: usize = 1 << 20;
    const LIMIT: Duration = Duration::from_secs(10);

    /// The limit applies to the time without progress: 8 MiB at 128 KiB a second take 64 seconds.
    #[tokio::test(start_paused = true)]
    async fn a_slow_write_succeeds_while_it_makes_progress() {
        let (mut near, mut far) = tokio::io::duplex(MIB);
        let slow_reader = async {
            let mut second = tokio::time::interval(Duration::from_secs(1));
            let mut piece = vec![0; MIB / 8];
            for _ in 0..64 {
                second.tick().await;
                far.read_exact(&mut piece).await.unwrap();
            }
        };
        let bytes = vec![0; 8 * MIB];
        let (written, ()) = tokio::join!(write_while_taken(&mut near, &bytes, LIMIT, |_| None), slow_reader);
        written.unwrap();
    }

    /// Acknowledged bytes are progress, even if the kernel accepts no more for longer than the limit.
    #[tokio::test(start_paused = true)]
    async fn a_write_without_progress_times_out() {
        let (mut near, _far) = tokio::io::duplex(MIB);
        let begun = Instant::now();
        let acknowledges_for_a_minute = |_: &_| Some(begun.elapsed().as_secs().min(60));
        let bytes = vec![0; 2 * MIB];
        let error = write_while_taken(&mut near, &bytes, LIMIT, acknowledges_for_a_minute).await.unwrap_err();
        assert_eq!(error.to_string(), "the other side has read nothing for 10 s");
        assert!((70..72).contains(&begun.elapsed().as_secs()), "{:?}", begun.elapsed());
    }
}
