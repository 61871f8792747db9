//! Deletes keys for the data browser, as a Redis client that connects through memory. So rights, `WATCH`, notifications and the
//! audit log apply, and a follower relays the command.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use raft_net::{Socket, Stream};
use redis_gateway::Caller;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, DuplexStream};

use super::Redis;

/// The gateway reads this much at a time.
const PIPE_BYTES: usize = 64 << 10;

/// Why a deletion was not acknowledged.
#[derive(Debug, thiserror::Error)]
pub(in crate::gateways) enum DeletionError {
    /// The text of an error reply, which begins with its code.
    #[error("{0}")]
    Refused(String),
    #[error("the leader cannot be reached ({0}); check that a majority of the nodes runs")]
    NotSent(#[source] io::Error),
    #[error("the leader has not confirmed the deletion ({0}); check whether the keys still exist")]
    InDoubt(#[source] io::Error),
}

impl Redis {
    /// Returns how many of the keys existed. The user of `caller` must have been verified.
    pub(in crate::gateways) async fn delete(
        &self,
        caller: Caller,
        database: u8,
        keys: Vec<Bytes>,
    ) -> Result<u64, DeletionError> {
        // A connection would begin an epoch in a cluster that has never used Redis.
        if keys.is_empty() {
            return Ok(0);
        }
        let (ours, theirs) = tokio::io::duplex(PIPE_BYTES);
        self.gateway.serve_client(Stream::new(theirs, Socket::default()), caller, ()).await;
        let mut connection = BufReader::new(ours);
        let limit = self.clients.local.timeout;
        let refused = |reply: &str| DeletionError::Refused(reply.trim_start_matches('-').to_owned());

        // The commands are not pipelined: if the first failed, the second would delete from database 0.
        let select = ["SELECT".into(), database.to_string().into()];
        let reply = ask(&mut connection, &select, limit).await.map_err(DeletionError::NotSent)?;
        if reply != "+OK" {
            return Err(refused(&reply));
        }
        let delete: Vec<Bytes> = std::iter::once("DEL".into()).chain(keys).collect();
        let reply = ask(&mut connection, &delete, limit).await.map_err(DeletionError::InDoubt)?;
        reply.strip_prefix(':').and_then(|count| count.parse().ok()).ok_or_else(|| refused(&reply))
    }
}

/// Sends a command whose reply is one line.
async fn ask(connection: &mut BufReader<DuplexStream>, words: &[Bytes], limit: Duration) -> io::Result<String> {
    let mut request = Vec::new();
    redis_resp::encode_request(words, &mut request);

    let mut line = String::new();
    let exchange = async {
        connection.write_all(&request).await?;
        connection.read_line(&mut line).await
    };
    tokio::time::timeout(limit, exchange).await??;
    line.strip_suffix("\r\n").map(str::to_owned).ok_or_else(|| io::Error::other("the connection was closed"))
}
