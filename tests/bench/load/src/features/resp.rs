//! A Redis client that sends pipelines, and fails at the first error.

use anyhow::{Result, bail, ensure};
use bytes::{Buf, Bytes, BytesMut};
use redis_resp::{Reply, encode_request};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::stage::Stage;

/// How many commands are sent together.
pub(super) const PIPELINE: usize = 100;

pub(super) type Words = Vec<Bytes>;

pub(super) fn words(line: &str) -> Words {
    line.split(' ').map(|word| word.to_owned().into()).collect()
}

pub(super) struct Connection {
    stream: TcpStream,
    input: BytesMut,
}

impl Connection {
    /// Returns once the server has served it.
    pub(super) async fn open(stage: &Stage) -> Result<Self> {
        let stream = TcpStream::connect(&stage.endpoint).await?;
        stream.set_nodelay(true)?;
        let mut connection = Self { stream, input: BytesMut::new() };
        connection.call(&[words("GET greeting")]).await?;
        Ok(connection)
    }

    pub(super) async fn send(&mut self, commands: &[Words]) -> Result<()> {
        let mut out = Vec::new();
        commands.iter().for_each(|command| encode_request(command, &mut out));
        Ok(self.stream.write_all(&out).await?)
    }

    pub(super) async fn receive(&mut self, mut replies: usize) -> Result<()> {
        while replies > 0 {
            match Reply::decode(&self.input)? {
                Some((Reply::Error(text), _)) => bail!("the server says {text:?}"),
                Some((_, length)) => {
                    self.input.advance(length);
                    replies -= 1;
                }
                None => {
                    // A long reply is decoded again after each read, so the reads grow with it.
                    self.input.reserve(self.input.len().max(16 << 10));
                    ensure!(self.stream.read_buf(&mut self.input).await? > 0, "the server has closed the connection");
                }
            }
        }
        Ok(())
    }

    /// Sends the commands in pipelines, and waits for their replies.
    pub(super) async fn call(&mut self, commands: &[Words]) -> Result<()> {
        for pipeline in commands.chunks(PIPELINE) {
            self.send(pipeline).await?;
            self.receive(pipeline.len()).await?;
        }
        Ok(())
    }
}
