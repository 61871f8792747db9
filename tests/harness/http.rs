//! Plain HTTP requests, without any installed program.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// Only to fail instead of hanging.
const PATIENCE: Duration = Duration::from_secs(60);

/// Requests `path`, and returns the status and the body.
///
/// # Errors
/// If there is no HTTP response.
pub fn get(address: &str, path: &str) -> io::Result<(u16, String)> {
    exchange(address, &format!("GET {path} HTTP/1.0\r\nHost: {address}\r\n\r\n"))
}

/// Sends `body` to `path`, with further headers.
///
/// # Errors
/// As [`get`].
pub fn post(address: &str, path: &str, headers: &[&str], body: &str) -> io::Result<(u16, String)> {
    exchange(address, &post_request(address, path, headers, body))
}

/// Sends `body` to `path`, and returns the status and the body, which the caller reads at its own pace.
///
/// # Errors
/// As [`get`].
pub fn post_streaming(address: &str, path: &str, body: &str) -> io::Result<(u16, BufReader<TcpStream>)> {
    send(address, &post_request(address, path, &[], body))
}

fn post_request(address: &str, path: &str, headers: &[&str], body: &str) -> String {
    let (headers, length) = (headers.iter().flat_map(|header| [header, "\r\n"]).collect::<String>(), body.len());
    format!("POST {path} HTTP/1.0\r\nHost: {address}\r\n{headers}Content-Length: {length}\r\n\r\n{body}")
}

fn exchange(address: &str, request: &str) -> io::Result<(u16, String)> {
    let ((status, mut response), mut body) = (send(address, request)?, String::new());
    response.read_to_string(&mut body)?;
    Ok((status, body))
}

/// Sends a request, and reads the head of the response.
fn send(address: &str, request: &str) -> io::Result<(u16, BufReader<TcpStream>)> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(PATIENCE))?;
    stream.write_all(request.as_bytes())?;
    let (mut response, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") && response.read_line(&mut head)? > 0 {}
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).filter(|_| head.ends_with("\r\n\r\n"));
    Ok((status.ok_or_else(|| io::Error::other(format!("not an HTTP response: {head:?}")))?, response))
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
