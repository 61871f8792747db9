//! Splits the process's limit on open files among connections. Clients must never use up the files that the log needs:
//! a server that cannot create a segment stops.

use rustix::process::{Resource, getrlimit};
use tracing::warn;

use crate::io::logging::targets;

/// Files for everything except handshakes and clients: about a hundred for log, snapshots and links to peers, the rest
/// for links that peers open.
const OWN_FILES: usize = 384;
/// The maximum number of handshakes at each of the two addresses. It equals the backlog of a listening socket, so that
/// a burst of connections evicts none.
const MAX_HANDSHAKES: usize = 4_096;
/// Where clients could use all files, this many are reserved for handshakes, or an eighth of the free ones.
const KEPT_HANDSHAKES: usize = 512;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ConnectionLimits {
    pub(crate) clients: usize,
    /// Concurrent handshakes at each address.
    pub(crate) handshakes: usize,
}

impl ConnectionLimits {
    /// Computes the limits for this process. Logs a warning if they allow fewer clients than `wanted`.
    pub(crate) fn of_this_process(wanted: usize) -> Self {
        let open_files = getrlimit(Resource::Nofile).current.map(|limit| usize::try_from(limit).unwrap_or(usize::MAX));
        let limits = Self::within(open_files.unwrap_or(usize::MAX), wanted);
        if limits.clients < wanted {
            warn!(
                target: targets::OPEN_FILES,
                "{} open files are allowed, so {} clients can connect, not {wanted}: raise the limit (ulimit -n, LimitNOFILE)",
                open_files.unwrap_or_default(),
                limits.clients
            );
        }
        limits
    }

    fn within(open_files: usize, wanted: usize) -> Self {
        let free = open_files - OWN_FILES.min(open_files / 2);
        let kept = (free / 8).clamp(1, KEPT_HANDSHAKES);
        let handshakes = (free.saturating_sub(wanted) / 2).clamp(kept, MAX_HANDSHAKES);
        Self { clients: wanted.min(free.saturating_sub(2 * handshakes)), handshakes }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_leave_files_for_the_log() {
        assert_eq!(ConnectionLimits::within(20_000, 8_192), ConnectionLimits { clients: 8_192, handshakes: 4_096 });
        assert_eq!(ConnectionLimits::within(10_000, 8_192), ConnectionLimits { clients: 8_192, handshakes: 712 });
        assert_eq!(ConnectionLimits::within(1_024, 8_192), ConnectionLimits { clients: 480, handshakes: 80 });
        for open_files in 16..3_000 {
            let ConnectionLimits { clients, handshakes } = ConnectionLimits::within(open_files, usize::MAX);
            assert!(clients + 2 * handshakes <= open_files - OWN_FILES.min(open_files / 2), "{open_files}");
        }
    }
}
