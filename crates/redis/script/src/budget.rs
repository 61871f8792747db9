//! How functions in Rust obey the budgets. One whose work depends on its arguments counts that work, and asks before
//! it allocates much.

use crate::host::{Exhausted, MAX_MEMORY_BYTES};
use crate::vm::{Lua, Result};

/// Counts work that takes about as long as `instructions` do.
#[inline]
pub(crate) fn spend(lua: &Lua<'_>, instructions: usize) -> Result<()> {
    Ok(lua.meter().spend(instructions)?)
}

/// Counts the work of going through `bytes`.
#[inline]
pub(crate) fn spend_bytes(lua: &Lua<'_>, bytes: usize) -> Result<()> {
    Ok(lua.meter().spend_bytes(bytes)?)
}

/// Makes sure that the heap may grow by `bytes`.
#[inline]
pub(crate) fn make_room(lua: &Lua<'_>, bytes: usize) -> Result<()> {
    Ok(lua.meter().make_room(bytes, || lua.collect_garbage())?)
}

/// Counts one step in building a value, which so far needs `bytes` outside of the heap.
#[inline]
pub(crate) fn step(lua: &Lua<'_>, bytes: usize) -> Result<()> {
    if bytes > MAX_MEMORY_BYTES {
        return Err(lua.meter().exhaust(Exhausted::Memory).into());
    }
    make_room(lua, 0)?;
    spend(lua, 1)
}

/// Starts a string that is built with [`append`]. Most of them fit without growing.
pub(crate) fn buffer() -> Vec<u8> {
    Vec::with_capacity(512)
}

/// Appends to a string that is being built, if the heap will have room for it.
#[inline]
pub(crate) fn append(lua: &Lua<'_>, buffer: &mut Vec<u8>, bytes: &[u8]) -> Result<()> {
    make_room(lua, buffer.len() + bytes.len())?;
    spend_bytes(lua, bytes.len())?;
    buffer.extend_from_slice(bytes);
    Ok(())
}

/// Frees all garbage, at the script's expense.
pub(crate) fn collect(lua: &Lua<'_>) -> Result<()> {
    spend_bytes(lua, lua.meter().heap_bytes())?;
    lua.collect_garbage();
    Ok(())
}
