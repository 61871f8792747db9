//! What a script needs from the server that runs it, and how much it may use.

use std::time::Duration;

use bytes::Bytes;
use redis_resp::{Protocol, Reply};

/// A simple loop needs about a second for so many instructions.
pub const MAX_INSTRUCTIONS: u64 = 100_000_000;

/// How much memory a script may hold, and how large its reply or the arguments of one command may be.
pub const MAX_MEMORY_BYTES: usize = 64 << 20;

/// The server, as a running script sees it.
pub trait Host {
    /// Runs a command, which has at least one argument. The script sees the reply as Redis would convert its encoding
    /// in `protocol`. An error is a [`Reply::Error`].
    fn call(&mut self, arguments: Vec<Bytes>, protocol: Protocol) -> Reply;

    /// Whether the script's user has the right to run a command, for `redis.acl_check_cmd`.
    ///
    /// # Errors
    ///
    /// The text of the error, if there is no such command.
    fn may_call(&mut self, arguments: &[Bytes]) -> Result<bool, Bytes>;

    /// Whether the time or the size of the transaction is used up. It is asked regularly, also during loops and slow
    /// patterns, and after each call.
    fn is_exhausted(&mut self) -> bool;

    /// The time since any fixed moment, for `os.clock`.
    fn clock(&mut self) -> Duration {
        Duration::ZERO
    }
}

/// The version of Redis whose commands the host has, as `INFO` and `redis.REDIS_VERSION` state it.
pub const REDIS_VERSION: &str = "7.4.0";

/// The budget that a script has used up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exhausted {
    /// [`MAX_INSTRUCTIONS`].
    Instructions,
    /// [`MAX_MEMORY_BYTES`].
    Memory,
    /// That of [`Host::is_exhausted`].
    Host,
}
