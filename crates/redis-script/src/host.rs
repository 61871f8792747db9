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
    #[doc(hidden)]
    fn clock(&mut self) -> Duration {
        Duration::ZERO
    }
}

/// The version of Redis whose commands the host has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Version {
    /// Without the expiry of hash fields.
    #[default]
    Redis72,
    /// With it.
    Redis74,
}

impl Version {
    /// As `INFO` and `redis.REDIS_VERSION` state it.
    #[must_use]
    pub const fn text(self) -> &'static str {
        match self {
            Self::Redis72 => "7.2.4",
            Self::Redis74 => "7.4.0",
        }
    }

    pub(crate) const fn number(self) -> u32 {
        match self {
            Self::Redis72 => 0x07_02_04,
            Self::Redis74 => 0x07_04_00,
        }
    }
}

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
