//! Tests of the interpreter through its public interface.

#![cfg(test)]

mod advisories;
mod hostile;
mod like_redis;
mod runs;
mod server;
