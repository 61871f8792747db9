//! The compiled scripts, and one run from its arguments to its reply.

use std::collections::BTreeMap;
use std::fmt;

use bytes::Bytes;
use redis_resp::{Protocol, Reply};

use crate::digest::Digest;
use crate::host::{Exhausted, Host};
use crate::run::{self, Run};
use crate::shebang::{self, Flags};
use crate::values::{push_array, push_error_text, push_string, until_zero};
use crate::vm::{Error, Lua, Result, State, Value};
use crate::{budget, compiler, library, replies};

/// The stack that the interpreter's thread needs for the deepest recursion that a script can reach. Only the part
/// that a script has used takes memory.
pub const STACK_BYTES: usize = 32 << 20;

/// When the compiled scripts are so many or their heap is so large, all are dropped. Those in use soon come back.
const MAX_SCRIPTS: usize = 4096;
const MAX_IDLE_HEAP_BYTES: usize = 16 << 20;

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
        self.machine.take_if(|machine| machine.is_full());
        self.machine.get_or_insert_with(Machine::new).compile(digest, flags, code)?;
        Ok(flags)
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
            // The run was stopped at an arbitrary point, and the heap may be large.
            self.machine = None;
        }
        outcome
    }
}

struct Script {
    /// The number under which the state keeps the function.
    code: i32,
    flags: Flags,
}

struct Machine {
    state: State,
    /// The number under which the state keeps [`note_error_place`].
    error_handler: i32,
    scripts: BTreeMap<Digest, Script>,
    /// The size of the heap when it last had no garbage.
    live_bytes: usize,
}

impl Machine {
    fn new() -> Self {
        let mut state = State::new();
        let error_handler = state.with_stack(|lua| {
            library::install(lua);
            lua.push_function(note_error_place);
            lua.keep()
        });
        let live_bytes = state.meter().heap_bytes();
        Self { state, error_handler, scripts: BTreeMap::new(), live_bytes }
    }

    fn is_full(&self) -> bool {
        self.scripts.len() >= MAX_SCRIPTS || self.state.meter().heap_bytes() > MAX_IDLE_HEAP_BYTES
    }

    fn compile(&mut self, digest: Digest, flags: Flags, source: &[u8]) -> std::result::Result<(), Bytes> {
        self.state.meter().start();
        let code = self.state.with_stack(|lua| {
            if compiler::compile(lua, source, b"@user_script").is_ok() {
                return Ok(lua.keep());
            }
            let message = until_zero(lua.coerce_to_text(lua.top()).unwrap_or_default());
            Err(replies::one_line([b"ERR Error compiling script (new function): ", message].concat()))
        });
        self.free_garbage();
        self.scripts.insert(digest, Script { code: code?, flags });
        Ok(())
    }

    fn run(
        &mut self,
        code: i32,
        invocation: &Invocation<'_>,
        host: &mut dyn Host,
        random: u64,
    ) -> std::result::Result<Reply, Exhausted> {
        self.state.meter().start();
        let mut run = Run::new(host, random);
        let reply = run.enter(|| self.state.with_metered_stack(|lua| call(lua, code, self.error_handler, invocation)));
        if let Some(budget) = self.state.meter().exhausted() {
            return Err(budget);
        }
        self.free_garbage();
        // Outside of the script itself, nothing but an allocation can fail.
        reply.map_err(|_| Exhausted::Memory)
    }

    fn free_garbage(&mut self) {
        if self.state.meter().heap_bytes() <= self.live_bytes + MUCH_GARBAGE_BYTES {
            return;
        }
        // One collection only halves the stack and the table of strings.
        loop {
            let before_bytes = self.state.meter().heap_bytes();
            self.state.with_stack(|lua| lua.collect_garbage());
            self.live_bytes = self.state.meter().heap_bytes();
            if self.live_bytes >= before_bytes {
                return;
            }
        }
    }
}

fn call(lua: &mut Lua<'_>, code: i32, error_handler: i32, invocation: &Invocation<'_>) -> Result<Reply> {
    let globals = lua.push_globals();
    for (name, items) in [("KEYS", invocation.keys), ("ARGV", invocation.arguments)] {
        let list = push_array(lua, items.len())?;
        for (index, item) in (1..).zip(items) {
            budget::spend(lua, 1)?;
            push_string(lua, item)?;
            lua.set_item(list, index);
        }
        lua.set_field(globals, name);
    }

    let error_handler = lua.push_kept(error_handler);
    let result = lua.push_kept(code);
    let outcome = lua.call(0, Some(error_handler));
    // These two are the only way from the globals to the script's data.
    for name in ["KEYS", "ARGV"] {
        lua.push_boolean(false);
        lua.set_field(globals, name);
    }
    match outcome {
        Ok(()) if lua.top() < result => Ok(Reply::Null),
        Ok(()) => replies::to_reply(lua, result, run::with(|run| run.protocol)),
        Err(Error::Handled) => describe_error(lua, result, invocation.digest),
        Err(error) => Err(error),
    }
}

/// The error handler of a script. It runs while the place of the error is still on the stack.
fn note_error_place(lua: &mut Lua<'_>) -> Result<usize> {
    // An error of a native function is attributed to its caller.
    let frame = lua.frame(1).filter(|frame| !frame.is_native).or_else(|| lua.frame(2));
    let place = frame.map(|frame| [frame.source, format!(":{}", frame.line).as_bytes()].concat());
    run::with(|run| run.error_place = place);
    Ok(1)
}

/// The reply for the value that a script has thrown.
fn describe_error(lua: &mut Lua<'_>, thrown: usize, digest: Digest) -> Result<Reply> {
    budget::make_room(lua, 0)?;
    let prefix: &[u8] = if lua.value(thrown) == Value::Table {
        if push_error_text(lua, thrown).is_err() {
            lua.push_nil();
        }
        b""
    } else {
        let globals = lua.push_globals();
        lua.push_field(globals, "tostring");
        lua.push_copy(thrown);
        lua.call(1, None)?;
        b"ERR "
    };
    let message = lua.coerce_to_text(lua.top()).map_or(&b"ERR unknown error"[..], until_zero);
    let place = run::with(|run| run.error_place.take());
    let suffix = place.map(|place| [format!(" script: {digest}, on ").as_bytes(), &place, b"."].concat());
    Ok(replies::error_reply([prefix, message, &suffix.unwrap_or_default()].concat()))
}
