//! A Redis client for tests. It waits for each reply, and shows it as one line.

use std::io::{self, Read, Write};
use std::net::TcpStream;

use redis_resp::{Reply, encode_request};

use crate::patience::{PATIENCE, until};

/// One connection.
#[derive(Debug)]
pub struct Redis {
    stream: TcpStream,
    input: Vec<u8>,
}

impl Redis {
    /// Connects, and sends nothing.
    ///
    /// # Errors
    /// If nothing listens there.
    pub fn connect(address: &str) -> io::Result<Self> {
        let stream = TcpStream::connect(address)?;
        stream.set_read_timeout(Some(PATIENCE))?;
        stream.set_nodelay(true)?;
        Ok(Self { stream, input: Vec::new() })
    }

    /// Connects until the connection reaches an executor.
    ///
    /// # Panics
    /// If that takes too long.
    pub fn ready(address: &str) -> Self {
        let attempt = || Self::connect(address).and_then(|mut redis| Ok((redis.try_ask("PING")?, redis)));
        let is_served =
            |result: &io::Result<(String, Self)>| result.as_ref().is_ok_and(|(line, _)| !line.starts_with("LOADING"));
        until(attempt, is_served).expect("it is served").1
    }

    /// Sends a request, and does not wait.
    ///
    /// # Errors
    /// If the connection has ended.
    pub fn send(&mut self, request: &[impl AsRef<[u8]>]) -> io::Result<()> {
        let mut bytes = Vec::new();
        encode_request(request, &mut bytes);
        self.stream.write_all(&bytes)
    }

    /// Waits for the next reply. The items of an array are separated by spaces.
    ///
    /// # Errors
    /// If the connection ends first.
    pub fn receive(&mut self) -> io::Result<String> {
        let mut buffer = vec![0; 1 << 16];
        loop {
            if let Some((reply, length)) = Reply::decode(&self.input).map_err(io::Error::other)? {
                self.input.drain(..length);
                return Ok(line(&reply));
            }
            match self.stream.read(&mut buffer) {
                Ok(0) => return Err(io::ErrorKind::UnexpectedEof.into()),
                Ok(count) => self.input.extend(buffer.iter().take(count)),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }

    /// Waits for the end of the connection, and returns the bytes that came before.
    ///
    /// # Errors
    /// If the connection breaks instead.
    pub fn read_to_end(mut self) -> io::Result<Vec<u8>> {
        self.stream.read_to_end(&mut self.input)?;
        Ok(self.input)
    }

    /// Sends the words of `request`, and waits for the reply.
    ///
    /// # Errors
    /// If the connection ends first.
    pub fn try_ask(&mut self, request: &str) -> io::Result<String> {
        self.send(&request.split(' ').collect::<Vec<_>>())?;
        self.receive()
    }

    /// Like [`Self::try_ask`].
    ///
    /// # Panics
    /// If the connection ends first.
    #[track_caller]
    pub fn ask(&mut self, request: &str) -> String {
        self.try_ask(request).expect("the connection lasts")
    }

    /// Runs a script without keys.
    ///
    /// # Panics
    /// If the connection ends first.
    #[track_caller]
    pub fn eval(&mut self, script: &str) -> String {
        self.send(&["EVAL", script, "0"]).and_then(|()| self.receive()).expect("the connection lasts")
    }

    /// Waits until `INFO` has this line.
    #[track_caller]
    pub fn wait_for_info(&mut self, wanted: &str) {
        until(|| self.ask("INFO"), |info| info.lines().any(|line| line == wanted));
    }
}

fn line(reply: &Reply) -> String {
    let joined = |items: Vec<&Reply>| items.into_iter().map(line).collect::<Vec<_>>().join(" ");
    match reply {
        Reply::Status(text)
        | Reply::Error(text)
        | Reply::Bulk(text)
        | Reply::BigNumber(text)
        | Reply::Verbatim(_, text) => String::from_utf8_lossy(text).into_owned(),
        Reply::Integer(number) => number.to_string(),
        Reply::Double(number) => number.to_string(),
        Reply::Boolean(is_true) => is_true.to_string(),
        Reply::Null | Reply::NullArray => "nil".to_owned(),
        Reply::Array(items) | Reply::Set(items) | Reply::Push(items) => joined(items.iter().collect()),
        Reply::Map(pairs) => joined(pairs.iter().flat_map(|(key, value)| [key, value]).collect()),
    }
}

/// Repeats `request` on new connections until it is acknowledged.
pub fn insist(redis: &mut Redis, address: &str, request: &str) -> String {
    loop {
        match redis.try_ask(request) {
            Ok(reply) => return reply,
            Err(_) => *redis = Redis::ready(address),
        }
    }
}
