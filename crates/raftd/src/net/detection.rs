//! The first bytes of a connection: a load balancer's PROXY header, and the protocol.

use std::io;
use std::net::SocketAddr;

use proxy_header::{ParseConfig, ProxyHeader};
use raft_net::Stream;
use tokio::io::AsyncReadExt;

/// The start of a PROXY header of version 2 with the command `LOCAL`: the proxy's own connection, such as a health check.
const PROXY_LOCAL: &[u8] = b"\r\n\r\n\0\r\nQUIT\n\x20";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detected {
    /// Also whatever is unknown and not text, which the native handshake rejects.
    Native,
    Tls,
    Http1,
    Http2,
    Redis,
    /// A follower that passes on the connections of its Redis clients.
    Relay,
    Proxy,
}

/// No entry begins with another.
const BEGINNINGS: [(&[u8], Detected); 15] = [
    (b"\x16\x03", Detected::Tls),
    (b"PRI ", Detected::Http2),
    (b"raftd\r\n", Detected::Native),
    (b"HEAD ", Detected::Http1),
    (b"POST ", Detected::Http1),
    (b"PUT ", Detected::Http1),
    (b"PATCH ", Detected::Http1),
    (b"DELETE ", Detected::Http1),
    (b"OPTIONS ", Detected::Http1),
    (b"CONNECT ", Detected::Http1),
    (b"TRACE ", Detected::Http1),
    (b"*", Detected::Redis),
    (b"RELAY 2\n", Detected::Relay),
    (b"PROXY ", Detected::Proxy),
    (b"\r\n\r\n\0", Detected::Proxy),
];

/// As much as a request's line and headers may have in HTTP.
const MAX_LINE_BYTES: usize = 16 << 10;

impl Detected {
    /// Waits for as many bytes as decide it. They remain to be read.
    pub(crate) async fn in_stream(stream: &mut Stream) -> io::Result<Self> {
        let mut first = stream.peek(1).await?;
        loop {
            if let Some(protocol) = Self::of(first) {
                return Ok(protocol);
            }
            let more = first.len() + 1;
            first = stream.peek(more).await?;
        }
    }

    /// `None` if it takes more bytes.
    fn of(first: &[u8]) -> Option<Self> {
        if let Some((_, protocol)) = BEGINNINGS.iter().find(|(beginning, _)| first.starts_with(beginning)) {
            return Some(*protocol);
        }
        if BEGINNINGS.iter().any(|(beginning, _)| beginning.starts_with(first)) {
            return None;
        }

        // Redis also takes its commands as lines of text, from a load balancer's check or from a file. An editor may have put
        // a byte order mark in front.
        let text = first.trim_ascii_start();
        if text.first().is_some_and(|byte| !byte.is_ascii_graphic() && *byte != 0xEF) {
            return Some(Self::Native);
        }

        // `GET` belongs to both protocols, and the body of an HTTP request must never run as commands.
        match text.iter().position(|byte| *byte == b'\n').and_then(|end| text.get(..end)) {
            Some(line) if is_request_line(line) => Some(Self::Http1),
            Some(_) => Some(Self::Redis),
            None if first.len() < MAX_LINE_BYTES => None,
            None if text.starts_with(b"GET ") => Some(Self::Http1),
            None => Some(Self::Redis),
        }
    }
}

/// Whether a line has the form `METHOD TARGET HTTP/VERSION`. `SET protocol HTTP/1.1` does not, because its key is no target.
fn is_request_line(line: &[u8]) -> bool {
    let mut words = line.trim_ascii_end().split(|byte| *byte == b' ');
    let (Some(method), Some(target), Some(version)) = (words.next(), words.next(), words.next_back()) else {
        return false;
    };

    let is_target = method == b"GET" || target.starts_with(b"/") || target.starts_with(b"http");
    is_target && version.starts_with(b"HTTP/")
}

/// Reads a PROXY header of version 1 or 2. Returns the client's address; `None` for the proxy's own connections.
///
/// The protocol bounds a header: 107 bytes in version 1, and 64 KiB in version 2.
pub(crate) async fn read_proxy_header(stream: &mut Stream) -> io::Result<Option<SocketAddr>> {
    let mut wanted = 1;
    let (client, length) = loop {
        let first = stream.peek(wanted).await?;
        // The family and the addresses of such a header must be ignored, and the library would check them.
        if let Some(&[_family, high, low, ..]) = first.strip_prefix(PROXY_LOCAL) {
            break (None, PROXY_LOCAL.len() + 3 + usize::from(u16::from_be_bytes([high, low])));
        }
        match ProxyHeader::parse(first, ParseConfig::default()) {
            Ok((header, length)) => break (header.proxied_address().map(|proxied| proxied.source), length),
            Err(proxy_header::Error::BufferTooShort) => wanted = first.len() + 1,
            Err(_) => return Err(io::Error::new(io::ErrorKind::InvalidData, "its PROXY header is invalid")),
        }
    };
    stream.peek(length).await?;
    stream.read_exact(&mut vec![0; length]).await?;
    Ok(client)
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
        let long = |beginning: &str| [beginning.as_bytes(), &[b'x'; MAX_LINE_BYTES]].concat();
        let (long_target, long_value) = (long("GET /"), long("SET key "));
        let others: [(&[u8], _); _] = [
            (&raft_net::MAGIC, Detected::Native),
            (b"\x01\x02", Detected::Native),
            (b"GET / HTTP/1.1\r\n", Detected::Http1),
            (b"\r\nGET /kv/a b HTTP/1.0\n", Detected::Http1),
            (b"PROPFIND /kv HTTP/1.1\r\n", Detected::Http1),
            (&long_target, Detected::Http1),
            (b"PING\r\n", Detected::Redis),
            (b"info replication\n", Detected::Redis),
            (b"GET /key\r\n", Detected::Redis),
            (b"SET protocol HTTP/1.1\n", Detected::Redis),
            (b"\r\n\r\n  rpush shelf apple\n", Detected::Redis),
            (b"\xEF\xBB\xBFSET a 1\n", Detected::Redis),
            (&long_value, Detected::Redis),
        ];
        for (bytes, protocol) in BEGINNINGS.into_iter().chain(others) {
            let mut stream = trickle(bytes);
            assert_eq!(Detected::in_stream(&mut stream).await.unwrap(), protocol);
            assert_eq!(rest(stream).await, bytes);
        }
    }

    /// A header of version 2, and what follows it.
    fn version_2(command: u8, family: u8, content: &[u8]) -> Vec<u8> {
        let length = u16::try_from(content.len()).unwrap().to_be_bytes();
        [&VERSION_2[..12], &[command, family], &length, content, b"rest"].concat()
    }

    #[tokio::test]
    async fn each_form_of_a_proxy_header_names_the_client_or_nobody() {
        let (ipv4, ipv6) = (&VERSION_2[16..28], [&[0; 15][..], &[1], &[0; 16], &[0, 9, 0, 7]].concat());
        let with_field = |length: u16| [ipv4, &[0x04], &length.to_be_bytes(), &vec![0; length.into()]].concat();
        let longest = format!("PROXY UNKNOWN {0} {0} 65535 65535\r\nrest", ["ffff"; 8].join(":"));
        for (header, client) in [
            (VERSION_1.into(), "192.0.2.1:1234"),
            (b"PROXY TCP6 2001:DB8::1 ::1 0 65535\r\nrest".into(), "[2001:db8::1]:0"),
            (b"PROXY UNKNOWN\r\nrest".into(), ""),
            (longest.into_bytes(), ""),
            (VERSION_2.into(), "192.0.2.1:1234"),
            (version_2(0x21, 0x21, &ipv6), "[::1]:9"),
            (version_2(0x21, 0x11, &with_field(3)), "192.0.2.1:1234"),
            (version_2(0x21, 0x11, &with_field(u16::MAX - 15)), "192.0.2.1:1234"),
            (version_2(0x21, 0x00, b"unspecified"), ""),
            (version_2(0x21, 0x31, &[0; 216]), ""),
            (version_2(0x20, 0x00, b""), ""),
            (version_2(0x20, 0x11, b""), ""),
            (version_2(0x20, 0x11, ipv4), ""),
        ] {
            let mut stream = trickle(&header);
            assert_eq!(read_proxy_header(&mut stream).await.unwrap(), client.parse().ok(), "{}", header.escape_ascii());
            assert_eq!(rest(stream).await, b"rest");
        }
    }

    #[tokio::test]
    async fn what_the_proxy_protocol_forbids_is_rejected() {
        for header in [
            b"PROXY TCP4 ::1 ::1 1 2\r\n".into(),
            b"PROXY TCP4 192.0.2.1 192.0.2.2 65536 2\r\n".into(),
            b"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\rrest".into(),
            format!("PROXY UNKNOWN{}", " ".repeat(100)).into_bytes(),
            version_2(0x11, 0x00, b""),
            version_2(0x22, 0x00, b""),
            version_2(0x21, 0x41, &[0; 12]),
            [version_2(0x21, 0x21, &[0; 12]), vec![0; 20]].concat(),
        ] {
            let error = read_proxy_header(&mut trickle(&header)).await.unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::InvalidData, "{}", header.escape_ascii());
        }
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
