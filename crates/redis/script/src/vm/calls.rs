//! Creates and calls functions, and describes the calls that are in progress.

use std::ffi::{CStr, c_char, c_int, c_void};

use mlua_sys::{self as ffi, lua_State};

use super::{Error, Lua, Native, Result};

unsafe extern "C-unwind" {
    fn script_call_native(thread: *mut lua_State) -> c_int;
    fn script_apply(thread: *mut lua_State, arguments: c_int) -> c_int;
}

/// The first byte of bytecode.
const ESCAPE: u8 = 0x1b;

/// A call that is in progress.
pub(crate) struct Frame<'a> {
    /// What the caller has called the function, or `?`.
    pub(crate) name: &'a [u8],
    pub(crate) is_method: bool,
    pub(crate) is_native: bool,
    /// The name of the code, such as `@user_script`.
    pub(crate) source: &'a [u8],
    /// That name as errors show it.
    pub(crate) short_source: Vec<u8>,
    /// The current line, which Lua gives as -1 if it is unknown.
    pub(crate) line: i32,
}

impl Lua<'_> {
    pub(crate) fn push_function(&mut self, native: Native) -> usize {
        self.push_closure(native, &[])
    }

    /// Pushes a function that captures the values of some slots.
    pub(crate) fn push_closure(&mut self, native: Native, captured: &[usize]) -> usize {
        let upvalues = u8::try_from(1 + captured.len()).expect("a function captures only a few values");
        // SAFETY: `grow` makes room.
        unsafe { ffi::lua_pushlightuserdata(self.grow(), native as *mut c_void) };
        for slot in captured {
            self.push_copy(*slot);
        }
        // SAFETY: the function replaces its upvalues, of which the first is what `script_call_native` expects.
        unsafe { ffi::lua_pushcclosure(self.shrink(captured.len()), script_call_native, upvalues.into()) };
        self.top
    }

    fn captured_index(&self, number: u8) -> c_int {
        assert!(self.is_in_function, "no function is running");
        let index = ffi::lua_upvalueindex(c_int::from(number) + 2);
        // SAFETY: a C function is running, and may ask for any upvalue.
        assert_ne!(unsafe { ffi::lua_type(self.thread, index) }, ffi::LUA_TNONE);
        index
    }

    /// Pushes a value that the running function has captured. The first has the number 0.
    pub(crate) fn push_captured(&mut self, number: u8) -> usize {
        let index = self.captured_index(number);
        // SAFETY: `grow` makes room, and the upvalue exists.
        unsafe { ffi::lua_pushvalue(self.grow(), index) };
        self.top
    }

    /// Pops a value in place of a captured one.
    pub(crate) fn set_captured(&mut self, number: u8) {
        let index = self.captured_index(number);
        // SAFETY: the upvalue exists, and `shrink` checks the value.
        unsafe { ffi::lua_replace(self.shrink(1), index) };
    }

    /// Compiles text and pushes the function, or else the error.
    pub(crate) fn load(&mut self, source: &[u8], name: &CStr) -> Result<()> {
        // Lua does not verify bytecode. After a space it is mere text, whose first byte is a syntax error.
        let source = if source.first() == Some(&ESCAPE) { &[b' ', ESCAPE] } else { source };
        let thread = self.grow();
        // SAFETY: `grow` has made room, and the parser runs in protected mode.
        let load = || unsafe { ffi::luaL_loadbuffer(thread, source.as_ptr().cast(), source.len(), name.as_ptr()) };
        self.protect(load)
    }

    /// Replaces a function and its arguments by all its results, or else by its error after the `handler` has seen it.
    pub(crate) fn call(&mut self, arguments: usize, handler: Option<usize>) -> Result<()> {
        let thread = self.shrink(arguments + 1);
        let handler = handler.map_or(0, |slot| self.index(slot));
        // SAFETY: the values exist, and the call is protected.
        self.protect(|| unsafe { ffi::lua_pcall(thread, arguments as c_int, ffi::LUA_MULTRET, handler) })
    }

    /// Replaces a function and its arguments by its first result, or a table and a key by the value. An error goes to
    /// the handler that the script has set, if any.
    pub(crate) fn apply(&mut self, arguments: usize) -> Result<()> {
        assert!(arguments > 0, "a table needs a key");
        let thread = self.shrink(arguments + 1);
        // SAFETY: the values exist, and the call is protected.
        self.protect(|| unsafe { script_apply(thread, arguments as c_int) })
    }

    /// Fails only with [`Error::Handled`] or [`Error::Exhausted`].
    fn protect(&mut self, call: impl FnOnce() -> c_int) -> Result<()> {
        self.check_no_traversal();
        let status = self.shared.in_lua(call);
        // SAFETY: the thread is back in this frame.
        self.top = unsafe { ffi::lua_gettop(self.thread) } as usize;
        match status {
            _ if self.meter().exhausted().is_some() => Err(Error::Exhausted),
            ffi::LUA_OK => Ok(()),
            _ => Err(Error::Handled),
        }
    }

    /// The call that is `level` steps up from the running function.
    pub(crate) fn frame(&self, level: u8) -> Option<Frame<'_>> {
        // SAFETY: the record consists of integers and pointers. Lua fills it with strings that end with a zero byte,
        // and that are static or belong to a function on the call stack.
        unsafe {
            let mut record: ffi::lua_Debug = std::mem::zeroed();
            if ffi::lua_getstack(self.thread, level.into(), &raw mut record) == 0 {
                return None;
            }
            ffi::lua_getinfo(self.thread, c"nSl".as_ptr(), &raw mut record);
            let text = |start: *const c_char| if start.is_null() { b"?" } else { CStr::from_ptr(start).to_bytes() };
            Some(Frame {
                name: text(record.name),
                is_method: text(record.namewhat) == b"method",
                is_native: text(record.what) == b"C",
                source: text(record.source),
                short_source: text(record.short_src.as_ptr()).to_vec(),
                line: record.currentline,
            })
        }
    }
}
