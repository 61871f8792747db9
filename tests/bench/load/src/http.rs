//! raftd's HTTP API as a target, with clients like curl: a connection for each write, and a timeout that the server cannot see.
//!
//! Only the writes with a deadline use HTTP. All that goes on beside them uses the native protocol.

use std::time::Duration;

use anyhow::{Context, Result};
use bytes::Bytes;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::{Outcome, Raftd, Read, Renewal, Target};

/// Less than the server's own limit, at which it would refuse the write in time.
const TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Debug)]
pub(crate) struct Http {
    address: String,
    native: Raftd,
}

impl Http {
    /// Returns the whole response.
    async fn send_put(&self, key: &[u8], value: &[u8]) -> Result<String> {
        let headers = format!("Host: {}\r\nConnection: close\r\nContent-Length: {}", self.address, value.len());
        let request = [b"PUT /kv/", key, b" HTTP/1.1\r\n", headers.as_bytes(), b"\r\n\r\n", value].concat();

        let mut stream = TcpStream::connect(&self.address).await?;
        stream.write_all(&request).await?;

        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        Ok(response)
    }
}

impl Target for Http {
    const NAME: &'static str = "http";

    async fn connect(endpoints: &[String]) -> Result<Self> {
        let address = endpoints.first().context("there is no endpoint")?.clone();
        Ok(Self { address, native: Raftd::connect(endpoints).await? })
    }

    async fn put_with_deadline(&self, key: Bytes, value: Bytes) -> Outcome {
        match timeout(TIMEOUT, self.send_put(&key, &value)).await {
            Ok(Ok(response)) if response.starts_with("HTTP/1.1 2") => Outcome::Applied,
            Ok(Ok(response)) if response.contains(r#""maybe_applied":false"#) => Outcome::Refused,
            Ok(_) | Err(_) => Outcome::Unknown,
        }
    }

    async fn put(&self, key: Bytes, value: Bytes) -> Result<()> {
        self.native.put(key, value).await
    }

    async fn put_all(&self, pairs: Vec<(Bytes, Bytes)>) -> Result<()> {
        self.native.put_all(pairs).await
    }

    async fn grant_lease(&self, ttl: Duration) -> Result<u64> {
        self.native.grant_lease(ttl).await
    }

    async fn renew_lease(&self, id: u64) -> Result<Renewal> {
        self.native.renew_lease(id).await
    }

    async fn term(&self) -> Result<u64> {
        self.native.term().await
    }

    async fn get(&self, key: Bytes, read: Read) -> Result<Option<Bytes>> {
        self.native.get(key, read).await
    }

    async fn put_with_retries(&self, key: Bytes, value: Bytes) -> Result<()> {
        self.native.put_with_retries(key, value).await
    }

    async fn leader(endpoints: &[String]) -> Result<Option<String>> {
        Raftd::leader(endpoints).await
    }

    async fn back_up(&self) -> Result<u64> {
        self.native.back_up().await
    }

    async fn delete_all(&self) -> Result<()> {
        self.native.delete_all().await
    }

    async fn compact(&self) -> Result<()> {
        self.native.compact().await
    }
}
