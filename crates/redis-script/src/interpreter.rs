//! The compiled scripts, and one run from its arguments to its reply.

use std::collections::BTreeMap;
use std::fmt;

use bytes::Bytes;
use lua_gc::HeapGuard;
use lua_types::{GcRef, LuaClosure, LuaError, LuaProto, LuaValue, LuaVersion};
use lua_vm::api;
use lua_vm::debug::{self, LuaDebug};
use lua_vm::state::{self, LuaState};
use redis_resp::{Protocol, Reply};

use crate::digest::Digest;
use crate::host::{Exhausted, Host, MAX_MEMORY_BYTES};
use crate::library::{self, Globals};
use crate::run::{self, Run};
use crate::shebang::{self, Flags};
use crate::values::{
    NULL_TEXT, Result, argument, as_table, field, function, give_string, set_field, set_item, string, to_text,
    until_zero,
};
use crate::{budget, callable, compiler, errors, replies};

/// The stack that the interpreter's thread needs for the deepest recursion that a script can reach. Without
/// optimisation, the 200 nested calls that the machine allows take more than 8 MiB.
pub const STACK_BYTES: usize = 32 << 20;

/// When the compiled scripts are so many or their heap is so large, all are dropped. Those in use soon come back.
const MAX_SCRIPTS: usize = 4096;
const MAX_IDLE_HEAP_BYTES: usize = 32 << 20;

/// After a run that leaves so much garbage, it is freed at once and not in the course of later runs.
const MUCH_GARBAGE_BYTES: usize = 4 << 20;

/// One call of a compiled script.
#[derive(Clone, Copy, Debug)]
pub struct Invocation<'a> {
    /// The script.
    pub digest: Digest,
    /// The script's `KEYS`.
    pub keys: &'a [Bytes],
    /// The script's `ARGV`.
    pub arguments: &'a [Bytes],
    /// What the client speaks. The reply is the same value in both versions, and only its encoding differs.
    pub protocol: Protocol,
}

/// Compiles and runs scripts, on a thread with a stack of [`STACK_BYTES`]. It allocates nothing before the first.
#[derive(Default)]
pub struct Interpreter {
    machine: Option<Machine>,
    runs: u64,
}

impl fmt::Debug for Interpreter {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scripts = self.machine.as_ref().map_or(0, |machine| machine.scripts.len());
        formatter.debug_struct("Interpreter").field("scripts", &scripts).field("runs", &self.runs).finish()
    }
}

impl Interpreter {
    /// Compiles a script and keeps it under `digest`. Other scripts may be dropped for it.
    ///
    /// # Errors
    ///
    /// The text of the error reply, if the first line or the code is invalid.
    pub fn compile(&mut self, digest: Digest, source: &[u8]) -> std::result::Result<Flags, Bytes> {
        if let Some(flags) = self.flags(digest) {
            return Ok(flags);
        }
        let (flags, code) = shebang::split(source)?;
        let machine = match self.machine.take().filter(|machine| !machine.is_full()) {
            Some(machine) => machine,
            None => Machine::new().map_err(|_| "ERR Lua could not be started")?,
        };
        self.machine.insert(machine).compile(digest, flags, code).map(|()| flags)
    }

    /// The flags of a script, or `None` if it is not in the cache.
    #[must_use]
    pub fn flags(&self, digest: Digest) -> Option<Flags> {
        Some(self.machine.as_ref()?.scripts.get(&digest)?.flags)
    }

    /// Runs a script. Its errors are replies, and one that is not compiled gets `NOSCRIPT`.
    ///
    /// # Errors
    ///
    /// The budget that the script has used up, which it cannot catch. The caller must undo its writes.
    pub fn run(&mut self, invocation: &Invocation<'_>, host: &mut dyn Host) -> std::result::Result<Reply, Exhausted> {
        let found = self.machine.as_mut().and_then(|it| Some((it.scripts.get(&invocation.digest)?.code, it)));
        let Some((code, machine)) = found else {
            return Ok(Reply::Error("NOSCRIPT No matching script. Please use EVAL.".into()));
        };
        self.runs += 1;
        let outcome = machine.run(code, invocation, host, library::random_state(self.runs));
        if outcome.is_err() {
            // The machine now refuses every instruction, and its heap may be large.
            self.machine = None;
        }
        outcome
    }
}

struct Script {
    /// It is a root of the collector for as long as the machine lives.
    code: GcRef<LuaProto>,
    flags: Flags,
}

struct Machine {
    lua: LuaState,
    globals: Globals,
    error_handler: LuaValue,
    scripts: BTreeMap<Digest, Script>,
}

impl Machine {
    fn new() -> Result<Self> {
        let mut lua = state::new_state().ok_or(LuaError::Memory)?;
        let _heap = HeapGuard::push(&lua.global().heap);
        lua.global_mut().lua_version = LuaVersion::V51;
        state::set_versioned_registry_slots(&mut lua)?;
        compiler::install(&mut lua);
        callable::install(&mut lua);
        let globals = library::install(&mut lua)?;
        budget::install(&mut lua);
        let error_handler = function(&mut lua, describe_error);
        Ok(Self { lua, globals, error_handler, scripts: BTreeMap::new() })
    }

    fn heap_bytes(&self) -> usize {
        self.lua.global().total_bytes()
    }

    fn is_full(&self) -> bool {
        self.scripts.len() >= MAX_SCRIPTS || self.heap_bytes() > MAX_IDLE_HEAP_BYTES
    }

    fn compile(&mut self, digest: Digest, flags: Flags, source: &[u8]) -> std::result::Result<(), Bytes> {
        let _heap = HeapGuard::push(&self.lua.global().heap);
        self.lua.gc_check_step();
        let closure = compiler::compile(&mut self.lua, source, b"@user_script").map_err(|error| {
            let message = until_zero(error.message_bytes().unwrap_or_default());
            replies::one_line(&[b"ERR Error compiling script (new function): ", message].concat())
        })?;
        self.lua.external_root_value(LuaValue::Function(LuaClosure::Lua(closure)));
        self.scripts.insert(digest, Script { code: closure.proto, flags });
        Ok(())
    }

    fn run(
        &mut self,
        code: GcRef<LuaProto>,
        invocation: &Invocation<'_>,
        host: &mut dyn Host,
        random: u64,
    ) -> std::result::Result<Reply, Exhausted> {
        let _heap = HeapGuard::push(&self.lua.global().heap);
        let start_bytes = self.heap_bytes();
        let mut run = Run::new(host, random, start_bytes + MAX_MEMORY_BYTES);
        let reply = run.enter(|| self.call(code, invocation));
        if let Some(budget) = run.exhausted {
            return Err(budget);
        }
        if self.heap_bytes() > start_bytes + MUCH_GARBAGE_BYTES {
            self.lua.gc_clear_dead_stack_tails();
            self.lua.gc().full_collect();
        }
        // Outside of the script itself, nothing but an allocation can fail.
        reply.map_err(|_| Exhausted::Memory)
    }

    fn call(&mut self, code: GcRef<LuaProto>, invocation: &Invocation<'_>) -> Result<Reply> {
        let lua = &mut self.lua;
        budget::start(lua);
        lua.gc_check_step();
        for (name, items) in [("KEYS", invocation.keys), ("ARGV", invocation.arguments)] {
            let list = lua.new_table_with_sizes(items.len() as u32, 0)?;
            for (index, item) in (1..).zip(items) {
                let item = string(lua, item)?;
                set_item(lua, list, index, item)?;
            }
            set_field(lua, self.globals.content, name, LuaValue::Table(list))?;
        }
        let script = compiler::instantiate(lua, code, self.globals.view);
        lua.push(self.error_handler);
        lua.push(script);
        let reply = match lua.protected_call(0, 1, -2) {
            Ok(()) => {
                let result = lua.pop();
                replies::to_reply(lua, result, run::with(|run| run.protocol))?
            }
            Err(error) => {
                let text = error.message_bytes().unwrap_or(b"ERR unknown error");
                // The handler has put a zero byte where the name of the script belongs.
                let parts: Vec<&[u8]> = text.splitn(2, |byte| *byte == 0).collect();
                replies::error_reply(&parts.join(invocation.digest.to_string().as_bytes()))
            }
        };
        api::set_top(lua, 0)?;
        for name in ["KEYS", "ARGV"] {
            set_field(lua, self.globals.content, name, LuaValue::Bool(false))?;
        }
        Ok(reply)
    }
}

/// Makes the text of the reply from what a script has thrown, while the place of the error is still on the stack.
fn describe_error(lua: &mut LuaState) -> Result<usize> {
    errors::complete(lua)?;
    let mut text = match as_table(argument(lua, 1)) {
        Some(table) => {
            let message = field(lua, table, "err")?;
            to_text(lua, message)?.map_or(b"ERR unknown error".to_vec(), |text| text.as_bytes().to_vec())
        }
        None if matches!(argument(lua, 1), LuaValue::LightUserData(_)) => format!("ERR {NULL_TEXT}").into_bytes(),
        None => [b"ERR ".to_vec(), lua.to_display_string(1)?].concat(),
    };
    text.truncate(until_zero(&text).len());
    let mut place = LuaDebug::default();
    let mut level = 1;
    // An error of a native function is attributed to the Lua code that has called it.
    while debug::get_stack(lua, level, &mut place)
        && debug::get_info(lua, b"Sl", &mut place)
        && place.what == Some(b"C")
    {
        level += 1;
    }
    if place.currentline > 0 {
        text.extend_from_slice(b" script: \0, on ");
        text.extend_from_slice(until_zero(&place.source.unwrap_or_default()));
        text.extend_from_slice(format!(":{}.", place.currentline).as_bytes());
    }
    give_string(lua, text)
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Idle;

    impl Host for Idle {
        fn call(&mut self, _: Vec<Bytes>, _: Protocol) -> Reply {
            Reply::Null
        }
        fn may_call(&mut self, _: &[Bytes]) -> std::result::Result<bool, Bytes> {
            Ok(true)
        }
        fn is_exhausted(&mut self) -> bool {
            false
        }
    }

    #[test]
    fn runs_do_not_lengthen_the_list_of_native_functions() {
        let source = b"string.gmatch('a', 'a') table.sort({1, 2}, rawequal) xpcall(type, type) return 1";
        let (mut interpreter, digest) = (Interpreter::default(), Digest::of(source));
        interpreter.compile(digest, source).unwrap();
        let invocation = Invocation { digest, keys: &[], arguments: &[], protocol: Protocol::Resp2 };
        let [first, second] = [(); 2].map(|()| {
            assert_eq!(interpreter.run(&invocation, &mut Idle), Ok(Reply::Integer(1)));
            interpreter.machine.as_ref().unwrap().lua.global().c_functions.len()
        });
        assert_eq!(first, second);
    }
}
