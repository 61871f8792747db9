//! Connections that are not native: a PROXY header, a TLS hello, HTTP.

/// The connection ends with its input, and no successful response of HTTP/1 may be framed by a page.
pub fn foreign(bytes: &[u8]) {
    let response = raftd::fuzzing::respond_to(bytes).unwrap_or_default();
    let response = String::from_utf8_lossy(&response);
    assert!(!response.starts_with("HTTP/1.1 200") || response.contains("x-frame-options: DENY"), "{response}");
}

pub(crate) const SEEDS: [(&str, &[u8]); 7] = [
    (
        "http1",
        b"GET /version HTTP/1.1\r\nHost: [::1]:80\r\nOrigin: http://[::1]\r\n\r\nPOST /readyz?verbose HTTP/1.0\r\n\r\n",
    ),
    ("http2", b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0\0\0\x03\x01\x05\0\0\0\x01\x82\x86\x84"),
    (
        "http2-authority",
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0\0\0\x0c\x01\x05\0\0\0\x01\x82\x86\x84\x41\x07a:1,b:2\0\0\x04\x01\x05\0\0\0\x03\x82\x86\x84\xbe",
    ),
    (
        "http2-coded-authority",
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0\0\0\x11\x01\x2c\0\0\0\x01\x01\0\0\0\0\x01\x83\x86\x84\x41\x85\x9d\x29\xae\xe3\x0c\0\0\0\x02\0\x01\0\0\0\x01{}",
    ),
    (
        "websocket",
        b"GET /v3/watch HTTP/1.1\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: a\r\n\r\n\x89\x80\0\0\0\0\x81\x82\0\0\0\0{}",
    ),
    ("proxy1", b"PROXY TCP4 192.0.2.1 192.0.2.2 1234 7001\r\nHEAD /livez HTTP/1.1\r\n\r\n"),
    ("proxy2", b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc0\0\x02\x01\xc0\0\x02\x02\x04\xd2\x1b\x59GET / HTTP/1.1\r\n\r\n"),
];

#[cfg(test)]
mod tests {
    #[test]
    fn each_seed_reaches_a_response() {
        for (name, bytes) in super::SEEDS {
            assert!(!raftd::fuzzing::respond_to(bytes).unwrap().is_empty(), "{name}");
        }
    }
}
