//! Resolves host names on separate threads.
//!
//! The system's resolver blocks for up to half a minute if no name server responds. A fixed number of threads is
//! created once, since a process at its limit of threads cannot create one for a lookup later. A slow name occupies one
//! thread only.

use std::io;
use std::net::{SocketAddr, ToSocketAddrs};

use crate::workers::Workers;

/// So many slow names can be looked up at the same time.
static THREADS: Workers = Workers::new("raft-resolver", 4);

/// Creates the threads of [`resolve`], unless they exist. A server calls this when it starts, so that a missing thread
/// is reported at once. Other programs need not call it.
///
/// # Errors
/// If the system cannot create a thread.
pub fn start_resolver() -> io::Result<()> {
    THREADS.start()
}

/// Resolves a `HOST:PORT`. An IP address needs no thread. Takes as long as the system's resolver, so callers should set
/// a time limit. A lookup whose caller is gone is skipped.
///
/// # Errors
/// If the name cannot be resolved, or the system cannot create a thread.
pub async fn resolve(address: &str) -> io::Result<Vec<SocketAddr>> {
    if let Ok(address) = address.parse() {
        return Ok(vec![address]);
    }
    let address = address.to_owned();
    THREADS.run(move || ask_system(&address)).await?
}

pub(crate) fn ask_system(address: &str) -> io::Result<Vec<SocketAddr>> {
    // The system expects a name with a zone without brackets (`[fe80::1%eth0]:7001`).
    let unbracketed = address.strip_prefix('[').and_then(|rest| rest.rsplit_once("]:"));
    match unbracketed.and_then(|(host, port)| Some((host, port.parse::<u16>().ok()?))) {
        Some(zoned) => zoned.to_socket_addrs().map(Iterator::collect),
        None => address.to_socket_addrs().map(Iterator::collect),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn names_and_addresses_resolve() {
        assert_eq!(resolve("127.0.0.1:7001").await.unwrap(), ["127.0.0.1:7001".parse().unwrap()]);
        let zoned = resolve("[fe80::1%lo]:7001").await.unwrap();
        assert!(matches!(zoned[..], [SocketAddr::V6(zoned)] if zoned.scope_id() != 0), "{zoned:?}");
        let named = resolve("localhost:7001").await.unwrap();
        assert!(!named.is_empty() && named.iter().all(|address| address.ip().is_loopback() && address.port() == 7001));
        for wrong in ["localhost", "localhost:port", "no name:1", ""] {
            assert!(resolve(wrong).await.is_err(), "{wrong:?}");
        }
    }
}
