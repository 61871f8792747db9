//! The first bytes of a connection: a load balancer's PROXY header, and the protocol.

use std::io;
use std::net::SocketAddr;

use proxy_header::{ParseConfig, ProxyHeader};
use raft_net::Stream;
use tokio::io::AsyncReadExt;

/// More than any load balancer sends.
const MAX_PROXY_HEADER_BYTES: usize = 4 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protocol {
    /// Also whatever is unknown, which the native handshake rejects.
    Native,
    Tls,
    Http1,
    Http2,
    Redis,
    Proxy,
}

/// No entry begins with another.
const BEGINNINGS: [(&[u8], Protocol); 15] = [
    (b"\x16\x03", Protocol::Tls),
    (b"PRI ", Protocol::Http2),
    (b"GET ", Protocol::Http1),
    (b"HEAD ", Protocol::Http1),
    (b"POST ", Protocol::Http1),
    (b"PUT ", Protocol::Http1),
    (b"PATCH ", Protocol::Http1),
    (b"DELETE ", Protocol::Http1),
    (b"OPTIONS ", Protocol::Http1),
    (b"CONNECT ", Protocol::Http1),
    (b"TRACE ", Protocol::Http1),
    (b"*", Protocol::Redis),
    (b"PING", Protocol::Redis),
    (b"PROXY ", Protocol::Proxy),
    (b"\r\n\r\n\0", Protocol::Proxy),
];

impl Protocol {
    /// Waits for as many bytes as decide it. They remain to be read.
    pub(crate) async fn detect(stream: &mut Stream) -> io::Result<Self> {
        let mut first = stream.peek(1).await?;
        loop {
            if let Some((_, protocol)) = BEGINNINGS.iter().find(|(beginning, _)| first.starts_with(beginning)) {
                return Ok(*protocol);
            }
            if !BEGINNINGS.iter().any(|(beginning, _)| beginning.starts_with(first)) {
                return Ok(Self::Native);
            }
            let more = first.len() + 1;
            first = stream.peek(more).await?;
        }
    }
}

/// Reads a PROXY header of version 1 or 2. Returns the client's address; `None` for the proxy's own connections.
pub(crate) async fn read_proxy_header(stream: &mut Stream) -> io::Result<Option<SocketAddr>> {
    let mut wanted = 1;
    while wanted <= MAX_PROXY_HEADER_BYTES {
        let first = stream.peek(wanted).await?;
        match ProxyHeader::parse(first, ParseConfig::default()) {
            Ok((header, length)) => {
                let client = header.proxied_address().map(|proxied| proxied.source);
                stream.read_exact(&mut vec![0; length]).await?;
                return Ok(client);
            }
            Err(proxy_header::Error::BufferTooShort) => wanted = first.len() + 1,
            Err(_) => break,
        }
    }
    Err(io::Error::new(io::ErrorKind::InvalidData, "its PROXY header is invalid"))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use raft_net::Socket;
    use tokio::io::AsyncWriteExt;

    use super::*;

    const VERSION_1: &[u8] = b"PROXY TCP4 192.0.2.1 192.0.2.2 1234 7001\r\nrest";
    const VERSION_2: &[u8] = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc0\0\x02\x01\xc0\0\x02\x02\x04\xd2\x1b\x59rest";

    /// A stream on which the bytes arrive one by one.
    fn trickle(bytes: &[u8]) -> Stream {
        let ((near, mut far), bytes) = (tokio::io::duplex(1), bytes.to_vec());
        tokio::spawn(async move { far.write_all(&bytes).await });
        Stream::new(near, Socket::default())
    }

    async fn rest(mut stream: Stream) -> Vec<u8> {
        let mut rest = Vec::new();
        stream.read_to_end(&mut rest).await.unwrap();
        rest
    }

    #[tokio::test]
    async fn first_bytes_decide_and_are_kept() {
        let others =
            [(&raft_net::MAGIC[..], Protocol::Native), (b"GEX", Protocol::Native), (b"GET key\r\n", Protocol::Http1)];
        for (bytes, protocol) in BEGINNINGS.into_iter().chain(others) {
            let mut stream = trickle(bytes);
            assert_eq!(Protocol::detect(&mut stream).await.unwrap(), protocol);
            assert_eq!(rest(stream).await, bytes);
        }
    }

    #[tokio::test]
    async fn a_proxy_header_names_the_client() {
        for header in [VERSION_1, VERSION_2] {
            let mut stream = trickle(header);
            assert_eq!(read_proxy_header(&mut stream).await.unwrap(), "192.0.2.1:1234".parse().ok());
            assert_eq!(rest(stream).await, b"rest");
        }
        let endless = [&VERSION_2[..14], &[0xFF; 5_000]].concat();
        assert_eq!(read_proxy_header(&mut trickle(&endless)).await.unwrap_err().kind(), io::ErrorKind::InvalidData);
    }

    proptest! {
        #[test]
        fn a_corrupt_proxy_header_changes_no_bytes_behind_it(is_text: bool, changes in prop::collection::vec((0..28_usize, any::<u8>()), 1..3)) {
            let mut bytes = if is_text { VERSION_1 } else { VERSION_2 }.to_vec();
            changes.into_iter().for_each(|(at, byte)| bytes[at] = byte);
            tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
                let mut stream = trickle(&bytes);
                let is_read = read_proxy_header(&mut stream).await.is_ok();
                let rest = rest(stream).await;
                assert!(bytes.ends_with(&rest) && is_read == (rest.len() < bytes.len()));
            });
        }
    }
}
