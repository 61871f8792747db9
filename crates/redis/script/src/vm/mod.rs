//! A safe interface to the C implementation of Lua 5.1. All unsafe code of the library is in this module.
//!
//! **Invariant:** no Lua error, which is a `longjmp`, crosses a Rust frame. Rust calls Lua code only in protected
//! mode, and returns its own errors to `hooks.c`, which raises them. The other functions of Lua that Rust calls could
//! fail only for lack of memory, and the allocator refuses nothing while Rust has control. Scripts cannot create
//! userdata, so the collector has no `__gc` to call.
//!
//! **Invariant:** Rust refers to strings and tables only through slots of the Lua stack, so the collector may run at
//! any time.
#![expect(unsafe_code, reason = "mlua's safe API can neither throw a table nor stop `xpcall` (ADR 0052)")]

mod calls;
mod stack;
mod state;

pub(crate) use self::stack::{Lua, Value};
pub(crate) use self::state::State;
use crate::host::Exhausted;

/// A function that Lua can call. It pushes its results and returns how many they are.
pub(crate) type Native = fn(&mut Lua<'_>) -> Result<usize>;

pub(crate) type Result<T> = std::result::Result<T, Error>;

/// Why a function ends without results.
#[derive(Debug)]
pub(crate) enum Error {
    /// It throws this string.
    Message(Box<[u8]>),
    /// It throws the value on top of the stack.
    Thrown,
    /// Code that it called has thrown the value on top of the stack, and the error handler has already run.
    Handled,
    /// The run has exhausted a budget. The meter remembers which.
    Exhausted,
}

impl From<Exhausted> for Error {
    fn from(_: Exhausted) -> Self {
        Self::Exhausted
    }
}
