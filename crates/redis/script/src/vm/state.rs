//! A Lua state: its lifetime, its allocator, and the functions through which C enters Rust.

use std::alloc::{self, Layout};
use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::ptr;
use std::rc::Rc;

use mlua_sys::{self as ffi, lua_State};

use super::{Error, Lua, Native};
use crate::meter::{INTERVAL, Meter};

unsafe extern "C-unwind" {
    fn script_hook(thread: *mut lua_State, event: *mut ffi::lua_Debug);
    fn script_switch(thread: *mut lua_State) -> *mut lua_State;
    pub(super) fn script_collect(thread: *mut lua_State);
    safe fn script_interrupt();
}

/// Asks `hooks.c` to raise the value on top of the stack.
const NEW_ERROR: c_int = -1;

/// Lua stores nothing wider than a pointer or a double.
const ALIGNMENT: usize = 8;

/// `lua_resume` creates these strings where a refused allocation would end the process. They are kept interned.
const RESUME_ERRORS: [&str; 3] =
    ["C stack overflow", "cannot resume non-suspended coroutine", "error in error handling"];

/// What all coroutines of a state share. `hooks.c` reads the first three fields.
#[repr(C)]
pub(super) struct Shared {
    call_native: unsafe extern "C" fn(&Shared, *mut lua_State, *mut c_void, c_int) -> c_int,
    spend: extern "C" fn(&Shared, usize) -> c_int,
    check_heap: unsafe extern "C" fn(&Shared, *mut lua_State),
    /// Whether an error would reach a protected call without crossing a Rust frame.
    may_raise: Cell<bool>,
    pub(super) meter: Meter,
}

impl Shared {
    /// Runs `body`, which is one protected call of Lua.
    pub(super) fn in_lua<T>(&self, body: impl FnOnce() -> T) -> T {
        self.may_raise.set(true);
        let result = body();
        self.may_raise.set(false);
        result
    }

    /// Runs `body` on behalf of Lua code.
    fn in_rust<T>(&self, body: impl FnOnce() -> T) -> T {
        self.may_raise.set(false);
        let result = body();
        self.may_raise.set(true);
        result
    }
}

/// A Lua state with the standard libraries `base`, `coroutine`, `math`, `string` and `table`.
pub(crate) struct State {
    main_thread: *mut lua_State,
    /// Lua has a pointer to it, which a `Box` would not allow.
    shared: Rc<Shared>,
}

impl State {
    pub(crate) fn new() -> Self {
        let shared =
            Rc::new(Shared { call_native, spend, check_heap, may_raise: Cell::new(false), meter: Meter::default() });
        // SAFETY: `shared` outlives the state. Nothing here can fail, because no allocation is refused.
        let main_thread = unsafe {
            let thread = ffi::lua_newstate(allocate, Rc::as_ptr(&shared).cast_mut().cast());
            for open in [ffi::luaopen_base, ffi::luaopen_math, ffi::luaopen_string, ffi::luaopen_table] {
                ffi::lua_pushcfunction(thread, open);
                ffi::lua_call(thread, 0, 0);
            }
            thread
        };
        let mut state = Self { main_thread, shared };
        state.with_stack(|lua| {
            for text in RESUME_ERRORS {
                lua.push_text(text);
                lua.keep();
            }
        });
        state
    }

    pub(crate) fn meter(&self) -> &Meter {
        &self.shared.meter
    }

    /// Lends the empty stack of the main thread.
    pub(crate) fn with_stack<T>(&mut self, body: impl FnOnce(&mut Lua<'_>) -> T) -> T {
        // SAFETY: the state is borrowed exclusively, and is idle.
        let mut lua = unsafe {
            ffi::lua_settop(self.main_thread, 0);
            Lua::new(&self.shared, self.main_thread, 0)
        };
        body(&mut lua)
    }

    /// Like [`Self::with_stack`], and reports all work of Lua to the meter.
    pub(crate) fn with_metered_stack<T>(&mut self, body: impl FnOnce(&mut Lua<'_>) -> T) -> T {
        // SAFETY: the guard takes the pointer back from `hooks.c` before the borrow of the state ends.
        let _guard = unsafe {
            ffi::lua_sethook(self.main_thread, Some(script_hook), ffi::LUA_MASKCOUNT, INTERVAL.into());
            SwitchBack(script_switch(self.main_thread))
        };
        self.with_stack(body)
    }
}

impl Drop for State {
    fn drop(&mut self) {
        // SAFETY: nothing borrows the state, and `shared` is dropped afterwards.
        unsafe { ffi::lua_close(self.main_thread) };
    }
}

struct SwitchBack(*mut lua_State);

impl Drop for SwitchBack {
    fn drop(&mut self) {
        // SAFETY: the pointer is null, or belongs to a run further up the call stack.
        unsafe { script_switch(self.0) };
    }
}

/// Returns the number of results, [`NEW_ERROR`], or the negated status of an error that needs no handler.
unsafe extern "C" fn call_native(
    shared: &Shared,
    thread: *mut lua_State,
    native: *mut c_void,
    arguments: c_int,
) -> c_int {
    // SAFETY: `push_closure` has stored a `Native` in this upvalue, and nothing can change it.
    let native = unsafe { std::mem::transmute::<*mut c_void, Native>(native) };
    // SAFETY: Lua has just entered a C function with so many arguments.
    let mut lua = unsafe { Lua::new(shared, thread, arguments as usize) };
    lua.is_in_function = true;
    shared.in_rust(|| {
        let (outcome, values) = match native(&mut lua) {
            Ok(results) => (results as c_int, results),
            Err(Error::Message(text)) => {
                lua.push_text(text);
                (NEW_ERROR, 1)
            }
            Err(Error::Thrown) => (NEW_ERROR, 1),
            Err(Error::Handled) => (-ffi::LUA_ERRRUN, 1),
            Err(Error::Exhausted) => {
                script_interrupt();
                (-ffi::LUA_ERRMEM, 0)
            }
        };
        assert!(values <= lua.top(), "a function returns {values} of {} values", lua.top());
        outcome
    })
}

/// Returns after how many instructions the hook is due, or zero if the run must end.
extern "C" fn spend(shared: &Shared, instructions: usize) -> c_int {
    match shared.meter.spend(instructions) {
        Ok(()) if shared.meter.has_room(0) => INTERVAL.into(),
        Ok(()) => 1,
        Err(_) => 0,
    }
}

/// Collects garbage if the heap is beyond its limit.
unsafe extern "C" fn check_heap(shared: &Shared, thread: *mut lua_State) {
    // SAFETY: Lua is between two steps, where all that it uses is on its stack.
    let collect = || unsafe { script_collect(thread) };
    // The meter remembers a failure, and the hook calls `spend` next.
    let _ = shared.in_rust(|| shared.meter.make_room(0, collect));
}

unsafe extern "C" fn allocate(
    shared: *mut c_void,
    block: *mut c_void,
    old_bytes: usize,
    new_bytes: usize,
) -> *mut c_void {
    // SAFETY: this is the pointer that `State::new` gave to Lua.
    let shared = unsafe { &*shared.cast::<Shared>() };
    if new_bytes > old_bytes && !shared.meter.has_room(new_bytes - old_bytes) {
        // Lua 5.1 cannot collect within an allocation, so the next instruction does.
        script_interrupt();
        if shared.may_raise.get() && shared.meter.overdraw(old_bytes, new_bytes).is_err() {
            return ptr::null_mut();
        }
    }
    shared.meter.note_resize(old_bytes, new_bytes);

    let layout = |bytes| Layout::from_size_align(bytes, ALIGNMENT).expect("the budget bounds every size");
    let new_layout = layout(new_bytes);
    // SAFETY: Lua passes a block of this allocator with its exact size, or else the size zero.
    let new_block = unsafe {
        match (old_bytes, new_bytes) {
            (0, 0) => return ptr::null_mut(),
            (_, 0) => {
                alloc::dealloc(block.cast(), layout(old_bytes));
                return ptr::null_mut();
            }
            (0, _) => alloc::alloc(new_layout),
            _ => alloc::realloc(block.cast(), layout(old_bytes), new_bytes),
        }
    };
    if new_block.is_null() {
        alloc::handle_alloc_error(new_layout);
    }
    new_block.cast()
}
