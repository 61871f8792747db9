//! The stack of one function call. Every method checks its slots, so that a mistake panics and corrupts nothing.

use std::ffi::{c_int, c_void};
use std::ops::RangeInclusive;
use std::{ptr, slice};

use mlua_sys::{self as ffi, lua_State};

use super::state::{Shared, script_collect};
use super::{Error, Result};
use crate::meter::Meter;

unsafe extern "C" {
    fn script_reserve(thread: *mut lua_State, slots: c_int);
    fn script_freeze(table: *const c_void);
}

/// Lua gives every function so many free slots, and the stack grows by as many.
const SPARE_SLOTS: usize = ffi::LUA_MINSTACK as usize;

/// What a slot holds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Value<'a> {
    Nil,
    Boolean(bool),
    Number(f64),
    Text(&'a [u8]),
    Table,
    Function,
    Coroutine,
    /// `cjson.null`, the only userdata that a script can have.
    Null,
}

/// The slots count from 1 and start with the arguments, which stay in place for the lifetime `'a`.
///
/// Methods that push a value return its slot. Those for tables ignore metatables, and may change read-only tables.
pub(crate) struct Lua<'a> {
    pub(super) shared: &'a Shared,
    pub(super) thread: *mut lua_State,
    /// Whether Lua has called a function, as opposed to Rust using an idle state.
    pub(super) is_in_function: bool,
    arguments: usize,
    /// The last slot that must not be popped. It is beyond the arguments only during a traversal.
    floor: usize,
    pub(super) top: usize,
    capacity: usize,
}

impl<'a> Lua<'a> {
    /// # Safety
    ///
    /// `thread` belongs to `shared`, and its current frame has exactly `arguments` values and the usual spare slots.
    pub(super) unsafe fn new(shared: &'a Shared, thread: *mut lua_State, arguments: usize) -> Self {
        let capacity = arguments + SPARE_SLOTS;
        Self { shared, thread, is_in_function: false, arguments, floor: arguments, top: arguments, capacity }
    }

    pub(crate) fn meter(&self) -> &'a Meter {
        &self.shared.meter
    }

    pub(crate) fn argument_count(&self) -> usize {
        self.arguments
    }

    pub(crate) fn top(&self) -> usize {
        self.top
    }

    #[inline]
    pub(super) fn index(&self, slot: usize) -> c_int {
        assert!((1..=self.top).contains(&slot), "there is no such slot");
        slot as c_int
    }

    #[inline]
    fn table_index(&self, slot: usize) -> c_int {
        let index = self.index(slot);
        // SAFETY: the slot exists.
        assert_eq!(unsafe { ffi::lua_type(self.thread, index) }, ffi::LUA_TTABLE);
        index
    }

    /// Makes room for the value that the caller pushes next, and counts it.
    #[inline]
    pub(super) fn grow(&mut self) -> *mut lua_State {
        if self.top >= self.capacity {
            // SAFETY: it only allocates.
            unsafe { script_reserve(self.thread, SPARE_SLOTS as c_int) };
            self.capacity = self.top + SPARE_SLOTS;
        }
        self.top += 1;
        self.thread
    }

    /// Counts the values that the caller pops next.
    #[inline]
    pub(super) fn shrink(&mut self, count: usize) -> *mut lua_State {
        assert!(count <= self.top - self.floor, "the values are still in use");
        self.top -= count;
        self.thread
    }

    /// `lua_next` raises an error if its key has left the table.
    pub(super) fn check_no_traversal(&self) {
        assert_eq!(self.floor, self.arguments, "no table may change during a traversal");
    }

    /// # Safety
    ///
    /// The slot must keep its value for the lifetime `'v`.
    #[inline]
    unsafe fn read<'v>(&self, slot: usize) -> Value<'v> {
        let index = self.index(slot);
        // SAFETY: the slot exists. A string neither moves nor changes, and the slot keeps it from the collector.
        unsafe {
            match ffi::lua_type(self.thread, index) {
                ffi::LUA_TNIL => Value::Nil,
                ffi::LUA_TBOOLEAN => Value::Boolean(ffi::lua_toboolean(self.thread, index) != 0),
                ffi::LUA_TNUMBER => Value::Number(ffi::lua_tonumber(self.thread, index)),
                ffi::LUA_TSTRING => {
                    let mut length = 0;
                    let start = ffi::lua_tolstring(self.thread, index, &raw mut length);
                    Value::Text(slice::from_raw_parts(start.cast(), length))
                }
                ffi::LUA_TTABLE => Value::Table,
                ffi::LUA_TFUNCTION => Value::Function,
                ffi::LUA_TTHREAD => Value::Coroutine,
                _ => Value::Null,
            }
        }
    }

    #[inline]
    pub(crate) fn value(&self, slot: usize) -> Value<'_> {
        // SAFETY: only methods with `&mut self` remove or replace a string.
        unsafe { self.read(slot) }
    }

    /// A missing argument is nil.
    #[inline]
    pub(crate) fn argument(&self, position: usize) -> Value<'a> {
        // SAFETY: no argument is popped, and none but a number is replaced.
        if position > self.arguments { Value::Nil } else { unsafe { self.read(position) } }
    }

    /// Makes the values that were pushed so far count as further arguments.
    pub(crate) fn extend_arguments(&mut self) {
        self.check_no_traversal();
        self.arguments = self.top;
        self.floor = self.top;
    }

    /// A string, or the digits of a number, which then replace it in its slot.
    #[inline]
    pub(crate) fn coerce_to_text(&self, slot: usize) -> Option<&[u8]> {
        self.check_no_traversal();
        let mut length = 0;
        // SAFETY: as in `value`.
        unsafe {
            let start = ffi::lua_tolstring(self.thread, self.index(slot), &raw mut length);
            (!start.is_null()).then(|| slice::from_raw_parts(start.cast(), length))
        }
    }

    /// A number, or the number that a string spells.
    #[inline]
    pub(crate) fn coerce_to_number(&self, slot: usize) -> Option<f64> {
        let index = self.index(slot);
        // SAFETY: the slot exists.
        unsafe {
            let number = ffi::lua_tonumber(self.thread, index);
            (number != 0.0 || ffi::lua_isnumber(self.thread, index) != 0).then_some(number)
        }
    }

    #[inline]
    pub(crate) fn pop(&mut self, count: usize) {
        // SAFETY: `shrink` checks that the values exist and are not borrowed.
        unsafe { ffi::lua_pop(self.shrink(count), count as c_int) };
    }

    pub(crate) fn push_nil(&mut self) -> usize {
        // SAFETY: `grow` makes room.
        unsafe { ffi::lua_pushnil(self.grow()) };
        self.top
    }

    pub(crate) fn push_null(&mut self) -> usize {
        // SAFETY: `grow` makes room.
        unsafe { ffi::lua_pushlightuserdata(self.grow(), ptr::null_mut()) };
        self.top
    }

    pub(crate) fn push_boolean(&mut self, is_true: bool) -> usize {
        // SAFETY: `grow` makes room.
        unsafe { ffi::lua_pushboolean(self.grow(), is_true.into()) };
        self.top
    }

    #[inline]
    pub(crate) fn push_number(&mut self, number: f64) -> usize {
        // SAFETY: `grow` makes room.
        unsafe { ffi::lua_pushnumber(self.grow(), number) };
        self.top
    }

    /// The caller must have checked the budget if the text can be long.
    #[inline]
    pub(crate) fn push_text(&mut self, text: impl AsRef<[u8]>) -> usize {
        let text = text.as_ref();
        // SAFETY: `grow` makes room, and Lua copies the bytes.
        unsafe { ffi::lua_pushlstring(self.grow(), text.as_ptr().cast(), text.len()) };
        self.top
    }

    /// Pushes an empty table that has room for `items`.
    pub(crate) fn push_table(&mut self, items: usize) -> usize {
        // SAFETY: `grow` makes room, and the size is not negative.
        unsafe { ffi::lua_createtable(self.grow(), items.try_into().unwrap_or(0), 0) };
        self.top
    }

    #[inline]
    pub(crate) fn push_copy(&mut self, slot: usize) -> usize {
        let index = self.index(slot);
        // SAFETY: `grow` makes room, and the slot exists.
        unsafe { ffi::lua_pushvalue(self.grow(), index) };
        self.top
    }

    pub(crate) fn push_globals(&mut self) -> usize {
        // SAFETY: `grow` makes room.
        unsafe { ffi::lua_pushvalue(self.grow(), ffi::LUA_GLOBALSINDEX) };
        self.top
    }

    #[inline]
    pub(crate) fn push_item(&mut self, table: usize, index: i32) -> usize {
        let table = self.table_index(table);
        // SAFETY: `grow` makes room, and the slot holds a table.
        unsafe { ffi::lua_rawgeti_(self.grow(), table, index) };
        self.top
    }

    pub(crate) fn push_items(&mut self, table: usize, indexes: RangeInclusive<i32>) {
        let table = self.table_index(table);
        for index in indexes {
            // SAFETY: `grow` makes room, and the slot holds a table.
            unsafe { ffi::lua_rawgeti_(self.grow(), table, index) };
        }
    }

    pub(crate) fn push_field(&mut self, table: usize, name: &str) -> usize {
        let table = self.table_index(table);
        self.push_text(name);
        // SAFETY: the slot holds a table, and the value replaces the key.
        unsafe { ffi::lua_rawget_(self.thread, table) };
        self.top
    }

    /// Pops a value into another slot.
    pub(crate) fn replace(&mut self, slot: usize) {
        assert!(slot > self.floor, "the slot is still in use");
        let index = self.index(slot);
        // SAFETY: both slots exist and are not borrowed.
        unsafe { ffi::lua_replace(self.shrink(1), index) };
    }

    /// Pops a value into a table.
    #[inline]
    pub(crate) fn set_item(&mut self, table: usize, index: i32) {
        self.check_no_traversal();
        let table = self.table_index(table);
        // SAFETY: the slot holds a table, and `shrink` checks the value.
        unsafe { ffi::lua_rawseti_(self.shrink(1), table, index) };
    }

    /// Pops a value and the key below it into a table.
    pub(crate) fn set(&mut self, table: usize) -> Result<()> {
        self.check_no_traversal();
        let table = self.table_index(table);
        let key = self.value(self.top - 1);
        if key == Value::Nil {
            return Err(Error::Message(b"table index is nil"[..].into()));
        }
        if matches!(key, Value::Number(number) if number.is_nan()) {
            return Err(Error::Message(b"table index is NaN"[..].into()));
        }
        // SAFETY: the slot holds a table, and the key is valid.
        unsafe { ffi::lua_rawset(self.shrink(2), table) };
        Ok(())
    }

    /// Pops a value into a table.
    pub(crate) fn set_field(&mut self, table: usize, name: &str) {
        self.check_no_traversal();
        let table = self.table_index(table);
        assert!((table as usize) < self.top, "the value is missing");
        self.push_text(name);
        // SAFETY: the table lies below the two values that are swapped, and a string is a valid key.
        unsafe {
            ffi::lua_insert(self.shrink(2), -2);
            ffi::lua_rawset(self.thread, table);
        }
    }

    /// The result of `#` for a table.
    pub(crate) fn length(&self, table: usize) -> i32 {
        // SAFETY: the slot holds a table.
        unsafe { ffi::lua_objlen(self.thread, self.table_index(table)) as i32 }
    }

    /// Calls `visit` with the slots of each key and its value while it returns true, and returns whether it always did.
    pub(crate) fn all_entries(
        &mut self,
        table: usize,
        mut visit: impl FnMut(&mut Self, usize, usize) -> Result<bool>,
    ) -> Result<bool> {
        let table = self.table_index(table);
        let key = self.push_nil();
        // SAFETY: `grow` makes room for the value. The raised floor protects the key and the table from `visit`.
        while unsafe { ffi::lua_next(self.grow(), table) } != 0 {
            let outer_floor = std::mem::replace(&mut self.floor, key);
            let should_continue = visit(self, key, key + 1);
            self.floor = outer_floor;
            if !should_continue? {
                self.pop(self.top - key + 1);
                return Ok(false);
            }
            self.pop(self.top - key);
        }
        self.top = key - 1;
        Ok(true)
    }

    /// Pops a table and makes it the metatable of a value. All strings share one.
    pub(crate) fn set_metatable(&mut self, slot: usize) {
        let index = self.index(slot);
        self.table_index(self.top);
        // SAFETY: the slot exists, and a table is on top.
        unsafe { ffi::lua_setmetatable(self.shrink(1), index) };
    }

    /// Makes a table read-only for scripts.
    pub(crate) fn freeze(&mut self, table: usize) {
        // SAFETY: the slot holds a table.
        unsafe { script_freeze(ffi::lua_topointer(self.thread, self.table_index(table))) };
    }

    /// Pops a value, keeps it for as long as the state lives, and returns its number for [`Self::push_kept`].
    pub(crate) fn keep(&mut self) -> i32 {
        // SAFETY: the registry is a table, and `shrink` checks the value.
        unsafe {
            let number = ffi::lua_objlen(self.thread, ffi::LUA_REGISTRYINDEX) as i32 + 1;
            ffi::lua_rawseti_(self.shrink(1), ffi::LUA_REGISTRYINDEX, number);
            number
        }
    }

    pub(crate) fn push_kept(&mut self, number: i32) -> usize {
        // SAFETY: `grow` makes room, and the registry is a table.
        unsafe { ffi::lua_rawgeti_(self.grow(), ffi::LUA_REGISTRYINDEX, number) };
        self.top
    }

    pub(crate) fn collect_garbage(&self) {
        // SAFETY: whatever Rust borrows is on the stack.
        unsafe { script_collect(self.thread) };
    }
}
