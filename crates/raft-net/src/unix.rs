//! Unix sockets, for clients on the server's own machine.

use std::fs::{self, Permissions};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixListener;
use std::path::Path;

use socket2::{Domain, SockAddr, Type};
use tokio::net::UnixStream;

use crate::platform::shorten;
use crate::stream::{Socket, Stream};

/// Returns the path of an address such as `unix:/var/lib/raftd/raftd.sock`. `unix:7001` is a host with its port.
#[must_use]
pub fn socket_path(address: &str) -> Option<&Path> {
    address.strip_prefix("unix:").filter(|path| !path.bytes().all(|byte| byte.is_ascii_digit())).map(Path::new)
}

/// Creates a socket at `path` that only this user can connect to. The listener is non-blocking.
///
/// # Errors
/// If the path exists, or its file system has no sockets.
pub fn listen_privately(path: &Path) -> io::Result<UnixListener> {
    let (_directory, path) = shorten(path)?;
    let socket = socket2::Socket::new(Domain::UNIX, Type::STREAM, None)?;
    socket.bind(&SockAddr::unix(&path)?)?;
    // Before it listens, so that no other user can connect in between.
    fs::set_permissions(&path, Permissions::from_mode(0o600))?;
    socket.listen(128)?;
    socket.set_nonblocking(true)?;
    Ok(OwnedFd::from(socket).into())
}

pub(crate) async fn connect(path: &Path) -> io::Result<Stream> {
    let (_directory, path) = shorten(path)?;
    Ok(Stream::new(UnixStream::connect(path).await?, Socket::default()))
}

#[cfg(test)]
#[cfg(all(target_os = "linux", not(feature = "portable")))]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_socket_is_private_and_its_path_may_be_long() {
        let directory = tempfile::Builder::new().prefix(&"long".repeat(40)).tempdir().unwrap();
        let path = directory.path().join("socket");
        let _listener = listen_privately(&path).unwrap();
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        connect(&path).await.unwrap();
    }
}
