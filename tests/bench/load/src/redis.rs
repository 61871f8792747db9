//! The Redis protocol as a target, be it Valkey's or raftd's.
//!
//! To make Valkey's writes as durable as raftd's, `WAITAOF 1 1` waits until the primary and one replica have synced them.
//!
//! That command blocks its connection. So the writes that are waiting on a connection are sent together and share one, which is
//! the fastest way to use it, and one that general client libraries do not take.
//!
//! `WAITAOF` asks the replicas only once. One that gets the question together with the write answers before it has synced, and
//! then reports that only when it is asked again, or up to a second later. So unless another connection is writing, `WAIT 1` goes
//! first: once a replica has the write, it syncs before it reads the next question.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use redis_resp::encode_request;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use crate::{DEADLINE, Outcome, Raftd, Read, Renewal, Target};

/// More than the requests in flight on one connection.
const MAX_WAITING: usize = 1 << 14;

/// The writes of [`Target::put_in_multi`].
const MULTI_WRITES: usize = 8;

/// Renews a lock whose value is its TTL. Returns nil if it has expired.
const RENEW: &str =
    "local ttl = redis.call('GET', KEYS[1]) if ttl then redis.call('PEXPIRE', KEYS[1], ttl) end return ttl";

/// How many locks were taken.
static LOCKS: AtomicU64 = AtomicU64::new(0);

/// How many connections are waiting for their writes.
static WRITING: AtomicUsize = AtomicUsize::new(0);

/// A connection. With `WAITAOF`, that command follows its writes.
#[derive(Clone, Debug)]
pub(crate) struct Redis<const WAITAOF: bool> {
    endpoints: Arc<[String]>,
    requests: mpsc::Sender<Request>,
}

#[derive(Debug)]
struct Request {
    words: Vec<Bytes>,
    needs_waitaof: bool,
    reply: oneshot::Sender<Option<Bytes>>,
}

impl<const WAITAOF: bool> Redis<WAITAOF> {
    async fn call(&self, command: &'static str, arguments: impl IntoIterator<Item = Bytes>) -> Result<Option<Bytes>> {
        let (reply, replied) = oneshot::channel();
        let words = [command.into()].into_iter().chain(arguments).collect();
        let needs_waitaof = WAITAOF && matches!(command, "SET" | "MSET");
        let is_sent = self.requests.send(Request { words, needs_waitaof, reply }).await.is_ok();
        replied.await.ok().filter(|_| is_sent).with_context(|| format!("{command} has failed"))
    }

    async fn info(&self, section: &'static str) -> Result<String> {
        Ok(String::from_utf8(self.call("INFO", [section.into()]).await?.unwrap_or_default().into())?)
    }
}

impl<const WAITAOF: bool> Target for Redis<WAITAOF> {
    const NAME: &'static str = if WAITAOF { "redis-waitaof" } else { "redis" };

    async fn connect(endpoints: &[String]) -> Result<Self> {
        let (requests, waiting) = mpsc::channel(MAX_WAITING);
        tokio::spawn(serve(connect(endpoints).await?, waiting));
        Ok(Self { endpoints: endpoints.into(), requests })
    }

    async fn put(&self, key: Bytes, value: Bytes) -> Result<()> {
        self.call("SET", [key, value]).await.map(drop)
    }

    async fn put_all(&self, pairs: Vec<(Bytes, Bytes)>) -> Result<()> {
        self.call("MSET", pairs.into_iter().flat_map(<[Bytes; 2]>::from)).await.map(drop)
    }

    async fn ping(&self) -> Result<()> {
        self.call("PING", []).await.map(drop)
    }

    async fn put_in_multi(&self, key: Bytes, value: Bytes) -> Result<()> {
        ensure!(!WAITAOF, "this load needs --protocol redis");
        self.call("MULTI", []).await?;
        for _ in 0..MULTI_WRITES {
            self.put(key.clone(), value.clone()).await?;
        }
        self.call("EXEC", []).await.map(drop)
    }

    /// A Redis client gives up by closing its connection, so each of these writes has its own.
    async fn put_with_deadline(&self, key: Bytes, value: Bytes) -> Outcome {
        let mut request = Vec::new();
        encode_request(&["SET".into(), key, value], &mut request);
        let write = async {
            let mut stream = connect(&self.endpoints).await?;
            stream.write_all(&request).await?;
            read_reply(&mut stream).await
        };

        match timeout(DEADLINE, write).await {
            Ok(Ok(_)) => Outcome::Applied,
            Ok(Err(_)) | Err(_) => Outcome::Unknown,
        }
    }

    async fn grant_lease(&self, ttl: Duration) -> Result<u64> {
        let id = LOCKS.fetch_add(1, Ordering::Relaxed);
        let ttl_ms = Bytes::from(ttl.as_millis().to_string());
        self.call("SET", [lock_key(id), ttl_ms.clone(), "PX".into(), ttl_ms]).await?;
        Ok(id)
    }

    async fn renew_lease(&self, id: u64) -> Result<Renewal> {
        // A leader that was cut off closes the connections that have an unanswered write. A real client then opens another.
        let holder = if self.requests.is_closed() { Self::connect(&self.endpoints).await? } else { self.clone() };

        let ttl = holder.call("EVAL", [RENEW.into(), "1".into(), lock_key(id)]).await?;
        Ok(if ttl.is_some() { Renewal::Renewed } else { Renewal::Expired })
    }

    /// Only raftd has terms, and reports them in its own protocol.
    async fn term(&self) -> Result<u64> {
        Raftd::connect(&self.endpoints).await?.term().await
    }

    async fn get(&self, key: Bytes, _: Read) -> Result<Option<Bytes>> {
        self.call("GET", [key]).await
    }

    async fn put_with_retries(&self, key: Bytes, value: Bytes) -> Result<()> {
        // Valkey's primary never changes, and a node of raftd relays to its leader.
        self.put(key, value).await
    }

    async fn leader(endpoints: &[String]) -> Result<Option<String>> {
        let replication = Self::connect(endpoints).await?.info("replication").await?;
        Ok(endpoints.first().filter(|_| replication.matches("state=online").count() + 1 == endpoints.len()).cloned())
    }

    async fn back_up(&self) -> Result<u64> {
        bail!("the Redis protocol has no backups")
    }

    async fn delete_all(&self) -> Result<()> {
        self.call("FLUSHALL", []).await.map(drop)
    }

    async fn compact(&self) -> Result<()> {
        // There is no history.
        Ok(())
    }
}

async fn connect(endpoints: &[String]) -> Result<BufReader<TcpStream>> {
    let stream = TcpStream::connect(endpoints.first().context("no endpoints given")?).await?;
    stream.set_nodelay(true)?;
    Ok(BufReader::new(stream))
}

fn lock_key(id: u64) -> Bytes {
    format!("lock:{id}").into()
}

/// Sends the waiting requests together. An error ends the connection, and with it all of them.
async fn serve(mut stream: BufReader<TcpStream>, mut waiting: mpsc::Receiver<Request>) -> Result<()> {
    let (mut batch, mut out) = (Vec::new(), Vec::new());
    while waiting.recv_many(&mut batch, usize::MAX).await > 0 {
        let needs_waitaof = batch.iter().any(|request| request.needs_waitaof);
        batch.iter().for_each(|request| encode_request(&request.words, &mut out));
        let mut reply_count = batch.len();
        if needs_waitaof {
            if WRITING.fetch_add(1, Ordering::Relaxed) == 0 {
                encode_request(&["WAIT", "1", "0"], &mut out);
                reply_count += 1;
            }
            encode_request(&["WAITAOF", "1", "1", "0"], &mut out);
            reply_count += 1;
        }
        stream.write_all(&out).await?;
        out.clear();
        let mut replies = Vec::with_capacity(reply_count);
        for _ in 0..reply_count {
            replies.push(read_reply(&mut stream).await?);
        }
        WRITING.fetch_sub(needs_waitaof.into(), Ordering::Relaxed);
        batch.drain(..).zip(replies).for_each(|(request, reply)| _ = request.reply.send(reply));
    }
    Ok(())
}

/// Reads a reply, and returns it if it is a string of any length. The items of a list must be numbers or statuses, and are skipped.
async fn read_reply(stream: &mut BufReader<TcpStream>) -> Result<Option<Bytes>> {
    let line = read_line(stream).await?;
    let length_after = |kind| line.strip_prefix(kind)?.trim_end().parse::<usize>().ok();
    for _ in 0..length_after('*').unwrap_or(0) {
        read_line(stream).await?;
    }
    let Some(length) = length_after('$') else { return Ok(None) };
    let mut value = vec![0; length + 2];
    stream.read_exact(&mut value).await?;
    value.truncate(length);
    Ok(Some(value.into()))
}

/// Reads a line that is not an error.
async fn read_line(stream: &mut BufReader<TcpStream>) -> Result<String> {
    let mut line = String::new();
    ensure!(stream.read_line(&mut line).await? > 0 && !line.starts_with('-'), "the server says {line:?}");
    Ok(line)
}
