//! Socket options.

use std::io;
use std::net::{Ipv6Addr, SocketAddr};
use std::time::Duration;

use socket2::{Domain, SockRef, Socket, TcpKeepalive, Type};
use tokio::net::{TcpSocket, TcpStream};

use crate::platform::limit_unacknowledged;
use crate::resolver::ask_system;

/// How long a connection may be idle before the kernel checks that the other side is reachable.
const KEEPALIVE_IDLE: Duration = Duration::from_secs(10);
/// How long sent data may stay unacknowledged. By default the kernel resends for a quarter of an hour, at growing
/// intervals. So a link to a server that lost power would look open long after that server is back.
const UNACKNOWLEDGED_LIMIT: Duration = Duration::from_secs(10);

/// Disables delays for small messages, and detects an unreachable host: on an idle connection within half a minute, on
/// a busy one earlier.
pub(crate) fn set_options(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let keepalive = TcpKeepalive::new().with_time(KEEPALIVE_IDLE).with_interval(Duration::from_secs(5)).with_retries(4);
    limit_unacknowledged(stream, UNACKNOWLEDGED_LIMIT)?;
    SockRef::from(stream).set_tcp_keepalive(&keepalive)
}

/// Connects from a port that the system chooses. That may be the port of a server on this host which is down at the moment, and
/// the connection must not keep that server from starting.
pub(crate) async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    connect_from(socket, address).await
}

async fn connect_from(socket: TcpSocket, address: SocketAddr) -> io::Result<TcpStream> {
    let stream = socket.connect(address).await?;

    // TCP lets a socket connect to itself, if it has got the very port that it dials. So nobody listens there.
    if stream.local_addr()? == address {
        SockRef::from(&stream).set_linger(Some(Duration::ZERO))?;
        return Err(io::ErrorKind::ConnectionRefused.into());
    }
    Ok(stream)
}

/// How long a client may read nothing before the kernel closes the connection. Longer than the limit for writes, so
/// that the log states the reason.
const SLOW_READER_LIMIT: Duration = Duration::from_secs(60);

/// Allows the other side to read slowly, as a client may do.
///
/// # Errors
/// If the connection is closed.
pub fn allow_slow_reader(stream: &TcpStream) -> io::Result<()> {
    limit_unacknowledged(stream, SLOW_READER_LIMIT)
}

/// The most connections that wait to be accepted. The system may have a lower limit (`net.core.somaxconn`, usually
/// 4,096).
pub const BACKLOG: i32 = 4_096;

/// Listens at `HOST:PORT`, with a long queue of new connections. The listener is non-blocking.
///
/// # Errors
/// If the address is in use, or not one of this machine's.
pub fn listen(address: &str) -> io::Result<std::net::TcpListener> {
    let listener = std::net::TcpListener::bind(&*ask_system(address)?)?;
    listener.set_nonblocking(true)?;
    // The standard library uses a backlog of 128. A second call changes it.
    SockRef::from(&listener).listen(BACKLOG)?;
    Ok(listener)
}

/// Listens on every IPv6 address, beside a socket that has the same port on every IPv4 address.
///
/// # Errors
/// If the port is in use, or the machine has no IPv6.
pub fn listen_on_ipv6_only(port: u16) -> io::Result<std::net::TcpListener> {
    let socket = Socket::new(Domain::IPV6, Type::STREAM, None)?;
    socket.set_only_v6(true)?;
    socket.set_reuse_address(true)?;
    socket.set_nonblocking(true)?;

    socket.bind(&SocketAddr::from((Ipv6Addr::UNSPECIFIED, port)).into())?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_may_have_a_zone() {
        // Without IPv6 the address is rejected, but not as malformed.
        match listen("[::1%lo]:0") {
            Ok(listener) => assert!(listener.local_addr().unwrap().is_ipv6()),
            Err(error) => assert_ne!(error.kind(), io::ErrorKind::InvalidInput, "{error}"),
        }
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn a_socket_that_dials_itself_is_refused_and_frees_its_port() {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = socket.local_addr().unwrap();

        assert_eq!(connect_from(socket, address).await.unwrap_err().kind(), io::ErrorKind::ConnectionRefused);
        listen(&address.to_string()).unwrap();
    }

    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn an_outgoing_connection_shares_its_port_with_a_later_server() {
        let other = listen("127.0.0.1:0").unwrap();
        let outgoing = connect(other.local_addr().unwrap()).await.unwrap();

        assert!(SockRef::from(&outgoing).reuse_address().unwrap());
    }

    #[tokio::test]
    async fn connections_have_keepalive_and_timeouts() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        set_options(&stream).unwrap();
        assert!(stream.nodelay().unwrap());
        let socket = SockRef::from(&stream);
        assert!(socket.keepalive().unwrap());
        assert_eq!(socket.tcp_keepalive_time().unwrap(), KEEPALIVE_IDLE);
        #[cfg(all(target_os = "linux", not(feature = "portable")))]
        assert_eq!(socket.tcp_user_timeout().unwrap(), Some(UNACKNOWLEDGED_LIMIT));
    }
}
