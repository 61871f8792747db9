//! Counts instructions and memory, and ends a script that has used up either or whose host says so.
//!
//! A hook counts the instructions of the machine. A native function whose work depends on its arguments counts that
//! work itself, and asks before it allocates much.

use lua_types::LuaError;
use lua_vm::debug::{self, LuaDebug};
use lua_vm::state::LuaState;

use crate::host::{Exhausted, MAX_INSTRUCTIONS, MAX_MEMORY_BYTES};
use crate::run;

/// After so many instructions the budgets are checked. It is few, because one may compare or copy megabytes.
const INTERVAL: i32 = 64;

/// One instruction may compare a string with a key in each of 2,000 tables that `__index` leads through. The interval
/// times the length of the run's longest string is kept below this, so that the host is asked within seconds.
const MAX_BYTES_PER_INTERVAL: usize = 32 << 20;

/// Copying or scanning so many bytes counts as one instruction.
const BYTES_PER_INSTRUCTION: usize = 64;

/// Selects the hook that is called after a number of instructions.
const COUNT_HOOK: i32 = 1 << 3;

pub(crate) fn install(lua: &mut LuaState) {
    // The machine's own limit serves only to end a script, which a hook cannot do.
    lua.install_sandbox_limits(INTERVAL, Some(u64::MAX), None);
    let hook = |lua: &mut LuaState, _: &LuaDebug| {
        // After a failure the next instruction raises the error again.
        let _ = spend(lua, debug::get_hook_count(lua) as usize).and_then(|()| make_room(lua, 0));
    };
    debug::set_hook(lua, Some(Box::new(hook)), COUNT_HOOK, INTERVAL);
}

/// Gives a new run the full interval.
pub(crate) fn start(lua: &mut LuaState) {
    lua.set_base_hook_count(INTERVAL);
    lua.reset_hook_count();
}

/// Checks the budgets more often for the rest of the run, if a string of `bytes` calls for that.
pub(crate) fn expect_string(lua: &mut LuaState, bytes: usize) {
    if bytes.saturating_mul(debug::get_hook_count(lua) as usize) > MAX_BYTES_PER_INTERVAL {
        let interval = (MAX_BYTES_PER_INTERVAL / bytes).max(1) as i32;
        lua.set_base_hook_count(interval);
        lua.reset_hook_count();
    }
}

/// Ends the script: from now on every instruction fails, and `pcall` catches nothing.
pub(crate) fn exhaust(lua: &mut LuaState, budget: Exhausted) -> LuaError {
    run::with(|run| run.exhausted = run.exhausted.or(Some(budget)));
    lua.sandbox_charge(u64::MAX);
    lua.set_base_hook_count(1);
    lua.reset_hook_count();
    LuaError::RuntimeMsg(b"the script has used up its budget"[..].into())
}

/// Counts work that takes about as long as `instructions` do.
pub(crate) fn spend(lua: &mut LuaState, instructions: usize) -> Result<(), LuaError> {
    let interval = debug::get_hook_count(lua) as u64;
    let exhausted = run::with(|run| {
        run.instructions = run.instructions.saturating_add(instructions as u64);
        if run.exhausted.is_some() || run.instructions < run.next_question {
            return run.exhausted;
        }
        if run.instructions > MAX_INSTRUCTIONS {
            return Some(Exhausted::Instructions);
        }
        run.next_question = run.instructions + interval;
        run.host.is_exhausted().then_some(Exhausted::Host)
    });
    exhausted.map_or(Ok(()), |budget| Err(exhaust(lua, budget)))
}

/// Counts the work of going through `bytes`.
pub(crate) fn spend_bytes(lua: &mut LuaState, bytes: usize) -> Result<(), LuaError> {
    spend(lua, 1 + bytes / BYTES_PER_INSTRUCTION)
}

fn has_room(lua: &LuaState, bytes: usize, tolerance_bytes: usize) -> bool {
    let needed_bytes = lua.global().total_bytes().saturating_add(bytes);
    bytes <= MAX_MEMORY_BYTES && needed_bytes <= run::with(|run| run.heap_limit_bytes) + tolerance_bytes
}

/// Makes sure that the script may allocate `bytes`. It may run the collector.
pub(crate) fn make_room(lua: &mut LuaState, bytes: usize) -> Result<(), LuaError> {
    if !has_room(lua, bytes, 0) {
        collect(lua)?;
        if !has_room(lua, bytes, 0) {
            return Err(exhaust(lua, Exhausted::Memory));
        }
    }
    expect_string(lua, bytes);
    spend(lua, bytes / BYTES_PER_INSTRUCTION)
}

/// Counts one step in building a value, with `bytes` needed outside of the heap so far. The collector cannot run
/// meanwhile, so the heap may hold as much garbage again as the budget allows data.
pub(crate) fn step(lua: &mut LuaState, bytes: usize) -> Result<(), LuaError> {
    if has_room(lua, bytes, MAX_MEMORY_BYTES) { spend(lua, 1) } else { Err(exhaust(lua, Exhausted::Memory)) }
}

/// Appends to a string that is being built, if there is room.
pub(crate) fn append(lua: &mut LuaState, buffer: &mut Vec<u8>, bytes: &[u8]) -> Result<(), LuaError> {
    step(lua, buffer.len() + bytes.len())?;
    buffer.extend_from_slice(bytes);
    Ok(())
}

/// Frees all garbage, at the script's expense.
pub(crate) fn collect(lua: &mut LuaState) -> Result<(), LuaError> {
    let heap_bytes = lua.global().total_bytes();
    spend_bytes(lua, heap_bytes)?;
    lua.gc_clear_dead_stack_tails();
    lua.gc().full_collect();
    Ok(())
}

/// Counts `bytes` outside of the heap as used while `body` calls Lua, which may build such a string again.
pub(crate) fn holding<T>(bytes: usize, body: impl FnOnce() -> T) -> T {
    let limit_bytes = run::with(|run| run.heap_limit_bytes);
    run::with(|run| run.heap_limit_bytes = limit_bytes.saturating_sub(bytes));
    let result = body();
    run::with(|run| run.heap_limit_bytes = limit_bytes);
    result
}
