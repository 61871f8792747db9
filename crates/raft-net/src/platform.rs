//! What only Linux has, and its portable form.

pub(crate) use self::system::*;

/// What the kernel knows of a connection that has unacknowledged data.
#[cfg(feature = "peer")]
#[derive(Clone, Copy, Debug)]
pub(crate) struct InFlight {
    /// When it was asked.
    pub(crate) at: std::time::Instant,
    /// How many bytes were acknowledged since the connection was opened.
    pub(crate) acknowledged_bytes: u64,
    /// The longest round trip that it expects.
    pub(crate) round_trip: std::time::Duration,
}

/// Whether the next read would find the connection closed. Unread data hides the end.
fn is_at_end(stream: &tokio::net::TcpStream) -> bool {
    match socket2::SockRef::from(stream).peek(&mut [std::mem::MaybeUninit::uninit()]) {
        Ok(unread_bytes) => unread_bytes == 0,
        Err(error) => error.kind() != std::io::ErrorKind::WouldBlock,
    }
}

#[cfg(all(target_os = "linux", not(feature = "portable")))]
mod system {
    use std::fs::File;
    use std::io;
    use std::os::fd::AsRawFd;
    use std::path::{Path, PathBuf};
    use std::time::Duration;

    use socket2::{SockAddr, SockRef};
    use tokio::net::TcpStream;

    /// Makes the kernel close the connection if sent data stays unacknowledged for so long.
    pub(crate) fn limit_unacknowledged(stream: &TcpStream, limit: Duration) -> io::Result<()> {
        match SockRef::from(stream).set_tcp_user_timeout(Some(limit)) {
            // An emulator may lack the option. Keepalives and the limit for writes then find a dead connection.
            Err(error) if error.raw_os_error() == Some(libc::ENOPROTOOPT) => Ok(()),
            result => result,
        }
    }

    pub(crate) fn acknowledged_bytes(stream: &TcpStream) -> Option<u64> {
        counters(stream).map(|info| info.tcpi_bytes_acked)
    }

    pub(crate) fn unacknowledged_for(stream: &TcpStream) -> Option<Duration> {
        let info = counters(stream).filter(|info| info.tcpi_unacked > 0)?;
        Some(Duration::from_millis(info.tcpi_last_ack_recv.into()))
    }

    #[cfg(feature = "peer")]
    pub(crate) fn in_flight(stream: &TcpStream) -> Option<super::InFlight> {
        let info = counters(stream).filter(|info| info.tcpi_unacked > 0)?;
        // As in the retransmission timeout of RFC 6298.
        let round_trip = Duration::from_micros(u64::from(info.tcpi_rtt) + 4 * u64::from(info.tcpi_rttvar));
        Some(super::InFlight { at: std::time::Instant::now(), acknowledged_bytes: info.tcpi_bytes_acked, round_trip })
    }

    pub(crate) fn received_bytes(stream: &TcpStream) -> Option<u64> {
        counters(stream).map(|info| info.tcpi_bytes_received)
    }

    /// How long ago the last data has arrived.
    pub(crate) fn input_age(stream: &TcpStream) -> Option<Duration> {
        counters(stream).map(|info| Duration::from_millis(info.tcpi_last_data_recv.into()))
    }

    pub(crate) fn shortest_round_trip(stream: &TcpStream) -> Option<Duration> {
        shortest_round_trip_in(&tcp_info(stream)?)
    }

    fn shortest_round_trip_in(info: &libc::tcp_info) -> Option<Duration> {
        // The field is zero where the system lacks it, and the highest number before the first measurement.
        let is_measured = !matches!(info.tcpi_min_rtt, 0 | u32::MAX);
        is_measured.then(|| Duration::from_micros(info.tcpi_min_rtt.into()))
    }

    pub(crate) fn unanswered_for(stream: &TcpStream) -> Option<Duration> {
        let info = counters(stream)?;
        let heard_ms_ago = info.tcpi_last_ack_recv.min(info.tcpi_last_data_recv);
        let owes_acknowledgement = info.tcpi_unacked > 0 && info.tcpi_last_data_sent <= heard_ms_ago;
        // A closed window is probed at long intervals, and the latest probe may still be in flight.
        let has_ignored_probe = info.tcpi_probes >= 2;
        (owes_acknowledgement || has_ignored_probe).then(|| Duration::from_millis(heard_ms_ago.into()))
    }

    /// Whether the other side has closed its half or is gone.
    pub(crate) fn has_peer_closed(stream: &TcpStream) -> bool {
        const TCP_ESTABLISHED: u8 = 1;
        match tcp_info(stream).map(|info| info.tcpi_state) {
            // No state has the number zero.
            None | Some(0) => super::is_at_end(stream),
            Some(state) => state != TCP_ESTABLISHED,
        }
    }

    fn counters(stream: &TcpStream) -> Option<libc::tcp_info> {
        tcp_info(stream).filter(has_counters)
    }

    /// gVisor and QEMU's user mode answer without an error, and leave the counters zero. A count of bytes may really be zero, but
    /// every connection has had the segments of its handshake. Their counts lie behind those of the bytes.
    const fn has_counters(info: &libc::tcp_info) -> bool {
        info.tcpi_segs_in != 0 || info.tcpi_segs_out != 0
    }

    /// The fields beyond a short answer are zero.
    #[expect(unsafe_code, reason = "no safe wrapper reads TCP_INFO, and nothing else says what is acknowledged")]
    fn tcp_info(stream: &TcpStream) -> Option<libc::tcp_info> {
        let mut info = std::mem::MaybeUninit::<libc::tcp_info>::zeroed();
        let mut length = libc::socklen_t::try_from(size_of::<libc::tcp_info>()).ok()?;
        let socket = std::os::fd::AsRawFd::as_raw_fd(stream);
        // SAFETY: the kernel writes at most `length` bytes, which is the size of `info`, and the socket is open as long as
        // the stream exists.
        let status = unsafe {
            libc::getsockopt(socket, libc::IPPROTO_TCP, libc::TCP_INFO, info.as_mut_ptr().cast(), &raw mut length)
        };
        // SAFETY: the structure consists of numbers, for which zeros are valid.
        let info = unsafe { info.assume_init() };
        (status == 0).then_some(info)
    }

    /// The address of a socket has at most 107 bytes. A longer path is reached through its directory, while that is open.
    pub(crate) fn shorten(path: &Path) -> io::Result<(Option<File>, PathBuf)> {
        let (Err(_), Some(directory), Some(name)) = (SockAddr::unix(path), path.parent(), path.file_name()) else {
            return Ok((None, path.to_owned()));
        };
        let directory = File::open(directory)?;
        let short = Path::new("/proc/self/fd").join(directory.as_raw_fd().to_string()).join(name);
        Ok((Some(directory), short))
    }

    #[cfg(test)]
    mod tests {
        use tokio::net::TcpListener;

        use super::*;

        #[tokio::test]
        async fn a_count_of_zero_differs_from_an_absent_one() {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let dialed = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
            let (accepted, _) = listener.accept().await.unwrap();
            // The system that runs this test may lack the counters itself. The SYN counts as a byte.
            let mut info = tcp_info(&dialed).unwrap();
            assert_eq!(acknowledged_bytes(&accepted), (info.tcpi_bytes_acked > 0).then_some(0));

            info.tcpi_segs_in = 0;
            info.tcpi_segs_out = 0;
            assert!(!has_counters(&info));

            for (reported, expected) in [(0, None), (u32::MAX, None), (7, Some(Duration::from_micros(7)))] {
                info.tcpi_min_rtt = reported;
                assert_eq!(shortest_round_trip_in(&info), expected);
            }
        }
    }
}

#[cfg(any(not(target_os = "linux"), feature = "portable"))]
mod system {
    //! Without the kernel's counters, keepalives and the limit for writes find a dead connection, only later.

    use std::fs::File;
    use std::io;
    use std::path::{Path, PathBuf};
    use std::time::Duration;

    use tokio::net::TcpStream;

    pub(crate) fn limit_unacknowledged(_: &TcpStream, _: Duration) -> io::Result<()> {
        Ok(())
    }

    pub(crate) fn acknowledged_bytes(_: &TcpStream) -> Option<u64> {
        None
    }

    pub(crate) fn unacknowledged_for(_: &TcpStream) -> Option<Duration> {
        None
    }

    #[cfg(feature = "peer")]
    pub(crate) fn in_flight(_: &TcpStream) -> Option<super::InFlight> {
        None
    }

    pub(crate) fn received_bytes(_: &TcpStream) -> Option<u64> {
        None
    }

    pub(crate) fn input_age(_: &TcpStream) -> Option<Duration> {
        None
    }

    pub(crate) fn shortest_round_trip(_: &TcpStream) -> Option<Duration> {
        None
    }

    pub(crate) fn unanswered_for(_: &TcpStream) -> Option<Duration> {
        None
    }

    pub(crate) fn has_peer_closed(stream: &TcpStream) -> bool {
        super::is_at_end(stream)
    }

    pub(crate) fn shorten(path: &Path) -> io::Result<(Option<File>, PathBuf)> {
        Ok((None, path.to_owned()))
    }
}
