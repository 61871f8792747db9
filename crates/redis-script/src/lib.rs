//! Lua 5.1 as Redis 7.2 runs it for `EVAL`, with budgets. This crate is a part of raftd, and may change in any release.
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
//! | `rewriter` | the changes to compiled code |
//! | `concatenation` | the check that is compiled in before each `..` |
//! | `callable` | tables that can be called |
//! | `errors` | the places and words that some of the machine's errors lack |
//! | `readonly` | tables that no script can change |
//! | `budget` | counting instructions and memory, and ending a script |
//! | `run` | what belongs to the present run |
//! | `values` | arguments, results and errors of functions written in Rust |
//! | `host`, `digest` | the server as a script sees it, and the name of a script |
//!
//! The virtual machine is that of omniLua. Its own crates are used and not its facade, which gives no access to hooks,
//! call frames and compiled code.
//!
//! **Invariant:** the collector knows only of values that the Lua stack or a root reaches. It runs when Lua code is
//! called, in `budget::make_room`, and in the functions of `lua_vm::api` that allocate. No other value may be held
//! across these. The constructors in `values` never collect, so a result can be built first and pushed afterwards.

mod budget;
mod callable;
mod compiler;
mod concatenation;
mod digest;
mod errors;
mod host;
mod interpreter;
mod library;
mod readonly;
mod replies;
mod rewriter;
mod run;
mod shebang;
mod values;

pub use digest::Digest;
pub use host::{Exhausted, Host, MAX_INSTRUCTIONS, MAX_MEMORY_BYTES};
pub use interpreter::{Interpreter, Invocation, STACK_BYTES};
pub use shebang::Flags;

/// The README's example is compiled as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
