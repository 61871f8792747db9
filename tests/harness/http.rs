//! Plain HTTP requests, without any installed program.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use crate::patience::PATIENCE;

/// A response.
#[derive(Debug)]
pub struct Response {
    /// Its status.
    pub status: u16,
    head: String,
    /// Its body, unless the caller reads that.
    pub body: Vec<u8>,
}

impl Response {
    /// The value of a header, by its name in lower case; empty if there is none.
    pub fn header(&self, name: &str) -> &str {
        self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": ")).unwrap_or_default()
    }

    /// The body as JSON.
    ///
    /// # Panics
    /// If it is something else.
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body)
            .unwrap_or_else(|error| panic!("{error}: {}", String::from_utf8_lossy(&self.body)))
    }

    fn into_text(self) -> io::Result<(u16, String)> {
        Ok((self.status, String::from_utf8(self.body).map_err(io::Error::other)?))
    }
}

/// Requests `path`, and returns the status and the body.
///
/// # Errors
/// If there is no HTTP response.
pub fn get(address: &str, path: &str) -> io::Result<(u16, String)> {
    request(address, "GET", path, &[], b"")?.into_text()
}

/// Sends `body` to `path`, with further headers.
///
/// # Errors
/// As [`get`].
pub fn post(address: &str, path: &str, headers: &[&str], body: &str) -> io::Result<(u16, String)> {
    request(address, "POST", path, headers, body.as_bytes())?.into_text()
}

/// Sends `body` to `path`, and returns the status and the body, which the caller reads at its own pace.
///
/// # Errors
/// As [`get`].
pub fn post_streaming(address: &str, path: &str, body: &str) -> io::Result<(u16, BufReader<TcpStream>)> {
    request_streaming(address, "POST", path, &[], body.as_bytes()).map(|(response, body)| (response.status, body))
}

/// Sends any request. It gets `Host` and `Content-Length` unless they are among the `headers`.
///
/// # Errors
/// As [`get`].
pub fn request(address: &str, method: &str, path: &str, headers: &[&str], body: &[u8]) -> io::Result<Response> {
    let (mut response, mut rest) = request_streaming(address, method, path, headers, body)?;
    rest.read_to_end(&mut response.body)?;
    Ok(response)
}

/// The same, but reads only the head of the response.
///
/// # Errors
/// As [`get`].
pub fn request_streaming(
    address: &str,
    method: &str,
    path: &str,
    headers: &[&str],
    body: &[u8],
) -> io::Result<(Response, BufReader<TcpStream>)> {
    let usual = [("Host:", address.to_owned()), ("Content-Length:", body.len().to_string())];
    let usual = usual.iter().filter(|(name, _)| !headers.iter().any(|header| header.starts_with(name)));
    let usual = usual.map(|(name, value)| format!("{name} {value}\r\n"));
    let headers: String = usual.chain(headers.iter().map(|header| format!("{header}\r\n"))).collect();
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(PATIENCE))?;
    stream.write_all(&[format!("{method} {path} HTTP/1.0\r\n{headers}\r\n").as_bytes(), body].concat())?;
    let (mut rest, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") && rest.read_line(&mut head)? > 0 {}
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).filter(|_| head.ends_with("\r\n\r\n"));
    let status = status.ok_or_else(|| io::Error::other(format!("not an HTTP response: {head:?}")))?;
    Ok((Response { status, head, body: Vec::new() }, rest))
}

/// Scrapes a server, and returns the value of each series: `raftd_limit{limit="clients"}`.
///
/// # Panics
/// If that fails.
pub fn scrape(address: &str) -> BTreeMap<String, f64> {
    let (status, text) = get(address, "/metrics").unwrap_or_else(|error| panic!("{address}: {error}"));
    assert_eq!(status, 200, "{text}");
    let series =
        |line: &str| line.rsplit_once(' ').and_then(|(name, value)| Some((name.to_owned(), value.parse().ok()?)));
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| series(line).unwrap_or_else(|| panic!("not a series: {line}"))).collect()
}
