//! Lua 5.1 as Redis 7.4 runs it for `EVAL`, with budgets. This crate is a part of raftd.
//!
//! ```
//! use redis_script::{Digest, Interpreter};
//!
//! let source = b"#!lua flags=no-writes\nreturn redis.call('GET', KEYS[1])";
//! let flags = Interpreter::default().compile(Digest::of(source), source);
//! assert!(flags.is_ok_and(|flags| flags.no_writes));
//! ```
//!
//! | module | content |
//! |---|---|
//! | `interpreter` | the compiled scripts, and one run from its arguments to its reply |
//! | `library` | everything that a script can call |
//! | `replies` | the conversions between replies and Lua's values |
//! | `compiler`, `shebang` | from a source to a function and its flags |
//! | `meter`, `budget` | counting instructions and memory, and ending a script |
//! | `run` | what belongs to the present run |
//! | `values` | arguments, results and errors of functions written in Rust |
//! | `host`, `digest` | the server as a script sees it, and the name of a script |
//! | `numbers` | reading and writing numbers as C does |
//! | `vm` | the C implementation of Lua behind a safe interface |

mod budget;
mod compiler;
mod digest;
mod host;
mod interpreter;
mod library;
mod meter;
mod numbers;
mod replies;
mod run;
mod shebang;
mod values;
mod vm;

pub use digest::Digest;
pub use host::{Exhausted, Host, MAX_INSTRUCTIONS, MAX_MEMORY_BYTES, REDIS_VERSION};
pub use interpreter::{Interpreter, Invocation, STACK_BYTES};
pub use shebang::Flags;

/// The README's example is compiled as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
