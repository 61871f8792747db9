//! Commands of a Redis client, drawn from `redis.txt`.

use anyhow::{Result, bail, ensure};
use bytes::{Buf, BytesMut};
use raft_net::Stream;
use redis_resp::{Reply, encode_request};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::data::Data;

/// Sends about `count` lines, `pipeline` at a time.
pub(super) async fn send(mut stream: Stream, mut data: Data, count: u64, pipeline: u64) -> Result<()> {
    let lines: Vec<&str> = include_str!("redis.txt").lines().filter(|line| !line.starts_with('#')).collect();
    let mut input = BytesMut::new();
    for _ in 0..count.div_ceil(pipeline) {
        let commands: Vec<&str> = (0..pipeline).flat_map(|_| draw(&lines, &mut data).split("; ")).collect();
        let mut output = Vec::new();
        for command in &commands {
            let words: Vec<String> = command.split(' ').map(|word| expand(word, &mut data)).collect();
            encode_request(&words, &mut output);
        }
        stream.write_all(&output).await?;
        stream.flush().await?;

        for command in commands {
            if let Reply::Error(reason) = receive(&mut stream, &mut input).await? {
                bail!("{command}: {}", reason.escape_ascii());
            }
        }
    }
    Ok(())
}

fn draw<'a>(lines: &[&'a str], data: &mut Data) -> &'a str {
    match data.below(4) {
        0 => "SET $key $value",
        1 => "GET $key",
        _ => data.one_of(lines),
    }
}

fn expand(word: &str, data: &mut Data) -> String {
    match word {
        "$key" => data.key(),
        "$value" => data.value(),
        "$script" => include_str!("script.lua").to_owned(),
        _ => word.replace("$few", &data.below(30).to_string()).replace("$many", &data.below(3_000).to_string()),
    }
}

async fn receive(stream: &mut Stream, input: &mut BytesMut) -> Result<Reply> {
    loop {
        if let Some((reply, size_bytes)) = Reply::decode(input)? {
            input.advance(size_bytes);
            return Ok(reply);
        }
        input.reserve(64 << 10);
        ensure!(stream.read_buf(input).await? > 0, "the server has closed the connection");
    }
}
