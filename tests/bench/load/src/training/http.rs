//! Requests in plain HTTP. Like curl, each opens a connection, so they also train accepting and TLS handshakes.

use anyhow::{Result, ensure};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::cluster::Access;
use super::data::Data;

pub(super) async fn send(node: Access, mut data: Data, count: u64) -> Result<()> {
    for _ in 0..count {
        let (request, body) = match data.below(100) {
            0..40 => (format!("PUT /kv/{}", data.key()), data.value()),
            40..90 => (format!("GET /kv/{}", data.key()), String::new()),
            90..99 => (format!("GET /kv/{}?list", data.folder()), String::new()),
            _ => ("GET /metrics".to_owned(), String::new()),
        };
        let headers = format!("Host: {}\r\nConnection: close\r\nContent-Length: {}", node.address, body.len());
        let mut stream = node.connect().await?;
        stream.write_all(format!("{request} HTTP/1.1\r\n{headers}\r\n\r\n{body}").as_bytes()).await?;
        stream.flush().await?;

        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        let is_absent_key = request.starts_with("GET /kv/") && response.starts_with("HTTP/1.1 404");
        ensure!(response.starts_with("HTTP/1.1 2") || is_absent_key, "{request}: {response}");
    }
    Ok(())
}
